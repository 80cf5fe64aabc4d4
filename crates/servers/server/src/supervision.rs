//! The messages between a node's process and its supervisor.
//!
//! Standard input and output of the process are sockets. The kernel keeps what the node has written to such a socket, even if the node is killed
//! right after. A node writes its inputs there before any of their effects leaves it. So the supervisor has the inputs of everything that the
//! node ever did.
//!
//! The node never waits for the reader. If nobody reads for long, the node closes the stream. A page that attaches over the network receives
//! the same messages ([`crate::observers`]).

use std::io::{self, ErrorKind, Read, Write};

use os::LocalStream;

/// The number of bytes that wait in the node for a reader that does not read, before the stream is closed.
const UNSENT_BYTES_MAX: usize = 64 * 1024 * 1024;

/// What a message of a node contains. It is sent as its number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Messages for the page: a `Batch<FromNode>`.
    Output = 0,
    /// Recorded inputs of the node: a `TapeSegment`.
    Inputs = 1,
    /// The state of a running node to which a page attaches: a `TapeSegment` for this page alone. It comes before all other messages for it.
    State = 2,
}

/// What a node writes to its stream. Each level includes those before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum StreamLevel {
    /// Nothing.
    #[default]
    Nothing,
    /// The inputs of the node, for a recorder.
    Inputs,
    /// Also the messages for a page.
    Everything,
}

/// The stream from a node to its supervisor, or to a page that observes it. Without a socket, it drops everything.
///
/// Call [`NodeStreamWriter::write`] for each message, and [`NodeStreamWriter::send_waiting`] once a turn.
#[derive(Debug, Default)]
pub(crate) struct NodeStreamWriter {
    socket: Option<LocalStream>,
    unsent: Vec<u8>,
    level: StreamLevel,
}

impl NodeStreamWriter {
    /// Returns the stream to the supervisor: standard output.
    ///
    /// # Errors
    /// Standard output is not a socket.
    pub(crate) fn from_stdout() -> io::Result<NodeStreamWriter> {
        let mut stream = NodeStreamWriter::default();
        stream.connect(os::stdout_as_socket()?)?;
        Ok(stream)
    }

    /// Writes to another socket from now on, and closes the one before.
    ///
    /// # Errors
    /// The system does not allow writes that never wait.
    pub(crate) fn connect(&mut self, socket: LocalStream) -> io::Result<()> {
        self.close();
        socket.set_nonblocking(true)?;
        self.socket = Some(socket);
        Ok(())
    }

    /// Sets what is written from now on.
    pub(crate) fn set_level(&mut self, level: StreamLevel) {
        self.level = level;
    }

    /// Reports whether the inputs of the node are written.
    pub(crate) fn sends_inputs(&self) -> bool {
        self.socket.is_some() && self.level >= StreamLevel::Inputs
    }

    /// Reports whether the messages for the page are written.
    pub(crate) fn sends_output(&self) -> bool {
        self.socket.is_some() && self.level == StreamLevel::Everything
    }

    /// Writes a message, unless the level is [`StreamLevel::Nothing`]. Never waits.
    pub(crate) fn write(&mut self, kind: Kind, message: &[u8]) {
        if !self.sends_inputs() {
            return;
        }
        let length = u32::try_from(message.len() + 1).unwrap_or(u32::MAX);
        self.unsent.extend_from_slice(&length.to_le_bytes());
        self.unsent.push(kind as u8);
        self.unsent.extend_from_slice(message);
        self.send_waiting();
        if self.unsent.len() > UNSENT_BYTES_MAX {
            tracing::warn!("the page or the supervisor does not read: this node sends it nothing more");
            self.close();
        }
    }

    /// Sends the bytes that wait, as far as the socket takes them.
    pub(crate) fn send_waiting(&mut self) {
        let mut sent = 0;
        while let Some(socket) = self.socket.as_mut().filter(|_| sent < self.unsent.len()) {
            match socket.write(&self.unsent[sent..]) {
                Ok(count) => sent += count,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                // The reader is gone.
                Err(_) => return self.close(),
            }
        }
        self.unsent.drain(..sent);
    }

    fn close(&mut self) {
        self.unsent = Vec::new();
        if let Some(socket) = self.socket.take() {
            // The other end may have closed it already.
            let _ = socket.shutdown(std::net::Shutdown::Both);
        }
    }
}

/// Reads the next message of the other end. Returns `None` at the end of the stream.
///
/// # Errors
/// The message is longer than `bytes_max`, or the stream is broken.
pub(crate) fn read_message(input: &mut impl Read, bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
    let mut length = [0; 4];
    if let Err(error) = input.read_exact(&mut length) {
        return if error.kind() == ErrorKind::UnexpectedEof { Ok(None) } else { Err(error) };
    }
    let mut message = vec![0; checked_length(u32::from_le_bytes(length), bytes_max)?];
    input.read_exact(&mut message)?;
    Ok(Some(message))
}

fn checked_length(length: u32, bytes_max: usize) -> io::Result<usize> {
    let length = length as usize;
    if length <= bytes_max {
        Ok(length)
    } else {
        Err(io::Error::new(ErrorKind::InvalidData, format!("a message of {length} bytes")))
    }
}
