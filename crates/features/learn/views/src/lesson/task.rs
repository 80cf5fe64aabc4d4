//! The task of a step or a challenge: its goals, its hint and its score.

use leptos::prelude::*;
use model::Command;
use page_protocol::{Score, TaskView, ToRecorder};
use shell::host::{model, send};
use shell::sharing::{copy_link, link_to};
use story::cluster::Node;
use translation::link::Target;
use views::common::widgets::{Item, act, item};

use super::{lesson_flag, paragraph};

/// Returns the parts of a task. `best` is the score and the link of the learner's best solution.
pub(super) fn parts(task: &TaskView, best: Option<(u32, String)>) -> Vec<Item> {
    if task.needs_disks && model().live().nodes().any(Node::is_in_memory) {
        return vec![item("disks".to_owned(), no_disks)];
    }
    if task.needs_repair {
        return vec![item("repair".to_owned(), repair)];
    }
    let is_solved = task.reached as usize == task.goals.len();
    let mut parts = vec![paragraph(0, "asked", &task.text)];
    for (position, text) in (0..).zip(task.goals.clone()) {
        let (class, state) = if position < task.reached { ("goal reached", "Reached:") } else { ("goal", "To do:") };
        parts.push(item(format!("{position} {class} {text}"), move || {
            view! {
                <p class=class>
                    <span class="sr-only">{state}</span>
                    <span data-own-text="">{text}</span>
                </p>
            }
        }));
    }
    if is_solved {
        parts.push(item("solved".to_owned(), || {
            view! {
                <p class="reply">
                    <b class="ok">"Solved."</b>
                </p>
            }
        }));
    }
    if let Some(it) = task.score.clone() {
        parts.push(item(format!("{it:?} {is_solved}"), move || score(it, is_solved)));
    }
    parts.extend(best.map(|(actions, base64)| item(base64.clone(), move || solution(actions, base64))));
    parts.extend(task.hint.clone().filter(|_| !is_solved).map(|text| {
        item(text.clone(), move || {
            view! {
                <details>
                    <summary>"Hint"</summary>
                    <p data-own-text="">{text}</p>
                </details>
            }
        })
    }));
    parts
}

fn no_disks() -> impl IntoView {
    view! {
        <div class="answers no-disks">
            <p>"This task needs nodes with disks. Yours keep their logs in memory, so a crash erases them."</p>
        </div>
    }
}

fn repair() -> impl IntoView {
    let repair = act(|| {
        let model = model();
        let paused: Vec<_> = model.shown().nodes().filter(|node| node.paused).map(|node| node.id).collect();
        paused.into_iter().for_each(|id| send(Command::PauseOrResume(id)));
        send(Command::RepairAll);
        send(Command::StartAll);
        send(Command::SetStopped(false));
    });
    view! {
        <div class="answers">
            <p>"This task uses your live cluster. It begins when all nodes run, no link is cut, and one node leads."</p>
            <button disabled=lesson_flag(|view| view.is_elsewhere) on:click=repair>
                "Repair my cluster"
            </button>
        </div>
    }
}

fn score(Score { actions, par, allowed, .. }: Score, is_solved: bool) -> impl IntoView {
    view! {
        <div>
            <p class="score">
                <b>{format!("Your actions: {actions}")}</b>
                <span hidden=par == 0>{format!("Shortest known: {par}")}</span>
            </p>
            <p class="how allowed" hidden=is_solved>
                "You may:"
                {allowed
                    .into_iter()
                    .map(|kind| {
                        view! {
                            " "
                            <span>{kind.text()}</span>
                        }
                    })
                    .collect_view()}
            </p>
            <p class="how" hidden=is_solved>
                "You act at the shown instant. To act later, choose another on the timeline, or let time run."
            </p>
        </div>
    }
}

fn solution(actions: u32, base64: String) -> impl IntoView {
    let link = link_to(Target::Run(&base64));
    view! {
        <p class="score">
            <span>{format!("Your best: {actions}")}</span>
            <button
                data-do="best-run"
                on:click=act(move || send(Command::OpenRun(ToRecorder::OpenLink(base64.clone()))))
            >
                "Open run"
            </button>
            <button data-do="best-link" on:click=act(move || copy_link(link.clone()))>
                "Copy its link"
            </button>
        </p>
    }
}
