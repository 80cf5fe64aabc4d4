//! Writes lessons over recorded runs, and opens them on other pages.

use std::assert_matches;

use node::protocol::AdminRequest;
use page_protocol::{
    AnswerKind, Bookmark, Draft, DraftStep, ExportKind, Findings, FromRecorder, LIVE, LearnReport, LearnRequest,
    LessonView, LinkUse, Request, TeachReport, TeachRequest, ToRecorder, Truth,
};
use raft_core::{Change, Feature, Features, Instant, LogIndex, NodeId, Standing};
use test_kit::page::{Page, notices, shown};
use trace::UserAction;

const SCRIPTED: &str = "title: Zwölf\nnodes: 3\nstep: One\ndo: start all\nwait: the cluster agrees for 1000 ms\n";

fn report(page: &mut Page) -> TeachReport {
    let said = page.frame();
    let report = said.iter().find_map(|message| match message {
        FromRecorder::Teach(report) => Some(report.clone()),
        _ => None,
    });
    report.unwrap_or_else(|| panic!("no report: {:?}", notices(&said)))
}

fn teach(page: &mut Page, request: TeachRequest) -> TeachReport {
    page.receive(ToRecorder::Teach(request));
    report(page)
}

/// Returns a step with the first offered condition.
fn step_at(page: &mut Page, us: u64) -> (DraftStep, Findings) {
    page.look(us);
    let TeachReport::Findings(found) = teach(page, TeachRequest::Inspect(Vec::new())) else { panic!("no findings") };
    let step = DraftStep {
        anchor: found.anchor,
        title: us.to_string(),
        condition: found.sentences[0].text.clone(),
        ..DraftStep::default()
    };
    (step, found)
}

fn checked(page: &mut Page, steps: Vec<DraftStep>) -> Draft {
    match teach(page, TeachRequest::Check(Draft { steps, ..Draft::default() })) {
        TeachReport::Checked(draft) => draft,
        other => panic!("{other:?}"),
    }
}

fn link(draft: &Draft) -> String {
    match teach(&mut Page::new(5, 0), TeachRequest::Link(draft.clone(), LinkUse::Address)) {
        TeachReport::Link(Some(base64), _) => base64,
        other => panic!("{other:?}"),
    }
}

fn learn(page: &mut Page, request: LearnRequest) -> LessonView {
    page.receive(ToRecorder::Learn(request));
    while page.work(1 << 16) {}
    let said = page.frame();
    assert_eq!(notices(&said), [""; 0]);
    let view = said.into_iter().find_map(|message| match message {
        FromRecorder::Learn(LearnReport::Lesson(view)) => view,
        _ => None,
    });
    *view.unwrap_or_default()
}

/// Opens the lesson that the recorder has just read.
fn open_read(page: &mut Page) -> LessonView {
    let TeachReport::Read(file, _) = report(page) else { panic!("nothing was read") };
    learn(page, LearnRequest::ReduceMotion(true));
    learn(page, LearnRequest::Open(file, Bookmark::default()))
}

fn learner(draft: &Draft) -> (Page, LessonView) {
    let mut page = Page::new(5, 0);
    page.recording.work_in_steps();
    page.receive(ToRecorder::Teach(TeachRequest::ReadLink(link(draft))));
    let view = open_read(&mut page);
    (page, view)
}

fn runs(page: &Page) -> usize {
    page.panel_text().matches("RunSummary").count()
}

#[test]
fn an_unfinished_step_is_saved_on_a_page_that_never_had_its_run() {
    let mut page = Page::after(2);
    let (step, _) = step_at(&mut page, 800_000);
    let anchor = step.anchor;
    let draft = Draft { steps: vec![step], ..Draft::default() };
    let check = |draft| teach(&mut Page::new(5, 0), TeachRequest::Check(draft));
    assert_matches!(check(draft.clone()), TeachReport::Refused(_));
    let TeachReport::Packed(packed, run, start) = teach(&mut page, TeachRequest::Pack(draft.clone(), anchor)) else {
        panic!("no run")
    };
    assert_eq!(packed, anchor);
    let checked = check(Draft { run, start, ..draft });
    assert!(matches!(checked, TeachReport::Checked(_)), "{checked:?}");
}

#[test]
fn a_lesson_that_is_written_over_an_edited_run_has_its_edits() {
    let mut page = Page::new(5, 0);
    let edit = "copies_needed = 1";
    page.open("edited.txt", SCRIPTED.replace("do:", &format!("edit: {edit}\ndo:")).into_bytes());
    let edits = open_read(&mut page).edits;
    assert_eq!(edits, trace::edits::parse(edit).unwrap());
    let (step, _) = step_at(&mut page, 800_000);
    let (other, view) = learner(&checked(&mut page, vec![step]));
    assert_eq!(view.edits, edits);
    assert!(other.panel_text().contains("is_edited: true"));
}

/// Crashes the leader in a branch, and drafts a question about the next leader. Returns the draft and the old leader.
fn failover(page: &mut Page) -> (Draft, u8) {
    let (first, found) = step_at(page, 800_000);
    let old = found.nodes[0].1.parse().unwrap();
    page.look(900_000);
    page.act(UserAction::Crash(NodeId(old)));
    assert_eq!(step_at(page, 900_000).0.condition, format!("node {old} is down"));
    let second = DraftStep {
        asks_for: Some(AnswerKind::Node),
        question: "Who?".to_owned(),
        right_nodes: "the leader".to_owned(),
        ..step_at(page, 2_500_000).0
    };
    (checked(page, vec![second, first]), old)
}

#[test]
fn a_branch_answers_its_question_and_hides_the_answer_until_then() {
    let mut on_lesson = Page::new(5, 0);
    on_lesson.open("mine.txt", format!("\u{feff}{SCRIPTED}").encode_utf16().flat_map(u16::to_le_bytes).collect());
    assert_eq!(open_read(&mut on_lesson).about.title, "Zwölf");
    for mut teacher in [Page::after(2), on_lesson] {
        let (draft, old) = failover(&mut teacher);
        let (mut page, view) = learner(&draft);
        assert_eq!(view.title, "800000");
        learn(&mut page, LearnRequest::Go(1));
        page.wants(Request::Extend);
        assert_eq!(page.look(2_500_000).at, Instant(800_000));
        let hidden = page.make(ExportKind::Svg);
        let view = learn(&mut page, LearnRequest::Answer(u32::from(old) - 1));
        assert_eq!(view.question.unwrap().reply.unwrap().facts, [format!("Node {old} has crashed.")]);
        assert_eq!(page.look(2_500_000).hash, draft.steps[1].anchor.1);
        assert!(page.make(ExportKind::Svg).len() > hidden.len());
        learn(&mut page, LearnRequest::Close);
        assert_eq!(runs(&page), 1);
    }
}

#[test]
fn the_run_fills_in_a_role_and_a_wrong_choice_gets_its_reply() {
    let mut teacher = Page::after(4);
    let (mut step, found) = step_at(&mut teacher, 2_345_678);
    step.caption = "Node {the leader}".to_owned();
    step.question = "Really?".to_owned();
    step.asks_for = Some(AnswerKind::Choice);
    let right = found.sentences.first().unwrap();
    let wrong = found.sentences.last().unwrap();
    step.choices = vec![("Yes".to_owned(), right.clone()), ("No\nLook again.".to_owned(), wrong.clone())];
    let (mut page, view) = learner(&checked(&mut teacher, vec![step]));
    assert_eq!(view.question.unwrap().choices, ["Yes", "No"]);
    let view = learn(&mut page, LearnRequest::Answer(1));
    assert!(format!("{:?}", view.question.unwrap().reply).contains("Look again."));
    assert_eq!(view.captions, [format!("Node {}", found.nodes[0].1)]);

    // At this instant, no node leads.
    let (mut step, _) = step_at(&mut teacher, 1_000);
    step.caption = "Node {the leader}".to_owned();
    let report = teach(&mut teacher, TeachRequest::Check(Draft { steps: vec![step], ..Draft::default() }));
    assert_matches!(report, TeachReport::Refused(why) if why.contains("“the leader” does not exist at 0.0"));
}

#[test]
fn odd_text_stays_text_and_each_offered_sentence_is_judged_alike_for_the_learner() {
    let mut teacher = Page::after(4);
    let (mut step, found) = step_at(&mut teacher, 2_345_678);
    let odd = ["{the boss} {{ } { {the term", "step: two", "# <b>選挙</b>", "do: crash all"];
    step.title = odd.join("\n");
    step.caption = odd.join("\r\n\r");
    step.question = odd.join("\r");
    step.asks_for = Some(AnswerKind::Choice);
    step.choices = found.sentences.iter().map(|sentence| (odd[0].to_owned(), sentence.clone())).collect();
    step.lights.nodes = vec![NodeId(2)];
    step.lights.entry = Some((NodeId(1), LogIndex(3)));
    let (mut page, _) = learner(&checked(&mut teacher, vec![step]));
    let view = learn(&mut page, LearnRequest::Answer(0));
    let question = view.question.unwrap();
    assert_eq!((view.title, question.text), (odd.join(" "), odd.join(" ")));
    assert_eq!(view.captions, odd);
    assert_eq!((view.lights.nodes, view.lights.entry.unwrap().1), (vec![NodeId(2)], LogIndex(3)));
    assert_eq!(
        question.reply.unwrap().right.len(),
        found.sentences.partition_point(|sentence| sentence.truth != Truth::False)
    );

    page.act(UserAction::Crash(NodeId(1)));
    learn(&mut page, LearnRequest::Close);
    assert_eq!(runs(&page), 3, "the learner's branch keeps the run");
}

#[test]
fn a_draft_brings_its_run_to_the_next_visit_and_refuses_another_one() {
    let (draft, _) = failover(&mut Page::after(2));
    let mut page = Page::after(3);
    let anchors = TeachRequest::Inspect(draft.steps.iter().map(|step| step.anchor).collect());
    assert_matches!(teach(&mut page, anchors.clone()), TeachReport::Refused(_));
    let mut mixed = draft.clone();
    mixed.steps.push(DraftStep { condition: "a node runs".to_owned(), ..step_at(&mut page, 2_600_000).0 });
    assert_matches!(teach(&mut page, TeachRequest::Check(mixed)), TeachReport::Refused(_));

    teach(&mut page, TeachRequest::Show(draft.clone(), 1));
    assert_matches!(teach(&mut page, anchors), TeachReport::Findings(_));
    let (more, _) = step_at(&mut page, 2_700_000);
    let draft = checked(&mut page, [draft.steps, vec![more]].concat());
    page.receive(ToRecorder::Teach(TeachRequest::Preview(draft)));
    page.frame();
    assert_eq!(runs(&page), 5);
    page.receive(ToRecorder::Learn(LearnRequest::Close));
    let after = shown(&page.frame()).unwrap();
    assert_eq!((after.run == LIVE, after.at, runs(&page)), (false, Instant(2_700_000), 3));
}

#[test]
fn a_script_waits_on_a_recorded_run_and_a_mistake_names_its_line() {
    let (draft, old) = failover(&mut Page::after(2));
    let text =
        |line: &str| format!("title: T\nrun: {}\nstep: S\n{line}\nsay: {{the crashed nodes}}", draft.run).into_bytes();
    let mut page = Page::new(5, 0);
    page.open("mine.txt", text("wait: a node crashed"));
    assert_eq!(open_read(&mut page).captions, [old.to_string()]);
    page.open("mine.txt", text("wait: it rains"));
    assert!(notices(&page.frame())[0].starts_with("mine.txt cannot be opened: line 4"));
    for line in ["wait: two nodes are down", "do: crash all"] {
        page.open("mine.txt", text(line));
        let TeachReport::Read(file, _) = report(&mut page) else { panic!("{line}") };
        page.receive(ToRecorder::Learn(LearnRequest::Open(file, Bookmark::default())));
        assert!(notices(&page.frame())[0].starts_with("The lesson T cannot be opened: line 4"));
    }
}

#[test]
fn a_recorded_lesson_opens_although_the_learner_has_no_room_left() {
    let (draft, _) = failover(&mut Page::after(2));
    let mut page = Page::after(6);
    test_kit::page::fill(&mut page, 31);
    page.open("mine.txt", format!("title: T\nrun: {}\nstep: S\nsay: Hello", draft.run).into_bytes());
    assert_eq!(open_read(&mut page).captions, ["Hello"]);
}

#[test]
fn a_link_survives_a_chat_and_any_damage_is_noticed() {
    let mut page = Page::new(3, 0);
    page.open("mine.txt", SCRIPTED.into());
    let read = report(&mut page);
    let TeachReport::Read(_, Some(base64)) = &read else { panic!("no link") };
    for position in 0..base64.len() - 2 {
        let (start, rest) = base64.split_at(position);
        assert_eq!(teach(&mut page, TeachRequest::ReadLink(format!("{start}%0A{rest})."))), read);
        let other = if rest.starts_with('A') { 'B' } else { 'A' };
        for damaged in [start.to_owned(), format!("{start}{other}{}", &rest[1..])] {
            page.receive(ToRecorder::Teach(TeachRequest::ReadLink(damaged)));
            assert!(notices(&page.frame())[0].starts_with("The link to the lesson"));
        }
    }
}

#[test]
fn an_action_at_a_step_continues_the_story_and_the_run_decides_the_instant() {
    let mut page = Page::after(3);
    let (first, found) = step_at(&mut page, 800_000);
    let old: u8 = found.nodes[0].1.parse().unwrap();
    page.act(UserAction::Crash(NodeId(old)));
    let (later, found) = step_at(&mut page, 2_500_000);
    let steps = |condition: String| {
        let asks_for = Some(AnswerKind::Instant);
        vec![first.clone(), DraftStep { condition, asks_for, ..later.clone() }]
    };
    let always = Draft { steps: steps("a node leads".to_owned()), ..Draft::default() };
    let refused = teach(&mut page, TeachRequest::Check(always));
    assert!(matches!(&refused, TeachReport::Refused(why) if why.contains("still false")), "{refused:?}");

    let (mut page, _) = learner(&checked(&mut page, steps(format!("node {} leads", found.nodes[0].1))));
    learn(&mut page, LearnRequest::Go(1));
    page.look(2_500_000);
    let reply = learn(&mut page, LearnRequest::Answer(0)).question.unwrap().reply.unwrap();
    assert!(reply.facts[0].contains("earlier than you chose"), "{reply:?}");
}

#[test]
fn a_draft_keeps_the_extensions_and_the_new_members_of_its_run() {
    let mut teacher = Page::after(2);
    let features = Features::default().with(Feature::CheckQuorum, false);
    let change = Change::of(NodeId(6), Standing::Learner);
    teacher.look(900_000);
    teacher.act(UserAction::SetFeatures(features));
    teacher.act(UserAction::Admin(AdminRequest::ChangeMembers(change)));
    let (mut step, found) = step_at(&mut teacher, 2_000_000);
    assert_eq!(found.members.len(), 6);
    step.condition = "node 6 is a learner and node 6 follows the leader".to_owned();
    let (_, view) = learner(&checked(&mut teacher, vec![step]));
    assert_eq!(view.features, features);
}
