//! Connects the page to the browser's history, so that its *back* and *forward* buttons move between the lessons, runs and
//! times that were shown. A frame adds no step, because the history belongs to the page around it.

use std::cell::{Cell, RefCell};

use leptos::prelude::*;
use page_protocol::{LIVE, Request, RunId};
use raft_core::Instant;
use story::cluster::RunInstant;
use wasm_bindgen::JsValue;

use super::browser::{self, Alarm};
use super::learn::learning::{self, Topic, learning};
use crate::model::{Command, LinkKind};
use crate::shell::host::{model, send};
use crate::shell::learn::own_lessons;
use crate::shell::sharing::link;
use crate::shell::{frames, sharing};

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
    /// The topic of the last frame.
    static TOPIC: RefCell<Topic> = const { RefCell::new(Topic::Runs) };
    /// Whether one of the browser's buttons has left a lesson that the recorder has not closed yet.
    static IS_CLOSING: Cell<bool> = const { Cell::new(false) };
/// Whether the address has just got a new link. A replay can store a step before `hashchange` arrives.
static IS_NEW_LINK: Cell<bool> = const { Cell::new(false) };
    static SETTLES: RefCell<Alarm> = RefCell::default();
}

/// Updates the history from what the page shows. Another topic is a new step, and so are another run and a change
/// between past and present. Another instant replaces the current step, and so does the next step of a lesson.
fn note(moment: Option<&RunInstant>) {
    if is_between_topics() {
        return;
    }
    let step = moment.map_or((LIVE, None), |moment| (moment.run, Some(moment.at)));
    note_topic(step);
    if SEEN.replace(step) == step {
        return;
    }
    let before = SHOWN.replace(step);
    if before == step {
        return;
    }
    let follows_lesson =
        (learning().lesson).with_untracked(|view| view.as_ref().is_some_and(|view| !view.is_elsewhere));
    if !follows_lesson && (before.0, before.1.is_some()) != (step.0, step.1.is_some()) {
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

/// Reports whether a lesson is on its way in or out. The page then passes through states that are no steps.
fn is_between_topics() -> bool {
    IS_CLOSING.set(IS_CLOSING.get() && learning().lesson.read_untracked().is_some());
    IS_CLOSING.get() || learning().is_opening.get_untracked()
}

/// Puts a new topic into the address.
fn note_topic(step: Step) {
    let topic = Topic::shown();
    let before = TOPIC.replace(topic.clone());
    if before == topic {
        return;
    }
    // Otherwise a link or one of the browser's buttons has led here, and the history has this step already.
    if Topic::in_address() == before {
        SEEN.set(step);
        SHOWN.set(step);
        let _ = push(&written(step), None);
    }
    topic.put_in_address();
}

fn push(state: &JsValue, address: Option<&str>) -> Result<(), JsValue> {
    let history = browser::window().history()?;
    if browser::is_framed() {
        history.replace_state_with_url(state, "", address)
    } else {
        history.push_state_with_url(state, "", address)
    }
}

/// Adds a step to the history.
fn enter(step: Step) -> Result<(), JsValue> {
    let window = browser::window();
    let (history, location) = (window.history()?, window.location());
    if location.hash()?.is_empty() {
        return push(&written(step), None);
    }
    // A lesson stays open while the present is shown.
    if step == (LIVE, None) && learning::linked_in_address().is_none() {
        // The address contains a run that is no longer shown. After a reload, a person expects what they see now.
        let address = format!("{}{}", location.pathname()?, location.search()?);
        return push(&JsValue::NULL, Some(&address));
    }
    if history.state()?.is_null() {
        // This is the run of a link that was just opened: one step, not two.
        return history.replace_state(&written(step), "");
    }
    push(&written(step), None)
}

/// Reports whether the current address belongs to an earlier step. Its run is then shown again, not opened again.
fn is_known() -> bool {
    let state = browser::window().history().and_then(|history| history.state());
    state.is_ok_and(|state| !state.is_null())
}

/// Starts to store what is shown, and to follow the browser's buttons. Also opens links that a person puts into the
/// address.
pub(crate) fn follow() {
    frames::on_frame(|| note(model().shown().moment.as_ref()));
    Effect::new(|| {
        let learning = learning();
        learning.shows_gallery.track();
        learning.lesson.track();
        learning.is_opening.track();
        if is_between_topics() {
            return;
        }
        note(model().shown().moment.as_ref());
        // A copied link to a run stays in the address only until the lesson goes on.
        if let named @ Topic::Named(_) = Topic::shown() {
            named.put_in_address();
        }
    });
    browser::on(&browser::window(), "hashchange", || {
        if IS_NEW_LINK.take() || !is_known() {
            link().into_iter().for_each(sharing::open_link);
            own_lessons::open_lesson_link();
        }
    });
    browser::on(&browser::window(), "popstate", show_current_step);
}

/// Shows the step to which one of the browser's buttons has led.
fn show_current_step() {
    let topic = Topic::in_address();
    // The handler of `hashchange` opens such a link.
    let is_new_link = !is_known() && browser::window().location().hash().is_ok_and(|hash| !hash.is_empty());
    IS_NEW_LINK.set(is_new_link);
    send(Command::StopPlaying);
    let is_open = topic == Topic::of_open_lesson();
    let closes_lesson = topic == Topic::Runs && !is_new_link && (!is_open || learning().is_opening.get_untracked());
    IS_CLOSING.set(false);
    send(Command::CloseGallery);
    match topic {
        Topic::Gallery => return send(Command::OpenGallery),
        Topic::Named(name) if !is_open => return send(Command::OpenNamedLesson(name)),
        Topic::Linked(_) if !is_open && !is_new_link => return own_lessons::open_lesson_link(),
        // The own cluster is not shown between two episodes.
        _ if is_new_link && link().is_some_and(|(kind, _)| kind != LinkKind::Instant) => return,
        _ => {}
    }
    let state = browser::window().history().and_then(|history| history.state());
    let (run, at) = read(&state.unwrap_or(JsValue::NULL));
    let is_there = run == LIVE || model().panel().runs.iter().any(|known| known.id == run);
    // A run that was deleted meanwhile cannot be shown again.
    let step = if is_there { (run, at) } else { (LIVE, None) };
    if SHOWN.replace(step) != step {
        send(Request::Show(step.0));
        send(Request::LookAt(step.1));
    }
    if closes_lesson {
        IS_CLOSING.set(true);
        send(Command::CloseLesson);
    }
}

/// Returns a step as the browser stores it: two numbers, or `null` for the present of the live run.
fn written((run, at): Step) -> JsValue {
    match at {
        Some(at) => js_sys::Array::of2(&run.0.into(), &(at.0 as f64).into()).into(),
        None => JsValue::NULL,
    }
}

fn read(state: &JsValue) -> Step {
    let number = |key: &str| browser::get(state, key).as_f64();
    match (state.is_object(), number("0"), number("1")) {
        (true, Some(run), Some(at)) => (RunId(run as u32), Some(Instant(at as u64))),
        _ => (LIVE, None),
    }
}
