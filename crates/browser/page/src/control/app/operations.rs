//! Operations: from a command as text to its answer.

use std::rc::Rc;

use ftqueue::{Answer, Label, Operation, QueueError, Read, Write};
use node::client::Failure;
use node::command_line;
use node::protocol::ToNode;
use raft_core::Instant;
use story::journal::{Act, Action, ActionId, Author, QueueName};
use trace::{SimulatedFault, UserAction};

use super::{App, app};
use crate::control::browser::{self, wall_ms};
use crate::control::nodes::clients::{SubmitResult, ToldCall};
use crate::state::queue::results::ResultOutcome;
use crate::state::stage::live_story::Input;

/// Who enters a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Caller {
    /// A person. The story tells the operation, and slow motion shows it. On the stage, it reaches only their side of a cut.
    Person,
    /// A person, by *Push* or *Pop*. Such operations also take effect in the order of the clicks. With a label, the
    /// operation is for that queue, which may not exist yet.
    Button(Option<Label>),
    /// A script, or a list of commands. It gets no slow motion.
    Script,
}

impl App {
    /// Runs a command. Its line appears among the results at once, and its result follows; `then` receives it too.
    ///
    /// While the past is shown, the operation runs in a branch.
    pub(crate) fn enter(self: &Rc<Self>, line: &str, caller: Caller, then: impl FnOnce(ResultOutcome) + 'static) {
        self.leave_replay();
        let line = line.trim().to_owned();
        let number = self.results.borrow_mut().start(&line);
        self.touch();
        let app = self.clone();
        let finish = move |outcome: ResultOutcome| {
            app.results.borrow_mut().finish(number, outcome.clone());
            then(outcome);
        };
        let label = if let Caller::Button(label) = caller {
            label
        } else {
            None
        };
        let is_person = caller != Caller::Script;
        let author = if is_person { Author::Person } else { Author::Script };
        let beside = (is_person && self.can_take_sides()).then(|| self.your_node());
        let action_of = |operation: &Operation| Action {
            beside,
            label,
            ..Action::new(ActionId(0), author, Act::Call(operation.clone()))
        };
        match command_line::parse(&line) {
            Ok(operation) if self.shows_past() => {
                // The next click can come before the story of the branch.
                action_of(&operation)
                    .queue()
                    .into_iter()
                    .for_each(|name| self.choose_queue(name));
                if let (None, Some(label)) = (beside, label) {
                    self.act(UserAction::Submit(Operation::Write(Write::CreateQueue { label })));
                }
                self.act(match beside {
                    Some(id) => UserAction::Simulate(SimulatedFault::Call(id, label, operation)),
                    None => UserAction::Submit(operation),
                });
                let note = if self.shows_dare() {
                    "sent in a challenge, not to your own cluster"
                } else {
                    "sent in a branch; the timeline shows the result"
                };
                finish(ResultOutcome::immediate(true, note.to_owned()));
            }
            Ok(operation) => {
                let told = (is_person || self.admits_script_call()).then(|| ToldCall {
                    author,
                    id: self.note_action(action_of(&operation)),
                    beside,
                    label,
                    keeps_order: matches!(caller, Caller::Button(_)),
                });
                self.leave_cut();
                self.send_operation(operation, told, move |returned| {
                    let (app, mut outcome) = (super::app(), outcome_of(&returned));
                    if told.is_none() {
                        app.count_load(&returned.done);
                    }
                    if let Err(Failure::Queue(error)) = &returned.done.result {
                        outcome.text = app.explain(&returned.done.operation, error).unwrap_or(outcome.text);
                    }
                    match (&returned.done.operation, &returned.done.result) {
                        (operation, Ok(_)) if label.is_some() => {
                            app.results.borrow_mut().amend(number, &operation.to_string())
                        }
                        (Operation::Read(_), Ok(Answer::Qid(qid))) if is_person => {
                            app.choose_queue(QueueName::Id(*qid))
                        }
                        _ => {}
                    }
                    finish(outcome);
                });
            }
            Err(why) => finish(ResultOutcome::immediate(false, why)),
        }
    }

    /// Submits an operation to the live cluster, at its own speed. `then` receives the result.
    pub(crate) fn submit(self: &Rc<Self>, operation: Operation, then: impl FnOnce(SubmitResult) + 'static) {
        self.run_freely();
        self.send_operation(operation, None, then);
    }

    fn send_operation(
        self: &Rc<Self>,
        operation: Operation,
        told: Option<ToldCall>,
        then: impl FnOnce(SubmitResult) + 'static,
    ) {
        if matches!(operation, Operation::Write(Write::Push { .. } | Write::PushAll { .. })) {
            self.request_persistent_storage();
        }
        let now = self.now();
        let refused = self.clients.borrow_mut().submit(now, operation, told, Box::new(then));
        if let Some((answer, returned)) = refused {
            return answer(returned);
        }
        self.serve_clients_soon();
    }

    /// Returns an error about a missing queue, with the queues that exist.
    fn explain(&self, operation: &Operation, error: &QueueError) -> Option<String> {
        const NAMED_MAX: usize = 8;
        let live = self.live.borrow();
        let queues = &live.leader()?.queues;
        let (what, wanted, existing): (_, _, Vec<String>) = match (operation, error) {
            (_, QueueError::NoSuchQueue) => (
                "id",
                operation.qid()?.to_string(),
                queues.queues.iter().map(|queue| queue.qid.to_string()).collect(),
            ),
            (Operation::Read(Read::GetQid { label }), QueueError::NoSuchLabel) => (
                "label",
                label.to_string(),
                queues.queues.iter().map(|queue| queue.label.to_string()).collect(),
            ),
            _ => return None,
        };
        let more = if queues.count as usize > NAMED_MAX { ", …" } else { "" };
        Some(match existing.len() {
            0 => format!("no queue has {what} {wanted}; there are no queues yet. Use create_queue first"),
            1 => format!(
                "no queue has {what} {wanted}; the only queue has {what} {}",
                existing[0]
            ),
            _ => format!(
                "no queue has {what} {wanted}; existing {what}s are {}{more}",
                existing[..existing.len().min(NAMED_MAX)].join(", ")
            ),
        })
    }

    /// Gives up all operations without an answer. Those that were sent may have been applied, or may still be.
    pub(crate) fn give_up(&self) {
        if self.clients.borrow().has_told_call() {
            self.note_act(Author::Person, Act::GiveUp);
        }
        let now = self.now();
        let cancelled = self.clients.borrow_mut().cancel(now);
        let events = self.clients.borrow_mut().take_events();
        self.record_client_events(events);
        for (answer, returned) in cancelled {
            answer(returned);
        }
        self.serve_clients();
        self.touch();
    }

    /// Serves the clients at the end of the current task, so that many operations travel in one message.
    pub(super) fn serve_clients_soon(&self) {
        if !self.timers.serving.replace(true) {
            browser::spawn(async {
                let app = app();
                app.timers.serving.set(false);
                app.serve_clients();
            });
        }
    }

    /// Sends the clients' requests to the nodes and delivers the answers.
    pub(crate) fn serve_clients(&self) {
        if self.check_no_rollback().is_err() {
            // New operations wait until the rollback is finished.
            return;
        }
        let now = self.now();
        let mut work = self.clients.borrow_mut().poll(now);
        self.record_client_events(work.events);
        work.records
            .into_iter()
            .for_each(|record| self.note(now, Input::Record(record)));
        if !work.requests.is_empty() {
            self.pace_request(now);
        }
        {
            let fleet = self.fleet.borrow();
            for node in fleet.members() {
                let for_node = work.requests.extract_if(.., |(of, ..)| *of == node);
                let requests: Vec<ToNode> = for_node
                    .map(|(_, request, body)| ToNode::Request { request, body })
                    .collect();
                if !requests.is_empty() {
                    fleet.send_all(node, requests);
                }
            }
        }
        let answered = !work.answers.is_empty();
        for (answer, returned) in work.answers {
            answer(returned);
        }
        if answered {
            self.touch();
            // A client that has become free may take a waiting operation.
            return self.serve_clients();
        }
        self.wake_clients();
    }

    /// Sets the timer for the clients' next deadline.
    pub(crate) fn wake_clients(&self) {
        let deadline = self.clients.borrow().deadline();
        if deadline == Instant::NEVER {
            return;
        }
        if let Some(delay_ms) = self.clock.borrow().wall_delay_ms(deadline, wall_ms()) {
            self.timers.clients.set(delay_ms, || app().serve_clients());
        }
    }
}

fn answer_text(result: &Result<Answer, Failure>) -> String {
    match result {
        Ok(answer) => answer.to_string(),
        Err(failure) => failure.to_string(),
    }
}

fn outcome_of(returned: &SubmitResult) -> ResultOutcome {
    let done = &returned.done;
    let value = match &done.result {
        Ok(Answer::Qid(qid)) => Some(i128::from(qid.0)),
        Ok(Answer::Item(item)) => Some(i128::from(*item)),
        Ok(Answer::Size(size)) => Some(i128::from(*size)),
        Ok(Answer::Pushed) | Err(_) => None,
    };
    ResultOutcome {
        ok: done.result.is_ok(),
        text: match (&returned.rolled_back_to, &done.result) {
            _ if returned.overloaded.is_some() => {
                let waiting = returned.overloaded.unwrap_or_default();
                format!("Overloaded: {waiting} operations are waiting already, so this one was not sent")
            }
            (Some(to), Err(Failure::Cancelled)) => {
                format!("not sent, because the cluster was rolled back to {to}")
            }
            (Some(to), _) => {
                format!("outcome unknown: the cluster was rolled back to {to} while this was in progress")
            }
            _ => answer_text(&done.result),
        },
        value,
        tries: done.tries,
        leaders: done.leaders.iter().map(|leader| leader.0).collect(),
        wall_ms: returned.wall_ms,
        virtual_ms: done.returned.since(done.invoked).as_millis_f64(),
        invoked: (done.returned > done.invoked).then_some(done.invoked),
    }
}
