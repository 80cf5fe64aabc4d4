//! The panel *What if…*: what else could have happened in an episode, and when its outcome was decided.

mod decision;
pub(crate) mod side_by_side;
pub mod without_rule;

use leptos::prelude::*;
use model::Command;
use model::state::inside::selection::SideTab;
use page_protocol::RunId;
use raft_core::NodeId;
use share_views::episode_link::episode_options;
use shell::browser;
use shell::episodes::Episodes;
use shell::host::{model, send};
use shell::replies::ask;
use shell::signals::signals;
use story::requests::Passage;
use story::what_if::{Change, Kind};
use views::common::widgets::{self, act, flag, item, list, text};
use web_sys::{Event, KeyboardEvent};
use what_if::messages::{FindOffer, LetWin, Offer};

use self::decision::WhenDecided;

const OFFERS_MAX: usize = 4;

#[derive(Clone, Copy, Default)]
struct Offers {
    episodes: RwSignal<Episodes>,
    chosen: RwSignal<usize>,
    passage: RwSignal<Option<Passage>>,
    /// Each what-if with its question.
    found: RwSignal<Vec<(Change, String)>>,
    /// What was tried and how often, if nothing has ended differently.
    in_vain: RwSignal<Vec<(Kind, u32)>>,
    status: RwSignal<String>,
    /// Why the node that a person has picked does not win.
    hindrance: RwSignal<String>,
    /// Grows with each search, so that the one before it ends.
    number: RwSignal<u32>,
}

impl Offers {
    /// Ends the search, and removes what it has found.
    fn clear(self) -> u32 {
        self.number.update(|number| *number += 1);
        self.passage.set(None);
        self.found.set(Vec::new());
        self.in_vain.set(Vec::new());
        self.hindrance.set(String::new());
        self.number.get_untracked()
    }

    /// Searches in the episode at a position of the list, or else in the shown one.
    fn search(self, position: Option<usize>) {
        let number = self.clear();
        self.status.set("Trying what else could have happened…".to_owned());
        browser::spawn(async move {
            let is_wanted = || self.number.get_untracked() == number;
            let status = self.find(position, &is_wanted).await.map_or_else(|why| why, str::to_owned);
            if is_wanted() {
                self.status.set(status);
            }
        });
    }

    /// Adds the offers one by one, and returns what the panel then says.
    async fn find(self, position: Option<usize>, is_wanted: &dyn Fn() -> bool) -> Result<&'static str, String> {
        let episodes = match position {
            Some(_) => self.episodes.get_untracked(),
            None => Episodes::of_shown_run().await?,
        };
        let position = position.unwrap_or(episodes.shown);
        let ends = episodes.with_consequence(position);
        let Some(passage) = episodes.passage(ends).filter(|_| is_wanted()) else {
            return Ok("");
        };
        let goes_on = episodes.all[position].ended.is_none();
        self.episodes.set(episodes);
        self.chosen.set(position);
        if goes_on {
            return Ok("This episode has not ended yet. Let it go on, or choose an earlier one.");
        }
        self.passage.set(Some(passage.clone()));
        let mut in_vain = Vec::new();
        for kind in Kind::ALL {
            let Offer { tried, found } = ask(&FindOffer(passage.clone(), kind)).await?;
            in_vain.extend((tried > 0).then_some((kind, tried)));
            if let Some((change, _)) = found {
                let question = side_by_side::question(change).await;
                self.found.write().extend(is_wanted().then_some((change, question)));
            }
            if !is_wanted() || self.found.read_untracked().len() == OFFERS_MAX {
                return Ok("");
            }
        }
        if !self.found.read_untracked().is_empty() {
            return Ok("");
        }
        self.in_vain.set(in_vain);
        Ok("No small change lets this episode end differently. These were tried:")
    }

    fn play(self, change: Change) {
        if let Some(passage) = self.passage.get_untracked() {
            browser::spawn(side_by_side::open(passage, change));
        }
    }

    async fn let_win(self, node: NodeId) {
        let Some(passage) = self.passage.get_untracked() else {
            return;
        };
        self.hindrance.set(String::new());
        let answer = ask(&LetWin(passage.clone(), node)).await;
        match answer.and_then(|found| found.map_err(|why| why.to_string())) {
            Ok(change) => side_by_side::open(passage, change).await,
            Err(why) => self.hindrance.set(why),
        }
    }

    /// Searches while the panel is open, and again when another episode is shown or has ended.
    fn follow(self) {
        let subject = Memo::new(|_| {
            let model = model();
            (signals().side_tab.get() == SideTab::WhatIf).then(|| {
                signals().version.track();
                signals().story.track();
                let place = model.shown_place().or_else(|| model.shown_story().place_at(model.shown_at()));
                let episode = place.and_then(|place| {
                    model.shown_story().episode(place.episode).map(|episode| (episode.number, episode.ended))
                });
                // An action at a picked instant has no sentence yet.
                signals().panel.track();
                let acts = model.panel().shown().map(|run| run.acts.len());
                (model.shown_run(), episode, acts.unwrap_or(0))
            })
        });
        Effect::new(move |before: Option<Option<RunId>>| {
            let before = before.flatten();
            let run = subject.get().map(|(run, ..)| run);
            let was_open = before.is_some();
            let is_open = run.is_some();
            let goes_on = matches!(subject.get(), Some((_, Some((_, None)), _)));
            untrack(|| {
                // A new action or another run needs the place for its story, unless a person asks when it was decided.
                if (goes_on || run != before) && was_open && is_open && browser::find(".when-decided[open]").is_none() {
                    return send(Command::ShowTab(SideTab::Story));
                }
                // A replay would go on to the next episode.
                if is_open
                    && !was_open
                    && model().shows_past()
                    && model().slowed().is_some_and(|slowed| !slowed.is_paused)
                {
                    send(Command::ToggleTime);
                }
                if is_open {
                    self.search(None);
                } else {
                    self.clear();
                }
            });
            run
        });
    }
}

fn close() {
    send(Command::ShowTab(SideTab::Story));
    browser::focus(".cluster [data-do=what-if]");
}

/// The whole panel.
#[component]
pub(super) fn WhatIfPanel() -> impl IntoView {
    let offers = Offers::default();
    offers.follow();
    if let Some(panel) = browser::find("#future") {
        browser::on_before(&panel, "keydown", |event: KeyboardEvent| {
            if event.key() == "Escape" {
                event.stop_immediate_propagation();
                close();
            }
        });
    }
    let found = list(Box::new(move || {
        let button = |(change, question): (Change, String)| {
            item(format!("{change:?}"), move || {
                view! {
                    <button data-do="offer" aria-haspopup="dialog" on:click=act(move || offers.play(change))>
                        {question}
                    </button>
                }
            })
        };
        offers.found.get().into_iter().map(button).collect()
    }));
    let in_vain = list(Box::new(move || {
        let line = |(kind, count): (Kind, u32)| {
            item(format!("{kind:?} {count}"), move || {
                view! {
                    <li>
                        <span>{kind.name()}</span>
                        " "
                        <small>{format!("× {count}")}</small>
                    </li>
                }
            })
        };
        offers.in_vain.get().into_iter().map(line).collect()
    }));
    let nodes = list(Box::new(move || {
        let button = |id: NodeId| {
            item(id.to_string(), move || {
                view! {
                    <button aria-label=format!("Let {id} win") on:click=act(move || browser::spawn(offers.let_win(id)))>
                        {id.0.to_string()}
                    </button>
                }
            })
        };
        (1..=signals().shown_members.get() as u8).map(NodeId).map(button).collect()
    }));
    let choose = widgets::on(move |event: Event| offers.search(event_target_value(&event).parse().ok()));
    view! {
        <div class="what-if">
            <div class="what-if-head">
                <h3>"What if…"</h3>
                <select aria-label="Episode" on:change=choose>
                    {episode_options(offers.episodes, offers.chosen)}
                </select>
                <button aria-label="Close" on:click=act(close)>
                    "✕"
                </button>
            </div>
            <div class="what-if-offers">
                {found} <p role="status">{text(move |_| offers.status.get())}</p> <ul>{in_vain}</ul>
            </div>
            <div
                class="what-if-nodes"
                hidden=flag(move |_| offers.passage.read().as_ref().and_then(Passage::election).is_none())
            >
                <span>"Or let this node win:"</span>
                {nodes}
            </div>
            <p class="what-if-hindrance" role="status">
                {text(move |_| offers.hindrance.get())}
            </p>
        </div>
        <WhenDecided />
    }
}
