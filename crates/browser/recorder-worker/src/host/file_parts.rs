//! Assembles files for the page to save. Each part goes to the browser as a blob at once, so a large file is never in the recorder's memory.

use std::cell::{Cell, RefCell};

use js_sys::{Array, Uint8Array};
use wasm_bindgen::prelude::*;
use web_sys::{Blob, BlobPropertyBag};

/// The parts of the current file. Call [`FileParts::put`] for each part, then [`FileParts::finish`] or [`FileParts::discard`].
#[derive(Default)]
pub(crate) struct FileParts {
    parts: RefCell<Array>,
    /// Whether the browser refused a part, because it has no space.
    failed: Cell<bool>,
}

impl FileParts {
    /// Appends a part.
    pub(crate) fn put(&self, bytes: &[u8]) {
        match blob(bytes) {
            Ok(blob) => drop(self.parts.borrow().push(&blob)),
            Err(_) => self.failed.set(true),
        }
    }

    /// Returns the whole file with this media type, and starts an empty one.
    ///
    /// # Errors
    /// The browser refused a part of it.
    pub(crate) fn finish(&self, mime: &str) -> Result<Blob, JsValue> {
        let parts = self.parts.take();
        if self.failed.take() {
            return Err(JsValue::NULL);
        }
        let kind = BlobPropertyBag::new();
        kind.set_type(mime);
        Blob::new_with_blob_sequence_and_options(&parts, &kind)
    }

    /// Drops the parts, and starts an empty file.
    pub(crate) fn discard(&self) {
        self.parts.take();
        self.failed.set(false);
    }
}

fn blob(bytes: &[u8]) -> Result<Blob, JsValue> {
    Blob::new_with_u8_array_sequence(&Array::of1(&Uint8Array::from(bytes)))
}
