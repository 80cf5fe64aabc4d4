//! The whole page as one HTML file, and disks that outlive their Workers where the browser stores no files.

use std::fs;
use std::path::Path;

use tests::{Page, Site, drive, drive_address, drive_site, eventually, wait_until};

use crate::dares::{MOVES, waits_with};
use crate::learning::says;
use crate::policy::serve_text;
use crate::simple_layout::first_screen;
use crate::slow_motion::{has_items, nodes, set_pace, story_of};

/// With these timers, a busy machine causes no election.
const CALM: &str = "?view=simple&election_min=1000&election_max=2000&heartbeat=300";
const MARKUP: &str = "</script><img src=x onerror=ran()><!--";

/// Writes a file, and returns its address.
fn file_with(name: &str, html: &str) -> String {
    let path = tests::shared_path(name);
    fs::write(&path, html).unwrap();
    format!("file://{}", path.display())
}

/// Returns the file that `save` makes the page download. Only Chromium's driver knows about downloads, so this reads it in the page.
fn saved_by(page: &Page, save: impl FnOnce()) -> String {
    page.eval(
        "window.saved = null;
         const create = URL.createObjectURL;
         URL.createObjectURL = (blob) => create(blob.type === 'text/html' ? (window.saved = blob, new Blob()) : blob);
         HTMLAnchorElement.prototype.click = () => {};",
    );
    save();
    wait_until(60.0, "the saved page", || page.eval("return !!window.saved") == true);
    page.eval("return await saved.text()").as_str().unwrap().to_owned()
}

fn saved_from_share(page: &Page) -> String {
    let html = saved_by(page, || {
        page.click("#files summary");
        page.click("[data-do=save-page]");
    });
    says(page, "#link-dialog", "It opens with a double click");
    page.click_text("#link-dialog button", "Close");
    html
}

/// What the filled button offers on the site, up to the first dare.
const TOUR: [&str; 9] = [
    "Push 42",
    "Crash the leader",
    "Start Node",
    "Cut the network",
    "Push 17",
    "Go to the other side",
    "Push 19",
    "Repair the network",
    "Take one rule away",
];

/// Crashes all nodes at once, and starts them. Their disks must bring the queue back.
fn survives_the_crash_of_all(page: &Page, items: &[i64]) {
    let ids = Vec::from_iter(page.status().up().map(|node| node.id));
    ids.iter().for_each(|id| page.crash(*id));
    ids.iter().for_each(|id| page.restart(*id));
    page.leader_within(30.0);
    assert_eq!(page.status().storage, "memory");
    assert_eq!(page.pop_all(1), items);
}

#[test]
fn a_saved_page_takes_the_tour_in_a_fresh_profile_without_a_network() {
    let folder = crate::saving::downloads("saved-page");
    drive(CALM, |page| {
        first_screen(page);
        page.download_to(&folder);
        page.click("#files summary");
        assert_eq!(page.text("#files .files-menu > button"), "Save as a page");
        page.click("[data-do=save-page]");
        says(page, "#link-dialog", "It opens with a fresh cluster.");
        page.shows_within(60.0, "#link-dialog", "Saved as ftqueue.html");
        crate::saving::downloaded(&folder, "ftqueue.html");
    });
    drive_address(&format!("file://{}", folder.join("ftqueue.html").display()), |page| {
        page.switch_network_off();
        page.go(CALM);
        says(page, ".storage:not([hidden])", "a reload starts afresh");
        first_screen(page);
        set_pace(page, "off");
        for label in TOUR {
            page.shows_within(60.0, "[data-do=suggestion]", label);
            if label == "Take one rule away" {
                (1..=5).for_each(|id| has_items(page, id, "42 19 17"));
                assert_eq!(page.text(".storage:not([hidden])"), "");
            }
            page.click("[data-do=suggestion]");
        }
        waits_with(page, "Your move.");
        let requests =
            "return performance.getEntriesByType('resource').filter((it) => !/^(blob|data):/.test(it.name)).length";
        assert_eq!(page.eval(requests), 0);
    });
}

#[test]
fn a_file_saves_its_episode_its_lesson_and_its_comparison_again() {
    drive_address(&Site::one_file_address(), |page| {
        page.go(CALM);
        first_screen(page);
        set_pace(page, "off");
        page.click("[data-do=push]");
        story_of(page, "You pushed 42");
        page.click(&format!("[data-node='{}']", nodes(page, "leader")[0]));
        story_of(page, "You crashed the leader");
        let episode = saved_from_share(page);
        survives_the_crash_of_all(page, &[42]);

        page.load(&file_with("episode.html", &episode));
        page.shows_within(60.0, ".story", "crashed");
        page.load(&format!("{}?learn=half-is-enough", file_with("episode.html", &episode)));
        set_pace(page, "off");
        waits_with(page, "Your move.");
        let lesson = saved_from_share(page);
        page.load(&file_with("lesson.html", &lesson));
        set_pace(page, "off");
        waits_with(page, "Your move.");
        for (selector, words) in MOVES {
            page.click(selector);
            waits_with(page, words);
        }
        let comparison = saved_from_share(page);
        page.load(&file_with("comparison.html", &comparison));
        says(page, "#side-by-side[open]", "Without the rule");
        page.click("#side-by-side[open] [data-do=pair-skip]");
        says(page, ".pair-ending", "only more than half of all nodes can decide");
    });
}

/// Opens a fresh cluster, pushes so many thousands of items, and crashes the leader.
fn crashes_with_a_large_queue(page: &Page, thousands: usize) {
    page.go(&format!("{CALM}&nodes=3"));
    first_screen(page);
    set_pace(page, "off");
    page.click("[data-do=push]");
    story_of(page, "You pushed 42");
    // These numbers have no pattern, so a link cannot compress them.
    let mut item = 1_u64;
    for _ in 0..thousands {
        let items = (0..1_000).map(|_| {
            item = item.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            format!(" {}", item >> 1)
        });
        page.value_of(&format!("push 1{}", String::from_iter(items)));
    }
    page.click(&format!("[data-node='{}']", nodes(page, "leader")[0]));
    story_of(page, "You crashed the leader");
}

/// Opens a what-if, and saves the page that its refused link offers.
fn saved_instead_of_link(page: &Page) -> String {
    page.click(".cluster [data-do=what-if]");
    page.shows_within(60.0, ".what-if-offers", "had been first?");
    page.click("[data-do=offer]");
    page.shows_within(60.0, "#side-by-side[open]", "had been first?");
    page.click("#side-by-side[open] [data-do=pair-link]");
    page.shows_within(60.0, "#link-dialog", "This is too much for a link.");
    saved_by(page, || page.click("[data-do=save-again]"))
}

#[test]
fn a_comparison_that_is_too_much_for_a_link_is_saved_with_both_sides() {
    drive_address(&Site::one_file_address(), |page| {
        crashes_with_a_large_queue(page, 10);
        let html = saved_instead_of_link(page);
        page.load("about:blank");
        page.load(&file_with("large-comparison.html", &html));
        page.shows_within(60.0, "#side-by-side[open]", "had been first?");
    });
}

#[test]
fn a_run_that_is_too_much_to_play_is_saved_whole() {
    drive_address(&Site::one_file_address(), |page| {
        crashes_with_a_large_queue(page, 30);
        let of_episode = saved_from_share(page);
        let of_comparison = saved_instead_of_link(page);
        says(page, "#link-dialog", "a saved page opens the whole run instead");
        says(page, "#link-dialog", "The other side of the comparison is not in it.");
        says(page, "#link-dialog", "Saved as ftqueue-run.html");
        for html in [of_episode, of_comparison] {
            page.load("about:blank");
            page.load(&file_with("run.html", &html));
            page.shows_within(60.0, ".story", "crashed");
            page.branch_within(60.0);
        }
    });
}

#[test]
fn a_verdict_without_a_run_is_saved() {
    drive_address(&Site::one_file_address(), |page| {
        page.go("?view=simple&nodes=1&edit=retry_index+%3D+refused");
        page.click("[data-do=find-out]");
        page.shows_within(600.0, "#rules .change-answer", "Nothing found.");
        let html = saved_from_share(page);
        page.load("about:blank");
        page.load(&file_with("verdict.html", &html));
        page.shows_within(600.0, "#rules .change-answer", "Nothing found.");
        says(page, "#rules .change-verdict", "What it costs");
    });
}

#[test]
fn what_a_person_wrote_stays_text_in_a_file_with_logs() {
    drive("?view=simple&nodes=1#own-raft", |page| {
        let log =
            Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/own-raft/readers/tests/samples/etcd-json/n1.log");
        let text = fs::read_to_string(log).unwrap() + MARKUP;
        page.find("#own-raft[open]");
        page.eval(&format!("document.querySelector('#own-raft .pasted').value = {}", serde_json::json!(text)));
        page.click_text("#own-raft .begin button", "Read the pasted lines");
        let answer =
            eventually(30.0, "the answer", || Some(page.text(".first-answer .first-line")).filter(|it| !it.is_empty()));
        page.click_text("#own-raft .file-tools button", "Share…");
        let html = saved_by(page, || page.click("#own-raft .save-page"));
        assert!(!html.contains("onerror=ran"));
        page.load(&file_with("logs.html", &html));
        page.shows_within(60.0, ".first-answer .first-line", &answer);
        let tried = "try { document.body.append(Object.assign(document.createElement('script'), { textContent: 'window.ran = 1' })); } catch {}
                     const script = { src: 'data:text/javascript,window.ran = 2' };
                     await new Promise((onload, onerror) => document.body.append(Object.assign(document.createElement('script'), script, { onload, onerror }))).catch(() => {});
                     return [window.ran ?? 0, document.images.length];";
        assert_eq!(page.eval(tried), serde_json::json!([0, 0]));
    });
}

#[test]
fn the_page_that_ftq_exports_opens_its_run() {
    let [ftq, site] =
        ["FTQUEUE_FTQ", "FTQUEUE_SITE"].map(|name| std::env::var(name).expect("cargo xtask test sets it"));
    let (run, out) = (concat!(env!("CARGO_MANIFEST_DIR"), "/kept/calm.ftq"), tests::shared_path("calm.html"));
    let mut export = test_kit::process::command(ftq);
    export.args(["export", run, "--to", "html", "--site", &site, "--out"]).arg(&out);
    assert!(export.status().unwrap().success());
    drive_address(&format!("file://{}", out.display()), |page| {
        assert!(page.branch_within(60.0).to_string().contains("calm.ftq"));
    });
}

#[test]
fn a_file_that_is_cut_off_or_damaged_says_so() {
    let whole = fs::read_to_string(Site::one_file_address().trim_start_matches("file://")).unwrap();
    let inside = |name: &str| whole.find(&format!("data-file=\"{name}\"")).unwrap() + 5_000;
    drive("?nodes=1", |page| {
        for end in [inside("page.js"), whole.len() / 2, whole.len() - 30] {
            page.load(&file_with("cut.html", &whole[..end]));
            says(page, "body", "This file was cut off");
        }
        // The loader itself is incomplete.
        page.load(&file_with("cut.html", &whole[..whole.find("<script>").unwrap() + 100]));
        says(page, "body", "the file was cut off");
        for name in ["page_bg.wasm", "recorder_bg.wasm"] {
            page.load(&file_with("damaged.html", &[&whole[..inside(name)], &whole[inside(name) + 400..]].concat()));
            page.shows_within(30.0, "body", "This file is damaged");
        }
    });
}

#[test]
fn a_file_that_is_saved_again_has_the_licence_notices_of_the_site() {
    let notices_of = |page: &Page| {
        let text = page.eval("return await (await fetch('licenses/THIRD-PARTY-LICENSES.txt')).text()");
        text.as_str().unwrap().to_owned()
    };
    drive(CALM, |page| {
        first_screen(page);
        let of_site = notices_of(page);
        assert!(of_site.contains("\nleptos ") && of_site.contains("Permission is hereby granted"));
        for name in ["notices.html", "notices-again.html"] {
            let html = saved_from_share(page);
            assert!(html.contains("Permission is hereby granted"), "they need no script");
            page.load(&format!("{}{CALM}", file_with(name, &html)));
            first_screen(page);
            assert_eq!(notices_of(page), of_site);
        }
    });
}

#[test]
fn the_page_starts_in_a_frame_with_only_allow_scripts() {
    drive("?nodes=1", |page| {
        page.load(&serve_text(format!(
            "<iframe sandbox='allow-scripts' width=1200 height=780 src='{}?view=simple&nodes=3'></iframe>",
            page.address()
        )));
        wait_until(60.0, "a leader in the frame", || {
            page.in_frame(|| page.try_eval("return !!document.querySelector('.node.leader')")) == Ok(true.into())
        });
        page.in_frame(|| {
            first_screen(page);
            assert_eq!(page.eval("return origin"), "null");
            page.value_of("create_queue 7");
            page.value_of("push 1 42");
            page.recorder_within(30.0);
            survives_the_crash_of_all(page, &[42]);
        });
    });
}

#[test]
fn over_plain_http_only_a_wipe_or_a_reload_erases_a_disk() {
    drive_site(&Site::over_plain_http(), "?nodes=3&snapshot=20", |page| {
        page.leader_within(20.0);
        page.value_of("create_queue 7");
        // The logs change their files at each snapshot.
        for round in 0..10 {
            let items = Vec::from_iter(round * 9..round * 9 + 9);
            for item in &items {
                page.value_of(&format!("push 1 {item}"));
            }
            survives_the_crash_of_all(page, &items);
        }
        crate::time::is_judged_safe(page);
        page.reload();
        page.leader_within(20.0);
        assert!(page.status().nodes.iter().all(|node| node.queues.is_empty()));
    });
}
