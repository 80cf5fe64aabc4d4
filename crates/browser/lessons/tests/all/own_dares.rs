//! The dares that are written for any change of Raft.

use lessons::{Attempt, Lesson, Turn, file_of_dare};
use netem::LinkSettings;
use node::protocol::AdminRequest;
use page_protocol::{ChangeOfRaft, DarePosition, DareView, Harm, OwnDare};
use raft_core::{Change, Line, NodeId, Rule, Standing};
use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use trace::edits::{own_text, parse};
use trace::{SimulatedFault, UserAction};

use crate::edited::random_edits;

fn lesson(change: ChangeOfRaft, nodes: u8, is_stuck: bool) -> Lesson {
    let text = file_of_dare(&OwnDare { change, nodes, is_stuck }, &str::to_owned);
    assert!(!text.contains('$'), "{text}");
    Lesson::read(&text, None).expect(&text)
}

fn edited(text: &str) -> ChangeOfRaft {
    ChangeOfRaft::Edits(parse(text).unwrap())
}

fn view(attempt: &Attempt) -> DareView {
    attempt.judge().view.dare.unwrap()
}

/// Returns the turn of a click. "push 2 7" pushes 7 beside Node 2, and "cut 1 2" cuts these nodes from the others.
fn turn(click: &str, nodes: u8) -> Turn {
    let (verb, rest) = click.split_once(' ').unwrap_or((click, ""));
    let ids = Vec::from_iter(rest.split_whitespace().map(|id| NodeId(id.parse().unwrap())));
    let each = |action: fn(NodeId) -> UserAction| ids.iter().copied().map(action).collect();
    let call =
        |text: String| vec![UserAction::Simulate(SimulatedFault::CallInTurn(ids[0], None, text.parse().unwrap()))];
    let links = |cut: bool, which: &dyn Fn(&NodeId, &NodeId) -> bool| {
        let (all, settings) = (|| (1..=nodes).map(NodeId), LinkSettings { cut, ..LinkSettings::default() });
        let pairs = all().flat_map(|from| all().map(move |to| (from, to)));
        let pairs = pairs.filter(|(from, to)| from != to && which(from, to));
        pairs.map(|(from, to)| UserAction::SetLink { from, to, settings }).collect()
    };
    Turn::Move(match verb {
        "wait" => return Turn::Wait,
        "crash" => each(UserAction::Crash),
        "start" => each(UserAction::Start),
        "fire" => each(UserAction::FireTimer),
        "push" => call(format!("push 1 {}", ids[1].0)),
        "size" => call("qsize 1".to_owned()),
        "lead" => each(|id| UserAction::Admin(AdminRequest::TransferLeadership(Some(id)))),
        "remove" => each(|id| UserAction::Admin(AdminRequest::ChangeMembers(Change::of(id, Standing::Outside)))),
        "wipe" => each(UserAction::Wipe),
        "pop" => call("pop 1".to_owned()),
        "cut" => links(true, &|from, to| ids.contains(from) != ids.contains(to)),
        "deafen" => links(true, &|_, to| ids.contains(to)),
        "repair" => links(false, &|_, _| true),
        _ => panic!("{click}"),
    })
}

/// Makes moves, of which the last must win. A reload then shows the same stop.
#[track_caller]
fn win(text: &str, nodes: u8, is_stuck: bool, clicks: &str) -> DareView {
    let switch = Rule::ALL.iter().find(|rule| rule.name() == text);
    let change = switch.map_or_else(|| edited(text), |rule| ChangeOfRaft::Without(*rule));
    let lesson = lesson(change, nodes, is_stuck);
    let new = || Attempt::new(&lesson, lesson.setup.seed).unwrap();
    let (mut attempt, mut restored) = (new(), new());
    for click in clicks.split(", ") {
        assert!(!attempt.is_won() && attempt.take(turn(click, nodes)), "{text}: {click}");
    }
    let task = lesson.steps[0].task.as_ref().unwrap();
    assert!(attempt.moves().iter().all(|(_, action)| task.allows(action)), "{text}");
    assert!(attempt.is_won() && view(&attempt).shows_win(), "{text}: {:?}", view(&attempt));
    assert_eq!(attempt.harm_with_rule(&lesson.setup), None, "{text}");
    restored.restore(attempt.moves());
    assert_eq!(view(&restored), view(&attempt), "{text}");
    view(&attempt)
}

#[test]
fn ordinary_moves_lose_an_item_with_the_usual_mistakes() {
    for (text, nodes, clicks) in [
        ("copies_needed = 1", 3, "cut 1, push 1 7"),
        ("copies_needed = 1", 5, "crash 2 3 4 5, push 1 7, crash 1, start 2 3 4 5, fire 2"),
        ("is_up_to_date = their_term >= our_term", 3, "crash 2, push 1 7, crash 1, start 2, fire 2"),
        ("is_up_to_date = their_term >= our_term", 4, "crash 2, push 1 7, crash 1, start 2, fire 2"),
        ("match_index = our_index", 3, "push 1 7, crash 2, push 1 8, crash 1, crash 3, start 2 3, fire 2"),
        ("may_reply = true", 3, "crash 2, push 1 7, crash 3, crash 1, start 2 3, fire 2"),
    ] {
        let harm = win(text, nodes, false, clicks).harm;
        assert!(matches!(harm, Some(Harm::Lost { .. } | Harm::TwoCommits { .. })), "{text}: {harm:?}");
    }
}

#[test]
fn two_leaders_of_one_term_win_without_any_call() {
    let harm = win("votes_needed = 1", 3, false, "crash 1 2 3, start 2, fire 2, crash 2, start 3, fire 3").harm;
    assert!(matches!(harm, Some(Harm::TwoLeaders { .. })), "{harm:?}");
}

#[test]
fn ordinary_moves_stall_a_majority_even_if_the_edit_prevents_a_first_election() {
    let longer = "is_up_to_date = their_term > our_term || their_term == our_term && their_index > our_index";
    for (text, nodes, clicks) in [
        (longer, 3, "crash 1, push 2 7"),
        ("votes_needed = 9", 5, "crash 1, push 2 7"),
        ("copies_needed = voters", 3, "crash 3, push 1 7"),
        ("copies_needed = voters", 4, "push 1 7, cut 4, push 1 8"),
        ("may_commit = oldest_term == our_term", 3, "push 1 7, crash 1, fire 2, push 2 8"),
    ] {
        let won = win(text, nodes, true, clicks);
        assert_eq!((won.harm, won.position), (None, Some(DarePosition::Stalled)), "{text}");
    }
}

#[test]
fn the_dare_of_a_switch_has_the_moves_that_its_rule_is_about() {
    for (switch, is_stuck, clicks) in [
        ("no_op_on_election", true, "crash 1, fire 2, size 2"),
        ("transfer_has_deadline", true, "cut 3, lead 3, push 1 7"),
        ("catch_up_after_wipe", false, "crash 2, push 1 7, crash 1, wipe 3, start 2 3, fire 2"),
    ] {
        win(switch, 3, is_stuck, clicks);
    }
    let lesson = lesson(ChangeOfRaft::Without(Rule::CommitByBothMajorities), 5, false);
    let mut attempt = Attempt::new(&lesson, lesson.setup.seed).unwrap();
    assert!(attempt.take(turn("remove 5", 5)));
    assert!(lesson.steps[0].task.as_ref().unwrap().allows(&attempt.moves()[0].1));
}

#[test]
fn each_rule_has_a_dare_that_begins_with_a_confirmed_item() {
    for (rule, nodes) in sweep::sample(4, Rule::ALL.iter().zip([0, 3, 4, 5, 200].into_iter().cycle())) {
        let lesson = lesson(ChangeOfRaft::Without(*rule), nodes, nodes % 2 == 0);
        let mut attempt = Attempt::new(&lesson, lesson.setup.seed).unwrap();
        assert_eq!((view(&attempt).rule(), lesson.setup.nodes), (Some(*rule), nodes.clamp(3, 5)));
        assert!(attempt.take(turn("pop 1", 3)) && !attempt.is_won(), "{rule:?}");
    }
}

/// Makes random moves, and returns them if they win.
fn play_at_random(change: ChangeOfRaft, random: &mut ChaCha8Rng) -> Option<Vec<String>> {
    let (nodes, is_stuck) = (random.random_range(3..=5), random.random());
    let (lesson, mut clicks) = (lesson(change.clone(), nodes, is_stuck), Vec::new());
    let mut attempt = Attempt::new(&lesson, lesson.setup.seed).unwrap();
    for item in 1..=16 {
        let verbs = ["wait", "crash", "start", "fire", "push", "push", "pop", "cut", "deafen", "repair"];
        let (verb, id) = (*verbs.choose(random).unwrap(), random.random_range(1..=nodes));
        clicks.push(match verb {
            "push" => format!("push {id} {item}"),
            _ => format!("{verb} {id}"),
        });
        attempt.take(turn(&clicks[item - 1], nodes));
        let view = view(&attempt);
        assert_eq!((&view.change, view.shows_win()), (&change, attempt.is_won()), "{clicks:?}");
    }
    attempt.is_won().then_some(clicks)
}

#[test]
fn no_moves_win_against_raft_itself_or_a_slow_one() {
    for seed in 0..sweep::size(6, 600) {
        let change = match seed % 6 {
            0 => edited("retry_index = refused; entries_to_send = 1"),
            1 => edited("election_timeout = drawn * 8"),
            _ => ChangeOfRaft::Edits(own_text(Line::CopiesNeeded)),
        };
        assert_eq!(play_at_random(change, &mut ChaCha8Rng::seed_from_u64(seed)), None, "seed {seed}");
    }
}

#[test]
fn random_moves_with_random_edits_end_and_each_win_shows_its_reason() {
    let play = |seed: &u64| {
        let random = &mut ChaCha8Rng::seed_from_u64(*seed);
        play_at_random(ChangeOfRaft::Edits(random_edits(random)), random).is_some()
    };
    assert!((0..sweep::size(12, 400)).filter(play).count() > 0);
}
