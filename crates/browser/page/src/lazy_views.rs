//! Fetches the views when they are needed. The first election is visible without them: see [`views::ring::painter`].
//!
//! A site for visitors has the views in two modules of their own, which `wasm_split` cuts off: those of the first screen, and
//! those that answer questions. This makes the first visit faster.

use std::cell::Cell;

use js_sys::Promise;
use model::state::notices::Notice;
use shell::browser::{self, site_files};
use shell::host::{load_features, model, show_notice};
use shell::sharing::link;
use shell::{frames, language};
use views::layout::{page, translated_document};
use views::{later, licences};
use wasm_bindgen_futures::JsFuture;

use crate::features;

/// How long the page waits for a first leader before it fetches the views, in wall milliseconds.
const PATIENCE_MS: i32 = 1_000;

thread_local! {
    /// Whether the views were requested. This happens once: if they do not arrive, the page says so, and a reload
    /// helps.
    static ARE_REQUESTED: Cell<bool> = const { Cell::new(false) };
}

/// Fetches the views as soon as there is a leader or a notice to show, but at the latest after a while.
pub(crate) fn fetch_in_time() {
    let had_leader = Cell::new(false);
    let look = move || {
        let model = model();
        if !had_leader.get() && model.live().leader().is_some() {
            had_leader.set(true);
            browser::mark("first leader");
        }
        if had_leader.get() || !model.notices().is_empty() {
            fetch();
        }
    };
    look();
    frames::on_frame(look);
    // The reader of a link waits for that, and not for an election.
    browser::after(if link().is_some() { 0 } else { PATIENCE_MS }, fetch);
}

fn fetch() {
    if ARE_REQUESTED.replace(true) {
        return;
    }
    browser::spawn(async {
        if mount_all(site_files::add_style("later.css")).await.is_err() {
            report_missing_part();
        }
    });
}

/// Lets `offline.js` store the site for visits without a network. Earlier, that would slow the download of the views.
fn allow_storing() {
    if let Ok(started) = web_sys::Event::new("ftqueue-started") {
        let _ = browser::window().dispatch_event(&started);
    }
}

fn report_missing_part() {
    allow_storing();
    browser::show_start_message(
        "The cluster runs, but part of the page did not load. Check the connection and reload the page.",
    );
}

/// Mounts the views when their style sheet and their language are in force. Before that, they would jump.
fn mount_with(style: Promise) {
    browser::spawn(async {
        let style = JsFuture::from(style);
        if let Some(translator) = language::load().await {
            translated_document::install(translator);
        }
        match style.await {
            Ok(_) => {
                features::add_to_first_screen();
                page::mount();
                browser::after_frame(|| {
                    browser::mark("all views");
                    fetch_question_views();
                });
                allow_storing();
            }
            Err(_) => report_missing_part(),
        }
    });
}

fn fetch_question_views() {
    browser::spawn(async {
        let style = JsFuture::from(site_files::add_style("questions.css"));
        match (link_question_views().await, style.await) {
            (Ok(mount), Ok(_)) => mount(),
            _ => show_notice(Notice::with_reload(
                "Part of the page did not load, so Why? and other questions get no answer. Check the connection and reload the page.".to_owned(),
            )),
        }
    });
}

fn mount_questions() {
    load_features(features::states());
    licences::mount();
    features::mount_panels();
    later::finish_loading();
}

/// Returns the function that mounts the views for questions, from their own module.
#[cfg(feature = "split")]
#[wasm_split_helpers::wasm_split(questions, fallible)]
#[allow(improper_ctypes_definitions, improper_ctypes, reason = "both sides are of one compiler")]
fn link_question_views() -> Result<fn(), wasm_split_helpers::SplitLoaderError> {
    Ok(mount_questions)
}

/// Returns the function that mounts the views for questions.
#[cfg(not(feature = "split"))]
async fn link_question_views() -> Result<fn(), !> {
    Ok(mount_questions)
}

/// Mounts the views from their own module.
#[cfg(feature = "split")]
#[wasm_split_helpers::wasm_split(later, fallible)]
#[allow(improper_ctypes_definitions, improper_ctypes, reason = "both sides are of one compiler")]
fn mount_all(style: Promise) -> Result<(), wasm_split_helpers::SplitLoaderError> {
    mount_with(style);
    Ok(())
}

/// Mounts the views. In development, one module contains everything, because that compiles faster.
#[cfg(not(feature = "split"))]
async fn mount_all(style: Promise) -> Result<(), !> {
    mount_with(style);
    Ok(())
}
