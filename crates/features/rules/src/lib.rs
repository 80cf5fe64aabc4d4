//! *Rules*: a person edits a line of Raft or switches a rule off, and a search finds out what happens.
//!
//! | module | runs in | has |
//! |---|---|---|
//! | [`messages`] | both | what the page asks the Worker of the search, and the answers |
//! | [`state`] | the page | the feature's state and commands |
//! | [`work`] | the Worker of the search | the work behind the answers |
//!
//! The crate in the folder `views` shows the state.

pub mod messages;
#[cfg(feature = "page")]
pub mod state;
#[cfg(feature = "recorder")]
pub mod work;
