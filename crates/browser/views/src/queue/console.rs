//! The console: the command line, its buttons, and the results.

use std::cell::{Cell, RefCell};
use std::iter;
use std::rc::Rc;
use std::sync::Arc;

use ftqueue::{Argument, LABEL_MAX, Label, Operation, OperationHelp, QueueId, Write};
use leptos::html::{Div, Input};
use leptos::prelude::*;
use model::state::folds::Part;
use model::state::glossary::words;
use model::state::questions;
use model::state::queue::commands;
use model::state::queue::results::{LatestNews, ResultLine, sort_by_duration};
use model::{Command, Model};
use node::command_line::{self, History};
use shell::browser::site_storage::Store;
use shell::browser::{self, wall_ms};
use shell::host::{model, send};
use shell::language::translated;
use shell::lesson::learning;
use shell::signals::signals;
use shell::{frames, typed_text};

use super::all_queues::AllQueues;
use super::load::Load;
use super::queue_box::{MoreOperations, PushPop, QueueBox};
use super::run_calls::RunCalls;
use crate::common::folding::FoldButton;
use crate::common::screen::Source;
use crate::common::widgets::{self, act, flag, text};
use crate::keys;

/// The key under which the browser stores the command history.
const HISTORY_KEY: &str = "history";

/// After this time without an answer, the page offers to give up. In wall milliseconds.
const PATIENCE_MS: f64 = 2_000.0;
/// If the list of results is scrolled to within this distance of its end, it follows new results. In pixels.
const END_REACH_PX: i32 = 24;
/// The most completions that are shown.
const COMPLETIONS_SHOWN_MAX: usize = 6;

/// The whole console.
#[component]
pub(crate) fn Console() -> impl IntoView {
    let input = NodeRef::<Input>::new();
    let line = typed_text::signal("command");
    let history = StoredValue::new_local(Rc::new(RefCell::new(restored())));
    let at_end = StoredValue::new(true);
    let focus = move || {
        if let Some(input) = input.get_untracked() {
            let _ = input.focus();
        }
    };
    let run = move || {
        let commands = commands::split(&line.get_untracked());
        if commands.is_empty() {
            return focus();
        }
        let history = history.get_value();
        // Another tab may have stored commands since this one has opened.
        let mut stored = restored();
        for command in &commands {
            history.borrow_mut().enter(command);
            stored.enter(command);
        }
        store(&stored);
        line.set(String::new());
        at_end.set_value(true);
        send(Command::Enter(commands));
        focus();
    };
    // A field has only one line, and browsers would join the commands of several.
    let paste = move |event: web_sys::ClipboardEvent| {
        let pasted = event.clipboard_data().and_then(|data| data.get_data("text").ok());
        let joined = pasted.and_then(|pasted| commands::joined(&pasted));
        if let Some((joined, input)) = joined.zip(input.get_untracked()) {
            event.prevent_default();
            let _ = input.set_range_text(&joined);
            let text = input.value();
            let end = text.encode_utf16().count() as u32;
            let _ = input.set_selection_range(end, end);
            line.set(text);
        }
    };
    let on_key = move |event: web_sys::KeyboardEvent| {
        // While an input method composes, Enter and Escape belong to it.
        if keys::composes(&event) {
            return;
        }
        let history = history.get_value();
        match event.key().as_str() {
            "Enter" if event.repeat() => event.prevent_default(),
            "Enter" => run(),
            "ArrowUp" => {
                event.prevent_default();
                let before = history.borrow_mut().up(&line.get_untracked()).map(str::to_owned);
                if let Some(before) = before {
                    line.set(before);
                }
            }
            "ArrowDown" => {
                event.prevent_default();
                let after = history.borrow_mut().down().map(str::to_owned);
                if let Some(after) = after {
                    line.set(after);
                }
            }
            "Tab" if !event.shift_key() => {
                let now = line.get_untracked();
                let found = command_line::completions(&now, &queues(&model()));
                if let Some(longer) = command_line::complete(&now, &found).filter(|longer| *longer != now) {
                    event.prevent_default();
                    line.set(longer);
                }
            }
            "Escape" => line.set(String::new()),
            _ => {}
        }
    };
    // The field is changed only when a key or button has set another text than the typed one.
    let shown: Box<dyn FnMut() + Send> = Box::new(move || {
        let text = line.get();
        if let Some(input) = input.get().filter(|input| input.value() != text) {
            input.set_value(&text);
        }
    });
    // The arguments of the example are selected, so typing replaces them.
    let put = move |example: String| {
        let name = example.find(' ').map_or(example.len(), |space| space + 1) as u32;
        line.set(example);
        focus();
        browser::after(0, move || {
            if let Some(input) = input.get_untracked() {
                let _ = input.set_selection_range(name, input.value().len() as u32);
            }
        });
    };
    let hint = text(move |_| match line.with(|line| command_line::operation(line)) {
        Some(help) => format!("{} — {}", help.usage, help.help),
        None if browser::is_touch() => "Tap an operation above, and then Run".to_owned(),
        None => "Tab completes, ↑ shows earlier lines".to_owned(),
    });
    view! {
        <QueueBox source=Source::Page />
        <FoldButton part=Part::Queue title="All operations, their results, and a load" />
        <div class="cmd">
            <PushPop />
            <input
                node_ref=input
                aria-label="Command"
                placeholder=text(|model| {
                    if model.is_unfolded(Part::Queue) || model.shows_lesson() { "a command" } else { "your number" }
                        .to_owned()
                })
                autocomplete="off"
                autocapitalize="off"
                spellcheck="false"
                aria-describedby="command-hint"
                on:input=widgets::on(move |event| line.set(event_target_value(&event)))
                on:keydown=widgets::on(on_key)
                on:paste=widgets::on(paste)
            />
            {shown}
            <button class="run" on:click=act(run)>
                "Run"
            </button>
        </div>
        <div class="op-buttons" role="group" aria-label="Operations">
            {Operation::HELP
                .iter()
                .map(|help| {
                    view! {
                        <button
                            title=format!("{} — {}", help.usage, help.help)
                            on:click=act(move || put(example(help)))
                        >
                            {help.name}
                        </button>
                    }
                })
                .collect_view()}
        </div>
        <div class="queue-lists">
            <AllQueues />
            <Load />
        </div>
        <Results at_end />
        <MoreOperations />
        <RunCalls />
        <UnderWay />
        <p class="hint" id="command-hint">
            {hint}
        </p>
        <Completions line focus />
    }
}

/// The number of operations that have waited for a while, and a button to give them up.
#[component]
fn UnderWay() -> impl IntoView {
    let waiting = |model: &Model| model.clients().waiting_since(wall_ms() - PATIENCE_MS);
    // In the folded panel, it would stand below the queue of another run.
    let is_elsewhere = |model: &Model| !model.is_unfolded(Part::Queue) && model.shown_run() != page_protocol::LIVE;
    view! {
        <p class="under-way" role="status" hidden=flag(move |model| waiting(model) == 0 || is_elsewhere(model))>
            {text(move |model| format!("{} in progress: no answer yet", waiting(model)))}
            <button on:click=act(|| send(Command::GiveUp))>"Give up"</button>
        </p>
    }
}

/// Buttons that complete the last word.
#[component]
fn Completions(line: RwSignal<String>, focus: impl Fn() + Copy + Send + Sync + 'static) -> impl IntoView {
    view! {
        <div class="completions" aria-hidden="true">
            {move || {
                let typed = line.get();
                let found = if typed.is_empty() {
                    Vec::new()
                } else {
                    command_line::completions(&typed, &queues(&model()))
                };
                found
                    .into_iter()
                    .filter(|found| found.line != typed)
                    .take(COMPLETIONS_SHOWN_MAX)
                    .map(|found| {
                        view! {
                            <button
                                tabindex="-1"
                                title=found.help
                                on:click=act(move || {
                                    line.set(found.line.clone());
                                    focus();
                                })
                            >
                                {found.word}
                            </button>
                        }
                    })
                    .collect_view()
            }}
        </div>
    }
}

/// The list of results. While `at_end`, it scrolls to new results.
#[component]
fn Results(at_end: StoredValue<bool>) -> impl IntoView {
    let list = NodeRef::<Div>::new();
    let results = signals().lines;
    let is_sorted = RwSignal::new(false);
    // A lesson has a cluster of its own, except in a task for the live one.
    let lesson = Memo::new(|_| {
        learning().lesson.with(|view| view.as_ref().filter(|view| !view.is_live).map(|view| view.name.clone()))
    });
    let run = Memo::new(|_| {
        signals().changes.track();
        Some(model().shown_run()).filter(|run| *run != page_protocol::LIVE)
    });
    let last_of_other_cluster = Memo::new(move |before: Option<&Option<u64>>| {
        // A memo that is only tracked is never computed, and so never changes.
        let _ = (lesson.get(), run.get());
        before.and_then(|_| results.with_untracked(|lines| lines.last().map(|line| line.number)))
    });
    let is_earlier = Memo::new(|_| {
        signals().changes.track();
        model().shows_past() && model().shown_run() == page_protocol::LIVE
    });
    let news = StoredValue::new(LatestNews::default());
    let lines = move || {
        let (mut lines, last_of_other_cluster) = (results.get(), last_of_other_cluster.get());
        match signals().unfolded.get().has(Part::Queue) {
            // Here the last result stands below the queue, so it must be about that queue.
            false if is_earlier.get() => {
                lines.retain(|line| line.outcome.as_ref().is_some_and(|it| !it.ok && it.tries == 0))
            }
            false => {
                lines.retain(|line| Some(line.number) > last_of_other_cluster);
                news.update_value(|news| news.put_last(&mut lines));
            }
            true if is_sorted.get() => sort_by_duration(&mut lines),
            true => {}
        }
        lines
    };
    let sort = act(move || {
        is_sorted.update(|is_sorted| *is_sorted = !*is_sorted);
        if let Some(list) = list.get_untracked() {
            list.set_scroll_top(if is_sorted.get_untracked() { 0 } else { list.scroll_height() });
        }
    });
    // Shows the newest line, unless the person reads an older one.
    let shown = Cell::new((0, false));
    frames::on_frame(move || {
        let state = results
            .with_untracked(|results| results.iter().filter(|line| line.outcome.is_some()).count() + 2 * results.len());
        let state = (state, model().is_unfolded(Part::Queue));
        if let Some(list) = list.get_untracked().filter(|_| shown.replace(state) != state) {
            // By then, a scroll of this moment has been handled.
            browser::next_frame(move || {
                if at_end.get_value() && !is_sorted.get_untracked() {
                    list.set_scroll_top(list.scroll_height());
                }
            });
        }
    });
    // The list may have grown since it was scrolled to its end. A person who wants to read scrolls up.
    let was_at = Cell::new(0);
    let scrolled = widgets::on(move |_: web_sys::Event| {
        if let Some(list) = list.get_untracked() {
            let top = list.scroll_top();
            let near_end = list.scroll_height() - top - list.client_height() < END_REACH_PX;
            let went_up = top < was_at.replace(top);
            at_end.set_value(near_end || (at_end.get_value() && !went_up));
        }
    });
    view! {
        <div class="results-order" hidden=flag(move |_| results.with(|results| results.len() < 2))>
            <button data-do="sort-results" aria-pressed=text(move |_| widgets::pressed(is_sorted.get())) on:click=sort>
                "Slowest first"
            </button>
        </div>
        <div
            class="results num"
            role="log"
            aria-label="Results"
            node_ref=list
            on:scroll=scrolled
            tabindex=text(move |_| if results.with(|results| results.is_empty()) { "-1" } else { "0" }.to_owned())
        >
            <ol>
                <li class="empty" hidden=flag(move |_| results.with(|results| !results.is_empty()))>
                    "Each operation gets a line here, with its answer and its time."
                </li>
                <li class="empty" hidden=flag(|_| signals().errors_removed.get() == 0)>
                    {text(|_| format!("{} older errors were removed", signals().errors_removed.get()))}
                </li>
                <For each=lines key=|line| (line.number, line.outcome.is_some()) let:line>
                    <Line line />
                </For>
            </ol>
        </div>
    }
}

#[component]
fn Line(line: Arc<ResultLine>) -> impl IntoView {
    let word = line.outcome.as_ref().map(|outcome| words::result(outcome.tries));
    let (class, text, meta) = match &line.outcome {
        None => ("res-line waiting", "…".to_owned(), "in progress".to_owned()),
        Some(outcome) => {
            let class = if outcome.ok { "res-line ok" } else { "res-line err" };
            let mut meta = String::new();
            if outcome.tries > 0 {
                meta = match outcome.virtual_ms {
                    ms @ 1_000.0.. => format!("{:.1} s", ms / 1e3),
                    ms => format!("{ms:.1} ms"),
                };
            }
            if outcome.tries > 1 {
                let leaders: Vec<String> = outcome.leaders.iter().map(u8::to_string).collect();
                meta = format!("sent {} times, to Node {} · {meta}", outcome.tries, leaders.join(", then "));
            }
            let explained = explain_creation(&line).filter(|_| !model().is_unfolded(Part::Queue));
            (class, explained.unwrap_or_else(|| outcome.text.clone()), meta)
        }
    };
    let (whole, short) = (line.line.clone(), short_name(&line));
    let name = widgets::text(move |model| {
        short.clone().filter(|_| !model.is_unfolded(Part::Queue)).unwrap_or_else(|| whole.clone())
    });
    view! {
        <li class=class data-why=questions::of_result(&line)>
            <span class="line" data-own-text="">
                {name}
            </span>
            <span class="text">{text}</span>
            <span class="meta" data-word=word>
                {meta}
            </span>
        </li>
    }
}

/// Returns what the buttons call an operation, such as `push 42`, while no other queue can be meant.
fn short_name(line: &ResultLine) -> Option<String> {
    let (model, operation) = (model(), command_line::parse(&line.line).ok()?);
    match &operation {
        Operation::Write(Write::CreateQueue { label }) => {
            model.is_own_label(*label).then(|| translated(&story::call_name(&operation)))
        }
        Operation::Write(Write::PushAll { .. }) => None,
        _ => (operation.qid() == Some(QueueId(1)) && queues(&model).len() <= 1).then(|| story::call_name(&operation)),
    }
}

/// Returns an answer to `create_queue` that tells the id from the label, if a person has chosen that label.
fn explain_creation(line: &ResultLine) -> Option<String> {
    let qid = line.outcome.as_ref()?.value?;
    match command_line::parse(&line.line) {
        Ok(Operation::Write(Write::CreateQueue { label })) if !model().is_own_label(label) => {
            Some(format!("queue {qid} is new, and {label} is its label"))
        }
        _ => None,
    }
}

/// Returns the queues for completion and examples: those of the leader, or of the node that has applied the most
/// entries. The queue of the load generator is not for people.
fn queues(model: &Model) -> Vec<(Label, QueueId)> {
    let live = model.live();
    let applied = |node: &&story::cluster::Node| node.status.as_ref().map(|status| status.last_applied);
    let knows_most = live.leader().or_else(|| live.nodes().max_by_key(applied));
    knows_most
        .map(|node| {
            node.queues
                .queues
                .iter()
                .filter(|queue| queue.label != model::load::LABEL)
                .map(|queue| (queue.label, queue.qid))
                .collect()
        })
        .unwrap_or_default()
}

/// Returns an example of an operation that works with the existing queues.
fn example(help: &OperationHelp) -> String {
    let queues = queues(&model());
    let Some(&(label, qid)) = queues.last() else {
        return help.example.to_owned();
    };
    let words = help.arguments.iter().map(|argument| match argument {
        Argument::Label if help.name == "create_queue" => {
            let unused = (label.0..=LABEL_MAX).find(|&next| queues.iter().all(|(taken, _)| taken.0 != next));
            unused.unwrap_or(label.0).to_string()
        }
        Argument::Label => label.0.to_string(),
        Argument::Qid => qid.0.to_string(),
        Argument::Item => "42".to_owned(),
    });
    iter::once(help.name.to_owned()).chain(words).collect::<Vec<_>>().join(" ")
}

fn restored() -> History {
    let stored = Store::Local.get(HISTORY_KEY).unwrap_or_default();
    History::restore(stored.lines().map(str::to_owned))
}

fn store(history: &History) {
    let lines: Vec<&str> = history.lines().collect();
    Store::Local.set(HISTORY_KEY, &lines.join("\n"));
}
