//! The questions before something is deleted for good: a node's disk, this cluster, or clusters that are not open in any tab.

use leptos::prelude::*;
use model::Command;
use page_protocol::Request;
use raft_core::NodeId;
use shell::host::{model, send};
use trace::UserAction;

use crate::common::dialog::{DELETE, START_OVER, WIPE, close, open};
use crate::common::widgets::{act, flag, text};

// These are signals, so that a question never opens with the names of the one before.
thread_local! {
    /// The node that the question is about.
    static WIPING: ArcRwSignal<NodeId> = ArcRwSignal::new(NodeId(1));
    /// The label and the clusters that the question is about. Clusters that are found later are not deleted.
    static DOOMED: ArcRwSignal<(String, Vec<String>)> = ArcRwSignal::default();
}

/// Asks whether to wipe a node's disk.
pub(crate) fn ask_to_wipe(id: NodeId) {
    WIPING.with(|it| it.set(id));
    open(WIPE);
}

/// Asks whether to delete the unused clusters.
pub(crate) fn ask_to_delete() {
    let unused = model().unused_clusters().unwrap_or_default();
    DOOMED.with(|it| it.set(unused));
    open(DELETE);
}

fn delete_doomed() {
    let (own, names) = (model().cluster_name(), DOOMED.with(|it| it.get_untracked().1));
    send(Request::DeleteUnused { own, names });
}

/// The dialogs, closed.
#[component]
pub(crate) fn DeleteDialogs() -> impl IntoView {
    view! {
        <WipeDialog />
        <DeleteDialog />
        <StartOverDialog />
    }
}

#[component]
fn WipeDialog() -> impl IntoView {
    view! {
        <dialog id="wipe-dialog" aria-labelledby="wipe-title">
            <h2 id="wipe-title">{text(|_| format!("Wipe the disk of {}?", WIPING.with(ArcRwSignal::get)))}</h2>
            <p>
                "The node is crashed and its log is deleted: its term, its vote, and every entry that it has acknowledged."
            </p>
            <p hidden=flag(|model| {
                !model.options().features.rejoin_as_learner
            })>
                "The node comes back as a learner, and votes again when it has caught up. If the voters with data are no majority, the cluster waits until you recover it. To see why this matters, switch off “rejoin as a learner” in Settings."
            </p>
            <p hidden=flag(|model| model.options().features.rejoin_as_learner)>
                <strong>"This breaks the stable storage that Raft relies on."</strong>
                " A node that has forgotten its vote can vote twice in one term, and committed entries can be \
                lost. An ordinary crash never does this. A real cluster would remove such a node and add it again as a new member."
            </p>
            <div class="dialog-buttons">
                <button autofocus on:click=act(|| close(WIPE))>
                    "Cancel"
                </button>
                <button
                    class="danger"
                    on:click=act(|| {
                        close(WIPE);
                        send(UserAction::Wipe(WIPING.with(ArcRwSignal::get_untracked)));
                    })
                >
                    "Wipe disk"
                </button>
            </div>
        </dialog>
    }
}

#[component]
fn DeleteDialog() -> impl IntoView {
    view! {
        <dialog id="delete-dialog" aria-labelledby="delete-title">
            <h2 id="delete-title">{text(|_| format!("{}?", DOOMED.with(ArcRwSignal::get).0))}</h2>
            <p>
                {text(|_| {
                    format!(
                        "This deletes all data of {}. It cannot be undone.",
                        DOOMED.with(ArcRwSignal::get).1.join(", "),
                    )
                })}
            </p>
            <div class="dialog-buttons">
                <button autofocus on:click=act(|| close(DELETE))>
                    "Cancel"
                </button>
                <button
                    class="danger"
                    on:click=act(|| {
                        close(DELETE);
                        delete_doomed();
                    })
                >
                    "Delete"
                </button>
            </div>
        </dialog>
    }
}

#[component]
fn StartOverDialog() -> impl IntoView {
    view! {
        <dialog id="start-over-dialog" aria-labelledby="start-over-title">
            <h2 id="start-over-title">"Start over with an empty cluster?"</h2>
            <p>"This deletes the logs and queues of all nodes, and the saved branches. It cannot be undone."</p>
            <div class="dialog-buttons">
                <button autofocus on:click=act(|| close(START_OVER))>
                    "Cancel"
                </button>
                <button
                    class="danger"
                    on:click=act(|| {
                        close(START_OVER);
                        send(Command::StartOver);
                    })
                >
                    "Start over"
                </button>
            </div>
        </dialog>
    }
}
