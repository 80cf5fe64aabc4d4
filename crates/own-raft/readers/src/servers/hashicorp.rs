//! Reads the sentences of hashicorp/raft, as text of any age and as JSON: Consul, Vault, Nomad and rqlite.
//!
//! Only the lines about roles name their node, by its address, and in JSON not even these. Followers report neither terms nor votes.

mod agent;
mod names;

use observed::{Cause, Clock, Kind, Objection, Role, Trouble, Vote};

use super::cluster::{Cluster, Group, Reader, Sentence};
use crate::values::{after, duration_us, field, number_after, shortened, word};
use names::{address, in_field, in_quotes, is_json, peer, server_named, speaker};

pub(super) const READER: Reader = Reader {
    name: "hashicorp/raft",
    phrases: PHRASES,
    is_its: |line, _| is_of_library(line) || agent::is_its(line),
    group: |_, _| Group::Only,
    read,
    shows_starts: false,
    keeps_ids: false,
};

const PHRASES: &[&str] = &[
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
    "election timeout reached",
    "pipelining replication",
    "installSnapshot rejected to",
    "installSnapshot to {Voter",
    "updating configuration",
    ", starting replication",
    " has newer term, stopping replication",
    "rejecting vote request",
    "rejecting pre-vote request",
    "not part of stable configuration",
    "no known peers, aborting election",
    "starting leadership transfer",
    agent::SHUTDOWN,
    agent::SERVER_ENDS,
    agent::TERMINATED,
    agent::TRANSFERRED,
    agent::NEW_LEADER,
    agent::NO_LEADER,
    agent::ACQUIRED,
    agent::LOST,
    agent::JOINED,
    agent::CONSUL_SERVER,
    agent::NOMAD_SERVER,
    agent::VAULT_ADDRESS,
];

/// A candidate begins a new election after each timeout. So a line of a leader after a longer time is from another election.
const ELECTION_US_MAX: i64 = 60_000_000;

fn is_of_library(line: &str) -> bool {
    let is_its_module = || field(line, "@module").is_some_and(|module| module.contains("raft"));
    line.contains("Node at ")
        || line.contains("raft: ") && line.contains("] ")
        || line.contains("]: raft: ")
        || line.contains("[raft] ")
        || is_its_module()
}

fn read(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    if is_json(it.text) {
        cluster.nameless_speaker(it.at_us);
    }
    let in_words = || number_after(it.after, " in term ");
    let term = field(it.after, "term").and_then(|term| term.parse().ok()).or_else(in_words);
    let (term, kind) = match it.phrase {
        agent::SHUTDOWN
        | agent::SERVER_ENDS
        | agent::TERMINATED
        | agent::TRANSFERRED
        | agent::NEW_LEADER
        | agent::NO_LEADER => return agent::read(it, cluster),
        agent::ACQUIRED | agent::LOST => return agent::read_role(it, cluster),
        agent::JOINED | agent::CONSUL_SERVER | agent::NOMAD_SERVER => return agent::read_name(it, cluster),
        agent::VAULT_ADDRESS => return agent::read_own_address(it, cluster),
        _ if !is_of_library(it.text) && !it.before.contains("raft") => return None,
        "initial configuration" => return read_start(it, cluster),
        "entering follower state" => {
            let node = speaker(it, cluster)?;
            cluster.elections.remove(&node);
            cluster.push(it, None, Kind::Role(Role::Follower));
            let in_words = in_quotes(it, "(Leader: ", cluster);
            let leader =
                in_field(it, &["leader-address", "leader"], cluster).or(in_words).filter(|leader| *leader != node)?;
            (None, Kind::Names(leader, None))
        }
        "entering candidate state" => {
            let node = speaker(it, cluster)?;
            cluster.elections.extend(term.map(|term| (node, (term, it.at_us))));
            // With pre-votes, the term is only a proposal.
            match it.has_pre_vote {
                true => (None, Kind::Role(Role::PreCandidate)),
                false => (term, Kind::Role(Role::Candidate)),
            }
        }
        "pre-vote successful" => (term, Kind::Role(Role::Candidate)),
        "election won" => {
            // In a file of several nodes without tags, this may be another node's line. So it counts only if the candidate's is missing.
            cluster.stream().won = Some((term, it.at_us, it.line));
            return Some(());
        }
        "entering leader state" => {
            let (node, won) = (speaker(it, cluster)?, cluster.stream().won.take());
            let is_recent =
                |since_us: i64| cluster.builder.run.clock == Clock::Order || it.at_us - since_us < ELECTION_US_MAX;
            let election = cluster.elections.remove(&node).filter(|(_, since_us)| is_recent(*since_us));
            (election.map(|(term, _)| term).or(won.and_then(|(term, ..)| term)), Kind::Role(Role::Leader))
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
            let vote = Vote { voter, candidate, term, is_sent, logs };
            // The line does not name the candidate. If several nodes write this stream in turns, it cannot be known.
            (Some(term), cluster.stream().is_of_one_node().then_some(Kind::Vote(Box::new(vote)))?)
        }
        "failed to contact quorum" => {
            cluster.push_as_leader(it, None);
            (None, Kind::Cause(Cause::NoQuorum))
        }
        "starting leadership transfer" => {
            cluster.push_as_leader(it, None);
            (None, Kind::Cause(Cause::HandsOverTo(in_field(it, &["address"], cluster)?)))
        }
        "updating configuration" | ", starting replication" => {
            cluster.push_as_leader(it, None);
            return Some(());
        }
        " has newer term, stopping replication" => {
            cluster.push_as_leader(it, None);
            (None, Kind::Cause(Cause::Outdated))
        }
        "pipelining replication" => {
            cluster.push_as_leader(it, None);
            // The line has both names of the peer.
            return peer(it, cluster).map(drop);
        }
        "installSnapshot rejected to" | "installSnapshot to {Voter" => {
            cluster.push_as_leader(it, None);
            (None, Kind::Warning(cluster.builder.text(shortened(&it.text[it.before.len()..]))))
        }
        "clearing log suffix" => {
            let from = field(it.after, "from").or_else(|| after(it.after, "from ").map(word))?;
            (None, Kind::Truncate(from.parse().ok()?))
        }
        "pre-vote granted" => return None,
        _ => (None, read_warning(it, cluster)?),
    };
    cluster.push(it, term, kind);
    Some(())
}

/// Returns the last event of a warning, and adds any others.
fn read_warning(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<Kind> {
    let trouble = match it.phrase {
        "heartbeat timeout" => {
            cluster.push(it, None, Trouble::NoHeartbeat.into());
            if it.after.contains("not part of") {
                return Some(Trouble::NoVoter.into());
            }
            let in_words = in_quotes(it, " from ", cluster);
            Trouble::NoLeader(Some(in_field(it, &["last-leader-addr", "last-leader"], cluster).or(in_words)?))
        }
        "election timeout reached" => Trouble::NoLeader(None),
        "not part of stable configuration" | "no known peers, aborting election" => Trouble::NoVoter,
        "rejecting vote request" | "rejecting pre-vote request" => return read_rejection(it, cluster),
        "failed to make requestVote RPC" => {
            // A candidate that has won can still get such errors, so this is no sign of an outage.
            Trouble::Unreachable(peer(it, cluster))
        }
        _ => {
            cluster.push_as_leader(it, None);
            let time = field(it.after, "time")
                .or_else(|| after(it.after, " in "))
                .filter(|_| it.phrase == "failed to contact");
            // JSON has nanoseconds.
            let us = time.and_then(|time| duration_us(time).or_else(|| Some(time.parse::<i64>().ok()? / 1_000)));
            return Some(Kind::Trouble(Trouble::Unreachable(peer(it, cluster)), us));
        }
    };
    Some(trouble.into())
}

fn read_rejection(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<Kind> {
    let mut node = |keys: &[&str], words: &str| {
        let in_words = after(it.after, words).and_then(|rest| rest.split_whitespace().next());
        in_field(it, keys, cluster).or_else(|| Some(address(in_words.filter(|name| !name.contains('='))?, cluster)))
    };
    let (candidate, leader) = (node(&["from", "candidate"], " from ")?, node(&["leader"], " a leader: "));
    let objection = match it.after {
        why if why.contains("we have a leader") => Objection::HasLeader,
        why if why.contains("node is not") => Objection::NoMember,
        why if why.contains("is greater") => Objection::WorseLog,
        _ => Objection::Unknown,
    };
    // No node rejects itself, so the lines of several are mixed here. The next line about a role names its writer again.
    if cluster.stream().node.is_some_and(|own| cluster.builder.resolve(own) == cluster.builder.resolve(candidate)) {
        cluster.speaker("an unnamed node");
    }
    cluster.push(it, None, Trouble::Rejects(candidate, objection).into());
    Some(Kind::Names(leader?, None))
}

fn read_start(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    let index = word(field(it.after, "index")?).parse::<u64>().ok()?;
    // The next line names the node. In logs that were pasted one after the other, it is another one.
    cluster.stream().node.take_if(|_| !is_json(it.text));
    cluster.stream().is_starting = true;
    for server in it.after.split("{Suffrage:").skip(1) {
        let id = after(server, "ID:")?.split(' ').next()?;
        let member = server_named(id, after(server, "Address:")?.split('}').next()?, cluster);
        cluster.add_member(member);
    }
    if index == 0 {
        cluster.push(it, None, Kind::Wipe);
    }
    // A new cluster has its first configuration at index 1, and so has an old one that has never changed it.
    cluster.push(it, None, Kind::Start { may_be_empty: index <= 1 });
    Some(())
}
