//! Browsers cache, freeze, slow down and discard pages in the background, and pages crash. The cluster must survive all
//! of it.

use tests::{Page, Site, drive, drive_patiently, wait_until};
use xtask::engines::Engine;

use crate::opening::recorder_is_there;
use crate::shared_page::pops_everything;
use crate::time::is_judged_safe;

/// Starts the page's own load with so many operations per second.
pub(crate) fn starts_load(page: &Page, rate: u32) {
    page.eval(&format!(
        "document.querySelector('.load').open = true;
         const field = document.querySelector('.load input');
         field.value = '{rate}';
         for (const name of ['input', 'change']) field.dispatchEvent(new Event(name, {{ bubbles: true }}));"
    ));
    page.click_text(".load button", "Start load");
    page.shows_within(10.0, ".load summary", "ops/s");
}

/// Returns the address of a document of the same site that is not the page.
fn elsewhere(page: &Page) -> String {
    format!("{}icons/icon.svg", page.address())
}

/// Starts so many clients, which each submit one operation after the other. Every answer is stored with its time.
pub(crate) fn begin_clients(page: &Page, chains: u32) {
    page.eval(&format!(
        "window.asked = 0;
         window.answers = [];
         window.running = true;
         const chain = async () => {{
           while (window.running) {{
             const item = ++window.asked;
             const outcome = await ftqueue.submit(`push 1 ${{item}}`);
             window.answers.push({{ item, ok: outcome.ok, text: outcome.text, at: performance.now(), hidden: document.hidden }});
           }}
         }};
         window.chains = Promise.all(Array.from({{ length: {chains} }}, chain));"
    ));
    answers_go_on(page);
}

pub(crate) fn answers_go_on(page: &Page) {
    let answered = || page.eval("return window.answers.length").as_u64().unwrap();
    let before = answered();
    wait_until(10.0, "further answers", || answered() > before + 20);
}

/// Ends the clients, and checks that every operation succeeded and that every item is there once.
pub(crate) fn end_clients(page: &Page) {
    let bad = page.eval(
        "window.running = false;
         await window.chains;
         return window.answers.filter(({ ok }) => !ok).map(({ text }) => text)",
    );
    assert_eq!(bad, serde_json::json!([]), "no operation failed, or has been given up");
    let pushed = page.eval("return window.asked").as_i64().unwrap();
    let mut items = pops_everything(page);
    items.sort_unstable();
    assert_eq!(items, (1..=pushed).collect::<Vec<_>>());
}

/// Reads virtual time again and again. It must never decrease.
fn watch_time(page: &Page) {
    page.eval(
        "window.wentBack = [];
         let before = 0;
         const look = async () => {
           const { now_ms } = await ftqueue.status();
           if (now_ms < before) window.wentBack.push([before, now_ms]);
           before = now_ms;
           setTimeout(look, 5);
         };
         look();",
    );
}

fn time_never_went_back(page: &Page) {
    assert_eq!(page.eval("return window.wentBack"), serde_json::json!([]));
}

#[test]
fn a_tab_is_left_and_visited_again() {
    drive("?nodes=3", |page| {
        recorder_is_there(page);
        let qid = page.value_of("create_queue 7");
        who_goes_away_and_comes_back_has_their_cluster_again(page, qid);
        the_page_before_in_the_same_tab_gives_its_cluster_up(page, qid);
        a_cluster_that_another_tab_has_taken_meanwhile_is_named(page, qid);
    });
}

/// The browser may have cached the page, or may load it again. In both cases the person returns to the same cluster.
fn who_goes_away_and_comes_back_has_their_cluster_again(page: &Page, qid: i64) {
    page.value_of(&format!("push {qid} 42"));
    for away in [elsewhere(page), "about:blank".to_owned()] {
        page.eval(
            "window.addEventListener('pageshow', ({ persisted }) => { window.persisted = persisted; });
             window.pending = Promise.all(Array.from({ length: 8 }, () => ftqueue.submit('qsize 1')));",
        );
        watch_time(page);
        page.load(&away);
        // In this time, a frozen page misses many elections.
        std::thread::sleep(std::time::Duration::from_secs(2));
        page.back();
        page.wait();
        let kept = page.eval("return window.persisted === true") == true;
        let why = page.eval("return performance.getEntriesByType('navigation')[0].notRestoredReasons?.reasons?.map(({ reason }) => reason) ?? null");
        println!("after {away}: the page was cached: {kept}; why not: {why}");
        page.leader_within(20.0);
        assert_eq!(page.status().cluster, "cluster-0-n3");
        if kept {
            let sizes = page.eval("return (await window.pending).map(({ ok, value }) => ok && value)");
            assert_eq!(sizes, serde_json::json!([1, 1, 1, 1, 1, 1, 1, 1]));
            time_never_went_back(page);
        }
        is_judged_safe(page);
        assert_eq!(page.text(".notices"), "");
    }
    page.value_of(&format!("push {qid} 43"));
    assert_eq!(page.pop_all(qid), [42, 43]);
}

/// A person who leaves the page early, perhaps for another process of the browser, has closed it normally.
#[test]
fn who_leaves_at_once_and_comes_again_is_told_nothing() {
    drive("?nodes=3", |page| {
        for _ in 0..8 {
            page.load("about:blank");
            page.go("?nodes=3");
            assert_eq!(page.text(".notices"), "");
        }
    });
}

#[test]
fn the_next_page_says_how_the_last_one_ended() {
    drive("?nodes=3", |page| {
        a_page_that_ended_without_being_left_is_told_of(page);
        a_tab_that_was_discarded_has_its_cluster_again_and_says_what_is_gone(page);
    });
}

/// If a page ended without being closed, the next page in the tab says so, once.
fn a_page_that_ended_without_being_left_is_told_of(page: &Page) {
    page.leader_within(10.0);
    // The page does not store that it was closed. It had one unsaved run.
    page.eval("addEventListener('pagehide', () => sessionStorage.setItem('ftqueue-page', '4'))");
    page.reload();
    page.leader_within(20.0);
    let said = page.text(".notices");
    assert!(said.contains("did not close normally"), "{said}");
    assert!(said.contains("continues from its disks") && said.contains("1 other run was not saved yet"), "{said}");
    page.reload();
    page.leader_within(20.0);
    assert_eq!(page.text(".notices"), "");
}

/// A cached page releases its cluster. If another tab takes it, the page says so when the person returns.
fn a_cluster_that_another_tab_has_taken_meanwhile_is_named(page: &Page, qid: i64) {
    page.load(&elsewhere(page));
    let first = page.tab();
    let second = page.open_tab(&format!("{}?nodes=3", page.address()));
    page.wait();
    page.leader_within(10.0);
    assert_eq!(page.status().cluster, "cluster-0-n3", "no other tab has it open");
    assert_eq!(page.value_of("get_qid 7"), qid);
    page.look_at(&first);
    page.back();
    page.wait();
    page.leader_within(10.0);
    assert_eq!(page.status().cluster, "cluster-1-n3");
    let said = page.text(".notices");
    assert!(said.contains("cluster 1 is now open in another tab"), "{said}");
    page.value_of("create_queue 8");
    page.look_at(&second);
    page.close_tab(&first);
}

/// A cached page does not block the next page of its tab.
fn the_page_before_in_the_same_tab_gives_its_cluster_up(page: &Page, qid: i64) {
    for query in ["?nodes=3&theme=dark", "?nodes=3&theme=light"] {
        page.load(&elsewhere(page));
        page.go(query);
        page.leader_within(10.0);
        assert_eq!(page.status().cluster, "cluster-0-n3");
        assert_eq!(page.value_of("get_qid 7"), qid);
        assert_eq!(page.text(".notices"), "");
    }
}

/// Freezes the page several times while it works. Everything continues. The last time is longer than the page waits for an
/// answer, but the page must not report a missing answer.
#[test]
fn a_page_that_was_frozen_at_work_goes_on() {
    assert_eq!(Engine::of_environment(), Engine::Chromium, "this test needs Chromium");
    drive_patiently(&Site::built(), "?nodes=3", |page| {
        page.leader_within(10.0);
        recorder_is_there(page);
        page.value_of("create_queue 7");
        watch_time(page);
        begin_clients(page, 8);
        for seconds in [3, 3, 3, 35] {
            page.set_frozen(true);
            std::thread::sleep(std::time::Duration::from_secs(seconds));
            page.set_frozen(false);
            page.leader_within(10.0);
            answers_go_on(page);
            assert_eq!(page.text(".notices"), "");
        }
        end_clients(page);
        time_never_went_back(page);
        is_judged_safe(page);
        assert_eq!(page.text(".notices"), "");
    });
}

/// A frozen page cannot say that it uses its cluster. Another tab must not wait for it.
#[test]
fn another_tab_does_not_wait_for_one_that_is_frozen() {
    assert_eq!(Engine::of_environment(), Engine::Chromium, "this test needs Chromium");
    drive("?nodes=3", |page| {
        page.leader_within(10.0);
        let qid = page.value_of("create_queue 7");
        let first = page.tab();
        page.set_frozen(true);
        let second = page.open_tab(&format!("{}?nodes=3", page.address()));
        page.wait();
        page.leader_within(10.0);
        assert_eq!(page.status().cluster, "cluster-1-n3");
        assert_eq!(page.text(".notices"), "", "this tab had no cluster before");
        page.look_at(&first);
        page.set_frozen(false);
        page.leader_within(10.0);
        assert_eq!(page.value_of("get_qid 7"), qid);
        // It answers again.
        page.open_tab(&format!("{}?nodes=3", page.address()));
        page.wait();
        assert_eq!(page.status().cluster, "cluster-2-n3");
        page.close_tab(&second);
        // The second page was frozen once, but does not count as frozen now.
        page.set_frozen(true);
        page.set_frozen(false);
        page.reload();
        page.leader_within(10.0);
        assert_eq!(page.status().cluster, "cluster-1-n3");
    });
}

/// After the browser has discarded the tab, the cluster continues from its disks, and saved branches are restored. The
/// page says what was lost.
fn a_tab_that_was_discarded_has_its_cluster_again_and_says_what_is_gone(page: &Page) {
    if Engine::of_environment() != Engine::Chromium {
        return;
    }
    const BRANCHES: &str = "
        const until = async (look) => { while (!(await look())) await new Promise((next) => setTimeout(next, 50)); };
        await until(async () => (await opened.ftqueue.status()).leader);
        await opened.ftqueue.submit('create_queue 7');
        await opened.ftqueue.submit('push 1 42');
        const { now_ms } = await opened.ftqueue.status();
        await opened.ftqueue.look(now_ms - 100);
        await until(async () => await opened.ftqueue.past());
        opened.document.querySelector('[data-node]').click();
        await until(async () => (await opened.ftqueue.past())?.run > 0);
        await until(() => opened.document.querySelector('.kept')?.textContent.includes('saved'));";
    page.discard("?nodes=3", BRANCHES);
    page.wait();
    assert_eq!(page.eval("return document.wasDiscarded"), true);
    page.leader_within(20.0);
    assert_eq!(page.status().cluster, "cluster-0-n3");
    assert_eq!(page.pop_all(1), [42]);
    let said = page.text(".notices");
    assert!(said.contains("discarded this tab") && said.contains("continues from its disks"), "{said}");
    assert!(said.contains("except for saved branches") && !said.contains("not saved yet"), "{said}");
    assert!(said.contains("The page shows the present"), "{said}");
    page.shows_within(20.0, "[aria-label=Runs]", "Branch 1");
    is_judged_safe(page);
    // It is said once.
    page.reload();
    page.leader_within(20.0);
    assert_eq!(page.text(".notices"), "");
}

/// Only the page may stand still, for example in a dialog of the browser or in a script. The nodes continue, and must
/// not stop when the page does.
#[test]
fn nodes_do_not_stop_when_the_page_comes_to_itself() {
    drive("?nodes=3", |page| {
        page.leader_within(10.0);
        page.value_of("create_queue 7");
        for _ in 0..3 {
            page.eval("const until = performance.now() + 4000; while (performance.now() < until);");
            // Each answer needs at most the virtual time between two heartbeats.
            let took_ms = page.eval(
                "const began = performance.now(); for (let n = 0; n < 20; n += 1) await ftqueue.submit('qsize 1'); return performance.now() - began",
            );
            println!("20 reads in {took_ms} ms");
            let speed = page.speed_during(2_000.0);
            assert!(speed > 0.9, "virtual time runs at {speed:.2} ×");
        }
        // On a busy computer there may be elections, but every guarantee holds.
        is_judged_safe(page);
    });
}

/// After a while, browsers run the timers of a hidden page once a minute; here they do so at once. Clients, load and
/// recording must still continue.
#[test]
fn clients_and_load_of_a_hidden_page_go_on() {
    drive("?nodes=3", |page| {
        page.leader_within(10.0);
        recorder_is_there(page);
        page.value_of("create_queue 7");
        page.eval(
            "const wait = window.setTimeout;
             window.setTimeout = (run, ms, ...more) => wait.call(window, run, document.hidden ? 60_000 : ms, ...more);",
        );
        starts_load(page, 20);
        begin_clients(page, 1);
        let asked = || page.eval("return window.asked").as_u64().unwrap();
        let (before, asked_before) = (page.status(), asked());
        let first = page.tab();
        let other = page.open_tab("about:blank");
        std::thread::sleep(std::time::Duration::from_secs(12));
        page.look_at(&first);
        let hidden = page.eval(
            "const answers = window.answers.filter(({ hidden }) => hidden);
             let gap = 0;
             for (let n = 1; n < answers.length; n += 1) gap = Math.max(gap, answers[n].at - answers[n - 1].at);
             return { answers: answers.length, gap, load: document.querySelector('.load summary').innerText }",
        );
        println!("{hidden}");
        assert!(
            // Without `catch_up`, a client would try again only once a minute.
            hidden["answers"].as_u64() > Some(20) && hidden["gap"].as_f64() < Some(10_000.0),
            "{hidden}"
        );
        let after = page.status();
        let of_load = (after.commit_index - before.commit_index).saturating_sub(asked() - asked_before);
        println!("{of_load} entries are the load's");
        assert!(of_load > 40, "{of_load} entries in 12 s");
        is_judged_safe(page);
        end_clients(page);
        page.look_at(&other);
        page.close_tab(&first);
    });
}
