//! Connects the page to the browser's history, so that its *back* and *forward* buttons move between the runs and times
//! that were shown.

use std::cell::{Cell, RefCell};

use raft_core::Instant;
use trace::protocol::{LIVE, Request, RunId};
use wasm_bindgen::JsValue;

use super::app::app;
use super::browser::{self, Alarm};
use super::learning;
use crate::state::cluster::Place;

/// How long an instant must be shown before the history stores it, in wall milliseconds. Browsers limit the number of
/// changes.
const SETTLED_MS: f64 = 400.0;

/// A run and an instant of it; `None` for the present.
type Step = (RunId, Option<Instant>);

thread_local! {
    /// What the last frame showed. After a click on *back*, this is the old step until the recorder has answered.
    static SEEN: Cell<Step> = const { Cell::new((LIVE, None)) };
    /// The current step of the history. It is shown, or will be soon.
    static SHOWN: Cell<Step> = const { Cell::new((LIVE, None)) };
    static SETTLES: RefCell<Alarm> = RefCell::default();
}

/// Updates the history from what the page shows. Another run is a new step, and so is a change between past and
/// present. Another instant replaces the current step.
fn note(place: Option<&Place>) {
    let step = place.map_or((LIVE, None), |place| (place.run, Some(place.at)));
    if SEEN.replace(step) == step {
        return;
    }
    let before = SHOWN.replace(step);
    if before == step {
        return;
    }
    if (before.0, before.1.is_some()) != (step.0, step.1.is_some()) {
        // If the browser refuses, *back* does not lead here.
        let _ = enter(step);
        return;
    }
    SETTLES.with_borrow(|settles| {
        settles.set(SETTLED_MS, || {
            if let Ok(history) = browser::window().history() {
                let _ = history.replace_state(&written(SHOWN.get()), "");
            }
        });
    });
}

/// Adds a step to the history.
fn enter(step: Step) -> Result<(), JsValue> {
    let window = browser::window();
    let (history, location) = (window.history()?, window.location());
    if location.hash()?.is_empty() {
        return history.push_state(&written(step), "");
    }
    // A lesson stays open while the present is shown.
    if step == (LIVE, None) && learning::linked_in_address().is_none() {
        // The address contains a run that is no longer shown. After a reload, a person expects what they see now.
        let address = format!("{}{}", location.pathname()?, location.search()?);
        return history.push_state_with_url(&JsValue::NULL, "", Some(&address));
    }
    if history.state()?.is_null() {
        // This is the run of a link that was just opened: one step, not two.
        return history.replace_state(&written(step), "");
    }
    history.push_state(&written(step), "")
}

/// Reports whether the current address belongs to an earlier step. Its run is then shown again, not opened again.
fn is_known() -> bool {
    let state = browser::window().history().and_then(|history| history.state());
    state.is_ok_and(|state| !state.is_null())
}

/// Starts to store what is shown, and to follow the browser's buttons. Also opens links that a person puts into the
/// address.
pub(crate) fn follow() {
    app().on_frame(|| note(app().shown().place.as_ref()));
    browser::on(&browser::window(), "hashchange", || {
        if !is_known() {
            app().open_link();
            app().open_lesson_link();
        }
    });
    browser::on(&browser::window(), "popstate", || {
        let app = app();
        let state = browser::window().history().and_then(|history| history.state());
        // The browser's buttons change what is shown, but not which lesson is open.
        if browser::window().location().hash().is_ok_and(|hash| hash.is_empty()) {
            learning::name_in_address(learning::open_name().as_deref());
        }
        let (run, at) = read(&state.unwrap_or(JsValue::NULL));
        let is_there = run == LIVE || app.panel.borrow().runs.iter().any(|known| known.id == run);
        // A run that was deleted meanwhile cannot be shown again.
        let step = if is_there { (run, at) } else { (LIVE, None) };
        if SHOWN.replace(step) != step {
            app.request(Request::Show(step.0));
            app.request(Request::LookAt(step.1));
        }
    });
}

/// Returns a step as the browser stores it: two numbers, or `null` for the present of the live run.
fn written((run, at): Step) -> JsValue {
    match at {
        Some(at) => js_sys::Array::of2(&run.0.into(), &(at.0 as f64).into()).into(),
        None => JsValue::NULL,
    }
}

fn read(state: &JsValue) -> Step {
    let number = |place: &str| browser::get(state, place).as_f64();
    match (state.is_object(), number("0"), number("1")) {
        (true, Some(run), Some(at)) => (RunId(run as u32), Some(Instant(at as u64))),
        _ => (LIVE, None),
    }
}
