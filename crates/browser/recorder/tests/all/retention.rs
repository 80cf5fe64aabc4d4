//! Runs stay within their memory limits, and the page says what was dropped.

use node::clock::{Clock, ClockSetting};
use page_protocol::{ExportKind, LIVE, Question, Request, RunId, Shown, ToRecorder};
use raft_core::{Instant, NodeId};
use recorder::Recorder;
use sim::World;
use test_kit::calls::Teller;
use test_kit::page::{Page, busy_scenario, files, notices, refusal, shown};
use test_kit::part;
use test_kit::runs::members;
use trace::UserAction;

const BYTES_MAX: usize = 5_000_000;
/// How far a run can exceed its limit until the next segment is replayed, in bytes.
const SLACK: usize = 1_000_000;

/// A simulated cluster with clients that two pages record: `page` has a low memory limit, `whole` the usual one.
struct Watched<'a> {
    world: World<'a>,
    clients: Teller,
    page: Page,
    whole: Page,
}

impl Watched<'_> {
    fn until(&mut self, second: u64) {
        while self.world.now() < Instant(second * 1_000_000) {
            let tenth = Instant(self.world.now().0 / 100_000 * 100_000 + 100_000);
            self.world.run_until(tenth, |_| false).unwrap();
            let segments = self.world.take_segments();
            let events = self.clients.take(self.world.history());
            for page in [&mut self.page, &mut self.whole] {
                page.receive(ToRecorder::ClientEvents(events.clone()));
                page.post(segments.clone());
            }
        }
        self.page.judge();
    }
}

/// Selects an instant as a script does. Returns what is shown, and the refusal if there is one.
fn look(page: &mut Page, us: u64) -> (Option<Shown>, Option<String>) {
    page.recording.take_out();
    page.receive(ToRecorder::Ask { number: 0, question: Question::Look(Some(Instant(us))) });
    let said = page.frame();
    (shown(&said), refusal(&said))
}

/// Returns the text about the available part of the run.
fn retained(page: &mut Page) -> String {
    page.frame();
    part!(page, Retained).to_string()
}

#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn a_run_stays_within_its_memory_limit_and_the_page_says_what_was_dropped() {
    let scenario = busy_scenario(3, 150, 100);
    let clock =
        || Clock::new(ClockSetting { virtual_now: Instant(1_000_000), rate: 0.0, ..ClockSetting::starting_at(0.0) });
    let mut watched = Watched {
        world: World::new(&scenario).unwrap(),
        clients: Teller::default(),
        page: Page(Recorder::keeping(members(3), clock(), BYTES_MAX)),
        whole: Page(Recorder::new(members(3), clock())),
    };
    watched.world.record_inputs();
    watched.until(23);
    // Nothing was dropped yet.
    let said = retained(&mut watched.page);
    assert!(said.starts_with("recorded: 20 s, ") && said.ends_with(" of 5 MB"), "{said}");
    assert_eq!(watched.page.ask(Question::Timings)["kept"]["let_go"], false);

    // A branch starts at an available instant.
    let (early, _) = look(&mut watched.page, 15_000_000);
    let branch = watched.page.act(UserAction::Crash(NodeId(1)));
    let (end, _) = look(&mut watched.page, branch.end.0);
    assert_eq!((early.unwrap().hash, branch.run), (watched.whole.look(15_000_000).hash, RunId(1)));
    watched.page.wants(Request::Show(LIVE));
    watched.page.wants(Request::LookAt(None));

    // At the limit, the oldest part is dropped again and again.
    let (mut from, mut said) = (Vec::new(), String::new());
    for second in (30..=140).step_by(10) {
        watched.until(second);
        said = retained(&mut watched.page);
        let kept = &watched.page.ask(Question::Timings)["kept"];
        let bytes = kept["bytes"].as_u64().unwrap() as usize;
        assert!(bytes <= BYTES_MAX + SLACK, "{bytes} bytes at {second} s");
        from.push(kept["from_us"].as_u64().unwrap());
    }
    assert!(from.is_sorted(), "{from:?}");
    let moved = from.windows(2).filter(|two| two[0] > 0 && two[1] > two[0]).count();
    assert!(moved > 3, "{from:?}");
    let first = *from.last().unwrap();
    assert!(first > 30_000_000, "{from:?}");

    // The page says so, and the whole run is still checked.
    let words = format!("recorded from {} s on, ", first.div_ceil(1_000_000));
    assert!(said.starts_with(&words) && said.ends_with("; older data was dropped"), "{said}");
    let told = watched.page.panel_text();
    assert!(told.contains("violation: None") && told.contains("calls_unjudged: None"), "{told}");

    // The earliest available instant can be shown, and is unchanged.
    let (oldest, refused) = look(&mut watched.page, first);
    let oldest = oldest.unwrap();
    assert_eq!((oldest.at, refused), (Instant(first), None));
    assert_eq!(oldest.hash, watched.whole.look(first).hash);

    // An earlier instant is refused, and the shown one stays.
    let (other, refused) = look(&mut watched.page, first - 1_000);
    let refused = refused.unwrap();
    assert!(refused.contains("is no longer available") && other.is_none(), "{refused}");
    let said = watched.page.wants(Request::LookAt(Some(Instant(first - 1_000))));
    assert!(notices(&said)[0].contains("is no longer available"));

    // An export says where it starts.
    let said = watched.page.wants(Request::Export(ExportKind::JsonLines));
    assert!(notices(&said)[0].contains(&format!("starts at {:.3} s", first as f64 / 1e6)), "{said:?}");
    let name = format!("ftqueue-live-from-{}s.jsonl", first.div_ceil(1_000_000));
    assert_eq!(files(&watched.page.files.take_parts())[0].0, name);
    assert_eq!(watched.page.ask(Question::Trace)["kept_from_us"], first);

    // The branch is still complete, although the part of the run where it starts was dropped. It can be shown and extended; only its parent's part is
    // refused.
    watched.page.wants(Request::Show(RunId(1)));
    let (again, refused) = look(&mut watched.page, branch.end.0);
    assert_eq!((again.unwrap().hash, refused), (end.unwrap().hash, None));
    let (begin, _) = look(&mut watched.page, 15_000_000);
    assert_eq!(begin.unwrap().at, Instant(15_000_000));
    assert!(look(&mut watched.page, 14_000_000).1.is_some());
    let longer = shown(&watched.page.wants(Request::Extend)).unwrap();
    assert!(longer.at > branch.end && longer.run == RunId(1));
    let said = watched.page.wants(Request::Export(ExportKind::File));
    assert!(notices(&said)[0].contains("the instant where it starts was dropped"));
    assert!(!watched.page.make(ExportKind::JsonLines).is_empty());

    // When the shown instant is dropped, the page shows the earliest available one and says so.
    watched.page.look_in(0, first);
    watched.until(149);
    let said = watched.page.frame();
    let now_first = watched.page.ask(Question::Timings)["kept"]["from_us"].as_u64().unwrap();
    assert!(now_first > first, "{now_first}");
    assert!(notices(&said).iter().any(|it| it.contains("is no longer available")), "{said:?}");
    assert_eq!(shown(&said).unwrap().at, Instant(now_first));
}
