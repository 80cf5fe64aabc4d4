//! Reloads the page with another cluster, and tells the next page how that cluster starts.

use model::Input;
use node::codec;
use page_protocol::Resumed;
use raft_core::{Instant, NodeId};
use wasm_bindgen::JsValue;
use web_sys::UrlSearchParams;

use crate::browser::site_storage::Store;
use crate::host::{self, model};
use crate::{browser, stored_settings};

/// The field of the address with the nodes that must not start.
const DOWN: &str = "down";

/// Reloads the page with another cluster of this browser, or with the tab's own cluster if `cluster` is empty. The nodes in `down` will
/// not start.
pub(crate) fn open(cluster: &str, down: Option<&[NodeId]>) {
    let location = browser::window().location();
    report_move(location.search().and_then(|search| {
        let query = UrlSearchParams::new_with_str(&search)?;
        for name in ["cluster", "start", DOWN] {
            query.delete(name);
        }
        if !cluster.is_empty() {
            query.set("cluster", cluster);
        }
        if let Some(down) = down {
            let down: Vec<String> = down.iter().map(|id| id.0.to_string()).collect();
            query.set(DOWN, &down.join(" "));
        }
        // The part after `#` would open a run again.
        let path = location.pathname()?;
        browser::go_to(&format!("{path}?{}", query.to_string().as_string().unwrap_or_default()))
    }));
}

/// Reloads the page with another number of founders. This is another cluster with its own logs; the logs of this cluster are kept.
pub fn change_founders(nodes: usize) {
    stored_settings::store_founders(nodes, &model().home().own_settings_key());
    // A number in the address would have priority over this one.
    let location = browser::window().location();
    let search = location.search().unwrap_or_default();
    report_move(match UrlSearchParams::new_with_str(&search) {
        Ok(query) if query.has("nodes") || query.has("cluster") => {
            query.delete("nodes");
            query.delete("cluster");
            let query = query.to_string().as_string().unwrap_or_default();
            browser::go_to(&["?", &query, &location.hash().unwrap_or_default()].concat())
        }
        _ => location.reload(),
    });
}

fn report_move(moved: Result<(), JsValue>) {
    host::report(moved.map_err(|error| format!("the page could not be reloaded: {}", browser::error_text(&error))));
}

/// Starts all nodes except those that the address names as down.
///
/// The page adds them to the address when it opens a cluster from an instant at which these nodes were down. They are removed here, so
/// the next reload starts them.
pub fn start_initial_nodes() {
    let window = browser::window();
    let down = window.location().search().ok().and_then(|search| {
        let query = UrlSearchParams::new_with_str(&search).ok()?;
        let down = query.get(DOWN)?;
        query.delete(DOWN);
        let address = format!("?{}", query.to_string().as_string()?);
        let history = window.history().ok()?;
        let _ = history.replace_state_with_url(&JsValue::NULL, "", Some(&address));
        Some(down)
    });
    let beside = model().home().beside.clone();
    let states = beside.and_then(|(cluster, _)| take_states(&cluster));
    host::input(match down {
        Some(down) => {
            Input::Start { down: down.split(' ').filter_map(|id| id.parse().ok()).map(NodeId).collect(), states }
        }
        // Only the address that created the cluster has the field, so no later visit uses states that were left over.
        None => Input::Start { down: Vec::new(), states: None },
    });
}

/// Keeps the states of a new cluster's nodes across the reload that opens it. If they are too large for the browser, the nodes start
/// from their disks.
pub(crate) fn keep_states(cluster: &str, states: &(Instant, Vec<Resumed>)) {
    let text: String = codec::encode(states).into_iter().map(char::from).collect();
    Store::Session.set(cluster, &text);
}

/// Returns those states, and only once: when the nodes have run, the states no longer fit their disks.
fn take_states(cluster: &str) -> Option<(Instant, Vec<Resumed>)> {
    let text = Store::Session.get(cluster)?;
    Store::Session.remove(cluster);
    codec::decode(&text.chars().map(|letter| letter as u8).collect::<Vec<u8>>()).ok()
}
