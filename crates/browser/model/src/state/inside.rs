//! What is selected for a card, and the message of a sentence.

pub mod selection;
pub mod sentence_message;
