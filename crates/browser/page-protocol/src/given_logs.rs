//! Logs that a person has typed, and the answers about them.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The most nodes whose logs a person can give.
pub const GIVEN_NODES_MAX: usize = 9;
/// The most entries of a given log.
pub const GIVEN_ENTRIES_MAX: usize = 24;
/// The highest term that a person can give.
pub const GIVEN_TERM_MAX: u8 = 99;

/// A node as a person has described it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GivenNode {
    /// The person's name for it. In runs, it has the number of its row.
    pub name: String,
    /// The term of each entry.
    pub log: Vec<u8>,
    /// Its term, if that was given.
    pub term: Option<u8>,
    /// The row of the node for which it has voted, from 0.
    pub vote: Option<usize>,
    /// Whether the person has said that it has not voted.
    pub has_not_voted: bool,
    /// Its commit index, if that was given. For a node that is down, it is the last one before the crash.
    pub commit: Option<usize>,
    /// Whether it is down.
    pub is_down: bool,
}

impl GivenNode {
    /// Returns the given term, or else that of the last entry.
    pub fn current_term(&self) -> u8 {
        self.term.or(self.log.last().copied()).unwrap_or(0)
    }

    /// Returns the letters and digits of the name, in lower case. They tell the nodes apart.
    pub fn short_name(&self) -> String {
        self.name.to_lowercase().replace(|sign: char| !sign.is_alphanumeric(), "")
    }
}

/// All nodes. `Display` writes them as a person could type them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GivenLogs {
    /// The nodes, by row.
    pub nodes: Vec<GivenNode>,
}

impl fmt::Display for GivenLogs {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for node in &self.nodes {
            let mut words: Vec<String> = node.log.iter().map(u8::to_string).collect();
            let vote = node.vote.and_then(|row| self.nodes.get(row));
            let no_vote = node.has_not_voted.then(|| "none".to_owned());
            let details = [
                ("term", node.term.map(|term| term.to_string())),
                ("vote", vote.map(GivenNode::short_name).or(no_vote)),
                ("commit", node.commit.map(|index| index.to_string())),
            ];
            for (key, value) in details {
                words.extend(value.map(|value| [key, &value].join(" ")));
            }
            words.extend(node.is_down.then(|| "crashed".to_owned()));
            writeln!(f, "{}: {}", node.name, words.join(" "))?;
        }
        Ok(())
    }
}

/// An entry in the log of one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogCell {
    /// The row of the node, from 0.
    pub row: usize,
    /// The index of the entry, from 1.
    pub index: usize,
}

/// The answers about some logs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogsReport {
    /// The logs, as they were understood.
    pub given: GivenLogs,
    /// Whether they can occur with all that was given; `None` if that cannot be judged.
    pub can_occur: Option<bool>,
    /// The reason for that answer.
    pub why: String,
    /// The entries that cannot occur together.
    pub culprits: Vec<LogCell>,
    /// What was assumed, in sentences.
    pub notes: Vec<String>,
    /// For each node, what happens if it stands now.
    pub candidates: Vec<Candidacy>,
    /// The fate of each entry of each node. It is empty if something is impossible, or if no run to the entries is known.
    pub fates: Vec<Vec<Fate>>,
}

/// What can become of an entry. The numbers are the rows of nodes that can still become leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fate {
    /// Every future leader has it.
    Safe,
    /// It can be committed, or overwritten.
    Open {
        /// This node has it.
        committer: usize,
        /// This node lacks it.
        overwriter: usize,
    },
    /// No future leader has it, so it can never be committed.
    Doomed {
        /// This node lacks it.
        overwriter: usize,
    },
}

/// What happens if a node stands for election.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Candidacy {
    /// The answer of each node, with its reason. A node that is down gets no answers.
    pub ballots: Vec<(Ballot, String)>,
    /// The number of nodes that vote for it, now or in a later term.
    pub votes: usize,
    /// Whether these are a majority.
    pub can_win: bool,
}

/// The answer of a voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ballot {
    /// It grants its vote.
    Yes,
    /// It refuses in the candidate's next term, and agrees in a later one.
    Later,
    /// It refuses because of the candidate's log.
    No,
    /// It is down.
    Silent,
}

/// A run that belongs to some logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LogsRun {
    /// Leads from empty disks to the logs.
    History,
    /// Leads to the logs, and then overwrites this entry.
    Overwrite(LogCell),
    /// Starts the nodes from these disks. If there is a row, the timer of its node ends first.
    Start(Option<usize>),
    /// Leads to the logs, and then commits this entry.
    Commit(LogCell),
}
