//! The tab with the rules of the Raft paper. The recorder says which lines are lit, and finds their uses.

use leptos::prelude::*;
use page_protocol::{Lighting, LineUse, PaperRequest, Request};
use web_sys::{KeyboardEvent, MouseEvent};

use super::paper_code::code_of;
use crate::model::Model;
use crate::shell::browser::{self, site_files};
use crate::shell::host::send;
use crate::shell::signals::signals;
use crate::state::inside::selection::SideTab;
use crate::state::panel::Panel;
use crate::state::rules::paper::{self, Group, Line};
use crate::views::common::widgets::{act, flag, on, panel_flag, panel_text, text};

/// The line whose uses a person goes through.
type Chosen = RwSignal<Option<Line>>;

/// The whole tab. It fetches its sentences when it is opened.
#[component]
pub(crate) fn Paper() -> impl IntoView {
    let groups = RwSignal::new(Err::<Vec<Group>, String>("Loading the rules…".to_owned()));
    Effect::new(move |was_open: Option<bool>| {
        let is_open = signals().side_tab.get() == SideTab::Paper;
        if is_open != was_open.unwrap_or_default() {
            send(Request::Paper(PaperRequest::Open(is_open)));
        }
        if is_open && groups.with_untracked(Result::is_err) {
            browser::spawn(async move {
                let file = site_files::text(&format!("texts/{}/paper.txt", site_files::language())).await;
                let file = file.ok_or_else(|| {
                    "The rules did not arrive. Check the connection and open this tab again.".to_owned()
                });
                groups.set(file.and_then(|file| paper::parse(&file)));
            });
        }
        is_open
    });
    move || match groups.get() {
        Ok(groups) => figures(&groups).into_any(),
        Err(why) => view! { <p class="paper-head" role="status">{why}</p> }.into_any(),
    }
}

fn used<'a>(panel: &'a Panel, name: &str) -> Option<&'a LineUse> {
    panel.paper.as_ref()?.lines.iter().find(|line| line.name == name)
}

/// Returns the uses of a line once the whole run is counted.
fn counted<'a>(panel: &'a Panel, name: &str) -> Option<&'a LineUse> {
    used(panel, name).filter(|_| panel.paper.as_ref().is_some_and(|view| view.reading.is_none()))
}

/// Returns how the style sheet marks an element that stands for these lines.
fn light(panel: &Panel, lines: &[Line]) -> String {
    let is_lit = |line: &Line| used(panel, &line.name).is_some_and(|line| !line.nodes.is_empty());
    let view = panel.paper.as_ref().filter(|_| lines.iter().any(is_lit));
    let light = match view.map(|view| view.lighting) {
        None => "no",
        Some(Lighting::Earlier(_)) => "earlier",
        Some(_) => "now",
    };
    light.to_owned()
}

fn visit(chosen: Chosen, later: bool) {
    if let Some(Line { name: line, .. }) = chosen.get_untracked() {
        send(Request::Paper(PaperRequest::Visit { line, later }));
    }
}

fn headline(model: &Model) -> String {
    if model.may_ask_recorder().is_err() {
        return "Nothing is recorded, so no line lights up".to_owned();
    }
    let panel = model.panel();
    panel
        .paper
        .as_ref()
        .map_or("Waiting for the recorder…".to_owned(), paper::headline)
}

fn figures(groups: &[Group]) -> impl IntoView + use<> {
    let chosen: Chosen = RwSignal::new(None);
    // Only one line is a stop of the Tab key; arrow keys lead to the others.
    let focused = RwSignal::new(0);
    let (mut shortcuts, mut boxes, mut first) = (Vec::new(), Vec::new(), 0);
    for Group { title, figure, lines } in groups.iter().cloned() {
        let rows = lines
            .iter()
            .cloned()
            .zip(first..)
            .map(|(line, position)| row(line, position, chosen, focused));
        let rows = rows.collect_view();
        let heading = title.clone();
        boxes.push(view! { <div><h3 data-own-text="">{heading}" "<small>{figure}</small></h3>{rows}</div> });
        let go = act(move || show_group(first));
        first += lines.len();
        let lit = panel_text(move |panel| light(panel, &lines));
        shortcuts.push(view! { <button data-own-text="" data-lit=lit on:click=go>{title}</button> });
    }
    view! {
        <p class="paper-head">{text(headline)}</p>
        <div class="paper-groups" role="group" aria-label="Groups of rules">{shortcuts}</div>
        <div class="paper-lines">{boxes}</div>
        {stepper(chosen)}
        {code_of(chosen)}
    }
}

fn focus_line(position: usize) -> Option<web_sys::HtmlElement> {
    browser::find(&format!("#paper-line-{position}")).filter(|line| line.focus().is_ok())
}

/// Scrolls to the group that begins with this line. Only the list moves.
fn show_group(first: usize) {
    if let (Some(group), Some(list)) = (
        focus_line(first).and_then(|line| line.parent_element()),
        browser::find(".paper-lines"),
    ) {
        list.scroll_by_with_x_and_y(
            0.0,
            group.get_bounding_client_rect().top() - list.get_bounding_client_rect().top(),
        );
    }
}

fn row(line: Line, position: usize, chosen: Chosen, focused: RwSignal<usize>) -> impl IntoView {
    let (name, sentence) = (line.name.clone(), line.sentence.clone());
    let line = StoredValue::new(line);
    let about = move |say: fn(&Panel, &Line) -> Option<String>| {
        panel_text(move |panel| line.with_value(|line| say(panel, line)).unwrap_or_default())
    };
    let lit = about(|panel, line| Some(light(panel, std::slice::from_ref(line))));
    let actors = about(|panel, line| Some(paper::actors(&used(panel, &line.name)?.nodes)));
    let tally = about(|panel, line| counted(panel, &line.name).map(paper::tally));
    let current = panel_text(move |_| {
        line.with_value(|line| chosen.with(|chosen| chosen.as_ref() == Some(line)))
            .to_string()
    });
    let stop = panel_text(move |_| if focused.get() == position { "0" } else { "-1" }.to_owned());
    let go = move |later: bool| {
        chosen.set(Some(line.get_value()));
        visit(chosen, later);
    };
    let click = on(move |event: MouseEvent| go(!event.shift_key()));
    let key = on(move |event: KeyboardEvent| {
        match event.key().as_str() {
            _ if event.alt_key() || event.ctrl_key() || event.meta_key() => return,
            "ArrowRight" => go(true),
            "ArrowLeft" => go(false),
            "ArrowDown" => drop(focus_line(position + 1)),
            "ArrowUp" => drop(focus_line(position.saturating_sub(1))),
            _ => return,
        }
        event.prevent_default();
    });
    view! {
        <button id=format!("paper-line-{position}") data-line=name data-lit=lit aria-current=current tabindex=stop
            on:click=click on:keydown=key on:focus=move |_| focused.set(position)>
            <span data-own-text="">{sentence}</span><b>{actors}</b><small>{tally}</small>
        </button>
    }
}

/// The buttons that go through the uses of the chosen line, or the advice how to cause it.
fn stepper(chosen: Chosen) -> impl IntoView {
    let uses = move |panel: &Panel| counted(panel, &chosen.get()?.name).cloned();
    let has_none = move || panel_flag(move |panel| uses(panel).is_none_or(|line| line.count == 0));
    let tally = panel_text(move |panel| match uses(panel) {
        Some(line) if line.count == 0 => "Not used in this run. Try this:".to_owned(),
        line => line.as_ref().map(paper::tally).unwrap_or_default(),
    });
    let words = panel_text(move |panel| {
        let is_unused = uses(panel).is_some_and(|line| line.count == 0);
        chosen
            .get()
            .map(|line| if is_unused { line.advice } else { line.sentence })
            .unwrap_or_default()
    });
    // Screen readers announce only the number of this use, because the total keeps growing.
    let spoken = panel_text(move |panel| {
        let position = uses(panel).and_then(|line| line.position);
        position
            .map(|position| format!("Use number {position}"))
            .unwrap_or_default()
    });
    view! {
        <div class="paper-stepper">
            <button aria-label="Previous use" title="Previous use" disabled=has_none() on:click=act(move || visit(chosen, false))>"‹"</button>
            <div>
                <p hidden=flag(move |_| chosen.with(Option::is_some))>"Choose a line to go through every instant that used it."</p>
                <b>{tally}</b>
                <p data-own-text="" aria-live="polite">{words}</p>
                <span class="sr-only" aria-live="polite">{spoken}</span>
            </div>
            <button aria-label="Next use" title="Next use" disabled=has_none() on:click=act(move || visit(chosen, true))>"›"</button>
        </div>
    }
}
