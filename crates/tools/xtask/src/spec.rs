//! `cargo xtask spec`: checks the TLA+ specification itself, and holds runs of the real code against it.

mod faults;
#[cfg(test)]
mod table;
mod tlc;

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;
use site::workspace::Workspace;

use faults::FAULTS;
use tlc::Verdict;
pub use tlc::{Tlc, to_prepare};

/// How much is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    /// One model with one fault, a few runs and a few rules.
    Quick,
    /// All models with their faults, many runs and all rules.
    Long,
}

/// The model of the quick form, in `spec/models`.
const QUICK_MODEL: &str = "quick.cfg";
/// The seeds of the simulated runs, which have all faults. The last of the quick ones ends with a recovery.
const QUICK_SEEDS: Range<u64> = 15..18;
const LONG_SEEDS: Range<u64> = 0..60;
/// The size of each simulated run.
const RUN_FLAGS: [&str; 4] = ["--seconds", "15", "--rate", "10"];

/// Runs of Workers and of processes. A run that must be rejected has the action and the words of its first wrong step.
const RECORDED_RUNS: [(&str, Option<(&str, &str)>); 5] = [
    ("tests/released/e1f0757/page-run.ftqr", None),
    ("tests/released/e3649d1/run.ftq", None),
    ("tests/recorded/restart.ftq", None),
    ("tests/recorded/wipe.ftq", None),
    // It lacks `rejoin_as_learner`, so its wiped node acknowledges entries as if it had lost nothing.
    ("tests/released/7503e0a/branch.ftqr", Some(("Send", "Node 2  Sent message 2-2-2 to Node 1: log matches"))),
];

/// A run in which a candidate counts a vote that no node has given.
const INVENTED_VOTE: &str = r#"---- MODULE Run ----
RunNodes == {1, 2, 3}
RunFounders == RunNodes
Steps == <<
 [do |-> "Campaign", n |-> 1, term |-> 1]
,[do |-> "Write", n |-> 1, members |-> 0]
,[do |-> "Flush", n |-> 1, durable |-> 0]
,[do |-> "CountVote", n |-> 1, m |-> [type |-> "Vote", from |-> 2, to |-> 1, term |-> 1]]
,[do |-> "Lead", n |-> 1, term |-> 1, members |-> 0] \* Node 1 leads term 1
>>
====
"#;

/// Flags that make some rules needed more often.
const BASIC_RAFT: &str = "--features none";
const CUT_LEADERS: &str = "--features none --faults leader-cut,partition,leader-crash";
const CUT_CHANGES: &str = "--features change_members --faults members,partition,leader-crash";

/// The rules without which a run must be rejected. Each has the actions that can be the first wrong step, the seed from which such a run
/// is sought, and further flags of the run.
const RULES: &[(&str, &[&str], u64, &str)] = &[
    ("vote_once", &["Vote"], 0, ""),
    ("wait_for_fsync", &["Send", "Lead", "Commit"], 0, ""),
    ("commit_own_term_only", &["Commit"], 0, ""),
    ("leader_keeps_its_vote", &["Vote"], 53, ""),
    ("persist_vote", &["Restart", "Send"], 1, ""),
    ("compare_logs_before_voting", &["Vote", "Send"], 25, ""),
    ("full_majority", &["Lead", "Campaign"], 1, ""),
    ("refuse_stale_append", &["Extend", "Truncate", "Learn", "Install", "Send"], 26, ""),
    ("check_previous_entry", &["Extend", "Truncate", "Learn", "Send"], 0, ""),
    ("check_previous_entry_of_heartbeats", &["Learn", "Send"], 25, ""),
    ("truncate_only_on_conflict", &["Truncate"], 0, ""),
    ("commit_bounded_by_match", &["Learn"], 4, ""),
    ("ignore_late_fsync", &["Flush", "Send"], 35, ""),
    ("pre_vote_keeps_term", &["AdoptTerm"], 0, ""),
    ("no_vote_while_led", &["Send"], 10, ""),
    ("commit_by_both_majorities", &["Commit"], 17, ""),
    ("one_change_at_a_time", &["Change"], 17, ""),
    ("commit_before_change", &["Change"], 17, ""),
    ("learners_do_not_count", &["Commit", "Lead", "Campaign"], 17, ""),
    ("configuration_at_append", &["UseMembers"], 5, ""),
    ("configuration_in_snapshot", &["Write", "Lead", "UseMembers"], 5, ""),
    ("removed_nodes_do_not_count", &["Lead", "Campaign"], 51, ""),
    ("keep_last_voter", &["Change"], 17, ""),
    ("vote_kept_in_term", &["Be"], 0, ""),
    ("newer_term_steps_down", &["Be", "Vote", "Send"], 2, ""),
    ("drop_tail_on_conflict", &["Be"], 47, ""),
    ("acknowledge_only_what_matched", &["Send"], 3, ""),
    ("compare_term_before_length", &["Vote"], 4, CUT_LEADERS),
    ("ignore_old_snapshot", &["Install"], 81, BASIC_RAFT),
    ("drop_log_behind_snapshot", &["Be"], 106, BASIC_RAFT),
    ("elect_by_both_majorities", &["Lead"], 7, CUT_CHANGES),
    ("configuration_follows_truncation", &["Write"], 38, CUT_CHANGES),
    ("catch_up_after_wipe", &["Be"], 0, "--features all --faults rejoin"),
];
/// The number of these rules in the quick form.
const QUICK_RULES: usize = 3;
/// The most seeds that are tried for a rule.
const SEEDS_FOR_RULE: u64 = 100;

/// Checks the models, and the project's own runs.
///
/// # Errors
/// A model violates a guarantee or misses a fault, a correct run is rejected, or a run without a rule is not.
pub fn check(workspace: &Workspace, tlc: &Tlc, extent: Extent) -> Result<()> {
    let is_quick = extent == Extent::Quick;
    let ftq = workspace.program("ftq", "ftq")?;
    for (file, wrong_step) in RECORDED_RUNS {
        let run = workspace.root.join(file);
        match wrong_step {
            None => accept(tlc, &ftq, &run, file)?,
            Some(step) => reject_at(tlc, &ftq, &run, file, step)?,
        }
    }
    for seed in if is_quick { QUICK_SEEDS } else { LONG_SEEDS } {
        let flags = ["--faults", "all", "--features", "all"];
        let (run, _) = simulate(tlc, &ftq, seed, &flags)?;
        accept(tlc, &ftq, &run, &format!("seed {seed} with all faults"))?;
    }
    for (rule, actions, first, flags) in &RULES[..if is_quick { QUICK_RULES } else { RULES.len() }] {
        reject_without(tlc, &ftq, (rule, flags), actions, *first..first + SEEDS_FOR_RULE)?;
    }
    for model in site::files::list(&workspace.root.join("spec").join("models"))? {
        if !is_quick || model.ends_with(QUICK_MODEL) {
            check_model(tlc, &model, extent)?;
        }
    }
    reject_invented_vote(tlc)
}

/// Checks that a model has no violation, and that it finds its faults.
fn check_model(tlc: &Tlc, model: &Path, extent: Extent) -> Result<()> {
    println!("{}: {}", model.display(), tlc.check_model(model)?);
    let faults = FAULTS.iter().filter_map(|fault| {
        let (_, invariant) = (fault.found_by.iter()).find(|(name, _)| model.with_extension("") == Path::new(name))?;
        Some((fault, invariant))
    });
    for (fault, invariant) in faults.take(if extent == Extent::Quick { 1 } else { usize::MAX }) {
        let name = format!("{} without {}", model.display(), fault.without);
        let found = tlc.find_fault(model, fault, invariant).with_context(|| name.clone())?;
        println!("{name}: {found}");
    }
    Ok(())
}

/// Checks that runs are held against the guarantees. Each single step of this run is allowed.
fn reject_invented_vote(tlc: &Tlc) -> Result<()> {
    std::fs::write(tlc.run_module(), INVENTED_VOTE)?;
    let verdict = tlc.check_run()?;
    ensure!(
        matches!(verdict, Verdict::Violated { step: 5, .. }),
        "a run with an invented vote must violate a guarantee at its election, and is {verdict}"
    );
    println!("a run with an invented vote: {verdict}");
    Ok(())
}

/// Holds saved runs against the specification.
///
/// # Errors
/// A run cannot be exported, or is rejected.
pub fn check_runs(workspace: &Workspace, tlc: &Tlc, runs: &[PathBuf]) -> Result<()> {
    let ftq = workspace.program("ftq", "ftq")?;
    runs.iter().try_for_each(|run| accept(tlc, &ftq, run, &run.to_string_lossy()))
}

fn accept(tlc: &Tlc, ftq: &Path, run: &Path, name: &str) -> Result<()> {
    let verdict = judge(tlc, ftq, run)?;
    ensure!(matches!(verdict, Verdict::Accepted { .. }), "{name}: {verdict}");
    println!("{name}: {verdict}");
    Ok(())
}

fn reject_at(tlc: &Tlc, ftq: &Path, run: &Path, name: &str, (wrong, words): (&str, &str)) -> Result<()> {
    let verdict = judge(tlc, ftq, run)?;
    ensure!(
        matches!(&verdict, Verdict::Rejected { action, event, .. } if action == wrong && event.contains(words)),
        "{name} must fail at the action {wrong} of \"{words}\", and is {verdict}"
    );
    println!("{name}, which breaks a rule on purpose: {verdict}");
    Ok(())
}

/// Finds a run without a rule that the specification rejects. The simulator's own checkers must object to it no later.
fn reject_without(
    tlc: &Tlc,
    ftq: &Path,
    (rule, flags): (&str, &str),
    actions: &[&str],
    seeds: Range<u64>,
) -> Result<()> {
    let flags: Vec<&str> = ["--ablate", rule].into_iter().chain(flags.split_whitespace()).collect();
    for seed in seeds.clone() {
        let (run, objection) = simulate(tlc, ftq, seed, &flags)?;
        let verdict = judge(tlc, ftq, &run)?;
        let name = format!("seed {seed} without `{rule}`");
        ensure!(
            !matches!(verdict, Verdict::Violated { .. }),
            "{name} must fail at a wrong step before any harm, and is {verdict}"
        );
        if let Verdict::Rejected { action, event, .. } = &verdict {
            ensure!(actions.contains(&action.as_str()), "{name} must fail at one of {actions:?}, and is {verdict}");
            let at: f64 = event.split(' ').next().unwrap_or_default().parse()?;
            ensure!(
                objection.is_some_and(|objection| objection <= at),
                "{name} is {verdict}\nThe simulator's checkers must object by then, and say {objection:?}"
            );
            println!("{name}: {verdict}");
            return Ok(());
        }
    }
    bail!("without `{rule}`, the specification accepts all of the seeds {seeds:?}")
}

/// Saves a simulated run. Returns its file, and the instant in seconds of its first wrong step or violation.
fn simulate(tlc: &Tlc, ftq: &Path, seed: u64, flags: &[&str]) -> Result<(PathBuf, Option<f64>)> {
    let file = tlc.folder().join("run.ftq");
    let mut command = Command::new(ftq);
    command.args(["sim", "--json", "--seed", &seed.to_string()]).args(RUN_FLAGS).args(flags);
    let result: Value = serde_json::from_slice(&run_ftq(command.arg("--trace").arg(&file))?)?;
    let (wrong_step, violation) = (&result["wrong_step"]["at"], &result["violations"][0]["at"]);
    Ok((file, wrong_step.as_f64().or(violation.as_f64())))
}

fn judge(tlc: &Tlc, ftq: &Path, run: &Path) -> Result<Verdict> {
    run_ftq(Command::new(ftq).args(["export", "--to", "tla", "--out"]).arg(tlc.run_module()).arg("--").arg(run))?;
    tlc.check_run()
}

/// Runs a command of `ftq`, and returns its output. A violated guarantee is no error here: the specification must find its own.
fn run_ftq(command: &mut Command) -> Result<Vec<u8>> {
    let output = command.output().context("`ftq` cannot be started")?;
    let said = String::from_utf8_lossy(&output.stderr);
    ensure!(matches!(output.status.code(), Some(0 | 1)), "{}", said.trim());
    Ok(output.stdout)
}
