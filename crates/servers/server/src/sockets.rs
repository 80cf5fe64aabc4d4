//! Sends and receives on WebSockets that the other end opened. Every wait has a limit.

use std::error::Error as _;
use std::io::{self, ErrorKind};
use std::time::Duration;

use axum::extract::ws::{CloseFrame, Message, WebSocket, close_code};
use futures_util::{Sink, SinkExt as _};
use tokio::time::error::Elapsed;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Error;
use tokio_tungstenite::tungstenite::error::ProtocolError;

use crate::handshake::Refusal;

/// The time that the other end has to read a message.
pub(crate) const SEND_MAX: Duration = Duration::from_secs(5);
/// The most bytes of one read. Before each read, tungstenite fills this much of its buffer with zeros (`FrameCodec::read_in`), by default 128 KiB.
pub(crate) const READ_BYTES: usize = 8 * 1024;
/// The longest silence on an open connection. The end that opened it sends a ping every second, so silence means that it is gone.
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// The maximum length of the reason for closing a connection, in bytes (RFC 6455, 5.5).
const REASON_BYTES_MAX: usize = 123;

/// Sends a message.
///
/// # Errors
/// The connection is broken, or the other end does not read.
pub(crate) async fn send(socket: &mut WebSocket, message: Message) -> Result<(), Refusal> {
    send_all(socket, [message]).await
}

/// Sends messages, with as few writes as possible.
///
/// # Errors
/// The connection is broken, or the other end does not read.
pub(crate) async fn send_all(
    socket: &mut WebSocket,
    messages: impl IntoIterator<Item = Message>,
) -> Result<(), Refusal> {
    feed_and_flush(socket, messages, broken).await
}

/// Collects messages in the buffer of a connection, and then writes it. The other end has [`SEND_MAX`] for each message, so a slow line is no failure.
pub(crate) async fn feed_and_flush<M, S: Sink<M> + Unpin>(
    socket: &mut S,
    messages: impl IntoIterator<Item = M>,
    broken: fn(&S::Error) -> Refusal,
) -> Result<(), Refusal> {
    let outcome = |sent: Result<Result<(), S::Error>, Elapsed>| match sent {
        Ok(sent) => sent.map_err(|error| broken(&error)),
        Err(_) => Err(Refusal("the other end does not read".to_owned())),
    };
    for message in messages {
        outcome(timeout(SEND_MAX, socket.feed(message)).await)?;
    }
    outcome(timeout(SEND_MAX, socket.flush()).await)
}

/// Receives the next message. Returns `None` at the end of the connection, and an error after a long silence.
pub(crate) async fn receive(socket: &mut WebSocket) -> Option<Result<Message, Refusal>> {
    match timeout(SILENCE_MAX, socket.recv()).await {
        Ok(Some(Err(error))) if is_end(&error) => None,
        Ok(message) => message.map(|message| message.map_err(|error| Refusal(error.to_string()))),
        Err(_) => Some(Err(Refusal(format!("the other end sent nothing for {} s", SILENCE_MAX.as_secs())))),
    }
}

/// Returns the reason for the end of a connection that the other end has left. Every program does so when it ends, so a log needs no line for it.
pub(crate) fn left() -> Refusal {
    Refusal("the other end has left".to_owned())
}

fn broken(error: &axum::Error) -> Refusal {
    if is_end(error) { left() } else { Refusal(error.to_string()) }
}

/// Reports whether the other end has left without closing the connection, as a program does when it ends or is killed.
fn is_end(error: &axum::Error) -> bool {
    error.source().and_then(|error| error.downcast_ref()).is_some_and(is_socket_end)
}

/// Reports whether this error of a WebSocket means that the other end has left.
pub(crate) fn is_socket_end(error: &Error) -> bool {
    match error {
        Error::Protocol(ProtocolError::ResetWithoutClosingHandshake) => true,
        Error::Io(error) => has_left(error),
        _ => false,
    }
}

/// Reports whether this error of TCP or TLS means that the other end has left.
pub(crate) fn has_left(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::ConnectionReset | ErrorKind::BrokenPipe | ErrorKind::UnexpectedEof)
}

/// Closes a connection, with a reason for a person. The reason is cut off after [`REASON_BYTES_MAX`] bytes.
pub(crate) async fn close(mut socket: WebSocket, why: &str) {
    let frame =
        CloseFrame { code: close_code::NORMAL, reason: why[..why.floor_char_boundary(REASON_BYTES_MAX)].into() };
    // The other end may already be gone.
    let _ = socket.send(Message::Close(Some(frame))).await;
}
