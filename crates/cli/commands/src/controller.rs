//! `ftq controller`: restarts containers for the page.

use std::path::PathBuf;

use server::controller;
use server::output::{self, Log};

use crate::cluster_file::ClusterFile;
use crate::exit::Exit;
use crate::signals;

const EXAMPLE: &str = "Example, in the sources of FTQueue:
  docker-compose --file deploy/compose.yaml --profile controller up

This starts the nodes, the page and the controller as containers. Without containers, `ftq cluster` restarts nodes for the page.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLE)]
pub(crate) struct Controller {
    #[command(flatten)]
    config: ClusterFile,
    /// The socket of the container engine
    ///
    /// Access to it is access to the whole machine. Give it to no other process.
    #[arg(long, value_name = "SOCKET", default_value = "/var/run/docker.sock")]
    engine: PathBuf,
}

/// Answers the requests of the page until a signal ends the program.
///
/// # Errors
/// The engine does not answer, or this process does not run in a container of a Compose project.
pub(crate) fn controller(args: &Controller) -> Result<Exit, String> {
    signals::exit_on_signal()?;
    output::start(Log::Text)?;
    args.config.check_exists()?;
    controller::serve(&args.config.file, &args.engine).map(|()| Exit::Clean)
}
