//! The question that a person has asked with *Why?*, its answer, and the way through its causes.
//!
//! The modules below have what the other cards say of a node, an election, and the code of a rule.

pub mod code;
pub mod election;
pub mod excerpt;
pub mod node;

use std::sync::Arc;

use model::Command;
use model::feature::{Context, Event, Feature, Message};
use model::player::PlayerCommand;
use model::state::questions::{completed, in_story_order, of_headline, without_instant};
use page_protocol::{Explanation, LIVE, Request, RunId, ViewRequest};
use raft_core::{Duration, Instant};
use story::Sentence;
use story::flights::Flight;

use crate::messages::{AskWhy, RuleUse, WhyCard};

const NO_DECISION: &str =
    "No node has decided this. Go on to the next sentence, or click an entry or a row of the logs.";

/// What a person can ask of *Why?*.
#[derive(Clone, Debug)]
pub enum WhyCommand {
    /// Asks about the shown instant, unless the question names another.
    Ask(String),
    /// Asks about the shown sentence, and about each one that follows. Without a sentence, asks about the state of the
    /// cluster.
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

impl From<WhyCommand> for Command {
    fn from(command: WhyCommand) -> Command {
        Command::Feature(Message::new(command))
    }
}

/// The state of *Why?*.
#[derive(Default)]
pub struct Asking {
    /// The card, while it is open.
    pub card: Option<Why>,
    /// The number of the last question. The answers to earlier ones are dropped.
    last_number: u32,
}

/// The open card of *Why?*.
#[derive(Default)]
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
    /// The run and the instant that the page showed until the answer led away. No instant is the present.
    came_from: Option<(RunId, Option<Instant>)>,
    /// The run that the last frame has shown.
    shown_run: RunId,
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

impl Feature for Asking {
    fn update(&mut self, message: &Message, page: &mut Context<'_>) {
        if let Some(command) = message.get::<WhyCommand>() {
            self.carry_out(command.clone(), page);
        } else if let Some(Event::Uncover { returns }) = message.get() {
            self.close(*returns, page);
        }
    }

    /// Asks again if the card follows the sentences and another one is shown. Closes any other answer when its run is
    /// left.
    fn follow(&mut self, page: &mut Context<'_>) {
        let Some(card) = &mut self.card else { return };
        let run = page.shown_run();
        let is_other_run = std::mem::replace(&mut card.shown_run, run) != run;
        let has_left_answer = is_other_run && card.run().is_some_and(|own| own != run);
        let has_turned = card.followed.as_mut().is_some_and(|followed| {
            let shown = (run, page.shown_sentence());
            std::mem::replace(followed, shown) != *followed
        });
        // The visit of a cause shows another sentence, too, but belongs to this answer.
        let is_visit = card.visited.is_some() && page.shown_past().is_some() && !page.shows_chosen_sentence();
        if has_left_answer && !card.is_waiting && !card.follows() {
            self.close(true, page);
        } else if has_turned && !is_visit {
            self.ask_about_sentence(page);
        }
    }
}

impl Asking {
    fn carry_out(&mut self, command: WhyCommand, page: &mut Context<'_>) {
        match command {
            WhyCommand::Ask(question) => self.ask_about_value(question, page),
            WhyCommand::AskAboutSentence => self.ask_about_sentence(page),
            WhyCommand::AskFurther(question) => {
                if let Some(card) = &self.card
                    && card.visited.is_some()
                    && let Some(explanation) = &card.answer.explanation
                {
                    self.show_instant_of_answer(explanation.at, page);
                }
                self.ask_about_value(question, page);
            }
            WhyCommand::GoToChange { later } => {
                if let Some(card) = &self.card
                    && let Some(at) = card.change(later)
                {
                    let question = card.question.clone();
                    self.show_instant_of_answer(at, page);
                    self.ask_about_value(question, page);
                }
            }
            WhyCommand::Visit(position) => self.visit_cause(position, page),
        }
    }

    fn ask_about_value(&mut self, question: String, page: &mut Context<'_>) {
        self.open(page).followed = None;
        self.ask(AskWhy { question: Some(question), sentence: None }, page);
    }

    fn ask_about_sentence(&mut self, page: &mut Context<'_>) {
        let sentence = page.shown_sentence();
        let question = match &sentence {
            Some(_) => None,
            None if page.panel().verdict.violation.is_some() => Some("verdict".to_owned()),
            None => Some(completed(&of_headline(&story::headline(page.shown())), page.shown())),
        };
        let card = self.open(page);
        card.followed = Some((page.shown_run(), sentence.clone()));
        card.came_from = None;
        self.ask(AskWhy { question, sentence }, page);
    }

    /// Returns the card for a change, and opens it if it is closed.
    fn open(&mut self, page: &mut Context<'_>) -> &mut Why {
        page.show_changes();
        self.card.get_or_insert_with(|| {
            page.set_covering(true);
            Why { shown_run: page.shown_run(), ..Why::default() }
        })
    }

    fn ask(&mut self, query: AskWhy, page: &mut Context<'_>) {
        self.end_visit(page);
        self.last_number += 1;
        let number = self.last_number;
        let card = self.open(page);
        card.question = without_instant(query.question.as_deref().unwrap_or_default()).to_owned();
        card.is_waiting = true;
        let sentence = query.sentence.clone();
        page.tell_what_is_seen();
        page.ask(&query, move |asking: &mut Asking, answer, page| {
            if asking.card.is_some() && asking.last_number == number {
                asking.show_answer(sentence, answer, page);
            }
        });
    }

    fn show_answer(&mut self, sentence: Option<Sentence>, answer: Result<WhyCard, String>, page: &mut Context<'_>) {
        let (rules, explanation, refusal) = match answer {
            Ok(WhyCard { rules, explanation: None }) if rules.is_empty() => (rules, None, NO_DECISION.to_owned()),
            Ok(WhyCard { rules, explanation }) => (rules, explanation, String::new()),
            Err(reason) => (Vec::new(), None, reason),
        };
        let first_cause = explanation.as_ref().and_then(|explanation| Some(&explanation.causes.first()?.text));
        if let Some(text) = rules.first().map(|rule| &rule.rule).or(first_cause) {
            page.announce(text.clone());
        }
        // The person may have visited a cause of the answer before.
        self.end_visit(page);
        let card = self.open(page);
        card.is_waiting = false;
        card.answer = Arc::new(WhyAnswer { sentence, rules, explanation: explanation.map(in_story_order), refusal });
    }

    fn visit_cause(&mut self, position: usize, page: &mut Context<'_>) {
        let Some(explanation) = self.card.as_ref().and_then(|card| card.answer.explanation.as_ref()) else {
            return;
        };
        let run = explanation.run;
        let Some(cause) = explanation.causes.get(position).cloned() else {
            return;
        };
        self.end_visit(page);
        self.open(page).visited = Some(position);
        let Some(message) = cause.message else {
            return self.show_instant_of_answer(cause.at, page);
        };
        let id = message.flight.message;
        let sent = message.flight.sent;
        // A held message has no time of arrival.
        let latest = cause.at.max(sent) + Duration::from_millis(1_000);
        let ends = message.flight.arrives.min(latest);
        self.show_instant_of_answer(sent + Duration(ends.since(sent).0 / 2), page);
        page.request(Request::View(ViewRequest::LightMessage(id, sent)));
        let flight =
            Flight { id, to: message.to, sent, due: ends, ends, arrives: true, summary: message.flight.summary };
        page.light_message(Some((run, (flight, message.label))));
    }

    /// Shows an instant of the run that the answer is about.
    fn show_instant_of_answer(&mut self, at: Instant, page: &mut Context<'_>) {
        let card = self.open(page);
        card.came_from.get_or_insert((page.shown_run(), page.shown_past()));
        match card.run() {
            None | Some(LIVE) => page.send(PlayerCommand::LookAt(LIVE, at)),
            Some(run) => {
                page.request(Request::Show(run));
                page.request(Request::LookAt(Some(at)));
            }
        }
    }

    fn end_visit(&mut self, page: &mut Context<'_>) {
        if let Some(card) = &mut self.card
            && card.visited.take().is_some()
        {
            page.light_message(None);
            page.request(Request::View(ViewRequest::LightNothing));
        }
    }

    /// Closes the card. With `returns`, shows the instant from which the answer has led away, unless another run is
    /// shown now.
    fn close(&mut self, returns: bool, page: &mut Context<'_>) {
        self.end_visit(page);
        let Some(card) = self.card.take() else { return };
        page.show_changes();
        page.set_covering(false);
        if let Some((run, at)) = card.came_from
            && returns
            && run == page.shown_run()
        {
            page.request(Request::LookAt(at));
        }
    }
}
