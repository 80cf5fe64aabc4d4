//! Tests the process at the other end of each connection between peers. [`node::joining::greeting`] has the rules.

use std::time::Duration;

use node::joining::greeting::{Occupant, Rejection};
use node::node_numbers;
use raft_core::NodeId;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::config::Member;
use crate::dial::{Socket, connect_and_greet};
use crate::directory::Directory;
use crate::handshake::{ConnectionRole, Introduction, Objection, Refusal};

/// The time in which a process must answer at the address from which a member moves. The handshake of that member waits longer.
pub(crate) const OCCUPANT_MAX: Duration = Duration::from_secs(2);

/// Opens a connection for frames to a peer. Returns it with the number of the peer's process.
///
/// # Errors
/// The peer cannot be reached there, or one of the two does not accept the other.
pub(crate) async fn dial(directory: &Directory, at: &Member) -> Result<(Socket, u64), Refusal> {
    let (role, me) = (ConnectionRole::Peer(directory.me.id), directory.introduction());
    let (socket, greeting) = connect_and_greet(&directory.book.config, at, role, Some(me)).await?;
    directory.check_history(at.id, &greeting.node)?;
    if let Some(objection) = greeting.objection.clone() {
        if let Objection::Displaced(why) | Objection::Second(why) = &objection {
            directory.set_displaced(why, matches!(objection, Objection::Second(_)));
        }
        return Err(Refusal(format!("the node refuses the connection: {}", Refusal::from(objection))));
    }
    admit(directory, at.id, &greeting.node, Some(at)).await?;
    Ok((socket, greeting.node.process()))
}

/// Accepts a peer that has connected.
///
/// # Errors
/// It belongs to another cluster or history, or another process counts as this member.
pub(crate) async fn accept(directory: &Directory, peer: NodeId, theirs: &Introduction) -> Result<(), Objection> {
    directory.wait_until_read().await;
    directory.check_history(peer, theirs)?;
    let me = directory.me.id;
    let founders = directory.book.config.members();
    if theirs.founders != founders {
        return Err(Objection::Stranger(format!(
            "the cluster.toml of {peer} lists the nodes {}, and that of {me} lists {}. It must list the founders on \
             every machine",
            node_numbers(theirs.founders.clone()),
            node_numbers(founders)
        )));
    }
    if peer == me {
        return Err(Objection::Stranger(format!("{peer} is not a peer of {me}")));
    }
    admit(directory, peer, theirs, None).await
}

/// Makes a process count as the peer. `dialled` is the address at which it has answered.
async fn admit(
    directory: &Directory,
    peer: NodeId,
    theirs: &Introduction,
    dialled: Option<&Member>,
) -> Result<(), Objection> {
    let claimed = Member::at(peer, theirs.host.clone(), theirs.port);
    claimed.check().map_err(Objection::Stranger)?;
    let occupant = match directory.address_to_ask(&claimed, theirs) {
        None => Occupant::Nobody,
        Some(at) if dialled.map(Member::address) == Some(at.address()) => Occupant::Process(theirs.process()),
        Some(at) => occupant(directory, &at, OCCUPANT_MAX).await,
    };
    let address = claimed.address();
    directory.admit(claimed, theirs, occupant).map_err(|rejection| {
        let why = format!("the process at {address} does not count as {peer}: {rejection}");
        match rejection {
            Rejection::Occupied(_) => Objection::Second(why),
            _ => Objection::Displaced(why),
        }
    })?;
    if dialled.is_none() {
        directory.book.histories.forget(peer);
    }
    Ok(())
}

async fn occupant(directory: &Directory, at: &Member, patience: Duration) -> Occupant {
    match timeout(patience, connect_and_greet(&directory.book.config, at, ConnectionRole::Client, None)).await {
        Ok(Ok((_, greeting))) => Occupant::Process(greeting.node.process()),
        _ => Occupant::Nobody,
    }
}

/// Reports whether the process whose connection has closed is the leader, and answers a new connection. A proxy may have reset the old one.
pub(crate) async fn is_leader_still_there(directory: &Directory, peer: NodeId, process: u64) -> bool {
    let is_leader = directory.status().is_some_and(|status| status.leader == Some(peer));
    let Some(at) = directory.addresses(peer).into_iter().next().filter(|_| is_leader) else {
        return false;
    };
    // The system of a machine accepts at once, however busy the process is. An address that is gone must not delay the election.
    let patience = Duration::from_micros(directory.book.config.timing.election_min.0);
    matches!(timeout(patience / 10, TcpStream::connect((at.name(), at.port))).await, Ok(Ok(_)))
        && occupant(directory, &at, patience).await == Occupant::Process(process)
}
