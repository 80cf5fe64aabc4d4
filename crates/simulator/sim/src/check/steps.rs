//! Finds the first step that breaks a rule of Raft. That is often long before a guarantee is violated.
//!
//! These are the conditions of the actions in `spec/Raft.tla`. A rule is missing here if [`Checker`] already fails at its
//! first wrong step, as for a second vote. A step is not judged by a message that the checker has not seen leave.

mod elections;
mod extensions;
mod messages;
mod replication;

use std::fmt;

use node::Node;
use node::Replica;
use node::protocol::NodeEvent;
use raft_core::{EmptyDisk, Event, Instant, LogIndex, NodeId, Role, Rule, Term, View};

use self::extensions::ExtensionChecker;
use self::messages::{Message, Offers, SentMessages};
use super::{CheckId, Checker, ConfigurationKey, Guarantee, Violation};

/// A step that a rule of Raft does not allow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrongStep {
    /// Its instant, in virtual time.
    pub at: Instant,
    /// The node that took it.
    pub node: NodeId,
    /// The rule. If several forbid the step, it is one that the node ran without.
    pub rule: Rule,
    /// The check that failed.
    pub check: CheckId,
    /// What the node did.
    pub detail: String,
}

impl fmt::Display for WrongStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (title, source) = (trace::rules::title(self.rule), self.rule.source());
        write!(f, "The step at {} breaks the rule “{title}” ({source}): {}.", self.at, self.detail)
    }
}

impl From<WrongStep> for Violation {
    fn from(step: WrongStep) -> Violation {
        Violation {
            check: step.check,
            ..Violation::new(Guarantee::StepsFollowRules, step.at, Some(step.node), step.detail)
        }
    }
}

/// What is wrong with a step.
struct BrokenRule {
    /// The rules whose absence can cause it, the most obvious one first.
    rules: &'static [Rule],
    check: CheckId,
    detail: String,
}

impl BrokenRule {
    /// Creates the violation that the calling check has found.
    #[track_caller]
    fn new(rules: &'static [Rule], detail: String) -> BrokenRule {
        let check = CheckId::here();
        BrokenRule { rules, check, detail }
    }
}

/// Fails with a violation of these rules if `is_wrong`.
#[inline]
#[track_caller]
fn forbid(is_wrong: bool, rules: &'static [Rule], detail: impl FnOnce() -> String) -> Result<(), BrokenRule> {
    if is_wrong {
        return Err(BrokenRule::new(rules, detail()));
    }
    Ok(())
}

/// Watches the nodes of one run. Call [`StepChecker::stepped`] after [`Checker::check_step`].
#[derive(Clone, Debug, Default)]
pub(crate) struct StepChecker {
    /// The first wrong step. The run continues, because a lost entry or a wrong answer shows more.
    pub(crate) first: Option<WrongStep>,
    /// The first failure of a [direct](Guarantee::is_direct) check of the extensions.
    pub(crate) first_direct: Option<Violation>,
    /// The first vote for a worse log. It can come long after the first wrong step, which is often a pre-vote.
    pub(crate) worse_vote: Option<Violation>,
    extensions: ExtensionChecker,
    sent: SentMessages,
    /// Each node that has been seen, at the index of its id.
    nodes: Vec<Option<Watched>>,
}

/// What the checker remembers of a node from step to step.
#[derive(Clone, Debug)]
struct Watched {
    before: Before,
    offers: Offers,
    /// The nodes that would vote for it, while it is a pre-candidate.
    pre_votes: Vec<NodeId>,
}

/// A node before a step.
#[derive(Clone, Copy, Debug)]
struct Before {
    term: Term,
    commit_index: LogIndex,
    is_rejoining: bool,
    configuration: ConfigurationKey,
}

/// The inputs of a node up to one flush.
struct Step<'a> {
    checker: &'a Checker,
    before: Before,
    after: &'a View<'a, Replica>,
    events: &'a [(Instant, NodeEvent)],
}

impl StepChecker {
    /// Begins to watch a node that starts, or continues after a rollback.
    pub(crate) fn started(&mut self, at: Instant, checker: &Checker, node: &Node) {
        let (view, options) = (node.view(), node.options());
        self.watch(checker, &view);
        // A new node can be told the same as a wiped one.
        let must_rejoin = checker.misses_data_of(view.id)
            && view.term == Term(0)
            && options.empty_disk == EmptyDisk::Wiped
            && options.features.rejoin_as_learner
            && options.basic_peers.is_empty();
        if must_rejoin && !view.is_rejoining {
            let detail = format!("{} has lost its disk, but starts as a voter", view.id);
            let rules = &[Rule::CatchUpAfterWipe];
            self.note(at, node, BrokenRule::new(rules, detail));
        }
    }

    /// Checks a node after a flush. `events` is what it reported since the last one.
    pub(crate) fn stepped(
        &mut self,
        at: Instant,
        checker: &Checker,
        (node, view): (&Node, &View<'_, Replica>),
        events: &[(Instant, NodeEvent)],
    ) {
        if self.first.is_none()
            && let Err((at, broken_rule)) = self.check(at, checker, view, events)
        {
            self.note(at, node, broken_rule);
        }
        if self.first.is_some() && self.worse_vote.is_none() {
            self.look_for_worse_vote(view, events);
        }
        if self.first_direct.is_none()
            && !node.is_paused()
            && let Err((guarantee, broken_rule)) = self.extensions.check(checker, view, events)
        {
            self.first_direct = Some(Violation {
                check: broken_rule.check,
                ..Violation::new(guarantee, at, Some(view.id), broken_rule.detail.clone())
            });
            self.note(at, node, broken_rule);
        }
    }

    /// Takes over what `before` has found up to an instant.
    pub(crate) fn inherit(&mut self, before: &StepChecker, until: Instant) {
        self.first = before.first.clone().filter(|step| step.at <= until);
        self.worse_vote = before.worse_vote.clone().filter(|vote| vote.at <= until);
    }

    /// Judges only the votes of a step. The other checks end with the first wrong step.
    fn look_for_worse_vote(&mut self, after: &View<'_, Replica>, events: &[(Instant, NodeEvent)]) {
        let (mut received, mut request, mut voted_at) = (0, None, None);
        for (at, event) in events {
            match event {
                NodeEvent::Received { message } => (received, request) = (received + 1, self.sent.get(*message)),
                // The checks of the first wrong step have added some of its messages.
                NodeEvent::Sent { message, summary, .. } if self.sent.get(*message).is_none() => {
                    self.sent.add(*message, Message::of(*summary, after));
                }
                NodeEvent::Raft(Event::VoteGranted { .. }) if received > 0 => voted_at = Some(*at),
                _ => {}
            }
        }
        // With several messages, the state between them is not known.
        if let (1, Some(request), Some(at)) = (received, request, voted_at)
            && let Err(broken_rule) = elections::check_support(after, &request)
        {
            let vote = Violation::new(Guarantee::NoVoteForAWorseLog, at, Some(after.id), broken_rule.detail);
            self.worse_vote = Some(vote);
        }
    }

    fn watch(&mut self, checker: &Checker, view: &View<'_, Replica>) {
        let position = usize::from(view.id.0);
        self.nodes.resize(self.nodes.len().max(position + 1), None);
        self.nodes[position] = Some(Watched {
            before: Before::of(checker, view),
            offers: Offers::unknown_up_to(view.term),
            pre_votes: view.votes.to_vec(),
        });
        self.sent.forget(view.id);
        self.extensions.accept_term(view.term);
    }

    /// Fails with the instant of the wrong step. A recorded node can report several inputs with one flush.
    fn check(
        &mut self,
        at: Instant,
        checker: &Checker,
        after: &View<'_, Replica>,
        events: &[(Instant, NodeEvent)],
    ) -> Result<(), (Instant, BrokenRule)> {
        let Some(Some(watched)) = self.nodes.get_mut(usize::from(after.id.0)) else {
            self.watch(checker, after);
            return Ok(());
        };
        let step =
            Step { checker, before: std::mem::replace(&mut watched.before, Before::of(checker, after)), after, events };
        let (mut received, mut last_received) = (0, None);
        for (position, (at, reported)) in events.iter().enumerate() {
            let checked = match reported {
                NodeEvent::Received { message } => {
                    let message = self.sent.get(*message);
                    watched.offers.note(message.as_ref(), after.term);
                    if message.is_none() {
                        self.extensions.accept_term(after.term);
                    }
                    (received, last_received) = (received + 1, message.map(|message| (message, position)));
                    Ok(())
                }
                NodeEvent::Sent { message, summary, .. } => {
                    self.sent.add(*message, Message::of(*summary, after));
                    elections::check_request(&step, summary).and(watched.offers.check_answer(after.id, summary))
                }
                NodeEvent::Raft(event) => elections::check_pre_votes(&step, &mut watched.pre_votes, position)
                    .and(replication::check_event(&step, event)),
                _ => Ok(()),
            };
            checked.map_err(|broken_rule| (*at, broken_rule))?;
        }
        elections::check_term(&step).map_err(|broken_rule| (at, broken_rule))?;
        // With several messages, the state between them is not known.
        let Some((message, position)) = last_received.filter(|_| received == 1) else {
            return Ok(());
        };
        let events = &events[position..];
        let step = Step { events, ..step };
        let checked = elections::check_vote(&step, &message).and(replication::check_follower(&step, &message));
        checked.map_err(|broken_rule| (events[0].0, broken_rule))
    }

    #[cold]
    fn note(&mut self, at: Instant, node: &Node, BrokenRule { rules, check, detail }: BrokenRule) {
        let off = rules.iter().find(|rule| !node.rules().has(**rule));
        self.first.get_or_insert(WrongStep {
            at,
            node: node.view().id,
            rule: *off.unwrap_or(&rules[0]),
            check,
            detail,
        });
    }
}

impl Before {
    fn of(checker: &Checker, view: &View<'_, Replica>) -> Before {
        Before {
            term: view.term,
            commit_index: view.commit_index,
            is_rejoining: view.is_rejoining,
            configuration: checker.key_of_log(view.id),
        }
    }
}

impl Step<'_> {
    fn events(&self) -> impl Iterator<Item = &Event> {
        self.events.iter().filter_map(|(_, reported)| match reported {
            NodeEvent::Raft(event) => Some(event),
            _ => None,
        })
    }

    fn leads(&self) -> bool {
        self.after.role == Role::Leader
    }

    /// Reports whether these nodes can decide, by the node's configuration before the step or after it.
    fn are_majority(&self, nodes: &[NodeId]) -> bool {
        let keys = [self.before.configuration, self.checker.key_of_log(self.after.id)];
        (keys.iter()).any(|key| self.checker.voters_by(*key).is_majority(|id| nodes.contains(&id)))
    }
}

/// Returns the term of an entry, if it is in the log or is the last one of the snapshot. Entry 0 has term 0.
fn term_at(view: &View<'_, Replica>, index: LogIndex) -> Option<Term> {
    if index == view.snapshot_index() {
        return Some(view.snapshot.map_or(Term(0), |snapshot| snapshot.last_included_term));
    }
    view.entry(index).map(|entry| entry.term)
}
