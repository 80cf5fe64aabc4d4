//! Reads the lines that Consul, Nomad and Vault write around their Raft.

use observed::{Cause, Kind, Role, Trouble};

use super::names::{address, is_json};
use crate::servers::cluster::{Cluster, Sentence};
use crate::values::{after, field};

pub(super) const SHUTDOWN: &str = "requesting shutdown";
pub(super) const SERVER_ENDS: &str = "shutting down server";
pub(super) const TERMINATED: &str = "Caught signal: terminated";
pub(super) const TRANSFERRED: &str = "successfully transferred leadership";
pub(super) const NEW_LEADER: &str = "New leader elected";
pub(super) const NO_LEADER: &str = "No cluster leader";
pub(super) const ACQUIRED: &str = "cluster leadership acquired";
pub(super) const LOST: &str = "cluster leadership lost";
/// The lines with the names of servers.
pub(super) const JOINED: &str = "serf: EventMemberJoin: ";
pub(super) const CONSUL_SERVER: &str = "Adding LAN server";
pub(super) const NOMAD_SERVER: &str = "adding server";
pub(super) const VAULT_ADDRESS: &str = "serving cluster requests";

/// A leader announces itself within this time after its election.
const ANNOUNCEMENT_US: i64 = 1_000_000;

fn is_of_agent(line: &str) -> bool {
    ["agent", "consul", "nomad", "worker: ", "@module"].iter().any(|word| line.contains(word))
}

pub(super) fn is_its(line: &str) -> bool {
    is_of_agent(line) && [NEW_LEADER, NO_LEADER, ACQUIRED, LOST].iter().any(|it| line.contains(it))
}

pub(super) fn read(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    let kind = match it.phrase {
        _ if !is_of_agent(it.text) => return None,
        SHUTDOWN | SERVER_ENDS | TERMINATED if is_ending(cluster) => return None,
        SHUTDOWN => cluster.stream().node.map(|_| Trouble::Shutdown.into())?,
        // An excerpt may lack that line, and the name of its node.
        SERVER_ENDS | TERMINATED => Trouble::Shutdown.into(),
        TRANSFERRED => Kind::Cause(Cause::HandedOver),
        NO_LEADER => Trouble::NoLeader(None).into(),
        _ => {
            let name = field(it.after, "payload").or_else(|| it.after.strip_prefix(": ")?.split([' ', '"']).next())?;
            let (leader, own) = (address(name, cluster), cluster.stream().node);
            let recent = cluster
                .builder
                .run
                .events
                .iter()
                .rev()
                .take(64)
                .filter(|event| event.node == own && !event.is_inferred);
            let role = recent.into_iter().find(|event| matches!(event.kind, Kind::Role(_)));
            let has_won = role.is_some_and(|role| {
                role.kind == Kind::Role(Role::Leader) && (0..=ANNOUNCEMENT_US).contains(&(it.at_us - role.at_us))
            });
            if let Some(own) = own.filter(|_| has_won && cluster.builder.resolve(leader) == leader) {
                cluster.builder.merge(leader, own);
            }
            Kind::Names(leader, None)
        }
    };
    cluster.push(it, None, kind);
    Some(())
}

/// Reports whether the last event is the shutdown of the line's node.
fn is_ending(cluster: &mut Cluster) -> bool {
    let own = cluster.stream().node;
    cluster.builder.run.events.last().is_some_and(|last| last.node == own && last.kind == Trouble::Shutdown.into())
}

/// Reads a change of the role. The agent reports it later than its Raft, so it counts only until a line of the Raft names the node.
pub(super) fn read_role(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    if cluster.stream().node.is_some() {
        return None;
    }
    if it.phrase == LOST {
        cluster.push_as_leader(it, None);
    }
    let role = if it.phrase == LOST { Role::Follower } else { Role::Leader };
    cluster.push(it, None, Kind::Role(role));
    Some(())
}

/// Notes which node has a name.
pub(super) fn read_name(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    let (name, at) = match it.phrase {
        // A server is the first member that it sees.
        JOINED
            if is_json(it.text) && !it.after.contains(".wan") && std::mem::take(&mut cluster.stream().is_starting) =>
        {
            let (own, name) = (cluster.stream().node?, address(it.after.split(' ').next()?, cluster));
            cluster.builder.merge(own, name);
            return Some(());
        }
        JOINED => return None,
        _ if let Some((name, rest)) = it.after.split_once(" (Addr: ") => {
            let at = after(rest, "tcp/").unwrap_or(rest).split_once(')')?.0;
            (name.rsplit([' ', '"']).next()?, at.to_owned())
        }
        _ => (field(it.after, "name")?, format!("{}:{}", field(it.after, "IP")?, field(it.after, "Port")?)),
    };
    let (name, node) = (address(name, cluster), address(&at, cluster));
    // A server can get the former address of another, so only its first one counts.
    if cluster.builder.resolve(name) == name {
        cluster.builder.merge(name, node);
    }
    Some(())
}

/// Notes the address of a Vault whose JSON names no writer. The other nodes know it by that address.
pub(super) fn read_own_address(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    let host = field(it.after, "IP").filter(|host| is_json(it.text) && !["0.0.0.0", "::", ""].contains(host))?;
    let (own, at) = (cluster.stream().node?, format!("{host}:{}", field(it.after, "Port")?));
    let at = address(&at, cluster);
    cluster.builder.merge(own, at);
    Some(())
}
