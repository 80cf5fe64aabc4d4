//! Writes the lesson file of a dare for any change of Raft.
//!
//! Raft itself elects the first leader and confirms an item. The change comes only then, so each one has the same healthy start. The
//! texts promise no win, because nobody has looked for one with the moves of a dare.

use page_protocol::{ChangeOfRaft, DareMeans, OwnDare};
use raft_core::{COMPACT_AFTER_ENTRIES, Features, Line, Source, Timing};
use sim::Scenario;

const TEMPLATE: &str = include_str!("own_dare.txt");

/// The time of a flush on the slow disk. It is longer than a round trip, so a person can act between two answers.
const SLOW_DISK_MS: u64 = 45;
/// A stall lasts for so many of the longest election timeouts, but no longer than a run has room for.
const STALL_TIMEOUTS: u64 = 10;
const STALL_SECONDS_MAX: u64 = 60;
/// The entries between two snapshots, if the change is about snapshots.
const FEW_ENTRIES: u64 = 2;

/// Returns the file. `translate` puts each English sentence into the learner's language.
pub fn file_of_dare(dare: &OwnDare, translate: &dyn Fn(&str) -> String) -> String {
    let nodes = dare.nodes.clamp(3, 5);
    let (heading, mut change, is_about_snapshots) = match &dare.change {
        ChangeOfRaft::Edits(edits) => (
            "With your edit".to_owned(),
            Vec::from_iter(edits.all().iter().map(|edit| format!("edit: {}", trace::edits::text(edit)))),
            edits.of(Line::KeepsLog).is_some(),
        ),
        ChangeOfRaft::Without(rule) => (
            trace::rules::heading_without(*rule),
            vec![format!("do: switch off the rule {}", rule.name())],
            matches!(rule.source(), Source::Compaction | Source::SnapshotSessions),
        ),
    };
    if !dare.is_stuck {
        change.push(format!("do: slow the disk of node {nodes} to {SLOW_DISK_MS} ms"));
    }
    let means = dare.change.dare_means().unwrap_or(DareMeans::Ordinary);
    let mut goal = if dare.is_stuck { Goal::stall(stall_seconds(&dare.change)) } else { Goal::harm(nodes) };
    let (extensions, allowed, hints) = extras(means);
    goal.hints = hints.unwrap_or(goal.hints);
    let task = [
        "Raft has elected Node 1 and confirmed 42. From now on, the nodes run with the change.",
        &goal.task,
        "This position may not allow that.",
    ];
    let snapshots = if is_about_snapshots { FEW_ENTRIES } else { COMPACT_AFTER_ENTRIES };
    let values = [
        ("$title", translate("Try it yourself")),
        ("$nodes", nodes.to_string()),
        ("$snapshots", snapshots.to_string()),
        ("$extensions", extensions.to_owned()),
        ("$allowed", allowed.to_owned()),
        ("$heading", translate(&heading)),
        ("$change", change.join("\n")),
        ("$task", task.map(translate).join(" ")),
        ("$goal", translate(goal.question)),
        ("$condition", goal.condition),
        ("$waits_for_move", translate("Time waits for your move.")),
        ("$waits", translate("Time waits.")),
        ("$first_hint", translate(goal.hints[0])),
        ("$second_hint", translate(goal.hints[1])),
        ("$say", translate("You have done it. What does Raft itself make of the same moves?")),
    ];
    values.iter().fold(TEMPLATE.to_owned(), |file, (name, value)| file.replace(name, value))
}

/// Returns the extensions, the further moves and the hints of a dare that needs these means.
fn extras(means: DareMeans) -> (&'static str, &'static str, Option<[&'static str; 2]>) {
    const ON_CARD: &str = "The card of a node, behind its ⋯, has the moves that this rule is about.";
    let (extensions, allowed, hints) = match means {
        DareMeans::Ordinary => return ("none", "", None),
        DareMeans::Read => (
            "none",
            "",
            [
                "A new leader answers no read before it has committed an entry of its own term.",
                "Crash the leader, let another node win, and ask for the size. Do not push.",
            ],
        ),
        DareMeans::Transfer => ("none", ", transfer", [ON_CARD, "Cut a follower off, make it leader, and then push."]),
        DareMeans::Members => (
            "change_members",
            ", members",
            [ON_CARD, "Change the members, also while some nodes are down or cut off. Then push."],
        ),
        DareMeans::Wipe => (
            "change_members, rejoin_as_learner",
            ", wipe",
            [
                ON_CARD,
                "Let a bare majority confirm an item. Wipe one of its disks, and crash the other nodes that have the item.",
            ],
        ),
    };
    (extensions, allowed, Some(hints))
}

/// What wins a dare, in English and as a condition.
struct Goal {
    task: String,
    question: &'static str,
    condition: String,
    hints: [&'static str; 2],
}

impl Goal {
    fn harm(slow_node: u8) -> Goal {
        Goal {
            task: format!(
                "Node {slow_node} has a slow disk. Make the cluster lose a confirmed item, give a wrong answer, elect two leaders in one term, or commit two entries at one index."
            ),
            question: "Your move. Can you do harm?",
            condition: "harm is done".to_owned(),
            hints: [
                "Time waits at each “ok”. Look at the logs then: which disks lack your item?",
                "Crash or cut off the nodes that have the item, and let one that lacks it stand first.",
            ],
        }
    }

    fn stall(seconds: u64) -> Goal {
        Goal {
            task: format!(
                "Make a request wait for {seconds} s, although a majority on your side runs and is connected."
            ),
            question: "Your move. Can you stall a majority?",
            condition: format!("the client waits for a connected majority for {} ms", seconds * 1_000),
            hints: [
                "Raft gets over the loss of any minority. Crash a follower or the leader, and then push.",
                "Time waits at each “ok”, before the followers know of the commit. Crash the leader then, and push again.",
            ],
        }
    }
}

/// Returns how long a call must wait. Slow is not stuck, so an edit that makes the timeouts longer gets more time.
fn stall_seconds(change: &ChangeOfRaft) -> u64 {
    let mut settings = Scenario::for_moves(3, Features::NONE, None).settings;
    settings.timing = Timing::default();
    if let ChangeOfRaft::Edits(edits) = change {
        settings.edits = edits.clone();
    }
    (STALL_TIMEOUTS * settings.longest_timeout().0).div_ceil(1_000_000).min(STALL_SECONDS_MAX)
}
