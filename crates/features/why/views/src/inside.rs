//! The cards: the inside of a node, an entry, a link or a message, and the answer to *Why?*. All have the [`parts`] in
//! common.

pub(crate) mod answer;
mod entry;
mod instant;
mod link;
mod message;
mod node;
mod parts;
mod rule;
mod source;

use leptos::prelude::*;
use model::Model;
use model::state::folds::Part;
use model::state::inside::selection::{Selection, SideTab};
use page_protocol::EventCard;
use raft_core::{LogIndex, NodeId};
use shell::host::model;
use shell::signals::signals;
use story::cards::SentMessage;
use story::flights::Flight;
use views::cards;
use views::common::widgets::{flag, text};

use instant::InstantPanel;

/// What the card is about.
#[derive(Clone, PartialEq)]
enum Subject {
    Nothing,
    /// A cluster without a leader.
    Cluster,
    Node(NodeId),
    Entry(NodeId, LogIndex),
    Link(NodeId, NodeId),
    /// The lines that the timeline has for an event, and the message if it is one.
    Event(EventCard, Option<SentMessage>),
}

/// The card of the selection; without one, that of the leader.
#[component]
pub(crate) fn Inside() -> impl IntoView {
    let subject = Memo::new(|_| subject(&model()));
    let is_covered = Memo::new(|_| signals().covered.get());
    Effect::new(move || {
        let entry = match subject.get() {
            Subject::Entry(id, index) => Some((id, index)),
            _ => None,
        };
        if !is_covered.get() {
            cards::meant().set(entry.into_iter().collect());
        }
    });
    let title = text(|model| match signals().selected.get() {
        _ if signals().side_tab.get() != SideTab::Inside => String::new(),
        selection => selection.title(model.shown()),
    });
    let body = move || match subject.get() {
        Subject::Nothing => ().into_any(),
        Subject::Cluster => entry::commit(None),
        Subject::Node(id) => node::body(id),
        Subject::Entry(id, index) => entry::body(id, index),
        Subject::Link(one, other) => link::body(one, other),
        Subject::Event(card, sent) => {
            let in_general = card.in_general.map(|statement| parts::in_general(&statement, String::new()));
            (parts::paragraphs(card.lines), in_general, sent.map(message::body)).into_any()
        }
    };
    // The buttons of an entry stay while they lead to its neighbours, so they keep the focus.
    let acted_on = Memo::new(move |_| match subject.get() {
        Subject::Entry(..) => Subject::Entry(NodeId(0), LogIndex::ZERO),
        Subject::Event(..) => Subject::Event(EventCard::default(), None),
        subject => subject,
    });
    let actions = move || match acted_on.get() {
        Subject::Entry(..) => entry::actions(),
        Subject::Link(one, other) => link::actions(one, other),
        Subject::Event(..) => message::actions(),
        Subject::Node(id) => node::actions(id),
        Subject::Nothing | Subject::Cluster => ().into_any(),
    };
    let is_folded = flag(|model| !model.is_unfolded(Part::Timeline));
    let body = view! {
        <div>{body}</div>
        <div class="of-instant" hidden=is_folded>
            <InstantPanel />
        </div>
    };
    // The actions come first, so that a keyboard reaches them without passing every value.
    let actions = view! { <div class="card-actions">{actions}</div> }.into_any();
    parts::frame("card", title, parts::close, [actions, body.into_any(), ().into_any()])
}

fn subject(model: &Model) -> Subject {
    if signals().side_tab.get() != SideTab::Inside {
        return Subject::Nothing;
    }
    signals().changes.track();
    match signals().selected.get() {
        Selection::Leader => model.shown().leader().map_or(Subject::Cluster, |leader| Subject::Node(leader.id)),
        Selection::Node(id) => Subject::Node(id),
        Selection::Entry(id, index) => Subject::Entry(id, index),
        Selection::Link(one, other) => Subject::Link(one, other),
        Selection::Message(sent) => Subject::Event(EventCard::default(), Some(sent)),
        Selection::Event { card, .. } => {
            signals().panel.track();
            Subject::Event(
                card,
                instant::grabbed(model.panel()).map(|(to, arriving)| (&Flight::to(*to, arriving)).into()),
            )
        }
    }
}
