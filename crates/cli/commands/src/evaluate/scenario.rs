//! The scenarios to compare: the built-in ones, which differ in one thing, or those of a file.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use ftqueue::{ITEMS_AT_ONCE_MAX, ITEMS_MAX, QUEUE_ITEMS_MAX};
use node::protocol::WORKERS_MAX;
use serde::{Deserialize, Serialize};
use server::config::StorageKind;

use crate::files;
use crate::out::counted;

/// The maximum length of a file with scenarios, in bytes.
const FILE_BYTES_MAX: usize = 1024 * 1024;
/// The maximum rate at which one process can send each push on time, in pushes a second.
pub(super) const RATE_MAX: u32 = 5_000;
/// The maximum number of scenarios that fit into a plot and on a page.
pub(super) const SCENARIOS_MAX: usize = 4;
/// The maximum length of a name, in characters, for the same reason.
const NAME_LENGTH_MAX: usize = 18;

/// A cluster and its load.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Scenario {
    /// The name in tables and plots.
    pub(super) name: String,
    #[serde(default = "nodes")]
    pub(super) nodes: u8,
    #[serde(default)]
    pub(super) storage: StorageKind,
    /// The number of pushes that are sent in a second, whether or not earlier ones were answered.
    pub(super) pushes_per_s: u32,
    /// The number of items of each push.
    #[serde(default = "items")]
    pub(super) items: u16,
    /// Whether the leader is killed after half of the time.
    #[serde(default)]
    pub(super) leader_dies: bool,
}

/// The nodes of a cluster, without a load.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Cluster {
    #[serde(default = "nodes")]
    pub(super) nodes: u8,
    #[serde(default)]
    pub(super) storage: StorageKind,
}

impl Cluster {
    /// Returns the name in tables and plots.
    pub(super) fn name(self) -> String {
        let storage = match self.storage {
            StorageKind::Sqlite => "SQLite",
            StorageKind::Log => "log files",
            StorageKind::Memory => "memory",
        };
        format!("{}, {storage}", counted(self.nodes, "node"))
    }
}

/// All that an evaluation measures. It is also the content of a file with scenarios.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Plan {
    #[serde(rename = "scenario")]
    pub(super) scenarios: Vec<Scenario>,
    /// The clusters whose highest throughput is searched.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) highest_throughput: Vec<Cluster>,
}

fn nodes() -> u8 {
    5
}

fn items() -> u16 {
    1
}

/// A built-in comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Comparison {
    /// 20 and 400 pushes a second; the highest throughput of 3 and 9 nodes
    Messages,
    /// Pushes of 1 item and of 1,000 items
    Payloads,
    /// 3, 5 and 9 nodes, each with its highest throughput
    Nodes,
    /// Memory, log files and SQLite, each with its highest throughput
    Storage,
    /// With and without a crash of the leader
    Leader,
}

impl Comparison {
    /// Returns what it measures.
    pub(super) fn plan(self) -> Plan {
        let scenarios = self.scenarios();
        let storage = StorageKind::default();
        let highest_throughput = match self {
            Comparison::Messages => [3, 9].map(|nodes| Cluster { nodes, storage }).into(),
            Comparison::Nodes | Comparison::Storage => scenarios.iter().map(Scenario::cluster).collect(),
            Comparison::Payloads | Comparison::Leader => Vec::new(),
        };
        Plan { scenarios, highest_throughput }
    }

    fn scenarios(self) -> Vec<Scenario> {
        let cluster = Cluster { nodes: nodes(), storage: StorageKind::default() };
        let base = Scenario::of(cluster, 100);
        let named = |name: &str| Scenario { name: name.to_owned(), ..base.clone() };
        let messages = |name, pushes_per_s| Scenario { pushes_per_s, ..named(name) };
        let payload = |name, items| Scenario { items, pushes_per_s: 50, ..named(name) };
        let nodes = |nodes: u8| Scenario { nodes, ..named(&format!("{nodes} nodes")) };
        let storage = |name, storage| Scenario { storage, ..named(name) };
        match self {
            Comparison::Messages => vec![messages("few messages", 20), messages("many messages", 400)],
            Comparison::Payloads => vec![payload("1 item", 1), payload("1,000 items", ITEMS_AT_ONCE_MAX as u16)],
            Comparison::Nodes => [3, 5, 9].map(nodes).into(),
            Comparison::Storage => vec![
                storage("memory", StorageKind::Memory),
                storage("log file", StorageKind::Log),
                storage("SQLite", StorageKind::Sqlite),
            ],
            Comparison::Leader => {
                let dies = Scenario { leader_dies: true, ..named("leader lost") };
                vec![named("undisturbed"), dies]
            }
        }
    }

    /// Returns the title of the report.
    pub(super) fn title(self) -> &'static str {
        match self {
            Comparison::Messages => "Few against many messages",
            Comparison::Payloads => "Small against big payloads",
            Comparison::Nodes => "Three, five and nine nodes",
            Comparison::Storage => "Memory, log file and SQLite",
            Comparison::Leader => "With and without the loss of the leader",
        }
    }
}

impl Plan {
    /// Reads a file with scenarios.
    ///
    /// # Errors
    /// The file cannot be read, is too long, or has an unknown key or the wrong number of scenarios or clusters.
    pub(super) fn read(file: &Path) -> Result<Plan, String> {
        let bytes = files::read(file, FILE_BYTES_MAX).map_err(|error| error.to_string());
        let plan = bytes.and_then(|bytes| Plan::parse(&bytes));
        plan.map_err(|why| format!("{}: {why}", file.display()))
    }

    /// Returns the plan in the content of a file.
    ///
    /// # Errors
    /// As for [`Plan::read`].
    pub(super) fn parse(bytes: &[u8]) -> Result<Plan, String> {
        const HELP: &str = "`ftq evaluate --help` shows a file with scenarios";
        if bytes.len() > FILE_BYTES_MAX {
            return Err(format!("it is longer than {} MiB. {HELP}", FILE_BYTES_MAX >> 20));
        }
        let text = str::from_utf8(bytes).map_err(|_| format!("it is no text in UTF-8. {HELP}"))?;
        let plan: Plan = toml::from_str(text).map_err(|error| error.to_string())?;
        let count = plan.scenarios.len();
        if !(2..=SCENARIOS_MAX).contains(&count) {
            return Err(format!("it has {count} [[scenario]]: use 2 to {SCENARIOS_MAX}"));
        }
        let names: BTreeSet<String> = plan.scenarios.iter().map(Scenario::file_name).collect();
        if names.len() < count {
            return Err(
                "the names of two scenarios are too similar, so their files would have the same name".to_owned()
            );
        }
        let clusters = &plan.highest_throughput;
        if clusters.len() > SCENARIOS_MAX {
            let count = clusters.len();
            return Err(format!("it has {count} [[highest_throughput]]: use at most {SCENARIOS_MAX}"));
        }
        for (position, cluster) in clusters.iter().enumerate() {
            let nodes = cluster.nodes;
            if !(1..=WORKERS_MAX).contains(&nodes.into()) {
                return Err(format!("[[highest_throughput]]: 1 to {WORKERS_MAX} nodes, not {nodes}"));
            }
            if clusters[..position].contains(cluster) {
                return Err(format!("two [[highest_throughput]] have {}: remove one", cluster.name()));
            }
        }
        Ok(plan)
    }

    /// Returns the text of a file that [`Plan::read`] accepts.
    ///
    /// # Errors
    /// A name cannot be written as TOML.
    pub(super) fn to_toml(&self) -> Result<String, String> {
        toml::to_string(self).map_err(|error| error.to_string())
    }
}

impl Scenario {
    /// Returns a scenario without a name, in which a cluster gets pushes of one item.
    pub(super) fn of(cluster: Cluster, pushes_per_s: u32) -> Scenario {
        Scenario {
            name: String::new(),
            nodes: cluster.nodes,
            storage: cluster.storage,
            pushes_per_s,
            items: items(),
            leader_dies: false,
        }
    }

    pub(super) fn cluster(&self) -> Cluster {
        Cluster { nodes: self.nodes, storage: self.storage }
    }

    /// Checks whether the scenario is possible, with turns of this length.
    ///
    /// # Errors
    /// It is not. The error says what would be right.
    pub(super) fn check(&self, lasts: Duration) -> Result<(), String> {
        let name = &self.name;
        if name.trim().is_empty() || name.chars().count() > NAME_LENGTH_MAX {
            return Err(format!("scenario {name:?}: a name has 1 to {NAME_LENGTH_MAX} characters"));
        }
        if !(1..=WORKERS_MAX as u8).contains(&self.nodes) {
            return Err(format!("scenario {name:?}: 1 to {WORKERS_MAX} nodes, not {}", self.nodes));
        }
        if !(1..=ITEMS_AT_ONCE_MAX).contains(&usize::from(self.items)) {
            return Err(format!("scenario {name:?}: a push has 1 to {ITEMS_AT_ONCE_MAX} items"));
        }
        if !(1..=RATE_MAX).contains(&self.pushes_per_s) {
            return Err(format!("scenario {name:?}: 1 to {RATE_MAX} pushes a second"));
        }
        if self.leader_dies && self.nodes < 3 {
            return Err(format!("scenario {name:?}: with leader_dies, use at least 3 nodes"));
        }
        let items = self.pushes(lasts) * usize::from(self.items);
        if items > ITEMS_MAX {
            return Err(format!(
                "scenario {name:?}: it pushes {items} items, but all queues together hold {ITEMS_MAX}. Use fewer --seconds, pushes or items"
            ));
        }
        Ok(())
    }

    /// Returns the number of pushes in a turn.
    pub(super) fn pushes(&self, lasts: Duration) -> usize {
        (f64::from(self.pushes_per_s) * lasts.as_secs_f64()).round() as usize
    }

    /// Returns when a push is due, counted from the first one.
    pub(super) fn due(&self, push: usize) -> Duration {
        Duration::from_secs_f64(push as f64 / f64::from(self.pushes_per_s))
    }

    /// Returns the number of queues that are needed for all items of a turn.
    pub(super) fn queues(&self, lasts: Duration) -> usize {
        (self.pushes(lasts) * usize::from(self.items)).div_ceil(QUEUE_ITEMS_MAX).max(1)
    }

    /// Describes the scenario in a few words.
    pub(super) fn description(&self) -> String {
        format!(
            "{}, {} {} a second with {}{}",
            self.cluster().name(),
            self.pushes_per_s,
            if self.pushes_per_s == 1 { "push" } else { "pushes" },
            counted(self.items, "item"),
            if self.leader_dies { " each; the leader is killed after half of the time" } else { " each" }
        )
    }

    /// Returns the name as a part of file names.
    pub(super) fn file_name(&self) -> String {
        let letters = self.name.chars().filter(|letter| *letter != ',');
        let letters = letters.map(|letter| if letter.is_alphanumeric() { letter } else { '-' });
        letters.collect::<String>().to_lowercase()
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use clap::ValueEnum as _;

    use super::*;

    #[test]
    fn the_built_in_scenarios_are_possible() {
        for comparison in Comparison::value_variants() {
            let plan = comparison.plan();
            assert_eq!(Plan::parse(plan.to_toml().unwrap().as_bytes()).unwrap(), plan);
            for scenario in &plan.scenarios {
                scenario.check(Duration::from_secs(10)).unwrap();
            }
        }
        let big = Comparison::Payloads.scenarios().remove(1);
        assert_eq!((big.file_name().as_str(), big.queues(Duration::from_secs(10))), ("1000-items", 5));
        let why = big.check(Duration::from_secs(60)).unwrap_err();
        assert!(why.contains("it pushes 3000000 items, but all queues together hold 1000000"), "{why}");
    }

    #[test]
    fn a_file_is_read_or_refused_with_a_reason() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("mine.toml");
        let read_text = |text: &str| {
            fs::write(&file, text).unwrap();
            Plan::read(&file)
        };
        let one = "[[scenario]]\nname = \"slow\"\npushes_per_s = 5\n";
        let two = format!("{one}[[scenario]]\nname = \"fast\"\npushes_per_s = 50\nstorage = \"memory\"\n");
        let read = read_text(&two).unwrap();
        assert_eq!(
            (read.scenarios[0].nodes, read.scenarios[0].items, read.scenarios[1].storage),
            (5, 1, StorageKind::Memory)
        );
        assert!(read_text(one).unwrap_err().contains("has 1 [[scenario]]: use 2 to 4"));
        assert_eq!(read_text(&read.to_toml().unwrap()).unwrap(), read, "the written file has the same scenarios");
        assert!(read_text(&two.replace("fast", "Slow")).unwrap_err().contains("too similar"));
        assert!(read_text(&two.replace("nodes", "knots").replace("name", "names")).unwrap_err().contains("names"));
        let clusters = |counts: &[u8]| {
            let tables = counts.iter().map(|nodes| format!("[[highest_throughput]]\nnodes = {nodes}\n"));
            read_text(&(two.clone() + &tables.collect::<String>()))
        };
        assert_eq!(clusters(&[1, 2, 3, 15]).unwrap().highest_throughput.len(), 4);
        for (counts, why) in [
            (&[0][..], "1 to 15 nodes, not 0"),
            (&[3, 16], "1 to 15 nodes, not 16"),
            (&[3, 5, 3], "have 3 nodes, SQLite: remove one"),
            (&[1, 2, 3, 4, 5], "use at most 4"),
        ] {
            assert!(clusters(counts).unwrap_err().contains(why), "{why}");
        }
        let padded = |length: usize| read_text(&(two.clone() + &"#".repeat(length - two.len())));
        assert_eq!(padded(FILE_BYTES_MAX).unwrap(), read);
        assert!(padded(FILE_BYTES_MAX + 1).unwrap_err().contains("longer than 1 MiB"));
    }
}
