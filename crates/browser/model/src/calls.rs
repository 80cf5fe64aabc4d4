//! Operations: from a line of text to its answer.

use ftqueue::{Answer, Label, Operation, QueueError, Read, Write};
use node::client::Failure;
use node::command_line;
use node::protocol::ToNode;
use raft_core::Instant;
use story::journal::{ActionId, Author, JournalAction, QueueName, ToldAct};
use trace::{SimulatedFault, UserAction};

use super::Model;
use super::alarms::Alarm;
use super::clients::{AfterLine, Ended, Purpose, ToldCall};
use super::effect::LaterEffect;
use crate::state::queue::results::ResultOutcome;

/// Who enters a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Caller {
    /// A person. The story tells the operation, and slow motion shows it. On the stage, it reaches only their side of a cut.
    Person,
    /// A person, by *Push* or *Pop*. With a label, the operation is for that queue, which may not exist yet.
    Button(Option<Label>),
    /// A script, or a list of commands. It gets no slow motion.
    Script,
}

impl Model {
    /// Runs a line. It appears among the results at once, and its result follows. While the past is shown, it runs in a branch.
    pub(super) fn enter(&mut self, line: &str, caller: Caller, then: AfterLine) {
        self.leave_replay();
        self.touch();
        let line = line.trim();
        let number = self.console.results.start(line);
        let operation = match command_line::parse(line) {
            Ok(operation) => operation,
            Err(why) => return self.finish_line(number, then, ResultOutcome::immediate(false, why)),
        };
        let (author, label) = match caller {
            Caller::Person => (Author::Person, None),
            Caller::Button(label) => (Author::Person, label),
            Caller::Script => (Author::Script, None),
        };
        let is_on_a_side = author == Author::Person && self.can_take_sides();
        let action = JournalAction {
            beside: is_on_a_side.then(|| self.your_node()),
            label,
            ..JournalAction::new(ActionId(0), author, ToldAct::Call(operation.clone()))
        };
        if self.shows_past() {
            let note = self.call_in_branch(&action, operation);
            return self.finish_line(number, then, ResultOutcome::immediate(true, note.to_owned()));
        }
        let mut told = None;
        if author == Author::Person || self.admits_script_call() {
            told = Some(ToldCall {
                author,
                label,
                beside: action.beside,
                keeps_order: matches!(caller, Caller::Button(_)) || (caller == Caller::Person && is_push(&operation)),
                id: self.note_action(action),
            });
        }
        self.leave_cut();
        let purpose = Purpose::Line { number, told, then };
        self.submit(operation, told, purpose);
    }

    /// Sends a call to the shown run, and returns what the console says about that.
    fn call_in_branch(&mut self, action: &JournalAction, operation: Operation) -> &'static str {
        // The next click can come before the story of the branch.
        if let Some(name) = action.queue() {
            self.choose_queue(name);
        }
        if let (None, Some(label)) = (action.beside, action.label) {
            self.act(UserAction::Submit(Operation::Write(Write::CreateQueue { label })));
        }
        self.act(match action.beside {
            Some(id) => UserAction::Simulate(SimulatedFault::Call(id, action.label, operation)),
            None => UserAction::Submit(operation),
        });
        if self.shows_dare() {
            "sent in a challenge, not to your own cluster"
        } else {
            "sent in a branch; the timeline shows the result"
        }
    }

    /// Submits an operation that the story does not tell to the live cluster, at its own speed.
    pub(super) fn submit_untold(&mut self, operation: Operation, purpose: Purpose) {
        self.run_freely();
        self.submit(operation, None, purpose);
    }

    fn submit(&mut self, operation: Operation, told: Option<ToldCall>, purpose: Purpose) {
        if is_push(&operation) && !self.console.has_pushed && self.home.in_memory.is_none() {
            self.console.has_pushed = true;
            self.later_effect(LaterEffect::KeepSiteData);
        }
        match self.clients.submit(self.now, self.wall_ms, operation, told, purpose) {
            Some(refused) => self.deliver(refused),
            None => self.serve_clients_soon(),
        }
    }

    pub(super) fn deliver_all(&mut self, answers: Vec<Ended>) {
        for ended in answers {
            self.deliver(ended);
        }
    }

    /// Passes the result of an operation to the part that waits for it.
    fn deliver(&mut self, ended: Ended) {
        match ended.purpose {
            Purpose::Nothing => {}
            Purpose::Line { number, told, then } => {
                let outcome = self.outcome_of_line(number, told, &ended);
                self.finish_line(number, then, outcome);
            }
            Purpose::Load(number) => self.count_answer_of_load(number, &ended),
            Purpose::QueueOfLoad(number) => self.found_queue_of_load(number, &ended),
            Purpose::PrepareCut => self.cut_is_prepared(),
        }
    }

    fn outcome_of_line(&mut self, number: u64, told: Option<ToldCall>, ended: &Ended) -> ResultOutcome {
        let (done, mut outcome) = (&ended.done, outcome_of(ended));
        if let Err(Failure::Queue(error)) = &done.result
            && let Some(text) = self.explain(&done.operation, error)
        {
            outcome.text = text;
        }
        let Some(told) = told else {
            self.count_load(done);
            return outcome;
        };
        if told.label.is_some() && done.result.is_ok() {
            // The line had only the likely id of its queue.
            self.console.results.amend(number, &done.operation.to_string());
        } else if let (Operation::Read(_), Ok(Answer::Qid(qid)), Author::Person) =
            (&done.operation, &done.result, told.author)
        {
            self.choose_queue(QueueName::Id(*qid));
        }
        outcome
    }

    fn finish_line(&mut self, number: u64, then: AfterLine, outcome: ResultOutcome) {
        self.console.results.finish(number, outcome.clone());
        match then {
            AfterLine::Nothing => {}
            // A refused line has its result at once. With a step of its own, the next one does not end on its stack.
            AfterLine::NextLine => self.set_alarm(Alarm::NextLine, 0.0),
            AfterLine::Answer(ticket) => self.answer_submit(ticket, outcome),
        }
    }

    /// Returns an error about a missing queue, with the queues that exist.
    fn explain(&self, operation: &Operation, error: &QueueError) -> Option<String> {
        const NAMED_MAX: usize = 8;
        let queues = &self.live.leader()?.queues;
        let (what, wanted, existing): (_, _, Vec<String>) = match (operation, error) {
            (_, QueueError::NoSuchQueue) => {
                ("id", operation.qid()?.to_string(), queues.queues.iter().map(|queue| queue.qid.to_string()).collect())
            }
            (Operation::Read(Read::GetQid { label }), QueueError::NoSuchLabel) => {
                ("label", label.to_string(), queues.queues.iter().map(|queue| queue.label.to_string()).collect())
            }
            _ => return None,
        };
        let more = if queues.count as usize > NAMED_MAX { ", …" } else { "" };
        Some(match existing.len() {
            0 => format!("no queue has {what} {wanted}; there are no queues yet. Use create_queue first"),
            1 => format!("no queue has {what} {wanted}; the only queue has {what} {}", existing[0]),
            _ => format!(
                "no queue has {what} {wanted}; existing {what}s are {}{more}",
                existing[..existing.len().min(NAMED_MAX)].join(", ")
            ),
        })
    }

    /// Gives up all operations without an answer. Those that were sent may have been applied, or may still be.
    pub(super) fn give_up_calls(&mut self) {
        if self.clients.has_told_call() {
            self.note_act(Author::Person, ToldAct::GiveUp);
        }
        let cancelled = self.clients.cancel(self.now, self.wall_ms);
        let events = self.clients.take_events();
        self.record_client_events(events);
        self.deliver_all(cancelled);
        self.serve_clients();
    }

    /// Serves the clients at the end of the browser's task, so that many operations travel in one message.
    pub(super) fn serve_clients_soon(&mut self) {
        self.console.is_serving_due = true;
        self.await_end_of_task();
    }

    pub(super) fn serve_clients_if_due(&mut self) {
        if std::mem::take(&mut self.console.is_serving_due) {
            self.serve_clients();
        }
    }

    /// Sends the clients' requests to the nodes and delivers the answers. Before the later parts have arrived, there are no calls.
    pub(super) fn serve_clients(&mut self) {
        self.later(|parts| parts.serve_clients);
    }

    pub(super) fn poll_clients(&mut self) {
        // New operations wait until a rollback is finished.
        while self.check_no_rollback().is_ok() {
            let mut work = self.clients.poll(self.now, self.wall_ms);
            self.record_client_events(work.events);
            self.note_records(work.records);
            if !work.requests.is_empty() {
                self.pace_request(self.now);
                for id in self.members() {
                    let own = work.requests.extract_if(.., |(to, ..)| *to == id);
                    let messages: Vec<_> = own.map(|(_, request, body)| ToNode::Request { request, body }).collect();
                    if !messages.is_empty() {
                        self.send_all_to_node(id, messages);
                    }
                }
            }
            if work.answers.is_empty() {
                return self.wake_clients();
            }
            // A client that has become free may then take a waiting operation.
            self.deliver_all(work.answers);
            self.touch();
        }
    }

    /// Sets the alarm for the clients' next deadline.
    pub(super) fn wake_clients(&mut self) {
        let deadline = self.clients.deadline();
        if deadline != Instant::NEVER
            && let Some(delay_ms) = self.clock.wall_delay_ms(deadline, self.wall_ms)
        {
            self.set_alarm(Alarm::Clients, delay_ms);
        }
    }
}

fn is_push(operation: &Operation) -> bool {
    matches!(operation, Operation::Write(Write::Push { .. } | Write::PushAll { .. }))
}

fn outcome_of(ended: &Ended) -> ResultOutcome {
    let done = &ended.done;
    let value = match &done.result {
        Ok(Answer::Qid(qid)) => Some(i128::from(qid.0)),
        Ok(Answer::Item(item)) => Some(i128::from(*item)),
        Ok(Answer::Size(size)) => Some(i128::from(*size)),
        Ok(Answer::Pushed) | Err(_) => None,
    };
    let text = match (ended.overloaded, ended.rolled_back_to, &done.result) {
        (Some(waiting), ..) => {
            format!("Overloaded: {waiting} operations are waiting already, so this one was not sent")
        }
        (None, Some(to), Err(Failure::Cancelled)) => format!("not sent, because the cluster was rolled back to {to}"),
        (None, Some(to), _) => {
            format!("outcome unknown: the cluster was rolled back to {to} while this was in progress")
        }
        (None, None, Ok(answer)) => answer.to_string(),
        (None, None, Err(failure)) => failure.to_string(),
    };
    ResultOutcome {
        ok: done.result.is_ok(),
        text,
        value,
        tries: done.tries,
        leaders: done.leaders.iter().map(|leader| leader.0).collect(),
        wall_ms: ended.wall_ms,
        virtual_ms: done.returned.since(done.invoked).as_millis_f64(),
        invoked: (done.returned > done.invoked).then_some(done.invoked),
    }
}
