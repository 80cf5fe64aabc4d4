//! The story of the live run, and the one thing to try next.

use std::cell::Cell;

use cluster::protocol::AdminRequest;
use leptos::html::Div;
use leptos::prelude::*;
use raft_core::{Feature, Instant, NodeId, Standing};
use trace::UserAction;

use crate::control::app::{App, app};
use crate::control::browser;
use crate::state::story::{Episode, Sentence, Suggestion};
use crate::views::widgets::{Item, act, flag, item, list, text};
use crate::views::{canvas, delete_dialogs, gallery, links, members, queue_box};

/// The number of episodes that a person can scroll back to.
const EPISODES_SHOWN: usize = 20;

/// The whole panel.
#[component]
pub(crate) fn StoryPanel() -> impl IntoView {
    let log = NodeRef::<Div>::new();
    log.on_load(|log| canvas::watch_size(&log));
    follow_newest(log);
    let episodes = list(Box::new(|| {
        let app = app();
        app.signals.story.track();
        let story = app.narration.story.borrow();
        let all = story.episodes();
        all[all.len().saturating_sub(EPISODES_SHOWN)..]
            .iter()
            .map(episode)
            .collect()
    }));
    view! {
        <section class="story" aria-label="Story" tabindex="-1">
            <h3>"What happens"</h3>
            <p class="branch-note">
                "You have changed the past. A simulation shows what would have happened: press ▶ to see it. The real cluster keeps running."
            </p>
            <NextStep />
            <div class="story-log" role="log" aria-label="What happens" node_ref=log>{episodes}</div>
        </section>
    }
}

/// Scrolls to the last sentence that is true at the shown instant, whenever that is another one.
fn follow_newest(log: NodeRef<Div>) {
    let seen = Cell::new((0, None, 0, 0));
    app().on_frame(move || {
        let app = app();
        let Some(log) = log.get_untracked().filter(|_| app.is_simple()) else {
            return;
        };
        let story = app.narration.story.borrow();
        let sentences = story.episodes().iter().flat_map(|episode| &episode.sentences);
        let coming = sentences.filter(|sentence| sentence.at > told_until(&app)).count();
        let state = (
            app.signals.story.get_untracked(),
            current(&app),
            coming,
            log.client_height(),
        );
        if seen.replace(state) != state {
            // By then, the new elements exist.
            browser::next_frame(move || {
                let last = browser::find(".episode.current li:nth-last-child(1 of :not(.coming))");
                if let Some(last) = last.or_else(|| browser::find(".episode.current h4")) {
                    log.set_scroll_top(last.offset_top() + last.offset_height() - log.client_height());
                }
            });
        }
    });
}

/// Returns the last instant whose sentences are true.
fn told_until(app: &App) -> Instant {
    app.shown().moment.as_ref().map_or(Instant::NEVER, |moment| moment.at)
}

/// Returns the number of the last episode that has begun at the shown instant.
fn current(app: &App) -> Option<u32> {
    let at = told_until(app);
    let story = app.narration.story.borrow();
    let begun = story.episodes().iter().rfind(|episode| episode.began <= at);
    begun.map(|episode| episode.number)
}

fn episode(episode: &Episode) -> Item {
    let (number, began, heading) = (episode.number, episode.began, episode.heading.clone());
    item(format!("{number} {heading}"), move || {
        let sentences = list(Box::new(move || {
            let app = app();
            app.signals.story.track();
            let story = app.narration.story.borrow();
            let told = story.episodes().iter().filter(|episode| episode.number == number);
            let all = told.flat_map(|episode| &episode.sentences).enumerate();
            all.map(|(position, told)| sentence(number, began, position, told))
                .collect()
        }));
        let class = text(move |app| {
            if current(app) == Some(number) {
                "episode current"
            } else {
                "episode"
            }
            .to_owned()
        });
        view! { <div class=class><h4>{heading}</h4><ol>{sentences}</ol></div> }
    })
}

fn sentence(episode: u32, began: Instant, position: usize, told: &Sentence) -> Item {
    let (at, colour, words) = (told.at, canvas::term_variable(told.term), told.claim.to_string());
    item(format!("{position} {words}"), move || {
        let is_coming = move |app: &App| told_until(app) < at;
        view! {
            <li class=text(move |app| if is_coming(app) { "coming" } else { "" }.to_owned()) style:--c=colour>
                <button title="Show this instant" on:click=act(move || app().look_at_live(at))
                    tabindex=text(move |app| if current(app) == Some(episode) { "0" } else { "-1" }.to_owned())>
                    <small aria-hidden="true">{format!("{} ms", at.since(began).0 / 1_000)}</small>
                    <span>{words}</span>
                </button>
            </li>
        }
    })
}

/// The question, and the button that answers it. *Push* has its own button.
#[component]
fn NextStep() -> impl IntoView {
    let next = Memo::new(|_| {
        let app = app();
        app.signals.changes.track();
        app.suggestion()
    });
    let said = move |say: fn(&Suggestion) -> String| {
        text(move |_| next.with(|next| next.as_ref().map(say).unwrap_or_default()))
    };
    let has_no_button = move || next.with(|next| matches!(next, None | Some(Suggestion::Push)));
    view! {
        <div class="next-step">
            <p id="next-question">{said(Suggestion::question)}</p>
            <button class="next" data-do="suggestion" aria-describedby="next-question" hidden=flag(move |_| has_no_button())
                on:click=act(move || next.get_untracked().into_iter().for_each(carry_out))>{said(Suggestion::label)}</button>
        </div>
    }
}

fn carry_out(suggestion: Suggestion) {
    let app = app();
    let transfer = |id: NodeId| UserAction::Admin(AdminRequest::TransferLeadership(Some(id)));
    match suggestion {
        Suggestion::Push => queue_box::push(),
        Suggestion::Pop => queue_box::pop(),
        Suggestion::CrashLeader(id) | Suggestion::Crash(id) => app.act(UserAction::Crash(id)),
        Suggestion::Start(id) => app.act(UserAction::Start(id)),
        Suggestion::StartAll => app.start_all(),
        Suggestion::Isolate(id) => app.toggle_isolated(id),
        Suggestion::Disturb { node, pre_vote } => {
            // The settings stay as they are, so a reload ends the experiment.
            let features = app.options().features.with(Feature::PreVote, pre_vote);
            app.act(UserAction::SetFeatures(features));
            app.toggle_isolated(node);
        }
        Suggestion::RepairAll => links::repair_all(),
        Suggestion::Resume(id) => app.act(UserAction::SetPaused(id, false)),
        Suggestion::AddNode | Suggestion::AddAnother(_) => members::add(Standing::Voter),
        Suggestion::RemoveLeader(id) => members::change(id, Standing::Outside),
        Suggestion::Transfer(id) => app.act(transfer(id)),
        Suggestion::Wipe(id) => delete_dialogs::ask_to_wipe(id),
        Suggestion::Learn => gallery::open(),
    }
}
