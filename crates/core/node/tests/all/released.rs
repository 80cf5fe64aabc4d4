//! The log files that browsers stored with earlier releases are read completely.

use std::fs;

use ftqueue::{Answer, QueueId, Read};
use node::wal::{Identity, Recovered};
use node::{Epoch, Replica};
use raft_core::{HardState, LogIndex, Machine as _, NodeId, Payload, Rules, Term};

/// Reads the files that a node of the browser's cluster stored with a release.
fn recovered(release: &str, node: u8) -> Recovered {
    let released = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/released");
    let folder = format!("{released}/{release}/opfs/ftqueue/cluster-0-n5");
    let identity =
        Identity { node: NodeId(node), members: 5, member_set: node::wal::MemberSet(0b11_1110), epoch: Epoch(0) };
    let [first, second] = ["", ".other"].map(|which| fs::read(format!("{folder}/node-{node}{which}.wal")).unwrap());
    node::wal::recover(identity, [&first, &second]).unwrap()
}

/// Applies the snapshot and then the log. Returns the index of the last entry with the queues.
fn applied(recovered: &Recovered) -> (LogIndex, Replica) {
    let snapshot = recovered.snapshot.as_ref().expect("the run had a snapshot every 10 entries");
    let (_, state) = snapshot.contents().unwrap();
    let mut replica = Replica::new(&Rules::default()).restored(state).unwrap();
    let mut index = snapshot.last_included_index;
    for entry in &recovered.log {
        index = LogIndex(index.0 + 1);
        if let Payload::Command(command) = &entry.payload {
            replica.apply(index, command);
        }
    }
    (index, replica)
}

#[test]
fn the_browser_s_files_of_each_release_have_every_vote_entry_and_queue() {
    for (release, node, term, voted_for, last_index, size) in [
        // Node 2 lacks the last push and the last two terms, and nodes 1 and 3 lack the last term.
        ("e68f273", 1, 2, Some(1), 42, 26),
        ("e68f273", 2, 1, Some(2), 40, 25),
        ("e68f273", 3, 2, Some(1), 42, 26),
        ("e68f273", 4, 3, Some(4), 42, 26),
        ("e68f273", 5, 3, Some(4), 42, 26),
        // Node 2 was removed, and node 6 was added after the election.
        ("e1f0757", 1, 1, Some(4), 47, 26),
        ("e1f0757", 3, 1, Some(4), 47, 26),
        ("e1f0757", 4, 1, Some(4), 47, 26),
        ("e1f0757", 5, 1, Some(4), 47, 26),
        ("e1f0757", 6, 1, None, 47, 26),
        // The members changed in the same way, and node 1 had lost the election.
        ("fd78344a", 1, 1, Some(1), 47, 26),
        ("fd78344a", 3, 1, Some(4), 47, 26),
        ("fd78344a", 4, 1, Some(4), 47, 26),
        ("fd78344a", 5, 1, Some(4), 47, 26),
        ("fd78344a", 6, 1, None, 47, 26),
        // These votes are those of `past.json`.
        ("253b8432", 1, 1, Some(5), 47, 26),
        ("253b8432", 3, 1, Some(3), 47, 26),
        ("253b8432", 4, 1, Some(4), 47, 26),
        ("253b8432", 5, 1, Some(5), 47, 26),
        ("253b8432", 6, 1, None, 47, 26),
        ("a5220e04", 1, 1, Some(1), 47, 26),
        ("a5220e04", 3, 1, Some(3), 47, 26),
        ("a5220e04", 4, 1, Some(1), 47, 26),
        ("a5220e04", 5, 1, Some(1), 47, 26),
        ("a5220e04", 6, 1, None, 47, 26),
        ("2bcf36b9", 1, 1, Some(1), 47, 26),
        ("2bcf36b9", 3, 1, Some(1), 47, 26),
        ("2bcf36b9", 4, 1, Some(1), 47, 26),
        ("2bcf36b9", 5, 1, Some(1), 47, 26),
        ("2bcf36b9", 6, 1, None, 47, 26),
    ] {
        let recovered = recovered(release, node);
        let hard_state = HardState { term: Term(term), voted_for: voted_for.map(NodeId) };
        assert_eq!(recovered.hard_state, hard_state, "{release}, node {node}");
        let (last, replica) = applied(&recovered);
        assert_eq!(last, LogIndex(last_index), "{release}, node {node}");
        let answers = [Read::Qsize { qid: QueueId(1) }, Read::Top { qid: QueueId(1) }, Read::Qsize { qid: QueueId(2) }]
            .map(|read| replica.queues().read(&read));
        assert_eq!(
            answers,
            [Ok(Answer::Size(size)), Ok(Answer::Item(6)), Ok(Answer::Size(2))],
            "{release}, node {node}"
        );
    }
}
