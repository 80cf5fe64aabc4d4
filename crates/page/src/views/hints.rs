//! The things to try: the box *Try next* with one step or answer, and the dialog that lists them all.

use std::cell::{Cell, RefCell};

use leptos::prelude::*;
use raft_core::{Feature, Rule};

use trace::protocol::LIVE;

use super::widgets::{act, flag, text};
use super::{dialog, load, rules};
use crate::control::app::{App, app};
use crate::control::browser;
use crate::control::load::{LABEL, toggle};
use crate::control::site_storage::Store;
use crate::state::hints::{Hints, Measured, Offer, Seen, TASKS, Task, step, wants_entries};
use crate::state::selection::{Selection, SideTab};

/// The key under which the browser stores that a person wants no hints.
const DISMISSED_KEY: &str = "hints";
/// The key under which it stores the answers.
const ANSWERS_KEY: &str = "hint-answers";
const DIALOG: &str = "hints-dialog";
/// The operations per second of *Fill the log*.
const FILL_RATE: u32 = 1_000;

thread_local! {
    static HINTS: RefCell<Hints> = RefCell::default();
    static ARE_DISMISSED: Cell<bool> = Cell::new(Store::Local.get(DISMISSED_KEY).is_some());
    /// While *Fill the log* runs: the rate that the load had before.
    static RATE_BEFORE: Cell<Option<u32>> = const { Cell::new(None) };
}

/// What is shown of a task.
#[derive(Clone, Default, PartialEq)]
struct Shown {
    question: &'static str,
    /// The answer, or the next step.
    sentences: Vec<String>,
    is_done: bool,
    offer: Option<Offer>,
}

impl Shown {
    fn of(app: &App, task: Task) -> Shown {
        let question = TASKS[task as usize].2;
        let sentences = HINTS.with_borrow(|hints| hints.answer(task).to_vec());
        if !sentences.is_empty() {
            return Shown {
                question,
                sentences,
                is_done: true,
                offer: None,
            };
        }
        let step = with_seen(app, |seen| step(task, seen));
        Shown {
            question,
            sentences: vec![step.text],
            is_done: false,
            offer: step.offer,
        }
    }

    fn current(app: &App) -> Shown {
        let is_opened = app
            .panel
            .borrow()
            .shown()
            .is_some_and(|run| run.id != LIVE && run.branched_from.is_none());
        let advice = match HINTS.with_borrow(Hints::current) {
            _ if is_opened && app.shows_past() => {
                "Step through this run with ‹ and ›. Back to live shows your own cluster."
            }
            Some(task) => return Shown::of(app, task),
            None => "You have tried everything on the list. Learn, in the top line, has lessons and challenges.",
        };
        Shown {
            sentences: vec![advice.to_owned()],
            ..Shown::default()
        }
    }

    /// Shows each sentence as a text of its own, so that the translation finds it.
    fn body(self) -> AnyView {
        let sentences = self
            .sentences
            .into_iter()
            .map(|sentence| view! { <span>{sentence}</span>" " });
        view! { <strong>{self.question}</strong><p>{sentences.collect_view()}</p> }.into_any()
    }
}

fn follow(look: impl Fn(&App) -> Shown + Send + Sync + 'static) -> Memo<Shown> {
    Memo::new(move |_| {
        let app = app();
        app.signals.version.track();
        app.signals.panel.track();
        look(&app)
    })
}

/// The box with the next step or the newest answer. Once a person has closed it, only the button for the list remains.
#[component]
pub(crate) fn TryNext() -> impl IntoView {
    let shown = follow(Shown::current);
    view! {
        <div class=text(move |_| if shown.get().is_done { "try-next done" } else { "try-next" }.to_owned())
            tabindex="0" role="group" aria-label="Hint" hidden=flag(|_| ARE_DISMISSED.get())>
            <div class="try-buttons">
                <button data-do="hints" title="Things to try" on:click=act(open_list)>
                    <span class="sr-only">"Things to try"</span><span>{text(|_| progress())}</span>
                </button>
                <button aria-label="No more hints" title="No more hints" on:click=act(|| set_dismissed(true))>"×"</button>
                <button class="on" data-do="hint-action" hidden=flag(move |_| shown.with(|shown| !shown.is_done && shown.offer.is_none()))
                    on:click=act(move || {
                        match shown.get_untracked().offer {
                            None => change(Hints::go_on),
                            Some(Offer::FillLog) => fill_log(),
                            Some(Offer::KeepLeader) => app().use_features(app().live_features().with(Feature::CheckQuorum, false)),
                        }
                        // The button is about to disappear.
                        if let Some(hint) = browser::find(".try-next:focus-within") {
                            let _ = hint.focus();
                        }
                    })>
                    {text(move |_| match shown.get().offer {
                        None => "Next hint",
                        Some(Offer::FillLog) => "Fill the log",
                        Some(Offer::KeepLeader) => "Switch it off",
                    }.to_owned())}
                </button>
            </div>
            <div aria-live="polite">
                <b>{text(move |_| if shown.get().is_done { "✓ " } else { "Try next: " }.to_owned())}</b>
                {move || shown.get().body()}
            </div>
        </div>
        <div class="try-closed" hidden=flag(|_| !ARE_DISMISSED.get())><HintListButton /></div>
    }
}

/// A button that opens the list.
#[component]
pub(crate) fn HintListButton() -> impl IntoView {
    view! { <button class="hint-list-button" on:click=act(open_list)>"Things to try"<span>{text(|_| progress())}</span></button> }
}

/// The dialog with all tasks, closed. From now on, the page notices when one is done.
#[component]
pub(crate) fn HintList() -> impl IntoView {
    restore();
    // Another tab has stored something.
    browser::on(&browser::window(), "storage", restore);
    app().on_frame(look);
    app().on_rollback(|| HINTS.with_borrow_mut(Hints::forget_cluster));
    Effect::new(|| {
        app().signals.panel.track();
        app().signals.side_tab.track();
        untrack(look);
    });
    let row = |(task, key, _): (Task, &'static str, &str)| {
        let shown = follow(move |app| Shown::of(app, task));
        let either = move |done: &'static str, open: &'static str| {
            text(move |_| if shown.get().is_done { done } else { open }.to_owned())
        };
        let choose = act(move || {
            change(|hints| hints.choose(task));
            set_dismissed(false);
            app().signals.side_tab.set(SideTab::Console);
            dialog::close(DIALOG);
        });
        let id = ["hint-", key].concat();
        view! {
            <li class=either("done", "") data-task=key>
                <i role="img" aria-label=either("Done", "Not done yet")>{either("✓", "")}</i>
                <div id=id.clone()>{move || shown.get().body()}</div>
                <button aria-describedby=id.clone() on:click=choose>{either("Try again", "Guide me")}</button>
            </li>
        }
    };
    view! {
        <dialog id=DIALOG class="hint-list" aria-labelledby="hints-title">
            <h2 id="hints-title" tabindex="-1" autofocus>"Things to try"<span>{text(|_| progress())}</span></h2>
            <p class="hint">"Try them in any order. Your own cluster answers each question."</p>
            <ol>{TASKS.into_iter().map(row).collect_view()}</ol>
            <p class="hint-lesson"><strong id="hint-lesson">"What goes wrong when a node forgets its vote?"</strong>
                {rules::show_me(Rule::PersistVote, DIALOG, "hint-lesson".to_owned())}</p>
            <div class="dialog-buttons">
                <button on:click=act(|| change(Hints::reset))>"Reset the ticks"</button>
                <button on:click=act(|| dialog::close(DIALOG))>"Close"</button>
            </div>
        </dialog>
    }
}

fn open_list() {
    dialog::close(dialog::KEYS);
    dialog::open(DIALOG);
}

fn progress() -> String {
    let done = HINTS.with_borrow(|hints| TASKS.iter().filter(|(task, ..)| hints.is_done(*task)).count());
    format!("✓ {done}/{}", TASKS.len())
}

fn set_dismissed(are_dismissed: bool) {
    ARE_DISMISSED.set(are_dismissed);
    if are_dismissed {
        Store::Local.set(DISMISSED_KEY, "no");
    } else {
        Store::Local.remove(DISMISSED_KEY);
    }
    app().touch();
}

fn restore() {
    HINTS.with_borrow_mut(|hints| hints.restore(&Store::Local.get(ANSWERS_KEY).unwrap_or_default()));
    app().touch();
}

fn store() {
    Store::Local.set(ANSWERS_KEY, &HINTS.with_borrow(Hints::stored));
    app().touch();
}

fn change(change: impl FnOnce(&mut Hints)) {
    HINTS.with_borrow_mut(change);
    store();
}

fn look() {
    let app = app();
    if app.check_no_rollback().is_err() {
        return HINTS.with_borrow_mut(Hints::forget_cluster);
    }
    if with_seen(&app, |seen| HINTS.with_borrow_mut(|hints| hints.look(seen))) {
        store();
    }
    end_filling(&app);
}

fn with_seen<T>(app: &App, then: impl FnOnce(&Seen) -> T) -> T {
    let live = app.live.borrow();
    let selects_leader = app.signals.selected.with_untracked(|selected| match selected {
        Selection::Node(id) => live.leader().is_some_and(|leader| leader.id == *id),
        other => *other == Selection::Leader,
    });
    let popped = app.signals.lines.with_untracked(|lines| {
        let mut pops = lines
            .iter()
            .rev()
            .filter(|line| line.line.get(..3).is_some_and(|name| name.eq_ignore_ascii_case("pop")));
        pops.find_map(|line| Some((line.number, line.outcome.as_ref()?.value?)))
    });
    let loads = load::panel().map(|panel| {
        panel.outcomes.with_untracked(|outcomes| {
            let measured = outcomes.iter().map(|load| Measured {
                number: load.number,
                loss_percent: load.loss_percent,
                p50_ms: load.numbers.p50_ms,
                p95_ms: load.numbers.p95_ms,
            });
            measured.collect()
        })
    });
    then(&Seen {
        live: &live,
        panel: &app.panel.borrow(),
        shows_past: app.shows_past(),
        inspects_leader: selects_leader
            && !app.shows_past()
            && app.signals.side_tab.get_untracked() == SideTab::Inspector,
        popped,
        load_label: LABEL,
        is_loading: load::panel().is_some_and(|panel| panel.running.get_untracked()),
        is_filling: RATE_BEFORE.get().is_some(),
        loads: loads.unwrap_or_default(),
    })
}

/// Starts a fast load in place of any other, and opens its panel, where a person can stop it.
fn fill_log() {
    let Some(panel) = load::panel().filter(|_| RATE_BEFORE.get().is_none()) else {
        return;
    };
    if panel.running.get_untracked() {
        toggle(panel);
    }
    RATE_BEFORE.set(Some(panel.rate.get_untracked()));
    panel.rate.set(FILL_RATE);
    toggle(panel);
    if let Some(details) = browser::find("details.load") {
        let _ = details.set_attribute("open", "");
    }
}

/// Stops that load when it has served its purpose, and restores the rate.
fn end_filling(app: &App) {
    let Some((rate, panel)) = RATE_BEFORE.get().zip(load::panel()) else {
        return;
    };
    if panel.running.get_untracked() {
        if wants_entries(&app.live.borrow()) {
            return;
        }
        toggle(panel);
    }
    panel.rate.set(rate);
    RATE_BEFORE.set(None);
}
