//! The groups of checks: which of them each command runs, and which it leaves out.

use anyhow::{Result, bail};
use clap::ValueEnum;
use site::workspace::Workspace;

use crate::engines::Engine;
use crate::{endurance, image, spec};

/// A group of checks, which `cargo xtask test --only` can select.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Group {
    /// Formatting, actionlint, clippy, rustdoc; clippy also checks what other groups compile
    Lint,
    /// Unit tests, integration tests and doc tests that need only Rust
    Native,
    /// The native tests that need Python, Go, etcd or root; with it, `native` also uses Python
    Tools,
    /// Simulated clusters: fixed seeds, new seeds, and runs with one rule of Raft off
    Simulation,
    /// The TLA+ specification: one of its models, and runs against it; needs Java
    Spec,
    /// A minute of server processes under load and faults; needs root
    Endurance,
    /// The container image and the compose file; needs Docker
    Containers,
    /// The archive of `cargo xtask package`, unpacked into an empty folder; lintian for the Debian package
    Package,
    /// The README's `cargo install` command, into an empty folder
    Install,
    /// The node in a Worker of a real browser
    Wasm,
    /// The main ways through the page, in Chromium, on the site of `cargo xtask serve`
    Journeys,
    /// The size of the optimized site, and all tests of the page in Chromium
    Browser,
    /// The parts of the page that can behave differently in Firefox
    Firefox,
    /// One complete visit to the page in WebKitGTK
    #[value(name = "webkit")]
    WebKit,
}

/// The groups of `cargo xtask test`. They need only Rust and Chromium.
pub const DEFAULT: [Group; 4] = [Group::Native, Group::Simulation, Group::Wasm, Group::Journeys];

/// Returns the groups of `cargo xtask test --all` that this machine can run. Prints what each other one needs.
pub fn all(workspace: &Workspace) -> Vec<Group> {
    let is_possible = |group: &Group| {
        let remedy = group.to_prepare(workspace);
        if let Some(remedy) = &remedy {
            println!("skipping the group {}; to run it, {remedy}", group.name());
        }
        remedy.is_none()
    };
    let groups = Group::value_variants().iter().copied();
    // `Browser` contains the journeys. `Install` compiles everything once more.
    groups
        .filter(|group| ![Group::Journeys, Group::Install].contains(group))
        .filter(is_possible)
        .collect()
}

/// Checks that Chromium is there or can be installed, if a group needs it. Its stage would notice that only after all compiling.
///
/// # Errors
/// It is missing. The message says how to get it, and how to run the other groups.
pub fn ensure_chromium(groups: &[Group]) -> Result<()> {
    let (with, without): (Vec<Group>, Vec<Group>) =
        (groups.iter()).partition(|group| group.engine() == Some(Engine::Chromium));
    let Some(remedy) = Engine::Chromium.to_install().filter(|_| !with.is_empty()) else {
        return Ok(());
    };
    if without.is_empty() {
        bail!("Chromium or chromedriver is missing; {remedy}");
    }
    let flags: Vec<String> = without.iter().map(|group| format!("--only {}", group.name())).collect();
    bail!(
        "Chromium or chromedriver is missing; {remedy}\nthese groups run without them: cargo xtask test {}",
        flags.join(" ")
    )
}

/// Returns a list of the groups that are not among `ran`, and the commands that run them.
pub fn left_out(ran: &[Group]) -> String {
    let has_run = |group: &Group| ran.contains(group) || (*group == Group::Journeys && ran.contains(&Group::Browser));
    let lines: Vec<String> = (Group::value_variants().iter())
        .filter(|group| !has_run(group))
        .map(|group| format!("  {:<10}  {}\n", group.name(), group.description()))
        .collect();
    if lines.is_empty() {
        return "no group was left out".to_owned();
    }
    format!(
        "=== left out\n{}`cargo xtask test --only GROUP` runs one group, and `cargo xtask test --all` runs all except install",
        lines.concat()
    )
}

impl Group {
    /// Returns the browser that the group needs.
    pub(crate) fn engine(self) -> Option<Engine> {
        match self {
            Group::Package | Group::Install | Group::Wasm | Group::Journeys | Group::Browser => Some(Engine::Chromium),
            Group::Firefox => Some(Engine::Firefox),
            Group::WebKit => Some(Engine::WebKit),
            _ => None,
        }
    }

    /// Returns what a person must do before `--all` runs this group. With `--only`, such a group fails instead.
    fn to_prepare(self, workspace: &Workspace) -> Option<String> {
        match self {
            Group::Containers => image::to_install(),
            Group::Endurance => endurance::to_prepare(workspace).map(String::from),
            Group::Spec => spec::to_prepare(workspace),
            Group::Firefox | Group::WebKit => self.engine()?.to_install(),
            _ => None,
        }
    }

    fn name(self) -> String {
        let value = self.to_possible_value().expect("no group is hidden");
        value.get_name().to_owned()
    }

    fn description(self) -> String {
        let value = self.to_possible_value().expect("no group is hidden");
        value.get_help().map(ToString::to_string).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named_in(text: &str) -> Vec<&str> {
        let lines = text.lines().filter(|line| line.starts_with("  "));
        lines.filter_map(|line| line.split_whitespace().next()).collect()
    }

    #[test]
    fn the_default_names_every_group_that_it_leaves_out() {
        assert_eq!(
            named_in(&left_out(&DEFAULT)).join(" "),
            "lint tools spec endurance containers package install browser firefox webkit"
        );
    }

    #[test]
    fn the_journeys_are_not_left_out_where_all_tests_of_the_page_run() {
        assert!(named_in(&left_out(&[Group::Native])).contains(&"journeys"));
        assert!(!named_in(&left_out(&[Group::Browser])).contains(&"journeys"));
    }
}
