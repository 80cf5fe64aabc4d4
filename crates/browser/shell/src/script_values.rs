//! The plain data that `window.ftqueue` returns. The present and the past have the same form.
//!
//! `docs/reference/scripting.md` describes all fields, and scripts rely on their names.

use js_sys::{Array, Object, Reflect};
use model::Model;
use model::state::queue::results::ResultOutcome;
use node::protocol::{Arriving, QueueSummary, Status, Storage};
use page_protocol::LIVE;
use raft_core::{Configuration, Feature, Instant, LogIndex, NodeId};
use story::cluster::{Cluster, Node, RunState};
use wasm_bindgen::prelude::*;

#[wasm_bindgen]
extern "C" {
    /// The outcome of an operation. There can be thousands a second, and [`object`] would convert each name each time.
    #[wasm_bindgen(extends = Object)]
    type Outcome;
    #[wasm_bindgen(method, setter)]
    fn set_ok(this: &Outcome, ok: bool);
    #[wasm_bindgen(method, setter)]
    fn set_text(this: &Outcome, text: &JsValue);
    #[wasm_bindgen(method, setter)]
    fn set_value(this: &Outcome, value: &JsValue);
    #[wasm_bindgen(method, setter)]
    fn set_error(this: &Outcome, error: &JsValue);
    #[wasm_bindgen(method, setter)]
    fn set_tries(this: &Outcome, tries: u32);
    #[wasm_bindgen(method, setter)]
    fn set_leaders(this: &Outcome, leaders: &JsValue);
    #[wasm_bindgen(method, setter)]
    fn set_wall_ms(this: &Outcome, wall_ms: f64);
    #[wasm_bindgen(method, setter)]
    fn set_virtual_ms(this: &Outcome, virtual_ms: f64);
}

pub(super) fn put(object: &JsValue, name: &str, value: JsValue) {
    let _ = Reflect::set(object, &name.into(), &value);
}

/// Returns a plain object with these fields.
pub(super) fn object<const N: usize>(fields: [(&str, JsValue); N]) -> JsValue {
    let object = Object::new();
    for (name, value) in fields {
        put(&object, name, value);
    }
    object.into()
}

fn list(items: impl Iterator<Item = JsValue>) -> JsValue {
    items.collect::<Array>().into()
}

/// Returns a count or an index. These are small enough for a JavaScript number.
fn number(value: u64) -> JsValue {
    JsValue::from_f64(value as f64)
}

/// Returns an item as a number, or as text if a JavaScript number would round it.
fn integer(value: i128) -> JsValue {
    const SAFE_MAX: i128 = (1 << 53) - 1;
    if value.abs() <= SAFE_MAX { JsValue::from_f64(value as f64) } else { value.to_string().into() }
}

fn or_null<T>(value: Option<T>, plain: impl Fn(T) -> JsValue) -> JsValue {
    value.map_or(JsValue::NULL, plain)
}

/// Returns the cluster at an instant as plain data.
pub(super) fn cluster_object(model: &Model, cluster: &Cluster) -> JsValue {
    let moment = cluster.moment.as_ref();
    let at = moment.map_or(model.now(), |moment| moment.at);
    let is_in_memory = |node: &Node| matches!(node.storage, Some(Storage::Memory { .. } | Storage::Tab { .. }));
    let storage = if cluster.nodes().any(is_in_memory) {
        "memory"
    } else if cluster.are_processes() {
        "process"
    } else {
        "opfs"
    };
    let rate = if model.is_time_stopped() || moment.is_some() { 0.0 } else { model.settings().rate };
    let leader = cluster.leader();
    let features = object([]);
    for feature in Feature::ALL {
        put(&features, feature.name(), cluster.options.features.has(*feature).into());
    }
    object([
        ("cluster", model.cluster_name().into()),
        ("epoch", number(model.home().epoch.0)),
        ("run", moment.map_or(LIVE, |moment| moment.run).0.into()),
        ("name", moment.map_or("Live", |moment| &moment.name).into()),
        ("at_us", number(at.0)),
        // In milliseconds, for older scripts.
        ("now_ms", (at.0 as f64 / 1000.0).into()),
        ("end_us", number(moment.map_or(at, |moment| moment.end).0)),
        ("hash", or_null(moment, |moment| format!("{:016x}", moment.hash).into())),
        ("note", moment.map_or("", |moment| &moment.note).into()),
        ("rate", rate.into()),
        ("leader", or_null(leader, |leader| leader.id.0.into())),
        ("term", number(leader.map_or(cluster.term(), Node::term).0)),
        ("commit_index", number(cluster.commit_index().0)),
        ("storage", storage.into()),
        ("configuration", configuration_object(cluster.configuration())),
        ("features", features),
        ("nodes", list(cluster.nodes().map(|node| node_object(cluster, node)))),
    ])
}

fn configuration_object(configuration: &Configuration) -> JsValue {
    let numbers = |nodes: &mut dyn Iterator<Item = NodeId>| list(nodes.map(|id| id.0.into()));
    object([
        ("voters", numbers(&mut configuration.voters())),
        ("next_voters", numbers(&mut configuration.next_voters())),
        ("learners", numbers(&mut configuration.learners())),
        ("joint", configuration.is_joint.into()),
    ])
}

fn node_object(cluster: &Cluster, node: &Node) -> JsValue {
    let status = node.status.as_ref();
    let index = |of: fn(&Status) -> LogIndex| number(status.map_or(0, |status| of(status).0));
    let error = match &node.power {
        RunState::Failed(why) => Some(why.as_str()),
        _ => None,
    };
    let votes = status.map_or(&[][..], |status| &status.votes);
    object([
        ("id", node.id.0.into()),
        ("role", node.role_name().into()),
        ("up", node.is_up().into()),
        ("term", number(node.term().0)),
        ("voted_for", or_null(status.and_then(|status| status.voted_for), |id| id.0.into())),
        ("votes", list(votes.iter().map(|vote| vote.0.into()))),
        ("leader", or_null(status.and_then(|status| status.leader), |id| id.0.into())),
        ("commit_index", index(|status| status.commit_index)),
        ("last_applied", index(|status| status.last_applied)),
        ("snapshot_index", index(|status| status.snapshot_index)),
        ("last_index", index(|status| status.last_index)),
        ("durable_index", index(|status| status.durable_index)),
        ("disk_bytes", number(status.map_or(0, |status| status.disk_bytes))),
        ("configuration", or_null(status, |status| configuration_object(&status.configuration))),
        ("configuration_index", index(|status| status.configuration_index)),
        ("rejoining", node.is_rejoining().into()),
        ("stretch", status.map_or(1.0, |status| f64::from(status.stretch_tenths) / 10.0).into()),
        ("priority", cluster.options.priority(node.id).into()),
        ("deaf", cluster.is_deaf(node.id).into()),
        ("boot", node.boot.into()),
        ("paused", node.paused.into()),
        ("isolated", cluster.is_isolated(node.id).into()),
        ("bad_frames", number(status.map_or(0, |status| status.bad_frames))),
        ("error", or_null(error, JsValue::from)),
        ("lacks_room", or_null(node.lacks_room.as_deref(), JsValue::from)),
        ("queues", list(node.queues.queues.iter().take(node::protocol::QUEUES_SHOWN_MAX).map(queue))),
        ("arriving", list(node.arriving.iter().map(arriving))),
        ("changed", list(node.changed.iter().map(|change| change.as_str().into()))),
    ])
}

fn arriving(arriving: &Arriving) -> JsValue {
    object([
        ("from", arriving.message.from.0.into()),
        ("boot", arriving.message.boot.into()),
        ("number", number(arriving.message.number)),
        ("text", arriving.summary.to_string().into()),
        ("held", (arriving.arrives == Instant::NEVER).into()),
    ])
}

fn queue(queue: &QueueSummary) -> JsValue {
    object([
        ("label", integer(queue.label.0.into())),
        ("qid", number(queue.qid.0)),
        ("size", number(queue.size)),
        ("items", list(queue.items.iter().map(|&item| integer(item.into())))),
    ])
}

pub(super) fn outcome(outcome: &ResultOutcome) -> JsValue {
    let text = JsValue::from(&outcome.text);
    let object: Outcome = Object::new().unchecked_into();
    object.set_ok(outcome.ok);
    object.set_text(&text);
    object.set_value(&or_null(outcome.value, integer));
    object.set_error(&if outcome.ok { JsValue::NULL } else { text });
    object.set_tries(outcome.tries);
    object.set_leaders(&list(outcome.leaders.iter().map(|&leader| leader.into())));
    object.set_wall_ms(outcome.wall_ms);
    object.set_virtual_ms(outcome.virtual_ms);
    object.into()
}
