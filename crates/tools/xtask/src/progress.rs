//! Shows that a long stage is still at work, and ends a stage that will not finish.

use std::collections::BTreeMap;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

/// The time between two lines of progress. A compiler can be silent for minutes, and people then think that it hangs.
const INTERVAL: Duration = Duration::from_secs(20);
/// The longest time for a stage. The longest one takes two thirds of this on two processors.
const STAGE_MAX: Duration = Duration::from_secs(60 * 60);

/// Runs a stage, and prints a line every 20 seconds. After an hour, it ends all processes, so the stage fails.
pub fn watch<T>(name: &str, stage: impl FnOnce() -> T) -> T {
    let started = Instant::now();
    while_ticking(INTERVAL, stage, || {
        let programs = os::descendants().into_iter().map(|process| process.name);
        println!("{}", line(name, started.elapsed(), programs));
        if started.elapsed() > STAGE_MAX {
            eprintln!("error: the stage {name} takes too long; all its processes are ended");
            os::end_descendants();
        }
    })
}

/// Calls `tick` at every interval until `work` returns.
fn while_ticking<T>(interval: Duration, work: impl FnOnce() -> T, tick: impl Fn() + Send) -> T {
    thread::scope(|scope| {
        let (_is_working, working) = mpsc::channel::<()>();
        scope.spawn(move || {
            while working.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
                tick();
            }
        });
        work()
    })
}

/// Returns a line with the stage's time and the programs that run.
fn line(name: &str, elapsed: Duration, programs: impl Iterator<Item = String>) -> String {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    programs.for_each(|program| *counts.entry(program).or_default() += 1);
    let counted = counts.into_iter().map(|(program, count)| match count {
        1 => program,
        _ => format!("{count} {program}"),
    });
    let seconds = elapsed.as_secs();
    let running = counted.collect::<Vec<_>>().join(", ");
    format!("... {name}, {}:{:02} so far ({running})", seconds / 60, seconds % 60)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_names_the_stage_its_time_and_its_programs() {
        let programs = ["rustc", "cargo", "rustc"].map(String::from);
        assert_eq!(
            line("compiling", Duration::from_secs(125), programs.into_iter()),
            "... compiling, 2:05 so far (cargo, 2 rustc)"
        );
    }

    #[test]
    fn silent_work_gets_one_tick_after_the_other() {
        let (sender, ticks) = mpsc::channel();
        let work = || [(); 3].map(|()| ticks.recv_timeout(Duration::from_secs(60)));
        let ticked = while_ticking(Duration::from_millis(1), work, || sender.send(()).unwrap());
        assert_eq!(ticked, [Ok(()); 3]);
    }
}
