//! *Learn*: the files of lessons, their path, and a teacher's draft.

pub(crate) mod learning;
pub(crate) mod learning_path;
pub(crate) mod own_lessons;
