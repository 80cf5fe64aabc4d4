//! The buttons *Push*, *Pop* and *Cut*, and the lines that a person types.

use std::collections::VecDeque;

use ftqueue::{LABEL_MAX, Label, Operation, QueueId, Write};
use node::protocol::QueueSummary;
use raft_core::{Duration, Entry, Instant, Payload};
use story::diagnosis::queue_source;
use story::{Headline, headline};

use super::alarms::Alarm;
use super::calls::Caller;
use super::clients::{AfterLine, Purpose};
use super::{Model, load};
use crate::state::queue::results::Results;
use crate::state::stage::halves;
use crate::state::stage::queue_items::{self, ShortCommand};

/// The label of the queue that *Push* creates.
const FIRST_LABEL: Label = Label(7);
/// How often *Cut* checks whether the followers know of the last commit, in wall milliseconds.
const CUT_CHECK_MS: f64 = 16.0;

/// The state of the console.
#[derive(Default)]
pub(super) struct Console {
    /// The listed operations.
    pub(super) results: Results,
    /// Whether the clients are served at the end of the browser's task.
    pub(super) is_serving_due: bool,
    /// Whether anybody has pushed an item to a cluster with files in this visit.
    pub(super) has_pushed: bool,
    /// Whether time stands because of *Cut*.
    pub(super) waits_at_cut: bool,
    /// How many of its items *Push* has passed.
    passed_items: usize,
    /// The highest label that the buttons have used. Their last queue may not exist yet.
    last_label: Option<Label>,
    /// The lines that were entered together and have not started yet; `None` if none of them is in progress.
    next_lines: Option<VecDeque<String>>,
    coming_cut: Option<ComingCut>,
}

/// What *Cut* waits for.
#[derive(Clone, Copy)]
enum ComingCut {
    /// The queue and the session.
    Answer,
    /// The followers, which do not know yet of the commit that was answered at this instant.
    Followers(Instant),
}

impl Model {
    /// Returns the queue that the person looks at.
    pub fn shown_queue(&self) -> Option<&QueueSummary> {
        queue_items::shown_queue(self.shown(), self.your_queue(), load::LABEL)
    }

    fn shown_qid(&self) -> Option<QueueId> {
        self.shown_queue().map(|queue| queue.qid)
    }

    /// Returns the item that *Push* offers for a queue.
    pub fn offered_item(&self, queue: Option<&QueueSummary>) -> i64 {
        self.offer(queue).0
    }

    /// In a dare, an item that comes twice is a harm. So the items of all logs are in use there, also if the queue lacks them.
    fn offer(&self, queue: Option<&QueueSummary>) -> (i64, usize) {
        let pushes = |entry: &Entry<ftqueue::Command>, wanted: i64| matches!(entry.payload, Payload::Command(ftqueue::Command::Write { write: Write::Push { item, .. }, .. }) if item == wanted);
        let is_logged = |item| (self.shown().nodes().flat_map(|node| &node.log)).any(|entry| pushes(entry, item));
        let is_queued = |item| queue.is_some_and(|queue| queue.items.contains(&item));
        queue_items::offer(self.console.passed_items, &|item| is_queued(item) || (self.shows_dare() && is_logged(item)))
    }

    /// Reports whether a button has chosen this label.
    pub fn is_own_label(&self, label: Label) -> bool {
        label >= FIRST_LABEL && Some(label) <= self.console.last_label
    }

    /// Reports whether the page's own cluster continues from an earlier visit, and nobody has pushed an item since.
    pub fn has_only_earlier_items(&self) -> bool {
        let is_own = self.home.beside.is_none() && !self.browser.has_processes;
        is_own && self.has_earlier_logs && !self.console.has_pushed
    }

    /// Pushes the next item.
    pub(super) fn push(&mut self) {
        let (item, passed) = self.offer(self.shown_queue());
        self.console.passed_items = passed;
        self.use_shown_queue(ShortCommand::Push(item));
    }

    /// Takes the oldest item.
    pub(super) fn pop(&mut self) {
        self.use_shown_queue(ShortCommand::Use("pop"));
    }

    /// Sends a command to the queue that is being created, or else to the shown one. A push creates a queue if there is none.
    pub(super) fn use_shown_queue(&mut self, command: ShortCommand) {
        self.leave_replay();
        let shown = self.shown_qid();
        let open = self.shown_journal().open_calls(self.shown_at());
        let mut coming = queue_items::coming_queue(self.shown(), self.your_queue(), self.your_node(), &open);
        if let (None, None, ShortCommand::Push(_)) = (coming, shown, command) {
            coming = Some(FIRST_LABEL);
            self.console.last_label = self.console.last_label.max(coming);
        }
        let qid = match shown {
            Some(qid) if coming.is_none() => qid,
            // Until the queue exists, the console shows its likely id.
            _ => QueueId(queue_source(self.shown()).map_or(0, |node| node.queues.count) + 1),
        };
        self.enter(&command.line(qid), Caller::Button(coming), AfterLine::Nothing);
    }

    /// Creates a queue with a label that no other has.
    pub(super) fn create_queue(&mut self) {
        self.leave_replay();
        let first = self.console.last_label.map_or(FIRST_LABEL.0, |last| last.0 + 1);
        let queues = queue_items::queues(self.shown());
        let is_unused = |label: &Label| queues.iter().all(|queue| queue.label != *label);
        let label = (first..=LABEL_MAX).map(Label).find(is_unused).unwrap_or(FIRST_LABEL);
        self.console.last_label = self.console.last_label.max(Some(label));
        self.enter(&format!("create_queue {label}"), Caller::Button(None), AfterLine::Nothing);
    }

    /// Runs the lines that a person has typed. Each starts when the one before it has its result.
    pub(super) fn enter_lines(&mut self, lines: Vec<String>) {
        if let [line] = &lines[..] {
            return self.enter_single_line(line);
        }
        let is_running = self.console.next_lines.is_some();
        self.console.next_lines.get_or_insert_default().extend(lines);
        if !is_running {
            self.enter_next_line();
        }
    }

    /// Runs a line that may leave out the id of the shown queue.
    fn enter_single_line(&mut self, line: &str) {
        if let Some(command) = queue_items::short_command(line) {
            self.use_shown_queue(command);
        } else if let Some(item) = queue_items::meant_item(line) {
            // The error then says what an item is, and not that "1e155" is no operation.
            let qid = self.shown_qid().unwrap_or(QueueId(1));
            self.enter(&format!("push {qid} {item}"), Caller::Person, AfterLine::Nothing);
        } else {
            self.enter(line, Caller::Person, AfterLine::Nothing);
        }
    }

    pub(super) fn enter_next_line(&mut self) {
        let mut lines = self.console.next_lines.take().unwrap_or_default();
        let Some(line) = lines.pop_front() else { return };
        // Slow motion shows only the last one, so that the others do not wait for it.
        let caller = if lines.is_empty() { Caller::Person } else { Caller::Script };
        self.console.next_lines = Some(lines);
        self.enter(&line, caller, AfterLine::NextLine);
    }

    /// Gives up all operations without a result, and the lines after them.
    pub(super) fn give_up(&mut self) {
        if let Some(lines) = &mut self.console.next_lines {
            lines.clear();
        }
        self.give_up_calls();
    }

    /// Cuts the network as soon as a push behind the wall needs only one entry: the queue exists, and the client has a session. Both
    /// take a majority.
    pub(super) fn cut_when_ready(&mut self) {
        if self.console.coming_cut.is_some() {
            return;
        }
        let label = self.shown_queue().map(|queue| queue.label);
        let is_ready = label.is_some() && self.clients.has_session();
        let can_commit = matches!(headline(self.shown()), Headline::Leads { .. }) && !self.is_time_stopped();
        // Server processes cannot wait for a push after a cut, and their queues are not the page's to create.
        if is_ready || !can_commit || self.shows_past() || self.browser.has_processes {
            return self.cut_in_halves();
        }
        self.console.coming_cut = Some(ComingCut::Answer);
        // For a label that exists, this only opens the session.
        let label = label.unwrap_or(FIRST_LABEL);
        self.submit_untold(Operation::Write(Write::CreateQueue { label }), Purpose::PrepareCut);
    }

    pub(super) fn cut_is_prepared(&mut self) {
        self.console.coming_cut = Some(ComingCut::Followers(self.now));
        self.set_alarm(Alarm::Cut, 0.0);
    }

    /// Cuts when the leader has told its followers of its last commit, or has had time for two heartbeats. Else that news would be in
    /// flight beside the next sentence.
    pub(super) fn cut_if_commit_is_known(&mut self) {
        let Some(ComingCut::Followers(answered)) = self.console.coming_cut else {
            return;
        };
        // The person has asked to cut the live cluster as it was, and has left it meanwhile.
        if self.shows_past() || self.check_no_rollback().is_err() {
            self.console.coming_cut = None;
            return;
        }
        let mut working = self.live.members_only().filter(|node| node.is_up() && !node.paused);
        // The answer can come before the leader's report of the commit.
        let last = self.live.leader().map(|leader| leader.last_index());
        let is_known = working.all(|node| Some(node.last_committed()) == last);
        drop(working);
        let is_overdue = self.now > answered + Duration::from_millis(2 * self.settings.heartbeat_ms);
        if is_known || is_overdue || self.is_time_stopped() {
            self.console.coming_cut = None;
            self.cut_in_halves();
        } else {
            self.set_alarm(Alarm::Cut, CUT_CHECK_MS);
        }
        self.touch();
    }

    /// Cuts the leader and too few others off from the rest. Then it stops the shown time until the person calls or goes on. Else the
    /// old leader would step down before they can push.
    fn cut_in_halves(&mut self) {
        self.change_links(halves::cut_in_halves(self.shown()));
        if self.shows_past() {
            self.hold_branch();
        } else if !self.browser.has_processes && !self.clients.has_call_of_others() {
            self.console.waits_at_cut = true;
            self.set_stopped(true);
            // A node that was stopped late cuts its links at a later instant. Its answer moves the page's clock there, so that a push
            // follows the whole cut.
            self.ask_for_reports(Instant::NEVER);
        }
    }

    /// Lets time run again if it stands because of *Cut*.
    pub(super) fn leave_cut(&mut self) {
        if self.console.waits_at_cut && !self.shows_past() {
            self.set_stopped(false);
        }
    }
}
