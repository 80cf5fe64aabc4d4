//! Says which Raft the nodes of a lesson run: with which extensions, without which rules, and whether with an edit.

use std::fmt::{self, Display, Formatter};

use raft_core::{Feature, Features, Rule, Rules};
use trace::rules::{feature_title, titles};

/// The claim that the nodes run Raft with these extensions and rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Variant {
    /// The extensions.
    pub features: Features,
    /// The rules.
    pub rules: Rules,
    /// Whether a line is edited.
    pub is_edited: bool,
    /// Whether the nodes are those of the live cluster, whose extensions a task has set.
    pub is_live: bool,
}

impl Display for Variant {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let those = |are_on: bool| {
            let features = Feature::ALL.iter().filter(|feature| self.features.has(**feature) == are_on);
            let titles: Vec<String> = features.map(|feature| format!("“{}”", feature_title(*feature))).collect();
            titles.join(", ")
        };
        let on = those(true);
        let off = those(false);
        let missing = self.rules.ablated();
        let is_basic = self.features.with(Feature::ChangeMembers, false) == Features::NONE;
        match self.is_live {
            // Figure 8 has no such entries. A learner must not take its loss for the work of a broken Raft.
            _ if missing == [Rule::NoOpOnElection] && !self.is_edited => {
                write!(f, "The nodes run without {}. That delays commits, but is safe.", titles(&missing))
            }
            _ if !missing.is_empty() => {
                write!(f, "This is not correct Raft: the nodes run without {}.", titles(&missing))
            }
            _ if self.is_edited => f.write_str("This is not Raft itself: the nodes run with an edit."),
            _ if off.is_empty() => f.write_str("The nodes use all extensions of Raft."),
            true if is_basic => f.write_str("Until you leave this step, your cluster runs the paper's basic Raft."),
            true => write!(f, "Until you leave this step, your cluster runs without {off}."),
            false if on.is_empty() => f.write_str("The nodes run the paper's basic Raft."),
            false => write!(f, "The nodes run basic Raft with {on}."),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn edited_raft_is_not_called_the_papers_raft() {
        for features in [Features::NONE, Features::default()] {
            let variant = Variant { features, rules: Rules::default(), is_edited: true, is_live: false };
            assert!(variant.to_string().starts_with("This is not Raft itself"));
        }
    }

    #[test]
    fn raft_without_any_one_rule_is_not_called_the_papers_raft() {
        for (rule, is_live) in Rule::ALL.iter().flat_map(|rule| [(*rule, false), (*rule, true)]) {
            let with = |rules| Variant { features: Features::NONE, rules, is_edited: false, is_live }.to_string();
            assert!(with(Rules::default()).contains("the paper's basic Raft"));
            let ablated = with(Rules::without(rule));
            assert!(!ablated.contains("basic Raft") && ablated.contains(trace::rules::title(rule)), "{ablated}");
        }
    }
}
