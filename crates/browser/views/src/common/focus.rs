//! Moves the focus to the panel when the focused element disappears or is disabled, so that the keys of the panel keep
//! working.

use std::cell::RefCell;

use leptos::html::Input;
use leptos::prelude::*;
use shell::{browser, frames};
use wasm_bindgen::prelude::*;
use web_sys::{Element, FocusOptions, HtmlElement};

/// The element that had the focus last.
struct Focused {
    element: HtmlElement,
    panel: Element,
    /// Whether a key has moved the focus there.
    by_key: bool,
}

thread_local! {
    static LAST: RefCell<Option<Focused>> = const { RefCell::new(None) };
}

/// Starts to watch whether the focused element is removed, hidden or disabled.
///
/// If the attribute `data-next` of the element is the selector of another element, that one gets the focus from a
/// person who uses the keyboard.
pub(crate) fn keep_in_panels() {
    browser::on(&browser::document(), "focusin", || {
        let active = browser::document().active_element();
        let active = active.and_then(|active| active.dyn_into::<HtmlElement>().ok());
        let last = active.and_then(|element| {
            Some(Focused {
                panel: element.closest("section").ok()??,
                by_key: element.matches(":focus-visible").unwrap_or_default(),
                element,
            })
        });
        LAST.replace(last);
    });
    // Elements that a frame hides or disables are so shortly after it is drawn.
    frames::on_frame(|| {
        if LAST.with_borrow(Option::is_some) {
            browser::after(0, follow);
        }
    });
}

/// Moves the focus if the focused element can no longer have it.
fn follow() {
    let is_gone = |last: &Focused| {
        last.element.offset_parent().is_none() || last.element.matches(":disabled").unwrap_or_default()
    };
    if !LAST.with_borrow(|last| last.as_ref().is_some_and(is_gone)) {
        return;
    }
    if let Some(Focused { element, panel, by_key }) = LAST.take() {
        // Some browsers notice late that the focused element is hidden.
        let has_it_yet = browser::document().active_element().as_ref() == Some(&element);
        if has_it_yet || is_nowhere() {
            let next = element.get_attribute("data-next").filter(|_| by_key);
            let next = next.and_then(|selector| browser::find(&selector));
            let next = next.filter(|next| next.offset_parent().is_some());
            focus(next.map_or(panel, Element::from));
        }
    }
}

/// Takes the focus out of a field, so that the page may change its text. The panel or the title of the dialog gets the
/// focus, unless the person has moved on.
pub(crate) fn leave(input: NodeRef<Input>) {
    let Some(input) = input.get_untracked() else { return };
    let section = input.closest("section, dialog").ok().flatten();
    let title = section.as_ref().and_then(|section| section.query_selector("[autofocus]").ok()?);
    let section = title.or(section);
    let _ = input.blur();
    browser::after(0, move || {
        if let Some(section) = section.filter(|_| is_nowhere()) {
            focus(section);
        }
    });
}

/// Reports whether nothing has the focus.
fn is_nowhere() -> bool {
    let document = browser::document();
    document.active_element().as_deref() == document.body().as_deref().map(|body| &**body)
}

/// Moves the focus to a panel without scrolling.
fn focus(section: Element) {
    let options = FocusOptions::new();
    options.set_prevent_scroll(true);
    let _ = section.unchecked_into::<HtmlElement>().focus_with_options(&options);
}

/// A short cut for the keyboard, which is visible only while it has the focus. It moves the focus to the first of two selectors that exists.
#[component]
pub(crate) fn SkipButton(label: &'static str, to: &'static str, or: &'static str) -> impl IntoView {
    let skip = super::widgets::act(move || {
        let is_seen = |element: &HtmlElement| element.offset_parent().is_some();
        let _ = browser::find(to).filter(is_seen).or_else(|| browser::find(or)).map(|element| element.focus());
    });
    view! {
        <button class="skip sr-only" on:click=skip>
            {label}
        </button>
    }
}
