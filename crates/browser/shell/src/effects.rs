//! Carries out the result of a step, as far as the first election needs that.

use std::cell::Cell;

use model::{Changes, Effect, Input, LaterEffect, Output, Picture};

use super::browser::{self, announcer, builds};
use super::host::{self, model};
use super::nodes::{cluster_slot, keeper, workers};
use super::signals::{count, signals};
use super::{frames, recorder};

/// The code that is fetched with the views. A direct call would make it part of the first download.
#[derive(Clone, Copy)]
pub(super) struct LaterCode {
    pub(super) carry_out: fn(LaterEffect),
    pub(super) show: fn(Changes),
}

thread_local! {
    pub(super) static LATER: Cell<Option<LaterCode>> = const { Cell::new(None) };
}

/// Carries out the effects of a step, and tells the views what has changed.
pub fn carry_out(output: Output) {
    let (changes, later) = (output.changes, LATER.get());
    if let Some(later) = later {
        (later.show)(changes);
    }
    match changes.picture {
        Picture::Same => {}
        Picture::Changed => frames::redraw(),
        Picture::Lively => frames::touch(),
    }
    if changes.panel {
        count(signals().panel);
    }
    if changes.story {
        count(signals().story);
    }
    for effect in output.effects {
        match effect {
            Effect::StartWorker(id) => workers::start(id),
            Effect::EndWorker(id) => workers::end(id),
            Effect::Boot { boot, sent_at, is_recorded } => {
                let (id, number) = (boot.id, boot.boot);
                if let Some(port) = workers::boot(boot, sent_at, is_recorded) {
                    recorder::attach(id, number, &port);
                }
            }
            Effect::Connect { nodes, sent_at } => workers::connect(nodes, sent_at),
            Effect::ToNode(id, batch) => workers::post(id, &batch),
            Effect::AskForReports(id, until) => workers::ask_for_reports(id, until),
            Effect::ToRecorder(message) => recorder::post(&message, None),
            Effect::LookForLogs { id, boot, why } => browser::spawn(async move {
                let found = has_log_files().await;
                host::input(Input::LookedForLogs { id, boot, why, found });
            }),
            Effect::KeepLogs(epoch, logs) => keeper::begin(epoch, &logs),
            Effect::WipeKeptLog(epoch, id) => keeper::wipe(epoch, id),
            Effect::CheckForNewBuild => check_for_new_build(),
            Effect::Announce(sentence) => announcer::announce(&sentence),
            Effect::AnnounceCommit(to) => announcer::announce_commit(to),
            Effect::ReportEndOfTask => browser::spawn(async { host::input(Input::TaskEnded) }),
            Effect::Later(effect) => (later.expect("only the later parts have such effects").carry_out)(effect),
        }
    }
}

/// Checks in the background whether the host has a newer build of the page, and shows a notice if it has.
pub fn check_for_new_build() {
    browser::spawn(async {
        if let Some(notice) = builds::newer_build_notice().await {
            host::show_notice(notice);
        }
    });
}

async fn has_log_files() -> bool {
    let (directory, members) = (model().log_directory(), model().members());
    let Some(directory) = directory else { return false };
    for id in members {
        if cluster_slot::log_bytes(&directory, id).await > Some(0.0) {
            return true;
        }
    }
    false
}
