//! Runs that people saved with earlier releases open with the content that they had.

use std::fs;

use ftqueue::{Command, Label, QueueId, Sequence, SessionId, Write};
use node::protocol::QueueSummary;
use page_protocol::{ExportKind, Shown, ShownNode};
use raft_core::{Entry, NodeId, Payload, Term};
use recorder::ReplayedRun;
use serde_json::{Value, json};
use test_kit::page::{Page, notices, shown};

/// Returns a file that was saved with a release. The `README.md` in the folder of the release describes each.
pub(crate) fn saved(name: &str) -> Vec<u8> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/released");
    fs::read(format!("{folder}/{name}")).unwrap()
}

fn saved_json(name: &str) -> Value {
    serde_json::from_slice(&saved(name)).unwrap()
}

/// Opens a saved file, or the link in a text file.
fn open(page: &mut Page, name: &str) {
    let bytes = saved(name);
    match str::from_utf8(&bytes).ok().and_then(|text| text.split_once("#run=")) {
        Some((_, base64)) => page.open_link(base64.trim_end()),
        None => page.open(name, bytes),
    }
}

/// Returns the instant that a page shows after `open`, which must not cause any notice.
fn opened(open: impl FnOnce(&mut Page)) -> Shown {
    let mut page = Page::after(1);
    open(&mut page);
    let said = page.frame();
    assert_eq!(notices(&said), Vec::<&str>::new());
    shown(&said).expect("the run is shown")
}

/// Returns a node with the names and values that `ftqueue.past()` has for a script.
fn as_script_sees(node: &ShownNode) -> Value {
    let status = node.status.as_ref().expect("the file contains every node");
    let queue = |queue: &QueueSummary| {
        json!({
            "label": queue.label.0,
            "qid": queue.qid.0,
            "size": queue.size,
            "items": queue.items,
        })
    };
    let role = match status.configuration.member(node.id) {
        Some(_) => format!("{:?}", status.role).to_lowercase(),
        None => "removed".to_owned(),
    };
    json!({
        "id": node.id,
        "role": role,
        "up": node.runs,
        "term": status.term,
        "voted_for": status.voted_for,
        "votes": status.votes,
        "leader": status.leader,
        "commit_index": status.commit_index,
        "last_applied": status.last_applied,
        "snapshot_index": status.snapshot_index,
        "last_index": status.last_index,
        "durable_index": status.durable_index,
        "disk_bytes": status.disk_bytes,
        "boot": node.boot,
        "queues": node.queues.queues.iter().map(queue).collect::<Vec<_>>(),
    })
}

/// Returns the first entries of the log in `e68f273/page-run.ftqr`: a client creates two queues, and pushes 1, 2, 3 and so on to the
/// first.
fn log_of_the_page(entries: u64) -> Vec<Entry<Command>> {
    let nonce = 11_656_149_159_104_739_742;
    let write = |sequence: u64| {
        let write = match sequence {
            1 => Write::CreateQueue { label: Label(7) },
            2 => Write::CreateQueue { label: Label(8) },
            _ => Write::Push { qid: QueueId(1), item: sequence as i64 - 2 },
        };
        Payload::Command(Command::Write { session: SessionId { index: 2, nonce }, sequence: Sequence(sequence), write })
    };
    let payload = |index| match index {
        1 => Payload::NoOp,
        2 => Payload::Command(Command::OpenSession { nonce }),
        _ => write(index - 2),
    };
    let entry = |index| Entry { term: Term(1), payload: payload(index) };
    (1..=entries).map(entry).collect()
}

/// The file and the link were saved at the same instant, and `past.json` is what a script saw there.
#[test]
fn a_file_and_a_link_of_each_release_show_what_they_showed() {
    let releases = ["e68f273", "e1f0757", "fd78344a"];
    let names = releases.map(|release| ["page-run.ftqr", "link.txt"].map(|name| (release, name)));
    let without_link = ["253b8432", "a5220e04", "2bcf36b9"].map(|release| (release, "page-run.ftqr"));
    for (release, name) in names.concat().into_iter().chain(without_link) {
        let shown = opened(|page| open(page, &format!("{release}/{name}")));
        let past = &saved_json(&format!("{release}/past.json"))["past"];
        assert_eq!(json!(shown.at), past["at_us"]);
        assert_eq!(json!(format!("{:016x}", shown.hash)), past["hash"]);
        assert_eq!(shown.nodes.len(), past["nodes"].as_array().unwrap().len());
        for (node, expected) in shown.nodes.iter().zip(past["nodes"].as_array().unwrap()) {
            for (field, value) in as_script_sees(node).as_object().unwrap() {
                assert_eq!(value, &expected[field], "{release}/{name}: {field} of {}", node.id);
            }
            if release == "e68f273" {
                let last = node.status.as_ref().unwrap().last_index;
                assert_eq!(node.log.entries, log_of_the_page(last.0), "the log of {}", node.id);
            }
        }
    }
}

/// `ftq cluster` saved these runs when it ended, and `state/` is what its nodes reported last.
#[test]
fn runs_of_server_processes_of_release_e68f273_open() {
    for folder in ["e68f273/sqlite", "e68f273/log"] {
        let name = format!("{folder}/run.ftq");
        let run = ReplayedRun::of(&saved(&name)).unwrap();
        assert_eq!(run.violations(), Vec::<String>::new());
        assert_eq!(run.hash(), run.kept_hash(), "{name}");
        let shown = opened(|page| page.open("run.ftq", saved(&name)));
        assert_eq!(shown.nodes.iter().map(|node| node.id).collect::<Vec<_>>(), [1, 2, 3].map(NodeId));
        for node in &shown.nodes {
            let status = node.status.as_ref().unwrap();
            let state = json!({
                "id": node.id,
                "role": status.role,
                "term": status.term,
                "voted_for": status.voted_for,
                "leader": status.leader,
                "last_index": status.last_index,
                "commit_index": status.commit_index,
                "last_applied": status.last_applied,
            });
            assert_eq!(state, saved_json(&format!("{folder}/state/node-{}.json", node.id.0)));
            let [first, second] = &node.queues.queues[..] else {
                panic!("{name} has two queues: {:?}", node.queues);
            };
            assert_eq!((first.size, first.items[0]), (55, 6), "{name}");
            assert_eq!((second.label, second.size), (Label(4_294_967_295), 2), "{name}");
        }
    }
}

/// Returns the hash of all nodes at an instant of the shown run, and when each listed call was answered.
fn seen(page: &mut Page, us: u64) -> Value {
    let shown = page.look(us);
    let answered: Vec<_> = shown.calls.iter().map(|(_, answered)| answered).collect();
    json!({ "at_us": shown.at, "hash": format!("{:016x}", shown.hash), "answered_us": answered })
}

/// That release dropped the calls and requests that were in progress at the start of a branch.
#[test]
fn branches_of_release_e1f0757_show_what_they_showed_also_when_they_are_saved_again() {
    for (name, instants) in saved_json("e1f0757/branches/shown.json").as_object().unwrap() {
        let (mut page, mut again) = (Page::new(3, 0), Page::new(3, 0));
        open(&mut page, &format!("e1f0757/branches/{name}"));
        again.open(name, page.make(ExportKind::File));
        for page in [&mut page, &mut again] {
            assert_eq!(notices(&page.frame()), [""; 0], "{name}");
            for expected in instants.as_array().unwrap() {
                assert_eq!(&seen(page, expected["at_us"].as_u64().unwrap()), expected, "{name}");
            }
        }
    }
}

/// The page no longer has the tools that made these runs.
#[test]
fn found_altered_and_compared_runs_show_what_they_showed_also_when_they_are_saved_again() {
    for (run, instants) in saved_json("c037cc4c/shown.json").as_object().unwrap() {
        for name in [format!("c037cc4c/{run}.ftqr"), format!("c037cc4c/{run}-link.txt")] {
            let mut page = Page::new(3, 0);
            open(&mut page, &name);
            assert_eq!(notices(&page.frame()), [""; 0], "{name}");
            let mut again = Page::new(3, 0);
            again.open(run, page.make(ExportKind::File));
            assert_eq!(notices(&again.frame()), [""; 0], "{name}");
            for page in [&mut page, &mut again] {
                for expected in instants.as_array().unwrap() {
                    let shown = page.look(expected["at_us"].as_u64().unwrap());
                    assert_eq!(json!(format!("{:016x}", shown.hash)), expected["hash"], "{name}");
                }
            }
        }
    }
}

/// Its branch crashes, wipes and starts a node, so the simulator must do the same as it did.
#[test]
fn a_file_of_version_6_with_a_branch_has_its_hash() {
    let file = include_bytes!("../../../../../tests/released/7503e0a/branch.ftqr");
    let run = ReplayedRun::of(file).unwrap();
    assert_eq!((file[4], run.hash()), (6, run.kept_hash()));
}

/// Its followers answer every heartbeat, although they use extensions.
#[test]
fn a_file_of_version_7_has_its_hash() {
    let file = include_bytes!("../../../../../tests/released/e3649d1/run.ftq");
    let run = ReplayedRun::of(file).unwrap();
    assert_eq!((file[4], run.hash()), (7, run.kept_hash()));
}
