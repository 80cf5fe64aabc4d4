//! Decides which HTTP requests are accepted.

use std::net::IpAddr;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderName, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use sha2::{Digest, Sha256};

use super::Api;
use super::problem::Problem;

/// The rules for HTTP requests.
///
/// | the server | accepts |
/// |---|---|
/// | has a token | requests with the token |
/// | has no token, and only this machine reaches it | requests of programs, but not of web pages |
/// | has no token, and other machines reach it | no requests |
#[derive(Clone, Debug)]
pub struct Access {
    /// The `http_token` of `cluster.toml`.
    pub token: Option<String>,
    /// Whether other machines can reach the server.
    pub is_public: bool,
}

impl Access {
    /// Returns the problem of a request that must be refused.
    fn refuse(&self, headers: &HeaderMap) -> Option<Problem> {
        if let Some(token) = &self.token {
            let given = text_of(headers, header::AUTHORIZATION).split_once(' ');
            let given = given.filter(|(scheme, _)| scheme.eq_ignore_ascii_case("Bearer"));
            let given = given.map_or("", |(_, token)| token);
            // Comparing hashes takes a time that reveals nothing about the token.
            let is_right = Sha256::digest(given) == Sha256::digest(token);
            return (!is_right).then(Problem::token);
        }
        self.why_forbidden(headers).map(Problem::forbidden)
    }

    /// Returns why a server without a token refuses a request.
    pub(super) fn why_forbidden(&self, headers: &HeaderMap) -> Option<&'static str> {
        if self.is_public {
            return Some(
                "other machines can reach this server, so requests need a token: add http_token = \"…\" to cluster.toml",
            );
        }
        // A browser sends `Origin` for the page that made the request. A hostile site can also give its own name to this address, which `Host` shows.
        let host = text_of(headers, header::HOST);
        // An IPv6 address without a port has colons, too.
        let parts = host.rsplit_once(':').filter(|_| !host.ends_with(']'));
        let name = parts.map_or(host, |(name, _)| name);
        let is_local = name.trim_matches(['[', ']']).parse().is_ok_and(|address: IpAddr| address.is_loopback());
        let is_this_machine = is_local || name.eq_ignore_ascii_case("localhost");
        let is_web_page = headers.contains_key(header::ORIGIN);
        let why = "without a token, this server accepts only programs of its own machine, and no web pages";
        (!is_this_machine || is_web_page).then_some(why)
    }
}

/// Returns the value of a header, or an empty text.
pub(super) fn text_of(headers: &HeaderMap, name: HeaderName) -> &str {
    let value = headers.get(name).and_then(|value| value.to_str().ok());
    value.unwrap_or_default()
}

/// Passes a request on, or answers it with a problem.
pub(super) async fn check(State(api): State<Arc<Api>>, request: Request, next: Next) -> Response {
    match api.access.refuse(request.headers()) {
        Some(problem) => problem.into_response(),
        None => next.run(request).await,
    }
}
