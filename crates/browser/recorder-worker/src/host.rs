//! The loop around the [`Recorder`] in a Web Worker. It starts at `start_recorder`.
//!
//! It passes the page's messages and the nodes' inputs to the recorder, and everything that the recorder returns to the page. All messages of
//! one turn go to the page together.
//!
//! No node ever waits for the recorder. It works for a few milliseconds and then rests, because the nodes need the processor. So it can fall
//! behind the nodes; the page then says how far. For the same reason it rests after each picture of the timeline, except when a person has
//! changed the view: see [`Host::paint`]. While the cluster is idle, it works and paints four times a second, and soon only once. If the page
//! does not show its timeline, it then asks for no frames.

mod canvas;
mod cluster_files;
mod file_parts;
mod files;
mod lazy_code;

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;

use js_sys::{Object, Reflect, Uint8Array};
use node::batch::ClockOffset;
use node::clock::Clock;
use node::codec;
use page_protocol::{FromRecorder, Question, Request, ToRecorder};
use raft_core::NodeId;
use recorder::{BUILD, FileCommand, FilePart, Recorder};
use translation::Catalogue;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Blob, DedicatedWorkerGlobalScope, MessageEvent, MessagePort, OffscreenCanvas};

use canvas::Sheet;
use file_parts::FileParts;

/// How long the recorder works at once, and how long it then leaves the processor to the nodes, in wall milliseconds.
const WORK_MS: f64 = 4.0;
const REST_MS: i32 = 8;
/// How long it waits for further inputs before it starts to work, in wall milliseconds.
const GATHER_MS: i32 = 12;
/// The same while the cluster is idle and the page has sent nothing for [`ALERT_MS`].
const CALM_GATHER_MS: i32 = 240;
const ALERT_MS: f64 = 1_000.0;
/// So long after the page's last message, an idle timeline is painted only once a second. In wall milliseconds.
const WATCHED_MS: f64 = 3_000.0;
/// How long it works at once while a person waits for a file or an answer, in wall milliseconds.
const BUSY_MS: f64 = 40.0;
/// The shortest rest after a picture of a running cluster, in wall milliseconds.
const FRAME_MS: f64 = 50.0;
/// How long it waits for a frame of the screen before it sends updates without one, in wall milliseconds.
const NO_FRAME_MS: i32 = 250;
/// The rest after a picture of a running cluster, as a multiple of the time that the picture took.
const PAINT_REST: f64 = 9.0;
/// The longest rest after a picture, in wall milliseconds. With a longer one, the timeline would seem to stand still.
const PAINT_REST_MS_MAX: f64 = 250.0;
/// How many steps the recorder replays between two looks at the clock.
const STEPS: usize = 256;
/// The interval between two checks of the clients' answers, in wall milliseconds.
const JUDGE_EVERY_MS: i32 = 1_000;
/// How long it waits for the last inputs of a terminated Worker: this number of turns of the event loop, and the length of each in wall
/// milliseconds.
const LAST_INPUTS_TURNS: u32 = 10;
const LAST_INPUTS_MS: i32 = 30;
/// The most turns that it waits for inputs that the Worker is known to have posted.
const POSTED_INPUTS_TURNS: u32 = 100;

/// Starts the recorder in its Worker.
#[wasm_bindgen]
#[allow(unreachable_pub, reason = "JavaScript calls it")]
pub fn start_recorder() {
    console_error_panic_hook::set_once();
    let host = Rc::new(Host::default());
    let receiver = Rc::clone(&host);
    let on_message =
        Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| receiver.handle_message(&event.data()));
    scope().set_onmessage(Some(on_message.as_ref().unchecked_ref()));
    on_message.forget();
    host.send(FromRecorder::Ready { build: BUILD.to_owned(), wall_ms: host.wall_ms() });
}

fn scope() -> DedicatedWorkerGlobalScope {
    js_sys::global().unchecked_into()
}

/// The port to which one boot of a node posts its inputs, and the closure that receives them.
struct Port {
    life: (NodeId, u32),
    port: MessagePort,
    _on_message: Closure<dyn FnMut(MessageEvent)>,
}

#[derive(Default)]
struct Host {
    /// How far the Worker's wall clock is ahead of the page's, in milliseconds, as far as that is known.
    ahead_ms: Cell<f64>,
    /// `None` until the page sends [`ToRecorder::Begin`].
    recorder: RefCell<Option<Recorder>>,
    /// The name of this copy of the site, from [`ToRecorder::Begin`].
    site: RefCell<String>,
    /// The file commands that wait, in order.
    commands: RefCell<VecDeque<FileCommand>>,
    runs_commands: Cell<bool>,
    fetches_features: Cell<bool>,
    working: Cell<bool>,
    /// The timer that starts the next work, while the cluster is idle.
    calm_timer: Cell<Option<i32>>,
    /// When the page sent its last message, in wall milliseconds.
    heard_ms: Cell<f64>,
    /// Whether a frame of the screen was requested, and the timer that replaces it if the page is hidden.
    framed: Cell<bool>,
    no_frame: Cell<Option<i32>>,
    /// The page's canvas for the timeline; `None` if the browser cannot draw in a Worker.
    sheet: RefCell<Option<Sheet>>,
    /// Until when the progress of time alone does not cause a new picture, in wall milliseconds.
    rests_until_ms: Cell<f64>,
    /// The file that is being created.
    file: FileParts,
    ports: RefCell<Vec<Port>>,
    /// Boots whose Worker was terminated and whose last inputs can still arrive.
    ending: RefCell<Vec<(NodeId, u32)>>,
    /// Inputs of later boots of these nodes. They wait until the earlier boot has ended: otherwise the new boot would seem to replace it at once.
    held: RefCell<Vec<(NodeId, u32, Vec<u8>)>>,
}

impl Host {
    /// Handles a message from the page. A port or a canvas comes beside its bytes; the catalogue of a language comes alone.
    fn handle_message(self: &Rc<Self>, data: &JsValue) {
        let file = Reflect::get(data, &"catalogue".into()).ok().and_then(|file| file.as_string());
        if let Some(Ok(catalogue)) = file.as_deref().map(Catalogue::parse) {
            self.with(|recorder| recorder.recording.set_language(catalogue));
        }
        let Some(bytes) = bytes_of(data) else { return };
        let message = match codec::decode::<ToRecorder>(&bytes) {
            Ok(message) => message,
            Err(why) => {
                return self.send(FromRecorder::OtherVersion(format!(
                    "The page and its recorder have different versions ({why}). Reload the page."
                )));
            }
        };
        match message {
            ToRecorder::Begin { members, founders, clock, ahead_ms_least, site, directory, link } => {
                let ahead = ClockOffset { least_ms: ahead_ms_least, most_ms: self.wall_ms() - clock.wall_ms };
                self.ahead_ms.set(ahead.estimate_ms());
                let canvas = Reflect::get(data, &"canvas".into()).ok();
                let sheet = canvas.and_then(|canvas| Sheet::new(canvas.dyn_into().ok()?));
                if sheet.is_none() {
                    self.send(FromRecorder::Notice(
                        "This browser cannot draw in a Worker, so the timeline stays empty. You can still save it as an SVG.".to_owned(),
                    ));
                }
                *self.sheet.borrow_mut() = sheet;
                self.create_recorder(members, founders, Clock::new(clock), link);
                self.site.replace(site);
                self.load_files(directory);
            }
            ToRecorder::Attach { node, boot } => {
                let port = Reflect::get(data, &"port".into()).ok().and_then(|port| port.dyn_into().ok());
                if let Some(port) = port {
                    self.attach(node, boot, port);
                }
            }
            ToRecorder::Ended { node, boot, at } => {
                self.with(|recorder| recorder.recording.ends_soon(node, boot, at));
                self.ending.borrow_mut().push((node, boot));
                self.end_after_turns(1, (node, boot), message);
            }
            ToRecorder::Ask { number, question: Question::UnusedClusters { own } } => self.find_unused(number, own),
            ToRecorder::Do(Request::DeleteUnused { own, names }) => self.delete_unused(own, names),
            message => self.pass_on(message),
        }
    }

    /// Ends a boot when its last inputs have had their turns of the event loop, however long the recorder was busy. `turn` counts from 1. After
    /// that, it records the inputs of later boots that had to wait.
    fn end_after_turns(self: &Rc<Self>, turn: u32, life: (NodeId, u32), ended: ToRecorder) {
        self.after(LAST_INPUTS_MS, move |host| {
            let awaits = host.recorded(|recorder| recorder.recording.awaits_segments(life.0, life.1)) == Some(true);
            if turn < LAST_INPUTS_TURNS || awaits && turn < POSTED_INPUTS_TURNS {
                return host.end_after_turns(turn + 1, life, ended);
            }
            host.pass_on(ended);
            host.ending.borrow_mut().retain(|known| *known != life);
            // Nothing more arrives at these ports. Dropping their closures is safe here: a timer runs now, and none of them.
            for over in host.ports.borrow_mut().extract_if(.., |known| known.life == life) {
                over.port.set_onmessage(None);
                over.port.close();
            }
            for (node, boot, bytes) in host.held.take() {
                host.record_segment(node, boot, bytes);
            }
        });
    }

    /// Records inputs of a node, or stores them until the node's earlier boot has ended.
    fn record_segment(self: &Rc<Self>, node: NodeId, boot: u32, bytes: Vec<u8>) {
        let is_before = |(of, latest): &(NodeId, u32)| *of == node && *latest < boot;
        if self.ending.borrow().iter().any(is_before) {
            return self.held.borrow_mut().push((node, boot, bytes));
        }
        self.recorded(|recorder| recorder.recording.add_encoded_segment(node, boot, &bytes));
        self.work();
    }

    fn create_recorder(self: &Rc<Self>, members: Vec<NodeId>, founders: u8, clock: Clock, link: Option<String>) {
        let mut recorder = Recorder::without_features(members, clock, recorder::KEPT_BYTES_MAX);
        recorder.recording.set_founders(founders);
        recorder.recording.work_in_steps();
        if let Some(base64) = link {
            recorder.open_link(&base64);
        }
        *self.recorder.borrow_mut() = Some(recorder);
        self.judge();
    }

    /// Checks the clients' answers now and then every [`JUDGE_EVERY_MS`].
    fn judge(self: &Rc<Self>) {
        let since_ms = self.wall_ms();
        self.with(Recorder::judge);
        self.record_duration("judge", since_ms);
        self.work();
        self.after(JUDGE_EVERY_MS, Host::judge);
    }

    /// Listens to the port to which a boot of a node posts its inputs.
    fn attach(self: &Rc<Self>, node: NodeId, boot: u32, port: MessagePort) {
        let host = Rc::clone(self);
        let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            let bytes = event.data().dyn_ref::<Uint8Array>().map(Uint8Array::to_vec);
            host.record_segment(node, boot, bytes.unwrap_or_default());
        });
        port.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        self.ports.borrow_mut().push(Port { life: (node, boot), port, _on_message: on_message });
    }

    /// Passes a message of the page to the recorder.
    fn pass_on(self: &Rc<Self>, message: ToRecorder) {
        self.at_once(|recorder| recorder.receive(message));
    }

    /// Changes the recorder, and lets it work without the delay of an idle cluster.
    fn at_once(self: &Rc<Self>, act: impl FnOnce(&mut Recorder)) {
        self.with(act);
        self.heard_ms.set(self.wall_ms());
        if let Some(timer) = self.calm_timer.take() {
            scope().clear_timeout_with_handle(timer);
            self.working.set(false);
        }
        self.work();
        self.frame();
    }

    /// Calls the recorder, if there is one, and passes on everything that it returns.
    fn with(self: &Rc<Self>, act: impl FnOnce(&mut Recorder)) {
        let commands = self.recorded(|recorder| {
            act(recorder);
            recorder.recording.take_file_commands()
        });
        self.flush_output();
        self.make_png();
        self.fetch_features();
        if let Some(commands) = commands.filter(|commands| !commands.is_empty()) {
            self.run_commands(commands);
        }
    }

    /// Calls the recorder, if there is one, and leaves its output for later.
    fn recorded<T>(&self, act: impl FnOnce(&mut Recorder) -> T) -> Option<T> {
        self.recorder.borrow_mut().as_mut().map(act)
    }

    /// Starts to replay recorded inputs, unless that is already running.
    fn work(self: &Rc<Self>) {
        if self.working.replace(true) {
            return;
        }
        // Inputs that arrive within a moment are replayed together.
        if self.is_calm() {
            let gather_ms = if self.is_seen() && self.wall_ms() - self.heard_ms.get() < WATCHED_MS {
                CALM_GATHER_MS
            } else {
                JUDGE_EVERY_MS
            };
            self.calm_timer.set(Some(self.after(gather_ms, Host::work_and_rest)));
        } else {
            self.after(GATHER_MS, Host::work_and_rest);
        }
    }

    fn is_calm(&self) -> bool {
        self.wall_ms() - self.heard_ms.get() > ALERT_MS && self.recorded(|recorder| recorder.is_calm()) == Some(true)
    }

    /// Reports whether the page shows the recorder's timeline.
    fn is_seen(&self) -> bool {
        self.recorded(|recorder| recorder.recording.size().1 > 0.0) == Some(true)
    }

    /// Works for a few milliseconds, and again after a rest if more work remains.
    fn work_and_rest(self: &Rc<Self>) {
        self.calm_timer.set(None);
        let is_busy = self.recorded(|recorder| recorder.is_busy()).unwrap_or_default();
        let until = self.wall_ms() + if is_busy { BUSY_MS } else { WORK_MS };
        let more = loop {
            let more = self.recorded(|recorder| recorder.work(STEPS)).unwrap_or_default();
            if !more || self.wall_ms() >= until {
                break more;
            }
        };
        self.flush_output();
        self.make_png();
        if more {
            self.after(REST_MS, Host::work_and_rest);
        } else {
            self.working.set(false);
        }
        if self.is_calm() && !self.is_seen() {
            self.show();
        } else {
            self.frame();
        }
    }

    /// Updates the page and paints the timeline before the next frame of the screen. A hidden page has no frames. It gets its updates after a moment
    /// all the same, so that scripts get their answers, but nothing is painted.
    fn frame(self: &Rc<Self>) {
        if !self.framed.replace(true) {
            let host = Rc::clone(self);
            let draw = Closure::once_into_js(move || {
                host.framed.set(false);
                if let Some(timer) = host.no_frame.take() {
                    scope().clear_timeout_with_handle(timer);
                }
                host.show();
                host.paint();
            });
            let _ = scope().request_animation_frame(draw.unchecked_ref());
        }
        if self.no_frame.get().is_none() {
            let timer = self.after(NO_FRAME_MS, |host| {
                host.no_frame.set(None);
                host.show();
            });
            self.no_frame.set(Some(timer));
        }
    }

    fn show(self: &Rc<Self>) {
        let wall_ms = self.wall_ms();
        let looks = self.recorded(|recorder| recorder.recording.wants_look()).unwrap_or_default();
        self.with(|recorder| recorder.frame(wall_ms));
        if looks {
            self.record_duration("look", wall_ms);
        }
    }

    /// Paints the timeline if it has changed.
    ///
    /// The effect of a gesture is painted at once. If only time has passed, the next picture waits until the rest after the last one is over: nine
    /// times as long as that picture took, because the nodes need the processor.
    fn paint(self: &Rc<Self>) {
        let sheet = self.sheet.borrow();
        let mut recorder = self.recorder.borrow_mut();
        let (Some(sheet), Some(recorder)) = (sheet.as_ref(), recorder.as_mut()) else {
            return;
        };
        let started = self.wall_ms();
        if !recorder.recording.wants_paint()
            || (!recorder.recording.timeline_was_touched() && started < self.rests_until_ms.get())
        {
            return;
        }
        if let Some(mut surface) = sheet.ready(recorder.recording.size()) {
            recorder.recording.paint(&mut surface);
        }
        recorder.recording.record_duration("paint", ((self.wall_ms() - started) * 1_000.0) as u64);
        self.rests_until_ms.set(f64::INFINITY);
        // By then, the browser has drawn the picture. That can take longer than the calls that describe it.
        self.after(0, move |host| host.rest_from_painting(started));
    }

    /// Starts the rest after a picture, now that it is on the screen.
    fn rest_from_painting(self: &Rc<Self>, started_ms: f64) {
        let now_ms = self.wall_ms();
        let rest_ms = ((now_ms - started_ms) * PAINT_REST).clamp(FRAME_MS, PAINT_REST_MS_MAX);
        self.rests_until_ms.set(now_ms + rest_ms);
        if self.is_calm() {
            // A picture follows each piece of work.
            self.work();
        } else if self.recorded(|recorder| recorder.recording.wants_paint()).unwrap_or_default() {
            self.after(rest_ms.ceil() as i32, Host::frame);
        }
    }

    /// Fetches the code of the features if the recorder needs it.
    fn fetch_features(self: &Rc<Self>) {
        if self.recorded(|recorder| recorder.wants_features()) == Some(true) && !self.fetches_features.replace(true) {
            self.spawn(async |host| {
                let features = lazy_code::load_features().await;
                host.fetches_features.set(false);
                host.at_once(|recorder| recorder.take_features(features));
            });
        }
    }

    /// Saves the timeline as a PNG if a person requested that. It is drawn at once on a separate canvas, because the page's canvas is not painted
    /// while the page is hidden.
    fn make_png(self: &Rc<Self>) {
        let Some(name) = self.recorded(|recorder| recorder.files.take_wanted_png()).flatten() else {
            return;
        };
        self.spawn(async move |host| match host.png().await {
            Ok(blob) => host.send_file(format!("{name}.png"), &blob),
            Err(_) => host.send(FromRecorder::Notice(
                "The browser could not create the PNG. The timeline may be too large for it; save it as an SVG instead.".to_owned(),
            )),
        });
    }

    async fn png(&self) -> Result<Blob, JsValue> {
        let blob = {
            let recorder = self.recorder.borrow();
            let recorder = recorder.as_ref().ok_or(JsValue::NULL)?;
            let (width, height, ratio) = recorder.recording.picture_size();
            let canvas = OffscreenCanvas::new((width * ratio) as u32, (height * ratio) as u32)?;
            let sheet = Sheet::new(canvas).ok_or(JsValue::NULL)?;
            let mut surface = sheet.ready((width, height, ratio)).ok_or(JsValue::NULL)?;
            recorder.recording.paint_picture(&mut surface);
            sheet.canvas().convert_to_blob()?
        };
        Ok(JsFuture::from(blob).await?.unchecked_into())
    }

    /// Stores the duration of work that started at `started_ms`, in wall milliseconds.
    fn record_duration(&self, what: &'static str, started_ms: f64) {
        let took_us = ((self.wall_ms() - started_ms) * 1_000.0) as u64;
        self.recorded(|recorder| recorder.recording.record_duration(what, took_us));
    }

    /// Posts the recorder's messages to the page in one message, and collects the parts of files.
    fn flush_output(&self) {
        let Some((messages, parts)) =
            self.recorded(|recorder| (recorder.recording.take_out(), recorder.files.take_parts()))
        else {
            return;
        };
        if !messages.is_empty() {
            self.post(&messages, None);
        }
        for part in parts {
            match part {
                FilePart::Bytes(bytes) => self.file.put(&bytes),
                FilePart::End { name, mime } => match self.file.finish(mime) {
                    Ok(blob) => self.send_file(name, &blob),
                    Err(_) => self
                        .send(FromRecorder::Notice(format!("{name} was not saved: the browser has no space for it."))),
                },
                FilePart::Nothing => self.file.discard(),
            }
        }
    }

    /// Has the page save a file.
    fn send_file(&self, name: String, file: &Blob) {
        self.post(&[FromRecorder::File { name }], Some(file));
    }

    fn send(&self, message: FromRecorder) {
        self.post(&[message], None);
    }

    /// Posts messages to the page, with a file if there is one.
    fn post(&self, messages: &[FromRecorder], file: Option<&Blob>) {
        let parcel = Object::new();
        let bytes = Uint8Array::from(codec::encode(&messages).as_slice());
        let _ = Reflect::set(&parcel, &"bytes".into(), &bytes);
        if let Some(file) = file {
            let _ = Reflect::set(&parcel, &"file".into(), file);
        }
        let _ = scope().post_message(&parcel);
    }

    /// Calls `act` once, after so many wall milliseconds. Returns the handle of the timer.
    fn after(self: &Rc<Self>, ms: i32, act: impl FnOnce(&Rc<Host>) + 'static) -> i32 {
        let host = Rc::clone(self);
        let act = Closure::once_into_js(move || act(&host));
        scope()
            .set_timeout_with_callback_and_timeout_and_arguments_0(act.unchecked_ref(), ms)
            .expect("a timer with a function can always be set")
    }

    /// Runs an async function in the background.
    fn spawn(self: &Rc<Self>, act: impl AsyncFnOnce(Rc<Host>) + 'static) {
        let host = Rc::clone(self);
        wasm_bindgen_futures::spawn_local(async move { act(host).await });
    }

    /// Returns the wall time of the page's clock in milliseconds, as far as the difference between the two clocks is known.
    fn wall_ms(&self) -> f64 {
        let performance = scope().performance();
        let own_ms = performance.map_or(0.0, |performance| performance.time_origin() + performance.now());
        own_ms - self.ahead_ms.get()
    }
}

fn bytes_of(data: &JsValue) -> Option<Vec<u8>> {
    let bytes = Reflect::get(data, &"bytes".into()).ok()?;
    Some(bytes.dyn_into::<Uint8Array>().ok()?.to_vec())
}
