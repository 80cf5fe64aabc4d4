//! Answers `GET /` with the commands that push and pop. It needs no token, so it shows nothing secret.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, Method, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use super::Api;
use super::access::text_of;

/// The longest name of a host, with a port.
const HOST_BYTES_MAX: usize = 260;

/// Sets the variable `TOKEN` in a shell.
const READ_TOKEN: &str = r#"TOKEN=$(sed -n "s/^ *http_token *= *[\"']\([^\"']*\).*/\1/p" cluster.toml)"#;

/// Answers a request for the guide, and passes all others on. A browser also gets the guide at `/v1/queues`, which only programs can use.
pub(super) async fn offer(State(api): State<Arc<Api>>, request: Request, next: Next) -> Response {
    let headers = request.headers();
    let is_browser = text_of(headers, header::ACCEPT).contains("text/html");
    let is_for_guide = request.uri().path() == "/" || (is_browser && request.uri().path() == "/v1/queues");
    if !is_for_guide || !matches!(*request.method(), Method::GET | Method::HEAD) {
        return next.run(request).await;
    }
    ([(header::X_CONTENT_TYPE_OPTIONS, "nosniff")], guide(&api, headers)).into_response()
}

fn guide(api: &Api, headers: &HeaderMap) -> String {
    // A person copies this into a shell, so anything but a name and a port is left out.
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || ".-_:[]".contains(letter);
    let host = Some(text_of(headers, header::HOST))
        .filter(|host| (1..=HOST_BYTES_MAX).contains(&host.len()) && host.chars().all(is_plain))
        .unwrap_or("HOST:PORT");
    let tls = api.book.config.tls.as_ref();
    let base = format!("{}://{host}", if tls.is_some() { "https" } else { "http" });
    let mut text = "This is FTQueue: queues of integers in a Raft cluster.\n\n".to_owned();
    let mut curl = "curl".to_owned();
    if let Some(tls) = tls {
        let authority = std::path::absolute(&tls.authority).unwrap_or_else(|_| tls.authority.clone());
        text += "The file after --cacert is the authority of cluster.toml. On another machine, name a copy of it.\n\n";
        curl += &format!(" --cacert {}", os::quote(&authority.to_string_lossy()));
    }
    if api.access.token.is_some() {
        text +=
            &format!("Each request needs the http_token. In the folder of cluster.toml, read it:\n  {READ_TOKEN}\n\n");
        curl += " -H \"Authorization: Bearer $TOKEN\"";
    } else if let Some(why) = api.access.why_forbidden(headers) {
        text += &format!("These commands do not work at this address: {why}.\n\n");
    }
    text + &format!(
        "Create a queue with the label 7. The answer has its id, such as {{\"qid\":1}}:\n  \
         {curl} --json '{{\"label\": 7}}' '{base}/v1/queues'\n\n\
         Push two items to the queue with the id 1:\n  \
         {curl} --json '{{\"items\": [42, 43]}}' '{base}/v1/queues/1/items'\n\n\
         Pop its oldest item:\n  \
         {curl} -X POST '{base}/v1/queues/1/pop'\n\n\
         Describe all routes:\n  \
         {curl} '{base}/openapi.json'\n"
    )
}
