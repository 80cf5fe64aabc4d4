//! Patterns read logs in any wording. `docs/reference/patterns.md` describes their file.

mod events;
mod guess;
mod marking;
mod rules;
mod template;
mod tester;

pub(crate) use events::{FORMAT, read};
pub(crate) use guess::guess;
pub use marking::{Mark, Sample, Span};
pub use rules::Patterns;
