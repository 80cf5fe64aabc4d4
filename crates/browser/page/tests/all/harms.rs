//! Judges what dares, the verdict's badge and the story claim about harm and wrong steps, by the true nodes and the true answers.
//!
//! It uses nothing of the page except the types of the claims.

mod runs;

use ftqueue::{Answer, Command, Operation, QueueError, QueueId, Write};
use model::Model;
use model::state::rules::verdict::VerdictClaim;
use node::Node;
use node::protocol::NodeEvent;
use page_protocol::{Check, DarePosition as Position, DareView, Finding, Harm, Verdict};
use raft_core::{Event, Instant, LogIndex, NodeId, Payload, Role, Rule, Rules, Term};
use recorder::Recording;
use story::{Claim, Sentence};
use trace::{CallNumber, Guarantee, RunEventKind};

/// What the page claims while it shows an instant.
pub(crate) struct Screen {
    pub(crate) at: Instant,
    /// The dare, if its time waits at this instant.
    pub(crate) dare: Option<DareView>,
    pub(crate) verdict: Verdict,
    pub(crate) sentence: Option<Sentence>,
    /// The items that the queue marks as confirmed and absent, and those that it shows.
    pub(crate) missing: (Vec<i64>, Vec<i64>),
}

impl Screen {
    /// Returns what a model shows. The recorder must have answered it, so that both have the same run.
    pub(crate) fn of(model: &Model) -> Screen {
        let queues = model::state::stage::queue_items::queues(model.shown());
        Screen {
            at: model.shown_at(),
            dare: model.dare_at_stop(),
            verdict: model.panel().verdict.clone(),
            sentence: model.shown_sentence(),
            missing: (model.missing_items(), queues.first().map_or_default(|queue| queue.items.clone())),
        }
    }
}

/// Returns the claims of a screen that are false in the run that the recorder shows.
pub(crate) fn false_claims(screen: &Screen, recording: &Recording) -> Vec<String> {
    let mut wrong = Vec::new();
    let mut judge = |claim: &dyn std::fmt::Debug, at: Instant, is_true: &dyn Fn(&Truth) -> bool| {
        if !is_true(&Truth::at(recording, at)) {
            wrong.push(format!("{claim:?} at {at}"));
        }
    };
    if let Some(dare) = &screen.dare {
        judge(dare, screen.at, &|truth| truth.confirms_dare(dare));
    }
    if let (missing @ [_, ..], shown) = (&screen.missing.0[..], &screen.missing.1) {
        let is_missing = |truth: &Truth, item: i64| {
            truth.confirmed(item) > truth.popped(item) + shown.iter().filter(|own| **own == item).count()
        };
        judge(&screen.missing, screen.at, &|truth| missing.iter().all(|item| is_missing(truth, *item)));
    }
    if let Some(Sentence { at, claim: Claim::Found(finding), .. }) = &screen.sentence {
        judge(finding, *at, &|truth| truth.confirms_finding(finding));
    }
    let (verdict, badge) = (&screen.verdict, VerdictClaim::of(&screen.verdict));
    match badge {
        VerdictClaim::Harm(at, harm) => judge(&badge, at, &|truth| truth.confirms(harm)),
        // The checkers may be behind the present of the live run.
        _ if verdict.behind_seconds.is_some() => {}
        VerdictClaim::Holds => judge(&badge, screen.at, &|truth| !truth.is_violated && !truth.shows_conflict()),
        VerdictClaim::WrongStep(..) => judge(&badge, screen.at, &|truth| !truth.shows_conflict()),
        VerdictClaim::LostWrite(..) | VerdictClaim::Violated(..) | VerdictClaim::NotJudged(_) => {}
    }
    wrong
}

struct Call {
    number: CallNumber,
    operation: Operation,
    answer: Option<(Instant, Result<Answer, QueueError>)>,
}

/// A run up to an instant.
struct Truth<'a> {
    recording: &'a Recording,
    at: Instant,
    nodes: Vec<(Node, bool)>,
    calls: Vec<Call>,
    wins: Vec<(NodeId, Term)>,
    /// Each commit of the entries after one index and up to another.
    commits: Vec<(Instant, NodeId, LogIndex, LogIndex)>,
    is_violated: bool,
}

impl Truth<'_> {
    fn at(recording: &Recording, at: Instant) -> Truth<'_> {
        let (mut calls, mut wins, mut commits, mut is_violated) = (Vec::<Call>::new(), Vec::new(), Vec::new(), false);
        recording.each_event(at, &mut |event| match &event.what {
            RunEventKind::Invoked { call, operation, .. } => {
                calls.push(Call { number: *call, operation: operation.clone(), answer: None })
            }
            RunEventKind::Returned { call, result, .. } => {
                if let Some(call) = calls.iter_mut().rfind(|it| it.number == *call) {
                    call.answer = Some((event.at, *result));
                }
            }
            RunEventKind::Reported { node, event: told } => match *told {
                NodeEvent::Raft(Event::BecameLeader { term, .. }) => wins.push((*node, term)),
                NodeEvent::Raft(Event::CommitAdvanced { from, to, .. }) => commits.push((event.at, *node, from, to)),
                _ => {}
            },
            RunEventKind::Violated { .. } => is_violated = true,
            _ => {}
        });
        Truth { recording, at, nodes: recording.true_nodes(at), calls, wins, commits, is_violated }
    }

    fn running(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|(_, runs)| *runs).map(|(node, _)| node)
    }

    fn leader(&self, id: NodeId) -> Option<&Node> {
        (self.running()).find(|node| (node.view().id, node.view().role) == (id, Role::Leader))
    }

    fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        (self.running()).any(|node| node.view().id == from && node.cut_outbound().contains(&to))
    }

    fn pushes(&self, item: i64) -> impl Iterator<Item = &Call> {
        (self.calls.iter())
            .filter(move |call| matches!(&call.operation, Operation::Write(write) if pushes(write, item)))
    }

    fn confirmed(&self, item: i64) -> usize {
        self.pushes(item).filter(|call| matches!(call.answer, Some((_, Ok(_))))).count()
    }

    fn popped(&self, item: i64) -> usize {
        let has_it = |call: &&Call| call.answer.is_some_and(|(_, answer)| answer == Ok(Answer::Item(item)));
        let pops = self.calls.iter().filter(|call| matches!(call.operation, Operation::Write(_)));
        pops.filter(has_it).count()
    }

    fn was_answered(&self, answer: Result<Answer, QueueError>) -> bool {
        (self.calls.iter()).any(|call| call.answer.is_some_and(|(_, own)| own == answer))
    }

    fn queued(node: &Node, item: i64) -> usize {
        let items = node.queues().queues().flat_map(|queue| queue.items.iter());
        items.filter(|own| **own == item).count()
    }

    fn disks_with(&self, item: i64) -> usize {
        let has = |node: &Node| {
            let view = node.view();
            let mut flushed = (1..=view.durable_index.0).filter_map(|index| view.entry(LogIndex(index)));
            flushed
                .any(|it| matches!(&it.payload, Payload::Command(Command::Write { write, .. }) if pushes(write, item)))
        };
        self.nodes.iter().filter(|(node, _)| has(node)).count()
    }

    /// Returns the terms of the entries that a node has committed at an index.
    fn committed_terms(&self, id: NodeId, index: LogIndex) -> Vec<Term> {
        let own = (self.commits.iter()).filter(|(_, node, from, to)| *node == id && *from < index && index <= *to);
        let nodes = own.flat_map(|(at, ..)| self.recording.true_nodes(*at));
        (nodes.filter(|(node, _)| node.view().id == id))
            .filter_map(|(node, _)| Some(node.view().entry(index)?.term))
            .collect()
    }

    /// Reports whether two running nodes lead one term, or show different committed entries.
    fn shows_conflict(&self) -> bool {
        let conflict = |one: &Node, other: &Node| {
            let (one, other) = (one.view(), other.view());
            let differ = |index| one.entry(index).zip(other.entry(index)).is_some_and(|(a, b)| a.term != b.term);
            one.id < other.id
                && ([one.role, other.role] == [Role::Leader; 2] && one.term == other.term
                    || (1..=one.commit_index.min(other.commit_index).0).map(LogIndex).any(differ))
        };
        (self.running()).any(|one| self.running().any(|other| conflict(one, other)))
    }

    fn confirms(&self, harm: Harm) -> bool {
        match harm {
            Harm::Skipped { item, got } => {
                let answer = got.map(Answer::Item).ok_or(QueueError::Empty);
                self.confirmed(item) > 0 && self.popped(item) == 0 && self.was_answered(answer)
            }
            // Items can be older than the known calls.
            Harm::Twice { item, pushed } => self.pushes(item).count() <= pushed && self.popped(item) > pushed,
            Harm::WrongSize { size, nearest } => size != nearest && self.was_answered(Ok(Answer::Size(size))),
            Harm::Differ => {
                let differ = |one: &Call, other: &Call| {
                    one.operation == other.operation && one.answer.zip(other.answer).is_some_and(|(a, b)| a.1 != b.1)
                };
                let mut reads = self.calls.iter().filter(|it| matches!(it.operation, Operation::Read(_)));
                reads.any(|one| self.calls.iter().any(|other| differ(one, other)))
            }
            Harm::Lost { item, leader } => (self.leader(leader))
                .is_some_and(|leader| self.confirmed(item) > self.popped(item) + Truth::queued(leader, item)),
            Harm::Surplus { item, pushed, popped, leader } => self.leader(leader).is_some_and(|leader| {
                let queued = Truth::queued(leader, item);
                self.pushes(item).count() <= pushed
                    && popped == self.popped(item)
                    && queued > 0
                    && queued + popped > pushed
            }),
            // The tests of the simulator judge the checker of the answers.
            Harm::Unexplained => self.calls.iter().any(|call| call.answer.is_some()),
            Harm::TwoLeaders { term, first, second } => {
                first != second && [first, second].iter().all(|id| self.wins.contains(&(*id, term)))
            }
            Harm::TwoCommits { index, first, second } => {
                let others = self.committed_terms(second, index);
                // A branch can crash the node in the very step. Its disk then lacks the entry.
                let has_crashed = self.running().all(|node| node.view().id != second);
                let commits_now = |it: &(Instant, NodeId, LogIndex, LogIndex)| (it.0, it.1) == (self.at, second);
                if others.is_empty() && has_crashed && self.commits.iter().any(commits_now) {
                    return true;
                }
                (self.committed_terms(first, index).iter()).any(|one| others.iter().any(|other| one != other))
            }
        }
    }

    fn confirms_finding(&self, finding: &Finding) -> bool {
        let node = |id| self.nodes.iter().map(|(node, _)| node).find(|node| node.view().id == id);
        match *finding {
            Finding::Harm(harm) => self.confirms(harm),
            Finding::WrongStep { check, .. } => match check {
                // Another rule that is off can lead a node to break this one.
                Check::Rule(id, _) => node(id).is_some() && self.lacks_rule(),
                Check::Guarantee(Some(id), Guarantee::CommitByMajority) => self.commits_without_majority(id),
                Check::Guarantee(id, _) => id.is_none_or(|id| node(id).is_some()) && self.lacks_rule(),
            },
        }
    }

    /// A branch can bring the rule back in the very instant of a step.
    fn lacks_rule(&self) -> bool {
        let before = self.recording.true_nodes(story::journal::just_before(self.at));
        (self.nodes.iter().chain(&before)).any(|(node, _)| !node.core().is_raft())
    }

    /// Reports whether a leader commits an entry at this instant, although no majority has confirmed it from a disk.
    fn commits_without_majority(&self, id: NodeId) -> bool {
        let own = self.commits.iter().filter(|(at, node, ..)| (*at, *node) == (self.at, id));
        let Some((leader, _)) = self.nodes.iter().find(|(node, _)| node.view().id == id) else {
            return false;
        };
        // Without another rule, what a leader counts says nothing about disks or majorities.
        let rules = leader.rules();
        let counts_disks = (rules == Rules::default() || rules == Rules::without(Rule::FullMajority))
            && leader.core().edits().all().iter().all(|edit| edit.line() == raft_core::Line::CopiesNeeded);
        let view = leader.view();
        own.into_iter().any(|(.., to)| {
            let has = |voter: NodeId| match view.progress.iter().find(|known| known.id == voter) {
                Some(known) => known.match_index >= *to,
                None => voter == id && view.durable_index >= *to,
            };
            // The instant can have further steps after the commit.
            let has_gone_on = self.steps_at_end(id) > 1;
            !counts_disks || has_gone_on || !test_kit::truth::is_quorum(view.configuration, false, has)
        })
    }

    /// Counts the messages and finished flushes that a node has handled at this instant.
    fn steps_at_end(&self, id: NodeId) -> usize {
        let mut count = 0;
        self.recording.each_event(self.at, &mut |event| {
            let is_input = |told: &NodeEvent| matches!(told, NodeEvent::Received { .. } | NodeEvent::Synced { .. });
            let is_own =
                matches!(&event.what, RunEventKind::Reported { node, event } if *node == id && is_input(event));
            count += usize::from(is_own && event.at == self.at);
        });
        count
    }

    fn confirms_dare(&self, dare: &DareView) -> bool {
        let ids = Vec::from_iter(self.nodes.iter().map(|(node, _)| node.view().id));
        let is_on = |item, disks, all| (self.disks_with(item), self.nodes.len()) == (disks, all);
        let position = dare.position.is_none_or(|position| match position {
            Position::Divided { item } => {
                let side = |id| trace::side_of(id, &ids, &|from, to| self.is_cut(from, to));
                let is_led = |side: Vec<NodeId>| side != ids && side.iter().any(|id| self.leader(*id).is_some());
                self.confirmed(item) > 0 && ids.iter().all(|id| is_led(side(*id)))
            }
            Position::Confirmed { item, disks, all } => self.confirmed(item) > 0 && is_on(item, disks, all),
            Position::Vanished { item } => {
                let is_push = |entry: &raft_core::Entry<Command>| matches!(&entry.payload, Payload::Command(Command::Write { write, .. }) if pushes(write, item));
                self.confirmed(item) > 0 && !self.nodes.iter().any(|(node, _)| node.view().log.iter().any(is_push))
            }
            Position::Unanswered { item, disks, all } => self.confirmed(item) == 0 && is_on(item, disks, all),
            Position::Stalled => {
                let running = Vec::from_iter(self.nodes.iter().filter(|(_, runs)| *runs).map(|(node, _)| node.view().id));
                let reached = |from: &NodeId| running.iter().filter(|to| !self.is_cut(*from, **to)).count();
                running.iter().any(|id| 2 * reached(id) > ids.len())
            }
            Position::NoLeader => ids.iter().all(|id| self.leader(*id).is_none()),
            Position::Cut => (ids.iter()).any(|from| ids.iter().any(|to| self.is_cut(*from, *to))),
        });
        position
            && dare.harm.is_none_or(|harm| self.confirms(harm))
            && dare.confirmed.is_none_or(|item| self.confirmed(item) > 0)
    }
}

fn pushes(write: &Write, item: i64) -> bool {
    let has = |(_, items): (QueueId, &[i64])| items.contains(&item);
    write.pushes().is_some_and(has)
}
