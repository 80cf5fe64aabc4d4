//! Tests correct programs, programs with planted bugs, and programs that misbehave.

use std::time::{Duration, Instant};

use observed::published::{Reader, Record};
use observed::{Guarantee, Judgement, Verdict};
use tester::{Fault, Fields, Options, Problem, Tested};

/// The time for all rounds of one program.
const RUN_MAX: Duration = Duration::from_secs(300);

fn node(flags: &str) -> Options {
    let words = [env!("CARGO_BIN_EXE_test-node")].into_iter().chain(flags.split_whitespace());
    Options::new(words.map(Into::into).collect())
}

fn shell(script: &str) -> Options {
    Options { nodes: 2, ..Options::new(["sh", "-c", script].map(Into::into).into()) }
}

fn test(options: &Options) -> Result<Tested, Problem> {
    let since = Instant::now();
    tester::test(options, &mut |phase| {
        assert!(since.elapsed() < RUN_MAX, "not within {RUN_MAX:?}: {phase}");
        true
    })
}

fn run_of(records: &[Record]) -> observed::Run {
    let mut reader = Reader::default();
    assert!(records.iter().all(|record| reader.add_own(record)));
    reader.finish().unwrap()
}

fn judge(records: &[Record]) -> Vec<Judgement> {
    observed::judge(&run_of(records))
}

fn with(judgements: &[Judgement], verdict: Verdict) -> Vec<Guarantee> {
    judgements.iter().filter(|it| it.verdict == verdict).map(|it| it.guarantee).collect()
}

fn passes(options: &Options) -> Vec<Guarantee> {
    let tested = test(options).unwrap();
    let judgements = judge(&tested.records);
    assert_eq!(with(&judgements, Verdict::Broken), [], "{judgements:#?}");
    assert_eq!(observed::wrong_step(&run_of(&tested.records)), None);
    assert_eq!((tested.problem, tested.warnings), (None, Vec::new()));
    with(&judgements, Verdict::Held)
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_example_passes_all_faults() {
    let held = passes(&node(""));
    for guarantee in
        [Guarantee::OneVoteATerm, Guarantee::LogMatching, Guarantee::CommitByMajority, Guarantee::Linearizable]
    {
        assert!(held.contains(&guarantee), "{guarantee:?} is not in {held:?}");
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_papers_raft_passes_in_another_dialect_and_without_ids() {
    assert!(passes(&node("--paper --camel --pairs --no-ids")).contains(&Guarantee::CommitByMajority));
}

/// A busy machine can spoil a scripted fault, so it is repeated until the test ends at a violation.
fn finds(options: Options, fault: Fault, guarantee: Guarantee, words: &str) -> Vec<Guarantee> {
    let options = Options { faults: vec![fault], rounds: 20, ..options };
    for _ in 0..5 {
        let judgements = judge(&test(&options).unwrap().records);
        let found = judgements.iter().find(|it| it.guarantee == guarantee).unwrap();
        // One bug can break another guarantee first.
        if found.verdict == Verdict::Broken && found.text.contains(words) {
            return with(&judgements, Verdict::Broken);
        }
    }
    panic!("{guarantee:?} was not found broken with {words:?}");
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_second_vote_is_found() {
    finds(node("--without vote_once"), Fault::SplitVote, Guarantee::OneVoteATerm, "gives a second vote");
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_vote_for_a_worse_log_is_found() {
    let options = node("--without compare_logs_before_voting --camel");
    finds(options, Fault::Lag, Guarantee::NoVoteForAWorseLog, "votes for a worse log");
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_longer_log_of_an_earlier_term_gets_to_ask_for_votes() {
    let options =
        Options { faults: vec![Fault::LongerLog], rounds: 20, ..node("--without compare_logs_before_voting") };
    let is_for_a_longer_and_older_log = |vote: &Record| {
        let logs = vote.log.zip(vote.candidate_log);
        logs.is_some_and(|(own, theirs)| theirs.index > own.index && theirs.term < own.term)
    };
    // On a busy machine, this program can give another wrong vote first.
    let mut runs = (0..5).map(|_| test(&options).unwrap().records);
    let records = runs.find(|records| records.iter().any(is_for_a_longer_and_older_log));
    assert!(with(&judge(&records.unwrap()), Verdict::Broken).contains(&Guarantee::NoVoteForAWorseLog));
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_missing_check_of_the_previous_entry_is_found() {
    let options = node("--without check_previous_entry --pairs");
    finds(options, Fault::Lag, Guarantee::LogMatching, "does not check the previous entry");
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_commit_without_a_majority_is_found_with_a_mapping_file() {
    let mapping = r#"{"term": "t", "last_log_index": "i", "lastLogTerm": "j", "vote_granted": "g", "prev_log_index": "p",
        "prev_log_term": "q", "leader_commit": "c", "entries": "e"}"#;
    let options = Options { fields: Fields::parse(mapping).unwrap(), ..node("--without full_majority --short") };
    finds(options, Fault::Cut, Guarantee::CommitByMajority, "without a majority");
    assert!(Fields::parse(r#"{"epoch": "t"}"#).unwrap_err().contains("prev_log_index"));
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_stale_read_is_found_by_the_history_alone() {
    let options = node("--without confirm_leadership_before_read");
    assert_eq!(finds(options, Fault::Cut, Guarantee::Linearizable, "stale read"), [Guarantee::Linearizable]);
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn unknown_fields_leave_only_the_history_and_a_warning() {
    let tested = test(&Options { faults: vec![Fault::Kill], ..node("--short --paper") }).unwrap();
    assert!(tested.warnings[0].contains("--fields"), "{:?}", tested.warnings);
    assert_eq!(tested.records.iter().filter(|record| record.kind == "start").count(), 6);
    assert!(!with(&judge(&tested.records), Verdict::Held).contains(&Guarantee::ElectionSafety));
}

const INIT_OK: &str = r#"read -r _; echo '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}';"#;

/// Returns a script that accepts all writes, answers each read with these fields, and copies its input to standard error.
fn store(read: &str) -> String {
    format!(
        r#"ends=',}}'; field() {{ rest=${{line#*\"$1\":}}; echo "${{rest%%["$ends"]*}}"; }}
        while read -r line; do
            echo "$line" >&2; type=$(field type); body="\"type\":${{type%?}}_ok\""
            case $type in *read*) body='{read}';; esac
            echo "{{\"src\":$(field dest),\"dest\":$(field src),\"body\":{{$body,\"in_reply_to\":$(field msg_id)}}}}"
        done"#
    )
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn messages_are_numbered_as_in_maelstrom_and_a_written_key_must_exist() {
    let script = format!("seq 2500 >&2; {}", store(r#""type":"error","code":20"#));
    let tested = test(&Options { nodes: 1, clients: 4, faults: Vec::new(), ..shell(&script) }).unwrap();
    assert_eq!(with(&judge(&tested.records), Verdict::Broken), [Guarantee::Linearizable]);
    let inputs = tested.stderr.lines().skip(2_500).map(|line| line.split_once(" n0 ").unwrap().1);
    let mut counts = std::collections::HashMap::new();
    for (id, line) in inputs.enumerate() {
        let message: serde_json::Value = serde_json::from_str(line).unwrap();
        let count = counts.entry(message["src"].to_string()).or_insert(0);
        *count += 1;
        assert!(message["id"] == id && message["body"]["msg_id"] == *count, "{line}");
    }
    assert_eq!(counts.len(), 6, "`init` and the probe have a client each");
}

/// Tests a correct store of one node, to which `bug` adds an arm of a `case` over the type of each request.
fn test_store_with(bug: &str, patience: Duration) -> Tested {
    let script = format!(
        r#"ends=',}}'; field() {{ rest=${{line#*\"$1\":}}; rest=${{rest%%["$ends"]*}}; eval "$1=\$rest"; }}
        fail() {{ body="\"type\":\"error\",\"code\":$1"; }}
        while read -r line; do
            for name in type key value from to src dest msg_id; do field $name; done
            type=${{type#?}}; type=${{type%?}}; body="\"type\":\"${{type}}_ok\""
            [ $type = init ] || eval "has=\${{register$key:-null}}"
            case $type in
                {bug}
                read) body="$body,\"value\":$has";;
                write) eval "register$key=$value";;
                cas) if [ $has = $from ]; then eval "register$key=$to"; else fail 22; fi;;
            esac
            echo "{{\"src\":$dest,\"dest\":$src,\"body\":{{$body,\"in_reply_to\":$msg_id}}}}"
        done"#
    );
    let options = Options { nodes: 1, faults: Vec::new(), patience, ..shell(&script) };
    test(&options).unwrap()
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_wrong_answer_to_a_compare_and_set_is_a_violation() {
    for code in [20, 22] {
        let tested = test_store_with(&format!("cas) fail {code};;"), RUN_MAX);
        let step = observed::wrong_step(&run_of(&tested.records)).unwrap();
        assert!(step.text.starts_with("n0 refuses a compare-and-set"), "{step:?}");
        assert!(!tested.has_passed() && tested.problem.is_none());
    }
    for bug in [
        r#"cas) eval "register$key=$to";;"#,
        r#"cas) [ $has = $from ] || fail 22;;"#,
        r#"cas) [ $has = $from ] || fail 22; eval "register$key=$to";;"#,
    ] {
        let judgements = judge(&test_store_with(bug, RUN_MAX).records);
        assert_eq!(with(&judgements, Verdict::Broken), [Guarantee::Linearizable], "{bug}");
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_store_that_only_fails_for_a_while_passes() {
    // The second bug fails every seventh call of each client, beginning with the probe's first compare-and-set.
    for bug in ["", "$([ $((msg_id % 7)) = 2 ] && echo $type)) fail 11;;"] {
        let tested = test_store_with(bug, RUN_MAX);
        assert!(tested.has_passed(), "{bug}: {:?}", tested.problem);
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn an_operation_that_never_succeeds_ends_the_test() {
    for (bug, beginning, ending) in [
        ("cas) fail 10;;", "no `cas` has succeeded", "the error 10"),
        ("cas) fail 13;;", "no `cas` has succeeded", "the error 13"),
        ("read) fail 11;;", "no `read` has succeeded", "the error 11"),
        ("read) continue;;", "no `read` has succeeded", "no answer"),
        ("write) fail 11;;", "no write has succeeded", "the error 11"),
    ] {
        let problem = test_store_with(bug, Duration::from_secs(3)).problem;
        let said = problem.expect(bug).to_string();
        assert!(said.starts_with(beginning) && said.contains(ending), "{bug}: {said}");
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_test_without_calls_ends_at_its_time_limit_and_has_its_latency() {
    let options = Options {
        nodes: 3,
        rate: 0.0,
        latency: Duration::from_millis(20),
        faults: vec![Fault::Delay],
        rounds: u32::MAX,
        time_limit: Some(Duration::from_secs(1)),
        ..node("")
    };
    let tested = test(&options).unwrap();
    let first = |kind| tested.records.iter().find(|it| it.kind == kind)?.time.as_ref()?.as_f64();
    assert!(tested.has_passed() && first("call").is_none());
    assert!(first("receive").unwrap() - first("send").unwrap() > 0.0199);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_program_that_misbehaves_gets_a_sentence() {
    let flood = r#"yes '{"src":"n0","dest":"c99","body":{}}'"#;
    // These lines are too few for the limit of one node.
    let burst = r#"yes '{"src":"n0","dest":"n1","body":{}}' | head -n 45000"#;
    let answer = r#"echo '{"src":"n0","dest":"c99","body":{}}'"#;
    for (script, patience_s, said) in [
        ("echo 'no such module' >&2; exit 3".to_owned(), 20, "has exited (exit status: 3)"),
        ("echo 'no such module' >&2; exit 3".to_owned(), 20, "\n  no such module"),
        (format!("{INIT_OK} read -r _; kill -s SEGV $$"), 20, "SIGSEGV"),
        (format!("{INIT_OK} sleep 600"), 1, "hang"),
        (format!("{INIT_OK} {flood}"), 60, "floods"),
        (format!("{INIT_OK} {burst}; while read -r _; do {answer}; done"), 10, "floods"),
        ("seq 3000 >&2; echo 'panic: oh' >&2; seq 99 >&2".to_owned(), 20, "\n  panic: oh\n  1\n"),
        (format!("echo locking >&2; {INIT_OK} sleep 600"), 1, "locking"),
        (INIT_OK.replace("src", "from") + "sleep 600", 20, "answers `init` with"),
        (INIT_OK.replace("in_reply_to", "msg_id") + "sleep 600", 20, "answers `init` with"),
        (store(r#""type":"write_ok""#), 20, "answers `read` with"),
        ("cat /dev/zero".to_owned(), 60, "floods"),
        ("echo Starting up; sleep 600".to_owned(), 20, "no messages, such as \"Starting up\""),
    ] {
        let options = Options { patience: Duration::from_secs(patience_s), ..shell(&script) };
        let problem = test(&options).map_or_else(|problem| problem, |tested| tested.problem.unwrap());
        assert!(problem.to_string().contains(said), "{script}: {problem}");
    }
    let missing = test(&Options::new(vec!["no-such-raft".into()])).unwrap_err();
    assert!(missing.to_string().starts_with("no-such-raft cannot be started"));
}

/// Returns lines of messages. Each row has a sender, a receiver and the fields of the body.
fn lines(rows: &[(u8, u8, &str)]) -> String {
    let line =
        |(from, to, body): &(u8, u8, &str)| format!("{{\"src\":\"n{from}\",\"dest\":\"n{to}\",\"body\":{{{body}}}}}\n");
    rows.iter().map(line).collect()
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn the_habits_of_correct_programs_break_nothing() {
    let ask = r#""term":1,"last_log_index":-1,"last_log_term":-1"#;
    let first = r#""term":1,"prev_log_index":-1,"prev_log_term":-1,"entries":[["a",1]],"leader_commit":0"#;
    let echo = format!(r#"{first},"success":true"#);
    let pre_vote = r#""type":"pre_vote","term":1,"last_log_index":0,"last_log_term":0,"msg_id":7"#;
    let text = lines(&[
        // A pre-vote is no vote.
        (4, 1, pre_vote),
        (1, 4, r#""term":1,"granted":true,"in_reply_to":7"#),
        (0, 1, &format!(r#"{ask},"msg_id":1"#)),
        // The answer has the voter's old term, and the field of an append's answer.
        (1, 0, r#""term":0,"success":true,"in_reply_to":1"#),
        // The commit index counts entries, so 0 commits nothing. The answer repeats the append.
        (0, 1, first),
        (1, 0, &echo),
    ]);
    let records = tester::of_lines(&text, &Fields::default());
    assert_eq!(with(&judge(&records), Verdict::Broken), []);
    let kinds = |node: &str| {
        records.iter().filter(|it| it.node == node && it.inferred.is_some()).map(|it| &*it.kind).collect::<Vec<_>>()
    };
    assert_eq!(kinds("n0"), ["role", "vote", "role", "append"]);
    assert_eq!(kinds("n1"), ["role", "vote", "append"]);
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_leader_that_accepts_entries_of_an_earlier_term_is_named() {
    let append = |term| {
        format!(
            r#""term":{term},"prev_log_index":0,"prev_log_term":0,"entries":[{{"term":{term}}}],"leader_commit":0,"msg_id":1"#
        )
    };
    let accepts = r#""term":2,"success":true,"in_reply_to":1"#;
    let (old, new) = (append(1), append(2));
    let records = tester::of_lines(&lines(&[(1, 2, &new), (0, 1, &old), (1, 0, accepts)]), &Fields::default());
    assert_eq!(with(&judge(&records), Verdict::Broken), [Guarantee::LeaderAppendOnly]);
    let failure = records.iter().find(|it| it.kind == "failure").unwrap();
    assert!(failure.node == "n1" && failure.text.as_ref().unwrap().contains("although it has reached term 2"));
    // The answer of a correct node can be printed late.
    let records = tester::of_lines(&lines(&[(0, 1, &old), (1, 2, &new), (1, 0, accepts)]), &Fields::default());
    assert_eq!(with(&judge(&records), Verdict::Broken), []);
}
