//! The viewer without a browser: its answers, its pictures, and where its marks lead.

use std::fs;

use readers::Files;
use viewer::Session;
use viewer::protocol::{Extent, Frame, Gesture, Lines, Report, Request, Response, Side};

fn open(folder: &str) -> Session {
    let mut files = Files::default();
    let folder = format!("{}/../readers/tests/samples/{folder}", env!("CARGO_MANIFEST_DIR"));
    let mut paths: Vec<_> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    for path in paths {
        files.add(&path.display().to_string(), fs::read(path).unwrap()).unwrap();
    }
    Session::open(files, None, |_| ()).unwrap()
}

#[derive(Default)]
struct Shown {
    report: Report,
    frame: Frame,
    lines: Option<Lines>,
    link: Option<String>,
}

impl Shown {
    fn of(session: &mut Session) -> Shown {
        let mut shown = Shown::default();
        for response in session.take_responses() {
            match response {
                Response::Report(report) => shown.report = *report,
                Response::Frame(_, frame) => shown.frame = *frame,
                Response::Lines(lines) => shown.lines = Some(lines),
                Response::Link(link) => shown.link = link,
                other => panic!("{other:?}"),
            }
        }
        shown
    }

    fn after(session: &mut Session, gesture: Gesture) -> Shown {
        session.handle(Request::View(Side::Theirs, gesture));
        Shown::of(session)
    }

    fn line(&self) -> &str {
        let lines = self.lines.as_ref().unwrap();
        &lines.texts[(lines.selected.unwrap().number - lines.numbers.0) as usize]
    }
}

#[test]
fn the_first_answer_says_why_the_leader_changed_and_each_mark_has_its_line() {
    let mut session = open("etcd-json");
    let first = Shown::of(&mut session);
    assert!(first.report.headline.starts_with("n2 leads term 3"), "{}", first.report.headline);
    assert!(first.report.summary.starts_with("n3 went down"));
    assert!(first.line().contains("became leader at term 3"));
    assert_eq!((first.frame.columns.join(", "), first.frame.indexes), ("role, term, voted for".to_owned(), vec![]));
    assert!(first.frame.picture.legend.iter().any(|(_, meaning)| meaning.contains("guessed")));

    let (_, outline) = first.frame.picture.paths.iter().find(|(class, _)| class == "warning").unwrap();
    let point: Vec<f64> = outline[1..].split([' ', 'm']).take(2).map(|it| it.parse().unwrap()).collect();
    let clicked = Shown::after(&mut session, Gesture::Click(point[0], point[1] - 9.0));
    assert!(clicked.line().contains("higher term"), "{}", clicked.line());
    let warning = first.report.leaders[1].warnings[0].source.as_ref().unwrap();
    assert!(Shown::after(&mut session, Gesture::Go(warning.place)).line().contains("lost TCP streaming connection"));
}

#[test]
fn a_broken_test_is_chosen_and_shown_at_its_first_violation() {
    let mut session = open("course");
    let first = Shown::of(&mut session);
    assert_eq!(
        (first.report.chosen, &*first.report.headline),
        (1, "S1 breaks the guarantee “Leader Append-Only” at 3.800 s.")
    );
    let commands: Vec<_> = first.frame.nodes[1].entries.iter().flatten().map(|entry| &*entry.command).collect();
    assert_eq!(commands, ["a", "x"]);
    session.handle(Request::Choose(0));
    assert!(!Shown::of(&mut session).report.is_broken);
    session.handle(Request::Choose(1));
    assert_eq!(Shown::of(&mut session).report, first.report);

    session.handle(Request::Share(Extent::Everything));
    session.take_responses();
    session.handle(Request::Link);
    let (link, mut files) = (Shown::of(&mut session).link.unwrap(), Files::default());
    for added in ["%20", "%0D%0A%3E%20", "%E2%80%8B", "%2520"] {
        let changed = format!("{}{added}{}%22", &link[..30], &link[30..]);
        assert_eq!(viewer::bundle_of(&changed), viewer::bundle_of(&link), "{added}");
    }
    files.add("link", viewer::bundle_of(&link)).unwrap();
    assert_eq!(Shown::of(&mut Session::open(files, None, |_| ()).unwrap()).report, first.report);
    assert!(Files::default().add("link", viewer::bundle_of(&link[..link.len() - 9])).is_err());
}

#[test]
fn no_gesture_loses_the_picture() {
    for folder in ["etcd-3.4-plain", "hashicorp", "tikv", "course"] {
        let mut session = open(folder);
        let gestures =
            [Gesture::Zoom(1e-30, Some(-50.0)), Gesture::Pan(1e18), Gesture::RealTime(true), Gesture::Click(1e9, 0.0)];
        let more =
            [Gesture::Resize(0.0), Gesture::End(true), Gesture::Step(true), Gesture::End(false), Gesture::Step(false)];
        for gesture in
            gestures.into_iter().chain(more).chain([Gesture::Zoom(1e30, None), Gesture::RealTime(false), Gesture::Fit])
        {
            let paths = Shown::after(&mut session, gesture).frame.picture.paths;
            assert!(
                !paths.is_empty() && paths.iter().all(|(_, it)| !it.contains("NaN") && !it.contains("inf")),
                "{gesture:?}"
            );
        }
    }
}

#[test]
fn no_gap_is_named_while_the_old_leader_still_leads() {
    let names_a_gap = |steps_down_at: u32| {
        let rows = [
            (0, "a", "leader", 1),
            (steps_down_at, "a", "follower", 1),
            (2, "b", "candidate", 2),
            (8, "b", "leader", 2),
        ];
        let line = |(time, node, role, term)| {
            format!(
                "{{\"version\":1,\"kind\":\"role\",\"time\":{time},\"node\":\"{node}\",\"role\":\"{role}\",\"term\":{term}}}\n"
            )
        };
        let mut files = Files::default();
        files.add("run.jsonl", rows.map(line).concat().into_bytes()).unwrap();
        let shown = Shown::after(&mut Session::open(files, None, |_| ()).unwrap(), Gesture::Resize(1_200.0));
        shown.frame.picture.labels.iter().any(|label| label.text.starts_with("no leader"))
    };
    assert_eq!((names_a_gap(1), names_a_gap(9)), (true, false));
}

fn report_of(text: &str) -> Report {
    Shown::of(&mut session_of(text, None)).report
}

#[test]
fn a_leader_that_is_elected_again_is_no_change() {
    let line = |(node, term)| format!("10:00:0{term}.0 raft: {node} became leader at term {term}\n");
    let report = report_of(&[(1, 2), (2, 3), (1, 4), (1, 5)].map(line).concat());
    assert_eq!(report.headline, "1 leads term 5, since 10:00:05.000.");
    assert!(report.summary.contains("The leader changed 2 times."), "{}", report.summary);
}

#[test]
fn a_suspicion_before_the_first_violation_is_in_the_first_answer() {
    let report = report_of(
        "000100 LEAD S0 became leader in T1\n000200 LOG1 S0 T1 has [{0 <nil>} {1 7}]\n000300 LOG1 S0 T1 has [{0 <nil>} {1 8}]\n\
         000400 LEAD S0 became leader in T1\napply error: commit index=1 server=1 8 != server=2 7\n",
    );
    assert!(report.is_broken && report.summary.contains("Before that, S0 may have broken"), "{}", report.summary);
}

fn session_of(text: &str, patterns: Option<&str>) -> Session {
    let mut files = Files::default();
    files.add("out.log", text.into()).unwrap();
    Session::open(files, patterns, |_| ()).unwrap()
}

#[test]
fn a_doubt_comes_first_and_its_offer_leads_to_the_evidence() {
    let text = "000100 INFO S0 T2 <b> rules\n000200 INFO S1 T2 <b> rules\n--- FAIL: TestMine (0.1s)\n";
    let report = report_of(text);
    assert!(report.headline.starts_with("The guessed patterns find no line"));
    assert!(report.summary.contains("TestMine"));
    let shown = Shown::of(&mut session_of(text, Some(&report.patterns.unwrap().offers[0].patterns)));
    assert!(shown.report.summary.contains("S0 and S1 are both leaders of term 2"));
    assert!(shown.line().contains("S1 T2"));
    assert!(report_of("--- FAIL: TestMine (0.1s)\n").headline.contains("TestMine"));
}

#[test]
fn the_view_opens_at_the_evidence_with_the_entry_of_the_verdict() {
    let log = |command: u32| format!("S0 T1 has [{}1:{command} {}]\n", "1:1 ".repeat(14), "1:1 ".repeat(30));
    let later = String::from_iter((1..500).map(|term| format!("S0 T{term} leads\n")));
    let patterns = "node: S{node}\nterm: T{term}\nleader: leads\nlog: has [{log}]\nentry: {term}:{command}\n";
    let mut session = session_of(&format!("S0 T1 leads\n{}{}{later}", log(7), log(8)), Some(patterns));
    let first = Shown::of(&mut session);
    assert!(first.report.summary.contains("entry 15") && first.frame.indexes.contains(&15));
    assert_ne!(Shown::after(&mut session, Gesture::Fit).frame.picture, first.frame.picture);
}

#[test]
fn a_stall_is_the_headline_and_the_view_begins_at_its_messages() {
    let asked = r#"RequestVote {"Term":4,"Own":[1,…3 more…,"a…]} → reply {"Term":4,"VoteGranted":false}"#;
    let records = [
        serde_json::json!({ "version": 1, "node": "n1", "kind": "start", "time": 0 }),
        serde_json::json!({ "version": 1, "node": "n1", "kind": "stall", "time": 2, "text": "It never asks.", "original": format!("{asked}\nraft.go:7 in ticker: select {{}}") }),
        serde_json::json!({ "version": 1, "node": "", "kind": "failure", "time": 9, "text": "no leader" }),
    ];
    let mut files = Files::default();
    files.add("red.jsonl", records.map(|it| it.to_string()).join("\n").into_bytes()).unwrap();
    let shown = Shown::of(&mut Session::open(files, None, |_| ()).unwrap());
    assert!(shown.report.headline.starts_with("A lead, not proven: progress stops at"), "{:?}", shown.report);
    assert_eq!(shown.report.stall.unwrap().text, "It never asks.");
    let cards = Vec::from_iter(shown.lines.unwrap().original.lines().map(viewer::message_card::cards));
    let names =
        |card: &viewer::message_card::MessageCard| Vec::from_iter(card.fields.iter().map(|(name, ..)| name.clone()));
    assert_eq!(Vec::from_iter(cards[0].iter().map(names)), [["Term", "Own"], ["Term", "VoteGranted"]]);
    assert_eq!(cards[0][1].fields[1].2, "whether the candidate has this vote");
    assert_eq!(cards[1], []);
    let vote = viewer::message_card::cards(r#"Ask {"LastLogTerm":1} → reply {"Success":false}"#);
    assert_eq!(vote[1].fields[0].2, cards[0][1].fields[1].2);
}

#[test]
fn a_complaint_leads_to_the_instant_of_its_line() {
    for zone in ["Z", "+0200", "-0330"] {
        let line = |level: &str, time: &str, text: &str| {
            let own = format!(r#"{{"level":"{level}","ts":"2031-03-04T{time}{zone}","msg":"{text}"}}"#);
            format!("Mar 04 {} one etcd[7]: {own}\n", &time[..8])
        };
        let log = line("info", "10:00:01.250", "aaaaaaaaaaaaaaa1 became leader at term 5")
            + &line("warn", "10:00:04.750", "slow fdatasync");
        let mut files = Files::default();
        files.add("n1.log", log.into_bytes()).unwrap();
        let report = Shown::of(&mut Session::open(files, None, |_| ()).unwrap()).report;
        let (_, _, (complaint, _)) = &report.complaints[0];
        let event = report.details[0].source.as_ref().unwrap();
        assert_eq!(complaint.place.line, event.place.line);
        assert_eq!(complaint.place.at_us, event.place.at_us);
        assert!(report.details[0].text.ends_with("at 10:00:04.750."), "{report:?}");
    }
}

/// Returns the files of a sample folder, each on its own if the folder is a collection.
fn samples() -> Vec<Vec<(String, String)>> {
    let read = |folder: &str| {
        let folder = format!("{}/../readers/tests/samples/{folder}", env!("CARGO_MANIFEST_DIR"));
        let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
        let named = |path: std::path::PathBuf| {
            let name = path.file_name().unwrap().to_str().unwrap();
            (format!("home/{}/{name}", SECRETS[0]), fs::read_to_string(&path).unwrap())
        };
        let mut files: Vec<_> = paths.map(named).collect();
        files.sort();
        files
    };
    let whole = sweep::sample(2, ["hashicorp", "course", "etcd-json", "etcd-3.4-plain", "tikv"]).map(read);
    let single = sweep::sample(8, [read("excerpts"), read("guess")].concat()).map(|file| vec![file]);
    whole.chain(single).collect()
}

const SECRETS: [&str; 4] = ["swordfish", "hunter2", "90210817", "§$%*"];

/// Puts secrets into lines of their own, and into the unused rest of the other lines.
fn with_secrets(text: &str) -> String {
    let [word, mixed, number, signs] = SECRETS;
    let mut changed = format!("[ERROR] login as {word} failed: password={mixed}\n");
    for line in text.lines() {
        // The message of a failed test is the headline, so all of it is used.
        let is_shown_whole = ["FAIL", ".go:", "Test"].iter().any(|mark| line.contains(mark));
        changed += &match line.strip_suffix('}') {
            Some(object) if line.starts_with("{\"") => {
                format!(r#"{object},"pin":{number},"key":"a\n{word} {signs}"}}"#)
            }
            _ if is_shown_whole || line.ends_with('}') => line.to_owned(),
            _ => format!("{line}  dsn=db://{word}:{mixed}@host/{number} {signs}"),
        };
        changed.push('\n');
    }
    changed + &format!("export TOKEN={mixed} {number}\n")
}

fn session_of_files(texts: &[(String, String)]) -> Session {
    let mut files = Files::default();
    for (name, text) in texts {
        files.add(name, text.clone().into_bytes()).unwrap();
    }
    Session::open(files, None, |_| ()).unwrap()
}

/// Returns the files that the receiver of a link or of a saved page gets, and all their text.
fn received(session: &mut Session, request: Request) -> (Files, String) {
    session.handle(request);
    let base64 = match session.take_responses().pop() {
        Some(Response::Link(Some(base64)) | Response::Page(base64)) => base64,
        other => panic!("{other:?}"),
    };
    let mut files = Files::default();
    files.add("link", viewer::bundle_of(&base64)).unwrap();
    let texts = files.all.iter().flat_map(|file| [file.name.as_str(), file.text()]);
    let text = texts.chain(files.patterns.as_deref()).collect::<Vec<_>>().join("\n");
    (files, text)
}

#[test]
fn a_link_and_a_page_have_the_same_leaders_and_verdicts_but_no_unused_word() {
    for mut texts in samples() {
        let name = texts[0].0.clone();
        for (_, text) in texts.iter_mut().filter(|(name, _)| !name.ends_with(".patterns")) {
            *text = with_secrets(text);
        }
        texts.push((format!("home/{0}/{0}.env", SECRETS[0]), format!("KEY={}\n", SECRETS[1])));
        let mut sender = session_of_files(&texts);
        let sent = Shown::of(&mut sender);
        for request in [Request::Link, Request::Page] {
            let (files, text) = received(&mut sender, request);
            for secret in SECRETS {
                assert!(!text.contains(secret), "{name} gives {secret} away:\n{text}");
            }
            let got = Shown::of(&mut Session::open(files, None, |_| ()).unwrap());
            let answers = |shown: &Shown| {
                let Report { leaders, guarantees, .. } = &shown.report;
                let leaders = leaders.iter().map(|leader| {
                    let line = leader.title.source.as_ref().map(|source| source.label.clone());
                    (leader.at.clone(), leader.title.text.clone(), leader.reason.text.clone(), line)
                });
                let verdicts = guarantees.iter().map(|judged| judged.verdict);
                (Vec::from_iter(leaders), Vec::from_iter(verdicts), shown.report.runs.clone())
            };
            assert_eq!(answers(&got), answers(&sent), "{name}");
            assert_eq!(got.frame.nodes, sent.frame.nodes, "{name}");
        }
    }
}

#[test]
fn a_failed_test_shares_its_last_message_but_not_its_earlier_remarks() {
    let roles: String = (0..12)
        .map(|step| {
            let role = ["candidate", "leader", "follower"][step % 3];
            format!("10:00:{step:02}.000 S{} T{} became {role}\n", step / 3 % 3, 1 + step / 3)
        })
        .collect();
    let remarks = SECRETS.map(|secret| format!("    setup_test.go:10: using password {secret}\n")).concat();
    let message = "    test_test.go:55: the log is too long\n";
    let head = "--- FAIL: TestElection (3.0s)\n";
    for end in [[head, &remarks, message], [&remarks, message, head]] {
        let text = format!("=== RUN   TestElection\n{roles}{}FAIL\n", end.concat());
        let mut sender = session_of_files(&[("test.log".to_owned(), text)]);
        sender.take_responses();
        let (_, shared) = received(&mut sender, Request::Link);
        assert!(shared.contains("the log is too long"), "{shared}");
        assert!(!SECRETS.iter().any(|secret| shared.contains(secret)), "{shared}");
    }
}

#[test]
fn the_preview_has_exactly_what_is_shared_and_everything_only_on_request() {
    let mut texts = samples().remove(0);
    texts[0].1 = with_secrets(&texts[0].1);
    let mut session = session_of_files(&texts);
    session.take_responses();
    for extent in [Extent::Used, Extent::Everything, Extent::Used] {
        session.handle(Request::Share(extent));
        let Some(Response::Preview(preview)) = session.take_responses().pop() else {
            panic!("no preview");
        };
        let (files, text) = received(&mut session, Request::Link);
        let shown = preview.text.lines().map(|line| line.split_once(' ').unwrap().1);
        assert!(shown.eq(text.lines().filter(|line| !line.is_empty())), "{extent:?}");
        assert_eq!(text.contains(SECRETS[1]), extent == Extent::Everything);
        assert_eq!(files.is_excerpt, extent == Extent::Used);
    }
}
