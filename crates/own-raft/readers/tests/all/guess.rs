//! What a guess finds, what it doubts, and which lines it offers.

use observed::{Guarantee, Kind, Run, Verdict};
use readers::{Doubt, Files, Patterns};

use crate::{assert_sound, judgement, leaders, sample, texts, try_read, with};

fn case(name: &str) -> String {
    texts(&sample(&format!("guess/{name}.log"))).remove(0).1
}

fn read(text: &str, patterns: Option<&str>) -> (Vec<Run>, Option<Doubt>) {
    let mut files = Files::default();
    files.add("out.log", text.into()).unwrap();
    let reading = readers::read(&files, patterns.map(|it| Patterns::parse(it).unwrap()), |_| true).unwrap();
    let doubt = reading.patterns.unwrap().doubt(&files, &reading.runs);
    (reading.runs, doubt)
}

/// Returns the only run in a text about which the guess has no doubt.
fn sure(text: &str) -> Run {
    let (mut runs, doubt) = read(text, None);
    assert_eq!((runs.len(), doubt), (1, None), "{text}");
    runs.remove(0)
}

/// Takes the first offer so many times, and returns the leaders. No doubt may be left.
fn after_choices(text: &str, choices: usize) -> String {
    let (mut runs, mut doubt) = read(text, None);
    for _ in 0..choices {
        (runs, doubt) = read(text, Some(&doubt.unwrap().offers[0].patterns));
    }
    assert_eq!(doubt, None);
    leaders(&runs[0])
}

#[test]
fn the_words_and_signs_before_nodes_and_terms_are_learned() {
    for (node, term) in
        [("peer#", "term:"), ("Knoten <", "currentTerm = ["), ("节点", "当前任期："), ("", "T:"), ("peer#", "term为")]
    {
        let run = sure(&case("all-nodes-become-one").replace("peer#", node).replace("term:", term));
        assert_eq!(leaders(&run), "1 0, 2 1, 2 2");
        assert!(judgement(&run, Guarantee::ElectionSafety).finding.is_some());
    }
    assert_eq!(leaders(&sure(&case("id-colon-refused"))), "1 1, 2 2");
    assert_eq!(leaders(&sure("2 became leader, term 1\n0 became leader, term 2\n")), "1 2, 2 0");
    let arrows = "000100 S1 <- S0 vote, term 4\n000200 S1 became leader\n000300 S0 <- S1 append, term 4\n";
    assert_eq!(leaders(&sure(arrows)), "0 S1");
}

#[test]
fn nothing_holds_and_nobody_leads_unless_the_nodes_are_told_apart() {
    let lines = "10:00:00 ada become leader, term:2\n10:00:01 bob become leader, term:2\n";
    let test = format!("Test (3A): one ...\n{lines}--- FAIL: TestOne\n");
    let is_silent = |run: &Run| leaders(run).is_empty() && with(run, Verdict::Held).is_empty();
    for (text, patterns) in [
        (lines, None),
        (&test, None),
        (&test.replace("become", "of raft 7 become"), None),
        (&test, Some("term: term:{term}\nleader: become leader\n")),
    ] {
        let (runs, doubt) = read(text, patterns);
        assert!(runs.iter().all(is_silent), "{text}");
        assert!(doubt.unwrap().sentence.starts_with("The nodes cannot be told apart"));
    }
    let two = [("1.log", test.replace("one", "two")), ("2.log", test)];
    assert!(try_read(&two, None).unwrap().runs.iter().all(is_silent));
}

#[test]
fn the_line_of_a_leader_ranks_first_without_any_known_word() {
    let mut text = String::new();
    for (term, node, wins) in [(1, 2, true), (2, 0, false), (2, 1, false), (3, 1, true), (4, 0, true)] {
        let mut print = |node: u32, words: &str| text += &format!("10:00:0{term} узел {} T{term} {words}\n", node % 3);
        print(node, "просит голоса");
        if wins {
            print(node + 1, "голосует");
            print(node + 2, "голосует");
            (0..2).for_each(|_| print(node, "получил голос"));
            print(node, "победил");
            (0..5).for_each(|_| print(node, "рассылает записи"));
        }
    }
    assert_eq!(after_choices(&text, 1), "1 2, 3 1, 4 0");
}

#[test]
fn a_chosen_line_gives_its_node_and_its_term() {
    assert_eq!(after_choices(&case("chinese-two-leaders"), 1), "2 1, 2 4");
    let bare = "10:00:01 1/2 regiert [1 1]\n10:00:02 3/0 regiert [4 4 4]\n10:00:03 3/1 regiert []\n";
    assert_eq!(after_choices(bare, 1), "1 2, 3 0, 3 1");
    let term_first = "10:00:01 [1] 2 has all votes\n10:00:02 [2] 0 has all votes\n10:00:03 [4] 1 has all votes\n";
    assert_eq!(after_choices(term_first, 1), "1 2, 2 0, 4 1");
}

#[test]
fn the_doubt_stays_while_other_lines_look_like_leaders() {
    assert_eq!(after_choices(&case("other-words-for-leader"), 5), "1 S0, 2 S1, 3 S2, 4 S0, 5 S1");
    let mixed = "S0 T1 became leader\nS1 T2 became leader\nS1 T1 became leader\n";
    assert!(read(mixed, None).1.unwrap().sentence.contains("several runs"));
}

#[test]
fn the_file_to_start_from_needs_one_sign_removed() {
    let text = case("chinese-two-leaders");
    let start = read(&text, None).1.unwrap().start;
    assert!(read(&text, Some(&start)).1.is_some());
    let (runs, _) = read(&text, Some(&start.replacen("# leader:", "leader:", 1)));
    assert_eq!(leaders(&runs[0]), "2 1, 2 4");
}

#[test]
fn a_denial_is_no_leader_and_a_part_of_a_name_is_no_term() {
    let lines = [
        "S0 epoch=12 has no rival, become leader",
        "S1 epoch=12 Insufficient remaining votes to become leader",
        "S2 epoch=12 couldn't become leader",
        "S3 epoch=12 become leader failed",
        "S4 epoch=12 knows that S0 became leader",
        "S0 loads xQ-T30 and T31abc",
    ];
    let run = sure(&(lines.join("\n") + "\n"));
    assert_eq!(leaders(&run), "12 S0");
    assert!(run.events.iter().all(|event| event.term == Some(12)));
}

#[test]
fn a_log_that_a_snapshot_has_shortened_drops_nothing() {
    let text = case("log-after-snapshot") + "004000 LEAD S0 T1 became leader\n";
    let unnamed = text.replace("snapshot", "cut").replace("SNAP", "INFO");
    for text in [&text, &unnamed, &text.replace("0} {33 1}]", "0}]")] {
        let run = sure(text);
        assert_sound(&run);
        assert!(run.notices.iter().any(|it| it.starts_with("A snapshot")));
    }
    let without_end = sure(&text.replace("0} {33 1}]", "0} {11 1}]"));
    assert!(judgement(&without_end, Guarantee::LeaderAppendOnly).finding.is_some());
}

#[test]
fn a_red_test_has_its_message_first_and_a_green_one_has_no_failure() {
    let failure = |run: &Run| {
        run.events.iter().find_map(|event| match &event.kind {
            Kind::Failure(text, _) => Some(text.to_string()),
            _ => None,
        })
    };
    let red = sure(&case("red-test-exit-0").replace("--- FAIL", "005100 Test (3B): round 2\n--- FAIL"));
    assert_eq!(leaders(&red), "1 S0");
    assert_eq!(failure(&red).unwrap(), "config.go:600: one(100) failed to reach agreement");
    let green = "=== RUN TestOne\nS0 T1 became leader\n    my_test.go:7: so far so good\n--- PASS: TestOne\n";
    assert_eq!(failure(&sure(green)), None);
}

#[test]
fn lines_may_begin_with_their_node_in_several_ways() {
    let lines = [
        "10:00:00 host 0 became follower, term 0",
        "Test (3A): one ...",
        "10:00:01 Follower 1 became candidate",
        "10:00:02 host 1 became leader, term 1",
        "10:00:03 2 hears of term 3",
        "10:00:04 0 hears of term 3",
    ];
    let told = crate::outages::told(&sure(&(lines.join("\n") + "\n")));
    assert!(told.starts_with("1 leads term 1") && told.contains("later lines reach term 3"), "{told}");
    assert!(!told.contains("has not won"), "{told}");
}

#[test]
fn a_node_can_win_again_in_lines_without_terms() {
    let run = sure("0 becomes leader\n1 becomes leader\n0 becomes leader\n");
    assert!(crate::outages::told(&run).starts_with("0 is the leader"));
}

#[test]
fn a_role_without_a_node_after_the_last_leader_gets_a_notice() {
    let run = sure("S0 T1 became leader\nS1 T2 became leader\nand now I became follower\n");
    assert!(run.notices.iter().any(|it| it.starts_with("Line 3 of")));
}

#[test]
fn a_message_that_is_wrapped_in_its_column_is_read_whole() {
    let lines = [
        (0, "S0 starts election"),
        (0, "at T1"),
        (1, "S1 becomes follower"),
        (1, "at T1"),
        (0, "S0 Granting vote to"),
        (0, "S1 at T2"),
        (1, "S1 Achieved Majority"),
        (1, "for T2"),
    ];
    let run = sure(&lines.map(|(node, text)| format!("{}{text:22}\n", " ".repeat(22 * node))).concat());
    assert_eq!((&*leaders(&run), run.events.last().unwrap().line.number), ("2 S1", 7));
}

#[test]
fn a_term_from_an_earlier_line_is_not_told_as_the_leaders_own() {
    let told = crate::outages::told(&sure("S0 became follower T1\nS1 starts election T1\nS1 became leader\n"));
    assert!(told.contains("1 is the leader") && !told.contains("term"), "{told}");
}

#[test]
fn a_peer_is_not_offered_as_the_term() {
    let (_, doubt) =
        read("S1 is the chief, got a reply from S2\nS1 is the chief, got a reply from S4\nS2 waits\n", None);
    assert!(doubt.unwrap().offers.iter().all(|it| !it.rule.contains("{term}")));
}

#[test]
fn an_unread_line_that_may_end_the_last_reign_is_quoted() {
    let run = sure("S0 became follower T1\nS1 became leader T1\nS1 has lost its leadership\n");
    assert!(run.notices.iter().any(|it| it.contains("has lost its leadership")));
}

#[test]
fn a_term_after_the_time_is_no_clock_and_a_try_is_no_election() {
    let run = sure("001109 T0002 LEAD S1 became leader\n001302 T0002 VOTE S0 Try Starting election\n");
    let told = crate::outages::told(&run);
    assert!(run.events[0].at_us == 110_900 && !told.contains("started"), "{told}");
}

#[test]
fn nodes_that_print_into_another_test_are_dropped_or_doubted() {
    let first = "Test (2A): one ...\nS0 became follower T1\nS1 became leader T1\n  ... Passed\nS1 became follower T0\n";
    let second = "Test (2A): two ...\nS0 became candidate T7\nS0 became leader T1\n";
    let is_doubted = |run: &Run| run.notices.iter().any(|it| it.contains("the test before"));
    let (runs, _) = read(&format!("{first}{second}"), None);
    assert!(crate::outages::told(&runs[0]).contains("S1 leads term 1"));
    assert_eq!(Vec::from_iter(runs.iter().map(is_doubted)), [false, true]);
    assert!(!read(&format!("{first}PASS\n{second}"), None).0.iter().any(is_doubted));
}

#[test]
fn an_offer_reads_a_term_that_its_line_names() {
    let waits = "S0 waits T2\nS1 waits T2\n".repeat(20);
    let text = format!("{waits}S0 is the chief, term is 3\n");
    assert_eq!(after_choices(&text, 1), "3 S0");
}
