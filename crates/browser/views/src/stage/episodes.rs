//! The folded timeline: a title for each episode, and below it the lanes. A click replays an episode, and
//! a drag shows any instant. While a lesson asks for an instant, the timeline shows only the offered time, unfolded.
//!
//! The lanes lie on the slider of [`crate::timeline`], which keeps its keys and its spoken value.

use std::cell::Cell;
use std::rc::Rc;

use leptos::html::Canvas;
use leptos::prelude::*;
use model::Model;
use model::player::PlayerCommand;
use model::state::folds::Part;
use model::state::stage::folded_axis::{FoldedAxis, Span};
use page_protocol::Area;
use raft_core::Instant;
use shell::host::{model, send};
use shell::language::translated;
use shell::lesson::learning;
use shell::signals::signals;
use shell::{browser, frames};
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement, HtmlElement, PointerEvent, WheelEvent};

use super::lanes::{self, GUTTER_PX};
use crate::common::widgets::{self, Item, act, clock, flag, item, list};

/// The number of episodes that a person can scroll back to.
const EPISODES_SHOWN: usize = 60;
/// The font of the titles, as the style sheet sets it.
const TITLE_FONT: &str = "650 15px system-ui, sans-serif";
/// The room between two titles, in pixels.
const TITLE_GAP_PX: f64 = 20.0;
/// The room for the word "now" after the end of the axis, in pixels.
const NOW_PX: f64 = 76.0;
/// The room of the button *More* at the end of the titles, in pixels.
const FOLD_BUTTON_PX: i32 = 76;
/// The room for a time in seconds after the end of the axis, in pixels.
const CLOCK_PX: f64 = 80.0;
/// A pointer that moves further than this drags, in pixels.
const DRAG_PX: f64 = 5.0;

/// The titles and the lanes.
#[component]
pub(crate) fn Episodes() -> impl IntoView {
    let canvas = NodeRef::<Canvas>::new();
    let seen_px = RwSignal::new(0);
    let offered_time = Memo::new(|_| {
        learning().lesson.track();
        signals().story.track();
        offered(&model())
    });
    let titles = list(Box::new(move || {
        let model = model();
        if signals().unfolded.get().has(Part::Timeline) {
            return Vec::new();
        }
        signals().story.track();
        learning().lesson.track();
        seen_px.track();
        let (axis, story) = (axis(&model), model.shown_story());
        let placed = axis.starts().filter_map(|(number, x)| {
            let episode = story.episodes().iter().find(|it| it.number == number)?;
            Some(title(number, episode.title.clone(), x))
        });
        placed.collect()
    }));
    let (width, followed) = (Cell::new(0), Cell::new((0.0, 0)));
    frames::on_frame(move || {
        if let Some((canvas, body)) =
            canvas.get_untracked().zip(body()).filter(|_| !model().is_unfolded(Part::Timeline))
        {
            if seen_px.get_untracked() != body.client_width() {
                seen_px.set(body.client_width());
            }
            draw(&canvas, &body, &width, &followed);
            // The titles of a frame are in the document only after it.
            browser::after(0, move || hide_cut_titles(&body));
        }
    });
    if let Some(body) = body() {
        browser::on(&body, "scroll", frames::touch);
    }
    // Where the pointer went down, and whether it has dragged since.
    let pressed = Rc::new(Cell::new(None::<(f64, bool)>));
    let (on_move, on_up, on_cancel) = (pressed.clone(), pressed.clone(), pressed.clone());
    view! {
        <div class="episodes">
            <div class="episode-titles" role="group" aria-label="Episodes">
                <p hidden=flag(move |_| offered_time.read().is_none())>"The instants to choose from"</p>
                {titles}
            </div>
            <canvas
                node_ref=canvas
                aria-hidden="true"
                on:pointerdown=widgets::on(move |event: PointerEvent| {
                    if event.button() == 0 {
                        let _ = canvas.get_untracked().map(|canvas| canvas.set_pointer_capture(event.pointer_id()));
                        pressed.set(Some((pointer_x(&event), false)));
                    }
                })
                on:pointermove=widgets::on(move |event: PointerEvent| {
                    let x = pointer_x(&event);
                    if let Some((from, drags)) = on_move.get() && (drags || (x - from).abs() > DRAG_PX) {
                        on_move.set(Some((from, true)));
                        look_at(x);
                    }
                })
                on:pointerup=widgets::on(move |event: PointerEvent| {
                    if let Some((_, false)) = on_up.take() {
                        click(pointer_x(&event));
                    }
                })
                on:pointercancel=widgets::on(move |_: PointerEvent| on_cancel.set(None))
                on:wheel=widgets::on(scroll_sideways)
            ></canvas>
        </div>
    }
}

/// Returns the element that scrolls.
fn body() -> Option<HtmlElement> {
    browser::find(".timeline-body")
}

/// Returns the first and the last instant that a lesson offers as answers, if it asks for one in the shown run.
fn offered(model: &Model) -> Option<(Instant, Instant)> {
    let between = (learning().lesson).with_untracked(|view| view.as_ref()?.question.as_ref()?.between);
    between.filter(|_| model.shows_run_of(|_| true))
}

fn axis(model: &Model) -> FoldedAxis {
    if let Some((first, last)) = offered(model) {
        // A message that is in flight at the first instant has left before it.
        let from = Instant(first.0.saturating_sub(last.since(first).0 / 8));
        let seen = body().map_or(0.0, |body| f64::from(body.client_width()));
        return FoldedAxis::even(from, last, GUTTER_PX, (seen - GUTTER_PX - CLOCK_PX).max(1.0));
    }
    let (story, now) = (model.shown_story(), model.story_end());
    let (all, pointed_at) = (story.episodes(), pointed_at(model));
    let first = all.len().saturating_sub(pointed_at.unwrap_or(all.len()));
    let spans = story::last_episodes(&all[first..], EPISODES_SHOWN).map(|episode| Span {
        number: episode.number,
        from: episode.began,
        busy_from: model.shown_lanes().first_message(episode.began).unwrap_or(now),
        until: episode.ended.unwrap_or(now),
        title_px: title_width(&translated(&episode.title)) + TITLE_GAP_PX,
    });
    let axis = FoldedAxis::new(spans, now, GUTTER_PX + TITLE_GAP_PX);
    match pointed_at.and_then(|_| body()) {
        Some(body) => axis.squeezed(f64::from(body.client_width()) - NOW_PX),
        None => axis,
    }
}

/// Returns how many of the last episodes must be in view together, if a step of a lesson points at the timeline.
fn pointed_at(model: &Model) -> Option<usize> {
    let step = (learning().lesson).with_untracked(|view| Some(view.as_ref()?.bookmark.step))?;
    model.shows_run_of(|view| view.lights.area == Some(Area::Timeline)).then_some(if step == 0 {
        EPISODES_SHOWN
    } else {
        2
    })
}

/// Returns the width of a title in pixels. It depends on the fonts of the system.
fn title_width(title: &str) -> f64 {
    thread_local! {
        static RULER: Option<CanvasRenderingContext2d> = ruler();
    }
    let measured = RULER.with(|ruler| ruler.as_ref()?.measure_text(title).ok());
    measured.map_or(0.0, |text| text.width().ceil())
}

/// Returns a context that measures texts in the font of the titles.
fn ruler() -> Option<CanvasRenderingContext2d> {
    let canvas: HtmlCanvasElement = browser::document().create_element("canvas").ok()?.unchecked_into();
    let context: CanvasRenderingContext2d = canvas.get_context("2d").ok()??.unchecked_into();
    context.set_font(TITLE_FONT);
    Some(context)
}

fn title(number: u32, title: String, x: f64) -> Item {
    let left = format!("{}px", x as i32);
    item(format!("{number} {left} {title}"), move || {
        view! {
            <button style:left=left title="Replay in slow motion" on:click=act(move || replay(number))>
                {title}
            </button>
        }
    })
}

/// Returns the place of the pointer on the axis, in pixels.
fn pointer_x(event: &PointerEvent) -> f64 {
    f64::from(event.offset_x() + body().map_or(0, |body| body.scroll_left()))
}

fn click(x: f64) {
    let axis = axis(&model());
    match axis.at(x).and_then(|(stretch, _)| stretch.episode) {
        Some(number) if x <= axis.end() && offered(&model()).is_none() => replay(number),
        _ => look_at(x),
    }
}

fn replay(episode: u32) {
    send(PlayerCommand::Replay(episode));
}

/// Shows the instant at a pixel, or beyond the axis the end of the story.
fn look_at(x: f64) {
    let model = model();
    let axis = axis(&model);
    match axis.at(x).filter(|_| x < axis.end() || offered(&model).is_some()) {
        Some((_, at)) => send(PlayerCommand::LookAt(model.shown_run(), at)),
        None => send(PlayerCommand::ShowEnd),
    }
}

fn scroll_sideways(event: WheelEvent) {
    let can_scroll = |body: &HtmlElement| body.scroll_width() > body.client_width() && !event.ctrl_key();
    if let Some(body) = body().filter(can_scroll).filter(|_| event.delta_y().abs() > event.delta_x().abs()) {
        event.prevent_default();
        // Some browsers count lines, most count pixels.
        let unit = if event.delta_mode() == WheelEvent::DOM_DELTA_LINE { 20.0 } else { 1.0 };
        body.set_scroll_left(body.scroll_left() + (event.delta_y() * unit) as i32);
    }
}

/// Draws the lanes. Scrolls when the shown instant moves out of sight, but not while a person looks at earlier episodes.
fn draw(canvas: &HtmlCanvasElement, body: &HtmlElement, width: &Cell<i32>, followed: &Cell<(f64, i32)>) {
    let model = model();
    let axis = axis(&model);
    let end = axis.end().max(axis.title_end() + f64::from(FOLD_BUTTON_PX) - NOW_PX);
    let needed = (end + NOW_PX) as i32;
    if width.replace(needed) != needed {
        let _ = body.style().set_property("--axis-px", &format!("{needed}px"));
    }
    let x = if model.shows_past() { axis.x(model.shown_at()) } else { end };
    let state = (x, body.client_width());
    if followed.replace(state) != state {
        let (left, seen) = (f64::from(body.scroll_left()), f64::from(body.client_width()));
        let wanted = left.max(x + NOW_PX - seen).min(x - GUTTER_PX - TITLE_GAP_PX);
        body.set_scroll_left(wanted.ceil() as i32);
    }
    let last = match offered(&model) {
        Some((_, last)) => (last, clock(last)),
        None if model.other_story().is_some() => (model.story_end(), "the end".to_owned()),
        None => (model.story_end(), "now".to_owned()),
    };
    lanes::paint(canvas, &model, &axis, f64::from(body.scroll_left()), last);
}

/// Marks the titles that an edge of the timeline, or the title before them, would cut.
fn hide_cut_titles(body: &HtmlElement) {
    let (mut left, right) = (body.scroll_left(), body.scroll_left() + body.client_width() - FOLD_BUTTON_PX);
    let mut next = browser::find(".episode-titles button");
    while let Some(title) = next {
        let is_cut = title.offset_left() < left || title.offset_left() + title.offset_width() > right;
        if !is_cut {
            left = title.offset_left() + title.offset_width();
        }
        let _ = title.class_list().toggle_with_force("cut", is_cut);
        next = title.next_element_sibling().map(JsCast::unchecked_into);
    }
}
