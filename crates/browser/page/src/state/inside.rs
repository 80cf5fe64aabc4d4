//! The cards: what is selected, and what they say of a node, an election, a sentence and its code.

pub mod code;
pub mod election;
pub mod node;
pub mod selection;
pub mod sentence_message;
