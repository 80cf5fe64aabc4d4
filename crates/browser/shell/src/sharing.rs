//! Reads the links in the address, and makes and copies those of this page.

use leptos::prelude::*;
use model::state::folds::Unfolded;
use model::state::notices::Notice;
use model::{Command, LinkKind};
use translation::link::{Link, Target};
use wasm_bindgen::JsValue;

use super::browser::{self, clipboard};
use super::host::{self, send};
use super::layout::Preset;
use super::signals::signals;

/// How long the page says that a link was copied, in wall milliseconds.
const COPIED_MS: i32 = 20_000;

/// Returns the run in the page's address, if there is one.
pub fn link() -> Option<(LinkKind, String)> {
    run_in(&browser::window().location().hash().ok()?)
}

/// Returns the run in an address, if there is one. The recorder repairs what chat apps have changed in it.
pub fn run_in(address: &str) -> Option<(LinkKind, String)> {
    let (_, hash) = address.split_once('#')?;
    let link = hash.trim_start_matches("%20");
    let kinds = [("run", LinkKind::Instant), ("episode", LinkKind::Episode), ("what-if", LinkKind::WhatIf)];
    let (kind, rest) = kinds.iter().find_map(|(key, kind)| Some((*kind, link.strip_prefix(key)?)))?;
    Some((kind, rest.strip_prefix("=").or(rest.strip_prefix("%3D"))?.to_owned()))
}

/// Opens a link. An episode plays on the folded page, and an instant opens unfolded, unless the address asks for the other.
pub fn open_link((kind, link): (LinkKind, String)) {
    let (wanted, unfolded, other) = match kind {
        LinkKind::Instant => (Preset::Workbench, Unfolded::ALL, Preset::Simple),
        LinkKind::Episode | LinkKind::WhatIf => (Preset::Simple, Unfolded::default(), Preset::Workbench),
    };
    if !other.is_in_address() {
        wanted.apply();
        send(Command::UsePreset(wanted.tempo(), unfolded));
    }
    send(Command::OpenLink(kind, link));
}

/// Puts the link to a run into the address, and copies it.
pub(super) fn copy_link_to_run(base64: &str) {
    // It replaces the address. Setting `location.hash` would open the link here.
    if let Ok(history) = browser::window().history() {
        // The state must not be null: this marks an address that a person has entered.
        let state = history.state().ok().filter(|state| !state.is_null());
        let state = state.unwrap_or(JsValue::TRUE);
        let _ = history.replace_state_with_url(&state, "", Some(&format!("#run={base64}")));
    }
    copy_link(link_to(Target::Run(base64)));
}

/// Returns the link that opens a target on this site.
pub fn link_to(target: Target<'_>) -> Link {
    Link::new(&browser::window().location().href().unwrap_or_default(), target)
}

/// Reports whether other people cannot open the links of this page.
pub fn are_links_local() -> bool {
    translation::link::is_local(&browser::window().location().href().unwrap_or_default())
}

/// Copies a link, or has the person copy it.
pub fn copy_link(link: Link) {
    let hash = browser::window().location().hash().unwrap_or_default();
    let success = if browser::is_framed() || hash.is_empty() || !link.address.ends_with(hash.as_str()) {
        "The link is on the clipboard."
    } else {
        "The link is in the address line and on the clipboard."
    };
    copy_and_tell(link.address.clone(), success, link);
}

/// Copies a text that contains a link, or has the person copy it. A notice has the link's warnings in both cases.
pub fn copy_and_tell(text: String, success: &'static str, link: Link) {
    browser::spawn(async move {
        let is_copied = clipboard::copy(&text).await;
        signals().link_to_copy.set(if is_copied { String::new() } else { text });
        let said = link.with_warnings(if is_copied { success } else { "" });
        if said.is_empty() {
            return;
        }
        host::notify(said.clone());
        browser::after(COPIED_MS, move || send(Command::Dismiss(Notice::plain(said))));
    });
}
