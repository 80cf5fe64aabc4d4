//! Repeats the shown run with a change, with other rules or with other seeds.

mod decision;
mod episode;
mod episode_queries;
mod missing_rule;
mod schedule;

use page_protocol::{Answer, Question};
use recorder::{Feature, Recording, RunFiles};

use self::decision::Decisions;
pub use self::decision::{OtherSeeds, Tally};
use self::missing_rule::MissingRule;

/// The recorder's half of *What if…*.
#[derive(Default)]
pub struct WhatIfWork {
    decisions: Decisions,
    missing_rule: MissingRule,
}

impl Feature for WhatIfWork {
    fn answer(&mut self, recording: &mut Recording, question: &Question) -> Option<Answer> {
        episode_queries::answer(recording, question).or_else(|| self.decisions.answer(recording, question))
    }

    fn work(&mut self, recording: &mut Recording, _files: &mut RunFiles) -> bool {
        self.missing_rule.continue_search(recording)
    }

    fn abandon(&mut self) {
        self.missing_rule = MissingRule::default();
    }

    fn after_frame(&mut self, recording: &mut Recording) {
        self.decisions.show_likelihood(recording);
    }
}
