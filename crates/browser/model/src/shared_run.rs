//! Opens the runs of links and files, and remembers the run that a link has opened.

use page_protocol::{LIVE, Request, RunId, ToRecorder};
use raft_core::Instant;

use super::Model;
use super::address::LinkKind;

/// The run of the last link that a person has opened.
#[derive(Clone, Copy, Debug)]
pub struct SharedRun {
    /// What the link leads to.
    pub kind: LinkKind,
    /// The run and the instant that the link has shown first; `None` while the recorder opens it.
    pub start: Option<(RunId, Instant)>,
}

impl Model {
    /// Returns the run of the last link, until the person hides its introduction.
    pub fn shared_run(&self) -> Option<SharedRun> {
        self.shared_run
    }

    /// Reports whether the recorder has the run of the last link. A person may have deleted it.
    pub fn has_shared_run(&self) -> bool {
        let start = self.shared_run.and_then(|shared| shared.start);
        start.is_some_and(|(run, _)| self.panel.runs.iter().any(|known| known.id == run))
    }

    /// Sends a message that makes the recorder show another run.
    pub(super) fn open_run(&mut self, message: ToRecorder) {
        self.stop_playing();
        self.shown.forget_choices();
        self.send_to_recorder(message);
    }

    pub(super) fn open_link(&mut self, kind: LinkKind, link: String) {
        // The notice about an earlier link must not stand beside the run of this one.
        self.layout.notices.retain(|notice| !notice.is_of_link);
        self.open_run(ToRecorder::OpenLink(link));
        self.await_link(kind);
    }

    /// Prepares for the run of a link that the recorder opens.
    pub(super) fn await_link(&mut self, kind: LinkKind) {
        self.shown.awaits_what_if = kind == LinkKind::WhatIf;
        let has_recorder = self.may_ask_recorder().is_ok();
        self.shared_run = has_recorder.then_some(SharedRun { kind, start: None });
        if kind == LinkKind::Episode {
            self.await_run();
        }
    }

    /// Reports whether the link that is being opened has a what-if that was not played yet.
    pub fn awaits_what_if(&self) -> bool {
        self.shown.awaits_what_if
    }

    /// Shows the run of the last link again, as the link has opened it.
    pub(super) fn show_shared_run(&mut self) {
        if let Some(shared) = self.shared_run
            && let Some((run, at)) = shared.start
        {
            self.shown.awaits_what_if = shared.kind == LinkKind::WhatIf;
            self.stop_playing();
            self.shown.forget_choices();
            self.request(Request::Show(run));
            self.request(Request::LookAt(Some(at)));
        }
    }

    /// Notes that another run is shown now. The first one after a link is the run of this link.
    pub(super) fn note_other_run(&mut self, run: RunId, at: Instant) {
        if let Some(shared) = &mut self.shared_run
            && run != LIVE
        {
            shared.start.get_or_insert((run, at));
        }
    }

    /// Notes that the awaited run of a link will not come, so that no later run is taken for it.
    pub(super) fn give_up_shared_run(&mut self) {
        if self.shared_run.take_if(|shared| shared.start.is_none()).is_some() {
            self.shown.awaits_what_if = false;
            self.touch();
        }
    }
}
