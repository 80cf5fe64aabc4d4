//! Tests of how the list of messages follows the reports of the nodes.

use netem::Fate;
use node::protocol::{Arriving, DropReason, MessageAction, MessageId, MessageSummary, NodeEvent};
use page_protocol::OnTheWay;
use raft_core::{Instant, LogIndex, NodeId, Term};
use story::flights::Flights;

use super::Panel;

const ONE: NodeId = NodeId(1);
const TWO: NodeId = NodeId(2);

fn record(flights: &mut Flights, at: Instant, events: Vec<NodeEvent>) {
    for event in &events {
        flights.record(at, event, |_| true);
    }
}

fn ms(ms: u64) -> Instant {
    Instant(ms * 1_000)
}

fn name(number: u64) -> MessageId {
    MessageId { from: ONE, boot: 1, number }
}

fn sent(number: u64, summary: MessageSummary, fate: Fate) -> NodeEvent {
    NodeEvent::Sent { message: name(number), to: TWO, summary, fate }
}

fn arrives(at: Instant) -> Fate {
    Fate::Arrives { at_us: at.0, again_at_us: None }
}

fn vote() -> MessageSummary {
    MessageSummary::RequestVote { term: Term(1), last_log_index: LogIndex(0), last_log_term: Term(0) }
}

/// While time stands still, only the nodes know at once what happened to a message: the recorder first has to order the
/// inputs of all nodes.
#[test]
fn while_time_stands_the_list_of_messages_says_what_nodes_said() {
    let arriving = |number: u64| {
        let message = Arriving { message: name(number), sent: ms(10), arrives: ms(30), summary: vote() };
        (TWO, message)
    };
    let mut flights = Flights::default();
    for number in 1..=3 {
        record(&mut flights, ms(10), vec![sent(number, vote(), arrives(ms(30)))]);
    }
    let mut panel = Panel {
        on_the_way: Some(OnTheWay { messages: vec![arriving(1), arriving(2), arriving(3)], ..OnTheWay::default() }),
        ..Panel::default()
    };
    let listed = |panel: &Panel| -> Vec<(u64, Instant)> {
        let all = panel.on_the_way.iter().flat_map(|all| &all.messages);
        all.map(|(_, arriving)| (arriving.message.number, arriving.arrives)).collect()
    };
    assert!(!panel.follow(&flights, ms(15)), "nothing has happened");
    let altered = |number, action| NodeEvent::Altered { message: name(number), action };
    let dropped = NodeEvent::Dropped { message: Some(name(2)), from: ONE, why: DropReason::ByHand };
    let news = vec![
        altered(1, MessageAction::Hold),
        dropped,
        altered(3, MessageAction::Deliver),
        sent(4, vote(), arrives(ms(40))),
    ];
    record(&mut flights, ms(15), news);
    assert!(panel.follow(&flights, ms(15)));
    assert_eq!(listed(&panel), [(1, Instant::NEVER), (4, ms(40))]);
    record(&mut flights, ms(15), vec![altered(1, MessageAction::Release)]);
    assert!(panel.follow(&flights, ms(15)));
    assert_eq!(listed(&panel), [(1, ms(30)), (4, ms(40))], "it arrives when it was to");
}
