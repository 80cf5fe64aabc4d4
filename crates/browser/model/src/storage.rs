//! Watches the cluster's files in the browser: whether there is space, and whether they still exist. The notice about them disappears
//! by itself when it is no longer true.

use node::protocol::{Remedy, Storage};
use page_protocol::{Answer, Question};
use raft_core::NodeId;
use story::cluster::Node;

use super::Model;
use super::alarms::Alarm;
use super::effect::{Effect, LaterEffect};
use super::input::Room;

/// The time between two checks of the files, in wall milliseconds. The lack of space is checked twice as often.
const LOOK_EVERY_MS: f64 = 2_000.0;
/// While the page is idle, the nodes write nothing, so only one of so many checks takes place.
const TURNS_WHILE_IDLE: u8 = 5;
/// If a node has no space although the browser reports more than this as free, the reported quota is not the real limit. Chromium
/// always reports 10 GB more than are in use.
const LEFT_BYTES_MAX: f64 = 1e8;

/// What the page knows about the browser's storage.
#[derive(Default)]
pub(super) struct StorageWatch {
    /// Whether anything but heartbeats has happened since the last check of the files.
    pub(super) has_news: bool,
    skipped_turns: u8,
    /// Whether an answer is on its way: about the files, the space, and the unused clusters.
    awaits_files: bool,
    awaits_room: bool,
    awaits_unused: bool,
    /// Whether a node lacked space at the last check.
    is_full: bool,
    /// The running nodes whose files were deleted, each with the number of its boot.
    gone: Vec<(NodeId, u32)>,
    /// The nodes that have failed, each with the number of its boot and its own explanation. That waits for a look at
    /// their files.
    failed: Vec<((NodeId, u32), String)>,
    /// How many of these the look that is on its way can explain. The others have failed after it began.
    explained_next: usize,
    /// The last measurement, while something is wrong.
    room: Option<Room>,
    /// The clusters that are not open in any tab, each with its size in bytes.
    unused: Vec<(String, f64)>,
}

impl Model {
    /// Returns the notice about nodes without disk space and about nodes whose files were deleted. It is empty if all is well.
    pub fn storage_notice(&self) -> String {
        let Some(room) = self.storage.room else {
            return String::new();
        };
        let texts = [self.explain_lack_of_room(room), self.explain_cleared_files()];
        Vec::from_iter(texts.into_iter().flatten()).join(" ")
    }

    /// Reports whether that notice can offer to ask the browser to keep the data.
    pub fn can_ask_to_keep_data(&self) -> bool {
        self.storage.room.is_some_and(|room| room.can_ask_to_keep)
    }

    /// Returns the label of the button that deletes the unused clusters, and their names, while space is lacking.
    pub fn unused_clusters(&self) -> Option<(String, Vec<String>)> {
        let unused = &self.storage.unused;
        let size = megabytes(unused.iter().map(|(_, bytes)| bytes).sum());
        let label = match unused.len() {
            _ if !self.storage.is_full => return None,
            0 => return None,
            1 => format!("Delete 1 cluster and free {size}"),
            count => format!("Delete {count} clusters and free {size}"),
        };
        Some((label, unused.iter().map(|(name, _)| name.clone()).collect()))
    }

    /// Checks the files and the space if that is due, and sets the alarm for the next time.
    pub(super) fn watch_storage(&mut self) {
        let is_full = self.live.nodes().any(|node| node.lacks_room.is_some());
        if !std::mem::replace(&mut self.storage.is_full, is_full) && is_full {
            self.effect(Effect::Announce("There is no disk space for the logs".to_owned()));
        }
        if is_full {
            self.measure_room();
            self.find_unused_clusters();
        }
        let is_idle = self.lets_reports_wait() && !std::mem::take(&mut self.storage.has_news);
        self.storage.skipped_turns += 1;
        if !is_idle || self.storage.skipped_turns >= TURNS_WHILE_IDLE {
            self.look_for_files();
        }
        self.set_alarm(Alarm::Storage, LOOK_EVERY_MS / if is_full { 2.0 } else { 1.0 });
    }

    /// Returns the running nodes that have files, each with the number of its boot.
    fn nodes_with_files(&self) -> Vec<(NodeId, u32)> {
        let nodes = self.live.nodes();
        let with_files = nodes.filter(|node| node.is_up() && node.storage == Some(Storage::Opfs));
        with_files.map(|node| (node.id, node.boot)).collect()
    }

    fn look_for_files(&mut self) {
        self.storage.skipped_turns = 0;
        if let Some(directory) = self.log_directory()
            && !std::mem::replace(&mut self.storage.awaits_files, true)
        {
            let nodes = self.nodes_with_files();
            self.storage.explained_next = self.storage.failed.len();
            self.later_effect(LaterEffect::LookForFiles { directory, nodes });
        }
    }

    /// Handles a node that has failed by itself. A browser gives a Worker the same errors for a deleted file as for a
    /// full disk, so the page first looks whether the node's files still exist.
    pub(super) fn explain_failure(&mut self, id: NodeId, why: String) {
        let node = (id, self.fleet.boot_number(id));
        if self.log_directory().is_none() || !self.nodes_with_files().contains(&node) {
            return self.node_died(id, why, Remedy::Restart);
        }
        self.storage.failed.push((node, why));
        self.look_for_files();
    }

    fn report_failures(&mut self, gone: &[(NodeId, u32)]) {
        const DELETED: &str =
            "its storage was deleted, as happens when the site's data is cleared, so it has lost its vote and its log";
        let explained: Vec<_> = self.storage.failed.drain(..self.storage.explained_next).collect();
        self.storage.explained_next = 0;
        for ((id, boot), why) in explained {
            if self.fleet.boot_number(id) == boot {
                let why = if gone.contains(&(id, boot)) { DELETED.to_owned() } else { why };
                self.node_died(id, why, Remedy::Restart);
            }
        }
        if !self.storage.failed.is_empty() {
            self.look_for_files();
        }
    }

    /// Takes the nodes that have no files in a directory.
    pub(super) fn note_missing_files(&mut self, directory: &str, mut gone: Vec<(NodeId, u32)>) {
        self.storage.awaits_files = false;
        self.report_failures(&gone);
        // A node that was wiped or rolled back meanwhile has its files in another place.
        if self.log_directory().as_deref() != Some(directory) {
            return;
        }
        let running = self.nodes_with_files();
        gone.retain(|node| running.contains(node));
        if !gone.is_empty() {
            self.measure_room();
        } else if !self.storage.is_full {
            self.storage.room = None;
        }
        if self.storage.gone != gone {
            self.storage.gone = gone;
            self.redraw();
        }
    }

    fn measure_room(&mut self) {
        if !std::mem::replace(&mut self.storage.awaits_room, true) {
            self.later_effect(LaterEffect::MeasureRoom);
        }
    }

    pub(super) fn note_room(&mut self, room: Room) {
        (self.storage.room, self.storage.awaits_room) = (Some(room), false);
        self.redraw();
    }

    fn find_unused_clusters(&mut self) {
        if std::mem::replace(&mut self.storage.awaits_unused, true) {
            return;
        }
        let own = self.cluster_name();
        self.ask_and_then(Question::UnusedClusters { own }, |model, answer| {
            model.storage.awaits_unused = false;
            model.storage.unused = match answer {
                Answer::Clusters(unused) => unused,
                _ => Vec::new(),
            };
            model.redraw();
        });
    }

    fn explain_lack_of_room(&self, room: Room) -> Option<String> {
        // Writing to a deleted file can fail like writing to a full disk.
        let has_files = |node: &&Node| !self.storage.gone.contains(&(node.id, node.boot));
        let with_files = || self.live.nodes().filter(has_files);
        let why = with_files().find_map(|node| node.lacks_room.as_ref())?;
        let who = names(with_files().filter(|node| node.lacks_room.is_some()).map(|node| node.id));
        let share = match (room.quota_bytes, room.used_bytes) {
            (Some(quota), Some(usage)) if quota - usage < LEFT_BYTES_MAX => {
                format!(" The browser lets this site store {}, and {} are in use.", megabytes(quota), megabytes(usage))
            }
            (_, Some(usage)) => {
                format!(" {} are in use; the browser does not say how much this site may store.", megabytes(usage))
            }
            (_, None) => String::new(),
        };
        let help = match self.unused_clusters() {
            None => "There is no other cluster to delete. Delete other data of this site in the browser's settings, or free space on the computer's disk: the browser gives each site a part of it.".to_owned(),
            Some((_, unused)) => format!(
                "Clusters that are not open in any tab use some of the space: {}.",
                unused.join(", ")
            ),
        };
        Some(format!(
            "No disk space: {who} cannot write to the log ({why}).{share} No acknowledged write is lost. New operations wait, and continue when there is space. {help}"
        ))
    }

    fn explain_cleared_files(&self) -> Option<String> {
        self.storage.gone.first()?;
        let who = names(self.storage.gone.iter().map(|(id, _)| *id));
        Some(format!(
            "The site's data was cleared while the cluster ran: the log files of {who} are gone. These nodes still run, but a crash or a reload would now erase their votes and logs. Restart them one after the other, and let each one catch up first. A restarted node gets new files, and the log from the other nodes."
        ))
    }
}

fn names(nodes: impl Iterator<Item = NodeId>) -> String {
    let mut names: Vec<String> = nodes.map(|id| id.to_string()).collect();
    match (names.pop(), names.is_empty()) {
        (Some(last), false) => format!("{} and {last}", names.join(", ")),
        (last, _) => last.unwrap_or_default(),
    }
}

fn megabytes(bytes: f64) -> String {
    if bytes < 5e4 {
        return "less than 0.1 MB".to_owned();
    }
    let tenths = (bytes / if bytes < 1e9 { 1e5 } else { 1e8 } + 0.5) as u64;
    let number = format!("{}.{}", tenths / 10, tenths % 10);
    if bytes < 1e9 { format!("{number} MB") } else { format!("{number} GB") }
}
