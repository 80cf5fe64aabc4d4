//! The files of the built page, in a folder or in memory.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
pub use site_file::{Inside, Packed};
use tower_http::services::ServeDir;

/// The document that a browser asks for first.
const INDEX: &str = "index.html";

/// The files of a built page.
#[derive(Clone, Debug)]
pub enum SiteFiles {
    /// The files are in this folder.
    Folder(PathBuf),
    /// The contents by path. A path like `icons/app.svg` does not start with a slash.
    Memory(Arc<BTreeMap<String, Vec<u8>>>),
}

impl SiteFiles {
    /// Returns the page of a folder.
    ///
    /// # Errors
    /// The folder has no page.
    pub fn in_folder(folder: PathBuf) -> Result<SiteFiles, String> {
        if folder.join(INDEX).is_file() {
            return Ok(SiteFiles::Folder(folder));
        }
        Err(format!("there is no page in {}: `cargo xtask dist` builds it", folder.display()))
    }

    /// Returns a page whose files are in memory, by their paths.
    pub fn in_memory(files: BTreeMap<String, Vec<u8>>) -> SiteFiles {
        SiteFiles::Memory(Arc::new(files))
    }

    /// Reads the document that a browser asks for first.
    ///
    /// # Errors
    /// It cannot be read.
    pub(crate) fn index(&self) -> Result<String, String> {
        match self {
            SiteFiles::Folder(folder) => {
                let path = folder.join(INDEX);
                fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))
            }
            SiteFiles::Memory(files) => {
                let bytes = files.get(INDEX).cloned().unwrap_or_default();
                String::from_utf8(bytes).map_err(|error| format!("{INDEX}: {error}"))
            }
        }
    }

    /// Returns the page as one HTML file.
    ///
    /// # Errors
    /// One of its files is missing.
    pub fn as_one_file(&self, inside: Inside) -> Result<Packed, String> {
        let read = |path: &str| match self {
            SiteFiles::Folder(folder) => fs::read(folder.join(path)).ok(),
            SiteFiles::Memory(files) => files.get(path).cloned(),
        };
        site_file::pack(&read, inside)
    }

    /// Answers all requests for which the router has no route of its own.
    pub(crate) fn serve_beside<State: Clone + Send + Sync + 'static>(&self, router: Router<State>) -> Router<State> {
        match self {
            SiteFiles::Folder(folder) => router.fallback_service(ServeDir::new(folder).precompressed_br()),
            SiteFiles::Memory(files) => {
                let files = Arc::clone(files);
                router.fallback(move |request: Request| async move { answer(&files, request.uri().path()) })
            }
        }
    }
}

fn answer(files: &BTreeMap<String, Vec<u8>>, path: &str) -> Response {
    let path = path.trim_start_matches('/');
    let path = if path.is_empty() { INDEX } else { path };
    let Some(bytes) = files.get(path) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    // No caching: tomorrow, another version of this program may answer at this address.
    let kind = mime_guess::from_path(path).first_or_octet_stream();
    let headers = [(header::CONTENT_TYPE, kind.as_ref()), (header::CACHE_CONTROL, "no-store")];
    (headers, bytes.clone()).into_response()
}
