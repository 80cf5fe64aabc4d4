//! The life of a node of the live cluster: it starts, pauses, crashes, fails, or loses its disk.

use node::protocol::{Remedy, Storage, ToNode};
use page_protocol::ToRecorder;
use raft_core::{EmptyDisk, NodeId};
use story::journal::{Author, ToldAct};

use super::Model;
use super::effect::{Effect, LaterEffect};
use crate::state::notices::Notice;

/// A lasting fault on the timeline.
#[derive(Clone, Copy)]
pub(super) enum Fault {
    Crash(NodeId),
    Pause(NodeId),
    /// Of the link between two nodes, the lower one first.
    Cut(NodeId, NodeId),
}

impl Model {
    /// Starts a node that is down. During a wipe it waits, because the node could still open its old files.
    pub(super) fn start_node(&mut self, id: NodeId, author: Author) -> Result<(), String> {
        self.check_no_rollback()?;
        if let Some((_, start)) = self.fleet.wipes.iter_mut().rfind(|(wiped, _)| *wiped == id) {
            *start = Some(author);
            return Ok(());
        }
        let boot = self.start_worker(id)?;
        self.note_act(author, ToldAct::Start(id));
        self.live.starting(id, boot);
        self.touch();
        Ok(())
    }

    /// Starts a node that the page needs. If it cannot, a notice says why.
    pub(super) fn start_node_unasked(&mut self, id: NodeId) {
        let started = self.start_node(id, Author::Page);
        self.report(started);
    }

    /// Crashes a node: its Worker ends at once, and everything that was not flushed is lost.
    pub(super) fn crash_node(&mut self, id: NodeId, author: Author) -> Result<(), String> {
        self.check_node(id)?;
        if !self.end_worker(id) {
            return Err(format!("{id} is not running; restart it first"));
        }
        self.note_act(author, ToldAct::Crash(id));
        self.mark_crashed(id, None);
        Ok(())
    }

    /// Handles a node that failed by itself or cannot take part. Tells the person what may help.
    pub(super) fn node_died(&mut self, id: NodeId, why: String, remedy: Remedy) {
        if !self.end_worker(id) {
            return;
        }
        self.note_act(Author::Script, ToldAct::Crash(id));
        let advice = match remedy {
            Remedy::Restart if why.is_empty() => {
                "The server of this page may have stopped. Start ftq again, or check the connection. Then press the node."
            }
            Remedy::Restart => "Press it to start it again.",
            Remedy::Wipe => "It cannot take part until its disk is wiped. Its card (⋯) has this command.",
            Remedy::Reload => "Reload the page.",
        };
        let why = if why.contains("unreachable") {
            format!("its Worker crashed, perhaps because there was not enough memory ({why})")
        } else if why.is_empty() {
            "its Worker could not load its code".to_owned()
        } else {
            why
        };
        let text = self.mark_crashed(id, Some(why));
        self.show_notice(Notice {
            is_of_link: false,
            text: format!("{text}. {advice}"),
            is_of_live: true,
            offers_reload: matches!(remedy, Remedy::Reload),
        });
        // Code that is missing or does not fit may belong to another build.
        self.effect(Effect::CheckForNewBuild);
    }

    /// Marks a node as down, and returns what has happened to it in words.
    fn mark_crashed(&mut self, id: NodeId, failure: Option<String>) -> String {
        let text = match &failure {
            None => format!("{id} crashed"),
            Some(why) => format!("{id} failed: {why}"),
        };
        self.announce_event(text.clone());
        self.mark_stopped(id, failure);
        self.mark_fault(Fault::Crash(id), Some(text.clone()));
        text
    }

    /// Tells the recorder, the clients and the scripts that the Worker of a node has ended.
    pub(super) fn mark_stopped(&mut self, id: NodeId, failure: Option<String>) {
        self.stop_awaiting(id);
        let why = failure.clone().unwrap_or_else(|| format!("{id} was crashed before it had booted"));
        self.live.stopped(id, self.now, failure);
        let (node, boot, at) = (id, self.fleet.boot_number(id), self.now);
        let segments = self.fleet.segments_posted(id);
        if segments > 0 {
            self.send_to_recorder(ToRecorder::Posted { node, boot, segments });
        }
        self.send_to_recorder(ToRecorder::Ended { node, boot, at });
        self.mark_fault(Fault::Pause(id), None);
        self.answer_restarts(id, Err(why));
        self.refuse_questions_about(id);
        self.clients.node_down(self.now, id);
        self.serve_clients();
        self.touch();
    }

    pub(super) fn set_paused(&mut self, id: NodeId, paused: bool) {
        self.send_to_node(id, ToNode::SetPaused(paused));
        self.live.set(id, |node| node.paused = paused && node.runs());
        let text = format!("{id} {}", if paused { "paused" } else { "resumed" });
        self.mark_fault(Fault::Pause(id), paused.then(|| text.clone()));
        self.announce_event(text);
    }

    /// Tells the recorder that a fault has begun, in these words. Without words, it has ended.
    pub(super) fn mark_fault(&mut self, fault: Fault, text: Option<String>) {
        let key = match fault {
            Fault::Crash(id) => format!("crash {}", id.0),
            Fault::Pause(id) => format!("pause {}", id.0),
            Fault::Cut(low, high) => format!("link {} {}", low.0, high.0),
        };
        let at = self.now;
        self.send_to_recorder(ToRecorder::Fault { at, key, text });
    }

    /// Crashes a node and deletes its log. Its next boot has the option that marks a wiped disk.
    pub(super) fn wipe(&mut self, id: NodeId) {
        if self.end_worker(id) {
            self.mark_crashed(id, None);
        }
        if let Err(why) = self.check_no_rollback() {
            return self.notify(why);
        }
        self.live.set(id, |node| node.empty_disk = EmptyDisk::Wiped);
        self.fleet.wipes.push((id, None));
        match self.log_directory() {
            Some(directory) => self.later_effect(LaterEffect::Wipe { directory, id }),
            None => {
                self.effect(Effect::WipeKeptLog(self.home.epoch, id));
                self.wiped(id, Ok(()));
            }
        }
    }

    pub(super) fn wiped(&mut self, id: NodeId, outcome: Result<(), String>) {
        if outcome.is_ok() {
            self.live.forget(id);
            self.send_to_recorder(ToRecorder::Wiped { node: id, at: self.now });
            self.effect(Effect::Announce(format!("the disk of {id} is empty")));
        }
        self.report(outcome);
        let position = self.fleet.wipes.iter().position(|(wiped, _)| *wiped == id);
        if let Some((_, Some(author))) = position.map(|position| self.fleet.wipes.remove(position))
            && let Err(why) = self.start_node(id, author)
        {
            self.answer_restarts(id, Err(why.clone()));
            self.notify(why);
        }
        self.touch();
    }

    /// Handles a node that got no files from the browser. `has_log_files` says whether any node has one with data.
    ///
    /// If no node has ever had a log, the tab keeps the logs of all. Otherwise this node fails: one member that forgets its votes at a
    /// reload could break the guarantees of all.
    pub(super) fn decide_about_memory(&mut self, id: NodeId, boot: u32, why: String, has_log_files: bool) {
        if !self.fleet.is_running(id) || self.fleet.boot_number(id) != boot {
            // Another node has already caused the move to memory.
            return;
        }
        if has_log_files || self.live.nodes().any(|node| node.storage == Some(Storage::Opfs)) {
            let why = format!(
                "{why}. The logs of this cluster are in files. Without its file, the node would forget its vote and its log"
            );
            return self.node_died(id, why, Remedy::Restart);
        }
        self.home.in_memory = Some(why);
        for node in self.members() {
            if self.end_worker(node) {
                let (boot, at) = (self.fleet.boot_number(node), self.now);
                self.send_to_recorder(ToRecorder::Ended { node, boot, at });
                self.start_node_unasked(node);
            }
        }
    }

    /// Deletes all files of the cluster, and reloads the page.
    pub(super) fn start_over(&mut self) {
        let Some(root) = self.home.root(self.founders()) else {
            // The tab keeps the logs only until it loads the page again.
            let (cluster, down, states) = (String::new(), Vec::new(), None);
            return self.later_effect(LaterEffect::OpenCluster { cluster, down, states });
        };
        // The recorder and the nodes have files open.
        self.end_recorder("the cluster is being deleted");
        for id in self.members() {
            // A node that is down has no Worker to end.
            let _ = self.crash_node(id, Author::Page);
        }
        self.later_effect(LaterEffect::DeleteCluster(root));
    }
}
