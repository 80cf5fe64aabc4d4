//! The state at the end of a few lines, as operators paste them.

use observed::{Answer, Cursor, Run};

use crate::servers::etcd;
use crate::{assert_sound, leaders, run_of, sample, texts, try_read};

/// Returns the whole answer, with the headline first.
pub(crate) fn told(run: &Run) -> String {
    let answer = Answer::of(run, &observed::reigns(run), &observed::judge(run), None);
    let details = answer.details.into_iter().map(|it| it.text);
    Vec::from_iter([answer.headline, answer.summary].into_iter().chain(details)).join("\n")
}

/// Asserts the start of the headline, and further parts of the answer.
#[track_caller]
fn assert_tells(run: &Run, parts: &[&str]) {
    let told = told(run);
    assert!(told.starts_with(parts[0]) && parts.iter().all(|part| told.contains(part)), "{parts:?}:\n{told}");
    assert_sound(run);
}

fn excerpt(name: &str) -> String {
    texts(&sample(&format!("excerpts/{name}.log"))).remove(0).1
}

const ANSWERS: [(&str, &[&str]); 11] = [
    ("etcd-snapshot-restore", &["bbbb2222bbbb2222 leads term 2", "A new history began at 11:00:00"]),
    ("hashicorp-json", &["own leads term 7"]),
    (
        "ends-without-leader",
        &[
            "In these lines, nobody has led for 20 min",
            "no longer heard a majority",
            "3 elections without a win",
            "cannot tell",
        ],
    ),
    (
        "no-leader-at-all",
        &[
            "In these lines, nobody",
            "no longer heard a majority",
            "2 elections",
            "10.9.0.2:8201 was unreachable",
            "up to 2.5 s",
            "The log of 10.9.0.2:8201",
        ],
    ),
    ("names-itself", &["bbbb2222bbbb2222 leads term 9"]),
    ("leader-before-the-excerpt", &["bbbb2222bbbb2222 leads term 9", "aaaa1111aaaa1111 handed the leadership over"]),
    ("only-warnings", &["The disk of host-a was slow. 2 times, with up to 4.2 s"]),
    ("nomad-transfer", &["s2 leads term 4", "s1 handed the leadership over to s2."]),
    (
        "kraft-lost-elections",
        &[
            "These lines do not show who leads",
            "1 has missed a leader for 5.0 s.",
            "from term 12 to term 13",
            "1 got no vote from 2, 3.",
        ],
    ),
    ("kraft-epoch", &["1 leads term 13"]),
    (
        "consul-rejections",
        &["c3 names c2 as the leader.", "c1 was rejected by c2, as no member", "No line proves that c2 leads"],
    ),
];

#[test]
fn each_excerpt_gets_its_answer_also_without_its_last_line_break() {
    for (name, parts) in ANSWERS {
        let text = excerpt(name);
        assert_tells(&run_of(&[("own.log", &text)]), parts);
        assert_tells(&run_of(&[("own.log", text.trim_end())]), parts);
    }
}

#[test]
fn no_part_of_an_excerpt_raises_an_alarm() {
    for (name, _) in ANSWERS {
        let text = excerpt(name);
        for part in (0..text.len()).step_by(11).flat_map(|at| [&text[..at], &text[at..]]) {
            for run in try_read(&[("own.log", part)], None).unwrap().runs {
                assert!(!told(&run).contains("breaks the guarantee"), "{part}");
            }
        }
    }
}

#[test]
fn a_node_that_is_restored_late_begins_no_further_history() {
    let restored = |at: u8, id: &str| {
        format!("{at} newRaft {id} [peers: [a,b,c], term: 1, commit: 3, applied: 3, lastindex: 3, lastterm: 1]")
    };
    let run = run_of(&[
        etcd("a", &["1 A became leader at term 2", &restored(10, "A")]),
        etcd("b", &[&restored(11, "B"), "12 B became leader at term 2"]),
        etcd("c", &[&restored(20, "C")]),
    ]);
    assert_tells(&run, &["b leads term 2", "began at 12:00:10"]);
}

#[test]
fn one_candidate_deposes_no_leader_but_all_others_do() {
    let a = etcd("a", &["1 A became leader at term 2"]);
    let b = etcd("b", &["30 B became pre-candidate at term 2", "31 B became pre-candidate at term 2"]);
    let run = |c| run_of(&[a.clone(), b.clone(), etcd("c", &[c])]);
    assert_tells(&run("1 C became follower at term 2"), &["a leads term 2", "b asked for pre-votes 2 times"]);
    assert_tells(
        &run("32 C became pre-candidate at term 2"),
        &["In these lines, nobody has led for 2.0 s", "a fell silent"],
    );
}

#[test]
fn a_leader_that_was_shut_down_is_down_at_the_end() {
    let run = run_of(&[etcd("a", &["1 A became leader at term 2", "9 received terminated signal, shutting down..."])]);
    assert_tells(&run, &["These lines do not show who leads after 12:00:09", "was shut down as the leader"]);
    assert!(Cursor::default().at(&run, i64::MAX)[0].is_down);
}

#[test]
fn nameless_logs_are_told_apart_by_their_times() {
    let own = excerpt("hashicorp-json");
    let overlap = own.split_once('\n').unwrap().1;
    assert_sound(&run_of(&[("a", &*own), ("b", overlap)]));
    let earlier = own.replace("T10:", "T09:").replace(":7}", ":6}");
    assert_eq!(leaders(&run_of(&[("both", own + &earlier)])), "6 #2, 7 #1");
}

#[test]
fn a_follower_of_kraft_names_its_leader_until_it_loses_it() {
    let line = |second: u8, states: &str| {
        format!("[2031-03-04 10:00:0{second},000] INFO [RaftManager nodeId=1] Completed transition to {states}\n")
    };
    let follower = "FollowerState(fetchTimeoutMs=2000, epoch=4, leaderId=3, voters=[1, 2, 3])";
    let first = line(1, &format!("{follower} from Leader(localId=1, epoch=3, epochStartOffset=9)"));
    let run = run_of(&[("k.log", &first)]);
    assert_tells(&run, &["1 names 3 as the leader of term 4."]);
    assert_eq!(leaders(&run), "3 1");
    let second = line(5, &format!("Unattached(epoch=5, voters=[1, 2, 3]) from {follower}"));
    assert_tells(
        &run_of(&[("k.log", first + &second)]),
        &["These lines do not show who leads after 10:00:05", "name is 3."],
    );
}

#[test]
fn the_groups_of_nats_are_separate_runs() {
    let wins = |names: &str| {
        let head = format!("[7] 2031/03/04 10:00:00.000001 [DBG] RAFT [{names}]");
        format!("{head} Sending out voteRequest {{term:1 lastTerm:0}}\n{head} Switching to leader\n")
    };
    let runs = try_read(&[("all.log", wins("aa - _meta_") + &wins("bb - S-R3F-x"))], None).unwrap().runs;
    assert_eq!(
        Vec::from_iter(runs.iter().map(|run| format!("{}: {}", run.title, leaders(run)))),
        ["S-R3F-x: 1 bb", "_meta_: 1 aa"]
    );
}

#[test]
fn other_systems_are_declined_by_name_and_patterns_still_read_them() {
    for (name, text) in [
        ("RabbitMQ", &*excerpt("rabbitmq")),
        ("NuRaft", "10:00:00.1 <Information> RaftInstance: Server is elected as leader for term 2\n"),
        ("SOFAJRaft", "10:00:00,100 INFO Node <red/10.9.0.1:7848> become leader of group, term=2, conf=\n"),
        ("NATS", "[7] 2031/03/04 10:00:00.1 [INF] Self is new JetStream cluster metadata leader\n"),
    ] {
        let reading = try_read(&[("own.log", text)], None).unwrap();
        assert!(reading.runs.is_empty() && reading.declined.unwrap().contains(name), "{name}");
    }
    let patterns = "leader: queue 'red' in vhost '/': candidate -> leader in term: {term}\n";
    let runs = try_read(&[("own.log", excerpt("rabbitmq"))], Some(patterns)).unwrap().runs;
    assert_eq!(leaders(&runs[0]), "9 own");
}

#[test]
fn the_writer_of_a_nameless_line_is_concluded_from_what_it_says() {
    let log = |lines: &[&str]| {
        String::from_iter(lines.iter().map(|line| format!("2031/03/04 10:00:00 [WARN] raft: {line}\n")))
    };
    let rejects = "Rejecting vote request from b:1 since we have a leader: a:1";
    let (stands, follows) =
        ("Node at b:1 [Candidate] entering Candidate state", "Node at a:1 [Follower] entering Follower state");
    let slow = "Failed to contact b:1 in 2.5s";
    for (text, parts) in [
        (&log(&["Added peer b:1, starting replication"])[..], &["own is the leader"][..]),
        (&log(&[stands, "Election won. Tally: 2"]), &["b:1 is the leader"]),
        (&log(&[&format!("{follows} (Leader: \"c:1\")")]), &["a:1 names c:1"]),
        (&log(&["consul: cluster leadership acquired"]), &["own is the leader"]),
        (&log(&[slow, "nomad: shutting down server"]), &["These lines do not", "was shut down"]),
        (
            &format!("host-1 {}", log(&["peer b:1 has newer term, stopping replication"])),
            &["These lines do not", "host-1 stepped down"],
        ),
        (
            &log(&["consul: New leader elected: own", "agent: Caught signal: terminated"]),
            &["These lines do not", "own was shut down"],
        ),
        (&log(&[rejects, slow]), &["a:1 is the leader"]),
        (&log(&[stands, rejects]), &["an unnamed node names a:1"]),
        (
            &log(&["peer b:1 has newer term, stopping replication", follows]),
            &["These lines do not", "a follower had a higher term"],
        ),
        (&log(&[slow, follows])[1..], &["These lines do not show who leads after 10:00:00", "b:1 was unreachable"]),
    ] {
        assert_tells(&run_of(&[("own.log", text)]), parts);
    }
}

#[test]
fn a_single_candidate_among_content_nodes_proves_no_outage() {
    let a = etcd("a", &["1 A is starting a new election at term 2"]);
    let others = [etcd("b", &["0 B became follower at term 2"]), etcd("c", &["0 C became follower at term 2"])];
    assert_tells(&run_of(&[&[a][..], &others].concat()), &["These lines do not show who leads"]);
}

#[test]
fn an_unknown_line_about_an_election_is_named_unless_a_role_follows() {
    let (known, unknown) = ("1 A became leader at term 2", "1 A gives up the leadership");
    let is_named = |lines| run_of(&[etcd("a", lines)]).notices.iter().any(|it| it.contains("gives up the leadership"));
    let (last, first) = ([known, unknown], [unknown, known]);
    assert!(is_named(&last) && !is_named(&first));
}

#[test]
fn an_unread_line_is_named_for_each_log_at_its_newest_end() {
    let log = |id: u32| {
        let line = |second: u32| match second {
            10 => format!("10:00:10 [RaftManager id={id}] Completed transition to Unattached(epoch=2, voters=[])\n"),
            59 => format!("10:00:59 [RaftManager id={id}] Wants to be the leader\n"),
            _ => format!("10:00:{second} waits\n"),
        };
        (format!("{id}.log"), String::from_iter((10..60).rev().map(line)))
    };
    let notices = run_of(&[log(1), log(2)]).notices;
    assert_eq!(notices.iter().filter(|it| it.contains("Wants to be")).count(), 2);
}

#[test]
fn the_regions_of_an_early_tikv_are_separate_runs() {
    let line = |region| {
        format!("2031/03/04 10:00:00.1 raft.rs:1: [INFO] [region {region}] 1{region} became leader at term 7\n")
    };
    assert_eq!(try_read(&[("own.log", line(2) + &line(3))], None).unwrap().runs.len(), 2);
}

#[test]
fn early_and_bare_wordings_name_their_peers() {
    for (line, part) in [
        (
            "10:00:00 aaaa1111aaaa1111 received vote rejection from bbbb2222bbbb2222 at term 4",
            "got no vote from bbbb2222bbbb2222",
        ),
        ("Mar  4 10:00:00 one consul[7]: raft: Failed to contact quorum of nodes, stepping down", "one stepped down"),
        (
            "10:00:00 [RaftManager id=1] Connection to node -2 (two/10.9.0.2:9093) could not be established.",
            "two was unreachable",
        ),
    ] {
        assert_tells(&run_of(&[("own.log", format!("{line}\n"))]), &["", part]);
    }
    let student = run_of(&[("own.log", "raft 1 received vote from 2 at term 4\nraft 2 became follower, term 4\n")]);
    assert_eq!(student.format, "log");
}

#[test]
fn lines_that_begin_within_an_election_or_a_shutdown_tell_it() {
    let stale = "1 A [term: 5] ignored a MsgApp message with lower term from B [term: 4]";
    let lines = [stale, "2 A received MsgVoteResp rejection from C at term 5"];
    assert_tells(
        &run_of(&[etcd("a", &lines)]),
        &["These lines do not show", "they name is bbbb", "election in term 5"],
    );
    let kraft = |lines: &[&str]| {
        let lines = lines.iter().map(|line| format!("10:00:00 [RaftManager id=1] {line}\n"));
        run_of(&[("own.log", String::from_iter(lines))])
    };
    assert_tells(&kraft(&["Election has timed out"]), &["", "1 started one election"]);
    let resigns = "Completed transition to ResignedState(epoch=4, voters=[]) from Leader(epoch=4, voters=[])";
    assert_tells(&kraft(&["Beginning graceful shutdown", resigns]), &["", "1 was shut down as the leader"]);
}

#[test]
fn old_votes_rejected_snapshots_and_lines_without_a_year_are_read() {
    let vote = "1 A [logterm: 2, index: 9, vote: 0] rejected vote from B [logterm: 1, index: 4] at term 5";
    assert_tells(&run_of(&[etcd("a", &[vote])]), &["", "was rejected by"]);
    let snapshot = "2018/03/26 10:00:00 [WARN] raft: InstallSnapshot to {Voter b:8300 b:8300} rejected\n";
    assert_tells(&run_of(&[("own.log", snapshot)]), &["own is the leader"]);
    let lines = "Sep 15 10:00:00 one k3s[7]: raft2020/09/15 10:00:00 INFO: aaaaaaaaaaaaaaa1 became leader at term 2\n\
                 Sep 15 10:00:03 one k3s[7]: health check for peer bbbbbbbbbbbbbbb2 could not connect\n";
    let events = run_of(&[("own.log", lines)]).events;
    assert_eq!(events[events.len() - 1].at_us - events[0].at_us, 3_000_000);
}

/// Returns the lines of one try of a node of etcd at a second: with a pre-vote, with a vote, or with both.
fn tries(node: &str, second: f64, term: u64) -> [Vec<String>; 3] {
    let at = |ms: f64, text: String| format!("{} {node} {text}", second + ms / 1e3);
    let begins = at(0.0, format!("is starting a new election at term {term}"));
    let asks = at(1.0, format!("became pre-candidate at term {term}"));
    let stands = |ms| at(ms, format!("became candidate at term {}", term + 1));
    let sends = |kind: &str| at(2.0, format!("[logterm: 2, index: 9] sent {kind} request to C at term {term}"));
    [
        vec![begins.clone(), asks.clone(), sends("MsgPreVote")],
        vec![begins.clone(), stands(1.0)],
        vec![begins, asks, stands(300.0)],
    ]
}

fn etcd_of(name: &str, lines: &[String]) -> crate::Named {
    etcd(name, &Vec::from_iter(lines.iter().map(String::as_str)))
}

#[test]
fn the_tries_of_one_node_show_an_outage_only_if_it_has_lost_a_leader_and_keeps_asking() {
    let pasts: [&[&str]; 4] = [
        &[],
        &["1 A became follower at term 2"],
        &["1 raft.node: A elected leader B at term 2"],
        &["1 A became leader at term 2", "9 A became follower at term 2"],
    ];
    for (number, past) in pasts.into_iter().enumerate() {
        for (kind, count) in (0..3).flat_map(|kind| (1..5).map(move |count| (kind, count))) {
            let mut lines = Vec::from_iter(past.iter().map(|line| (*line).to_owned()));
            for round in 0..count {
                let term = if kind == 0 { 2 } else { 2 + round };
                lines.extend(tries("A", 10.0 + round as f64, term)[kind].clone());
            }
            let told = told(&run_of(&[etcd_of("a", &lines)]));
            let is_outage = number >= 2 && count > 1;
            assert_eq!(told.contains("nobody"), is_outage, "{lines:#?}\n{told}");
            assert_eq!(told.starts_with("These lines do not show who leads"), !is_outage, "{told}");
            assert_eq!(told.contains("has missed a leader for"), !is_outage && count > 1, "{told}");
        }
    }
}

#[test]
fn an_outage_does_not_begin_with_the_tries_of_a_node_that_was_cut_off_long_before() {
    for past in [&[][..], &["1 C became leader at term 2"]] {
        let asks = |node: &str, from: u32| {
            Vec::from_iter((from..55).flat_map(|second| tries(node, second.into(), 2)[0].clone()))
        };
        let mut files = vec![etcd_of("a", &asks("A", 5)), etcd_of("b", &asks("B", 50))];
        files.extend((!past.is_empty()).then(|| etcd("c", past)));
        assert_tells(&run_of(&files), &["In these lines, nobody has led for 4.0 s, since 12:00:50"]);
    }
}

#[test]
fn no_time_without_a_leader_spans_a_term_whose_leader_may_be_in_a_missing_log() {
    let names = "11 raft.node: A elected leader B at term 3";
    for (between, (second, term), expected_us) in [
        (None, (12, 3), Some(2_000_000)),
        (None, (50, 3), Some(40_000_000)),
        (None, (12, 4), Some(2_000_000)),
        (None, (50, 4), None),
        (Some(names), (12, 4), None),
        (Some(names), (50, 4), None),
    ] {
        let again = format!("{second} A became leader at term {term}");
        let lines = ["1 A became leader at term 2", "10 A became follower at term 2"];
        let lines = Vec::from_iter(lines.into_iter().chain(between).chain([&*again]));
        let reigns = observed::reigns(&run_of(&[etcd("a", &lines)]));
        assert_eq!(reigns[1].leaderless.map(|time| time.us), expected_us, "{lines:?}");
    }
}
