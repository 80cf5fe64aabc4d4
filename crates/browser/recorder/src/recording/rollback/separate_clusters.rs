//! Creates, opens and deletes the clusters that start from opened runs, beside the page's own.

use node::epoch_record::EpochRecord;
use page_protocol::{ConfirmableAction, FromRecorder, OtherCluster};
use raft_core::NodeId;

use super::{FileCommand, Recording};
use crate::recording::cluster_names::BESIDE_PREFIX;

impl Recording {
    pub(super) fn create_separate_cluster(
        &mut self,
        title: &str,
        record: EpochRecord,
        founders: u8,
        logs: Vec<(NodeId, Option<Vec<u8>>)>,
    ) {
        if self.rollback.home.is_none() {
            self.rollback.transition = None;
            return self.notify(
                "A second cluster needs files, and this browser stores none for this page. Nothing was changed."
                    .to_owned(),
            );
        }
        self.rollback.commands.push(FileCommand::Begin {
            title: title.to_owned(),
            record,
            founders,
            logs: logs.into_iter().map(|(id, log)| (id, log.unwrap_or_default())).collect(),
        });
    }

    /// Handles the result of [`FileCommand::Begin`]: the name of the new cluster, which the page opens, or why there is none.
    pub fn begun(&mut self, outcome: Result<String, String>) {
        let Some(transition) = self.rollback.transition.take() else {
            return;
        };
        match outcome {
            Ok(cluster) => {
                let down = transition.nodes.iter().filter(|node| !node.runs).map(|node| node.id);
                // The nodes of a scenario leave links and faults to their simulated world.
                let from = transition.from.as_ref().and_then(|(id, _)| self.runs.get(id));
                let has_links = from.is_some_and(|run| run.scenario.is_none());
                self.out.push(FromRecorder::Open {
                    cluster,
                    down: down.collect(),
                    states: has_links.then_some((transition.at, transition.nodes)),
                });
            }
            Err(why) => {
                self.notify(format!("The second cluster was not created, and nothing else was changed: {why}."))
            }
        }
    }

    /// Has the page open a separate cluster, or its own one without a name.
    pub(crate) fn open_cluster(&mut self, cluster: Option<String>) {
        self.out.push(FromRecorder::Open { cluster: cluster.unwrap_or_default(), down: Vec::new(), states: None });
    }

    pub(crate) fn ask_delete(&mut self, cluster: String) {
        let Some(other) = self.rollback.clusters.iter().find(|other| other.name == cluster) else {
            return;
        };
        let text = format!("The cluster “{}” and all data of its nodes will be deleted permanently.", other.title);
        self.ask(ConfirmableAction::DeleteCluster(cluster), text);
    }

    pub(crate) fn delete_cluster(&mut self, cluster: String) {
        self.rollback.confirmation = None;
        self.rollback.commands.push(FileCommand::Delete { cluster });
        self.view.panel_is_stale = true;
    }

    /// Handles the result of [`FileCommand::Delete`]. `clusters` are the separate clusters that remain.
    pub fn deleted(&mut self, outcome: Result<(), String>, clusters: Vec<OtherCluster>) {
        self.rollback.clusters = clusters;
        self.view.panel_is_stale = true;
        if let Err(why) = outcome {
            self.notify(format!("The cluster was not deleted: {why}."));
        }
    }

    /// Returns the name of the page's cluster if it is a separate one.
    pub(crate) fn is_beside(&self) -> Option<&str> {
        let name = self.rollback.home.as_deref()?.rsplit('/').next()?;
        name.starts_with(BESIDE_PREFIX).then_some(name)
    }
}
