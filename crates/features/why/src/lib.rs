//! *Why?* and the cards: the rule and the causes behind a value, and the inside of a node, an entry or a message.
//!
//! | module | runs in | has |
//! |---|---|---|
//! | [`messages`] | both | what the page asks the recorder, and the answers |
//! | [`state`] | the page | the feature's state and commands |
//! | [`work`] | the recorder | the work behind the answers |
//!
//! The crate in the folder `views` shows the state.

pub mod messages;
#[cfg(feature = "page")]
pub mod state;
#[cfg(feature = "recorder")]
pub mod work;
