//! The answer to *Why?*: the rule and its code, the chain of its causes, and where the time of a call went.

use std::sync::Arc;

use leptos::prelude::*;
use model::player::PlayerCommand;
use model::state::inside::selection::SideTab;
use model::state::inside::sentence_message::message_of;
use model::state::rules::Row;
use page_protocol::{Cause, CauseMessage, Explanation, FurtherQuestion};
use shell::browser;
use shell::host::{model, send};
use shell::signals::signals;
use views::cards;
use views::common::canvas;
use views::common::widgets::{self, act, clock, flag, text};
use views::rules::open;
use web_sys::KeyboardEvent;
use what_if_views::without_rule;
use why::state::{Why, WhyAnswer, WhyCommand};

use super::{parts, rule};
use crate::asking::with_why;

/// The panel. While it is open, it takes the place of the story, or of the tab on the right.
#[component]
pub(crate) fn AnswerPanel() -> impl IntoView {
    // The parts of the card stay while only the visited cause changes.
    let answer = Memo::new(|_| with_why(|why| Arc::clone(&why.answer)));
    start_at_top(answer);
    let title = text(move |_| {
        let answer = answer.get();
        match (&answer.sentence, answer.rules.first(), &answer.explanation) {
            (Some(_), Some(rule), _) => format!("{} {}", rule.outcome, "Why?"),
            (_, _, Some(explanation)) => explanation.title.clone(),
            _ => "Why?".to_owned(),
        }
    });
    let change = move |later: bool, name: &'static str, hint: &'static str| {
        view! {
            <button
                data-do=if later { "next-change" } else { "previous-change" }
                title=hint
                aria-disabled=text(move |_| with_why(|why| why.change(later)).is_none().to_string())
                on:click=act(move || send(WhyCommand::GoToChange { later }))
            >
                {name}
            </button>
        }
    };
    let never_changes = flag(|_| !with_why(|why| !why.follows() && why.change(false).or(why.change(true)).is_some()));
    let turn = |command: PlayerCommand, name: &'static str, sign: &'static str| {
        view! {
            <button aria-label=name title=name on:click=act(move || send(command.clone()))>
                {sign}
            </button>
        }
    };
    let actions = view! {
        <div hidden=never_changes>
            {change(false, "‹ Previous change", "Show when this value changed before (←)")}
            {change(true, "Next change ›", "Show when this value changes next (→)")}
        </div>
        <div class="answer-turns" hidden=flag(|_| !with_why(Why::follows))>
            {turn(PlayerCommand::Previous, "Previous sentence", "‹")}
            {turn(PlayerCommand::Next, "Next sentence", "›")}
        </div>
    };
    let message = move || message_of(answer.get().sentence.as_ref()?, model().shown_lanes());
    let switch = move || {
        let switch = answer.get().rules.iter().find_map(|rule| rule.switch);
        if model().shows_lesson() { None } else { switch }
    };
    let content = view! {
        <p class="answer-refusal" role="status">
            {text(move |_| answer.get().refusal.clone())}
        </p>
        {move || rules(&answer.get())}
        {move || switch().map(|rule| view! { <p class="answer-without">{without_rule::button(rule)}</p> })}
        {move || {
            message()
                .map(|flight| view! { <p class="answer-message">"The message: "{cards::message_button(flight)}</p> })
        }}
        <h4 hidden=flag(move |_| {
            answer.with(|answer| answer.rules.is_empty() || answer.explanation.is_none())
        })>"The causes"</h4>
        {move || answer.get().explanation.clone().map(body)}
        {move || {
            switch()
                .map(|rule| {
                    view! {
                        <button
                            class="answer-switch"
                            data-do="find-switch"
                            on:click=act(move || open::row(Row::Switch(rule)))
                        >
                            "Open this rule in Rules"
                        </button>
                    }
                })
        }}
    };
    view! {
        <section
            class="inside answer"
            aria-labelledby="answer-title"
            tabindex="-1"
            hidden=flag(|_| !with_why(|_| true))
            aria-busy=text(|_| with_why(|why| why.is_waiting).to_string())
            on:keydown=widgets::on(key_down)
        >
            {parts::frame(
                "answer",
                title,
                close,
                [().into_any(), content.into_any(), view! { <div class="card-actions">{actions}</div> }.into_any()],
            )}
        </section>
    }
}

/// Starts each answer at its top, with its entries lit.
fn start_at_top(answer: Memo<Arc<WhyAnswer>>) {
    Effect::new(move || {
        let answer = answer.get();
        let is_open = model().is_covered();
        if is_open && let Some(body) = browser::find(".answer:not([hidden]) .card-body") {
            body.set_scroll_top(0);
            let mut checks = answer.rules.iter().take(1).flat_map(|rule| &rule.checks);
            let lit = checks.find(|check| !check.cells.is_empty());
            untrack(|| parts::light(lit.map(|check| check.cells.clone()).unwrap_or_default()));
        }
    });
}

fn rules(answer: &WhyAnswer) -> AnyView {
    // The title of a sentence's answer is the outcome of its first rule.
    let is_titled = answer.sentence.is_some();
    let one = |(position, rule): (usize, why::messages::RuleUse)| {
        let outcome = (position > 0 || !is_titled).then(|| rule.outcome.clone());
        (outcome.map(|outcome| view! { <h4>{outcome}</h4> }), rule::in_full(rule))
    };
    let rules = answer.rules.iter().cloned();
    rules.enumerate().map(one).collect_view().into_any()
}

fn close() {
    cards::uncover();
    if signals().side_tab.get_untracked() == SideTab::Inside {
        browser::focus("#inside");
    } else {
        cards::return_focus();
    }
}

fn key_down(event: KeyboardEvent) {
    let causes = |why: &Why| why.answer.explanation.as_ref().map_or(0, |explanation| explanation.causes.len());
    let (count, visited, follows) = untrack(|| with_why(|why| (causes(why), why.visited, why.follows())));
    let visit = |position: usize| {
        send(WhyCommand::Visit(position));
        if let Some(button) = browser::find(&format!(".causes li:nth-child({}) button", position + 1)) {
            let _ = button.focus();
        }
    };
    match event.key().as_str() {
        _ if event.ctrl_key() || event.alt_key() || event.meta_key() => return,
        "Escape" => close(),
        // Arrows scroll the text or the code that has the focus.
        _ if browser::find(".answer :is(.card-body, .source):focus").is_some() => return,
        key @ ("ArrowLeft" | "ArrowRight") if follows => {
            send(if key == "ArrowLeft" { PlayerCommand::Previous } else { PlayerCommand::Next });
            browser::focus(".answer");
        }
        key @ ("ArrowLeft" | "ArrowRight") => {
            send(WhyCommand::GoToChange { later: key == "ArrowRight" });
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
            send(WhyCommand::AskFurther(question.clone()));
            browser::focus(".answer");
        });
        view! { <button on:click=ask>{label}</button> }
    };
    view! {
        {parts}
        <ol class="causes">{answer.causes.into_iter().enumerate().map(cause).collect_view()}</ol>
        <div class="answer-further" role="group" aria-label="Further questions">
            {answer.further.into_iter().map(further).collect_view()}
        </div>
    }
}

fn cause((position, cause): (usize, Cause)) -> impl IntoView {
    let colour = cause.term.map_or("var(--dim)".to_owned(), canvas::term_variable);
    let is_visited = text(move |_| (with_why(|why| why.visited) == Some(position)).to_string());
    let visit = act(move || send(WhyCommand::Visit(position)));
    view! {
        <li style:--c=colour>
            <button title="Show this instant" aria-current=is_visited on:click=visit>
                <small>{clock(cause.at)}</small>
                <span>{cause.text}</span>
                {cause.message.map(message)}
            </button>
        </li>
    }
}

/// Draws a message from its sender to its receiver.
fn message(message: CauseMessage) -> impl IntoView {
    let from = message.flight.message.from;
    let to = message.to;
    view! {
        <span class="cause-message">
            <i role="img" aria-label=from.to_string()>
                {from.0.to_string()}
            </i>
            <b>{message.label}</b>
            <i role="img" aria-label=to.to_string()>
                {to.0.to_string()}
            </i>
        </span>
    }
}

/// Draws the time of a call as one bar, and lists its parts.
fn time_parts(answer: &Explanation) -> impl IntoView + use<> {
    let bar = answer.parts.iter().map(|part| {
        view! { <i data-part=part.key.clone() style:flex-grow=part.took.0.to_string()></i> }
    });
    let rows = answer.rounded_parts().map(|(part, took)| {
        view! {
            <dt data-part=part.key.clone()>{part.name.clone()}</dt>
            <dd>{took}</dd>
        }
    });
    view! {
        <div class="time-parts">
            <div aria-hidden="true">{bar.collect_view()}</div>
            <dl>{rows.collect_view()}</dl>
        </div>
    }
}
