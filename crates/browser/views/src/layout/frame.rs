//! Shows the calm page, one panel or a lesson alone, for a frame in another page.

use leptos::prelude::*;
use shell::host::notify;
use shell::sharing::{copy_link, link_to};
use shell::{browser, stored_settings};
use translation::link::Target;
use wasm_bindgen::JsValue;
use web_sys::MouseEvent;

use crate::common::widgets;
use crate::queue::queue_box;

/// What a frame can show: its word in the address, its name, and a good height in pixels.
pub const PARTS: [(&str, &str, u32); 6] = [
    ("page", "Cluster, queue and logs", 720),
    ("cluster", "Cluster", 480),
    ("logs", "Logs", 440),
    ("timeline", "Timeline", 560),
    ("console", "Console", 480),
    ("lesson", "Lesson", 780),
];

/// Applies the setting `embed` of the address.
pub(crate) fn start() {
    let part = PARTS.into_iter().find(|(word, ..)| stored_settings::address_says("embed", word));
    if let (Some((word, ..)), Some(page)) = (part, browser::find("#page")) {
        let _ = page.set_attribute("data-embed", word);
        if word == "logs" {
            // This frame shows the queues below the logs.
            queue_box::open_all_queues();
        }
    }
}

/// Reports whether the address asks for a frame without the timeline.
pub(crate) fn has_no_timeline() -> bool {
    ["cluster", "logs", "console"].iter().any(|word| stored_settings::address_says("embed", word))
}

/// The link from a frame to the whole page.
#[component]
pub(crate) fn WholePage() -> impl IntoView {
    // Once is enough: an address with a run is long, and the frame was made for what it names at the start.
    let link = link_to(Target::WholePage);
    let href = link.address.clone();
    let open = widgets::on(move |event: MouseEvent| {
        // A link that a sandbox blocks would do nothing, and the page would not know.
        event.prevent_default();
        if open_tab(&link.address).is_none() {
            notify("This frame may not open a tab. Paste its link into a new one.".to_owned());
            copy_link(link.clone());
        }
    });
    view! {
        <a class="whole-page" target="_blank" rel="noopener" href=href on:click=open>
            "Open the whole page"
        </a>
    }
}

/// Opens an address in a new tab. Returns `None` if the browser refuses.
fn open_tab(address: &str) -> Option<()> {
    // With `noopener`, the browser would not say whether it refused.
    let tab = browser::window().open().ok()??;
    let _ = tab.set_opener(&JsValue::NULL);
    // The tab has got a copy of this frame's session storage, and would ask for its cluster.
    if let Ok(Some(storage)) = tab.session_storage() {
        let _ = storage.clear();
    }
    tab.location().replace(address).ok()
}
