//! Reads and writes a scenario as a file (`.ftq`).
//!
//! The bytes may come from anybody. So they are read within limits, and each refusal is one line that says what helps.

use std::fmt;

use node::bounded_decode::{BoundedDecodeError, take_within};
use node::protocol::WORKERS_MAX;
use raft_core::{Edits, EmptyDisk, Features, Instant, NodeId, PRIORITY_MAX, Revision, Rules, TimingError};

pub use crate::fault::FLUSH_US_MAX;
use crate::fault::{Class, Fault, FaultSpec, Profile};
use crate::moves::{MOVES_MAX, Move};
use crate::scenario::Scenario;
use crate::settings::{Histories, RATE_MAX, SECONDS_MAX, Settings, Wipes, skewed};

/// The first bytes of every file.
pub const MAGIC: [u8; 8] = *b"ftqrun\r\n";
/// The latest version of the format. This build writes each run in the oldest version from 7 on that can hold it.
pub const VERSION: u8 = 14;
/// The last version without moves that damage a disk. Its other settings imply [`Settings::checks_all_running`].
const VERSION_WITHOUT_DAMAGE: u8 = 13;
/// The last version without [`Move::Call`] and the later moves. Only edited runs go on to harm, and the check of liveness takes its whole time.
const VERSION_WITHOUT_CALLS: u8 = 12;
/// The last version without edits. A run in the next has some, and its founders do not stand early.
const VERSION_WITHOUT_EDITS: u8 = 11;
/// The last version in which founders do not stand before they know that they are new. The next has the same fields.
const VERSION_WITHOUT_STANDING: u8 = 10;
/// The last version without [`Histories::NamedWithDisks`].
const VERSION_WITHOUT_DISKS: u8 = 9;
/// The first version with moves. It has no [`Move::DeliverPart`], and at most [`FEW_MOVES`].
const VERSION_WITH_MOVES: u8 = 8;
const FEW_MOVES: usize = 2_000;
/// The oldest version that this build reads. Its nodes use no extension, and all of them are founders.
const VERSION_MIN: u8 = 3;
/// The first version that says when disks are wiped. In earlier ones, nodes without data guess.
const VERSION_WITH_WIPES: u8 = 6;
/// The first version with [`Histories`], the check of liveness, and the revision of the core.
const VERSION_WITH_HISTORIES: u8 = 7;
/// The longest file, in bytes.
pub const FILE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The most memory that operations and faults may take, in bytes. Each is a few bytes in the file and dozens in memory.
pub const MEMORY_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The most memory that features and priorities may take, in bytes.
const EXTENSIONS_BYTES_MAX: usize = 64 * 1024;
/// Length of the magic, the version and the checksum of the rest, in bytes.
const HEAD_BYTES: usize = MAGIC.len() + 1 + 4;
/// The highest number of clients.
const CLIENTS_MAX: u16 = 1_000;
/// The longest election timeout and heartbeat interval, in microseconds.
pub const ELECTION_US_MAX: u64 = 60_000_000;

/// Why a file cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileError {
    /// It is not a simulated run.
    Foreign,
    /// It has this version of the format, which this build does not read.
    Version(u8),
    /// It is incomplete, or some of its bytes are wrong.
    Damaged,
    /// It has more than [`FILE_BYTES_MAX`] bytes.
    TooLong,
    /// Its faults and operations would take more than [`MEMORY_BYTES_MAX`].
    TooMuch,
    /// A setting, a fault or an operation is impossible, for this reason.
    Absurd(&'static str),
    /// No leader can be elected with its timers.
    Timing(TimingError),
}

/// Writes a scenario.
///
/// # Errors
/// The scenario is too long for a file.
pub fn write(scenario: &Scenario) -> Result<Vec<u8>, String> {
    let memory = size_of_val(&scenario.operations[..]) + size_of_val(&scenario.faults[..]);
    if memory > MEMORY_BYTES_MAX {
        return Err(format!(
            "the run has {} operations and faults, more than a file can hold: make it shorter",
            scenario.operations.len() + scenario.faults.len()
        ));
    }
    let settings = &scenario.settings;
    let extensions = (settings.features, &settings.priorities, settings.spares);
    let hosts = (settings.wipes, settings.lost_disk, settings.connections_close);
    let checks = (settings.histories, settings.checks_liveness, settings.revision);
    let without_moves = (scenario, extensions, hosts, checks);
    let names_disks = settings.histories == Histories::NamedWithDisks;
    let is_new = |(_, next): &(Instant, Move)| matches!(next, Move::Call(..) | Move::Retry(..) | Move::SetVoters(..));
    let does_damage = |(_, next): &(Instant, Move)| matches!(next, Move::Tear(_) | Move::FlipBit(_));
    let ending = (settings.runs_to_harm, settings.timeouts_spared, settings.founders_stand);
    let with_ending = (without_moves, &scenario.moves, &settings.edits, ending);
    let is_implied = settings.checks_all_running == implies_all_running(settings);
    let (version, body) = if scenario.moves.iter().any(does_damage) || !is_implied {
        (VERSION, postcard::to_vec(&(with_ending, settings.checks_all_running)))
    } else if scenario.moves.iter().any(is_new) || settings.runs_to_harm || settings.timeouts_spared > 0 {
        (VERSION_WITHOUT_DAMAGE, postcard::to_vec(&with_ending))
    } else if !settings.edits.is_empty() {
        (VERSION_WITHOUT_CALLS, postcard::to_vec(&(without_moves, &scenario.moves, &settings.edits)))
    } else if scenario.moves.is_empty() && !names_disks && !settings.founders_stand {
        (VERSION_WITH_HISTORIES, postcard::to_vec(&without_moves))
    } else {
        let has_part = scenario.moves.iter().any(|(_, next)| matches!(next, Move::DeliverPart { .. }));
        let version = if settings.founders_stand {
            VERSION_WITHOUT_EDITS
        } else if names_disks {
            VERSION_WITHOUT_STANDING
        } else if has_part || scenario.moves.len() > FEW_MOVES {
            VERSION_WITHOUT_DISKS
        } else {
            VERSION_WITH_MOVES
        };
        (version, postcard::to_vec(&(without_moves, &scenario.moves)))
    };
    let body = body.map_err(|error| error.to_string())?;
    if body.len() + HEAD_BYTES > FILE_BYTES_MAX {
        return Err(format!(
            "the run takes {} bytes, and a file can hold {FILE_BYTES_MAX}: make it shorter",
            body.len()
        ));
    }
    let mut bytes = MAGIC.to_vec();
    bytes.push(version);
    bytes.extend_from_slice(&crc32fast::hash(&body).to_le_bytes());
    bytes.extend_from_slice(&body);
    Ok(bytes)
}

/// Reads a scenario, and checks it.
///
/// # Errors
/// The bytes are no scenario, or one that cannot be run.
pub fn read(bytes: &[u8]) -> Result<Scenario, FileError> {
    if bytes.len() > FILE_BYTES_MAX {
        return Err(FileError::TooLong);
    }
    let rest = bytes.strip_prefix(&MAGIC).ok_or(FileError::Foreign)?;
    let (version, rest) = rest.split_first().ok_or(FileError::Damaged)?;
    if !(VERSION_MIN..=VERSION).contains(version) {
        return Err(FileError::Version(*version));
    }
    let (checksum, body) = rest.split_first_chunk::<4>().ok_or(FileError::Damaged)?;
    if crc32fast::hash(body).to_le_bytes() != *checksum {
        return Err(FileError::Damaged);
    }
    let refusal = |why| match why {
        BoundedDecodeError::Spent => FileError::TooMuch,
        BoundedDecodeError::Malformed => FileError::Damaged,
    };
    let (mut scenario, rest) = take_within::<Scenario>(body, MEMORY_BYTES_MAX).map_err(refusal)?;
    let (extensions, rest) = match *version {
        VERSION_MIN => ((Features::NONE, Vec::new(), 0), rest),
        _ => take_within(rest, EXTENSIONS_BYTES_MAX).map_err(|_| FileError::Damaged)?,
    };
    let (hosts, rest) = match *version {
        VERSION_WITH_WIPES.. => take_within(rest, EXTENSIONS_BYTES_MAX).map_err(|_| FileError::Damaged)?,
        _ => ((Wipes::Harmless, EmptyDisk::WipedGuessing, false), rest),
    };
    let (checks, rest) = match *version {
        VERSION_WITH_HISTORIES.. => take_within(rest, EXTENSIONS_BYTES_MAX).map_err(|_| FileError::Damaged)?,
        _ => ((Histories::One, false, Revision::SmallSnapshotParts), rest),
    };
    let (moves, rest) = match *version {
        VERSION_WITH_MOVES.. => take_within(rest, MEMORY_BYTES_MAX).map_err(refusal)?,
        _ => (Vec::new(), rest),
    };
    let (edits, rest) = match *version > VERSION_WITHOUT_EDITS {
        true => take_within(rest, EXTENSIONS_BYTES_MAX).map_err(|_| FileError::Damaged)?,
        false => (Edits::default(), rest),
    };
    let (ending, rest) = match *version > VERSION_WITHOUT_CALLS {
        true => take_within(rest, EXTENSIONS_BYTES_MAX).map_err(|_| FileError::Damaged)?,
        false => ((false, 0, *version == VERSION_WITHOUT_EDITS), rest),
    };
    scenario.moves = moves;
    let settings = &mut scenario.settings;
    settings.edits = edits;
    (settings.histories, settings.checks_liveness, settings.revision) = checks;
    (settings.runs_to_harm, settings.timeouts_spared, settings.founders_stand) = ending;
    (settings.wipes, settings.lost_disk, settings.connections_close) = hosts;
    (settings.features, settings.priorities, settings.spares) = extensions;
    let (checks_all_running, rest) = match *version > VERSION_WITHOUT_DAMAGE {
        true => take_within(rest, EXTENSIONS_BYTES_MAX).map_err(|_| FileError::Damaged)?,
        false => (implies_all_running(settings), rest),
    };
    settings.checks_all_running = checks_all_running;
    if !rest.is_empty() {
        return Err(FileError::Damaged);
    }
    check(&scenario)?;
    check_moves(&scenario)?;
    check_edited(&scenario)?;
    Ok(scenario)
}

/// Returns [`Settings::checks_all_running`] for a file that does not have it. It holds where Raft repeats an edited run.
fn implies_all_running(settings: &Settings) -> bool {
    settings.runs_to_harm && settings.rules == Rules::default() && settings.features == Features::NONE
}

/// Checks that an edited run has only what its checks can judge. Links without any delay would let an edit stop the time.
fn check_edited(scenario: &Scenario) -> Result<(), FileError> {
    let settings = &scenario.settings;
    let has_one_history = settings.histories == Histories::One && !settings.founders_stand;
    let is_plain = settings.features == Features::NONE && has_one_history && settings.delay_us > 0;
    let keeps_data = |fault: &Fault| !matches!(fault.what.profile().class, Class::Data | Class::Admin);
    let is_basic =
        |(_, next): &(Instant, Move)| !matches!(next, Move::Wipe(_) | Move::Change(..) | Move::SetVoters(..));
    if settings.edits.is_empty()
        || (is_plain && scenario.faults.iter().all(keeps_data) && scenario.moves.iter().all(is_basic))
    {
        return Ok(());
    }
    Err(FileError::Absurd("it has edits together with extensions, lost disks or links without delay"))
}

fn check_moves(scenario: &Scenario) -> Result<(), FileError> {
    let (moves, settings) = (&scenario.moves, &scenario.settings);
    let (Some((begin, first)), Some((end, _))) = (moves.first(), moves.last()) else {
        return Ok(());
    };
    let is_possible = |next: Move| {
        let names_members = next.nodes().iter().all(|node| (1..=settings.nodes).contains(&node.0));
        names_members
            && match next {
                Move::TakeOver(_, lost_disk) => matches!(lost_disk, EmptyDisk::Wiped | EmptyDisk::WipedGuessing),
                _ => true,
            }
    };
    let is_in_time = begin.0 <= settings.duration.0
        && end.since(*begin).0 <= ELECTION_US_MAX
        && moves.is_sorted_by_key(|(at, _)| *at);
    if moves.len() > MOVES_MAX || !is_in_time || !matches!(first, Move::TakeOver(..)) {
        return Err(FileError::Absurd("its moves are too many, or out of order"));
    }
    if !moves.iter().all(|(_, next)| is_possible(*next)) {
        return Err(FileError::Absurd("one of its moves is impossible"));
    }
    Ok(())
}

fn check(scenario: &Scenario) -> Result<(), FileError> {
    let settings = &scenario.settings;
    let timing = settings.timing;
    let sound = |fits: bool, why: &'static str| if fits { Ok(()) } else { Err(FileError::Absurd(why)) };
    sound((1..=WORKERS_MAX as u8).contains(&settings.nodes), "the number of nodes is out of range")?;
    sound((1..=CLIENTS_MAX).contains(&settings.clients), "the number of clients is out of range")?;
    sound(settings.queues > 0 && settings.rate <= RATE_MAX, "the number of queues or operations is out of range")?;
    sound((1..=u64::from(SECONDS_MAX) * 1_000_000).contains(&settings.duration.0), "its duration is out of range")?;
    sound(
        settings.flush_us.0 <= settings.flush_us.1 && settings.flush_us.1 <= FLUSH_US_MAX,
        "the duration of flushes is out of range",
    )?;
    sound(settings.delay_us.max(settings.jitter_us) <= netem::DELAY_US_MAX, "the delay of links is out of range")?;
    sound(settings.commits_within() > 0, "a majority gets no time to commit")?;
    let longest = timing.heartbeat.max(timing.election_min).max(timing.election_max);
    sound(longest.0 <= ELECTION_US_MAX, "its timers are out of range")?;
    timing.check().map_err(FileError::Timing)?;
    for fault in &scenario.faults {
        if let FaultSpec::Skew { per_mille, .. } = fault.what {
            sound((1..=1_000_000).contains(&per_mille), "the speed of a clock is out of range")?;
            skewed(timing, per_mille).check().map_err(FileError::Timing)?;
        }
    }
    let end = Instant(settings.duration.0);
    let is_member = |node: NodeId| (1..=settings.nodes).contains(&node.0);
    sound(
        settings.founders() > 0 && (settings.spares == 0 || settings.features.change_members),
        "the number of founders is out of range",
    )?;
    sound(
        matches!(settings.lost_disk, EmptyDisk::Wiped | EmptyDisk::WipedGuessing),
        "its wiped nodes do not know that they were wiped",
    )?;
    let is_priority = |(node, priority): &(NodeId, u8)| is_member(*node) && *priority <= PRIORITY_MAX;
    sound(
        settings.priorities.len() <= WORKERS_MAX && settings.priorities.iter().all(is_priority),
        "a priority is out of range",
    )?;
    let possible = |it: Profile| it.is_in_range && it.nodes.into_iter().all(is_member);
    let in_time = scenario.faults.iter().all(|fault| fault.at <= end && fault.lasts <= settings.duration);
    sound(in_time && scenario.faults.is_sorted_by_key(|fault| fault.at), "its faults are out of order, or outlast it")?;
    sound(
        scenario.faults.iter().all(|fault| possible(fault.what.profile())),
        "a fault names a missing node, or its times are out of range",
    )?;
    sound(scenario.operations.is_sorted_by_key(|(at, ..)| *at), "its operations are out of order")
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FileError::Foreign => {
                write!(f, "this is not a run of FTQueue: use a file that `ftq sim --trace` or `ftq fuzz` wrote")
            }
            FileError::Version(found) => write!(
                f,
                "it has version {found} of the format, and this program reads version {VERSION}: repeat it with the `ftq` that wrote \
                 it, or create it again from its seed"
            ),
            FileError::Damaged => write!(f, "it is damaged or incomplete: create it again from its seed"),
            FileError::TooLong => write!(
                f,
                "it is longer than a run can be (at most {FILE_BYTES_MAX} bytes): if it is a run, create a shorter one"
            ),
            FileError::TooMuch => write!(
                f,
                "it has more operations and faults than a saved run may have: create a shorter one from its seed"
            ),
            FileError::Absurd(why) => write!(f, "it cannot be run, because {why}: create it again from its seed"),
            FileError::Timing(error) => write!(f, "no leader could be elected in it. {error}"),
        }
    }
}

impl std::error::Error for FileError {}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use raft_core::{Duration, Timing};

    use super::*;
    use crate::fault_kind::FaultKinds;
    use crate::settings::ScenarioOptions;

    #[test]
    fn a_written_scenario_is_read_again() {
        for seed in 0..50 {
            let scenario = Scenario::drawn(seed, ScenarioOptions { seconds: Some(20), ..ScenarioOptions::default() });
            assert_eq!(read(&write(&scenario).unwrap()), Ok(scenario));
        }
    }

    #[test]
    fn a_wrong_file_is_refused_with_its_reason() {
        let scenario = Scenario::drawn(3, ScenarioOptions { seconds: Some(2), ..ScenarioOptions::default() });
        let bytes = write(&scenario).unwrap();
        assert_eq!(read(b"hello"), Err(FileError::Foreign));
        for cut in MAGIC.len()..bytes.len() {
            assert_eq!(read(&bytes[..cut]), Err(FileError::Damaged));
        }
        let mut newer = bytes.clone();
        newer[MAGIC.len()] = VERSION + 1;
        assert_eq!(read(&newer), Err(FileError::Version(VERSION + 1)));
        for position in MAGIC.len() + 1..bytes.len() {
            let mut wrong = bytes.clone();
            wrong[position] ^= 4;
            assert_eq!(read(&wrong), Err(FileError::Damaged));
        }
        let mut absurd = scenario;
        absurd.settings.nodes = 200;
        assert_eq!(read(&write(&absurd).unwrap()), Err(FileError::Absurd("the number of nodes is out of range")));
    }

    #[test]
    fn a_run_is_written_in_the_oldest_version_that_can_hold_its_moves() {
        let options = ScenarioOptions { nodes: Some(3), seconds: Some(2), ..ScenarioOptions::default() };
        let mut scenario = Scenario::drawn(3, options);
        scenario.settings.histories = Histories::NamedWithDisks;
        for (founders_stand, version) in [(true, 11), (false, 10)] {
            scenario.settings.founders_stand = founders_stand;
            let bytes = write(&scenario).unwrap();
            assert_eq!((bytes[MAGIC.len()], read(&bytes)), (version, Ok(scenario.clone())));
        }
        scenario.settings.histories = Histories::Named;
        assert_eq!(write(&scenario).unwrap()[MAGIC.len()], 7);
        let take_over = (Instant(5), Move::TakeOver(scenario.settings.rules, EmptyDisk::Wiped));
        let fire = |at, node| (Instant(at), Move::FireTimer(NodeId(node)));
        scenario.moves = vec![take_over, fire(6, 3)];
        let bytes = write(&scenario).unwrap();
        assert_eq!((bytes[MAGIC.len()], read(&bytes)), (8, Ok(scenario.clone())));
        let part = Move::DeliverPart { from: NodeId(1), to: NodeId(2), number: 0, last: raft_core::LogIndex(1) };
        for moves in [vec![take_over, (Instant(6), part)], vec![take_over; FEW_MOVES + 1]] {
            scenario.moves = moves;
            let bytes = write(&scenario).unwrap();
            assert_eq!((bytes[MAGIC.len()], read(&bytes)), (9, Ok(scenario.clone())));
        }

        for wrong in [
            vec![fire(6, 3)],
            vec![take_over, fire(4, 3)],
            vec![take_over, fire(6, 4)],
            vec![take_over, fire(6, 0)],
            vec![take_over, fire(u64::MAX, 3)],
            vec![(Instant(2_000_001), take_over.1)],
            vec![take_over; MOVES_MAX + 1],
        ] {
            scenario.moves = wrong;
            assert_matches!(read(&write(&scenario).unwrap()), Err(FileError::Absurd(_)));
        }
    }

    /// Timers that work can become too close to each other on a clock that runs too fast or too slow.
    #[test]
    fn a_run_that_cannot_elect_a_leader_is_refused_with_its_reason() {
        let options = ScenarioOptions {
            nodes: Some(3),
            seconds: Some(2),
            faults: Some(FaultKinds::default()),
            ..ScenarioOptions::default()
        };
        let mut scenario = Scenario::drawn(3, options);
        let sound = scenario.settings.timing;
        let reread = |scenario: &Scenario| read(&write(scenario).unwrap()).map_err(|error| error.to_string());
        scenario.settings.timing.election_max = sound.election_min;
        assert!(reread(&scenario).unwrap_err().contains("every election timeout is"));
        scenario.settings.timing = Timing { heartbeat: sound.election_min, ..sound };
        assert!(reread(&scenario).unwrap_err().contains("replace every leader"));
        scenario.settings.timing =
            Timing { heartbeat: Duration(1), election_min: Duration(1_000), election_max: Duration(1_900) };
        assert_eq!(reread(&scenario), Ok(scenario.clone()));
        let skew = |per_mille| Fault {
            at: Instant(0),
            lasts: Duration(1),
            what: FaultSpec::Skew { node: NodeId(1), per_mille },
        };
        scenario.faults = vec![skew(1_000_000)];
        let why = reread(&scenario).unwrap_err();
        assert!(why.contains("The timers cannot work"), "{why}");
        scenario.faults = vec![skew(0)];
        assert_eq!(read(&write(&scenario).unwrap()), Err(FileError::Absurd("the speed of a clock is out of range")));
    }
}
