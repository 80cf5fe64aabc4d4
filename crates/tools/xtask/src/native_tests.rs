//! Runs the native tests: the quick ones with `cargo test`, and the deep ones with nextest. Both use the same build, but the
//! group `sweeps` optimizes more crates.
//!
//! Nextest runs the tests of all programs side by side, prints their times, and ends a test that hangs.

use std::collections::BTreeMap;
use std::env;
use std::process::Command;

use anyhow::{Result, ensure};
use site::workspace::{Workspace, run};

use crate::group::Group;
use crate::{needs, test_list, tools};

/// Cargo's settings for the group `sweeps`.
const SWEEPS_CONFIG: &str = ".config/sweeps.toml";

/// Runs `cargo test`.
pub(crate) fn quick(workspace: &Workspace) -> Result<()> {
    run(&mut workspace.cargo(&["test", "--no-fail-fast"]), "`cargo test`")
}

/// Runs the tests of `cargo test` with all seeds.
pub(crate) fn sweeps(workspace: &Workspace) -> Result<()> {
    let mut nextest = nextest(workspace, Group::Sweeps)?;
    // Proptest ignores a value that is no number. So a test draws a new seed, unless its own code fixes one.
    run(nextest.env("PROPTEST_RNG_SEED", "random"), "nextest")
}

/// Runs the ignored tests whose reason names this group, with these variables in the environment.
pub(crate) fn ignored(workspace: &Workspace, group: Group, variables: &[(&str, &str)]) -> Result<()> {
    let names = Vec::from_iter(by_reason(workspace, group)?.into_values().flatten());
    let mut nextest = only_ignored(workspace, group, &names)?;
    run(nextest.envs(variables.iter().copied()), "nextest")
}

/// Runs the group `tools`, and names each test that this machine cannot run. In CI, such a test fails the group.
pub(crate) fn with_tools(workspace: &Workspace) -> Result<()> {
    let (mut names, mut left_out) = (Vec::new(), String::new());
    for (reason, tests) in by_reason(workspace, Group::Tools)? {
        match needs::provide(workspace, &reason) {
            Ok(()) => names.extend(tests),
            Err(error) => left_out += &format!("not run ({reason}; {error:#}):\n  {}\n", tests.join("\n  ")),
        }
    }
    let mut nextest = only_ignored(workspace, Group::Tools, &names)?;
    nextest.env("FTQUEUE_PYTHON", tools::python_packages(workspace));
    let outcome = run(&mut nextest, "nextest");
    print!("{left_out}");
    outcome?;
    ensure!(left_out.is_empty() || env::var_os("CI").is_none(), "CI must run all tests, but lacks a tool");
    Ok(())
}

/// Returns the names of a group's ignored tests, by the first part of their reasons.
fn by_reason(workspace: &Workspace, group: Group) -> Result<BTreeMap<String, Vec<String>>> {
    let mut names: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for test in test_list::all(&workspace.root)? {
        if let Some((reason, _)) = test.deep_group().filter(|(_, named)| *named == group) {
            names.entry(reason.to_owned()).or_default().push(test.name);
        }
    }
    Ok(names)
}

fn only_ignored(workspace: &Workspace, group: Group, names: &[String]) -> Result<Command> {
    let mut nextest = nextest(workspace, group)?;
    nextest.args(["--run-ignored", "only", "--filterset"]);
    nextest.arg(format!("test(/(^|::)({})$/)", names.join("|")));
    Ok(nextest)
}

fn nextest(workspace: &Workspace, group: Group) -> Result<Command> {
    let mut nextest = workspace.cargo(&["nextest", "run"]);
    nextest.env("PATH", tools::path_with(&tools::ensure_nextest(workspace)?)?);
    nextest.env(sweep::VARIABLE, "1");
    nextest.args(match group {
        Group::Sweeps => &["--config", SWEEPS_CONFIG][..],
        Group::Clusters | Group::Tools => &["--profile", "waiting"],
        _ => &[],
    });
    Ok(nextest)
}
