//! The state of the cluster in words, above the ring.

use leptos::prelude::*;

use crate::control::app::App;
use crate::state::questions::of_node;
use crate::state::recovery::data_loss;
use crate::state::story::headline;
use crate::views::widgets::text;

/// The headline and one line below it.
#[component]
pub(crate) fn Headline() -> impl IntoView {
    view! {
        <div class="headline">
            <h3 data-why=of_node("leads", None)>{text(|app| lines(app).0)}</h3>
            <p data-why=of_node("leads", None)>{text(|app| lines(app).1)}</p>
        </div>
    }
}

/// Returns both lines. Until a person has done something, they say what this is, unless the cluster needs help.
fn lines(app: &App) -> (String, String) {
    if !app.is_simple() {
        return Default::default();
    }
    let cluster = app.shown();
    let is_whole = cluster.members_only().all(|node| node.runs()) && data_loss(&cluster).is_none();
    if app.has_person_acted() || app.shows_past() || !is_whole {
        let headline = headline(&cluster);
        return (headline.to_string(), headline.detail());
    }
    let what = match cluster.members_only().count() {
        1 => "One computer keeps a queue.".to_owned(),
        3 => "Three computers keep one queue.".to_owned(),
        5 => "Five computers keep one queue.".to_owned(),
        count => format!("{count} computers keep one queue."),
    };
    let how = if cluster.are_processes() {
        "Each circle is a node: a real server process that runs Raft."
    } else {
        "Each circle is a node: a real program that runs Raft in this tab."
    };
    (what, how.to_owned())
}
