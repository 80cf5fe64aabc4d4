//! Runs the clients of the benchmark, all on one thread.
//!
//! They share the processors with the servers. With a thread for each client, they would take more time than a fast server needs.
//! Each client waits for its answer, to find the highest throughput. `ftq evaluate` sends at a fixed rate instead, to find latencies.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use hyper::body::Body as _;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::{Request, header};
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::signals::Signals;

/// The longest time for a write.
pub(super) const ANSWER_MAX: Duration = Duration::from_secs(10);

type Error = Box<dyn std::error::Error + Send + Sync>;

/// The writes that each client repeats.
pub(super) struct Writes {
    /// The host and port of the leader.
    address: String,
    requests: Vec<Request<String>>,
}

impl Writes {
    /// Returns a write for each path with its body.
    pub(super) fn new(
        address: String,
        writes: impl IntoIterator<Item = (String, Value)>,
    ) -> Result<Arc<Writes>, String> {
        let requests = writes.into_iter().map(|(path, body)| {
            let request = Request::post(path).header(header::HOST, &address);
            request.header(header::CONTENT_TYPE, "application/json").body(body.to_string())
        });
        let requests = requests.collect::<Result<_, _>>().map_err(|error| error.to_string())?;
        Ok(Arc::new(Writes { address, requests }))
    }
}

/// Lets clients write for `time`, or until a signal arrives. Returns the latency of each write, in microseconds.
///
/// # Errors
/// A write has failed, or was not answered in time.
pub(super) fn run(writes: &Arc<Writes>, clients: usize, time: Duration, signals: &Signals) -> Result<Vec<u32>, String> {
    let until = Instant::now() + time;
    let all = || -> Result<Vec<u32>, Error> {
        let network = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let start = |_| network.spawn(client(Arc::clone(writes), until, signals.clone()));
        let mut latencies = Vec::new();
        for client in (0..clients).map(start).collect::<Vec<_>>() {
            latencies.extend(network.block_on(client)??);
        }
        Ok(latencies)
    };
    all().map_err(|error| format!("{}: {error}", writes.address))
}

/// Sends one write after the other over one connection.
async fn client(writes: Arc<Writes>, until: Instant, signals: Signals) -> Result<Vec<u32>, Error> {
    let (mut connection, mut latencies) = (None, Vec::new());
    for request in writes.requests.iter().cycle() {
        let since = Instant::now();
        if since >= until || signals.received() {
            break;
        }
        let answered = timeout(ANSWER_MAX, write(&mut connection, &writes.address, request.clone())).await;
        answered.map_err(|_| "a write was not answered in time")??;
        latencies.push(u32::try_from(since.elapsed().as_micros()).unwrap_or(u32::MAX));
    }
    Ok(latencies)
}

/// Sends a write and reads its answer. Connects first if there is no connection, or the server has closed it.
async fn write(
    connection: &mut Option<SendRequest<String>>,
    address: &str,
    request: Request<String>,
) -> Result<(), Error> {
    if let Some(open) = connection
        && open.ready().await.is_err()
    {
        *connection = None;
    }
    let connection = match connection {
        Some(open) => open,
        None => connection.insert(connect(address).await?),
    };
    let (head, mut body) = connection.send_request(request).await?.into_parts();
    while poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await.transpose()?.is_some() {}
    if !head.status.is_success() {
        return Err(format!("a write was answered with {}", head.status).into());
    }
    Ok(())
}

async fn connect(address: &str) -> Result<SendRequest<String>, Error> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let (sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    Ok(sender)
}
