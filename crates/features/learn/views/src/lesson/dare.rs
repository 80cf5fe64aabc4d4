//! The text and the buttons of a dare: its position, the moves so far, the choice of a timer, hints, and what follows a
//! win.

use learn::state::moves::{Move, moves};
use leptos::prelude::*;
use model::player::PlayerCommand;
use model::{Command, Model};
use page_protocol::{DARES, DareView, LearnRequest, LessonView, dare_without};
use raft_core::{NodeId, Role};
use shell::browser;
use shell::host::{model, send};
use shell::signals::signals;
use story::cluster::Node;
use trace::UserAction;
use views::common::screen::Source;
use views::common::widgets::{Item, act, current, flag, item, list, pressed, text};
use views::later::{self, Task};
use views::queue::queue_box;
use views::stage::CutButton;

use super::{awaits_goal, lesson_flag, lesson_text, paragraph, sending, with_lesson};
use crate::cards;

/// The button that gets the focus from one that disappears with a win.
const COMPARE: &str = "[data-do=dare-compare]";

/// Up to so many moves, the task stays in view above them.
const MOVES_IN_VIEW: usize = 3;

thread_local! {
    /// The name of a dare, and how many of its hints a person has asked for.
    static HINTS: ArcRwSignal<(String, usize)> = ArcRwSignal::default();
}

/// Returns the parts of the panel's body.
pub(super) fn parts(view: &LessonView, dare: &DareView) -> Vec<Item> {
    let task = view.task.iter().filter(|_| !is_won(view));
    let mut parts: Vec<_> = task.map(|task| paragraph(0, "asked", &task.text)).collect();
    parts.push(item("moves".to_owned(), move_list));
    let hints = dare.hints.iter().take(shown_hints(view)).filter(|_| !is_won(view));
    parts.extend(hints.map(|hint| paragraph(0, "because hint", hint)));
    parts
}

fn is_won(view: &LessonView) -> bool {
    view.dare().is_some() && !awaits_goal(view)
}

fn shown_hints(view: &LessonView) -> usize {
    HINTS.with(|hints| hints.with(|(name, count)| if *name == view.name { *count } else { 0 }))
}

fn move_list() -> impl IntoView {
    let all = Memo::new(|_| {
        let model = model();
        signals().story.track();
        signals().version.track();
        let began = with_lesson(|view| Some(view.dare().filter(|_| !view.is_elsewhere)?.began));
        began.map_or_default(|began| moves(model.shown_story(), began, model.shown_place()))
    });
    let line = move |(position, made): (usize, &Move)| {
        let (heading, (place, at)) = (made.heading.clone(), made.start);
        item(format!("{position} {} {heading} {place:?}", at.0), move || {
            let turns = list(Box::new(move || {
                let turns = current(all).into_iter().skip(position).take(1).flat_map(|made| made.turns);
                let turn = |(number, turn): (usize, String)| {
                    item(format!("{number} {turn}"), move || {
                        view! {
                            " "
                            <span>{turn}</span>
                        }
                    })
                };
                turns.enumerate().map(turn).collect()
            }));
            let is_shown = move || current(all).get(position).is_some_and(|made| made.is_shown);
            view! {
                <li class=text(move |_| if is_shown() { "shown" } else { "" }.to_owned())>
                    <button
                        title="Show this instant"
                        data-at=at.0.to_string()
                        on:click=act(move || send(PlayerCommand::GoTo(place, at)))
                    >
                        <b>{heading}</b>
                        {turns}
                    </button>
                </li>
            }
        })
    };
    // A long list would hide the newest move. After a win, the reason comes first.
    Effect::new(move || {
        if all.with(Vec::len) > MOVES_IN_VIEW && !untrack(|| with_lesson(is_won)) {
            browser::after(0, show_end_of_text);
        }
    });
    let lines = list(Box::new(move || current(all).iter().enumerate().map(line).collect()));
    view! {
        <div class="episode moves">
            <ol aria-label="Your moves">{lines}</ol>
        </div>
    }
}

/// Returns the nodes whose timers a person can choose from, if time waits and no node leads.
fn waiting_nodes(model: &Model) -> Vec<NodeId> {
    let cluster = model.shown();
    let is_due = model.dare_at_stop().is_some_and(|dare| !dare.shows_win())
        && cluster.nodes().all(|node| node.role() != Some(Role::Leader));
    let running = cluster.nodes().filter(|node| is_due && Node::is_up(node));
    running.map(|node| node.id).collect()
}

/// Returns what the guide at the player offers in a dare: the moves, the choice of a timer, or after a win the
/// comparison.
pub(crate) fn guide() -> impl IntoView {
    let is_dare = Memo::new(|_| with_lesson(|view| view.dare().is_some()));
    move || {
        is_dare.get().then(|| {
            let nodes = Memo::new(|_| {
                signals().version.track();
                waiting_nodes(&model())
            });
            let plays = move |view: &LessonView| !is_won(view) && !view.is_elsewhere;
            let has_ended =
                |model: &Model| with_lesson(|view| is_won(view) && !view.is_elsewhere) && model.slowed().is_none();
            view! {
                <div class="next-step dare-moves" hidden=lesson_flag(move |view| !plays(view))>
                    <p hidden=flag(move |_| !current(nodes).is_empty())>"Your move:"</p>
                    {timer_choice(nodes)}
                    <button
                        data-do="dare-start"
                        data-next=".guide"
                        hidden=flag(|model| model.shown().nodes().any(|node| node.runs()))
                        on:click=act(|| send(Command::StartAll))
                    >
                        "Start all"
                    </button>
                    <CutButton />
                    <button data-do="dare-push" data-next=COMPARE on:click=act(|| send(Command::Push))>
                        {Source::Page.text(queue_box::push_label)}
                    </button>
                    <button data-do="dare-pop" data-next=COMPARE on:click=act(|| send(Command::Pop))>
                        "Pop"
                    </button>
                </div>
                <div class="next-step" hidden=flag(move |model| !has_ended(model))>
                    <p>"And real Raft?"</p>
                    <button
                        data-do="dare-compare"
                        class="next"
                        aria-haspopup="dialog"
                        on:click=act(|| later::start(Task::CompareWithRule))
                    >
                        "The same moves with the rule"
                    </button>
                </div>
            }
            .into_any()
        })
    }
}

fn timer_choice(nodes: Memo<Vec<NodeId>>) -> impl IntoView {
    let button = |id: NodeId| {
        item(id.to_string(), move || {
            view! {
                <button
                    data-timer=id.0.to_string()
                    data-next=".guide"
                    aria-label=format!("Fire the timer of {id}")
                    on:click=act(move || send(UserAction::FireTimer(id)))
                >
                    {id.0.to_string()}
                </button>
            }
        })
    };
    view! {
        <div class="timer-choice" hidden=flag(move |_| current(nodes).is_empty())>
            <span>"Let a timer run out:"</span>
            {list(Box::new(move || current(nodes).into_iter().map(button).collect()))}
        </div>
    }
}

/// Scrolls the text of the panel, but never the page: the ring must stay in view.
fn show_end_of_text() {
    if let Some(body) = browser::find(".lesson-body") {
        body.set_scroll_top(body.scroll_height());
    }
}

/// Returns the line that counts the dares that are won.
pub(super) fn progress() -> impl IntoView {
    let done = Memo::new(|before: Option<&Vec<bool>>| {
        with_lesson(|view| match before {
            // The recorder knows of a win before the stage has shown it.
            Some(before) if view.dare().is_some_and(DareView::shows_win) && !is_won(view) => before.clone(),
            _ => Vec::from_iter(DARES.map(|(_, name)| cards::bookmark(name).best.is_some())),
        })
    });
    let dots = (1..).zip(DARES).map(|(number, (rule, _))| {
        let class = text(move |_| {
            let is_done = current(done).get(number - 1) == Some(&true);
            if is_done { "done" } else { "" }.to_owned()
        });
        let is_open = lesson_text(move |view| pressed(view.dare().is_some_and(|dare| dare.rule() == Some(rule))));
        view! {
            <button
                class=class
                aria-label=format!("Dare {number}")
                aria-current=is_open
                on:click=act(move || send(Command::OpenDare(rule)))
            ></button>
        }
    });
    let count = text(move |_| {
        let count = current(done).into_iter().filter(|is_done| *is_done).count();
        format!("{count} of {} dares won.", DARES.len())
    });
    let is_uncounted = || lesson_flag(|view| view.dare().and_then(|dare| dare_without(dare.rule()?)).is_none());
    view! {
        <p class="dare-progress" hidden=lesson_flag(|view| view.dare().is_none())>
            <span class="dots" hidden=is_uncounted()>
                {dots.collect_view()}
            </span>
            <span hidden=is_uncounted()>{count}</span>
            " "
            <span>"This is not your own cluster."</span>
        </p>
    }
}

/// Returns how many moves are made, for the head of the panel.
pub(super) fn move_count(view: &LessonView) -> Option<String> {
    let (dare, score) = view.dare().zip(view.task.as_ref()?.score.as_ref())?;
    Some(format!("{} of {} moves", score.actions, dare.moves_max))
}

/// Returns the name of the button that follows a win.
pub fn next_label() -> String {
    let has_won_all = DARES.iter().all(|(_, name)| cards::bookmark(name).best.is_some());
    if has_won_all { "All five rules" } else { "Next dare" }.to_owned()
}

fn proof_label(view: &LessonView) -> String {
    let has_popped = view.dare().is_some_and(|dare| dare.has_popped);
    if has_popped { "Pop once more" } else { "Pop to prove it" }.to_owned()
}

/// The buttons below the text.
#[component]
pub(super) fn DareFoot() -> impl IntoView {
    let is_solution = |view: &LessonView| view.dare().is_some_and(|dare| dare.is_solution);
    let plays = |view: &LessonView| !is_won(view) && !view.is_elsewhere;
    let has_ended = |view: &LessonView| is_won(view) && !view.is_elsewhere;
    let can_undo = |view: &LessonView| (view.task.iter().flat_map(|task| &task.score)).any(|score| score.can_undo);
    let has_hint = |view: &LessonView| view.dare().is_some_and(|dare| shown_hints(view) < dare.hints.len());
    let has_solution = |view: &LessonView| view.task.iter().any(|task| task.hint.is_some());
    let lacks_proof = |view: &LessonView| view.dare().and_then(|dare| dare.harm?.leader()).is_some();
    let has_won = Memo::new(|_| with_lesson(is_won));
    Effect::new(move || {
        if let Some(body) = has_won.get().then(|| browser::find(".lesson-body")).flatten() {
            body.set_scroll_top(0);
        }
    });
    let hint = act(|| {
        let next = untrack(|| with_lesson(|view| (view.name.clone(), shown_hints(view) + 1)));
        HINTS.with(|hints| hints.set(next));
        browser::after(0, show_end_of_text);
    });
    let next = act(|| send(Command::OpenNextDare { except: untrack(|| with_lesson(|view| view.dare()?.rule())) }));
    view! {
        <div class="lesson-foot dare-foot" hidden=lesson_flag(|view| view.dare().is_none())>
            <button
                data-do="dare-undo"
                hidden=lesson_flag(move |view| view.is_elsewhere || is_won(view) && is_solution(view))
                aria-disabled=lesson_text(move |view| pressed(!can_undo(view)))
                data-next=COMPARE
                on:click=sending(LearnRequest::Undo)
            >
                "Undo"
            </button>
            <button
                data-do="dare-hint"
                hidden=lesson_flag(move |view| !plays(view))
                aria-disabled=lesson_text(move |view| pressed(!has_hint(view)))
                data-next=COMPARE
                on:click=hint
            >
                "Hint"
            </button>
            <button
                data-do="dare-show"
                hidden=lesson_flag(move |view| !plays(view) || !has_solution(view))
                data-next=COMPARE
                on:click=sending(LearnRequest::ShowSolution)
            >
                "Show me"
            </button>
            <button
                data-do="dare-prove"
                hidden=lesson_flag(move |view| !has_ended(view) || !lacks_proof(view))
                data-next=COMPARE
                on:click=act(|| send(Command::Pop))
            >
                {lesson_text(proof_label)}
            </button>
            <button
                data-do="dare-link"
                hidden=lesson_flag(move |view| !has_ended(view))
                on:click=act(|| later::start(Task::CopyDareLink))
            >
                "Copy link"
            </button>
            <button
                data-do="dare-try"
                hidden=lesson_flag(move |view| !has_ended(view) || !is_solution(view))
                data-next="[data-do=dare-hint]"
                on:click=sending(LearnRequest::Restart)
            >
                "Try it yourself"
            </button>
            <button
                data-do="dare-next"
                hidden=lesson_flag(move |view| !has_ended(view) || is_solution(view))
                on:click=next
            >
                {lesson_text(|_| next_label())}
            </button>
            <button
                data-do="dare-return"
                class="on"
                hidden=lesson_flag(|view| !view.is_elsewhere)
                on:click=sending(LearnRequest::Go(0))
            >
                "Return to step"
            </button>
        </div>
    }
}
