//! The list of things to try: their questions, and the answers that a person has found.

mod answers;
mod claims;
mod leader_crash;
mod steps;
#[cfg(test)]
mod tests;

use ftqueue::Label;

use super::cluster::Cluster;
use super::panel::Panel;
pub use answers::Watch;
pub use claims::HintClaim;
pub use steps::{Offer, Step, step, wants_entries};

/// Something to try.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Task {
    /// Create a queue, push and pop.
    Queue,
    /// Crash the leader.
    Crash,
    /// Inspect the votes for the leader.
    Election,
    /// Leave no majority.
    Unavailable,
    /// Give a leader an entry that it cannot commit.
    Uncommitted,
    /// Start crashed nodes again.
    Restart,
    /// Have two leaders at once.
    TwoLeaders,
    /// Compare a branch with its origin.
    Compare,
    /// Make a link.
    Share,
    /// Measure a load with and without lost messages.
    Latency,
    /// Make a node need a snapshot.
    Snapshot,
}

/// All tasks in the order in which they are suggested: each with the key under which it is stored, and its question.
pub const TASKS: [(Task, &str, &str); 11] = [
    (Task::Queue, "queue", "Use a queue. Which item leaves first?"),
    (Task::Crash, "crash", "Crash the leader. Is anything lost?"),
    (
        Task::Election,
        "election",
        "Why did this leader win, and no other node?",
    ),
    (
        Task::Unavailable,
        "unavailable",
        "When does the cluster stop answering?",
    ),
    (Task::Uncommitted, "uncommitted", "Why is an entry not committed?"),
    (Task::Restart, "restart", "Do crashed nodes catch up?"),
    (Task::TwoLeaders, "two-leaders", "Are two leaders at once dangerous?"),
    (Task::Compare, "compare", "Drop a vote in the past. What changes?"),
    (Task::Share, "share", "Send this moment to somebody. What do they get?"),
    (Task::Latency, "latency", "What do lost messages cost?"),
    (Task::Snapshot, "snapshot", "When does a node need a snapshot?"),
];

/// The result of a finished load.
#[derive(Clone, Copy, Debug)]
pub struct Measured {
    /// The number of the load.
    pub number: u64,
    /// The share of lost messages.
    pub loss_percent: f64,
    /// The median of the response times.
    pub p50_ms: f64,
    /// Their 95th percentile.
    pub p95_ms: f64,
}

/// Everything that steps and answers are computed from.
pub struct Seen<'a> {
    /// The real cluster in the present.
    pub live: &'a Cluster,
    /// What the recorder has reported.
    pub panel: &'a Panel,
    /// Whether the page shows another instant than the present.
    pub shows_past: bool,
    /// Whether the inspector shows the present leader.
    pub inspects_leader: bool,
    /// The last successful `pop` in the console: the number of its line, and its item.
    pub popped: Option<(u64, i128)>,
    /// The label of the load's queue, which is not a person's own.
    pub load_label: Label,
    /// Whether a load runs.
    pub is_loading: bool,
    /// Whether that load is the fast one of *Fill the log*.
    pub is_filling: bool,
    /// Finished loads, the last one first.
    pub loads: Vec<Measured>,
}

/// The answers that a person has found. Call [`Hints::look`] whenever something has changed, and store
/// [`Hints::stored`] if it reports a new answer.
#[derive(Debug, Default)]
pub struct Hints {
    /// The sentences that answer each task; none while it is open.
    answers: [Vec<String>; TASKS.len()],
    /// The task that a person has picked from the list.
    chosen: Option<Task>,
    /// The task whose answer is new.
    fresh: Option<Task>,
    watch: Watch,
}

impl Hints {
    /// Replaces the answers with stored ones. Skips lines that it does not know.
    pub fn restore(&mut self, stored: &str) {
        self.answers = TASKS.map(|(_, key, _)| {
            let line = stored
                .lines()
                .find_map(|line| line.strip_prefix(key)?.strip_prefix('\t'));
            line.unwrap_or_default()
                .split_terminator('\t')
                .map(str::to_owned)
                .collect()
        });
        self.fresh = self.fresh.filter(|task| self.is_done(*task));
    }

    /// Returns the answers as text: a line for each, with tabs between its key and its sentences.
    pub fn stored(&self) -> String {
        let done = TASKS.iter().filter(|(task, ..)| self.is_done(*task));
        done.map(|(task, key, _)| [*key, "\t", &self.answer(*task).join("\t"), "\n"].concat())
            .collect()
    }

    /// Answers the questions that can be answered now. Reports whether there is a new answer.
    pub fn look(&mut self, seen: &Seen) -> bool {
        let asked = self.next();
        let mut fresh = None;
        for (task, ..) in TASKS {
            // Each crash is judged anew: "Nothing is lost" must not stand beside a loss.
            if self.is_done(task) && task != Task::Crash {
                continue;
            }
            if let Some(answer) = self.watch.answer(task, seen) {
                self.answers[task as usize] = answer.iter().map(HintClaim::to_string).collect();
                if fresh.is_none() || asked == Some(task) {
                    fresh = Some(task);
                }
            }
        }
        self.watch.remember(seen);
        self.fresh = fresh.or(self.fresh);
        fresh.is_some()
    }

    /// Forgets what the cluster was like. Call this during a rollback, which is neither a crash nor a loss.
    pub fn forget_cluster(&mut self) {
        self.watch.forget_cluster();
    }

    /// Returns the sentences that answer a task; none while it is open.
    pub fn answer(&self, task: Task) -> &[String] {
        &self.answers[task as usize]
    }

    /// Reports whether a task has its tick.
    pub fn is_done(&self, task: Task) -> bool {
        !self.answer(task).is_empty()
    }

    /// Returns the task whose answer is new, or else the one to try next; `None` after the last one.
    pub fn current(&self) -> Option<Task> {
        self.fresh.or_else(|| self.next())
    }

    /// Leaves the new answer and goes on with the next open task.
    pub fn go_on(&mut self) {
        self.fresh = None;
    }

    /// Goes on with this task, and removes its tick.
    pub fn choose(&mut self, task: Task) {
        self.answers[task as usize].clear();
        (self.chosen, self.fresh) = (Some(task), None);
    }

    /// Removes all ticks.
    pub fn reset(&mut self) {
        self.restore("");
        self.chosen = None;
    }

    fn next(&self) -> Option<Task> {
        self.chosen
            .into_iter()
            .chain(TASKS.map(|(task, ..)| task))
            .find(|task| !self.is_done(*task))
    }
}
