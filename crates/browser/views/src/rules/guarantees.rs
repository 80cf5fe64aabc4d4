//! The list of guarantees behind the verdict.

use leptos::prelude::*;
use model::state::panel::Panel;
use model::state::rules::verdict::VerdictClaim;
use raft_core::Source;
use trace::Guarantee;

use crate::common::dialog::{GUARANTEES as DIALOG, close};
use crate::common::widgets::{act, panel_text};

/// Each guarantee that the page checks, with its meaning and its source.
const GUARANTEES: [(Guarantee, &str, Source); 13] = [
    (Guarantee::ElectionSafety, "A term has at most one leader.", Source::Properties),
    (Guarantee::OneVoteATerm, "A node keeps its vote for the whole term, even after a crash.", Source::Elections),
    (Guarantee::LeaderAppendOnly, "A leader only adds entries to its log.", Source::Properties),
    (Guarantee::LogMatching, "Logs with an entry of the same index and term are equal up to it.", Source::Properties),
    (
        Guarantee::LeaderCompleteness,
        "A leader has every entry that was committed in an earlier term.",
        Source::Properties,
    ),
    (Guarantee::StateMachineSafety, "Two nodes never apply different entries at the same index.", Source::Properties),
    (
        Guarantee::CommittedIsDurable,
        "A committed entry is on the disks of a majority, and stays there.",
        Source::Replication,
    ),
    (Guarantee::AcknowledgedIsDurable, "A node writes to disk before it sends what depends on it.", Source::Summary),
    (Guarantee::RecoveredWhole, "A restarted node still has everything that it flushed.", Source::Summary),
    (
        Guarantee::Monotonic,
        "The term on a node's disk never decreases. Its commit index decreases only when it restarts.",
        Source::Summary,
    ),
    (Guarantee::AppliedOnce, "A write that a client sends again counts once.", Source::Clients),
    (
        Guarantee::Linearizable,
        "Clients are answered as by one queue that does one operation at a time.",
        Source::Clients,
    ),
    (Guarantee::ItemsAccounted, "Every item comes out once, in order.", Source::FtQueue),
];

/// The dialog, closed.
#[component]
pub(crate) fn Guarantees() -> impl IntoView {
    let judged = |panel: &Panel| {
        let verdict = &panel.verdict;
        let calls = match &verdict.calls_unjudged {
            Some(why) => format!("The answers to clients cannot be checked: {why}."),
            None => format!(
                "{} answers to clients, up to {:.1} s, were checked.",
                verdict.judged,
                verdict.upto.0 as f64 / 1e6
            ),
        };
        match (&verdict.violation, &verdict.unjudged) {
            (Some(violation), _) if matches!(VerdictClaim::of(verdict), VerdictClaim::WrongStep(..)) => {
                format!("A node took a wrong step: {violation}.")
            }
            (Some(violation), _) => format!("A guarantee was violated: {violation}."),
            (None, Some(why)) => format!("This run cannot be checked: {why}."),
            (None, None) => format!("All guarantees hold for {} committed entries. {calls}", verdict.committed),
        }
    };
    view! {
        <dialog id="guarantees-dialog" class="help" aria-labelledby="guarantees-title">
            <h2 id="guarantees-title">"What is checked"</h2>
            <p>{panel_text(judged)}</p>
            <dl class="checked-guarantees">
                {GUARANTEES
                    .iter()
                    .map(|(guarantee, means, source)| {
                        view! {
                            <dt>{guarantee.name()}</dt>
                            <dd>{*means}" "<small>{source.to_string()}</small></dd>
                        }
                    })
                    .collect_view()}
            </dl>
            <p class="hint">
                "The checkers see only what the nodes report, write and answer. They share no code with the nodes, and work while the cluster runs."
            </p>
            <div class="dialog-buttons">
                <button autofocus on:click=act(|| close(DIALOG))>
                    "Close"
                </button>
            </div>
        </dialog>
    }
}

/// Says in plain words what the violation of the shown run means.
pub fn what_happened(panel: &Panel) -> String {
    let violation = panel.verdict.violation.as_ref();
    match violation.and_then(|first| GUARANTEES.iter().find(|(guarantee, ..)| *guarantee == first.guarantee)) {
        Some((Guarantee::RecoveredWhole, ..)) => {
            "A node restarted and had forgotten something that it must keep: its vote, its term or entries.".to_owned()
        }
        Some((_, means, _)) => format!("This guarantee is violated: {means}"),
        None => String::new(),
    }
}
