//! The verdict on a change of Raft: in the sheet *Rules*, and around the story of its run.

use leptos::prelude::*;
use model::state::inside::selection::SideTab;
use model::state::numbers::grouped;
use model::state::rules::Row;
use model::{Command, Model};
use page_protocol::{ChangeOfRaft, LIVE};
use rules::messages::{ChangeCost, SearchedRuns, SearchedStates, VerdictKind};
use rules::state::RulesCommand;
use rules::state::trial::{Search, Trial, coverage};
use shell::browser;
use shell::host::{model, send};
use shell::signals::signals;
use trace::Guarantee;
use views::common::widgets::{self, Flag, Text, act, flag};
use views::later::{self, Task};
use views::rules::open;

use crate::typed_lines::with_sheet;

fn with_trial<T: Default>(look: impl FnOnce(&Trial) -> T) -> T {
    with_sheet(|sheet| sheet.trial.as_ref().map(look).unwrap_or_default())
}

/// Returns a text about the latest search.
pub(super) fn trial_text(say: fn(&Trial) -> String) -> Text {
    Box::new(move || with_trial(say))
}

fn trial_flag(test: fn(&Trial) -> bool) -> Flag {
    Box::new(move || with_trial(test))
}

/// Returns the ending of an address that leads back to the search in the sheet, and a sentence about what it opens.
pub(crate) fn address_of_shown_trial() -> Option<(String, &'static str)> {
    browser::find("#rules:not([hidden]) .change-verdict")?;
    with_trial(|trial| {
        let (start, content) = match (&trial.verdict, &trial.change) {
            (Some(_), _) => ("?verdict=", "It opens Rules, and finds this verdict again."),
            (None, ChangeOfRaft::Edits(_)) => ("?edit=", "It opens Rules with this edit, ready to be tried."),
            (None, ChangeOfRaft::Without(_)) => return None,
        };
        let change = String::from(js_sys::encode_uri_component(&trial.change_text()));
        Some(([start, &change].concat(), content))
    })
}

/// Returns the change of the shown run, and whether the latest search has found this run. A lesson has its own words.
fn shown_change(model: &Model) -> Option<(ChangeOfRaft, bool)> {
    signals().panel.track();
    signals().changes.track();
    let panel = model.panel();
    let edits = &model.panel().ablation.edits;
    let found = with_trial(|trial| trial.is_shown(panel).then(|| (trial.change.clone(), true)));
    let edited = || (!edits.is_empty()).then(|| (ChangeOfRaft::Edits(edits.clone()), false));
    let is_linked = model.shared_run().is_some() && model.shown_run() != LIVE;
    let switched = || match panel.ablation.rules.ablated()[..] {
        [rule] if is_linked => Some((ChangeOfRaft::Without(rule), false)),
        _ => None,
    };
    if model.shows_lesson() { None } else { found.or_else(edited).or_else(switched) }
}

/// Returns the search and its answer, in place of the sheet's rows.
pub(super) fn in_sheet() -> AnyView {
    let change = Memo::new(|_| with_trial(|trial| Some(trial.change.clone())));
    let searched = Memo::new(|_| with_trial(|trial| trial.verdict.as_ref()?.searched.clone()));
    let is_about_cost = move || {
        with_trial(|trial| trial.verdict.as_ref().is_some_and(|verdict| verdict.kind == VerdictKind::NothingFound))
    };
    let refusal: Text = Box::new(|| with_sheet(|sheet| sheet.refusal.clone()));
    let again = act(|| open::rows(None));
    view! {
        <div class="change-verdict" tabindex="0" role="group" aria-label="Verdict">
            {headline()}
            {move || widgets::current(change).map(code)}
            {meaning()}
            {progress()}
            <p class="warn" role="alert">
                {refusal}
            </p>
            {move || {
                widgets::current(searched)
                    .map(|searched| (untrack(is_about_cost).then(|| costs(&searched.costs)), bounds(&searched)))
            }}
        </div>
        <div class="card-actions">
            <button
                class="next"
                data-do="play-found"
                hidden=trial_flag(|trial| trial.name_of_run().is_none())
                on:click=act(play)
            >
                "Play the run"
            </button>
            <button data-do="change-again" on:click=again>
                "Change it again"
            </button>
            <button
                data-do="try-change"
                hidden=trial_flag(|trial| trial.verdict.is_none() || trial.change.dare_means().is_none())
                on:click=act(move || change.get_untracked().into_iter().for_each(|change| try_it(change, true)))
            >
                "Try it yourself"
            </button>
        </div>
    }
    .into_any()
}

fn play() {
    send(RulesCommand::PlayRun);
}

/// What stands above the story of a changed run: the verdict if it is known, and the change.
#[component]
pub(crate) fn RunVerdict() -> impl IntoView {
    let shown = Memo::new(|_| shown_change(&model()));
    let is_watched = Memo::new(move |_| {
        signals().side_tab.get() == SideTab::Story
            && shown.with(|shown| shown.as_ref().is_some_and(|(_, is_found)| *is_found))
    });
    Effect::new(move || {
        // The sheet has closed, and had the focus.
        if is_watched.get() && browser::find(":focus:not(#rules, #rules *)").is_none() {
            browser::window().scroll_to_with_x_and_y(0.0, 0.0);
            browser::focus(".cluster");
        }
    });
    let is_other_run = || {
        flag(|model| {
            signals().panel.track();
            with_trial(|trial| trial.run(model.panel()) != Some(model.shown_run()))
        })
    };
    move || {
        shown.get().map(|(change, is_found)| {
            let mut is_other_run = is_other_run();
            let is_this_run: Flag = Box::new(move || !is_other_run());
            let details = act(|| {
                send(RulesCommand::ShowTrial);
                browser::focus("#rules");
            });
            let found = is_found.then(|| {
                view! {
                    {meaning()}
                    <div hidden=trial_flag(|trial| trial.search == Search::Ended)>{progress()}</div>
                    <button data-do="play-found" hidden=is_this_run on:click=act(play)>
                        "Play the run with the harm"
                    </button>
                    <button
                        class="bounds-link"
                        hidden=trial_flag(|trial| {
                            trial.verdict.as_ref().is_none_or(|verdict| verdict.searched.is_none())
                        })
                        on:click=details
                    >
                        "What was tried"
                    </button>
                }
            });
            let name = if matches!(change, ChangeOfRaft::Edits(_)) { "An edited run" } else { "A run with a rule off" };
            let head = if is_found {
                headline()
            } else {
                view! { <h3>{widgets::text(move |model| verdict_of_link(model).unwrap_or(name).to_owned())}</h3> }
                    .into_any()
            };
            view! {
                <div class="change-verdict" role="group" aria-label="Verdict">
                    {head}
                    {code(change)}
                    {found}
                </div>
            }
            .into_any()
        })
    }
}

/// Returns the verdict that the run of a link or a saved page proves by itself.
fn verdict_of_link(model: &Model) -> Option<&'static str> {
    signals().panel.track();
    let (run, _) = model.shared_run()?.start?;
    let violation = model.panel().verdict.violation.as_ref().filter(|_| run == model.shown_run())?;
    match violation.guarantee {
        Guarantee::ElectionSafety | Guarantee::StateMachineSafety | Guarantee::Linearizable => Some("Unsafe."),
        Guarantee::CommitsInTime | Guarantee::ElectsInTime => Some("Stuck."),
        _ => None,
    }
}

/// What the guide at the player offers when a changed run has been played.
#[component]
pub(crate) fn RunGuide() -> impl IntoView {
    let is_changed = Memo::new(|_| shown_change(&model()).is_some());
    view! {
        <div class="next-step" hidden=flag(move |model| !is_changed.get() || model.plays_past())>
            <p>"And real Raft?"</p>
            <button
                class="next"
                data-do="same-moves"
                aria-haspopup="dialog"
                on:click=act(|| later::start(Task::CompareWithRule))
            >
                "The same moves with the rule"
            </button>
        </div>
    }
}

/// What else a person can do with a changed run.
#[component]
pub(crate) fn RunActions() -> impl IntoView {
    let shown = Memo::new(|_| shown_change(&model()));
    let with_change = move |then: fn(ChangeOfRaft, bool)| {
        act(move || shown.get_untracked().into_iter().for_each(|(change, is_found)| then(change, is_found)))
    };
    let is_hidden: Flag = Box::new(move || shown.read().is_none());
    let lacks_dare: Flag =
        Box::new(move || shown.read().as_ref().is_some_and(|(change, _)| change.dare_means().is_none()));
    view! {
        <div class="card-actions change-actions" hidden=is_hidden>
            <button data-do="try-change" hidden=lacks_dare on:click=with_change(try_it)>
                "Try it yourself"
            </button>
            <button data-do="change-again" on:click=with_change(change_again)>
                "Change it again"
            </button>
            <button data-do="share-change" aria-haspopup="dialog" on:click=act(|| later::start(Task::CopyLink))>
                "Copy link"
            </button>
        </div>
    }
}

fn change_again(change: ChangeOfRaft, _: bool) {
    match change {
        ChangeOfRaft::Edits(edits) => {
            let texts: Vec<_> = edits.all().iter().map(trace::edits::text).collect();
            open::rows(Some(texts.join("; ")));
        }
        ChangeOfRaft::Without(rule) => open::row(Row::Switch(rule)),
    }
}

/// Opens the dare for a change, with as many nodes as its run has.
fn try_it(change: ChangeOfRaft, is_found: bool) {
    const USUAL_NODES: u8 = 5;
    let verdict = untrack(|| with_trial(|trial| trial.verdict.clone())).filter(|_| is_found);
    let (nodes, is_stuck) = match verdict {
        Some(verdict) => (verdict.run.map_or(USUAL_NODES, |run| run.nodes), verdict.kind == VerdictKind::Stuck),
        None => {
            let violation = model().panel().verdict.violation.clone();
            let is_stuck = violation.is_some_and(|violation| violation.guarantee == Guarantee::CommitsInTime);
            (model().shown().nodes().count() as u8, is_stuck)
        }
    };
    send(Command::ShowTab(SideTab::Story));
    send(Command::TryChange { change, nodes, is_stuck });
}

fn headline() -> AnyView {
    let class = trial_text(|trial| {
        match trial.verdict.as_ref().map(|verdict| verdict.kind) {
            Some(VerdictKind::Unsafe) => "bad",
            Some(VerdictKind::Stuck) => "warn",
            Some(VerdictKind::NothingFound) | None => "",
        }
        .to_owned()
    });
    let answer = trial_text(|trial| trial.headline().to_owned());
    let comparison = trial_text(|trial| trial.comparison().to_owned());
    view! {
        <h3 class="change-answer">
            <span class=class>{answer}</span>
            " "
            <span>{comparison}</span>
        </h3>
    }
    .into_any()
}

fn code(change: ChangeOfRaft) -> AnyView {
    match change {
        ChangeOfRaft::Edits(edits) => {
            let lines = edits.all().iter().map(trace::edits::text).collect::<Vec<_>>().join("\n");
            view! {
                <code class="change-code" lang="en">
                    {lines}
                </code>
            }
            .into_any()
        }
        ChangeOfRaft::Without(rule) => {
            view! { <p class="change-code">{trace::rules::heading_without(rule)}</p> }.into_any()
        }
    }
}

fn meaning() -> AnyView {
    let condition = trial_text(|trial| {
        let condition = trial.verdict.as_ref().and_then(|verdict| verdict.condition.clone());
        condition.unwrap_or_default()
    });
    let meaning = trial_text(|trial| trial.meaning().to_owned());
    view! {
        <p hidden=trial_flag(|trial| trial.meaning().is_empty())>
            <span>{meaning}</span>
            " "
            <b>{condition}</b>
        </p>
    }
    .into_any()
}

fn progress() -> AnyView {
    let percent = trial_text(|trial| match &trial.search {
        Search::Runs(progress) => progress.percent.to_string(),
        _ => String::new(),
    });
    let has_ended = || trial_flag(|trial| !matches!(trial.search, Search::Runs(_)));
    let stop = act(|| {
        send(Command::CancelSearch);
        browser::focus("#rules:not([hidden]) [data-do=change-again], .change-actions [data-do=change-again]");
    });
    view! {
        <div class="change-progress">
            <p>{trial_text(Trial::status)}</p>
            <progress aria-label="Searching…" max="100" value=percent hidden=has_ended()></progress>
            <button data-do="stop-verdict" hidden=has_ended() on:click=stop>
                "Stop"
            </button>
        </div>
    }
    .into_any()
}

/// Lists the kinds of trouble in which the change takes another time or other messages than Raft.
fn costs(all: &[ChangeCost]) -> AnyView {
    let differs = |cost: &&ChangeCost| [cost.wait_ms, cost.messages].iter().any(|[own, raft]| own != raft);
    let cell = |[own, raft]: [u32; 2]| {
        view! {
            <td>
                <b>{grouped(own)}</b>
                " "
                <small>{["(", &grouped(raft), ")"].concat()}</small>
            </td>
        }
    };
    let row = |cost: &ChangeCost| {
        view! {
            <tr>
                <th scope="row">{cost.condition.clone()}</th>
                {cell(cost.wait_ms)}
                {cell(cost.messages)}
            </tr>
        }
    };
    let rows: Vec<_> = all.iter().filter(differs).map(row).collect();
    if all.is_empty() {
        return ().into_any();
    }
    if rows.is_empty() {
        return view! {
            <h4>"What it costs"</h4>
            <p>"In ordinary trouble, it takes the same time and messages as Raft."</p>
        }
        .into_any();
    }
    view! {
        <h4>"What it costs"</h4>
        <table>
            <thead>
                <tr>
                    <td>"Raft's numbers are in brackets."</td>
                    <th scope="col">"ms a call"</th>
                    <th scope="col">"messages a run"</th>
                </tr>
            </thead>
            <tbody>{rows}</tbody>
        </table>
    }
    .into_any()
}

fn bounds(searched: &SearchedRuns) -> AnyView {
    let states = |search: &SearchedStates| {
        let [from, reach, bounds] = coverage(search);
        view! {
            <li>
                <span>{from}</span>
                ": "
                <span>{reach}</span>
                <small>{bounds}</small>
            </li>
        }
    };
    let plays = grouped(searched.plays);
    let seeds = grouped(searched.seeds);
    view! {
        <h4>"What was tried"</h4>
        <ul>
            <li hidden=searched.plays
                == 0>{format!("{plays} runs in which an opponent chooses leaders and messages")}</li>
            <li hidden=searched.seeds == 0>{format!("{seeds} runs with random faults")}</li>
            {searched.states.iter().map(states).collect_view()}
        </ul>
    }
    .into_any()
}
