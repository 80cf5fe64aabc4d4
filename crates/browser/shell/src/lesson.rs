//! The open lesson, as signals for the views.

use leptos::prelude::*;
use model::Model;
use page_protocol::LessonView;

use crate::signals::copy;

/// The situation in which a leader sends its snapshot. A live cluster needs thousands of entries for that.
pub const SNAPSHOT_SITUATION: &str = "snapshot-for-who-lags";

/// What the views of lessons depend on. They are copies of values of the model.
#[derive(Clone, Default)]
pub struct Learning {
    /// The open lesson.
    pub lesson: ArcRwSignal<Option<LessonView>>,
    /// Whether a lesson was asked for, and has neither arrived nor failed.
    pub is_opening: ArcRwSignal<bool>,
    /// Whether the gallery covers the stage.
    pub shows_gallery: ArcRwSignal<bool>,
}

thread_local! {
    static LEARNING: Learning = Learning::default();
}

/// Returns the signals of *Learn*.
pub fn learning() -> Learning {
    LEARNING.with(Learning::clone)
}

/// Copies the values of the model that have changed.
pub(crate) fn follow(model: &Model) {
    LEARNING.with(|learning| {
        copy(&learning.lesson, model.lesson());
        copy(&learning.is_opening, &model.awaits_lesson());
        copy(&learning.shows_gallery, &model.shows_gallery());
    });
}
