//! Compares sentences with a run whose state is known.

use crate::files::checked;

/// Node 1 still leads term 1, alone with a push. Node 2 leads term 2 with Nodes 3 and 4. Node 5 is down.
const TWO_LEADERS: &str = "title: T
step: S
do: set timeouts from 8000 to 9000 ms
do: start all
do: fire the timer of node 1
wait: the cluster agrees
do: create_queue 7
wait: the cluster agrees
do: push 1 41
wait: the cluster agrees
mark: here
do: crash node 5
do: cut off node 1
do: push 1 42
wait: push 1 42 is on one disk
do: give up
do: fire the timer of node 2
wait: three nodes have committed the first entry of term 2
";

fn caption(lines: &str) -> String {
    checked(&[TWO_LEADERS, lines].concat()).unwrap().steps[0].captions.concat()
}

#[test]
fn phrases_name_the_right_nodes_and_numbers() {
    for (phrase, value) in [
        ("the leader", "2"),
        ("the leaders", "1, 2"),
        ("a follower", "3"),
        ("all except the leader, node 5", "1, 3, 4"),
        ("the nodes that are isolated", "1"),
        ("the nodes that lag", "5"),
        ("the nodes that conflict with the leader", "1"),
        ("the nodes that have a newer log than node 1", "2, 3, 4"),
        ("the nodes that have a longer log than node 5", "1, 2, 3, 4"),
        ("the nodes that have voted for node 1", "1, 5"),
        ("the nodes that were elected", "2"),
        ("the index of push 1 42", "5"),
        ("the commit index of node 1", "4"),
        ("the number of elections", "1"),
        ("ten minus the term minus 3 plus 1", "6"),
        ("queue 1", "41"),
    ] {
        assert_eq!(caption(&format!("say: {{{phrase}}}")), value, "{phrase}");
    }
}

#[test]
fn conditions_tell_similar_things_apart() {
    for (truth, falsehood) in [
        ("a node leads", "one node leads"),
        ("two nodes lead", "a term had two leaders"),
        ("the cluster is available", "the cluster agrees"),
        ("all guarantees hold", "the cluster is healthy"),
        ("entry 5 is committed", "entry 5 of term 1 is committed"),
        ("push 1 41 is on five disks", "push 1 42 is on a majority of disks"),
        ("push 1 41 is answered", "a push is answered"),
        ("push 1 42 was given up", "an answered push is lost"),
        ("every follower runs", "every candidate runs"),
        ("node 1 runs or node 2 runs and all run", "not node 1 runs and all run"),
    ] {
        let holds = |condition| checked(&format!("{TWO_LEADERS}check: {condition}"));
        holds(truth).expect(truth);
        let error = holds(falsehood).expect_err(falsehood);
        assert!(error.why.contains("does not hold"), "{error}");
    }
}

#[test]
fn a_caption_shows_only_the_beginning_of_a_long_queue() {
    let text = caption("do: push 50 items to queue 1\nwait: not a push waits for 100 ms\nsay: {queue 1}");
    assert!(text.starts_with("41, ") && text.ends_with(", …"), "{text}");
    assert_eq!(text.matches(',').count(), 40);
}
