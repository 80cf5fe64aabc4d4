//! Runs the nodes of a scenario as processes of this machine.

use std::path::Path;
use std::sync::Arc;

use raft_core::NodeId;
use server::config::ClusterConfig;
use server::supervisor::Supervisor;

use super::live::Nodes;
use super::scenario::Cluster;
use crate::cluster_run::ClusterRun;
use crate::servers;

pub(super) struct Processes {
    config: Arc<ClusterConfig>,
    supervisor: Supervisor,
    run: Option<ClusterRun>,
}

impl Processes {
    /// Creates a cluster in `folder`. With `is_recorded`, its run is written to `run.ftq`, which costs the nodes some time.
    ///
    /// # Errors
    /// The folder cannot be written, or the system refuses.
    pub(super) fn new(folder: &Path, cluster: Cluster, is_recorded: bool) -> Result<Processes, String> {
        let (config, mut supervisor) = servers::new_cluster(folder, cluster.nodes.into(), cluster.storage)?;
        let mut run = None;
        if is_recorded {
            let (recorder, started) = ClusterRun::start(&config)?;
            supervisor = supervisor.with_recorder(recorder);
            run = Some(started);
        }
        Ok(Processes { config, supervisor, run })
    }

    /// Stops the nodes, and waits until their run is written.
    ///
    /// # Errors
    /// The run cannot be written.
    pub(super) fn finish(mut self) -> Result<(), String> {
        self.supervisor.stop();
        drop(self.supervisor);
        self.run.map_or(Ok(()), |run| run.finish().map(drop))
    }
}

impl Nodes for Processes {
    fn config(&self) -> Arc<ClusterConfig> {
        Arc::clone(&self.config)
    }

    fn start(&mut self) -> Result<(), String> {
        let members = self.config.members();
        members.into_iter().try_for_each(|id| self.supervisor.start(id))
    }

    fn process(&self, id: NodeId) -> Option<u32> {
        self.supervisor.pid(id)
    }

    fn kill(&mut self, id: NodeId) -> Result<(), String> {
        self.supervisor.kill(id);
        Ok(())
    }
}
