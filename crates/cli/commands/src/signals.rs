//! Handles the signals that end a command: SIGINT (Ctrl-C), SIGTERM (a time limit) and SIGHUP (a closed terminal).

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use os::{HANGUP, Wakeup, has_terminal, is_ignored, signal_flags as flag};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::low_level;

/// The signals that end a server with or without a terminal.
const ALWAYS_ENDING: &[i32] = &[SIGINT, SIGTERM];

/// The interval at which a server checks whether it still has a terminal.
const TERMINAL_POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The number of checks without a terminal after which SIGHUP has no effect. The shell of a closed terminal sends it a moment later.
const POLLS_WITHOUT_TERMINAL: u32 = 20;

/// The time that a server has to end after a signal. Container engines and service managers kill a slow one.
const SERVER_EXIT_MAX: Duration = Duration::from_millis(1_700);
/// The interval at which a server's deadline checks for a signal.
const DEADLINE_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Shells report a program that a signal ended with this exit code plus the number of the signal.
const EXIT_CODE_OF_SIGNALS: i32 = 128;

/// The exit code after Ctrl-C.
pub(crate) const CTRL_C: u8 = (EXIT_CODE_OF_SIGNALS + SIGINT) as u8;

/// Remembers the first signal, so that a command can stop and print what it has so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct Signals {
    /// The number of the signal; 0 if there was none.
    first: Arc<AtomicUsize>,
}

impl Signals {
    /// Handles signals from now on. A second signal ends the program at once. Signals that were ignored at the start stay ignored, as `nohup` needs it.
    ///
    /// # Errors
    /// The system does not allow it.
    pub(crate) fn listen() -> Result<Signals, String> {
        Signals::handle(&all_ending())
    }

    /// Handles signals like [`Signals::listen`], for a server: without a terminal, SIGHUP has no effect. The program ends within two seconds of a signal,
    /// even if it waits, for example for a terminal that does not read.
    ///
    /// # Errors
    /// The system does not allow it.
    pub(crate) fn listen_as_server() -> Result<Signals, String> {
        let signals = Signals::handle(ALWAYS_ENDING)?;
        let first = signals.first.clone();
        on_hangup(move |signal| first.store(signal as usize, Ordering::Relaxed))?;
        let watched = signals.clone();
        let deadline = thread::Builder::new().name("deadline".to_owned()).spawn(move || {
            while !watched.received() {
                thread::sleep(DEADLINE_POLL_INTERVAL);
            }
            thread::sleep(SERVER_EXIT_MAX);
            low_level::exit(0);
        });
        deadline.map_err(|error| format!("signals cannot be handled: {error}"))?;
        Ok(signals)
    }

    fn handle(handled: &[i32]) -> Result<Signals, String> {
        let signals = Signals::default();
        let again = Arc::new(AtomicBool::new(false));
        for &signal in handled.iter().filter(|signal| !is_ignored(**signal)) {
            flag::register_conditional_shutdown(signal, EXIT_CODE_OF_SIGNALS + signal, again.clone())
                .and_then(|_| flag::register(signal, again.clone()))
                .and_then(|_| flag::register_usize(signal, signals.first.clone(), signal as usize))
                .map_err(|error| format!("signals cannot be handled: {error}"))?;
        }
        Ok(signals)
    }

    /// Reports whether the command must stop.
    pub(crate) fn received(&self) -> bool {
        self.first.load(Ordering::Relaxed) != 0
    }

    /// Returns the exit code for the signal, if there was one.
    pub(crate) fn exit_code(&self) -> Option<u8> {
        exit_code_of(self.first.load(Ordering::Relaxed))
    }
}

/// Returns the signals that end a command. Windows has no SIGHUP.
fn all_ending() -> Vec<i32> {
    [ALWAYS_ENDING, HANGUP.as_slice()].concat()
}

/// Returns the exit code for the signal with this number. 0 is no signal.
fn exit_code_of(signal: usize) -> Option<u8> {
    (signal != 0).then(|| u8::try_from(EXIT_CODE_OF_SIGNALS + signal as i32).unwrap_or(u8::MAX))
}

/// Lets a signal cancel the operation in progress, so that the command can still print what is known about it. At any other time, a signal ends the program.
#[derive(Debug)]
pub(crate) struct OperationSignals {
    is_idle: Arc<AtomicBool>,
    /// The number of the last signal during an operation; 0 if there was none.
    received: Arc<AtomicUsize>,
}

impl OperationSignals {
    /// Handles signals from now on, except those that were ignored at the start.
    ///
    /// # Errors
    /// The system does not allow it.
    pub(crate) fn listen() -> Result<OperationSignals, String> {
        let signals = OperationSignals { is_idle: Arc::new(AtomicBool::new(true)), received: Arc::default() };
        for &signal in all_ending().iter().filter(|signal| !is_ignored(**signal)) {
            flag::register_conditional_default(signal, signals.is_idle.clone())
                .and_then(|_| flag::register_usize(signal, signals.received.clone(), signal as usize))
                .map_err(|error| format!("signals cannot be handled: {error}"))?;
        }
        Ok(signals)
    }

    /// Runs an operation. It must end soon after [`OperationSignals::received`] returns a signal.
    pub(crate) fn during<T>(&self, operation: impl FnOnce() -> T) -> T {
        self.received.store(0, Ordering::SeqCst);
        self.is_idle.store(false, Ordering::SeqCst);
        let result = operation();
        self.is_idle.store(true, Ordering::SeqCst);
        result
    }

    /// Returns the exit code for the signal during the last operation, if there was one.
    pub(crate) fn received(&self) -> Option<u8> {
        exit_code_of(self.received.load(Ordering::SeqCst))
    }
}

/// Lets every signal end a server at once, except SIGHUP without a terminal. Without this, a signal would not end the first process of a container.
///
/// # Errors
/// The system does not allow it.
pub(crate) fn exit_on_signal() -> Result<(), String> {
    on_hangup(|signal| low_level::exit(EXIT_CODE_OF_SIGNALS + signal))?;
    for &signal in ALWAYS_ENDING.iter().filter(|signal| !is_ignored(**signal)) {
        flag::register_conditional_shutdown(signal, EXIT_CODE_OF_SIGNALS + signal, Arc::new(AtomicBool::new(true)))
            .map_err(|error| format!("signals cannot be handled: {error}"))?;
    }
    Ok(())
}

/// Ends a server like [`exit_on_signal`], but calls `prepare` first, for less than two seconds. A second signal ends the program at once.
///
/// # Errors
/// The system does not allow it.
pub(crate) fn prepare_and_exit_on_signal(prepare: impl FnOnce() + Send + 'static) -> Result<(), String> {
    let failed = |error| format!("signals cannot be handled: {error}");
    let signals = Signals::handle(ALWAYS_ENDING)?;
    let wakeup = Arc::new(Wakeup::new().map_err(failed)?);
    let (first, hangup) = (signals.first.clone(), wakeup.clone());
    on_hangup(move |signal| {
        first.store(signal as usize, Ordering::Relaxed);
        hangup.wake();
    })?;
    for &signal in ALWAYS_ENDING.iter().filter(|signal| !is_ignored(**signal)) {
        wakeup.wake_on(signal).map_err(failed)?;
    }
    let watch = thread::Builder::new().name("signals".to_owned()).spawn(move || {
        if signals.received() || wakeup.wait().is_ok() {
            let code = signals.exit_code().map_or(0, i32::from);
            // The preparation can block, for example on a disk that hangs.
            let _ = thread::Builder::new().spawn(move || {
                thread::sleep(SERVER_EXIT_MAX);
                low_level::exit(code);
            });
            prepare();
            server::output::finish();
            low_level::exit(code);
        }
    });
    watch.map(drop).map_err(failed)
}

/// Calls `end` with the number of the signal if a server receives SIGHUP because its terminal closes.
///
/// A service has no terminal, and neither has a server that outlived its terminal after `disown`. They receive SIGHUP from programs like logrotate. It
/// then has no effect, because each node notices by itself that its log was renamed.
fn on_hangup(end: impl FnOnce(i32) + Send + 'static) -> Result<(), String> {
    let Some(signal) = HANGUP.filter(|signal| !is_ignored(*signal)) else {
        return Ok(());
    };
    let failed = |error| format!("signals cannot be handled: {error}");
    let received = Arc::new(AtomicBool::new(false));
    flag::register(signal, received.clone()).map_err(failed)?;
    if !has_terminal() {
        return Ok(());
    }
    let polls = std::iter::repeat_with(move || {
        thread::sleep(TERMINAL_POLL_INTERVAL);
        (has_terminal(), received.load(Ordering::Relaxed))
    });
    let watch = thread::Builder::new().name("terminal".to_owned());
    watch.spawn(move || is_hung_up(polls).then(|| end(signal))).map(drop).map_err(failed)
}

/// Reports whether SIGHUP arrives with the terminal or soon after it. Each poll says whether there is a terminal, and whether the signal has arrived.
fn is_hung_up(polls: impl Iterator<Item = (bool, bool)>) -> bool {
    let mut without = 0;
    let mut in_time = polls.take_while(|(has_terminal, _)| {
        without = if *has_terminal { 0 } else { without + 1 };
        without <= POLLS_WITHOUT_TERMINAL
    });
    in_time.any(|(_, is_received)| is_received)
}

#[cfg(test)]
mod tests {
    use std::iter::repeat_n;

    use super::*;

    #[test]
    fn sighup_ends_no_server_that_has_outlived_its_terminal() {
        for (later, ends) in [(0, true), (5, true), (100, false)] {
            let before = repeat_n((true, false), 100).chain(repeat_n((false, false), later));
            assert_eq!(is_hung_up(before.chain([(false, true)])), ends, "{later}");
        }
    }
}
