//! The rows of the rules that can be switched off: for a verdict, or in a branch.

use leptos::prelude::*;
use model::state::rules::{self, Described, Row};
use model::{Command, Model};
use raft_core::Rule;
use shell::browser::{self, site_files};
use shell::host::{model, send};
use shell::typed_text;
use trace::UserAction;
use views::common::widgets::{self, Flag, act, flag, text};
use views::rules::open;

use super::prediction::{predict_and_find_out, unfolding};

thread_local! {
    /// The descriptions: `None` while they are fetched, and empty if that failed.
    static DESCRIBED: ArcRwSignal<Option<Vec<Described>>> = ArcRwSignal::default();
}

/// Returns the descriptions, and fetches them unless they have arrived.
fn described() -> ArcRwSignal<Option<Vec<Described>>> {
    let all = DESCRIBED.with(Clone::clone);
    if all.read_untracked().as_ref().is_none_or(Vec::is_empty) {
        browser::spawn(async {
            let file = site_files::text(&format!("texts/{}/rules.txt", site_files::language())).await;
            DESCRIBED.with(|all| all.set(Some(rules::parse(file.as_deref().unwrap_or_default()))));
        });
    }
    all
}

/// Reports whether the descriptions have arrived, and tracks that.
pub(super) fn are_described() -> bool {
    DESCRIBED.with(|all| all.read().is_some())
}

/// All switches, with their heading and a search.
#[component]
pub(super) fn Switches() -> impl IntoView {
    let all = described();
    let search = typed_text::signal("switch-search");
    let list = move || {
        match all.get() {
        None => view! { <p role="status">"Loading the rules…"</p> }.into_any(),
        Some(all) if all.is_empty() => {
            view! { <p role="alert">"The rules could not be loaded. Check the connection, and open this sheet again."</p> }.into_any()
        }
        Some(all) => {
            let rows = all.into_iter().map(|described| row(described, search)).collect_view();
            view! { <div class="switches">{rows}<p class="no-rule">"No switch has these words."</p></div> }.into_any()
        }
    }
    };
    view! {
        <h4>"Switches, also for disks, clients and members"</h4>
        <input
            type="search"
            aria-label="Search the switches"
            placeholder="read, flush, §5.4"
            prop:value=search.get_untracked()
            on:input=widgets::on(move |event: web_sys::Event| search.set(event_target_value(&event)))
        />
        {list}
    }
}

fn is_off(model: &Model, rule: Rule) -> bool {
    !model.shown_rules().has(rule)
}

fn row(Described { rule, title, sentence }: Described, search: RwSignal<String>) -> AnyView {
    let words = [rule.name(), rule.paper(), &title, &sentence].join(" ");
    let is_not_found: Flag = Box::new(move || !rules::is_found(&widgets::current(search), &[&words]));
    let head = view! {
        <span data-own-text="">{title}</span>
        <b class="warn" hidden=flag(move |model| !is_off(model, rule))>
            "rule off"
        </b>
        <small>{rule.paper()}</small>
    };
    let is_changed = flag(move |model| is_off(model, rule));
    let row =
        unfolding(Row::Switch(rule), rule.name(), is_changed, head.into_any(), move || body(rule, sentence.clone()));
    view! { <div hidden=is_not_found>{row}</div> }.into_any()
}

fn body(rule: Rule, sentence: String) -> AnyView {
    let label =
        move |model: &Model| if is_off(model, rule) { "Switch it on here" } else { "Switch it off here" }.to_owned();
    let switch = act(move || {
        let rules = model().shown_rules();
        send(UserAction::SetRules(rules.with(rule, !rules.has(rule))));
        open::close();
    });
    let lesson = rules::lesson_without(rule).map(|name| {
        let show = act(move || {
            open::close();
            send(Command::OpenNamedLesson(name.to_owned()));
        });
        view! {
            <button data-do="rule-lesson" on:click=show>
                "Open its lesson"
            </button>
        }
    });
    let cannot_switch = !rules::can_switch_off(rule);
    view! {
        <div class="rule-body">
            <p data-own-text="">{sentence}</p>
            {predict_and_find_out()}
            <div class="rule-switch" hidden=cannot_switch>
                <p id="rules-effect">
                    "The change takes effect at the shown instant, in a branch. Your live cluster is not affected."
                </p>
                <div class="rule-buttons">
                    <button data-do="switch-rule" aria-describedby="rules-effect" on:click=switch>
                        {text(label)}
                    </button>
                    {lesson}
                </div>
            </div>
        </div>
    }
    .into_any()
}
