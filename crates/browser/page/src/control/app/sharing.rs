//! Makes and copies the links of this page, and remembers the run that a link has opened.

use std::cell::Cell;

use leptos::prelude::*;
use page_protocol::{LIVE, Request, RunId};
use raft_core::Instant;
use translation::link::{Link, Target};

use super::{App, LinkKind, app};
use crate::control::browser::{self, clipboard};

/// How long the page says that a link was copied, in wall milliseconds.
const COPIED_MS: i32 = 20_000;

/// The run of the last link that a person has opened.
#[derive(Clone, Copy)]
pub(crate) struct SharedRun {
    pub(crate) kind: LinkKind,
    /// The run and the instant that the link has shown first; `None` while the recorder opens it.
    pub(crate) start: Option<(RunId, Instant)>,
}

thread_local! {
    static SHARED: Cell<Option<SharedRun>> = const { Cell::new(None) };
}

impl App {
    /// Returns the run of the last link, until the person hides its introduction.
    pub(crate) fn shared_run(&self) -> Option<SharedRun> {
        SHARED.get()
    }

    /// Reports whether the recorder has the run of the last link. A person may have deleted it.
    pub(crate) fn has_shared_run(&self) -> bool {
        self.signals.panel.track();
        let start = SHARED.get().and_then(|shared| shared.start);
        start.is_some_and(|(run, _)| self.panel.borrow().runs.iter().any(|known| known.id == run))
    }

    /// Shows the run of the last link again, as the link has opened it.
    pub(crate) fn show_shared_run(&self) {
        let Some(shared) = SHARED.get() else { return };
        let Some((run, at)) = shared.start else { return };
        self.player().stop();
        self.signals.awaits_what_if.set(shared.kind == LinkKind::WhatIf);
        self.request(Request::Show(run));
        self.request(Request::LookAt(Some(at)));
    }

    /// Ends the introduction of the last link.
    pub(crate) fn forget_shared_run(&self) {
        SHARED.set(None);
        self.touch();
    }

    /// Copies the link to a run that the recorder has written.
    pub(super) fn copy_link_to_run(&self, base64: &str) {
        copy_link(link_to(Target::Run(base64)));
    }

    /// Notes that the recorder opens a link.
    pub(super) fn await_shared_run(&self, kind: LinkKind) {
        SHARED.set(
            self.may_ask_recorder()
                .is_ok()
                .then_some(SharedRun { kind, start: None }),
        );
        self.touch();
    }

    /// Notes that another run is shown now. The first one after a link is the run of this link.
    pub(super) fn note_other_run(&self, run: RunId, at: Instant) {
        if let Some(shared) = SHARED.get().filter(|shared| shared.start.is_none() && run != LIVE) {
            let start = Some((run, at));
            SHARED.set(Some(SharedRun { start, ..shared }));
        }
    }

    /// Notes that the awaited run of a link will not come, so that no later run is taken for it.
    pub(super) fn give_up_shared_run(&self) {
        if SHARED.get().is_some_and(|shared| shared.start.is_none()) {
            self.forget_shared_run();
        }
    }
}

/// Returns the link that opens a target on this site.
pub(crate) fn link_to(target: Target<'_>) -> Link {
    Link::new(&browser::window().location().href().unwrap_or_default(), target)
}

/// Copies a link, or has the person copy it.
pub(crate) fn copy_link(link: Link) {
    let hash = browser::window().location().hash().unwrap_or_default();
    let success = if browser::is_framed() || hash.is_empty() || !link.address.ends_with(hash.as_str()) {
        "The link is on the clipboard."
    } else {
        "The link is in the address line and on the clipboard."
    };
    copy_and_tell(link.address.clone(), success, link);
}

/// Copies a text that contains a link, or has the person copy it. A notice has the link's warnings in both cases.
pub(super) fn copy_and_tell(text: String, success: &'static str, link: Link) {
    browser::spawn(async move {
        let is_copied = clipboard::copy(&text).await;
        let app = app();
        app.signals
            .link_to_copy
            .set(if is_copied { String::new() } else { text });
        let said = link.with_warnings(if is_copied { success } else { "" });
        if said.is_empty() {
            return;
        }
        app.notify(said.clone());
        let notices = app.signals.notices;
        browser::after(COPIED_MS, move || {
            notices.update(|notices| notices.retain(|kept| kept.text != said))
        });
    });
}
