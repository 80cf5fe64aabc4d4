//! `ftq-peers`: the parts of `ftq bench` that need the libraries of other systems. `ftq` starts this program, and reads its lines of JSON.
//!
//! - Without arguments, it runs the benchmark of `ftq bench core` with OmniPaxos as a further core, and prints a line for each case.
//! - `ftq-peers etcd HOST:PORT CLIENTS SECONDS` writes to etcd over gRPC, and prints the latencies in microseconds.

mod etcd;
mod omni_paxos;

use std::io::{Write as _, stdout};
use std::process::ExitCode;
use std::time::Duration;

use core_bench::{Case, Core, OURS, OURS_BARE, RAFT_RS, measure};

const CORES: [Core; 4] = [OURS, OURS_BARE, RAFT_RS, Core::of::<omni_paxos::OmniPaxosCluster>()];

fn main() -> ExitCode {
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    let done = match arguments.iter().map(|it| it.to_str().unwrap_or_default()).collect::<Vec<_>>()[..] {
        [] => Case::all().try_for_each(print_case),
        ["etcd", address, clients, seconds] => print_latencies(address, clients, seconds),
        _ => Err("this program has no options. Run it with `ftq bench core --peers` or `ftq bench servers`".to_owned()),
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

fn print_latencies(address: &str, clients: &str, seconds: &str) -> Result<(), String> {
    let number = |text: &str| text.parse::<u16>().map_err(|error| format!("{text}: {error}"));
    let (clients, time) = (number(clients)?.into(), Duration::from_secs(number(seconds)?.into()));
    let latencies = etcd::run(address, clients, time).map_err(|error| format!("{address}: {error}"))?;
    writeln!(stdout(), "{}", serde_json::Value::from(latencies)).map_err(|error| error.to_string())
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
            let [ours, bare, _, theirs] = cell.cores[..] else { panic!("{cell:?}") };
            // Each follower receives the entries, acknowledges them, and receives the commit index.
            let least = 3.0 * f64::from(case.nodes - 1) / case.batch as f64;
            assert_eq!(ours.messages_per_operation, least, "{case}");
            assert_eq!(bare.messages_per_operation, least, "{case}");
            assert_eq!(theirs.messages_per_operation, least, "{case}");
        }
    }
}
