//! The one thing to try next.

use leptos::prelude::*;
use node::protocol::{AdminRequest, MessageAction};
use page_protocol::Request;
use raft_core::{Feature, NodeId, Standing};
use story::diagnosis::best_log;
use story::{Suggestion, as_in_paper};
use trace::UserAction;
use web_sys::MouseEvent;

use super::wall;
use crate::control::app::app;
use crate::views::common::widgets::{self, flag, text};
use crate::views::learn::gallery;
use crate::views::queue::queue_box;
use crate::views::ring::{links, members};
use crate::views::settings::delete_dialogs;

/// The question, and the button that answers it. *Push* and *Repair* have their own buttons.
#[component]
pub(crate) fn NextStep() -> impl IntoView {
    let next = Memo::new(move |_| {
        let app = app();
        app.signals.changes.track();
        let next = app.stage_suggestion();
        next.filter(|next| !matches!(next, Suggestion::Push | Suggestion::RepairAll))
    });
    let said = move |say: fn(&Suggestion) -> String| {
        text(move |_| next.with(|next| next.as_ref().map(say).unwrap_or_default()))
    };
    // The second half of a double click would carry out the next suggestion.
    let accept = widgets::on(move |event: MouseEvent| {
        if let Some(next) = next.get_untracked().filter(|_| event.detail() < 2) {
            carry_out(next);
        }
    });
    view! {
        <div class="next-step">
            <p>{said(Suggestion::question)}</p>
            <button class="next" data-do="suggestion" aria-description=said(Suggestion::question)
                data-next="[data-do=slow-pause]"
                hidden=flag(move |_| next.read().is_none()) on:click=accept>{said(Suggestion::label)}</button>
        </div>
    }
}

/// Does what a suggestion says.
pub(crate) fn carry_out(suggestion: Suggestion) {
    let app = app();
    let transfer = |id: NodeId| UserAction::Admin(AdminRequest::TransferLeadership(Some(id)));
    match suggestion {
        Suggestion::Push => queue_box::push(),
        Suggestion::PushMany(_, count) => (0..count).for_each(|_| queue_box::push()),
        Suggestion::Pop => queue_box::pop(),
        Suggestion::CrashLeader(id) | Suggestion::Crash(id) => app.act(UserAction::Crash(id)),
        Suggestion::Start(id) => app.act(UserAction::Start(id)),
        Suggestion::StartAll => app.start_all(),
        Suggestion::Cut => wall::cut_when_ready(),
        Suggestion::TakeRule => app.open_next_dare(None),
        Suggestion::PaperRaft(_) => app.act(UserAction::SetFeatures(as_in_paper(app.options().features))),
        Suggestion::Tie => app.split_vote(),
        Suggestion::Isolate(id) => app.toggle_isolated(id),
        Suggestion::Disturb { node, pre_vote } => {
            // The settings stay as they are, so a reload ends the experiment.
            let features = app.options().features.with(Feature::PreVote, pre_vote);
            app.act(UserAction::SetFeatures(features));
            app.toggle_isolated(node);
        }
        Suggestion::ChangeSides => drop(app.change_sides()),
        Suggestion::RepairAll => links::repair_all(),
        Suggestion::Release(message, to) => {
            app.request(Request::Grab(to, message));
            app.request(Request::AlterMessage(MessageAction::Release));
        }
        Suggestion::Resume(id) => app.act(UserAction::SetPaused(id, false)),
        Suggestion::LengthenTimers(round_trip_ms) => {
            app.change_and_tell(&|settings| settings.fit_timers(round_trip_ms));
            // The nodes have stretched their timers, and would now wait many times as long.
            let first = best_log(&app.shown());
            first.into_iter().for_each(|id| app.act(UserAction::FireTimer(id)));
        }
        Suggestion::AddNode | Suggestion::AddAnother(_) => members::add(Standing::Voter),
        Suggestion::RemoveLeader(id) => members::change(id, Standing::Outside),
        Suggestion::Transfer(id) => app.act(transfer(id)),
        Suggestion::Wipe(id) => delete_dialogs::ask_to_wipe(id),
        Suggestion::Learn => gallery::open(),
    }
}
