//! The given logs as cells. Each shows whether its entry is safe, and a click explains or changes it.

use leptos::prelude::*;
use page_protocol::{Fate, LogCell, LogsReport, LogsRun};
use set_up::state::LogsCommand;
use set_up::state::edit::LogEdit;
use shell::browser;
use views::common::widgets::{self, act, item, list, pressed};
use wasm_bindgen::JsCast;
use web_sys::{Element, KeyboardEvent};

use super::{answered, change, chosen_cell, has_run, report_text, run, unless, with_setup};

fn term_of(report: &LogsReport, LogCell { row, index }: LogCell) -> Option<u8> {
    report.given.nodes.get(row)?.log.get(index - 1).copied()
}

fn fate_of(report: &LogsReport, cell: LogCell) -> Option<Fate> {
    report.fates.get(cell.row)?.get(cell.index - 1).copied()
}

/// Returns the chosen entry, if it still exists.
fn chosen(report: &LogsReport) -> Option<LogCell> {
    chosen_cell().get().filter(|cell| term_of(report, *cell).is_some())
}

fn overwriter(fate: Fate) -> Option<usize> {
    match fate {
        Fate::Safe => None,
        Fate::Open { overwriter, .. } | Fate::Doomed { overwriter } => Some(overwriter),
    }
}

fn committer(fate: Fate) -> Option<usize> {
    match fate {
        Fate::Open { committer, .. } => Some(committer),
        Fate::Safe | Fate::Doomed { .. } => None,
    }
}

fn is_doomed(report: &LogsReport, cell: LogCell) -> bool {
    matches!(fate_of(report, cell), Some(Fate::Doomed { .. }))
}

fn heading(report: &LogsReport) -> String {
    let safe = |fates: &Vec<Fate>| fates.iter().filter(|fate| **fate == Fate::Safe).count();
    match report.fates.iter().map(safe).max() {
        None => "Logs".to_owned(),
        Some(0) => "No entry is safe yet.".to_owned(),
        Some(index) => format!("The filled entries, up to index {index}, are safe whatever happens next."),
    }
}

fn describe(report: &LogsReport, cell: LogCell) -> String {
    let index = cell.index;
    let term = term_of(report, cell).unwrap_or_default();
    match fate_of(report, cell) {
        Some(Fate::Safe) => format!("Entry {index} of term {term} is safe: no node without it can ever be elected."),
        Some(Fate::Open { .. }) => format!("Entry {index} of term {term} may still be committed, or be overwritten."),
        Some(Fate::Doomed { .. }) => {
            format!(
                "Entry {index} of term {term} is doomed: no node with it can ever be elected, so it is never committed."
            )
        }
        None if report.culprits.contains(&cell) => {
            format!("Entry {index} of term {term} is part of the contradiction.")
        }
        None => format!("Entry {index} is of term {term}."),
    }
}

/// Names a node that can decide the fate of the chosen entry, and offers the run in which it does.
fn future(
    (name, words, label): (&'static str, &'static str, &'static str),
    leader: fn(Fate) -> Option<usize>,
    wanted: fn(LogCell) -> LogsRun,
) -> AnyView {
    let node = move |it: &LogsReport| Some(it.given.nodes.get(leader(fate_of(it, chosen(it)?)?)?)?.name.clone());
    let show = act(move || chosen_cell().get_untracked().map(wanted).into_iter().for_each(run));
    view! {
        <p class="setup-future" hidden=unless(move |report| node(report).is_some())>
            <span>{words}</span>
            " "
            <b data-own-text="">{report_text(move |report| node(report).unwrap_or_default())}</b>
            " "
            <button data-do=name hidden=unless(has_run) on:click=show>
                {label}
            </button>
        </p>
    }
    .into_any()
}

/// Returns a list of so many views, numbered from 0. Each stays while the logs change, so it keeps the focus.
fn numbered(
    count: impl Fn(&LogsReport) -> usize + Send + 'static,
    view: impl Fn(usize) -> AnyView + Copy + Send + 'static,
) -> AnyView {
    list(Box::new(move || (0..answered(&count)).map(|at| item(at.to_string(), move || view(at))).collect()))
}

/// A button that changes the logs. It stays focusable at a limit.
fn edit_button(label: &'static str, edit: fn(&LogsReport) -> Option<LogEdit>) -> impl IntoView {
    let is_blocked = move |it: &LogsReport| edit(it).and_then(|edit| edit.applied_to(&it.given)).is_none().to_string();
    let click = act(move || untrack(|| answered(edit)).into_iter().for_each(|edit| change(LogsCommand::Edit(edit))));
    view! {
        <button aria-disabled=report_text(is_blocked) on:click=click>
            {label}
        </button>
    }
}

pub(super) fn section() -> AnyView {
    let longest = |report: &LogsReport| report.given.nodes.iter().map(|node| node.log.len()).max().unwrap_or(0);
    let explanation = |report: &LogsReport| match chosen(report) {
        Some(cell) => describe(report, cell),
        None => "Choose an entry to ask about it or to change it.".to_owned(),
    };
    let has_doomed = |it: &LogsReport| it.fates.iter().flatten().any(|fate| matches!(fate, Fate::Doomed { .. }));
    view! {
        <section class="setup-entries">
            <h3>{report_text(heading)}</h3>
            <p class="hint" hidden=unless(has_doomed)>
                "A crossed-out entry is doomed. One that is only outlined may still be committed."
            </p>
            <div class="setup-grid" on:keydown=widgets::on(|event| follow_arrow(&event).unwrap_or_default())>
                <div aria-hidden="true">
                    <span></span>
                    <div>{numbered(longest, |at| view! { <span>{at + 1}</span> }.into_any())}</div>
                </div>
                {numbered(|report| report.given.nodes.len(), node_row)}
            </div>
            <div class="setup-chosen" role="status">
                <p>{report_text(explanation)}</p>
                {future(
                    ("commit-entry", "This node has it, and can still become leader:", "Show its commit"),
                    committer,
                    LogsRun::Commit,
                )}
                {future(
                    ("overwrite-entry", "This node lacks it, and can still become leader:", "Show its loss"),
                    overwriter,
                    LogsRun::Overwrite,
                )}
            </div>
            <div class="setup-edits">
                {edit_button("Lower its term", |report| Some(LogEdit::ChangeTerm(chosen(report)?, -1)))}
                {edit_button("Raise its term", |report| Some(LogEdit::ChangeTerm(chosen(report)?, 1)))}
                {edit_button("Cut from here", |report| chosen(report).map(LogEdit::Cut))}
                {edit_button("One node more", |_| Some(LogEdit::AddNode))}
                {edit_button("One node fewer", |_| Some(LogEdit::RemoveNode))}
            </div>
        </section>
    }
    .into_any()
}

fn node_row(row: usize) -> AnyView {
    let length = move |report: &LogsReport| report.given.nodes.get(row).map_or(0, |node| node.log.len());
    let name = report_text(move |report| report.given.nodes.get(row).map(|node| node.name.clone()).unwrap_or_default());
    let is_down = move || answered(|report| report.given.nodes.get(row).is_some_and(|node| node.is_down));
    let toggle = widgets::on(move |_: web_sys::Event| change(LogsCommand::Edit(LogEdit::ToggleDown(row))));
    let append = act(move || {
        change(LogsCommand::Edit(LogEdit::Append(row)));
        chosen_cell().set(Some(LogCell {
            row,
            index: untrack(|| with_setup(|setup| Some(setup.given.as_ref()?.nodes.get(row)?.log.len()))).unwrap_or(0),
        }));
    });
    let id = format!("given-{row}");
    view! {
        <div role="group" aria-labelledby=id.clone()>
            <span id=id.clone()>
                <b data-own-text="">{name}</b>
                " "
                <small>{format!("Node {}", row + 1)}</small>
            </span>
            <div>
                {numbered(length, move |at| entry(LogCell { row, index: at + 1 }))}
                <button class="setup-append" aria-label="Append an entry" on:click=append>
                    "+"
                </button>
            </div>
            <label>
                <input type="checkbox" prop:checked=is_down on:change=toggle />
                "has crashed"
            </label>
        </div>
    }
    .into_any()
}

fn entry(cell: LogCell) -> AnyView {
    let term = move |report: &LogsReport| term_of(report, cell).unwrap_or_default();
    let is = move |so: fn(&LogsReport, LogCell) -> bool| unless(move |report| !so(report, cell));
    // Tab stops once in each log. The arrow keys lead on from there.
    let is_stop = move |it: &LogsReport| {
        chosen(it).filter(|chosen| chosen.row == cell.row).map_or(1, |chosen| chosen.index) == cell.index
    };
    view! {
        <button
            data-cell=format!("{} {}", cell.row, cell.index)
            data-hue=report_text(move |report| (term(report) % 5).to_string())
            class:safe=is(|it, cell| fate_of(it, cell) == Some(Fate::Safe))
            class:doomed=is(is_doomed)
            class:culprit=is(|it, cell| it.culprits.contains(&cell))
            tabindex=report_text(move |report| if is_stop(report) { "0" } else { "-1" }.to_owned())
            aria-label=report_text(move |report| describe(report, cell))
            aria-current=report_text(move |report| pressed(chosen(report) == Some(cell)))
            on:click=act(move || chosen_cell().set(Some(cell)))
        >
            {report_text(move |report| term(report).to_string())}
        </button>
    }
    .into_any()
}

/// Chooses the neighbour of the focused entry, if the key is an arrow that leads to one.
fn follow_arrow(event: &KeyboardEvent) -> Option<()> {
    let place = event.target()?.dyn_into::<Element>().ok()?.get_attribute("data-cell")?;
    let (row, index) = place.split_once(' ')?;
    let (row, index): (usize, usize) = (row.parse().ok()?, index.parse().ok()?);
    let (row, index) = match event.key().as_str() {
        "ArrowLeft" => (row, index - 1),
        "ArrowRight" => (row, index + 1),
        "ArrowUp" => (row.checked_sub(1)?, index),
        "ArrowDown" => (row + 1, index),
        _ => return None,
    };
    event.prevent_default();
    let index = index.min(untrack(|| answered(|report| Some(report.given.nodes.get(row)?.log.len())))?);
    browser::find(&format!("[data-cell='{row} {index}']"))?.focus().ok()?;
    chosen_cell().set(Some(LogCell { row, index }));
    Some(())
}
