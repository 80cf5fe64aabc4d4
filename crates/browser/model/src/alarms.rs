//! The deadlines of the model's parts.

/// What is done at a deadline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Alarm {
    /// After a jump of the clock: checks whether the nodes stood still too.
    Leap,
    /// Lets the clients try again.
    Clients,
    /// Sends the collected events of the clients to the recorder.
    ClientEvents,
    /// Looks at a story that waits.
    Story,
    /// Decides the pace of slow motion.
    Pace,
    /// Submits the next operations of the load.
    Load,
    /// Starts the next of the lines that were entered together.
    NextLine,
    /// Checks whether *Cut* has waited long enough.
    Cut,
    /// Answers the scripts whose operations get no result.
    Submits,
    /// Answers the scripts whose changes of the members do not end.
    MemberChanges,
    /// Refuses the questions to a recorder that has not started.
    RecorderStart,
    /// Stores the shown instant in the browser's history.
    History,
    /// Checks the files and the free space.
    Storage,
    /// A feature wants to follow the page.
    Features,
}

/// The alarms that are set, each with its wall time in milliseconds.
#[derive(Default)]
pub(super) struct Alarms(Vec<(Alarm, f64)>);

impl Alarms {
    /// Sets an alarm, unless it is set for an earlier time. Its part can then set it again.
    pub(super) fn set(&mut self, alarm: Alarm, wall_ms: f64) {
        match self.0.iter_mut().find(|(known, _)| *known == alarm) {
            Some((_, due)) => *due = due.min(wall_ms),
            None => self.0.push((alarm, wall_ms)),
        }
    }

    /// Returns the time of the next alarm.
    pub(super) fn next_wall_ms(&self) -> Option<f64> {
        self.0.iter().map(|(_, due)| *due).reduce(f64::min)
    }

    /// Removes and returns the alarms that are due.
    pub(super) fn take_due(&mut self, wall_ms: f64) -> Vec<Alarm> {
        let due = self.0.extract_if(.., |(_, due)| *due <= wall_ms);
        due.map(|(alarm, _)| alarm).collect()
    }
}
