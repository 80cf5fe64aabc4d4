//! The logs of etcd, hashicorp/raft and TiKV, and etcd's state trace.

use observed::{Cursor, Guarantee, Verdict};

use crate::{Named, assert_sound, judgement, leaders, proof, run_of, sample, texts, try_read, with};

const IDS: [&str; 3] = ["aaaaaaaaaaaaaaa1", "bbbbbbbbbbbbbbb2", "ccccccccccccccc3"];

/// Returns a log of etcd 3.1 from lines like `10.5 A became leader at term 2`, where A, B and C are ids.
pub(crate) fn etcd(name: &str, lines: &[&str]) -> Named {
    let line = |line: &&str| {
        let (seconds, sentence) = line.split_once(' ').unwrap();
        let words = sentence
            .split(' ')
            .map(|word| ["A", "B", "C"].iter().position(|id| *id == word).map_or(word, |at| IDS[at]));
        let (seconds, sentence) = (seconds.parse::<f64>().unwrap(), words.collect::<Vec<_>>().join(" "));
        format!("2018-05-05 12:00:{seconds:09.6} I | raft: {sentence}\n")
    };
    (format!("{name}.log"), lines.iter().map(line).collect())
}

#[test]
fn a_killed_leader_is_found_in_both_forms_of_etcd() {
    // The time without a leader runs from the first lost connection to the new leader's line.
    for (folder, expected, old, leaderless_us) in
        [("etcd-3.4-plain", "2 n2, 3 n1", "n2", 281_498), ("etcd-json", "2 n3, 3 n2", "n3", 1_166_000)]
    {
        let run = run_of(&texts(&sample(folder)));
        assert_eq!(leaders(&run), expected);
        assert_sound(&run);
        let held =
            [Guarantee::ElectionSafety, Guarantee::OneVoteATerm, Guarantee::NoVoteForAWorseLog, Guarantee::Monotonic];
        assert_eq!(with(&run, Verdict::Held), held);
        let second = observed::reigns(&run).remove(1);
        assert!(second.reason.starts_with(&format!("{old} went down")), "{}", second.reason);
        assert_eq!(second.leaderless.unwrap().us, leaderless_us);
        let first_warning = run.describe(&run.events[second.warnings[0].event]);
        assert_eq!(first_warning, format!("no connection to {old}"));
        assert_eq!(run.notices, [""; 0]);
    }
}

#[test]
fn prefixes_and_other_orders_change_nothing() {
    let files = texts(&sample("etcd-json"));
    let prefixes: [fn(usize, &str) -> String; 5] = [
        |node, line| format!("Jan 02 03:04:05 n{node} etcd[81]: {line}\n"),
        |node, line| format!("[pod/n{node}/etcd] 2031-01-02T03:04:05.000000006Z stderr F {line}\n"),
        |node, line| format!("\x1b[33mn{node}  |\x1b[0m {line}\n"),
        |node, line| format!("2031-01-02T03:04:05+0100 n{node} etcd[81]: {line}\n"),
        |node, line| format!("n{node} | {{\"log\":{:?},\"time\":\"2031-01-02T03:04:05Z\"}}\n", line),
    ];
    let plain = run_of(&files);
    for prefix in prefixes {
        let lines = (1..).zip(&files).flat_map(|(node, (_, text))| text.lines().map(move |line| prefix(node, line)));
        let run = run_of(&[("all.txt", lines.collect::<String>())]);
        assert_eq!((leaders(&run), run.span(), run.events.len()), (leaders(&plain), plain.span(), plain.events.len()));
    }
    let reversed =
        |(name, text): &Named| (name.clone(), text.lines().rev().flat_map(|line| [line, "\n"]).collect::<String>());
    let run = run_of(&files.iter().map(reversed).collect::<Vec<_>>());
    assert_eq!(leaders(&run), leaders(&plain));
    assert_sound(&run);
    let pasted = run_of(&[("pasted", files.iter().map(|(_, text)| text.as_str()).collect::<String>())]);
    assert_eq!((pasted.nodes.len(), observed::reigns(&pasted).len()), (3, 2));
}

#[test]
fn any_part_of_a_correct_run_is_not_broken() {
    for folder in ["etcd-3.4-plain", "etcd-json", "hashicorp", "tikv"] {
        let files = texts(&sample(folder));
        for (changed, (name, text)) in files.iter().enumerate() {
            let cut = (0..text.len())
                .step_by(sweep::size(211, 7))
                .flat_map(|at| [text[..at].to_owned(), text[at..].to_owned()]);
            let filtered = ["became", "Vote", "leader"]
                .map(|word| text.split_inclusive('\n').filter(|line| line.contains(word)).collect());
            for part in cut.chain(filtered) {
                let mut files = files.clone();
                files[changed].1 = part;
                for run in try_read(&files, None).unwrap().runs {
                    assert_eq!(with(&run, Verdict::Broken), [], "{name}:\n{}", files[changed].1);
                }
            }
        }
    }
}

#[test]
fn a_named_leader_and_a_pre_vote_are_no_events() {
    let run = run_of(&[
        etcd(
            "a",
            &[
                "1 A became leader at term 2",
                &format!("8 A [term: 2] received a MsgAppResp message with higher term from {} [term: 6]", IDS[1]),
                "8.1 A became follower at term 6",
                "8.2 raft.node: A changed leader from A to B at term 6",
                "9 A [logterm: 2, index: 9, vote: 0] cast MsgVote for C [logterm: 2, index: 9] at term 7",
                "12 A [logterm: 7, index: 10, vote: 3] cast MsgPreVote for B [logterm: 7, index: 10] at term 7",
            ],
        ),
        etcd("c", &["9.1 C became leader at term 7"]),
    ]);
    assert_eq!(leaders(&run), "2 a, 7 c");
    assert_sound(&run);
    let reigns = observed::reigns(&run);
    assert_eq!(reigns[1].leaderless, None, "the missing log may show a leader of term 6");
    assert!(reigns[1].reason.contains("had the higher term 6"));
    assert_eq!(observed::named_leaders(&run, &reigns)[0].term, Some(6));
}

#[test]
fn real_violations_are_found_with_their_lines() {
    let run = run_of(&[
        etcd("a", &["1 A became leader at term 2"]),
        etcd("b", &["1 B became candidate at term 2", "2 B became leader at term 2"]),
        etcd(
            "c",
            &[
                "0.5 newRaft C [peers: [], term: 1, commit: 3, applied: 3, lastindex: 4, lastterm: 1]",
                "0.9 C [logterm: 1, index: 4, vote: 0] cast MsgVote for A [logterm: 1, index: 4] at term 2",
                "1.9 C [logterm: 1, index: 4, vote: 0] cast MsgVote for B [logterm: 1, index: 3] at term 2",
                "3 C became follower at term 3",
                "4 C became follower at term 2",
            ],
        ),
    ]);
    assert_eq!(proof(&run, Guarantee::ElectionSafety), ("b".to_owned(), vec![2, 1]));
    assert_eq!(proof(&run, Guarantee::OneVoteATerm), ("c".to_owned(), vec![3, 2]));
    assert_eq!(proof(&run, Guarantee::NoVoteForAWorseLog), ("c".to_owned(), vec![3]));
    assert_eq!(proof(&run, Guarantee::Monotonic), ("c".to_owned(), vec![5, 4]));
}

#[test]
fn a_crash_takes_back_a_vote_that_was_not_flushed() {
    assert_sound(&run_of(&[etcd(
        "c",
        &[
            "1 C became follower at term 2",
            "1.1 C [logterm: 1, index: 4, vote: 0] cast MsgVote for A [logterm: 1, index: 4] at term 2",
            "5 C became follower at term 1",
            "5.1 newRaft C [peers: [], term: 1, commit: 3, applied: 3, lastindex: 4, lastterm: 1]",
            "6 C [logterm: 1, index: 4, vote: 0] cast MsgVote for B [logterm: 1, index: 4] at term 2",
        ],
    )]));
}

#[test]
fn a_cluster_that_was_made_again_cannot_be_judged() {
    let run = run_of(&[
        etcd(
            "a",
            &[
                "1 A became leader at term 2",
                "30 A became follower at term 0",
                "30 newRaft A [peers: [], term: 0, commit: 0, applied: 0, lastindex: 0, lastterm: 0]",
            ],
        ),
        etcd("b", &["31 B became leader at term 2"]),
    ]);
    assert_eq!(with(&run, Verdict::Broken), []);
    assert!(judgement(&run, Guarantee::ElectionSafety).text.starts_with("a may have lost its data"));
}

#[test]
fn two_clusters_are_two_runs() {
    let files = [texts(&sample("etcd-3.4-plain")), texts(&sample("etcd-json")), texts(&sample("hashicorp"))].concat();
    let runs = try_read(&files, None).unwrap().runs;
    assert_eq!(runs.iter().map(|run| run.nodes.len()).collect::<Vec<_>>(), [3, 3, 3]);
    runs.iter().for_each(assert_sound);
}

#[test]
fn a_last_line_that_is_cut_in_its_term_is_left_out() {
    let (name, text) = etcd("b", &["5 B became candidate at term 21", "6 B became leader at term 21"]);
    let a = etcd("a", &["1 A became leader at term 2"]);
    assert_eq!(leaders(&run_of(&[a.clone(), (name.clone(), text.trim_end().to_owned())])), "2 a, 21 b");
    assert_eq!(leaders(&run_of(&[a, (name, text[..text.len() - 2].to_owned())])), "2 a");
}

#[test]
fn a_clock_that_is_behind_is_moved() {
    let run = run_of(&[
        etcd(
            "a",
            &[
                "40 A [logterm: 1, index: 4] sent MsgVote request to B at term 2",
                "40.004 A received MsgVoteResp from B at term 2",
            ],
        ),
        etcd("b", &["10.002 B [logterm: 1, index: 4, vote: 0] cast MsgVote for A [logterm: 1, index: 4] at term 2"]),
    ]);
    assert!(run.notices[0].starts_with("The clock of b is behind by at least 30.0 s"), "{:?}", run.notices);
    assert_eq!(run.span().1 - run.span().0, 4_000);
}

#[test]
fn hashicorp_is_read_in_its_old_and_new_wording() {
    let run = run_of(&texts(&sample("hashicorp")));
    assert_eq!((leaders(&run), run.nodes.len()), ("7 alpha, 8 beta".to_owned(), 3));
    assert_sound(&run);
    assert_eq!(with(&run, Verdict::Held), [Guarantee::ElectionSafety, Guarantee::OneVoteATerm]);
    let second = observed::reigns(&run).remove(1);
    assert_eq!(second.reason, "alpha stepped down, because it no longer heard a majority.");
    assert_eq!(run.describe(&run.events[second.warnings[0].event]), "no connection to beta");
    assert_eq!(Cursor::default().at(&run, i64::MAX)[2].term, None, "gamma has only proposed its term");
}

#[test]
fn each_region_is_a_run() {
    let runs = try_read(&texts(&sample("tikv")), None).unwrap().runs;
    let found: Vec<_> = runs.iter().map(|run| format!("{}: {}", run.title, leaders(run))).collect();
    assert_eq!(found, ["region 2: 6 22", "region 3: 6 31"]);
    runs.iter().for_each(assert_sound);
    let ranges = "I170918 03:59:30.709710 39 raft.go:1 [n3,s7,r11/2:/Table/5] 2 became leader at term 6\n\
                  I170918 03:59:30.809710 39 raft.go:1 [n1,s1,r12/1:/Table/6] 1 became leader at term 6\n";
    assert_eq!(try_read(&[("cockroach.log", ranges)], None).unwrap().runs.len(), 2);
}

#[test]
fn a_state_trace_has_roles_and_commits() {
    let line = |seconds: u32, name: &str, role: &str, commit: u32| {
        let state = format!(
            r#""state":{{"term":2,"vote":"1","commit":{commit}}},"role":"State{role}","log":9,"conf":[["1"],[]]"#
        );
        format!("{{\"ts\":171232972{seconds}.5,\"event\":{{\"name\":\"{name}\",\"nid\":\"1\",{state}}}}}\n")
    };
    let mut text =
        line(0, "InitState", "Follower", 5) + "{\"msg\":\"other\"}\n" + &line(1, "BecomeLeader", "Leader", 5);
    text += &line(2, "Commit", "Leader", 7);
    let run = run_of(&[("trace.ndjson", &text)]);
    assert_eq!((leaders(&run), Cursor::default().at(&run, i64::MAX)[0].commit), ("2 1".to_owned(), Some(7)));
    assert_sound(&run);
    let run = run_of(&[("trace.ndjson", text + &line(3, "Commit", "Leader", 6))]);
    assert_eq!(proof(&run, Guarantee::Monotonic).1, [5, 4]);
}

#[test]
fn rotated_reversed_and_copied_logs_of_hashicorp_give_the_same_leaders() {
    let files = texts(&sample("hashicorp"));
    let summary = |files: &[Named]| {
        let run = run_of(files);
        (leaders(&run), run.nodes.len())
    };
    let changed = |change: &dyn Fn(&str, Vec<&str>) -> Vec<Named>| {
        let each = files.iter().flat_map(|(name, text)| change(name, text.split_inclusive('\n').collect()));
        summary(&each.collect::<Vec<_>>())
    };
    let one_line_each = |name: &str, lines: Vec<&str>| {
        let part = |(age, line): (usize, &&str)| {
            (format!("{name}.{age}").trim_end_matches(".0").to_owned(), (*line).to_owned())
        };
        lines.iter().rev().enumerate().map(part).collect()
    };
    let reversed = |name: &str, lines: Vec<&str>| vec![(name.to_owned(), lines.into_iter().rev().collect())];
    let copied = |name: &str, lines: Vec<&str>| {
        [name.replace(".log", " (1).log"), name.to_owned()].map(|name| (name, lines.concat())).into()
    };
    assert_eq!([changed(&one_line_each), changed(&reversed), changed(&copied)].to_vec(), vec![summary(&files); 3]);
}

#[test]
fn state_traces_with_the_same_nodes_are_separate_runs() {
    let line = |node: u32, role: &str| {
        let state = format!(r#""state":{{"term":2,"commit":0}},"role":"State{role}","log":0"#);
        format!("{{\"event\":{{\"name\":\"Become{role}\",\"nid\":\"{node}\",{state}}}}}\n")
    };
    let trace = |leader, follower| line(leader, "Leader") + &line(follower, "Follower");
    let runs = try_read(&[("x", trace(1, 2)), ("y", trace(2, 1))], None).unwrap().runs;
    assert_eq!(Vec::from_iter(runs.iter().map(leaders)), ["2 1", "2 2"]);
    runs.iter().for_each(assert_sound);
}

#[test]
fn a_leader_that_was_shut_down_has_not_crashed() {
    let tikv = |seconds: u32, sentence: &str| {
        format!("[2025/01/05 08:00:{seconds}.000 +08:00] [INFO] [raft.rs:1] {sentence}\n")
    };
    let leads =
        |seconds, id: u32| tikv(seconds, &format!("[\"became leader at term {id}\"] [raft_id={id}] [region_id=9]"));
    let consul = |seconds: u32, id: u32| {
        let node = format!("\"Node at 10.0.0.{id}:8300 [Leader]\"");
        format!("2025-01-05T08:00:{seconds}.000Z [INFO]  agent.server.raft: entering leader state: leader={node}\n")
    };
    let pd = ["10 A became leader at term 2", "20 received terminated signal, shutting down..."];
    for (old, new) in [
        (leads(10, 1) + &tikv(20, "[\"receive signal 15, stopping server...\"]"), leads(50, 2)),
        (etcd("", &pd).1, etcd("", &["50 B became leader at term 3"]).1),
        (consul(10, 1) + "2025-01-05T08:00:20.000Z [INFO]  agent: Requesting shutdown\n", consul(50, 2)),
    ] {
        let reigns = observed::reigns(&run_of(&[("a.log", &old), ("b.log", &new)]));
        assert!(reigns[1].reason.contains(" was shut down as the leader"), "{old}{reigns:?}");
        assert_eq!(reigns[1].leaderless.unwrap().sentence(), "Nobody led for 30.0 s.");
        assert_eq!(reigns[0].until_us - reigns[0].from_us, 10_000_000);
    }
}

#[test]
fn a_leader_does_not_take_the_term_of_an_election_long_ago() {
    let log = |id: u32, minute: u32| {
        let node = format!("Node at 10.0.0.{id}:8300");
        format!(
            "2025-01-05T08:10:00.000Z [INFO]  raft: entering candidate state: node=\"{node} [Candidate]\" term=2\n\
             2025-01-05T08:{minute}:01.000Z [INFO]  raft: entering leader state: leader=\"{node} [Leader]\"\n"
        )
    };
    let run = run_of(&[("a.log", log(1, 10)), ("b.log", log(2, 50))]);
    assert_sound(&run);
    assert_eq!(Vec::from_iter(observed::reigns(&run).iter().map(|it| it.term)), [Some(2), None]);
    let run = run_of(&[("a.log", log(1, 10)), ("b.log", log(2, 10))]);
    assert_eq!(with(&run, Verdict::Broken), [Guarantee::ElectionSafety]);
}

#[test]
fn only_the_leaders_of_a_cluster_that_was_made_again_break_nothing() {
    let a = ["2 A became leader at term 3", "30 A became leader at term 2"];
    let run = run_of(&[etcd("a", &a), etcd("b", &["1 B became leader at term 2"])]);
    assert_eq!(with(&run, Verdict::Broken), []);
}

#[test]
fn lines_that_a_window_has_cut_break_nothing() {
    // The terms 2 and 3 become 9 and 10.
    let files = texts(&sample("etcd-3.4-plain"));
    for width in 60..100 {
        let cut = |(name, text): &Named| {
            let text = text.replace("term 2", "term 9").replace("term 3", "term 10");
            let lines = text.lines().flat_map(|line| [&line[..width.min(line.len())], "\n"]);
            (name.clone(), lines.collect::<String>())
        };
        for run in try_read(&Vec::from_iter(files.iter().map(cut)), None).unwrap().runs {
            assert_eq!(with(&run, Verdict::Broken), [], "{width}");
        }
    }
}

#[test]
fn a_higher_term_is_traced_to_its_candidate() {
    let higher = format!("8 A [term: 2] received a MsgAppResp message with higher term from {} [term: 4]", IDS[1]);
    let run = run_of(&[
        etcd("a", &["1 A became leader at term 2", &higher, "8.1 A became follower at term 4"]),
        etcd("b", &["3 B became candidate at term 3"]),
        etcd("c", &["5 C became candidate at term 4", "9 C became leader at term 5"]),
    ]);
    assert_eq!(
        observed::reigns(&run)[1].reason,
        "a stepped down, because b had the higher term 4. That term began with an election that c had started."
    );
}
