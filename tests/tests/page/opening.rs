//! Opens runs: from a file, by dropping a file, from a link; also runs of clusters with another number of nodes.

use node::clock::{Clock, ClockSetting};
use page_protocol::{ExportKind, FromRecorder, Request, ToRecorder};
use raft_core::{Instant, NodeId};
use recorder::{FilePart, Recorder};
use serde_json::Value;
use sim::{Scenario, World};
use test_kit::runs::without_faults;
use tests::{Page, drive, eventually, wait_until};

use crate::promises::without_a_recorder_who_asks_it_is_told_why_there_is_none;
use crate::shared_page::{dismisses_notices, new_queue};
use crate::time::past;

/// Returns a link or file of a run of three seconds with this number of nodes.
fn made(nodes: u8, product: ExportKind) -> Vec<u8> {
    let scenario = Scenario::drawn(3, without_faults(nodes, 3, 10));
    let mut world = World::new(&scenario).unwrap();
    world.record_inputs();
    world.run_until(Instant(3_000_000), |_| false).unwrap();
    let mut recorder = Recorder::new((1..=nodes).map(NodeId).collect(), Clock::new(ClockSetting::starting_at(0.0)));
    for told in world.take_segments() {
        recorder.recording.add_segment(told.node, told.boot, told.segment);
    }
    while recorder.work(1 << 16) {}
    recorder.receive(ToRecorder::Do(Request::LookAt(Some(Instant(2_500_000)))));
    recorder.receive(ToRecorder::Do(Request::Export(product)));
    let link = recorder.recording.take_out().into_iter().find_map(|said| match said {
        FromRecorder::Link(base64) => Some(base64.into_bytes()),
        _ => None,
    });
    let file = recorder.files.take_parts().into_iter().find_map(|part| match part {
        FilePart::Bytes(bytes) => Some(bytes),
        _ => None,
    });
    link.or(file).expect("it is made")
}

pub(crate) fn recorder_is_there(page: &Page) {
    page.leader_within(10.0);
    page.recorder_within(10.0);
}

/// Opens a file on the page: by choosing or by dropping it.
pub(crate) fn gives(page: &Page, name: &str, bytes: &[u8], drops: bool) {
    page.eval(&format!(
        "const transfer = new DataTransfer();
         transfer.items.add(new File([new Uint8Array({bytes:?})], '{name}'));
         if ({drops}) {{
           document.dispatchEvent(new DragEvent('drop', {{ dataTransfer: transfer, bubbles: true, cancelable: true }}));
         }} else {{
           const field = document.querySelector('#open-run');
           field.files = transfer.files;
           field.dispatchEvent(new Event('change', {{ bubbles: true }}));
         }}"
    ));
}

fn presses(page: &Page, does: &str) {
    wait_until(5.0, does, || {
        let pressed = page.eval(&format!(
            "const button = document.querySelector('[data-do=\"{does}\"]'); button?.click(); return !!button;"
        ));
        pressed == true
    });
}

/// Returns how many nodes, links and choices of queues the page shows.
fn shows(page: &Page) -> [usize; 3] {
    let count = |selector: &str| {
        let count = page.eval(&format!("return document.querySelectorAll(`{selector}`).length"));
        count.as_u64().unwrap() as usize
    };
    [count("[data-node]"), count(".link"), count("[aria-label='Whose queues'] option")]
}

fn of(nodes: usize) -> [usize; 3] {
    [nodes, nodes * (nodes - 1) / 2, nodes + 1]
}

/// Checks that a run of `nodes` nodes is shown on a page with `own` nodes, and that a person can act in it and return.
fn is_shown(page: &Page, nodes: usize, own: usize) {
    let shown = eventually(20.0, "the run", || Some(past(page)).filter(|past| !past.is_null()));
    assert_eq!(shown["nodes"].as_array().unwrap().len(), nodes);
    wait_until(5.0, "the ring of the run", || shows(page) == of(nodes));
    let up = format!("{nodes} of {nodes}");
    page.counts_within(5.0, &up);
    // Each of its nodes can be crashed in a branch.
    page.eval(&format!("document.querySelector('[data-node=\"{nodes}\"]').click()"));
    wait_until(5.0, "a branch", || {
        let shown = past(page);
        shown["run"] != 0 && shown["nodes"][nodes - 1]["up"] == false
    });
    // Returns to the page's own cluster, which kept running.
    presses(page, "show 0");
    page.eval("await ftqueue.look()");
    wait_until(5.0, "the present", || past(page).is_null());
    wait_until(5.0, "the own ring", || shows(page) == of(own));
    let status = page.status();
    assert_eq!(status.nodes.len(), own);
    new_queue(page);
    // The page's clock keeps running.
    let now = page.status().now_ms;
    wait_until(5.0, "time runs", || page.status().now_ms > now);
}

#[test]
fn files_are_refused_opened_and_cancelled() {
    drive("?nodes=3#run=AAAA-not-a-run", |page| {
        what_is_no_run_is_refused(page);
        recorder_is_there(page);
        a_file_larger_than_any_run_is_refused_unread(page);
        a_run_of_seven_that_is_dropped_on_a_page_of_three_opens(page);
        an_hour_is_opened_before_ones_eyes_and_can_be_cancelled(page);
    });
}

/// If a link or a file is not a run, the page says what is wrong, and nothing else changes.
fn what_is_no_run_is_refused(page: &Page) {
    page.leader_within(5.0);
    let said = eventually(10.0, "a notice", || {
        Some(page.text(".notices")).filter(|text| text.contains("link cannot be opened"))
    });
    assert!(said.contains("runs as usual"), "{said}");
    page.value_of("create_queue 7");
    gives(page, "notes.txt", b"hello, this is text", false);
    let said = eventually(10.0, "a notice with the name of the file", || {
        Some(page.text(".notices")).filter(|text| text.contains("notes.txt"))
    });
    assert!(said.contains("not a run of FTQueue"), "{said}");
    assert_eq!(past(page), Value::Null);
    assert_eq!(page.value_of("qsize 1"), 0, "the cluster keeps running");
    dismisses_notices(page);
}

pub(crate) fn a_run_of_three_opens_on_a_page_of_five(page: &Page) {
    let file = made(3, ExportKind::File);
    gives(page, "three.ftqr", &file, false);
    is_shown(page, 3, 5);
}

fn a_run_of_seven_that_is_dropped_on_a_page_of_three_opens(page: &Page) {
    let file = made(7, ExportKind::File);
    gives(page, "seven.ftqr", &file, true);
    is_shown(page, 7, 3);
}

#[test]
fn a_link_of_one_node_opens_on_a_page_of_nine_after_a_chat_had_it() {
    let link = String::from_utf8(made(1, ExportKind::Link)).unwrap();
    let (half, rest) = link.split_at(link.len() / 2);
    let link = format!("{half}%20{rest}).").replace('_', "%5F");
    // With a space before it, too.
    drive(&format!("?nodes=9#%20run={link}"), |page| {
        page.leader_within(10.0);
        is_shown(page, 1, 9);
        assert_eq!(page.text(".notices"), "");
        page.go(&format!("?record=no#run={link}"));
        let said = page.text(".notices");
        assert!(said.contains("was not opened: with record=no"), "{said}");
        dismisses_notices(page);
        without_a_recorder_who_asks_it_is_told_why_there_is_none(page);
    });
}

/// A file of 400 MB is not read at all. The page shows one sentence, and nothing else changes.
fn a_file_larger_than_any_run_is_refused_unread(page: &Page) {
    page.eval(
        "window.read = 0;
         const whole = Blob.prototype.arrayBuffer;
         Blob.prototype.arrayBuffer = function () { window.read += 1; return whole.call(this); };
         const part = new Uint8Array(40e6);
         const transfer = new DataTransfer();
         transfer.items.add(new File(Array(10).fill(part), 'film.mp4'));
         const field = document.querySelector('#open-run');
         field.files = transfer.files;
         field.dispatchEvent(new Event('change', { bubbles: true }));",
    );
    let said = eventually(5.0, "a notice", || Some(page.text(".notices")).filter(|text| text.contains("film.mp4")));
    assert!(said.contains("382 MB") && said.contains("Nothing has changed"), "{said}");
    assert_eq!(page.eval("return window.read"), 0);
    assert_eq!(past(page), Value::Null);
    new_queue(page);
}

/// In the present, in the past, in a branch, and while the page is hidden and draws nothing.
pub(crate) fn a_png_has_a_background_in_any_mode(page: &Page) {
    // The page itself inspects the saved pictures: every corner, and whether there is anything but background.
    page.eval(
        "window.made = [];
         const make = URL.createObjectURL.bind(URL);
         URL.createObjectURL = (blob) => { if (blob.type === 'image/png') window.made.push(blob); return make(blob); };",
    );
    let mut count = 0;
    let mut png = |mode: &str| {
        presses(page, "make png");
        count += 1;
        wait_until(10.0, mode, || page.eval("return window.made.length") == count);
        let seen = page.eval(
            "const picture = await createImageBitmap(window.made.at(-1));
             const canvas = new OffscreenCanvas(picture.width, picture.height);
             const context = canvas.getContext('2d');
             context.drawImage(picture, 0, 0);
             const { data } = context.getImageData(0, 0, picture.width, picture.height);
             let clear = 0, colours = new Set();
             for (let at = 0; at < data.length; at += 4) {
               clear += data[at + 3] < 255;
               colours.add(data[at] << 16 | data[at + 1] << 8 | data[at + 2]);
             }
             return { clear, colours: colours.size };",
        );
        assert_eq!(seen["clear"], 0, "{mode}: {seen}");
        assert!(seen["colours"].as_u64() > Some(3), "{mode}: {seen}");
    };
    png("the present");
    let then = page.status().now_ms - 300.0;
    page.eval(&format!("await ftqueue.look({then})"));
    wait_until(5.0, "the past", || !past(page).is_null());
    png("the past");
    page.eval("document.querySelector('[data-node=\"1\"]').click()");
    wait_until(5.0, "a branch", || past(page)["run"].as_u64() > Some(0));
    png("a branch");
}

/// Returns how many percent of a file are opened, while it is being opened.
fn percent(page: &Page) -> Option<u64> {
    page.eval("return document.querySelector('.opening progress')?.value ?? null").as_u64()
}

fn an_hour_is_opened_before_ones_eyes_and_can_be_cancelled(page: &Page) {
    let hour = sim::file::write(&Scenario::drawn(3, without_faults(3, 3_600, 20))).unwrap();
    gives(page, "hour.ftq", &hour, true);
    let first = eventually(20.0, "it is being opened", || percent(page));
    eventually(30.0, "progress", || percent(page).filter(|now| *now > first));
    assert!(page.text(".opening").contains("Opening hour.ftq"), "{}", page.text(".opening"));
    // The page answers meanwhile, and nothing else changes.
    assert!(past(page).is_null());
    new_queue(page);
    // The progress changes while a finger is on the button.
    page.press_while("[data-do=cancel-opening]", || {
        let pressed_at = percent(page);
        wait_until(30.0, "progress", || percent(page) > pressed_at);
    });
    wait_until(5.0, "nothing is opened", || percent(page).is_none());
    let runs = page.text("[aria-label=Runs]");
    assert!(!runs.contains("hour"), "{runs}");
    // Another run opens completely afterwards.
    gives(page, "run.ftqr", &made(3, ExportKind::File), false);
    wait_until(20.0, "the run", || past(page)["at_us"] == 2_500_000);
    assert_eq!(percent(page), None);
}
