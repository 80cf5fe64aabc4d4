//! Faults that last, such as a cut link: which have begun and not ended, by their subject.

use std::collections::BTreeMap;

use crate::RunEventKind;

/// The lasting faults of a run. Each fault has a unique number, also among the faults of the run that this one branched from.
#[derive(Clone, Debug, Default)]
pub struct Faults {
    /// The subjects of all faults whose numbers a branch may name, such as `crash 3`.
    begun: BTreeMap<usize, String>,
    /// The faults that have not ended: the number of each subject's fault.
    open: BTreeMap<String, usize>,
    /// The number of the next fault.
    next: usize,
}

impl Faults {
    /// Starts without faults. The first one gets the number `next`.
    pub fn from(next: usize) -> Faults {
        Faults { next, ..Faults::default() }
    }

    /// Returns the faults of a run that continues from this one, at an instant when the faults with the numbers `open`
    /// had not ended. New faults of that run get `next` or higher numbers.
    #[must_use]
    pub fn continued(&self, open: impl IntoIterator<Item = usize>, next: usize) -> Faults {
        let open = open.into_iter().filter_map(|number| Some((self.begun.get(&number)?.clone(), number)));
        Faults { open: open.collect(), begun: self.begun.clone(), next: self.next.max(next) }
    }

    /// Returns the subject of a fault that began in this run or in a run that it continues from.
    pub fn about(&self, fault: usize) -> Option<&str> {
        self.begun.get(&fault).map(String::as_str)
    }

    /// Forgets the subjects of faults that have ended, except those for which `known` returns true. Call it when no
    /// branch can start any more at an instant when the others lasted.
    pub fn forget_all_but(&mut self, known: impl Fn(usize) -> bool) {
        let open: Vec<usize> = self.open.values().copied().collect();
        self.begun.retain(|fault, _| known(*fault) || open.contains(fault));
    }

    /// Begins a fault of a subject, described by `text`, or ends it with `None`. A fault that the subject already has ends first.
    /// Returns the events to report.
    pub fn set(&mut self, about: String, text: Option<String>) -> Vec<RunEventKind> {
        let ended = self.open.remove(&about).map(|fault| RunEventKind::FaultEnded { fault });
        let began = text.map(|text| {
            let fault = self.next;
            self.next += 1;
            self.begun.insert(fault, about.clone());
            self.open.insert(about, fault);
            RunEventKind::FaultBegan { fault, text }
        });
        ended.into_iter().chain(began).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_that_no_branch_needs_are_forgotten() {
        let mut faults = Faults::from(1);
        for _ in 0..1_000 {
            faults.set("crash 1".to_owned(), Some("Node 1 crashed".to_owned()));
            faults.set("crash 1".to_owned(), None);
        }
        faults.set("cut 1 2".to_owned(), Some("cut".to_owned()));
        faults.forget_all_but(|fault| fault == 1_000);
        assert_eq!(faults.begun.keys().copied().collect::<Vec<_>>(), [1_000, 1_001]);
        let mut on = faults.continued([1_000, 1_001], 0);
        assert_eq!(on.set("crash 1".to_owned(), None).len(), 1);
    }
}
