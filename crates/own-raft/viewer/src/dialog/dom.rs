//! Creates and finds the elements of the dialog. A text is either translated or a person's own, and never HTML.

use std::cell::RefCell;

use serde::Serialize;
use translation::Translator;
use wasm_bindgen::prelude::*;
use web_sys::{Document, Element, Event, HtmlElement};

/// The id of the dialog.
pub(super) const ROOT: &str = "own-raft";
const SVG: &str = "http://www.w3.org/2000/svg";

thread_local! {
    pub(super) static TRANSLATOR: RefCell<Translator> = RefCell::default();
}

pub(super) fn translated(english: &str) -> String {
    TRANSLATOR.with_borrow(|translator| translator.text(english))
}

pub(super) fn window() -> web_sys::Window {
    web_sys::window().expect("the dialog runs in a page")
}

pub(super) fn document() -> Document {
    window().document().expect("a page has a document")
}

/// An element. The methods return it again, so that a tree is one expression.
#[derive(Clone)]
pub(super) struct El(pub(super) Element);

/// Creates an element from its tag and its classes, as in `p.dim.small`.
pub(super) fn el(name: &str) -> El {
    let (tag, classes) = name.split_once('.').unwrap_or((name, ""));
    let element = El(document().create_element(tag).expect("the tag is valid"));
    if classes.is_empty() { element } else { element.attr("class", &classes.replace('.', " ")) }
}

pub(super) fn svg(tag: &str) -> El {
    El(document().create_element_ns(Some(SVG), tag).expect("the tag is valid"))
}

/// Returns a part of the dialog that is always there.
pub(super) fn part(selector: &str) -> El {
    find(selector).expect("the dialog has this part")
}

pub(super) fn find(selector: &str) -> Option<El> {
    document().query_selector(&format!("#{ROOT} {selector}")).ok().flatten().map(El)
}

/// Returns a button that carries out an action of the dialog.
pub(super) fn button(label: &str, action: &impl Serialize) -> El {
    el("button").say(label).does(action)
}

impl El {
    pub(super) fn attr(self, name: &str, value: &str) -> El {
        let _ = self.0.set_attribute(name, value);
        self
    }

    /// Sets an attribute that people read.
    pub(super) fn label(self, name: &str, english: &str) -> El {
        self.attr(name, &translated(english))
    }

    /// Makes a click on it carry out an action.
    pub(super) fn does(self, action: &impl Serialize) -> El {
        self.attr("data-action", &serde_json::to_string(action).expect("an action is JSON"))
    }

    /// Appends a text of ours, in the page's language.
    pub(super) fn say(self, english: &str) -> El {
        self.own(&translated(english))
    }

    /// Appends a text as it is.
    pub(super) fn own(self, text: &str) -> El {
        let _ = self.0.append_with_str_1(text);
        self
    }

    pub(super) fn with(self, children: impl IntoIterator<Item = El>) -> El {
        children.into_iter().for_each(|child| drop(self.0.append_with_node_1(&child.0)));
        self
    }

    pub(super) fn cleared(self) -> El {
        self.0.set_text_content(None);
        self
    }

    pub(super) fn shown(self, is_shown: bool) -> El {
        let _ = self.0.toggle_attribute_with_force("hidden", !is_shown);
        self
    }

    pub(super) fn is_shown(&self) -> bool {
        !self.0.has_attribute("hidden")
    }

    pub(super) fn focus(&self) {
        let _ = self.0.unchecked_ref::<HtmlElement>().focus();
    }

    /// Returns a property, such as the `value` of any kind of field.
    pub(super) fn get(&self, property: &str) -> JsValue {
        js_sys::Reflect::get(&self.0, &property.into()).unwrap_or_default()
    }

    pub(super) fn set(self, property: &str, value: impl Into<JsValue>) -> El {
        let _ = js_sys::Reflect::set(&self.0, &property.into(), &value.into());
        self
    }

    pub(super) fn value(&self) -> String {
        self.get("value").as_string().unwrap_or_default()
    }

    /// Adds a listener for as long as the page is open. Use it only on parts that are always there.
    pub(super) fn on<E: JsCast>(self, name: &str, listener: impl Fn(E) + 'static) -> El {
        let listener = Closure::<dyn Fn(Event)>::new(move |event: Event| listener(event.unchecked_into()));
        let _ = self.0.add_event_listener_with_callback(name, listener.into_js_value().unchecked_ref());
        self
    }
}
