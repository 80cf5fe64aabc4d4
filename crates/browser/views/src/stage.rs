//! The views that tell a run: sentence, player, story, logs, and what stands around the ring.
//!
//! The style sheets read from the attribute `data-needs` which controls and marks are needed now.

mod counts;
mod episodes;
mod headline;
mod lanes;
mod last_visit;
mod log_table;
mod log_tools;
pub(crate) mod next_step;
mod player;
mod sentence;
mod story;
mod wall;
mod you;

use leptos::prelude::*;
use model::state::stage::needs::needs;
use page_protocol::LessonView;
use shell::host::model;
use shell::lesson::learning;
use shell::signals::signals;
use shell::{browser, frames};

pub use self::counts::Counts;
pub(super) use self::episodes::Episodes;
pub use self::headline::Headline;
pub use self::log_table::LogTable;
use self::player::Player;
use self::sentence::StageSentence;
pub use self::sentence::lit_sentence;
pub(super) use self::story::StoryPanel;
pub(super) use self::wall::CornerCut;
pub use self::wall::{CutButton, Walls};
pub use self::you::You;
use super::common::focus::SkipButton;
use crate::later::{self, Place};
use next_step::NextStep;

/// The corner of the stage, and what stands below the ring: the sentence, the controls of time, and the next thing to try.
#[component]
pub(super) fn StageFoot() -> impl IntoView {
    view! {
        {later::slot(Place::StageCorner)}
        <div class="stage-foot">
            <StageSentence />
            <Player />
            <NextStep />
        </div>
        <SkipButton
            label="Go to the story"
            to=".episode.current li.shown [data-at]"
            or=".reading :is(.story, .lesson-body)"
        />
    }
}

/// Starts to show the parts that are needed.
pub(super) fn start() {
    let needed = Memo::new(|_| {
        let model = model();
        signals().changes.track();
        signals().panel.track();
        // The sign of a lesson that is on its way stands in the lesson's place.
        let awaited = learning().is_opening.get().then(LessonView::default);
        (learning().lesson).with(|lesson| needs(model.shown(), lesson.as_ref().or(awaited.as_ref())))
    });
    Effect::new(move || {
        if let Some(page) = browser::find("#page") {
            let _ = page.set_attribute("data-needs", &needed.get().join(" "));
        }
        // Canvases may have another size now.
        frames::touch();
    });
    browser::on(&browser::window(), "resize", frames::touch);
    // A click may crash a node, which must have reported its last heartbeats by then.
    browser::on(&browser::window(), "pointerdown", frames::touch);
}
