//! Takes the vote from a node whose folder is outdated, and records why a node has no vote.

use std::path::PathBuf;

use node::NodeInput;
use node::put_back::Promise;
use node::run_loop::RunLoop;
use raft_core::{EmptyDisk, NodeId};

use super::{members, put_back};
use crate::directory::Directory;
use crate::files::{Files, OUTDATED};
use crate::platform::ProcessPlatform;
use crate::waiting::{Quorum, Reason, Trace};

/// Follows whether the node votes. Call [`VoteWatch::follow`] before each turn.
pub(super) struct VoteWatch {
    /// Why the node rejoins, if it does.
    cause: Reason,
    /// The reason that the directory has.
    published: Reason,
    /// The file that marks the folder as a copy. It stays until a leader has admitted the node.
    mark: Option<PathBuf>,
    /// Whether the disk has had the note that the node rejoins.
    has_given_up_vote: bool,
}

impl VoteWatch {
    /// Starts at the boot of the node.
    pub(super) fn start(
        directory: &Directory,
        trace: Option<Trace>,
        promise: &Promise,
        run_loop: &mut RunLoop<ProcessPlatform>,
    ) -> VoteWatch {
        let folder = directory.book.config.folder_of(directory.me.id);
        let mark = Some(folder.join(OUTDATED)).filter(|file| file.exists());
        if mark.is_some() || promise.lack.is_some() {
            members::give(run_loop, NodeInput::Rejoin);
        }
        let cause = match trace {
            _ if mark.is_some() => Reason::Copied,
            Some(trace) => Reason::Traces(trace),
            None if let Some(lack) = promise.lack => Reason::PutBack(lack, None),
            None if run_loop.node.view().is_rejoining => Reason::Empty,
            None => Reason::Replaced,
        };
        VoteWatch { cause, published: directory.reason(), mark, has_given_up_vote: false }
    }

    /// Tells the node what its peers have found, and the directory why the node would wait.
    pub(super) fn follow(
        &mut self,
        directory: &Directory,
        promise: &Promise,
        run_loop: &mut RunLoop<ProcessPlatform>,
    ) -> Result<(), String> {
        if directory.take_outdated() {
            self.cause = Reason::Copied;
            members::give(run_loop, NodeInput::Rejoin);
        }
        if let Reason::PutBack(lack, obstacle) = &mut self.cause {
            *obstacle = promise.may_go_on(run_loop.node.core()).err();
            if obstacle.is_none() {
                put_back::log_going_on(*lack);
                members::give(run_loop, NodeInput::GoOnAfter(promise.forgotten_term()));
            }
            if !run_loop.node.view().is_rejoining {
                self.cause = Reason::Replaced;
            }
        }
        let view = run_loop.node.view();
        self.has_given_up_vote |= view.durable_hard_state.voted_for == Some(NodeId::NOBODY);
        if let Some(file) = self.mark.take_if(|_| self.has_given_up_vote && !view.is_rejoining) {
            Files::REAL.remove(&file)?;
        }
        let empty_disk = run_loop.node.options().empty_disk;
        let reason = match self.cause {
            _ if !view.is_rejoining => &Reason::NoMajority,
            Reason::Empty if empty_disk == EmptyDisk::UnknownUntilAllAnswer => &Reason::New(Quorum::All),
            Reason::Empty if empty_disk.is_unknown() => &Reason::New(Quorum::Majority),
            _ => &self.cause,
        };
        if *reason != self.published {
            self.published = reason.clone();
            directory.set_reason(reason.clone());
        }
        Ok(())
    }
}
