//! The flags of `ftq sim` and `ftq fuzz` that fix the extensions of Raft, which a seed draws otherwise.

use node::protocol::WORKERS_MAX;
use raft_core::{Feature, Features, PRIORITY_DEFAULT, PRIORITY_MAX};
use sim::Priorities;

#[derive(Clone, Copy, Debug, clap::Args)]
pub(crate) struct ExtensionFlags {
    /// The extensions of Raft that the nodes use (default: drawn, mostly all)
    ///
    /// They are pre_vote, check_quorum, stretch_timeouts, leave_stalled_disk, change_members,
    /// rejoin_as_learner and quiet_commit. `all,-pre_vote` has all except one.
    #[arg(long, value_name = "all|none|LIST", value_parser = features)]
    pub(crate) features: Option<Features>,
    /// The priorities of nodes in elections, 0 to 100 (default: drawn)
    ///
    /// With `1:90,3:0`, node 1 stands first and node 3 last. The other nodes have 50.
    #[arg(long, value_name = "none|LIST", value_parser = priorities)]
    pub(crate) priorities: Option<Priorities>,
}

impl ExtensionFlags {
    /// Returns the flags as a person types them, each after a space.
    pub(crate) fn typed(&self) -> String {
        let mut line = String::new();
        if let Some(features) = self.features {
            line += &format!(" --features {}", list(&names(features)));
        }
        if let Some(priorities) = self.priorities {
            let special = (1..).zip(priorities).filter(|(_, priority)| *priority != PRIORITY_DEFAULT);
            let pairs: Vec<String> = special.map(|(node, priority)| format!("{node}:{priority}")).collect();
            line += &format!(" --priorities {}", list(&pairs));
        }
        line
    }
}

/// Returns the names of the features that are on.
pub(crate) fn names(features: Features) -> Vec<String> {
    Feature::ALL.iter().filter(|feature| features.has(**feature)).map(|feature| feature.name().to_owned()).collect()
}

/// Joins words as the flags take them.
pub(crate) fn list(words: &[String]) -> String {
    if words.is_empty() { "none".to_owned() } else { words.join(",") }
}

/// Parses a list of features.
pub(crate) fn features(text: &str) -> Result<Features, String> {
    if text == "none" {
        return Ok(Features::NONE);
    }
    text.split(',').map(str::trim).try_fold(Features::NONE, |features, word| {
        let name = word.trim_prefix('-');
        match Feature::ALL.iter().find(|feature| feature.name() == name) {
            Some(feature) if name == word || features.has(*feature) => Ok(features.with(*feature, name == word)),
            Some(_) => Err(format!("{word} removes a feature that the list does not have before it: write all,{word}")),
            None if word == "all" => Ok(Features::default()),
            None => Err(format!(
                "there is no feature {name:?}: use all, none, or a list of {}",
                names(Features::default()).join(", ")
            )),
        }
    })
}

fn priorities(text: &str) -> Result<Priorities, String> {
    let mut all = [PRIORITY_DEFAULT; WORKERS_MAX];
    for pair in text.split(',').filter(|_| text != "none") {
        match pair.trim().split_once(':').map(|(node, priority)| (node.parse(), priority.parse())) {
            Some((Ok(node @ 1..=WORKERS_MAX), Ok(priority @ 0..=PRIORITY_MAX))) => all[node - 1] = priority,
            _ => {
                return Err(format!(
                    "{pair:?} is no priority: use a node from 1 to {WORKERS_MAX} and a number from 0 to {PRIORITY_MAX}, as in 1:90,3:0"
                ));
            }
        }
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_flags_are_read_and_written_again() {
        let typed =
            |on, first| ExtensionFlags { features: features(on).ok(), priorities: priorities(first).ok() }.typed();
        assert_eq!(typed("none", "none"), " --features none --priorities none");
        assert_eq!(
            typed("check_quorum,pre_vote", "15:0,1:90"),
            " --features pre_vote,check_quorum --priorities 1:90,15:0"
        );
        assert_eq!(features("all,-pre_vote"), Ok(Features::default().with(Feature::PreVote, false)));
        for wrong in ["", "-pre_vote", "-all", "none,pre_vote", "0:1", "16:1", "1:101", "1", "1:2,"] {
            assert_eq!(typed(wrong, wrong), "", "{wrong}");
        }
    }
}
