//! The work of one thread on a part of a batch: it finds the next states, and later checks the new ones among them.

use foldhash::fast::RandomState;
use hashbrown::HashSet;
use smallvec::SmallVec;

use crate::milestones::Milestone;
use crate::space::Space;
use crate::visited::Candidates;

/// The number of recent fingerprints that a part remembers. Neighbours have many next states in common.
const RECENT: usize = 1_024;

/// How the search came to a state.
#[derive(Clone, Copy)]
pub(crate) struct Trail {
    /// The position of the state before it, among those of its depth.
    pub(crate) parent: u32,
    /// Half of its fingerprint. That is enough to tell it from the few other states after its parent.
    pub(crate) mark: u32,
}

/// The states after some states. Call [`Found::find`], add the candidates to the visited states, and call [`Found::keep_new`].
#[derive(Default)]
pub(crate) struct Found {
    pub(crate) states: Vec<u32>,
    pub(crate) trails: Vec<Trail>,
    pub(crate) candidates: Candidates,
    /// For each state, whether its guarantees may differ from the parent's.
    may_differ: Vec<bool>,
    pub(crate) transitions: u64,
    /// The number of states for which the new states stand.
    pub(crate) represented: u64,
    pub(crate) milestones: Vec<Milestone>,
    /// A parent that has a step to the goal.
    pub(crate) goal_after: Option<u32>,
}

impl Found {
    /// The memory for each step, besides its state.
    pub(crate) const BYTES_OF_STEP: usize = 32;

    /// Replaces the states by those after `parents`. The first parent has the position `first` in its depth.
    pub(crate) fn find(&mut self, space: &Space, parents: &[u32], first: u32) {
        self.states.clear();
        self.trails.clear();
        self.candidates.clear();
        self.may_differ.clear();
        (self.transitions, self.represented) = (0, 0);
        let (mut pool, mut recent) = (Vec::new(), [0; RECENT]);
        for (state, parent) in parents.chunks(space.width()).zip(first..) {
            space.each_step(state, &mut pool, |_, effect, next| {
                self.transitions += 1;
                for milestone in &effect.milestones {
                    if !self.milestones.contains(milestone) {
                        self.milestones.push(*milestone);
                    }
                }
                if space.goal.is_step(effect) {
                    self.goal_after.get_or_insert(parent);
                }
                let fingerprint = space.fingerprint(next);
                if std::mem::replace(&mut recent[fingerprint as usize % RECENT], fingerprint) != fingerprint {
                    let mark = fingerprint as u32;
                    self.states.extend(next.iter().copied());
                    self.trails.push(Trail { parent, mark });
                    self.candidates.push(fingerprint);
                    self.may_differ.push(effect.changes_summary);
                }
            });
        }
    }

    /// Drops the states that were visited before, and checks the others.
    pub(crate) fn keep_new(&mut self, space: &Space) {
        let (width, mut kept) = (space.width(), 0);
        let mut checked: HashSet<SmallVec<u32, 4>, RandomState> = HashSet::default();
        for position in self.candidates.new_positions() {
            let row = position * width..(position + 1) * width;
            let state = &self.states[row.clone()];
            self.represented += space.renamings_of(state);
            if self.may_differ[position] && checked.insert(space.summaries(state).collect()) && space.is_goal(state) {
                self.goal_after.get_or_insert(self.trails[position].parent);
            }
            self.states.copy_within(row, kept * width);
            self.trails[kept] = self.trails[position];
            kept += 1;
        }
        self.states.truncate(kept * width);
        self.trails.truncate(kept);
    }
}
