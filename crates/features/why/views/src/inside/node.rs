//! The card of a node: its disk and its memory, what it knows as a leader, and what a person can do to it.

use leptos::prelude::*;
use model::state::inside::selection::Selection;
use model::state::questions;
use model::{Command, Model};
use node::protocol::Status;
use page_protocol::Request;
use raft_core::{LogIndex, NodeId, Progress, Role};
use shell::host::{model, send};
use shell::signals::signals;
use story::cluster::{Node, RunState};
use story::quorum::Tally;
use views::cards;
use views::common::widgets::{Item, Text, act, current, flag, item, list, text};
use views::ring::node_buttons::{self, NodeButton};
use why::state::election::{Vote, tally, votes};
use why::state::node::{Keeping, details, in_memory, on_disk, question_of_detail, recovered};

use super::{entry, parts};

/// Follows a value of a node. It is the default until the node has reported its state.
fn follow<T: Default + PartialEq + Send + Sync + 'static>(
    id: NodeId,
    look: fn(&Model, &Node, &Status) -> T,
) -> Memo<T> {
    Memo::new(move |_| {
        let model = model();
        signals().version.track();
        model.shown().node(id).and_then(|node| Some(look(&model, node, node.status.as_ref()?))).unwrap_or_default()
    })
}

pub(super) fn body(id: NodeId) -> AnyView {
    let says = move |say: fn(&Model, &Node) -> String| {
        text(move |model| model.shown().node(id).map(|node| say(model, node)).unwrap_or_default())
    };
    let failure = says(|_, node| if let RunState::Failed(why) = &node.power { why.clone() } else { String::new() });
    let kept = says(|model, node| Keeping::of(model.shown(), node).text().to_owned());
    let lost =
        says(|_, node| if node.is_up() { "a crash erases it" } else { "gone: the node does not run" }.to_owned());
    let leads = follow(id, |_, node, _| node.role() == Some(Role::Leader));
    let (details, ballots) = (
        follow(id, |_, node, status| {
            let with_question = |(name, value)| (name, value, question_of_detail(name, node.id, status));
            details(node, status).into_iter().map(with_question).collect::<Vec<_>>()
        }),
        follow(id, |model, node, _| (votes(model.shown(), node.id), tally(node))),
    );
    view! {
        <p class="bad">{failure}</p>
        <div class="durable">
            <h4>"Disk "<small>{kept}</small></h4>
            {parts::fields(follow(id, |_, node, status| on_disk(node, status)))}
        </div>
        <div class="volatile">
            <h4>"Memory "<small>{lost}</small></h4>
            {parts::fields(follow(id, |model, node, status| in_memory(node, status, model.shown_at())))}
            {move || current(leads).then(|| followers(id))}
        </div>
        {move || election(current(ballots))}
        {move || current(leads).then(|| losers(id))}
        <h4>"Details"</h4>
        <dl class="node-details">{list(Box::new(move || current(details).into_iter().map(detail).collect()))}</dl>
        <p>
            <small>{says(|_, node| node.recovery.as_ref().map(recovered).unwrap_or_default())}</small>
        </p>
        {move || current(leads).then(|| entry::commit(None))}
    }
    .into_any()
}

fn detail((name, value, question): (&'static str, String, Option<String>)) -> Item {
    item(format!("{name} {value} {question:?}"), move || {
        let value = match question {
            Some(question) => view! {
                <button class="value" title="Why?" data-why=question>
                    {value}
                </button>
            }
            .into_any(),
            None => value.into_any(),
        };
        view! {
            <dt>{name}</dt>
            <dd>{value}</dd>
        }
    })
}

/// Returns what a leader knows of each follower.
fn followers(leader: NodeId) -> AnyView {
    let all = follow(leader, |_, _, status| status.progress.clone());
    let row = move |&Progress { id, .. }: &Progress| {
        item(id.0.to_string(), move || {
            let says = move |say: fn(&Progress) -> String| -> Text {
                Box::new(move || current(all).iter().find(|progress| progress.id == id).map(say).unwrap_or_default())
            };
            let of_match = says(|progress| {
                questions::of_node(&format!("entry {}", progress.match_index.max(LogIndex(1))), Some(progress.id))
            });
            view! {
                <tr>
                    <th>{id.to_string()}</th>
                    <td>
                        {parts::value(
                            says(|progress| progress.next_index.to_string()),
                            Box::new(move || questions::of_next_index(Some(leader), id)),
                        )}
                    </td>
                    <td>{parts::value(says(|progress| progress.match_index.to_string()), of_match)}</td>
                    <td>{says(|progress| progress.inflight_bytes.to_string())}</td>
                </tr>
            }
        })
    };
    view! {
        <table class="followers">
            <tr>
                <th>"follower"</th>
                <th data-word="next">
                    <code>"nextIndex"</code>
                </th>
                <th data-word="match">
                    <code>"matchIndex"</code>
                </th>
                <th>"bytes in flight"</th>
            </tr>
            {list(Box::new(move || current(all).iter().map(row).collect()))}
        </table>
        <p>
            <small>"Here nextIndex moves on when an entry is sent. In the paper, it waits for the reply."</small>
        </p>
    }
    .into_any()
}

/// Returns a table of all votes, with reasons.
fn election((votes, tally): (Vec<Vote>, Option<Tally>)) -> Option<AnyView> {
    let result = match tally {
        _ if votes.is_empty() => return None,
        Some(Tally { count, needed, all }) => format!("{count} of {all} votes, {needed} needed (§5.2, §5.4.1)"),
        None => "by the voters and rules of that time".to_owned(),
    };
    let row = |Vote { voter, is_for, log_end, why }| {
        let sign = parts::value(
            Box::new(move || if is_for { "✓" } else { "–" }.to_owned()),
            Box::new(move || questions::of_node("vote", Some(voter))),
        );
        let log_end = match log_end {
            (Some(term), index) => format!("{index}, {term}"),
            (None, index) => index.to_string(),
        };
        view! {
            <tr>
                <th>{voter.0.to_string()}</th>
                <td>{sign}</td>
                <td>{log_end}</td>
                <td class="why-not">{why.to_string()}</td>
            </tr>
        }
    };
    Some(
        view! {
            <h4>"Election "<small>{result}</small></h4>
            <table>
                <tr>
                    <th>"node"</th>
                    <th>"vote"</th>
                    <th>"last entry now"</th>
                    <th>"why"</th>
                </tr>
                {votes.into_iter().map(row).collect_view()}
            </table>
        }
        .into_any(),
    )
}

/// Returns a paragraph for each other node of the election that this leader has won.
fn losers(winner: NodeId) -> AnyView {
    send(Request::ExplainElection(Some(winner)));
    on_cleanup(|| send(Request::ExplainElection(None)));
    let all = follow(winner, |model, node, _| {
        signals().panel.track();
        let panel = model.panel();
        let election =
            panel.election.as_ref().filter(|election| (election.winner, election.term) == (node.id, node.term()));
        election.map(|election| election.losers.clone()).unwrap_or_default()
    });
    let loser = |sentences: Vec<String>| {
        view! {
            <p>
                {sentences
                    .into_iter()
                    .map(|sentence| {
                        view! {
                            <span>{sentence}</span>
                            " "
                        }
                    })
                    .collect_view()}
            </p>
        }
    };
    view! {
        <h4 hidden=flag(move |_| current(all).is_empty())>"The others in this election"</h4>
        <div class="losers">{move || current(all).into_iter().map(loser).collect_view()}</div>
    }
    .into_any()
}

pub(super) fn actions(id: NodeId) -> AnyView {
    let button = move |kind: &'static NodeButton| {
        let press = act(move || {
            // Without a selection, the card would turn to the next leader.
            send(Command::SelectQuietly(Selection::Node(id)));
            parts::return_to_stage();
            (kind.does)(id);
        });
        view! {
            <button disabled=flag(move |model| !kind.can_be_done(model, id)) on:click=press>
                {text(move |model| (kind.label)(model, id).to_owned())}
            </button>
        }
    };
    let last = move |model: &Model| model.shown().node(id).map(Node::last_index).unwrap_or_default();
    let is_unfolded = RwSignal::new(false);
    view! {
        {node_buttons::COMMON.iter().map(button).collect_view()}
        <button
            class="more-actions"
            data-do="more-actions"
            aria-expanded=text(move |_| current(is_unfolded).to_string())
            on:click=act(move || is_unfolded.update(|is_unfolded| *is_unfolded = !*is_unfolded))
        >
            "More"
        </button>
        <div hidden=flag(move |_| {
            !current(is_unfolded)
        })>
            {node_buttons::FURTHER.iter().map(button).collect_view()}
            <button
                disabled=flag(move |model| last(model) == LogIndex::ZERO)
                on:click=act(move || cards::open_card(Selection::Entry(id, last(&model()))))
            >
                "Its last entry"
            </button>
        </div>
    }
    .into_any()
}
