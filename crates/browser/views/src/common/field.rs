//! Input fields. The page never changes the text of a field while a person is in it.

use std::rc::Rc;

use leptos::html::Input;
use leptos::prelude::*;
use model::Command;
use model::state::numbers::may_group_thousands;
use model::state::settings::Range;
use page_protocol::Request;
use shell::host::send;
use shell::{browser, stored_settings, typed_text};
use wasm_bindgen::JsCast;
use web_sys::{Event, HtmlDocument, HtmlInputElement, InputEvent};

use super::focus;
use super::widgets::{self, flag, text};

/// A field for a number. It shows the current value, passes on valid numbers, and explains why it refuses others.
pub fn number(range: Range, current: Box<dyn Fn() -> f64 + Send + Sync>, set: Box<dyn Fn(f64)>) -> impl IntoView {
    let current = StoredValue::new(current);
    let current = move || current.with_value(|current| current());
    let input = NodeRef::<Input>::new();
    let refused = RwSignal::new(String::new());
    let typed = widgets::on(move |_: web_sys::Event| {
        let Some(field) = input.get_untracked() else { return };
        let typed = field.value();
        refused.set(match range.check(stored_settings::number(&typed)) {
            _ if may_group_thousands(&typed) => {
                format!("{typed} can mean two numbers: write thousands without a separator. It stays {}.", current())
            }
            Ok(value) => {
                set(value);
                String::new()
            }
            // Browsers do not reveal a text that is not a number.
            Err(why) if typed.is_empty() => format!("{why}. It stays {}.", current()),
            Err(why) => format!("{typed} is not possible: {why}. It stays {}.", current()),
        });
        if refused.with_untracked(String::is_empty) {
            // The timers may have been corrected.
            show(&field, &current().to_string());
        }
    });
    let left = widgets::on(move |_| {
        if let Some(field) = input.get_untracked() {
            field.set_value(&current().to_string());
        }
    });
    // Otherwise the wheel would change the number, and not scroll.
    let scrolled = widgets::on(move |_: web_sys::WheelEvent| {
        if input.get_untracked().is_some_and(|field| is_in(&field)) {
            focus::leave(input);
        }
    });
    let shown = Box::new(move || {
        let text = current().to_string();
        // This also removes the explanation.
        refused.set(String::new());
        text
    });
    view! {
        <label class="row">
            <span>{range.label}</span>
            <input
                node_ref=input
                type="number"
                min=range.least.to_string()
                max=range.most.to_string()
                step=if range.whole { "1" } else { "any" }
                aria-label=range.label
                aria-invalid=text(move |_| refused.with(|why| !why.is_empty()).to_string())
                on:beforeinput=widgets::on(comma_to_point)
                on:change=typed
                on:blur=left
                on:wheel=scrolled
            />
            " "
            {range.unit}
            {kept(input, shown)}
        </label>
        <p class="refused" role="alert" hidden=flag(move |_| refused.with(String::is_empty))>
            {text(move |_| refused.get())}
        </p>
    }
}

/// Passes on the number that a person is typing. Call it before the page is left: browsers report a number only when the
/// focus leaves its field, and a reload doesn't move the focus.
pub(crate) fn confirm_typed_number() {
    let field = browser::find(".row > input[type=number]:focus");
    if let (Some(field), Ok(change)) = (field, Event::new("change")) {
        let _ = field.dispatch_event(&change);
    }
}

/// Enters a decimal point in place of a comma. An English browser would drop the comma, and 2,5 would become 25.
fn comma_to_point(event: InputEvent) {
    if let Some(text) = event.data().filter(|text| text.contains(',')) {
        event.prevent_default();
        // A field for a number does not reveal its caret, and nothing else can insert there.
        let document: HtmlDocument = browser::document().unchecked_into();
        let _ = document.exec_command_with_show_ui_and_value("insertText", false, &text.replace(',', "."));
    }
}

/// Updates a field whenever its value changes.
pub(crate) fn kept(input: NodeRef<Input>, current: Box<dyn Fn() -> String + Send>) -> Box<dyn FnMut() + Send> {
    Box::new(move || {
        let text = current();
        if let Some(field) = input.get() {
            show(&field, &text);
        }
    })
}

/// Sets the text of a field, unless a person is in it.
fn show(field: &HtmlInputElement, text: &str) {
    if !is_in(field) && field.value() != text {
        field.set_value(text);
    }
}

/// Reports whether a field has the focus.
fn is_in(field: &HtmlInputElement) -> bool {
    browser::document().active_element().as_ref() == Some(field)
}

/// A field for a line of text. It shows the current text and sends a new one to the recorder. Tests find it by `says`.
pub fn line(
    input: NodeRef<Input>,
    says: &'static str,
    label: &'static str,
    current: Box<dyn Fn() -> String + Send>,
    takes: fn(String) -> Request,
) -> impl IntoView {
    let typed = widgets::on(move |event: Event| {
        let text = event_target_value(&event);
        focus::leave(input);
        send(takes(text));
    });
    // The recorder saves each letter, so a reload loses no text that lacks its Enter. The text belongs to one instant,
    // so that must stay.
    let typing = widgets::on(move |event: Event| {
        send(Command::StopPlaying);
        send(takes(event_target_value(&event)));
    });
    view! {
        <label>
            {label}
            <input
                node_ref=input
                type="text"
                maxlength="200"
                data-say=says
                aria-label=label
                on:input=typing
                on:change=typed
            />
        </label>
        {kept(input, current)}
    }
}

/// The field for the timeline's search.
pub(crate) fn search(input: NodeRef<Input>, then: Box<dyn Fn(String)>) -> impl IntoView {
    let then = Rc::new(then);
    let again = Rc::clone(&then);
    let draft = typed_text::signal("timeline-search");
    let typing = widgets::on(move |event: Event| draft.set(event_target_value(&event)));
    let searched = StoredValue::new(draft.get_untracked());
    let typed = widgets::on(move |event: Event| {
        let text = event_target_value(&event);
        searched.set_value(text.clone());
        focus::leave(input);
        then(text);
    });
    // The browser reports only changes. Enter with the same word finds the next result.
    let pressed = widgets::on(move |event: web_sys::KeyboardEvent| {
        let text = event_target_value(&event);
        if event.key() == "Enter" && !text.is_empty() && searched.with_value(|searched| *searched == text) {
            again(text);
        }
    });
    view! {
        <input
            node_ref=input
            type="search"
            data-say="search"
            aria-label="Search"
            placeholder="search"
            title="Find a word in the events; Enter again, or N, finds the next"
            value=draft.get_untracked()
            on:input=typing
            on:change=typed
            on:keydown=pressed
        />
    }
}
