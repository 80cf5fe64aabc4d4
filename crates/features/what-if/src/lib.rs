//! *What if…*: what else could have happened in an episode, when its outcome was decided, and which rule was missing.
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
