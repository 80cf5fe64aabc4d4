//! Leads the learner's attention: lights what a step points at, and moves the focus to new text.

use std::cell::Cell;

use leptos::prelude::*;
use model::Command;
use model::state::folds::Part;
use model::state::inside::selection::{Selection, SideTab};
use page_protocol::{Area, LessonView, Lights};
use shell::browser;
use shell::host::{model, send};
use shell::lesson::learning;
use shell::signals::signals;
use views::cards;
use views::common::log_terms;
use web_sys::FocusOptions;

/// Starts to follow the open lesson.
pub(super) fn follow() {
    Effect::new(|before: Option<Option<LessonView>>| {
        let before = before.flatten();
        let view = learning().lesson.get();
        let lights = |view: &Option<LessonView>| view.as_ref().map(|view| view.lights.clone()).unwrap_or_default();
        // A frame with a single panel keeps showing that panel.
        if browser::find("[data-embed]:not([data-embed=lesson], [data-embed=page])").is_some() {
            return view;
        }
        untrack(|| {
            if let Some(view) = &view {
                lead_to(before.as_ref(), view);
            }
            unfold_for(view.as_ref());
            if lights(&before) != lights(&view) {
                light(&lights(&before), &lights(&view));
            }
        });
        view
    });
}

/// Unfolds the queue while a step talks about the load, unless the learner has unfolded it already.
fn unfold_for(view: Option<&LessonView>) {
    thread_local! {
        static HAS_UNFOLDED: Cell<bool> = const { Cell::new(false) };
    }
    let model = model();
    let is_needed = view.is_some_and(|view| view.lights.area == Some(Area::Load));
    if is_needed != HAS_UNFOLDED.get() && !(is_needed && model.is_unfolded(Part::Queue)) {
        HAS_UNFOLDED.set(is_needed);
        send(if is_needed { Command::Unfold(Part::Queue) } else { Command::Fold(Part::Queue) });
    }
}

fn lead_to(before: Option<&LessonView>, view: &LessonView) {
    let same_step = before.filter(|before| (&before.name, before.bookmark.step) == (&view.name, view.bookmark.step));
    if same_step.is_none() {
        // A card would cover the new text.
        send(Command::ShowTab(SideTab::Story));
        cards::uncover_here();
    }
    // The button that the learner has pressed is gone. A task leaves the focus where the learner works.
    let takes_focus = same_step.is_none_or(|before| before.question != view.question);
    if takes_focus || same_step.is_some_and(|before| before.captions != view.captions) {
        let is_new = same_step.is_none();
        browser::after(0, move || show_text(takes_focus, is_new));
    }
}

/// Scrolls to the top of a new step, or else to its reply.
fn show_text(takes_focus: bool, is_new: bool) {
    let Some(body) = browser::find(".lesson-body") else {
        return;
    };
    let reply = if is_new { None } else { browser::find(".lesson-body .reply") };
    body.set_scroll_top(reply.map_or(0, |reply| reply.offset_top() - 8));
    // A frame must not take the focus from the page around it.
    if takes_focus && (!browser::is_framed() || browser::document().has_focus().unwrap_or(false)) {
        // On a phone, the focus would scroll the ring out of sight, although a step or its answer plays there.
        let options = FocusOptions::new();
        options.set_prevent_scroll(true);
        // The moves of a dare are at the player. Screen readers get its text as a live region.
        let target = browser::find("[data-needs~=dare] .guide").unwrap_or(body);
        let _ = target.focus_with_options(&options);
        if is_new {
            browser::window().scroll_to_with_x_and_y(0.0, 0.0);
        }
    }
}

fn light(before: &Lights, lights: &Lights) {
    let nodes = lights.nodes.iter().map(|id| id.0.to_string());
    let lit: Vec<String> = nodes.chain(lights.area.map(|area| name_of(area).to_owned())).collect();
    if let Some(page) = browser::find("#page") {
        let _ = page.set_attribute("data-lit", &lit.join(" "));
    }
    let selection = |lights: &Lights| lights.entry.map(|(id, index)| Selection::Entry(id, index));
    if lights.entry.is_some() || selection(before) == Some(signals().selected.get()) {
        send(Command::SelectQuietly(selection(lights).unwrap_or_default()));
    }
    if [before.area, lights.area].contains(&Some(Area::Terms)) {
        log_terms::show(lights.area == Some(Area::Terms));
    }
}

/// Returns the name of an area in the style sheet.
fn name_of(area: Area) -> &'static str {
    match area {
        Area::Ring => "ring",
        Area::Logs | Area::Terms => "logs",
        Area::Queues => "queues",
        Area::Timeline => "timeline",
        Area::Console | Area::Load => "console",
        Area::Verdict => "verdict",
    }
}
