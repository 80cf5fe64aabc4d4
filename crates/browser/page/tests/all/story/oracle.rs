//! Judges claims by the true states of the nodes. It uses nothing of the page except the types of the claims.

mod edited;
mod steps;

use std::collections::BTreeSet;

use ftqueue::{Command, Operation, Write};
use node::protocol::{AdminRequest, MessageSummary, NodeEvent, Reply, Status};
use raft_core::{
    Configuration, Duration, Entry, Event, FollowReason, Instant, Line, LogIndex, NodeId, Payload, Role, Standing, Term,
};
use story::{Claim, Detour, Headline, Objection, Shortage};
use test_kit::truth::{self, Truth, voter_sets};

use super::diary::{Called, Diary, State};

/// Judges the claims of one instant.
///
/// A claim about an event must hold exactly at its instant. A claim about the state of a node may be as old as a report
/// is late.
pub(super) struct Oracle<'a> {
    pub(super) truth: &'a Truth<State>,
    pub(super) diary: &'a Diary,
    /// The beginning of the episode.
    pub(super) began: Instant,
    pub(super) at: Instant,
    pub(super) late: Duration,
    pub(super) election_max: Duration,
    /// The highest node that the page observes.
    pub(super) observed: u8,
    pub(super) in_memory: bool,
    /// Whether the nodes run in real time, where one step handles all messages that are due.
    pub(super) is_batched: bool,
    /// Whether the rule `full_majority` is off.
    pub(super) is_halved: bool,
    /// Whether the rules are on by which a repeated write has no effect.
    pub(super) ignores_repeats: bool,
}

impl Oracle<'_> {
    pub(super) fn confirms(&self, claim: &Claim) -> bool {
        use Claim as C;
        let leads = |status: &Status| status.role == Role::Leader;
        let is_down = |id: &NodeId| self.truth.during(*id, self.at, self.at).any(|state| state.is_none());
        match claim {
            C::Gone { nodes, led, keeps_disk } => {
                nodes.iter().all(is_down) && (!led || self.is(nodes[0], leads)) && !(*keeps_disk && self.in_memory)
            }
            C::Wiped { nodes } => nodes.iter().all(is_down),
            C::Paused { nodes, is_paused } => nodes.iter().all(|id| self.is(*id, |node| node.paused == *is_paused)),
            C::Start { nodes } => nodes.iter().all(|id| self.is(*id, |_| true)),
            C::Back { node, has_log } => self.truth.life(*node).windows(2).any(|pair| match pair {
                [(_, None), (at, Some(state))] => *at == self.at && (state.status.last_index.0 > 0) == *has_log,
                _ => false,
            }),
            C::CutOff { node, led } => {
                let is_cut = |peer| self.diary.cuts.contains(&(*node, peer)) && self.diary.cuts.contains(&(peer, *node));
                self.by_members(|members| members.ids().all(|peer| peer == *node || is_cut(peer)))
                    && (!led || self.is(*node, leads))
            }
            C::Links { cut } => {
                let count = |has: &dyn Fn(NodeId) -> bool| {
                    let cuts = self.diary.cuts.iter().filter(|(from, to)| has(*from) && has(*to));
                    cuts.filter(|(from, to)| from < to || !self.diary.cuts.contains(&(*to, *from))).count()
                };
                self.by_members(|members| count(&|id| members.member(id).is_some() || self.is(id, leads)) == *cut)
            }
            C::Split { sides } => self.by_members(|members| {
                let present = self.truth.ids().filter(|id| members.member(*id).is_some() || self.is(*id, leads));
                present.map(|id| self.diary.side_of(id)).collect::<BTreeSet<_>>().len() == *sides
            }),
            C::LeaderSplitOff { leader, count, all } => {
                let side = self.diary.side_of(*leader);
                self.is(*leader, leads) && self.by_members(|members| self.are_too_few(members, (*count, *all), &|id| side.contains(&id)))
            }

            C::TimesOut { node, is_first, is_unheard, is_alone, term } => {
                let is_lost = |peer: NodeId| peer == *node || self.diary.cuts.contains(&(*node, peer)) || !self.is(peer, |_| true);
                let role = if term.is_some() { Role::Candidate } else { Role::PreCandidate };
                let is_timeout = |event: &Event| matches!(event, Event::ElectionTimedOut { .. });
                let earlier = self.events_from(self.began).filter(|(at, id, _)| *at < self.at && id.0 <= self.observed);
                let mut earlier = earlier.filter(|(.., reported)| matches!(reported, NodeEvent::Raft(event) if is_timeout(event)));
                self.decides(*node, is_timeout)
                    && self.turns(*node, |_, now| {
                        (now.role == role || leads(now)) && term.is_none_or(|term| term == now.term)
                    })
                    && (!is_unheard || self.truth.ids().all(is_lost))
                    && (!is_alone || self.is(*node, |own| own.configuration.voters().eq([*node])))
                    && !(*is_first && earlier.next().is_some())
            }
            C::Stands { node, term, after_pre_vote } => self.turns(*node, |before, now| {
                before.term < *term
                    && (now.term, now.voted_for) == (*term, Some(*node))
                    && (!after_pre_vote || before.role == Role::PreCandidate)
            }),
            C::Competes { node, term } => {
                let stood = |id: NodeId| self.ever(id, |state| (state.status.term, state.status.voted_for) == (*term, Some(id)));
                self.turns(*node, |before, now| before.term < *term && (now.term, now.voted_for) == (*term, Some(*node)))
                    && self.truth.ids().any(|id| id != *node && stood(id))
            }
            C::Refuses { voter, candidate, why } => {
                let is_reason = |state: &State| match why {
                    Objection::HearsLeader => state.status.leader.is_some_and(|leader| leader != *voter),
                    Objection::NewerLog => self.ever(*candidate, |asking| {
                        let end = |state: &State| state.log.last().map(|entry| (entry.term, state.status.last_index));
                        end(state).is_none() || end(state) > end(asking)
                    }),
                };
                let refuses = |event: &Event| match event {
                    Event::VoteRefused { candidate: asking, .. } => asking == candidate,
                    Event::Leadership(raft_core::LeadershipEvent::PreVoteAnswered { candidate: asking, refusal }) => {
                        asking == candidate && refusal.is_some()
                    }
                    _ => false,
                };
                self.decides(*voter, refuses) && self.has(*voter, is_reason)
            }
            C::Wins { leader, term, votes: Some((count, _)), .. } if self.takes_several_messages(*leader) => {
                self.decides(*leader, |event| matches!(event, Event::BecameLeader { term: won, votes } if won == term && votes.len() >= *count))
            }
            C::StepsDown { node, newer: Some(newer) } if self.takes_several_messages(*node) => {
                self.ever(*node, |own| own.status.term < *newer) && self.decides(*node, |event| matches!(event, Event::BecameFollower { term, .. } if term == newer))
            }
            C::Wins { leader, term, is_retry, unwon, votes } => unwon.is_none_or(|unwon| unwon < *term && self.had_no_winner(unwon)) && self.turns(*leader, |before, now| {
                let stood_earlier = |(.., reported): &(Instant, NodeId, NodeEvent)| matches!(reported, NodeEvent::Raft(Event::BecameCandidate { term: earlier }) if earlier < term);
                let voters: Vec<NodeId> = before.configuration.voters().collect();
                let count = now.votes.iter().filter(|id| voters.contains(id)).count();
                self.wins(before, now, *term) && (!is_retry || self.events_from(self.began).any(stood_earlier)) && votes.is_none_or(|votes| votes == (count, voters.len()) && count >= self.needed_by(Line::VotesNeeded, voters.len()))
            }),
            C::Elected { leader, term, is_alone } => {
                self.turns(*leader, |before, now| self.wins(before, now, *term) && (now.votes.len() == 1) == *is_alone)
            }
            C::StepsDown { node, newer } => self.turns(*node, |before, now| {
                leads(before) && !leads(now) && newer.map_or(now.term == before.term, |term| term > before.term)
            }),
            C::StillBelieves { node, is_harmless } => self.is(*node, |old| {
                let would_follow = |id: NodeId| self.is_linked(*node, id) && self.window(id).all(|state| state.is_some_and(|own| own.status.term <= old.term || !self.diary.rules.refuse_stale_append));
                // An earlier confirmation still counts, whatever has become of its node.
                let counts_absent = old.progress.iter().any(|known| known.match_index > old.commit_index && !self.is_linked(*node, known.id));
                !(*is_harmless && (counts_absent || self.is_majority(&old.configuration, &would_follow))) && leads(old) && self.truth.ids().any(|id| self.is(id, |new| leads(new) && new.term > old.term))
            }),
            C::HandsOver { from, to } => self.turns(*from, |before, now| {
                // A removed leader names its successor and steps down in one step.
                let asks = |reported: &NodeEvent| matches!(reported, NodeEvent::Sent { to: asked, summary: MessageSummary::TimeoutNow { .. }, .. } if asked == to);
                (leads(now) && now.transfer_to == Some(*to)) || (leads(before) && self.events_of(*from).any(asks))
            }) || self.decides_on_resuming(*from, |event| matches!(event, Event::Leadership(raft_core::LeadershipEvent::TransferStarted { to: asked, .. }) if asked == to)),

            C::RaisedTerm { node, term, leader, behind } => {
                term > behind
                    && self.is(*node, |own| (own.role, own.term) == (Role::Candidate, *term))
                    && self.is(*leader, |own| leads(own) && own.term == *behind)
            }
            C::KeptTerm { node, term } => {
                self.is(*node, |own| (own.role, own.term) == (Role::PreCandidate, *term))
                    && self.any(|leader| leads(leader) && leader.term == *term)
            }
            C::Follows { node, leader } => {
                self.turns(*node, |before, now| before.leader != now.leader && now.leader == Some(*leader)) || self.decides_on_resuming(*node, |event| matches!(event, Event::BecameFollower { leader: known, .. } if *known == Some(*leader)))
            }
            C::Rejoins { node } => self.is(*node, |node| node.is_rejoining),
            C::LogEnds { node, index } => self.decides(*node, |event| matches!(event, Event::AppendRefused { reason: raft_core::AppendRefusal::Gap { last_index, .. }, .. } if last_index.next() == *index)),
            C::Drops { node, index } => self.changes(*node, |before, now| before.entry(*index).zip(now.entry(*index)).is_some_and(|(old, new)| old != new) && !before.entries().any(|(later, old)| later > *index && now.entry(later) == Some(old)))
                || self.decides_on_resuming(*node, |event| matches!(event, Event::Truncated { from, .. } if from == index)),
            C::Overwrites { node, index, write } => self.changes(*node, |before, now| {
                before.entry(*index).is_some_and(|old| written(old) == Some(write) && now.entry(*index) != Some(old))
            }),
            C::GetsSnapshot { node, index } => self.turns(*node, |before, now| now.snapshot_index >= *index && *index > before.commit_index),
            C::CaughtUp { nodes, index, missed, pushes } => (*pushes == 0 || self.has_pushes(index.0 - missed, *index, *pushes)) && self.ever(nodes[0], |state| state.status.last_index.0 + missed == index.0) && nodes.iter().all(|id| {
                let lacked = |(at, state): &(Instant, Option<State>)| {
                    *at <= self.at && state.as_ref().is_none_or(|state| state.status.last_index < *index)
                };
                self.is(*id, |node| node.last_index >= *index) && self.truth.life(*id).iter().any(lacked)
            }),

            C::Written { leader, write, index, is_sent } => {
                let carries = |reported: &NodeEvent| match reported {
                    NodeEvent::Sent { summary: MessageSummary::Append { first, last, .. }, .. } => (first..=last).contains(&index),
                    _ => false,
                };
                self.has(*leader, |state| leads(&state.status) && state.entry(*index).and_then(written) == Some(write))
                    && (!is_sent || self.events_of(*leader).any(carries))
            }
            C::Committed { leader, index, copies, all } => self.turns(*leader, |before, now| {
                let has = |id: &NodeId| match now.progress.iter().find(|known| known.id == *id) {
                    Some(known) => known.match_index >= *index,
                    None => id == leader && now.last_index >= *index,
                };
                (before.commit_index.next()..=now.commit_index).contains(index)
                    && before.configuration.voters().count() == *all
                    && before.configuration.voters().filter(has).count() >= *copies
                    && *copies >= truth::needed(*all, self.is_halved)
            }),
            C::CannotCommit { leader, write, index, count, all } => self.has(*leader, |own| own.entry(*index).and_then(written) == Some(write)) && self.has(*leader, |own| {
                leads(&own.status)
                    && own.entries().any(|(index, entry)| index > own.status.commit_index && written(entry) == Some(write))
                    && self.are_too_few(&own.status.configuration, (*count, *all), &|id| self.is_linked(*leader, id))
            }),
            C::Redirects { node, leader } => self.is(*leader, leads) && self.events_of(*node).any(|event| {
                matches!(event, NodeEvent::Replied { reply: Reply::NotLeader { leader: named } | Reply::Lost { leader: named }, .. } if *named == Some(*leader))
            }),
            C::Loses { nodes } => nodes.iter().all(|id| {
                self.ever(*id, |state| matches!(state.status.role, Role::Candidate | Role::PreCandidate)) && self.is(*id, |own| !leads(own))
            }),
            C::OneWay { .. } | C::LinkedOnly { .. } | C::Mended { .. } | C::BreaksTie { .. } | C::Beats { .. } | C::Differs { .. } | C::GoesBack { .. } => self.confirms_step(claim),
            C::Replaces { .. } | C::Adds { .. } | C::Copies { .. } | C::Commits { .. } | C::CountsAbsent { .. } => self.confirms_step(claim),
            C::Forgets { .. } | C::SuccessorHas { .. } | C::Unapplied { .. } | C::ReadsStale { .. } => self.confirms_step(claim),
            // These only repeat the action.
            C::Altered { .. } | C::Pending | C::Cancelled => true,
            C::Stranded { operation, count, all, is_taken } => self.diary.calls.iter().any(|called| {
                let side = called.beside.map(|id| self.diary.side_of(id)).unwrap_or_default();
                let always_leads = |id: &NodeId| self.window(*id).all(|state| state.is_some_and(|own| leads(&own.status)));
                called.operation == *operation
                    && called.result.is_none_or(|(at, _)| at >= self.at)
                    && self.by_members(|members| self.are_too_few(members, (*count, *all), &|id| side.contains(&id)))
                    && (*is_taken || !side.iter().any(always_leads))
            }),
            C::Done { write, answer, nodes, .. } => {
                let has_applied = |id: &NodeId| {
                    let mut own = self.diary.committed.iter().filter(|(at, _, entry)| *at >= self.began && written(entry) == Some(write));
                    own.any(|(_, index, entry)| {
                        self.has(*id, |node| {
                            node.status.last_applied >= *index && node.entry(*index).is_none_or(|own| own == entry)
                        })
                    })
                };
                let operation = Operation::Write(write.clone());
                self.results().any(|called| called == (&operation, Ok(*answer))) && nodes.iter().all(has_applied)
            }
            C::OnlyReads { operation } => matches!(operation, Operation::Read(_)),
            C::Confirmed { leader } => {
                self.is(*leader, leads) && self.decides(*leader, |event| matches!(event, Event::ReadConfirmed { .. })) && self.has_majority_accepted(*leader)
            }
            C::Answered { operation, result, detour, .. } => {
                self.results().any(|called| called == (operation, *result))
                    && detour.is_none_or(|detour| self.took(operation, detour))
            }
            C::AnsweredMany { count, failed } => {
                self.diary.load_done >= count - failed && self.diary.load_failed >= *failed
            }
            C::InLine { operation, first } => self.diary.calls.iter().enumerate().any(|(position, called)| {
                let side = |called: &Called| called.beside.map(|id| self.diary.side_of(id));
                let is_ahead = |earlier: &Called| earlier.operation == *first && side(earlier) == side(called) && earlier.result.is_none_or(|(at, _)| at >= self.at);
                called.operation == *operation && called.result.is_none_or(|(at, _)| at >= self.at) && self.diary.calls[..position].iter().any(is_ahead)
            }),
            C::Waits { operation, .. } => self.diary.calls.iter().any(|called| {
                called.operation == *operation && called.at <= self.at && called.result.is_none_or(|(at, _)| at >= self.at)
            }),

            C::Learns { leader, node } => {
                self.diary.rules.catch_up_before_voting && self.turns(*leader, |_, now| leads(now) && now.configuration.learners().any(|id| id == *node))
            }
            C::PlansLeave { leader, node } => self.turns(*leader, |_, now| {
                let member = now.configuration.member(*node);
                leads(now) && member.is_some_and(|member| member.is_voter && member.goal != Standing::Voter)
            }),
            C::BothMajorities { leader, old, new } => self.turns(*leader, |_, now| {
                let members = &now.configuration;
                let rules = self.diary.rules;
                rules.full_majority && rules.commit_by_both_majorities && rules.elect_by_both_majorities && members.is_joint && (members.voters().count(), members.next_voters().count()) == (*old, *new)
            }),
            C::Members { node, standing, needed, voters } => *needed == truth::needed(*voters, self.is_halved) && self.any(|leader| {
                let members = &leader.configuration;
                leader.commit_index >= leader.configuration_index
                    && !members.is_joint
                    && (members.standing(*node), members.voters().count()) == (*standing, *voters)
            }),
            C::Declines { node, is_transfer } => self.decides(*node, |event| match event {
                Event::Leadership(raft_core::LeadershipEvent::TransferFailed(_)) => *is_transfer,
                Event::Membership(raft_core::MembershipEvent::ChangeRefused(_)) => !is_transfer,
                _ => false,
            }),
            C::Unfinished => self.truth.ids().any(|id| {
                self.is(id, |leader| {
                    let members = &leader.configuration;
                    let is_open = match &self.diary.request {
                        Some(AdminRequest::TransferLeadership(to)) => *to != Some(id),
                        Some(AdminRequest::ChangeMembers(change)) => {
                            let lacks = |&(id, goal): &(NodeId, Standing)| members.standing(id) != goal;
                            members.is_changing() || leader.commit_index < leader.configuration_index || change.goals.iter().any(lacks)
                        }
                        None => false,
                    };
                    leads(leader) && is_open
                })
            }),

            C::GoesOn { leader, count, all } => self.is(*leader, |own| {
                let follows = |id: &NodeId| {
                    self.is_linked(*leader, *id)
                        && self.is(*id, |node| !node.paused && (node.term, node.leader) == (own.term, Some(*leader)))
                };
                let counts = voter_sets(&own.configuration).into_iter().map(|side| (side.iter().filter(|id| follows(id)).count(), side.len()));
                let is_count = |(real, of): (usize, usize)| of == *all && real >= *count;
                leads(own) && *count >= self.needed_by(Line::CopiesNeeded, *all) && counts.into_iter().any(is_count)
            }),
            C::Undisturbed { leader, term } => {
                let leads_term = |own: &Status| leads(own) && own.term == *term;
                let mut at_first = self.truth.during(*leader, self.began, self.began).flatten();
                at_first.any(|own| leads_term(&own.status)) && self.is(*leader, leads_term)
            }
            C::Prevented { node } => {
                let did = |is_it: fn(&Event) -> bool| {
                    self.events_from(self.began).any(|(at, id, reported)| *at <= self.at && id == node && matches!(reported, NodeEvent::Raft(event) if is_it(event)))
                };
                did(|event| matches!(event, Event::BecamePreCandidate { .. })) && !did(|event| matches!(event, Event::BecameLeader { .. }))
            }
            C::Protects { node, leader, index } => {
                let ignored = Event::Ignored { from: *leader, reason: raft_core::IgnoreReason::ContradictsCommitted { index: *index } };
                self.decides(*node, |event| *event == ignored) && self.is(*node, |own| own.commit_index >= *index)
            }
            C::Disturbed { node, old, leader } => {
                let reason = FollowReason::NewerTerm { from: *node };
                let deposes = |(_, id, reported): &(Instant, NodeId, NodeEvent)| {
                    id == old && matches!(reported, NodeEvent::Raft(Event::BecameFollower { reason: why, .. }) if *why == reason)
                };
                self.events_from(self.began).any(deposes) && self.is(*leader, leads)
            }
            C::NothingLost { leader, qid, size, items, has_others, nodes, .. } => {
                let has_items = |id: &NodeId| {
                    self.has(*id, |node| {
                        (node.queues.queues.iter()).any(|queue| (queue.qid, queue.size) == (*qid, *size) && queue.items.starts_with(items))
                    })
                };
                let mut known = self.diary.committed.iter().filter(|(at, ..)| *at + self.late < self.at);
                let keeps = |(_, index, entry): &(Instant, LogIndex, Entry<Command>)| {
                    self.has(*leader, |own| *index <= own.status.snapshot_index || own.entry(*index) == Some(entry))
                };
                self.has(*leader, |own| leads(&own.status) && (own.queues.count > 1) == *has_others)
                    && nodes.iter().all(has_items)
                    && known.all(keeps)
            }
            C::Lost { leader, index } => self.has(*leader, |own| {
                let mut committed = self.diary.committed.iter().filter(|(at, other, _)| *at <= self.at && other == index);
                leads(&own.status) && committed.any(|(.., entry)| own.entry(*index) != Some(entry))
            }),
            C::NoMajority(shortage) => self.lacks_majority(*shortage),
            C::LacksData { lost, all } => {
                let has_lost = |id: NodeId| self.is(id, |node| node.is_rejoining);
                let always_leads = |id: NodeId| self.window(id).all(|state| state.is_some_and(|own| leads(&own.status)));
                let is_count = |side: &Vec<NodeId>| side.len() == *all && side.iter().filter(|id| has_lost(**id)).count() >= *lost;
                !self.truth.ids().any(always_leads)
                    && all - lost < truth::needed(*all, self.is_halved)
                    && self.by_members(|members| voter_sets(members).iter().any(is_count))
            }
            C::Abandoned { operation, .. } => self.diary.abandoned.contains(operation),
            C::Recovered => {
                // A person can have started a node at the same instant, before the recovery.
                let booted = |id: NodeId| {
                    self.truth.life(id).windows(2).rev().find_map(|pair| match pair {
                        [(_, None), (at, Some(state))] if *at == self.at => Some(state),
                        _ => None,
                    })
                };
                self.truth.ids().find_map(booted).is_some_and(|first| {
                    let has_log = |state: &State| state.status.last_index == first.status.last_index && state.log.last() == first.log.last();
                    let had_log = |id: NodeId| self.truth.during(id, Instant(0), Instant(self.at.0 - 1)).flatten().any(has_log);
                    let is_started = |id: NodeId| booted(id).is_some_and(|own| has_log(own) && !own.status.is_rejoining);
                    first.status.configuration.ids().all(is_started) && self.truth.ids().any(had_log)
                })
            }
            C::NoLeaderYet => !self.truth.ids().any(|id| {
                let always = |id: NodeId, holds: &dyn Fn(&State) -> bool| self.window(id).all(|state| state.is_some_and(holds));
                always(id, &|own| {
                    let follows = |other: NodeId| {
                        let knows = |node: &State| {
                            let node = &node.status;
                            (node.term, node.leader) == (own.status.term, Some(id)) && !node.paused && !node.is_rejoining
                        };
                        self.is_linked(id, other) && always(other, &knows)
                    };
                    let has_committed = own.entry(own.status.commit_index).is_some_and(|entry| entry.term == own.status.term);
                    leads(&own.status) && !own.status.paused && has_committed && self.is_majority(&own.status.configuration, &follows)
                })
            }),
            C::VotesTooLate { round_trip_ms, timeout_ms } => {
                round_trip_ms > timeout_ms && self.confirms(&C::NoLeaderYet) && self.diary.has_round_trip(self.began, *round_trip_ms)
            }
            C::Stretched { leader, round_trip_ms, timeout_ms } => {
                let set_ms = self.election_max.0 / 1_000;
                (set_ms..*timeout_ms).contains(round_trip_ms)
                    && self.diary.has_round_trip(self.began, *round_trip_ms)
                    && self.is(*leader, |own| leads(own) && set_ms * u64::from(own.stretch_tenths) / 10 == *timeout_ms)
            }
            C::Set(setting) => self.diary.settings.contains(setting),
            C::MajorityRule { needed } => [1, 2].iter().all(|less| truth::needed(2 * needed - less, self.is_halved) == *needed),
            C::Lags { node, leader } => self.is(*leader, |own| {
                leads(own)
                    && self.is(*node, |node| {
                        (node.term, node.leader) != (own.term, Some(*leader)) || node.is_rejoining || node.last_applied < own.commit_index
                    })
            }),
            C::Level { node, leader } => self.is(*leader, |own| {
                leads(own)
                    && self.is(*node, |node| {
                        (node.term, node.leader) == (own.term, Some(*leader)) && !node.is_rejoining && node.last_index >= own.commit_index
                    })
            }),
            // Only a recorded run has it. `told_runs` holds it against the checkers.
            C::Violated { .. } | C::Found(_) => false,
            C::Edited(statement) => self.confirms_edited(statement),
            C::Unseen => self.by_members(|members| members.voters().any(|id| id.0 > self.observed)),
        }
    }

    pub(super) fn confirms_headline(&self, headline: Headline) -> bool {
        let present = |id: NodeId| self.truth.present(id).map(|state| &state.status);
        let is_active = |id: NodeId| id.0 > self.observed || present(id).is_some_and(|node| !node.paused);
        let has_role = |id: NodeId, role: Role| present(id).is_some_and(|node| node.role == role);
        let reaches = |id: NodeId, members: &Configuration, has: &dyn Fn(NodeId) -> bool| {
            is_active(id)
                && self.is_majority(members, &|other| is_active(other) && self.is_linked(id, other) && has(other))
        };
        let is_able = |id: NodeId, members: &Configuration, counts_all: bool| {
            let term = present(id).map(|node| node.term);
            let would_follow =
                |other| present(other).is_none_or(|node| Some(node.term) <= term && (counts_all || !node.is_rejoining));
            id.0 <= self.observed && has_role(id, Role::Leader) && reaches(id, members, &would_follow)
        };
        let has_no_leader = |members: &Configuration| !self.truth.ids().any(|id| is_able(id, members, false));
        let stands = |id: NodeId| has_role(id, Role::Candidate) || has_role(id, Role::PreCandidate);
        match headline {
            Headline::Starting => false,
            Headline::Leads { leader, .. } if leader.0 > self.observed => {
                self.ever(leader, |node| node.status.role == Role::Leader)
            }
            Headline::Leads { leader, count, all } => self.by_members(|members| {
                let reached = |side: &Vec<NodeId>| {
                    side.iter().filter(|id| is_active(**id) && self.is_linked(leader, **id)).count()
                };
                is_able(leader, members, true)
                    && voter_sets(members).iter().any(|side| side.len() == all && reached(side) >= count)
            }),
            Headline::Election(id, count) => {
                (1..=self.truth.ids().filter(|id| stands(*id)).count()).contains(&count)
                    && stands(id)
                    && self.by_members(|members| has_no_leader(members) && reaches(id, members, &|_| true))
            }
            Headline::OutOfReach(id, _) => has_role(id, Role::Leader) && self.by_members(has_no_leader),
            Headline::NoLeader => self.by_members(has_no_leader),
            Headline::LacksData => self.by_members(|members| {
                has_no_leader(members)
                    && !self.is_majority(members, &|id| present(id).is_some_and(|node| !node.is_rejoining))
            }),
            Headline::NoMajority(shortage) | Headline::FewVoters(shortage) => self.lacks_majority(shortage),
        }
    }

    fn lacks_majority(&self, shortage: Shortage) -> bool {
        let runs = |id: NodeId| id.0 > self.observed || self.is(id, |node| !node.paused);
        let is_sound = |id: NodeId| {
            self.window(id).all(|state| state.is_some_and(|node| !node.status.paused && !node.status.is_rejoining))
        };
        if matches!(shortage, Shortage::TooFew { count: 0, .. }) && self.truth.ids().all(|id| !is_sound(id)) {
            return true;
        }
        self.by_members(|members| match shortage {
            Shortage::TooFew { count, needed, all } => voter_sets(members).iter().any(|side| {
                let among = |has: &dyn Fn(NodeId) -> bool| side.iter().filter(|id| has(**id)).count();
                (side.len(), truth::needed(side.len(), self.is_halved)) == (all, needed)
                    && count < needed
                    && (among(&is_sound)..=among(&runs)).contains(&count)
            }),
            Shortage::Edited { count, needed, all } => self.lacks_edited(members, (count, needed, all)),
            Shortage::Apart => !(members.voters()).any(|id| {
                is_sound(id) && self.is_majority(members, &|other| is_sound(other) && self.is_linked(id, other))
            }),
        })
    }

    /// Reports whether `count` of `all` voters are no majority, and are those for which `has` is true, without some that do not work.
    fn are_too_few(&self, members: &Configuration, (count, all): (usize, usize), has: &dyn Fn(NodeId) -> bool) -> bool {
        let works = |id: NodeId| {
            self.window(id).all(|state| state.is_some_and(|node| !node.status.paused && !node.status.is_rejoining))
        };
        voter_sets(members).iter().any(|voters| {
            let here = || voters.iter().filter(|id| has(**id));
            voters.len() == all
                && count < self.needed_by(Line::CopiesNeeded, all)
                && (here().filter(|id| works(**id)).count()..=here().count()).contains(&count)
        })
    }

    /// Reports whether a committed entry of the operation had this fate.
    fn took(&self, operation: &Operation, detour: Detour) -> bool {
        let Operation::Write(write) = operation else {
            return false;
        };
        let mut committed = self.diary.committed.iter().filter(|(.., entry)| written(entry) == Some(write));
        committed.any(|(_, _, entry)| match detour {
            Detour::Survived => self.any(|leader| leader.role == Role::Leader && leader.term > entry.term),
            Detour::InTime(shortage) => self.lacks_majority(shortage),
            Detour::Repeated | Detour::Doubled => {
                let has_twice = |node: &State| node.log.iter().filter(|it| it.payload == entry.payload).count() > 1;
                self.ignores_repeats == matches!(detour, Detour::Repeated)
                    && self.truth.ids().any(|id| self.has(id, has_twice))
            }
            Detour::SentAgain => self.truth.ids().any(|id| {
                let is_earlier = |old: &Entry<Command>| old.payload == entry.payload && old.term < entry.term;
                self.ever(id, |node| node.log.iter().any(is_earlier))
            }),
        })
    }

    /// Reports whether a term has had a candidate in this episode, and no leader.
    fn had_no_winner(&self, term: Term) -> bool {
        let has = |is: &dyn Fn(&Event) -> bool| {
            let mut events = self.events_from(self.began).filter(|(at, ..)| *at <= self.at);
            events.any(|(.., reported)| matches!(reported, NodeEvent::Raft(event) if is(event)))
        };
        has(&|event| *event == Event::BecameCandidate { term })
            && !has(&|event| matches!(event, Event::BecameLeader { term: won, .. } if *won == term))
    }

    /// Reports whether a leader has so many different pushes after one index and up to another.
    fn has_pushes(&self, after: u64, last: LogIndex, count: usize) -> bool {
        let has_count = |state: &State| {
            let entries = state.entries().filter(|(index, _)| after < index.0 && *index <= last);
            let pushes = entries.filter(|(_, entry)| written(entry).is_some_and(|write| write.pushes().is_some()));
            let different: BTreeSet<String> = pushes.map(|(_, entry)| format!("{:?}", entry.payload)).collect();
            state.status.role == Role::Leader && different.len() == count
        };
        self.truth.ids().any(|id| self.has(id, has_count))
    }

    fn wins(&self, before: &Status, now: &Status, term: Term) -> bool {
        (now.role, now.term) == (Role::Leader, term) && (before.role != Role::Leader || before.term < term)
    }

    /// Returns the person's calls that have a result.
    fn results(&self) -> impl Iterator<Item = (&Operation, Result<ftqueue::Answer, node::client::Failure>)> {
        let calls = self.diary.calls.iter();
        calls.filter_map(|called| Some((&called.operation, called.result.filter(|(at, _)| *at <= self.at)?.1)))
    }

    fn is_majority(&self, members: &Configuration, has: &dyn Fn(NodeId) -> bool) -> bool {
        let suffice = |voters: &Vec<NodeId>| {
            voters.iter().filter(|id| has(**id)).count() >= self.needed_by(Line::CopiesNeeded, voters.len())
        };
        voter_sets(members).iter().all(suffice)
    }

    fn is_linked(&self, one: NodeId, other: NodeId) -> bool {
        !self.diary.cuts.contains(&(one, other)) && !self.diary.cuts.contains(&(other, one))
    }

    fn window(&self, id: NodeId) -> impl Iterator<Item = Option<&State>> {
        self.truth.during(id, Instant(self.at.0.saturating_sub(self.late.0)), self.at)
    }

    fn has(&self, id: NodeId, holds: impl Fn(&State) -> bool) -> bool {
        self.window(id).flatten().any(holds)
    }

    fn is(&self, id: NodeId, holds: impl Fn(&Status) -> bool) -> bool {
        self.has(id, |state| holds(&state.status))
    }

    fn any(&self, holds: impl Fn(&Status) -> bool) -> bool {
        self.truth.ids().any(|id| self.is(id, &holds))
    }

    fn ever(&self, id: NodeId, holds: impl Fn(&State) -> bool) -> bool {
        self.truth.during(id, Instant(0), self.at).flatten().any(holds)
    }

    /// Reports whether a claim holds for the members as some node has them, or had them when it last ran. Nodes
    /// disagree about the members during a change.
    fn by_members(&self, holds: impl Fn(&Configuration) -> bool) -> bool {
        self.any(|node| holds(&node.configuration))
            || self.truth.ids().any(|id| {
                let last = self.truth.states(id).next_back();
                last.is_some_and(|state| holds(&state.status.configuration))
            })
    }

    /// Reports whether a step of a node at exactly this instant made this change.
    fn changes(&self, id: NodeId, holds: impl Fn(&State, &State) -> bool) -> bool {
        let states: Vec<_> = self.truth.during(id, self.at, self.at).collect();
        states.windows(2).any(|pair| matches!(pair, [Some(before), Some(now)] if holds(before, now)))
    }

    /// Reports whether a node made this decision when it resumed. It then handles all that has waited in one step, so its
    /// states in between are unknown.
    fn decides_on_resuming(&self, id: NodeId, is: impl Fn(&Event) -> bool) -> bool {
        self.turns(id, |before, now| before.paused && !now.paused) && self.decides(id, is)
    }

    /// Reports whether a node has handled several messages in one step at this instant, so that its states between them are unknown.
    fn takes_several_messages(&self, id: NodeId) -> bool {
        let received = self.events_of(id).filter(|event| matches!(event, NodeEvent::Received { .. }));
        self.is_batched && received.count() > 1
    }

    fn turns(&self, id: NodeId, holds: impl Fn(&Status, &Status) -> bool) -> bool {
        self.changes(id, |before, now| holds(&before.status, &now.status))
    }

    fn events_from(&self, from: Instant) -> impl Iterator<Item = &(Instant, NodeId, NodeEvent)> {
        self.diary.events.iter().rev().take_while(move |(at, ..)| *at >= from)
    }

    fn events_of(&self, id: NodeId) -> impl Iterator<Item = &NodeEvent> {
        let now = self.events_from(self.at).filter(move |(at, node, _)| (*at, *node) == (self.at, id));
        now.map(|(.., event)| event)
    }

    /// Reports whether a node made this decision at exactly this instant. Some decisions leave no trace in its state.
    fn decides(&self, id: NodeId, is: impl Fn(&Event) -> bool) -> bool {
        self.events_of(id).any(|reported| matches!(reported, NodeEvent::Raft(event) if is(event)))
    }
}

fn written(entry: &Entry<Command>) -> Option<&Write> {
    match &entry.payload {
        Payload::Command(Command::Write { write, .. }) => Some(write),
        _ => None,
    }
}
