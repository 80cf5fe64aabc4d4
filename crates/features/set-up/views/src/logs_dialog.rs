//! The dialog *Set up logs*: a person types logs, and reads whether they can occur, what is safe, and who can be
//! elected.

mod entries;
mod votes;

use leptos::prelude::*;
use model::Command;
use page_protocol::{LogCell, LogsReport, LogsRun, Question, Request};
use set_up::messages::RunLogs;
use set_up::state::{LogsCommand, LogsSetup};
use shell::browser::{self, clipboard};
use shell::features::with_loaded;
use shell::host::send;
use shell::lesson::learning;
use shell::replies::ask_recorder;
use shell::saved_page;
use shell::sharing::link_to;
use shell::signals::signals;
use translation::link::{Link, Target};
use translation::saved_page::BEING_SAVED;
use views::common::widgets::{self, Flag, Text, act};
use views::common::{dialog, log_terms};
use wasm_bindgen_futures::JsFuture;

use crate::storage::{linked_in_address, stored, stored_earlier};

const DIALOG: &str = "logs-dialog";

/// The logs in the figures of the paper. The second is what a first visitor sees.
const EXAMPLES: [(&str, &str); 3] = [
    ("Figure 6", include_str!("logs_dialog/figure-6.txt")),
    ("Figure 7", include_str!("logs_dialog/figure-7.txt")),
    ("Figure 8 (c)", include_str!("logs_dialog/figure-8.txt")),
];

thread_local! {
    /// The entry that a person has chosen.
    static CHOSEN: ArcRwSignal<Option<LogCell>> = ArcRwSignal::default();
    /// What has become of the last request for a run or a link.
    static OUTCOME: ArcRwSignal<String> = ArcRwSignal::default();
}

fn chosen_cell() -> ArcRwSignal<Option<LogCell>> {
    CHOSEN.with(ArcRwSignal::clone)
}

fn outcome() -> ArcRwSignal<String> {
    OUTCOME.with(ArcRwSignal::clone)
}

/// Returns a part of the dialog's state. A view that calls this follows it.
fn with_setup<T>(look: impl FnOnce(&LogsSetup) -> T) -> T {
    with_loaded(look)
}

/// Returns a part of the answers, or its default while there are none.
fn answered<T: Default>(look: impl FnOnce(&LogsReport) -> T) -> T {
    with_setup(|setup| setup.report.as_ref().map(look).unwrap_or_default())
}

/// Changes the logs. What has become of a request about the earlier ones no longer matters.
fn change(command: LogsCommand) {
    outcome().set(String::new());
    send(command);
}

/// Returns the link to the logs.
fn link() -> Option<Link> {
    answered(|report| Some(link_to(Target::TypedLogs(&report.given.to_string()))))
}

fn report_text(look: impl Fn(&LogsReport) -> String + Send + 'static) -> Text {
    Box::new(move || answered(&look))
}

/// Returns a condition that holds while there are no answers, or if `look` does not.
fn unless(look: impl Fn(&LogsReport) -> bool + Send + 'static) -> Flag {
    Box::new(move || !answered(&look))
}

fn is_outdated() -> bool {
    with_setup(|setup| !setup.refusal.is_empty())
}

/// Reports whether nodes can start from the logs: their entries can occur, and nothing contradicts them.
fn can_run(report: &LogsReport) -> bool {
    !report.fates.is_empty() && !is_outdated()
}

/// Reports whether a run leads to all that was typed.
fn has_run(report: &LogsReport) -> bool {
    report.can_occur == Some(true) && !is_outdated()
}

/// Opens the dialog.
pub(super) fn open() {
    send(LogsCommand::Begin { text: stored().unwrap_or_else(|| EXAMPLES[1].1.to_owned()), earlier: stored_earlier() });
    dialog::open(DIALOG);
}

/// Opens the logs of a link, now and whenever a person enters one.
pub(super) fn start() {
    let open_link = || {
        if let Some(text) = linked_in_address() {
            open();
            change(LogsCommand::OpenLinked(text));
        }
    };
    open_link();
    browser::on(&browser::window(), "hashchange", open_link);
}

/// Closes the dialog, and plays a run.
fn run(wanted: LogsRun) {
    if learning().lesson.with_untracked(Option::is_some) {
        send(Command::CloseLesson);
    }
    // At full speed, the story would jump to its end.
    let is_told = signals().tempo.get_untracked() != story::Tempo::Full;
    if is_told {
        send(Command::AwaitRun);
    }
    let text = untrack(|| with_setup(|setup| setup.text.clone()));
    let answer = JsFuture::from(ask_recorder(Question::from(&RunLogs(text, wanted))));
    browser::spawn(async move {
        if let Err(why) = answer.await {
            return outcome().set(browser::error_text(&why));
        }
        dialog::close(DIALOG);
        log_terms::show(true);
        if !is_told && !browser::prefers_reduced_motion() {
            send(Request::PlayChanges);
        }
    });
}

fn copy_link() {
    let Some(link) = untrack(link) else { return };
    browser::spawn(async move {
        let said = if clipboard::copy(&link.address).await {
            "The link is on the clipboard."
        } else {
            "Copy the link from the field."
        };
        outcome().set(link.with_warnings(said));
    });
}

fn save_page() {
    let Some(link) = untrack(link) else { return };
    outcome().set(BEING_SAVED.to_owned());
    browser::spawn(async move { outcome().set(saved_page::save(link.ending()).await) });
}

/// The dialog.
#[component]
pub(super) fn GivenLogsDialog() -> impl IntoView {
    let examples = EXAMPLES.map(|(name, text)| {
        let replace = act(move || change(LogsCommand::Replace(text.to_owned())));
        view! { <button on:click=replace>{name}</button> }
    });
    let typed = widgets::on(|event: web_sys::Event| change(LogsCommand::Type(event_target_value(&event))));
    // A reload must not open the dialog again.
    let closed = widgets::on(|_: web_sys::Event| {
        if linked_in_address().is_some() {
            browser::remove_hash();
        }
    });
    let verdict = |report: &LogsReport| match report.can_occur {
        Some(true) => ("ok", "These logs can occur."),
        Some(false) => ("bad", "These logs cannot occur."),
        None => ("warn", "These logs cannot be judged."),
    };
    let notes = || {
        answered(|report| report.notes.clone())
            .into_iter()
            .map(|note| view! { <p class="hint">{note}</p> })
            .collect_view()
    };
    view! {
        <dialog id=DIALOG aria-labelledby="logs-title" on:close=closed>
            <div class="setup-head">
                <h2 id="logs-title" tabindex="-1" autofocus>
                    "Set up logs"
                </h2>
                <div class="group" role="group" aria-label="Logs from the paper">
                    {examples.collect_view()}
                </div>
                <button
                    data-do="undo-logs"
                    disabled=|| with_setup(|setup| setup.earlier.is_empty())
                    on:click=act(|| change(LogsCommand::Undo))
                >
                    "Undo"
                </button>
            </div>
            <div class="setup-body">
                <div class="setup-text">
                    <label for="logs-text">"One line for each node, with the term of each entry"</label>
                    <textarea
                        id="logs-text"
                        rows="9"
                        wrap="off"
                        spellcheck="false"
                        autocapitalize="off"
                        aria-describedby="logs-refusal"
                        aria-invalid=|| is_outdated().to_string()
                        prop:value=|| with_setup(|setup| setup.text.clone())
                        on:input=typed
                    ></textarea>
                    <p id="logs-refusal" class="refused" role="status">
                        {|| with_setup(|setup| setup.refusal.clone())}
                    </p>
                    <p class="hint">
                        <span>"After a log, you can add:"</span>
                        " "
                        <code>"term 5 vote 2 commit 3 crashed"</code>
                    </p>
                    {notes}
                </div>
                <p class="hint" hidden=|| answered(|_| true) || is_outdated()>
                    "The answers are on their way…"
                </p>
                <div class="setup-answers" hidden=unless(|_| true) inert=is_outdated>
                    <section class="setup-verdict">
                        <div role="status">
                            <h3 class=report_text(move |report| {
                                verdict(report).0.to_owned()
                            })>{report_text(move |report| verdict(report).1.to_owned())}</h3>
                            <p>{report_text(|report| report.why.clone())}</p>
                        </div>
                        <button data-do="logs-history" hidden=unless(has_run) on:click=act(|| run(LogsRun::History))>
                            "Show this run"
                        </button>
                    </section>
                    {entries::section()}
                    {votes::section()}
                </div>
            </div>
            <div class="dialog-buttons">
                <input
                    readonly
                    aria-label="Link to these logs"
                    prop:value=|| link().filter(|_| !is_outdated()).unwrap_or_default().address
                />
                <button disabled=unless(|_| !is_outdated()) on:click=act(copy_link)>
                    "Copy link"
                </button>
                <button data-do="save-logs" disabled=unless(|_| !is_outdated()) on:click=act(save_page)>
                    "Save as a page"
                </button>
                <span role="status" class:silent=|| outcome().read().is_empty()>
                    {|| outcome().get()}
                </span>
                <button on:click=act(|| dialog::close(DIALOG))>"Close"</button>
                <button data-do="run-logs" disabled=unless(can_run) on:click=act(|| run(LogsRun::Start(None)))>
                    "Run it"
                </button>
            </div>
        </dialog>
    }
}
