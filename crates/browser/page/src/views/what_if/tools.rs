//! The tools below the offers of *What if…*. The stage folds them.

use leptos::prelude::*;
use raft_core::NodeId;

use super::alterations;
use super::decision::WhenDecided;
use crate::shell::signals::signals;
use crate::state::folds::Part;
use crate::state::inside::selection::Selection;
use crate::views::common::widgets::{Flag, act};

/// Both tools.
#[component]
pub(super) fn Tools() -> impl IntoView {
    let is_open: Flag = Box::new(|| signals().unfolded.get().has(Part::Tools));
    let alter = act(|| {
        alterations::open(match signals().selected.get_untracked() {
            Selection::Node(id) => id,
            _ => NodeId::NOBODY,
        })
    });
    view! {
        <details class="what-if-tools" open=is_open>
            <summary>"More tools"</summary>
            <div class="future-acts">
                <button data-do="alter-run" aria-haspopup="dialog" on:click=alter>
                    "Alter the run"
                </button>
            </div>
            <WhenDecided />
        </details>
    }
}
