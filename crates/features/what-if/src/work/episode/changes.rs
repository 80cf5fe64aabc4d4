//! Finds the changes that fit a passage, and turns a change into the actions of a branch.

use ftqueue::{Operation, Write};
use netem::LinkSettings;
use node::protocol::{MessageAction, MessageSummary};
use raft_core::{Duration, Feature, Instant, NodeId, Role, Rule, Timing};
use recorder::recording::{cuts_of_scenario, repetition, timing_of};
use recorder::run::{Mark, Run};
use story::diagnosis::{reaches_majority, works};
use story::journal::{ActionId, Author, Journal, Record, just_before};
use story::what_if::{Change, Hindrance, Kind, Messages};
use story::{Claim, Detour};
use timeline::{Flight, FlightEnd};
use trace::tape::ClusterAt;
use trace::{SimulatedFault, UserAction};

use super::WhatIfs;
use crate::work::schedule::recorded_actions;

/// The rules whose absence can show within one episode.
const RULES: [Rule; 8] = [
    Rule::CompareLogsBeforeVoting,
    Rule::VoteOnce,
    Rule::FullMajority,
    Rule::CheckPreviousEntry,
    Rule::CommitOwnTermOnly,
    Rule::DeduplicateInMachine,
    Rule::RefuseStaleAppend,
    Rule::ConfirmLeadershipBeforeRead,
];
/// The most nodes or waves of messages that are tried.
const TRIES_MAX: usize = 4;

/// An act that a what-if repeats, with its mark if the run knows its action.
type Repeated = (Instant, UserAction, Option<Mark>);

impl WhatIfs<'_> {
    /// Returns the changes of one kind that are worth a try, the most telling first.
    pub(super) fn changes(&self, kind: Kind) -> Vec<Change> {
        let passage = self.passage;
        let cluster_at = |at| self.recording.still(self.run, at).cluster();
        let leader_at = |at| cluster_at(at).leader().map(|leader| leader.id);
        let first = passage.sentences.first();
        match (kind, self.before_election(), first.map(|told| &told.claim)) {
            (Kind::First, Some(at), _) => {
                let cluster = cluster_at(at);
                let winner = leader_at(passage.until);
                let was_first = |id: NodeId| {
                    passage
                        .sentences
                        .iter()
                        .any(|told| matches!(told.claim, Claim::TimesOut { node, .. } if node == id))
                };
                let can_win = |id: &NodeId| {
                    Some(*id) != winner && !was_first(*id) && Hindrance::of(&cluster, *id) == Hindrance::Unlucky(*id)
                };
                cluster.members().into_iter().filter(can_win).take(TRIES_MAX).map(|id| Change::First(id, at)).collect()
            }
            (Kind::Tie, Some(at), _) => {
                let cluster = cluster_at(at);
                let mut able = cluster.members();
                able.retain(|id| Hindrance::of(&cluster, *id) == Hindrance::Unlucky(*id));
                // Two candidates make the clearest tie, but the other votes must fall right. If all stand, each has
                // only its own vote.
                let pairs = able.windows(2).take(TRIES_MAX - 1);
                let groups = pairs.chain((able.len() > 2).then_some(&able[..]));
                groups.map(|nodes| Change::Tie(nodes.iter().copied().collect(), at)).collect()
            }
            (Kind::Lost, ..) => {
                let mut waves: Vec<_> =
                    self.waves(passage.from, passage.until).map(|(kind, it)| (kind, it.sent, it.id.from)).collect();
                waves.sort_by_key(|(kind, sent, from)| (*kind as u8, *sent, *from));
                waves.dedup();
                waves.into_iter().take(TRIES_MAX).map(|(kind, sent, from)| Change::Lost(from, sent, kind)).collect()
            }
            (Kind::Earlier, _, Some(Claim::Gone { nodes, .. })) => {
                let beat_ms = (self.timing().heartbeat.0 / 1_000).max(5);
                let moments = [beat_ms / 5, beat_ms, 2 * beat_ms, 3 * beat_ms].map(Duration::from_millis);
                nodes.iter().take(1).flat_map(|id| moments.map(|by| Change::Earlier(*id, by))).collect()
            }
            (Kind::Without, ..) => {
                let rules = cluster_at(passage.from).rules;
                // Without a repeat of its own, the passage would only show that the rule has changed amid older ones.
                let has_repeat = (passage.sentences.iter())
                    .any(|told| matches!(told.claim, Claim::Answered { detour: Some(Detour::Repeated), .. }));
                RULES
                    .into_iter()
                    .filter(|rule| rules.has(*rule) && (has_repeat || *rule != Rule::DeduplicateInMachine))
                    .map(Change::Without)
                    .collect()
            }
            (Kind::Crash, ..) => first
                .and_then(|told| Some(Change::Crash(leader_at(told.at)?, told.at + Duration(1))))
                .into_iter()
                .collect(),
            (Kind::CutOff, None, _) => {
                let cluster = cluster_at(passage.until);
                leader_at(just_before(passage.from))
                    .filter(|id| !cluster.is_isolated(*id))
                    .map(Change::CutOff)
                    .into_iter()
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns the last instant before any timer of the passage's election is due, if it has an election.
    pub(super) fn before_election(&self) -> Option<Instant> {
        let from = self.passage.from;
        let told = self.passage.election()?;
        let index = &self.recording.run_at(self.run, told).event_index;
        let cluster = self.recording.still(self.run, told).cluster();
        let rivals: Vec<_> = cluster
            .nodes()
            .filter(|node| works(node) && reaches_majority(&cluster, node))
            .map(|node| node.id)
            .collect();
        let spans = rivals.iter().flat_map(|id| index.spans(*id, from, told));
        let starts =
            spans.filter(|span| span.from >= from && matches!(span.role, Role::PreCandidate | Role::Candidate));
        let first = starts.map(|span| span.from).fold(told, Instant::min);
        // A real node handles its timer late, but a branch would do so at once.
        let waiting = self
            .moment(just_before(first))
            .nodes
            .into_iter()
            .filter(|(id, _)| rivals.contains(id))
            .filter_map(|(_, node)| node);
        let due = waiting
            .filter(|node| node.view().role != Role::Leader)
            .map(|node| node.view().deadline)
            .fold(first, Instant::min);
        Some(just_before(due.max(from)))
    }

    /// Returns the instant at which a what-if leaves its run, and its actions there.
    pub(super) fn actions_of(&self, change: Change) -> Option<(Instant, Vec<UserAction>)> {
        let before = just_before(self.passage.from);
        let (at, acts) = match change {
            // The same timers again only restart those that run.
            Change::First(node, at) => {
                (at, vec![UserAction::SetTiming(timing_of(&self.moment(at))), UserAction::FireTimer(node)])
            }
            Change::Tie(nodes, at) => {
                // With pre-vote, one of the candidates would be ahead by a round trip.
                let features = self.recording.still(self.run, at).cluster().options.features;
                let settings = [
                    UserAction::SetFeatures(features.with(Feature::PreVote, false)),
                    UserAction::SetTiming(timing_of(&self.moment(at))),
                ];
                (at, settings.into_iter().chain(nodes.iter().map(UserAction::FireTimer)).collect())
            }
            Change::With(_) | Change::AllRules => return None,
            Change::Lost(from, at, kind) => {
                let lost = self.waves(at, at).filter(|(own, it)| (*own, it.id.from) == (kind, from));
                let action = MessageAction::Drop;
                (at, lost.map(|(_, it)| UserAction::AlterMessage { to: it.to, message: it.id, action }).collect())
            }
            Change::Earlier(node, by) => {
                (Instant(self.passage.from.0.checked_sub(by.0)?), vec![UserAction::Crash(node)])
            }
            Change::Without(rule) => {
                let rules = self.recording.rules_at(self.run, &self.moment(before));
                (before, vec![UserAction::SetRules(rules.with(rule, false))])
            }
            Change::Crash(node, at) => (at, vec![UserAction::Crash(node)]),
            Change::CutOff(node) => {
                let moment = self.moment(before);
                let simulated = self.recording.run_at(self.run, before).links();
                let own = moment.nodes.iter().find(|(id, _)| *id == node)?.1.as_ref()?;
                let cuts = own.links().flat_map(|(peer, link)| {
                    let settings = LinkSettings { cut: true, ..simulated.unwrap_or(link) };
                    [(node, peer), (peer, node)].map(|(from, to)| UserAction::SetLink { from, to, settings })
                });
                (before, cuts.collect())
            }
        };
        (at >= self.recording.run_at(self.run, at).first_state()).then_some((at, acts))
    }

    /// Returns what was done to the run after an instant, up to the end of the passage, without what a change replaces.
    pub(super) fn actions_after(&self, from: Instant, change: Option<Change>) -> Vec<Repeated> {
        let mut all = Vec::new();
        for (part, until) in self.recording.lineage(self.run, self.passage.until).take_while(|(_, until)| *until > from)
        {
            let after = from.max(part.left());
            let acts: Vec<Repeated> = match (&part.branch, &part.journal) {
                (Some(branch), _) => {
                    let own = branch.acts.iter().zip(&branch.marks).filter(|(_, mark)| !mark.is_inherited);
                    own.map(|((at, act), mark)| (*at, act.clone(), Some(*mark))).collect()
                }
                (None, Some(journal)) => self.actions_in_journal(part, journal, after, until),
                (None, None) => {
                    self.actions_on_nodes(part, after, until).into_iter().map(|(at, act)| (at, act, None)).collect()
                }
            };
            all.splice(..0, acts.into_iter().filter(|(at, ..)| from < *at && *at <= until));
        }
        all.retain_mut(|(at, act, _)| match (change, act) {
            (Some(Change::Earlier(node, _)), UserAction::Crash(own)) => node != *own,
            (Some(Change::First(..) | Change::Tie(..)), UserAction::FireTimer(_)) => just_before(*at) != from,
            (Some(Change::CutOff(node)), UserAction::SetLink { from, to, .. }) => ![*from, *to].contains(&node),
            (Some(Change::Without(rule)), UserAction::SetRules(rules)) => {
                *rules = rules.with(rule, false);
                true
            }
            _ => true,
        });
        all
    }

    /// Returns the actions of a journal, and what only the nodes and clients have: the exact settings, and the calls of
    /// scripts.
    fn actions_in_journal(&self, run: &Run, journal: &Journal, from: Instant, until: Instant) -> Vec<Repeated> {
        let mut acts = Vec::new();
        let moment = self.moment(until);
        for (at, action) in journal.actions(until).filter(|(at, _)| *at > from) {
            let own = action.acts.iter().filter_map(|act| match (repetition(act, &moment)?, action.beside) {
                (UserAction::Submit(operation), Some(id)) => {
                    Some(UserAction::Simulate(SimulatedFault::Call(id, action.label, operation)))
                }
                (act, _) => Some(act),
            });
            acts.extend(own.map(|act| (at, act, Some(Mark::new(action.id, action.author)))));
        }
        let is_in_journal = |at: Instant, operation: &Operation| {
            let mut at_once = journal.until(at).iter().rev().take_while(|(then, _)| *then == at);
            at_once.any(|(_, record)| matches!(record, Record::Begun(.., own) if own == operation))
                || matches!(operation, Operation::Write(Write::CreateQueue { label }) if journal.open_calls(at).iter().any(|call| call.action.label == Some(*label)))
        };
        let untold = recorded_actions(run, from, until).into_iter().filter(|(at, act)| match act {
            UserAction::Submit(operation) => !is_in_journal(*at, operation),
            UserAction::SetLink { .. } => journal.setup_at(*at) != journal.setup_at(from),
            UserAction::SetTiming(_)
            | UserAction::SetRules(_)
            | UserAction::SetFeatures(_)
            | UserAction::SetPriority(..) => true,
            _ => false,
        });
        acts.extend(untold.map(|(at, act)| (at, act, Some(Mark::new(ActionId(0), Author::Page)))));
        acts.sort_by_key(|(at, ..)| *at);
        acts
    }

    /// Returns the actions of a run without a journal, with the cuts of a scenario.
    fn actions_on_nodes(&self, run: &Run, from: Instant, until: Instant) -> Vec<(Instant, UserAction)> {
        let mut acts = recorded_actions(run, from, until);
        if let Some(whole) = run.links() {
            // The nodes of a scenario have perfect links. Only the beginning of an episode can cut or repair any.
            acts.retain(|(_, act)| !matches!(act, UserAction::SetLink { .. }));
            let at = self.passage.from;
            let mut old = cuts_of_scenario(run, from);
            let new = cuts_of_scenario(run, at);
            old.retain(|cut| !new.contains(cut));
            for cut in &mut old {
                if let UserAction::SetLink { settings, .. } = cut {
                    *settings = whole;
                }
            }
            acts.extend(old.into_iter().chain(new).map(|act| (at, act)));
        }
        acts.sort_by_key(|(at, _)| *at);
        acts
    }

    pub(super) fn timing(&self) -> Timing {
        timing_of(&self.moment(self.passage.until))
    }

    fn moment(&self, at: Instant) -> ClusterAt {
        self.recording.run_at(self.run, at).checked_run.tape.cluster_at(at)
    }

    /// Returns the requests that were sent between two instants, and have arrived.
    fn waves(&self, from: Instant, until: Instant) -> impl Iterator<Item = (Messages, Flight)> {
        let sent = self.recording.run_at(self.run, until).event_index.sent_within(from, until);
        sent.filter(|flight| flight.end == FlightEnd::Arrives).filter_map(|flight| match flight.summary {
            MessageSummary::RequestVote { .. } => Some((Messages::Votes, flight)),
            MessageSummary::PreVote { .. } => Some((Messages::PreVotes, flight)),
            MessageSummary::Append { .. } => Some((Messages::Copies, flight)),
            _ => None,
        })
    }
}

/// Reports whether each action finds its message or its running node in a new branch.
pub(super) fn can_act(branch: &Run, acts: &[UserAction]) -> bool {
    let node = |id: NodeId| branch.branch.as_ref()?.world.nodes().find(|node| node.view().id == id);
    acts.iter().all(|act| match *act {
        UserAction::AlterMessage { to, message, .. } => {
            node(to).is_some_and(|node| node.arriving().any(|arriving| arriving.message == message))
        }
        UserAction::Crash(id) | UserAction::FireTimer(id) => node(id).is_some(),
        _ => true,
    })
}
