//! Takes the vote from a node whose folder is outdated, and records why a node has no vote.

use std::path::PathBuf;

use node::history::restored::is_restored;
use node::put_back::Promise;
use node::run_loop::RunLoop;
use node::{NodeInput, guards};
use raft_core::{NodeId, Term};

use super::{members, prepare, put_back};
use crate::directory::Directory;
use crate::files::{ADDRESSES, Files, OUTDATED, names_of};
use crate::platform::ProcessPlatform;
use crate::waiting::{OTHER_FOUNDERS, Reason, Trace, founds_no_cluster};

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
        let (config, term) = (&directory.book.config, run_loop.node.view().term);
        let folder = config.folder_of(directory.me.id);
        let mark = Some(folder.join(OUTDATED)).filter(|file| file.exists());
        let is_late = guards::is_late_after_restore(term, prepare::served_terms(config));
        if mark.is_some() || is_late || promise.lack.is_some() {
            members::give(run_loop, NodeInput::Rejoin);
        }
        let has_never_served = Files::REAL.0.length(&folder.join(ADDRESSES)) == Some(0);
        let cause = match trace {
            _ if mark.is_some() => Reason::Copied,
            Some(trace) => Reason::Traces(trace),
            None if let Some(lack) = promise.lack.filter(|_| !is_late) => Reason::PutBack(lack, None),
            None if term.epoch() > 0 && (is_restored(term) || has_never_served) => Reason::LateAfterRestore,
            None if run_loop.node.view().is_rejoining => Reason::Empty,
            None => Reason::Replaced,
        };
        VoteWatch {
            cause,
            published: directory.reason(),
            mark,
            has_given_up_vote: false,
        }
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
        let reason = match view.is_rejoining {
            false => &Reason::NoMajority,
            true if run_loop.node.options().empty_disk.is_unknown() && self.cause == Reason::Empty => &Reason::New,
            true => &self.cause,
        };
        if matches!(reason, Reason::New | Reason::Traces(Trace::Neighbour(..))) && view.term == Term(0) {
            check_founders(directory)?;
        }
        if *reason != self.published {
            self.published = reason.clone();
            directory.set_reason(reason.clone());
        }
        Ok(())
    }
}

/// Ends a node in term 0 if a peer has data of other founders. Its storage has nothing yet, and would be in the way of a join.
fn check_founders(directory: &Directory) -> Result<(), String> {
    let (config, me) = (&directory.book.config, directory.me.id);
    let mut refusals = directory.unreachable.all().into_iter();
    let Some((other, _)) = refusals.find(|(_, why)| why.ends_with(OTHER_FOUNDERS)) else {
        return Ok(());
    };
    for name in names_of(config.storage) {
        Files::REAL.remove(&config.folder_of(me).join(name))?;
    }
    Err(founds_no_cluster(me, other))
}
