//! Questions before an action, offers to undo one, and the progress of long work.

use leptos::prelude::*;
use model::Model;
use model::state::panel::Panel;
use page_protocol::{ConfirmableAction, Progress, Request};
use shell::host::{model, notify, send};
use shell::signals::signals;
use story::recovery::{data_loss, recovers_by_itself};

use crate::common::widgets::{RequestButton, act, flag, item, panel_list, panel_text, text};

/// All of these.
#[component]
pub(crate) fn Offers() -> impl IntoView {
    view! {
        <div class="offers">
            {recovery()} {questions_and_undo()}
            {work(
                "opening",
                "Opening",
                |panel| panel.opening.as_ref(),
                "Stop opening this run; nothing changes",
                Request::CancelOpening,
            )}
            {work("making", "Making", |panel| panel.exporting.as_ref(), "Stop making this file", Request::CancelExport)}
        </div>
    }
}

/// The offer to recover a cluster that can elect no leader. Server processes have a command for that.
fn recovery() -> AnyView {
    let loss = |model: &Model| data_loss(model.shown()).filter(|_| !recovers_by_itself(model.shown()));
    let are_processes = |model: &Model| !model.shows_past() && model.shown().are_processes();
    let is_hidden = flag(move |model| {
        signals().panel.track();
        loss(model).is_none() || model.panel().confirmation.is_some()
    });
    let ask = act(|| match model().may_ask_recorder() {
        Ok(()) => send(Request::Ask(ConfirmableAction::Recover)),
        Err(why) => notify(format!("The cluster cannot be recovered: {why}.")),
    });
    view! {
        <div class="offer recovery" role="status" hidden=is_hidden>
            <span>{text(move |model| loss(model).map(|loss| loss.to_string()).unwrap_or_default())}</span>
            <span hidden=flag(move |model| {
                !are_processes(model)
            })>"Stop all nodes, and run “ftq store recover”."</span>
            <button
                data-do="recover"
                data-next="[data-do=unask]"
                hidden=flag(are_processes)
                title="Show what each copy has, and what may be lost"
                on:click=ask
            >
                "Recover…"
            </button>
        </div>
    }
    .into_any()
}

/// The question before an action, or the offer to undo the last rollback; and the offer to undo the last deletion.
fn questions_and_undo() -> AnyView {
    panel_list(|panel| {
        let mut offers = Vec::new();
        if let Some(question) = panel.confirmation.clone() {
            let (name, label) = match &question.action {
                ConfirmableAction::GoLive => ("go-live now".to_owned(), "Go on live"),
                ConfirmableAction::UndoGoingBack => ("undo now".to_owned(), "Undo"),
                ConfirmableAction::Recover => ("recover now".to_owned(), "Recover"),
                ConfirmableAction::DeleteCluster(cluster) => (format!("delete-cluster {cluster}"), "Delete"),
                ConfirmableAction::DeleteUnreadableRuns => ("delete-unreadable".to_owned(), "Delete"),
            };
            offers.push(item(format!("{name} {}", question.text), move || {
                view! {
                    <div class="offer question" role="alert">
                        <span>{question.text}</span>
                        <RequestButton name label does=Request::Confirm(question.action) />
                        <RequestButton
                            name="unask".to_owned()
                            label="Cancel"
                            title="Change nothing"
                            does=Request::Decline
                        />
                    </div>
                }
            }));
        } else if panel.can_undo {
            offers.push(item("undo".to_owned(), || {
                view! {
                    <div class="offer" hidden=flag(Model::shows_past)>
                        <span>"The cluster was rolled back."</span>
                        <RequestButton
                            name="undo".to_owned()
                            label="Undo"
                            title="Restore the undone history, and discard everything since the rollback"
                            does=Request::Ask(ConfirmableAction::UndoGoingBack)
                        />
                    </div>
                }
            }));
        }
        if let Some(text) = panel.deleted.clone() {
            offers.push(item(text.clone(), move || {
                view! {
                    <div class="offer" role="status">
                        <span>{text}</span>
                        <RequestButton
                            name="undelete".to_owned()
                            label="Undo"
                            title="Restore what was deleted"
                            does=Request::Undelete
                        />
                        <RequestButton
                            name="let-go".to_owned()
                            label="Delete permanently"
                            title="This frees its memory, and cannot be undone"
                            does=Request::ForgetDeleted
                        />
                    </div>
                }
            }));
        }
        offers
    })
}

/// The progress of long work, with a button to cancel it.
fn work(
    class: &'static str,
    does: &'static str,
    of: fn(&Panel) -> Option<&Progress>,
    cancels: &'static str,
    cancel: Request,
) -> AnyView {
    panel_list(move |panel| {
        let Some(progress) = of(panel) else { return Vec::new() };
        let (title, cancel) = (format!("{does} {}", progress.title), cancel.clone());
        let percent = move || panel_text(move |panel| of(panel).map_or(100, |progress| progress.percent).to_string());
        vec![item(title.clone(), move || {
            view! {
                <div class=format!("offer {class}")>
                    <span role="status">{title.clone()}</span>
                    <progress max="100" aria-label=format!("{title}: done so far") value=percent()></progress>
                    <span class="num">{percent()}" %"</span>
                    <RequestButton name=format!("cancel-{class}") label="Cancel" title=cancels does=cancel />
                </div>
            }
        })]
    })
}
