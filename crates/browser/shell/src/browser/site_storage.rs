//! Names everything that this copy of the site stores or locks, and stores small texts.
//!
//! Browsers separate storage, locks and channels by host, not by folder. Each copy on a host therefore has a name of
//! its own, which `start.js` chooses.

use crate::browser;

/// Returns the name of this copy. It is also the directory of its clusters.
pub(crate) fn site_name() -> String {
    let root = browser::document().document_element();
    root.and_then(|root| root.get_attribute("data-site")).expect("start.js names the site before it opens the page")
}

/// Returns the name under which the browser knows a key, a lock or a channel of this copy.
pub(crate) fn scoped(name: &str) -> String {
    format!("{}-{name}", site_name())
}

/// A place for small texts. If the browser stores nothing for the page, it stays empty.
#[derive(Clone, Copy)]
pub enum Store {
    /// For all tabs and later visits.
    Local,
    /// For this tab, also after a reload.
    Session,
}

impl Store {
    /// Returns the text under a key.
    pub fn get(self, key: &str) -> Option<String> {
        self.open()?.get_item(&scoped(key)).ok()?
    }

    /// Stores a text under a key.
    pub fn set(self, key: &str, text: &str) {
        let _ = self.open().map(|storage| storage.set_item(&scoped(key), text));
    }

    /// Removes a key.
    pub fn remove(self, key: &str) {
        let _ = self.open().map(|storage| storage.remove_item(&scoped(key)));
    }

    /// Reports whether some key begins with this text.
    pub fn has_key_with(self, beginning: &str) -> bool {
        let keys = self.open().map(|storage| js_sys::Object::keys(&storage));
        let mut keys = keys.into_iter().flatten().filter_map(|key| key.as_string());
        keys.any(|key| key.starts_with(&scoped(beginning)))
    }

    fn open(self) -> Option<web_sys::Storage> {
        match self {
            Store::Local => browser::window().local_storage().ok()?,
            Store::Session => browser::window().session_storage().ok()?,
        }
    }
}
