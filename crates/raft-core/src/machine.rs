//! The interface of the state machine to which the core applies committed commands.

use std::fmt::Debug;

use crate::LogIndex;

/// A deterministic state machine (§2). Every copy must give the same outputs for the same commands at the same indexes.
///
/// The core calls [`Machine::apply`] once for each committed command, in the order of the log. To save memory, it stores a
/// snapshot from time to time, and starts from it after a restart.
pub trait Machine: Sized {
    /// A command, as the log stores it.
    type Command: Clone + Debug + PartialEq;
    /// The answer to a command.
    type Output: Clone + Debug + PartialEq;

    /// Applies the command that was committed at `index`. It cannot fail: errors of the machine are outputs.
    fn apply(&mut self, index: LogIndex, command: &Self::Command) -> Self::Output;

    /// Returns the state as bytes, from which [`Machine::restored`] restores it (§7).
    fn snapshot(&self) -> Vec<u8>;

    /// Returns a machine with the state in `snapshot`, or `None` if the bytes contain no valid state.
    fn restored(&self, snapshot: &[u8]) -> Option<Self>;

    /// Returns the approximate size of the command in a message. The core uses it to limit the size of messages.
    fn wire_bytes(command: &Self::Command) -> usize;

    /// Follows other rules from now on. Only a machine that can switch off some of its own rules needs this.
    fn set_rules(&mut self, _rules: &crate::Rules) {}
}
