//! Translates the texts of the document, now and after each change, before the browser draws them.
//!
//! Only the values of text nodes and attributes change. The nodes stay, so Leptos can go on updating them.

use js_sys::{Array, Object, Reflect};
use shell::browser;
use translation::Translator;
use wasm_bindgen::prelude::*;
use web_sys::{Element, Node, NodeList};

/// The attributes that people read or hear.
const ATTRIBUTES: [&str; 8] = [
    "title",
    "placeholder",
    "alt",
    "label",
    "aria-label",
    "aria-description",
    "aria-roledescription",
    "aria-valuetext",
];
/// The elements whose content is never translated.
const OWN_TEXT: &str = "[data-own-text],textarea,code,noscript,script,style,h1";
/// The attribute that shows translators the last text of an element that the catalogue lacked.
const UNTRANSLATED: &str = "data-untranslated";

#[wasm_bindgen]
extern "C" {
    type MutationObserver;
    #[wasm_bindgen(constructor)]
    fn new(on_changes: &JsValue) -> MutationObserver;
    #[wasm_bindgen(method)]
    fn observe(this: &MutationObserver, root: &Node, options: &Object);
    #[wasm_bindgen(method, js_name = takeRecords)]
    fn take_records(this: &MutationObserver);
}

/// Keeps the document translated for as long as the page is open.
pub fn install(translator: Translator) {
    let Some(body) = browser::document().body() else { return };
    translate_tree(&translator, &body);
    let on_changes =
        Closure::<dyn Fn(Array, MutationObserver)>::new(move |changes: Array, observer: MutationObserver| {
            for change in changes.iter() {
                translate_change(&translator, &change);
            }
            // These are the changes that the translation has just made.
            observer.take_records();
        });
    let options = Object::new();
    for option in ["subtree", "childList", "characterData"] {
        let _ = Reflect::set(&options, &option.into(), &JsValue::TRUE);
    }
    let attributes: Array = ATTRIBUTES.into_iter().map(JsValue::from).collect();
    let _ = Reflect::set(&options, &"attributeFilter".into(), &attributes);
    MutationObserver::new(&on_changes.into_js_value()).observe(&body, &options);
}

fn translate_change(translator: &Translator, change: &JsValue) {
    let target: Node = browser::get(change, "target").unchecked_into();
    if let Some(name) = browser::get(change, "attributeName").as_string() {
        translate_attribute(translator, target.unchecked_ref(), &name);
    } else if target.node_type() == Node::TEXT_NODE {
        translate_tree(translator, &target);
    } else {
        let added: NodeList = browser::get(change, "addedNodes").unchecked_into();
        for node in (0..added.length()).filter_map(|position| added.get(position)) {
            translate_tree(translator, &node);
        }
    }
}

fn translate_tree(translator: &Translator, node: &Node) {
    if let Some(element) = node.dyn_ref::<Element>() {
        for name in ATTRIBUTES {
            translate_attribute(translator, element, name);
        }
        for child in std::iter::successors(node.first_child(), Node::next_sibling) {
            translate_tree(translator, &child);
        }
    } else if node.node_type() == Node::TEXT_NODE
        && let Some(parent) = node.parent_element().filter(|parent| !is_within(parent, OWN_TEXT))
    {
        translate_value(translator, node, &parent);
    }
}

fn translate_attribute(translator: &Translator, element: &Element, name: &str) {
    if element.has_attribute(name) && !is_within(element, "[data-own-text]") {
        let attribute: Node = browser::get(&browser::get(element, "attributes"), name).unchecked_into();
        translate_value(translator, &attribute, element);
    }
}

fn is_within(element: &Element, selector: &str) -> bool {
    matches!(element.closest(selector), Ok(Some(_)))
}

/// Translates a text node or an attribute of `owner`.
fn translate_value(translator: &Translator, node: &Node, owner: &Element) {
    /// The property in which a node remembers its translation. A node that moves must not be translated twice.
    const SHOWN: &str = "ftqueueTranslation";
    let Some(english) = node.node_value() else { return };
    if browser::get(node, SHOWN).as_string().as_ref() == Some(&english) {
        return;
    }
    let translation = translator.translate(&english);
    if !translation.is_complete {
        let _ = owner.set_attribute(UNTRANSLATED, &english);
    }
    if translation.text != english {
        node.set_node_value(Some(&translation.text));
        let _ = Reflect::set(node, &SHOWN.into(), &translation.text.into());
    }
}
