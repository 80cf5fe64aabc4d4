//! Lessons with lines `edit:`.

use lessons::{Lesson, Simulation, Stage, play};
use raft_core::{Edits, Line, ValueKind};
use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use trace::edits::parse;

use crate::files::checked;

/// Returns edits of one or two lines.
pub(crate) fn random_edits(random: &mut ChaCha8Rng) -> Edits {
    let mut edit = || {
        let line = *Line::ALL.choose(random).unwrap();
        let numbers = line.arguments().iter().filter(|(_, kind)| *kind == ValueKind::Number);
        let numbers = Vec::from_iter(numbers.map(|(name, _)| *name).chain(["0", "1", "2", "4000000000"]));
        let [left, right] = [(); 2].map(|()| numbers.choose(random).unwrap());
        let body = match line.result() {
            ValueKind::Number => format!("{left} {} {right}", ["+", "-", "*", "/"].choose(random).unwrap()),
            ValueKind::Bool => format!("{left} {} {right}", ["<", ">=", "==", "!="].choose(random).unwrap()),
        };
        parse(&format!("{} = {body}", line.name())).unwrap().all()[0].clone()
    };
    let (all, count) = ([edit(), edit()], [1, 1, 2].choose(random).unwrap());
    all[..*count].to_vec().into()
}

const ALONE: &str = "do: cut off the leader\ndo: create_queue 7 beside the leader\nwait: a write is answered\n";

#[test]
fn edits_count_from_their_place_and_survive_a_restart() {
    let start = "step: S\ndo: start all\nwait: the cluster agrees\n";
    let restart = "do: crash all\ndo: start all\nwait: the cluster agrees\n";
    let (edit, head) = ("edit: copies_needed = 1\n", "title: T\nnodes: 3\n");
    assert!(checked(&[head, start, ALONE].concat()).is_err());
    for parts in [
        [head, edit, start, "", ALONE],
        [head, start, edit, "", ALONE],
        [head, start, edit, restart, ALONE],
        [head, start, &restart.replace("do: start", &format!("{edit}do: start")), "", ALONE],
    ] {
        checked(&parts.concat()).unwrap();
        assert!(Lesson::read(&parts.concat(), None).unwrap().about.is_edited);
    }
    let later = checked(&[head, start, "step: T\n", edit, "edit: votes_needed =\n  voters\n"].concat()).unwrap();
    let edits = Vec::from_iter(later.steps.into_iter().map(|step| step.edits));
    assert_eq!(edits, [Edits::default(), parse("copies_needed = 1; votes_needed = voters").unwrap()]);
}

#[test]
fn each_line_with_its_own_text_gives_the_run_of_raft() {
    let script = "step: S\ndo: start all\nwait: the cluster agrees\nEDIT\ndo: create_queue 7\ndo: crash the leader\nwait: the cluster agrees";
    let end = |edit: &str| {
        let lesson = Lesson::read(&format!("title: T\n{}", script.replace("EDIT", edit)), None).unwrap();
        let mut stage = Simulation::new(&lesson.setup);
        play(&lesson, &mut stage).unwrap();
        let statuses = stage.moment().members.into_iter().map(|one| one.node.unwrap().status());
        (stage.now(), Vec::from_iter(statuses))
    };
    let of_raft = end("");
    for line in Line::ALL {
        assert_eq!(end(&format!("edit: {} = {}", line.name(), line.body())), of_raft, "{}", line.name());
    }
}

#[test]
fn a_mistake_names_its_line() {
    let task = "task: T\ngoal: G\nif: a node leads";
    for (lines, line, why) in [
        ("edit: copies_neded = 1\nstep: S", 2, "copies_needed"),
        ("step: S\nedit: copies_needed = 1\nedit: votes_needed = true", 4, "the edit is refused"),
        ("step: S\nedit: copies_needed = 1\nedit: copies_needed = 2", 4, "the edit is refused"),
        ("step: S\nedit: copies_needed = 1\nedit: + 1", 4, "the edit is refused"),
        ("step: S\nedit:", 3, "the edit is refused"),
        ("edit: copies_needed = 1\nstep: S\nedit: votes_needed = 1", 4, "must follow each other"),
        (&format!("edit: copies_needed = 1\nstep: S\n{task}"), 4, "never runs on the live cluster"),
        (&format!("step: S\n{task}\nstep: S\nedit: copies_needed = 1"), 3, "never runs on the live cluster"),
        (&format!("step: S\n{task}\nsolution: S\nedit: copies_needed = 1"), 7, "cannot stand here"),
    ] {
        let error = Lesson::read(&format!("title: T\n{lines}"), None).unwrap_err();
        assert!(error.line == line && error.why.contains(why), "{lines}: {error}");
    }
}

#[test]
fn an_indented_text_of_an_older_file_may_begin_with_the_word() {
    let played = checked("title: T\nstep: S\nsay: One more\n  edit: done").unwrap();
    assert_eq!(played.steps[0].captions, ["One more edit: done"]);
}
