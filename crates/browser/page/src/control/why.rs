//! The question that a person has asked with *Why?*, its answer, and the way through its causes.

use js_sys::Uint8Array;
use leptos::prelude::*;
use node::codec;
use page_protocol::{Explanation, LIVE, Question, Request, RunId, ViewRequest};
use raft_core::{Duration, Instant};
use story::flights::Flight;
use wasm_bindgen_futures::JsFuture;

use super::app::app;
use super::browser::{self, announcer};
use crate::state::stage::player::Command;
use crate::state::why::{NO_CAUSE, in_story_order, without_instant};

/// The state of *Why?*. Call [`Questions::ask`], and draw `answer` or `refusal` while `is_open`.
#[derive(Clone, Copy, Default)]
pub(crate) struct Questions {
    /// Whether the next click is a question.
    pub(crate) is_armed: RwSignal<bool>,
    pub(crate) is_open: RwSignal<bool>,
    /// The answer to the last question that had one.
    pub(crate) answer: RwSignal<Option<Explanation>>,
    /// Why the last question has no answer; empty if it has.
    pub(crate) refusal: RwSignal<String>,
    /// The position of the cause whose instant is shown.
    pub(crate) visited: RwSignal<Option<usize>>,
    /// Whether the last question has no answer yet.
    is_waiting: RwSignal<bool>,
    /// The last question without its instant, and how many were asked.
    asked: RwSignal<(String, u32)>,
    /// The run and the instant that the page showed until the answer led away. No instant is the present.
    came_from: RwSignal<Option<(RunId, Option<Instant>)>>,
}

impl Questions {
    /// Asks about the shown instant, unless the question names another.
    pub(crate) fn ask(self, question: String) {
        let number = self.asked.with_untracked(|(_, count)| count + 1);
        self.asked.set((without_instant(&question).to_owned(), number));
        self.is_armed.set(false);
        self.is_open.set(true);
        self.is_waiting.set(true);
        self.end_visit();
        if question == NO_CAUSE {
            let why = "This sentence tells an action or a setting. To learn what follows from it, ask about a node or an entry.";
            return self.receive(Err(why.to_owned()));
        }
        let answer = JsFuture::from(app().ask_about_shown(Question::Why(question, false)));
        browser::spawn(async move {
            let answer = answer.await.map_err(|why| browser::error_text(&why));
            if self.asked.with_untracked(|(_, latest)| *latest == number) {
                self.receive(
                    answer.and_then(|bytes| {
                        codec::decode(&Uint8Array::new(&bytes).to_vec()).map_err(|why| why.to_string())
                    }),
                );
            }
        });
    }

    fn receive(self, answer: Result<Explanation, String>) {
        self.is_waiting.set(false);
        match answer {
            Ok(answer) => {
                answer
                    .causes
                    .iter()
                    .take(1)
                    .for_each(|first| announcer::announce(&first.text));
                self.refusal.set(String::new());
                self.answer.set(Some(in_story_order(answer)));
            }
            Err(why) => {
                self.answer.set(None);
                self.refusal.set(why);
            }
        }
    }

    /// Asks a related question, about the instant of the answer.
    pub(crate) fn ask_further(self, question: String) {
        if self.visited.get_untracked().is_some() {
            let at = self.answer.with_untracked(|answer| answer.as_ref().map(|it| it.at));
            at.into_iter().for_each(|at| self.look(at));
        }
        self.ask(question);
    }

    /// Shows the next or the previous change of the value, and explains it.
    pub(crate) fn go_to_change(self, later: bool) {
        if let Some(at) = untrack(|| self.change(later)) {
            self.look(at);
            self.ask(self.asked.get_untracked().0);
        }
    }

    /// Returns the instant of the next or the previous change of the value.
    pub(crate) fn change(self, later: bool) -> Option<Instant> {
        self.answer.with(|answer| {
            let answer = answer.as_ref()?;
            if later {
                answer.next_change
            } else {
                answer.previous_change
            }
        })
    }

    /// Shows the instant of a cause. If a message brought it about, shows that message on its way.
    pub(crate) fn visit(self, position: usize) {
        let cause = (self.answer).with_untracked(|answer| answer.as_ref()?.causes.get(position).cloned());
        let Some(cause) = cause else { return };
        self.end_visit();
        self.visited.set(Some(position));
        let Some(message) = cause.message else {
            return self.look(cause.at);
        };
        let (id, sent) = (message.flight.message, message.flight.sent);
        // A held message has no time of arrival.
        let ends = message
            .flight
            .arrives
            .min(cause.at.max(sent) + Duration::from_millis(1_000));
        self.look(sent + Duration(ends.since(sent).0 / 2));
        let app = app();
        app.request(Request::View(ViewRequest::LightMessage(id, sent)));
        let flight = Flight {
            id,
            to: message.to,
            sent,
            due: ends,
            ends,
            arrives: true,
            summary: message.flight.summary,
        };
        app.lit_message.replace(Some((flight, message.label)));
    }

    /// Closes an answer about another run than this one, unless a newer answer is on its way.
    pub(crate) fn leave_other_runs(self, shown: RunId) {
        let is_other = self
            .answer
            .with_untracked(|it| it.as_ref().is_some_and(|answer| answer.run != shown));
        if is_other && !self.is_waiting.get_untracked() {
            self.close();
        }
    }

    /// Closes the answer, and returns to the instant from which it has led away.
    pub(crate) fn close(self) {
        if !self.is_open.get_untracked() {
            return;
        }
        self.is_open.set(false);
        self.answer.set(None);
        self.refusal.set(String::new());
        self.end_visit();
        // Returns to the instant of the question, unless another run is shown now, such as a new branch.
        let came_from = self.came_from.try_update(Option::take).flatten();
        if let Some((_, at)) = came_from.filter(|(run, _)| *run == shown().0) {
            app().request(Request::LookAt(at));
        }
    }

    /// Shows an instant of the run that the answer is about.
    fn look(self, at: Instant) {
        let app = app();
        self.came_from.update(|place| *place = place.or(Some(shown())));
        match self.answer.with_untracked(|answer| answer.as_ref().map(|it| it.run)) {
            Some(run) if run != LIVE => {
                app.request(Request::Show(run));
                app.request(Request::LookAt(Some(at)));
            }
            _ => app.command(Command::LookAt(page_protocol::LIVE, at)),
        }
    }

    fn end_visit(self) {
        self.visited.set(None);
        let app = app();
        if app.lit_message.take().is_some() {
            app.request(Request::View(ViewRequest::LightNothing));
            app.touch();
        }
    }
}

/// Returns the shown run, and the shown instant unless that is the present.
fn shown() -> (RunId, Option<Instant>) {
    let app = app();
    let cluster = app.shown();
    cluster
        .moment
        .as_ref()
        .map_or((LIVE, None), |moment| (moment.run, Some(moment.at)))
}
