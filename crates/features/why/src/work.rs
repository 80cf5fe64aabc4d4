//! Fills the cards of the page: which rule has decided, with which values, and what a message contains.
//!
//! The core has no hooks for this. Every value comes from an event, from a message, or from a copy of the node before
//! the input.
//!
//! | module | job |
//! |---|---|
//! | `search` | finds the decisions behind a sentence or a value |
//! | `transition` | a copy of a core before and after one input |
//! | `rules` | words a decision as the use of a rule |
//! | `message`, `fields` | what a message does; what it contains |

mod fields;
mod message;
mod rules;
mod search;
mod transition;

use node::codec;
use page_protocol::{Answer, Question};
use recorder::{Feature, Recording};
use story::cards::sentence_in;

use self::search::Search;
use crate::messages::{AskWhy, LookInside, MessageCard, WhyCard};

/// Answers the questions of the cards, and *Why?* for scripts.
pub struct Cards;

impl Feature for Cards {
    fn answer(&mut self, recording: &mut Recording, question: &Question) -> Option<Answer> {
        if let Question::Why(text, as_json) = question {
            return Some(explanation(recording, text, *as_json));
        }
        question
            .answer_with(|query| why_card(recording, query))
            .or_else(|| question.answer_with(|query| message_card(recording, query)))
    }
}

fn explanation(recording: &Recording, question: &str, as_json: bool) -> Answer {
    match causes::explain(recording, question, None) {
        Ok(explanation) if as_json => Answer::Json(causes::to_json(&explanation).to_string().into_bytes()),
        Ok(explanation) => Answer::Bytes(codec::encode(&explanation)),
        Err(reason) => Answer::Refused(reason),
    }
}

fn message_card(recording: &Recording, LookInside(sent): LookInside) -> Result<MessageCard, String> {
    message::card(recording, sent).ok_or_else(|| "The recording of this run does not have this message.".to_owned())
}

fn why_card(recording: &Recording, AskWhy { question, sentence }: AskWhy) -> Result<WhyCard, String> {
    let question = question.unwrap_or_default();
    if let Some(sentence) = sentence.or_else(|| sentence_in(&question)) {
        return Ok(WhyCard {
            explanation: causes::explain_sentence(recording, &sentence)?,
            rules: Search { recording, at: sentence.at }.behind_claim(&sentence.claim),
        });
    }
    let explanation = causes::explain(recording, &question, None)?;
    let rule = Search { recording, at: explanation.at }.behind_value(&question.parse()?);
    Ok(WhyCard { rules: rule.into_iter().collect(), explanation: Some(explanation) })
}
