//! Tests how `ftq export --to tla` translates the starts of nodes. `cargo xtask spec` gives the same runs to TLC.

use std::path::Path;

use crate::command::ftq;

/// Returns the module of a run in `tests`.
fn module(file: &str) -> String {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests").join(file);
    let output = ftq(&["export", file.to_str().unwrap(), "--to", "tla"]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Returns the actions with which each start of a node is written.
fn starts(module: &str) -> Vec<String> {
    let steps = module.lines().filter_map(|line| {
        let action = line.split_once("[do |-> \"")?.1.split('"').next()?;
        let instant = line.split_once("\\* ")?.1.split(' ').next()?;
        Some((instant, action))
    });
    let of_start = ["Wipe", "Restart", "Resume", "UseMembers", "Doubt"];
    let steps: Vec<_> = steps.filter(|(_, action)| of_start.contains(action)).collect();
    let groups = steps.chunk_by(|one, next| one.0 == next.0);
    let texts = groups.map(|group| Vec::from_iter(group.iter().map(|step| step.1)).join(" "));
    texts.filter(|text| text.contains("Res")).collect()
}

#[test]
fn a_recorded_boot_forgets_the_memory_of_its_node() {
    for (file, last) in [("recorded/restart.ftq", "Restart"), ("released/7503e0a/branch.ftqr", "Wipe Restart")] {
        assert_eq!(starts(&module(file)).last().unwrap(), last, "{file}");
    }
}

#[test]
fn a_recorded_boot_has_the_members_and_the_losses_of_its_disk() {
    let module = module("recorded/wipe.ftq");
    let starts = starts(&module);
    let expected = ["Restart UseMembers", "Wipe Restart Doubt", "Restart Doubt"];
    assert_eq!(starts[starts.len() - 3..], expected);
    assert!(!module.contains("The steps end before"), "{module}");
    assert!(module.contains("[do |-> \"Rejoin\""), "{module}");
    let last = module.lines().rfind(|line| line.contains("\"Restart\"")).unwrap();
    assert!(last.contains("vote |-> 0,"), "the disk says that it rejoins: {last}");
}
