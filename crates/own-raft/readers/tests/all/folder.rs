//! Checks a folder of runs that were made elsewhere, and are not in this repository: `cargo xtask foreign DIR`.

use std::path::{Path, PathBuf};

use observed::{Cursor, Guarantee, Kind, Outcome, Run, Verdict};

use crate::{assert_sound, judgement, leaders, proof, run_of, texts, try_read, with};

/// The correct runs, with the term and the name of each leader.
const LEADERS: [(&str, &str); 14] = [
    ("etcd-server/partition-3.1", "2 n1, 10 n4"),
    ("etcd-server/single-3.5.log", "2 8e9e05c52164694d"),
    (
        "tidb/pd",
        "2 pd1, 3 pd0, 4 pd2, 5 pd0, 6 pd0, 7 pd2, 8 pd1, 9 pd2, 10 pd1, 11 pd0, 12 pd2, 13 pd0, 14 pd2, 15 pd0, 16 pd1, 17 pd0, 18 pd0, 19 pd1, 20 pd2, 21 pd1",
    ),
    ("tidb/tikv", "6 1005, 7 1011, 8 1010, 9 1011, 10 1011"),
    ("hashicorp/amberdb", "4135 node2, 4136 node1"),
    ("hashicorp/consul-2017.log", "2 10.100.8.103:8300"),
    ("etcd-trace", "2 2"),
    ("porcupine", "1 0, 2 1, 4 2, 5 0, 6 2, 8 0, 9 2, 10 0, 13 2, 15 2"),
    ("made-here/etcd-3.4-capnslog", "2 n2, 3 n1"),
    ("made-here/etcd-3.4-zap", "2 n3, 3 n1"),
    ("made-here/consul-1.7.3", "2 n3, 4 n1"),
    ("made-here/hashicorp-1.1.2", "2 n2, 5 n1"),
    ("made-here/nats-2.9", "1 n1, 2 n3"),
    ("made-here/pysyncobj", "1 n1, 3 n2"),
];

/// The histories, with their numbers of calls that succeeded, failed and are unknown, and their verdicts.
const HISTORIES: [(&str, [usize; 3], Verdict); 5] = [
    ("jepsen/etcd-stale-read.edn", [42, 14, 2], Verdict::Broken),
    ("jepsen/etcd-partitions.edn", [109, 23, 23], Verdict::Held),
    ("jepsen/maelstrom-raft.edn", [5, 205, 200], Verdict::Held),
    ("jepsen/maelstrom-quorum.edn", [27, 4, 17], Verdict::Broken),
    ("jepsen/etcd_000.log", [49, 20, 16], Verdict::Broken),
];

fn folder() -> PathBuf {
    std::env::var_os("FTQUEUE_FOREIGN").expect("run `cargo xtask foreign DIR`").into()
}

/// Returns a run of the folder, if it has it.
fn run(path: &str, patterns: Option<&str>) -> Option<Run> {
    let whole = folder().join(path);
    println!("{path}{}", if whole.exists() { "" } else { " is not in the folder" });
    let files = Some(whole).filter(|path| path.exists()).map(|path| texts(&path))?;
    Some(patterns.map_or_else(|| run_of(&files), |_| try_read(&files, patterns).unwrap().runs.remove(0)))
}

#[test]
#[ignore = "needs a folder: cargo xtask foreign DIR"]
fn each_file_can_be_read_alone() {
    let is_data = |(name, _): &(String, String)| !name.ends_with(".md") && !name.ends_with(".truth");
    let files: Vec<_> = texts(&folder()).into_iter().filter(is_data).collect();
    assert!(!files.is_empty(), "the folder has no files");
    for file in files {
        let reading = try_read(std::slice::from_ref(&file), None).unwrap();
        if let Some(why) = reading.declined {
            assert!(file.0.ends_with("17-groups-are-merged.log"), "{}: {why}", file.0);
            continue;
        }
        let (runs, mut alone) = (reading.runs, readers::Files::default());
        alone.add(&file.0, file.1.into_bytes()).unwrap();
        // This file has no run until a person takes an offer.
        let doubt = reading
            .patterns
            .filter(|_| file.0.ends_with("12-chinese-two-leaders.log"))
            .and_then(|it| it.doubt(&alone, &runs));
        let runs = doubt
            .and_then(|it| it.offers.into_iter().next())
            .map_or(runs, |offer| try_read(&[(&file.0, alone.all[0].text())], Some(&offer.patterns)).unwrap().runs);
        assert!(!runs.is_empty(), "no line of {} is recognised", file.0);
        let broken: Vec<_> = runs.iter().flat_map(|run| with(run, Verdict::Broken)).collect();
        let is_of_correct_run = LEADERS.iter().any(|(path, _)| Path::new(&file.0).starts_with(folder().join(path)));
        assert!(broken.is_empty() || !is_of_correct_run, "{}: {broken:?}", file.0);
        println!("{}: {}, broken: {broken:?}", file.0, runs[0].format);
    }
}

#[test]
#[ignore = "needs a folder: cargo xtask foreign DIR"]
fn correct_runs_have_their_leaders_and_no_violation() {
    for (path, expected) in LEADERS {
        let Some(run) = run(path, None) else { continue };
        assert_eq!(leaders(&run), expected, "{path}");
        assert_sound(&run);
        let is_held = with(&run, Verdict::Held).contains(&Guarantee::ElectionSafety);
        assert_eq!(is_held, !run.evidence.is_guessed, "{path}");
    }
    if let Some(run) = run("etcd-server/partition-3.1", None) {
        let reigns = observed::reigns(&run);
        assert!(reigns[1].reason.starts_with("n1 stepped down, because n2 had the higher term 6."), "{reigns:?}");
        let named = observed::named_leaders(&run, &reigns);
        assert!(named.iter().any(|it| (run.name(it.node), it.term) == ("n2", Some(6))));
    }
    if let Some(run) = run("hashicorp/amberdb", None) {
        let reigns = observed::reigns(&run);
        assert!(reigns[1].reason.contains("no longer heard a majority"));
        assert!(run.clock.text(reigns[1].from_us).starts_with("05-28 22:07:16"));
        assert_eq!(Cursor::default().at(&run, i64::MAX)[2].term, None, "node3 has only proposed its term");
    }
    if let Some(run) = run("etcd-trace", None) {
        let commits: Vec<_> = Cursor::default().at(&run, i64::MAX).iter().map(|node| node.commit).collect();
        assert_eq!(commits, [12, 44, 44, 44, 44].map(Some));
        assert!(with(&run, Verdict::Held).contains(&Guarantee::Monotonic));
    }
    if let Some(run) = run("porcupine", None) {
        assert_eq!(run.events.iter().filter(|event| event.kind == Kind::Stop).count(), 26);
        assert_eq!(with(&run, Verdict::Held), [Guarantee::ElectionSafety]);
    }
}

#[test]
#[ignore = "needs a folder: cargo xtask foreign DIR"]
fn histories_have_their_verdicts() {
    for (path, counts, verdict) in HISTORIES {
        let Some(run) = run(path, None) else { continue };
        let count = |outcome| run.calls.iter().filter(|call| call.outcome == outcome).count();
        assert_eq!([Outcome::Ok, Outcome::Fail, Outcome::Unknown].map(count), counts, "{path}");
        let judgement = judgement(&run, Guarantee::Linearizable);
        assert_eq!(judgement.verdict, verdict, "{path}");
        match path {
            "jepsen/etcd-stale-read.edn" => {
                assert_eq!(proof(&run, Guarantee::Linearizable), (String::new(), vec![70, 68]))
            }
            "jepsen/maelstrom-raft.edn" => assert!(judgement.text.starts_with("Only 5 of 410")),
            "jepsen/maelstrom-quorum.edn" => assert!(judgement.text.contains("“0: "), "{}", judgement.text),
            _ => {}
        }
    }
}

#[test]
#[ignore = "needs a folder: cargo xtask foreign DIR"]
fn patterns_show_the_violations_in_debug_lines() {
    let patterns = Some(include_str!("../debug-lines.patterns"));
    for patterns in [patterns, None] {
        let Some(run) = run("dslogs/two-leaders.log", patterns) else {
            continue;
        };
        assert_eq!(with(&run, Verdict::Broken), [Guarantee::ElectionSafety]);
        // A guess blames no node.
        let node = patterns.map_or("", |_| "S0");
        assert_eq!(proof(&run, Guarantee::ElectionSafety), (node.to_owned(), vec![31, 23, 148]));
        assert_eq!(run.clock.text(judgement(&run, Guarantee::ElectionSafety).finding.unwrap().at_us), "0.342 s");
    }
    if let Some(run) = run("dslogs/apply-error.log", patterns) {
        assert_eq!(leaders(&run), "1 S2, 2 S1, 3 S0");
        assert_eq!(with(&run, Verdict::Broken), [Guarantee::LeaderAppendOnly, Guarantee::StateMachineSafety]);
        assert_eq!(proof(&run, Guarantee::LeaderAppendOnly), ("S0".to_owned(), vec![377, 351]));
        assert_eq!(proof(&run, Guarantee::StateMachineSafety), ("S1".to_owned(), vec![384, 360, 390]));
    }
}

#[test]
#[ignore = "needs a folder: cargo xtask foreign DIR"]
fn each_outage_has_the_leaders_of_its_truth_and_ends_without_one() {
    for (path, truth) in texts(&folder()) {
        let Some(logs) = path.strip_suffix(".truth") else {
            continue;
        };
        let run = run_of(&texts(Path::new(logs)));
        let mut expected = Vec::from_iter(truth.lines().filter_map(|line| Some(line.split_once(" LEADER ")?.1)));
        expected.dedup();
        let found =
            observed::reigns(&run).into_iter().map(|it| format!("{} term {}", run.name(it.node), it.term.unwrap()));
        // Some of these files tell the truth in prose.
        assert!(expected.is_empty() || found.eq(expected.iter().copied()), "{path}: {}", leaders(&run));
        assert_sound(&run);
        let told = crate::outages::told(&run);
        assert!(told.starts_with("In these lines, nobody has led"), "{told}");
        assert!(expected.is_empty() || told.contains("no longer heard a majority"), "{told}");
        assert_eq!(run.nodes.len(), 3, "{path}");
    }
}
