//! The use of a rule: its words, its conditions with this run's values, and its lines of Rust.

use leptos::prelude::*;
use model::state::rules::Row;
use raft_core::Line;
use views::common::widgets::act;
use views::rules::open;
use why::messages::{Check, Code, CodeValue, EditedLine, RuleUse};
use why::state::code::{ValuedLine, with_values};
use why::state::excerpt::Excerpt;

use super::{parts, source};

/// Returns the rule, its conditions and its code.
pub(super) fn in_full(rule: RuleUse) -> AnyView {
    view! { <div class="rule-use">{words(&rule)}{checks(&rule)}{edited(&rule)}{code(rule.code)}</div> }.into_any()
}

/// Returns the outcome and its conditions. The rule and its code unfold.
pub(super) fn in_short(rule: RuleUse) -> AnyView {
    let outcome = rule.outcome.clone();
    let checks = checks(&rule);
    let words = words(&rule);
    let edited = edited(&rule);
    view! {
        <div class="rule-use">
            <p class="outcome">{outcome}</p>
            {checks}
            {edited}
            <details>
                <summary>"The rule and its code"</summary>
                {words}
                {code(rule.code)}
            </details>
        </div>
    }
    .into_any()
}

fn words(rule: &RuleUse) -> AnyView {
    super::parts::in_general(&rule.in_general(), rule.source.to_string())
}

fn checks(rule: &RuleUse) -> AnyView {
    let is_overruled = (rule.is_edited || !rule.rules_off.is_empty())
        && !rule.is_refusal
        && rule.checks.iter().any(|check| !check.holds);
    let row = |Check { holds, text, values, cells, question }| {
        let (class, sign, name) = if holds { ("holds", "✓", "yes") } else { ("fails", "✗", "no") };
        let content = view! {
            <i role="img" aria-label=name>
                {sign}
            </i>
            <span>{text}</span>
            {parts::fixed_value(values, question)}
        };
        parts::row(class, Signal::stored(cells), content.into_any())
    };
    view! {
        <ul class="card-checks">{rule.checks.iter().cloned().map(row).collect_view()}</ul>
        {is_overruled.then(|| view! { <p class="bad">"It goes on all the same, because Raft is changed."</p> })}
    }
    .into_any()
}

/// Returns the edited lines that take part, each with its values and its result.
fn edited(rule: &RuleUse) -> AnyView {
    let one = |line: &EditedLine| {
        let [edit, arguments, body] = line.code();
        let row = line.edit.line();
        view! {
            <div class="card-code" data-edited=row.name()>
                <pre lang="en" data-own-text="">
                    <span>{edit}</span>
                    <span>"// "{arguments}</span>
                    <span>
                        <mark>{body}</mark>
                    </span>
                </pre>
                <button class="change-line" data-do="change-line" on:click=act(move || open::row(Row::Line(row)))>
                    "Change this line"
                </button>
            </div>
            <p class="warn">{line.results()}</p>
        }
    };
    rule.edited_lines.iter().map(one).collect_view().into_any()
}

fn code(all: Vec<Code>) -> AnyView {
    let file = source::excerpts();
    (move || match &*file.read() {
        Some(Ok(file)) => all
            .iter()
            .flat_map(|code| Excerpt::find_all(file, &code.name).into_iter().map(|found| excerpt(found, code)))
            .collect_view()
            .into_any(),
        Some(Err(why)) => parts::paragraphs(vec![why.to_string()]),
        None => ().into_any(),
    })
    .into_any()
}

fn excerpt(excerpt: Excerpt, code: &Code) -> AnyView {
    let lines = with_values(&excerpt, &code.values);
    let place = format!(
        "{}:{}",
        excerpt.file.rsplit('/').next().unwrap_or_default(),
        lines.first().map_or(0, |line| line.number)
    );
    let decision = Line::ALL.iter().find(|line| line.name() == excerpt.function);
    let change = decision.map(|&line| {
        view! {
            <button class="change-line" data-do="change-line" on:click=act(move || open::row(Row::Line(line)))>
                "Change this line"
            </button>
        }
    });
    view! {
        <div class="card-code">
            <pre lang="en" data-own-text="">
                {lines.into_iter().map(line).collect_view()}
            </pre>
            {change}
            <details>
                <summary title="Show the whole function">
                    <code>{place}" · "{excerpt.function.clone()}"()"</code>
                </summary>
                <div class="source" tabindex="0" role="group" aria-label="Source code">
                    <div lang="en" data-own-text="">
                        {source::function(excerpt.clone())}
                    </div>
                </div>
            </details>
        </div>
    }
    .into_any()
}

fn line(line: ValuedLine) -> impl IntoView {
    let mark = |CodeValue { value, question, .. }| {
        let value = if question.is_empty() {
            value.into_any()
        } else {
            view! { <button data-why=question>{value}</button> }.into_any()
        };
        view! { <mark>{value}</mark> }
    };
    let piece = |(text, value): (String, Option<CodeValue>)| (text, value.map(mark));
    view! { <span style:--indent=line.indent.to_string()>{line.pieces.into_iter().map(piece).collect_view()}</span> }
}
