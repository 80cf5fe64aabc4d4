//! The last client calls of a branch or an opened run, with their answers. The results above are those of the live cluster.

use leptos::prelude::*;
use model::state::questions;
use page_protocol::Request;
use shell::host::model;
use shell::signals::signals;

use crate::common::widgets::{clock, item, list, request};

/// The list. A click on a call shows the instant of its answer.
#[component]
pub(crate) fn RunCalls() -> impl IntoView {
    let calls = list(Box::new(|| {
        let model = model();
        signals().version.track();
        let calls = model.shown().moment.as_ref().map(|moment| moment.calls.clone());
        let items = calls.into_iter().flatten().enumerate().map(|(position, (text, answered))| {
            item(format!("{position} {text} {answered:?}"), move || {
                view! {
                    <button
                        class="run-call"
                        data-why=questions::of_call(answered)
                        disabled=answered.is_none()
                        title="Show the instant of the answer"
                        on:click=request(move || Request::LookAt(answered))
                    >
                        <span>{text}</span>
                        <small>{answered.map(clock)}</small>
                    </button>
                }
            })
        });
        items.collect()
    }));
    view! {
        <div class="run-calls mono" role="group" aria-label="Calls in the shown run">
            {calls}
        </div>
    }
}
