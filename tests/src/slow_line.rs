//! Simulates a slow connection to a distant server, with a limited bandwidth and a round-trip time.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, PoisonError, mpsc};
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

/// The number of bytes that are sent together: about ten packets.
const CHUNK_BYTES: usize = 14_600;

/// The properties of a connection.
#[derive(Clone, Copy, Debug)]
pub struct Pace {
    /// The bandwidth towards the browser for all connections together, in bits per second.
    pub bits_a_second: f64,
    /// The time from a request to the first byte of its response.
    pub round_trip: Duration,
}

/// Opens a port on this machine that leads to `server` through such a connection. Returns the port. It stays open as
/// long as the program runs.
pub(crate) fn lay(server: u16, pace: Pace) -> std::io::Result<u16> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let port = listener.local_addr()?.port();
    let free_at = Arc::new(Mutex::new(Instant::now()));
    thread::spawn(move || {
        for browser in listener.incoming().flatten() {
            let free_at = Arc::clone(&free_at);
            thread::spawn(move || {
                // Connecting takes a round trip.
                sleep(pace.round_trip);
                let _ = join(&browser, server, pace, &free_at);
            });
        }
    });
    Ok(port)
}

fn join(browser: &TcpStream, server: u16, pace: Pace, free_at: &Mutex<Instant>) -> std::io::Result<()> {
    let server = TcpStream::connect((Ipv4Addr::LOCALHOST, server))?;
    let (mut questions, mut asked) = (browser.try_clone()?, server.try_clone()?);
    thread::spawn(move || {
        let _ = std::io::copy(&mut questions, &mut asked);
        let _ = asked.shutdown(Shutdown::Write);
    });
    let (sender, on_the_way) = mpsc::channel::<(Instant, Vec<u8>)>();
    let mut answers = browser.try_clone()?;
    thread::spawn(move || {
        for (arrives, bytes) in on_the_way {
            sleep(arrives.saturating_duration_since(Instant::now()));
            if answers.write_all(&bytes).is_err() {
                break;
            }
        }
        let _ = answers.shutdown(Shutdown::Both);
    });
    let mut server = server;
    let mut chunk = [0; CHUNK_BYTES];
    loop {
        let count = server.read(&mut chunk)?;
        let carried = Duration::from_secs_f64(count as f64 * 8.0 / pace.bits_a_second);
        let left_at = {
            let mut free_at = free_at.lock().unwrap_or_else(PoisonError::into_inner);
            *free_at = (*free_at).max(Instant::now()) + carried;
            *free_at
        };
        if count == 0 || sender.send((left_at + pace.round_trip, chunk[..count].to_vec())).is_err() {
            return Ok(());
        }
    }
}
