//! Reads the lines of Kafka's KRaft. It calls a term an epoch, and each line has the id of its node.

use observed::{Cause, Kind, Node, Objection, Role, Trouble, Vote};

use super::cluster::{Cluster, Group, Reader, Sentence};
use super::etcd::note_term;
use crate::values::{after, field, number_after, word};

pub(super) const READER: Reader = Reader {
    name: "Kafka KRaft",
    phrases: &["[RaftManager ", "[QuorumController "],
    is_its: |line, phrase| own_id(&line[phrase..]).is_some(),
    group: |_, _| Group::Only,
    read,
    shows_starts: false,
    keeps_ids: true,
};

fn own_id(text: &str) -> Option<u64> {
    word(text.split_once(']')?.0.rsplit(['=', ' ']).next()?).parse().ok()
}

/// Returns the number in a field, also in `OptionalInt[2]` or `ReplicaKey(id=2, …)`. Kafka writes -1 for none.
fn number(text: &str, key: &str) -> Option<u64> {
    word(field(text, key)?.rsplit(['=', '[']).next()?).parse().ok()
}

fn node(id: u64, cluster: &mut Cluster) -> Node {
    cluster.builder.node(&id.to_string())
}

fn read(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    let (own, text) = (cluster.speaker(&own_id(it.after)?.to_string()), after(it.after, "] ")?);
    let kind = if let Some(states) = after(text, "Completed transition to ") {
        return read_transition(it, own, states, cluster);
    } else if let Some(epoch) = number_after(text, "In the new epoch ") {
        match number_after(text, "the leader is ") {
            Some(leader) => Kind::Names(node(leader, cluster), Some(epoch)),
            // The controller writes this later than its Raft, which may know the leader by now.
            None if cluster.elections.contains_key(&own) => return None,
            None => Trouble::NoLeader(None).into(),
        }
    } else if text.starts_with("Did not receive fetch request from the majority") {
        cluster.push_as_leader(it, None);
        Kind::Cause(Cause::NoQuorum)
    } else if text.starts_with("Vote request ") && text.contains(" is rejected") {
        let candidate = number(text, "candidateId").or_else(|| number(text, "replicaId"))?;
        Trouble::Rejects(node(candidate, cluster), Objection::Unknown).into()
    } else if let Some(voters) = after(text, "(rejected by [") {
        for voter in voters.split_once(']')?.0.split(", ").filter_map(|id| id.parse().ok()) {
            let voter = node(voter, cluster);
            cluster.push(it, None, Trouble::RejectedBy(voter).into());
        }
        return Some(());
    } else if text.starts_with("Beginning graceful shutdown") {
        Trouble::Shutdown.into()
    } else if text.starts_with("Election") && text.contains(" timed out") || text.starts_with("Re-elect as") {
        // The lines begin within this election.
        if text.starts_with("Election") && !cluster.elections.contains_key(&own) {
            cluster.push(it, None, Kind::Role(Role::Candidate));
        }
        for voter in
            text.split("VoterState(").filter(|it| it.contains("state=UNRECORDED")).filter_map(|it| number(it, "id"))
        {
            let voter = node(voter, cluster);
            cluster.push(it, None, Trouble::NoAnswer(voter).into());
        }
        Trouble::NoLeader(None).into()
    } else if text.contains("due to fetch timeout") {
        Trouble::NoHeartbeat.into()
    } else if text.contains("INCONSISTENT_CLUSTER_ID") {
        Trouble::OtherCluster.into()
    } else {
        let starts = ["Connection to node ", "Disconnecting from node ", "Error connecting to node "];
        let rest = starts.into_iter().find_map(|start| text.strip_prefix(start))?;
        let peer = word(after(rest, "(id: ").unwrap_or(rest)).parse().ok();
        // A server from the list for the first contact has a negative id, and its host in brackets.
        let host = after(rest, " (").and_then(|it| it.split_once('/')).map(|(host, _)| host);
        let peer = peer.map(|peer| node(peer, cluster));
        Trouble::Unreachable(peer.or_else(|| Some(cluster.builder.node(host.filter(|it| !it.is_empty())?)))).into()
    };
    cluster.push(it, None, kind);
    Some(())
}

/// Reads `NEW(…) from OLD(…)`. Earlier versions write only the new state.
fn read_transition(it: &Sentence<'_>, own: Node, states: &str, cluster: &mut Cluster) -> Option<()> {
    let (new, old) = states.split_once(" from ").unwrap_or((states, ""));
    // A line that is cut within its epoch has no comma after it.
    let epoch_of = |state: &str| number(state.rsplit_once([',', ')'])?.0, "epoch");
    let term = epoch_of(new)?;
    note_term(it, own, term, cluster);
    if old.starts_with("null") {
        cluster.push(it, Some(term), Kind::Start { may_be_empty: term == 0 });
    } else if old.starts_with("Leader") {
        cluster.push_as_leader(it, epoch_of(old));
    }
    let role = match word(new).trim_end_matches("State") {
        "Leader" => Role::Leader,
        "Candidate" => Role::Candidate,
        "Prospective" => Role::PreCandidate,
        _ => Role::Follower,
    };
    cluster.push(it, Some(term), Kind::Role(role));
    let mut leader_in = |state: &str| {
        let id = number(state, "leaderId").or_else(|| number(state, "leader"))?;
        state.starts_with("Follower").then(|| node(id, cluster))
    };
    match (leader_in(new), leader_in(old)) {
        _ if role == Role::Leader || new.starts_with("Resigned") => {}
        // After a failed pre-vote, Kafka 4 returns to the leader that it knew, also if that is dead.
        (Some(_), _) if old.starts_with("Prospective") && epoch_of(old) == Some(term) => {}
        (Some(leader), _) => cluster.push(it, None, Kind::Names(leader, Some(term))),
        (None, lost) if !new.starts_with("Follower") => cluster.push(it, None, Trouble::NoLeader(lost).into()),
        _ => {}
    }
    let candidate = node(number(new, "votedId").or_else(|| number(new, "votedKey"))?, cluster);
    // The vote is on the disk, but the lines may lack a start with an empty one.
    let vote = Vote { voter: own, candidate, term, is_sent: false, logs: None };
    cluster.push(it, Some(term), Kind::Vote(Box::new(vote)));
    Some(())
}
