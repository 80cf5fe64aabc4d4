//! Writes the events of a Raft in the format raft-events. Copy this file, run `cargo add serde_json`, and call `emit`.

use std::io::Write;
use std::time::SystemTime;

use serde_json::{Value, json};

/// Writes one event to standard error. Call it while the node's state cannot change.
///
/// `emit("a", "role", json!({ "role": "leader", "term": 2 }))`
pub(crate) fn emit(node: impl ToString, kind: &str, fields: Value) {
    let mut out = std::io::stderr().lock();
    let time = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs_f64();
    let mut event = json!({ "version": 1, "node": node.to_string(), "kind": kind, "time": time });
    for (name, value) in fields.as_object().into_iter().flatten() {
        event[name] = value.clone();
    }
    // One write keeps the line whole. If it fails, there is no other place to say so.
    let _ = out.write_all(format!("{event}\n").as_bytes());
}
