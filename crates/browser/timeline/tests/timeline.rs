//! The event index, the positions on the timeline, and the drawing.

use std::assert_matches;
use std::time::Instant as WallInstant;

use ftqueue::Answer;
use netem::Fate;
use node::protocol::{MessageId, MessageSummary, NodeEvent, Recovery};
use proptest::prelude::*;
use raft_core::{Configuration, Event, HardState, Instant, LogIndex, MembershipEvent, NodeId, Role, Term};
use timeline::{
    Axis, AxisMode, Cone, EventIndex, FlightEnd, Hit, Jump, LEFT, Line, MarkKind, Palette, Pen, Scene, Subject,
    Surface, Svg, Viewport, paint, quorum,
};
use trace::{CallNumber, Membership, RunEvent, RunEventKind};

const WIDTH: f64 = 1_200.0;
const ONE: NodeId = NodeId(1);
const TWO: NodeId = NodeId(2);
const THREE: NodeId = NodeId(3);

fn ms(ms: u64) -> Instant {
    Instant(ms * 1_000)
}

fn reported_event(at: Instant, node: NodeId, event: NodeEvent) -> RunEvent {
    let what = RunEventKind::Reported { node, event };
    RunEvent { at, what }
}

fn id(from: NodeId, number: u64) -> MessageId {
    MessageId { from, boot: 1, number }
}

fn sent(at: Instant, message: MessageId, to: NodeId, summary: MessageSummary, fate: Fate) -> RunEvent {
    let event = NodeEvent::Sent { message, to, summary, fate };
    reported_event(at, message.from, event)
}

fn arrives(at: Instant) -> Fate {
    Fate::Arrives { at_us: at.0, again_at_us: None }
}

fn append(index: u64) -> MessageSummary {
    MessageSummary::Append {
        term: Term(1),
        first: LogIndex(index),
        last: LogIndex(index),
        leader_commit: LogIndex(index - 1),
    }
}

fn matched(index: u64) -> MessageSummary {
    MessageSummary::Matched { term: Term(1), match_index: LogIndex(index) }
}

fn started(at: Instant, node: NodeId) -> RunEvent {
    let recovery = Recovery {
        hard_state: HardState::default(),
        snapshot_index: LogIndex(0),
        last_index: LogIndex(0),
        bytes: 0,
        dropped_bytes: 0,
        wall_ms: 0.0,
    };
    let what = RunEventKind::Started {
        node,
        boot: 1,
        recovery,
        role: Role::Follower,
        membership: Membership::new(node, &Configuration::of_voters(&[ONE, TWO, THREE]), false),
    };
    RunEvent { at, what }
}

/// A run of three nodes. The first one leads from 100 ms on and replicates an entry to the others at 200 ms. The third
/// one crashes at 400 ms.
fn run() -> EventIndex {
    let mut event_index = EventIndex::new(vec![ONE, TWO, THREE]);
    let raft = |at: u64, node: NodeId, event: Event| reported_event(ms(at), node, NodeEvent::Raft(event));
    for event in [
        started(ms(1), ONE),
        started(ms(1), TWO),
        started(ms(1), THREE),
        raft(90, ONE, Event::BecameCandidate { term: Term(1) }),
        raft(100, ONE, Event::BecameLeader { term: Term(1), votes: vec![ONE, TWO] }),
        sent(ms(200), id(ONE, 1), TWO, append(1), arrives(ms(210))),
        sent(ms(200), id(ONE, 2), THREE, append(1), Fate::Lost),
        reported_event(ms(210), TWO, NodeEvent::Received { message: id(ONE, 1) }),
        sent(ms(212), id(TWO, 1), ONE, matched(1), arrives(ms(222))),
        reported_event(ms(222), ONE, NodeEvent::Received { message: id(TWO, 1) }),
        raft(222, ONE, Event::CommitAdvanced { from: LogIndex(0), to: LogIndex(1), copies: vec![ONE, TWO] }),
        RunEvent {
            at: ms(195),
            what: RunEventKind::Invoked { client: 1, call: CallNumber(1), operation: "push 1 42".parse().unwrap() },
        },
        RunEvent {
            at: ms(225),
            what: RunEventKind::Returned { client: 1, call: CallNumber(1), result: Ok(Answer::Pushed) },
        },
        sent(ms(395), id(ONE, 3), THREE, append(2), arrives(ms(405))),
        RunEvent { at: ms(400), what: RunEventKind::Crashed { node: THREE } },
        RunEvent { at: ms(410), what: RunEventKind::Violated { text: "Election Safety violated <twice>".into() } },
    ] {
        event_index.add_event(&event);
    }
    event_index.reach(ms(500));
    event_index
}

fn scene(event_index: &EventIndex) -> Scene {
    let mut scene = Scene::new();
    scene.viewport.set_width(WIDTH - 100.0);
    scene.viewport.span(Instant(0), ms(500), event_index.last());
    scene
}

/// Counts the shapes that are drawn.
#[derive(Default)]
struct Sheet {
    lines: usize,
    dashed: usize,
    texts: Vec<String>,
    colours: Vec<String>,
}

impl Surface for Sheet {
    fn rectangle(&mut self, pen: Pen<'_>, _: [f64; 4]) {
        self.colours.push(pen.colour.to_owned());
    }
    fn lines(&mut self, pen: Pen<'_>, lines: &[Line]) {
        assert!(lines.iter().flatten().all(|coordinate| coordinate.is_finite()));
        self.lines += lines.len();
        self.dashed += if pen.dashed { lines.len() } else { 0 };
    }
    fn polygons(&mut self, _: Pen<'_>, _: &[&[(f64, f64)]]) {}
    fn text(&mut self, _: Pen<'_>, text: &str, _: f64, _: f64) {
        self.texts.push(text.to_owned());
    }
    fn text_on_lines(&mut self, _: Pen<'_>, _: &str, text: &str, _: f64, _: f64) {
        self.texts.push(text.to_owned());
    }
    fn clip(&mut self, _: Option<[f64; 4]>) {}
}

fn drawn(event_index: &EventIndex, scene: &mut Scene) -> Sheet {
    let mut sheet = Sheet::default();
    paint(&mut sheet, &Palette::default(), event_index, scene, WIDTH, event_index.last());
    sheet
}

#[test]
fn every_event_is_described() {
    let event_index = run();
    let mut close = scene(&event_index);
    close.viewport.span(ms(190), ms(230), event_index.last());
    let sheet = drawn(&event_index, &mut close);
    for text in ["2", "follower", "term 1 · Node 1", "append 1", "has 1", "push 1 42"] {
        let has = sheet.texts.iter().any(|drawn| drawn == text || drawn.starts_with(text));
        assert!(has, "{text} is not among {:?}", sheet.texts);
    }
    let mut scene = scene(&event_index);
    let sheet = drawn(&event_index, &mut scene);
    assert!(sheet.colours.contains(&Palette::default().bad), "the violated guarantee");
    let spoken = scene.spoken(&event_index, ms(500));
    assert_eq!(
        spoken,
        "0.500 s, now: Node 1 leads term 1; in view: 1 commits, 1 elections, 1 crashes, 1 violated guarantees"
    );
}

#[test]
fn only_violated_guarantees_are_red() {
    let event_index = run().until(ms(405));
    let sheet = drawn(&event_index, &mut scene(&event_index));
    assert!(!sheet.colours.contains(&Palette::default().bad));
}

#[test]
fn the_time_after_a_violation_is_not_green() {
    let event_index = run();
    let mut scene = scene(&event_index);
    scene.viewport.span(ms(450), ms(490), event_index.last());
    let sheet = drawn(&event_index, &mut scene);
    assert!(!sheet.colours.contains(&Palette::default().ok));
    assert!(sheet.texts.iter().any(|text| text.starts_with("‹ Election Safety")));
}

#[test]
fn an_instant_outside_the_view_has_an_arrow() {
    let event_index = run();
    for (at, before, after) in [(50, "← shown: ", ""), (213, "", ""), (450, "shown: ", " →")] {
        let mut scene = scene(&event_index);
        scene.viewport.span(ms(190), ms(230), event_index.last());
        scene.playhead = Some(ms(at));
        let label = format!("{before}{}{after}", timeline::seconds(ms(at)));
        assert!(drawn(&event_index, &mut scene).texts.contains(&label), "{label}");
    }
}

#[test]
fn messages_end_as_reported() {
    let event_index = run();
    let end = |number: u64, at: u64| event_index.flight(id(ONE, number), ms(at)).unwrap().end;
    assert_eq!(end(1, 200), FlightEnd::Arrives);
    assert_eq!(end(2, 200), FlightEnd::Lost);
    assert_eq!(end(3, 395), FlightEnd::Down, "its receiver crashed before it arrived");
}

/// The pointer finds things where they were painted.
#[test]
fn the_pointer_finds_what_is_painted() {
    let event_index = run();
    let mut scene = scene(&event_index);
    drawn(&event_index, &mut scene);
    let layout = timeline::Layout::new(event_index.members());
    let flight = event_index.flight(id(ONE, 1), ms(200)).unwrap();
    let x = (scene.x(flight.sent) + scene.x(flight.ends)) / 2.0;
    let y = (layout.lane(ONE) + layout.lane(TWO)) / 2.0;
    assert_eq!(scene.hit(&event_index, x, y), Hit::Subject(Subject::Flight(flight)));
    assert_eq!(scene.hit(&event_index, 20.0, layout.lane(TWO)), Hit::Node(TWO));
    let empty = scene.hit(&event_index, scene.x(ms(300)), layout.clients + 50.0);
    let Hit::Time(at) = empty else { panic!("{empty:?}") };
    assert!(at.since(ms(300)).0 < 1_000 && ms(300).since(at).0 < 1_000);
    assert_matches!(scene.hit(&event_index, LEFT + 500.0, 5.0), Hit::Overview(_));
}

#[test]
fn a_mark_wins_over_the_arrow_that_begins_on_it() {
    let mut event_index = run();
    event_index.add_event(&reported_event(ms(450), TWO, NodeEvent::Raft(Event::BecameCandidate { term: Term(2) })));
    event_index.add_event(&sent(ms(450), id(TWO, 9), ONE, append(2), arrives(ms(460))));
    let mut scene = scene(&event_index);
    drawn(&event_index, &mut scene);
    let hit = scene.hit(&event_index, scene.x(ms(450)), scene.layout(event_index.members()).lane(TWO));
    assert!(matches!(hit, Hit::Subject(Subject::Mark(_))), "{hit:?}");
}

#[test]
fn jumps_go_to_the_next_of_a_kind() {
    let event_index = run();
    let scene = scene(&event_index);
    let at = |jump, from: u64, later| scene.jump(&event_index, jump, ms(from), later).map(|subject| subject.at());
    assert_eq!(at(Jump::Election, 0, true), Some(ms(90)));
    assert_eq!(at(Jump::Election, 500, false), Some(ms(100)));
    assert_eq!(at(Jump::Commit, 0, true), Some(ms(222)));
    assert_eq!(at(Jump::Crash, 1, true), Some(ms(400)));
    assert_eq!(at(Jump::Violation, 0, true), Some(ms(410)));
    assert_eq!(at(Jump::Violation, 410, true), None);
}

#[test]
fn a_search_continues_from_the_beginning() {
    let event_index = run();
    let scene = scene(&event_index);
    let find = |text: &str, from: Instant| scene.search(&event_index, text, from).map(|subject| subject.at());
    assert_eq!(find("APPEND", Instant(0)), Some(ms(200)));
    assert_eq!(find("append", ms(200)), Some(ms(395)));
    assert_eq!(find("append", ms(395)), Some(ms(200)), "and from the beginning again");
    assert_eq!(find("push 1 42", Instant(0)), Some(ms(195)));
    assert_eq!(find("no such word", Instant(0)), None);
}

#[test]
fn a_commit_shows_its_quorum() {
    let event_index = run();
    let Some(Subject::Mark(mark)) = scene(&event_index).jump(&event_index, Jump::Commit, Instant(0), true) else {
        panic!("there is a commit");
    };
    let copies: Vec<MessageId> = quorum(&event_index, &mark).into_iter().map(|flight| flight.id).collect();
    assert_eq!(copies, [id(TWO, 1)]);
    let life = timeline::life(&event_index, LogIndex(1));
    assert!(life.iter().any(|mark| matches!(mark.kind, MarkKind::Committed { .. })));
}

#[test]
fn causes_come_before_and_consequences_after() {
    let event_index = run();
    // The append led to the second node's answer, and the commit followed from it. The message to the third node is unrelated.
    let answer = event_index.flight(id(TWO, 1), ms(212)).unwrap();
    let cone = Cone::of(&event_index, (TWO, answer.sent), (ONE, answer.ends));
    assert!(cone.has_flight(&event_index.flight(id(ONE, 1), ms(200)).unwrap()));
    assert!(!cone.has_flight(&event_index.flight(id(ONE, 2), ms(200)).unwrap()));
    assert!(cone.has_flight(&event_index.flight(id(ONE, 3), ms(395)).unwrap()));
    assert!(cone.has(ONE, ms(222)) && cone.has(ONE, ms(199)) && !cone.has(ONE, ms(205)));
}

/// A branch begins with the run so far. Messages in flight stay in flight, faults that last still last, and later events are unknown.
#[test]
fn a_run_is_cut_at_an_instant() {
    let event_index = run().until(ms(205));
    assert_eq!(event_index.last(), ms(205));
    assert!(event_index.flight(id(ONE, 1), ms(200)).is_some());
    assert!(event_index.flight(id(ONE, 3), ms(395)).is_none());
    assert_eq!(event_index.leader(ms(205)), Some((Term(1), ONE)));
    let later = run().until(ms(398));
    assert_eq!(later.flight(id(ONE, 3), ms(395)).unwrap().end, FlightEnd::Arrives, "no node has crashed yet");
    assert!(later.is_up(THREE, ms(398)));
    assert!(!run().is_up(THREE, ms(401)));
}

#[test]
fn dropped_events_are_marked_as_dropped() {
    let mut event_index = run();
    event_index.forget_before(ms(215));
    assert_eq!(event_index.kept_from(), ms(215));
    assert!(event_index.flight(id(ONE, 1), ms(200)).is_none());
    let sheet = drawn(&event_index, &mut scene(&event_index));
    assert!(sheet.texts.iter().any(|text| text.contains("older data was dropped")), "{:?}", sheet.texts);
}

#[test]
fn the_picture_is_a_well_formed_svg() {
    let event_index = run();
    let mut scene = scene(&event_index);
    scene.viewport.span(ms(390), ms(500), event_index.last());
    let mut svg = Svg::new(WIDTH, 400.0);
    paint(&mut svg, &Palette::default(), &event_index, &mut scene, WIDTH, event_index.last());
    let text = svg.finish();
    assert!(text.contains("&lt;twice&gt;") && !text.contains("<twice>"));
    // Every element is closed, in the right order.
    let mut open: Vec<&str> = Vec::new();
    for tag in text.split('<').skip(1) {
        let (tag, _) = tag.split_once('>').expect("tags are closed");
        let name = tag.trim_start_matches('/').split([' ', '/', '\n']).next().unwrap();
        if tag.starts_with('/') {
            assert_eq!(open.pop(), Some(name));
        } else if !tag.ends_with('/') {
            open.push(name);
        }
    }
    assert_eq!(open, Vec::<&str>::new());
}

#[test]
fn hidden_events_are_not_drawn() {
    let event_index = run();
    let mut all = scene(&event_index);
    let before = drawn(&event_index, &mut all);
    let mut fewer = scene(&event_index);
    fewer.hidden.messages = true;
    let after = drawn(&event_index, &mut fewer);
    assert!(after.lines < before.lines);
    assert!(!after.texts.iter().any(|text| text == "append 1"));
    // A link restores the same view.
    let look = fewer.look();
    let mut again = scene(&event_index);
    again.set_look(look.clone(), event_index.last());
    assert_eq!(again.look(), look);
}

/// A long run: an append to each of four followers and its answer, again and again, with heartbeats in between.
fn long(events: usize) -> EventIndex {
    let members: Vec<NodeId> = (1..=5).map(NodeId).collect();
    let mut event_index = EventIndex::new(members.clone());
    for &node in &members {
        event_index.add_event(&started(Instant(0), node));
    }
    let leads = Event::BecameLeader { term: Term(1), votes: members.clone() };
    event_index.add_event(&reported_event(ms(1), ONE, NodeEvent::Raft(leads)));
    let mut number = 0;
    while event_index.len() < events {
        number += 1;
        let at = Instant(number * 700);
        let to = members[1 + number as usize % 4];
        let summary = if number % 3 == 0 {
            MessageSummary::Heartbeat {
                term: Term(1),
                prev_log_index: LogIndex(number),
                leader_commit: LogIndex(number),
            }
        } else {
            append(number)
        };
        event_index.add_event(&sent(at, id(ONE, number), to, summary, arrives(Instant(at.0 + 9_000))));
        event_index.add_event(&sent(
            Instant(at.0 + 9_100),
            id(to, number),
            ONE,
            matched(number),
            arrives(Instant(at.0 + 18_000)),
        ));
        if number % 2 == 0 {
            let commit = Event::CommitAdvanced {
                from: LogIndex(number - 1),
                to: LogIndex(number),
                copies: vec![ONE, TWO, THREE],
            };
            event_index.add_event(&reported_event(Instant(at.0 + 18_000), ONE, NodeEvent::Raft(commit)));
        }
    }
    event_index
}

/// However much is in view, no more is drawn than a person can distinguish, and the number of examined events does not grow with the run.
#[test]
fn a_million_events_are_no_more_to_draw_than_a_few_thousand() {
    let events = if cfg!(debug_assertions) { 100_000 } else { 1_000_000 };
    let event_index = long(events);
    let mut scene = Scene::new();
    scene.viewport.set_width(WIDTH - 100.0);
    scene.viewport.fit(event_index.first(), event_index.last());
    let sheet = drawn(&event_index, &mut scene);
    assert!(sheet.lines < 12_000, "{} lines", sheet.lines);
    assert!(
        sheet.texts.iter().any(|text| text.ends_with("more arrows")),
        "the picture says how many arrows are left out"
    );
    let started = WallInstant::now();
    const TIMES: u32 = 20;
    for _ in 0..TIMES {
        drawn(&event_index, &mut scene);
    }
    println!("{events} events in view: {:?} a picture, on no canvas", started.elapsed() / TIMES);
}

proptest! {
    /// In every arrangement of time, later instants are further to the right, and each position belongs to its instant.
    #[test]
    fn later_stands_further_right(start in 0_u64..400_000, span in 5_000_u64..600_000, follows: bool) {
        let event_index = run();
        for mode in [AxisMode::Real, AxisMode::Warped, AxisMode::Order] {
            let mut viewport = Viewport::new();
            viewport.set_width(1_000.0);
            viewport.span(Instant(start), Instant(start + span), event_index.last());
            if follows {
                viewport.follow(event_index.last());
            }
            let axis = Axis::new(mode, viewport, &event_index, event_index.last());
            let mut before = f64::MIN;
            for us in (0..600_000).step_by(1_777) {
                let x = axis.x(Instant(us));
                prop_assert!(x >= before, "{mode:?}: {us} at {x} after {before}");
                before = x;
            }
            for x in (0..1_000).step_by(37) {
                let at = axis.at(f64::from(x));
                if at > Instant(0) {
                    let again = axis.x(at);
                    // Positions are precise to a microsecond, which is many pixels where time is stretched.
                    let next = axis.x(Instant(at.0 + 1)) - again;
                    prop_assert!((again - f64::from(x)).abs() <= next + 0.01, "{mode:?}: {x} is {at}, which is {again}");
                }
            }
        }
    }
}

/// In warped time, instants have a least distance.
#[test]
fn warped_time_keeps_instants_apart() {
    let event_index = run();
    let mut viewport = Viewport::new();
    viewport.set_width(1_000.0);
    viewport.span(ms(195), ms(2_000), event_index.last());
    let axis = Axis::new(AxisMode::Warped, viewport, &event_index, event_index.last());
    let real = Axis::new(AxisMode::Real, viewport, &event_index, event_index.last());
    let apart = |axis: &Axis| axis.x(ms(212)) - axis.x(ms(210));
    assert!(apart(&real) < 2.0);
    assert!(apart(&axis) >= 19.9, "{}", apart(&axis));
}

#[test]
fn a_lane_begins_with_its_node_and_only_voters_form_a_quorum() {
    let (mut event_index, four) = (run(), NodeId(4));
    event_index.add_event(&started(ms(600), four));
    event_index.add_event(&sent(ms(200), id(four, 1), ONE, matched(1), arrives(ms(210))));
    let adopted = MembershipEvent::ConfigurationAdopted {
        index: LogIndex(2),
        configuration: Box::new(Configuration::of_voters(&[ONE, four])),
        went_back: false,
    };
    event_index.add_event(&reported_event(ms(700), four, NodeEvent::Raft(Event::Membership(adopted))));
    assert_eq!((event_index.members().len(), event_index.first_of(four)), (4, ms(600)));
    assert_eq!(event_index.until(ms(599)).members(), [ONE, TWO, THREE]);
    assert_eq!([650, 750].map(|at| event_index.span_at(four, ms(at)).unwrap().word()), ["outside", "follower"]);
    let Some(Subject::Mark(commit)) = scene(&event_index).jump(&event_index, Jump::Commit, Instant(0), true) else {
        panic!("an entry is committed")
    };
    assert_eq!(quorum(&event_index, &commit).len(), 1);
}

#[test]
fn a_campaign_starts_with_the_first_request_of_the_winner() {
    assert_eq!(run().campaign_start(ONE, ms(100)), ms(90));
    assert_eq!(run().campaign_start(TWO, ms(100)), ms(100), "a follower asked nobody");
}

#[test]
fn the_flag_of_the_playhead_covers_no_label_of_the_axis() {
    let texts = |playhead| {
        let (mut scene, mut svg) = (Scene::new(), Svg::new(WIDTH, 400.0));
        scene.viewport.set_width(WIDTH - LEFT);
        scene.viewport.span(ms(0), ms(1_000), ms(1_000));
        scene.playhead = Some(playhead);
        paint(&mut svg, &Palette::default(), &run(), &mut scene, WIDTH, ms(1_000));
        svg.finish()
    };
    assert!(texts(ms(720)).contains(">0.3<"));
    assert!(!texts(ms(280)).contains(">0.3<"));
}

fn elected(at: Instant, node: NodeId, term: u64) -> RunEvent {
    let (term, votes) = (Term(term), vec![ONE, TWO]);
    reported_event(at, node, NodeEvent::Raft(Event::BecameLeader { term, votes }))
}

fn crashed(at: Instant, node: NodeId) -> RunEvent {
    let what = RunEventKind::Crashed { node };
    RunEvent { at, what }
}

#[test]
fn a_time_without_a_leader_has_its_whole_length_in_every_view() {
    let mut event_index = run();
    event_index.add_event(&crashed(ms(500), ONE));
    event_index.add_event(&elected(ms(726), TWO, 2));
    event_index.reach(ms(1_000));
    for (from, until) in [(450, 800), (660, 800), (450, 600), (550, 650)] {
        let mut scene = scene(&event_index);
        scene.viewport.span(ms(from), ms(until), Instant::NEVER);
        let mut picture = Svg::new(WIDTH, 400.0);
        paint(&mut picture, &Palette::default(), &event_index, &mut scene, WIDTH, ms(1_000));
        assert!(picture.finish().contains("no leader for 226 ms"), "from {from} to {until} ms");
    }
    event_index.forget_before(ms(600));
    let rest = event_index.leaderless(ms(650), ms(1_000)).unwrap();
    assert_eq!(rest.to_string(), "no leader for at least 126 ms");
}

#[test]
fn a_quorum_has_acknowledgements_of_any_age_and_those_that_a_person_delivered_early() {
    let mut event_index = EventIndex::new(vec![ONE, TWO, THREE]);
    let (late, to) = (id(THREE, 1), LogIndex(1));
    let (from, copies) = (LogIndex(0), vec![ONE, TWO, THREE]);
    for event in [
        started(ms(1), ONE),
        elected(ms(100), ONE, 1),
        sent(ms(200), id(TWO, 1), ONE, matched(1), arrives(ms(210))),
        sent(ms(5_000), late, ONE, matched(1), arrives(ms(5_010))),
        reported_event(ms(5_002), ONE, NodeEvent::Received { message: late }),
        reported_event(ms(5_002), ONE, NodeEvent::Raft(Event::CommitAdvanced { from, to, copies })),
    ] {
        event_index.add_event(&event);
    }
    let commit = timeline::Mark { at: ms(5_002), node: ONE, kind: MarkKind::Committed { to } };
    let copies: Vec<MessageId> = quorum(&event_index, &commit).into_iter().map(|flight| flight.id).collect();
    assert_eq!(copies, [id(TWO, 1), late]);
}
