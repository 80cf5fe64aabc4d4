//! The question that a person has asked with *Why?*, its answer, and the way through its causes.

use js_sys::Uint8Array;
use leptos::prelude::*;
use node::codec;
use page_protocol::{Explanation, LIVE, Question, Request, RunId, ViewRequest};
use raft_core::{Duration, Instant};
use serde::de::DeserializeOwned;
use story::Sentence;
use story::cards::{CardRequest, LogCell, RuleUse, WhyCard};
use story::flights::Flight;
use wasm_bindgen_futures::JsFuture;

use super::browser::{self, announcer};
use crate::model::Command;
use crate::model::player::PlayerCommand;
use crate::shell::host::{model, send};
use crate::shell::replies::ask_about_shown;
use crate::state::why::{completed, in_story_order, of_headline, without_instant};

const NO_DECISION: &str =
    "No node has decided this. Go on to the next sentence, or click an entry or a row of the logs.";

/// The state of *Why?*. Call [`Questions::ask`], and draw `answer` or `refusal` while `is_open`.
#[derive(Clone, Copy, Default)]
pub(crate) struct Questions {
    /// The entries that the open card points at.
    pub(crate) meant: RwSignal<Vec<LogCell>>,
    /// Whether the answer is about the shown sentence, and follows it.
    pub(crate) follows: RwSignal<bool>,
    /// The sentence of the answer, if it is about one.
    pub(crate) sentence: RwSignal<Option<Sentence>>,
    /// The rules that have decided.
    pub(crate) rules: RwSignal<Vec<RuleUse>>,
    pub(crate) is_open: RwSignal<bool>,
    /// The answer to the last question that had one.
    pub(crate) answer: RwSignal<Option<Explanation>>,
    /// Why the last question has no answer; empty if it has.
    pub(crate) refusal: RwSignal<String>,
    /// The position of the cause whose instant is shown.
    pub(crate) visited: RwSignal<Option<usize>>,
    /// Whether the last question has no answer yet.
    pub(crate) is_waiting: RwSignal<bool>,
    /// The last question without its instant, and how many were asked.
    asked: RwSignal<(String, u32)>,
    /// The run and the instant that the page showed until the answer led away. No instant is the present.
    came_from: RwSignal<Option<(RunId, Option<Instant>)>>,
}

impl Questions {
    /// Asks about the shown instant, unless the question names another.
    pub(crate) fn ask(self, question: String) {
        self.follows.set(false);
        self.request(Some(question), None);
    }

    /// Asks about the shown sentence. Without one, asks about the state of the cluster.
    pub(crate) fn ask_about_sentence(self) {
        let sentence = model().shown_sentence();
        let question = match &sentence {
            Some(_) => None,
            None if model().panel().verdict.violation.is_some() => Some("verdict".to_owned()),
            None => Some(of_headline(&story::headline(model().shown()))),
        };
        self.follows.set(true);
        self.came_from.set(None);
        self.request(question.map(|question| completed(&question, model().shown())), sentence);
    }

    fn request(self, question: Option<String>, sentence: Option<Sentence>) {
        let number = self.asked.with_untracked(|(_, count)| count + 1);
        self.asked.set((
            without_instant(question.as_deref().unwrap_or_default()).to_owned(),
            number,
        ));
        self.is_open.set(true);
        self.is_waiting.set(true);
        self.end_visit();
        let answer = fetch_card(&CardRequest::Why {
            question,
            sentence: sentence.clone(),
        });
        browser::spawn(async move {
            let answer = answer.await;
            if self.is_open.get_untracked() && self.asked.with_untracked(|(_, latest)| *latest == number) {
                self.sentence.set(sentence);
                self.receive(answer);
            }
        });
    }

    fn receive(self, answer: Result<WhyCard, String>) {
        let (rules, explanation, refusal) = match answer {
            Ok(WhyCard {
                rules,
                explanation: None,
            }) if rules.is_empty() => (rules, None, NO_DECISION.to_owned()),
            Ok(WhyCard { rules, explanation }) => (rules, explanation, String::new()),
            Err(why) => (Vec::new(), None, why),
        };
        let first_cause = explanation.as_ref().and_then(|it| Some(&it.causes.first()?.text));
        if let Some(text) = rules.first().map(|rule| &rule.rule).or(first_cause) {
            announcer::announce(text);
        }
        self.is_waiting.set(false);
        self.refusal.set(refusal);
        self.rules.set(rules);
        self.answer.set(explanation.map(in_story_order));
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
        send(Request::View(ViewRequest::LightMessage(id, sent)));
        let flight = Flight {
            id,
            to: message.to,
            sent,
            due: ends,
            ends,
            arrives: true,
            summary: message.flight.summary,
        };
        let run = self
            .answer
            .with_untracked(|answer| answer.as_ref().map_or(LIVE, |answer| answer.run));
        send(Command::LightMessage(Some((run, flight, message.label))));
    }

    /// Closes an answer about another run than this one, unless a newer answer is on its way.
    pub(crate) fn leave_other_runs(self, shown: RunId) {
        let is_other = self
            .answer
            .with_untracked(|it| it.as_ref().is_some_and(|answer| answer.run != shown));
        if is_other && !self.is_waiting.get_untracked() && !self.follows.get_untracked() {
            self.close();
        }
    }

    /// Closes the answer, and stays at the shown instant.
    pub(crate) fn close_here(self) {
        self.came_from.set(None);
        self.close();
    }

    /// Closes the answer, and returns to the instant from which it has led away.
    pub(crate) fn close(self) {
        if !self.is_open.get_untracked() {
            return;
        }
        self.is_open.set(false);
        self.follows.set(false);
        self.sentence.set(None);
        self.rules.set(Vec::new());
        self.answer.set(None);
        self.refusal.set(String::new());
        self.end_visit();
        // Returns to the instant of the question, unless another run is shown now, such as a new branch.
        let came_from = self.came_from.try_update(Option::take).flatten();
        if let Some((_, at)) = came_from.filter(|(run, _)| *run == shown().0) {
            send(Request::LookAt(at));
        }
    }

    /// Shows an instant of the run that the answer is about.
    fn look(self, at: Instant) {
        self.came_from.update(|place| *place = place.or(Some(shown())));
        match self.answer.with_untracked(|answer| answer.as_ref().map(|it| it.run)) {
            Some(run) if run != LIVE => {
                send(Request::Show(run));
                send(Request::LookAt(Some(at)));
            }
            _ => send(PlayerCommand::LookAt(page_protocol::LIVE, at)),
        }
    }

    fn end_visit(self) {
        if self.visited.try_update(Option::take).flatten().is_some() {
            send(Request::View(ViewRequest::LightNothing));
            send(Command::LightMessage(None));
        }
    }
}

/// Returns the shown run, and the shown instant unless that is the present.
fn shown() -> (RunId, Option<Instant>) {
    let model = model();
    let cluster = model.shown();
    cluster
        .moment
        .as_ref()
        .map_or((LIVE, None), |moment| (moment.run, Some(moment.at)))
}

/// Asks the recorder for the content of a card.
pub(crate) fn fetch_card<T: DeserializeOwned>(
    request: &CardRequest,
) -> impl Future<Output = Result<T, String>> + use<T> {
    let answer = JsFuture::from(ask_about_shown(Question::Card(codec::encode(request))));
    async move {
        let bytes = answer.await.map_err(|why| browser::error_text(&why))?;
        codec::decode(&Uint8Array::new(&bytes).to_vec()).map_err(|why| why.to_string())
    }
}
