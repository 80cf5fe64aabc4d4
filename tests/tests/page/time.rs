//! Past instants, branches and the timeline.

use node::clock::{Clock, ClockSetting};
use node::protocol::{MessageAction, MessageId, MessageSummary};
use page_protocol::{FromRecorder, Request, Shown, ShownNode, ToRecorder};
use raft_core::{Instant, NodeId, Role};
use recorder::Recorder;
use serde_json::Value;
use sim::{Scenario, ablations, file};
use test_kit::runs::without_faults;
use tests::{Page, Site, drive, drive_site, eventually, wait_until};
use trace::UserAction;

use crate::opening::{gives, recorder_is_there};
use crate::shared_page::back_to_live;

/// Returns the shown instant, or `null` for the present.
pub(crate) fn past(page: &Page) -> Value {
    page.eval("return await ftqueue.past()")
}

/// Presses the button with this name.
pub(crate) fn presses(page: &Page, does: &str) {
    wait_until(20.0, does, || {
        let pressed = page.eval(&format!(
            "const button = document.querySelector('[data-do=\"{does}\"]'); button?.click(); return !!button;"
        ));
        pressed == true
    });
}

/// Types into the field with this name.
pub(crate) fn says(page: &Page, field: &str, text: &str) {
    // The code of some fields is loaded after the first screen.
    page.find(&format!("[data-say={field}]"));
    page.eval(&format!(
        "const field = document.querySelector('[data-say=\"{field}\"]'); field.value = '{text}';
         field.dispatchEvent(new Event('change', {{ bubbles: true }}));"
    ));
}

/// Shows an instant, in virtual microseconds, and waits until it is shown.
pub(crate) fn look(page: &Page, at_us: u64) -> Value {
    page.eval(&format!("await ftqueue.look({})", at_us as f64 / 1000.0));
    eventually(20.0, "the instant", || {
        let shown = past(page);
        (shown["at_us"] == at_us).then_some(shown)
    })
}

pub(crate) fn back_to_now(page: &Page) {
    page.eval("await ftqueue.look()");
    wait_until(5.0, "the present", || past(page).is_null());
}

/// Waits until the recorder has the election of the leader, and returns its id. A node that crashes earlier takes its past with it.
pub(crate) fn recorded_leader(page: &Page) -> u8 {
    eventually(30.0, "the recorded election of the leader", || {
        let leader = page.leader_within(10.0);
        let answer = page.try_eval(&format!("return await ftqueue.why('node {leader} leads')"));
        answer.ok()?.to_string().contains("won term").then_some(leader)
    })
}

pub(crate) fn now_us(page: &Page) -> u64 {
    (page.eval("return (await ftqueue.status()).now_ms").as_f64().unwrap() * 1000.0) as u64
}

/// Returns the leader with the highest term at a shown instant.
pub(crate) fn leader_of(shown: &Value) -> Option<u64> {
    let nodes = shown["nodes"].as_array()?;
    let leads = nodes.iter().filter(|node| node["role"] == "leader");
    leads.max_by_key(|node| node["term"].as_u64()).and_then(|node| node["id"].as_u64())
}

/// Opens a file through the field that the button opens.
pub(crate) fn opens(page: &Page, name: &str, bytes: &[u8]) {
    gives(page, name, bytes, false);
}

/// Runs two minutes of load, crashes and restarts at four times real time. Again and again, each node reports the
/// checksum of its state, and the recorder must rebuild exactly this state.
#[test]
fn any_instant_is_made_again() {
    /// A slow machine takes longer, but causes no fewer faults than these turns have.
    const TURNS_MIN: u32 = 60;
    drive("", |page| {
        page.leader_within(10.0);
        let qid = page.value_of("create_queue 7");
        page.eval(
            "const speed = document.querySelector('[aria-label=Speed]'); speed.value = Math.log10(4);
             speed.dispatchEvent(new Event('input', { bubbles: true }));",
        );
        let mut compared = 0;
        let mut turns = 0_u32;
        while turns < TURNS_MIN || now_us(page) < 120_000_000 {
            turns += 1;
            let turn = (turns % 60) as u8;
            page.eval(&format!("for (let item = 0; item < 15; item++) ftqueue.submit('push {qid} ' + item);"));
            let id = turn % 5 + 1;
            match turn % 6 {
                2 => page.crash(id),
                4 => page.restart((turn - 2) % 5 + 1),
                _ => {}
            }
            // A node that has crashed meanwhile reports nothing.
            let reported = page.eval(
                "const up = (await ftqueue.status()).nodes.filter(({ up }) => up);
                 const ask = ({ id }) => ftqueue.reconstruct(id).then((states) => [{ ...states, id }], () => []);
                 return (await Promise.all(up.map(ask))).flat();",
            );
            for states in reported.as_array().unwrap() {
                assert_eq!(states["said"], states["again"], "node {} after {} steps", states["id"], states["steps"]);
                compared += 1;
            }
        }
        println!("{turns} turns, {compared} states");
        assert!(compared > 60, "{compared} states were compared");
        is_judged_safe(page);
    });
}

/// Crashes followers while they write, again and again. At its next start, each must find exactly what the recorder
/// expects on its disk.
#[test]
fn crashes_in_the_middle_of_writes_break_no_guarantee() {
    // A slow disk, so that crashes happen while it works.
    const SLOW_DISK: &str = "{
      const handle = FileSystemSyncAccessHandle.prototype, flush = handle.flush;
      handle.flush = function () {
        const until = performance.now() + 15;
        while (performance.now() < until);
        return flush.call(this);
      };
    }";
    drive_site(&Site::with_worker_script("slow-disk", SLOW_DISK), "", |page| {
        page.leader_within(10.0);
        let qid = page.value_of("create_queue 7");
        page.eval(&format!(
            "let item = 0; window.load = setInterval(() => ftqueue.submit('push {qid} ' + item++), 10);"
        ));
        for turn in 0..60 {
            page.eval(&format!(
                "const {{ leader }} = await ftqueue.status();
                 const id = leader === {turn} % 5 + 1 ? leader % 5 + 1 : {turn} % 5 + 1;
                 await new Promise((done) => setTimeout(done, 40 + {turn} % 12));
                 await ftqueue.crash(id);
                 await ftqueue.restart(id);"
            ));
        }
        page.eval("clearInterval(window.load)");
        is_judged_safe(page);
    });
}

/// Waits until the verdict is green. It must never be red.
pub(crate) fn is_judged_safe(page: &Page) {
    wait_until(10.0, "the verdict", || {
        let verdict = page.text(".verdict");
        assert!(!verdict.contains('✗'), "{verdict}");
        verdict.contains("safe")
    });
}

/// An election that depends on one message.
struct Decided {
    /// The run as a file.
    file: Vec<u8>,
    /// The instant at which the leader is crashed in a branch.
    crash: Instant,
    /// The leader that is crashed.
    leader: NodeId,
    /// The candidate that wins then.
    winner: NodeId,
    /// The instant at which it starts the election.
    stands: Instant,
    /// An instant at which the message is in flight.
    asked: Instant,
    /// The receiver of the message.
    to: NodeId,
    /// The message. Without it, another node becomes leader.
    message: MessageId,
}

/// Returns what the recorder shows of an instant.
fn shown_by(recorder: &mut Recorder, at: Instant) -> Shown {
    recorder.receive(ToRecorder::Do(Request::LookAt(Some(at))));
    recorder.frame(1.0);
    let shown = recorder.recording.take_out().into_iter().rev().find_map(|said| match said {
        FromRecorder::Shown(shown) => shown,
        _ => None,
    });
    *shown.expect("an instant is shown")
}

fn leads(shown: &Shown) -> Option<NodeId> {
    let nodes = shown.nodes.iter().filter_map(|node| Some((node.id, node.status.as_ref()?)));
    let leaders = nodes.filter(|(_, status)| status.role == Role::Leader);
    leaders.max_by_key(|(_, status)| status.term).map(|(id, _)| id)
}

/// Finds a run in which one message decides an election. It uses a recorder in this process; the page uses the same
/// code, so it gets the same result.
fn decided_by_one_message() -> Decided {
    let found = (0..100).find_map(|seed| decided_in(&Scenario::drawn(seed, without_faults(3, 3, 5))));
    found.expect("some election is decided by one message")
}

fn decided_in(scenario: &Scenario) -> Option<Decided> {
    /// The instant of the crash.
    const CRASH: Instant = Instant(2_000_000);
    let file = file::write(scenario).unwrap();
    let crashes = |leader: NodeId| {
        let members = (1..=scenario.settings.nodes).map(NodeId).collect();
        let mut recorder = Recorder::new(members, Clock::new(ClockSetting::starting_at(0.0)));
        let (name, bytes) = ("election.ftq".to_owned(), file.clone());
        recorder.receive(ToRecorder::OpenFile { name, bytes });
        shown_by(&mut recorder, CRASH);
        recorder.receive(ToRecorder::Act(UserAction::Crash(leader)));
        recorder
    };
    let leader = leads(&shown_by(&mut crashes(NodeId(1)), CRASH))?;
    let mut recorder = crashes(leader);
    let end = shown_by(&mut recorder, CRASH).end;
    let winner = leads(&shown_by(&mut recorder, end))?;
    let stands = (CRASH.0..end.0).step_by(2_000).map(Instant).find(|at| {
        let shown = shown_by(&mut recorder, *at);
        let role = |node: &ShownNode| node.status.as_ref().map(|status| (node.id, status.role));
        shown.nodes.iter().filter_map(role).any(|it| it == (winner, Role::Candidate))
    })?;
    let mut tried = Vec::new();
    for asked in (stands.0..stands.0 + 30_000).step_by(2_000).map(Instant) {
        let shown = shown_by(&mut recorder, asked);
        let at_the_door = |node: &ShownNode| {
            let to = node.id;
            node.arriving.clone().into_iter().map(move |message| (to, message))
        };
        for (to, arriving) in shown.nodes.iter().flat_map(at_the_door) {
            let (summary, message) = (arriving.summary, arriving.message);
            let is_of_vote = matches!(summary, MessageSummary::RequestVote { .. } | MessageSummary::Vote { .. });
            if !is_of_vote || tried.contains(&message) {
                continue;
            }
            tried.push(message);
            let mut recorder = crashes(leader);
            shown_by(&mut recorder, asked);
            let action = MessageAction::Drop;
            recorder.receive(ToRecorder::Act(UserAction::AlterMessage { to, message, action }));
            let end = shown_by(&mut recorder, asked).end;
            if leads(&shown_by(&mut recorder, end)).is_some_and(|other| other != winner && other != leader) {
                return Some(Decided { file, crash: CRASH, leader, winner, stands, asked, to, message });
            }
        }
    }
    None
}

#[test]
fn simulated_runs_are_opened_and_changed() {
    let decided = decided_by_one_message();
    drive("?nodes=3", |page| {
        page.leader_within(5.0);
        recorder_is_there(page);
        a_kept_run_opens_on_its_failure(page);
        an_election_goes_otherwise_with_one_message_dropped(page, &decided);
    });
}

/// Returns to an election, drops one message, and another node wins. Both histories are kept.
fn an_election_goes_otherwise_with_one_message_dropped(page: &Page, decided: &Decided) {
    let Decided { winner, asked, .. } = *decided;
    let run_is = |than: u64| {
        eventually(30.0, "another run", || {
            let run = past(page)["run"].as_u64();
            run.filter(|run| *run > than)
        })
    };
    opens(page, "election.ftq", &decided.file);
    let opened = run_is(0);
    look(page, decided.crash.0);
    let leader = decided.leader.0;
    page.eval(&format!("document.querySelector('[data-node=\"{leader}\"]').click()"));
    let run = run_is(opened);
    // `E` shows the start of the election.
    look(page, decided.crash.0 + 1_000);
    page.eval("document.querySelector('[role=slider][aria-label=Timeline]').focus()");
    page.press("e");
    let shown = eventually(5.0, "the election", || {
        Some(past(page)).filter(|shown| shown["at_us"].as_u64() > Some(decided.crash.0 + 1_000))
    });
    let nodes = shown["nodes"].as_array().unwrap();
    assert!(nodes.iter().any(|node| node["role"] == "candidate"), "{shown}");
    let shown = look(page, decided.stands.0);
    assert_eq!(shown["nodes"][usize::from(winner.0) - 1]["role"], "candidate", "{shown}");
    let kept = look(page, asked.0)["hash"].clone();
    let (to, message) = (decided.to.0, decided.message);
    presses(page, &format!("grab {to} {} {} {}", message.from.0, message.boot, message.number));
    presses(page, "operate drop");
    let branch = run_is(run);
    let end_us = past(page)["end_us"].as_u64().unwrap();
    assert!(end_us >= asked.0 + 1_500_000, "the branch continues by itself");
    let there = leader_of(&look(page, end_us));
    assert!(there.is_some() && there != Some(u64::from(winner.0)), "{there:?} leads");
    // The earlier run is unchanged.
    presses(page, &format!("show {run}"));
    assert_eq!(look(page, asked.0)["hash"], kept);
    presses(page, &format!("show {branch}"));
    look(page, end_us);
    says(page, "name", "One vote lost");
    page.shows_within(5.0, ".runs", "One vote lost");
    presses(page, &format!("delete {branch}"));
    wait_until(5.0, "it is gone", || !page.text(".runs").contains("One vote"));
}

/// Creates a link to the shown instant, and returns the part of the address with the run.
pub(crate) fn makes_link(page: &Page) -> String {
    presses(page, "make link");
    eventually(10.0, "the link", || {
        let hash = page.eval("return location.hash").as_str()?.to_owned();
        (hash.len() > 100).then_some(hash)
    })
}

/// Waits until the page shows the instant of the link that it was opened with.
pub(crate) fn shows_instant_of(page: &Page, shown: &Value) -> Value {
    eventually(20.0, "the instant of the link", || Some(past(page)).filter(|past| past["at_us"] == shown["at_us"]))
}

/// A run that `ftq fuzz` saved opens at its violation.
fn a_kept_run_opens_on_its_failure(page: &Page) {
    let (scenario, violation) = failing();
    let bytes = file::write(&scenario).unwrap();
    opens(page, "failure.ftq", &bytes);
    let shown = page.branch_within(30.0);
    assert_eq!(shown["at_us"], violation.at.0);
    let verdict = eventually(5.0, "the verdict", || Some(page.text(".verdict.bad")).filter(|text| !text.is_empty()));
    assert!(verdict.contains(violation.guarantee.name()), "{verdict}");
    crate::fitting::is_whole(page, ".verdict.bad");
    // A person can return from there to the live run.
    back_to_live(page);
}

fn failing() -> (Scenario, sim::check::Violation) {
    let found = (0..50).find_map(|seed| {
        let scenario = ablations::ordinary(raft_core::Rule::FullMajority, seed);
        let violation = sim::run(&scenario, |_| true).violation?;
        Some((scenario, violation))
    });
    found.expect("without full majorities some seed fails")
}

/// The Workers continue from a past instant, with the states that they had. Queue 1 must be empty.
pub(crate) fn the_workers_go_on_from_the_past(page: &Page) {
    page.value_of("push 1 42");
    let then = now_us(page);
    wait_until(5.0, "a little time", || now_us(page) > then + 300_000);
    let shown = look(page, then);
    back_to_now(page);
    page.value_of("push 1 43");
    page.value_of("push 1 44");
    assert_eq!(page.value_of("qsize 1"), 3);
    look(page, shown["at_us"].as_u64().unwrap());
    presses(page, "go-live");
    presses(page, "go-live now");
    wait_until(10.0, "the present", || past(page).is_null());
    let leader = page.leader_within(5.0);
    assert_eq!(Some(u64::from(leader)), leader_of(&shown), "the leader continues in its term");
    assert_eq!(page.value_of("qsize 1"), 1, "later pushes are undone");
    assert_eq!(page.value_of("pop 1"), 42);
    for node in 1..=3 {
        let states = page.eval(&format!("return await ftqueue.reconstruct({node})"));
        assert_eq!(states["said"], states["again"]);
    }
    is_judged_safe(page);
    assert!(page.text(".runs").contains("Live, before"));
    // The restored state is on their disks.
    page.crash(leader);
    page.other_leader_within(5.0, leader);
    page.restart(leader);
    assert_eq!(page.value_of("qsize 1"), 0);
}

/// Dragging and keys move in time, the slider has a spoken value, and a key returns to the present. The cluster has had a leader
/// since `led_us`.
pub(crate) fn the_timeline_is_a_slider(page: &Page, led_us: u64) {
    page.recorder_within(10.0);
    let slider = "[role=slider][aria-label=Timeline]";
    let value = |name: &str| page.eval(&format!("return document.querySelector('{slider}').getAttribute('{name}')"));
    let drag = |from: f64, to: f64| {
        page.eval(&format!(
            "const canvas = document.querySelector('.timeline-view canvas');
             const box = canvas.getBoundingClientRect();
             const send = (type, part) => canvas.dispatchEvent(new PointerEvent(type, {{ bubbles: true, pointerId: 1, button: type == 'pointermove' ? -1 : 0,
               clientX: box.left + box.width * part, clientY: box.top + 120 }}));
             canvas.setPointerCapture = () => {{}};
             send('pointerdown', {from}); send('pointermove', ({from} + {to}) / 2); send('pointermove', {to}); send('pointerup', {to});"
        ));
    };
    // The target must lie after the election, so the election must be more than a seventh of the visible time ago.
    wait_until(20.0, "some time under a leader", || now_us(page) > led_us + 6_000_000);
    drag(0.95, 0.85);
    let shown = eventually(5.0, "an instant", || Some(past(page)).filter(|past| !past.is_null()));
    let said = eventually(5.0, "a spoken value", || {
        let text = value("aria-valuetext");
        Some(text).filter(|text| text.as_str().is_some_and(|text| text.contains("leads")))
    });
    assert!(said.as_str().unwrap().contains("term"), "{said}");
    page.eval(&format!("document.querySelector('{slider}').focus()"));
    // Waits after each key until its effect is visible.
    let mut earlier = shown;
    for _ in 0..2 {
        page.press(",");
        earlier = eventually(5.0, "the mark before", || {
            Some(past(page)).filter(|past| past["at_us"].as_u64() < earlier["at_us"].as_u64())
        });
    }
    page.press(".");
    eventually(5.0, "the mark after", || {
        Some(past(page)).filter(|past| past["at_us"].as_u64() > earlier["at_us"].as_u64())
    });
    assert!(!page.text("#inside").is_empty(), "the card explains the selection");
    // Votes may have been split, so the first leader's term need not be 1.
    let elected = format!("elected in term {}", page.status().term);
    says(page, "search", &elected);
    page.eval(&format!("document.querySelector('{slider}').focus()"));
    page.press("n");
    page.shows_within(5.0, "#inside", &elected);
    page.eval("const axis = document.querySelector('[data-say=axis]'); axis.value = 'warped'; axis.dispatchEvent(new Event('change', { bubbles: true }));");
    wait_until(5.0, "warped time", || page.eval("return document.querySelector('[data-say=axis]').value") == "warped");
    page.eval(&format!("document.querySelector('{slider}').focus()"));
    page.press("\u{e010}"); // End
    wait_until(5.0, "the present", || past(page).is_null());
}
