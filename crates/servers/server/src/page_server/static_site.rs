//! Serves the page without server processes: its nodes are Web Workers in the browser.

use std::net::TcpListener;
use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{Html, IntoResponse};
use axum::routing::get;

use super::answer;
use crate::site_files::{Inside, SiteFiles};

/// The path of the saved run that the page opens. `#open=` in the address of the page names it.
pub const SAVED_RUN: &str = "saved-run";

/// A file with a saved run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedRun {
    /// The file's name, which the page shows.
    pub name: String,
    /// The file's contents.
    pub bytes: Vec<u8>,
}

/// Serves the page, and a run for it to open, to browsers of this machine. Returns the page's address.
///
/// # Errors
/// The system refuses a thread.
pub fn serve_alone(
    site: &SiteFiles,
    (listener, port): (TcpListener, u16),
    run: Option<SavedRun>,
) -> Result<String, String> {
    // A frame without an origin goes there. Packing takes a second, so it waits for that.
    let (files, packed) = (site.clone(), Arc::new(OnceLock::new()));
    let one_file = move || {
        let html = packed.get_or_init(|| files.as_one_file(Inside::Nothing).map(|packed| Html(packed.html)));
        let answer = html.clone().map_err(|why| (StatusCode::NOT_FOUND, why));
        async { answer }
    };
    let mut router = Router::new().route(&format!("/{}", site_file::NAME), get(one_file));
    if let Some(run) = run {
        // A header can only contain ASCII characters.
        let name: String =
            run.name.chars().map(|letter| if letter.is_ascii_graphic() { letter } else { '_' }).collect();
        let name = HeaderValue::from_str(&name).map_err(|error| error.to_string())?;
        let bytes = Arc::new(run.bytes);
        let headers = [
            (header::CONTENT_TYPE, HeaderValue::from_static("application/octet-stream")),
            (header::CACHE_CONTROL, HeaderValue::from_static("no-store")),
            (header::HeaderName::from_static("x-file-name"), name),
        ];
        let answer = move || {
            let answer = (headers.clone(), bytes.to_vec()).into_response();
            async { answer }
        };
        router = router.route(&format!("/{SAVED_RUN}"), get(answer));
    }
    answer(listener, port, site.serve_beside(router))?;
    Ok(format!("http://127.0.0.1:{port}/"))
}
