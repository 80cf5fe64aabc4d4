//! Measures how long large logs take to open in the view *Your own Raft*.

use std::fmt::Write;
use std::time::Instant;

use tests::{drive, wait_until};

use crate::own_raft::{HEADLINE, wait_for_ways_in};
use crate::processes::memory_mb;

/// Returns a line of etcd. Each term has twenty lines: an election, and warnings.
fn line_of_etcd(number: u64) -> String {
    let (term, second, node) = (number / 20 + 1, number / 20, number / 20 % 5);
    let message = match number % 20 {
        0 => format!("8e9e05c52164694{node} became candidate at term {term}"),
        1 => format!("8e9e05c52164694{node} became leader at term {term}"),
        _ => "apply request took too long".to_owned(),
    };
    let time = format!("{:02}:{:02}:{:02}.{:03}", second / 3600, second / 60 % 60, second % 60, number % 20);
    format!(
        r#"{{"level":"warn","ts":"2026-01-01T{time}Z","caller":"etcdserver/util.go:170","msg":"{message}","took":"104.2ms","expected-duration":"100ms"}}"#
    )
}

/// Returns a debug line of a course. Each term has twenty lines, and every line names a node and a term.
fn line_of_course(number: u64) -> String {
    let (term, node) = (number / 20 + 1, number / 20 % 5);
    let text = match number % 20 {
        0 => "starts election",
        1 => "became leader",
        _ => "sends a heartbeat with the previous index 17, the previous term 3 and no entries",
    };
    format!("{number:08} INFO S{node} T{term} {text}")
}

/// Returns a line of raft-events. Every line is an event.
fn line_of_events(number: u64) -> String {
    let (term, node) = (number / 20 + 1, number / 20 % 5);
    let what = match number % 20 {
        0 => r#""kind":"role","role":"leader""#.to_owned(),
        _ => format!(r#""kind":"send","to":"n{}","message":"heartbeat""#, (node + 1) % 5),
    };
    format!(r#"{{"version":1,"time":{number},"node":"n{node}","term":{term},{what}}}"#)
}

#[test]
#[ignore = "a measurement: cargo xtask bench"]
fn large_logs_open() {
    let path = tests::shared_path("large.log");
    let kinds =
        [("etcd", line_of_etcd as fn(u64) -> String), ("course", line_of_course), ("raft-events", line_of_events)];
    for ((name, line), lines) in kinds.into_iter().flat_map(|kind| [(kind, 100_000), (kind, 1_000_000)]) {
        let mut text = String::new();
        (0..lines).for_each(|number| writeln!(text, "{}", line(number)).unwrap());
        std::fs::write(&path, &text).unwrap();
        drive("?nodes=1", |page| {
            wait_for_ways_in(page);
            crate::opening::recorder_is_there(page);
            let (before, began) = (memory_mb(), Instant::now());
            page.drop_files(&[&path]);
            let is_drawn = "return document.querySelector('#own-raft .picture svg') !== null";
            wait_until(120.0, "the picture", || page.eval(is_drawn) == true);
            let (seconds, megabytes) = (began.elapsed().as_secs_f64(), text.len() / 1_000_000);
            assert!(
                page.text(HEADLINE).contains(&format!("changed {} times", lines / 20 - 1)),
                "{}",
                page.text(HEADLINE)
            );
            let added = memory_mb() - before;
            println!("{name}, {lines} lines, {megabytes} MB: {seconds:.1} s, {added:.0} MB more memory");
            for (key, value) in [("s", seconds), ("file_mb", megabytes as f64), ("memory_mb", added)] {
                tests::figure(&format!("{name}_{lines}_{key}"), value);
            }
        });
    }
    std::fs::remove_file(path).unwrap();
}
