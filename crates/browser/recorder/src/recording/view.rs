//! Sends the page the shown instant and everything that it displays around it: runs, verdict, timeline view and so on.
//!
//! Each of these parts is sent only when it has changed.

use node::Epoch;
use node::protocol::{Arriving, MessageId};
use page_protocol::{
    Clusters, FromRecorder, LIVE, OnTheWay, Progress, Retained, RunId, RunSummary, Shown, ShownNode, Verdict,
};
use raft_core::{Instant, NodeId, Rules};
use story::cluster::Cluster;
use story::requests::Still;
use trace::UserAction;
use trace::tape::ClusterAt;

use super::{Recording, shown_nodes};
use crate::run::Run;
use crate::run::findings::Failures;
use crate::run::verdict::violating_steps;

/// The most client calls that the console lists of a branch or an opened run.
const CALLS_SHOWN_MAX: usize = 3;

/// The run and the instant that the page shows, and what was sent to it.
#[derive(Default)]
pub struct View {
    pub run: RunId,
    /// The shown instant; `None` for the end of the run.
    pub at: Option<Instant>,
    /// The last position that was shown as a part of a route.
    pub on_route: Option<page_protocol::Position>,
    /// The answer to the player's last move, until it is sent.
    pub(super) advanced: Option<FromRecorder>,
    /// The selected message and its receiver.
    pub(super) grabbed: Option<(NodeId, MessageId)>,
    /// The shown messages that a move of the scenario delivers. No node has them yet, so no action reaches them.
    pub(super) scripted: Vec<MessageId>,
    /// The shown instant as the page got it; `None` for the present of the live run.
    pub(super) shown: Option<Shown>,
    /// The nodes that were shown before, to list what has changed since.
    pub(super) previous: Option<(RunId, Vec<ShownNode>)>,
    /// The rules of Raft at the shown instant, if that is past.
    pub(super) rules: Rules,
    /// Whether the page has to get the shown instant again.
    pub is_stale: bool,
    /// Whether one of `parts` may have changed.
    pub panel_is_stale: bool,
    /// The parts around the shown instant as they were last sent, always in the same order. The timeline view is the last one.
    parts: Vec<FromRecorder>,
    /// When the timeline was last described for screen readers, in virtual time.
    pub(super) announced_at: Instant,
}

/// The work on files, lessons and searches, as the page displays it.
pub(crate) struct LongWork {
    /// The work that will add runs.
    pub(crate) opening: Option<Progress>,
    pub(crate) exporting: Option<Progress>,
    /// Whether the next visit will find all branches and notes.
    pub(crate) is_saved: bool,
}

impl Recording {
    /// Returns everything that the page displays around the shown instant, as it was last sent.
    pub fn panel(&self) -> &[FromRecorder] {
        &self.view.parts
    }

    /// Sends the parts around the shown instant that have changed.
    pub(crate) fn send_panel(&mut self, is_other_instant: bool, work: impl FnOnce(&Recording) -> LongWork) {
        let is_stale = std::mem::take(&mut self.view.panel_is_stale) || is_other_instant || self.view.parts.is_empty();
        let view = FromRecorder::TimelineView(self.timeline.view(&self.run_shown().event_index));
        if !is_stale {
            // The timeline view can change although nothing else does.
            if let Some(last) = self.view.parts.last_mut().filter(|last| **last != view) {
                last.clone_from(&view);
                self.out.push(view);
            }
            return;
        }
        let parts = self.parts(view, work(self));
        let mut last = self.view.parts.iter();
        let changed = parts.iter().filter(|part| last.next() != Some(part));
        self.out.extend(changed.cloned());
        self.view.parts = parts;
    }

    fn parts(&self, view: FromRecorder, work: LongWork) -> Vec<FromRecorder> {
        let listed = self.runs.values().filter(|run| !self.is_empty_start(run.id));
        vec![
            FromRecorder::Runs(listed.map(|run| self.summary(run)).collect()),
            FromRecorder::Retained(self.retained(work.is_saved)),
            FromRecorder::Verdict(self.verdict()),
            FromRecorder::Ablation(self.ablation()),
            FromRecorder::OnTheWay(self.on_the_way()),
            FromRecorder::Changed(self.changed()),
            FromRecorder::Confirmation(self.rollback.confirmation.clone()),
            FromRecorder::CanUndoGoingBack(self.rollback.epochs.previous.is_some()),
            FromRecorder::Deleted(self.deleted_last()),
            FromRecorder::Opening(work.opening),
            FromRecorder::Exporting(work.exporting),
            FromRecorder::Clusters(Clusters {
                open: self.is_beside().map(str::to_owned),
                others: self.rollback.clusters.clone(),
            }),
            view,
        ]
    }

    /// Returns the messages in flight at the shown instant. For the present of the live run, it does so only while time stands still:
    /// otherwise they arrive before anybody could select one.
    pub(super) fn on_the_way(&self) -> Option<OnTheWay> {
        const SHOWN_MAX: usize = 14;
        let mut messages: Vec<(NodeId, Arriving)> = match &self.view.shown {
            Some(shown) => {
                let nodes = shown.nodes.iter();
                nodes.flat_map(|node| node.arriving.iter().map(|arriving| (node.id, *arriving))).collect()
            }
            None if self.rate == 0.0 => {
                let live = self.live();
                let tape = &live.checked_run.tape;
                let nodes = tape.members().filter_map(|id| tape.node(id));
                let mut known: Vec<(NodeId, Arriving)> =
                    nodes.flat_map(|node| node.arriving().map(|arriving| (node.view().id, arriving))).collect();
                // A receiver reports a message only when time continues; its sender has already reported it.
                for (to, arriving) in sent_messages(live, self.now) {
                    if known.iter().all(|(_, other)| other.message != arriving.message) {
                        known.push((to, arriving));
                    }
                }
                known
            }
            None => return None,
        };
        if messages.is_empty() && self.view.shown.is_none() {
            return None;
        }
        // Messages with content come first.
        messages.sort_by_key(|(_, arriving)| (arriving.summary.label().is_empty(), arriving.sent));
        // The selected message is always included.
        let held = self.view.grabbed.map(|(_, message)| message);
        let held = messages.iter().position(|(_, arriving)| Some(arriving.message) == held);
        if let Some(position) = held.filter(|position| *position >= SHOWN_MAX) {
            messages.swap(position, SHOWN_MAX - 1);
        }
        let more = messages.len().saturating_sub(SHOWN_MAX);
        messages.truncate(SHOWN_MAX);
        Some(OnTheWay { messages, more, grabbed: self.view.grabbed.map(|(_, message)| message) })
    }

    /// Describes what has changed since the instant that was shown before.
    fn changed(&self) -> Vec<String> {
        const LINES_MAX: usize = 8;
        let nodes = self.view.shown.iter().flat_map(|shown| &shown.nodes);
        let changes = nodes.flat_map(|node| node.changed.iter().map(|text| format!("{} {text}", node.id)));
        changes.take(LINES_MAX).collect()
    }

    /// Returns what the checkers say of the shown run.
    pub fn verdict(&self) -> Verdict {
        /// The checkers leave the processor to the nodes, so a smaller delay is normal and not shown.
        const BEHIND_US: u64 = 1_500_000;
        let run = self.run_shown();
        if let Some(judged) = &run.judged_elsewhere {
            return Verdict { findings: run.findings(), ..judged.clone() };
        }
        let judgement = run.checked_run.report();
        let Failures { violation, wrong_step, worse_vote } = run.shown_failures();
        let violation = violation.as_ref();
        // Before the live run starts and commits an entry, there is nothing to check.
        let is_behind = run.id == LIVE && run.checked_run.has_started() && judgement.committed.0 > 0;
        let behind_us = self.now.since(run.checked_run.tape.reached()).0;
        Verdict {
            unjudged: (judgement.unjudged)
                .or_else(|| run.why_data_may_be_lost().filter(|_| judgement.violations.is_empty())),
            violation: violation.map(|violation| violation.reported()),
            violating_steps: violating_steps(worse_vote.as_ref(), violation),
            wrong_step: wrong_step.map(|step| (step.at, step.to_string())),
            lost_write: judgement.lost_write,
            cause: judgement.cause,
            findings: run.findings(),
            judged: judgement.judged,
            upto: judgement.judged_upto,
            calls_unjudged: judgement.calls_unjudged,
            committed: judgement.committed.0,
            behind_seconds: (is_behind && behind_us > BEHIND_US).then_some((behind_us + 500_000) / 1_000_000),
        }
    }

    fn summary(&self, run: &Run) -> RunSummary {
        let acts = run.branch.iter().flat_map(|branch| &branch.acts);
        let described = |(at, act): &(Instant, UserAction)| format!("{at}: {act}");
        let is_live = run.id == LIVE;
        RunSummary {
            id: run.id,
            name: run.name.clone(),
            node_names: run.node_names.clone(),
            branched_from: run.branched_from.filter(|(parent, _)| !self.is_empty_start(*parent)),
            acts: acts.filter(|(at, _)| !run.hides(*at)).map(described).collect(),
            span: (!is_live).then(|| (self.first_known(run), run.end())),
            bytes: if is_live { 0 } else { run.bytes() as u64 },
            notes: run.notes.iter().map(|(at, note)| (*at, note.clone())).collect(),
            is_shown: run.id == self.view.run,
            is_ablated: run.is_ablated(),
            is_edited: run.is_edited(),
            is_altered: run.is_altered(Instant::NEVER),
            is_recomputable: run.is_recomputable(),
        }
    }

    fn retained(&self, is_saved: bool) -> Retained {
        const STEP_SECONDS: u64 = 10;
        const MEGABYTE: u64 = 1_000_000;
        const SECOND_US: u64 = 1_000_000;
        let run = self.run_shown();
        let first = self.first_known(run);
        let has_dropped = self.dropped_before(run) > Instant(0);
        Retained {
            from_seconds: has_dropped.then_some(first.0.div_ceil(SECOND_US)),
            seconds: run.end().since(first).0 / SECOND_US / STEP_SECONDS * STEP_SECONDS,
            megabytes: (run.bytes() as u64).div_ceil(MEGABYTE),
            megabytes_max: run.bytes_max() as u64 / MEGABYTE,
            is_saved,
        }
    }

    /// Returns the cluster at an instant of the shown run, as the page would show it.
    pub fn cluster_at(&self, at: Instant) -> Cluster {
        let run = self.run_shown();
        let moment = self.run_at(run, at).checked_run.tape.cluster_at(at);
        let mut cluster = Cluster::of_nodes(self.described_nodes(run, &moment, at, None));
        cluster.set_rules(self.rules_at(run, &moment));
        cluster.set_edits(&run.edits_at(at));
        cluster
    }

    /// Returns an instant of any run for a picture, with the messages that have just left their senders.
    pub fn still(&self, run: &Run, at: Instant) -> Still {
        let part = self.run_at(run, at);
        let moment = part.checked_run.tape.cluster_at(at);
        let mut shown = self.describe(run, &moment, at, None);
        for node in &mut shown.nodes {
            node.arriving = sent_messages(part, at).filter_map(|(to, it)| (to == node.id).then_some(it)).collect();
        }
        Still {
            shown,
            viewpoint: self.journal(run, None, at).viewpoint(at),
            rules: self.rules_at(run, &moment),
            edits: run.edits_at(at),
            timeout_max: timing_of(&moment).election_max,
            label: run.label(),
            node_names: run.node_names.clone(),
        }
    }

    fn describe(&self, run: &Run, moment: &ClusterAt, at: Instant, before: Option<&[ShownNode]>) -> Shown {
        Shown {
            calls: run.last_calls(at, if run.id == LIVE { 0 } else { CALLS_SHOWN_MAX }),
            founders: self.founders_at(run, moment),
            options: self.options_at(run, moment),
            run: run.id,
            name: run.name.clone(),
            at: moment.at,
            end: run.end(),
            hash: moment.hash(),
            note: run.notes.get(&at).cloned().unwrap_or_default(),
            nodes: self.described_nodes(run, moment, at, before),
        }
    }

    /// Describes the nodes at an instant of a run, with what they do not know themselves.
    fn described_nodes(
        &self,
        run: &Run,
        moment: &ClusterAt,
        at: Instant,
        before: Option<&[ShownNode]>,
    ) -> Vec<ShownNode> {
        let under_way = self.run_at(run, at).acts_under_way(at);
        let mut nodes = shown_nodes::nodes(moment, &under_way, |node| self.disk_at(run, node, moment.at), before);
        // The timeline of a scenario also has the commits that its rollbacks have undone.
        let mut running = moment.nodes.iter().filter_map(|(_, node)| node.as_ref());
        let has_no_rollback = run.scenario.is_none() || run.is_edited();
        if has_no_rollback || running.next().is_some_and(|node| node.epoch() == Epoch::default()) {
            for node in &mut nodes {
                let as_leader = self.run_at(run, at).event_index.committed_by(node.id, moment.at);
                node.committed = as_leader.max(self.committed_before_crash(run, node, moment.at).unwrap_or_default());
            }
        }
        if let Some(cuts) = &self.run_at(run, at).scenario_cuts {
            for node in &mut nodes {
                node.cut = cuts.cut_from(node.id, moment.at);
            }
        }
        nodes
    }

    /// Rebuilds the shown instant and sends it to the page.
    pub(super) fn send_shown(&mut self) {
        self.view.scripted.clear();
        let (run, at) = self.shown();
        let end = self.end_of(run);
        if run.id == LIVE && self.view.at.is_none() {
            // The selection belongs to the instant that was shown.
            if self.view.shown.is_some() && self.timeline.scene.chosen.is_some() {
                self.choose(None);
            }
            self.timeline.show(None, end);
            self.view.previous = None;
            self.view.shown = None;
            self.out.push(FromRecorder::Shown(None));
            return;
        }
        let moment = self.run_at(run, at).checked_run.tape.cluster_at(at);
        let previous = self.view.previous.as_ref().filter(|(of, _)| *of == run.id);
        let mut shown = self.describe(run, &moment, at, previous.map(|(_, nodes)| nodes.as_slice()));
        let scripted = add_scripted_messages(self.run_at(run, at), &mut shown);
        self.view.rules = self.rules_at(run, &moment);
        self.view.scripted = scripted;
        self.timeline.show(Some(at), end);
        // An incomplete instant is shown again. It must not become the previous one of itself.
        if !self.is_incomplete() {
            self.view.previous = Some((shown.run, shown.nodes.clone()));
        }
        self.view.shown = Some(shown.clone());
        self.out.push(FromRecorder::Shown(Some(Box::new(shown))));
    }
}

/// Returns the timers of the running nodes.
pub fn timing_of(moment: &ClusterAt) -> raft_core::Timing {
    let running = moment.nodes.iter().find_map(|(_, node)| node.as_ref());
    running.map(|node| node.core().config().timing).unwrap_or_default()
}

/// Returns the messages that are in flight according to their senders, each with its receiver.
fn sent_messages(run: &Run, at: Instant) -> impl Iterator<Item = (NodeId, Arriving)> {
    run.event_index.on_the_way(at).map(|flight| {
        let arriving =
            Arriving { message: flight.id, sent: flight.sent, arrives: flight.ends, summary: flight.summary };
        (flight.to, arriving)
    })
}

/// Adds the messages that the simulator holds for a later move of the scenario, and returns them.
fn add_scripted_messages(run: &Run, shown: &mut Shown) -> Vec<MessageId> {
    let mut added = Vec::new();
    if run.scenario.as_ref().is_some_and(|scenario| !scenario.moves.is_empty()) {
        for (to, arriving) in sent_messages(run, shown.at) {
            let lacks_it = |node: &&mut ShownNode| {
                node.id == to && node.arriving.iter().all(|known| known.message != arriving.message)
            };
            if let Some(receiver) = shown.nodes.iter_mut().find(lacks_it) {
                receiver.arriving.push(arriving);
                added.push(arriving.message);
            }
        }
    }
    added
}
