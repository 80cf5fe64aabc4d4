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
use page_protocol::LessonView;

pub(super) use self::counts::Counts;
pub(super) use self::episodes::Episodes;
pub(super) use self::headline::Headline;
pub(super) use self::log_table::LogTable;
use self::player::Player;
use self::sentence::StageSentence;
pub(super) use self::sentence::lit_sentence;
pub(super) use self::story::StoryPanel;
pub(super) use self::wall::{CornerCut, Walls};
pub(super) use self::you::You;
use super::asking::what_if_button::WhatIfButton;
use super::common::focus::SkipButton;
use super::common::widgets::flag;
use crate::shell::browser;
use crate::shell::frames;
use crate::shell::host::model;
use crate::shell::learn::learning::learning;
use crate::shell::signals::signals;
use crate::state::folds::Part;
use crate::state::stage::needs::needs;
use next_step::NextStep;

/// The button *What if…*, and what stands below the ring: the sentence, the controls of time, and the next thing to try.
#[component]
pub(super) fn StageFoot() -> impl IntoView {
    let is_early = flag(|model| {
        let has_episode = model.shows_past() || model.has_person_acted() || model.is_unfolded(Part::Tools);
        !has_episode || model.may_ask_recorder().is_err()
    });
    view! {
        <WhatIfButton hidden=is_early />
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
