//! Runs five server processes under load and faults: `cargo xtask endure --servers`.
//!
//! The run has three parts. Between the first two, the cluster is stopped and restored from a backup. Only the last has further members,
//! because the supervisor cannot record and check these. Every wait is for a condition, so a busy machine only
//! makes the run longer. Figures that depend on the speed of the machine are always printed, but judged only in a long run.
//!
//! The disks are in memory, so flushes take no time. Each fault must prove its effect: kills, wiped and full disks, wrong clocks,
//! readers of the database, new certificates and backups. In the last part, nodes join, move and leave.
//!
//! The test fails if an acknowledged item is lost or doubled, the restored queue differs from the backup, a guarantee is violated,
//! `run.ftq` does not open, or a process takes more than 256 MiB. From 30 minutes on, it also demands:
//!
//! - The cluster answers 495 operations a second, and has a leader 99.5 % of the time.
//! - In the last third of each part, the peak memory grows by at most 10 % and 4 MiB.
//! - SIGTERM ends all processes within 2 s, and the recordings before the joins are checked to their ends.

mod deployment;
mod faults;
mod guest;
mod https;
mod ledger;
mod load;
mod monitor;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, UNIX_EPOCH};
use std::{env, fs, thread};

use recorder::ReplayedRun;

use self::deployment::{Deployment, Supervisor};
use self::faults::Faults;
use self::load::{Load, RATE};
use self::monitor::Measurements;
use crate::servers::new_queue;

/// The length from which speed, availability and the growth of memory are judged.
const LONG: Duration = Duration::from_secs(30 * 60);
const LEADER_PERCENT_MIN: f64 = 99.5;
const SIGTERM_MAX: Duration = Duration::from_secs(2);
/// The memory of a process that fails a run of any length, in MiB.
const MEMORY_MAX: u64 = 256;

/// Prints results, and collects those that fail the run.
struct Report {
    is_long: bool,
    failures: Vec<String>,
}

impl Report {
    fn check(&mut self, is_right: bool, result: String) {
        println!("{} {result}", if is_right { "ok      " } else { "FAILED  " });
        self.failures.extend((!is_right).then_some(result));
    }

    fn check_if_long(&mut self, is_right: bool, result: String) {
        if self.is_long {
            self.check(is_right, result);
        } else {
            println!("measured {result}");
        }
    }

    fn add(&mut self, result: Result<String, String>) {
        self.check(result.is_ok(), result.unwrap_or_else(|why| why));
    }
}

/// Ends the other threads when it is dropped, also after a panic.
struct Stop<'a>(&'a AtomicBool);

impl Drop for Stop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

fn setting(name: &str) -> Option<u64> {
    env::var(name).ok().map(|text| text.parse().expect(name))
}

#[test]
#[ignore = "needs root: cargo xtask test --only endurance"]
fn servers() {
    let minutes = setting("FTQUEUE_MINUTES").unwrap_or(60);
    let seed = setting("FTQUEUE_SEED").unwrap_or_else(|| UNIX_EPOCH.elapsed().unwrap().as_secs());
    println!("\nthe same faults again: cargo xtask endure --servers --minutes {minutes} --seed {seed}");
    let length = Duration::from_secs(minutes * 60);
    let mut report = Report { is_long: length >= LONG, failures: Vec::new() };
    let deployment = Deployment::new();
    let mut faults = Faults::new(&deployment, seed);

    let supervisor = deployment.start();
    let qid = new_queue(&deployment.client(), 7);
    let before = Load::new(&deployment, qid, 0);
    let (first, backup) = under_load(&before, &supervisor, || {
        faults.run(&supervisor, length * 2 / 5);
        // Without pops, the items that were pushed before the backup must all be in it.
        before.stop_popping();
        before.wait_for_more(RATE);
        let started = Instant::now();
        faults.back_up();
        let backup = started..Instant::now();
        before.wait_for_more(RATE);
        backup
    });
    println!("first part:");
    report.add(before.ledger().check_all(&before.drain()));
    let stopped = Instant::now();
    let first_run = stop(supervisor, &deployment, &mut report);

    deployment.store("restore", &["--from", "backup"]);
    let supervisor = deployment.start();
    let pause = stopped.elapsed();
    check_warnings(&first_run.warnings, &mut report);
    check_recording(&first, &first_run.file, &mut report);
    check_memory(&first, &mut report);
    let after = Load::new(&deployment, qid, before.ledger().next_item());
    report.add(before.ledger().check_restored(&after.drain(), &backup));

    let (second, ()) = under_load(&after, &supervisor, || faults.run(&supervisor, length * 2 / 5));
    println!("second part:");
    report.add(after.ledger().check_all(&after.drain()));
    let stopped = Instant::now();
    let second_run = stop(supervisor, &deployment, &mut report);

    let supervisor = deployment.start();
    let pause = pause + stopped.elapsed();
    check_warnings(&second_run.warnings, &mut report);
    check_recording(&second, &second_run.file, &mut report);
    check_memory(&second, &mut report);
    let last = Load::new(&deployment, qid, after.ledger().next_item());
    let (third, ()) = under_load(&last, &supervisor, || faults.run_with_guests(&supervisor, length / 5));
    println!("third part, with further members:");
    report.add(last.ledger().check_all(&last.drain()));
    let warnings = stop(supervisor, &deployment, &mut report).warnings;
    report.check(!warnings.contains("violated"), format!("warnings of the supervisor: {warnings:?}"));
    check_memory(&third, &mut report);
    deployment.store("check", &[]);

    println!("whole run:\nfaults that took effect: {faults}");
    let (time, pause) = ((first.time + second.time + third.time).as_secs_f64(), pause.as_secs_f64());
    let operations = first.answered + second.answered + third.answered;
    let rate = operations as f64 / time;
    report.check_if_long(
        rate >= 0.99 * RATE as f64,
        format!("{operations} operations in {time:.0} s: {rate:.1} a second"),
    );
    let led = time - (first.leaderless + second.leaderless + third.leaderless).as_secs_f64();
    let (percent, under_load) = (100.0 * led / (time + pause), 100.0 * led / time);
    report.check_if_long(
        percent >= LEADER_PERCENT_MIN,
        format!(
            "a majority followed a leader {percent:.3} % of the time. The {pause:.1} s of the two stops, with the restore, count as \
             time without a leader; without them, it is {under_load:.3} %"
        ),
    );
    assert!(report.failures.is_empty(), "{:#?}", report.failures);
}

/// Does the work while clients send operations, and measures the cluster meanwhile.
fn under_load<T>(load: &Load<'_>, supervisor: &Supervisor<'_>, work: impl FnOnce() -> T) -> (Measurements, T) {
    let is_over = AtomicBool::new(false);
    thread::scope(|scope| {
        let stop = Stop(&is_over);
        load.start(scope, &is_over);
        let monitor = scope.spawn(|| monitor::watch(supervisor, load, &is_over));
        let result = work();
        drop(stop);
        (monitor.join().unwrap(), result)
    })
}

/// What a supervisor leaves behind.
struct Stopped {
    /// Its recorded run.
    file: Vec<u8>,
    warnings: String,
}

/// Ends the cluster with SIGTERM.
fn stop(supervisor: Supervisor<'_>, deployment: &Deployment, report: &mut Report) -> Stopped {
    let took = supervisor.terminate();
    report.check_if_long(took <= SIGTERM_MAX, format!("SIGTERM ended all processes in {took:.2?}"));
    Stopped {
        file: fs::read(deployment.path("run.ftq")).unwrap(),
        warnings: fs::read_to_string(deployment.path("cluster.err")).unwrap(),
    }
}

fn check_warnings(warnings: &str, report: &mut Report) {
    let result = format!("warnings of the supervisor, which checks the guarantees all the time: {warnings:?}");
    if warnings.contains("violated") || warnings.contains("not written") {
        report.check(false, result);
    } else {
        report.check_if_long(warnings.is_empty(), result);
    }
}

fn check_recording(measured: &Measurements, file: &[u8], report: &mut Report) {
    let run = ReplayedRun::of(file).expect("run.ftq opens");
    let verdict = run.verdict();
    let (is_same, mebibytes) = (run.hash() == run.kept_hash(), file.len() as f64 / f64::from(1 << 20));
    report.check(
        is_same && verdict.violation.is_none(),
        format!(
            "run.ftq has {mebibytes:.1} MiB; rebuilds the saved state: {is_same}; violation: {:?}",
            verdict.violation
        ),
    );
    report.check_if_long(
        verdict.unjudged.is_none() && verdict.committed >= measured.committed,
        format!(
            "run.ftq is checked up to entry {}, and the load ended at entry {}; not judged: {:?}",
            verdict.committed, measured.committed, verdict.unjudged
        ),
    );
}

fn check_memory(measured: &Measurements, report: &mut Report) {
    for (name, samples) in [("the supervisor", &measured.supervisor), ("the largest node", &measured.node)] {
        let [first, middle, last] = monitor::peaks(samples);
        let result = format!("peak memory of {name} in each third: {first}, {middle} and {last} MiB");
        if first.max(middle).max(last) > MEMORY_MAX {
            report.check(false, result);
        } else {
            // In the first third, the recording and the table of keys still fill up.
            report.check_if_long(last <= first.max(middle) * 11 / 10 + 4, result);
        }
    }
    println!("measured the longest time without any answer was {:.2?}", measured.longest_silence);
}
