//! The groups of checks: which of them each command runs, and which it leaves out.

use anyhow::{Result, bail};
use clap::ValueEnum;
use site::workspace::Workspace;

use crate::engines::Engine;
use crate::{endurance, image, spec, static_program};

/// A group of checks, which `cargo xtask test --only` can select. A group is *deep* if it is not in [`CI`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Group {
    /// `cargo test`: all that needs only Rust, with a few seeds for each sweep
    Native,
    /// Formatting, actionlint, rustdoc, and clippy for native code and for the page
    Lint,
    /// `wasm-pack test`: the node in a Worker of a real browser
    Wasm,
    /// The main ways through the page, in Chromium, on the site that is inside `ftq`
    Journeys,
    /// The tests of `cargo test` with all seeds, and the slow tests that have only one size
    Sweeps,
    /// The other tests with clusters of real processes
    Clusters,
    /// The native tests that need Python, Go, etcd, another program or root
    Tools,
    /// Simulated clusters: fixed seeds, new seeds, and runs with one rule of Raft off
    Simulation,
    /// Searches and simulations that take minutes each
    Long,
    /// The TLA+ specification: one of its models, and runs against it; needs Java
    Spec,
    /// A minute of server processes under load and faults; needs root
    Endurance,
    /// The container image and the compose file; needs Docker
    Containers,
    /// The archive of `cargo xtask package`, unpacked into an empty folder; lintian for the Debian package
    Package,
    /// The README's commands `cargo xtask serve` and `cargo install`, and their pages
    Install,
    /// The size of the optimized site, and all tests of the page in Chromium
    Browser,
    /// The parts of the page that can behave differently in Firefox
    Firefox,
    /// One complete visit to the page in WebKitGTK
    #[value(name = "webkit")]
    WebKit,
    /// A thousand crashes of Workers under load, in Chromium
    Crashes,
}

/// The groups of `cargo xtask test`. The lints are not among them, because each version of Rust has other ones.
pub const DEFAULT: [Group; 3] = [Group::Native, Group::Wasm, Group::Journeys];
/// The groups that every change must pass.
pub const CI: [Group; 4] = [Group::Native, Group::Lint, Group::Wasm, Group::Journeys];

/// Returns all groups.
pub fn all() -> &'static [Group] {
    Group::value_variants()
}

/// Returns those of `groups` that this machine can run. Prints what each other one needs.
pub fn possible(workspace: &Workspace, groups: &[Group]) -> Vec<Group> {
    let is_possible = |group: &Group| {
        let remedy = group.to_prepare(workspace);
        if let Some(remedy) = &remedy {
            println!("skipping the group {}; to run it, {remedy}", group.name());
        }
        remedy.is_none()
    };
    groups.iter().copied().filter(is_possible).collect()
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
        "=== left out\n{}`cargo xtask test --since main` runs the groups that your changes affect; `--only GROUP` runs one, and `--all` runs all",
        lines.concat()
    )
}

impl Group {
    /// Returns the browser that the group needs.
    pub(crate) fn engine(self) -> Option<Engine> {
        match self {
            Group::Package | Group::Install | Group::Wasm | Group::Journeys | Group::Browser | Group::Crashes => {
                Some(Engine::Chromium)
            }
            Group::Firefox => Some(Engine::Firefox),
            Group::WebKit => Some(Engine::WebKit),
            _ => None,
        }
    }

    /// Returns what a person must do before `--all` runs this group. With `--only`, such a group fails instead.
    fn to_prepare(self, workspace: &Workspace) -> Option<String> {
        match self {
            Group::Containers => image::to_install(),
            Group::Package => static_program::to_install(),
            Group::Endurance => endurance::to_prepare(workspace).map(String::from),
            Group::Spec => spec::to_prepare(workspace),
            Group::Firefox | Group::WebKit => self.engine()?.to_install(),
            _ => None,
        }
    }

    /// Returns the name that `--only` takes.
    pub fn name(self) -> String {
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
            "lint sweeps clusters tools simulation long spec endurance containers package install browser firefox webkit crashes"
        );
    }

    #[test]
    fn the_journeys_are_not_left_out_where_all_tests_of_the_page_run() {
        assert!(named_in(&left_out(&[Group::Native])).contains(&"journeys"));
        assert!(!named_in(&left_out(&[Group::Browser])).contains(&"journeys"));
    }
}
