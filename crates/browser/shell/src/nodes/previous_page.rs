//! Tells a person how the previous page in this tab ended, if it did not end normally, and what was lost with it.
//!
//! Each page stores for its successor whether it was left normally, and which runs exist only in its memory. A page
//! that the browser discarded, or that crashed, was not left.

use std::cell::Cell;

use model::Home;

use crate::browser;
use crate::browser::site_storage::Store;

/// The key in the tab's session storage.
const KEY: &str = "page";
/// The stored number: whether the page was left, whether it showed the past, a cut or a waiting call, and how many unsaved runs it had.
const LEFT: u32 = 1;
const PAST: u32 = 2;
const RUN: u32 = 4;
const CUT: u32 = 1 << 30;
const CALL: u32 = 1 << 31;

thread_local! {
    /// The number of this page, once it is stored.
    static STATE: Cell<Option<u32>> = const { Cell::new(None) };
}

/// Starts to store the state of this page. Returns a notice about the previous page if it ended against a person's
/// will.
///
/// `has_other_cluster` says that this tab could not get its earlier cluster, and that another notice explains this.
pub fn how_it_ended(home: &Home, has_other_cluster: bool) -> Option<String> {
    let before = load();
    store(0, 0);
    browser::on(&browser::window(), "pagehide", || store(!LEFT, LEFT));
    browser::on(&browser::window(), "pageshow", || store(!LEFT, 0));
    let before = before?;
    let was_discarded = browser::get(&browser::document(), "wasDiscarded").is_truthy();
    let navigation = navigation_type();
    let how = match navigation.as_str() {
        _ if was_discarded => "The browser had discarded this tab to save memory, and has now reloaded it.",
        // A page stores that it was left while it closes. If the next page is in another process, this can come too
        // late. Only a reload stays in the same process, unless that process has crashed.
        //
        // A page that still has the cluster is alive, so then this tab is a copy of another one.
        "reload" if before & LEFT == 0 && !has_other_cluster => {
            "The previous page in this tab did not close normally. The tab crashed, or the browser ended it."
        }
        "back_forward" if before & !LEFT != 0 => {
            "You returned to a page that the browser had closed, so it was loaded again."
        }
        "reload" if before & CALL != 0 => return Some(
            "The reload has ended your waiting requests, and any cut. A request that was sent may still take effect."
                .to_owned(),
        ),
        "reload" if before & CUT != 0 => return Some("The reload has repaired all links.".to_owned()),
        _ => return None,
    };
    let lost = match home.in_memory {
        None if has_other_cluster => " The recording of its cluster was lost.",
        None => {
            " The cluster continues from its disks. Its recording was lost, except for saved branches, notes and opened runs."
        }
        Some(_) => " The cluster was in memory, so it starts again without its queues. Its recording was lost.",
    };
    let unsaved = match (before & !(CUT | CALL)) / RUN {
        0 => String::new(),
        1 => " 1 other run was not saved yet.".to_owned(),
        count => format!(" {count} other runs were not saved yet."),
    };
    let past = if before & PAST != 0 { " The page shows the present." } else { "" };
    Some(format!("{how}{lost}{unsaved}{past}"))
}

/// Stores how many runs would be lost with this page: those besides the live run that are not saved on disk.
pub(crate) fn set_unsaved_runs(count: u32) {
    store(LEFT | PAST | CUT | CALL, count * RUN);
}

/// Stores whether this page shows the past.
pub(crate) fn set_shows_past(past: bool) {
    store(!PAST, if past { PAST } else { 0 });
}

/// Stores whether a reload would end a cut, and a call of the person.
pub(crate) fn set_interrupts(cut: bool, call: bool) {
    store(!(CUT | CALL), u32::from(cut) * CUT + u32::from(call) * CALL);
}

/// Keeps the bits of `mask` in the stored number, and adds `bits`.
fn store(mask: u32, bits: u32) {
    let state = STATE.get().unwrap_or_default() & mask | bits;
    if STATE.replace(Some(state)) == Some(state) {
        return;
    }
    // Without session storage, the next page of this tab shows no notice.
    Store::Session.set(KEY, &state.to_string());
}

fn load() -> Option<u32> {
    Store::Session.get(KEY)?.parse().ok()
}

/// Returns how the browser came to this page, in its words: `navigate`, `reload` or `back_forward`.
fn navigation_type() -> String {
    let performance = browser::window().performance();
    let entry = performance.map(|performance| performance.get_entries_by_type("navigation").get(0));
    entry.and_then(|entry| browser::get(&entry, "type").as_string()).unwrap_or_default()
}

/// The key of the directory in which this tab has last seen the logs of its cluster.
const LOGS_KEY: &str = "logs-in";

/// Tells the next page in this tab where the cluster has logs, or that the person has deleted them.
pub(crate) fn set_logs_directory(directory: Option<&str>) {
    Store::Session.set(LOGS_KEY, directory.unwrap_or_default());
}

/// Returns a notice if the previous page in this tab had logs below this directory. Call it when there are none any
/// more.
pub fn missed_logs(root: &str) -> Option<String> {
    let directory = Store::Session.get(LOGS_KEY)?;
    set_logs_directory(None);
    let rest = directory.strip_prefix(root)?;
    (rest.is_empty() || rest.starts_with('/')).then(|| {
        "The storage of this cluster was deleted, as happens when the site's data is cleared. The nodes \
         start with empty logs."
            .to_owned()
    })
}
