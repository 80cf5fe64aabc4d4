//! Writes to etcd over gRPC, as its own clients do: many requests share one connection. All clients run on one thread.

use std::time::{Duration, Instant};

use bytes::{BufMut as _, Bytes};
use h2::client::SendRequest;
use http::{Request, header};
use prost::Message;
use tokio::net::TcpStream;
use tokio::time::timeout;

/// The number of connections that the clients share. With 4 or 16, etcd is slower.
const CONNECTIONS: usize = 2;
/// The memory for answers that wait to be read, in bytes. With its default, `h2` takes 256 small answers at once for a flood.
const WAITING_ANSWERS_BYTES: usize = 1 << 20;
/// The longest time for a write.
const ANSWER_MAX: Duration = Duration::from_secs(10);

type Error = Box<dyn std::error::Error + Send + Sync>;

/// The first fields of `etcdserverpb.PutRequest`.
#[derive(Message)]
struct Put {
    #[prost(bytes = "vec", tag = "1")]
    key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

/// Lets clients put one key for `time`. Returns the latency of each write, in microseconds.
///
/// # Errors
/// A write has failed, or was not answered in time.
pub(crate) fn run(address: &str, clients: usize, time: Duration) -> Result<Vec<u32>, Error> {
    let network = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let request = Request::post(format!("http://{address}/etcdserverpb.KV/Put"))
        .header(header::CONTENT_TYPE, "application/grpc")
        .header(header::TE, "trailers")
        .body(())?;
    network.block_on(async {
        let (until, mut connections) = (Instant::now() + time, Vec::new());
        for _ in 0..CONNECTIONS.min(clients) {
            connections.push(connect(address).await?);
        }
        let start = |connection: &SendRequest<Bytes>| tokio::spawn(client(connection.clone(), request.clone(), until));
        let mut latencies = Vec::new();
        for client in connections.iter().cycle().take(clients).map(start).collect::<Vec<_>>() {
            latencies.extend(client.await??);
        }
        Ok(latencies)
    })
}

async fn connect(address: &str) -> Result<SendRequest<Bytes>, Error> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let mut builder = h2::client::Builder::new();
    builder.data_frame_budget(WAITING_ANSWERS_BYTES);
    let (sender, connection) = builder.handshake(stream).await?;
    tokio::spawn(connection);
    Ok(sender)
}

/// Sends one write after the other.
async fn client(connection: SendRequest<Bytes>, request: Request<()>, until: Instant) -> Result<Vec<u32>, Error> {
    let (body, mut latencies) = (body(), Vec::new());
    while Instant::now() < until {
        let since = Instant::now();
        let answered = timeout(ANSWER_MAX, write(connection.clone(), request.clone(), body.clone())).await;
        answered.map_err(|_| "a write was not answered in time")??;
        latencies.push(u32::try_from(since.elapsed().as_micros()).unwrap_or(u32::MAX));
    }
    Ok(latencies)
}

/// Returns the body of a request: a byte for "not compressed", the length of the message, and the message.
fn body() -> Bytes {
    let put = Put { key: b"items".to_vec(), value: b"42".to_vec() };
    let mut body = vec![0];
    body.put_u32(put.encoded_len() as u32);
    body.extend(put.encode_to_vec());
    body.into()
}

async fn write(connection: SendRequest<Bytes>, request: Request<()>, body: Bytes) -> Result<(), Error> {
    let (answer, mut stream) = connection.ready().await?.send_request(request, false)?;
    stream.send_data(body, true)?;
    let (head, mut answer) = answer.await?.into_parts();
    while let Some(part) = answer.data().await {
        answer.flow_control().release_capacity(part?.len())?;
    }
    // A refusal has no body, and its status in the head.
    let fields = answer.trailers().await?.unwrap_or(head.headers);
    match fields.get("grpc-status") {
        Some(status) if status == "0" => Ok(()),
        status => Err(format!("a write was answered with {status:?}: {:?}", fields.get("grpc-message")).into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Starts a server that accepts the expected writes of one connection with this status. Returns its address.
    fn server(status: &'static str) -> String {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let serve = async move {
            let (stream, _) = listener.accept()?;
            stream.set_nonblocking(true)?;
            let mut connection = h2::server::handshake(TcpStream::from_std(stream)?).await?;
            while let Some(Ok((request, mut respond))) = connection.accept().await {
                tokio::spawn(async move {
                    assert_eq!(request.uri().path(), "/etcdserverpb.KV/Put");
                    let body = request.into_body().data().await.unwrap()?;
                    assert_eq!(&body[..], b"\0\0\0\0\x0b\x0a\x05items\x12\x0242");
                    let trailers = [("grpc-status".parse()?, status.parse()?)];
                    let mut stream = respond.send_response(http::Response::new(()), false)?;
                    Ok::<_, Error>(stream.send_trailers(trailers.into_iter().collect())?)
                });
            }
            Ok::<_, Error>(())
        };
        let network = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        std::thread::spawn(move || network.block_on(serve));
        address
    }

    #[test]
    fn only_accepted_writes_are_counted() {
        // On a busy machine, the time can end before the first write.
        let mut times = (0..10).map(|doublings| Duration::from_millis(20 << doublings));
        assert!(times.clone().any(|time| !run(&server("0"), 1, time).unwrap().is_empty()));
        let error = times.find_map(|time| run(&server("14"), 1, time).err()).unwrap();
        assert!(error.to_string().contains("14"), "{error}");
    }
}
