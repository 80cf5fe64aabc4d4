//! Follows a learner through the goals of a task.

use page_protocol::TaskView;
use raft_core::Instant;
use trace::UserAction;

use crate::lesson::{Demand, Step};
use crate::moment::Moment;
use crate::sentence::{Caption, Holding, Names};
use crate::stage::Stage;
use crate::value::Value;

/// The progress of a task. Show it the instants of a run in order, with [`Judge::observe`].
#[derive(Clone, Debug, Default)]
pub struct Judge {
    /// The texts of the task, and the goals that are reached.
    pub view: TaskView,
    /// The instant at which the last goal was reached.
    pub solved_at: Option<Instant>,
    /// The paragraphs that describe that instant.
    pub captions: Vec<String>,
    pub(crate) names: Names,
    /// The number of demands that are met.
    met: usize,
    holding: Holding,
}

impl Judge {
    /// Creates the judge of a step's task, at the instant at which the task begins.
    pub fn new(step: &Step, moment: &Moment, names: Names) -> Judge {
        let mut judge = Judge { names, ..Judge::default() };
        let Some(task) = &step.task else { return judge };
        while let Some(demand @ Demand::Name(..)) = task.demands.get(judge.met)
            && judge.meets(demand, moment)
        {
            judge.met += 1;
        }
        let fill = |caption: &Caption| caption.fill(moment, &judge.names).0;
        let goals = task.demands.iter().filter_map(|demand| match demand {
            Demand::Goal(text, _) => Some(fill(text)),
            Demand::Name(..) => None,
        });
        judge.view = TaskView {
            text: fill(&task.text),
            goals: goals.collect(),
            hint: task.solution.as_ref().map(|(text, _)| fill(text)),
            needs_disks: task.needs_disks,
            ..TaskView::default()
        };
        judge
    }

    /// Looks at the next instant. Returns whether it reaches a goal; the caller then starts to count events again.
    pub fn observe(&mut self, step: &Step, moment: &Moment) -> bool {
        let Some(task) = step.task.as_ref().filter(|_| self.solved_at.is_none()) else {
            return false;
        };
        let mut has_reached = false;
        for demand in &task.demands[self.met..] {
            let is_goal = matches!(demand, Demand::Goal(..));
            // The events that reached one goal must not count for the next.
            if is_goal && has_reached || !self.meets(demand, moment) {
                return has_reached;
            }
            (self.met, self.holding) = (self.met + 1, Holding::default());
            self.view.reached += u32::from(is_goal);
            has_reached |= is_goal;
        }
        self.solved_at = Some(moment.at);
        self.captions = step.captions.iter().map(|text| text.fill(moment, &self.names).0).collect();
        has_reached
    }

    /// Reports whether the condition of the next goal is true, but has not lasted long enough yet.
    pub(crate) fn is_timing(&self) -> bool {
        self.holding.has_begun()
    }

    /// Lets the time for which the next goal must hold begin again.
    pub(crate) fn restart_timing(&mut self) {
        self.holding = Holding::default();
    }

    fn meets(&mut self, demand: &Demand, moment: &Moment) -> bool {
        match demand {
            Demand::Goal(_, condition) => self.holding.is_met(condition, moment, &self.names),
            Demand::Name(name, phrase) => {
                let value = phrase.value(moment, &self.names);
                let exists = !matches!(value, Value::Missing);
                self.names.0.insert(name.clone(), value);
                exists
            }
        }
    }
}

/// Carries out a learner's actions on a stage that stands at the beginning of a task. Stops when the task is solved, or
/// at `until`.
pub fn judge_attempt(
    step: &Step,
    stage: &mut dyn Stage,
    names: Names,
    actions: &[(Instant, UserAction)],
    until: Instant,
) -> Judge {
    stage.mark();
    let mut judge = Judge::new(step, &stage.moment(), names);
    let mut actions = actions.iter().peekable();
    loop {
        let has_reached = judge.observe(step, &stage.moment());
        let goes_on = if judge.solved_at.is_some() {
            false
        } else if has_reached {
            stage.mark();
            true
        } else if let Some((_, action)) = actions.next_if(|(at, _)| *at <= stage.now()) {
            stage.act(action).is_ok()
        } else {
            stage.advance(actions.peek().map_or(until, |(at, _)| *at))
        };
        if !goes_on {
            return judge;
        }
    }
}

/// Returns the score of an attempt. Changes of links that follow each other at one instant count as one action, because
/// one click isolates a node or splits the cluster.
pub fn count_actions(actions: &[(Instant, UserAction)]) -> u32 {
    let is_link = |action: &UserAction| matches!(action, UserAction::SetLink { .. });
    let together = actions.chunk_by(|one, next| one.0 == next.0 && is_link(&one.1) && is_link(&next.1));
    together.count() as u32
}
