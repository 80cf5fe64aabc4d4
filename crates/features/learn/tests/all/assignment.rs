//! Holds the answers of `docs/learn/assignment.md` against the nodes, and takes each input from its task.

use edits::Verdict;
use lessons::{Lesson, check};
use page_protocol::Fate;

const TEXT: &str = include_str!("../../../../../docs/learn/assignment.md");
const DARE: &str = include_str!("../../../../../www/texts/en/lessons/413-half-is-enough.txt");

fn task(number: u32) -> &'static str {
    let (_, rest) = TEXT.split_once(&format!("\n{number}. **")).unwrap();
    rest.split(&format!("\n{}. **", number + 1)).next().unwrap()
}

/// Returns what a task sets in code.
fn typed(number: u32) -> Vec<&'static str> {
    task(number).split('`').skip(1).step_by(2).collect()
}

fn answer(number: u32) -> &'static str {
    let (_, rest) = TEXT.split_once(&format!("\n| {number} | ")).unwrap();
    rest.split(" |").next().unwrap()
}

fn holds(script: &str) -> bool {
    check(&Lesson::read(script, None).unwrap(), 1).is_ok()
}

#[test]
fn the_tasks_take_45_minutes() {
    let minutes = |number| task(number).split(['(', ')']).nth(1).unwrap().trim_end_matches(" minutes").parse::<u32>();
    assert_eq!((1..=5).map(minutes).sum::<Result<u32, _>>(), Ok(45));
}

#[test]
fn so_many_nodes_can_be_down() {
    let confirms = |down: &usize| {
        let crashes = "do: crash a follower\n".repeat(*down);
        holds(&format!(
            "title: T\nstep: S\ndo: start all\nwait: the cluster agrees\ndo: create_queue 7 beside the leader\nwait: the cluster agrees\n\
             {crashes}do: push 1 42 beside the leader\nwait: push 1 42 is answered\n"
        ))
    };
    assert_eq!((1..5).take_while(confirms).count().to_string(), answer(1));
}

#[test]
fn these_nodes_can_be_elected_and_these_entries_are_safe() {
    let report = given_logs::report(&given_logs::parse(typed(2)[0]).unwrap());
    assert_eq!(report.can_occur, Some(true));
    let winners = (1..).zip(&report.candidates).filter(|(_, it)| it.can_win);
    assert_eq!(winners.map(|(id, _)| format!("S{id}")).collect::<Vec<_>>().join(", "), answer(2));
    let safe = report.fates[0].iter().filter(|fate| **fate == Fate::Safe);
    assert_eq!(safe.count().to_string(), answer(3));
}

#[test]
fn the_edits_get_these_verdicts() {
    let verdicts = typed(4).into_iter().map(|text| match edits::judge(&edits::parse(text).unwrap(), |_| true) {
        Some(Verdict::Unsafe(_)) => "Unsafe",
        Some(Verdict::Stuck(..)) => "Stuck",
        _ => "Nothing found",
    });
    assert_eq!(verdicts.collect::<Vec<_>>().join(", "), answer(4));
}

#[test]
fn these_moves_win_the_dare() {
    let dare = Lesson::read(DARE, None).unwrap();
    assert!(task(5).contains(&format!("*{}*", dare.about.title)));
    // This plays the solution, and fails unless it harms the client.
    check(&dare, dare.setup.seed).unwrap();
    let moves = DARE.lines().filter_map(|line| line.strip_prefix("  do: ")?.split(' ').next());
    assert_eq!(moves.collect::<Vec<_>>().join(", "), answer(5).to_lowercase());
}
