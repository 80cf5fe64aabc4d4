//! The basic algorithm, as figure 2 of the paper has it. Read the five files in this order:
//!
//! 1. `state`: what a node remembers, and what it stores before it answers.
//! 2. `append_entries`: how a follower takes over the leader's log.
//! 3. `request_vote`: how a node decides about its vote.
//! 4. `servers`: the rules for all servers, for followers and for candidates.
//! 5. `leaders`: how a leader replicates and commits.
//!
//! A call of `decider.is_up_to_date` and the like is a call of that function in `decisions.rs`.
//!
//! Each `debug_assert!` states what its function relies on. It must hold for any input, even with rules switched off or lines edited.
//!
//! On a first reading, three things can be skipped:
//!
//! - Each `rules.…` is `true`, unless somebody has switched the rule off to see what breaks.
//! - A call of `report…` or `ignore` only tells the host what happened, and why.
//! - A statement below a comment that begins with `Extension:` is not part of figure 2.

mod append_entries;
mod leaders;
mod request_vote;
mod servers;
mod state;
