//! Text that a person pastes, drops, copies or reads, and where the focus is after that.

use std::path::Path;

use serde_json::{Value, json};
use tests::{Page, Site, drive, drive_site, wait_until};

use crate::homework::a_picture_is_shown_before_it_is_copied;
use crate::opening::recorder_is_there;
use crate::tidying::{close_dialog, restart_crashed_nodes};
use crate::time::{back_to_now, look, now_us, presses};

const ENTER: char = '\u{e007}';
const ESCAPE: char = '\u{e00c}';
const TAB: char = '\u{e004}';
const UP: char = '\u{e013}';

/// Pastes or drops a text on the command line. Returns whether the browser handles this itself.
fn receives(page: &Page, event: &str, field: &str, text: &str) -> bool {
    let handled = page.eval(&format!(
        "const data = new DataTransfer();
         data.setData('text/plain', {text:?});
         const field = document.querySelector('[aria-label=Command]');
         field.focus();
         return field.dispatchEvent(new {event}, {{ {field}: data, bubbles: true, cancelable: true }}));"
    ));
    handled == true
}

pub(crate) fn command_line(page: &Page) -> Value {
    page.eval("return document.querySelector('[aria-label=Command]').value")
}

/// Returns what the element with the focus is: its action, its name, or its tag.
fn focused(page: &Page) -> String {
    let focused = page.eval(
        "const { dataset, ariaLabel, tagName } = document.activeElement; return dataset.do || ariaLabel || tagName;",
    );
    focused.as_str().unwrap_or_default().to_owned()
}

#[test]
fn text_pictures_and_files_are_pasted_copied_and_dropped() {
    drive("?nodes=3", |page| {
        pasted_lines_are_commands_that_follow_each_other(page);
        text_can_be_dropped_on_the_command_line(page);
        a_picture_is_shown_before_it_is_copied(page);
        the_history_has_the_commands_of_all_tabs(page);
        a_link_that_cannot_be_copied_is_shown(page);
        dropped_files_open_and_a_folder_gets_advice(page);
        the_page_as_a_file_leads_to_the_site_in_one_file(page);
    });
}

/// Needs a console without results, and a cluster without queues.
fn pasted_lines_are_commands_that_follow_each_other(page: &Page) {
    page.leader_within(10.0);
    let paste = |text| receives(page, "ClipboardEvent('paste'", "clipboardData", text);
    assert!(paste("pop 1"), "the browser pastes a single line");
    assert!(!paste("create_queue 7\npush 1 1\r\n\npush 1 2\npush 1 −3\n"));
    assert_eq!(command_line(page), json!("create_queue 7 ⏎ push 1 1 ⏎ push 1 2 ⏎ push 1 −3"));
    page.press(ENTER.to_string());
    wait_until(10.0, "four answers", || {
        let answers = page.eval("return document.querySelectorAll('.res-line.ok').length");
        answers == 4
    });
    assert_eq!(page.pop_all(1), [1, 2, -3]);
    page.press(UP.to_string());
    assert_eq!(command_line(page), json!("push 1 −3"), "each line is in the history");
    page.press(ESCAPE.to_string()); // This empties the command line.
    let refused = page.submit("push 1 1\u{a0}000");
    assert!(!refused.ok && refused.text.contains("one number or several"), "{refused:?}");
}

fn text_can_be_dropped_on_the_command_line(page: &Page) {
    recorder_is_there(page);
    for event in ["DragEvent('dragover'", "DragEvent('drop'"] {
        assert!(receives(page, event, "dataTransfer", "push 1 1"), "{event}");
    }
}

fn the_history_has_the_commands_of_all_tabs(page: &Page) {
    page.leader_within(10.0);
    let enter = |command: &str| page.type_into("[aria-label=Command]", format!("{command}{ENTER}"));
    let first = page.tab();
    enter("get_qid 1");
    page.open_tab(&format!("{}?nodes=3", page.address()));
    page.wait();
    page.leader_within(10.0);
    enter("get_qid 2");
    page.close_tab(&first);
    enter("get_qid 3");
    page.reload();
    page.leader_within(10.0);
    page.click_named("Command");
    for command in ["get_qid 3", "get_qid 2", "get_qid 1"] {
        page.press(UP.to_string());
        assert_eq!(command_line(page), json!(command));
    }
}

#[test]
fn the_page_follows_clicks_the_focus_and_the_colours_of_the_system() {
    let script = "
        const system = Object.assign(new EventTarget(), { matches: false });
        const real = matchMedia.bind(window);
        window.matchMedia = (query) => query.includes('color-scheme') ? system : real(query);
        window.turnDark = () => {
          system.matches = true;
          document.documentElement.style.colorScheme = 'dark';
          system.dispatchEvent(new Event('change'));
        };";
    let site = Site::with_scripts("system-colours", &[("start.js", script)]);
    drive_site(&site, "?nodes=3", |page| {
        the_timeline_follows_the_colours_of_the_system(page);
        the_present_is_not_live_while_time_stands_still(page);
        the_wheel_takes_the_focus_out_of_a_number(page);
        a_double_click_crashes_a_node_once(page);
        a_quick_click_on_another_node_is_no_double_click(page);
        the_focus_stays_near_a_button_that_disables_itself(page);
    });
}

/// The system can turn dark while the page shows the past, where nothing else moves.
fn the_timeline_follows_the_colours_of_the_system(page: &Page) {
    recorder_is_there(page);
    page.set_time_running(false);
    look(page, now_us(page) / 2);
    // The mean of all pixels would not do: it also depends on how much of the picture lies before the playhead.
    let theme_of_labels = || {
        page.eval(
            "const timeline = document.querySelector('.timeline-view canvas');
             const copy = document.createElement('canvas');
             [copy.width, copy.height] = [timeline.width, timeline.height];
             const context = copy.getContext('2d');
             context.drawImage(timeline, 0, 0);
             const { data } = context.getImageData(0, 0, copy.width, copy.height);
             const count = (colour) => {
               let count = 0;
               for (let at = 0; at < data.length; at += 4)
                 count += colour.every((value, channel) => Math.abs(data[at + channel] - value) < 3);
               return count;
             };
             // The two values of `--dim`.
             const [light, dark] = [[0x5b, 0x66, 0x72], [0x93, 0xa0, 0xae]].map(count);
             return light > 10 * dark + 20 ? 'light' : dark > 10 * light + 20 ? 'dark' : null;",
        )
    };
    wait_until(10.0, "a light picture", || theme_of_labels() == "light");
    page.eval("window.turnDark()");
    wait_until(5.0, "a dark picture", || theme_of_labels() == "dark");
    back_to_now(page);
    page.set_time_running(true);
}

fn the_focus_stays_near_a_button_that_disables_itself(page: &Page) {
    recorder_is_there(page);
    page.crash(2);
    let press = |button: &str| {
        // The focus shows only if a key has moved it.
        page.press(TAB.to_string());
        wait_until(5.0, "the button can be pressed", || {
            let focused = page.eval(&format!(
                "const button = document.querySelector({button:?});
                 button?.focus();
                 return document.activeElement === button;"
            ));
            focused == true
        });
        page.press(ENTER.to_string());
    };
    press(".tools > button");
    wait_until(5.0, "the panel has the focus", || focused(page) == "Cluster");
    look(page, now_us(page));
    page.choose(1, "Crash");
    page.shows_within(10.0, "[aria-label=Runs]", "Branch 1");
    wait_until(10.0, "the title of the branch", || page.eval("return document.title") == json!("Branch 1 · FTQueue"));
    press("[data-do^=delete]");
    wait_until(5.0, "Undo has the focus", || focused(page) == "undelete");
}

/// Browsers change a number that has the focus when the wheel turns over it, and do not scroll then.
fn the_wheel_takes_the_focus_out_of_a_number(page: &Page) {
    page.leader_within(10.0);
    page.click_text("button", "Settings");
    page.click("input[aria-label=Delay]");
    assert_eq!(focused(page), "Delay");
    page.eval("document.activeElement.dispatchEvent(new WheelEvent('wheel', { deltaY: 100, bubbles: true, cancelable: true }))");
    wait_until(2.0, "the title has the focus", || focused(page) == "H2");
    close_dialog(page);
}

fn the_present_is_not_live_while_time_stands_still(page: &Page) {
    page.leader_within(10.0);
    let mode = |text: &str| page.shows_within(5.0, ".mode", text);
    mode("Live");
    page.set_time_running(false);
    mode("Stopped");
    page.set_time_running(true);
    mode("Live");
}

/// A frame of another site may not use the clipboard, and has no address line.
fn a_link_that_cannot_be_copied_is_shown(page: &Page) {
    recorder_is_there(page);
    page.eval("navigator.clipboard.write = navigator.clipboard.writeText = () => Promise.reject(new Error('no'))");
    presses(page, "make link");
    wait_until(10.0, "the selected link", || {
        let selected = page.eval(
            "const field = document.activeElement;
             const link = location.origin + location.pathname + location.hash;
             return field.ariaLabel === 'Link' && field.value.slice(field.selectionStart, field.selectionEnd) === link;",
        );
        selected == true
    });
    page.shows_within(10.0, ".notices", "works only on this computer");
    // A browser that refuses the promise of a text gets the text itself.
    page.eval("navigator.clipboard.writeText = () => Promise.resolve()");
    presses(page, "make link");
    page.shows_within(10.0, ".notices", "in the address line and on the clipboard");
    assert_eq!(page.eval("return document.querySelector('[aria-label=Link]').offsetParent"), Value::Null);
}

fn a_double_click_crashes_a_node_once(page: &Page) {
    let leader = page.leader_within(20.0);
    let boot = page.status().node(leader).boot;
    page.double_click(&format!("[data-node='{leader}']"));
    page.other_leader_within(20.0, leader);
    let status = page.status();
    assert_eq!((&*status.node(leader).role, status.node(leader).boot), ("crashed", boot));
    restart_crashed_nodes(page);
}

fn a_quick_click_on_another_node_is_no_double_click(page: &Page) {
    page.leader_within(20.0);
    page.eval(
        "for (const id of [1, 2]) document.querySelector(`[data-node='${id}']`)
           .dispatchEvent(new MouseEvent('click', { detail: id, bubbles: true }));",
    );
    wait_until(20.0, "two crashed nodes", || {
        let status = page.status();
        [1, 2].iter().all(|id| status.node(*id).role == "crashed")
    });
    restart_crashed_nodes(page);
}

fn dropped_files_open_and_a_folder_gets_advice(page: &Page) {
    recorder_is_there(page);
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("kept");
    page.drop_files(&[&folder.join("calm.ftq"), &folder, &folder.join("failure.ftq")]);
    wait_until(60.0, "two runs and a notice", || {
        let runs = page.text("[aria-label=Runs]");
        let is_advised = page.text(".notices").contains("kept cannot be read. If it is a folder");
        runs.contains("calm.ftq") && runs.contains("failure.ftq") && is_advised
    });
}

fn the_page_as_a_file_leads_to_the_site_in_one_file(page: &Page) {
    page.load(&Site::file_address());
    wait_until(30.0, "a leader in the file", || {
        let leads = "return location.pathname.endsWith('/ftqueue.html') && !!document.querySelector('.node.leader')";
        page.try_eval(leads) == Ok(true.into())
    });
}

/// Restarts add entries to the log, and make the nodes forget what they have applied.
#[test]
fn the_panel_of_queues_stays_true_after_restarts() {
    drive("?nodes=3", |page| {
        let shows = |selector: &str, text: &str| page.shows_within(20.0, selector, text);
        for _ in 0..3 {
            page.leader_within(20.0);
            (1..=3).for_each(|id| page.crash(id));
            (1..=3).for_each(|id| page.restart(id));
        }
        page.value_of("create_queue 7");
        page.click(".all-queues summary");
        shows(".queues", "label 7");
        let leader = page.leader_within(20.0);
        (1..=3).for_each(|id| page.crash(id));
        page.restart(leader);
        shows(".queues", "The queues are in the log");
    });
}
