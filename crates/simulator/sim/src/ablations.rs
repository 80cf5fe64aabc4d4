//! Proves that the checkers can fail: without any one of Raft's rules, some seed violates a guarantee.
//!
//! [`hunt`] tries seeds for one rule. `ftq ablations` does so for all rules and writes the table in docs/reference/ablations.md.

use raft_core::{Duration, Features, Rule};

use crate::check::Violation;
use crate::fault_kind::{FaultKind, FaultKinds};
use crate::run::run;
use crate::scenario::Scenario;
use crate::settings::{ScenarioOptions, Settings};

/// Length of each run, in seconds of virtual time.
const SECONDS: u32 = 20;
/// The most seeds that are tried to find real harm, after a direct check has caught a rule.
const SEEDS_FOR_HARM: u64 = 300;
/// The most ordinary seeds for a rule of the extensions that has special faults. These find it much sooner.
const SEEDS_BEFORE_SPECIAL: u64 = 100;

/// The result of a search for a run that shows what a rule is for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hunt {
    /// The rule that was switched off.
    pub rule: Rule,
    /// The search with the ordinary faults, as `ftq fuzz` draws them.
    pub ordinary: Search,
    /// The search with faults chosen for this rule, if the ordinary ones showed no harm and there are such faults.
    pub special: Option<Search>,
}

/// A search through seeds from 0 on, up to the first that violates a guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Search {
    /// Number of seeds that were tried.
    pub seeds: u64,
    /// Whether the caller ended the search early.
    pub cut_short: bool,
    /// The seed that violated a guarantee, and the violation.
    pub caught: Option<(u64, Violation)>,
}

impl Hunt {
    /// Returns the first seed that violated a guarantee, and the violation.
    pub fn caught(&self) -> Option<&(u64, Violation)> {
        let special = self.special.as_ref().and_then(|search| search.caught.as_ref());
        special.or(self.ordinary.caught.as_ref())
    }

    /// Reports whether the caller ended the hunt before it had a result.
    pub fn cut_short(&self) -> bool {
        self.ordinary.cut_short || self.special.as_ref().is_some_and(|search| search.cut_short)
    }
}

fn is_of_extensions(rule: Rule) -> bool {
    rule >= Rule::PreVoteKeepsTerm
}

/// Returns the options for a rule. The rules of the paper are tested on the paper's Raft, because the extensions make
/// the situations rare that need them.
fn options(rule: Rule) -> ScenarioOptions {
    let is_basic = !is_of_extensions(rule);
    ScenarioOptions {
        features: is_basic.then_some(Features::NONE),
        faults: is_basic.then(FaultKinds::basic),
        seconds: Some(SECONDS),
        ablate: Some(rule),
        ..ScenarioOptions::default()
    }
}

/// Draws the run of a seed without a rule, with the ordinary faults of `ftq fuzz`.
pub fn ordinary(rule: Rule, seed: u64) -> Scenario {
    Scenario::drawn(seed, options(rule))
}

/// Draws the run of a seed without a rule, with faults chosen for this rule. Returns `None` for rules that the ordinary
/// faults show.
pub fn special(rule: Rule, seed: u64) -> Option<Scenario> {
    use FaultKind::{
        LeaderCrash, LeaderCut, LostTail, Members, OneWayCut, Partition, Pause, Rejoin, SlowFlush, Transfer,
        UnheardLeaders, Wipe,
    };
    let among = |nodes: u8, rate: u32, faults: &[FaultKind]| ScenarioOptions {
        nodes: Some(nodes),
        rate: Some(rate),
        faults: Some(faults.iter().copied().collect()),
        every_fault: true,
        ..options(rule)
    };
    let mut settings = match rule {
        // Figure 8 on three nodes: leaders fail in the middle of replication. Flushes take longer than messages, so a
        // leader learns of copies on other nodes before its own disk has the entry. There are no snapshots, because a
        // snapshot has only committed entries.
        Rule::CommitOwnTermOnly => {
            let faults = [LeaderCrash, LeaderCut, LostTail, SlowFlush, UnheardLeaders];
            Settings {
                delay_us: 1_000,
                jitter_us: 4_000,
                flush_us: (5_000, 150_000),
                compact_after: u64::MAX,
                ..Settings::drawn(seed, among(3, 20, &faults))
            }
        }
        Rule::ConfirmLeadershipBeforeRead | Rule::OwnReadTokens => {
            Settings::drawn(seed, among(5, 200, &[Partition, OneWayCut, Pause]))
        }
        // Leaders fail in the middle of changes. Slow links keep each change open for long.
        Rule::ElectByBothMajorities
        | Rule::OneChangeAtATime
        | Rule::CommitBeforeChange
        | Rule::LearnersDoNotCount
        | Rule::ConfigurationAtAppend
        | Rule::ConfigurationFollowsTruncation
        | Rule::ConfigurationInSnapshot
        | Rule::RemovedNodesDoNotCount => {
            let features = Some(Features { change_members: true, ..Features::NONE });
            let options = ScenarioOptions { features, ..among(5, 10, &[Members, Partition, LeaderCrash]) };
            Settings { delay_us: 15_000, jitter_us: 20_000, ..Settings::drawn(seed, options) }
        }
        // The successor, or the new member, never answers.
        Rule::TransferHasDeadline => Settings::drawn(seed, among(5, 10, &[Transfer, Wipe])),
        Rule::CatchUpBeforeVoting => Settings::drawn(seed, among(5, 10, &[Members, Wipe])),
        Rule::CatchUpAfterWipe => Settings::drawn(seed, among(3, 20, &[Rejoin, Partition, LeaderCrash])),
        _ => return None,
    };
    settings.fault_interval = Duration::from_millis(200);
    Some(Scenario::of(settings))
}

/// A row of the table that `ftq ablations --table` writes: without this rule, a seed violates this guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KnownRun {
    /// The rule that is switched off.
    pub rule: Rule,
    /// The name of the guarantee.
    pub guarantee: String,
    seed: u64,
    is_special: bool,
}

impl KnownRun {
    /// Reads one row: `| rule | guarantee | seeds needed | in a special mixture | Raft |`. Returns `None` for any other line.
    pub fn read(line: &str) -> Option<KnownRun> {
        let cells: Vec<&str> = line.split('|').map(str::trim).collect();
        let [_, rule, guarantee, needed, in_special, ..] = cells[..] else {
            return None;
        };
        // The last of the seeds that were needed is the one that showed it.
        let seed = |needed: &str| needed.parse::<u64>().ok()?.checked_sub(1);
        Some(KnownRun {
            rule: *Rule::ALL.iter().find(|known| known.name() == rule.trim_matches('`'))?,
            guarantee: guarantee.to_owned(),
            seed: seed(in_special).or(seed(needed))?,
            is_special: seed(in_special).is_some(),
        })
    }

    /// Draws the run.
    pub fn scenario(&self) -> Scenario {
        let special = self.is_special.then(|| special(self.rule, self.seed)).flatten();
        special.unwrap_or_else(|| ordinary(self.rule, self.seed))
    }
}

/// Switches a rule off and tries seeds from 0 on, until one violates a guarantee. If the ordinary faults show no harm,
/// it tries the special ones.
///
/// Calls `more` before every seed and once a second of virtual time; the hunt ends when it returns false.
pub fn hunt(rule: Rule, seeds_max: u64, mut more: impl FnMut() -> bool) -> Hunt {
    let is_tailored = is_of_extensions(rule) && special(rule, 0).is_some();
    let ordinary_max = if is_tailored { seeds_max.min(SEEDS_BEFORE_SPECIAL) } else { seeds_max };
    let ordinary = search(ordinary_max, false, &mut more, |seed| Some(ordinary(rule, seed)));
    let is_direct = ordinary.caught.as_ref().is_some_and(|(_, violation)| violation.guarantee.is_direct());
    let is_needed = (ordinary.caught.is_none() || is_direct) && !ordinary.cut_short && special(rule, 0).is_some();
    let seeds_max = if is_direct { seeds_max.min(SEEDS_FOR_HARM) } else { seeds_max };
    let special = is_needed.then(|| search(seeds_max, is_direct, &mut more, |seed| special(rule, seed)));
    Hunt { rule, ordinary, special }
}

fn search(
    seeds_max: u64,
    needs_harm: bool,
    more: &mut impl FnMut() -> bool,
    scenario: impl Fn(u64) -> Option<Scenario>,
) -> Search {
    let mut seeds = 0;
    while seeds < seeds_max {
        if !more() {
            return Search { seeds, cut_short: true, caught: None };
        }
        let seed = seeds;
        let Some(scenario) = scenario(seed) else { break };
        let mut is_whole = true;
        let outcome = run(&scenario, |_| {
            is_whole = more();
            is_whole
        });
        if !is_whole && outcome.violation.is_none() {
            return Search { seeds, cut_short: true, caught: None };
        }
        seeds += 1;
        if let Some(violation) = outcome.violation.filter(|violation| !(needs_harm && violation.guarantee.is_direct()))
        {
            return Search { seeds, cut_short: false, caught: Some((seed, violation)) };
        }
    }
    Search { seeds, cut_short: false, caught: None }
}
