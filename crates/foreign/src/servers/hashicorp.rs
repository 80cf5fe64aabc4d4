//! Reads the sentences of hashicorp/raft, in its old and its new wording: Consul, Vault, Nomad and rqlite.
//!
//! Only the lines about roles name their node, by its address. Followers report neither terms nor votes.

use observed::{Cause, Clock, Kind, Node, Role, Trouble, Vote};

use super::cluster::{Cluster, Sentence};
use crate::values::{after, field, number_after, word};

/// The search ignores the case of letters.
pub(super) const PHRASES: &[&str] = &[
    "initial configuration",
    "entering follower state",
    "entering candidate state",
    "entering leader state",
    "election won",
    "pre-vote successful",
    "pre-vote granted",
    "pre-voting for self",
    "voting for self",
    "vote granted",
    "heartbeat timeout",
    "failed to contact quorum",
    "failed to contact",
    "failed to heartbeat to",
    "failed to appendEntries to",
    "failed to make requestVote RPC",
    "clearing log suffix",
    SHUTDOWN,
];

/// Consul and Nomad write this phrase when they begin to shut down.
const SHUTDOWN: &str = "agent: requesting shutdown";

/// A candidate begins a new election after each timeout. So a line of a leader after a longer time is from another election.
const ELECTION_US_MAX: i64 = 60_000_000;

pub(super) fn is_its(line: &str) -> bool {
    line.contains("Node at ") || line.contains("raft: ") && line.contains("] ") || line.contains("[raft] ")
}

/// Returns the peer that a line names: as `{Voter ID ADDRESS}`, in a field, or as the next word.
fn peer(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<Node> {
    if let Some(server) = after(it.after, "{") {
        let mut words = server.split('}').next()?.split(' ').skip(1);
        return Some(server_named(words.next()?, words.next()?, cluster));
    }
    let next_word = || {
        it.after
            .strip_prefix(' ')?
            .split(' ')
            .next()
            .map(|word| word.trim_end_matches(':'))
    };
    let name = field(it.after, "server-id")
        .or_else(|| field(it.after, "peer"))
        .or_else(next_word)?;
    Some(address(name, cluster))
}

/// Returns the node with an address or an id.
fn address(text: &str, cluster: &mut Cluster) -> Node {
    cluster.builder.node(&text.replace("localhost:", "127.0.0.1:"))
}

fn server_named(id: &str, at: &str, cluster: &mut Cluster) -> Node {
    let (id, node) = (address(id, cluster), address(at, cluster));
    cluster.builder.merge(id, node);
    node
}

/// Returns the node that a line about a role names.
fn speaker(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<Node> {
    let own = after(it.text, "Node at ")?
        .split_once(" [")?
        .0
        .replace("localhost:", "127.0.0.1:");
    // All nodes of a cluster can listen at the same such address.
    let is_shared = ["0.0.0.0:", "[::]:", ":"].iter().any(|any| own.starts_with(any));
    let own = if is_shared {
        format!("{own} #{}", cluster.stream().file + 1)
    } else {
        own
    };
    Some(cluster.speaker(&own))
}

/// `has_pre_vote` says whether any line of the file is about a pre-vote. A candidate's term is then only a proposal.
pub(super) fn read(it: &Sentence<'_>, has_pre_vote: bool, cluster: &mut Cluster) -> Option<()> {
    let in_words = || number_after(it.after, " in term ");
    let term = field(it.after, "term")
        .and_then(|term| term.parse().ok())
        .or_else(in_words);
    let (term, kind) = match it.phrase {
        SHUTDOWN if cluster.stream().node.is_some() => (None, Kind::Trouble(Trouble::Shutdown)),
        SHUTDOWN => return None,
        _ if !is_its(it.text) && !it.before.contains("raft") => return None,
        "initial configuration" => return read_start(it, cluster),
        "entering follower state" => {
            let node = speaker(it, cluster)?;
            cluster.elections.remove(&node);
            (None, Kind::Role(Role::Follower))
        }
        "entering candidate state" => {
            let node = speaker(it, cluster)?;
            cluster.elections.insert(node, (term?, it.at_us));
            match has_pre_vote {
                true => (None, Kind::Role(Role::PreCandidate)),
                false => (term, Kind::Role(Role::Candidate)),
            }
        }
        "pre-vote successful" => (term, Kind::Role(Role::Candidate)),
        "election won" => {
            // In a file of several nodes without tags, this may be another node's line. So it counts only if the candidate's is missing.
            cluster.stream().won = term;
            return Some(());
        }
        "entering leader state" => {
            let (node, won) = (speaker(it, cluster)?, cluster.stream().won.take());
            let is_recent =
                |since_us: i64| cluster.builder.run.clock == Clock::Order || it.at_us - since_us < ELECTION_US_MAX;
            let election = cluster
                .elections
                .remove(&node)
                .filter(|(_, since_us)| is_recent(*since_us));
            (election.map(|(term, _)| term).or(won), Kind::Role(Role::Leader))
        }
        "pre-voting for self" | "voting for self" => {
            let (own, node) = (address(field(it.after, "id")?, cluster), cluster.stream().node?);
            cluster.builder.merge(own, node);
            return Some(());
        }
        "vote granted" => {
            let voter = field(it.after, "from").or_else(|| after(it.after, "from ")?.split(' ').next())?;
            let (voter, term) = (address(voter, cluster), term?);
            let candidate = cluster
                .stream()
                .node
                .filter(|node| cluster.elections.get(node).is_some_and(|(own, _)| *own == term))?;
            let (is_sent, logs) = (true, None);
            let vote = Vote {
                voter,
                candidate,
                term,
                is_sent,
                logs,
            };
            // The line does not name the candidate. If several nodes write this stream in turns, it cannot be known.
            (
                Some(term),
                Some(Kind::Vote(Box::new(vote))).filter(|_| cluster.stream().is_of_one_node())?,
            )
        }
        "heartbeat timeout" => (None, Kind::Trouble(Trouble::NoHeartbeat)),
        "failed to contact quorum" => (None, Kind::Cause(Cause::NoQuorum)),
        "clearing log suffix" => {
            let from = field(it.after, "from").or_else(|| after(it.after, "from ").map(word))?;
            (None, Kind::Truncate(from.parse().ok()?))
        }
        "pre-vote granted" => return None,
        _ => (None, Kind::Trouble(Trouble::Unreachable(peer(it, cluster)))),
    };
    cluster.push(it, term, kind);
    Some(())
}

fn read_start(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    let index = number_after(it.after, "index=")?;
    // The next line names the node. In logs that were pasted one after the other, it is another one.
    cluster.stream().node = None;
    for server in it.after.split("{Suffrage:").skip(1) {
        let id = after(server, "ID:")?.split(' ').next()?;
        let member = server_named(id, after(server, "Address:")?.split('}').next()?, cluster);
        cluster.add_member(member);
    }
    if index == 0 {
        cluster.push(it, None, Kind::Wipe);
    }
    // A new cluster has its first configuration at index 1, and so has an old one that has never changed it.
    cluster.push(
        it,
        None,
        Kind::Start {
            may_be_empty: index <= 1,
        },
    );
    Some(())
}
