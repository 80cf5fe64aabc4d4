//! The views of *Learn*: the gallery, the open lesson, and the lesson editor.

#![cfg(target_arch = "wasm32")]
// The component macro declares everything that it writes `pub`, whatever the component itself declares.
#![allow(unreachable_pub)]

mod cards;
mod editor;
mod gallery;
mod learning_path;
mod lesson;
mod own_lessons;

use leptos::prelude::*;
use shell::features::on_effect;
use views::later::{self, Place, Task};

use self::editor::LessonEditor;
use self::gallery::home::{GalleryContent, WelcomeBack};
use self::gallery::{Gallery, LearnButton};
pub use self::lesson::dare::next_label as label_of_next_dare;
use self::lesson::{LessonPanel, dare};
pub use self::own_lessons::add_step;

/// Adds the button *Learn* and the open lesson to the first screen, and opens what the address names.
pub fn add_to_first_screen() {
    on_effect(cards::carry_out);
    on_effect(own_lessons::carry_out);
    later::fill(Place::TopLine, || view! { <LearnButton /> }.into_any());
    later::fill(Place::Lesson, || view! { <LessonPanel /> }.into_any());
    later::fill(Place::LessonGuide, || dare::guide().into_any());
    later::fill(Place::OverPanels, || view! { <Gallery /> }.into_any());
    later::provide(Task::OpenGallery, gallery::open);
    later::at_start(own_lessons::resume_editor);
    later::at_start(gallery::start);
}

/// Mounts the content of the gallery, and the editor.
pub fn mount_panels() {
    later::fill(Place::BelowLesson, || view! { <LessonEditor /> }.into_any());
    later::fill(Place::Gallery, || view! { <GalleryContent /> }.into_any());
    later::fill(Place::Guide, || view! { <WelcomeBack /> }.into_any());
}
