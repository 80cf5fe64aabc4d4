//! `ftq bench`: measures FTQueue next to other programs, in one run on one machine.

mod consensus;
mod peers;
mod servers;

use clap::Subcommand;

use self::consensus::BenchCore;
use self::servers::BenchServers;
use crate::exit::Exit;

#[derive(Debug, clap::Args)]
pub(crate) struct Bench {
    #[command(subcommand)]
    pub(crate) what: Measured,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Measured {
    /// Measures the commits of FTQueue's Raft core, next to raft-rs
    ///
    /// All cores run in memory, on one thread. Exit code 1: FTQueue's core is slower than raft-rs in some case.
    Core(BenchCore),
    /// Measures three server processes of FTQueue, next to three of etcd
    ///
    /// Both flush a write on two disks before they answer it. The command measures writes a second, their
    /// latency, and the memory of idle processes. For FTQueue, it also measures the memory and the start
    /// with a million items, and how long the cluster does not answer after its leader is killed.
    ///
    /// The clients use etcd's JSON gateway. If the program `ftq-peers` is installed, they also use its faster gRPC
    /// interface.
    Servers(BenchServers),
}

pub(crate) fn bench(args: &Bench) -> Result<Exit, String> {
    match &args.what {
        Measured::Core(args) => consensus::bench(args),
        Measured::Servers(args) => servers::bench(args),
    }
}
