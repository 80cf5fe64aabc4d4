//! The queue in the simple layout: its items, and the buttons *Push* and *Pop*. They are part of the console.

use std::cell::Cell;

use cluster::protocol::QueueSummary;
use ftqueue::{Label, QueueId};
use leptos::prelude::*;
use raft_core::NodeId;

use super::widgets::{Item, act, flag, item, list, text};
use crate::control::app::{App, Caller, app};
use crate::control::learning::learning;
use crate::control::load;
use crate::state::copies::{self, Shown};
use crate::state::questions;
use crate::state::story::Suggestion;

/// The items that *Push* offers, one after the other.
const ITEMS: [i64; 12] = [42, 7, 19, 5, 23, 88, 3, 61, 14, 36, 9, 70];
/// The label of the queue that *Push* creates.
const LABEL: Label = Label(7);
/// The number of items that are shown.
const PLACES: usize = 5;

thread_local! {
    /// How often a person has pressed *Push*.
    static PUSHES: Cell<usize> = const { Cell::new(0) };
    /// While the queue is being created: the first press that waits for it.
    static WAITS_FROM: Cell<Option<usize>> = const { Cell::new(None) };
}

/// Calls `look` with the queue that the simple layout shows.
pub(super) fn with_queue<T>(app: &App, look: impl FnOnce(Option<&QueueSummary>) -> T) -> T {
    look(copies::shown_queue(
        &app.shown(),
        app.narration.queue.get(),
        load::LABEL,
    ))
}

/// Returns the items of a queue as elements. Each keeps its element while it stays, so only a new one fades in.
/// `node` has this copy; without one, it is the cluster's.
pub(super) fn item_views(queue: Option<&QueueSummary>, node: Option<NodeId>, boxes: usize) -> Vec<Item> {
    let shown = queue.map(|queue| copies::items(queue, boxes)).unwrap_or_default();
    let element = |(position, it): (usize, &Shown)| {
        let (class, text) = match it {
            Shown::Item(value) => ("", value.to_string()),
            Shown::More(count) => ("more", format!("+{count}")),
        };
        let question = match (it, queue) {
            (Shown::Item(value), Some(queue)) => Some(questions::of_item(*value, queue.qid, node)),
            _ => None,
        };
        let equal_before = shown[..position].iter().filter(|other| *other == it).count();
        item(
            format!("{text} {equal_before} {question:?}"),
            move || view! { <i class=class title=text.clone() data-why=question>{text.clone()}</i> },
        )
    };
    shown.iter().enumerate().map(element).collect()
}

/// The title and the items.
#[component]
pub(super) fn QueueBox() -> impl IntoView {
    let title = text(|app| match with_queue(app, |queue| queue.map(|queue| queue.qid)) {
        None | Some(QueueId(1)) => "The queue".to_owned(),
        Some(qid) => format!("Queue {qid}"),
    });
    let items = list(Box::new(|| {
        let app = app();
        app.signals.changes.track();
        with_queue(&app, |queue| {
            item_views(queue.filter(|_| app.is_simple()), None, PLACES)
        })
    }));
    view! { <div class="queue-box"><h3>{title}</h3><div class="queue-items">{items}</div></div> }
}

/// The two buttons.
#[component]
pub(super) fn PushPop() -> impl IntoView {
    let class = text(|app| {
        let is_free = app.is_simple() && learning().lesson.read().is_none();
        let is_next = is_free && app.suggestion() == Some(Suggestion::Push);
        if is_next { "quick next" } else { "quick" }.to_owned()
    });
    view! {
        <button class=class data-do="push" title="Add an item at the end of the queue" on:click=act(push)>
            {text(|_| format!("Push {}", offered(PUSHES.get())))}
        </button>
        <button class="quick" data-do="pop" title="Take the oldest item out of the queue"
            disabled=flag(|app| shown_qid(app).is_none()) on:click=act(pop)>"Pop"</button>
    }
}

/// Returns the command for a line of the simple layout. There, a number alone pushes this item.
pub(super) fn completed(line: &str) -> String {
    let app = app();
    match (line.trim().parse::<i64>(), shown_qid(&app).filter(|_| app.is_simple())) {
        (Ok(item), Some(qid)) => format!("push {qid} {item}"),
        _ => line.to_owned(),
    }
}

fn offered(press: usize) -> i64 {
    ITEMS[press % ITEMS.len()]
}

fn shown_qid(app: &App) -> Option<QueueId> {
    with_queue(app, |queue| queue.map(|queue| queue.qid))
}

/// Pushes the next item. Creates a queue first if there is none.
pub(super) fn push() {
    let press = PUSHES.replace(PUSHES.get() + 1);
    let app = app();
    app.leave_replay();
    app.touch();
    if WAITS_FROM.get().is_some() {
        return;
    }
    // The answer to a person can come before the report of the leader.
    let created = app.narration.created.get().filter(|_| !app.shows_past());
    if let Some(qid) = shown_qid(&app).or(created) {
        return send_push(qid, press);
    }
    WAITS_FROM.set(Some(press));
    // A person has asked for the push. The story tells the creation only if that has to wait.
    let caller = if app.shown().leader().is_some() {
        Caller::Script
    } else {
        Caller::Person
    };
    app.enter(&format!("create_queue {LABEL}"), caller, |outcome| {
        let presses = WAITS_FROM.take().unwrap_or_default()..PUSHES.get();
        match outcome.value.and_then(|qid| u64::try_from(qid).ok()) {
            Some(qid) => {
                self::app().note_created(QueueId(qid));
                presses.for_each(|press| send_push(QueueId(qid), press));
            }
            None => PUSHES.set(presses.start),
        }
    });
}

fn send_push(qid: QueueId, press: usize) {
    app().enter(&format!("push {qid} {}", offered(press)), Caller::Button, |_| {});
}

/// Takes the oldest item.
pub(super) fn pop() {
    app().leave_replay();
    if let Some(qid) = shown_qid(&app()) {
        app().enter(&format!("pop {qid}"), Caller::Button, |_| {});
    }
}
