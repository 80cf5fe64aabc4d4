//! The two layouts of the page: which one is shown, and whether a person wants slow motion in it.
//!
//! `start.js` chooses the layout before the first frame, and writes it to the attribute `data-view` of the root.

use wasm_bindgen::JsValue;
use web_sys::Url;

use super::browser;
use super::site_storage::Store;

/// The key under which the browser stores a person's choice, and its name in the address.
const KEY: &str = "view";

/// An arrangement of the views.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Layout {
    /// One picture, one story and one thing to do.
    Simple,
    /// Every panel and control.
    Workbench,
}

impl Layout {
    /// Returns the layout that the document has.
    pub(crate) fn of_document() -> Layout {
        match root().get_attribute("data-view").as_deref() {
            Some("simple") => Layout::Simple,
            _ => Layout::Workbench,
        }
    }

    /// Gives the document this layout.
    pub(crate) fn apply(self) {
        let _ = root().set_attribute("data-view", self.name());
    }

    /// Stores this layout for the next visit. Another one in the address would have priority, so it is removed.
    pub(crate) fn remember(self) {
        Store::Local.set(KEY, self.name());
        let _ = remove_from_address();
    }

    /// Reports whether a person's actions are shown in slow motion in this layout.
    pub(crate) fn has_slow_motion(self) -> bool {
        let stored = Store::Local.get(&self.slow_motion_key());
        stored.map_or(self == Layout::Simple, |stored| stored == "on")
    }

    /// Stores whether a person wants slow motion in this layout.
    pub(crate) fn remember_slow_motion(self, is_on: bool) {
        Store::Local.set(&self.slow_motion_key(), if is_on { "on" } else { "off" });
    }

    fn slow_motion_key(self) -> String {
        ["slow-motion-", self.name()].concat()
    }

    fn name(self) -> &'static str {
        match self {
            Layout::Simple => "simple",
            Layout::Workbench => "workbench",
        }
    }
}

fn root() -> web_sys::Element {
    browser::document().document_element().expect("a document has a root")
}

fn remove_from_address() -> Result<(), JsValue> {
    let window = browser::window();
    let address = Url::new(&window.location().href()?)?;
    if !address.search_params().has(KEY) {
        return Ok(());
    }
    address.search_params().delete(KEY);
    let history = window.history()?;
    history.replace_state_with_url(&history.state()?, "", Some(&address.href()))
}
