//! Finds out whether a member reaches a node that joins at its address, before the cluster changes.
//!
//! The node sends the member its address and a random word. The member connects to this address and sends the word. Only the node that joins
//! knows the word, so only it confirms.

use std::io;
use std::net::TcpListener;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::config::{ClusterConfig, Member};
use crate::tls::{Identity, Stream};
use crate::{dial, system};

/// The start of the text message that asks for a call. The answer starts with the same text, followed by the reason if the call has failed.
pub(crate) const ASK_CALL: &str = "call\n";
/// The time for a call. The node that has asked waits longer.
const CALL_MAX: Duration = Duration::from_secs(4);
/// The answer of the node that knows the word.
const CONFIRMED: [u8; 4] = *b"here";

/// The request for a call.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Call {
    host: String,
    port: u16,
    word: u64,
}

impl Call {
    /// Returns a request for a call to this node.
    pub(crate) fn to(node: &Member) -> Result<Call, String> {
        Ok(Call { host: node.host.clone(), port: node.port, word: u64::from_le_bytes(system::random()?) })
    }

    /// Returns the text message that asks for the call.
    pub(crate) fn request(&self) -> String {
        ASK_CALL.to_owned() + &serde_json::to_string(self).unwrap_or_default()
    }

    /// Returns what the caller sends. An HTTP server, such as another node, refuses it at once.
    fn greeting(&self) -> String {
        format!("{:016x}\r\n\r\n", self.word)
    }

    /// Confirms the call at this port, and closes all other connections. Returns only if the port fails.
    pub(crate) async fn confirm_at(&self, port: &TcpListener, tls: Option<&Arc<Identity>>) -> io::Result<()> {
        port.set_nonblocking(true)?;
        let port = tokio::net::TcpListener::from_std(port.try_clone()?)?;
        loop {
            let (stream, _) = port.accept().await?;
            tokio::spawn(timeout(CALL_MAX, self.clone().confirm(stream, tls.cloned())));
        }
    }

    async fn confirm(self, stream: TcpStream, tls: Option<Arc<Identity>>) -> io::Result<()> {
        let mut stream: Box<dyn Stream> = match tls {
            Some(tls) => tls.accept(stream).await?,
            None => Box::new(stream),
        };
        let expected = self.greeting();
        let mut received = vec![0; expected.len()];
        stream.read_exact(&mut received).await?;
        if received == expected.as_bytes() {
            stream.write_all(&CONFIRMED).await?;
        }
        stream.shutdown().await
    }
}

/// Makes the call for which a text message asks. Returns the answer to this message.
pub(crate) async fn answer(config: &ClusterConfig, request: &str) -> String {
    let called = timeout(CALL_MAX, call(config, request)).await;
    let called = called.unwrap_or_else(|_| Err(format!("no answer within {} s", CALL_MAX.as_secs())));
    ASK_CALL.to_owned() + &called.err().unwrap_or_default()
}

async fn call(config: &ClusterConfig, request: &str) -> Result<(), String> {
    let request = request.strip_prefix(ASK_CALL).unwrap_or_default();
    let call: Call = serde_json::from_str(request).map_err(|error| error.to_string())?;
    let node = Member::at(raft_core::NodeId::NOBODY, call.host.clone(), call.port);
    let mut stream = dial::open_stream(config, &node).await.map_err(|why| why.0)?;
    let mut received = [0; CONFIRMED.len()];
    let exchanged = async {
        stream.write_all(call.greeting().as_bytes()).await?;
        stream.flush().await?;
        stream.read_exact(&mut received).await
    };
    if exchanged.await.is_ok() && received == CONFIRMED {
        Ok(())
    } else {
        Err("another program answers there".to_owned())
    }
}
