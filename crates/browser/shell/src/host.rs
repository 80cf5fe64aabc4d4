//! Holds the [`Model`], and gives it one input at a time.
//!
//! Views read it through [`model`], and change it through [`send`].

use std::cell::{Cell, OnceCell, Ref, RefCell};
use std::collections::VecDeque;

use model::feature::Feature;
use model::state::notices::Notice;
use model::state::settings::Settings;
use model::{Browser, Command, Input, LaterInput, Model, Opening, Output};
use story::Sentence;

use super::browser::{self, Alarm, wall_ms};

struct Host {
    model: RefCell<Model>,
    /// The inputs that came while the model was read, or while the effects of an earlier one were carried out.
    waiting: RefCell<VecDeque<Input>>,
    is_stepping: Cell<bool>,
    /// What the model knows of the browser.
    browser: Cell<Browser>,
    deadline: Alarm,
    carry_out: fn(Output),
}

thread_local! {
    static HOST: OnceCell<&'static Host> = const { OnceCell::new() };
}

fn host() -> &'static Host {
    HOST.with(|host| host.get().copied()).expect("the page has opened")
}

/// Creates the model, which lasts as long as the page. `carry_out` gets the result of each step.
///
/// # Errors
/// The model exists already.
pub fn open(opening: Opening, carry_out: fn(Output)) -> Result<(), String> {
    let host = Box::leak(Box::new(Host {
        browser: Cell::new(opening.browser),
        model: RefCell::new(Model::new(opening, wall_ms())),
        waiting: RefCell::default(),
        is_stepping: Cell::new(false),
        deadline: Alarm::default(),
        carry_out,
    }));
    HOST.with(|cell| cell.set(host)).map_err(|_| "the page was opened twice".to_owned())
}

/// Adds the parts of the model that the views need. `wording` returns a sentence in the page's language.
pub(crate) fn load_later_parts(wording: fn(&Sentence) -> String) {
    input(Input::Tick);
    host().model.borrow_mut().load_later_parts(wording);
    input(Input::Tick);
}

/// Adds the features to the model.
pub fn load_features(features: Vec<Box<dyn Feature>>) {
    input(Input::Tick);
    host().model.borrow_mut().load_features(features);
    input(Input::Tick);
}

/// Returns the model for reading. Do not keep it beyond the current call: no input is handled while it is read.
pub fn model() -> Ref<'static, Model> {
    host().model.borrow()
}

/// Gives the model a person's command. If the caller still reads the model, the command takes effect when the caller has returned.
pub fn send(command: impl Into<Command>) {
    send_command(command.into());
}

/// Not generic, so that the page has this code once.
fn send_command(command: Command) {
    look_at_browser();
    input(command.into());
}

/// Returns the settings with a change, for a command.
pub fn settings_with(change: impl FnOnce(&mut Settings)) -> Box<Settings> {
    let mut settings = model().settings();
    change(&mut settings);
    Box::new(settings)
}

/// Shows a notice until a person dismisses it.
pub fn show_notice(notice: Notice) {
    input(Input::Notice(notice));
}

/// Shows a plain notice.
pub fn notify(text: String) {
    show_notice(Notice::plain(text));
}

/// Shows an error as a notice.
pub fn report(outcome: Result<(), String>) {
    if let Err(why) = outcome {
        notify(why);
    }
}

/// Tells the model what has changed in the browser. No event announces all of that.
pub fn look_at_browser() {
    let known = &host().browser;
    let present = Browser {
        prefers_reduced_motion: browser::prefers_reduced_motion(),
        is_hidden: browser::document().hidden(),
        shows_settings: browser::find("#settings-dialog[open]").is_some(),
        ..known.get()
    };
    if known.replace(present) != present {
        input(Input::Browser(present));
    }
}

/// Gives the model an input for its later parts.
pub fn answer(input: LaterInput) {
    self::input(Input::Later(input));
}

/// Gives the model an input, after those that wait.
pub fn input(input: Input) {
    let host = host();
    host.waiting.borrow_mut().push_back(input);
    if host.model.try_borrow_mut().is_ok() {
        take_steps();
    } else {
        browser::spawn(async { take_steps() });
    }
}

fn take_steps() {
    let host = host();
    if host.is_stepping.replace(true) {
        return;
    }
    let next = || host.waiting.borrow_mut().pop_front();
    while let Some(input) = next() {
        let now_ms = wall_ms();
        let output = host.model.borrow_mut().step(now_ms, input);
        if let Some(deadline_ms) = output.deadline_wall_ms {
            host.deadline.set_at(deadline_ms, tick);
        }
        (host.carry_out)(output);
    }
    host.is_stepping.set(false);
}

fn tick() {
    // Slow motion waits while a dialog covers the stage.
    if model().slowed().is_some() {
        look_at_browser();
    }
    input(Input::Tick);
}
