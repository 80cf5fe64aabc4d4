//! Every call ends once, and the pushes that one person makes on one side of a cut keep their order.

use ftqueue::{Operation, Write};
use model::{Command, Reply};
use page_protocol::Answer;
use raft_core::Instant;
use story::Suggestion;
use trace::{ClientEvent, UserAction};

use super::progress::Goal;
use super::{Monkey, Seen};

/// The monkey's items begin here. *Push* and the load have smaller ones.
const FIRST_ITEM: i64 = 1_000_000;

/// The pushes of a page.
#[derive(Default)]
pub(super) struct Calls {
    pushed: i64,
    /// The last item since the person or a wall has moved.
    last_on_this_side: Option<i64>,
    /// The items that were pushed in the present.
    live_items: Vec<i64>,
    /// Pairs of items, of which the first must take effect first.
    ordered: Vec<(i64, i64)>,
    pub(super) has_wiped: bool,
}

impl Calls {
    pub(super) fn note_command(&mut self, command: &Command) {
        let is_call = matches!(command, Command::Enter(_) | Command::Pop);
        if !is_call {
            self.last_on_this_side = None;
        }
        self.has_wiped |= matches!(command, Command::Act(UserAction::Wipe(_)) | Command::Follow(Suggestion::Wipe(_)));
    }

    /// Returns what remains of it after a reload.
    pub(super) fn after_reload(&self) -> Calls {
        Calls { pushed: self.pushed, has_wiped: self.has_wiped, ..Calls::default() }
    }
}

impl Monkey {
    /// Pushes an item that no other push has.
    pub(super) fn push(&mut self) -> Option<Goal> {
        self.calls.pushed += 1;
        let item = FIRST_ITEM + self.calls.pushed;
        let is_whole_line = self.page.model.shown_queue().is_some() && item % 3 == 0;
        let line = if is_whole_line { format!("push 1 {item}") } else { item.to_string() };
        let goal = self.act(Command::Enter(vec![line]));
        if !self.page.model.shows_past() {
            let has_one_side = self.page.model.live().sides().is_empty();
            let earlier =
                if has_one_side { self.calls.live_items.clone() } else { Vec::from_iter(self.calls.last_on_this_side) };
            self.calls.ordered.extend(earlier.into_iter().map(|earlier| (earlier, item)));
            self.calls.live_items.push(item);
            self.calls.last_on_this_side = Some(item);
        }
        goal
    }

    /// Checks the calls that clients have begun so far.
    pub(super) fn check_order(&mut self) {
        let events = &self.page.client_events;
        let pushes = |item: i64| move |(.., event): &(Instant, u16, ClientEvent)| matches!(event, ClientEvent::Invoked(Operation::Write(Write::Push { item: own, .. })) if *own == item);
        for &item in &self.calls.live_items {
            assert!(events.iter().filter(|event| pushes(item)(event)).count() <= 1, "{item} is pushed twice");
        }
        // The recorder checks that the answers fit one queue. So a push that begins after another has ended takes effect after it.
        for &(first, second) in &self.calls.ordered {
            let [Some(first_began), Some(second_began)] =
                [first, second].map(|item| events.iter().position(pushes(item)))
            else {
                continue;
            };
            let client = events[first_began].1;
            let is_end = |(_, own, event): &(Instant, u16, ClientEvent)| {
                *own == client && !matches!(event, ClientEvent::Invoked(_) | ClientEvent::Sent(..))
            };
            let has_ended = first_began < second_began && events[first_began..second_began].iter().any(is_end);
            assert!(has_ended, "{second} has overtaken {first}");
            self.seen.insert(Seen::OrderedPushes);
        }
        let violation = &self.page.model.panel().verdict.violation;
        let is_live = self.page.model.shown_run() == page_protocol::LIVE;
        assert!(violation.is_none() || !is_live || self.calls.has_wiped, "{violation:?}");
    }

    /// Checks a page whose clients are idle.
    pub(super) fn check_calls(&mut self) {
        self.page.wait_until("a reply to each script", |page| page.replies.values().all(|replies| !replies.is_empty()));
        self.page.wait(100.0);
        for (ticket, replies) in &self.page.replies {
            let is_last = |reply: &&Reply| !matches!(reply, Reply::Recorder(Answer::Part(_)));
            assert_eq!(replies.iter().filter(is_last).count(), 1, "{ticket:?}: {replies:?}");
        }
        let open = self.page.lines.iter().find(|line| line.outcome.is_none());
        assert_eq!(open, None, "the console lists a call without a result");
        assert_eq!(self.page.model.viewpoint().tickets, [], "a call has ended, but its ticket stays");
        let mut busy = Vec::new();
        for (at, client, event) in &self.page.client_events {
            let is_begin = matches!(event, ClientEvent::Invoked(_));
            assert_eq!(busy.contains(client), !is_begin, "{event:?} of client {client} at {at}");
            if is_begin {
                busy.push(*client);
            } else if !matches!(event, ClientEvent::Sent(..)) {
                busy.retain(|own| own != client);
            }
        }
        assert_eq!(busy, [0; 0], "the calls of these clients have no end");
        self.check_order();
    }
}
