//! Reports which rules of Raft are switched off in a run, what is edited and what is altered, and shows the instant at which such a run violates a guarantee.

use node::Node;
use page_protocol::{Ablation, LIVE, RunId};
use raft_core::{Edits, Instant, Rule, Rules};
use sim::check::Violation;
use trace::ReportedViolation;
use trace::rules::{self, title, titles};
use trace::tape::ClusterAt;

use super::Recording;
use super::branches::ActionFilter;
use crate::run::Run;

/// How long the shown instant stays after an action, in wall milliseconds. One click can send several actions, such as the cuts of a
/// partition, and all of them are meant for the same instant.
const QUIET_MS: f64 = 300.0;

/// Watches for the first violation of an ablated or altered run.
#[derive(Default)]
pub(super) struct ViolationWatch {
    /// The violation of the live run that is already known.
    live: Option<Instant>,
    /// The run and the instant that were shown after the latest action, while it may have caused a first violation.
    acted: Option<(RunId, Option<Instant>)>,
    /// The wall time of the first frame after that action, in milliseconds.
    since_ms: Option<f64>,
}

impl Run {
    /// Returns the rules without which a node has run up to an instant, here or in the runs before this one.
    pub fn rules_off(&self, until: Instant) -> Vec<Rule> {
        let off = self.checked_run.tape.ablations.until(until);
        off.into_iter().map(|(rule, _)| rule).collect()
    }

    /// Returns the label that names those rules; `None` if the run is not ablated.
    fn ablation_label(&self) -> Option<String> {
        rules::label(&self.rules_off(Instant::NEVER))
    }

    /// Reports whether a node has run without a rule.
    pub fn is_ablated(&self) -> bool {
        !self.rules_off(Instant::NEVER).is_empty()
    }

    /// Returns its edits.
    pub(crate) fn edits(&self) -> &Edits {
        &self.checked_run.tape.ablations.edits
    }

    /// Returns those that they follow at an instant.
    pub fn edits_at(&self, at: Instant) -> Edits {
        self.checked_run.tape.ablations.edits_at(at)
    }

    /// Reports whether it has any.
    pub fn is_edited(&self) -> bool {
        !self.edits().is_empty()
    }

    /// Reports whether a person has altered a node up to an instant, here or in the runs before this one.
    pub(crate) fn is_altered(&self, until: Instant) -> bool {
        self.checked_run.tape.ablations.alterations_until(until).next().is_some()
    }

    /// Reports whether the page's own cluster may be rolled back to an instant of this run. It would keep the damage of
    /// an alteration.
    pub(super) fn may_replace_live(&self, at: Instant) -> bool {
        self.is_own && !self.is_altered(at)
    }

    /// Returns the words that mark this run wherever it is shown: any of `edited`, `ablated` and `altered`.
    pub(crate) fn marks(&self) -> Vec<&'static str> {
        let marks = [
            (self.is_edited(), "edited"),
            (self.is_ablated(), "ablated"),
            (self.is_altered(Instant::NEVER), "altered"),
        ];
        marks.into_iter().filter_map(|(is, mark)| is.then_some(mark)).collect()
    }

    /// Returns the line that says in pictures and exports what is edited, which rules were off and what was altered last, if anything.
    pub(crate) fn label(&self) -> Option<String> {
        let last = self.checked_run.tape.ablations.alterations.last();
        let altered = last.map(|(_, alteration)| format!("altered: {alteration}"));
        let parts = [trace::edits::label(self.edits()), self.ablation_label(), altered];
        let parts = Vec::from_iter(parts.into_iter().flatten());
        (!parts.is_empty()).then(|| parts.join(" · "))
    }

    /// Returns the name of a file about this run, without an extension. It ends with the run's marks, such as `-ablated`.
    pub(crate) fn labelled(&self, name: &str) -> String {
        let ending: String = self.marks().iter().flat_map(|mark| ["-", mark]).collect();
        [name.trim_suffix(&ending), &ending].concat()
    }

    /// Returns the first violation.
    pub fn first_violation(&self) -> Option<ReportedViolation> {
        self.failures().violation.as_ref().map(Violation::reported)
    }

    /// Returns the instant of the first violation, if the run is edited, or a rule was off or a node was altered before it.
    fn provoked_violation(&self) -> Option<Instant> {
        let at = (!self.marks().is_empty()).then(|| self.first_violation())??.at;
        (self.is_edited() || self.is_altered(at) || !self.rules_off(at).is_empty()).then_some(at)
    }

    /// Returns the same if only a rule can be the cause.
    pub fn ablated_violation(&self) -> Option<Instant> {
        self.provoked_violation().filter(|at| !self.is_edited() && !self.is_altered(*at))
    }

    /// Returns a sentence about the rules whose absence led to the violation at this instant.
    fn finding(&self, at: Instant) -> String {
        let off = self.rules_off(at);
        if self.checked_run.report().cause.is_some() {
            return format!("Lost data explains this violation. The nodes also ran without {}.", titles(&off));
        }
        match (off.as_slice(), self.preventing.as_deref()) {
            ([rule], _) | (_, Some([rule])) => {
                format!("The rule “{}” ({}) would have prevented this violation.", title(*rule), rule.source())
            }
            (_, None) => format!(
                "The nodes ran without {}. The run is being repeated to find the rule that matters.",
                titles(&off)
            ),
            (_, Some([])) => format!(
                "Together, the rules {} would have prevented this violation. Repeating the run did not single out one of them.",
                titles(&off)
            ),
            (_, Some(rules)) => format!("Each of the rules {} would have prevented this violation.", titles(rules)),
        }
    }
}

impl Recording {
    /// Returns the rules in force at an instant of a run: those of a running node, or else those with which one would start.
    pub fn rules_at(&self, run: &Run, moment: &ClusterAt) -> Rules {
        self.setting_at(run, moment, Node::rules).unwrap_or_default()
    }

    /// Describes the rules of the shown run for the page.
    pub(super) fn ablation(&self) -> Ablation {
        let (run, at) = self.shown();
        let ablations = &run.checked_run.tape.ablations;
        Ablation {
            rules: self.view.rules,
            edits: run.edits().clone(),
            follows_edits: !run.edits_at(at).is_empty(),
            has_lacked_rule: !ablations.until(at).is_empty(),
            label: run.ablation_label(),
            finding: run.ablated_violation().map(|at| run.finding(at)),
            alterations: ablations.alterations.iter().map(|(_, alteration)| *alteration).collect(),
        }
    }

    /// Shows a new violation of the ablated or altered live run, if a person watches its present.
    pub(super) fn show_live_violation(&mut self) {
        let live = self.live();
        // After a rollback, the live run inherits the violations before it.
        let violated = live.provoked_violation().filter(|at| *at > live.left());
        let is_new = std::mem::replace(&mut self.violation_watch.live, violated) != violated;
        if is_new && self.view.run == LIVE && self.view.at.is_none() {
            self.look(violated);
        }
    }

    /// Changes the shown branch for a person. If that causes the first violation of an ablated or altered history, a later frame shows it.
    pub(crate) fn watch_for_violation(
        &mut self,
        filter: &mut dyn ActionFilter,
        change: impl FnOnce(&mut Recording, &mut dyn ActionFilter),
    ) {
        let is_clean = |(run, _): (&Run, Instant)| run.provoked_violation().is_none();
        let is_first =
            self.violation_watch.acted.is_some() || self.lineage(self.run_shown(), Instant::NEVER).all(is_clean);
        change(self, filter);
        // In a challenge, the next action is often meant for the same instant.
        let moves = is_first && !filter.protects(self.view.run);
        // A story leads to the violation by itself.
        let moves = moves && !self.stories.are_wanted;
        self.violation_watch.acted = moves.then_some((self.view.run, self.view.at));
        self.violation_watch.since_ms = None;
    }

    /// Shows the violation that the latest actions caused, unless the person has gone elsewhere since.
    pub(super) fn show_caused_violation(&mut self, wall_ms: f64) {
        let watch = &mut self.violation_watch;
        if watch.acted.is_none() || wall_ms - *watch.since_ms.get_or_insert(wall_ms) < QUIET_MS {
            return;
        }
        if watch.acted.take() == Some((self.view.run, self.view.at))
            && let Some(at) = self.run_shown().provoked_violation()
        {
            self.look(Some(at));
        }
    }
}
