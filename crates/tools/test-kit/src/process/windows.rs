//! Windows has neither signals nor process groups. The tests that need them are ignored there.

use std::io;
use std::process::Command;

/// Fails the test.
#[track_caller]
pub fn send(signal: &str, process: u32) {
    panic!("Windows cannot send SIG{signal} to the process {process}; mark this test as one that needs Linux");
}

/// Does nothing. The commands of `ftq` that work on Windows start no processes, so it is enough to end the child.
#[derive(Debug)]
pub struct Group;

impl Group {
    pub fn around(_: &mut Command) -> io::Result<Group> {
        Ok(Group)
    }

    pub(super) fn kill(&self) {}
}
