//! Judges what a learner does on the live cluster for the task of a lesson.

use lessons::{Judge, Member, Moment, Names, Past};
use page_protocol::LIVE;
use recorder::Recording;
use trace::tape::DiskState;

use super::Learning;

/// The shortest time between two looks at the cluster, in wall milliseconds. Each rebuilds the disks of crashed nodes.
const JUDGED_EVERY_MS: f64 = 100.0;

impl Learning {
    /// Begins the task as soon as the cluster is healthy, and then follows its goals.
    pub(crate) fn judge_live_task(&mut self, recording: &mut Recording, wall_ms: f64) {
        let open = self.open.as_mut().filter(|open| open.has_live_task());
        let (Some(open), Some(live)) = (open, recording.runs.get_mut(&LIVE)) else {
            return;
        };
        let is_early = (wall_ms - self.judged_ms).abs() < JUDGED_EVERY_MS;
        if open.judge.as_ref().is_some_and(|judge| is_early || judge.solved_at.is_some()) {
            return;
        }
        self.judged_ms = wall_ms;
        let tape = &live.checked_run.tape;
        let running = || tape.members().filter_map(|id| tape.node(id));
        let disk = |id| tape.node(id).is_none().then(|| tape.disk(id, recording.now)).flatten();
        let disks: Vec<Option<DiskState>> = tape.members().map(disk).collect();
        let members = tape.members().zip(&disks).map(|(id, disk)| Member {
            id,
            runs: tape.node(id).is_some(),
            node: tape.node(id).or(disk.as_ref().map(|disk| &disk.starts_as)),
        });
        // Without a node that works, the tape stands still while time passes.
        let at = if running().all(|node| node.is_paused()) { recording.now } else { tape.reached() };
        // After a rollback, the new live run has no summary, and the task begins again.
        let begun = open.judge.take().filter(|_| live.past.is_some());
        let mut past: Past = live.past.take().unwrap_or_default();
        let moment = Moment { at, members: members.collect(), past: &past };
        let (step, _) = open.step();
        let judge = if let Some(mut judge) = begun {
            if judge.observe(step, &moment) {
                past.mark(at);
            }
            judge
        } else {
            let mut judge = Judge::new(step, &moment, Names::default());
            judge.view.needs_repair = !moment.is_healthy();
            past.begin_with(running());
            past.mark(at);
            judge
        };
        if judge.solved_at.is_some() {
            open.finish_step(0);
        } else if !judge.view.needs_repair {
            live.past = Some(past);
        }
        open.judge = Some(judge);
    }
}
