//! *Learn*: the gallery, lessons, dares and the lesson editor.
//!
//! | module | runs in | has |
//! |---|---|---|
//! | [`state`] | the page | the editor, the path of lessons, and a learner's progress |
//! | [`work`] | the recorder | plays the open lesson, and judges what the learner does |
//!
//! The crate in the folder `views` shows the state. The stage, the player and the browser's history all depend on the
//! open lesson, so the kernel keeps that one value, and the protocol has the messages about it.

#[cfg(feature = "page")]
pub mod state;
#[cfg(feature = "recorder")]
pub mod work;
