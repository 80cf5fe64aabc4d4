//! Plays an episode beside its what-if, sentence by sentence, and ends with their difference.

mod stage;

use leptos::prelude::*;
use page_protocol::LIVE;
use raft_core::NodeId;
use story::Tempo;
use story::requests::{EpisodeRequest, Pair, Passage, Still};
use story::what_if::Change;
use web_sys::KeyboardEvent;

use crate::control::app::app;
use crate::control::browser::{self, site_files};
use crate::control::language::translated;
use crate::control::layout::Layout;
use crate::control::what_if::episodes::ask;
use crate::state::inspector::selection::SideTab;
use crate::state::rules;
use crate::views::asking::what_if_button;
use crate::views::common::dialog;
use crate::views::common::screen::Slide;
use crate::views::common::widgets::{self, act, item, list, text};
use crate::views::share::episode_link;
use crate::views::stage::lit_sentence;

const DIALOG: &str = "side-by-side";
/// How long the messages of a sentence move, and how long a sentence stays at least. In wall milliseconds.
const MOTION_MS: f64 = 700.0;
const STEP_MS_MIN: f64 = 1_200.0;

/// What is played.
#[derive(Clone)]
struct Subject {
    passage: Passage,
    change: Change,
    question: String,
    pair: Pair,
}

impl Subject {
    /// Returns the step that tells the difference. It follows the sentences of both runs.
    fn last_step(&self) -> usize {
        self.pair.tracks[0].len().max(self.pair.tracks[1].len())
    }

    /// Returns the sentence of one side at a step, the node that it lights, and its instant. The shorter story waits at its end.
    fn at(&self, side: usize, step: usize) -> (String, Option<NodeId>, &Still) {
        let (track, end) = (&self.pair.tracks[side], &self.pair.ends[side]);
        match track.get(step).or(track.last()).filter(|_| step < self.last_step()) {
            Some((Some(claim), still)) => (claim.to_string(), claim.actor(), still),
            Some((None, still)) => (self.change.sentence().unwrap_or_default(), None, still),
            None => {
                let outcome = [&self.pair.ending.real, &self.pair.ending.other][side];
                (String::new(), outcome.leader.map(|(id, _)| id), end)
            }
        }
    }

    /// Returns how long a step stays: until a person has read what is new in it.
    fn wait_ms(&self, step: usize, tempo: Tempo) -> f64 {
        let sides = (0..2).filter(|side| step < self.pair.tracks[*side].len());
        let mut texts: Vec<String> = sides.map(|side| translated(&self.at(side, step).0)).collect();
        // Of two sentences that differ only in a number, a person reads one.
        texts.dedup_by_key(|text| text.replace(char::is_numeric, ""));
        texts
            .iter()
            .map(|text| tempo.wait_ms(text))
            .sum::<f64>()
            .max(STEP_MS_MIN)
    }
}

#[derive(Clone, Copy, Default)]
struct Player {
    subject: RwSignal<Option<Subject>>,
    step: RwSignal<usize>,
    is_playing: RwSignal<bool>,
    /// When the step began, in wall milliseconds.
    since_ms: RwSignal<f64>,
    timer: RwSignal<Option<u32>>,
    /// Fires in each frame.
    frame: Trigger,
}

thread_local! {
    static PLAYER: Player = Player::default();
}

fn player() -> Player {
    PLAYER.with(|player| *player)
}

/// Returns the question of a change. That about a rule has the rule's title in the page's language.
pub(crate) async fn question(change: Change) -> String {
    let file = match change {
        Change::Without(_) => site_files::text(&format!("texts/{}/rules.txt", site_files::language())).await,
        _ => None,
    };
    let all = rules::parse(&file.unwrap_or_default());
    change.question(&|rule| {
        all.iter()
            .find(|it| it.rule == rule)
            .map_or(rule.name(), |it| &it.title)
            .to_owned()
    })
}

/// Plays a what-if.
pub(crate) async fn open(passage: Passage, change: Change) {
    match ask(&EpisodeRequest::Compare(passage.clone(), change)).await {
        Ok(pair) => {
            let question = question(change).await;
            player().subject.set(Some(Subject {
                passage,
                change,
                question,
                pair,
            }));
            dialog::open(DIALOG);
            // The stages need the styles of this layout, and the dialog covers the whole page.
            Layout::Simple.apply();
            player().go(0, !browser::prefers_reduced_motion());
        }
        Err(why) => app().notify(why),
    }
}

impl Player {
    fn look<T: Default>(self, look: impl FnOnce(&Subject) -> T) -> T {
        self.subject.read().as_ref().map(look).unwrap_or_default()
    }

    fn is_at_end(self) -> bool {
        self.step.get() == self.look(Subject::last_step)
    }

    /// Shows a step. If it `plays`, the next one follows by itself.
    fn go(self, step: usize, plays: bool) {
        self.step.set(step.min(untrack(|| self.look(Subject::last_step))));
        self.since_ms.set(browser::wall_ms());
        self.set_playing(plays);
        app().touch();
    }

    fn set_playing(self, plays: bool) {
        untrack(|| {
            self.timer.get().into_iter().for_each(browser::cancel);
            self.is_playing.set(plays && !self.is_at_end());
            let tempo = if app().is_simple() {
                app().signals.tempo.get()
            } else {
                Tempo::Reading
            };
            let step = self.step.get();
            // In a hidden tab, nobody reads.
            let next = move || self.go(step + usize::from(!browser::document().hidden()), true);
            self.timer.set(
                self.is_playing
                    .get()
                    .then(|| browser::after(self.look(|it| it.wait_ms(step, tempo)) as i32, next)),
            );
        });
    }

    fn toggle(self) {
        if untrack(|| self.is_at_end()) {
            self.go(0, true);
        } else {
            self.set_playing(!self.is_playing.get_untracked());
        }
    }

    fn turn(self, by: isize) {
        self.go(self.step.get_untracked().saturating_add_signed(by), false);
    }

    /// Returns how far the messages of this step have moved, from 0 to 1.
    fn motion(self) -> f64 {
        ((browser::wall_ms() - self.since_ms.get_untracked()) / MOTION_MS).min(1.0)
    }

    fn draw(self) {
        if self.subject.read_untracked().is_some() {
            self.frame.notify();
            if self.motion() < 1.0 {
                browser::next_frame(|| app().touch());
            }
        }
    }

    /// Returns the stage of a side, while the dialog is open.
    fn stage(self, side: usize) -> Option<AnyView> {
        let shown = move || {
            self.look(|subject| {
                let (_, lit, still) = subject.at(side, self.step.get());
                Some(Slide {
                    cluster: still.cluster(),
                    still: still.clone(),
                    lit,
                    is_calm: self.is_at_end(),
                })
            })
        };
        self.subject.track();
        let slide = RwSignal::new(untrack(shown)?);
        Effect::new(move || {
            if let Some(next) = shown() {
                slide.set(next);
            }
        });
        let moves =
            move || self.look(|it| self.step.get() < it.pair.tracks[side].len()) && !browser::prefers_reduced_motion();
        Some(stage::stage(
            slide,
            on_frame,
            move || {
                if moves() { self.motion() } else { 1.0 }
            },
        ))
    }

    /// Shows the end of the what-if on the stage, as a branch.
    async fn go_on(self) {
        let Some(Subject { passage, change, .. }) = self.subject.get_untracked() else {
            return;
        };
        close();
        app().end_replay();
        app().report(ask(&EpisodeRequest::Continue(passage, change)).await);
    }

    fn copy_link(self) {
        self.set_playing(false);
        if let Some(Subject {
            passage,
            change,
            question,
            ..
        }) = self.subject.get_untracked()
        {
            episode_link::open_for(passage, change, question);
        }
    }

    fn side(self, side: usize) -> AnyView {
        let title = text(move |_| {
            if side == 0 {
                "What happened".to_owned()
            } else {
                self.look(|it| it.question.clone())
            }
        });
        let label = text(move |_| self.look(|it| it.pair.ends[side].label.clone().unwrap_or_default()));
        let said = Memo::new(move |_| {
            self.look(|it| {
                let (text, lit, _) = it.at(side, self.step.get());
                (text, lit)
            })
        });
        view! {
            <section>
                <h3><span>{title}</span><small>{label}</small></h3>
                <div class="pair-picture">{move || self.stage(side)}</div>
                <div class="pair-sentence" aria-live="polite">{move || lit_sentence(said.get())}</div>
            </section>
        }
        .into_any()
    }
}

/// Calls `draw` in each frame, as long as the present view exists.
fn on_frame(draw: Box<dyn Fn()>) {
    Effect::new(move || {
        player().frame.track();
        untrack(&draw);
    });
}

/// Call this before the dialog closes, so that the focus can return to its element.
fn restore_layout() {
    app().signals.layout.get_untracked().apply();
    app().touch();
}

/// Returns to the stage.
fn close() {
    restore_layout();
    dialog::close(DIALOG);
    if app().is_simple() {
        app().signals.side_tab.set(SideTab::Console);
        browser::focus(".cluster [data-do=what-if]");
    }
}

/// Plays the what-if of a link as soon as its run is shown.
fn follow_links() {
    let shown = Memo::new(|_| {
        app().signals.version.track();
        app().shown_run()
    });
    Effect::new(move || {
        let awaits = app().signals.awaits_what_if;
        if shown.get() != LIVE && awaits.get_untracked() {
            awaits.set(false);
            browser::spawn(async {
                match ask(&EpisodeRequest::Linked).await {
                    Ok(Some((passage, change))) => open(passage, change).await,
                    Ok(None) => {}
                    Err(why) => app().notify(why),
                }
            });
        }
    });
}

/// The dialog. Mount it before any other use of this module, because its owner keeps the state.
#[component]
pub(crate) fn SideBySide() -> impl IntoView {
    let player = player();
    app().on_frame(move || player.draw());
    follow_links();
    let ending = list(Box::new(move || {
        let lines =
            player.look(|it| Vec::from_iter(it.pair.ending.differences().into_iter().chain(it.pair.ending.common())));
        let shown = lines.into_iter().filter(|_| player.is_at_end());
        shown
            .map(|line| item(line.clone(), move || view! { <span>{line}</span>" " }))
            .collect()
    }));
    let pause_name = text(move |_| {
        match (player.is_playing.get(), player.is_at_end()) {
            (true, _) => "Pause",
            (_, true) => "Replay",
            _ => "Go on",
        }
        .to_owned()
    });
    let key = widgets::on(move |event: KeyboardEvent| match event.key().as_str() {
        "ArrowLeft" => player.turn(-1),
        "ArrowRight" => player.turn(1),
        _ => {}
    });
    let closed = widgets::on(move |_: web_sys::Event| {
        player.set_playing(false);
        player.subject.set(None);
        restore_layout();
    });
    let another = act(|| {
        restore_layout();
        dialog::close(DIALOG);
        what_if_button::open();
    });
    view! {
        <dialog id=DIALOG aria-label="What if…" on:keydown=key on:cancel=widgets::on(|_: web_sys::Event| restore_layout()) on:close=closed>
            {player.side(0)}{player.side(1)}
            <p class="pair-ending" role="status">{ending}</p>
            <div class="pair-controls">
                <button data-do="pair-back" aria-label="Previous sentence" on:click=act(move || player.turn(-1))>"‹"</button>
                <button data-do="pair-pause" autofocus on:click=act(move || player.toggle())>{pause_name}</button>
                <button data-do="pair-next" aria-label="Next sentence" on:click=act(move || player.turn(1))>"›"</button>
                <span>{text(move |_| format!("{} / {}", player.step.get() + 1, player.look(Subject::last_step) + 1))}</span>
                <button data-do="pair-skip" on:click=act(move || player.go(usize::MAX, false))>"Skip"</button>
            </div>
            <div class="pair-controls">
                <button data-do="pair-another" on:click=another>"Another what-if"</button>
                <button data-do="pair-go-on" title="Show the what-if as a branch, and act in it" on:click=act(move || browser::spawn(player.go_on()))>"Go on here"</button>
                <button data-do="pair-link" on:click=act(move || player.copy_link())>"Copy link"</button>
            </div>
            <button data-do="pair-close" aria-label="Close" on:click=act(close)>"✕"</button>
        </dialog>
    }
}
