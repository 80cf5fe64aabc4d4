//! Judges the claims of the recorder and the timeline about a whole run.

use std::collections::BTreeSet;

use node::clock::{Clock, ClockSetting};
use node::protocol::Status;
use raft_core::{Duration, Event, Instant, NodeId, Role, Standing, Term, VoteRefusal};
use recorder::Recorder;
use recorder::claims::{ElectionClaim, Obstacle};
use timeline::{EventIndex, Mark, MarkKind, Subject};
use trace::tape::NodeSegment;

use super::findings::Findings;
use super::ledger::Ledger;

/// Reports whether a node has ever had such a state.
pub(super) fn ever(ledger: &Ledger, id: NodeId, is_so: impl Fn(&Status) -> bool) -> bool {
    ledger.truth.states(id).any(is_so)
}

/// Returns each election: when it was won, by which node, and for which term. Also returns when its reign ended.
fn reigns(ledger: &Ledger) -> Vec<(Instant, NodeId, Term, Instant)> {
    let mut reigns: Vec<(Instant, NodeId, Term, Instant)> = Vec::new();
    for id in &ledger.ids {
        let mut led = None;
        for (at, status) in ledger.truth.life(*id) {
            let leads = status.as_ref().filter(|it| it.role == Role::Leader).map(|it| it.term);
            if led != leads {
                if let Some(last) = reigns.last_mut().filter(|_| led.is_some()) {
                    last.3 = *at;
                }
                reigns.extend(leads.map(|term| (*at, *id, term, Instant::NEVER)));
                led = leads;
            }
        }
    }
    for (at, id, decision) in &ledger.decisions {
        if let Event::BecameLeader { term, .. } = *decision
            && ledger.truth.at(*id, *at).is_some_and(|it| it.term > term)
            && !reigns.iter().any(|it| (it.1, it.2) == (*id, term))
        {
            reigns.push((*at, *id, term, *at));
        }
    }
    reigns.sort();
    reigns
}

/// Judges the label of each time between two leaders, seen from its middle.
pub(super) fn gaps(timeline: &EventIndex, end: Instant, ledger: &Ledger, findings: &mut Findings) {
    let mut led_until: Option<Instant> = None;
    for (won, _, _, ended) in reigns(ledger) {
        if let Some(from) = led_until.filter(|from| *from < won) {
            let claim = timeline.leaderless(Instant((from.0 + won.0) / 2), end);
            let is_true = claim.is_some_and(|gap| (gap.from, gap.until, gap.is_whole) == (from, won, true));
            findings.require(is_true, "gap", &|| format!("{claim:?}, truly {from} to {won}"));
        }
        let is_led = won == ended || timeline.leaderless(won, end).is_none();
        findings.require(is_led, "gap", &|| format!("Gap at {won}"));
        led_until = led_until.max(Some(ended));
    }
}

/// Judges what each mark of the timeline says of its node. The ledger has only the end of each instant, so
/// `was_down_briefly` reports whether a node was down within one.
pub(super) fn marks(
    timeline: &EventIndex,
    (from, end): (Instant, Instant),
    ledger: &Ledger,
    was_down_briefly: &dyn Fn(NodeId, Instant) -> bool,
    findings: &mut Findings,
) {
    for mark in timeline.marks_within(from, end).filter(|mark| (from..end).contains(&mark.at)) {
        let states = || ledger.truth.during(mark.node, mark.at, mark.at);
        // A node can crash in the instant of its step.
        let is = |test: &dyn Fn(&Status) -> bool| states().any(|state| state.is_none_or(test));
        // The ledger has only the end of each instant, and a node that goes on after a pause takes many steps in one.
        let beside = || {
            timeline.marks_within(mark.at, mark.at + Duration(1)).filter(|it| (it.node, it.at) == (mark.node, mark.at))
        };
        let has = |test: &dyn Fn(MarkKind) -> bool| beside().any(|other| other != mark && test(other.kind));
        let is_true = match mark.kind {
            MarkKind::Appended { last, .. }
                if has(&|it| matches!(it, MarkKind::Truncated { from } if from <= last)) =>
            {
                true
            }
            MarkKind::Truncated { from }
                if has(&|it| matches!(it, MarkKind::Appended { last, .. } if from <= last)) =>
            {
                true
            }
            MarkKind::Stretched { .. } if has(&|it| matches!(it, MarkKind::Stretched { .. })) => true,
            MarkKind::Lost if has(&|it| matches!(it, MarkKind::Booted { .. })) => true,
            MarkKind::Crashed | MarkKind::Stopped | MarkKind::Lost => {
                states().any(|state| state.is_none()) || was_down_briefly(mark.node, mark.at)
            }
            MarkKind::Booted { last_index } | MarkKind::Appended { last: last_index, .. } => {
                is(&|it| it.last_index >= last_index)
            }
            MarkKind::Candidate { term } | MarkKind::Deposed { term } => is(&|it| it.term >= term),
            MarkKind::Elected { term, votes } => is(&|it| it.term > term || it.votes.len() >= votes.into()),
            MarkKind::Committed { to } | MarkKind::Learned { to } => is(&|it| it.commit_index >= to),
            MarkKind::Truncated { from } => is(&|it| it.last_index >= from),
            MarkKind::Configured { index, .. } => is(&|it| it.configuration_index >= index),
            MarkKind::LostMajority { .. } | MarkKind::Resigned => is(&|it| it.role != Role::Leader),
            MarkKind::Transfers { to, .. } => is(&|it| it.transfer_to == Some(to) || it.role != Role::Leader),
            MarkKind::Stretched { tenths } => is(&|it| it.stretch_tenths == tenths),
            MarkKind::Rejoined => is(&|it| !it.is_rejoining),
            MarkKind::Synced { .. } | MarkKind::TransferFailed(_) => is(&|_| true),
        };
        findings.place.2 = mark.at;
        findings.judge(&mark.kind, &Title(mark), is_true);
    }
}

/// Makes the words of a mark only when they are needed.
struct Title(Mark);

impl std::fmt::Display for Title {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&Subject::Mark(self.0).title())
    }
}

/// Records a run, and judges the explanation of each election and the quorum of some commits.
pub(super) fn judge(
    members: &[NodeId],
    segments: Vec<NodeSegment>,
    end: Instant,
    ledger: &Ledger,
    findings: &mut Findings,
) {
    /// Each quorum needs a replay. The last commits of a run come after most of its faults.
    const COMMITS_MAX: usize = 6;
    let setting = ClockSetting { virtual_now: end, ..ClockSetting::starting_at(0.0) };
    let mut recorder = Recorder::new(members.to_vec(), Clock::new(setting)).with_features(recorder_worker::features());
    for NodeSegment { node, boot, segment } in segments {
        recorder.recording.add_segment(node, boot, segment);
    }
    while recorder.work(1 << 16) {}
    let reigns = reigns(ledger);
    for &(won, winner, term, _) in &reigns {
        findings.place.2 = won;
        let claims = recorder.recording.explain_election(winner, term, end).concat();
        for claim in &claims {
            findings.judge(claim, claim, holds(ledger, *claim, (winner, term)));
            if let ElectionClaim::StayedOut(_, _, obstacle) = claim {
                findings.judge(obstacle, claim, true);
            }
        }
        let rivals: BTreeSet<NodeId> =
            reigns.iter().filter(|it| it.2 == term && it.1 != winner).map(|it| it.1).collect();
        let are_named = rivals.iter().all(|id| claims.contains(&ElectionClaim::AlsoWon(*id, term)));
        findings.require(are_named || claims == [ElectionClaim::TooOld], "election", &|| {
            format!("Rivals {rivals:?} in {claims:?}")
        });
    }
    for commit in ledger.commits.iter().rev().take(COMMITS_MAX) {
        findings.place.2 = commit.at;
        let claim = recorder.recording.quorum(commit.leader, commit.index, commit.at);
        findings.require(claim.is_some(), "commit", &|| format!("Unexplained {}", commit.index));
        let Some(claim) = claim else { continue };
        let mut configurations = commit.configurations.iter();
        let is_true = configurations.any(|it| ledger.is_quorum(it, |id| claim.copies.contains(&id)))
            && claim.is_voter == (commit.configurations[0].standing(commit.leader) == Standing::Voter)
            && (claim.copies.iter()).all(|id| ledger.had_flushed(*id, commit.index, commit.term, commit.at));
        findings.judge(&claim, &claim, is_true || ledger.is_violated);
    }
}

fn holds(ledger: &Ledger, claim: ElectionClaim, (winner, won): (NodeId, Term)) -> bool {
    let was = |id, role, term| ledger.has_been(id, role, term);
    // A leader that has left the voters asks its successor in the step in which it steps down.
    let hands_over = |id| {
        ever(ledger, id, |it| {
            let has_left = it.configuration.member(id).is_none_or(|own| !own.is_voter);
            (it.role, it.term.next()) == (Role::Leader, won) && (it.transfer_to == Some(winner) || has_left)
        })
    };
    let is_unseen_refusal = |voter, said| {
        ledger.decisions.iter().any(|(at, id, decision)| {
            let has_gone_on = || ledger.truth.at(voter, Instant(at.0.saturating_sub(1))).is_some_and(|it| it.paused);
            *id == voter && matches!(decision, Event::VoteRefused { reason, .. } if *reason == said) && has_gone_on()
        })
    };
    match claim {
        ElectionClaim::TooOld => {
            !ledger.decisions.iter().any(|it| it.1 == winner && it.2 == Event::BecameCandidate { term: won })
        }
        ElectionClaim::Chosen(leader, chosen) => chosen == winner && hands_over(leader),
        ElectionClaim::AlsoWon(id, term) => id != winner && term == won && was(id, Role::Leader, term),
        ElectionClaim::Stood(id, term, got, needed) => {
            let had_votes =
                ever(ledger, id, |it| (it.role, it.term) == (Role::Candidate, term) && it.votes.len() >= got.into());
            // A node can crash in the very step in which it becomes a candidate.
            let has_crashed = ledger
                .truth
                .life(id)
                .windows(2)
                .any(|pair| pair[1].1.is_none() && pair[0].1.as_ref().is_some_and(|it| it.term.next() == term));
            (had_votes || got == 0 && has_crashed) && usize::from(got) < needed && !was(id, Role::Leader, term)
        }
        ElectionClaim::ReachedNobody => true,
        ElectionClaim::AskedForPreVotes(id) => ever(ledger, id, |it| it.role == Role::PreCandidate),
        ElectionClaim::Voted(voter, candidate, at) => {
            // A node can crash in the very step in which it votes.
            ledger.truth.life(voter).iter().skip(1).any(|(when, status)| {
                *when == at && status.as_ref().is_none_or(|it| (it.term, it.voted_for) == (won, Some(candidate)))
            })
        }
        ElectionClaim::Refused(voter, _, reason) if is_unseen_refusal(voter, reason) => true,
        ElectionClaim::Refused(voter, _, reason) => ever(ledger, voter, |it| match reason {
            VoteRefusal::StaleTerm { ours } => it.term == ours,
            VoteRefusal::AlreadyVoted { voted_for } => it.voted_for == Some(voted_for),
            VoteRefusal::HearsLeader { leader } => it.leader == Some(leader),
            VoteRefusal::Rejoining => it.is_rejoining,
            VoteRefusal::Leading => it.role == Role::Leader,
            VoteRefusal::LogBehind { our_last_index, .. } => it.last_index == our_last_index,
        }),
        ElectionClaim::StayedOut(id, at, obstacle) => {
            let Some(status) = ledger.truth.at(id, Instant(at.0 - 1)) else {
                return obstacle == Obstacle::Down;
            };
            let member = status.configuration.member(id);
            !was(id, Role::Leader, won)
                && match obstacle {
                    Obstacle::Down => false,
                    Obstacle::Paused => status.paused,
                    Obstacle::Transferred => status.transfer_to.is_some(),
                    Obstacle::Rejoining => status.is_rejoining,
                    Obstacle::Learner => member.is_some_and(|it| !it.is_voter),
                    Obstacle::Outside => member.is_none(),
                    Obstacle::InTerm(term) => status.term == term && term >= won,
                    Obstacle::Led(term) => (status.role, status.term) == (Role::Leader, term),
                    Obstacle::LackedPreVotes => status.role == Role::PreCandidate,
                    Obstacle::NotChosen => ledger.ids.iter().any(|by| hands_over(*by)),
                    Obstacle::Timer { left, timeout, .. } => {
                        (status.deadline.0.saturating_sub(at.0), status.timeout) == (left.0, timeout)
                    }
                }
        }
    }
}
