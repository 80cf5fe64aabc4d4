//! Decides what the server answers to one request.

use std::fmt::Write as _;
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Component, Path, PathBuf};

use site::policy;

use super::Hosted;

/// The answer while the page is being compiled. The browser reloads it every two seconds.
const NOT_YET: &str = "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><meta http-equiv=\"refresh\" content=\"2\"><title>FTQueue</title></head>\
     <body><p>The page is being compiled. It will appear here by itself; the terminal shows the progress.</p></body></html>";
const HTML: &str = "text/html; charset=utf-8";
const TEXT: &str = "text/plain; charset=utf-8";

/// The head of a request.
pub(super) struct Request<'a> {
    pub(super) method: &'a str,
    path: &'a str,
    /// Empty, or a question mark and the query.
    query: &'a str,
    is_http_1_0: bool,
    headers: &'a [httparse::Header<'a>],
}

impl<'a> Request<'a> {
    /// Parses a complete head, and stores its headers in `headers`. Returns `None` if it is malformed.
    pub(super) fn parse(head: &'a [u8], headers: &'a mut [httparse::Header<'a>]) -> Option<Request<'a>> {
        let mut parsed = httparse::Request::new(headers);
        parsed.parse(head).ok().filter(httparse::Status::is_complete)?;
        let target = parsed.path?;
        let (path, query) = target.split_at(target.find('?').unwrap_or(target.len()));
        Some(Request {
            method: parsed.method?,
            path,
            query,
            is_http_1_0: parsed.version == Some(0),
            headers: parsed.headers,
        })
    }

    /// Reports whether the connection ends after the answer. The server reads no body, so a request that may have one is the last.
    pub(super) fn is_last(&self) -> bool {
        self.is_http_1_0 || self.lists("connection", "close") || !self.only_reads()
    }

    /// Returns the last part of the path.
    pub(super) fn file_name(&self) -> &'a str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    fn only_reads(&self) -> bool {
        matches!(self.method, "GET" | "HEAD")
    }

    /// Reports whether the header with this name has `item` among its values.
    fn lists(&self, name: &str, item: &str) -> bool {
        let named = self.headers.iter().filter(|header| header.name.eq_ignore_ascii_case(name));
        let mut items = named.flat_map(|header| header.value.split(|byte| *byte == b','));
        items.any(|listed| listed.trim_ascii().eq_ignore_ascii_case(item.as_bytes()))
    }
}

/// An answer with its whole body.
pub(super) struct Response {
    status: &'static str,
    headers: Vec<(&'static str, String)>,
    body: Vec<u8>,
}

impl Response {
    /// Returns an answer with a line of plain text.
    pub(super) fn text(status: &'static str, text: &str) -> Response {
        Response::new(status, TEXT, text.into())
    }

    fn new(status: &'static str, content_type: &str, body: Vec<u8>) -> Response {
        let headers = Vec::new();
        let length = body.len();
        Response { status, headers, body }
            .with("content-type", content_type)
            .with("content-length", &length.to_string())
    }

    fn with(mut self, name: &'static str, value: &str) -> Response {
        self.headers.push((name, value.to_owned()));
        self
    }

    /// Returns the answer as it is sent.
    pub(super) fn bytes(&self, has_body: bool) -> Vec<u8> {
        let mut head = format!("HTTP/1.1 {}\r\n", self.status);
        for (name, value) in &self.headers {
            let _ = write!(head, "{name}: {value}\r\n");
        }
        [head.as_bytes(), b"\r\n", if has_body { &self.body } else { &[] }].concat()
    }
}

/// Returns the answer while the page is being compiled.
pub(super) fn not_yet() -> Response {
    Response::new("503 Service Unavailable", HTML, NOT_YET.into()).with("retry-after", "2")
}

/// Returns the answer of a built site, with the site's security policy.
pub(super) fn from_folder(site: &Hosted, request: &Request) -> Response {
    let mut response = if request.only_reads() {
        file(site, request).unwrap_or_else(|| Response::text("404 Not Found", "there is no such file\n"))
    } else {
        Response::text("405 Method Not Allowed", "this server only sends files\n").with("allow", "GET, HEAD")
    };
    // The site as one file has a policy of its own.
    if request.file_name() != site::saved::FILE {
        response.headers.extend(policy::headers());
    }
    let caching = if site.is_immutable { "public, max-age=31536000, immutable" } else { "no-store" };
    response.with("cache-control", caching)
}

/// Returns the answer with the requested file; for a folder, with its `index.html`. Returns `None` if there is no such file.
fn file(site: &Hosted, request: &Request) -> Option<Response> {
    let mut path = path_in_folder(site, request.path)?;
    if path.is_dir() {
        if !request.path.ends_with('/') {
            // The page's links are relative, so they need the slash.
            let location = format!("{}/{}", request.path, request.query);
            return Some(Response::text("307 Temporary Redirect", "").with("location", &location));
        }
        path.push("index.html");
    }
    let content_type = content_type(&path);
    let accepts_brotli = request.lists("accept-encoding", "br");
    let compressed = accepts_brotli.then(|| fs::read(path.with_added_extension("br")).ok());
    let mut response = match compressed.flatten() {
        Some(bytes) => Response::new("200 OK", content_type, bytes).with("content-encoding", "br"),
        None => Response::new("200 OK", content_type, fs::read(&path).ok()?),
    };
    // The service worker asks whether the cached files are current. It must not load them a second time.
    if site.is_immutable {
        let mut hasher = DefaultHasher::new();
        response.body.hash(&mut hasher);
        let tag = format!("\"{:x}\"", hasher.finish());
        if request.lists("if-none-match", &tag) {
            response.status = "304 Not Modified";
            response.body.clear();
        }
        response = response.with("etag", &tag);
    }
    Some(response)
}

/// Returns the file or folder at the path of an address. Returns `None` if the path leads out of the site.
fn path_in_folder(site: &Hosted, path: &str) -> Option<PathBuf> {
    let below = path.strip_prefix(site.path.trim_end_matches('/'))?;
    let below = Path::new(if below.is_empty() { below } else { below.strip_prefix('/')? });
    let is_inside = below.components().all(|part| matches!(part, Component::Normal(_)));
    is_inside.then(|| site.folder.join(below))
}

/// Returns the media type of a file. Browsers accept modules and WebAssembly only with the right type.
fn content_type(path: &Path) -> &'static str {
    match path.extension().and_then(|extension| extension.to_str()) {
        Some("html") => HTML,
        Some("txt" | "md" | "toml") => TEXT,
        Some("css") => "text/css; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("json") => "application/json",
        Some("wasm") => "application/wasm",
        Some("svg") => "image/svg+xml",
        Some("png") => "image/png",
        Some("webmanifest") => "application/manifest+json",
        _ => "application/octet-stream",
    }
}
