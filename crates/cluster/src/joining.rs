//! Decides about new members and their addresses. The host looks up names, opens ports and asks the leader.
//!
//! [`placement`] decides which place a node gets when it joins, and [`Whereabouts`] which address of a member holds.

mod member;
pub mod placement;
mod whereabouts;

pub use member::{Member, is_host, without_brackets};
pub use whereabouts::{Whereabouts, distinct};
