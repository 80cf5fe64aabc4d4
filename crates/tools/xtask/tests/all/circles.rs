//! Finds modules that depend on each other in a circle, and imports that go up the layers of a crate.

use std::collections::{BTreeSet, VecDeque};

use crate::modules::{Dependency, Modules, Path};

/// A dependency between two siblings, which are modules with the same parent.
///
/// A module and its submodules may use each other. For all other modules, they count as one: if `a::b::c` uses an item
/// of `a::d::e`, that is a step from `a::b` to `a::d`.
struct Step {
    from: Path,
    to: Path,
    text: String,
}

impl Step {
    /// Returns the step between the siblings that contain the two modules. Returns `None` if the modules are the same,
    /// or if one contains the other.
    fn of(dependency: Dependency) -> Option<Step> {
        let (from, to) = (&dependency.from, &dependency.to);
        let shared = from.iter().zip(to).take_while(|(from, to)| from == to).count();
        let (from, to) = (from.get(..=shared)?.to_vec(), to.get(..=shared)?.to_vec());
        Some(Step { from, to, text: dependency.text })
    }
}

/// Returns the shortest circle through each module that is in one, as text with a line for each step. No circle appears
/// twice.
pub(crate) fn circles(modules: &Modules) -> Vec<String> {
    let steps: Vec<Step> = modules.dependencies().into_iter().filter_map(Step::of).collect();
    let starts: BTreeSet<&Path> = steps.iter().map(|step| &step.from).collect();
    let mut known = BTreeSet::new();
    let mut circles = Vec::new();
    for circle in starts.into_iter().filter_map(|start| shortest_circle(start, &steps)) {
        if known.insert(circle.iter().map(|step| &step.from).collect::<BTreeSet<_>>()) {
            let lines: Vec<&str> = circle.iter().map(|step| step.text.as_str()).collect();
            circles.push(lines.join("\n"));
        }
    }
    circles
}

/// Returns the shortest way from a module back to itself, or `None` if there is none.
fn shortest_circle<'a>(start: &Path, steps: &'a [Step]) -> Option<Vec<&'a Step>> {
    let mut reached = BTreeSet::new();
    let mut ways = VecDeque::from([(start, Vec::new())]);
    while let Some((module, way)) = ways.pop_front() {
        for step in steps.iter().filter(|step| step.from == *module) {
            let way = [&way[..], &[step]].concat();
            if step.to == *start {
                return Some(way);
            }
            if reached.insert(&step.to) {
                ways.push_back((&step.to, way));
            }
        }
    }
    None
}

#[test]
fn files_that_import_each_other_are_a_circle() {
    let modules = Modules::read([
        ("lib.rs", "mod a;\nmod b;\nmod c;\nmod d;"),
        ("a.rs", "use crate::{\n    b::{B as Bee, *},\n    d,\n};\npub struct A;"),
        ("b.rs", "//! Stands on `crate::d`.\nfn f() {\n    println!(\"{}\", super::c::f::<u8>());\n}"),
        ("c.rs", "pub fn f(_: crate::a::A) {}"),
        ("d.rs", "pub use node::a::A;"),
    ]);
    let circle = ["a.rs:2: crate::b::B is in b.rs", "b.rs:3: super::c::f is in c.rs", "c.rs:1: crate::a::A is in a.rs"];
    assert_eq!(circles(&modules), [circle.join("\n")]);
}

#[test]
fn a_module_and_its_submodules_count_as_one() {
    let world = ("world.rs", "mod clock;\nmod disk;\nuse clock::Clock;\npub struct World(crate::world::disk::Disk);");
    let clock = ("world/clock.rs", "use super::World;\nuse super::disk::Disk;\npub struct Clock;");
    let disk = ("world/disk.rs", "use super::World;\npub struct Disk;");
    assert!(circles(&Modules::read([world, clock, disk])).is_empty());

    let sibling = ("world/disk.rs", "use super::Clock;\npub struct Disk;");
    let circle =
        "world/clock.rs:2: super::disk::Disk is in world/disk.rs\nworld/disk.rs:1: super::Clock is in world/clock.rs";
    assert_eq!(circles(&Modules::read([world, clock, sibling])), [circle]);

    let neighbour = ("plan.rs", "use crate::world::disk::Disk;\npub struct Plan;");
    let user = ("world/disk.rs", "use crate::plan::Plan;\npub struct Disk;");
    let circle =
        "plan.rs:1: crate::world::disk::Disk is in world/disk.rs\nworld/disk.rs:1: crate::plan::Plan is in plan.rs";
    assert_eq!(circles(&Modules::read([world, clock, user, neighbour])), [circle]);
}

#[test]
fn an_item_that_the_root_exports_belongs_to_the_file_that_defines_it() {
    let modules = Modules::read([
        ("lib.rs", "mod entry;\nmod ids;\npub use entry::Entry;\npub use ids::*;"),
        ("entry.rs", "use crate::Term;\npub struct Entry(Term);"),
        ("ids.rs", "macro_rules! id { () => { pub struct Term; } }\nid!();\nimpl Term { fn of(_: &crate::Entry) {} }"),
    ]);
    let circle = "entry.rs:1: crate::Term is in ids.rs\nids.rs:3: crate::Entry is in entry.rs";
    assert_eq!(circles(&modules), [circle]);
}

#[test]
fn code_that_is_only_compiled_for_tests_does_not_count() {
    let for_tests =
        "#[cfg(test)]\nuse crate::b::{B, C};\n#[cfg(test)]\nmod tests {\n    use crate::b::B;\n}\npub struct A;\n";
    let modules = Modules::read([("a.rs", for_tests), ("b.rs", "use crate::a::A;\npub struct B;")]);
    assert!(circles(&modules).is_empty());
    assert_eq!(crate::modules::Code::new(for_tests).lines, 1);
}
