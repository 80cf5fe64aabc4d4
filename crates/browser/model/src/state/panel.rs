//! What the recorder has reported about the runs. It sends each part again only when that part changes.

#[cfg(test)]
mod flight_tests;

use node::protocol::Arriving;
use page_protocol::{
    Ablation, Clusters, Confirmation, ElectionAccount, FromRecorder, LIVE, LineUses, OnTheWay, Progress, Retained,
    RunSummary, TimelineView, Tip, Verdict,
};
use raft_core::Instant;
use story::flights::Flights;

/// Everything that the page shows beside the cluster itself.
#[derive(Debug, Default)]
pub struct Panel {
    /// Whether the recorder has reported anything yet.
    pub is_there: bool,
    /// All runs.
    pub runs: Vec<RunSummary>,
    /// How much of the shown run is stored.
    pub retained: Retained,
    /// What the checkers found in the shown run.
    pub verdict: Verdict,
    /// The rules of Raft in the shown run.
    pub ablation: Ablation,
    /// The messages in flight that can be changed. `None` while time runs in the present.
    pub on_the_way: Option<OnTheWay>,
    /// What changed since the instant that was shown before.
    pub changed: Vec<String>,
    /// The uses of the line that the sheet *Rules* has unfolded last.
    pub uses: Option<LineUses>,
    /// The election that the card asked about last.
    pub election: Option<ElectionAccount>,
    /// The question that the recorder asks before an action.
    pub confirmation: Option<Confirmation>,
    /// Whether the last rollback can be undone.
    pub can_undo: bool,
    /// The last deletion, if it can be undone.
    pub deleted: Option<String>,
    /// The run that is being opened.
    pub opening: Option<Progress>,
    /// The file that is being made.
    pub exporting: Option<Progress>,
    /// The clusters in this browser.
    pub clusters: Clusters,
    /// The view settings of the timeline.
    pub timeline: TimelineView,
    /// A description of the timeline for screen readers.
    pub spoken: Spoken,
    /// The tooltip at the pointer.
    pub tip: Option<Tip>,
    /// The keys in the glossary for the place of the pointer on the timeline.
    pub words: String,
}

/// What a screen reader says about the timeline.
#[derive(Debug, Default)]
pub struct Spoken {
    /// The first instant that the timeline shows.
    pub first: Instant,
    /// The last instant that the timeline shows.
    pub last: Instant,
    /// The instant that the page shows.
    pub at: Instant,
    /// The description of that instant.
    pub text: String,
}

impl Panel {
    /// Stores a part that has changed. Returns messages that do not belong to the panel.
    pub fn update(&mut self, message: FromRecorder) -> Option<FromRecorder> {
        match message {
            FromRecorder::Runs(runs) => self.runs = runs,
            FromRecorder::Retained(retained) => self.retained = retained,
            FromRecorder::Verdict(verdict) => self.verdict = verdict,
            FromRecorder::Ablation(ablation) => self.ablation = ablation,
            FromRecorder::OnTheWay(on_the_way) => self.on_the_way = on_the_way,
            FromRecorder::Changed(changed) => self.changed = changed,
            FromRecorder::Uses(uses) => self.uses = Some(uses),
            FromRecorder::Election(election) => self.election = Some(election),
            FromRecorder::Confirmation(confirmation) => self.confirmation = confirmation,
            FromRecorder::CanUndoGoingBack(can_undo) => self.can_undo = can_undo,
            FromRecorder::Deleted(deleted) => self.deleted = deleted,
            FromRecorder::Opening(opening) => self.opening = opening,
            FromRecorder::Exporting(exporting) => self.exporting = exporting,
            FromRecorder::Clusters(clusters) => self.clusters = clusters,
            FromRecorder::TimelineView(view) => self.timeline = view,
            FromRecorder::Spoken { first, last, at, text } => self.spoken = Spoken { first, last, at, text },
            FromRecorder::Tip(tip) => self.tip = tip,
            FromRecorder::Words(words) => self.words = words,
            other => return Some(other),
        }
        self.is_there = true;
        None
    }

    /// Updates the list of messages from what the nodes reported, while time is stopped in the present. Returns whether
    /// it changed.
    ///
    /// The recorder can report the fate of a message only after it has ordered the inputs of all nodes, and for this
    /// time has to pass.
    pub fn follow(&mut self, flights: &Flights, now: Instant) -> bool {
        let Some(listed) = &mut self.on_the_way else {
            return false;
        };
        let mut is_changed = false;
        listed.messages.retain_mut(|(_, arriving)| {
            let flight = flights.arriving(now).find(|flight| flight.id == arriving.message);
            let arrives = flight.map(|flight| flight.ends);
            is_changed |= arrives != Some(arriving.arrives);
            arriving.arrives = arrives.unwrap_or_default();
            arrives.is_some()
        });
        // The recorder may have listed only some of many messages. If it listed all, further ones were sent since.
        for flight in flights.arriving(now).filter(|_| listed.more == 0) {
            if listed.messages.iter().all(|(_, arriving)| arriving.message != flight.id) {
                let arriving =
                    Arriving { message: flight.id, sent: flight.sent, arrives: flight.ends, summary: flight.summary };
                listed.messages.push((flight.to, arriving));
                is_changed = true;
            }
        }
        is_changed
    }

    /// Returns the run that is shown.
    pub fn shown(&self) -> Option<&RunSummary> {
        self.runs.iter().find(|run| run.is_shown)
    }
}

/// Returns the label of the button that shows a run. The live run stays recognizable when a person names it.
pub fn label(run: &RunSummary) -> String {
    const LIVE_NAME: &str = "Live";
    let name =
        if run.id == LIVE && run.name != LIVE_NAME { format!("{LIVE_NAME}: {}", run.name) } else { run.name.clone() };
    match run.branched_from {
        Some(_) => format!("↳ {name} "),
        None => name,
    }
}

/// Reports whether a person or a file gave a run this name. Only the names that the recorder gives are translated.
pub fn is_own_name(name: &str) -> bool {
    let stem = name.trim_end_matches(", all rules").trim_end_matches(", simulated");
    let stem = stem.trim_end_matches(|sign: char| sign.is_ascii_digit() || sign == ' ');
    ![
        "Live",
        "Branch",
        "Opened run",
        "Earlier visit",
        "Empty disks",
        "Future",
        "The way to the logs",
        "From the logs",
        "Loss of entry",
        "Candidate",
    ]
    .contains(&stem)
        && !name.starts_with("Live, ")
        && !is_name_of_found_run(stem)
}

/// Reports whether the page gives such names to the runs of a verdict, or has done so in an earlier release.
fn is_name_of_found_run(name: &str) -> bool {
    matches!(
        name.split_once('“').map(|(kind, _)| kind),
        Some("Unsafe: " | "Stuck: " | "Wrong step: " | "Shortest run without " | "Reduced run without ")
    )
}

#[cfg(test)]
mod tests {
    use page_protocol::RunId;

    use super::*;

    #[test]
    fn the_live_run_is_called_live_under_any_name() {
        let run = |id, name: &str, branched_from| RunSummary {
            id,
            node_names: Vec::new(),
            name: name.to_owned(),
            branched_from,
            acts: Vec::new(),
            span: None,
            bytes: 0,
            notes: Vec::new(),
            is_shown: true,
            is_ablated: false,
            is_edited: false,
            is_altered: false,
            is_recomputable: false,
        };
        for (run, expected) in [
            (run(LIVE, "Live", None), "Live"),
            (run(LIVE, "Lesson 3", None), "Live: Lesson 3"),
            (run(RunId(4), "Lesson 3", None), "Lesson 3"),
            (run(RunId(5), "Branch 1", Some((LIVE, Instant(7)))), "↳ Branch 1 "),
        ] {
            assert_eq!(label(&run), expected);
        }
    }
}
