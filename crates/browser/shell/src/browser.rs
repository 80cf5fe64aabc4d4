//! Small helpers for the web platform: wall time, timers, events and files.
//!
//! Browsers slow down the timers of hidden pages: after a while, they run only once a minute. Messages still arrive at
//! once, so each message also runs the timers that are overdue: see [`catch_up`].

pub(crate) mod announcer;
pub mod builds;
pub mod clipboard;
pub(crate) mod deferred;
pub mod site_files;
pub mod site_storage;

use std::cell::{Cell, RefCell};
use std::pin::Pin;
use std::rc::Rc;

use js_sys::{Function, Promise, Reflect};
use wasm_bindgen::convert::FromWasmAbi;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

/// Returns the window.
pub fn window() -> web_sys::Window {
    web_sys::window().expect("a page has a window")
}

/// Returns the number of founders if they are server processes. The script `processes.js` sets it.
pub fn processes() -> Option<usize> {
    get(&window(), "processes").as_f64().map(|count| count as usize)
}

/// Returns the highest number of a member when the page was opened, if the nodes are server processes.
pub fn last_process() -> Option<usize> {
    get(&window(), "processesSlots").as_f64().map(|number| number as usize).or_else(processes)
}

/// Returns the document.
pub fn document() -> web_sys::Document {
    window().document().expect("a page has a document")
}

thread_local! {
    /// The page's clock, and the wall time at which it started, in milliseconds.
    static CLOCK: (web_sys::Performance, f64) = {
        let performance = window().performance().expect("every browser that runs this has one");
        let began_ms = performance.time_origin();
        (performance, began_ms)
    };
}

/// Returns the first element for this selector.
pub fn find(selector: &str) -> Option<web_sys::HtmlElement> {
    document().query_selector(selector).ok()??.dyn_into().ok()
}

/// Returns all elements for this selector inside of an element.
pub fn find_all(parent: &web_sys::Element, selector: &str) -> Vec<web_sys::Element> {
    let Ok(found) = parent.query_selector_all(selector) else {
        return Vec::new();
    };
    (0..found.length()).filter_map(|position| found.item(position)?.dyn_into().ok()).collect()
}

/// Moves the focus to an element, after the browser has displayed recent changes.
pub fn focus(selector: &'static str) {
    after(0, move || {
        if let Some(element) = find(selector) {
            let _ = element.focus();
        }
    });
}

/// Shows a message where the page says that it is starting, until the views exist. Returns its element.
pub fn show_start_message(text: &str) -> Option<web_sys::Element> {
    let message = document().get_element_by_id("start-message")?;
    message.set_text_content(Some(text));
    Some(message)
}

/// Returns the wall time in milliseconds. It can be compared with that of Workers.
pub fn wall_ms() -> f64 {
    CLOCK.with(|(performance, began_ms)| began_ms + performance.now())
}

/// Marks the present moment in the browser's profiler, and for measurements.
pub fn mark(name: &str) {
    let _ = CLOCK.with(|(performance, _)| performance.mark(name));
}

/// Waits for `ms` wall milliseconds.
pub(crate) async fn sleep(ms: i32) {
    let promise = Promise::new(&mut |resolve, _| {
        after(ms, move || drop(resolve.call0(&JsValue::NULL)));
    });
    let _ = JsFuture::from(promise).await;
}

/// Calls `then` for each such event, as long as the page lasts.
pub fn on(target: &web_sys::EventTarget, event: &str, then: impl FnMut() + 'static) {
    let then = Closure::<dyn FnMut()>::new(then).into_js_value();
    let _ = target.add_event_listener_with_callback(event, then.unchecked_ref());
}

/// Calls `then` for each such event before any element inside `target` receives it, as long as the page lasts.
pub fn on_before<E: FromWasmAbi + 'static>(target: &web_sys::EventTarget, event: &str, then: impl Fn(E) + 'static) {
    let then = Closure::<dyn Fn(E)>::new(then).into_js_value();
    let _ = target.add_event_listener_with_callback_and_bool(event, then.unchecked_ref(), true);
}

/// Runs a future in the background. It is boxed, so that the code that drives it exists only once.
pub fn spawn(future: impl Future<Output = ()> + 'static) {
    let future: Pin<Box<dyn Future<Output = ()>>> = Box::pin(future);
    wasm_bindgen_futures::spawn_local(future);
}

/// A function that is called later.
struct Timer {
    /// Its number.
    number: u32,
    /// The browser's handle.
    handle: i32,
    due_wall_ms: f64,
    then: Box<dyn FnOnce()>,
}

thread_local! {
    /// All timers that have not run yet.
    static TIMERS: RefCell<Vec<Timer>> = const { RefCell::new(Vec::new()) };
    static NUMBERS: Cell<u32> = const { Cell::new(0) };
    /// The function that the browser calls for each timer, with its number.
    static RUNS_OUT: Function = Closure::<dyn FnMut(u32)>::new(run_out).into_js_value().unchecked_into();
}

/// Calls `then` once, after `ms` wall milliseconds. In a hidden page, the next message after this time does it if the
/// browser is late. Returns the timer's number.
pub fn after(ms: i32, then: impl FnOnce() + 'static) -> u32 {
    let number = NUMBERS.get();
    NUMBERS.set(number.wrapping_add(1));
    let handle = RUNS_OUT
        .with(|runs_out| window().set_timeout_with_callback_and_timeout_and_arguments_1(runs_out, ms, &number.into()));
    let timer = Timer {
        number,
        handle: handle.unwrap_or_default(),
        due_wall_ms: wall_ms() + f64::from(ms),
        then: Box::new(then),
    };
    TIMERS.with_borrow_mut(|timers| timers.push(timer));
    number
}

/// Cancels a timer, unless it has run.
pub fn cancel(number: u32) {
    remove_timer(number);
}

/// Removes and returns a timer that has not run yet.
fn remove_timer(number: u32) -> Option<Timer> {
    let timer = TIMERS.with_borrow_mut(|timers| {
        let position = timers.iter().position(|timer| timer.number == number)?;
        Some(timers.swap_remove(position))
    })?;
    window().clear_timeout_with_handle(timer.handle);
    Some(timer)
}

fn run_out(number: u32) {
    if let Some(timer) = remove_timer(number) {
        (timer.then)();
    }
}

/// Runs the overdue timers of a hidden page. Call this after each message from a Worker.
///
/// Browsers run the timers of a hidden page once a second at most, and after a while once a minute. They do not delay
/// messages or the timers of Workers.
pub(crate) fn catch_up() {
    if !document().hidden() {
        return;
    }
    let now = wall_ms();
    let overdue: Vec<u32> = TIMERS.with_borrow(|timers| {
        let overdue = timers.iter().filter(|timer| timer.due_wall_ms <= now);
        overdue.map(|timer| timer.number).collect()
    });
    overdue.into_iter().for_each(run_out);
}

/// A timer that can be moved to an earlier time. While it is set, it holds its number and its wall time in
/// milliseconds.
#[derive(Default)]
pub(crate) struct Alarm(Rc<Cell<Option<(u32, f64)>>>);

impl Alarm {
    /// Calls `then` at a wall time in milliseconds, unless an earlier call is set already. That call can then set the
    /// alarm again. Most calls only move a deadline back, and cost nothing this way.
    pub(crate) fn set_at(&self, due_wall_ms: f64, then: impl FnOnce() + 'static) {
        match self.0.get() {
            Some((_, due)) if due <= due_wall_ms => return,
            Some((number, _)) => drop(remove_timer(number)),
            None => {}
        }
        let alarm = Rc::clone(&self.0);
        let number = after((due_wall_ms - wall_ms()).ceil() as i32 + 1, move || {
            alarm.set(None);
            then();
        });
        self.0.set(Some((number, due_wall_ms)));
    }
}

/// Calls `then` as soon as the current frame is drawn.
pub fn after_frame(then: impl FnOnce() + 'static) {
    let Ok(channel) = web_sys::MessageChannel::new() else {
        after(0, then);
        return;
    };
    let (receiver, sender) = (channel.port1(), channel.port2());
    let closure = Closure::once_into_js(move || {
        channel.port1().close();
        then();
    });
    receiver.set_onmessage(Some(closure.unchecked_ref()));
    let _ = sender.post_message(&JsValue::NULL);
}

/// Calls `then` before the next frame is drawn.
pub fn next_frame(then: impl FnOnce() + 'static) {
    let closure = Closure::once_into_js(then);
    let _ = window().request_animation_frame(closure.unchecked_ref());
}

/// Returns the finite number at the beginning of a text. This uses the browser's parser, because Rust's would make the
/// page larger.
pub fn number(text: &str) -> Option<f64> {
    Some(js_sys::parse_float(text)).filter(|number| number.is_finite())
}

/// Returns a field of an object, or `undefined`.
pub fn get(object: &JsValue, name: &str) -> JsValue {
    Reflect::get(object, &name.into()).unwrap_or(JsValue::UNDEFINED)
}

/// Calls `reject` if a promise fails. Otherwise a caller could wait forever.
pub(crate) fn on_rejection(promise: &JsValue, reject: &Function) {
    if let Ok(then) = get(promise, "then").dyn_into::<Function>() {
        let _ = then.call2(promise, &JsValue::UNDEFINED, reject);
    }
}

/// Returns the message of a thrown value.
pub fn error_text(error: &JsValue) -> String {
    let message = get(error, "message").as_string();
    message.or_else(|| error.as_string()).unwrap_or_else(|| format!("{error:?}"))
}

/// Reports whether the page is part of another page, which then has the address line.
pub fn is_framed() -> bool {
    window().parent().ok().flatten().as_ref() != Some(&window())
}

/// Opens another address. In a frame, this adds nothing to the history, which belongs to the page around it.
pub(crate) fn go_to(address: &str) -> Result<(), JsValue> {
    let location = window().location();
    if is_framed() { location.replace(address) } else { location.assign(address) }
}

/// Removes what follows `#` from the address, without a step in the history.
pub fn remove_hash() {
    let (location, history) = (window().location(), window().history());
    if let (Ok(address), Ok(history)) = (location.href(), history) {
        let _ = history.replace_state_with_url(&JsValue::NULL, "", address.split('#').next());
    }
}

/// Removes the fields with these names from the address, without a step in the history.
pub fn remove_fields(names: &[&str]) {
    let address = window().location().href().and_then(|href| web_sys::Url::new(&href));
    let (Ok(address), Ok(history)) = (address, window().history()) else {
        return;
    };
    for name in names.iter().filter(|name| address.search_params().has(name)) {
        address.search_params().delete(name);
        let state = history.state().unwrap_or(JsValue::NULL);
        let _ = history.replace_state_with_url(&state, "", Some(&address.href()));
    }
}

/// Returns a random seed.
pub fn seed() -> u64 {
    let mut bytes = [0; 8];
    // Without random numbers, the clock still gives different seeds to different nodes.
    if getrandom::fill(&mut bytes).is_err() {
        return wall_ms().to_bits();
    }
    u64::from_le_bytes(bytes)
}

/// Saves a file as a download.
pub fn download(name: &str, file: &JsValue) -> Result<(), JsValue> {
    let url = web_sys::Url::create_object_url_with_blob(file.unchecked_ref())?;
    let anchor: web_sys::HtmlAnchorElement = document().create_element("a")?.unchecked_into();
    anchor.set_href(&url);
    anchor.set_download(name);
    anchor.click();
    // By then, the browser has read the file.
    after(10_000, move || {
        let _ = web_sys::Url::revoke_object_url(&url);
    });
    Ok(())
}

fn match_media(query: &str) -> bool {
    let list = window().match_media(query);
    list.ok().flatten().is_some_and(|list| list.matches())
}

/// Reports whether a person has asked the system for less motion.
pub fn prefers_reduced_motion() -> bool {
    match_media("(prefers-reduced-motion: reduce)")
}

/// Reports whether the main pointer is a finger.
pub fn is_touch() -> bool {
    match_media("(pointer: coarse)")
}
