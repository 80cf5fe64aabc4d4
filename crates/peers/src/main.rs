//! `ftq-peers`: runs the benchmark of `ftq bench core` with OmniPaxos as the third core.
//!
//! `ftq bench core --peers` starts this program, and reads one line of JSON for each case from it.

mod omni_paxos;

use std::io::{Write as _, stdout};
use std::process::ExitCode;

use core_bench::{Case, Core, OURS, RAFT_RS, measure};

const CORES: [Core; 3] = [OURS, RAFT_RS, Core::of::<omni_paxos::Cluster>()];

fn main() -> ExitCode {
    let done = match std::env::args_os().nth(1) {
        Some(_) => Err("this program has no options. Run it with `ftq bench core --peers`".to_owned()),
        None => Case::all().try_for_each(print_case),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("ftq-peers: {why}");
            ExitCode::from(2)
        }
    }
}

fn print_case(case: Case) -> Result<(), String> {
    let line = serde_json::to_string(&measure(case, &CORES, || false)?).map_err(|error| error.to_string())?;
    writeln!(stdout(), "{line}").map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_cores_come_to_the_same_queues_and_ours_sends_no_more_messages() {
        for case in Case::all() {
            let operations = 4 * case.batch;
            let cell = measure(Case { operations, ..case }, &CORES, || false);
            let cell = cell.unwrap().unwrap();
            let [ours, _, theirs] = cell.cores[..] else {
                panic!("{cell:?}")
            };
            // Each follower receives the entries, acknowledges them, and receives the commit index.
            let least = 3.0 * f64::from(case.nodes - 1) / case.batch as f64;
            assert_eq!(ours.messages_per_operation, least, "{case}");
            assert_eq!(theirs.messages_per_operation, least, "{case}");
        }
    }
}
