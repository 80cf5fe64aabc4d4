//! Gives exported histories to a checker of linearizability that is not ours, and compares its verdicts with the simulator's.

use std::collections::{BTreeMap, VecDeque};

use porcupine_rs::{Model, Operation, check_operations};
use raft_core::{Features, Rule};
use regex::Regex;
use sim::check::Guarantee;
use sim::{FaultKinds, Scenario, ScenarioOptions, Settings, run};
use test_kit::runs::sized;
use trace::export::Format;

use crate::exports::export;

/// The queues on one machine, written from the manual. They share no code with `ftqueue`.
#[derive(Clone)]
struct Queues;

#[derive(Clone, Debug)]
struct Call {
    function: String,
    /// The label or the queue.
    of: i64,
    /// The items of a push.
    items: Vec<i64>,
    /// The value and the error of the answer, if there was one.
    answer: Option<(Vec<i64>, Option<String>)>,
}

impl Model for Queues {
    /// The label and the items of each queue, from queue 1 on.
    type State = Vec<(i64, VecDeque<i64>)>;
    type Op = Call;
    type Metadata = ();

    fn init() -> Self::State {
        Vec::new()
    }

    fn step(state: &Self::State, call: &Call) -> (bool, Self::State) {
        let mut state = state.clone();
        let labelled = (1..).zip(&state).find(|(_, (label, _))| *label == call.of).map(|(qid, _)| qid);
        let queue = usize::try_from(call.of - 1).ok().and_then(|at| state.get_mut(at));
        let result = match (call.function.as_str(), queue) {
            ("create_queue", _) if labelled.is_some() => Err("label-taken"),
            ("create_queue", _) => {
                state.push((call.of, VecDeque::new()));
                Ok(vec![state.len() as i64])
            }
            ("get_qid", _) => labelled.map(|qid| vec![qid]).ok_or("no-such-label"),
            (_, None) => Err("no-such-queue"),
            ("push", Some((_, items))) => {
                items.extend(&call.items);
                Ok(call.items.clone())
            }
            ("pop", Some((_, items))) => Ok(Vec::from_iter(items.pop_front())),
            ("top", Some((_, items))) => Ok(Vec::from_iter(items.front().copied())),
            ("qsize", Some((_, items))) => Ok(vec![items.len() as i64]),
            (other, _) => panic!("there is no function {other}"),
        };
        let fits = call.answer.as_ref().is_none_or(|(value, error)| match error {
            Some(error) => result == Err(error),
            None => result.as_ref() == Ok(value),
        });
        (fits, state)
    }
}

/// Reads a history in Jepsen's format. A call without an answer may take effect at any later time.
fn calls_in(history: &str) -> Vec<Operation<Queues>> {
    let pattern = r":type :([a-z]+), :process ([0-9]+), :f :([a-z_]+), :value \[(-?[0-9]+) \[?([-0-9 ]+|nil)\]?\](?:, :error :([a-z-]+))?";
    let pattern = Regex::new(pattern).unwrap();
    let (mut calls, mut open) = (Vec::new(), BTreeMap::new());
    for (time, line) in (0..).zip(history.lines()) {
        let found = pattern.captures(line).unwrap_or_else(|| panic!("not read: {line}"));
        let process: u32 = found[2].parse().unwrap();
        let value: Vec<i64> = found[5].split(' ').filter_map(|number| number.parse().ok()).collect();
        if &found[1] == "invoke" {
            open.insert(process, calls.len());
            let op = Call { function: found[3].to_owned(), of: found[4].parse().unwrap(), items: value, answer: None };
            calls.push(Operation {
                client_id: Some(process),
                call_time: time,
                return_time: i64::MAX,
                op,
                metadata: None,
            });
        } else if &found[1] == "ok" {
            let call: &mut Operation<Queues> = &mut calls[open[&process]];
            call.return_time = time;
            call.op.answer = Some((value, found.get(6).map(|error| error.as_str().to_owned())));
        }
    }
    calls
}

/// Returns a run with a few hundred calls of three clients. More clients would take the other checker too long.
fn scenario(seed: u64, ablate: Option<Rule>) -> Scenario {
    let options = ScenarioOptions {
        // The history of a run with a rollback has answers that were undone.
        faults: Some(FaultKinds::parse("all,-go-back").unwrap()),
        features: Some(Features::NONE),
        ablate,
        ..sized(3, 10, 40)
    };
    Scenario::of(Settings { clients: 3, ..Settings::drawn(seed, options) })
}

/// Returns whether a run is linearizable and its number of calls, after checking that both checkers say the same. Returns `None` if
/// another violation ends the run before its answers are judged.
fn agreed_verdict(seed: u64, ablate: Option<Rule>) -> Option<(bool, usize)> {
    let scenario = scenario(seed, ablate);
    let outcome = run(&scenario, |_| true);
    let ours = match &outcome.violation {
        Some(violation) if violation.guarantee == Guarantee::Linearizable => false,
        _ => outcome.linearizable?,
    };
    let calls = calls_in(&export(&scenario, Format::History));
    let theirs = check_operations(&calls);
    assert_eq!(theirs, ours, "seed {seed}, {ablate:?}: {:?}", outcome.violation);
    Some((ours, calls.len()))
}

#[test]
fn both_checkers_accept_correct_runs() {
    let verdicts: Vec<(bool, usize)> =
        (0..sweep::size(3, 30)).map(|seed| agreed_verdict(seed, None).unwrap()).collect();
    assert!(verdicts.iter().all(|(is_linearizable, _)| *is_linearizable));
    let long = verdicts.iter().filter(|(_, calls)| *calls >= 200);
    assert!(long.count() >= sweep::size(1, 20), "{verdicts:?}");
}

#[test]
fn both_checkers_reject_the_same_runs_without_a_rule() {
    for rule in [Rule::DeduplicateInMachine, Rule::CommitBeforeRead] {
        let verdicts = (0..40).filter_map(|seed| agreed_verdict(seed, Some(rule)));
        let (accepted, rejected): (Vec<_>, Vec<_>) = verdicts.partition(|(is_linearizable, _)| *is_linearizable);
        assert!(!accepted.is_empty() && !rejected.is_empty(), "{rule:?}: {accepted:?}, {rejected:?}");
    }
}
