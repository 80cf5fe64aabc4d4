//! Repeats the moves of a dare with its rule, and finds the step at which that rule says no.
//!
//! The repetition has the same seed and the same actions at the same instants. So both runs are equal until the rule
//! first decides something.

use page_protocol::{Check, Finding, RunId};
use raft_core::{Instant, Rule};
use recorder::run::Run;
use story::journal::{Record, just_before};
use story::requests::Pair;
use story::what_if::Ending;
use story::{Claim, Detour, Objection, Sentence};
use trace::{ClientEvent, Guarantee, UserAction};

use super::WhatIfs;

impl WhatIfs<'_> {
    /// Runs the passage's branch again, without ever switching this rule off.
    pub(super) fn with_rule(&self, rule: Rule) -> Option<Run> {
        let keep_rule = |act: &UserAction| match act {
            UserAction::SetRules(rules) => UserAction::SetRules(rules.with(rule, true)),
            other => other.clone(),
        };
        let id = RunId(self.recording.next_run);
        let twin = self.recording.rebuilt(self.run, id, self.passage.until, &keep_rule)?;
        Some(self.run_to_its_end(twin))
    }

    /// Returns the passage beside its repetition with a rule. Both tracks have the same number of steps before the
    /// rule's no.
    pub(super) fn pair_with_rule(&self, twin: &Run, rule: Rule) -> Pair {
        let (real, (other, end)) = (&self.passage.sentences, self.story(twin));
        let refused = self.refusal(twin, rule, &other);
        let before = |all: &[Sentence]| all.iter().take_while(|told| told.at < refused).count();
        // The answer that the rule withholds follows the commit that it prevents.
        let is_at_commit = real[..before(real)].last().is_some_and(is_minority_commit);
        let real_before = (before(real) - usize::from(is_at_commit)).min(real.len().saturating_sub(1));
        self.side_by_side(twin, [real, &other], end, Some((refused, [real_before, before(&other)])))
    }

    /// Returns the sentences of the real run beside those of its twin, which ends at `end`. `parting` is the instant at
    /// which the player stops, with the number of sentences that each side has before it.
    pub(super) fn side_by_side(
        &self,
        twin: &Run,
        [real, other]: [&[Sentence]; 2],
        end: Instant,
        parting: Option<(Instant, [usize; 2])>,
    ) -> Pair {
        let mut tracks = [self.track(self.run, real), self.track(twin, other)];
        let stop = parting.map(|(at, counts)| {
            let stop = counts[0].max(counts[1]);
            tracks[1].insert(counts[1], (None, self.recording.still(twin, at)));
            for (track, count) in tracks.iter_mut().zip(counts) {
                // The side with fewer sentences waits at its last one.
                let waiting = track.get(count.saturating_sub(1)).cloned();
                track.splice(count..count, waiting.into_iter().cycle().take(stop - count));
            }
            stop
        });
        let until = self.passage.until;
        Pair {
            tracks,
            ends: [self.recording.still(self.run, until), self.recording.still(twin, end)],
            ending: Ending { real: self.outcome(self.run, until), other: self.outcome(twin, end) },
            stop,
        }
    }

    /// Returns the instant at which the rule prevents what the real run goes on with. A rule can decide earlier without
    /// consequence, for example by letting a commit wait for one more answer.
    fn refusal(&self, twin: &Run, rule: Rule, sentences: &[Sentence]) -> Instant {
        let is_no = |told: &&Sentence| match told.claim {
            Claim::Answered { detour, .. } => rule == Rule::DeduplicateInMachine && detour == Some(Detour::Repeated),
            Claim::Refuses { why, .. } => rule == Rule::CompareLogsBeforeVoting && why == Objection::NewerLog,
            _ => false,
        };
        (sentences.iter().find(is_no).map(|told| told.at))
            .or_else(|| self.first_withheld_answer(twin))
            .or_else(|| self.first_prevented_win(twin))
            .unwrap_or(self.passage.until)
    }

    /// Returns the first instant at which the real run answers a call that still waits in the twin when the next move
    /// comes.
    fn first_withheld_answer(&self, twin: &Run) -> Option<Instant> {
        let [real, other] = [self.run, twin].map(|run| self.recording.journal(run, None, self.passage.until));
        let answers = real.entries().iter().filter_map(|(at, record)| {
            (matches!(record, Record::Client(_, ClientEvent::Returned(Ok(_)))) && *at >= self.passage.from)
                .then_some(*at)
        });
        let mut answers = answers.map(|at| (at, self.end_of_move(at)));
        let (at, _) = answers.find(|(_, end)| other.open_calls(*end).len() > real.open_calls(*end).len())?;
        Some(at)
    }

    /// Returns the first instant at which a node wins in the real run that does not lead in the twin when the next move
    /// comes.
    fn first_prevented_win(&self, twin: &Run) -> Option<Instant> {
        self.passage.sentences.iter().find_map(|told| {
            let Claim::Wins { leader, .. } = told.claim else {
                return None;
            };
            let cluster = self.recording.still(twin, self.end_of_move(told.at)).cluster();
            cluster.leader().is_none_or(|other| other.id != leader).then_some(told.at)
        })
    }

    /// Returns the last instant before the move that follows an instant, or else the end of the passage.
    fn end_of_move(&self, at: Instant) -> Instant {
        let mut later = self.run.branch.iter().flat_map(|branch| &branch.acts);
        let next = later.find(|(then, _)| *then > at);
        next.map_or(self.passage.until, |(then, _)| just_before(*then).min(self.passage.until))
    }
}

fn is_minority_commit(told: &Sentence) -> bool {
    let Claim::Found(Finding::WrongStep { check, .. }) = told.claim else {
        return false;
    };
    matches!(check, Check::Guarantee(_, Guarantee::CommitByMajority))
}
