//! The histories of Jepsen, and the pages of Porcupine.

use observed::{Guarantee, Kind, Verdict};
use serde_json::json;

use crate::{judgement, leaders, proof, run_of, sample, texts};

/// A write of 1, then of 2, and then a read of `READ`.
const STEPS: [(u8, &str, &str, &str); 6] = [
    (0, "invoke", "write", "1"),
    (0, "ok", "write", "1"),
    (1, "invoke", "cas", "[1 2]"),
    (1, "ok", "cas", "[1 2]"),
    (2, "invoke", "read", "nil"),
    (2, "ok", "read", "READ"),
];

fn maps(value: impl Fn(&str) -> String) -> Vec<String> {
    let map = |(index, (process, r#type, f, raw)): (usize, (u8, &str, &str, &str))| {
        format!(
            "{{:index {index}, :time {index}000000, :value {}, :type :{type}, :process {process}, :f :{f}}}",
            value(raw)
        )
    };
    STEPS.into_iter().enumerate().map(map).collect()
}

fn verdict(text: &str) -> Verdict {
    judgement(&run_of(&[("history.edn", text)]), Guarantee::Linearizable).verdict
}

#[test]
fn a_stale_read_is_found_in_each_form() {
    let (plain, keyed) = (maps(str::to_owned), maps(|value| format!("[7 {value}]")));
    let console =
        STEPS.map(|(process, r#type, f, value)| format!("INFO  jepsen.util - {process}\t:{type}\t:{f}\t{value}"));
    let records = plain.iter().map(|map| format!("#jepsen.history.Op{map}")).collect::<Vec<_>>().join("\n");
    let pretty = format!("[{}]", plain.join("\n ").replace(", ", ",\n  "));
    for text in
        [plain.join("\n"), keyed.join("\n"), format!("[{}]", plain.join(" ")), pretty, records, console.join("\n")]
    {
        assert_eq!(verdict(&text.replace("READ", "2")), Verdict::Held, "{text}");
        assert_eq!(verdict(&text.replace("READ", "1")), Verdict::Broken, "{text}");
    }
    for old in ["1", "nil"] {
        let run = run_of(&[("history.edn", plain.join("\n").replace("READ", old))]);
        assert_eq!(proof(&run, Guarantee::Linearizable), (String::new(), vec![6, 4]));
        assert!(judgement(&run, Guarantee::Linearizable).text.ends_with("So this is a stale read."));
    }
}

#[test]
fn an_incomplete_history_proves_nothing() {
    let mut lines = maps(|value| value.replace("READ", "2"));
    assert_eq!(verdict(&lines[2..].join("\n")), Verdict::Unknown);
    assert_eq!(verdict(&lines.join("\n").replace(":cas", ":add")), Verdict::Unknown);
    // A call with an unknown outcome may take effect later, and a failed one never does.
    assert_eq!(verdict(&lines.join("\n").replace(":ok, :process 1", ":info, :process 1")), Verdict::Held);
    assert_eq!(verdict(&lines.join("\n").replace(":ok, :process 1", ":fail, :process 1")), Verdict::Broken);
    lines[2] = lines[2].replace("[1 2]", "[1 2}");
    assert_eq!(verdict(&lines.join("\n")), Verdict::Unknown);
}

#[test]
fn few_successes_and_the_cuts_are_told() {
    let failure = "{:type :invoke, :f :read, :process 3}\n{:type :fail, :f :read, :process 3}\n";
    let cut = "{:type :info, :f :start, :process :nemesis}\n\
        {:type :info, :f :start, :value [:isolated {\"n1\" #{\"n2\" \"n3\"}, \"n2\" #{\"n1\"}, \"n3\" #{\"n1\"}}], :process :nemesis}\n";
    let run = run_of(&[("history.edn", maps(str::to_owned)[..2].join("\n") + "\n" + cut + &failure.repeat(20))]);
    assert_eq!(judgement(&run, Guarantee::Linearizable).text, "Only 1 of 21 calls succeeded, so this says little.");
    assert_eq!(run.events[0].kind, Kind::Fault("n1 | n2 n3".into()));
    assert_eq!(verdict(failure), Verdict::Unknown);
}

fn page(data: &serde_json::Value) -> [(&'static str, String); 1] {
    [("porcupine.html", format!("<html><script>\nalert(1)\nconst data = {data}\n\nrender(data)</script></html>"))]
}

#[test]
fn the_calls_of_a_porcupine_page_are_judged() {
    let verdict = |descriptions: [&str; 3], found: usize, is_old: bool| {
        let call = |(at, text): (usize, &str)| json!({ "ClientId": at, "Start": at * 200, "End": at * 200 + 100, "Description": text });
        let history: Vec<_> = descriptions.into_iter().enumerate().map(call).collect();
        let partitions = json!([{ "History": history, "PartialLinearizations": [vec![json!({}); found]] }]);
        let data = if is_old { partitions } else { json!({ "Partitions": partitions, "Annotations": null }) };
        judgement(&run_of(&page(&data)), Guarantee::Linearizable).verdict
    };
    assert_eq!(verdict(["put('k', 'a')", "append('k', 'b')", "get('k') -> 'ab'"], 3, true), Verdict::Held);
    assert_eq!(verdict(["put('k', 'a')", "append('k', 'b')", "get('k') -> 'a'"], 2, true), Verdict::Broken);
    let (put, maybe) = ("put('k', 'a', '0') -> ('OK')", "put('k', 'b', '1') -> ('ErrMaybe')");
    assert_eq!(verdict([put, maybe, "get('k') -> ('b', '2', 'OK')"], 3, false), Verdict::Held);
    assert_eq!(verdict([put, maybe, "get('k') -> ('', '0', 'ErrNoKey')"], 2, false), Verdict::Broken);
    assert_eq!(verdict(["lock", "unlock", "lock"], 3, false), Verdict::Held);
    assert_eq!(verdict(["lock", "lock", "lock"], 1, false), Verdict::Broken);
}

#[test]
fn annotations_give_leaders_crashes_and_failures() {
    let note = |tag: &str, at: u32, text: &str, colour: &str| json!({ "Tag": tag, "Start": at, "End": at + 100, "Description": text, "BackgroundColor": colour });
    let annotations = [
        note("$ Checker", 0, "leader in term 4 = 2", "#C8E6C9"),
        note("$ Failure", 200, "partition = [0] [1] / crash = [2]", "#B3E5FC"),
        note("$ Checker", 400, "agreement failed", "#FFCDD2"),
    ];
    let run = run_of(&page(&json!({ "Partitions": [], "Annotations": annotations })));
    assert_eq!(leaders(&run), "4 2");
    assert!(run.events.iter().any(|event| event.kind == Kind::Stop));
    assert_eq!(run.events.last().unwrap().kind, Kind::Failure("agreement failed".into(), None));
}

#[test]
fn a_gap_in_the_indexes_proves_nothing_unless_the_history_is_of_one_key() {
    let mut steps = maps(str::to_owned);
    steps.drain(2..4);
    let text = steps.join("\n").replace("READ", "2");
    assert_eq!(verdict(&text), Verdict::Unknown);
    let run = run_of(&[("store/independent/7/history.edn", text)]);
    assert_eq!(judgement(&run, Guarantee::Linearizable).verdict, Verdict::Broken);
}

#[test]
fn a_register_may_start_at_zero_but_at_no_other_value() {
    let text = texts(&sample("guess/register-starts-at-0.edn")).remove(0).1;
    assert_eq!(verdict(&text), Verdict::Held);
    assert_eq!(verdict(&text.replace(":value 0", ":value 7")), Verdict::Broken);
    let stale = run_of(&[("history.edn", text.replace(":read, :value 3", ":read, :value 0"))]);
    assert_eq!(proof(&stale, Guarantee::Linearizable).1, [6, 4]);
}

#[test]
fn braces_before_the_steps_and_a_long_result_after_them_hide_nothing() {
    let [zoned, long] =
        ["log-with-gmt", "long-result"].map(|it| texts(&sample(&format!("guess/jepsen-{it}.log"))).remove(0).1);
    let steps = maps(|value| value.replace("READ", "1"));
    let with_maps = format!("{{GMT}} {}\n{}", steps.join("\n{GMT} "), &long[long.find('{').unwrap()..]);
    for text in [zoned, long, with_maps] {
        assert_eq!(proof(&run_of(&[("jepsen.log", text)]), Guarantee::Linearizable).1, [6, 4]);
    }
}

#[test]
fn a_stale_read_says_if_its_leader_was_deposed() {
    let text_if_asked = |server: &str| {
        let call = |to: &str, f: &str, value: u32| {
            [
                json!({ "node": "c", "kind": "call", "to": to, "f": f, "value": value }),
                json!({ "node": "c", "kind": "return", "outcome": "ok", "value": value }),
            ]
        };
        let leads = |node: &str, term: u32| json!({ "node": node, "kind": "role", "role": "leader", "term": term });
        let records =
            [[leads("a", 1), leads("b", 2)], call("b", "write", 1), call("b", "write", 2), call(server, "read", 1)];
        let lines = records.concat().into_iter().enumerate().map(|(time, mut record)| {
            (record["version"], record["time"]) = (json!(1), json!(time));
            format!("{record}\n")
        });
        judgement(&run_of(&[("run.jsonl", String::from_iter(lines))]), Guarantee::Linearizable).text
    };
    assert!(
        text_if_asked("a").ends_with("a was deposed: it still acted as the leader of term 1, but b had won term 2.")
    );
    assert!(text_if_asked("b").ends_with("So this is a stale read."));
}
