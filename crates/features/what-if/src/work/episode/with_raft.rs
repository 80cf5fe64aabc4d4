//! Repeats a run that is edited, or has lacked a rule, with Raft's own lines and all rules.
//!
//! Scenarios and branches repeat exactly, so both runs are equal until the change first decides something. Of real
//! nodes, the simulator repeats only the faults and calls.

use std::rc::Rc;

use page_protocol::RunId;
use raft_core::{Instant, Rule};
use recorder::Recording;
use recorder::recording::cut;
use recorder::run::Run;
use recorder::task::run_to_completion;
use story::Sentence;
use story::journal::just_before;
use story::requests::{Pair, Passage};

use super::WhatIfs;
use crate::work::schedule::{repeat, schedule_of};

const GONE: &str = "The run cannot be repeated, because the recording no longer has its start.";

/// The runs of a repetition, each a branch of the one before. They are among the runs of the recording.
struct Twin {
    runs: Vec<RunId>,
    last: RunId,
    /// The instant at which the first one begins.
    from: Instant,
    is_exact: bool,
}

/// Returns a passage beside the same moves with Raft. The recording has its runs as before.
pub(crate) fn compare_with_raft(recording: &mut Recording, passage: &Passage) -> Result<Pair, String> {
    let twin = add_twin(recording, passage)?;
    let pair = WhatIfs::of(recording, passage).map(|what_ifs| what_ifs.pair_with_raft(&twin));
    recording.runs.retain(|id, _| !twin.runs.contains(id));
    pair
}

/// Adds the same moves with Raft to the runs, and returns the last of their runs.
pub(crate) fn continue_with_raft(recording: &mut Recording, passage: &Passage) -> Result<RunId, String> {
    let twin = add_twin(recording, passage)?;
    let runs: Vec<_> = twin.runs.iter().filter_map(|id| recording.runs.remove(id)).collect();
    for mut run in runs {
        run.name = cut(&format!("{}, all rules", run.name));
        recording.add_computed_branch(run);
    }
    Ok(twin.last)
}

/// Runs the repetition, and stores it under the next numbers, which it does not use up.
fn add_twin(recording: &mut Recording, passage: &Passage) -> Result<Twin, String> {
    let run = WhatIfs::of(recording, passage)?.run;
    if !run.is_edited() && !run.is_ablated() {
        return Err("This run follows Raft. Change a line or switch a rule off first, under Rules.".to_owned());
    }
    let schedule = schedule_of(recording, run, passage.until.min(run.end()));
    let work = repeat(recording, &schedule, Rule::ALL).ok_or(GONE)?;
    let mut runs = run_to_completion(work(Rc::default()));
    let from = runs.first().ok_or(GONE)?.left();
    let ids: Vec<_> = (recording.next_run..).take(runs.len()).map(RunId).collect();
    for (position, run) in runs.iter_mut().enumerate() {
        run.id = ids[position];
        if let Some(((parent, _), before)) = run.branched_from.as_mut().zip(position.checked_sub(1)) {
            *parent = ids[before];
        }
    }
    let last = runs.pop().ok_or(GONE)?;
    recording.runs.extend(runs.into_iter().map(|run| (run.id, run)));
    // A call that the change has answered at once can take longer with Raft.
    let last = match WhatIfs::of(recording, passage) {
        Ok(what_ifs) => what_ifs.forked_at(from).run_to_its_end(last),
        Err(_) => last,
    };
    let twin = Twin { runs: ids, last: last.id, from, is_exact: schedule.is_exact };
    recording.runs.insert(last.id, last);
    Ok(twin)
}

impl WhatIfs<'_> {
    fn forked_at(self, at: Instant) -> Self {
        WhatIfs { twin_from: Some(at.max(just_before(self.passage.from))), ..self }
    }

    fn pair_with_raft(self, twin: &Twin) -> Pair {
        let this = self.forked_at(twin.from);
        let run = &this.recording.runs[&twin.last];
        let (from, (mut other, mut end)) = (this.fork(run), this.story(run));
        if run.scenario.is_some() {
            // A scenario without harm goes on to its final checks, for which its faults end.
            end = end.min(this.passage.until);
            let repaired_at = |run: &Run| run.scenario_cuts.as_ref()?.repaired_at();
            if let (Some(repaired), None) = (repaired_at(run), repaired_at(this.run)) {
                end = end.min(just_before(repaired)).max(from);
            }
        }
        other.retain(|told| (from..=end).contains(&told.at));
        let mut real = this.passage.sentences.clone();
        real.retain(|told| told.at >= from);
        let parting = if twin.is_exact { parting(&real, &other) } else { None };
        let mut pair = this.side_by_side(run, [&real, &other], end, parting);
        if !twin.is_exact {
            pair.ends[1].label = Some("Simulated with the recorded faults and calls, so its timing differs".to_owned());
        }
        pair
    }
}

/// Returns where two stories part: the instant, and how many sentences of each come before.
fn parting(real: &[Sentence], other: &[Sentence]) -> Option<(Instant, [usize; 2])> {
    let is_same = |(one, two): &(&Sentence, &Sentence)| (one.at, &one.claim) == (two.at, &two.claim);
    let same = real.iter().zip(other).take_while(is_same).count();
    // The story of an edited run can say what its nodes will need, before the edit decides.
    if let Some(decides) = real.iter().position(|told| told.claim.first_difference().is_some()) {
        let at = real[decides].at;
        let earlier = other.partition_point(|told| told.at < at);
        return Some((at, [decides, earlier.max(same)]));
    }
    let at = [real, other].iter().filter_map(|all| Some(all.get(same)?.at)).min()?;
    Some((at, [same; 2]))
}
