//! *Share*: passes an episode on as a link, a saved page or a picture.
//!
//! | module | runs in | has |
//! |---|---|---|
//! | [`messages`] | both | what the page asks the recorder |
//! | [`figure`] | the page | the shapes of a picture |
//! | [`work`] | the recorder | the work behind the answers |
//!
//! The crate in the folder `views` has the menu and the dialogs.

#[cfg(feature = "page")]
pub mod figure;
pub mod messages;
#[cfg(feature = "recorder")]
pub mod work;
