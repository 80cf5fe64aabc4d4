//! Recovers a cluster whose voters with data are no majority. The live cluster takes the steps of a rollback, and all its nodes get the best log.

use node::Node;
use node::protocol::Resume;
use node::recovery::{RecoveryPlan, Risk};
use page_protocol::{ConfirmableAction, LIVE, Resumed};
use raft_core::{EmptyDisk, Instant, LogIndex, NodeId};
use trace::UserAction;

use super::{Recording, Transition};
use crate::recording::ActionFilter;
use crate::run::Run;

/// What remains to do when the new history is in force.
#[derive(Debug)]
pub(super) struct Recovery {
    notice: String,
}

/// Each member with how it runs, and its copy if that can be read.
type Members = Vec<(Option<Node>, Resumed)>;

impl Recording {
    /// Asks a person to confirm a recovery at the shown instant, with what each copy has and what may be lost.
    pub(crate) fn ask_recover(&mut self) {
        match self.recovery_question() {
            Ok(text) => self.ask(ConfirmableAction::Recover, text),
            Err(why) => self.notify(why),
        }
    }

    fn recovery_question(&self) -> Result<String, String> {
        let members = match self.shows_present() {
            true => self.live_copies(),
            false => self.members_at(self.shown().0, self.shown().1),
        };
        let plan = self.plan_of(&members)?;
        let source = plan.source.view();
        // The best log can be that of a removed node.
        let matters = |id: NodeId| id == source.id || source.configuration.member(id).is_some();
        let copies = members.iter().filter_map(|(node, _)| node.as_ref());
        let copies = copies.filter(|node| matters(node.view().id)).map(describe_copy);
        let sentences: Vec<String> = copies.chain(describe_plan(&plan, &members)).collect();
        Ok(sentences.join(" "))
    }

    /// Starts the recovery that a person confirmed: of the live cluster if the present is shown, else in a branch. Asks again if the copies
    /// have changed since the question.
    pub(crate) fn recover_shown(&mut self, filter: &mut dyn ActionFilter) {
        let asked = self.rollback.confirmation.take().map(|question| question.text);
        if let Ok(text) = self.recovery_question()
            && asked.is_some_and(|asked| asked != text)
        {
            return self.ask(ConfirmableAction::Recover, text);
        }
        self.view.panel_is_stale = true;
        if !self.shows_present() {
            self.act(&UserAction::Recover, filter);
        } else if let Err(why) = self.recover_live(&self.live_copies()) {
            self.notify(why);
        }
    }

    /// Recovers the live cluster without a question. Does nothing until the recorder knows that exactly these nodes run: the page asks again.
    pub(crate) fn recover_by_itself(&mut self, running: &[NodeId]) {
        let members = self.live_copies();
        let known = members.iter().filter(|(_, member)| member.runs).map(|(_, member)| member.id);
        if known.eq(running.iter().copied()) {
            let _ = self.recover_live(&members);
        }
    }

    fn shows_present(&self) -> bool {
        self.view.run == LIVE && self.view.at.is_none()
    }

    /// Returns the members of the live cluster.
    fn live_copies(&self) -> Members {
        self.members_at(self.live(), Instant::NEVER)
    }

    /// Returns the plan, or a notice why the cluster must not be recovered.
    fn plan_of<'a>(&self, members: &'a Members) -> Result<RecoveryPlan<'a>, String> {
        let copies: Vec<&Node> = members.iter().filter_map(|(node, _)| node.as_ref()).collect();
        let plan = RecoveryPlan::of(&copies).filter(|plan| plan.is_needed);
        let plan = plan.ok_or("The cluster needs no recovery: the voters with data are a majority.")?;
        // The recovery would delete this disk. Its node may have joined later than any other log knows.
        let unread = members.iter().find(|(copy, _)| copy.is_none()).map(|(_, member)| member.id);
        match unread.filter(|_| self.shows_present()) {
            Some(id) => Err(format!("Start {id} first: its disk may have the best log.")),
            None => Ok(plan),
        }
    }

    fn recover_live(&mut self, members: &Members) -> Result<(), String> {
        self.check_ready(true)?;
        let plan = self.plan_of(members)?;
        let (to, at) = (self.rollback.epochs.after_rollback(), self.now.max(self.live().end()));
        let (mut logs, mut nodes) = (Vec::new(), Vec::new());
        for (_, member) in members {
            let (id, mut member) = (member.id, member.clone());
            // As after a reload, removed nodes start too. The page shows only the logs that nodes report, and then ends these Workers.
            (member.runs, member.paused, member.options.empty_disk) = (true, false, EmptyDisk::Wiped);
            member.from = Some(Resume { file: None, state: None });
            logs.push((id, Some(plan.log_file(id, to.present))));
            nodes.push(member);
        }
        let notice = match plan.source.view() {
            view if view.last_index() == LogIndex::ZERO => {
                "No log was left, so the cluster has started empty.".to_owned()
            }
            view => format!("The cluster has started a new history with the log of {}.", view.id),
        };
        self.rollback.transition = Some(Transition {
            to,
            at,
            from: Some((LIVE, "a recovery".to_owned())),
            nodes,
            requests: Vec::new(),
            recovery: Some(Recovery { notice }),
        });
        self.prepare(to, logs);
        Ok(())
    }

    /// Records the disks of the nodes that stay down in the new live run, and tells the person.
    pub(super) fn finish_recovery(&mut self, recovery: Recovery) {
        self.rollback.copied_logs.clear();
        self.notify(recovery.notice);
    }
}

impl Run {
    /// Returns why the run cannot be judged, if most voters still wait after the loss of their disks.
    ///
    /// The checkers know only the losses that they have seen. A disk can have been wiped before the run began, as on an earlier visit.
    pub(in crate::recording) fn why_data_may_be_lost(&self) -> Option<String> {
        let tape = &self.checked_run.tape;
        let running: Vec<&Node> = tape.members().filter_map(|id| tape.node(id)).collect();
        let is_wiped = |node: &Node| node.view().is_rejoining && node.options().empty_disk == EmptyDisk::Wiped;
        let best = RecoveryPlan::of(&running)?.source.view();
        let risk = Risk::of(best.configuration, |id| !tape.node(id).is_some_and(is_wiped));
        risk.may_lose.then(|| "most voters have lost their disks; answered operations may be gone".to_owned())
    }
}

fn describe_copy(node: &Node) -> String {
    let view = node.view();
    match (view.id, view.last_index().0) {
        (id, 0) => format!("{id} has no entry."),
        (id, last) if view.is_rejoining => format!("{id} has lost its disk, and has the entries up to {last} again."),
        (id, last) => format!("{id} has the entries up to {last}."),
    }
}

fn describe_plan(plan: &RecoveryPlan<'_>, members: &Members) -> Vec<String> {
    let view = plan.source.view();
    let log = match view.last_index() {
        LogIndex::ZERO => "All nodes will start again with an empty log.".to_owned(),
        _ => format!("All nodes will start again with the log of {}.", view.id),
    };
    let risk = match plan.risk.may_lose {
        true => "Answered operations that only the lost disks had will be gone.",
        false => "No answered operation is lost.",
    };
    // The log can have missed changes of the members, and the nodes that knew of them can have lost their disks.
    let inside: Vec<NodeId> = view.configuration.ids().collect();
    let all = members.iter().map(|(_, member)| member.id);
    let outside: Vec<NodeId> = all.filter(|id| !inside.contains(id)).collect();
    let mut sentences = vec![log, format!("Members afterwards: {}.", named(&inside))];
    if !outside.is_empty() {
        sentences.push(format!("Not members afterwards: {}.", named(&outside)));
    }
    sentences.push(risk.to_owned());
    sentences
}

/// Returns `Node 1`, or `Nodes 1, 2, 4`.
fn named(nodes: &[NodeId]) -> String {
    let numbers: Vec<String> = nodes.iter().map(|id| id.0.to_string()).collect();
    match nodes {
        [id] => id.to_string(),
        _ => format!("Nodes {}", numbers.join(", ")),
    }
}
