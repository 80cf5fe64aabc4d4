//! A run as data: every fault and every client operation, each with its time. The shrinker reduces a failure by
//! deleting parts of this data.

mod draw;

use ftqueue::Operation;
use raft_core::{Duration, Edits, Features, Instant, Rule, Rules};
use serde::{Deserialize, Serialize};

use crate::fault::Fault;
use crate::fault_kind::FaultKinds;
use crate::moves::{Move, SLOW_TIMING};
use crate::settings::{Histories, ScenarioOptions, Settings, Wipes};

/// The earliest fault that a seed draws. Before it, the cluster elects its first leader undisturbed.
pub(crate) const FIRST_FAULT: Instant = Instant(1_000_000);

/// A simulated run as data.
///
/// [`run()`](crate::run()) carries it out, [`mod@crate::file`] saves it, [`crate::shrink`] reduces it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scenario {
    /// The cluster, its clients and its circumstances.
    pub settings: Settings,
    /// The faults, ordered by the time at which they begin.
    pub faults: Vec<Fault>,
    /// The client operations, ordered by time: when, which client, and what.
    pub operations: Vec<(Instant, u16, Operation)>,
    /// The moves with which the run ends, ordered by time. From the first on, no further fault or operation begins. Only a run that was
    /// found or constructed has moves. [`mod@crate::file`] stores them separately.
    #[serde(skip)]
    pub moves: Vec<(Instant, Move)>,
}

impl Scenario {
    /// Returns a run of empty disks in which nothing happens by itself, for moves to follow. `ablate` is a rule to switch off.
    pub fn for_moves(nodes: u8, features: Features, ablate: Option<Rule>) -> Scenario {
        let options = ScenarioOptions {
            nodes: Some(nodes),
            seconds: Some(1),
            faults: Some(FaultKinds::default()),
            rate: Some(0),
            ablate,
            timing: Some(SLOW_TIMING),
            flush: Some(Duration(0)),
            features: Some(features),
            ..ScenarioOptions::default()
        };
        let settings = Settings {
            spares: 0,
            compact_after: u64::MAX,
            priorities: Vec::new(),
            wipes: Wipes::Any,
            connections_close: false,
            histories: Histories::One,
            ..Settings::drawn(0, options)
        };
        Scenario { settings, faults: Vec::new(), operations: Vec::new(), moves: Vec::new() }
    }

    /// Returns the same run with these edits.
    #[must_use]
    pub fn edited(mut self, edits: &Edits) -> Scenario {
        self.settings.edits = edits.clone();
        self.settings.delay_us = self.settings.delay_us.max(1);
        self
    }

    /// Draws the run of a seed. `options` take precedence over what the seed draws.
    pub fn drawn(seed: u64, options: ScenarioOptions) -> Scenario {
        Scenario::of(Settings::drawn(seed, options))
    }

    /// Draws faults and operations for these settings, from their seed.
    pub fn of(settings: Settings) -> Scenario {
        let mut draw = draw::Draw::new(&settings);
        let faults = draw.faults();
        let operations = draw.operations();
        Scenario { settings, faults, operations, moves: Vec::new() }
    }

    /// Reports whether the nodes run without a rule, from the start or at the end.
    pub fn is_ablated(&self) -> bool {
        self.settings.rules != Rules::default() || self.last_rules() != Rules::default()
    }

    /// Returns the rules that the nodes follow at the end of the run.
    pub fn last_rules(&self) -> Rules {
        let set_by_move = self.moves.iter().rev().find_map(|(_, earlier)| match earlier {
            Move::TakeOver(rules, _) => Some(*rules),
            _ => None,
        });
        set_by_move.unwrap_or(self.settings.rules)
    }
}
