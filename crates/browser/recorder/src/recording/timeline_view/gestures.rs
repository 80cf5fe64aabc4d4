//! Connects the timeline with the runs: carries out gestures, explains the selected item, and paints.

use node::protocol::{MessageId, NodeEvent};
use page_protocol::{EventCard, FromRecorder, Gesture, InGeneral, LIVE, Tip, ViewRequest};
use raft_core::{Event, Instant, LogIndex, NodeId, Source};
use serde_json::json;
use timeline::{MarkKind, Subject, Surface};
use trace::RunEventKind;
use translation::{Catalogue, Translator};

use super::control::TimelineAction;
use crate::claims::Quorum;
use crate::recording::Recording;

impl Recording {
    /// Sets the language of the timeline, its pictures and its search, and of the dares that the recorder writes. All other texts stay English: the page translates them.
    pub fn set_language(&mut self, catalogue: Catalogue) {
        self.timeline.scene.translator = Translator::new(catalogue);
        self.timeline.stale = true;
    }

    /// Handles a gesture on the timeline. `asks_for_instant` says whether the page waits for a person to point at an instant.
    pub(crate) fn gesture(&mut self, gesture: Gesture, asks_for_instant: bool) {
        let end = self.end_of(self.run_shown());
        let event_index = &self.runs[&self.view.run].event_index;
        if let Gesture::Move { x, y, .. } | Gesture::Press { x, y, .. } = gesture {
            let keys = super::words::at(&self.timeline.scene, event_index, x, y);
            self.out.push(FromRecorder::Words(keys.join(" ")));
        }
        let mut actions = self.timeline.handle_gesture(gesture, event_index, end);
        actions.retain(|action| asks_for_instant || !matches!(action, TimelineAction::Aim(_)));
        self.apply_actions(actions);
    }

    /// Changes how the timeline is displayed.
    pub(crate) fn change_view(&mut self, request: ViewRequest) {
        let end = self.end_of(self.run_shown());
        let event_index = &self.runs[&self.view.run].event_index;
        let actions = self.timeline.change(request, event_index, end);
        self.apply_actions(actions);
    }

    /// Returns the durations since the last call, and the memory that runs take, as JSON.
    pub(crate) fn timings(&mut self) -> Vec<u8> {
        let run = self.run_shown();
        let bytes: usize = self.runs.values().map(|run| run.checked_run.tape.bytes()).sum();
        let timings = json!({
            "took_us": self.durations,
            "events": run.event_index.len(),
            "tape_bytes": bytes,
            "kept": {
                "from_us": self.first_known(run).0,
                "let_go": self.dropped_before(run) > Instant(0),
                "bytes": run.bytes(),
                "bytes_max": run.bytes_max(),
                "tape_bytes": run.checked_run.tape.bytes(),
                "timeline_bytes": run.event_index.bytes(),
            },
        });
        self.durations.clear();
        timings.to_string().into_bytes()
    }

    pub(crate) fn apply_actions(&mut self, actions: Vec<TimelineAction>) {
        for action in actions {
            match action {
                TimelineAction::Look(at) => {
                    // The timeline shades the dropped part. Dragging into it shows the earliest available instant.
                    let first = self.first_known(self.run_shown());
                    self.view.at = at.map(|at| if self.why_dropped(at).is_some() { first } else { at });
                    self.view.is_stale = true;
                }
                TimelineAction::Aim(at) => self.apply_actions(vec![TimelineAction::Look(Some(at))]),
                TimelineAction::Choose(subject) => self.choose(subject),
                TimelineAction::ChooseNode(node) => self.out.push(FromRecorder::ChosenNode(node)),
                TimelineAction::Tip(tip) => self.out.push(FromRecorder::Tip(tip)),
                TimelineAction::Name(run, x, y) => self.show_run_tip(run, x, y),
                TimelineAction::Show(run) => self.show(run),
                TimelineAction::Step { later } => self.step(later),
                TimelineAction::NotFound(text) => self.hint(text),
            }
        }
    }

    /// Selects an item on the timeline, or clears the selection, and explains the item with the reasons that the nodes reported.
    pub fn choose(&mut self, subject: Option<Subject>) {
        let lines = subject.as_ref().map(|subject| {
            let mut lines = vec![subject.when()];
            lines.extend(subject.detail());
            if let Some((node, at)) = subject.node_and_instant() {
                lines.extend(self.reasons(node, at));
            }
            let event_index = &self.run_shown().event_index;
            if let Subject::Mark(mark) = subject {
                if let MarkKind::Elected { term, .. } = mark.kind {
                    let claims = self.explain_election(mark.node, term, self.run_shown().end());
                    lines.extend(claims.iter().flatten().map(ToString::to_string));
                }
                if let MarkKind::Committed { to } = mark.kind {
                    lines.extend(self.quorum(mark.node, to, mark.at).map(|quorum| quorum.to_string()));
                }
            }
            if let Subject::Entry(index, _) = subject {
                let life = timeline::life(event_index, *index).into_iter().map(Subject::Mark);
                lines.extend(life.map(|mark| format!("{}: {}", timeline::seconds(mark.at()), mark.title())));
            }
            let in_general = subject.in_general().map(|text| {
                let run = self.run_at(self.run_shown(), subject.at());
                InGeneral {
                    is_added: text.ends_with(&format!("({})", Source::FtQueue)),
                    rules_off: self.rules_at(run, &run.checked_run.tape.cluster_at(subject.at())).ablated(),
                    is_edited: !run.edits_at(subject.at()).is_empty(),
                    text,
                }
            });
            (subject.title(), EventCard { lines, in_general })
        });
        self.view.grabbed = None;
        if let Some(Subject::Flight(flight)) = &subject {
            self.view.grabbed = Some((flight.to, flight.id));
            if self.view.run == LIVE && self.view.at.is_none() && flight.ends > self.now {
                self.out.push(FromRecorder::HoldTime);
            }
        }
        self.timeline.scene.chosen = subject;
        self.timeline.stale = true;
        self.out.push(FromRecorder::Chosen(lines));
        self.view.is_stale = true;
    }

    /// Selects a message in flight to `to`. If the page explains another item, it explains the message from now on.
    pub(crate) fn grab(&mut self, to: NodeId, message: MessageId) {
        self.view.grabbed = Some((to, message));
        self.view.panel_is_stale = true;
        if self.timeline.scene.chosen.is_some() {
            let listed = self.on_the_way().into_iter().flat_map(|all| all.messages);
            let mut sent = listed.filter_map(|(_, known)| (known.message == message).then_some(known.sent));
            let flight = sent.next().and_then(|sent| self.run_shown().event_index.flight(message, sent));
            self.choose(flight.map(Subject::Flight));
            self.view.grabbed = Some((to, message));
        }
    }

    /// Returns the copies that a leader counted when it committed up to an entry at an instant of the shown run.
    pub fn quorum(&self, leader: NodeId, committed: LogIndex, at: Instant) -> Option<Quorum> {
        let run = self.run_at(self.run_shown(), at);
        // The commit itself can put another configuration in force.
        let voters = run.event_index.voters(leader, Instant(at.0.saturating_sub(1)));
        run.happened_at(at).into_iter().find_map(|event| match event.what {
            RunEventKind::Reported { node, event: NodeEvent::Raft(Event::CommitAdvanced { to, copies, .. }) }
                if (node, to) == (leader, committed) && !copies.is_empty() =>
            {
                Some(Quorum { leader, is_voter: voters.contains(&leader), copies })
            }
            _ => None,
        })
    }

    /// Returns what a node decided at an instant, as it reported that, each with its place in the Raft paper.
    pub(crate) fn reasons(&self, node: NodeId, at: Instant) -> Vec<String> {
        const SHOWN_MAX: usize = 12;
        let happened = self.run_at(self.run_shown(), at).happened_at(at);
        let decided = happened.iter().filter_map(|reported| match &reported.what {
            RunEventKind::Reported { node: decider, event: NodeEvent::Raft(event) }
                if *decider == node && reported.at == at =>
            {
                Some(format!("{node}: {event} ({})", event.source()))
            }
            _ => None,
        });
        decided.take(SHOWN_MAX).collect()
    }

    /// Reports whether the timeline looks different from the last picture.
    pub fn wants_paint(&self) -> bool {
        self.timeline.stale || (self.view.run == LIVE && self.rate > 0.0 && self.view.at.is_none())
    }

    /// Reports whether the timeline shows a present in which only heartbeats have passed for a second, at full speed. A few pictures a second
    /// are enough for that.
    pub(crate) fn is_calm(&self) -> bool {
        const QUIET_US: u64 = 1_000_000;
        let since = Instant(self.now.0.saturating_sub(QUIET_US));
        let shows_present = self.view.run == LIVE && self.view.at.is_none();
        shows_present && self.rate >= 1.0 && self.checks.is_empty() && self.live().event_index.is_quiet_since(since)
    }

    /// Reports whether the timeline changed for another reason than the progress of time.
    pub fn timeline_was_touched(&self) -> bool {
        self.timeline.stale
    }

    /// Returns the width and height of the timeline in CSS pixels, and the device pixels per CSS pixel.
    pub fn size(&self) -> (f64, f64, f64) {
        self.timeline.size
    }

    /// Paints the timeline as the page shows it.
    pub fn paint(&mut self, surface: &mut impl Surface) {
        let mut scene = std::mem::take(&mut self.timeline.scene);
        scene.unjudged_since = self.run_shown().unjudged_since();
        self.paint_tracks(surface, &mut scene, self.timeline.size.0);
        self.timeline.scene = scene;
        self.timeline.stale = false;
    }

    /// Shows a text on the timeline, and announces it to screen readers.
    fn hint(&mut self, text: String) {
        self.out.push(FromRecorder::Tip(Some(Tip {
            title: text.clone(),
            when: String::new(),
            x: self.timeline.scene.left_px,
            y: timeline::OVERVIEW,
        })));
        self.announce(text);
    }

    /// Announces a text to screen readers, with the range and the position of the timeline.
    pub(crate) fn announce(&mut self, text: String) {
        let run = self.run_shown();
        let (first, end) = (run.event_index.first(), self.end_of(run));
        self.view.announced_at = self.now;
        self.out.push(FromRecorder::Spoken { first, last: end, at: self.view.at.unwrap_or(end), text });
    }

    pub(crate) fn announce_view(&mut self) {
        let run = self.run_shown();
        let text = self.timeline.scene.spoken(&run.event_index, self.end_of(run));
        self.announce(text);
    }

    /// Shows the nearest instant, after or before the shown one, at which anything happened to a node.
    pub(crate) fn step(&mut self, later: bool) {
        let (run, at) = self.shown();
        // Earlier instants of a branch are on the tape of the run that it continues from.
        let searched = if later { at } else { Instant(at.0.saturating_sub(1)) };
        let holder = self.run_at(run, searched);
        // After the last event of that run, the branch's own first instant follows.
        let fork = run.branched_from.map(|(_, left)| left).filter(|left| later && at < *left);
        match holder.checked_run.tape.neighbour(at, later).or(fork) {
            Some(next) => {
                let next = next.min(run.end());
                self.out.push(FromRecorder::Tip(None));
                self.look(Some(next));
            }
            None if later => self.hint("Nothing happened after this instant.".to_owned()),
            None => self.hint("Nothing happened before this instant.".to_owned()),
        }
    }
}
