//! Measures the timeline, the first election and the recorder. `cargo xtask bench` runs these measurements. They never
//! fail for being slow.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use serde_json::Value;
use sim::{Scenario, file};
use test_kit::runs::without_faults;
use tests::{Pace, Page, Site, drive, drive_site, figure, wait_until};

use crate::latency::only_figures;
use crate::lifecycle::starts_load;
use crate::processes::{processor_seconds, worker_seconds};

/// Returns a percentile in milliseconds.
fn percentile(sorted: &[u64], part: f64) -> f64 {
    let place = ((sorted.len() as f64 - 1.0) * part).round() as usize;
    sorted.get(place).copied().unwrap_or(0) as f64 / 1_000.0
}

fn tell(what: &str, timings: &Value, kind: &str) {
    let all = timings["took_us"][kind].as_array().cloned().unwrap_or_default();
    let mut sorted: Vec<u64> = all.iter().filter_map(Value::as_u64).collect();
    sorted.sort_unstable();
    println!(
        "{what:<44} p50 {:>6.2} ms  p95 {:>6.2} ms  ({} times)",
        percentile(&sorted, 0.5),
        percentile(&sorted, 0.95),
        sorted.len()
    );
}

/// Opens a run with so many seconds and operations per second, and waits until it is shown.
fn opens_run(page: &Page, seconds: u32, rate: u32) {
    let bytes = file::write(&Scenario::drawn(7, without_faults(5, seconds, rate))).unwrap();
    page.recorder_within(20.0);
    page.eval(&format!(
        "const transfer = new DataTransfer();
         transfer.items.add(new File([new Uint8Array({bytes:?})], 'run.ftq'));
         const field = document.querySelector('#open-run');
         field.files = transfer.files;
         field.dispatchEvent(new Event('change', {{ bubbles: true }}));"
    ));
    page.branch_within(120.0);
}

/// Turns the wheel over the timeline, and waits for a frame each time.
fn wheel(page: &Page, turns: u32, dy: f64, shift: bool) {
    page.eval(&format!(
        "const canvas = document.querySelector('.timeline-view canvas');
         const box = canvas.getBoundingClientRect();
         for (let turn = 0; turn < {turns}; turn++) {{
           const way = turn % 20 < 10 ? 1 : -1;
           canvas.dispatchEvent(new WheelEvent('wheel', {{ bubbles: true, cancelable: true, ctrlKey: true, shiftKey: {shift}, deltaY: {dy} * way,
             clientX: box.left + box.width / 2, clientY: box.top + 120 }}));
           await new Promise(done => requestAnimationFrame(() => setTimeout(done, 20)));
         }}"
    ));
}

#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn pictures_and_looks() {
    drive("?nodes=1", |page| {
        page.leader_within(10.0);
        // The page's own cluster must not affect the measurement.
        page.crash(1);
        opens_run(page, 60, 80);
        page.eval("document.querySelector('[data-do=\"key f\"]').click(); await new Promise(done => setTimeout(done, 500)); await ftqueue.timings();");
        wheel(page, 100, 60.0, true);
        let timings = page.eval("return await ftqueue.timings()");
        tell(&format!("pan, {} events in view", timings["events"]), &timings, "paint");
        wheel(page, 100, 40.0, false);
        let timings = page.eval("return await ftqueue.timings()");
        tell(&format!("zoom, {} events", timings["events"]), &timings, "paint");
    });
    drive("?nodes=1", |page| {
        page.leader_within(10.0);
        page.crash(1);
        opens_run(page, 600, 20);
        page.eval("await ftqueue.timings();");
        page.eval(
            "const end = (await ftqueue.past()).end_us;
             for (let turn = 0; turn < 200; turn++) {
               ftqueue.look(Math.random() * end / 1000);
               await new Promise(done => requestAnimationFrame(() => setTimeout(done, 30)));
             }",
        );
        let timings = page.eval("return await ftqueue.timings()");
        let mb = timings["tape_bytes"].as_f64().unwrap_or(0.0) / 1e6;
        tell(&format!("a random instant of ten minutes, {mb:.0} MB"), &timings, "look");
    });
}

/// Measures how long a first visitor waits until the page shows a leader, and until the first screen is whole: close to the
/// site, and through a connection with 9 Mbit/s and 60 ms.
#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn first_leader() {
    const VISITS: u32 = 7;
    let far = Pace { bits_a_second: 9e6, round_trip: Duration::from_millis(60) };
    let site = Site::compressed("first-leader");
    for (key, place, pace) in
        [("first_leader_ms", "beside the site", None), ("first_leader_far_ms", "at 9 Mbit/s and 60 ms", Some(far))]
    {
        let (mut leader_ms, mut panels_ms) = (Vec::new(), Vec::new());
        for _ in 0..VISITS {
            let visit = |page: &Page| {
                let times = page.eval(
                    "for (;;) {
                       const times = ['first leader', 'all views'].map(name => performance.getEntriesByName(name)[0]?.startTime);
                       if (times.every(Boolean)) return times;
                       await new Promise(done => setTimeout(done, 5));
                     }",
                );
                leader_ms.push(times[0].as_f64().unwrap_or(f64::NAN));
                panels_ms.push(times[1].as_f64().unwrap_or(f64::NAN));
            };
            match pace {
                Some(pace) => drive_site(&site.far_away(pace), "?view=simple", visit),
                None => drive_site(&site, "?view=simple", visit),
            }
        }
        leader_ms.sort_unstable_by(f64::total_cmp);
        panels_ms.sort_unstable_by(f64::total_cmp);
        figure(key, leader_ms[leader_ms.len() / 2]);
        if pace.is_some() {
            figure("simple_layout_far_ms", panels_ms[panels_ms.len() / 2]);
        }
        println!("the first leader {place}, in ms after the address was entered: {leader_ms:.0?}");
        println!("the whole first screen: {panels_ms:.0?}");
    }
}

/// Measures the site as one file: its size, and its time to the first leader beside that of the site on this machine.
#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn one_file() {
    const VISITS: usize = 9;
    let file = Site::one_file_address();
    let mut times_ms = [Vec::new(), Vec::new()];
    for _ in 0..VISITS {
        let site = Site::built();
        for (address, times_ms) in [site.address(), file.clone()].iter().zip(&mut times_ms) {
            // Each visit has a fresh profile.
            tests::drive_address(&format!("{address}?view=simple"), |page| {
                let mark = "return performance.getEntriesByName('first leader')[0]?.startTime";
                times_ms.push(tests::eventually(30.0, "a leader", || page.eval(mark).as_f64()));
            });
        }
    }
    let [site_ms, file_ms] = times_ms.map(|mut all| {
        all.sort_unstable_by(f64::total_cmp);
        all[VISITS / 2]
    });
    let megabytes = std::fs::metadata(file.trim_start_matches("file://")).unwrap().len() as f64 / 1e6;
    figure("one_file_mb", megabytes);
    figure("one_file_leader_ratio", file_ms / site_ms);
    println!("one file of {megabytes:.2} MB shows a leader after {file_ms:.0} ms, and the site after {site_ms:.0} ms");
}

/// Measures an idle page: five nodes in real time.
#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn idle() {
    const SECONDS: u64 = 10;
    let wait = || std::thread::sleep(Duration::from_secs(SECONDS));
    for (what, query, is_figure) in [
        ("the idle first screen", "?view=simple", true),
        ("the same without a recorder", "?view=simple&record=no", false),
        ("the idle workbench", "", false),
    ] {
        if only_figures() && !is_figure {
            continue;
        }
        drive(query, |page| {
            page.leader_within(10.0);
            // Code that is fetched and compiled after the first election does not belong to the measurement.
            wait();
            let mut nodes = 0.0;
            let all = processor_seconds(|| nodes = worker_seconds(5, wait) / SECONDS as f64) / SECONDS as f64;
            if is_figure {
                figure("idle_cores", all);
                figure("idle_nodes_cores", nodes);
            }
            println!(
                "{what:<44} {:.1} % of a processor for the whole browser, {:.2} times its five Workers",
                all * 100.0,
                all / nodes
            );
        });
    }
}

/// Measures a push and an election in slow motion: how long they take, and how often the ring is drawn.
#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn slow_motion() {
    const TURNS: usize = 7;
    let watch = |page: &Page, selector: &str| -> (f64, f64, f64) {
        let measured = page.eval(&format!(
            "const ring = document.querySelector('.ring-stage canvas').getContext('2d');
             const isSlow = () => !document.querySelector('[data-do=slow-skip]').hidden;
             const wait = () => new Promise(done => setTimeout(done, 10));
             let frames = 0, offered = 0, request;
             const count = () => {{ offered++; request = requestAnimationFrame(count); }};
             request = requestAnimationFrame(count);
             ring.clearRect = (...area) => {{ frames++; CanvasRenderingContext2D.prototype.clearRect.apply(ring, area); }};
             const began = performance.now();
             document.querySelector({selector:?}).click();
             while (!isSlow()) await wait();
             while (isSlow()) await wait();
             cancelAnimationFrame(request);
             return [(performance.now() - began) / 1000, frames, offered];"
        ));
        serde_json::from_value(measured).unwrap()
    };
    drive("?view=simple", |page| {
        page.load("about:blank");
        let empty_rate: f64 = serde_json::from_value(page.eval(
            "const began = await new Promise(requestAnimationFrame);
             for (let frames = 1; ; frames++) if (await new Promise(requestAnimationFrame) - began >= 5000) return frames / 5;",
        ))
        .unwrap();
        page.go("?view=simple");
        page.leader_within(10.0);
        page.value_of("create_queue 7");
        page.eval("await ftqueue.timings()");
        crate::slow_motion::set_pace(page, "quick");
        let (mut pushes, mut elections, mut frames, mut all) = (Vec::new(), Vec::new(), 0.0, 0.0);
        for _ in 0..TURNS {
            let leader = page.leader_within(10.0);
            pushes.push(watch(page, "[data-do=push]").0);
            let (seconds, drawn, offered) = watch(page, ".node.leader");
            elections.push(seconds);
            frames += drawn;
            all += offered;
            page.restart(leader);
            wait_until(10.0, "all have caught up", || {
                let status = page.status();
                status.up().all(|node| node.commit_index == status.commit_index)
            });
        }
        let rate = frames / elections.iter().sum::<f64>();
        figure("slow_motion_frames_per_s", rate);
        println!("slow motion, in seconds: pushes {pushes:.1?}, elections {elections:.1?}; {rate:.1} frames a second");
        println!("slow motion draws {frames} of the browser's {all} frames");
        println!("that is {:.2} times the {empty_rate} frames a second of an empty page", rate / empty_rate);
    });
}

/// Counts how often the machine itself stands still for 50 ms while `act` runs. The page is not responsible for these
/// pauses.
fn standstills(act: impl FnOnce()) -> usize {
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let watch = scope.spawn(|| {
            let mut standstills = 0;
            while !is_done.load(Ordering::Relaxed) {
                let before = Instant::now();
                std::thread::sleep(Duration::from_millis(1));
                standstills += usize::from(before.elapsed() > Duration::from_millis(50));
            }
            standstills
        });
        act();
        is_done.store(true, Ordering::Relaxed);
        watch.join().unwrap()
    })
}

/// Looks for long tasks in a busy page: a minute of 100 operations per second, after the first election.
#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn long_tasks() {
    /// By then, everything is fetched, compiled and shown.
    const STARTED_S: f64 = 3.0;
    drive("", |page| {
        page.leader_within(10.0);
        page.eval(
            "window.longTasks = [];
             const since = performance.now();
             const keep = list => window.longTasks.push(...list.getEntries().filter(task => task.startTime >= since)
               .map(task => [(task.startTime - since) / 1000, task.duration]));
             new PerformanceObserver(keep).observe({ type: 'longtask', buffered: true });",
        );
        let standstills = standstills(|| {
            starts_load(page, 100);
            std::thread::sleep(Duration::from_secs_f64(STARTED_S + 60.0));
        });
        let load = page.text(".load summary");
        let tasks: Vec<(f64, f64)> = serde_json::from_value(page.eval("return window.longTasks")).unwrap();
        let (starting, later): (Vec<_>, Vec<_>) = tasks.iter().partition(|(s, _)| *s < STARTED_S);
        for (when, tasks) in [("while the page starts", starting), ("in a minute from then on", later)] {
            let listed: Vec<String> = tasks.iter().map(|(s, ms)| format!("{ms:.0} ms at {s:.1} s")).collect();
            println!("tasks over 50 ms {when}: {} {}", tasks.len(), listed.join(", "));
        }
        println!("{load}; the machine itself stood still {standstills} times");
    });
}

/// Measures the operations per second of 16 clients, with and without the recorder.
#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn recording() {
    let measure = |query: &str, hides: bool| {
        let mut rate = 0.0;
        drive(query, |page| {
            page.leader_within(10.0);
            page.value_of("create_queue 7");
            if hides {
                page.eval("document.querySelector('.timeline-view').style.display = 'none';");
            }
            // By then, the recorder runs and has read everything before it.
            page.eval("await new Promise(done => setTimeout(done, 3000));");
            rate = page
                .eval(
                    "let done = 0; const until = performance.now() + 8000;
                     const client = async () => { while (performance.now() < until) { await ftqueue.submit('push 1 1'); await ftqueue.submit('pop 1'); done += 2; } };
                     await Promise.all(Array.from({ length: 16 }, client));
                     return done / 8;",
                )
                .as_f64()
                .unwrap_or(0.0);
        });
        rate
    };
    let (mut without, mut hidden, mut seen) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..4 {
        without.push(measure("?record=no", true));
        hidden.push(measure("", true));
        seen.push(measure("", false));
    }
    let mean = |rates: &[f64]| rates.iter().sum::<f64>() / rates.len() as f64;
    let costs = |rates: &[f64]| (1.0 - mean(rates) / mean(&without)) * 100.0;
    println!("operations a second: not recorded {without:.0?}, recorded {hidden:.0?}, and drawn {seen:.0?}");
    println!("recording costs {:.1} % of {:.0} operations a second", costs(&hidden), mean(&without));
    println!("with the timeline drawn, too, {:.1} %", costs(&seen));
}

/// Measures the links of real Workers, and how long it takes until one plays for a new visitor.
#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn links_to_episodes() {
    use crate::slow_motion::{nodes, set_pace, story_of};
    use crate::what_if::{copied, link_to_last_episode};
    let (site, mut links) = (Site::compressed("links"), Vec::new());
    drive_site(&site, "?view=simple", |page| {
        crate::simple_layout::first_screen(page);
        set_pace(page, "off");
        // The logs grow to about 40 entries.
        for _ in 0..7 {
            page.click("[data-do=push]");
            story_of(page, "You pushed");
            links.push(link_to_last_episode(page));
            (0..3).for_each(|item| drop(page.submit(&format!("push 1 {item}"))));
            let leader = format!("[data-node='{}']", nodes(page, "leader")[0]);
            page.click(&leader);
            story_of(page, "You crashed");
            links.push(link_to_last_episode(page));
            for button in [".cluster [data-do=what-if]", "[data-do=offer]", "[open] [data-do=pair-link]"] {
                page.click(button);
            }
            links.push(copied(page));
            page.click("[data-do=pair-close]");
            page.click(&leader);
            story_of(page, "You started");
        }
    });
    let far = Pace { bits_a_second: 9e6, round_trip: Duration::from_millis(60) };
    for (key, link, shows) in [
        ("episode_plays_far_ms", &links[1], "html:not([data-link]) .sentence mark:not([hidden])"),
        ("what_if_plays_far_ms", &links[2], "#side-by-side[open]"),
    ] {
        let mut times_ms = Vec::new();
        for _ in 0..3 {
            drive_site(&site.far_away(far), &format!("?view=simple{link}"), |page| {
                let script = format!(
                    "while (!document.querySelector('{shows}')) await new Promise(done => setTimeout(done, 10)); return performance.now()"
                );
                times_ms.extend(page.eval(&script).as_f64());
            });
        }
        times_ms.sort_unstable_by(f64::total_cmp);
        println!("{key}: {times_ms:.0?}");
        figure(key, times_ms[1]);
    }
    let mut lengths: Vec<usize> = links.iter().map(|link| link.len() - 1).collect();
    lengths.sort_unstable();
    println!("characters of {} links: {lengths:?}", lengths.len());
    figure("link_median", lengths[lengths.len() / 2] as f64);
    figure("link_largest", lengths[lengths.len() - 1] as f64);
}
