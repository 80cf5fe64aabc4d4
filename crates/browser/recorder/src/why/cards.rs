//! Fills the cards of the page: which rule has decided, with which values, and what a message contains.
//!
//! The core has no hooks for this. Every value comes from an event, from a message, or from a copy of the node before the input.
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
use page_protocol::Answer;
use story::Sentence;
use story::cards::{CardRequest, WhyCard, sentence_in};

use crate::recording::Recording;
use search::Search;

/// Answers an encoded [`CardRequest`].
pub(crate) fn answer(recording: &mut Recording, number: u32, request: &[u8]) {
    let card = match codec::decode(request) {
        Ok(CardRequest::Why { question, sentence }) => {
            why(recording, question.as_deref(), sentence).map(|card| codec::encode(&card))
        }
        Ok(CardRequest::Message(sent)) => message::card(recording, sent)
            .map(|card| codec::encode(&card))
            .ok_or_else(|| "The recording of this run does not have this message.".to_owned()),
        Err(error) => Err(error.to_string()),
    };
    recording.answer(number, card.map_or_else(Answer::Refused, Answer::Bytes));
}

fn why(recording: &Recording, question: Option<&str>, sentence: Option<Sentence>) -> Result<WhyCard, String> {
    if let Some(sentence) = sentence.or_else(|| sentence_in(question?)) {
        let at = sentence.at;
        return Ok(WhyCard {
            explanation: super::explain_sentence(recording, &sentence)?,
            rules: Search { recording, at }.behind_claim(&sentence.claim),
        });
    }
    let question = question.unwrap_or_default();
    let explanation = super::explain(recording, question, None)?;
    let at = explanation.at;
    Ok(WhyCard {
        rules: Vec::from_iter(Search { recording, at }.behind_value(&question.parse()?)),
        explanation: Some(explanation),
    })
}
