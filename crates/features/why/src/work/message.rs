//! Finds the content of a message, and what it does to its receiver.

use causes::past::Past;
use ftqueue::Command;
use netem::{Fate, LinkSettings};
use node::protocol::NodeEvent;
use node::{Node, NodeInput, NodeOutbox, codec};
use raft_core::{Duration, Event, Instant, Message};
use recorder::Recording;
use story::cards::SentMessage;

use super::fields;
use super::rules::{self, replication};
use super::transition::{Transition, copy};
use crate::messages::{MessageCard, RuleUse};

/// The search for an arrival looks this long after the sending, and also just before the shown instant.
const FLIGHT_MAX: Duration = Duration::from_millis(5_000);

/// Returns the card of a message at the shown instant, unless the run lacks both its sending and its arrival.
pub(super) fn card(recording: &Recording, sent: SentMessage) -> Option<MessageCard> {
    let now = recording.shown().1;
    let to = sent.to;
    let past = Past::of(recording, sent.to);
    let receiver = past.node_at(now);
    let waiting = receiver.as_ref().and_then(|node| node.arriving_message(sent.id)).cloned();
    let is_end = |event: &NodeEvent| match event {
        NodeEvent::Received { message } | NodeEvent::Dropped { message: Some(message), .. } => *message == sent.id,
        _ => false,
    };
    let mut ends = [now.min(sent.sent + FLIGHT_MAX), now].into_iter().filter(|_| waiting.is_none());
    let end = ends.find_map(|at| past.last_step_with_start(at, &is_end));
    let arrival = end.as_ref().and_then(|(start, step)| {
        let position = step.events.iter().position(|event| *event == NodeEvent::Received { message: sent.id })?;
        Transition::recorded(&past, start, step, position)
    });
    let known = waiting.or_else(|| end.as_ref()?.0.arriving_message(sent.id).cloned());
    let (message, is_lost) = match known {
        Some(message) => (message, end.is_some()),
        None => sending(recording, sent)?,
    };

    let has_arrived = arrival.is_some();
    let step = arrival.or_else(|| forecast(receiver.as_ref()?, now, sent, &message));
    let effects = step.as_ref().map(effects).unwrap_or_default();
    let is_cut = receiver.as_ref().is_some_and(|node| node.cut_inbound().any(|peer| peer == sent.id.from));
    let remark = match &step {
        None if receiver.is_some() => format!("{to} is paused, so the message waits."),
        None => format!("{to} does not run, so the message is lost."),
        Some(_) if !has_arrived && is_lost => "This message is lost on its way.".to_owned(),
        Some(_) if !has_arrived && is_cut => "While its link is cut, it cannot arrive.".to_owned(),
        Some(step) if effects.is_empty() => {
            match step.events.iter().rfind(|event| !matches!(event, Event::ElectionTimerSet { .. })) {
                Some(event) => format!("{to}: {event}"),
                None => format!("{to} takes note of it, and decides nothing."),
            }
        }
        Some(_) => String::new(),
    };
    Some(MessageCard {
        source: sent.summary.source(),
        fields: fields::of(sent, &message),
        has_arrived,
        effects,
        remark,
    })
}

fn forecast(receiver: &Node, now: Instant, sent: SentMessage, message: &Message<Command>) -> Option<Transition> {
    if receiver.is_paused() {
        return None;
    }
    let before = copy(receiver.core())?;
    Transition::by_message(before, now, sent.id.from, message.clone())
}

/// Returns a message from its sender, and whether its link loses it. No receiver has a lost message, so a copy of the
/// sender sends it again over a perfect link.
fn sending(recording: &Recording, sent: SentMessage) -> Option<(Message<Command>, bool)> {
    let is_it = |event: &NodeEvent| matches!(event, NodeEvent::Sent { message, .. } if *message == sent.id);
    let (mut start, step) = Past::of(recording, sent.id.from).last_step_with_start(sent.sent, &is_it)?;
    let is_lost = step
        .events
        .iter()
        .any(|event| is_it(event) && matches!(event, NodeEvent::Sent { fate: Fate::Lost | Fate::Cut, .. }));
    let mut out = NodeOutbox::default();
    let settings = LinkSettings::PERFECT;
    start.handle_input(sent.sent, NodeInput::SetLink { peer: sent.to, settings }, &mut out);
    start.flush(&mut out);
    let mut envelopes = out.frames.iter().filter_map(|(_, bytes)| codec::decode_envelope(bytes).ok());
    Some((envelopes.find(|envelope| envelope.message == sent.id)?.frame, is_lost))
}

fn effects(step: &Transition) -> Vec<RuleUse> {
    let mut effects: Vec<RuleUse> = step.events.iter().filter_map(|event| rules::behind(step, event)).collect();
    // A heartbeat that fits has no event of its own, and neither has a copy that is not enough yet.
    let unreported = replication::append(step).or_else(|| match step.events.last()? {
        Event::Matched { match_index, .. } => replication::held_commit(&step.after, *match_index),
        _ => None,
    });
    if let Some(rule) = unreported.map(|rule| rules::dated(rule, step)).filter(|rule| !effects.contains(rule)) {
        effects.push(rule);
    }
    effects
}
