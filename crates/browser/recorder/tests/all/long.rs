//! Measures how long a person's requests take on a run of an hour:
//! `cargo test --release --package recorder --test all long:: -- --ignored --nocapture`.

use std::time::{Duration, Instant as Wall};

use page_protocol::{ConfirmableAction, ExportKind, FromRecorder, Gesture, LIVE, Question, Request, ToRecorder};
use raft_core::{Instant, NodeId};
use sim::{Scenario, World};
use test_kit::calls::Teller;
use test_kit::page::{Page, busy_scenario, files};
use trace::UserAction;

const SECONDS: u32 = 3_600;

/// Returns a page after an hour of nodes and clients, and the duration of the longest check of the clients' answers.
fn after_an_hour(scenario: &Scenario) -> (Page, Duration) {
    let mut world = World::new(scenario).unwrap();
    let mut teller = Teller::default();
    world.record_inputs();
    let mut page = Page::new(scenario.settings.nodes, SECONDS);
    let mut longest = Duration::ZERO;
    for second in 1..=u64::from(SECONDS) {
        world.run_until(Instant(second * 1_000_000), |_| false).unwrap();
        page.post(world.take_segments());
        page.receive(ToRecorder::ClientEvents(teller.take(world.history())));
        let since = Wall::now();
        page.judge();
        longest = longest.max(since.elapsed());
    }
    page.frame();
    (page, longest)
}

/// Prints how long a message takes, and the size of its results.
fn took(page: &mut Page, what: &str, message: ToRecorder) {
    let since = Wall::now();
    page.receive(message);
    let said = page.frame();
    let took = since.elapsed();
    let mut made = String::new();
    for said in said {
        match said {
            FromRecorder::Link(base64) => made += &format!("{} characters ", base64.len()),
            FromRecorder::Notice(text) | FromRecorder::LinkRefused(text) => made += &text,
            _ => {}
        }
    }
    for (_, file) in files(&page.files.take_parts()) {
        made += &format!("{} bytes ", file.len());
    }
    println!("{:>9.1} ms  {what}  {made}", took.as_secs_f64() * 1e3);
}

fn wants(page: &mut Page, request: Request) {
    took(page, &format!("{request:?}"), ToRecorder::Do(request));
}

fn all(page: &mut Page, at_us: u64) {
    for us in [at_us, 3_000_000, at_us] {
        wants(page, Request::LookAt(Some(Instant(us))));
    }
    for product in [
        ExportKind::Link,
        ExportKind::Svg,
        ExportKind::File,
        ExportKind::History,
        ExportKind::JsonLines,
        ExportKind::Shiviz,
        ExportKind::Chrome,
    ] {
        wants(page, Request::Export(product));
    }
    let question = Question::Trace;
    took(page, "trace", ToRecorder::Ask { number: 0, question });
    wants(page, Request::SaveActivity(NodeId(1)));
    wants(page, Request::SaveState(NodeId(1)));
    took(page, "a branch", ToRecorder::Act(UserAction::Crash(NodeId(1))));
    took(page, "a second act there", ToRecorder::Act(UserAction::Crash(NodeId(2))));
    for request in [
        Request::Extend,
        Request::Export(ExportKind::Link),
        Request::Export(ExportKind::File),
        Request::Step { later: false },
    ] {
        wants(page, request);
    }
}

#[test]
#[ignore = "a measurement"]
fn an_hour() {
    let scenario = busy_scenario(5, SECONDS, 20);
    let since = Wall::now();
    let (mut page, judged) = after_an_hour(&scenario);
    println!("A live run of an hour (recorded in {:.1} s):", since.elapsed().as_secs_f64());
    println!("{:>9.1} ms  the longest check of the clients' answers", judged.as_secs_f64() * 1e3);
    all(&mut page, 1_800_000_000);
    wants(&mut page, Request::Show(LIVE));
    wants(&mut page, Request::LookAt(Some(Instant(1_800_000_000))));
    page.recording.set_directory(None);
    wants(&mut page, Request::Ask(ConfirmableAction::GoLive));
    wants(&mut page, Request::Confirm(ConfirmableAction::GoLive));
    took(&mut page, "the step", ToRecorder::Stopped { boots: Vec::new() });
    let mut page = Page::new(3, 1);
    println!("A scenario of an hour:");
    let bytes = sim::file::write(&scenario).unwrap();
    let name = "hour.ftq".to_owned();
    took(&mut page, "open it", ToRecorder::OpenFile { name, bytes });
    took(&mut page, "press in its middle", ToRecorder::Timeline(Gesture::Key("End".to_owned())));
    all(&mut page, 600_000_000);
}
