//! Lets only the operator control real nodes: no other site, and with a token no other program.

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::middleware::Next;
use axum::response::{Html, IntoResponse, Redirect, Response};
use sha2::{Digest, Sha256};

use crate::system;

/// With these, another site can neither frame the page, nor change the address of a tab that it has opened.
const HEADERS: [(&str, &str); 3] = [
    ("content-security-policy", "frame-ancestors 'self'"),
    ("x-frame-options", "SAMEORIGIN"),
    ("cross-origin-opener-policy", "same-origin"),
];

/// The language, the question, its explanation, and the two answers.
const ENGLISH: [&str; 5] = [
    "en",
    "Apply these settings to real nodes?",
    "Another site has opened this address. Its settings can slow your cluster down, or keep it from answering. Nothing has changed yet.",
    "Open without them",
    "Apply the settings",
];
const GERMAN: [&str; 5] = [
    "de",
    "Diese Einstellungen auf echte Knoten anwenden?",
    "Eine andere Website hat diese Adresse geöffnet. Ihre Einstellungen können deinen Cluster bremsen oder am Antworten hindern. Noch hat sich \
     nichts geändert.",
    "Ohne sie öffnen",
    "Einstellungen anwenden",
];

/// The secret of one page server.
#[derive(Clone)]
pub(super) struct Token {
    pub(super) text: String,
    /// The start of the cookie. It has the port, because a browser shares its cookies between all ports of a host.
    cookie: String,
}

impl Token {
    pub(super) fn draw(port: u16) -> Result<Token, String> {
        Ok(Token {
            text: format!("{:032x}", u128::from_le_bytes(system::random()?)),
            cookie: format!("ftqueue-{port}="),
        })
    }

    fn is_in(&self, text: &str, separator: char, prefix: &str) -> bool {
        let mut given = text.split(separator).filter_map(|field| field.trim().strip_prefix(prefix));
        // Comparing hashes takes a time that reveals nothing about the token.
        given.any(|given| Sha256::digest(given) == Sha256::digest(&self.text))
    }

    /// Returns the answer to a request that does not get through yet.
    fn hold_back(&self, request: &Request) -> Option<Response> {
        let (path, query) = (request.uri().path(), request.uri().query().unwrap_or_default());
        if path == "/" && self.is_in(query, '&', "token=") {
            // The token moves to a cookie, so that no link that the page makes has it.
            let cookie = format!("{}{}; Path=/; HttpOnly; SameSite=Lax", self.cookie, self.text);
            let others = Vec::from_iter(query.split('&').filter(|field| !field.starts_with("token=")));
            let redirect = Redirect::temporary(&format!("/?{}", others.join("&")));
            return Some(([(header::SET_COOKIE, cookie)], redirect).into_response());
        }
        // The other files are the same for everybody, and a browser fetches the manifest without cookies.
        let is_private = path == "/" || path.starts_with("/processes");
        let has_token = self.is_in(&text_of(request.headers(), "cookie"), ';', &self.cookie);
        let why = "this page needs its token: open the whole address that ftq has printed at its last start\n";
        (is_private && !has_token).then(|| (StatusCode::FORBIDDEN, why).into_response())
    }
}

/// Passes a request on if it has the token, or none is demanded. Another site may only link to the page itself.
pub(super) async fn guard(State(token): State<Option<Token>>, request: Request, next: Next) -> Response {
    let refusal = token.and_then(|token| token.hold_back(&request));
    let is_foreign = request.uri().path() != "/" && is_from_other_site(request.headers());
    let mut response = match refusal {
        Some(refusal) => refusal,
        None if is_foreign => (StatusCode::FORBIDDEN, "other sites can only link to /\n").into_response(),
        None => next.run(request).await,
    };
    for (name, value) in HEADERS {
        response.headers_mut().append(name, HeaderValue::from_static(value));
    }
    response
}

/// Reports whether a page of another origin has caused a request. That is false for a typed address, and for a script.
pub(super) fn is_from_other_site(headers: &HeaderMap) -> bool {
    match text_of(headers, "sec-fetch-site").as_str() {
        "none" | "same-origin" => false,
        // Safari before 16.4 does not send the header.
        "" => {
            let referer = text_of(headers, "referer");
            !referer.is_empty() && !referer.starts_with(&format!("http://{}/", text_of(headers, "host")))
        }
        _ => true,
    }
}

/// Returns a document that shows the settings of an address, and applies them only after a click.
pub(super) fn question(headers: &HeaderMap, query: &str) -> Response {
    let chosen = query.split('&').find_map(|field| field.strip_prefix("lang="));
    let is_german = chosen.unwrap_or(&text_of(headers, "accept-language")).starts_with("de");
    let [language, title, explanation, without, apply] = if is_german { GERMAN } else { ENGLISH };
    let settings = query.replace('&', "\n").replace('<', "&lt;");
    let document = format!(
        include_str!("question.html"),
        language = language,
        title = title,
        explanation = explanation,
        settings = settings,
        without = without,
        apply = apply
    );
    ([(header::CACHE_CONTROL, "no-store")], Html(document)).into_response()
}

fn text_of(headers: &HeaderMap, name: &str) -> String {
    String::from_utf8_lossy(headers.get(name).map_or(&[], HeaderValue::as_bytes)).into_owned()
}
