//! The list *Share*: links, files and exports of the shown run.

use leptos::prelude::*;
use page_protocol::{ExportKind, Request};
use shell::browser::{self, clipboard};
use shell::host::send;
use shell::sharing;
use views::common::menu;
use views::common::widgets::{self, RequestButton, act};
use views::later::{self, Task};
use views::open_file::choose_file;
use wasm_bindgen::prelude::*;
use web_sys::Element;

use crate::embedding;

/// The exports behind *More*: the kind, the name by which tests find the button, and the label.
const PRODUCTS: [(ExportKind, &str, &str); 7] = [
    (ExportKind::JsonLines, "make jsonl", "JSON Lines"),
    (ExportKind::Shiviz, "make shiviz", "ShiViz"),
    (ExportKind::Chrome, "make chrome", "Chrome trace"),
    (ExportKind::History, "make history", "Client history"),
    (ExportKind::Svg, "make svg", "Timeline as SVG"),
    (ExportKind::Png, "make png", "Timeline as PNG"),
    (ExportKind::Test, "make test", "Rust test"),
];

/// The list of exports.
#[component]
pub(crate) fn Share() -> impl IntoView {
    let chosen = widgets::on(|event: web_sys::MouseEvent| {
        let target = event.target().and_then(|target| target.dyn_into::<Element>().ok());
        if target.is_some_and(|target| target.matches("button").unwrap_or_default()) {
            ["#files", "#files details"].into_iter().for_each(menu::close_list);
        }
    });
    let way = |name: &'static str, label: &'static str, task: Task| {
        view! {
            <button data-do=name aria-haspopup="dialog" on:click=act(move || open_dialog(task))>
                {label}
            </button>
        }
    };
    let mut ways = [way("copy-link", "Copy link", Task::CopyLink), way("save-page", "Save as a page", Task::SavePage)];
    if sharing::are_links_local() {
        ways.reverse();
    }
    view! {
        <details class="files" id="files">
            <summary>"Share"</summary>
            <div class="files-menu" on:click=chosen>
                {Vec::from(ways)}
                <button data-do="picture" aria-haspopup="dialog" on:click=act(|| open_dialog(Task::OpenPicture))>
                    "Picture"
                </button>
                <RequestButton name="make file".to_owned() label="Save run" does=Request::Export(ExportKind::File) />
                <details>
                    <summary data-do="share-more">"More"</summary>
                    <div>
                        <button on:click=act(choose_file)>"Open a run…"</button>
                        <button data-do="embed" on:click=act(embedding::open)>
                            "Embed…"
                        </button>
                        <button data-do="make link" on:click=act(link_to_instant)>
                            "Link to this instant"
                        </button>
                        {PRODUCTS
                            .iter()
                            .map(|(product, name, label)| {
                                view! {
                                    <RequestButton
                                        name=(*name).to_owned()
                                        label=*label
                                        does=Request::Export(*product)
                                    />
                                }
                            })
                            .collect_view()}
                        // `www/viewer-start.js` listens for this click.
                        <button data-do="own-raft" aria-haspopup="dialog">
                            "Your own Raft…"
                        </button>
                        <button
                            data-do="add-step"
                            title="Write a lesson about this run"
                            on:click=act(learn_views::add_step)
                        >
                            "Add a step"
                        </button>
                    </div>
                </details>
            </div>
        </details>
    }
}

/// Asks the recorder for the link to the shown instant. The page copies it when it arrives.
fn link_to_instant() {
    clipboard::reserve();
    send(Request::Export(ExportKind::Link));
}

/// Opens a dialog. At its end, the focus returns to *Share*, because the list is closed by then.
fn open_dialog(task: Task) {
    if let Some(share) = browser::find("#files > summary") {
        let _ = share.focus();
    }
    later::start(task);
}
