//! What a person does to nodes, links, time and settings.

use tests::{Page, Site, drive, drive_site, eventually, throughout, wait_until};

use crate::links::a_partition_is_chosen_by_its_name_or_drawn;
use crate::small_screens::the_command_line_is_always_in_sight;
use crate::tidying::{new_queue, repair_links, restore_defaults, toggle_load_panel};
use crate::words::command_line;

#[test]
fn five_nodes_are_crashed_paused_partitioned_and_loaded() {
    drive("", |page| {
        names_that_others_rely_on(page);
        a_click_crashes_and_another_restarts(page);
        a_leader_that_is_paused_is_replaced(page);
        a_partition_is_chosen_by_its_name_or_drawn(page);
        load_is_served_and_stopped(page);
    });
}

#[test]
fn three_nodes_report_what_they_do_and_serve_over_bad_links() {
    drive("?nodes=3", |page| {
        the_trace_says_what_happened(page);
        a_node_tells_its_state_and_what_it_did(page);
        a_repair_leaves_the_links_to_isolated_nodes_cut(page);
        a_link_is_cut_one_way(page);
        each_load_is_a_row_and_the_next_can_have_loss(page);
    });
}

#[test]
fn the_cluster_runs_at_the_speed_that_the_page_shows() {
    drive("?speed=0.1", |page| {
        time_stands_steps_and_runs_slowly(page);
        response_times_are_in_the_time_of_the_cluster(page);
        defaults_change_the_speed_of_the_clock(page);
    });
}

#[test]
fn settings_change_the_timers_and_the_number_of_nodes() {
    drive("?nodes=3&election_min=150&election_max=150", |page| {
        timers_that_never_elect_are_changed_and_doubtful_ones_get_a_warning(page);
        another_number_of_nodes_is_another_cluster(page);
        the_command_line_is_always_in_sight(page, 1440, 900);
    });
}

fn names_that_others_rely_on(page: &Page) {
    let leader = page.leader_within(5.0);
    let term = page.status().term;
    wait_until(5.0, "the leader's name", || {
        page.names("[data-node]").contains(&format!("Node {leader}, leader, term {term}"))
    });
    assert_eq!(page.names("[data-node]").len(), 5);
    for (role, name) in [("textbox", "Command"), ("log", "Results"), ("slider", "Timeline")] {
        assert_eq!(page.role_of(name), role, "{name}");
    }
    let mut cards: Vec<String> = page.names(".node-more");
    cards.sort();
    assert_eq!(cards, ["Card of Node 1", "Card of Node 2", "Card of Node 3", "Card of Node 4", "Card of Node 5"]);
    let links = page.names("button.link");
    assert_eq!(links.len(), 10);
    assert!(links.contains(&"Link Node 2 – Node 5, open".to_owned()), "{links:?}");
    page.open_card(3);
    let actions = page
        .eval("return [...document.querySelectorAll('#inside .card-actions button')].map((e) => e.textContent.trim())");
    let items = serde_json::json!([
        "Crash",
        "Pause",
        "Isolate",
        "Fire its timer",
        "Split the vote",
        "More",
        "Make deaf",
        "Wipe disk…",
        "Add node",
        "Remove",
        "Make leader",
        "Make learner",
        "Download state",
        "Download activity log",
        "Its last entry"
    ]);
    assert_eq!(actions, items);
    let unnamed = page.eval(
        "return [...document.querySelectorAll('button, input, select')]
           .filter((e) => !e.closest('[hidden]') && !e.getAttribute('aria-label') && !e.labels?.length && !e.textContent.trim()).map((e) => e.outerHTML)",
    );
    assert_eq!(unnamed, serde_json::json!([]), "everything that can be used has a name");
    page.click("[data-do=close-card]");
}

fn a_click_crashes_and_another_restarts(page: &Page) {
    let leader = page.leader_within(5.0);
    let node = format!("[data-node=\"{leader}\"]");
    page.click(&node);
    wait_until(2.0, "the node is crashed", || page.status().node(leader).role == "crashed");
    page.other_leader_within(5.0, leader);
    page.click(&node);
    wait_until(5.0, "the node follows", || page.status().node(leader).role == "follower");
}

fn a_repair_leaves_the_links_to_isolated_nodes_cut(page: &Page) {
    page.leader_within(5.0);
    let becomes = |one: u8, other: u8, state: &str| {
        let name = format!("Link Node {one} – Node {other}, {state}");
        wait_until(2.0, &name, || page.names(&format!("button.link[aria-label='{name}']")).len() == 1);
    };
    page.choose(1, "Isolate");
    page.choose(2, "Isolate");
    becomes(2, 3, "cut");
    page.choose(1, "Repair its links");
    becomes(1, 3, "open");
    becomes(1, 2, "cut");
    assert!(!page.status().node(1).isolated && page.status().node(2).isolated);
    page.choose(2, "Repair its links");
    becomes(1, 2, "open");
    assert!(!page.status().node(2).isolated);
}

fn time_stands_steps_and_runs_slowly(page: &Page) {
    page.leader_within(20.0);
    page.set_time_running(false);
    let stood = eventually(2.0, "time is stopped", || {
        let (one, other) = (page.status().now_ms, page.status().now_ms);
        (one == other).then_some(one)
    });
    page.click_named("Step");
    let stepped = eventually(3.0, "a step", || {
        let now_ms = page.status().now_ms;
        (now_ms >= stood + 9.9).then_some(now_ms)
    });
    throughout(0.5, || assert!(page.status().now_ms - stood < 10.1, "a step is 10 ms, not {}", stepped - stood));
    page.set_time_running(true);
    let before = page.status();
    let rate = page.speed_during(200.0);
    assert!((0.08..0.12).contains(&rate), "a tenth of real time, not {rate:.3}");
    assert_eq!(page.status().term, before.term, "no election, since the nodes' time is as slow");
}

/// Needs a tenth of real time, a console without results, and a cluster without queues.
fn response_times_are_in_the_time_of_the_cluster(page: &Page) {
    page.leader_within(60.0);
    let answer = page.eval("return ftqueue.submit('create_queue 7')");
    let virtual_ms = answer["virtual_ms"].as_f64().expect("a number");
    assert!(answer["wall_ms"].as_f64() > Some(3.0 * virtual_ms), "{answer}");
    let shown =
        eventually(5.0, "a response time", || Some(page.text(".results .meta")).filter(|text| text.ends_with("ms")));
    assert_eq!(shown, format!("{virtual_ms:.1} ms"));

    page.click_text("summary", "Load");
    let before = page.status().commit_index;
    page.click_text(".load button", "Start load");
    wait_until(60.0, "the load is committed", || page.status().commit_index > before + 40);
    page.click_text(".load button", "Stop load");
    let median_ms = eventually(5.0, "a row", || {
        page.eval("return parseFloat(document.querySelector('.outcomes td:nth-child(4)')?.textContent)").as_f64()
    });
    assert!(median_ms < 4.0 * virtual_ms, "{median_ms} ms, and one alone took {virtual_ms} ms");
    // The queue of the load is not among a person's own.
    page.click(".all-queues summary");
    page.shows_within(5.0, ".queues", "Load's queue");
    toggle_load_panel(page);
    page.click_text(".op-buttons button", "push");
    assert_eq!(command_line(page), "push 1 42");
}

fn a_leader_that_is_paused_is_replaced(page: &Page) {
    let leader = page.leader_within(5.0);
    page.choose(leader, "Pause");
    wait_until(2.0, "the node is paused", || page.status().node(leader).paused);
    let next = page.other_leader_within(5.0, leader);
    page.choose(leader, "Resume");
    wait_until(5.0, "it follows the new leader", || {
        let status = page.status();
        status.node(leader).role == "follower" && status.node(leader).term == status.node(next).term
    });
}

fn a_link_is_cut_one_way(page: &Page) {
    let leader = page.leader_within(5.0);
    let others: Vec<u8> = (1..=3).filter(|&id| id != leader).collect();
    let (low, high) = (leader.min(others[0]), leader.max(others[0]));
    let name = |state: &str| format!("Link Node {low} – Node {high}, {state}");
    let direction = |from: u8| format!(".direction[data-from='{from}'] [data-do=cut-direction]");
    let makes = |button: &str, state: &str| {
        page.click(button);
        wait_until(2.0, state, || page.names("button.link").contains(&name(state)));
    };
    page.click_named(&name("open"));
    makes("[data-do=cut-link]", "cut");
    makes(&direction(high), &format!("cut from Node {low} to Node {high}"));
    makes("[data-do=cut-link]", "open");
    makes(&direction(high), &format!("cut from Node {high} to Node {low}"));
    makes(&direction(high), "open");

    // One node no longer receives the leader's messages, but the other one does, so writes still work.
    makes(&direction(low), &format!("cut from Node {low} to Node {high}"));
    page.click("[data-do=close-card]");
    let qid = new_queue(page);
    page.value_of(&format!("push {qid} 1"));
    repair_links(page);
}

fn load_is_served_and_stopped(page: &Page) {
    page.leader_within(5.0);
    page.click("details.load summary");
    page.click_text("button", "Start load");
    let committed = page.status().commit_index;
    wait_until(10.0, "the load is committed", || page.status().commit_index > committed + 100);
    page.click_text("button", "Stop load");
    wait_until(10.0, "no operation waits", || {
        let has_stopped = page.text(".load-row").contains("Start load");
        has_stopped && page.text(".tabs .num").is_empty()
    });
    // The leader has answered all operations, so this entry is the last one.
    page.value_of("create_queue 7");
    let stopped = eventually(10.0, "all nodes have applied it", || {
        let status = page.status();
        let has_it = |node: &tests::Node| node.queues.iter().any(|queue| queue.label == 7);
        status.nodes.iter().all(has_it).then_some(status.commit_index)
    });
    throughout(1.0, || assert_eq!(page.status().commit_index, stopped, "a stopped load is stopped"));
    assert!(page.status().nodes.iter().all(|node| node.error.is_none()));
}

/// The page corrects timers with which no leader could ever be elected, from the address and from the dialog, and says
/// so. It warns of timers that are too short for the links. `state::settings` tests the other sentences.
fn timers_that_never_elect_are_changed_and_doubtful_ones_get_a_warning(page: &Page) {
    let notice = page.text(".notices");
    assert!(notice.contains("every election timeout is 150 ms"), "{notice}");
    assert!(notice.contains("150 to 300 ms"), "{notice}");
    page.leader_within(5.0);
    page.click_text("button", "Settings");
    assert_eq!(page.text(".settings-warning"), "");
    let warning =
        || eventually(2.0, "a warning", || Some(page.text(".settings-warning")).filter(|text| !text.is_empty()));
    set(page, "Delay", 200);
    assert!(warning().contains("round trip"), "{}", warning());
    set(page, "Delay", 8);
    wait_until(2.0, "the warning goes", || page.text(".settings-warning").is_empty());
    set(page, "Heartbeat", 400);
    assert!(warning().contains("a heartbeat comes every 400 ms"), "{}", warning());
    assert!(warning().contains("a heartbeat every 50 ms"), "{}", warning());
    set(page, "Longest election timeout", 151);
    wait_until(2.0, "another warning", || warning().contains("151 ms"));
    restore_defaults(page);
}

/// The settings for a storm of elections, which the extensions would end.
const STORM: &str = "?speed=10&election_min=10&election_max=12&heartbeat=1&prevote=0&check_quorum=0&stretch_timeouts=0&leave_stalled_disk=0";

#[test]
fn nodes_do_not_bury_a_slow_page_under_their_reports() {
    let stamp = "const post = self.postMessage.bind(self);
        self.postMessage = (parcel, ...more) => post(Object.assign(parcel, { posted: Date.now() }), ...more);";
    drive_site(&Site::with_worker_script("stamped", stamp), STORM, |page| {
        let all_are_beyond = |term: u64| page.status().nodes.iter().all(|node| node.term > term);
        wait_until(20.0, "the storm", || all_are_beyond(3));
        let (piled_up, term): (u32, u64) = serde_json::from_value(page.eval(
            "const began = Date.now(), ended = began + 5000, waited = new Set(), readers = new Set();
             const { get } = Object.getOwnPropertyDescriptor(MessageEvent.prototype, 'data');
             Object.defineProperty(MessageEvent.prototype, 'data', { get() {
               const parcel = get.call(this);
               if (parcel?.posted > ended) readers.add(this.target);
               else if (parcel?.posted > began) waited.add(parcel);
               return parcel;
             } });
             while (Date.now() < ended);
             while (readers.size < 5) await new Promise((done) => setTimeout(done, 10));
             return [waited.size, Math.max(...(await ftqueue.status()).nodes.map((node) => node.term))];",
        ))
        .unwrap();
        assert!((1..5 * 80).contains(&piled_up), "{piled_up} messages have waited");
        wait_until(20.0, "every node reports again", || all_are_beyond(term));
    });
}

/// At ten times the speed, the shortest timers run out again and again while a disk works. The nodes must still receive
/// the page's messages: back in real time, they run at the right speed, keep reporting, and elect a leader as soon as
/// the links allow it.
#[test]
fn the_shortest_timers_at_the_highest_speed_leave_every_node_able_to_hear() {
    /// Returns the measured speed of time, in virtual seconds per second. A node that ran faster would speed up the
    /// page's clock too, because a clock never stays behind the messages that it receives.
    fn rate(page: &Page) -> f64 {
        let rate = page.eval(
            "const look = async () => [(await ftqueue.status()).now_ms, performance.now()];
             const [from, began] = await look();
             for (;;) {
               await new Promise((resolve) => requestAnimationFrame(resolve));
               const [to, ended] = await look();
               if (ended - began > 1000) return (to - from) / (ended - began);
             }",
        );
        rate.as_f64().unwrap()
    }
    // At ten times the speed these are twenty milliseconds, longer than any timer here. In real time they are far
    // shorter.
    let script = "const flush = FileSystemSyncAccessHandle.prototype.flush;
        FileSystemSyncAccessHandle.prototype.flush = function () {
          const began = performance.now();
          const flushed = flush.call(this);
          while (performance.now() - began < 2);
          return flushed;
        };";
    let site = Site::with_worker_script("two-ms", script);
    drive_site(&site, STORM, |page| {
        let report = |seconds_max: f64, page: &Page| {
            let before = page.status();
            wait_until(seconds_max, "every node reports another term", || {
                let status = page.status();
                let is_later = |node: &tests::Node| node.term > before.node(node.id).term;
                status.nodes.iter().all(is_later)
            });
        };
        report(20.0, page);
        let fast = rate(page);
        assert!(fast > 3.0, "{fast:.2} times real time");
        let header = page.text("header");
        assert!(header.contains("timers too short"), "a round trip outlives them: {header}");

        let notice = eventually(20.0, "a notice", || {
            Some(page.text(".notices")).filter(|text| text.contains("Disks are too slow for the timers"))
        });
        assert!(notice.contains("the shortest election timeout is 10 ms"), "{notice}");

        page.click(".speed-value");
        assert_eq!(page.status().rate, 1.0);
        throughout(1.0, || {
            let notices = page.text(".notices");
            let told = notices.matches("Disks are too slow").count();
            assert_eq!(told, 1, "the page warns only once: {notices}");
        });
        wait_until(20.0, "every node has the new speed", || rate(page) < 1.5);
        for _ in 0..3 {
            report(5.0, page);
            let real = rate(page);
            assert!((0.5..1.5).contains(&real), "{real:.2} times real time");
        }

        page.click_text("button", "Settings");
        set(page, "Delay", 0);
        set(page, "Jitter", 0);
        page.leader_within(20.0);
        let qid = page.value_of("create_queue 7");
        page.value_of(&format!("push {qid} 42"));
        assert_eq!(page.value_of(&format!("pop {qid}")), 42);
        let status = page.status();
        assert!(status.nodes.iter().all(|node| node.error.is_none()), "{status:?}");
    });
}

/// Needs three nodes, and ends with nine.
fn another_number_of_nodes_is_another_cluster(page: &Page) {
    page.leader_within(5.0);
    let first = page.status().cluster;
    let qid = page.value_of("create_queue 7");
    page.value_of(&format!("push {qid} 1"));
    page.go("?nodes=1");
    page.leader_within(5.0);
    assert_ne!(page.status().cluster, first);
    assert!(!page.submit("get_qid 7").ok);
    page.go("?nodes=3");
    page.leader_within(5.0);
    assert_eq!(page.value_of("get_qid 7"), qid, "nothing was lost");
    page.go("?nodes=9");
    page.leader_within(10.0);
    assert_eq!(page.status().nodes.len(), 9);
}

fn a_node_tells_its_state_and_what_it_did(page: &Page) {
    let leader = page.leader_within(5.0);
    let qid = new_queue(page);
    page.value_of(&format!("push {qid} 42"));
    let folder = tests::shared_path("exports");
    std::fs::create_dir_all(&folder).unwrap();
    page.download_to(&folder);
    let downloaded = |name: String| {
        let path = folder.join(name);
        eventually(10.0, "a download", || std::fs::read_to_string(&path).ok().filter(|text| !text.is_empty()))
    };
    page.choose(leader, "Download state");
    let state: serde_json::Value =
        serde_json::from_str(&downloaded(format!("node-{leader}-state.json"))).expect("JSON");
    let text = state.to_string();
    for word in ["log", "term", "commit_index", "queues", "42"] {
        assert!(text.contains(word), "no {word} in {text}");
    }
    page.choose(leader, "Download activity log");
    let activity = downloaded(format!("node-{leader}-activity.txt"));
    assert!(activity.lines().count() > 5, "{activity}");
    assert!(activity.lines().all(|line| line.contains(&format!("Node {leader}"))), "{activity}");
    let _ = std::fs::remove_dir_all(&folder);
}

fn the_trace_says_what_happened(page: &Page) {
    page.leader_within(5.0);
    new_queue(page);
    // The recorder is fetched after the first election, and then reads everything before it.
    let trace = eventually(10.0, "facts of every kind", || {
        let trace = page.eval("return await ftqueue.trace()");
        let facts = trace["facts"].as_array()?;
        let has = |kind: &&str| facts.iter().any(|fact| fact["kind"] == *kind);
        ["raft", "sent", "received", "synced"].iter().all(has).then_some(trace)
    });
    assert_eq!(trace["version"], 1);
    assert_eq!(trace["kept_from_us"], 0);
    let facts = trace["facts"].as_array().expect("facts");
    assert!(facts.iter().all(|fact| fact["text"].as_str().is_some_and(|text| !text.is_empty())));
}

/// *Defaults* restores the speed too, and the clock must follow the speed that the page shows.
fn defaults_change_the_speed_of_the_clock(page: &Page) {
    page.leader_within(20.0);
    page.click_text("button", "Settings");
    page.click_text("dialog[open] button", "Defaults");
    assert_eq!(page.status().rate, 1.0);
    let rate = page.speed_during(500.0);
    assert!((0.5..1.5).contains(&rate), "time runs at {rate:.2} ×");
}

/// Without a majority, the load cannot create its queue. If a person gives up, the load stops completely, and the links
/// lose no more messages than before.
pub(crate) fn a_load_that_cannot_start_stops_and_restores_the_loss(page: &Page) {
    page.click_text("summary", "Load");
    // The loop of the load is the only timer of 20 ms that repeats.
    page.eval(
        "window.ticks = 0;
         const wait = window.setTimeout;
         window.setTimeout = (run, ms, ...more) => {
           window.ticks += ms === 20;
           return wait.call(window, run, ms, ...more);
         };",
    );
    page.click_text(".load button", "Again, 10 % loss");
    let loss = || page.eval("return document.querySelector('[aria-label=Loss]').value");
    wait_until(5.0, "the links lose messages", || loss() == "10");
    page.click_text(".under-way button", "Give up");
    page.shows_within(5.0, ".notices", "could not create its queue");
    wait_until(5.0, "the loss before the load", || loss() == "0");
    page.shows_within(5.0, ".load-row", "Start load");
    let ticks = page.eval(
        "window.ticks = 0;
         await new Promise((done) => setTimeout(done, 1000));
         return window.ticks;",
    );
    assert!(ticks.as_u64().is_some_and(|ticks| ticks < 10), "the loop still runs: {ticks} ticks in a second");
    toggle_load_panel(page);
}

/// Types a number into a field of the settings.
pub(crate) fn set(page: &Page, name: &str, value: u32) {
    page.eval(&format!(
        "const field = document.querySelector('dialog[open] [aria-label=\"{name}\"]');
         field.value = '{value}';
         field.dispatchEvent(new Event('change', {{ bubbles: true }}));"
    ));
}

/// The result of a load stays as a row, with a chart of its response times and those of the load before.
fn each_load_is_a_row_and_the_next_can_have_loss(page: &Page) {
    page.leader_within(5.0);
    page.click_text("summary", "Load");
    let load = |button: &str, commits: u64| {
        let before = page.status().commit_index;
        page.click_text(".load button", button);
        wait_until(30.0, "operations are committed", || page.status().commit_index > before + commits);
        page.click_text(".load button", "Stop load");
    };
    load("Start load", 40);
    load("Again, 10 % loss", 40);
    let rows = eventually(5.0, "two rows", || {
        let rows = page
            .eval("return [...document.querySelectorAll('.outcomes td:first-child')].map((cell) => cell.textContent)");
        (rows.as_array()?.len() == 2).then_some(rows)
    });
    assert_eq!(rows, serde_json::json!(["10 %", "0 %"]));
    eventually(5.0, "a picture of both", || {
        let drawn = page.eval(
            "const canvas = document.querySelector('.latencies');
             const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
             return data.filter((part, place) => place % 4 === 3 && part > 0).length;",
        );
        (drawn.as_u64()? > 200).then_some(())
    });
    let name = page.names(".latencies").remove(0);
    assert!(name.contains(" % within "), "{name}");
    // The links lose no more messages than before.
    assert!(
        !page
            .eval("return [...document.querySelectorAll('.load summary')].map((e) => e.textContent).join()")
            .as_str()
            .unwrap()
            .contains("lost")
    );
}
