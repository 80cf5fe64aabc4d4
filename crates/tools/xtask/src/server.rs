//! Serves a folder on 127.0.0.1 as a static host does, for `cargo xtask serve` and for the tests of the page.
//!
//! The server uses plain threads and sockets. An async server would delay the first page by its compilation, and tests
//! need a server whose end also closes every connection.

mod answer;

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::thread::{self, JoinHandle};

use anyhow::{Context, Result};

use answer::{Request, Response};

/// The number of further ports that are tried if the first one is in use.
const PORTS_TRIED: u16 = 100;
/// The limits of a request. Browsers send the cookies of all servers on this machine, so the head can be long.
const HEAD_BYTES_MAX: u64 = 256 * 1024;
const HEADERS_MAX: usize = 100;

/// A folder, and the way in which it is served.
#[derive(Clone, Debug)]
pub struct Hosted {
    /// The folder with the files.
    pub folder: PathBuf,
    /// The path of the folder in addresses: `/`, or `/some/place/`.
    pub path: String,
    /// Whether browsers may cache the files forever. Otherwise they cache none, because the next build has the same address.
    pub is_immutable: bool,
    /// The names of files that are still being built. Requests for them wait for [`SiteServer::finish`].
    pub unfinished: &'static [&'static str],
}

impl Hosted {
    /// Returns this folder at the root of the server, with no caching.
    pub fn at_root(folder: PathBuf) -> Hosted {
        Hosted { folder, path: "/".to_owned(), is_immutable: false, unfinished: &[] }
    }
}

/// A running web server.
///
/// Call [`SiteServer::start`], and [`SiteServer::serve`] when the site is built. In between, the server answers that
/// the page is being compiled. Dropping the server frees its port and closes its connections.
#[derive(Debug)]
pub struct SiteServer {
    port: u16,
    shared: Arc<Shared>,
    accepting: Option<JoinHandle<()>>,
}

/// The state that all threads of a server use.
#[derive(Debug, Default)]
struct Shared {
    site: OnceLock<Hosted>,
    /// Set when the site has all its files.
    finished: OnceLock<()>,
    is_stopped: AtomicBool,
    /// The open connections, by their numbers.
    connections: Mutex<BTreeMap<usize, Arc<TcpStream>>>,
}

impl SiteServer {
    /// Starts the server on this port of 127.0.0.1, or on the next free one. With port 0, the system chooses one.
    ///
    /// # Errors
    /// No port is free.
    pub fn start(port: u16) -> Result<SiteServer> {
        let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok();
        let listener = (port..=port.saturating_add(PORTS_TRIED)).find_map(bind);
        let listener =
            listener.with_context(|| format!("no port from {port} on is free: choose another with --port"))?;
        let port = listener.local_addr()?.port();
        let shared = Arc::new(Shared::default());
        let accepting = thread::spawn({
            let shared = Arc::clone(&shared);
            move || accept(&listener, &shared)
        });
        Ok(SiteServer { port, shared, accepting: Some(accepting) })
    }

    /// Returns the port that the server listens on.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Serves this site from now on. Only the first call has an effect.
    pub fn serve(&self, site: Hosted) {
        let _ = self.shared.site.set(site);
    }

    /// Answers the requests for unfinished files from now on, also those that wait.
    pub fn finish(&self) {
        let _ = self.shared.finished.set(());
    }

    /// Blocks until the program is interrupted.
    pub fn run_forever(self) -> ! {
        loop {
            thread::park();
        }
    }
}

impl Drop for SiteServer {
    fn drop(&mut self) {
        self.shared.is_stopped.store(true, Ordering::SeqCst);
        // Only a connection wakes the thread that waits for one.
        if TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).is_ok()
            && let Some(accepting) = self.accepting.take()
        {
            let _ = accepting.join();
        }
        for connection in self.shared.connections().values() {
            let _ = connection.shutdown(Shutdown::Both);
        }
        // This ends the threads that wait for a file.
        self.finish();
    }
}

impl Shared {
    fn connections(&self) -> MutexGuard<'_, BTreeMap<usize, Arc<TcpStream>>> {
        self.connections.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Starts a thread for each connection, until the server stops.
fn accept(listener: &TcpListener, shared: &Arc<Shared>) {
    for (number, connection) in listener.incoming().enumerate() {
        if shared.is_stopped.load(Ordering::SeqCst) {
            return;
        }
        let Ok(connection) = connection.map(Arc::new) else {
            continue;
        };
        shared.connections().insert(number, Arc::clone(&connection));
        let shared = Arc::clone(shared);
        thread::spawn(move || {
            // Browsers close connections at any time, so an error is nothing to report.
            let _ = answer_requests(&connection, &shared);
            shared.connections().remove(&number);
        });
    }
}

/// Answers the requests of one connection, until it closes or a request is malformed.
fn answer_requests(mut connection: &TcpStream, shared: &Shared) -> io::Result<()> {
    connection.set_nodelay(true)?;
    let mut reader = BufReader::new(connection);
    loop {
        let head = read_head(&mut reader)?;
        let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let Some(request) = Request::parse(&head, &mut headers) else {
            return connection.write_all(&Response::text("400 Bad Request", "the request is malformed\n").bytes(true));
        };
        let response = match shared.site.get() {
            Some(site) => {
                if site.unfinished.contains(&request.file_name()) {
                    shared.finished.wait();
                }
                answer::from_folder(site, &request)
            }
            None => answer::not_yet(),
        };
        connection.write_all(&response.bytes(request.method != "HEAD"))?;
        if request.is_last() {
            return Ok(());
        }
    }
}

/// Reads the lines of a request, up to the first empty one.
fn read_head(reader: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let mut limited = reader.take(HEAD_BYTES_MAX);
    let mut head = Vec::new();
    while !head.ends_with(b"\n\r\n") && !head.ends_with(b"\n\n") {
        if limited.read_until(b'\n', &mut head)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
    Ok(head)
}
