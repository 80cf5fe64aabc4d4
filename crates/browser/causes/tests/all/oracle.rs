//! The true nodes and events of a simulation, which confirm or refute a claim. Only the cuts of a scenario come from
//! the recorder.

use std::collections::BTreeSet;

use causes::{Claim, Link, Message};
use ftqueue::{Command, Operation, QueueId};
use node::Node;
use node::protocol::{MessageSummary, NodeEvent};
use raft_core::{Event, Instant, Line, LogIndex, NodeId, Payload, Role, Standing};
use recorder::ScenarioCuts;
use recorder::claims::ElectionClaim;
use sim::{Scenario, World};
use story::Shortage;
use story::quorum::Tally;
use test_kit::truth::{Truth, voter_sets};
use trace::{NonVoter, RunEvent, RunEventKind};

pub(super) struct Oracle {
    /// The running nodes at some instants.
    truth: Truth<Node>,
    events: Vec<RunEvent>,
    cuts: ScenarioCuts,
}

fn before(at: Instant) -> Instant {
    Instant(at.0.saturating_sub(1))
}

fn payload(node: &Node, index: LogIndex) -> Option<&Payload<Command>> {
    let view = node.view();
    let offset = index.0.checked_sub(view.snapshot_index().0 + 1)?;
    view.log.get(offset as usize).map(|entry| &entry.payload)
}

fn pushes(node: &Node, index: LogIndex, item: i64) -> bool {
    match payload(node, index) {
        Some(Payload::Command(Command::Write { write, .. })) => {
            write.pushes().is_some_and(|(_, items)| items.contains(&item))
        }
        other => other.is_none() && index <= node.view().snapshot_index(),
    }
}

fn has_item(node: &Node, item: i64) -> bool {
    node.queues().queues().any(|queue| queue.items.contains(&item))
}

fn progress(node: &Node, follower: NodeId) -> Option<(LogIndex, LogIndex)> {
    let progress = node.view().progress.iter().find(|progress| progress.id == follower)?;
    Some((progress.next_index, progress.match_index))
}

/// Returns how many of so many voters a node needs by a line.
fn needed(node: &Node, line: Line, voters: usize) -> usize {
    test_kit::truth::needed_by(line, node.core().edits(), voters, false)
}

/// Reports whether a leader counts as many copies of an entry as it needs, and has not committed it.
fn is_held(node: &Node, index: LogIndex) -> bool {
    let view = node.view();
    let copies =
        view.progress.iter().filter(|it| it.match_index >= index).count() + usize::from(view.durable_index >= index);
    view.commit_index < index && copies >= needed(node, Line::CopiesNeeded, view.configuration.voters().count())
}

/// Reports whether a tally counts one of these sets of a node.
fn is_count(node: &Node, line: Line, tally: Tally, has: impl Fn(NodeId) -> bool) -> bool {
    voter_sets(node.view().configuration).iter().any(|voters| {
        let count = voters.iter().filter(|id| has(**id)).count();
        (tally.count, tally.needed, tally.all) == (count, needed(node, line, voters.len()), voters.len())
    })
}

impl Oracle {
    /// Reports whether a node runs, is not paused, and has its data.
    fn takes_part(&self, id: NodeId, at: Instant) -> bool {
        (self.node(id, at)).is_some_and(|node| !node.is_paused() && !node.view().is_rejoining)
    }

    /// Reports whether a node exchanges messages with a majority of the voters that it knows.
    fn reaches_majority(&self, node: &Node, at: Instant) -> bool {
        let id = node.view().id;
        let sends = |from, to| !self.cuts.cut_from(from, at).contains(&to);
        let is_reached = |other| self.takes_part(other, at) && sends(id, other) && sends(other, id);
        let suffice = |voters: &Vec<NodeId>| {
            voters.iter().filter(|id| is_reached(**id)).count() >= needed(node, Line::CopiesNeeded, voters.len())
        };
        !node.is_paused() && voter_sets(node.view().configuration).iter().all(suffice)
    }

    /// Runs a scenario, and keeps its nodes at these instants and just before them.
    pub(super) fn of(scenario: &Scenario, instants: impl Iterator<Item = Instant>) -> Oracle {
        let mut world = World::new(scenario).unwrap();
        let instants: BTreeSet<Instant> = instants.flat_map(|at| [before(at), at]).collect();
        let (mut truth, mut events) = (Truth::default(), Vec::new());
        for at in instants {
            if at.0 < scenario.settings.duration.0 {
                world.run_until(at, |_| false).unwrap();
            } else {
                // A call can be answered after the time of faults. Only a whole run repairs the cluster then.
                world = sim::run_up_to(scenario, at, |_| true).0;
            }
            truth.ids().for_each(|id| truth.record(at, id, None));
            for node in world.nodes() {
                truth.record(at, node.view().id, Some(Node::load(&node.save()).unwrap()));
            }
        }
        sim::run_observed(scenario, |_| true, |event| events.push(event));
        let mut cuts = ScenarioCuts::new(scenario);
        events.iter().for_each(|event| cuts.note(scenario, event));
        events.sort_by_key(|event| event.at);
        Oracle { truth, events, cuts }
    }

    pub(super) fn nodes(&self, at: Instant) -> impl Iterator<Item = &Node> {
        self.truth.ids().filter_map(move |id| self.node(id, at))
    }

    /// Returns the first items of some pushes that clients have called by an instant.
    pub(super) fn last_pushes(&self, at: Instant) -> impl Iterator<Item = (QueueId, i64)> {
        let earlier = self.events.iter().rev().filter(move |event| event.at <= at);
        let pushes = earlier.filter_map(|event| match &event.what {
            RunEventKind::Invoked { operation: Operation::Write(write), .. } => {
                write.pushes().map(|(queue, items)| (queue, items[0]))
            }
            _ => None,
        });
        pushes.step_by(3).take(3)
    }

    fn node(&self, id: NodeId, at: Instant) -> Option<&Node> {
        self.truth.at(id, at)
    }

    fn happened(&self, at: Instant, is_it: impl Fn(&RunEventKind) -> bool) -> bool {
        let first = self.events.partition_point(|event| event.at < at);
        self.events[first..].iter().take_while(|event| event.at == at).any(|event| is_it(&event.what))
    }

    fn reported(&self, id: NodeId, at: Instant, is_it: impl Fn(&NodeEvent) -> bool) -> bool {
        self.happened(at, |what| matches!(what, RunEventKind::Reported { node, event } if *node == id && is_it(event)))
    }

    fn confirms_message(&self, link: &Link, Message { to, flight }: Message) -> bool {
        let was_sent = self.reported(flight.message.from, flight.sent, |event| {
            matches!(*event, NodeEvent::Sent { message, to: receiver, summary, .. } if (message, receiver, summary) == (flight.message, to, flight.summary))
        });
        let receipt = NodeEvent::Received { message: flight.message };
        let is_receipt = |event: &RunEvent| matches!(&event.what, RunEventKind::Reported { event: reported, .. } if *reported == receipt);
        was_sent
            && match link.claim {
                Claim::Lost(..) | Claim::OnItsWay(..) => {
                    !self.events.iter().any(|it| it.at <= link.at && is_receipt(it))
                }
                _ => self.reported(to, link.at, |event| *event == receipt),
            }
    }

    /// Reports whether a claim and its message are true.
    pub(super) fn confirms(&self, link: &Link) -> bool {
        link.message.is_none_or(|message| self.confirms_message(link, message)) && self.confirms_claim(link)
    }

    fn confirms_claim(&self, link: &Link) -> bool {
        let at = link.at;
        let is = |id: &NodeId, holds: &dyn Fn(&Node) -> bool| self.node(*id, at).is_some_and(holds);
        // A node that is down has the value on its disk, which the world does not show.
        let is_or_down = |id: &NodeId, holds: &dyn Fn(&Node) -> bool| self.node(*id, at).is_none_or(holds);
        let becomes = |id: &NodeId, holds: &dyn Fn(&Node) -> bool| {
            is(id, holds) && !self.node(*id, before(at)).is_some_and(holds)
        };
        let leads = |node: &Node| node.view().role == Role::Leader;
        let is_from = |sender: &NodeId| link.message.is_some_and(|message| message.flight.message.from == *sender);
        let adds = |id: &NodeId, index: &LogIndex, is_it: &dyn Fn(&Payload<Command>) -> bool| {
            becomes(id, &|node| leads(node) && payload(node, *index).is_some_and(is_it))
        };
        let voters = |node: &Node| {
            let configuration = node.view().configuration;
            configuration.ids().filter(|id| configuration.standing(*id) == Standing::Voter).count()
        };
        match &link.claim {
            Claim::Crashed(id) => {
                self.happened(at, |what| matches!(what, RunEventKind::Crashed { node } if node == id))
            }
            Claim::Started(id) | Claim::ReadFromDisk(id) => self.happened(
                at,
                |what| matches!(what, RunEventKind::Started { node, .. } if node == id),
            ),
            Claim::Paused(id) => becomes(id, &Node::is_paused),
            Claim::LinkCut(from, to) => becomes(from, &|node| node.cut_outbound().contains(to)),
            Claim::Fault(said) => self.happened(
                at,
                |what| matches!(what, RunEventKind::FaultBegan { text, .. } if text == said),
            ),
            Claim::Altered(alteration) => self.happened(
                at,
                |what| matches!(what, RunEventKind::FaultBegan { text, .. } if *text == alteration.to_string()),
            ),
            Claim::TimedOut(id, timeout) | Claim::RanOut(id, timeout) => {
                let ran_out = |node: &Node| node.view().timeout == *timeout && !leads(node);
                self.node(*id, before(at)).is_some_and(ran_out) && is(id, &|node| node.view().role != Role::Follower)
            }
            Claim::Called(called) => self.happened(
                at,
                |what| matches!(what, RunEventKind::Invoked { operation, .. } if operation == called),
            ),
            Claim::WasAsked(id, request) => self.reported(
                *id,
                at,
                |event| matches!(event, NodeEvent::AdminRequested { body, .. } if **body == *request),
            ),
            // Only a rollback or a recovery gives a node a state that it has not reached by itself.
            Claim::NotRecorded(_) => self.events.iter().any(|event| match &event.what {
                RunEventKind::FaultBegan { text, .. } => text.contains("roll"),
                what => matches!(what, RunEventKind::Recovered { .. }),
            }),
            Claim::WonPreVote(id, term) | Claim::Stood(id, term) => becomes(id, &|node| {
                (node.view().term, node.view().voted_for) == (*term, Some(*id))
            }),
            Claim::AskedForPreVotes(id) => is(id, &|node| node.view().role == Role::PreCandidate),
            // A leader that was removed asks its successor and steps down in one step.
            Claim::HandsOver(id, successor, _) => {
                is(id, &|node| node.view().transfer_to == Some(*successor))
                    || self.reported(*id, at, |event| {
                        matches!(event, NodeEvent::Sent { to, summary: MessageSummary::TimeoutNow { .. }, .. } if to == successor)
                    })
            }
            Claim::SpentVote(id, leader, term) => becomes(id, &|node| {
                let view = node.view();
                (view.is_rejoining, view.term, view.voted_for) == (false, *term, Some(*leader))
            }),
            Claim::Voted(id, candidate, term) => is(id, &|node| {
                (node.view().term, node.view().voted_for) == (*term, Some(*candidate))
            }),
            Claim::Won(id, term, votes, all) => becomes(id, &|node| {
                leads(node) && node.view().term == *term && node.view().votes == votes && voters(node) == *all
            }),
            Claim::Follows(id, leader, term) => {
                is_from(leader)
                    && becomes(id, &|node| {
                        (node.view().term, node.view().leader) == (*term, Some(*leader))
                    })
            }
            Claim::AdoptedTerm(id, from, term) => is_from(from) && becomes(id, &|node| node.view().term == *term),
            Claim::BecameFollower(id, _) => is(id, &|node| node.view().role == Role::Follower),
            Claim::HasNoVote(id, term) => is_or_down(id, &|node| {
                node.view().term == *term && node.view().voted_for.is_none_or(|vote| vote == NodeId::NOBODY)
            }),
            Claim::TimerRestarted(id, leader, timeout) => {
                is_from(leader) && becomes(id, &|node| node.view().deadline == at + *timeout)
            }
            Claim::TimerSet(id, timeout) => is(id, &|node| node.view().timeout == *timeout),
            Claim::HeartbeatTimer(id) | Claim::ConfirmsRead(id) => is(id, &leads),
            Claim::AddedNoOp(id, index, term) => {
                adds(id, index, &|it| *it == Payload::NoOp) && is(id, &|node| node.view().term == *term)
            }
            Claim::AddedForClient(id, index, operation) => adds(id, index, &|payload| match payload {
                Payload::Command(Command::Write { write, .. }) => *operation == Some(Operation::Write(write.clone())),
                Payload::Command(Command::OpenSession { .. } | Command::OpenKeyedSession { .. }) => operation.is_none(),
                _ => false,
            }),
            Claim::AddedForMembers(id, index) => adds(id, index, &|it| matches!(it, Payload::Configuration(_))),
            Claim::AddedForDisk(id, index, node) => adds(id, index, &|it| *it == Payload::Command(Command::AdmitDisk { member: node.0 })),
            Claim::AddedSetting(id, index) => adds(id, index, &|it| {
                matches!(
                    it,
                    Payload::Command(Command::RaiseQueueLimit | Command::NameHistory { .. })
                )
            }),
            Claim::Deleted(id, from) => {
                let term = |at| self.node(*id, at)?.view().entry(*from).map(|entry| entry.term);
                term(before(at)).is_some_and(|old| term(at) != Some(old))
            }
            Claim::Overwrote(id, index, write) => {
                let entry = |at| self.node(*id, at)?.view().entry(*index).cloned();
                entry(before(at)).is_some_and(|old| {
                    let written = match &old.payload {
                        Payload::Command(Command::Write { write, .. }) => Some(write),
                        _ => None,
                    };
                    written == write.as_ref() && entry(at).is_none_or(|new| new.term != old.term)
                })
            }
Claim::HasAllCommits(id, index) => {
    self.nodes(at).map(|node| node.view().commit_index).max() == Some(*index) && is(id, &|node| node.view().last_index() >= *index)
}
Claim::ShowedGap(id, last) => self.node(*id, before(at)).is_some_and(|node| node.view().last_index() == *last),
Claim::HadGoodLog(id, term) => becomes(id, &|node| leads(node) && node.view().term == *term),
Claim::Inherited(id, index) => is(id, &|node| leads(node) && node.view().entry(*index).is_some_and(|entry| entry.term < node.view().term)),
Claim::Missed(id, index, other) => {
    let theirs = self.node(*other, at).and_then(|node| payload(node, *index)).filter(|_| other != id);
    becomes(id, &leads) && is(id, &|node| theirs.is_none() || payload(node, *index) != theirs)
}
Claim::Repeats(id, first, second) => is(id, &|node| first < second && payload(node, *first) == payload(node, *second)),
Claim::Copied(id, index, leader) => {
                let term = |at| {
                    self.node(*id, at)
                        .and_then(|node| node.view().entry(*index).map(|entry| entry.term))
                };
                is_from(leader) && term(at) != term(before(at)) && is(id, &|node| node.view().last_index() >= *index)
            }
            Claim::InSnapshot(id, index) => is_or_down(id, &|node| node.view().snapshot_index() >= *index),
            Claim::InstalledSnapshot(id, index, leader) => {
                is_from(leader) && becomes(id, &|node| node.view().snapshot_index() == *index)
            }
            Claim::Committed(id, index, copies) => {
                let counts =
                    |node: &Node, copy: &NodeId| progress(node, *copy).is_none_or(|(_, matched)| matched >= *index);
                becomes(id, &|node| node.view().commit_index >= *index)
                    && is(id, &|node| copies.iter().all(|it| counts(node, it)))
            }
            Claim::Learned(id, index, leader) => {
                is_from(leader) && becomes(id, &|node| node.view().commit_index >= *index)
            }
            Claim::KnewCommit(id, index) => {
                let commits = |event: &RunEvent| {
                    matches!(&event.what, RunEventKind::Reported { node, event: NodeEvent::Raft(Event::CommitAdvanced { to, .. }) } if node == id && to >= index)
                };
                let mut since = self.events.iter().take_while(|it| it.at <= at).skip_while(|it| !commits(it));
                since.any(|it| matches!(&it.what, RunEventKind::Crashed { node } if node == id))
            }
            Claim::KnowsNoCommit(id) => is(id, &|node| node.view().commit_index == LogIndex::ZERO),
            Claim::Pushed(id, index, item) => becomes(id, &|node| {
                node.view().last_applied >= *index && pushes(node, *index, *item)
            }),
            Claim::Popped(id, index, item) => {
                becomes(id, &|node| node.view().last_applied >= *index && !has_item(node, *item))
            }
            Claim::PushRefused(id, index, item) => becomes(id, &|node| {
                node.view().last_applied >= *index && pushes(node, *index, *item) && !has_item(node, *item)
            }),
            Claim::ItemInSnapshot(id, item) => is(id, &|node| has_item(node, *item) && node.view().snapshot.is_some()),
            Claim::NextBegan(id, follower, next)
            | Claim::NextAfterSending(id, follower, next)
            | Claim::NextAfterAnswer(id, follower, next)
            | Claim::NextAfterRefusal(id, follower, next) => {
                let is_known =
                    |node: &Node| progress(node, *follower).is_some_and(|(_, matched)| matched > LogIndex::ZERO);
                is(id, &|node| {
                    progress(node, *follower).is_some_and(|(found, _)| found == *next)
                }) && !(matches!(link.claim, Claim::NextBegan(..)) && is(id, &is_known))
            }
            Claim::HasNoNext(id, other) => is(id, &|node| progress(node, *other).is_none()),
            Claim::IsDown(id) | Claim::HasNoQueues(id) => self.node(*id, at).is_none(),
            Claim::IsNoVoter(id, why) => is(id, &|node| match why {
                NonVoter::Rejoining => node.view().is_rejoining,
                NonVoter::Learner => node.view().configuration.standing(*id) == Standing::Learner,
                NonVoter::Outside => node.view().configuration.standing(*id) == Standing::Outside,
            }),
            Claim::HasLeader(id, leader) => is(id, &|node| node.view().leader == Some(*leader)),
            Claim::WaitsForTimer(id, left) => is(id, &|node| {
                node.view().leader.is_none() && node.view().deadline.since(at) == *left
            }),
            Claim::LacksVotes(id, role, tally) => is(id, &|node| {
                let view = node.view();
                !leads(node) && view.role == *role && is_count(node, Line::VotesNeeded, *tally, |voter| view.votes.contains(&voter))
            }),
            Claim::Election(ElectionClaim::Refused(_, candidate, _)) if link.message.is_some() => is_from(candidate),
            Claim::NoLeader => !self.nodes(at).any(leads),
            // The members can be known only to a node that is down.
            &Claim::NoMajority(Shortage::TooFew { count, needed, all }) => {
                let taking_part = self.nodes(at).filter(|node| self.takes_part(node.view().id, at));
                count < needed && needed == all / 2 + 1 && taking_part.count() >= count
            }
            &Claim::NoMajority(Shortage::Edited { count, needed: said, all }) => {
                let is_needed = |node: &Node| [Line::VotesNeeded, Line::CopiesNeeded].iter().any(|line| needed(node, *line, all) == said);
                count < said && self.nodes(at).all(is_needed) && self.nodes(at).count() >= count
            }
            Claim::NoMajority(Shortage::Apart) => {
                let newest = self.nodes(at).map(|node| node.view().configuration_index).max();
                let mut informed = self.nodes(at).filter(|node| Some(node.view().configuration_index) == newest);
                !informed.any(|node| voter_sets(node.view().configuration)[0].contains(&node.view().id) && self.reaches_majority(node, at))
            }
            Claim::LacksData => self.nodes(at).any(|node| {
                !node.view().configuration.is_majority(|id| self.takes_part(id, at))
            }),
            Claim::OutOfReach(id, _) => is(id, &|node| leads(node) && !self.reaches_majority(node, at)),
            Claim::Replaced(id, other, term) | Claim::Outdated(id, other, term) => {
                is(id, &|node| leads(node) && node.view().term < *term)
                    && is_or_down(other, &|node| node.view().term == *term)
                    && is(other, &leads) == matches!(link.claim, Claim::Replaced(..))
            }
            Claim::IsCut(from, to) => self.cuts.cut_from(*from, at).contains(to),
            Claim::OnItsWay(from, _) | Claim::Lost(from, _) => is_from(from),
            Claim::Writes(id, index) => is(id, &|node| {
                (node.view().durable_index.next()..=node.view().last_index()).contains(index)
            }),
            Claim::LacksEntry(id, index, leader) | Claim::HasOtherEntry(id, index, leader) => {
                let term = |id: &NodeId| {
                    self.node(*id, at)
                        .and_then(|node| node.view().entry(*index).map(|entry| entry.term))
                };
                is(leader, &leads) && (term(id).is_none() || term(id) != term(leader))
            }
            Claim::LogEnds(id, last) => is_or_down(id, &|node| node.view().last_index() == *last),
            Claim::LacksCopies(id, index, tally) => is(id, &|node| {
                let has_it = |voter: NodeId| match progress(node, voter) {
                    _ if voter == *id => node.view().durable_index >= *index,
                    Some((_, matched)) => matched >= *index && !is(&voter, &|it| it.view().is_rejoining),
                    None => false,
                };
                leads(node) && node.view().commit_index < *index && !tally.is_enough() && is_count(node, Line::CopiesNeeded, *tally, has_it)
            }),
            Claim::OfEarlierTerm(id, index, term) => is(id, &|node| {
                node.view().term > *term && node.view().entry(*index).is_some_and(|entry| entry.term == *term)
            }),
            Claim::CountedInEarlierTerm(id, index, term) => is(id, &|node| {
                is_held(node, *index) && node.view().term > *term && node.view().entry(*index).is_some_and(|entry| entry.term == *term)
            }),
            Claim::HeldByEdit(id, index) => is(id, &|node| is_held(node, *index) && !node.core().follows(Line::MayCommit)),
            Claim::NotTold(id, index, leader) => {
                is(id, &|node| node.view().commit_index < *index)
                    && is(leader, &|node| node.view().commit_index >= *index)
            }
            Claim::NotApplied(id, index, item) => {
                is(id, &|node| node.view().last_applied < *index)
                    && self.nodes(at).any(|node| pushes(node, *index, *item))
            }
            Claim::NoPush(id, item) => is(id, &|node| {
                let view = node.view();
                !(view.snapshot_index().next().0..=view.last_index().0)
                    .any(|index| pushes(node, LogIndex(index), *item))
            }),
            Claim::Took(operation, took, _) | Claim::GaveUp(operation, took) | Claim::Waits(operation, took) => {
                let first = self.events.partition_point(|event| event.at.0 < at.0 - took.0);
                let mut begun = self.events[first..]
                    .iter()
                    .take_while(|event| event.at.0 == at.0 - took.0);
                begun.any(|event| match &event.what {
                    RunEventKind::Invoked { call, operation: called, .. } if called == operation => {
                        let end = self.events.iter().find(|event| {
                            matches!(&event.what, RunEventKind::Returned { call: it, .. } | RunEventKind::GaveUp { call: it, .. } if it == call)
                        });
                        match link.claim {
                            Claim::Waits(..) => end.is_none_or(|end| end.at > at),
                            _ => end.is_some_and(|end| end.at == at),
                        }
                    }
                    _ => false,
                })
            }
            Claim::Received(id) => self.reported(*id, at, |event| matches!(event, NodeEvent::Requested { .. })),
            Claim::Replied(id, said) => self.reported(
                *id,
                at,
                |event| matches!(event, NodeEvent::Replied { reply, .. } if reply == said),
            ),
            // The tests of the page hold the claims about elections and verdicts against the simulator.
            Claim::Election(_) | Claim::Held(..) | Claim::Checkers(_) => true,
            Claim::ReachedNobody => link.message.is_none(),
            // Only a sentence gets these answers.
            Claim::Resumed(_) | Claim::LacksCommitted(..) => false,
            // No scenario ends a timer by hand.
            Claim::TimerFired(_) => false,
        }
    }
}
