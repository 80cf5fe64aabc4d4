//! The question that a person has asked with *Why?*, its answer, and the way through its causes.

use std::sync::Arc;

use node::codec;
use page_protocol::{Explanation, LIVE, Question, Request, RunId, ViewRequest};
use raft_core::{Duration, Instant};
use story::Sentence;
use story::cards::{CardRequest, RuleUse, WhyCard};
use story::flights::Flight;

use super::Model;
use super::effect::Effect;
use super::player::PlayerCommand;
use crate::state::inside::selection::SideTab;
use crate::state::why::{completed, in_story_order, of_headline, without_instant};

const NO_DECISION: &str =
    "No node has decided this. Go on to the next sentence, or click an entry or a row of the logs.";

/// What a person can ask of *Why?*.
#[derive(Clone, Debug)]
pub enum WhyCommand {
    /// Asks about the shown instant, unless the question names another.
    Ask(String),
    /// Asks about the shown sentence, and about each one that follows. Without a sentence, asks about the state of the cluster.
    AskAboutSentence,
    /// Asks a related question, about the instant of the answer.
    AskFurther(String),
    /// Shows the next or the previous change of the value, and explains it.
    GoToChange {
        /// Whether it is the next one.
        later: bool,
    },
    /// Shows the instant of the cause at this position. If a message brought it about, shows that message on its way.
    Visit(usize),
}

/// The open card of *Why?*.
pub struct Why {
    /// Whether the last question has no answer yet.
    pub is_waiting: bool,
    /// The last answer that has arrived.
    pub answer: Arc<WhyAnswer>,
    /// The position of the cause whose instant is shown.
    pub visited: Option<usize>,
    /// The run and the sentence that the card follows, if it does.
    followed: Option<(RunId, Option<Sentence>)>,
    /// The last question, without its instant.
    question: String,
    /// The number of the last question. Earlier answers are dropped.
    number: u32,
    /// The run and the instant that the page showed until the answer led away. No instant is the present.
    came_from: Option<(RunId, Option<Instant>)>,
    /// The tab that the card covers, and the run that the last frame has shown.
    tab: SideTab,
    shown_run: RunId,
    /// The message of the visited cause, with its words.
    lit: Option<(Flight, String)>,
}

/// What the card says.
#[derive(Debug, Default, PartialEq)]
pub struct WhyAnswer {
    /// The sentence that it is about, if it is about one.
    pub sentence: Option<Sentence>,
    /// The rules that have decided.
    pub rules: Vec<RuleUse>,
    /// The causes.
    pub explanation: Option<Explanation>,
    /// Why the question has no answer; empty if it has.
    pub refusal: String,
}

impl Why {
    /// Reports whether the card is about the shown sentence, and follows it.
    pub fn follows(&self) -> bool {
        self.followed.is_some()
    }

    /// Returns the instant of the next or the previous change of the value.
    pub fn change(&self, later: bool) -> Option<Instant> {
        let explanation = self.answer.explanation.as_ref()?;
        if later { explanation.next_change } else { explanation.previous_change }
    }

    fn run(&self) -> Option<RunId> {
        Some(self.answer.explanation.as_ref()?.run)
    }
}

impl Model {
    /// Returns the card of *Why?*, while it is open.
    pub fn why(&self) -> Option<&Why> {
        self.why.as_ref()
    }

    /// Returns the message of the cause that a person visits, with its words, while its run is shown.
    pub fn lit_message(&self) -> Option<&(Flight, String)> {
        let why = self.why().filter(|why| why.run() == Some(self.shown_run()))?;
        why.lit.as_ref()
    }

    pub(super) fn command_why(&mut self, command: WhyCommand) {
        match command {
            WhyCommand::Ask(question) => self.ask_about_value(question),
            WhyCommand::AskAboutSentence => self.ask_about_sentence(),
            WhyCommand::AskFurther(question) => {
                let visiting = self.why().filter(|why| why.visited.is_some());
                if let Some(at) = visiting.and_then(|why| Some(why.answer.explanation.as_ref()?.at)) {
                    self.show_instant_of_answer(at);
                }
                self.ask_about_value(question);
            }
            WhyCommand::GoToChange { later } => {
                let change = self.why().and_then(|why| Some((why.change(later)?, why.question.clone())));
                if let Some((at, question)) = change {
                    self.show_instant_of_answer(at);
                    self.ask_about_value(question);
                }
            }
            WhyCommand::Visit(position) => self.visit_cause(position),
        }
    }

    fn ask_about_value(&mut self, question: String) {
        self.open_why().followed = None;
        self.ask_why(Some(question), None);
    }

    fn ask_about_sentence(&mut self) {
        let (run, sentence) = (self.shown_run(), self.shown_sentence());
        let question = match &sentence {
            Some(_) => None,
            None if self.panel.verdict.violation.is_some() => Some("verdict".to_owned()),
            None => Some(completed(&of_headline(&story::headline(self.shown())), self.shown())),
        };
        let why = self.open_why();
        why.followed = Some((run, sentence.clone()));
        why.came_from = None;
        self.ask_why(question, sentence);
    }

    /// Returns the card for a change, and opens it if it is closed.
    fn open_why(&mut self) -> &mut Why {
        let (tab, shown_run) = (self.layout.side_tab, self.shown_run());
        self.output.changes.why = true;
        self.why.get_or_insert_with(|| Why {
            is_waiting: false,
            answer: Arc::default(),
            visited: None,
            followed: None,
            question: String::new(),
            number: 0,
            came_from: None,
            tab,
            shown_run,
            lit: None,
        })
    }

    fn ask_why(&mut self, question: Option<String>, sentence: Option<Sentence>) {
        self.end_visit();
        let number = self.next_question_number();
        let why = self.open_why();
        without_instant(question.as_deref().unwrap_or_default()).clone_into(&mut why.question);
        (why.number, why.is_waiting) = (number, true);
        let request = CardRequest::Why { question, sentence: sentence.clone() };
        self.tell_what_is_seen();
        self.ask_for(Question::Card(codec::encode(&request)), move |model, card| {
            if model.why().is_some_and(|why| why.number == number) {
                model.show_answer(sentence, card);
            }
        });
    }

    fn show_answer(&mut self, sentence: Option<Sentence>, card: Result<WhyCard, String>) {
        let (rules, explanation, refusal) = match card {
            Ok(WhyCard { rules, explanation: None }) if rules.is_empty() => (rules, None, NO_DECISION.to_owned()),
            Ok(WhyCard { rules, explanation }) => (rules, explanation, String::new()),
            Err(why) => (Vec::new(), None, why),
        };
        let first_cause = explanation.as_ref().and_then(|it| Some(&it.causes.first()?.text));
        if let Some(text) = rules.first().map(|rule| &rule.rule).or(first_cause) {
            self.effect(Effect::Announce(text.clone()));
        }
        // The person may have visited a cause of the answer before.
        self.end_visit();
        let why = self.open_why();
        why.is_waiting = false;
        why.answer = Arc::new(WhyAnswer { sentence, rules, explanation: explanation.map(in_story_order), refusal });
    }

    fn visit_cause(&mut self, position: usize) {
        let explanation = self.why().and_then(|why| why.answer.explanation.as_ref());
        let Some(cause) = explanation.and_then(|it| it.causes.get(position)).cloned() else {
            return;
        };
        self.end_visit();
        self.open_why().visited = Some(position);
        let Some(message) = cause.message else {
            return self.show_instant_of_answer(cause.at);
        };
        let (id, sent) = (message.flight.message, message.flight.sent);
        // A held message has no time of arrival.
        let latest = cause.at.max(sent) + Duration::from_millis(1_000);
        let ends = message.flight.arrives.min(latest);
        self.show_instant_of_answer(sent + Duration(ends.since(sent).0 / 2));
        self.request(Request::View(ViewRequest::LightMessage(id, sent)));
        let flight =
            Flight { id, to: message.to, sent, due: ends, ends, arrives: true, summary: message.flight.summary };
        self.open_why().lit = Some((flight, message.label));
    }

    /// Shows an instant of the run that the answer is about.
    fn show_instant_of_answer(&mut self, at: Instant) {
        let shown = (self.shown_run(), self.shows_past().then(|| self.shown_at()));
        let why = self.open_why();
        why.came_from.get_or_insert(shown);
        match why.run() {
            None | Some(LIVE) => self.command_player(PlayerCommand::LookAt(LIVE, at)),
            Some(run) => {
                self.pass_on(Request::Show(run));
                self.request(Request::LookAt(Some(at)));
            }
        }
    }

    fn end_visit(&mut self) {
        if let Some(why) = &mut self.why
            && why.visited.take().is_some()
        {
            why.lit = None;
            self.request(Request::View(ViewRequest::LightNothing));
        }
    }

    /// Closes the card. With `returns`, shows the instant from which the answer has led away, unless another run is shown now.
    pub(super) fn close_why(&mut self, returns: bool) {
        self.end_visit();
        let Some(why) = self.why.take() else { return };
        self.output.changes.why = true;
        if let Some((_, at)) = why.came_from.filter(|(run, _)| returns && *run == self.shown_run()) {
            self.request(Request::LookAt(at));
        }
    }

    /// Closes the card if a person has turned to another tab, or has selected something.
    pub(super) fn close_why_of_other_tab(&mut self) {
        if self.why().is_some_and(|why| why.tab != self.layout.side_tab) {
            self.close_why(true);
        }
    }

    /// Asks anew if the card follows the sentences and another one is shown. Closes any other answer when its run is left.
    pub(super) fn follow_why(&mut self) {
        let run = self.shown_run();
        let Some(mut why) = self.why.take() else { return };
        let has_left = std::mem::replace(&mut why.shown_run, run) != run && why.run().is_some_and(|own| own != run);
        let closes = has_left && !why.is_waiting && !why.follows();
        let has_turned = why.followed.as_mut().is_some_and(|followed| {
            let shown = (run, self.shown_sentence());
            std::mem::replace(followed, shown) != *followed
        });
        // The visit of a cause shows another sentence, too, but belongs to this answer.
        let is_visit = why.visited.is_some() && self.shows_past() && self.chosen_at().is_none();
        self.why = Some(why);
        if closes {
            self.close_why(true);
        } else if has_turned && !is_visit {
            self.ask_about_sentence();
        }
    }
}
