//! The answer of `ftq explore`, for people and as JSON.

use explore::{Bounds, Counterexample, End, Milestone, Progress, Report, Start, walk};
use raft_core::{Instant, Role};
use serde_json::{Map, Value, json};

use super::flags::Explore;
use crate::extension_flags::{list, names};
use crate::out::{counted, quoted, violation_to_json};

/// What no search covers.
const LEFT_OUT: &str = "runs beyond the bounds, steps between two deadlines of a node (each is before all or after all of them), \
                        more than three questions of leaders about a snapshot, reads, retries of clients, damaged disks, and \
                        whether the cluster makes progress";

/// What became of the run to a violation.
pub(super) struct Saved {
    /// Why its file could not be written.
    pub(super) failure: Option<String>,
    /// What the simulator's checkers find in it.
    pub(super) confirmed: Option<sim::check::Violation>,
}

/// Everything that the command knows after a search.
pub(super) struct Answer<'a> {
    pub(super) args: &'a Explore,
    pub(super) start: &'a Start,
    pub(super) bounds: Bounds,
    pub(super) report: &'a Report,
    pub(super) wall_seconds: f64,
    pub(super) is_interrupted: bool,
    pub(super) saved: Option<Saved>,
}

impl Answer<'_> {
    /// Returns what the case is about and the search has not seen.
    fn missing(&self) -> Vec<Milestone> {
        let subjects = self.args.case.shows.iter().copied();
        subjects.filter(|it| !self.report.milestones.contains_key(it)).collect()
    }

    /// Reports whether the search has seen all that its case promises.
    pub(super) fn keeps_its_promise(&self) -> bool {
        self.missing().iter().all(|it| !self.args.promised().contains(it))
    }

    /// Reports whether a node leads in the first state.
    fn starts_with_leader(&self) -> bool {
        let scenario = walk(self.start, &self.bounds, 0, |_| 0).scenario;
        let at = scenario.moves.last().map_or(Instant(0), |(at, _)| *at);
        let (world, _) = sim::run_up_to(&scenario, at, |_| true);
        world.nodes().any(|node| node.view().role == Role::Leader)
    }

    /// Returns why the result says less about the core than it seems to.
    fn warnings(&self) -> Vec<&'static str> {
        let (is_complete, settings) = (self.report.end == End::Complete, self.start.settings());
        let elects_nobody = is_complete && !self.report.milestones.contains_key(&Milestone::Election);
        let keeps_leader = elects_nobody && self.starts_with_leader();
        let cannot_rejoin = self.saved.is_some() && self.bounds.wipes > 0 && !settings.features.rejoin_as_learner;
        let warnings = [
            (
                keeps_leader && self.bounds.terms > 0,
                "no further leader is elected in any of these states. An election needs room for a message to each further voter of a majority: raise --messages",
            ),
            (
                elects_nobody && !keeps_leader,
                "no leader is elected in any of these states. An election needs a new term, and room for a message to each further voter of a majority: raise --terms or --messages",
            ),
            (
                is_complete && !self.start.rules().ablated().is_empty(),
                "this does not show that the rule is needless: its case can lie beyond these bounds",
            ),
            (
                cannot_rejoin && self.args.from.is_none(),
                "basic Raft does not survive a wiped disk. Add rejoin_as_learner to --features",
            ),
            (
                cannot_rejoin && self.args.from.is_some(),
                "basic Raft does not survive a wiped disk, and the saved run lacks the feature rejoin_as_learner. Save a run that has it, with `ftq sim --features`",
            ),
        ];
        warnings.into_iter().filter_map(|(applies, text)| applies.then_some(text)).collect()
    }

    fn stopped_by(&self) -> Option<&'static str> {
        match self.report.end {
            End::Complete | End::Violated(_) => None,
            End::OutOfMemory => Some("memory"),
            End::Stopped if self.is_interrupted => Some("signal"),
            End::Stopped => Some("time"),
        }
    }

    pub(super) fn to_text(&self) -> String {
        let progress = self.report.progress;
        let states = many(progress.states, "state");
        let stopped = |why: String, advice: &str| {
            let depth = counted(progress.depth, "step");
            format!("stopped {why}: {states}, no violation in any run of up to {depth}{advice}")
        };
        let mut lines = vec![match &self.report.end {
            End::Complete => format!("complete: {states}, no violation, within these bounds"),
            End::Violated(found) => self.violation_text(found),
            End::OutOfMemory => {
                stopped(format!("at the limit of {} GB", self.args.memory), ". Raise --memory, or lower a bound")
            }
            End::Stopped if self.is_interrupted => stopped("by a signal".to_owned(), ""),
            End::Stopped => stopped("at the limit of --minutes".to_owned(), ""),
        }];
        lines.extend(self.warnings().iter().map(|text| format!("warning: {text}")));
        lines.push(format!("cluster: {}", self.cluster_text()));
        lines.push(format!("bounds: {}", self.bounds_text()));
        if self.saved.is_none() {
            for (milestone, steps) in &self.report.milestones {
                lines.push(format!("seen: {}, after {}", milestone.words().1, counted(*steps, "step")));
            }
            for milestone in self.missing() {
                lines.push(format!("not seen: {}", milestone.words().1));
            }
            lines.push(format!("left out: {LEFT_OUT}"));
            lines.push(format!(
                "the chance that two states have the same fingerprint, and one of them was missed: {:.1e}",
                progress.collision_chance()
            ));
        }
        if progress.represented > progress.states {
            let all = grouped(progress.represented);
            lines.push(format!("with the nodes in every order, the {states} stand for {all}"));
        }
        lines.push(format!(
            "{states} in {:.1} s, {} a second, {:.2} GB; {} of the core served {}",
            self.wall_seconds,
            grouped((progress.states as f64 / self.wall_seconds) as u64),
            progress.bytes as f64 / 1e9,
            many(progress.real_steps, "step"),
            many(progress.transitions, "transition"),
        ));
        lines.join("\n") + "\n"
    }

    fn violation_text(&self, found: &Counterexample) -> String {
        let (guarantee, steps) = (found.violation.guarantee.name(), counted(found.steps.len() as u64, "step"));
        let mut lines = vec![format!("{guarantee} violated after {steps}: {}", found.violation.detail)];
        lines.extend((1..).zip(&found.steps).map(|(number, step)| format!("{number:>4}. {step}")));
        if let Some(Saved { failure, confirmed }) = &self.saved {
            lines.push(match confirmed {
                Some(same) if same.guarantee == found.violation.guarantee => format!("the simulator agrees: {same}"),
                Some(other) => format!("the simulator stops at another violation: {other}"),
                None => "the simulator's own checkers find no violation in this run".to_owned(),
            });
            let file = quoted(&self.args.trace);
            lines.push(match failure {
                Some(why) => format!("the run was not saved: {why}"),
                None => format!("see it with `ftq open {file}` or `ftq replay {file} --until violation`"),
            });
        }
        lines.join("\n")
    }

    fn cluster_text(&self) -> String {
        let settings = self.start.settings();
        let mut parts = vec![counted(settings.founders(), "node")];
        parts.extend((settings.spares > 0).then(|| counted(settings.spares, "spare node")));
        parts.push(match (&self.args.from, self.args.at) {
            (Some(file), Some(seconds)) => format!("from {seconds} s of {}", quoted(file)),
            _ => "from empty disks".to_owned(),
        });
        parts.push(format!("features {}", list(&names(settings.features))));
        parts.push(match self.snapshot_after() {
            Some(entries) => format!("a snapshot after {}", counted(entries, "entry")),
            None => "no snapshots".to_owned(),
        });
        let ablated = self.start.rules().ablated();
        parts.extend(ablated.iter().map(|rule| format!("without the rule `{}`", rule.name())));
        parts.extend(trace::edits::label(&settings.edits));
        parts.extend(self.args.guess.then(|| "wiped nodes guess".to_owned()));
        parts.join(", ")
    }

    fn snapshot_after(&self) -> Option<u64> {
        Some(self.start.settings().compact_after).filter(|entries| *entries != u64::MAX)
    }

    /// Returns each bound with the name of its flag.
    fn named_bounds(&self) -> [(&'static str, u8); 8] {
        let bounds = self.bounds;
        [
            ("terms", bounds.terms),
            ("commands", bounds.commands),
            ("messages", bounds.messages),
            ("writes", bounds.writes),
            ("crashes", bounds.crashes),
            ("wipes", bounds.wipes),
            ("changes", bounds.changes),
            ("transfers", bounds.transfers),
        ]
    }

    fn bounds_text(&self) -> String {
        let flags = self.named_bounds().map(|(name, value)| format!("--{name} {value}"));
        format!("{}; a log grows by at most {}", flags.join(" "), counted(self.bounds.entries(), "entry"))
    }

    pub(super) fn to_json(&self) -> Value {
        let (progress, settings) = (self.report.progress, self.start.settings());
        let bounds = self.named_bounds().map(|(name, value)| (name.to_owned(), json!(value)));
        let milestones = self.report.milestones.iter();
        let mut object = json!({
            "complete": self.report.end == End::Complete,
            "stopped_by": self.stopped_by(),
            "violation": null,
            "nodes": settings.nodes,
            "founders": settings.founders(),
            "features": names(settings.features),
            "snapshot_after": self.snapshot_after(),
            "ablated": Vec::from_iter(self.start.rules().ablated().iter().map(|rule| rule.name())),
            "edits": Vec::from_iter(settings.edits.all().iter().map(trace::edits::text)),
            "bounds": Map::from_iter(bounds),
            "states": progress.states,
            "represented_states": progress.represented,
            "transitions": progress.transitions,
            "depth": progress.depth,
            "node_states": progress.node_states,
            "real_steps": progress.real_steps,
            "collision_chance": progress.collision_chance(),
            "seen": Map::from_iter(milestones.map(|(it, steps)| (it.words().0.to_owned(), json!(steps)))),
            "not_seen": Vec::from_iter(self.missing().iter().map(|it| it.words().0)),
            "warnings": self.warnings(),
            "left_out": LEFT_OUT,
            "memory_bytes": progress.bytes,
            "wall_seconds": self.wall_seconds,
            "interrupted": self.is_interrupted,
        });
        if let (End::Violated(found), Some(saved)) = (&self.report.end, &self.saved) {
            object["violation"] = json!({
                "property": found.violation.guarantee.name(),
                "detail": found.violation.detail,
                "steps": found.steps,
                "simulator": saved.confirmed.as_ref().map(violation_to_json),
                "file": saved.failure.is_none().then(|| self.args.trace.to_string_lossy()),
                "not_saved": saved.failure,
            });
        }
        object
    }
}

/// Returns the line that shows a running search.
pub(super) fn progress_text(progress: &Progress) -> String {
    let (states, gigabytes) = (many(progress.states, "state"), progress.bytes as f64 / 1e9);
    format!("depth {}: {states}, {gigabytes:.1} GB", progress.depth)
}

/// Returns a number that can be large, with its noun.
fn many(count: u64, name: &str) -> String {
    let plural = if count == 1 { "" } else { "s" };
    format!("{} {name}{plural}", grouped(count))
}

/// Returns a number with commas between its thousands.
fn grouped(number: u64) -> String {
    match number {
        0..1_000 => number.to_string(),
        _ => format!("{},{:03}", grouped(number / 1_000), number % 1_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_progress_counts_its_states() {
        let line = |states| progress_text(&Progress { states, ..Progress::default() });
        assert_eq!(line(1), "depth 0: 1 state, 0.0 GB");
        assert_eq!(line(1_001), "depth 0: 1,001 states, 0.0 GB");
    }
}
