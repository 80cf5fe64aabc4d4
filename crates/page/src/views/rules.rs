//! The dialog that switches rules of Raft off, and the label and the notice of a run without them.

use leptos::prelude::*;
use raft_core::{Rule, Rules};
use trace::UserAction;
use trace::protocol::{LIVE, Request};

use super::places::{self, PanelTab};
use super::widgets::{self, act, flag, panel_flag, panel_text, text};
use super::{dialog, promises};
use crate::control::app::{App, app};
use crate::control::{browser, site_files};
use crate::state::panel::Panel;
use crate::state::rules::{self, Described, FAMOUS};

const DIALOG: &str = "rules-dialog";

/// The state of the dialog.
#[derive(Clone)]
struct Form {
    /// The rules that are ticked. They take effect with *Apply*.
    ticked: ArcRwSignal<Rules>,
    /// The descriptions: `None` while they are fetched, and empty if that failed.
    described: ArcRwSignal<Option<Vec<Described>>>,
}

thread_local! {
    static FORM: Form = Form { ticked: ArcRwSignal::default(), described: ArcRwSignal::default() };
}

fn form() -> Form {
    FORM.with(Form::clone)
}

/// Returns the rules at the shown instant.
fn in_force(app: &App) -> Rules {
    if app.shows_past() {
        app.panel.borrow().ablation.rules
    } else {
        app.fleet.borrow().rules
    }
}

/// Reports whether a change would reach server processes.
fn is_locked(app: &App) -> bool {
    !app.shows_past() && browser::processes().is_some()
}

/// Opens the dialog with the rules at the shown instant.
fn open() {
    form().ticked.set(in_force(&app()));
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
    view! { <button data-do="rules" title="Switch rules of Raft off, and see what they are for" on:click=act(open)>"Rules"</button> }
}

/// The label beside the verdict. It also appears if nothing is recorded.
#[component]
pub(crate) fn AblatedPill() -> impl IntoView {
    let is_whole = flag(|app| app.panel.borrow().ablation.label.is_none() && in_force(app) == Rules::default());
    view! {
        <span class="ablated" hidden=is_whole title=panel_text(|panel| panel.ablation.label.clone().unwrap_or_default())>"ablated"</span>
    }
}

/// Reports whether the shown run is compared with its twin. The only other comparison is with the run that it branched from.
fn shows_twin(panel: &Panel) -> bool {
    let parent = panel
        .shown()
        .and_then(|run| run.branched_from)
        .map_or(LIVE, |(parent, _)| parent);
    panel
        .comparison
        .as_ref()
        .is_some_and(|comparison| comparison.run != parent)
}

/// The button that repeats an ablated run with all rules. A second click closes the comparison.
#[component]
pub(crate) fn WithAndWithout() -> impl IntoView {
    let compare = act(|| {
        dialog::close(DIALOG);
        places::show(PanelTab::Time);
        let closes = shows_twin(&app().panel.borrow());
        app().request(if closes {
            Request::Compare(None)
        } else {
            Request::WithAndWithout
        });
    });
    view! {
        <button data-do="with-and-without" hidden=panel_flag(|panel| panel.ablation.label.is_none())
            aria-pressed=panel_text(|panel| widgets::pressed(shows_twin(panel)))
            title="Run the same schedule with all rules, and show both runs on the timeline" on:click=compare>"With and without"</button>
    }
}

/// The notice that names the rule that would have prevented a violation.
#[component]
pub(crate) fn MissingRule() -> impl IntoView {
    widgets::panel_list(|panel| {
        let notice = |finding: String| {
            widgets::item(finding.clone(), || {
                view! {
                    <div class="notice missing-rule">
                        <span><span>{panel_text(promises::what_happened)}</span>" "<span>{finding}</span></span><WithAndWithout />
                    </div>
                }
            })
        };
        panel.ablation.finding.clone().map(notice).into_iter().collect()
    })
}

/// The dialog, closed.
#[component]
pub(crate) fn RulesDialog() -> impl IntoView {
    let effect = |app: &App| {
        if is_locked(app) {
            "Server processes keep real data, so they always follow all rules. Rewind first: in a branch, you can switch rules off."
        } else if app.shows_past() {
            "The change takes effect at the shown instant, in a branch. Your live cluster is not affected."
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
            view! { <h3>"The best-known rules"</h3>{famous}<h3>"The finer points"</h3>{rows.collect_view()} }.into_any()
        }
    }
    };
    let apply = act(|| {
        dialog::close(DIALOG);
        app().act(UserAction::SetRules(form().ticked.get_untracked()));
        app().touch();
    });
    view! {
        <dialog id=DIALOG class="rules" aria-labelledby="rules-title">
            <h2 id="rules-title" tabindex="-1" autofocus>"Rules of Raft"</h2>
            <p>"Untick a rule, cause some faults, and see what breaks. A run in which a rule was ever off is labelled “ablated”."</p>
            <p class="rules-label" hidden=panel_flag(|panel| panel.ablation.label.is_none())>
                <span>{panel_text(|panel| panel.ablation.label.clone().unwrap_or_default())}</span><WithAndWithout />
            </p>
            <div class="rules-list" role="group" aria-labelledby="rules-title" tabindex="0">{list}</div>
            <p id="rules-effect" class=text(|app| if app.shows_past() { "" } else { "caution" }.to_owned())>{text(effect)}</p>
            <div class="dialog-buttons">
                <button data-do="all-rules" on:click=act(|| form().ticked.set(Rules::default()))>"Tick all"</button>
                <button on:click=act(|| dialog::close(DIALOG))>"Cancel"</button>
                <button data-do="apply-rules" aria-describedby="rules-effect"
                    disabled=flag(|app| form().ticked.get() == in_force(app) || is_locked(app)) on:click=apply>"Apply"</button>
            </div>
        </dialog>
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
    view! {
        <div class="rule-row">
            <label>
                <input type="checkbox" name=rule.name() prop:checked=is_on on:change=switch
                    disabled=flag(move |app| is_locked(app) || !rules::can_switch_off(rule)) />
                <b id=id.clone() data-own-text="">{title}</b><small>{rule.paper()}</small><span data-own-text="">{sentence}</span>
            </label>
            {show_me(rule, DIALOG, id.clone())}
        </div>
    }
}

/// The button that leaves a dialog for the lesson without this rule, if there is one. `about` is the id of its description.
pub(super) fn show_me(rule: Rule, from: &'static str, about: String) -> Option<AnyView> {
    let name = rules::lesson_without(rule)?;
    let show = act(move || {
        dialog::close(from);
        app().open_named_lesson(name.to_owned());
    });
    Some(view! { <button aria-describedby=about on:click=show>"Show me"</button> }.into_any())
}
