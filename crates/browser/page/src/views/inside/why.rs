//! The answer to *Why?*: the rule and its code, the chain of its causes, and where the time of a call went.

use leptos::prelude::*;
use page_protocol::{Cause, CauseMessage, Explanation, FurtherQuestion};
use web_sys::KeyboardEvent;

use super::{parts, rule};
use crate::model::player::PlayerCommand;
use crate::shell::browser;
use crate::shell::host::{model, send};
use crate::shell::signals::signals;
use crate::state::inside::selection::SideTab;
use crate::state::inside::sentence_message::message_of;
use crate::views::asking::{self, questions};
use crate::views::common::canvas;
use crate::views::common::widgets::{self, act, clock, flag, text};
use crate::views::rules::exhaustive::show_what_breaks;
use crate::views::what_if::without_rule;

/// The panel. While it is open, it takes the place of the story, or of the tab on the right.
#[component]
pub(crate) fn AnswerPanel() -> impl IntoView {
    let questions = questions();
    // A person who selects something wants to see the card.
    Effect::new(move |before: Option<_>| {
        let tab = signals().side_tab.get();
        if before.is_some_and(|before| before != tab) {
            untrack(|| questions.close());
        }
        tab
    });
    let shown_run = Memo::new(|_| {
        signals().version.track();
        model().shown_run()
    });
    Effect::new(move || {
        let shown = shown_run.get();
        untrack(|| questions.leave_other_runs(shown));
    });
    follow_sentences();
    let title = text(
        move |_| match (&*questions.answer.read(), &*questions.sentence.read()) {
            (_, Some(_)) if !questions.rules.read().is_empty() => {
                format!("{} {}", questions.rules.read()[0].outcome, "Why?")
            }
            (Some(answer), _) => answer.title.clone(),
            _ => "Why?".to_owned(),
        },
    );
    let change = move |later: bool, name: &'static str, hint: &'static str| {
        view! {
            <button data-do=if later { "next-change" } else { "previous-change" } title=hint
                aria-disabled=text(move |_| questions.change(later).is_none().to_string())
                on:click=act(move || questions.go_to_change(later))>{name}</button>
        }
    };
    let never_changes =
        flag(move |_| questions.follows.get() || questions.change(false).or(questions.change(true)).is_none());
    let turn = |command: PlayerCommand, name: &'static str, sign: &'static str| view! { <button aria-label=name title=name on:click=act(move || send(command.clone()))>{sign}</button> };
    let actions = view! {
        <div hidden=never_changes>
            {change(false, "‹ Previous change", "Show when this value changed before (←)")}
            {change(true, "Next change ›", "Show when this value changes next (→)")}
        </div>
        <div class="answer-turns" hidden=flag(move |_| !questions.follows.get())>{turn(PlayerCommand::Previous, "Previous sentence", "‹")}{turn(PlayerCommand::Next, "Next sentence", "›")}</div>
    };
    let message = move || {
        questions
            .sentence
            .read()
            .as_ref()
            .and_then(|it| message_of(it, model().shown_lanes()))
    };
    let switch = move || {
        questions
            .rules
            .read()
            .iter()
            .find_map(|it| it.switch)
            .filter(|_| !model().shows_lesson())
    };
    let content = view! {
        <p class="answer-refusal" role="status">{text(move |_| questions.refusal.get())}</p>
        {rules}
        {move || switch().map(|rule| view! { <p class="answer-without">{without_rule::button(rule)}</p> })}
        {move || message().map(|flight| view! { <p class="answer-message">"The message: "{asking::message_button(flight)}</p> })}
        <h4 hidden=flag(move |_| questions.rules.read().is_empty() || questions.answer.read().is_none())>"The causes"</h4>
        {move || questions.answer.get().map(body)}
        {move || switch().map(|rule| show_what_breaks(rule, "answer-title".to_owned(), || asking::questions().close_here()))}
    };
    view! {
        <section class="inside answer" aria-labelledby="answer-title" tabindex="-1" hidden=flag(move |_| !questions.is_open.get())
            aria-busy=text(move |_| questions.is_waiting.get().to_string()) on:keydown=widgets::on(key_down)>
            {parts::frame("answer", title, close, content.into_any(), actions.into_any())}
        </section>
    }
}

/// Asks anew whenever another sentence is shown, and starts each answer at its top with its entries lit.
fn follow_sentences() {
    let questions = questions();
    let shown = Memo::new(move |_| {
        let model = model();
        questions.follows.get().then(|| {
            signals().version.track();
            (model.shown_run(), model.shown_sentence())
        })
    });
    Effect::new(move |followed: Option<bool>| {
        let (model, follows) = (model(), shown.read().is_some());
        // The visit of a cause shows another sentence, too, but belongs to this answer.
        let is_visit = questions.visited.get_untracked().is_some() && model.shows_past() && model.chosen_at().is_none();
        if follows && followed == Some(true) && !is_visit {
            untrack(|| questions.ask_about_sentence());
        }
        follows
    });
    Effect::new(move || {
        let rules = questions.rules.get();
        if let Some(body) =
            browser::find(".answer:not([hidden]) .card-body").filter(|_| questions.is_open.get_untracked())
        {
            body.set_scroll_top(0);
            let mut cells = rules
                .into_iter()
                .take(1)
                .flat_map(|rule| rule.checks)
                .map(|check| check.cells);
            untrack(|| parts::light(cells.find(|cells| !cells.is_empty()).unwrap_or_default()));
        }
    });
}

fn rules() -> AnyView {
    // The title of a sentence's answer is the outcome of its first rule.
    let is_titled = questions().sentence.read().is_some();
    let one = |(position, rule): (usize, story::cards::RuleUse)| {
        let outcome = (position > 0 || !is_titled).then(|| rule.outcome.clone());
        (outcome.map(|outcome| view! { <h4>{outcome}</h4> }), rule::in_full(rule))
    };
    questions()
        .rules
        .get()
        .into_iter()
        .enumerate()
        .map(one)
        .collect_view()
        .into_any()
}

fn close() {
    questions().close();
    if signals().side_tab.get_untracked() == SideTab::Inside {
        browser::focus("#inside");
    } else {
        asking::return_focus();
    }
}

fn key_down(event: KeyboardEvent) {
    let questions = questions();
    let count = questions
        .answer
        .with_untracked(|answer| answer.as_ref().map_or(0, |it| it.causes.len()));
    let visited = questions.visited.get_untracked();
    let visit = |position: usize| {
        questions.visit(position);
        if let Some(button) = browser::find(&format!(".causes li:nth-child({}) button", position + 1)) {
            let _ = button.focus();
        }
    };
    match event.key().as_str() {
        _ if event.ctrl_key() || event.alt_key() || event.meta_key() => return,
        "Escape" => close(),
        // Arrows scroll the text or the code that has the focus.
        _ if browser::find(".answer :is(.card-body, .source):focus").is_some() => return,
        key @ ("ArrowLeft" | "ArrowRight") if questions.follows.get_untracked() => {
            send(if key == "ArrowLeft" {
                PlayerCommand::Previous
            } else {
                PlayerCommand::Next
            });
            browser::focus(".answer");
        }
        key @ ("ArrowLeft" | "ArrowRight") => {
            questions.go_to_change(key == "ArrowRight");
            // The buttons of the causes are replaced.
            browser::focus(".answer");
        }
        "ArrowDown" if count > 0 => visit(visited.map_or(0, |position| (position + 1).min(count - 1))),
        "ArrowUp" if count > 0 => visit(visited.map_or(0, |position| position.saturating_sub(1))),
        _ => return,
    }
    event.prevent_default();
}

fn body(answer: Explanation) -> impl IntoView {
    let parts = (!answer.parts.is_empty()).then(|| time_parts(&answer));
    let further = |FurtherQuestion { label, question }| {
        let ask = act(move || {
            questions().ask_further(question.clone());
            browser::focus(".answer");
        });
        view! { <button on:click=ask>{label}</button> }
    };
    view! {
        {parts}
        <ol class="causes">{answer.causes.into_iter().enumerate().map(cause).collect_view()}</ol>
        <div class="answer-further" role="group" aria-label="Further questions">{answer.further.into_iter().map(further).collect_view()}</div>
    }
}

fn cause((position, cause): (usize, Cause)) -> impl IntoView {
    let colour = cause.term.map_or("var(--dim)".to_owned(), canvas::term_variable);
    let is_visited = text(move |_| (questions().visited.get() == Some(position)).to_string());
    view! {
        <li style:--c=colour>
            <button title="Show this instant" aria-current=is_visited on:click=act(move || questions().visit(position))>
                <small>{clock(cause.at)}</small>
                <span>{cause.text}</span>
                {cause.message.map(message)}
            </button>
        </li>
    }
}

/// Draws a message from its sender to its receiver.
fn message(message: CauseMessage) -> impl IntoView {
    let (from, to) = (message.flight.message.from, message.to);
    view! {
        <span class="cause-message">
            <i role="img" aria-label=from.to_string()>{from.0.to_string()}</i>
            <b>{message.label}</b>
            <i role="img" aria-label=to.to_string()>{to.0.to_string()}</i>
        </span>
    }
}

/// Draws the time of a call as one bar, and lists its parts.
fn time_parts(answer: &Explanation) -> impl IntoView + use<> {
    let bar = answer.parts.iter().map(|part| {
        view! { <i data-part=part.key.clone() style:flex-grow=part.took.0.to_string()></i> }
    });
    let rows = answer.rounded_parts().map(|(part, took)| {
        view! { <dt data-part=part.key.clone()>{part.name.clone()}</dt><dd>{took}</dd> }
    });
    view! {
        <div class="time-parts">
            <div aria-hidden="true">{bar.collect_view()}</div>
            <dl>{rows.collect_view()}</dl>
        </div>
    }
}
