//! The dialog *Alter*, which changes a node as Raft never would, and the notice of the altered branch.

use leptos::html::Input;
use leptos::prelude::*;
use page_protocol::{LIVE, Request};
use raft_core::{LogIndex, NodeId, Standing};
use trace::{Alteration, SimulatedFault, UserAction};
use web_sys::Event;

use crate::model::Command;
use crate::model::player::PlayerCommand;
use crate::shell::browser;
use crate::shell::host::{model, send};
use crate::shell::signals::signals;
use crate::state::what_if::alterations::{Choice, Offer, consequence};
use crate::views::common::dialog;
use crate::views::common::widgets::{self, act, item, text};
use crate::views::learn::gallery;

const DIALOG: &str = "alter-dialog";

#[derive(Clone, Copy, Default)]
struct Opening {
    /// The node for which the dialog was opened, while it is open.
    node: RwSignal<Option<NodeId>>,
    /// Whether the page returns to the present when the dialog closes.
    returns: RwSignal<bool>,
}

thread_local! {
    static OPENING: Opening = Opening::default();
}

fn opening() -> Opening {
    OPENING.with(|opening| *opening)
}

/// Opens the dialog. The shown instant stays meanwhile, so that the branch starts from the values in the dialog.
pub(crate) fn open(node: NodeId) {
    let model = model();
    opening().returns.set(!model.shows_past());
    if model.shown_run() == LIVE || model.slowed().is_some() || model.is_gliding() {
        send(PlayerCommand::LookAt(model.shown_run(), model.shown_at()));
    }
    opening().node.set(Some(node));
    dialog::open(DIALOG);
}

fn alter(alteration: Alteration) {
    opening().returns.set(false);
    dialog::close(DIALOG);
    gallery::close();
    send(UserAction::Simulate(SimulatedFault::Alter(alteration)));
}

/// The dialog. Mount it before any other use of this module, because its owner keeps the state.
#[component]
pub(crate) fn AlterDialog() -> impl IntoView {
    let Opening { node, returns } = opening();
    let offer = Memo::new(move |_| {
        let (model, node) = (model(), node.get()?);
        signals().version.track();
        model.shows_past().then(|| Offer::at(model.shown(), node))
    });
    let closed = widgets::on(move |_: Event| {
        node.set(None);
        if returns.get_untracked() {
            send(PlayerCommand::ShowPresent);
        }
    });
    view! {
        <dialog id=DIALOG aria-labelledby="alter-title" on:close=closed>
            <h2 id="alter-title" tabindex="-1" autofocus>
                "Alter the run"
            </h2>
            <p>
                "Change what Raft relies on, and see what follows. This starts a branch, so your cluster stays as it is."
            </p>
            {move || offer.get().map(sections)}
            <div class="dialog-buttons">
                <button on:click=act(|| dialog::close(DIALOG))>"Cancel"</button>
            </div>
        </dialog>
    }
}

fn sections(offer: Offer) -> AnyView {
    let leader = offer.leader;
    let next_index = move |follower, index| {
        if let Some(leader) = leader {
            alter(Alteration::NextIndex { leader, follower, index });
        }
    };
    let remove = act(move || {
        alter(Alteration::EarlyStepDown);
        if let Some(leader) = leader.filter(|id| model().shown().configuration().goal(*id) == Standing::Voter) {
            send(Command::SetStanding(leader, Standing::Outside));
        }
    });
    let for_followers = Words {
        name: "next-index",
        node: "Follower",
        number: "nextIndex",
        button: "Set nextIndex",
        without_choice: "No node leads a follower at this instant.",
    };
    let for_logs = Words {
        name: "cut-log",
        node: "Log of",
        number: "Last entry to keep",
        button: "Cut the log",
        without_choice: "No log has an entry to cut at this instant.",
    };
    let removal = match (leader, offer.refusal) {
        (None, _) => "No node leads at this instant.".to_owned(),
        (_, Some(why)) => why.to_owned(),
        (Some(id), None) => format!("{id} leads at this instant."),
    };
    let cannot_remove = leader.is_none() || offer.refusal.is_some();
    view! {
        <section>
            <h3>"Change the leader’s nextIndex"</h3>
            <p>"The leader sends to this follower from another entry on."</p>
            {form(for_followers, offer.followers, Box::new(next_index))}
        </section>
        <section>
            <h3>"Cut the tail of a log"</h3>
            <p>
                "The disk loses the later entries, but keeps its term and its vote. A running node crashes and starts again."
            </p>
            {form(for_logs, offer.logs, Box::new(|id, last| alter(Alteration::CutLog(id, last))))}
        </section>
        <section>
            <h3>"Let a removed leader step down early"</h3>
            <p>
                "From now on, a leader steps down as soon as it has stored its own removal. Raft lets it wait for the commit."
            </p>
            <div class="alter-row">
                <span class="hint">{removal}</span>
                <button data-do="step-down-early" disabled=cannot_remove on:click=remove>
                    "Remove it in this way"
                </button>
            </div>
        </section>
    }
    .into_any()
}

/// The texts of a form. Tests find it by `name`.
struct Words {
    name: &'static str,
    node: &'static str,
    number: &'static str,
    button: &'static str,
    without_choice: &'static str,
}

/// A form for a node and an index. The browser refuses an index outside the node's range, and says why.
fn form(words: Words, choices: Vec<Choice>, then: Box<dyn Fn(NodeId, LogIndex)>) -> AnyView {
    let Some(first) = choices.iter().find(|it| it.is_preferred).or(choices.first()).copied() else {
        return view! { <p class="hint">{words.without_choice}</p> }.into_any();
    };
    let (chosen, field) = (RwSignal::new(first), NodeRef::<Input>::new());
    let options = choices.iter().map(|choice| {
        view! {
            <option value=choice.node.0.to_string() selected=choice.node == first.node>
                {choice.node.to_string()}
            </option>
        }
    });
    let options = options.collect_view();
    let choose = widgets::on(move |event: Event| {
        let number = event_target_value(&event);
        if let Some(choice) = choices.iter().find(|choice| choice.node.0.to_string() == number) {
            chosen.set(*choice);
        }
    });
    let submit = widgets::on(move |event: web_sys::SubmitEvent| {
        event.prevent_default();
        if let Some(field) = field.get_untracked() {
            then(chosen.get_untracked().node, LogIndex(field.value_as_number() as u64));
        }
    });
    let of_chosen = move |say: fn(Choice) -> String| -> widgets::Text { Box::new(move || say(chosen.get())) };
    view! {
        <form class="alter-row" data-alter=words.name on:submit=submit>
            <label>
                <span>{words.node}</span>
                <select on:change=choose>{options}</select>
            </label>
            <label>
                <span>{words.number}</span>
                <input
                    node_ref=field
                    type="number"
                    required
                    min=of_chosen(|it| it.least.to_string())
                    max=of_chosen(|it| it.most.to_string())
                    prop:value=of_chosen(|it| it.suggested.to_string())
                />
            </label>
            <span class="hint">{of_chosen(|it| format!("now {}", it.now))}</span>
            <button type="submit">{words.button}</button>
        </form>
    }
    .into_any()
}

/// The notice that says what was altered last in the shown branch, and what that can and cannot break.
#[component]
pub(crate) fn AlteredNotice() -> impl IntoView {
    widgets::panel_list(|panel| {
        let is_branch = panel.shown().is_some_and(|run| run.id != LIVE);
        let last = panel.ablation.alterations.last().copied().filter(|_| is_branch);
        Vec::from_iter(last.map(|alteration| item(alteration.to_string(), move || notice(alteration))))
    })
}

fn notice(alteration: Alteration) -> AnyView {
    let holds = text(|model| {
        signals().panel.track();
        let verdict = &model.panel().verdict;
        let holds = verdict.violation.is_none() && verdict.unjudged.is_none();
        if holds { "No guarantee is violated in this branch." } else { "" }.to_owned()
    });
    view! {
        <div class="notice altered">
            <details open=!browser::is_narrow()>
                <summary>{format!("altered: {alteration}")}</summary>
                <button
                    data-do="play-altered"
                    hidden=browser::prefers_reduced_motion()
                    on:click=widgets::request(|| Request::PlayChanges)
                >
                    "Show what follows"
                </button>
                <p>
                    <span>{consequence(alteration)}</span>
                    " "
                    <b>{holds}</b>
                </p>
            </details>
        </div>
    }
    .into_any()
}
