//! Plays an episode beside its what-if, sentence by sentence, and ends with their difference.

mod stage;

use leptos::prelude::*;
use model::player::{Comparison, PlayerCommand};
use model::state::folds::Part;
use model::state::inside::selection::SideTab;
use model::state::rules;
use model::{Command, Model};
use page_protocol::LIVE;
use raft_core::{NodeId, Rule};
use share_views::episode_link;
use share_views::introduction::IntroductionLine;
use shell::browser::{self, site_files};
use shell::frames;
use shell::host::{model, notify, report, send};
use shell::language::translated;
use shell::replies::ask;
use shell::signals::signals;
use story::Tempo;
use story::requests::{Pair, Passage, Still};
use story::what_if::Change;
use views::common::dialog;
use views::common::screen::Slide;
use views::common::widgets::{self, act, flag, item, list, text};
use views::stage::lit_sentence;
use web_sys::KeyboardEvent;
use what_if::messages::{Compare, ContinueWhatIf, LinkToWhatIf, LinkedWhatIf};

use crate::button;

const DIALOG: &str = "side-by-side";
/// How long a sentence stays at least, in wall milliseconds.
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

    /// Returns the sentence of one side at a step, the node that it lights, and its instant. The shorter story waits at
    /// its end.
    fn at(&self, side: usize, step: usize) -> (String, Option<NodeId>, &Still) {
        let track = &self.pair.tracks[side];
        let end = &self.pair.ends[side];
        match track.get(step).or(track.last()).filter(|_| step < self.last_step()) {
            Some((Some(claim), still)) => (claim.to_string(), claim.actor(), still),
            Some((None, still)) => (self.change.sentence().unwrap_or_default(), None, still),
            None => {
                let outcome = [&self.pair.ending.real, &self.pair.ending.other][side];
                (String::new(), outcome.leader.map(|(id, _)| id), end)
            }
        }
    }

    /// Returns the sentences of the last step. After a dare, the reason follows the difference: a reader may have
    /// skipped it.
    fn ending(&self) -> Vec<String> {
        let reason = self.dared_rule().and(self.pair.stop).and_then(|_| self.change.sentence());
        let mut lines = self.pair.ending.differences();
        lines.extend(reason.or_else(|| self.pair.ending.common()));
        lines
    }

    /// Returns the rule, if it compares the moves of a dare.
    fn dared_rule(&self) -> Option<Rule> {
        match self.change {
            Change::With(rule) => Some(rule),
            _ => None,
        }
    }

    /// Reports whether it compares a run without a rule with the same moves with it.
    fn restores_rule(&self) -> bool {
        matches!(self.change, Change::With(_) | Change::AllRules)
    }

    /// Returns how long a step stays: until a person has read what is new in it, or has gone on from the no of a rule.
    fn wait_ms(&self, step: usize, tempo: Tempo) -> f64 {
        if self.pair.stop == Some(step) {
            return f64::INFINITY;
        }
        let sides = (0..2).filter(|side| step < self.pair.tracks[*side].len());
        let mut texts: Vec<String> = sides.map(|side| translated(&self.at(side, step).0)).collect();
        // Of two sentences that differ only in a number, a person reads one.
        texts.dedup_by_key(|text| text.replace(char::is_numeric, ""));
        texts.iter().map(|text| tempo.wait_ms(text)).sum::<f64>().max(STEP_MS_MIN)
    }
}

/// What the dialog shows.
#[derive(Clone, Copy)]
struct Sides {
    subject: RwSignal<Option<Subject>>,
    /// The step of the player.
    step: Memo<usize>,
    /// Fires in each frame.
    frame: Trigger,
}

thread_local! {
    static SIDES: Sides = Sides {
        subject: RwSignal::default(),
        step: Memo::new(|_| { signals().version.track(); comparison().step }),
        frame: Trigger::default(),
    };
}

fn sides() -> Sides {
    SIDES.with(|sides| *sides)
}

fn comparison() -> Comparison {
    model().comparison().unwrap_or_default()
}

fn command(command: PlayerCommand) {
    send(command);
}

/// Returns the question of a change. That about a rule has the rule's title in the page's language.
pub(crate) async fn question(change: Change) -> String {
    let file = match change {
        Change::Without(_) | Change::With(_) => {
            site_files::text(&format!("texts/{}/rules.txt", site_files::language())).await
        }
        _ => None,
    };
    let all = rules::parse(&file.unwrap_or_default());
    change.question(&|rule| {
        all.iter().find(|described| described.rule == rule).map_or(rule.name(), |described| &described.title).to_owned()
    })
}

/// Plays a what-if.
pub(crate) async fn open(passage: Passage, change: Change) {
    match ask(&Compare(passage.clone(), change)).await {
        Ok(pair) => {
            let question = question(change).await;
            let subject = Subject { passage, change, question, pair };
            let tempo =
                Some(signals().tempo.get_untracked()).filter(|tempo| *tempo != Tempo::Full).unwrap_or(Tempo::Reading);
            send(PlayerCommand::Compare((0..subject.last_step()).map(|step| subject.wait_ms(step, tempo)).collect()));
            sides().subject.set(Some(subject));
            dialog::open(DIALOG);
        }
        Err(why) => notify(why),
    }
}

impl Sides {
    fn look<T: Default>(self, look: impl FnOnce(&Subject) -> T) -> T {
        self.subject.read().as_ref().map(look).unwrap_or_default()
    }

    fn is_at_end(self) -> bool {
        self.step.get() == self.look(Subject::last_step)
    }

    /// Draws both stages, or closes the dialog if the player has gone elsewhere.
    fn draw(self) {
        if model().comparison().is_some() {
            self.frame.notify();
        } else if self.subject.read_untracked().is_some() {
            dialog::close(DIALOG);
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
                    harm: (subject.pair.ending.real.harm)
                        .filter(|_| side == 0 && self.is_at_end() && subject.restores_rule()),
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
        let moves = move || {
            self.look(|subject| self.step.get() < subject.pair.tracks[side].len()) && !browser::prefers_reduced_motion()
        };
        Some(stage::stage(slide, on_frame, move || if moves() { comparison().motion() } else { 1.0 }))
    }

    /// Shows the end of the what-if on the stage, as a branch.
    async fn go_on(self) {
        let Some(Subject { passage, change, .. }) = self.subject.get_untracked() else {
            return;
        };
        close();
        send(Command::StopPlaying);
        report(ask(&ContinueWhatIf(passage, change)).await);
    }

    fn copy_link(self) {
        if comparison().is_playing {
            command(PlayerCommand::PlayOrPause);
        }
        if let Some(Subject { passage, change, question, .. }) = self.subject.get_untracked() {
            episode_link::open_for(episode_link::Way::Link, &LinkToWhatIf(passage.clone(), change), &passage, question);
        }
    }

    fn side(self, side: usize) -> AnyView {
        let title = text(move |_| {
            self.look(|subject| match (side, subject.restores_rule()) {
                (0, false) => "What happened".to_owned(),
                (0, true) => match subject.dared_rule() {
                    Some(rule) => trace::rules::heading_without(rule),
                    None => "With the change".to_owned(),
                },
                _ => subject.question.clone(),
            })
        });
        // The titles of a dare say which rule is off.
        let label = |it: &Subject, side: usize| it.pair.ends[side].label.clone().filter(|_| it.dared_rule().is_none());
        let label = text(move |_| self.look(|subject| label(subject, side).unwrap_or_default()));
        let said = Memo::new(move |_| {
            self.look(|subject| {
                let (text, lit, _) = subject.at(side, self.step.get());
                (text, lit)
            })
        });
        let says_no = flag(move |_| side == 1 && self.look(|subject| subject.pair.stop) == Some(self.step.get()));
        view! {
            <section data-says-no=says_no>
                <h3>
                    <span>{title}</span>
                    <small>{label}</small>
                </h3>
                <div class="pair-picture">{move || self.stage(side)}</div>
                <div class="pair-sentence" aria-live="polite">
                    {move || lit_sentence(said.get())}
                </div>
            </section>
        }
        .into_any()
    }
}

/// Calls `draw` in each frame, as long as the present view exists.
fn on_frame(draw: Box<dyn Fn()>) {
    Effect::new(move || {
        sides().frame.track();
        untrack(&draw);
    });
}

/// Returns to the stage.
fn close() {
    dialog::close(DIALOG);
    if !model().is_unfolded(Part::Tools) {
        send(Command::ShowTab(SideTab::Story));
        browser::focus(".cluster [data-do=what-if]");
    }
}

/// Plays the what-if of a link as soon as its run is shown.
fn follow_links() {
    let shown = Memo::new(|_| {
        signals().version.track();
        model().shown_run()
    });
    Effect::new(move || {
        if shown.get() != LIVE && model().awaits_what_if() {
            send(Command::BeginSharedWhatIf);
            browser::spawn(async {
                match ask(&LinkedWhatIf).await {
                    Ok(Some((passage, change))) => open(passage, change).await,
                    Ok(None) => {}
                    Err(why) => notify(why),
                }
            });
        }
    });
}

/// The dialog. Mount it before any other use of this module, because its owner keeps the state.
#[component]
pub(crate) fn SideBySide() -> impl IntoView {
    let sides = sides();
    frames::on_frame(move || sides.draw());
    follow_links();
    let ending = list(Box::new(move || {
        let shown = sides.look(Subject::ending).into_iter().filter(|_| sides.is_at_end());
        shown
            .map(|line| {
                item(line.clone(), move || {
                    view! {
                        <span>{line}</span>
                        " "
                    }
                })
            })
            .collect()
    }));
    let pause_name = text(move |_| {
        match (comparison().is_playing, sides.is_at_end()) {
            (true, _) => "Pause",
            (_, true) => "Replay",
            _ => "Go on",
        }
        .to_owned()
    });
    let key = widgets::on(move |event: KeyboardEvent| match event.key().as_str() {
        "ArrowLeft" => command(PlayerCommand::Previous),
        "ArrowRight" => command(PlayerCommand::Next),
        _ => {}
    });
    let closed = widgets::on(move |_: web_sys::Event| {
        let model = model();
        if model.comparison().is_some() {
            send(Command::StopPlaying);
        }
        sides.subject.set(None);
        frames::touch();
    });
    let another = act(|| {
        dialog::close(DIALOG);
        button::open();
    });
    let is_dare = move || sides.look(Subject::dared_rule).is_some();
    // The reader of a link tries the same rule. The winner goes on to the next one.
    let dare = act(move || {
        let rule = untrack(|| sides.look(Subject::dared_rule));
        close();
        match rule {
            Some(rule) if !model().shows_dare() => send(Command::OpenDare(rule)),
            _ => send(Command::OpenNextDare { except: rule }),
        }
    });
    let can_tie = move |model: &Model| {
        sides.look(|subject| matches!(subject.change, Change::Tie(..))) && !model.shows_past() && model.can_split_vote()
    };
    let tie = act(|| {
        close();
        send(Command::StopPlaying);
        send(Command::SplitVote);
    });
    // A link ends with something to try.
    let invites = flag(move |model| model.shared_run().is_some() && !model.shows_dare() && sides.is_at_end());
    view! {
        <dialog id=DIALOG aria-label="What if…" data-invites=invites on:keydown=key on:close=closed>
            <IntroductionLine />
            {sides.side(0)}
            {sides.side(1)}
            <p class="pair-ending" role="status">
                {ending}
            </p>
            <div class="pair-controls">
                <button
                    data-do="pair-back"
                    aria-label="Previous sentence"
                    on:click=act(|| command(PlayerCommand::Previous))
                >
                    "‹"
                </button>
                <button data-do="pair-pause" autofocus on:click=act(|| command(PlayerCommand::PlayOrPause))>
                    {pause_name}
                </button>
                <button data-do="pair-next" aria-label="Next sentence" on:click=act(|| command(PlayerCommand::Next))>
                    "›"
                </button>
                <span>
                    {text(move |_| format!("{} / {}", sides.step.get() + 1, sides.look(Subject::last_step) + 1))}
                </span>
                <button data-do="pair-skip" on:click=act(|| command(PlayerCommand::Skip))>
                    "Skip"
                </button>
            </div>
            <div class="pair-controls">
                <button data-do="pair-dare" hidden=flag(move |_| !is_dare()) on:click=dare>
                    {text(|model| {
                        if model.shows_dare() {
                            learn_views::label_of_next_dare()
                        } else {
                            "Try it yourself".to_owned()
                        }
                    })}
                </button>
                <button
                    data-do="pair-tie"
                    hidden=flag(move |model| !can_tie(model))
                    title="Use the paper’s Raft in your own cluster, and fire all timers at once"
                    on:click=tie
                >
                    "Try it live"
                </button>
                <button
                    data-do="pair-another"
                    hidden=flag(move |model| sides.look(Subject::restores_rule) || can_tie(model))
                    on:click=another
                >
                    "Another what-if"
                </button>
                <button
                    data-do="pair-go-on"
                    hidden=flag(move |_| is_dare())
                    title="Show the what-if as a branch, and act in it"
                    on:click=act(move || browser::spawn(sides.go_on()))
                >
                    "Go on here"
                </button>
                <button data-do="pair-link" on:click=act(move || sides.copy_link())>
                    "Copy link"
                </button>
            </div>
            <button data-do="pair-close" aria-label="Close" on:click=act(close)>
                "✕"
            </button>
        </dialog>
    }
}
