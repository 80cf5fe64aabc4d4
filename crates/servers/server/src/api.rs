//! Answers HTTP requests to the queues with JSON, on every node and on front ends.
//!
//! A server passes each operation to its [`ClusterClient`], which finds the leader and retries. An `Idempotency-Key` names a write. This name becomes part
//! of a session in the replicated state, so the cluster applies the write once, whichever server receives it. The cluster remembers the name for at least
//! [`ftqueue::KEY_LIFETIME_MS`]. Errors are problem documents (RFC 9457).
//!
//! The OpenAPI document is generated from the types and comments of this module.

mod access;
pub mod body;
mod guide;
mod health;
mod keys;
mod members;
mod problem;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::Router;
use axum::body::{Bytes, to_bytes};
use axum::extract::{DefaultBodyLimit, FromRequest, Path, RawQuery, Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use ftqueue::{Answer, ITEMS_AT_ONCE_MAX, LABEL_MAX, LABEL_MIN, Label, Operation, QueueError, QueueId, Read, Write};
use node::client::Failure;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::timeout;
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityScheme};
use utoipa::{Modify, OpenApi, ToSchema};

pub use self::access::Access;
use self::body::{NewItems, NewQueue, Whole};
use self::guide::Curl;
pub(crate) use self::health::{READY_MAX, readiness};
use self::keys::KeyHeader;
use self::problem::{Problem, Problems};
use crate::address_book::AddressBook;
use crate::cluster_client::ClusterClient;
use crate::config::ClusterConfig;
use crate::shutdown::{GRACE, STOPS, Shutdown};
use crate::tls::Identity;
use crate::to_client::KeyNote;
use crate::unavailable;

/// The time for one operation. After it, the answer is a problem.
const PATIENCE: Duration = Duration::from_secs(10);
/// The time for one operation if no node can be reached. It is short, so that the client can try another server.
const UNREACHABLE_MAX: Duration = Duration::from_secs(2);
/// The maximum length of a body, in bytes.
const BODY_BYTES_MAX: usize = 32 * 1024;
/// The time in which a body must arrive.
const BODY_MAX: Duration = Duration::from_secs(5);

/// The context of all requests.
pub(crate) struct Api {
    book: AddressBook,
    access: Access,
    shutdown: Shutdown,
    /// Opened by the first request, because most nodes receive none.
    client: OnceLock<Result<ClusterClient, String>>,
}

#[derive(OpenApi)]
#[openapi(
    info(
        title = "FTQueue",
        description = "Queues of integers in a Raft cluster. Every node and every front end answers all requests and finds the leader by itself."
    ),
    paths(create, find, push, pop, top, size, members::list_members, members::add_members, members::remove_members,
        members::promote_members, members::transfer_leadership),
    components(schemas(Problem)),
    modifiers(&Token),
    // The first, empty one is for servers without a token.
    security((), ("token" = []))
)]
struct Description;

/// Adds the `http_token` to the OpenAPI document.
struct Token;

impl Modify for Token {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        let scheme = SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer));
        let components = document.components.get_or_insert_default();
        components.add_security_scheme("token", scheme);
    }
}

/// A queue.
#[derive(Serialize, ToSchema)]
struct Queue {
    /// The id of the queue, from 1.
    #[schema(minimum = 1)]
    qid: u64,
}

/// An item of a queue.
#[derive(Serialize, ToSchema)]
struct Item {
    /// Any whole number of 64 bits. With the query `numbers=text`, it is a string.
    item: i64,
}

/// An item of a queue, for programs that round large JSON numbers.
#[derive(Serialize)]
struct ItemText {
    item: String,
}

/// The result of a push.
#[derive(Serialize, ToSchema)]
struct Pushed {
    /// The number of items that were added.
    pushed: usize,
}

/// How a pop without a key delivers its item.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
enum Delivery {
    AtMostOnce,
}

/// The length of a queue.
#[derive(Serialize, ToSchema)]
struct Size {
    /// The number of items.
    size: u64,
}

/// Returns all routes of a front end. Call this in the task that serves them.
pub(crate) fn front_routes(
    config: &Arc<ClusterConfig>,
    access: Access,
    tls: Option<Arc<Identity>>,
    shutdown: Shutdown,
) -> Router {
    let api = Api::new(AddressBook::open(config), access, shutdown);
    // Connects to the nodes before the first request. If this fails, each request reports it.
    let _ = api.client();
    health::front_routes(Arc::clone(&api), tls).merge(routes(api))
}

/// Returns the routes for the queues, the members and the guide.
pub(crate) fn routes(api: Arc<Api>) -> Router {
    // The router would keep several copies of the document, and few servers are ever asked for it.
    let description = || async { axum::Json(Description::openapi()) };
    Router::new()
        .route("/v1/queues", post(create))
        .route("/v1/labels/{label}", get(find))
        .route("/v1/queues/{qid}/items", post(push))
        .route("/v1/queues/{qid}/pop", post(pop))
        .route("/v1/queues/{qid}/top", get(top))
        .route("/v1/queues/{qid}/size", get(size))
        .route("/v1/members", get(members::list_members))
        .route("/v1/members/add", post(members::add_members))
        .route("/v1/members/remove", post(members::remove_members))
        .route("/v1/members/promote", post(members::promote_members))
        .route("/v1/members/transfer", post(members::transfer_leadership))
        .route("/openapi.json", get(description))
        .fallback(|| async { Problem::no_such_route() })
        .method_not_allowed_fallback(|| async { Problem::other_method() })
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .layer(middleware::from_fn_with_state(Arc::clone(&api), accept))
        .layer(middleware::from_fn_with_state(Arc::clone(&api), access::check))
        .layer(middleware::from_fn_with_state(Arc::clone(&api), guide::offer))
        .with_state(api)
}

/// Passes a request on, and delays the end of the server until its answer. Refuses it if the server is shutting down.
async fn accept(State(api): State<Arc<Api>>, request: Request, next: Next) -> Response {
    let Some(_hold) = api.shutdown.accept_operation() else {
        // With an unread body, the system would reset the connection, and the client could miss the answer.
        let _ = timeout(GRACE, to_bytes(request.into_body(), BODY_BYTES_MAX)).await;
        return Problem::unavailable(STOPS).into_response();
    };
    next.run(request).await
}

/// Returns the answer to an operation for which the server has no place.
pub(crate) fn overloaded() -> Response {
    Problem::unavailable("this server has too many open connections").into_response()
}

/// Creates an empty queue with a new label.
#[utoipa::path(
    post, path = "/v1/queues", request_body = NewQueue,
    params(KeyHeader),
    responses((status = 201, description = "The queue was created", body = Queue), Problems)
)]
async fn create(State(api): State<Arc<Api>>, headers: HeaderMap, request: Request) -> Result<Response, Problem> {
    let NewQueue { label: Whole(label) } = read_body(&api, request).await?;
    if !(LABEL_MIN..=LABEL_MAX).contains(&label) {
        return Err(Problem::of_queue(QueueError::LabelOutOfRange));
    }
    let write = Write::CreateQueue { label: Label(label) };
    match api.submit(Operation::Write(write), &headers).await? {
        Answer::Qid(QueueId(qid)) => Ok((StatusCode::CREATED, axum::Json(Queue { qid })).into_response()),
        _ => Err(unexpected()),
    }
}

/// Finds a queue by its label.
#[utoipa::path(
    get, path = "/v1/labels/{label}",
    params(("label" = i64, Path, description = "The label of the queue", minimum = 0, maximum = 4_294_967_295_u32)),
    responses((status = 200, description = "The queue", body = Queue), Problems)
)]
async fn find(State(api): State<Arc<Api>>, Path(label): Path<String>) -> Result<Response, Problem> {
    let label = Label(number("label", &label)?);
    match api.submit(Operation::Read(Read::GetQid { label }), &HeaderMap::new()).await? {
        Answer::Qid(QueueId(qid)) => Ok(axum::Json(Queue { qid }).into_response()),
        _ => Err(unexpected()),
    }
}

/// Adds items to the end of a queue, all or none.
#[utoipa::path(
    post, path = "/v1/queues/{qid}/items", request_body = NewItems,
    params(
        ("qid" = u64, Path, description = "The id of the queue"),
        KeyHeader
    ),
    responses((status = 201, description = "The items were added. A majority of the nodes has them on disk", body = Pushed), Problems)
)]
async fn push(
    State(api): State<Arc<Api>>,
    Path(qid): Path<String>,
    headers: HeaderMap,
    request: Request,
) -> Result<Response, Problem> {
    let (qid, NewItems { items }) = (queue(&qid)?, read_body(&api, request).await?);
    let pushed = items.len();
    let write = Write::push(qid, items.iter().map(|item| item.0).collect());
    let write = write.ok_or_else(|| {
        Problem::bad_request(&format!("items: one push adds 1 to {ITEMS_AT_ONCE_MAX} items, not {pushed}"))
    })?;
    match api.submit(Operation::Write(write), &headers).await? {
        Answer::Pushed => Ok((StatusCode::CREATED, axum::Json(Pushed { pushed })).into_response()),
        _ => Err(unexpected()),
    }
}

/// Removes the oldest item of a queue and returns it.
///
/// A pop needs an `Idempotency-Key`, so that you can retry it if its answer is lost. Only `delivery=at-most-once`
/// allows a pop without a key. With the query `numbers=text`, the item is a string, for programs that round large JSON
/// numbers.
#[utoipa::path(
    post, path = "/v1/queues/{qid}/pop",
    params(
        ("qid" = u64, Path, description = "The id of the queue"),
        ("delivery" = inline(Option<Delivery>), Query, nullable = false,
            description = "Allows a pop without a key, whose item is lost if its answer is lost"),
        KeyHeader
    ),
    responses((status = 200, description = "The item, which is no longer in the queue", body = Item), Problems)
)]
async fn pop(
    State(api): State<Arc<Api>>,
    Path(qid): Path<String>,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
    request: Request,
) -> Result<Response, Problem> {
    let (qid, is_text) = (queue(&qid)?, wants_text(query.as_deref())?);
    // The body means nothing. But hyper notices that a client hangs up only after the end of its request.
    read_bytes(&api, request).await?;
    if delivery(query.as_deref())?.is_none() && !keys::is_in(&headers) {
        return Err(Problem::key_missing(&Curl::of(&api, &headers).pop(qid, is_text)?));
    }
    item(api.submit(Operation::Write(Write::Pop { qid }), &headers).await?, is_text)
}

/// Returns the oldest item of a queue, which stays in the queue.
///
/// With the query `numbers=text`, the item is a string, for programs that round large JSON numbers.
#[utoipa::path(
    get, path = "/v1/queues/{qid}/top",
    params(("qid" = u64, Path, description = "The id of the queue")),
    responses((status = 200, description = "The item", body = Item), Problems)
)]
async fn top(
    State(api): State<Arc<Api>>,
    Path(qid): Path<String>,
    RawQuery(query): RawQuery,
) -> Result<Response, Problem> {
    let (qid, is_text) = (queue(&qid)?, wants_text(query.as_deref())?);
    let top = Operation::Read(Read::Top { qid });
    item(api.submit(top, &HeaderMap::new()).await?, is_text)
}

/// Returns the number of items in a queue.
#[utoipa::path(
    get, path = "/v1/queues/{qid}/size",
    params(("qid" = u64, Path, description = "The id of the queue")),
    responses((status = 200, description = "The length of the queue", body = Size), Problems)
)]
async fn size(State(api): State<Arc<Api>>, Path(qid): Path<String>) -> Result<Response, Problem> {
    let qid = queue(&qid)?;
    match api.submit(Operation::Read(Read::Qsize { qid }), &HeaderMap::new()).await? {
        Answer::Size(size) => Ok(axum::Json(Size { size }).into_response()),
        _ => Err(unexpected()),
    }
}

/// Returns the answer with an item, which is a number or text.
fn item(answer: Answer, is_text: bool) -> Result<Response, Problem> {
    match answer {
        Answer::Item(item) if is_text => {
            let item = item.to_string();
            Ok(axum::Json(ItemText { item }).into_response())
        }
        Answer::Item(item) => Ok(axum::Json(Item { item }).into_response()),
        _ => Err(unexpected()),
    }
}

/// Reports whether the query of a request asks for items as text.
fn wants_text(query: Option<&str>) -> Result<bool, Problem> {
    match field(query, "numbers=") {
        None => Ok(false),
        Some("text") => Ok(true),
        Some(_) => Err(Problem::bad_request("numbers: the only value is text")),
    }
}

/// Returns the delivery for which the query of a pop asks.
fn delivery(query: Option<&str>) -> Result<Option<Delivery>, Problem> {
    match field(query, "delivery=") {
        None => Ok(None),
        Some("at-most-once") => Ok(Some(Delivery::AtMostOnce)),
        Some(_) => Err(Problem::bad_request("delivery: the only value is at-most-once")),
    }
}

/// Returns the value of the first field of a query that has this prefix.
fn field<'a>(query: Option<&'a str>, prefix: &str) -> Option<&'a str> {
    query?.split('&').find_map(|field| field.strip_prefix(prefix))
}

/// Returns the problem for an answer that does not fit its operation. No correct cluster sends one.
fn unexpected() -> Problem {
    Problem::unavailable("the answer of the cluster does not fit the operation")
}

fn queue(qid: &str) -> Result<QueueId, Problem> {
    number("qid", qid).map(QueueId)
}

fn number<T: std::str::FromStr>(what: &str, text: &str) -> Result<T, Problem> {
    let refused = |_| Problem::bad_request(&format!("{what} must be a whole number, as /openapi.json describes"));
    text.parse().map_err(refused)
}

/// Reads the body of a request as JSON.
async fn read_body<T: DeserializeOwned>(api: &Api, request: Request) -> Result<T, Problem> {
    let kind = request.headers().get(header::CONTENT_TYPE);
    let kind = kind.and_then(|kind| kind.to_str().ok()).unwrap_or_default();
    if !kind.split(';').next().unwrap_or_default().trim().eq_ignore_ascii_case("application/json") {
        return Err(Problem::not_json());
    }
    body::parse(&read_bytes(api, request).await?).map_err(|why| Problem::bad_request(&why))
}

async fn read_bytes(api: &Api, request: Request) -> Result<Bytes, Problem> {
    let bytes = timeout(BODY_MAX, Bytes::from_request(request, &()));
    let bytes = api.shutdown.until_closing(bytes).await;
    let bytes = bytes.ok_or_else(|| Problem::unavailable(STOPS))?;
    let bytes = bytes.map_err(|_| Problem::bad_request("the body did not arrive in time"))?;
    bytes.map_err(|rejection| {
        let detail = match rejection.status() {
            StatusCode::PAYLOAD_TOO_LARGE => format!(
                "the body is over the length limit of {BODY_BYTES_MAX} bytes ({} KiB): send at most {ITEMS_AT_ONCE_MAX} items in one push",
                BODY_BYTES_MAX / 1024
            ),
            _ => rejection.body_text(),
        };
        Problem::body(rejection.status(), &detail)
    })
}

impl Api {
    pub(crate) fn new(book: AddressBook, access: Access, shutdown: Shutdown) -> Arc<Api> {
        Arc::new(Api { book, access, shutdown, client: OnceLock::new() })
    }

    /// Returns the client of the cluster.
    ///
    /// # Errors
    /// The system provides no random numbers.
    fn client(&self) -> Result<&ClusterClient, &str> {
        let open = || ClusterClient::on_this_thread(self.book.clone());
        self.client.get_or_init(open).as_ref().map_err(String::as_str)
    }

    /// Submits an operation to the cluster and waits for its answer.
    async fn submit(&self, operation: Operation, headers: &HeaderMap) -> Result<Answer, Problem> {
        let key = keys::read(headers, &operation)?;
        let client = self.client().map_err(Problem::unavailable)?;
        let is_reachable = client.unreachable().len() < self.book.members().len();
        let patience = if is_reachable { PATIENCE } else { UNREACHABLE_MAX };
        // When the HTTP client hangs up, hyper drops this future, and with it the receiver.
        let mut result = client.request(operation, key, patience);
        let (done, is_given_up) = match self.shutdown.until_closing(&mut result).await {
            Some(done) => (done, false),
            None => {
                client.cancel_all();
                (result.await, true)
            }
        };
        let (done, note) = done.map_err(|_| Problem::unavailable(STOPS))?;
        let why = || is_given_up.then(|| STOPS.to_owned()).or_else(|| client.obstacles());
        done.result.map_err(|failure| match failure {
            Failure::Queue(error) if key.is_some() => {
                Problem::of_queue(error).marked_final(note == Some(KeyNote::Replayed))
            }
            Failure::Queue(error) => Problem::of_queue(error),
            Failure::Cancelled if note == Some(KeyNote::LimitReached) => Problem::too_many_keys(),
            Failure::Cancelled => Problem::unavailable(&unavailable::explained(
                "no leader accepted the operation in time, and nothing was done",
                why(),
            )),
            Failure::OutcomeUnknown => Problem::unknown(why()),
            Failure::KeyReused => Problem::key_reused(),
        })
    }
}
