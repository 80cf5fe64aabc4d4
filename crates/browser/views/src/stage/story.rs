//! The list *What happens*: the sentences of the shown run, under the headings of their episodes.

use std::cell::Cell;

use leptos::html::Div;
use leptos::prelude::*;
use model::Model;
use model::player::PlayerCommand;
use model::state::inside::sentence_message::message_of;
use model::state::questions;
use shell::host::{model, send};
use shell::signals::signals;
use shell::{browser, frames};
use story::flights::Flight;
use story::{Cost, Episode, Place, Sentence};

use super::last_visit::LastVisit;
use crate::cards;
use crate::common::canvas;
use crate::common::widgets::{Item, act, current, flag, item, list, text};

/// The number of episodes of the live run that a person can scroll back to.
const EPISODES_SHOWN: usize = 20;

thread_local! {
    /// Where the page has scrolled the list last, in pixels.
    static SCROLLED_TO: Cell<i32> = const { Cell::new(0) };
}

/// The whole panel.
#[component]
pub(crate) fn StoryPanel() -> impl IntoView {
    let log = NodeRef::<Div>::new();
    log.on_load(|log| canvas::watch_size(&log));
    follow_newest(log);
    let episodes = list(Box::new(|| {
        let model = model();
        signals().story.track();
        let story = model.shown_story();
        let all = story.episodes();
        let first_own = model.other_story().map_or(u32::MAX, |other| other.first_own);
        let live_count = all.partition_point(|episode| episode.number < first_own);
        story::last_episodes(&all[..live_count], EPISODES_SHOWN).chain(&all[live_count..]).map(episode).collect()
    }));
    view! {
        <section class="story" aria-label="Story" tabindex="-1">
            <LastVisit />
            <h3>"What happens"</h3>
            <div class="story-log" role="log" aria-label="What happens" node_ref=log>
                {episodes}
            </div>
        </section>
    }
}

/// Scrolls to the shown sentence whenever that is another one, unless a person has scrolled away from the last one.
fn follow_newest(log: NodeRef<Div>) {
    let seen = Cell::new((None::<Place>, 0));
    frames::on_frame(move || {
        let model = model();
        let Some(log) = log.get_untracked() else {
            return;
        };
        let state = (model.shown_place(), log.client_height());
        let before = seen.replace(state);
        if before == state {
            return;
        }
        let is_same_episode = before.0.map(|it| it.episode) == state.0.map(|it| it.episode);
        let is_away = log.scroll_top() < SCROLLED_TO.get().min(log.scroll_height() - log.client_height()) - 1;
        if !(is_away && is_same_episode) || model.shows_past() {
            // By then, the new elements exist.
            browser::next_frame(move || {
                if let Some(last) = browser::find(".episode li.shown").or_else(|| browser::find(".episode.current")) {
                    log.set_scroll_top(last.offset_top() + last.offset_height() - log.client_height());
                    SCROLLED_TO.set(log.scroll_top());
                }
            });
        }
    });
}

fn is_current(model: &Model, episode: u32) -> bool {
    model.shown_place().is_some_and(|place| place.episode == episode)
}

fn episode(episode: &Episode) -> Item {
    let (number, began, heading) = (episode.number, episode.began, episode.heading.clone());
    item(format!("{number} {} {heading}", began.0), move || {
        let sentences = list(Box::new(move || {
            let model = model();
            signals().story.track();
            let story = model.shown_story();
            let episode = story.episode(number);
            let all = episode.into_iter().flat_map(|episode| &episode.sentences);
            let cost = |told: usize| episode?.cost(told - 1);
            let place = |told| Place { episode: number, told };
            (1..).zip(all).map(|(told, it)| sentence(place(told), it, cost(told))).collect()
        }));
        let class = text(move |model| if is_current(model, number) { "episode current" } else { "episode" }.to_owned());
        view! {
            <div class=class>
                <h4>{heading}</h4>
                <ol>{sentences}</ol>
            </div>
        }
    })
}

fn sentence(place: Place, told: &Sentence, cost: Option<Cost>) -> Item {
    let (at, words) = (told.at, told.claim.to_string());
    let (question, differs) = (questions::of_sentence(told), told.claim.first_difference().is_some());
    let is_pre_vote = matches!(told.claim, story::Claim::TimesOut { term: None, .. });
    let told = told.clone();
    item(format!("{} {} {words}", place.told, at.0), move || {
        let class = text(move |model| {
            match model.shown_place() {
                Some(shown) if shown == place => "shown",
                Some(shown) if shown < place => "coming",
                _ => "",
            }
            .to_owned()
        });
        // A node can send the message after the page shows the sentence, so the search repeats until it finds one.
        let message = Memo::new_with_compare(
            move |known: Option<&Option<Flight>>| {
                known.copied().flatten().or_else(|| {
                    signals().story.track();
                    message_of(&told, model().shown_lanes())
                })
            },
            |before, now| before.map(Option::is_some) != now.map(Option::is_some),
        );
        let is_unnamed = flag(move |model| is_pre_vote && model.hides_pre_votes());
        // In the present, a sentence appears when the one before it has been read.
        let is_unread =
            flag(move |model| !model.is_looking_back() && model.shown_place().is_some_and(|shown| shown < place));
        // The last action shows its cost. For an earlier one, that takes a click on the sentence.
        let is_asked = RwSignal::new(false);
        let is_last = move |model: &Model| model.has_person_acted() && is_current(model, place.episode);
        let show = act(move || {
            is_asked.set(true);
            send(PlayerCommand::GoTo(place, at));
        });
        let title = if cost.is_some() { "Show this instant, and its cost" } else { "Show this instant" };
        view! {
            <li class=class hidden=is_unread>
                <button
                    title=title
                    data-at=at.0.to_string()
                    data-why=question
                    on:click=show
                    tabindex=text(move |model| if is_current(model, place.episode) { "0" } else { "-1" }.to_owned())
                >
                    <span data-differs=differs>{words}</span>
                </button>
                <div class="sent" hidden=is_unnamed>
                    {move || current(message).map(cards::message_button)}
                </div>
                {cost
                    .map(|cost| {
                        view! {
                            <small hidden=flag(move |model| {
                                !is_asked.get() && !is_last(model)
                            })>{cost.to_string()}</small>
                        }
                    })}
            </li>
        }
    })
}
