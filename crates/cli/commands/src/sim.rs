//! `ftq sim`: simulates one run.

use std::path::PathBuf;
use std::time::Instant;

use node::protocol::WORKERS_MAX;
use node::slow_disks::SlowMajority;
use raft_core::{Duration, Rule, Timing};
use serde_json::{Value, json};
use sim::check::WrongStep;
use sim::{FaultKinds, RATE_MAX, RunOutcome, SECONDS_MAX, Scenario, ScenarioOptions, file, run};

use crate::exit::Exit;
use crate::extension_flags::{ExtensionFlags, list, names};
use crate::flag_values::rule;
use crate::memory::{self, Memory};
use crate::out::{counted, span};
use crate::progress::Line;
use crate::signals::Signals;
use crate::{files, help, out};

/// The longest flush, in milliseconds.
const FLUSH_MS_MAX: u64 = file::FLUSH_US_MAX / 1000;

const EXAMPLES: &str = "Examples:
  ftq sim --seed 7 --nodes 5 --faults crash,partition
  ftq sim --seed 7 --trace run.ftq    saves the run, for `ftq open run.ftq`
  ftq sim --seed 3 --ablate check_previous_entry
                                      shows what happens without a rule of Raft";

#[derive(Debug, clap::Args)]
#[command(after_help = help::with_faults(EXAMPLES))]
pub(crate) struct Sim {
    /// The seed of the run
    #[arg(long, default_value_t = 0, allow_negative_numbers = true)]
    seed: u64,
    /// The number of nodes, 1 to 15 (default: drawn)
    #[arg(long, allow_negative_numbers = true, value_parser = clap::value_parser!(u8).range(1..=WORKERS_MAX as i64))]
    nodes: Option<u8>,
    /// The length of the phase with faults, in seconds of virtual time
    ///
    /// At most a day. After this phase, everything is repaired. The cluster must then agree and
    /// answer every client.
    #[arg(long, default_value_t = 60, allow_negative_numbers = true, value_parser = clap::value_parser!(u32).range(1..=i64::from(SECONDS_MAX)))]
    seconds: u32,
    /// The kinds of faults (default: drawn)
    ///
    /// `crash,drop` has two kinds, `all,-pause` every kind except `pause`. All kinds are below.
    #[arg(long, value_name = "all|none|LIST", value_parser = FaultKinds::parse)]
    faults: Option<FaultKinds>,
    /// The operations that clients submit in a virtual second, 0 to 10000 (default: drawn)
    #[arg(long, value_name = "OPS_PER_S", allow_negative_numbers = true, value_parser = clap::value_parser!(u32).range(0..=i64::from(RATE_MAX)))]
    rate: Option<u32>,
    #[command(flatten)]
    extensions: ExtensionFlags,
    /// A rule of Raft to switch off: see `ftq ablations --help`
    #[arg(long, value_name = "RULE", value_parser = rule)]
    ablate: Option<Rule>,
    /// The shortest election timeout, in milliseconds (default: drawn)
    ///
    /// At most 60000. If only some of the three timers are given, the others are those of the
    /// Raft paper: election timeouts of 150 to 300 ms, and a heartbeat every 50 ms.
    #[arg(long, value_name = "MS", allow_negative_numbers = true)]
    election_min: Option<u64>,
    /// The longest election timeout, in milliseconds (default: drawn)
    #[arg(long, value_name = "MS", allow_negative_numbers = true)]
    election_max: Option<u64>,
    /// The interval between heartbeats, in milliseconds (default: drawn)
    #[arg(long, value_name = "MS", allow_negative_numbers = true)]
    heartbeat: Option<u64>,
    /// The duration of every flush, in milliseconds, at most 60000 (default: drawn)
    #[arg(long, value_name = "MS", allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(0..=FLUSH_MS_MAX))]
    flush: Option<u64>,
    /// Saves the run, for `ftq replay`, `ftq export` and `ftq open`
    #[arg(long, value_name = "FILE")]
    trace: Option<PathBuf>,
    /// Prints one JSON object
    #[arg(long)]
    json: bool,
}

impl Sim {
    /// Returns the options for drawing the scenario.
    ///
    /// # Errors
    /// No leader can be elected with these timers, or a timer is too long.
    fn options(&self) -> Result<ScenarioOptions, String> {
        Ok(ScenarioOptions {
            nodes: self.nodes,
            seconds: Some(self.seconds),
            faults: self.faults,
            every_fault: self.faults.is_some(),
            rate: self.rate,
            ablate: self.ablate,
            features: self.extensions.features,
            priorities: self.extensions.priorities,
            timing: self.timing()?,
            flush: self.flush.map(Duration::from_millis),
        })
    }

    fn timing(&self) -> Result<Option<Timing>, String> {
        if (self.election_min, self.election_max, self.heartbeat) == (None, None, None) {
            return Ok(None);
        }
        let most = file::ELECTION_US_MAX / 1000;
        for (flag, value) in [
            ("--election-min", self.election_min),
            ("--election-max", self.election_max),
            ("--heartbeat", self.heartbeat),
        ] {
            if let Some(ms) = value.filter(|ms| *ms > most) {
                return Err(format!("{flag} {ms}: a timer can take at most {most} ms"));
            }
        }
        let paper = Timing::default();
        let or_paper = |ms: Option<u64>, paper| ms.map_or(paper, Duration::from_millis);
        let timing = Timing {
            election_min: or_paper(self.election_min, paper.election_min),
            election_max: or_paper(self.election_max, paper.election_max),
            heartbeat: or_paper(self.heartbeat, paper.heartbeat),
        };
        timing.check().map_err(|error| error.to_string())?;
        Ok(Some(timing))
    }
}

/// Runs the command.
///
/// # Errors
/// The flags contradict each other, or a file or standard output cannot be written.
pub(crate) fn sim(args: &Sim) -> Result<Exit, String> {
    let signals = Signals::listen()?;
    let started = Instant::now();
    let options = args.options()?;
    memory::check_room_for(&options)?;
    let scenario = Scenario::drawn(args.seed, options);
    if let Some(path) = &args.trace {
        let bytes = file::write(&scenario)?;
        files::write(path, &bytes)?;
    }
    let mut line = Line::new();
    let mut memory = Memory::default();
    let outcome = run(&scenario, |progress| {
        memory.measure(progress, scenario.settings.duration.0);
        line.update(|| format!("{:.0} s of virtual time, {} events", progress.now.0 as f64 / 1e6, progress.events));
        !signals.received()
    });
    line.clear();
    let wall_seconds = started.elapsed().as_secs_f64();
    if args.json {
        let mut object = to_json(&scenario, &outcome, wall_seconds);
        object["memory_early_bytes"] = memory.early.into();
        object["memory_late_bytes"] = memory.late.into();
        object["interrupted"] = signals.received().into();
        out::print_json(object)?;
    } else {
        let mut text = to_text(&scenario, &outcome, wall_seconds);
        if let (Some(early), Some(late)) = (memory.early, memory.late) {
            let mb = |bytes: u64| bytes as f64 / 1e6;
            text.push_str(&format!(
                "memory: {:.1} MB after a tenth of the run, {:.1} MB at its end\n",
                mb(early),
                mb(late)
            ));
        }
        out::print(&text)?;
    }
    Ok(match signals.exit_code() {
        _ if outcome.violation.is_some() => Exit::Violation,
        Some(code) => Exit::Interrupted(code),
        None => Exit::Clean,
    })
}

/// Returns the result of a run as a JSON object.
pub(crate) fn to_json(scenario: &Scenario, outcome: &RunOutcome, wall_seconds: f64) -> Value {
    let virtual_seconds = outcome.virtual_time.0 as f64 / 1e6;
    let violations: Vec<Value> = outcome.violation.iter().map(out::violation_to_json).collect();
    json!({
        "seed": scenario.settings.seed.to_string(),
        "nodes": scenario.settings.nodes,
        "founders": scenario.settings.founders(),
        "features": names(scenario.settings.features),
        "priorities": scenario.settings.priorities,
        "leader_time": outcome.leader_time,
        "commit_ms": outcome.commit_time.map(Duration::as_millis_f64),
        "ablated": scenario.last_rules().ablated().iter().map(|rule| rule.name()).collect::<Vec<_>>(),
        "edits": Vec::from_iter(scenario.settings.edits.all().iter().map(trace::edits::text)),
        "virtual_seconds": virtual_seconds,
        "wall_seconds": wall_seconds,
        "speedup": virtual_seconds / wall_seconds,
        "events": outcome.events,
        "elections": outcome.elections,
        "ops_acked": outcome.answered,
        "faults": outcome.faults,
        "violations": violations,
        "wrong_step": outcome.wrong_step.as_ref().map(wrong_step_to_json),
        "linearizable": outcome.linearizable,
        "unjudged": outcome.unjudged,
        "converged": outcome.converged,
        "convergence_unjudged": outcome.convergence_unjudged,
        "slow_disks": outcome.slow_disks.map(slow_disks_to_json),
        "trace_hash": format!("{:016x}", outcome.trace_hash),
        "state_hash": format!("{:016x}", outcome.state_hash),
    })
}

fn wrong_step_to_json(step: &WrongStep) -> Value {
    json!({
        "rule": step.rule.name(),
        "at": step.at.0 as f64 / 1e6,
        "node": step.node.0,
        "detail": step.detail,
    })
}

/// Returns the finding that disks were too slow for the timers as a JSON object.
fn slow_disks_to_json(slow: SlowMajority) -> Value {
    json!({
        "text": slow.to_string(),
        "nodes": slow.nodes,
        "longest_flush_ms": slow.took.as_millis_f64(),
        "election_min_ms": slow.election_min.as_millis_f64(),
        "seconds": slow.lasted.0 as f64 / 1e6,
    })
}

/// Returns the result of a run as text for a person.
pub(crate) fn to_text(scenario: &Scenario, outcome: &RunOutcome, wall_seconds: f64) -> String {
    let virtual_seconds = outcome.virtual_time.0 as f64 / 1e6;
    let yes_no = |known: Option<bool>| match known {
        Some(true) => "yes",
        Some(false) => "no",
        None => "not known: the run ended early",
    };
    let ablated = scenario.last_rules().ablated();
    let nodes = counted(scenario.settings.nodes, "node");
    let mut text = format!("seed {}: {nodes}", scenario.settings.seed);
    for rule in &ablated {
        text.push_str(&format!(", without the rule `{}`", rule.name()));
    }
    text.extend(trace::edits::label(&scenario.settings.edits).map(|label| format!(", {label}")));
    text.push_str(&format!(
        "\n{virtual_seconds:.1} s of virtual time in {wall_seconds:.3} s, {:.0} times as fast as real time; {}, {:.0} a second\n",
        virtual_seconds / wall_seconds,
        counted(outcome.events, "event"),
        outcome.events as f64 / wall_seconds,
    ));
    text.push_str(&format!(
        "{}, {} answered, {}\nlinearizable: {}\nconverged: {}\ntrace {:016x}, state {:016x}\n",
        counted(outcome.elections, "election"),
        counted(outcome.answered, "operation"),
        counted(outcome.faults, "fault"),
        match &outcome.unjudged {
            Some(why) => format!("not judged: {why}"),
            None => match outcome.linearizable {
                Some(true) => format!("yes, all {}", counted(outcome.answered, "answer")),
                known => yes_no(known).to_owned(),
            },
        },
        match &outcome.convergence_unjudged {
            Some(why) => format!("not judged: {why}"),
            None => yes_no(outcome.converged).to_owned(),
        },
        outcome.trace_hash,
        outcome.state_hash,
    ));
    text.push_str(&format!("features: {}\n{}\n", list(&names(scenario.settings.features)), outcome.leader_time));
    if let Some(time) = outcome.commit_time {
        let mut times = sim::CommitTimes::default();
        times.add(time);
        text.push_str(&format!("{times}\n"));
    }
    let one_way = Duration(scenario.settings.delay_us + scenario.settings.jitter_us);
    if let Some(warning) = scenario.settings.timing.warning(one_way) {
        text.push_str(&format!("{warning}\n"));
    }
    // A shorter period of slow disks cannot even start an election.
    if let Some(slow) = outcome.slow_disks.filter(|slow| slow.lasted >= slow.election_min) {
        text.push_str(&format!(
            "{slow} This lasted {} of virtual time, {}.\n",
            span(slow.lasted),
            match outcome.answered {
                0 => "and no operation was answered".to_owned(),
                answered => format!("but {} got an answer", counted(answered, "operation")),
            },
        ));
    }
    if let Some(step) = &outcome.wrong_step {
        text.push_str(&format!("{step}\n"));
    }
    match &outcome.violation {
        Some(violation) => text.push_str(&format!("{violation}\n")),
        None => text.push_str("no guarantee was violated\n"),
    }
    text
}

#[cfg(test)]
mod tests {
    use sim::ScenarioOptions;

    use super::*;

    fn text(change: impl FnOnce(&mut RunOutcome)) -> String {
        let options = ScenarioOptions { seconds: Some(2), ..ScenarioOptions::default() };
        let scenario = Scenario::drawn(1, options);
        let mut outcome = run(&scenario, |_| true);
        change(&mut outcome);
        to_text(&scenario, &outcome, 1.0)
    }

    #[test]
    fn the_verdict_has_the_number_of_answers_or_a_reason() {
        let all = text(|outcome| outcome.answered = 77);
        assert!(all.contains("linearizable: yes, all 77 answers"), "{all}");
        let red = text(|outcome| outcome.linearizable = Some(false));
        assert!(red.contains("linearizable: no\n"), "{red}");
        let open = text(|outcome| {
            (outcome.linearizable, outcome.unjudged) = (None, Some("the search gave up".to_owned()));
        });
        assert!(open.contains("linearizable: not judged: the search gave up"), "{open}");
        let early = text(|outcome| outcome.linearizable = None);
        assert!(early.contains("linearizable: not known: the run ended early"), "{early}");
    }
}
