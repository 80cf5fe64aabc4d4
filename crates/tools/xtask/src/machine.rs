//! Finds out which groups of tests this machine can run.

use site::workspace::Workspace;

use crate::checks::Group;
use crate::{endurance, image, spec};

/// The groups that `cargo xtask test` runs without `--only`.
const DEFAULT_GROUPS: &[Group] = &[
    Group::Native,
    Group::Simulation,
    Group::Spec,
    Group::Endurance,
    Group::Containers,
    Group::Package,
    Group::Wasm,
    Group::Browser,
    Group::Firefox,
    Group::WebKit,
];
/// The groups that are skipped if their browser is missing and cannot be installed. With `--only`, they fail instead.
const SKIPPED_WITHOUT_BROWSER: &[Group] = &[Group::Firefox, Group::WebKit];

/// Returns the default groups that this machine can run. Prints a line for each other group, with what to
/// install.
pub fn possible_groups() -> Vec<Group> {
    let is_possible = |group: &Group| {
        if *group == Group::Containers
            && let Some(remedy) = image::to_install()
        {
            println!("skipping the tests of containers; to run them, {remedy}");
            return false;
        }
        if *group == Group::Endurance
            && let Ok(workspace) = Workspace::find()
            && let Some(remedy) = endurance::to_prepare(&workspace)
        {
            println!("skipping the endurance test of servers; to run it, {remedy}");
            return false;
        }
        if *group == Group::Spec
            && let Ok(workspace) = Workspace::find()
            && let Some(remedy) = spec::to_prepare(&workspace)
        {
            println!("skipping the checks of the specification; to run them, {remedy}");
            return false;
        }
        let engine = group.engine().filter(|_| SKIPPED_WITHOUT_BROWSER.contains(group));
        let missing = engine.and_then(|engine| Some((engine, engine.to_install()?)));
        if let Some((engine, remedy)) = &missing {
            println!(
                "skipping the tests of the page in {}; to run them, {remedy}",
                engine.name()
            );
        }
        missing.is_none()
    };
    DEFAULT_GROUPS.iter().copied().filter(is_possible).collect()
}
