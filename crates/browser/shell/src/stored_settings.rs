//! Loads the settings from the last visit and from the address, and stores them for the next visit.

use std::cell::RefCell;

use js_sys::Array;
use model::state::settings::{Settings, is_setting, merged};
use wasm_bindgen::JsValue;
use web_sys::UrlSearchParams;

use super::browser;
use super::browser::site_storage::Store;

thread_local! {
    /// The fields of this tab when it last loaded or stored them.
    static KNOWN: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Returns the settings of the last visit, changed by the settings in the address, and a notice about fields that were
/// not accepted.
///
/// `is_cluster_handled` says that the address names a cluster, and that the page has already opened or refused it.
pub fn load(key: &str, is_cluster_handled: bool) -> (Settings, Option<String>) {
    let stored = Store::Local.get(key);
    let default = Settings { are_processes: browser::processes().is_some(), ..Settings::default() };
    let (settings, _) = default.with(&fields(&stored.unwrap_or_default()), number);
    let (settings, _) = settings.corrected();
    KNOWN.set(settings.fields());
    let address = address_fields();
    let (settings, mut refused) = settings.with(&address, number);
    let (settings, changed) = settings.corrected();
    if !is_cluster_handled && address.iter().any(|(name, _)| name == "cluster") {
        refused.push("cluster: this browser has no such cluster, so the page shows your own. Only clusters that were started from another person's run can be named (beside-…).".to_owned());
    }
    let fragment = browser::window().location().hash().unwrap_or_default();
    let after_hash = fragment.split(['#', '?', '&']).filter_map(|field| field.split_once('='));
    if let Some(name) = after_hash.map(|(name, _)| name).find(|name| is_setting(name)) {
        refused.push(format!("{name}: settings belong after the ? and before the #."));
    }
    if !refused.is_empty() {
        refused.insert(0, "Some settings in the address were not accepted.".to_owned());
    }
    refused.extend(changed);
    (settings, Some(refused.join(" ")).filter(|text| !text.is_empty()))
}

/// Stores the settings for the next visit, in the form that an address has. Does nothing if the browser stores nothing.
pub(crate) fn store(settings: &Settings, key: &str) {
    let now = settings.fields();
    store_changes(&KNOWN.replace(now.clone()), &now, key);
}

/// Stores the number of founders for the next visit. The other stored settings stay: they may be another tab's.
pub(crate) fn store_founders(nodes: usize, key: &str) {
    store_changes("", &["nodes=", &nodes.to_string()].concat(), key);
}

fn store_changes(before: &str, now: &str, key: &str) {
    Store::Local.set(key, &merged(before, now, &Store::Local.get(key).unwrap_or_default()));
}

/// Reports whether the address contains this field with this value.
pub fn address_says(name: &str, value: &str) -> bool {
    address_fields().iter().any(|(known, text)| known == name && text == value)
}

/// Reports whether the address contains this field.
pub fn address_has(name: &str) -> bool {
    address_fields().iter().any(|(known, _)| known == name)
}

/// Returns the names and values in the tab's address.
pub fn address_fields() -> Vec<(String, String)> {
    fields(&browser::window().location().search().unwrap_or_default())
}

/// Returns the fields of an address: names and values.
fn fields(query: &str) -> Vec<(String, String)> {
    let text = |field: &Array, position| field.get(position).as_string().unwrap_or_default();
    let pairs = UrlSearchParams::new_with_str(query).map_or_else(|_| Array::new(), |query| Array::from(&query));
    let pairs = pairs.iter().map(|pair| Array::from(&pair));
    pairs.map(|pair| (text(&pair, 0), text(&pair, 1))).collect()
}

/// Returns the number that a whole text stands for. This uses the browser's parser, because Rust's would make the page
/// larger.
pub fn number(text: &str) -> Option<f64> {
    // JavaScript would read a text of spaces as 0.
    let value = JsValue::from_str(text).unchecked_into_f64();
    (!value.is_nan() && !text.trim().is_empty()).then_some(value)
}
