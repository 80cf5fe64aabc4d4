//! Chooses the groups that are due after a change, for `cargo xtask test --since`.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};
use site::workspace::output;

use crate::group::Group::{
    Browser, Clusters, Containers, Crashes, Endurance, Firefox, Install, Long, Package, Simulation, Spec, Sweeps,
    Tools, WebKit,
};
use crate::group::{self, Group};

const NODE: &[Group] = &[Sweeps, Clusters, Tools, Simulation, Long, Spec, Endurance, Browser, Crashes];
const PAGE: &[Group] = &[Sweeps, Install, Browser, Firefox, WebKit, Crashes];
const SERVERS: &[Group] = &[Sweeps, Clusters, Tools, Long, Endurance, Containers, Package, Install, Browser];
const SITE: &[Group] = &[Containers, Package, Install, Browser, Firefox, WebKit];

/// The deep groups that a change to a file or folder makes due. The longest matching path counts.
///
/// A path that is not listed makes all groups due. That is intended for `Cargo.toml`, `xtask` and `test-kit`.
const PATHS: &[(&str, &[Group])] = &[
    (".ci", &[]),
    (".git-blame-ignore-revs", &[]),
    (".github", &[]),
    ("ARCHITECTURE.md", &[]),
    ("CHANGELOG.md", &[]),
    ("CONTRIBUTING.md", &[]),
    ("README.md", &[Install]),
    ("clippy.toml", &[]),
    ("crates/browser", PAGE),
    // `ftq cluster` records its nodes, too.
    (
        "crates/browser/recorder",
        &[Sweeps, Clusters, Tools, Spec, Endurance, Install, Browser, Firefox, WebKit, Crashes],
    ),
    (
        "crates/cli/commands",
        &[Sweeps, Clusters, Tools, Simulation, Long, Spec, Endurance, Containers, Package, Install, Browser],
    ),
    ("crates/cli/tests", &[Sweeps, Clusters, Tools, Long, Endurance, Containers]),
    ("crates/core", NODE),
    ("crates/features", PAGE),
    // Long tests check the verdicts.
    ("crates/features/rules", &[Sweeps, Long, Install, Browser, Firefox, WebKit, Crashes]),
    ("crates/own-raft", &[Sweeps, Clusters, Tools, Long, Browser]),
    ("crates/own-raft/viewer", PAGE),
    ("crates/raft-core", NODE),
    ("crates/servers", SERVERS),
    ("crates/simulator", NODE),
    ("crates/tools/crash-vfs", &[Sweeps]),
    ("crates/tools/site", SITE),
    ("crates/tools/site-file", SITE),
    ("crates/tools/site-glue", SITE),
    ("crates/tools/site-release", SITE),
    ("deny.toml", &[Package]),
    ("deploy", &[Clusters, Tools, Containers]),
    ("docs", &[]),
    // Deep tests check the numbers, commands, programs and seeds in these parts of the manual.
    ("docs/learn/guide.md", &[Sweeps]),
    ("docs/operate", &[Clusters, Tools]),
    ("docs/reference", &[Sweeps, Tools, Simulation, Spec]),
    ("docs/reference/performance", &[]),
    ("docs/reference/performance.md", &[]),
    ("fuzz", &[Sweeps]),
    ("leptosfmt.toml", &[]),
    ("rustfmt.toml", &[]),
    ("spec", &[Spec]),
    ("tests/src", &[Package, Install, Browser, Firefox, WebKit, Crashes]),
    ("tests/tests", &[Browser, Firefox, WebKit]),
    ("tests/tests/page/endurance.rs", &[Browser, Crashes]),
    ("tests/tests/page/installed.rs", &[Package, Install]),
    ("www", PAGE),
    // A long test holds the answer of each question against the verdict on its edit.
    ("www/texts/en/lessons", &[Sweeps, Long, Install, Browser, Firefox, WebKit, Crashes]),
];

/// Returns the groups that are due since `commit` in the repository at `root`, each with its reason.
///
/// # Errors
/// Git is missing, or does not know the commit.
pub fn due_since(root: &Path, commit: &str) -> Result<BTreeMap<Group, String>> {
    let git = |arguments: &[&str]| output(Command::new("git").args(arguments).current_dir(root));
    // Without renames, a moved file counts in both of its places.
    let changed =
        git(&["diff", "--name-only", "--no-renames", "-z", "--end-of-options", commit, "--"]).with_context(|| {
            format!("the changes since `{commit}` are unknown; name a commit, such as `main` or `HEAD~3`")
        })?;
    let new = git(&["ls-files", "--others", "--exclude-standard", "-z"])?;
    Ok(due((changed + &new).split_terminator('\0')))
}

fn due<'a>(changed: impl IntoIterator<Item = &'a str>) -> BTreeMap<Group, String> {
    let mut due = BTreeMap::from(group::CI.map(|group| (group, "every change must pass it".to_owned())));
    for path in changed {
        let rows = PATHS.iter().filter(|(listed, _)| Path::new(path).starts_with(listed));
        let (groups, reason) = match rows.max_by_key(|(listed, _)| listed.len()) {
            Some((_, groups)) => (*groups, format!("{path} has changed")),
            None => (group::all(), format!("{path} has changed, and can affect every group")),
        };
        for group in groups {
            due.entry(*group).or_insert_with(|| reason.clone());
        }
    }
    due
}

#[cfg(test)]
mod tests {
    use std::fs;

    use site::workspace::Workspace;

    use super::*;

    fn deep(due: BTreeMap<Group, String>) -> Vec<Group> {
        assert!(group::CI.iter().all(|group| due.contains_key(group)));
        due.into_keys().filter(|group| !group::CI.contains(group)).collect()
    }

    #[test]
    fn the_longest_path_counts_and_changes_add_up() {
        assert_eq!(deep(due(["docs/README.md"])), []);
        assert_eq!(deep(due(["spec/Raft.tla", "docs/operate/storage.md"])), [Clusters, Tools, Spec]);
    }

    #[test]
    fn an_unknown_path_makes_all_groups_due() {
        for path in ["Cargo.lock", "crates/new/src/lib.rs", "docs2/a.md", "README.md.old"] {
            assert_eq!(Vec::from_iter(due([path]).into_keys()), group::all(), "{path}");
        }
    }

    #[test]
    fn each_path_of_the_table_exists() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        for (path, _) in PATHS {
            assert!(root.join(path).exists(), "{path}");
        }
    }

    #[test]
    #[ignore = "needs Git: cargo xtask test --only tools"]
    fn moved_and_new_files_count_as_changes() {
        let root = Workspace::find().unwrap().target.join("tmp/since");
        site::files::remove(&root).unwrap();
        for folder in ["spec", "docs", "fuzz"] {
            fs::create_dir_all(root.join(folder)).unwrap();
        }
        let git = |line: &str| output(Command::new("git").args(line.split(' ')).current_dir(&root)).unwrap();
        fs::write(root.join("spec/a"), "text").unwrap();
        git("init");
        git("add .");
        git("-c user.name=a -c user.email=a@ftqueue.invalid commit --no-gpg-sign --message a");
        assert_eq!(deep(due_since(&root, "HEAD").unwrap()), []);
        git("mv spec/a docs");
        fs::write(root.join("fuzz/größer als"), "").unwrap();
        assert_eq!(deep(due_since(&root, "HEAD").unwrap()), [Sweeps, Spec]);
        for wrong in ["unknown", "docs", "--stat"] {
            assert!(due_since(&root, wrong).is_err(), "{wrong}");
        }
    }
}
