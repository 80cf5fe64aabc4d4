//! The dialog in the page. It starts a Worker for each reading, and keeps the previous one until the new one has an answer.

mod action;
mod answers;
mod dom;
mod frame;
mod patterns;
mod preview;
mod quotes;
mod saving;
mod timeline;
mod typed;

use std::cell::RefCell;

use js_sys::{Array, Function, Uint8Array};
use readers::{Files, PATTERNS_ENDING};
use translation::link::{LENGTH_WITHOUT_WARNING, Link, Target};
use translation::{Catalogue, Translator};
use wasm_bindgen::prelude::*;
use web_sys::{Blob, Element, Event, HtmlDialogElement, HtmlElement, HtmlInputElement, MessageEvent, Worker};

use crate::protocol::{Extent, Gesture, Report, Request, Response, Rule, Side};
use action::Action;
use dom::{El, ROOT, document, el, part, window};

/// The text before the files in a link.
const IN_LINK: &str = "#raft-logs=";

/// Files with their patterns.
#[derive(Clone, Default)]
struct Opened {
    /// Pairs of a name and a `Blob`.
    files: Array,
    /// The patterns after each change, oldest first. Without any, the files have their own, or they are guessed.
    patterns: Vec<String>,
}

#[derive(Default)]
struct State {
    /// Starts a Worker of the site, given the name of its script and its own name.
    start_worker: Option<Function>,
    /// Packs the page into one file: see `www/save-page.js`.
    pack_page: Option<Function>,
    shown: Option<(Worker, Opened)>,
    reading: Option<(Worker, Opened)>,
    /// The numbers of these two readings. A Worker that was ended can still have messages on their way.
    readings: u32,
    shown_reading: u32,
    /// The Worker that makes our own run.
    comparing: Option<Worker>,
}

thread_local! {
    static STATE: RefCell<State> = RefCell::default();
}

/// Creates the dialog. `catalogue` has the texts of the page's language, or none for English.
#[wasm_bindgen]
#[allow(unreachable_pub, reason = "JavaScript calls it")]
pub fn create_dialog(start_worker: Function, pack_page: Function, catalogue: &str) {
    console_error_panic_hook::set_once();
    dom::TRANSLATOR.set(
        Catalogue::parse(catalogue).ok().filter(|_| !catalogue.is_empty()).map(Translator::new).unwrap_or_default(),
    );
    STATE.with_borrow_mut(|state| (state.start_worker, state.pack_page) = (Some(start_worker), Some(pack_page)));
    let dialog = frame::create(send).on("click", |event: Event| {
        let control =
            event.target().and_then(|target| target.dyn_into::<Element>().ok()?.closest("[data-action]").ok()?);
        let action = control.and_then(|control| serde_json::from_str(&control.get_attribute("data-action")?).ok());
        action.into_iter().for_each(act);
    });
    // The page's keys crash nodes and move its own timeline.
    let dialog = dialog.on("keydown", |event: Event| event.stop_propagation()).on("close", |_: Event| forget_link());
    document().body().into_iter().for_each(|body| drop(body.append_with_node_1(&dialog.0)));
    typed::keep();
    part(".share-all").on("change", |_: Event| {
        let is_all = part(".share-all").get("checked").is_truthy();
        preview::ask(if is_all { Extent::Everything } else { Extent::Used }, send);
    });
    part(".run-choice")
        .on("change", |_: Event| send(Request::Choose(part(".run-choice").value().parse().unwrap_or_default())));
    for chooser in [".choose-files", ".choose-folder"] {
        part(chooser).on("change", move |_: Event| {
            let input: HtmlInputElement = part(chooser).0.unchecked_into();
            let chosen = input.files().into_iter().flat_map(|all| (0..all.length()).filter_map(move |at| all.get(at)));
            let named = |file: web_sys::File| {
                let path = js_sys::Reflect::get(&file, &"webkitRelativePath".into()).ok().filter(JsValue::is_truthy);
                Array::of2(&path.unwrap_or_else(|| file.name().into()), &file)
            };
            open_files(chosen.map(named).collect());
            input.set_value("");
        });
    }
}

/// Shows the dialog as it was.
#[wasm_bindgen]
#[allow(unreachable_pub, reason = "JavaScript calls it")]
pub fn show_dialog() {
    let dialog = document().get_element_by_id(ROOT).map(JsCast::unchecked_into::<HtmlDialogElement>);
    if let Some(dialog) = dialog.filter(|dialog| !dialog.open()) {
        let _ = dialog.show_modal();
        part(if part(".begin").is_shown() { ".primary" } else { ".dismiss" }).focus();
    }
}

/// Shows the dialog, and reads files: pairs of a name and a `Blob`. Patterns alone are for the files that are open.
#[wasm_bindgen]
#[allow(unreachable_pub, reason = "JavaScript calls it")]
pub fn open_files(files: Array) {
    show_dialog();
    let has_patterns =
        |pair: &JsValue| Array::from(pair).get(0).as_string().is_some_and(|name| name.ends_with(PATTERNS_ENDING));
    let files = match opened() {
        _ if files.length() == 0 => return frame::say("There is no file to open.", false),
        Some(opened) if files.iter().all(|pair| has_patterns(&pair)) => opened.files.concat(&files),
        _ => files,
    };
    read(Opened { files, patterns: Vec::new() });
}

/// Shows the dialog, and reads the files in the Base64 characters of a link.
#[wasm_bindgen]
#[allow(unreachable_pub, reason = "JavaScript calls it")]
pub fn open_link(base64: &str) {
    let bytes = Uint8Array::from(&crate::link::bundle_of(base64)[..]);
    let blob = Blob::new_with_u8_array_sequence(&Array::of1(&bytes)).unwrap_throw();
    open_files(Array::of1(&Array::of2(&dom::translated("The link").into(), &blob)));
}

/// Shows the dialog, and reads pasted lines. They are added to the files that are open, if these were pasted too.
#[wasm_bindgen]
#[allow(unreachable_pub, reason = "JavaScript calls it")]
pub fn open_text(text: &str) {
    let is_pasted =
        |opened: &Opened| opened.files.iter().all(|pair| !Array::from(&pair).get(1).is_instance_of::<web_sys::File>());
    let latest =
        STATE.with_borrow(|state| state.reading.as_ref().or(state.shown.as_ref()).map(|(_, opened)| opened.clone()));
    let earlier = latest.filter(is_pasted).filter(|_| part(".run").is_shown()).unwrap_or_default().files;
    let name = dom::translated(&format!("pasted {}", earlier.length() + 1));
    let blob = Blob::new_with_str_sequence(&Array::of1(&text.into())).unwrap_throw();
    open_files(earlier.concat(&Array::of1(&Array::of2(&name.into(), &blob))));
}

fn opened() -> Option<Opened> {
    STATE.with_borrow(|state| state.shown.as_ref().map(|(_, opened)| opened.clone()))
}

/// Starts a Worker. `failure` is what the dialog says if it stops.
fn start_worker(
    script: &str,
    name: &str,
    failure: &'static str,
    on_message: impl Fn(JsValue) + 'static,
) -> Option<Worker> {
    let start = STATE.with_borrow(|state| state.start_worker.clone())?;
    let worker: Worker = start.call2(&JsValue::NULL, &script.into(), &name.into()).ok()?.unchecked_into();
    let on_message = Closure::<dyn Fn(MessageEvent)>::new(move |event: MessageEvent| on_message(event.data()));
    worker.set_onmessage(Some(on_message.into_js_value().unchecked_ref()));
    let on_error = Closure::<dyn Fn(Event)>::new(move |event: Event| {
        event.prevent_default();
        frame::say(failure, false);
    });
    worker.set_onerror(Some(on_error.into_js_value().unchecked_ref()));
    Some(worker)
}

fn read(opened: Opened) {
    cancel();
    let bytes: f64 = opened.files.iter().map(|pair| Array::from(&pair).get(1).unchecked_into::<Blob>().size()).sum();
    if let Err(problem) = Files::check_size(opened.files.length() as usize, bytes as u64) {
        return frame::say(&problem.to_string(), false);
    }
    frame::say("Reading the files…", true);
    let number = STATE.with_borrow(|state| state.readings);
    let failure = "The reader has stopped. The files may need more memory than the browser gives, or part of the page did not load.";
    let worker = start_worker("viewer-worker.js", "viewer", failure, move |data| {
        let response = data.as_string().and_then(|text| serde_json::from_str(&text).ok());
        response.into_iter().for_each(|response| receive(number, response));
    });
    if let Some(worker) = worker {
        let _ = worker.post_message(&Array::of2(&opened.files, &opened.patterns.last().cloned().into()));
        STATE.with_borrow_mut(|state| state.reading = Some((worker, opened)));
    }
}

/// Ends the reading. What was shown before stays.
fn cancel() {
    STATE.with_borrow_mut(|state| {
        state.reading.take().into_iter().for_each(|(worker, _)| worker.terminate());
        state.readings += 1;
    });
    frame::say("", false);
}

fn send(request: Request) {
    post(&serde_json::to_string(&request).expect("a request is JSON").into());
}

fn post(message: &JsValue) {
    STATE.with_borrow(|state| state.shown.iter().for_each(|(worker, _)| drop(worker.post_message(message))));
}

fn receive(number: u32, response: Response) {
    let (is_new, is_shown) =
        STATE.with_borrow(|state| (state.reading.is_some() && number == state.readings, number == state.shown_reading));
    match response {
        Response::Progress(share) if is_new => drop(part(".state-line progress").attr("value", &share.to_string())),
        Response::Failed(why) if is_new => {
            cancel();
            frame::say(&why, false);
        }
        Response::Report(report) if is_new => {
            let has_new_files = STATE.with_borrow_mut(|state| {
                let (new, old) = (state.reading.take(), state.shown.take());
                old.iter().for_each(|(worker, _)| worker.terminate());
                let has_new_files = old.map(|(_, it)| it.files) != new.as_ref().map(|(_, it)| it.files.clone());
                (state.shown, state.shown_reading) = (new, number);
                has_new_files
            });
            frame::say("", false);
            show_report(&report, has_new_files);
        }
        _ if !is_shown => {}
        Response::Report(report) => show_report(&report, false),
        Response::Ours(violation) => drop(part(".ours-violation").cleared().say(&violation)),
        Response::Frame(side, frame) => timeline::show(side, &frame),
        Response::Lines(lines) => timeline::show_lines(&lines),
        Response::Patterns(Some(text)) => change_patterns(Some(text)),
        Response::Patterns(None) => frame::say(
            "The selected part does not suit. A term needs its number, a vote its candidate, a log its square brackets, and a role some words.",
            false,
        ),
        Response::Preview(shared) => preview::show(&shared),
        Response::Link(base64) => show_link(base64),
        Response::Page(base64) => {
            let pack = STATE.with_borrow(|state| state.pack_page.clone());
            pack.into_iter().for_each(|pack| saving::save_page(&pack, &base64));
        }
        Response::Progress(_) | Response::Failed(_) => {}
    }
}

fn show_report(report: &Report, has_new_files: bool) {
    frame::show_begin(false);
    compare(None);
    let (files, lines) = report.size;
    let size = part(".size").cleared().say(&format!("files: {files}, lines: {lines}"));
    if let [(name, _)] = &report.runs[..] {
        size.own(" · ").say(name);
    }
    let options = report.runs.iter().enumerate().map(|(position, (name, is_broken))| {
        el("option").attr("value", &position.to_string()).own(if *is_broken { "✗ " } else { "" }).say(name)
    });
    part(".run-choice").shown(report.runs.len() > 1).cleared().with(options).set("value", report.chosen.to_string());
    // The new answer replaces the chosen offer, so the focus needs another place.
    let has_chosen = dom::find(".offers :focus").is_some();
    answers::show(report);
    for panel in [".theirs", ".file"] {
        part(panel).shown(!report.runs.is_empty());
    }
    part(".show-patterns").shown(report.patterns.is_some());
    let is_open = if has_new_files {
        report.runs.is_empty() && report.patterns.iter().all(|it| it.offers.is_empty())
    } else {
        part(".patterns").is_shown()
    };
    show_patterns(is_open && report.patterns.is_some());
    if let Some(patterns) = &report.patterns {
        patterns::show(patterns, opened().is_some_and(|opened| !opened.patterns.is_empty()));
    }
    send(Request::View(Side::Theirs, Gesture::Resize(timeline::width(Side::Theirs))));
    if has_new_files || has_chosen {
        part(".first-answer .first-line").focus();
    }
}

fn show_patterns(is_shown: bool) {
    part(".patterns").shown(is_shown);
    part(".show-patterns").attr("aria-pressed", &is_shown.to_string());
    part(".stage").0.set_scroll_top(0);
}

/// Reads the files again, with new patterns or else with the previous ones.
fn change_patterns(text: Option<String>) {
    let Some(mut opened) = opened() else { return };
    match text {
        Some(text) => {
            typed::store_patterns(&text);
            opened.patterns.push(text);
        }
        None => drop(opened.patterns.pop()),
    }
    read(opened);
}

fn compare(rule: Option<Rule>) {
    STATE.with_borrow_mut(|state| state.comparing.take()).iter().for_each(Worker::terminate);
    let section = part(".ours").shown(rule.is_some());
    let Some(Rule { name, title }) = rule else { return };
    part(".ours-violation").cleared();
    part(".ours > div:last-child").shown(false);
    part(".ours h4").cleared().say("Searching for a short run of our Raft without this rule…");
    section.0.scroll_into_view_with_bool(false);
    let title = format!("Our Raft without the rule “{title}”");
    let failure = "Our own run cannot be made: part of the page did not load. Check the connection and try again.";
    let worker = start_worker("recorder-search.js", "raft-events", failure, move |bytes| {
        part(".ours > div:last-child").shown(true);
        part(".ours h4").cleared().say(&title);
        post(&bytes);
        send(Request::View(Side::Ours, Gesture::Resize(timeline::width(Side::Ours))));
        STATE.with_borrow_mut(|state| state.comparing.take()).iter().for_each(Worker::terminate);
    });
    worker.iter().for_each(|worker| drop(worker.post_message(&Array::of1(&name.as_str().into()))));
    STATE.with_borrow_mut(|state| state.comparing = worker);
}

fn show_link(base64: Option<String>) {
    part(".link-line .copy").shown(false);
    let Some(base64) = base64 else {
        part(".link-line span").cleared().say("These files are too large for a link. Save them as a page instead.");
        return part(".link-line button:last-child").focus();
    };
    let page = window().location().href().unwrap_or_default();
    let link = Link::new(&page, Target::RaftLogs(&base64));
    let field = part(".link-line > input").shown(true).set("value", &link.address);
    field.focus();
    field.0.unchecked_ref::<HtmlInputElement>().select();
    say_of_link("Copy the link from this field.", &link);
    // Only a page with https has a clipboard.
    let clipboard = window().navigator().clipboard();
    if !clipboard.is_undefined() {
        let written = wasm_bindgen_futures::JsFuture::from(clipboard.write_text(&link.address));
        wasm_bindgen_futures::spawn_local(async move {
            if written.await.is_ok() {
                say_of_link("The link is copied.", &link);
            }
        });
    }
}

/// Shows a message about a link, with its length and its warnings.
fn say_of_link(message: &str, link: &Link) {
    let (mut text, length) = (message.to_owned(), link.address.len());
    // The warning about a long link has its length.
    if length <= LENGTH_WITHOUT_WARNING {
        text.push(' ');
        text.push_str(&format!("It has {length} characters."));
    }
    part(".link-line span").cleared().say(&link.with_warnings(&text));
}

/// Takes the files out of the address, so that a reload shows the cluster.
fn forget_link() {
    let location = window().location();
    if location.hash().is_ok_and(|hash| hash.starts_with(IN_LINK) || hash.starts_with("#check=") || hash == "#own-raft")
    {
        let address = location.pathname().unwrap_or_default() + &location.search().unwrap_or_default();
        let _ =
            window().history().and_then(|history| history.replace_state_with_url(&JsValue::NULL, "", Some(&address)));
    }
}

fn save_patterns() -> Result<(), JsValue> {
    let blob = Blob::new_with_str_sequence(&Array::of1(&part(".pattern-text").value().into()))?;
    saving::download(&format!("my-raft{PATTERNS_ENDING}"), &blob)
}

fn click(element: &El) {
    element.0.unchecked_ref::<HtmlElement>().click();
}

fn act(action: Action) {
    match action {
        Action::Send(request) => {
            // In a narrow window, the timeline is not beside the answers.
            if let Request::View(_, Gesture::Go(_)) = request {
                show_patterns(false);
                part(".theirs").0.scroll_into_view_with_bool(true);
            }
            send(request);
        }
        Action::Close => document()
            .get_element_by_id(ROOT)
            .into_iter()
            .for_each(|it| it.unchecked_into::<HtmlDialogElement>().close()),
        Action::ChooseFiles => click(&part(".choose-files")),
        Action::ChooseFolder => click(&part(".choose-folder")),
        Action::Begin => {
            part(".begin").shown(!part(".begin").is_shown());
            part(".primary").focus();
        }
        Action::ReadPasted if part(".pasted").value().trim().is_empty() => {
            frame::say("Paste some lines into the field first.", false)
        }
        Action::ReadPasted => {
            let blob = Blob::new_with_str_sequence(&Array::of1(&part(".pasted").value().into())).unwrap_throw();
            open_files(Array::of1(&Array::of2(&dom::translated(&format!("pasted {}", 1)).into(), &blob)));
        }
        Action::Cancel => cancel(),
        Action::AskLink => {
            part(".link-line").shown(true);
            part(".share-all").set("checked", false);
            preview::ask(Extent::Used, send);
            part(".link-line .copy").focus();
        }
        Action::CloseLink => drop(part(".link-line").shown(false)),
        Action::Compare(rule) => compare(rule),
        Action::CheckPatterns => {
            show_patterns(true);
            part(".guess button").focus();
        }
        Action::TogglePatterns => show_patterns(!part(".patterns").is_shown()),
        Action::Sample(text) => part(".marked-line").set("value", text).focus(),
        Action::Mark(name) => match patterns::marked(name) {
            Some(mark) => send(Request::Mark(mark)),
            None => frame::say("Choose a line first, and select a part of it in the field.", false),
        },
        Action::TakeOffer(text) => change_patterns(Some(text)),
        Action::ApplyPatterns => change_patterns(Some(part(".pattern-text").value())),
        Action::RestorePatterns => typed::restore_patterns(),
        Action::UndoPatterns => change_patterns(None),
        Action::SavePatterns => drop(save_patterns()),
    }
}
