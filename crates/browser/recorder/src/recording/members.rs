//! The founders and options of a run, and the results of requests that change its members or its leader.

use node::Node;
use node::protocol::{AdminRequest, WORKERS_MAX};
use raft_core::{Instant, NodeId, Options, Refusal, Standing};
use trace::UserAction;
use trace::tape::ClusterAt;

use super::Recording;
use crate::run::Run;

/// The number of calls of [`Recorder::judge`](crate::Recorder::judge) for which the live run waits for the first inputs of a new node.
const WAITS_MAX: u32 = 5;

/// A request in a branch: when a person made it, and when and how it ended.
type AdminCall = (Instant, AdminRequest, Option<(Instant, Result<(), Refusal>)>);

impl Recording {
    /// Sets how many nodes founded the page's cluster. Without this call, all nodes of [`Recorder::new`](crate::Recorder::new) did.
    pub fn set_founders(&mut self, count: u8) {
        self.founders = (1..=count).map(NodeId).collect();
    }

    /// Reads a setting that all nodes share: from a running node, or else from one as it would start.
    pub(super) fn setting_at<T>(&self, run: &Run, moment: &ClusterAt, read: impl Fn(&Node) -> T) -> Option<T> {
        let nodes = || moment.nodes.iter();
        let running = nodes().find_map(|(_, node)| node.as_ref().map(&read));
        running.or_else(|| nodes().find_map(|(id, _)| Some(read(&self.disk_at(run, *id, moment.at)?.starts_as))))
    }

    /// Returns the features and priorities at an instant of a run.
    pub(super) fn options_at(&self, run: &Run, moment: &ClusterAt) -> Options {
        let shared = |node: &Node| Options {
            priorities: node.options().priorities.clone(),
            ..Options::of(node.options().features)
        };
        self.setting_at(run, moment, shared).unwrap_or_default()
    }

    /// Returns the number of founders of a run.
    pub(super) fn founders_at(&self, run: &Run, moment: &ClusterAt) -> u8 {
        let assumed = if run.is_own { self.founders.len() } else { moment.nodes.len() };
        self.setting_at(run, moment, |node| node.members().len()).unwrap_or(assumed) as u8
    }

    /// Returns the requests that the page has to make again if the live cluster continues from an instant of a run.
    pub(super) fn requests_to_repeat(&self, run: &Run, at: Instant) -> Vec<AdminRequest> {
        let run = self.run_at(run, at);
        let mut requests = run.open_requests(at);
        let nodes = run.checked_run.tape.cluster_at(at).nodes;
        let hands_over =
            nodes.iter().filter_map(|(_, node)| node.as_ref()).any(|node| node.view().transfer_to.is_some());
        // This transfer continues by itself. A second request would make the next leader hand over, too.
        if hands_over && requests.first() == Some(&AdminRequest::TransferLeadership(None)) {
            requests.remove(0);
        }
        requests
    }

    /// Lets the live run continue without a node whose inputs do not arrive, such as a process that joined from outside.
    pub(super) fn skip_unrecorded_node(&mut self) {
        let waits = self.live().checked_run.tape.awaited_node().is_some();
        self.waits_for_node = if waits { self.waits_for_node + 1 } else { 0 };
        if self.waits_for_node >= WAITS_MAX {
            self.live_mut().checked_run.tape.skip_awaited_node();
        }
    }

    /// Reports whether an action needs a node that a branch cannot create, and then says so.
    pub(super) fn refuses_new_node(&mut self, act: &UserAction) -> bool {
        let UserAction::Admin(AdminRequest::ChangeMembers(change)) = act else {
            return false;
        };
        let highest = self.run_shown().checked_run.tape.members().count().max(WORKERS_MAX);
        let is_refused =
            change.goals.iter().any(|(id, goal)| *goal != Standing::Outside && usize::from(id.0) > highest);
        if is_refused {
            self.notify(format!(
                "A branch grows to at most {WORKERS_MAX} nodes. Remove a member, then add that node again."
            ));
        }
        is_refused
    }

    /// Shows a notice if the leader has refused this action, the latest of the shown branch.
    pub(super) fn report_refusal(&mut self, act: &UserAction) {
        if let UserAction::Admin(request) = act
            && let Some((_, last, Some((_, Err(refusal))))) = self.run_shown().admin_calls().pop()
            && last == *request
        {
            self.notify(format!("The request “{request}” failed: {refusal}."));
        }
    }
}

impl Run {
    fn admin_calls(&self) -> Vec<AdminCall> {
        let Some(branch) = &self.branch else { return Vec::new() };
        let mut results = branch.world.admin_results().iter().map(|(.., result)| *result);
        let calls = self.made_requests().into_iter();
        calls.map(|made| (made.at, made.request, made.ended.zip(results.next()))).collect()
    }

    /// Describes the last operations and requests up to an instant, oldest first, each with the instant of its answer.
    pub(super) fn last_calls(&self, at: Instant, count: usize) -> Vec<(String, Option<Instant>)> {
        let operations = self.event_index.last_operations(at, count).into_iter();
        let mut calls: Vec<_> = operations.map(|call| (call.invoked, call.text(), call.returned)).collect();
        for (made, request, end) in self.admin_calls().into_iter().filter(|(made, ..)| *made <= at) {
            let end = end.filter(|(ended, _)| !self.hides(*ended));
            let text = match end {
                None => format!("{request} → no answer yet"),
                Some((_, Ok(()))) => format!("{request} → accepted"),
                Some((_, Err(refusal))) => format!("{request} → {refusal}"),
            };
            calls.push((made, text, end.map(|(ended, _)| ended)));
        }
        calls.sort_by_key(|(made, ..)| *made);
        let last = calls.drain(calls.len().saturating_sub(count)..);
        last.map(|(_, text, ended)| (text, ended)).collect()
    }
}
