//! Describes errors as problem documents (RFC 9457).

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use ftqueue::{ITEMS_AT_ONCE_MAX, KEY_LIFETIME_MS, KEYS_MAX, QueueError, QueueId};
use raft_core::Refusal;
use serde::Serialize;
use utoipa::{IntoResponses, ToSchema};

use crate::admin::MemberRequestError;
use crate::unavailable;

/// An error, and what would help.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub(super) struct Problem {
    /// The kind of problem, for programs.
    #[serde(rename = "type")]
    kind: String,
    /// The kind of problem, for people.
    title: &'static str,
    /// The HTTP status of the answer.
    status: u16,
    /// What is wrong with this request, for people.
    #[serde(skip_serializing_if = "Option::is_none")]
    detail: Option<String>,
    /// The id of the queue that already has the label.
    #[serde(skip_serializing_if = "Option::is_none")]
    qid: Option<u64>,
    /// True if this is the stored refusal of an earlier request with the same Idempotency-Key. A new attempt needs a
    /// new key.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    replayed: bool,
}

/// All answers that are problems, for the OpenAPI document.
#[derive(IntoResponses)]
#[allow(dead_code, reason = "only their descriptions are used")]
pub(super) enum Problems {
    /// The path, the body or the key of the request is not valid, or a pop has no key
    #[response(status = 400, content_type = "application/problem+json")]
    BadRequest(Problem),
    /// The token is missing or wrong
    #[response(status = 401, content_type = "application/problem+json")]
    Unauthorized(Problem),
    /// This server does not accept the request without a token, or from a web page
    #[response(status = 403, content_type = "application/problem+json")]
    Forbidden(Problem),
    /// There is no such queue, label or member
    #[response(status = 404, content_type = "application/problem+json")]
    NotFound(Problem),
    /// The label already has a queue, the queue is empty, or the cluster refuses the change of its members or leader.
    /// With an Idempotency-Key, this answer is final: a new attempt needs a new key
    #[response(status = 409, content_type = "application/problem+json")]
    Conflict(Problem),
    /// The body is too long
    #[response(status = 413, content_type = "application/problem+json")]
    TooLong(Problem),
    /// The body is not JSON
    #[response(status = 415, content_type = "application/problem+json")]
    NotJson(Problem),
    /// The Idempotency-Key belongs to another write
    #[response(status = 422, content_type = "application/problem+json")]
    KeyReused(Problem),
    /// No leader accepted the operation in time, or the limit of keys is reached, and nothing was done
    #[response(status = 503, content_type = "application/problem+json")]
    Unavailable(Problem),
    /// There was no answer in time: the operation may have been applied, or may still be
    #[response(status = 504, content_type = "application/problem+json")]
    Unknown(Problem),
    /// There is no space for all items, or for another queue
    #[response(status = 507, content_type = "application/problem+json")]
    Full(Problem),
}

impl Problem {
    fn new(status: StatusCode, name: &str, title: &'static str) -> Problem {
        Problem {
            kind: format!("urn:ftqueue:{name}"),
            title,
            status: status.as_u16(),
            detail: None,
            qid: None,
            replayed: false,
        }
    }

    fn with_detail(self, detail: &str) -> Problem {
        Problem { detail: Some(detail.to_owned()), ..self }
    }

    /// Adds that this refusal is final for its key. Callers need to be told, because in the IETF draft a 409 asks for a
    /// repetition.
    pub(super) fn marked_final(self, replayed: bool) -> Problem {
        let refusal = self.detail.as_deref().unwrap_or(self.title);
        let detail = if replayed {
            format!(
                "this is a replay of the first answer to this Idempotency-Key, and the queues may have changed since. \
                 A new attempt needs a new key. The first answer was: {refusal}"
            )
        } else {
            format!("{refusal}. This answer is final for its Idempotency-Key, so a new attempt needs a new key")
        };
        Problem { replayed, ..self.with_detail(&detail) }
    }

    /// Returns the problem of a pop that could not be retried. `command` is the same pop with a key.
    pub(super) fn key_missing(command: &str) -> Problem {
        let detail = format!(
            "without a key, the item would be lost if the answer got lost. Send a new key with each pop, and the same \
             key when you retry that pop. If you can afford to lose items, add ?delivery=at-most-once instead. This \
             command has a new key: {command}"
        );
        Problem::new(StatusCode::BAD_REQUEST, "key-missing", "A pop needs an Idempotency-Key").with_detail(&detail)
    }

    pub(super) fn too_many_keys() -> Problem {
        let seconds = KEY_LIFETIME_MS / 1_000;
        Problem::unavailable(&format!(
            "the cluster has reached its limit of {KEYS_MAX} Idempotency-Keys within {seconds} s. Repeat the write \
             when older keys have expired. To need fewer keys, push up to {ITEMS_AT_ONCE_MAX} items at once, or use \
             `ftq client`, which retries safely without keys. A push without a key and a pop with \
             ?delivery=at-most-once still work, but cannot be retried safely"
        ))
    }

    pub(super) fn bad_request(detail: &str) -> Problem {
        Problem::new(StatusCode::BAD_REQUEST, "bad-request", "The request is not valid").with_detail(detail)
    }

    pub(super) fn not_json() -> Problem {
        let title = "The body must be JSON";
        Problem::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "not-json", title)
            .with_detail("send the header Content-Type: application/json")
    }

    pub(super) fn no_such_route() -> Problem {
        let title = "This route does not exist";
        Problem::new(StatusCode::NOT_FOUND, "no-such-address", title).with_detail("/openapi.json describes all routes")
    }

    pub(super) fn other_method() -> Problem {
        let title = "This route has another method";
        Problem::new(StatusCode::METHOD_NOT_ALLOWED, "method", title)
            .with_detail("the header Allow lists the methods of this route. GET / shows how to push and pop")
    }

    /// Returns the problem of a body that cannot be read, for example because it is too long.
    pub(super) fn body(status: StatusCode, detail: &str) -> Problem {
        Problem::new(status, "body", "The body cannot be read").with_detail(detail)
    }

    pub(super) fn token() -> Problem {
        let detail = "send the header Authorization: Bearer with the http_token of cluster.toml";
        Problem::new(StatusCode::UNAUTHORIZED, "token", "The token is missing or wrong").with_detail(detail)
    }

    pub(super) fn forbidden(detail: &str) -> Problem {
        Problem::new(StatusCode::FORBIDDEN, "forbidden", "The server does not accept this request").with_detail(detail)
    }

    pub(super) fn key_reused() -> Problem {
        let title = "The Idempotency-Key belongs to another write";
        Problem::new(StatusCode::UNPROCESSABLE_ENTITY, "key-reused", title)
            .with_detail("the cluster has applied another operation with this key. Take a new key for each write")
    }

    pub(super) fn unavailable(detail: &str) -> Problem {
        Problem::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", "The cluster is unavailable, and nothing was done")
            .with_detail(detail)
    }

    pub(super) fn unknown(obstacles: Option<String>) -> Problem {
        let why = unavailable::explained("there was no answer in time", obstacles);
        let detail = &format!(
            "{why}. To learn the outcome, send the write again with the same Idempotency-Key, within {} s of the first attempt. Without a key, look at the queue before you repeat it",
            KEY_LIFETIME_MS / 1_000
        );
        Problem::new(
            StatusCode::GATEWAY_TIMEOUT,
            "outcome-unknown",
            "The operation may have been applied, or may still be",
        )
        .with_detail(detail)
    }

    pub(super) fn of_queue(error: QueueError) -> Problem {
        let (status, name) = match error {
            QueueError::LabelTaken { .. } => (StatusCode::CONFLICT, "label-taken"),
            QueueError::LabelOutOfRange => (StatusCode::BAD_REQUEST, "label-out-of-range"),
            QueueError::NoSuchLabel => (StatusCode::NOT_FOUND, "no-such-label"),
            QueueError::NoSuchQueue => (StatusCode::NOT_FOUND, "no-such-queue"),
            QueueError::Empty => (StatusCode::CONFLICT, "queue-empty"),
            QueueError::Full => (StatusCode::INSUFFICIENT_STORAGE, "full"),
        };
        let problem = Problem::new(status, name, "The queues refused the operation").with_detail(&error.to_string());
        match error {
            QueueError::LabelTaken { qid: QueueId(qid) } => Problem { qid: Some(qid), ..problem },
            QueueError::NoSuchQueue | QueueError::NoSuchLabel => problem.with_detail(&format!(
                "{error}. Create one with create_queue: POST /v1/queues with {{\"label\": 7}} answers with its id"
            )),
            _ => problem,
        }
    }
}

impl From<MemberRequestError> for Problem {
    fn from(error: MemberRequestError) -> Problem {
        let refused = |name| Problem::new(StatusCode::CONFLICT, name, "The cluster refused the change");
        let problem = match error {
            MemberRequestError::Invalid(_) => Problem::bad_request(""),
            MemberRequestError::Unavailable(_) => Problem::unavailable(""),
            MemberRequestError::Unknown(_) => Problem::unknown(None),
            MemberRequestError::NoSuchMember(_) => {
                Problem::new(StatusCode::NOT_FOUND, "no-such-member", "The node is not a member")
            }
            MemberRequestError::Conflict(_) => refused("member-conflict"),
            MemberRequestError::Refused(refusal) => refused(match refusal {
                Refusal::MembersAreFixed => "members-fixed",
                Refusal::LastVoter => "last-voter",
                Refusal::TooManyMembers => "too-many-members",
                // Only the nodes of replayed runs have peers that need an upgrade.
                Refusal::BadMember(_) | Refusal::NeedsUpgrade(_) => "member-conflict",
                Refusal::NotAVoter(_) => "not-a-voter",
                Refusal::NoSuccessor | Refusal::TransferFailed(_) => "transfer-failed",
            }),
        };
        problem.with_detail(&error.to_string())
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let mut response = (status, axum::Json(self)).into_response();
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        match status {
            StatusCode::UNAUTHORIZED => {
                drop(headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer")))
            }
            StatusCode::SERVICE_UNAVAILABLE => drop(headers.insert(header::RETRY_AFTER, HeaderValue::from_static("1"))),
            _ => {}
        }
        response
    }
}
