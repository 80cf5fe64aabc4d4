//! Measures the memory of this process during a simulation. Linux and macOS report it.

use std::process;

use sim::{Progress, ScenarioOptions};

/// Checks that the system grants the memory for the operations of a run, which are all drawn before it starts.
pub(crate) fn check_room_for(options: &ScenarioOptions) -> Result<(), String> {
    let operations = u64::from(options.seconds.unwrap_or(0)) * u64::from(options.rate.unwrap_or(0));
    // Their list doubles its size as it grows.
    let bytes = operations.next_power_of_two() * size_of::<(raft_core::Instant, u16, ftqueue::Operation)>() as u64;
    let mut room = Vec::<u8>::new();
    let reserved = room.try_reserve_exact(usize::try_from(bytes).unwrap_or(usize::MAX));
    // The compiler would leave out an allocation that nothing uses.
    std::hint::black_box(room);
    reserved.map_err(|_| {
        format!(
            "the operations of this run need {:.1} GB of memory, which the system refuses: lower --seconds or --rate",
            bytes as f64 / 1e9
        )
    })
}

/// The memory of this process at two instants of a run, which show whether it grows.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Memory {
    /// After a tenth of the run, in bytes.
    pub(crate) early: Option<u64>,
    /// At the end of the run, in bytes.
    pub(crate) late: Option<u64>,
}

impl Memory {
    /// Measures the memory if one of the two instants is reached. `duration_us` is the length of the run, in virtual microseconds.
    pub(crate) fn measure(&mut self, progress: Progress, duration_us: u64) {
        if self.early.is_none() && progress.now.0 >= duration_us / 10 {
            self.early = os::resident_bytes(process::id());
        }
        if progress.now.0 >= duration_us {
            self.late = os::resident_bytes(process::id());
        }
    }
}
