//! The card of an entry: the nodes that have stored it, what the leader knows of that, and the state of its commit.

use leptos::prelude::*;
use model::state::glossary::words;
use model::state::inside::selection::Selection;
use model::state::logs::commit::{self, CommitClaim, Copy};
use model::state::logs::entry;
use model::state::questions;
use model::{Command, Model};
use raft_core::{LogIndex, NodeId};
use shell::host::{model, send};
use shell::signals::signals;
use story::cards::LogCell;
use views::common::canvas;
use views::common::widgets::{act, current, text};

use super::parts;

pub(super) fn body(id: NodeId, index: LogIndex) -> AnyView {
    let lines = Memo::new(move |_| {
        let model = model();
        signals().changes.track();
        let cluster = model.shown();
        let node = cluster.node(id)?;
        let claims = node.entry(index).map(|_| entry::claims(cluster, node, index)).unwrap_or_default();
        Some((
            entry::about(node, index),
            claims.iter().map(ToString::to_string).collect::<Vec<_>>(),
            entry::in_general(cluster, node, index),
        ))
    });
    view! {
        {move || current(lines).map(|(about, ..)| parts::paragraphs(about))}
        {commit(Some((id, index)))}
        <div class="entry-facts">{move || current(lines).map(|(_, claims, _)| parts::paragraphs(claims))}</div>
        {move || {
            current(lines)
                .and_then(|(.., general)| general)
                .map(|statement| parts::in_general(&statement, String::new()))
        }}
    }
    .into_any()
}

/// Explains the commit of an entry; without one, that of the oldest entry that is not committed.
pub(super) fn commit(selected: Option<LogCell>) -> AnyView {
    let shown = Memo::new(move |_| {
        let model = model();
        signals().version.track();
        let now = model.shown_at();
        let is_violated = model.panel().verdict.violation.as_ref().is_some_and(|first| first.at <= now);
        commit::why(model.shown(), now, selected).map(|why| if is_violated { why.after_violation() } else { why })
    });
    (move || current(shown).map(|mut why| {
        // The list of the copies says this.
        why.reasons.retain(|reason| !matches!(reason, CommitClaim::KnownUpTo(..)));
        let reasons = why.text();
        view! {
            <div class="commit" style:--c=canvas::term_variable(why.term)>
                <h4>{why.title.to_string()}" "<small>{why.paper}</small></h4>
                <dl>{[Copy::Counted, Copy::CountedEarly, Copy::There, Copy::Missing, Copy::Down].map(|kind| copies(&why.copies, kind, selected)).collect_view()}</dl>
                <p>{reasons}</p>
            </div>
        }
    }))
    .into_any()
}

/// Lists the nodes whose copies are of one kind.
fn copies(all: &[(NodeId, Copy)], kind: Copy, selected: Option<LogCell>) -> Option<AnyView> {
    let (class, name) = match kind {
        Copy::Counted => ("counted", "stored, known to the leader"),
        Copy::CountedEarly => ("counted", "counted, but not on the disk"),
        Copy::There => ("there", "stored, not known to the leader"),
        Copy::Missing => ("missing", "not stored"),
        Copy::Down => ("down", "crashed"),
    };
    let node = |&(id, _): &(NodeId, Copy)| {
        let question = selected
            .map_or(questions::of_state(id), |(_, index)| questions::of_node(&format!("entry {index}"), Some(id)));
        view! {
            <button class=class aria-label=id.to_string() title="Why?" data-why=question>
                {id.0.to_string()}
            </button>
        }
    };
    let nodes: Vec<_> = all.iter().filter(|(_, copy)| *copy == kind).map(node).collect();
    (!nodes.is_empty()).then(|| {
        view! {
            <dt data-word=words::copy(kind)>{name}</dt>
            <dd>{nodes}</dd>
        }
        .into_any()
    })
}

/// Returns the buttons that lead to the neighbours of the selected entry, and the one that asks about it.
pub(super) fn actions() -> AnyView {
    let step = |by: i64, name: &'static str, sign: &'static str| {
        let go = act(move || {
            let model = model();
            if let Some((id, index)) = untrack(|| neighbour(&model, by)) {
                send(Command::Select(Selection::Entry(id, index)));
            }
        });
        view! {
            <button
                aria-label=name
                title=name
                aria-disabled=text(move |model| neighbour(model, by).is_none().to_string())
                on:click=go
            >
                {sign}
            </button>
        }
    };
    let question = text(|model| match signals().selected.get() {
        Selection::Entry(id, index) => {
            model.shown().node(id).map(|node| questions::of_entry(node, index)).unwrap_or_default()
        }
        _ => String::new(),
    });
    view! {
        {step(-1, "Previous entry", "‹")}
        {step(1, "Next entry", "›")}
        <button data-do="why-entry" data-why=question>
            "Why?"
        </button>
    }
    .into_any()
}

/// Returns the entry so far after the selected one. A snapshot counts as one entry.
fn neighbour(model: &Model, by: i64) -> Option<LogCell> {
    let Selection::Entry(id, index) = signals().selected.get() else {
        return None;
    };
    let cluster = model.shown();
    let index = LogIndex(index.0.checked_add_signed(by)?);
    let node = cluster.node(id)?;
    (node.snapshot_index.max(LogIndex(1))..=node.last_index()).contains(&index).then_some((id, index))
}
