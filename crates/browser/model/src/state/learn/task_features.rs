//! Remembers a person's own extensions while the task of a lesson needs others.

use raft_core::{Feature, Features};

/// The extensions before and during a task. Call [`TaskFeatures::follow`] whenever the lesson changes, and give the
/// live cluster the result.
#[derive(Clone, Copy, Debug, Default)]
pub struct TaskFeatures {
    own: Features,
    /// Those of the shown task.
    needed: Option<Features>,
}

impl TaskFeatures {
    /// Returns the extensions to use in place of `present`. `needed` is `None` if no task is shown.
    pub fn follow(&mut self, present: Features, needed: Option<Features>) -> Features {
        if needed == self.needed {
            return present;
        }
        // A switch that the person has changed during the task stays as it is.
        for &feature in Feature::ALL {
            if self.needed.is_none_or(|set| set.has(feature) != present.has(feature)) {
                self.own = self.own.with(feature, present.has(feature));
            }
        }
        self.needed = needed;
        needed.unwrap_or(self.own)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_own_choice_returns_after_two_tasks_with_what_the_person_changed() {
        let (mut tasks, all) = (TaskFeatures::default(), Features::default());
        let own = all.with(Feature::PreVote, false);
        assert_eq!(tasks.follow(own, Some(Features::NONE)), Features::NONE);
        assert_eq!(tasks.follow(Features::NONE, Some(all)), all);
        let changed = all.with(Feature::CheckQuorum, false);
        assert_eq!(tasks.follow(changed, Some(all)), changed);
        assert_eq!(tasks.follow(changed, None), own.with(Feature::CheckQuorum, false));
    }
}
