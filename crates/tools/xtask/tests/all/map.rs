//! Holds the picture in `ARCHITECTURE.md` against the manifests of the crates.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::Value;
use site::workspace::Workspace;

/// The crates that each crate uses outside of its tests.
type Uses<'a> = BTreeMap<&'a str, Vec<&'a str>>;

fn uses_indirectly(uses: &Uses<'_>, user: &str, used: &str) -> bool {
    let leads_there = |next: &&str| uses[next].contains(&used) || uses_indirectly(uses, next, used);
    uses[user].iter().any(leads_there)
}

fn name(package: &Value) -> &str {
    package["name"].as_str().unwrap()
}

#[test]
fn the_map_has_exactly_the_arrows_that_no_others_imply() {
    let workspace = Workspace::find().unwrap();
    let output = workspace.cargo(&["metadata", "--format-version=1", "--no-deps"]).output();
    let metadata: Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
    let is_in =
        |path: &Value, folder| path.as_str().is_some_and(|it| Path::new(it).starts_with(workspace.root.join(folder)));
    let is_drawn = |path: &Value| is_in(path, "crates") && !is_in(path, "crates/tools");
    let packages = metadata["packages"].as_array().unwrap().iter();
    let uses = Uses::from_iter(packages.filter(|it| is_drawn(&it["manifest_path"])).map(|package| {
        let all = package["dependencies"].as_array().unwrap().iter();
        let own = all.filter(|it| it["kind"].is_null() && is_drawn(&it["path"]));
        (name(package), own.map(name).collect())
    }));
    let all = uses.iter().flat_map(|(user, used)| used.iter().map(|used| (*user, *used)));
    let arrows = BTreeSet::from_iter(all.filter(|(user, used)| !uses_indirectly(&uses, user, used)));

    // Graphviz gives each arrow a title.
    let picture = std::fs::read_to_string(workspace.root.join("docs/map.svg")).unwrap();
    let picture = picture.replace("&#45;", "-");
    let titles = picture.lines().filter_map(|line| line.strip_circumfix("<title>", "</title>"));
    let drawn = BTreeSet::from_iter(titles.filter_map(|title| title.split_once("-&gt;")));
    let (missing, wrong) = (&arrows - &drawn, &drawn - &arrows);
    assert!(arrows == drawn, "in docs/map.dot, draw {missing:?}, and delete {wrong:?}");
}

#[test]
fn the_table_of_sizes_is_right_to_within_a_tenth() {
    let root = Workspace::find().unwrap().root;
    let lines_in = |folder: &str| -> f64 {
        let files = site::files::list(&root.join(folder)).unwrap().into_iter();
        let sources = files.filter(|path| path.extension() == Some("rs".as_ref()));
        let texts = sources.map(|path| std::fs::read_to_string(root.join(folder).join(path)).unwrap());
        texts.map(|text| text.lines().count() as f64).sum()
    };
    let text = std::fs::read_to_string(root.join("ARCHITECTURE.md")).unwrap();
    let rows = text.lines().skip_while(|line| *line != "| folder | lines |").skip(2);
    let mut all = Vec::new();
    for (folder, said) in rows.map_while(|row| row.strip_prefix("| `")?.split_once("` | ")) {
        let (said, lines): (f64, _) = (said.replace([',', ' ', '|'], "").parse().unwrap(), lines_in(folder));
        assert!((said / lines - 1.0).abs() < 0.1, "{folder} has {lines} lines");
        all.push(lines);
    }
    let parts = all.iter().sum::<f64>() / all[0];
    assert!((parts / 17.0 - 1.0).abs() < 0.1, "Raft is one of {parts:.0} parts");
}
