//! The dialog that switches rules and extensions of Raft off, and the label and the notice of a run without them.

pub(crate) mod exhaustive;
pub(crate) mod guarantees;
pub(crate) mod paper;
pub(crate) mod paper_code;
pub(crate) mod verdict;

use leptos::prelude::*;
use page_protocol::Request;
use raft_core::{Feature, Features, Rule, Rules};
use trace::UserAction;
use trace::rules::feature_title;

use super::asking::question_views;
use super::asking::what_if_button::WhatIfButton;
use super::common::dialog;
use super::common::widgets::{self, act, flag, panel_flag, panel_text, text};
use super::settings::extensions;
use crate::model::searches::SearchCommand;
use crate::model::{Command, Model};
use crate::shell::browser::{self, site_files};
use crate::shell::frames;
use crate::shell::host::{model, send};
use crate::shell::language::translated;
use crate::state::rules::{self, Described, FAMOUS};

const DIALOG: &str = "rules-dialog";

/// The state of the dialog.
#[derive(Clone, Default)]
struct Form {
    /// The rules that are ticked. They take effect with *Apply*.
    ticked: ArcRwSignal<Rules>,
    /// The extensions that are ticked.
    features: ArcRwSignal<Features>,
    /// The words in the search field.
    search: ArcRwSignal<String>,
    /// The descriptions: `None` while they are fetched, and empty if that failed.
    described: ArcRwSignal<Option<Vec<Described>>>,
}

thread_local! {
    static FORM: Form = Form::default();
}

fn form() -> Form {
    FORM.with(Form::clone)
}

/// Returns the rules at the shown instant.
fn in_force(model: &Model) -> Rules {
    if model.shows_past() {
        model.panel().ablation.rules
    } else {
        model.live_rules()
    }
}

/// Reports whether a change would reach server processes.
fn is_locked(model: &Model) -> bool {
    !model.shows_past() && browser::processes().is_some()
}

/// Opens the dialog with the rules at the shown instant.
pub(super) fn open() {
    form().ticked.set(in_force(&model()));
    form().features.set(model().options().features);
    form().search.set(String::new());
    dialog::open(DIALOG);
    browser::spawn(async {
        let file = site_files::text(&format!("texts/{}/rules.txt", site_files::language())).await;
        let fetched = Some(rules::parse(file.as_deref().unwrap_or_default()));
        let known = form().described.get_untracked();
        if known.is_none() || (file.is_some() && known != fetched) {
            form().described.set(fetched);
        }
    });
}

/// The button in the head of the panel *Cluster*.
#[component]
pub(crate) fn RulesButton() -> impl IntoView {
    view! { <button class="rules-button" data-do="rules" title="Switch rules of Raft off, and see what they are for" on:click=act(open)>"Rules"</button> }
}

/// The label of an ablated or altered run, beside the verdict. It also appears if nothing is recorded.
#[component]
pub(crate) fn AblatedPill() -> impl IntoView {
    let is_ablated = |model: &Model| model.panel().ablation.label.is_some() || in_force(model) != Rules::default();
    let is_altered = |model: &Model| !model.panel().ablation.alterations.is_empty();
    let words = move |model: &Model| {
        let marks = [
            is_ablated(model).then_some("rule off"),
            is_altered(model).then_some("altered"),
        ];
        marks.into_iter().flatten().collect::<Vec<_>>().join(", ")
    };
    view! {
        <span class="ablated" hidden=flag(move |model| words(model).is_empty()) title=panel_text(|panel| panel.ablation.label.clone().unwrap_or_default())>
            {text(words)}
        </span>
    }
}

/// The notice that names the first step that breaks a rule, and the rule that would have prevented a violation.
#[component]
pub(crate) fn MissingRule() -> impl IntoView {
    widgets::panel_list(|panel| {
        let (at, wrong_step) = panel.verdict.wrong_step.clone().unzip();
        let sentences = [panel.ablation.finding.clone(), wrong_step].map(Option::unwrap_or_default);
        let key = sentences.concat();
        let [finding, wrong_step] = sentences;
        let notice = move || {
            // Without a violation, both runs would keep all guarantees.
            let is_harmless = finding.is_empty();
            view! {
                <div class="notice missing-rule">
                    <span><span>{panel_text(guarantees::what_happened)}</span>" "<span>{finding}</span>" "<span>{wrong_step}</span></span>
                    <WhatIfButton hidden=flag(move |_| is_harmless) />
                    <button data-do="wrong-step" hidden=at.is_none() on:click=widgets::request(move || Request::LookAt(at))>"Show this step"</button>
                </div>
            }
        };
        Vec::from_iter((!key.is_empty()).then(|| widgets::item(key, notice)))
    })
}

/// The dialog, closed.
#[component]
pub(crate) fn RulesDialog() -> impl IntoView {
    let effect = |model: &Model| {
        if is_locked(model) {
            "Server processes keep real data, so they always follow all rules. Rewind first: in a branch, you can switch rules off."
        } else if model.shows_past() {
            "The change takes effect at the shown instant, in a branch. Your live cluster is not affected."
        } else if changes_only_extensions(model) {
            "Raft is correct without these extensions. The change applies to all nodes at once."
        } else {
            "This changes your live cluster, and can damage its queues for good. To try it safely, rewind first. A reload switches all rules on again."
        }.to_owned()
    };
    let list = || {
        match form().described.get() {
        None => view! { <p role="status">"Loading the rules…"</p> }.into_any(),
        Some(all) if all.is_empty() => view! { <p role="alert">"The rules could not be loaded. Check the connection, and open this dialog again."</p> }.into_any(),
        Some(all) => {
            let mut rows = all.into_iter().map(row);
            let famous = rows.by_ref().take(FAMOUS).collect_view();
            view! {
                <div class="rule-group"><h3>"The best-known rules"</h3>{famous}</div>
                <div class="rule-group"><h3>"Extensions"</h3>{Feature::ALL.iter().copied().map(extension_row).collect_view()}</div>
                <div class="rule-group"><h3>"The finer points"</h3>{rows.collect_view()}</div>
                <p class="no-rule">"No rule or extension has these words."</p>
            }.into_any()
        }
    }
    };
    let apply = act(|| {
        dialog::close(DIALOG);
        let (model, rules, features) = (model(), form().ticked.get_untracked(), form().features.get_untracked());
        if rules != in_force(&model) {
            send(UserAction::SetRules(rules));
        }
        if features != model.options().features {
            extensions::change_to(features);
        }
        frames::touch();
    });
    let tick_all = act(|| {
        form().ticked.set(Rules::default());
        form().features.set(Features::default());
    });
    let is_unchanged =
        |model: &Model| form().ticked.get() == in_force(model) && form().features.get() == model.options().features;
    view! {
        <dialog id=DIALOG class="rules" aria-labelledby="rules-title" on:close=widgets::on(|_: web_sys::Event| send(SearchCommand::CancelBrokenRun))>
            <h2 id="rules-title" tabindex="-1" autofocus>"Rules of Raft"</h2>
            <p>"Untick a rule, cause some faults, and see what breaks. A run in which a rule was ever off is labelled “rule off”."</p>
            <p class="rules-label" hidden=panel_flag(|panel| panel.ablation.label.is_none())>
                <span>{panel_text(|panel| panel.ablation.label.clone().unwrap_or_default())}</span>
            </p>
            <input type="search" aria-label="Search the rules and extensions" placeholder="pre-vote, flush, §5.4" prop:value=|| form().search.get()
                on:input=widgets::on(|event: web_sys::Event| form().search.set(event_target_value(&event))) />
            <div class="rules-list" role="group" aria-labelledby="rules-title" tabindex="0">{list}</div>
            <p id="rules-effect" class=text(|model| if model.shows_past() || changes_only_extensions(model) { "" } else { "caution" }.to_owned())>{text(effect)}</p>
            <div class="dialog-buttons">
                <button data-do="all-rules" on:click=tick_all>"Tick all"</button>
                <button on:click=act(|| dialog::close(DIALOG))>"Cancel"</button>
                <button data-do="apply-rules" aria-describedby="rules-effect"
                    disabled=flag(move |model| is_unchanged(model) || is_locked(model)) on:click=apply>"Apply"</button>
            </div>
        </dialog>
    }
}

fn changes_only_extensions(model: &Model) -> bool {
    form().ticked.get() == in_force(model) && form().features.get() != model.options().features
}

/// Returns the condition that the search does not find a row with these texts.
fn is_not_found(texts: &[&str]) -> widgets::Flag {
    let text = texts.join(" ");
    Box::new(move || !rules::is_found(&form().search.read(), &[&text]))
}

/// The switch of one extension.
fn extension_row(feature: Feature) -> impl IntoView {
    let (title, purpose) = (feature_title(feature), extensions::purpose(feature));
    let switch = widgets::on(move |event| {
        let is_on = event_target_checked(&event);
        form()
            .features
            .update(|features| *features = features.with(feature, is_on))
    });
    view! {
        <div class="rule-row" hidden=is_not_found(&[title, &translated(title), &translated(purpose), &translated("Extensions")])>
            <label>
                <input type="checkbox" data-extension=feature.name() prop:checked=move || form().features.get().has(feature) on:change=switch
                    disabled=flag(is_locked) />
                <b>{title}</b><span>{purpose}</span>
            </label>
        </div>
    }
}

/// The switch of one rule.
fn row(Described { rule, title, sentence }: Described) -> impl IntoView {
    let is_on = move || form().ticked.with(|rules| rules.with(rule, true) == *rules);
    let switch = widgets::on(move |event| {
        form()
            .ticked
            .update(|rules| *rules = rules.with(rule, event_target_checked(&event)))
    });
    let id = ["rule-", rule.name()].concat();
    let about = id.clone();
    let is_hidden = is_not_found(&[rule.name(), rule.paper(), &title, &sentence]);
    view! {
        <div class="rule-row" hidden=is_hidden>
            <label>
                <input type="checkbox" name=rule.name() prop:checked=is_on on:change=switch
                    disabled=flag(move |model| is_locked(model) || !rules::can_switch_off(rule)) />
                <b id=id.clone() data-own-text="">{title}</b><small>{rule.paper()}</small><span data-own-text="">{sentence}</span>
            </label>
            {show_me(rule, id.clone())}
            {question_views::slot(move |views| (views.what_breaks)(rule, about.clone(), || dialog::close(DIALOG)))}
        </div>
    }
}

/// The button that leaves the dialog for the lesson without this rule, if there is one. `about` is the id of its description.
fn show_me(rule: Rule, about: String) -> Option<AnyView> {
    let name = rules::lesson_without(rule)?;
    let show = act(move || {
        dialog::close(DIALOG);
        send(Command::OpenNamedLesson(name.to_owned()));
    });
    Some(view! { <button aria-describedby=about on:click=show>"Show me"</button> }.into_any())
}
