//! Decides when the run loop runs: after a message that the Worker sends to itself, or when a timer ends.
//!
//! The browser delivers messages in order. A message to itself therefore arrives after all messages that are queued
//! already, and the run loop takes them together, with one write and one flush. If the Worker was idle,
//! [`crate::host::Host`] does not wait for this and takes a message at once. A timer that ends in time does not wait
//! either, unless it may start an election.
//!
//! A timer that ends late although the loop was idle shows that the computer is busy. The host reports it to the page.

use std::cell::Cell;
use std::rc::Rc;

use wasm_bindgen::prelude::*;
use web_sys::{MessageChannel, MessageEvent, MessagePort};

use crate::scope;

/// A timer that ends this late, in wall milliseconds, shows that the Worker was stalled, and that messages have piled
/// up. They get a second round to arrive before the loop looks at its deadlines.
const STALL_MS: f64 = 8.0;
/// A timer that is less late than this, in wall milliseconds, harms no election timeout that can be set in real time.
const LATE_MS: f64 = 3.0;

/// Messages that were queued during a turn arrive within this time after it, in wall milliseconds. Browsers round their
/// clocks to as much, or more.
const JUST_MS: f64 = 0.1;

/// Calls the run loop soon, or at a given wall time.
pub struct LoopScheduler {
    channel: Rc<SelfChannel>,
    on_timer: Closure<dyn Fn()>,
    _receive: Closure<dyn Fn(MessageEvent)>,
}

/// A channel from the Worker to itself, and a timer.
struct SelfChannel {
    sender: MessagePort,
    receiver: MessagePort,
    /// How many messages to itself must still arrive before the loop runs.
    rounds: Cell<u8>,
    timer: Cell<Option<Timer>>,
    /// The end of the loop's last turn, in wall milliseconds. Until then, the loop itself was busy.
    turned_wall_ms: Cell<f64>,
    /// The longest delay of a timer since the last report to the page, in wall milliseconds.
    late_ms: Cell<f64>,
}

#[derive(Clone, Copy)]
struct Timer {
    handle: i32,
    due_wall_ms: f64,
}

impl LoopScheduler {
    /// Creates a scheduler that calls `run`. When a timer ends, it asks `needs_messages` whether the loop must first receive the queued
    /// messages.
    pub fn new(run: impl Fn() + Clone + 'static, needs_messages: impl Fn() -> bool + 'static) -> LoopScheduler {
        let run_at_once = run.clone();
        let ports = MessageChannel::new().expect("every Worker can make a channel");
        let channel = Rc::new(SelfChannel {
            sender: ports.port2(),
            receiver: ports.port1(),
            rounds: Cell::new(0),
            timer: Cell::new(None),
            turned_wall_ms: Cell::new(0.0),
            late_ms: Cell::new(0.0),
        });
        let receiving = Rc::clone(&channel);
        let receive = Closure::<dyn Fn(MessageEvent)>::new(move |_| {
            if receiving.is_last_round() {
                run();
            }
        });
        channel.receiver.set_onmessage(Some(receive.as_ref().unchecked_ref()));
        let timing = Rc::clone(&channel);
        let on_timer = Closure::<dyn Fn()>::new(move || {
            if timing.handle_timer(&needs_messages) {
                run_at_once();
            }
        });
        LoopScheduler { channel, on_timer, _receive: receive }
    }

    /// Runs the loop after all messages that are queued now.
    pub fn run_soon(&self) {
        self.channel.run_after(1);
    }

    /// Reports whether the loop is about to run.
    pub fn is_scheduled(&self) -> bool {
        self.channel.rounds.get() > 0
    }

    /// Runs the loop after a time in which the Worker could not receive messages: those that have piled up get a second round to arrive.
    pub fn run_after_stall(&self) {
        self.channel.run_after(2);
    }

    /// Reports whether the loop ended its last turn just now, as precisely as the clock can tell.
    pub fn has_just_run(&self) -> bool {
        scope::wall_ms() - self.channel.turned_wall_ms.get() < JUST_MS
    }

    /// Notes the end of a turn. Returns the longest delay of a timer since the last call, in wall milliseconds, if it matters.
    pub fn end_turn(&self) -> Option<f64> {
        self.channel.turned_wall_ms.set(scope::wall_ms());
        Some(self.channel.late_ms.take()).filter(|late_ms| *late_ms >= LATE_MS)
    }

    /// Runs the loop at a wall time, or slightly later. This replaces the time of an earlier call; `None` waits for messages only.
    ///
    /// An earlier timer stays as it is: the loop then runs too early, finds nothing due and asks again. Most calls only
    /// postpone a deadline, and this way they cost nothing.
    pub fn run_at(&self, due_wall_ms: Option<f64>) {
        let Some(due_wall_ms) = due_wall_ms else {
            return self.channel.cancel_timer();
        };
        if self.channel.timer.get().is_some_and(|timer| timer.due_wall_ms <= due_wall_ms) {
            return;
        }
        self.channel.cancel_timer();
        let delay_ms = due_wall_ms - scope::wall_ms();
        if delay_ms <= 0.0 {
            return self.run_soon();
        }
        let handle = scope::set_timeout(self.on_timer.as_ref().unchecked_ref(), delay_ms);
        self.channel.timer.set(Some(Timer { handle, due_wall_ms }));
    }
}

impl Drop for LoopScheduler {
    fn drop(&mut self) {
        self.channel.cancel_timer();
        self.channel.receiver.set_onmessage(None);
        self.channel.receiver.close();
        self.channel.sender.close();
    }
}

impl SelfChannel {
    /// Runs the loop after so many messages to itself, or more if a call before asked for more.
    fn run_after(&self, rounds: u8) {
        if self.rounds.get() == 0 {
            self.post();
        }
        self.rounds.set(self.rounds.get().max(rounds));
    }

    fn is_last_round(&self) -> bool {
        self.rounds.set(self.rounds.get().saturating_sub(1));
        if self.rounds.get() > 0 {
            self.post();
        }
        self.rounds.get() == 0
    }

    /// Handles the end of the timer. Returns whether to run the loop at once; otherwise it runs after a message to itself.
    fn handle_timer(&self, needs_messages: &dyn Fn() -> bool) -> bool {
        let Some(timer) = self.timer.take() else { return false };
        let now_wall_ms = scope::wall_ms();
        // Time that the loop itself took, perhaps with a slow disk, is not the computer's fault.
        let late_ms = now_wall_ms - timer.due_wall_ms.max(self.turned_wall_ms.get());
        self.late_ms.set(self.late_ms.get().max(late_ms));
        let stalled = now_wall_ms - timer.due_wall_ms > STALL_MS;
        let waits = stalled || self.rounds.get() > 0 || needs_messages();
        if waits {
            self.run_after(if stalled { 2 } else { 1 });
        }
        !waits
    }

    fn cancel_timer(&self) {
        if let Some(timer) = self.timer.take() {
            scope::global().clear_timeout_with_handle(timer.handle);
        }
    }

    fn post(&self) {
        self.sender.post_message(&JsValue::NULL).expect("null can always be posted");
    }
}
