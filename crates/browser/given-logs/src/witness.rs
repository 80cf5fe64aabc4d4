//! The runs that prove the answers.

use page_protocol::{GivenLogs, LogCell};
use raft_core::{Duration, EmptyDisk, Features, Instant, Rules, Timing};
use sim::{Move, Scenario};

use crate::details::has_details;
use crate::director::{DISAGREES, Director};
use crate::plan::{self, Turn};
use crate::possible::{DETAILS_UNDECIDED, possible_with_details};
use crate::reign::{Reign, id_of, logs_of};
use crate::safety::{keeping, overwriting, takeovers};

/// The time between two moves, unless there are too many for [`MOVES_TAKE_MAX`].
const STEP: Duration = Duration::from_millis(10);
/// The longest time for all moves. No timer of [`sim::SLOW_TIMING`] ends within it.
const MOVES_TAKE_MAX: Duration = Duration::from_millis(30_000);

/// A run from empty disks.
#[derive(Clone, Debug)]
pub struct Witness {
    /// The run for the simulator.
    pub scenario: Scenario,
    /// The instant at which the nodes have the given logs, terms, votes, commit indexes and crashes.
    pub reached: Instant,
    /// The last instant.
    pub end: Instant,
}

/// What a run does after it has reached the given logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// It ends.
    AtLogs,
    /// It continues until no log has this entry.
    Overwrites(LogCell),
    /// It continues until all nodes know that this entry is committed.
    Commits(LogCell),
}

/// Returns a cluster with empty disks, in which only moves happen.
pub(crate) fn empty_cluster(given: &GivenLogs) -> Scenario {
    let mut start = Scenario::for_moves(given.nodes.len() as u8, Features::NONE, None);
    let first = Move::TakeOver(Rules::default(), EmptyDisk::Wiped);
    start.moves.push((Instant(0), first));
    start
}

/// Leads real nodes to all that was given, and returns them with the turns that they took. `history` leads to the logs alone.
pub(crate) fn find_way<'a>(
    start: &'a Scenario,
    given: &GivenLogs,
    history: &[Reign],
) -> Result<(Director<'a>, Vec<Turn>), String> {
    let carry_out = |turns: &[Turn]| Director::reach(start, given, turns).map(|director| (director, turns.to_vec()));
    let plain = carry_out(&Vec::from_iter(history.iter().map(Turn::plain)));
    if plain.is_ok() || !has_details(given) {
        return plain;
    }
    plan::search(given, |turns| carry_out(turns).ok()).ok_or_else(|| DETAILS_UNDECIDED.to_owned())
}

/// Returns a run that leads to all that was given, and continues as wanted.
///
/// # Errors
/// The logs cannot occur or cannot be judged, or no run has this ending.
pub fn witness(given: &GivenLogs, ending: Ending) -> Result<Witness, String> {
    let (start, rows) = (empty_cluster(given), 0..given.nodes.len());
    let (mut director, _) = find_way(&start, given, &possible_with_details(given)?.history)?;
    let terms = rows.clone().filter_map(|row| Some(director.seen(row).ok()?.term));
    let last_term = terms.max().unwrap_or(0);
    director.crash()?;
    let moves_of_history = director.moves.len();

    if let Ending::Overwrites(LogCell { row, index }) | Ending::Commits(LogCell { row, index }) = ending {
        let (futures, commits) = (takeovers(&logs_of(given), last_term), matches!(ending, Ending::Commits(_)));
        let entries = given.nodes.get(row).and_then(|node| node.log.get(..index));
        let (_, future) = if commits {
            (entries.and_then(|entries| keeping(&futures, entries))).ok_or("No run commits this entry.")?
        } else {
            (entries.and_then(|entries| overwriting(&futures, entries))).ok_or("No run overwrites this entry.")?
        };
        let mut turns = Vec::from_iter(future.reigns.iter().map(Turn::plain));
        if let Some(last) = turns.last_mut().filter(|_| commits) {
            last.learners = rows.clone().map(|row| (row, last.stored)).collect();
        }
        director.go_on(&turns)?;
        let is_reached = |row| director.seen(row).is_ok_and(|node| node.log == future.logs[row]);
        rows.clone().all(is_reached).ok_or(DISAGREES)?;
    }

    let count = director.moves.len();
    let instant = |moves: usize| Instant(moves as u64 * STEP.0.min(MOVES_TAKE_MAX.0 / (count as u64 + 1)));
    let mut scenario = start.clone();
    scenario.moves.extend((1..).map(instant).zip(director.moves));
    // A branch from the end continues with the usual timers.
    let end = instant(count + 1);
    scenario.moves.extend(rows.map(|row| (end, Move::SetTiming(id_of(row), Timing::default()))));
    Ok(Witness { scenario, reached: instant(moves_of_history), end })
}
