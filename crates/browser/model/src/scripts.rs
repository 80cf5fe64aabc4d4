//! The calls of `window.ftqueue` that change the live cluster, or wait for it.

use std::collections::VecDeque;

use node::protocol::{AdminRequest, RequestId, ToNode};
use raft_core::NodeId;
use story::cluster::Node;
use story::journal::{Author, ToldAct};

use super::Model;
use super::alarms::Alarm;
use super::calls::Caller;
use super::clients::AfterLine;
use super::effect::{LaterEffect, Reply, Ticket};
use crate::state::queue::results::ResultOutcome;

/// How long a script waits while no operation at all gets a result, in wall milliseconds.
const ANSWER_MS_MAX: f64 = 30_000.0;

/// What a script wants.
#[derive(Clone, Debug, PartialEq)]
pub enum ScriptCall {
    /// Runs a line. The reply is its outcome.
    Submit(String),
    /// Crashes a node.
    Crash(NodeId),
    /// Starts a node, after a crash if it runs. The reply comes when it has read its disk.
    Restart(NodeId),
    /// Changes the members or the leader. The reply comes when the change has ended.
    Administer(AdminRequest),
    /// Compares the state of a node with the state that the recorder rebuilds for the same step.
    Reconstruct(NodeId),
}

/// The scripts that wait.
#[derive(Default)]
pub(super) struct Scripts {
    /// In the order of their tickets.
    submits: VecDeque<Submit>,
    restarts: Vec<(NodeId, Ticket)>,
}

struct Submit {
    ticket: Ticket,
    wall_ms: f64,
    /// Why the script gets no answer, if its operation runs in a branch.
    in_branch: Option<String>,
}

impl Model {
    pub(super) fn handle_script_call(&mut self, ticket: Ticket, call: ScriptCall) {
        self.run_freely();
        let begun = match call {
            ScriptCall::Submit(line) => return self.submit_for_script(ticket, &line),
            ScriptCall::Crash(id) => self.crash_for_script(ticket, id),
            ScriptCall::Restart(id) => self.restart_for_script(ticket, id),
            ScriptCall::Administer(request) => self.administer_for_script(ticket, request),
            ScriptCall::Reconstruct(id) => self.reconstruct(ticket, id),
        };
        if let Err(why) = begun {
            self.refuse(ticket, why);
        }
    }

    fn crash_for_script(&mut self, ticket: Ticket, id: NodeId) -> Result<(), String> {
        self.crash_node(id, Author::Script)?;
        self.later_effect(LaterEffect::Reply(ticket, Reply::Done(Some(id))));
        Ok(())
    }

    fn restart_for_script(&mut self, ticket: Ticket, id: NodeId) -> Result<(), String> {
        // A running node is crashed first, as with two clicks.
        let _ = self.crash_node(id, Author::Script);
        self.start_node(id, Author::Script)?;
        self.scripts.restarts.push((id, ticket));
        Ok(())
    }

    /// Answers the scripts that wait for the start of a node.
    pub(super) fn answer_restarts(&mut self, id: NodeId, outcome: Result<(), String>) {
        while let Some(position) = self.scripts.restarts.iter().position(|(node, _)| *node == id) {
            let (_, ticket) = self.scripts.restarts.remove(position);
            match &outcome {
                Ok(()) => self.later_effect(LaterEffect::Reply(ticket, Reply::Done(Some(id)))),
                Err(why) => self.refuse(ticket, why.clone()),
            }
        }
    }

    fn administer_for_script(&mut self, ticket: Ticket, request: AdminRequest) -> Result<(), String> {
        self.check_no_rollback()?;
        self.note_act(Author::Script, ToldAct::Admin(request.clone()));
        self.administer(request, Some(ticket))
    }

    fn reconstruct(&mut self, ticket: Ticket, id: NodeId) -> Result<(), String> {
        if !self.live.node(id).is_some_and(Node::is_up) {
            return Err(format!("{id} does not run, so it cannot report its state"));
        }
        if self.prepare_question(ticket, Some(id)) {
            let request = RequestId(ticket.0.into());
            self.send_to_node(id, ToNode::Describe { request });
        }
        Ok(())
    }

    fn submit_for_script(&mut self, ticket: Ticket, line: &str) {
        self.leave_replay();
        let in_branch = self.shown().moment.as_ref().map(|moment| {
            format!(
                "not done in the present: {} is shown at {}, so the operation was sent in a branch. Call ftqueue.look() to show the present",
                moment.name, moment.at
            )
        });
        self.scripts.submits.push_back(Submit { ticket, wall_ms: self.wall_ms, in_branch });
        self.set_alarm(Alarm::Submits, ANSWER_MS_MAX);
        self.enter(line, Caller::Script, AfterLine::Answer(ticket));
    }

    /// Gives a script the outcome of its operation, unless it has stopped waiting.
    pub(super) fn answer_submit(&mut self, ticket: Ticket, mut outcome: ResultOutcome) {
        let submits = &mut self.scripts.submits;
        let position = submits.binary_search_by_key(&ticket, |submit| submit.ticket);
        let Some(submit) = position.ok().and_then(|position| submits.remove(position)) else {
            return;
        };
        if let (true, Some(why)) = (outcome.ok, submit.in_branch) {
            outcome.ok = false;
            outcome.text = why;
        }
        self.later_effect(LaterEffect::Reply(ticket, Reply::Outcome(outcome)));
    }

    /// Answers each script that has waited for half a minute while no operation at all got a result.
    ///
    /// The operation itself stays in progress, and its line stays among the results.
    pub(super) fn answer_overdue_submits(&mut self) {
        while let Some(&Submit { ticket, wall_ms, .. }) = self.scripts.submits.front() {
            let quiet_ms = self.wall_ms - wall_ms.max(self.clients.returned_wall_ms());
            if quiet_ms < ANSWER_MS_MAX {
                return self.set_alarm(Alarm::Submits, ANSWER_MS_MAX - quiet_ms);
            }
            let why = if self.is_time_stopped() {
                "time is stopped"
            } else if self.live.nodes().all(|node| !node.is_up()) {
                "no node runs"
            } else {
                "the cluster does not answer"
            };
            let text = format!(
                "no answer within {} s: {why}. The operation is still in progress and may be applied",
                ANSWER_MS_MAX / 1_000.0
            );
            let outcome = ResultOutcome { wall_ms: self.wall_ms - wall_ms, ..ResultOutcome::immediate(false, text) };
            self.answer_submit(ticket, outcome);
        }
    }
}
