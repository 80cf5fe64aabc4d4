//! The panel of the open lesson. It takes the place of the list of sentences.

pub mod dare;
mod double_click;
mod edited_lines;
mod hall;
mod lights;
mod opening;
mod question;
mod task;

use learn::state::variant::Variant;
use leptos::prelude::*;
use model::Command;
use model::player::PlayerCommand;
use page_protocol::{
    ConfirmableAction, LearnRequest, LessonKind, LessonView, LinkUse, NO_ANSWER, PREVIEW, Request, TaskView,
};
use raft_core::Rules;
use shell::host::{model, send};
use shell::lesson::learning;
use shell::signals::signals;
use views::common::widgets::{Flag, Item, Text, act, flag, item, list, pressed, request, text};
use views::glossary::explained;
use web_sys::MouseEvent;

use self::dare::DareFoot;
use self::hall::HallButton;
use super::gallery;
use crate::learning_path::name_after;
use crate::own_lessons;

/// The score of a solution, and its run as the Base64 characters of a link.
type Solution = (u32, String);

/// The whole panel.
#[component]
pub(crate) fn LessonPanel() -> impl IntoView {
    lights::follow();
    double_click::count_once();
    question::answer_by_click_on_ring();
    let best = Memo::new(seen_best);
    let close = act(|| {
        send(LearnRequest::Close);
        gallery::focus_button();
    });
    view! {
        <section class="panel lesson" aria-label="Lesson" hidden=|| learning().lesson.read().is_none()>
            <div class="lesson-head">
                <b data-own-text="" title=lesson_text(|view| view.about.title.clone())>
                    {lesson_text(|view| view.about.title.clone())}
                </b>
                <span class="num" hidden=lesson_flag(|view| view.about.steps == 1 && view.dare().is_none())>
                    {lesson_text(|view| {
                        dare::move_count(view)
                            .unwrap_or_else(|| format!("{} of {}", view.bookmark.step + 1, view.about.steps))
                    })}
                </span>
                <HallButton />
                <button class="close" aria-label="Close the lesson" title="Your place is kept" on:click=close>
                    "×"
                </button>
            </div>
            <div class="lesson-body" tabindex="0" role="group" aria-labelledby="step-title">
                <h2 id="step-title" data-own-text="">
                    {lesson_text(|view| view.title.clone())}
                </h2>
                <div aria-live="polite" data-waits=flag(|model| model.tells_step())>
                    {list(
                        Box::new(move || {
                            let (_, best) = best.get();
                            with_lesson(|view| parts(view, best.as_ref()))
                        }),
                    )}
                </div>
                <p class="how" hidden=flag(|model| !model.tells_step())>
                    "First, watch what happens. The text follows."
                </p>
                {dare::progress()}
                <p class="how lesson-features">
                    <span class="warn" data-word="ablated" hidden=lesson_flag(|view| view.is_live || !is_rule_off())>
                        "rule off"
                    </span>
                    <span class="warn" hidden=lesson_flag(|view| view.edits.is_empty())>
                        "edited"
                    </span>
                    <span data-word="extension">{lesson_text(extensions)}</span>
                </p>
                <p class="lesson-tools">
                    <button data-do="lesson-restart" on:click=sending(LearnRequest::Restart)>
                        "Start again"
                    </button>
                    <button
                        data-do="lesson-live"
                        hidden=lesson_flag(|view| {
                            view.task.is_some() || view.is_elsewhere || view.about.is_edited || !view.edits.is_empty()
                                || is_rule_off()
                        })
                        title="Start Web Workers in this very state, beside your own cluster"
                        on:click=request(|| Request::Ask(ConfirmableAction::GoLive))
                    >
                        "Run it live"
                    </button>
                    {share_button("lesson-link", "Copy link", LinkUse::Address)}
                    {share_button("lesson-embed", "Copy embed code", LinkUse::Frame)}
                    <a
                        href=lesson_text(|view| view.about.source.clone())
                        title=lesson_text(|view| view.about.source.clone())
                        target="_blank"
                        rel="noreferrer"
                        hidden=lesson_flag(|view| view.about.source.is_empty())
                    >
                        "Read the report"
                    </a>
                    <span hidden=lesson_flag(|view| view.about.paper.is_empty())>
                        <span>"Raft paper"</span>
                        ", "
                        <span>{lesson_text(|view| view.about.paper.clone())}</span>
                    </span>
                </p>
            </div>
            <div class="lesson-status" role="status">
                <p class="lesson-note" hidden=lesson_flag(|view| note(view).is_empty())>
                    {lesson_text(note)}
                </p>
            </div>
            <Foot />
            <DareFoot />
        </section>
        {opening::sign()}
    }
}

#[component]
fn Foot() -> impl IntoView {
    let is_challenge = |view: &LessonView| view.about.kind == LessonKind::Challenge;
    let can_undo = |view: &LessonView| view.task.iter().flat_map(|task| &task.score).any(|score| score.can_undo);
    let is_last = |view: &LessonView| view.bookmark.step + 1 == view.about.steps && !is_asking(view);
    let emphasis = |is_next: bool| if is_next { "on" } else { "" }.to_owned();
    let next_name = move |view: &LessonView| match (is_last(view), is_done(view)) {
        _ if model().tells_step() => "Show the text",
        (false, true) => "Next",
        (false, false) if is_asking(view) => "Show answer",
        (false, false) => "Skip",
        (true, _) if view.name == PREVIEW => "End preview",
        (true, _) if name_after(&view.name).is_some() => "Next card",
        (true, _) => "Back to Learn",
    };
    let next = act(move || {
        if model().tells_step() {
            return go_on();
        }
        let after = untrack(|| with_lesson(|view| is_last(view).then(|| name_after(&view.name))));
        match after {
            None => go_on(),
            Some(_) if untrack(|| with_lesson(|view| view.name == PREVIEW)) => own_lessons::write_lesson(),
            Some(Some(name)) => send(Command::OpenNamedLesson(name)),
            Some(None) => gallery::open(),
        }
    });
    view! {
        <div class="lesson-foot" hidden=lesson_flag(|view| view.dare().is_some())>
            <button
                data-do="lesson-back"
                hidden=lesson_flag(is_challenge)
                disabled=lesson_flag(|view| view.bookmark.step == 0)
                on:click=act(|| turn(-1))
            >
                "Back"
            </button>
            <button
                data-do="lesson-undo"
                hidden=lesson_flag(move |view| !is_challenge(view))
                aria-disabled=lesson_text(move |view| pressed(!can_undo(view)))
                on:click=sending(LearnRequest::Undo)
            >
                "Undo"
            </button>
            <button
                data-do="lesson-again"
                class=lesson_text(move |view| emphasis(view.is_elsewhere))
                disabled=lesson_flag(|view| view.task.is_some() && !view.is_elsewhere)
                on:click=act(|| turn(0))
            >
                {lesson_text(|view| if view.is_elsewhere { "Return to step" } else { "Replay" }.to_owned())}
            </button>
            <button
                data-do="lesson-next"
                class=lesson_text(move |view| {
                    emphasis(is_done(view) && !awaits_goal(view) && !view.is_elsewhere)
                        + if is_last(view) { " leaves" } else { "" }
                })
                on:click=next
            >
                {text(move |_| with_lesson(next_name).to_owned())}
            </button>
        </div>
    }
}

/// Reports whether the learner has seen, answered or solved the shown step.
fn is_done(view: &LessonView) -> bool {
    view.bookmark.done.iter().any(|(step, _)| *step == view.bookmark.step)
}

/// Returns what a learner must know about the page right now, if anything.
fn note(view: &LessonView) -> String {
    match view.task.as_ref().map(|task| &task.score) {
        _ if view.is_elsewhere => "The page shows another run or instant than this step.".to_owned(),
        _ if view.has_changed => "This lesson has changed since your last visit, so it starts again.".to_owned(),
        Some(Some(score)) => score.refusal.clone().unwrap_or_default(),
        Some(None) if is_done(view) && view.task.iter().all(|task| task.reached == 0) => {
            "You have solved this task before.".to_owned()
        }
        Some(None) => unfit_cluster(view).to_owned(),
        _ => String::new(),
    }
}

/// Returns how the live cluster differs from the one for which a task was written, if it does.
fn unfit_cluster(view: &LessonView) -> &'static str {
    let model = model();
    signals().version.track();
    if model.live().options.features != view.features {
        "This task was written for other extensions than your cluster uses now."
    } else if model.live().configuration().voters().count() != 5 {
        "This task was written for five nodes."
    } else {
        ""
    }
}

/// Says which extensions the nodes use in this step.
fn extensions(view: &LessonView) -> String {
    let model = model();
    signals().panel.track();
    if view.is_live && model.live().options.features != view.features {
        return String::new();
    }
    let variant = Variant {
        features: view.features,
        rules: if view.is_live { model.live().rules } else { model.panel().ablation.rules },
        is_edited: !view.edits.is_empty(),
        is_live: view.is_live,
    };
    variant.to_string()
}

/// Reports whether the nodes lack a rule at the shown instant. A script can switch one off in a later step.
fn is_rule_off() -> bool {
    let model = model();
    signals().panel.track();
    model.panel().ablation.rules != Rules::default()
}

/// Reports whether a challenge shows a goal that is not reached. The recorder knows of a solution before it has played
/// it.
fn awaits_goal(view: &LessonView) -> bool {
    let is_open = |task: &TaskView| task.score.is_some() && (task.reached as usize) < task.goals.len();
    view.task.as_ref().is_some_and(is_open)
}

/// Returns the name of the open lesson and its best solution. A new solution counts once its goal is shown as reached.
fn seen_best(before: Option<&(String, Option<Solution>)>) -> (String, Option<Solution>) {
    with_lesson(|view| match before {
        Some(before) if before.0 == view.name && awaits_goal(view) => before.clone(),
        _ => (view.name.clone(), view.bookmark.best.clone()),
    })
}

fn is_asking(view: &LessonView) -> bool {
    view.open_question().is_some()
}

/// Shows the text that waits, or the answer to the open question, or else the next step.
fn go_on() {
    if model().tells_step() {
        send(PlayerCommand::Skip);
    } else if untrack(|| with_lesson(is_asking)) {
        send(LearnRequest::Answer(NO_ANSWER));
    } else {
        turn(1);
    }
}

/// Returns a button that shares a lesson from a file or link.
fn share_button(name: &'static str, label: &'static str, purpose: LinkUse) -> impl IntoView {
    let base64 = || with_lesson(|_| model().link_of_own_lesson().cloned());
    let copy = act(move || own_lessons::copy_lesson_link(untrack(base64).flatten(), purpose));
    view! {
        <button data-do=name hidden=move || base64().is_none() on:click=copy>
            {label}
        </button>
    }
}

/// Shows an earlier or a later step, or the same one again.
fn turn(by: i32) {
    if let Some(step) = untrack(|| with_lesson(|view| view.bookmark.step.checked_add_signed(by))) {
        send(LearnRequest::Go(step));
    }
}

/// Returns the edits of the step, its question or task, and its captions. The reason for the win of a dare comes before
/// the moves.
fn parts(view: &LessonView, best: Option<&Solution>) -> Vec<Item> {
    let mut parts = Vec::from_iter(edited_lines::lines(view));
    parts.extend(view.question.iter().flat_map(question::parts));
    let captions = view.captions.iter().enumerate();
    let captions = captions.map(|(position, text)| paragraph(position, "caption", text));
    match view.dare() {
        Some(dare) => parts.extend(captions.chain(dare::parts(view, dare))),
        None => parts.extend((view.task.iter().flat_map(|task| task::parts(task, best.cloned()))).chain(captions)),
    }
    parts.extend(edited_lines::offer(view));
    parts
}

/// Returns a text from the lesson's file. `place` tells equal texts apart.
fn paragraph(position: usize, class: &'static str, text: &str) -> Item {
    let text = text.to_owned();
    item(format!("{position} {class} {text}"), move || view! { <p class=class>{explained(&text)}</p> })
}

fn with_lesson<T: Default>(look: impl Fn(&LessonView) -> T) -> T {
    learning().lesson.with(|view| view.as_ref().map(look)).unwrap_or_default()
}

fn lesson_text(look: impl Fn(&LessonView) -> String + Send + 'static) -> Text {
    Box::new(move || with_lesson(&look))
}

fn lesson_flag(look: impl Fn(&LessonView) -> bool + Send + 'static) -> Flag {
    Box::new(move || with_lesson(&look))
}

/// Returns a click handler that sends a request about the lesson.
fn sending(request: LearnRequest) -> Box<dyn FnMut(MouseEvent)> {
    act(move || send(request.clone()))
}
