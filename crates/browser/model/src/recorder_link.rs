//! What the page sends to the recorder, and the questions that wait for its answer.
//!
//! The recorder is a Worker of its own. It stores the inputs of every node, checks what the nodes do, and rebuilds any instant.

use page_protocol::{Answer, Question, Request, Seen, ToRecorder};
use raft_core::{Instant, NodeId};
use trace::ClientEvent;

use super::Model;
use super::alarms::Alarm;
use super::effect::{Effect, LaterEffect, Reply, Ticket};

/// How long the events of clients are collected before they are sent, in wall milliseconds.
const COLLECTED_MS: f64 = 20.0;
/// How long questions wait for the recorder to start, in wall milliseconds.
const START_MS_MAX: f64 = 30_000.0;

/// The connection to the recorder.
#[derive(Default)]
pub(super) struct RecorderLink {
    /// Whether its code runs.
    pub(super) is_ready: bool,
    /// Why there is no recorder, if there is none.
    pub(super) failure: Option<&'static str>,
    client_events: Vec<(Instant, u16, ClientEvent)>,
    questions: Vec<OpenQuestion>,
    /// The last result of [`Model::next_question_number`].
    last_number: u32,
}

/// What a part of the model does with the answer to its own question.
type Then = Box<dyn FnOnce(&mut Model, Answer)>;

struct OpenQuestion {
    ticket: Ticket,
    /// The node that must report its state before the recorder can answer.
    awaited: Option<NodeId>,
    /// Without this, the answer is the reply to the ticket.
    then: Option<Then>,
}

impl Model {
    /// Turns the recorder off, because the address asks for it. This shows how much recording costs.
    pub(super) fn disable_recorder(&mut self) {
        self.recorder.failure =
            Some("nothing is recorded, because the address says record=no. Remove this from the address and reload");
    }

    /// Checks that there is a recorder, or will be soon.
    ///
    /// # Errors
    /// Returns why there is none.
    pub fn may_ask_recorder(&self) -> Result<(), String> {
        self.recorder.failure.map_or(Ok(()), |why| Err(why.to_owned()))
    }

    /// Starts to fetch the recorder, unless it is turned off.
    pub(super) fn start_recorder(&mut self) {
        if self.recorder.failure.is_none() {
            self.later_effect(LaterEffect::StartRecorder);
            self.set_alarm(Alarm::RecorderStart, START_MS_MAX);
        }
    }

    /// Ends the recorder for good, and refuses all open questions.
    pub(super) fn end_recorder(&mut self, why: &'static str) {
        self.later_effect(LaterEffect::EndRecorder);
        (self.recorder.failure, self.recorder.is_ready) = (Some(why), false);
        self.recorder.client_events.clear();
        self.refuse_questions(why, &|_| true);
    }

    pub(super) fn send_to_recorder(&mut self, message: ToRecorder) {
        if self.recorder.failure.is_none() {
            self.effect(Effect::ToRecorder(message));
        }
    }

    /// Sends a request to the recorder, after everything that clients did before.
    pub(super) fn request(&mut self, request: Request) {
        self.send_client_events();
        self.send_to_recorder(ToRecorder::Do(request));
    }

    /// Requests a file for the person to save, or shows why this is not possible.
    pub(super) fn save(&mut self, request: Request) {
        match self.may_ask_recorder() {
            Ok(()) => self.request(request),
            Err(why) => self.notify(format!("There is nothing to download: {why}")),
        }
    }

    /// Sends what clients did to the recorder, after a short time in which more is collected.
    pub(super) fn record_client_events(&mut self, events: Vec<(Instant, u16, ClientEvent)>) {
        if !events.is_empty() {
            self.recorder.client_events.extend(events);
            self.set_alarm(Alarm::ClientEvents, COLLECTED_MS);
        }
    }

    pub(super) fn send_client_events(&mut self) {
        let events = std::mem::take(&mut self.recorder.client_events);
        if !events.is_empty() {
            self.send_to_recorder(ToRecorder::ClientEvents(events));
        }
    }

    /// Asks the recorder a question.
    pub(super) fn ask(&mut self, ticket: Ticket, question: Question) {
        if self.prepare_question(ticket, None) {
            self.send_client_events();
            self.ask_prepared(ticket, question);
        }
    }

    /// Returns a new number, by which a part of the model knows whether an answer is still wanted.
    pub(super) fn next_question_number(&mut self) -> u32 {
        self.recorder.last_number += 1;
        self.recorder.last_number
    }

    /// Asks a question of the model's own, and calls `then` with its answer or its refusal.
    pub(super) fn ask_and_then(&mut self, question: Question, then: impl FnOnce(&mut Model, Answer) + 'static) {
        self.ask_own_question(question, Box::new(then));
    }

    fn ask_own_question(&mut self, question: Question, then: Then) {
        if let Err(why) = self.may_ask_recorder() {
            return then(self, Answer::Refused(why));
        }
        // The shell counts its tickets up, so the model counts down.
        let ticket = Ticket(u32::MAX - self.next_question_number());
        let (awaited, then) = (None, Some(then));
        self.recorder.questions.push(OpenQuestion { ticket, awaited, then });
        self.send_client_events();
        self.ask_prepared(ticket, question);
    }

    /// Lets the answer to the next question take into account all that the page shows of the present.
    pub(super) fn tell_what_is_seen(&mut self) {
        self.send_to_recorder(ToRecorder::Seen(Seen {
            at: Some(self.now),
            segments: self.fleet.segments_of_running(),
        }));
    }

    /// Notes a question, and reports whether there is a recorder to answer it. If not, it is refused at once.
    pub(super) fn prepare_question(&mut self, ticket: Ticket, awaited: Option<NodeId>) -> bool {
        match self.recorder.failure {
            None => self.recorder.questions.push(OpenQuestion { ticket, awaited, then: None }),
            Some(why) => self.refuse(ticket, why.to_owned()),
        }
        self.recorder.failure.is_none()
    }

    /// Sends a question that [`Model::prepare_question`] has noted.
    pub(super) fn ask_prepared(&mut self, ticket: Ticket, question: Question) {
        for open in self.recorder.questions.iter_mut().filter(|open| open.ticket == ticket) {
            open.awaited = None;
        }
        let number = ticket.0;
        self.send_to_recorder(ToRecorder::Ask { number, question });
    }

    pub(super) fn receive_answer(&mut self, ticket: Ticket, answer: Answer) {
        let Some(position) = self.recorder.questions.iter().position(|open| open.ticket == ticket) else {
            return;
        };
        if !matches!(answer, Answer::Part(_))
            && let Some(then) = self.recorder.questions.remove(position).then
        {
            return then(self, answer);
        }
        self.later_effect(LaterEffect::Reply(ticket, Reply::Recorder(answer)));
    }

    /// Refuses the questions that wait for a report of a node that has stopped.
    pub(super) fn refuse_questions_about(&mut self, id: NodeId) {
        let why = format!("{id} has stopped before it could report its state");
        self.refuse_questions(&why, &|open| open.awaited == Some(id));
    }

    pub(super) fn refuse_early_questions(&mut self) {
        if !self.recorder.is_ready {
            self.refuse_questions("the recorder has not started yet; try again in a moment", &|_| true);
        }
    }

    fn refuse_questions(&mut self, why: &str, which: &dyn Fn(&OpenQuestion) -> bool) {
        while let Some(position) = self.recorder.questions.iter().position(which) {
            let OpenQuestion { ticket, then, .. } = self.recorder.questions.remove(position);
            match then {
                Some(then) => then(self, Answer::Refused(why.to_owned())),
                None => self.refuse(ticket, why.to_owned()),
            }
        }
    }

    /// Answers a question or a script's call with an error.
    pub(super) fn refuse(&mut self, ticket: Ticket, why: String) {
        self.later_effect(LaterEffect::Reply(ticket, Reply::Refused(why)));
    }
}
