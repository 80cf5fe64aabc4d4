//! Changes the members and the leader: sends the requests, starts new nodes, and ends the Workers of removed ones.

use node::admin::Admin;
use node::protocol::{self, AdminRequest, RequestId, ToNode, WORKERS_MAX};
use page_protocol::ToRecorder;
use raft_core::{Change, EmptyDisk, NodeId, Standing};
use story::cluster::Node;
use story::journal::{Author, ToldAct};
use story::members::{free_number, goals, is_fulfilled, is_safely_out, progress, withdrawal};
use trace::UserAction;

use super::Model;
use super::alarms::Alarm;
use super::effect::{Effect, LaterEffect, Reply, Ticket};
use super::nodes::Fault;

/// How long a script waits for the end of a change, in wall milliseconds.
const PATIENCE_MS: f64 = 30_000.0;

/// The requests about the live cluster that have not ended.
pub(super) struct MemberChanges {
    admin: Admin,
    open: Vec<OpenRequest>,
    /// The replies of nodes that were not handled yet.
    pub(super) replies: Vec<(NodeId, RequestId, protocol::Reply)>,
    /// The requests that were unanswered at the instant to which the cluster was rolled back, until its nodes have reported.
    pub(super) to_repeat: Vec<AdminRequest>,
    /// The removed nodes whose Workers were ended.
    retired: Vec<NodeId>,
}

struct OpenRequest {
    request: AdminRequest,
    /// Whether a leader has accepted it. The reports that show its effect can arrive later.
    is_accepted: bool,
    /// The script that waits for it.
    script: Option<Ticket>,
    began_wall_ms: f64,
}

impl MemberChanges {
    pub(super) fn new(seed: u64) -> MemberChanges {
        MemberChanges {
            admin: Admin::new(seed),
            open: Vec::new(),
            replies: Vec::new(),
            to_repeat: Vec::new(),
            retired: Vec::new(),
        }
    }

    fn names(&self, id: NodeId) -> bool {
        self.open.iter().any(|open| open.names(id))
    }
}

impl OpenRequest {
    fn names(&self, id: NodeId) -> bool {
        goals(&self.request).iter().any(|(named, _)| *named == id)
    }

    /// Returns the node that the request is about.
    fn node(&self) -> Option<NodeId> {
        match self.request {
            AdminRequest::TransferLeadership(to) => to,
            AdminRequest::ChangeMembers(_) => goals(&self.request).first().map(|(id, _)| *id),
        }
    }
}

impl Model {
    /// Sends the requests that are due, and keeps a Worker for each member. Running nodes report at each timer, so retries need no
    /// alarm of their own.
    pub(super) fn follow_members(&mut self) {
        self.repeat_requests();
        self.serve_admin();
        if !self.browser.has_processes {
            self.start_unknown_members();
            self.retire_removed();
            self.recover_if_nothing_to_decide();
        }
    }

    /// Forgets all requests, because the cluster is rolled back.
    pub(super) fn give_up_member_changes(&mut self) {
        self.changes.admin.cancel();
        self.record_requests(None);
        self.changes.to_repeat.clear();
        self.changes.retired.clear();
        self.give_up_requests("The cluster was rolled back.", &|_| true);
    }

    fn give_up_requests(&mut self, why: &str, which: &dyn Fn(&OpenRequest) -> bool) {
        while let Some(position) = self.changes.open.iter().position(which) {
            if let Some(ticket) = self.changes.open.remove(position).script {
                self.refuse(ticket, why.to_owned());
            }
        }
    }

    /// Returns the number of the next node that joins at the shown instant.
    ///
    /// # Errors
    /// The page cannot start another node.
    pub fn next_node(&self) -> Result<NodeId, String> {
        if !self.shows_past() && self.browser.has_processes {
            return Err("The page cannot add a server process. Start one with “ftq node --join HOST”, where HOST is the address of a member.".to_owned());
        }
        free_number(self.shown(), &|id| !self.shows_past() && self.changes.names(id))
    }

    /// Makes a node a voter or a learner at the shown instant, or removes it.
    pub(super) fn set_standing(&mut self, id: NodeId, goal: Standing) {
        if self.shows_past() && goal != Standing::Outside && self.shown().node(id).is_some_and(is_retired) {
            self.act(UserAction::Start(id));
        }
        self.act(UserAction::Admin(AdminRequest::ChangeMembers(Change::of(id, goal))));
    }

    /// Sends a request to the live cluster, and starts the nodes that it adds. A refusal goes to the script that waits, or else becomes
    /// a notice.
    pub(super) fn administer(&mut self, request: AdminRequest, script: Option<Ticket>) -> Result<(), String> {
        self.check_no_rollback()?;
        for &(id, _) in goals(&request).iter().filter(|(_, goal)| *goal != Standing::Outside) {
            let count = usize::from(id.0);
            if count == self.members().len() + 1 && count <= WORKERS_MAX && !self.browser.has_processes {
                self.add_node(id, EmptyDisk::New);
            }
            if self.live.node(id).is_some_and(is_retired) {
                self.start_node(id, Author::Page)?;
            }
            self.changes.retired.retain(|retired| *retired != id);
        }
        self.changes.admin.submit(request.clone());
        self.record_requests(Some(request.clone()));
        self.changes.open.push(OpenRequest { request, is_accepted: false, script, began_wall_ms: self.wall_ms });
        if script.is_some() {
            self.set_alarm(Alarm::MemberChanges, PATIENCE_MS);
        }
        self.serve_admin();
        self.effect(Effect::Announce(self.change_progress().unwrap_or_default()));
        self.touch();
        Ok(())
    }

    /// Answers the scripts that have waited for half a minute. Their changes go on.
    pub(super) fn answer_overdue_changes(&mut self) {
        let why = format!(
            "The change has not ended within {} s, and goes on. {}",
            PATIENCE_MS / 1_000.0,
            self.change_progress().unwrap_or_default()
        );
        for position in 0..self.changes.open.len() {
            let open = &mut self.changes.open[position];
            let left_ms = open.began_wall_ms + PATIENCE_MS - self.wall_ms;
            match open.script {
                Some(_) if left_ms > 0.0 => self.set_alarm(Alarm::MemberChanges, left_ms),
                Some(ticket) => {
                    open.script = None;
                    self.refuse(ticket, why.clone());
                }
                None => {}
            }
        }
    }

    /// Returns the oldest request that no leader has answered, while the present is shown.
    fn unanswered(&self) -> Option<&AdminRequest> {
        if self.shows_past() {
            return None;
        }
        self.changes.admin.waiting().next()
    }

    /// Says how far a change has come at the shown instant, if there is one.
    pub fn change_progress(&self) -> Option<String> {
        progress(self.shown(), self.unanswered())
    }

    /// Reports whether there is a change to cancel.
    pub fn can_cancel_change(&self) -> bool {
        self.unanswered().is_some() || withdrawal(self.shown()).is_some()
    }

    /// Gives up the requests without an answer, and withdraws the plan in progress.
    pub(super) fn cancel_change(&mut self) {
        let withdrawal = withdrawal(self.shown());
        if !self.shows_past() {
            // A withdrawal is a change of its own, and its episode ends the requests about its nodes.
            let withdrawn = withdrawal.as_ref().map_or(&[][..], |change| &change.goals);
            let is_withdrawn = |request: &AdminRequest| {
                let mut named = goals(request).iter();
                named.any(|(id, _)| withdrawn.iter().any(|(other, _)| other == id))
            };
            if !self.changes.admin.waiting().all(is_withdrawn) {
                self.note_act(Author::Person, ToldAct::CancelChange);
            }
            self.changes.admin.cancel();
            self.record_requests(None);
            self.give_up_requests("The change was cancelled.", &|open| !open.is_accepted);
        }
        if let Some(change) = withdrawal {
            self.act(UserAction::Admin(AdminRequest::ChangeMembers(change)));
        }
    }

    /// Tells the recorder which requests are unanswered, so that branches and rollbacks can continue them.
    fn record_requests(&mut self, added: Option<AdminRequest>) {
        let (at, waiting) = (self.now, self.changes.admin.waiting().count() as u32);
        self.send_to_recorder(ToRecorder::Requests { at, added, waiting });
    }

    /// Makes the requests again that a rollback has interrupted, as soon as a report shows which nodes are members.
    fn repeat_requests(&mut self) {
        if !self.changes.to_repeat.is_empty() && self.live.nodes().any(|node| node.status.is_some()) {
            for request in std::mem::take(&mut self.changes.to_repeat) {
                let sent = self.administer(request, None);
                self.report(sent);
            }
        }
    }

    /// Handles replies, sends the request that is due, and ends the requests that have taken effect.
    fn serve_admin(&mut self) {
        for (from, request, reply) in std::mem::take(&mut self.changes.replies) {
            self.handle_admin_reply(from, request, reply);
        }
        if self.changes.open.is_empty() {
            return;
        }
        let is_done = |open: &mut OpenRequest| open.is_accepted && is_fulfilled(&self.live, &open.request);
        for done in self.changes.open.extract_if(.., is_done).collect::<Vec<_>>() {
            self.effect(Effect::Announce(format!("Done: {}", done.request)));
            if let Some(ticket) = done.script {
                self.later_effect(LaterEffect::Reply(ticket, Reply::Done(done.node())));
            }
        }
        let leader = self.live.leader().map(|leader| leader.id);
        if let Some((to, request, body)) = self.changes.admin.poll(self.now, leader.as_slice()) {
            self.send_to_node(to, ToNode::Request { request, body });
        }
    }

    fn handle_admin_reply(&mut self, from: NodeId, request: RequestId, reply: protocol::Reply) {
        let Some((request, result)) = self.changes.admin.receive(self.now, from, request, reply) else {
            return;
        };
        self.record_requests(None);
        if result.is_ok() {
            self.give_up_requests("A later change has replaced this one.", &|earlier| {
                earlier.is_accepted
                    && earlier.request != request
                    && goals(&request).iter().any(|(id, _)| earlier.names(*id))
            });
        }
        // Requests are answered in their order.
        let Some(position) = self.changes.open.iter().position(|open| !open.is_accepted) else {
            return;
        };
        match result.map_err(|refusal| format!("Not done ({request}): {refusal}.")) {
            Ok(()) => self.changes.open[position].is_accepted = true,
            Err(why) => match self.changes.open.remove(position).script {
                Some(ticket) => self.refuse(ticket, why),
                None => self.notify(why),
            },
        }
        self.touch();
    }

    /// Adds the node with the next number, without starting it. Isolated and deaf nodes stay so.
    fn add_node(&mut self, id: NodeId, empty_disk: EmptyDisk) {
        let mut cut = Vec::new();
        for peer in self.members() {
            if self.live.is_isolated(peer) {
                cut.extend([(id, peer), (peer, id)]);
            } else if self.live.is_deaf(peer) {
                cut.push((id, peer));
            }
        }
        self.set_node_count(id.0.into());
        self.live.set(id, |node| node.empty_disk = empty_disk);
        for (from, to) in cut {
            self.note_act(Author::Page, ToldAct::Link { from, to, cut: true });
            self.set_cut(from, to, true);
        }
    }

    /// Starts members that only the logs know, such as an added node that was wiped before a reload.
    fn start_unknown_members(&mut self) {
        let last = self.live.configuration().members.last().map_or(0, |member| member.id.0);
        let known = self.live.nodes().count() as u8;
        for id in (known + 1..=last.min(WORKERS_MAX as u8)).map(NodeId) {
            self.add_node(id, EmptyDisk::Wiped);
            if self.settings.start_all {
                self.start_node_unasked(id);
            }
        }
    }

    /// Ends the Workers of nodes that are safely out. Their disks stay.
    fn retire_removed(&mut self) {
        for id in self.members() {
            let Some(node) = self.live.node(id) else { continue };
            let was_retired = self.changes.retired.contains(&id);
            if was_retired && (node.runs() || node.is_member()) {
                self.changes.retired.retain(|retired| *retired != id);
                // A request that was cancelled can still take effect.
                if !node.runs() {
                    self.start_node_unasked(id);
                }
            } else if !was_retired && !self.changes.names(id) && is_safely_out(&self.live, node) {
                self.changes.retired.push(id);
                if self.end_worker(id) {
                    self.note_act(Author::Page, ToldAct::Crash(id));
                    self.mark_stopped(id, None);
                }
                self.mark_fault(Fault::Crash(id), None);
            }
        }
    }
}

/// Reports whether a node is no member and does not run.
fn is_retired(node: &Node) -> bool {
    node.is_removed() && !node.runs()
}
