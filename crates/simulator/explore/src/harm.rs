//! Searches for harm, in two parts: first for a broken guarantee of figure 3, and then on from there.
//!
//! A leader without a committed entry does harm only some steps later. Each step multiplies the states, so two short searches are far
//! quicker than one long search.

use sim::Scenario;
use sim::check::Guarantee;

use crate::bounds::Bounds;
use crate::goal::Goal;
use crate::path::Path;
use crate::search::{Halt, Progress, Search};
use crate::space::Space;
use crate::start::Start;

/// The result of [`find_harm`].
#[derive(Debug, PartialEq, Eq)]
pub enum HarmSearch {
    /// No run within the bounds breaks a guarantee of figure 3.
    Complete,
    /// The caller or the memory has stopped the search before it found anything.
    Stopped,
    /// This run ends with harm.
    Harm(Box<Scenario>),
    /// This run breaks the guarantee, but the search has found no way from there to harm.
    Broken(Guarantee, Box<Scenario>),
}

/// Searches like [`search()`](crate::search()) for two leaders of one term, or two different entries committed at one index.
///
/// Returns the progress of the first part. In the second, the numbers that `goes_on` gets count from 0 again, except those of the tables.
pub fn find_harm(
    start: &Start,
    bounds: &Bounds,
    bytes_max: usize,
    mut goes_on: impl FnMut(&Progress) -> bool,
) -> (HarmSearch, Progress) {
    let mut search = Search::new(Space::new(start, bounds, Goal::BrokenFigure3), bytes_max, &mut goes_on);
    let (halt, progress) = (search.visit_all(), search.progress);
    let path = match halt {
        Ok(()) => return (HarmSearch::Complete, progress),
        Err(Halt::OutOfMemory | Halt::Stopped) => return (HarmSearch::Stopped, progress),
        Err(Halt::GoalAfter(state)) => search.path_through(state),
    };
    let (state, scenario, mut taken) = (path.state(), Box::new(path.scenario(start)), path.taken);
    let mut space = search.space;
    space.goal = Goal::Harm;
    let Some(guarantee) = space.broken(&state).filter(|_| !space.is_goal(&state)) else {
        return (HarmSearch::Harm(scenario), progress);
    };

    let first = std::mem::replace(&mut space.first, state);
    let mut search = Search::new(space, bytes_max, &mut goes_on);
    let Err(Halt::GoalAfter(state)) = search.visit_all() else {
        return (HarmSearch::Broken(guarantee, scenario), progress);
    };
    taken.append(&mut search.path_through(state).taken);
    search.space.first = first;
    let mut whole = Path::new(&mut search.space);
    whole.taken = taken;
    (HarmSearch::Harm(Box::new(whole.scenario(start))), progress)
}
