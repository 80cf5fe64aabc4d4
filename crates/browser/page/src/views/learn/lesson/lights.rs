//! Leads the learner's attention: lights what a step points at, and moves the focus to new text.

use leptos::prelude::*;
use page_protocol::{Area, LessonView, Lights};
use web_sys::FocusOptions;

use crate::control::app::app;
use crate::control::browser;
use crate::control::learn::learning::learning;
use crate::state::inside::selection::{Selection, SideTab};
use crate::views::common::log_terms;
use crate::views::common::panel_tabs::{self, PanelTab};

/// Starts to follow the open lesson.
pub(super) fn follow() {
    Effect::new(|before: Option<Option<LessonView>>| {
        let (before, view) = (before.flatten(), learning().lesson.get());
        let lights = |view: &Option<LessonView>| view.as_ref().map(|view| view.lights.clone()).unwrap_or_default();
        // A frame with a single panel keeps showing that panel.
        if browser::find("[data-embed]:not([data-embed=lesson])").is_some() {
            return view;
        }
        untrack(|| {
            if let Some(view) = &view {
                lead_to(before.as_ref(), view);
            }
            if lights(&before) != lights(&view) {
                light(&lights(&before), &lights(&view));
            }
        });
        view
    });
}

fn lead_to(before: Option<&LessonView>, view: &LessonView) {
    let same_step = before.filter(|it| (&it.name, it.bookmark.step) == (&view.name, view.bookmark.step));
    if same_step.is_none() {
        let asks_for_instant = view.question.as_ref().is_some_and(|it| it.between.is_some());
        panel_tabs::show(match view.lights.area {
            _ if asks_for_instant => PanelTab::Time,
            Some(area) => selector_and_tab(area).1,
            None => PanelTab::Cluster,
        });
        // A card would cover the new text.
        if view.task.is_some() || app().is_simple() {
            app().signals.side_tab.set(SideTab::Console);
        }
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
    let reply = browser::find(".lesson-body .reply").filter(|_| !is_new);
    body.set_scroll_top(reply.map_or(0, |reply| reply.offset_top() - 8));
    // A frame must not take the focus from the page around it.
    if takes_focus && (!browser::is_framed() || browser::document().has_focus().unwrap_or(false)) {
        // On a phone, the focus would scroll the ring out of sight, although a step or its answer plays there.
        let options = FocusOptions::new();
        options.set_prevent_scroll(app().is_simple());
        let _ = body.focus_with_options(&options);
        if is_new && app().is_simple() {
            browser::window().scroll_to_with_x_and_y(0.0, 0.0);
        }
    }
}

fn light(before: &Lights, lights: &Lights) {
    let nodes = lights.nodes.iter().map(|id| id.0.to_string());
    let lit: Vec<String> = nodes
        .chain(lights.area.map(|area| selector_and_tab(area).0.to_owned()))
        .collect();
    if let Some(page) = browser::find("#page") {
        let _ = page.set_attribute("data-lit", &lit.join(" "));
    }
    let (app, selection) = (app(), |lights: &Lights| {
        lights.entry.map(|(id, index)| Selection::Entry(id, index))
    });
    if lights.entry.is_some() || selection(before) == Some(app.signals.selected.get()) {
        app.signals.selected.set(selection(lights).unwrap_or_default());
        app.touch();
    }
    if [before.area, lights.area].contains(&Some(Area::Terms)) {
        log_terms::show(lights.area == Some(Area::Terms));
    }
    if let Some(area) = lights.area.filter(|area| before.area != Some(*area)) {
        panel_tabs::show(selector_and_tab(area).1);
    } else if lights.entry.is_some() && lights.area.is_none() {
        panel_tabs::show(PanelTab::Logs);
    }
}

/// Returns the name of an area in the style sheet, and the tab that shows it in a narrow window.
fn selector_and_tab(area: Area) -> (&'static str, PanelTab) {
    match area {
        Area::Ring => ("ring", PanelTab::Cluster),
        Area::Logs | Area::Terms => ("logs", PanelTab::Logs),
        Area::Queues => ("queues", PanelTab::Logs),
        Area::Timeline => ("timeline", PanelTab::Time),
        Area::Console | Area::Load => ("console", PanelTab::Console),
        Area::Verdict => ("verdict", PanelTab::Cluster),
    }
}
