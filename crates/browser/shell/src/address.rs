//! Reads and writes the tab's address and the browser's history. A frame adds no step, because the history belongs to the page around it.

use model::{Address, Fragment, LaterInput, Step, Topic};
use page_protocol::RunId;
use raft_core::Instant;
use wasm_bindgen::JsValue;
use web_sys::Url;

use super::{browser, host, sharing};

/// The field of the address that names the open lesson.
const FIELD: &str = "learn";
/// The text before a whole lesson in an address.
const LINK: &str = "lesson=";

/// Starts to pass on the browser's buttons, and the links that a person puts into the address.
pub fn follow() {
    let window = browser::window();
    browser::on(&window, "popstate", || pass_on(LaterInput::Navigated(read())));
    browser::on(&window, "hashchange", || pass_on(LaterInput::NewFragment(read())));
}

fn pass_on(input: LaterInput) {
    host::look_at_browser();
    host::answer(input);
}

/// Returns the current entry of the history.
pub fn read() -> Address {
    let Some(url) = url() else { return Address::default() };
    let hash = url.hash();
    let run = sharing::run_in(&hash).map(|(kind, _)| Fragment::Run(kind));
    let known = run.or_else(|| lesson_in(&hash).map(Fragment::Lesson));
    let state = state();
    let number = |key: &str| browser::get(&state, key).as_f64();
    let past = || Some((RunId(number("0")? as u32), Instant(number("1")? as u64)));
    Address {
        learn: url.search_params().get(FIELD),
        fragment: known.or((!hash.is_empty()).then_some(Fragment::Other)),
        step: (!state.is_null()).then(|| Step(state.is_object().then(past).flatten())),
    }
}

/// Returns the letters of the lesson in an address. The recorder repairs what chat apps have changed in them.
pub fn lesson_in(address: &str) -> Option<String> {
    let link = address.split_once('#')?.1.trim_start_matches("%20");
    Some(link.strip_prefix(LINK).or(link.strip_prefix("lesson%3D"))?.to_owned())
}

/// Adds an entry to the history. If the browser refuses, *back* does not lead here.
pub(super) fn add_step(step: Step, keeps_fragment: bool) {
    let (Some(url), Ok(history)) = (url(), browser::window().history()) else {
        return;
    };
    if !keeps_fragment {
        url.set_hash("");
    }
    let _ = if browser::is_framed() {
        history.replace_state_with_url(&written(step), "", Some(&url.href()))
    } else {
        history.push_state_with_url(&written(step), "", Some(&url.href()))
    };
}

/// Stores what the current entry shows.
pub(super) fn replace_step(step: Step) {
    if let Ok(history) = browser::window().history() {
        let _ = history.replace_state(&written(step), "");
    }
}

/// Changes the address so that it names a topic. A reload then keeps it, and a teacher can send it.
pub(super) fn name_topic(topic: &Topic) {
    let Some(url) = url() else { return };
    let (fields, before) = (url.search_params(), url.href());
    match topic {
        // The gallery only covers the run or the lesson of a link.
        Topic::Gallery => fields.set(FIELD, ""),
        Topic::Named(name) if fields.get(FIELD).as_ref() == Some(name) => {}
        Topic::Named(name) => {
            fields.set(FIELD, name);
            url.set_hash("");
        }
        Topic::Runs | Topic::Linked(_) => {
            // Any change writes all fields anew.
            if fields.has(FIELD) {
                fields.delete(FIELD);
            }
            match (topic, lesson_in(&url.hash())) {
                (Topic::Linked(base64), _) => url.set_hash(&[LINK, base64].concat()),
                (_, Some(_)) => url.set_hash(""),
                (_, None) => {}
            }
        }
    }
    if url.href() != before
        && let Ok(history) = browser::window().history()
    {
        let _ = history.replace_state_with_url(&state(), "", Some(&url.href()));
    }
}

fn url() -> Option<Url> {
    Url::new(&browser::window().location().href().ok()?).ok()
}

fn state() -> JsValue {
    let state = browser::window().history().and_then(|history| history.state());
    state.unwrap_or(JsValue::NULL)
}

/// Returns a step as the browser stores it: two numbers, or `null` for the present of the live run.
fn written(step: Step) -> JsValue {
    match step.0 {
        Some((run, at)) => js_sys::Array::of2(&run.0.into(), &(at.0 as f64).into()).into(),
        None => JsValue::NULL,
    }
}
