//! Reduces a run that violates a guarantee: removes everything that the same violation does not need.
//!
//! Shorter runs are tried first, because they cost least. Then the search removes halves, quarters and so on, down to
//! single operations, faults and stretches of time. Violations that show only at the end of a run (clients' answers,
//! where items went, agreement) are reduced as far as those that show at once.

use ftqueue::Operation;
use raft_core::{Duration, Instant, NodeId};

use crate::check::Violation;
use crate::fault::FaultSpec;
use crate::run::run;
use crate::scenario::Scenario;

/// The usual limit of runs to try: more than most failures need.
pub const TRIES_MAX: u32 = 2_000;

/// Time that a shortened run continues after its violation.
const AFTER: Duration = Duration::from_millis(10);
/// Times that a shortened run continues after the first call that cannot be explained.
const AFTER_CALLS: [Duration; 3] =
    [Duration::from_millis(200), Duration::from_millis(1_000), Duration::from_millis(5_000)];
/// The shortest run, and the shortest stretch of time that is removed.
const STRETCH_MIN: Duration = Duration::from_millis(10);
/// The highest number of stretches into which the time of a run is cut, before everything else is tried again.
const STRETCHES_MAX: u64 = 64;

/// A reduced run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shrunk {
    /// The reduced run.
    pub scenario: Scenario,
    /// Its violation, with the same [`identity`](Violation::identity) as the original one.
    pub violation: Violation,
    /// Number of runs that were tried.
    pub tries: u32,
    /// Number of runs that were smaller and had the same violation.
    pub smaller: u32,
    /// Whether the search ended before everything was tried.
    pub cut_short: bool,
}

impl Shrunk {
    /// Returns the original run, of which nothing has been removed yet.
    pub fn nothing_yet(scenario: &Scenario, violation: &Violation) -> Shrunk {
        Shrunk { scenario: scenario.clone(), violation: violation.clone(), tries: 0, smaller: 0, cut_short: false }
    }
}

/// Returns the smallest run found that has the same violation.
///
/// Tries at most `tries_max` runs. Calls `more` before each, with the best result so far; the search ends when it
/// returns false.
pub fn shrink(scenario: &Scenario, violation: &Violation, tries_max: u32, more: impl FnMut(&Shrunk) -> bool) -> Shrunk {
    let is_same = |found: &Violation| found.identity() == violation.identity();
    let violation_of = |smaller: &Scenario| run(smaller, |_| true).violation.filter(is_same);
    shrink_while(scenario, violation, tries_max, violation_of, more)
}

/// Reduces a run like [`shrink()`], as long as `violation_of` finds a violation in it that the caller wants.
pub fn shrink_while(
    scenario: &Scenario,
    violation: &Violation,
    tries_max: u32,
    mut violation_of: impl FnMut(&Scenario) -> Option<Violation>,
    mut more: impl FnMut(&Shrunk) -> bool,
) -> Shrunk {
    let mut search = Search {
        best: Shrunk::nothing_yet(scenario, violation),
        tries_max,
        violation_of: &mut violation_of,
        more: &mut more,
    };
    loop {
        let before = search.best.smaller;
        search.shorten();
        search.end_earlier();
        search.fewer_nodes();
        search.fewer_clients();
        search.fewer_things();
        search.calmer_faults();
        if search.best.smaller == before || search.best.cut_short {
            return search.best;
        }
    }
}

struct Search<'a> {
    best: Shrunk,
    tries_max: u32,
    violation_of: &'a mut dyn FnMut(&Scenario) -> Option<Violation>,
    more: &'a mut dyn FnMut(&Shrunk) -> bool,
}

impl Search<'_> {
    /// Runs a smaller scenario, and makes it the best one if it has the same violation. Returns whether it has.
    fn try_it(&mut self, smaller: Scenario) -> bool {
        if smaller == self.best.scenario || self.best.cut_short {
            return false;
        }
        if self.best.tries == self.tries_max || !(self.more)(&self.best) {
            self.best.cut_short = true;
            return false;
        }
        self.best.tries += 1;
        match (self.violation_of)(&smaller) {
            Some(violation) => {
                (self.best.scenario, self.best.violation) = (smaller, violation);
                self.best.smaller += 1;
                true
            }
            None => false,
        }
    }

    /// Ends the run soon after its violation, or soon after the first call that the violation is about.
    fn shorten(&mut self) {
        let since = self.best.violation.since;
        let early = since.into_iter().flat_map(|since| AFTER_CALLS.map(|after| since + after));
        for end in early.chain([self.best.violation.at + AFTER]) {
            if end.0 < self.duration() && self.try_it(self.best.scenario.until(end)) {
                return;
            }
        }
    }

    /// Ends the run as early as possible. First tries a sixty-fourth of its time, a thirty-second, and so on; then
    /// searches between the last length without the violation and the first with it.
    fn end_earlier(&mut self) {
        let (mut too_short, mut long_enough) = (0, self.duration());
        let mut end = long_enough / STRETCHES_MAX;
        while end < long_enough && !self.best.cut_short {
            if end >= STRETCH_MIN.0 && self.try_it(self.best.scenario.until(Instant(end))) {
                long_enough = end;
            } else {
                too_short = end;
                end = (2 * end).max(STRETCH_MIN.0);
            }
        }
        while long_enough - too_short > (long_enough / 8).max(STRETCH_MIN.0) && !self.best.cut_short {
            let end = too_short + (long_enough - too_short) / 2;
            if self.try_it(self.best.scenario.until(Instant(end))) {
                long_enough = end;
            } else {
                too_short = end;
            }
        }
    }

    fn fewer_nodes(&mut self) {
        while self.best.scenario.settings.nodes > 1 {
            let mut smaller = self.best.scenario.clone();
            smaller.settings.nodes -= 1;
            let last = NodeId(smaller.settings.nodes);
            smaller.settings.spares = smaller.settings.spares.saturating_sub(1);
            smaller.settings.priorities.retain(|(node, _)| *node <= last);
            for fault in &mut smaller.faults {
                if let FaultSpec::ChangeMembers { voters, learners, removed } = &mut fault.what {
                    for set in [voters, learners, removed] {
                        *set &= (1 << last.0) - 1;
                    }
                }
            }
            smaller.faults.retain(|fault| fault.what.profile().nodes.iter().all(|node| *node <= last));
            if !self.try_it(smaller) {
                return;
            }
        }
    }

    /// Gives all operations to one client, or to half as many, or to one fewer.
    fn fewer_clients(&mut self) {
        let now = self.best.scenario.settings.clients;
        for clients in [1, now / 2, now.saturating_sub(1)] {
            if (1..now).contains(&clients) {
                let mut smaller = self.best.scenario.clone();
                smaller.settings.clients = clients;
                if self.try_it(smaller) {
                    return;
                }
            }
        }
    }

    /// Removes halves of operations, faults and time, then quarters, and so on.
    fn fewer_things(&mut self) {
        let mut parts = 2;
        loop {
            let operations = self.fewer(
                parts,
                |scenario| scenario.operations.len() as u64,
                |scenario, from, until| drop(scenario.operations.drain(from as usize..until as usize)),
            );
            let faults = self.fewer(
                parts,
                |scenario| scenario.faults.len() as u64,
                |scenario, from, until| drop(scenario.faults.drain(from as usize..until as usize)),
            );
            let time = parts <= STRETCHES_MAX
                && self.duration() / parts >= STRETCH_MIN.0
                && self.fewer(
                    parts,
                    |scenario| scenario.settings.duration.0,
                    |scenario, from, until| scenario.leave_out(Instant(from), Instant(until)),
                );
            if !(operations || faults || time) {
                return;
            }
            parts *= 2;
        }
    }

    /// Tries to remove each of `parts` equal parts of a list. Returns whether smaller parts remain to be tried.
    fn fewer(
        &mut self,
        parts: u64,
        count: impl Fn(&Scenario) -> u64,
        remove: impl Fn(&mut Scenario, u64, u64),
    ) -> bool {
        let all = count(&self.best.scenario);
        if parts / 2 >= all.max(1) {
            return false;
        }
        let stretch = all.div_ceil(parts);
        let mut from = 0;
        while from < count(&self.best.scenario) && !self.best.cut_short {
            let mut smaller = self.best.scenario.clone();
            remove(&mut smaller, from, (from + stretch).min(count(&self.best.scenario)));
            if smaller.settings.duration.0 == 0 || !self.try_it(smaller) {
                from += stretch;
            }
        }
        !self.best.cut_short
    }

    /// Tries to halve the duration of each remaining fault.
    fn calmer_faults(&mut self) {
        for position in 0..self.best.scenario.faults.len() {
            let mut calmer = self.best.scenario.clone();
            calmer.faults[position].lasts = Duration(calmer.faults[position].lasts.0 / 2);
            self.try_it(calmer);
        }
    }

    /// Returns the length of the phase with faults, in microseconds.
    fn duration(&self) -> u64 {
        self.best.scenario.settings.duration.0
    }
}

impl Scenario {
    /// Returns this run, ended at an instant.
    fn until(&self, end: Instant) -> Scenario {
        let mut shorter = self.clone();
        shorter.settings.duration = Duration(end.0);
        shorter.faults.retain(|fault| fault.at < end);
        for fault in &mut shorter.faults {
            fault.lasts = fault.lasts.min(Duration(end.0 - fault.at.0));
        }
        shorter.operations.retain(|(at, ..)| *at < end);
        shorter
    }

    /// Removes a stretch of time and everything that begins in it. Later faults and operations move forward by its
    /// length.
    fn leave_out(&mut self, from: Instant, until: Instant) {
        let stretch = until.0 - from.0;
        let is_in = |at: Instant| (from..until).contains(&at);
        let sooner = |at: Instant| if at >= until { Instant(at.0 - stretch) } else { at };
        self.settings.duration = Duration(self.settings.duration.0 - stretch);
        self.faults.retain(|fault| !is_in(fault.at));
        for fault in &mut self.faults {
            let end = fault.at + fault.lasts;
            if fault.at < from && end > from {
                fault.lasts = Duration(fault.lasts.0 - (end.min(until).0 - from.0));
            }
            fault.at = sooner(fault.at);
        }
        self.operations.retain(|(at, ..)| !is_in(*at));
        for (at, ..) in &mut self.operations {
            *at = sooner(*at);
        }
    }

    /// Returns the size for a reader: nodes, faults, operations and seconds.
    pub fn size(&self) -> (u8, usize, usize, f64) {
        let Scenario { settings, faults, operations, .. } = self;
        let operations: &[(Instant, u16, Operation)] = operations;
        (settings.nodes, faults.len(), operations.len(), settings.duration.0 as f64 / 1e6)
    }
}
