//! *Learn*: the path of lessons, a learner's progress, and the step that a teacher writes.

pub mod cues;
pub mod doors;
pub mod learning_path;
pub mod moves;
pub mod progress;
pub mod search;
pub mod step_form;
pub mod still;
pub mod task_features;
pub mod variant;
