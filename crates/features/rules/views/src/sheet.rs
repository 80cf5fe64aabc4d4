//! The sheet *Rules*: the lines of Raft, its switches, and the search for a verdict.

use leptos::prelude::*;
use model::state::inside::selection::SideTab;
use raft_core::{Line, Rules};
use rules::state::RulesCommand;
use rules::state::lines::GROUPS;
use shell::browser;
use shell::host::send;
use shell::signals::signals;
use trace::UserAction;
use views::common::widgets::{act, flag, panel_flag, panel_text};
use views::later::{self, Task};
use views::rules::open;
use web_sys::KeyboardEvent;

use super::change_verdict::{self, trial_text};
use super::line_row::line_row;
use super::switch_row::{Switches, are_described};
use crate::typed_lines::with_sheet;

/// The whole sheet. Its rows exist only while it is open.
#[component]
pub(crate) fn RulesSheet() -> impl IntoView {
    if let Some(sheet) = browser::find("#rules") {
        browser::on_before(&sheet, "keydown", |event: KeyboardEvent| {
            if event.key() == "Escape" {
                event.stop_immediate_propagation();
                open::close();
            }
        });
    }
    let shows_trial =
        Memo::new(|_| (signals().side_tab.get() == SideTab::Rules).then(|| with_sheet(|sheet| sheet.shows_trial)));
    follow_row(shows_trial);
    let face = move || match shows_trial.get() {
        Some(true) => change_verdict::in_sheet(),
        Some(false) => rows(),
        None => ().into_any(),
    };
    view! {
        <div class="card-head">
            <h3>"The rules of Raft"</h3>
            <button data-do="close-rules" aria-label="Close" title="Close" on:click=act(open::close)>
                "×"
            </button>
        </div>
        {face}
    }
}

/// Brings the unfolded row into view, whatever has unfolded it.
fn follow_row(shows_trial: Memo<Option<bool>>) {
    let row = Memo::new(move |_| with_sheet(|sheet| sheet.row).filter(|_| shows_trial.get() == Some(false)));
    Effect::new(move || {
        // The switches arrive later than the lines.
        are_described();
        if row.get().is_some() {
            browser::next_frame(reveal_row);
        }
    });
}

/// Scrolls as little as possible. If the row is higher than the list, its beginning counts. Only the list moves.
fn reveal_row() {
    const MARGIN_PX: f64 = 12.0;
    if let Some((list, row)) = browser::find(".rule-rows").zip(browser::find(".rule-row:has([aria-expanded=true])")) {
        let frame = list.get_bounding_client_rect();
        let own = row.get_bounding_client_rect();
        let below = (own.bottom() + MARGIN_PX - frame.bottom()).max(0.0);
        list.scroll_by_with_x_and_y(0.0, below.min(own.top() - frame.top()));
    }
}

fn rows() -> AnyView {
    let with_heading = |line: &Line| {
        let heading = GROUPS.iter().find(|(_, first)| first == line);
        (heading.map(|(title, _)| view! { <h4>{*title}</h4> }), line_row(*line))
    };
    let show_trial = act(|| {
        send(RulesCommand::ShowTrial);
        browser::focus("#rules");
    });
    let restore_typed = act(|| {
        send(RulesCommand::RestoreTyped);
        browser::focus("#rules");
    });
    let compare = act(|| later::start(Task::CompareWithRule));
    view! {
        <div class="rule-rows">
            <p class="rules-lead">"This is the code that the nodes run. Change a line, and find out what happens."</p>
            <p class="rules-note" hidden=flag(|_| with_sheet(|sheet| sheet.trial.is_none()))>
                <span>
                    <span>"Your last change:"</span>
                    " "
                    <b>{trial_text(|trial| trial.headline().to_owned())}</b>
                </span>
                <button data-do="show-trial" on:click=show_trial>
                    "Show"
                </button>
            </p>
            <p class="rules-note" hidden=flag(|_| !with_sheet(|sheet| sheet.has_other_typed()))>
                <span>"You have typed another edit, which is still here."</span>
                <button data-do="restore-typed" on:click=restore_typed>
                    "Bring it back"
                </button>
            </p>
            <p class="rules-note" hidden=panel_flag(|panel| !panel.shown().is_some_and(|run| run.is_ablated))>
                <span class="warn">{panel_text(|panel| panel.ablation.label.clone().unwrap_or_default())}</span>
                <button data-do="same-moves" aria-haspopup="dialog" on:click=compare>
                    "The same moves with the rule"
                </button>
                <button
                    data-do="all-rules"
                    hidden=flag(|model| model.shown_rules() == Rules::default())
                    on:click=act(|| send(UserAction::SetRules(Rules::default())))
                >
                    "Switch all on"
                </button>
            </p>
            {Line::ALL.iter().map(with_heading).collect_view()}
            <Switches />
        </div>
    }
    .into_any()
}
