//! Runs a passage again with one change, and compares how the two end.
//!
//! A what-if is a branch that leaves its run as late as possible, and repeats the later actions of the passage. It
//! follows from the passage and the change alone, so nothing is stored until a person goes on in it.

mod changes;
mod same_moves;
mod with_raft;

use node::protocol::MessageSummary;
use raft_core::{Duration, Instant, NodeId};
use recorder::Recording;
use recorder::recording::{closes, violation_of};
use recorder::run::Run;
use story::journal::just_before;
use story::requests::{Pair, Passage, Still};
use story::what_if::{Change, Ending, Hindrance, Kind, Outcome};
use story::{Claim, Sentence};

pub(crate) use self::with_raft::{compare_with_raft, continue_with_raft};
use crate::messages::Offer;

/// A what-if runs in rounds of so many of the longest election timeouts, until its story has ended.
const ROUND_TIMEOUTS: u64 = 3;
const ROUNDS_MAX: usize = 4;
/// The outcome is taken one such part of that timeout after the story, so that a new leader has committed.
const SETTLING_PARTS: u64 = 4;
const GONE: &str = "The recording no longer has this episode. Act again, and then ask.";

/// A passage of a stored run.
pub(crate) struct WhatIfs<'a> {
    recording: &'a Recording,
    run: &'a Run,
    passage: &'a Passage,
    /// The instant from which the same moves with Raft have a story of their own, while they are compared.
    twin_from: Option<Instant>,
}

impl<'a> WhatIfs<'a> {
    /// Prepares the what-ifs of a passage, if it is still recorded.
    pub(crate) fn of(recording: &'a Recording, passage: &'a Passage) -> Result<WhatIfs<'a>, String> {
        let run = recording.runs.get(&passage.run);
        let run = run
            .filter(|run| run.checked_run.has_started() && recording.first_known(run) <= passage.from)
            .ok_or(GONE)?;
        Ok(WhatIfs { recording, run, passage, twin_from: None })
    }

    /// Runs the changes of one kind until one ends differently.
    pub(crate) fn offer(&self, kind: Kind) -> Offer {
        let mut tried = 0;
        let mut unchanged = None;
        let found = self.changes(kind).into_iter().find_map(|change| {
            let branch = self.branch(change).ok()?;
            let ending = self.ending(&branch);
            tried += 1;
            let differs = !ending.differences().is_empty()
                && match change {
                    Change::Tie(..) => {
                        let is_after_tie = |told: &Sentence| matches!(told.claim, Claim::Wins { unwon: Some(_), .. });
                        self.story(&branch).0.iter().any(is_after_tie)
                    }
                    Change::First(node, _) => leads(&ending.other, node) && !leads(&ending.real, node),
                    // The simulator's own timing, or merely more time, must not pass for the effect of the change.
                    _ => {
                        unchanged.take_if(|(at, _)| *at != branch.left());
                        let (_, control) = unchanged.get_or_insert_with(|| {
                            let control = self.finished(self.begin(branch.left()), None);
                            (branch.left(), self.outcome(&control, self.story(&control).1))
                        });
                        (control.leader, control.violation) != (ending.other.leader, ending.other.violation)
                            || (control.items() == ending.real.items() && control.items() != ending.other.items())
                    }
                };
            differs.then_some((change, ending))
        });
        Offer { tried, found }
    }

    /// Returns the change with which a node wins the election of the passage.
    pub(crate) fn let_win(&self, node: NodeId) -> Result<Change, Hindrance> {
        if leads(&self.outcome(self.run, self.passage.until), node) {
            return Err(Hindrance::HasWon(node));
        }
        let at = self.before_election().unwrap_or(self.passage.until);
        let change = Change::First(node, at);
        match self.branch(change) {
            Ok(branch) if leads(&self.ending(&branch).other, node) => Ok(change),
            _ => Err(Hindrance::of(&self.recording.still(self.run, at).cluster(), node)),
        }
    }

    /// Returns the what-if with this change that has come with a link.
    pub(crate) fn linked(&self, change: Change) -> Option<&'a Run> {
        self.recording.runs.values().find(|run| {
            let is_it = run.linked.as_ref().is_some_and(|linked| linked.change == Some(change)) && !run.is_acted_on;
            is_it && run.branched_from.is_some_and(|(parent, at)| self.recording.run_at(self.run, at).id == parent)
        })
    }

    /// Runs the what-if with a change.
    pub(crate) fn branch(&self, change: Change) -> Result<Run, String> {
        if let Change::With(rule) = change {
            return Ok(self.with_rule(rule).ok_or(GONE)?);
        }
        if change == Change::AllRules {
            // The reader of a link repeats the run, so the link needs only a branch that names the change.
            return Ok(self.begin(self.passage.until));
        }
        let (at, acts) = self.actions_of(change).ok_or(GONE)?;
        let mut branch = self.begin(at);
        if !changes::can_act(&branch, &acts) {
            return Err(GONE.to_owned());
        }
        acts.iter().for_each(|act| branch.act(act));
        Ok(self.finished(branch, Some(change)))
    }

    /// Returns the passage beside a what-if.
    pub(crate) fn pair(&self, branch: &Run, change: Change) -> Pair {
        if let Change::With(rule) = change {
            return self.pair_with_rule(branch, rule);
        }
        let still = |run: &Run, at: Instant| self.recording.still(run, at);
        let track = |run: &Run, all: &[Sentence]| self.track(run, all);
        let (sentences, end) = self.story(branch);
        let mut other = track(branch, &sentences);
        if change.sentence().is_some() {
            let earlier = sentences.iter().take_while(|told| told.at <= branch.left()).count();
            // Until they are lost, the messages are on their way.
            for (_, shared) in &mut other[..earlier] {
                *shared = still(self.run, shared.shown.at.min(branch.left()));
            }
            other.insert(earlier, (None, still(self.run, branch.left())));
        }
        let sequel = self.sequel(end);
        let mut real = track(self.run, &self.passage.sentences);
        let mut later = self.story(&sequel).0;
        let mut real_end = still(&sequel, end);
        later.retain(|told| told.at > self.passage.until);
        real.extend(track(&sequel, &later));
        real_end.label =
            real_end.label.or((!later.is_empty()).then(|| "Its end is simulated, without any later action".to_owned()));
        Pair { tracks: [real, other], ends: [real_end, still(branch, end)], ending: self.ending(branch), stop: None }
    }

    /// Returns sentences of a run, each with the instant that shows it.
    fn track(&self, run: &Run, all: &[Sentence]) -> Vec<(Option<Claim>, Still)> {
        let frame = |(told, next): (&Sentence, usize)| {
            let at = self.best_instant(run, told, all.get(next));
            (Some(told.claim.clone()), self.recording.still(run, at))
        };
        all.iter().zip(1..).map(frame).collect()
    }

    /// Returns the instant that shows a sentence best. A candidate sends its requests only after its flush.
    fn best_instant(&self, run: &Run, told: &Sentence, next: Option<&Sentence>) -> Instant {
        let asks =
            matches!(told.claim, Claim::Stands { .. } | Claim::Competes { .. } | Claim::TimesOut { term: Some(_), .. });
        let Some(next) = next.filter(|next| asks && next.at > told.at) else {
            return told.at;
        };
        let mut sent = self.recording.run_at(run, next.at).event_index.sent_within(told.at, next.at);
        let request = sent.find(|flight| {
            Some(flight.id.from) == told.claim.actor() && matches!(flight.summary, MessageSummary::RequestVote { .. })
        });
        request.map_or(told.at, |flight| flight.sent)
    }

    fn begin(&self, at: Instant) -> Run {
        self.recording.new_branch(self.run, at, at.0)
    }

    /// Repeats the later actions of the passage in a branch, and runs it until its story has ended.
    fn finished(&self, mut branch: Run, change: Option<Change>) -> Run {
        for (at, act, mark) in self.actions_after(branch.left(), change) {
            branch.extend(at);
            match mark {
                Some(mark) => branch.act_with(mark, &branch.in_turn(&act)),
                None => branch.act(&act),
            }
        }
        self.run_to_its_end(branch)
    }

    /// Runs a branch until its story has ended.
    fn run_to_its_end(&self, mut branch: Run) -> Run {
        let round = Duration(self.timing().election_max.0 * ROUND_TIMEOUTS);
        for _ in 0..ROUNDS_MAX {
            branch.extend(branch.end().max(self.passage.until) + round);
            if !self.narrate(&branch, branch.end()).story.is_open() {
                break;
            }
        }
        branch
    }

    /// Returns the instant from which a what-if has a story of its own. One that repeats the whole branch of the
    /// passage is equal to it before the passage.
    fn fork(&self, branch: &Run) -> Instant {
        if let Some(from) = self.twin_from {
            from
        } else if branch.branched_from == self.run.branched_from {
            just_before(self.passage.from)
        } else {
            branch.left()
        }
    }

    fn narrate(&self, branch: &Run, until: Instant) -> story::Teller {
        let from = just_before(self.passage.from).min(self.fork(branch));
        self.recording.narrate(branch, from, until, &self.passage.recall)
    }

    /// Returns the sentences of a what-if, and the instant at which they end. They go on after a violation, because its
    /// harm comes later.
    fn story(&self, branch: &Run) -> (Vec<Sentence>, Instant) {
        let violated = branch.first_violation().map(|violation| violation.at).filter(|at| *at > branch.left());
        let (mut episodes, _) = self.narrate(branch, branch.end()).finish(branch.end(), None);
        if branch.has_calls_in_moves() {
            story::abridged::abridge(&mut episodes);
        }
        let ended = episodes.iter().filter_map(|episode| episode.ended).max().unwrap_or(self.passage.until);
        let settled = ended.max(self.passage.until) + Duration(self.timing().election_max.0 / SETTLING_PARTS);
        let shared = self.passage.sentences.iter().filter(|told| told.at < self.fork(branch)).cloned();
        let own =
            episodes.into_iter().flat_map(|episode| episode.sentences).filter(|told| told.at >= self.fork(branch));
        let violation = violated.zip(violation_of(branch)).map(|(at, claim)| Sentence {
            at,
            term: self.recording.still(branch, at).cluster().term(),
            claim,
        });
        let end = settled.max(violated.unwrap_or_default()).min(branch.end());
        let mut findings = branch.findings();
        findings.retain(|(at, finding)| {
            (self.fork(branch)..=end).contains(at) && !(Some(*at) == violated && closes(finding))
        });
        let findings = findings.into_iter().map(|(at, finding)| Sentence {
            at,
            term: self.recording.still(branch, at).cluster().term(),
            claim: Claim::Found(finding),
        });
        let mut sentences: Vec<_> = shared.chain(own).chain(violation).chain(findings).collect();
        sentences.sort_by_key(|told| told.at);
        (sentences, end)
    }

    /// Returns the passage as it goes on without further actions. A what-if can take longer, and both sides get the
    /// same time.
    fn sequel(&self, end: Instant) -> Run {
        let mut sequel = self.begin(self.passage.until);
        sequel.extend(end);
        sequel
    }

    fn ending(&self, branch: &Run) -> Ending {
        let end = self.story(branch).1;
        Ending { real: self.outcome(&self.sequel(end), end), other: self.outcome(branch, end) }
    }

    fn outcome(&self, run: &Run, at: Instant) -> Outcome {
        let violation =
            run.first_violation().filter(|violation| violation.at <= at).map(|violation| violation.guarantee);
        let open = self.recording.run_at(run, at).in_progress(at).calls;
        let is_judged = run.unjudged_since().is_none_or(|since| since > at);
        let cluster = self.recording.still(run, at).cluster();
        let waiting = open.into_iter().next().map(|call| call.operation);
        Outcome {
            harm: self.recording.run_at(run, at).harm_at(at),
            ..Outcome::of(&cluster, violation, is_judged, waiting)
        }
    }
}

fn leads(outcome: &Outcome, node: NodeId) -> bool {
    outcome.leader.is_some_and(|(leader, _)| leader == node)
}
