//! The path of lessons, a learner's progress, and the lesson that a teacher writes.

pub mod doors;
pub mod editor;
pub mod learning_path;
pub mod moves;
pub mod progress;
pub mod search;
pub mod step_form;
pub mod still;
pub mod variant;
