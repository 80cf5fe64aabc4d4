//! Drives the built page in a real browser. Every method waits until its effect is there.
//!
//! `cargo xtask test --only browser` builds the site and runs the tests in Chromium. `FTQUEUE_ENGINE=firefox` or
//! `webkit` chooses another engine.

mod browser;
mod browsers;
mod layout;
mod page;
mod shell;
mod site;
mod slow_line;
mod waits;

pub use browser::shared_path;
pub use layout::as_first_visitor;
pub use page::{Node, Outcome, Page, Queue, Status, Tab};
pub use site::Site;
pub use slow_line::Pace;

use browser::Manners;
use browsers::Browsers;

use std::fs::OpenOptions;
use std::io::Write;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The browsers that run at the same time. A third one would compete with the clusters of the others for two
/// processors, and elections have deadlines.
static BROWSERS: Browsers = Browsers::new(2);
/// One more browser at the same time, for tests that mostly wait.
static PATIENT_TURN: Mutex<()> = Mutex::new(());

/// The pause between two looks at the page. It grows in a long wait, because each look takes about 10 ms of processor time.
const PAUSE_MIN: Duration = Duration::from_millis(25);
const PAUSE_MAX: Duration = Duration::from_millis(150);

/// Opens the page with this query, such as `?nodes=3`, and runs a test with it.
pub fn drive(query: &str, test: impl FnOnce(&Page)) {
    drive_site(&Site::built(), query, test);
}

/// Like [`drive`], with another site than the built one.
pub fn drive_site(site: &Site, query: &str, test: impl FnOnce(&Page)) {
    drive_in(Manners::Usual, site, query, test);
}

/// Like [`drive`], in a browser in which a person has blocked all site data.
pub fn drive_without_site_data(query: &str, test: impl FnOnce(&Page)) {
    drive_in(Manners::KeepsNothing, &Site::built(), query, test);
}

/// Like [`drive`], in a Chromium that slows the timers of hidden pages at once, not only after some minutes.
pub fn drive_sparing(query: &str, test: impl FnOnce(&Page)) {
    drive_in(Manners::Sparing, &Site::built(), query, test);
}

/// Like [`drive`], in a Chromium whose minimum font size is 18 pixels.
pub fn drive_with_large_font(query: &str, test: impl FnOnce(&Page)) {
    drive_in(Manners::LargeFont, &Site::built(), query, test);
}

/// Like [`drive_site`], for a test that mostly waits and needs little processor time. Other tests run at the same time.
pub fn drive_patiently(site: &Site, query: &str, test: impl FnOnce(&Page)) {
    let _turn = PATIENT_TURN.lock().unwrap_or_else(PoisonError::into_inner);
    carry_out(Page::open(Manners::Usual, site, query), test).close();
}

/// Opens the page at an address that some other program serves, in a browser of its own.
pub fn drive_address(address: &str, test: impl FnOnce(&Page)) {
    let _turn = BROWSERS.turn();
    carry_out(Page::open_at(Manners::Usual, address.to_owned(), ""), test).close();
}

fn drive_in(manners: Manners, site: &Site, query: &str, test: impl FnOnce(&Page)) {
    let mut turn = BROWSERS.turn();
    let left = turn.open.take();
    if manners == Manners::Usual {
        let page = match left {
            Some(page) if page.suits_this_test() => page.again(site, query),
            other => {
                other.into_iter().for_each(Page::close);
                Page::open(manners, site, query)
            }
        };
        let page = carry_out(page, test);
        if page.can_be_left() {
            turn.open = Some(page);
        } else {
            page.close();
        }
    } else {
        left.into_iter().for_each(Page::close);
        carry_out(Page::open(manners, site, query), test).close();
    }
}

/// Runs the test. If it fails, prints the state of the page and closes the browser.
fn carry_out(page: Page, test: impl FnOnce(&Page)) -> Page {
    match catch_unwind(AssertUnwindSafe(|| test(&page))) {
        Ok(()) => page,
        Err(panic) => {
            page.say_what_is_there();
            page.close();
            resume_unwind(panic);
        }
    }
}

/// Appends the result of a measurement to the file that the variable `FTQUEUE_FIGURES` names, if it names one.
pub fn figure(key: &str, value: f64) {
    if let Some(file) = std::env::var_os(xtask::bench::FIGURES_VARIABLE) {
        let file = OpenOptions::new().create(true).append(true).open(file);
        let written = file.and_then(|mut file| writeln!(file, "{key} {value:.3}"));
        written.expect("the file of the figures can be written");
    }
}

/// Waits until `look` returns a value. Panics with `what` if this takes too long.
#[track_caller]
pub fn eventually<T>(seconds_max: f64, what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let started = Instant::now();
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(started.elapsed().as_secs_f64() < seconds_max, "not within {seconds_max} s: {what}");
        std::thread::sleep((started.elapsed() / 4).clamp(PAUSE_MIN, PAUSE_MAX));
    }
}

/// Waits until a condition holds. Panics with `what` if this takes too long.
#[track_caller]
pub fn wait_until(seconds_max: f64, what: &str, mut holds: impl FnMut() -> bool) {
    eventually(seconds_max, what, || holds().then_some(()));
}

/// Calls `look` again and again for so many seconds. Assert in it what must never happen.
#[track_caller]
pub fn throughout(seconds: f64, mut look: impl FnMut()) {
    let started = Instant::now();
    while started.elapsed().as_secs_f64() < seconds {
        look();
        std::thread::sleep(PAUSE_MIN);
    }
}
