//! The fields of one step. They are filled when the form opens; and when another tab changes the step.

use learn::state::editor::EditorCommand;
use learn::state::step_form::{StepForm, choice_parts};
use leptos::prelude::*;
use page_protocol::{AnswerKind, Area, DraftStep, Sentence, Truth};
use raft_core::NodeId;
use shell::host::send;
use views::common::widgets::{self, Flag, Text, act, clock, flag, item, list, pressed};
use web_sys::Event;

use super::with_editor;
use crate::own_lessons;

const CHOICES_MAX: usize = 6;
const GROUPS: [(&str, Truth); 3] =
    [("Just became true", Truth::New), ("True here", Truth::True), ("False here", Truth::False)];
const AREAS: &[(&str, Option<Area>)] = &[
    ("None", None),
    ("Cluster", Some(Area::Ring)),
    ("Logs", Some(Area::Logs)),
    ("Terms in the logs", Some(Area::Terms)),
    ("Queues", Some(Area::Queues)),
    ("Timeline", Some(Area::Timeline)),
    ("Console", Some(Area::Console)),
    ("Verdict", Some(Area::Verdict)),
    ("Load", Some(Area::Load)),
];
const KINDS: &[(&str, Option<AnswerKind>)] = &[
    ("No question", None),
    ("The learner picks a choice", Some(AnswerKind::Choice)),
    ("The learner picks a node", Some(AnswerKind::Node)),
    ("The learner finds this instant", Some(AnswerKind::Instant)),
];

type Handler = Box<dyn FnMut(Event)>;

/// Returns the fields and their buttons.
pub(super) fn form() -> impl IntoView {
    let StepForm { step, findings, .. } = current();
    let anchor = step.anchor;
    let is_shown =
        flag(move |model| model.shown().moment.as_ref().is_some_and(|moment| (moment.at, moment.hash) == anchor));
    let save = act(|| send(EditorCommand::SaveForm));
    let show = act(|| send(EditorCommand::ShowForm));
    let conditions = sentences(&findings.sentences, &GROUPS[..2], &step.condition);
    view! {
        <div class="lesson-body">
            <div class="step-instant">
                <button data-do="step-show" title="Show this instant" on:click=show>
                    <b>{format!("Step at {}", clock(anchor.0))}</b>
                </button>
                <button data-do="step-move" disabled=is_shown on:click=act(own_lessons::add_step)>
                    "Move to the playhead"
                </button>
            </div>
            {line("step-title", "Title".to_owned(), step.title, typed(|step, text| step.title = text))}
            <label>
                <span>"Caption"</span>
                <textarea
                    name="caption"
                    rows="3"
                    prop:value=step.caption
                    on:input=typed(|step, text| step.caption = text)
                ></textarea>
            </label>
            <p class="how">
                <span>"The run fills in these numbers:"</span>
                " "
                <code lang="en" data-own-text="">
                    "{the leader} {the followers} {the term}"
                </code>
            </p>
            {select("condition", "What the run must show here", conditions, typed(|step, text| step.condition = text))}
            <fieldset>
                <legend>"Nodes and entry to light"</legend>
                {findings.members.into_iter().map(lit_node).collect_view()}
                {lit_entry()}
            </fieldset>
            {one_of("area", "Area to light", AREAS, |step| &mut step.lights.area)}
            {one_of("asks-for", "Ask first", KINDS, |step| &mut step.asks_for)}
            {question()}
        </div>
        <div class="lesson-foot">
            <button data-do="step-cancel" on:click=act(|| send(EditorCommand::CloseForm))>
                "Cancel"
            </button>
            <button data-do="step-save" class="on" on:click=save>
                "Save step"
            </button>
        </div>
    }
}

fn question() -> AnyView {
    let StepForm { step, findings, .. } = current();
    let unless = |kind| step_flag(move |step| step.asks_for != Some(kind));
    let nodes = findings.nodes.iter().map(|(phrase, numbers)| {
        let label = if phrase.ends_with(numbers) { phrase.clone() } else { format!("{phrase} ({numbers})") };
        script_option(phrase, label, &step.right_nodes)
    });
    let nodes = nodes.collect();
    let choices = list(Box::new(|| {
        (0..with_step(|step| step.choices.len()))
            .map(|position| item(position.to_string(), move || choice(position)))
            .collect()
    }));
    let is_full = step_flag(|step| step.choices.len() >= CHOICES_MAX);
    view! {
        <div hidden=step_flag(|step| {
            step.asks_for.is_none()
        })>
            {line("question", "Question".to_owned(), step.question, typed(|step, text| step.question = text))}
            <p class="how">
                "The learner is asked at the previous step. The run then plays on to this instant and gives the answer."
            </p>
            <div hidden=unless(
                AnswerKind::Node,
            )>{select("right-nodes", "Right answer", nodes, typed(|step, text| step.right_nodes = text))}</div>
            <div hidden=unless(
                AnswerKind::Choice,
            )>
                {choices} <p>
                    <button disabled=is_full on:click=act(|| change(|step| step.choices.push(Default::default())))>
                        "Add a choice"
                    </button>
                </p>
            </div>
        </div>
    }
    .into_any()
}

fn choice(position: usize) -> impl IntoView {
    let StepForm { step, findings, .. } = current();
    let (text, sentence) = step.choices.get(position).cloned().unwrap_or_default();
    let mut options = vec![script_option("", "…".to_owned(), &sentence.text)];
    options.extend(sentences(&findings.sentences, &GROUPS, &sentence.text));
    let picked = typed(move |step, text| {
        step.choices[position].1 =
            findings.sentences.iter().find(|sentence| sentence.text == text).cloned().unwrap_or_default();
    });
    let verdict = step_text(move |step| {
        match step.choices.get(position).filter(|(_, it)| !it.text.is_empty()) {
            None => "A choice without a text is left out.",
            Some((_, it)) if it.truth == Truth::False => "In this run, the choice is wrong.",
            Some(_) => "In this run, the choice is right.",
        }
        .to_owned()
    });
    let (words, reply) = choice_parts(&text);
    let type_words = typed(move |step, words| {
        let text = &mut step.choices[position].0;
        *text = [&words, choice_parts(text).1].join("\n");
    });
    let type_reply = typed(move |step, reply| {
        let text = &mut step.choices[position].0;
        *text = [choice_parts(text).0, &reply].join("\n");
    });
    view! {
        <div class="draft-choice">
            {line("choice", format!("Choice {}", position + 1), words.to_owned(), type_words)}
            {select("meaning", "It is right if", options, picked)} <p class="how" role="status">
                {verdict}
            </p> {line("reply", "Reply to this choice".to_owned(), reply.to_owned(), type_reply)}
        </div>
    }
}

fn lit_node(id: NodeId) -> impl IntoView {
    let toggle = move |step: &mut DraftStep| match step.lights.nodes.binary_search(&id) {
        Ok(position) => drop(step.lights.nodes.remove(position)),
        Err(position) => step.lights.nodes.insert(position, id),
    };
    view! {
        <button
            aria-label=id.to_string()
            aria-pressed=step_text(move |step| pressed(step.lights.nodes.contains(&id)))
            on:click=act(move || change(toggle))
        >
            {id.0.to_string()}
        </button>
    }
}

fn lit_entry() -> impl IntoView {
    let toggle = act(|| send(EditorCommand::LightEntry));
    let label =
        step_text(|step| step.lights.entry.map_or("Selected entry".to_owned(), |(_, index)| format!("Entry {index}")));
    view! {
        <button
            data-do="step-entry"
            aria-pressed=step_text(|step| pressed(step.lights.entry.is_some()))
            on:click=toggle
        >
            {label}
        </button>
    }
}

fn line(name: &'static str, label: String, value: String, typed: Handler) -> AnyView {
    view! {
        <label>
            <span>{label}</span>
            <input type="text" name=name autocomplete="off" prop:value=value on:input=typed />
        </label>
    }
    .into_any()
}

fn select(name: &'static str, label: &'static str, options: Vec<AnyView>, picked: Handler) -> AnyView {
    view! {
        <label>
            <span>{label}</span>
            <select name=name on:change=picked>
                {options}
            </select>
        </label>
    }
    .into_any()
}

/// Returns a list that sets a field of the step to one of these values.
fn one_of<T: Copy + PartialEq>(
    name: &'static str,
    label: &'static str,
    values: &'static [(&'static str, T)],
    field: fn(&mut DraftStep) -> &mut T,
) -> AnyView {
    let chosen = *field(&mut current().step);
    let options = values.iter().enumerate().map(|(position, &(label, value))| {
        let is_chosen = value == chosen;
        view! {
            <option value=position.to_string() selected=is_chosen>
                {label}
            </option>
        }
        .into_any()
    });
    let picked = typed(move |step, position| *field(step) = values[position.parse().unwrap_or(0_usize)].1);
    select(name, label, options.collect(), picked)
}

fn sentences(all: &[Sentence], groups: &[(&'static str, Truth)], chosen: &str) -> Vec<AnyView> {
    let group = |&(label, truth): &(&'static str, Truth)| {
        let fitting = all.iter().filter(|sentence| sentence.truth == truth);
        let options: Vec<_> =
            fitting.map(|sentence| script_option(&sentence.text, sentence.text.clone(), chosen)).collect();
        (!options.is_empty()).then(|| view! { <optgroup label=label>{options}</optgroup> }.into_any())
    };
    groups.iter().filter_map(group).collect()
}

/// Returns an option with words of scripts, which stay English.
fn script_option(value: &str, label: String, chosen: &str) -> AnyView {
    let is_chosen = value == chosen;
    view! {
        <option value=value.to_owned() selected=is_chosen lang="en" data-own-text="">
            {label}
        </option>
    }
    .into_any()
}

fn current() -> StepForm {
    untrack(|| with_editor(|editor| editor.form.clone())).unwrap_or_default()
}

fn with_step<T: Default>(look: impl Fn(&DraftStep) -> T) -> T {
    with_editor(|editor| editor.form.as_ref().map(|form| look(&form.step))).unwrap_or_default()
}

fn step_text(look: impl Fn(&DraftStep) -> String + Send + 'static) -> Text {
    Box::new(move || with_step(&look))
}

fn step_flag(look: impl Fn(&DraftStep) -> bool + Send + 'static) -> Flag {
    Box::new(move || with_step(&look))
}

fn change(apply: impl FnOnce(&mut DraftStep)) {
    let mut step = current().step;
    apply(&mut step);
    send(EditorCommand::FillForm(Box::new(step)));
}

fn typed(apply: impl Fn(&mut DraftStep, String) + 'static) -> Handler {
    widgets::on(move |event: Event| change(|step| apply(step, event_target_value(&event))))
}
