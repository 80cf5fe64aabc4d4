//! The dialog *Picture*: a strip of the chosen sentences and instants of the shown run, for a slide or for homework.

use js_sys::{Array, Function, Promise, Uint8Array};
use leptos::html::{Canvas, Input};
use leptos::prelude::*;
use model::state::stage::log_table::Detail;
use page_protocol::{LearnRequest, LessonKind};
use raft_core::Instant;
use share::figure::Figure;
use share::figure::strip::{FRAMES_MAX, strip, turning_points};
use share::messages::Stills;
use shell::browser::{self, clipboard};
use shell::episodes::Episodes;
use shell::host::{model, send};
use shell::language::translated;
use shell::lesson::learning;
use shell::replies::ask;
use shell::signals::signals;
use story::requests::Still;
use story::{Claim, Sentence};
use views::common::dialog;
use views::common::widgets::{self, Flag, act, flag, item, list, text};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{CanvasRenderingContext2d, Event};

use crate::figure;

const DIALOG: &str = "picture-dialog";
/// The most sentences among which the changes of the logs are looked for.
const EXAMINED_MAX: usize = 160;
/// The pixels of a PNG for each pixel of its figure, so that it stays sharp in print.
const RATIO: f64 = 2.0;

/// The position of an episode, and that of a sentence in it.
type Choice = (usize, usize);

#[derive(Clone, Copy, Default)]
struct Pictures {
    episodes: RwSignal<Episodes>,
    chosen: RwSignal<Vec<Choice>>,
    /// The further instants, which need no sentence.
    instants: RwSignal<Vec<Instant>>,
    seconds: NodeRef<Input>,
    shows_terms: RwSignal<bool>,
    figure: RwSignal<Option<Figure>>,
    /// What has become of the last request.
    outcome: RwSignal<String>,
    canvas: NodeRef<Canvas>,
    /// Whether the story of a situation's later steps is on its way.
    awaits_rest: RwSignal<bool>,
}

thread_local! {
    static PICTURES: Pictures = Pictures::default();
}

/// Opens the dialog with the shown episode. A lesson is about its whole run, and about terms.
pub(crate) fn open() {
    let pictures = PICTURES.with(|pictures| *pictures);
    let is_lesson = learning().lesson.read_untracked().is_some() && model().shows_past();
    pictures.shows_terms.set(is_lesson);
    pictures.figure.set(None);
    pictures.episodes.set(Episodes::default());
    pictures.instants.set(Vec::new());
    if let Some(input) = pictures.seconds.get_untracked() {
        input.set_value_as_number(model().shown_at().0 as f64 / 1e6);
    }
    dialog::open(DIALOG);
    pictures.load(is_lesson);
}

/// Returns the last step of the shown situation, if the run ends before it. Figure 8 has its stages (d) and (e) in
/// later steps.
fn later_last_step() -> Option<u32> {
    learning().lesson.with(|view| {
        let view = view.as_ref().filter(|view| view.about.kind == LessonKind::Situation)?;
        let last = view.about.steps.checked_sub(1)?;
        (view.run == Some(model().shown_run()) && view.bookmark.step < last).then_some(last)
    })
}

impl Pictures {
    /// Reads the episodes of the shown run, and draws a first choice of their sentences.
    fn load(self, is_whole_run: bool) {
        self.awaits_rest.set(false);
        self.attempt(async move {
            self.episodes.set(Episodes::of_shown_run().await?);
            self.suggest(is_whole_run).await
        });
    }

    /// Goes to the last step of the situation. [`Pictures::draw_rest_on_arrival`] draws it.
    fn add_later_steps(self) {
        if let Some(last) = untrack(later_last_step) {
            self.awaits_rest.set(true);
            send(LearnRequest::Go(last));
        }
    }

    fn draw_rest_on_arrival(self) {
        Effect::new(move || {
            signals().story.track();
            let is_longer = model().other_story().is_some_and(|told| told.until > self.episodes.read_untracked().end);
            if self.awaits_rest.get() && is_longer {
                untrack(|| self.load(true));
            }
        });
    }

    /// Carries out a request, and says why if it fails.
    fn attempt(self, work: impl Future<Output = Result<(), String>> + 'static) {
        self.outcome.set(String::new());
        browser::spawn(async move { work.await.unwrap_or_else(|why| self.outcome.set(why)) });
    }

    /// Chooses the sentences of the shown episode, or those of the run at which the logs change.
    async fn suggest(self, is_whole_run: bool) -> Result<(), String> {
        let episodes = self.episodes.get_untracked();
        let all = episodes
            .all
            .iter()
            .enumerate()
            .flat_map(|(position, it)| (0..it.sentences.len()).map(move |told| (position, told)));
        let mut chosen: Vec<Choice> = all.filter(|(position, _)| is_whole_run || *position == episodes.shown).collect();
        if is_whole_run {
            chosen.drain(..chosen.len().saturating_sub(EXAMINED_MAX));
            let frames = self.frames(&mut chosen).await?;
            chosen = turning_points(&frames).into_iter().map(|position| chosen[position]).collect();
        }
        self.chosen.set(chosen);
        browser::next_frame(|| {
            if let Some((list, first)) =
                browser::find(".picture-choices").zip(browser::find(".picture-choices fieldset:has(:checked)"))
            {
                list.set_scroll_top(first.offset_top());
            }
        });
        self.draw().await
    }

    /// Puts choices into the order of time, and returns their sentences and instants.
    async fn frames(self, chosen: &mut Vec<Choice>) -> Result<Vec<(Claim, Still)>, String> {
        let episodes = self.episodes.get_untracked();
        let sentence = |(position, told): &Choice| episodes.all.get(*position)?.sentences.get(*told).cloned();
        chosen.retain(|choice| sentence(choice).is_some());
        chosen.sort_by_key(|choice| (sentence(choice).map(|sentence| sentence.at), *choice));
        let sentences: Vec<Sentence> = chosen.iter().filter_map(sentence).collect();
        let stills = self.stills(sentences.iter().map(|sentence| sentence.at).collect()).await?;
        Ok(sentences.into_iter().map(|sentence| sentence.claim).zip(stills).collect())
    }

    async fn stills(self, instants: Vec<Instant>) -> Result<Vec<Still>, String> {
        let run = self.episodes.read_untracked().run;
        ask(&Stills(run, instants)).await
    }

    /// Returns the frames of the chosen sentences and instants, in the order of time.
    async fn all_frames(self) -> Result<Vec<(Option<Claim>, Still)>, String> {
        let told = self.frames(&mut self.chosen.get_untracked()).await?;
        let mut frames: Vec<_> = told.into_iter().map(|(claim, still)| (Some(claim), still)).collect();
        for still in self.stills(self.instants.get_untracked()).await? {
            let position = frames.partition_point(|(_, other)| other.shown.at <= still.shown.at);
            frames.insert(position, (None, still));
        }
        Ok(frames)
    }

    /// Adds a frame for the instant in the field.
    async fn add_instant(self) -> Result<(), String> {
        let seconds = self.seconds.get_untracked().map_or(f64::NAN, |field| field.value_as_number());
        let at = Instant((seconds * 1e6).round() as u64);
        let end = self.episodes.read_untracked().end;
        let end = end.max(model().shown_at());
        if seconds.is_nan() || seconds < 0.0 || at > end {
            return Err(format!("Choose an instant up to {end}."));
        }
        // The recorder may no longer have it.
        self.stills(vec![at]).await?;
        self.instants.update(|all| {
            all.retain(|other| *other != at);
            all.push(at);
        });
        self.draw().await
    }

    /// Returns a chosen instant, with the box that removes it.
    fn instant(self, at: Instant) -> widgets::Item {
        let remove = move |_: Event| {
            self.instants.update(|all| all.retain(|other| *other != at));
            self.attempt(self.draw());
        };
        item(at.to_string(), move || {
            view! {
                <label>
                    <input type="checkbox" checked on:change=widgets::on(remove) />
                    <span>{at.to_string()}</span>
                </label>
            }
        })
    }

    /// Draws the chosen sentences. The recorder answers in order, so the last choice is drawn last.
    async fn draw(self) -> Result<(), String> {
        let answer = self.all_frames().await;
        self.figure.set(None);
        let frames = answer?;
        if !(1..=FRAMES_MAX).contains(&frames.len()) {
            return Err(format!("Choose 1 to {FRAMES_MAX} sentences."));
        }

        let drawn =
            strip(&frames, if self.shows_terms.get_untracked() { Detail::Terms } else { Detail::Plain }, &translated);
        if let Some(canvas) = self.canvas.get_untracked()
            && let Ok(Some(context)) = canvas.get_context("2d")
        {
            canvas.set_width((drawn.size.0 * RATIO) as u32);
            canvas.set_height((drawn.size.1 * RATIO) as u32);
            let context: CanvasRenderingContext2d = context.unchecked_into();
            let _ = context.set_transform(RATIO, 0.0, 0.0, RATIO, 0.0, 0.0);
            figure::paint(&context, &drawn, "Arial,sans-serif", &|colour| colour.on_white().to_owned());
        }
        self.figure.set(Some(drawn));
        Ok(())
    }

    fn toggle(self, choice: Choice) {
        self.chosen.update(|chosen| match chosen.iter().position(|other| *other == choice) {
            Some(position) => drop(chosen.remove(position)),
            None => chosen.push(choice),
        });
        self.attempt(self.draw());
    }

    /// Returns the promise of the PNG.
    fn png(self) -> Promise {
        let canvas = JsValue::from(self.canvas.get_untracked());
        Promise::new(&mut |resolve, _| {
            drop(browser::get(&canvas, "toBlob").unchecked_into::<Function>().call1(&canvas, &resolve))
        })
    }

    async fn save(self, is_svg: bool) -> Result<(), String> {
        let name = if is_svg { "ftqueue-strip.svg" } else { "ftqueue-strip.png" };
        let file = match self.figure.get_untracked().filter(|_| is_svg) {
            Some(figure) => {
                web_sys::File::new_with_u8_array_sequence(&Array::of1(&Uint8Array::from(figure.svg().as_bytes())), name)
                    .map(JsValue::from)
            }
            None => JsFuture::from(self.png()).await,
        };
        file.and_then(|file| browser::download(name, &file)).map_err(|why| browser::error_text(&why))
    }

    async fn copy(self) -> Result<(), String> {
        const REFUSED: &str = "The page may not use the clipboard. Save the picture instead.";
        let written = clipboard::write("image/png", &self.png()).ok_or(REFUSED)?;
        JsFuture::from(written).await.map_err(|_| REFUSED)?;
        self.outcome.set("The picture is on the clipboard.".to_owned());
        Ok(())
    }

    /// Returns the sentences of an episode, each with its box to tick.
    fn choices(self, position: usize, episode: story::Episode) -> AnyView {
        let choice = |(told, sentence): (usize, &Sentence)| {
            let is_chosen: Flag = Box::new(move || self.chosen.read().contains(&(position, told)));
            view! {
                <label>
                    <input
                        type="checkbox"
                        prop:checked=is_chosen
                        on:change=widgets::on(move |_: Event| self.toggle((position, told)))
                    />
                    <span>{sentence.claim.to_string()}</span>
                </label>
            }
        };
        let sentences = episode.sentences.iter().enumerate().map(choice).collect_view();
        view! {
            <fieldset>
                <legend>{episode.title}</legend>
                {sentences}
            </fieldset>
        }
        .into_any()
    }
}

/// The dialog. Mount it before any other use of this module, because its owner keeps the state.
#[component]
pub(crate) fn PictureDialog() -> impl IntoView {
    let pictures = PICTURES.with(|pictures| *pictures);
    pictures.draw_rest_on_arrival();
    let choices = list(Box::new(move || {
        let told = pictures.episodes.get().all.into_iter().enumerate().filter(|(_, it)| !it.sentences.is_empty());
        let key = |position, it: &story::Episode| {
            it.sentences.iter().fold(format!("{position}"), |key, told| format!("{key}{}", told.claim))
        };
        told.map(|(position, it)| item(key(position, &it), move || pictures.choices(position, it))).collect()
    }));
    let instants = list(Box::new(move || pictures.instants.get().into_iter().map(|at| pictures.instant(at)).collect()));
    let set_terms = widgets::on(move |event: Event| {
        pictures.shows_terms.set(event_target_checked(&event));
        pictures.attempt(pictures.draw());
    });
    let lacks_picture = move || flag(move |_| pictures.figure.read().is_none());
    view! {
        <dialog id=DIALOG aria-labelledby="picture-title">
            <h2 id="picture-title" tabindex="-1" autofocus>
                "Picture"
            </h2>
            <div class="picture-options">
                <button on:click=act(move || pictures.attempt(pictures.suggest(false)))>"This episode"</button>
                <button data-do="turning-points" on:click=act(move || pictures.attempt(pictures.suggest(true)))>
                    "Where the logs change"
                </button>
                <label>
                    <input type="checkbox" prop:checked=flag(move |_| pictures.shows_terms.get()) on:change=set_terms />
                    <span>"Terms in the entries, as in the paper"</span>
                </label>
                <label>
                    <span>"Any instant, in seconds"</span>
                    <input type="number" min="0" step="any" node_ref=pictures.seconds />
                </label>
                <button data-do="add-instant" on:click=act(move || pictures.attempt(pictures.add_instant()))>
                    "Add this instant"
                </button>
                {instants}
            </div>
            <p class="picture-rest" hidden=flag(|_| later_last_step().is_none())>
                <span>"This run goes on in later steps, which the picture lacks."</span>
                <button
                    data-do="later-steps"
                    class="on"
                    data-next="[data-do=save-png]"
                    on:click=act(move || pictures.add_later_steps())
                >
                    "Add the later steps"
                </button>
            </p>
            <div class="picture-body">
                <div class="picture-choices">{choices}</div>
                <div class="picture-frame" tabindex="0">
                    <canvas
                        node_ref=pictures.canvas
                        role="img"
                        aria-label="The picture"
                        hidden=lacks_picture()
                    ></canvas>
                </div>
            </div>
            <div class="dialog-buttons">
                <p role="status">{text(move |_| pictures.outcome.get())}</p>
                <button
                    data-do="copy-png"
                    disabled=lacks_picture()
                    on:click=act(move || pictures.attempt(pictures.copy()))
                >
                    "Copy PNG"
                </button>
                <button
                    data-do="save-png"
                    disabled=lacks_picture()
                    on:click=act(move || pictures.attempt(pictures.save(false)))
                >
                    "Save PNG"
                </button>
                <button
                    data-do="save-svg"
                    disabled=lacks_picture()
                    on:click=act(move || pictures.attempt(pictures.save(true)))
                >
                    "Save SVG"
                </button>
                <button on:click=act(|| dialog::close(DIALOG))>"Close"</button>
            </div>
        </dialog>
    }
}
