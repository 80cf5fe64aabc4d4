//! Changes the members and the leader: sends the requests, starts new nodes, and ends the Workers of removed ones.
//!
//! The first election needs none of this, so the page calls [`App::follow_members`] only when the views have loaded.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use js_sys::Promise;
use leptos::prelude::*;
use node::admin::Admin;
use node::protocol::{AdminRequest, Reply, RequestId, ToNode, WORKERS_MAX};
use page_protocol::ToRecorder;
use raft_core::{Change, EmptyDisk, NodeId, Standing};
use story::cluster::Node;
use story::journal::{Act, Author};
use story::members::{free_number, goals, is_fulfilled, is_safely_out, progress, withdrawal};
use trace::UserAction;

use super::acts::crash_key;
use super::{App, app};
use crate::control::browser::deferred::Deferred;
use crate::control::browser::{self, announcer};

/// How long a script waits for the end of a change, in wall milliseconds.
const PATIENCE_MS: i32 = 30_000;

/// The promise of a script, until it is settled.
type Waiter = Rc<Cell<Option<Deferred>>>;

/// The requests about the live cluster that have not ended.
pub(super) struct Changes {
    admin: RefCell<Admin>,
    open: RefCell<Vec<OpenRequest>>,
    /// The replies of nodes that were not handled yet.
    pub(super) replies: RefCell<Vec<(NodeId, RequestId, Reply)>>,
    /// The requests that were unanswered at the instant to which the cluster was rolled back, until its nodes have reported.
    pub(super) to_repeat: RefCell<Vec<AdminRequest>>,
    /// The removed nodes whose Workers were ended.
    retired: RefCell<Vec<NodeId>>,
    /// Called after each message from a node. Running nodes report at each timer, so retries need no timer of their own.
    pub(super) after_message: Cell<fn(&App)>,
}

struct OpenRequest {
    request: AdminRequest,
    /// Whether a leader has accepted it. The reports that show its effect can arrive later.
    is_accepted: bool,
    waiter: Waiter,
}

impl Default for Changes {
    fn default() -> Changes {
        Changes {
            admin: RefCell::new(Admin::new(browser::seed())),
            open: RefCell::default(),
            replies: RefCell::default(),
            to_repeat: RefCell::default(),
            retired: RefCell::default(),
            after_message: Cell::new(|_| {}),
        }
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

impl Changes {
    fn names(&self, id: NodeId) -> bool {
        self.open.borrow().iter().any(|open| open.names(id))
    }

    fn give_up(&self, why: &str, which: &dyn Fn(&OpenRequest) -> bool) {
        for open in self.open.borrow_mut().extract_if(.., |open| which(open)) {
            if let Some(script) = open.waiter.take() {
                script.reject(why);
            }
        }
    }
}

impl App {
    /// Starts to send requests, and to keep a Worker for each member of the live cluster.
    pub(crate) fn follow_members(&self) {
        self.changes.after_message.set(|app| {
            app.repeat_requests();
            app.serve_admin();
            if browser::processes().is_none() {
                app.start_unknown_members();
                app.retire_removed();
                app.recover_if_nothing_to_decide();
            }
        });
        self.on_rollback(|| {
            let changes = &app().changes;
            changes.admin.borrow_mut().cancel();
            app().record_requests(None);
            changes.to_repeat.take();
            changes.retired.take();
            changes.give_up("The cluster was rolled back.", &|_| true);
        });
    }

    /// Returns the number of the next node that joins at the shown instant.
    ///
    /// # Errors
    /// The page cannot start another node.
    pub(crate) fn next_node(&self) -> Result<NodeId, String> {
        if !self.shows_past() && browser::processes().is_some() {
            return Err("The page cannot add a server process. Start one with “ftq node --join HOST”, where HOST is the address of a member.".to_owned());
        }
        free_number(&self.shown(), &|id| !self.shows_past() && self.changes.names(id))
    }

    /// Makes a node a voter or a learner at the shown instant, or removes it.
    pub(crate) fn set_standing(self: &Rc<Self>, id: NodeId, goal: Standing) {
        let is_stopped = self
            .shown()
            .node(id)
            .is_some_and(|node| node.is_removed() && !node.runs());
        if self.shows_past() && is_stopped && goal != Standing::Outside {
            self.act(UserAction::Start(id));
        }
        self.act(UserAction::Admin(AdminRequest::ChangeMembers(Change::of(id, goal))));
    }

    /// Sends a request to the live cluster, and starts the nodes that it adds. A refusal goes to the script that waits,
    /// or else becomes a notice.
    pub(super) fn administer(&self, request: AdminRequest, waiter: Waiter) -> Result<(), String> {
        self.check_no_rollback()?;
        for &(id, _) in goals(&request).iter().filter(|(_, goal)| *goal != Standing::Outside) {
            let count = usize::from(id.0);
            if count == self.members().len() + 1 && count <= WORKERS_MAX && browser::processes().is_none() {
                self.add_node(id, EmptyDisk::New);
            }
            if self
                .live
                .borrow()
                .node(id)
                .is_some_and(|node| node.is_removed() && !node.runs())
            {
                self.start(id, Author::Page)?;
            }
            self.changes.retired.borrow_mut().retain(|retired| *retired != id);
        }
        self.changes.admin.borrow_mut().submit(request.clone());
        self.record_requests(Some(request.clone()));
        self.changes.open.borrow_mut().push(OpenRequest {
            request,
            is_accepted: false,
            waiter,
        });
        self.serve_admin();
        announcer::announce(&self.change_progress().unwrap_or_default());
        self.touch();
        Ok(())
    }

    /// Sends a request to the live cluster. The promise resolves with the node's number when the change has ended.
    pub(crate) fn administer_and_wait(&self, request: AdminRequest) -> Result<Promise, String> {
        self.check_no_rollback()?;
        let (promise, deferred) = Deferred::new();
        let waiter = Rc::new(Cell::new(Some(deferred)));
        self.note_act(Author::Script, Act::Admin(request.clone()));
        self.administer(request, Rc::clone(&waiter))?;
        browser::after(PATIENCE_MS, move || {
            if let Some(script) = waiter.take() {
                let state = app().change_progress().unwrap_or_default();
                script.reject(&format!(
                    "The change has not ended within {} s, and goes on. {state}",
                    PATIENCE_MS / 1_000
                ));
            }
        });
        Ok(promise)
    }

    /// Returns the oldest request that no leader has answered, while the present is shown.
    fn unanswered(&self) -> Option<AdminRequest> {
        self.changes
            .admin
            .borrow()
            .waiting()
            .next()
            .filter(|_| !self.shows_past())
            .cloned()
    }

    /// Says how far a change has come at the shown instant, if there is one.
    pub(crate) fn change_progress(&self) -> Option<String> {
        progress(&self.shown(), self.unanswered().as_ref())
    }

    /// Reports whether [`App::cancel_change`] has anything to cancel.
    pub(crate) fn can_cancel_change(&self) -> bool {
        self.unanswered().is_some() || withdrawal(&self.shown()).is_some()
    }

    /// Gives up the requests without an answer, and withdraws the plan in progress.
    pub(crate) fn cancel_change(self: &Rc<Self>) {
        if !self.shows_past() {
            self.changes.admin.borrow_mut().cancel();
            self.record_requests(None);
            self.changes
                .give_up("The change was cancelled.", &|open| !open.is_accepted);
        }
        let change = withdrawal(&self.shown());
        if let Some(change) = change {
            self.act(UserAction::Admin(AdminRequest::ChangeMembers(change)));
        }
        self.touch();
    }

    /// Tells the recorder which requests are unanswered, so that branches and rollbacks can continue them.
    fn record_requests(&self, added: Option<AdminRequest>) {
        let (at, waiting) = (self.now(), self.changes.admin.borrow().waiting().count() as u32);
        self.send_to_recorder(&ToRecorder::Requests { at, added, waiting });
    }

    /// Makes the requests again that a rollback has interrupted, as soon as a report shows which nodes are members.
    fn repeat_requests(&self) {
        if !self.changes.to_repeat.borrow().is_empty() && self.live.borrow().nodes().any(|node| node.status.is_some()) {
            for request in self.changes.to_repeat.take() {
                self.report(self.administer(request, Rc::default()));
            }
        }
    }

    /// Handles replies, sends the request that is due, and ends the requests that have taken effect.
    fn serve_admin(&self) {
        for (from, request, reply) in self.changes.replies.take() {
            self.handle_admin_reply(from, request, reply);
        }
        let mut open = self.changes.open.borrow_mut();
        if open.is_empty() {
            return;
        }
        let live = self.live.borrow();
        for done in open.extract_if(.., |open| open.is_accepted && is_fulfilled(&live, &open.request)) {
            announcer::announce(&format!("Done: {}", done.request));
            if let Some(script) = done.waiter.take() {
                script.resolve(&done.node().map(|id| id.0).into());
            }
        }
        let leader = live.leader().map(|leader| leader.id);
        let due = self.changes.admin.borrow_mut().poll(self.now(), leader.as_slice());
        if let Some((to, request, body)) = due {
            self.fleet.borrow().send(to, ToNode::Request { request, body });
        }
    }

    fn handle_admin_reply(&self, from: NodeId, request: RequestId, reply: Reply) {
        let changes = &self.changes;
        let Some((request, result)) = changes.admin.borrow_mut().receive(self.now(), from, request, reply) else {
            return;
        };
        self.record_requests(None);
        if result.is_ok() {
            changes.give_up("A later change has replaced this one.", &|earlier| {
                earlier.is_accepted
                    && earlier.request != request
                    && goals(&request).iter().any(|(id, _)| earlier.names(*id))
            });
        }
        let mut open = changes.open.borrow_mut();
        // Requests are answered in their order.
        let Some(position) = open.iter().position(|open| !open.is_accepted) else {
            return;
        };
        match result.map_err(|refusal| format!("Not done ({request}): {refusal}.")) {
            Ok(()) => open[position].is_accepted = true,
            Err(why) => match open.remove(position).waiter.take() {
                Some(script) => script.reject(&why),
                None => self.notify(why),
            },
        }
        self.touch();
    }

    /// Adds the node with the next number, without starting it. Isolated and deaf nodes stay so.
    fn add_node(&self, id: NodeId, empty_disk: EmptyDisk) {
        let mut cut = Vec::new();
        for peer in self.members() {
            let live = self.live.borrow();
            cut.extend((live.is_isolated(peer) || live.is_deaf(peer)).then_some((id, peer)));
            cut.extend(live.is_isolated(peer).then_some((peer, id)));
        }
        self.set_node_count(id.0.into());
        self.live.borrow_mut().set(id, |node| node.empty_disk = empty_disk);
        for (from, to) in cut {
            self.note_act(Author::Page, Act::Link { from, to, cut: true });
            self.set_cut(from, to, true);
        }
    }

    /// Starts members that only the logs know, such as an added node that was wiped before a reload.
    fn start_unknown_members(&self) {
        let last = self
            .live
            .borrow()
            .configuration()
            .members
            .last()
            .map_or(0, |member| member.id.0);
        let known = self.live.borrow().nodes().count() as u8;
        for id in (known + 1..=last.min(WORKERS_MAX as u8)).map(NodeId) {
            self.add_node(id, EmptyDisk::Wiped);
            if self.signals.settings.with_untracked(|settings| settings.start_all) {
                self.report(self.start(id, Author::Page));
            }
        }
    }

    /// Ends the Workers of nodes that are safely out. Their disks stay.
    fn retire_removed(&self) {
        for id in self.members() {
            let is = |test: &dyn Fn(&Node) -> bool| self.live.borrow().node(id).is_some_and(test);
            let was_retired = self.changes.retired.borrow().contains(&id);
            if was_retired && (is(&Node::runs) || is(&Node::is_member)) {
                self.changes.retired.borrow_mut().retain(|retired| *retired != id);
                // A request that was cancelled can still take effect.
                if !is(&Node::runs) {
                    self.report(self.start(id, Author::Page));
                }
            } else if !was_retired && !self.changes.names(id) && is(&|node| is_safely_out(&self.live.borrow(), node)) {
                self.changes.retired.borrow_mut().push(id);
                if self.fleet.borrow_mut().terminate(id) {
                    self.note_act(Author::Page, Act::Crash(id));
                    self.mark_stopped(id, self.now(), None);
                }
                self.end_fault(self.now(), crash_key(id));
            }
        }
    }
}
