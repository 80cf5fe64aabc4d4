//! The types in which every system reports about its processes and its machine.

use std::time::Duration;

/// A process that has not ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Process {
    /// Its id.
    pub id: u32,
    /// The id of its parent.
    pub parent: u32,
    /// The name of its program, without the folder. Linux reports only the first 15 bytes.
    pub name: String,
}

/// The resources that a process has used since its start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// Its processor time, in user mode and in the kernel. Linux and macOS report it.
    pub processor: Option<Duration>,
    /// The bytes that it has written to disks. Only Linux reports them.
    pub disk_bytes: Option<u64>,
    /// The most resident memory that it has had, in bytes. Only Linux reports it.
    pub peak_memory_bytes: Option<u64>,
}

/// The hardware and the kernel of this machine.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Machine {
    /// The model of its processors.
    pub processor: Option<String>,
    /// The size of its memory, in bytes.
    pub memory_bytes: Option<u64>,
    /// The version of its kernel.
    pub release: Option<String>,
}

/// The time of this machine's processors since it started, in ticks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProcessorTicks {
    pub(crate) all: u64,
    /// The part that other virtual machines on the same host used.
    pub(crate) stolen: u64,
    /// The part in which a processor had nothing to do.
    pub(crate) idle: u64,
}

impl ProcessorTicks {
    /// Returns the part since `before` that was not idle, in percent.
    pub fn busy_since(self, before: ProcessorTicks) -> f64 {
        let all = self.all.saturating_sub(before.all);
        all.saturating_sub(self.idle.saturating_sub(before.idle)) as f64 / all.max(1) as f64 * 100.0
    }

    /// Returns the part that other virtual machines used since `before`, in percent.
    pub fn stolen_since(self, before: ProcessorTicks) -> f64 {
        self.stolen.saturating_sub(before.stolen) as f64 / self.all.saturating_sub(before.all).max(1) as f64 * 100.0
    }
}
