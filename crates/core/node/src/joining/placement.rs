//! Decides which place a node gets when it joins: that of a member, a new one, or none. The host collects the facts.
//!
//! A node takes the place of a member only if a person has named it, by its number or its port, or if the folder shows that the same join has made
//! it. The data of any other member may still exist, and two disks for one node could break the promises of both.

use std::collections::BTreeSet;
use std::fmt;
use std::net::IpAddr;

use raft_core::NodeId;

use super::member::Member;

/// What the command line says about a node that joins.
#[derive(Clone, Debug)]
pub struct Wish {
    /// Its number.
    pub id: Option<NodeId>,
    /// The host at which the others reach it.
    pub host: String,
    /// Its port.
    pub port: Option<u16>,
}

/// What the cluster says about its members.
#[derive(Clone, Debug)]
pub struct Seats {
    /// The members.
    pub taken: Vec<Seat>,
    /// The number for the next new member, if one is left.
    pub free: Option<NodeId>,
    /// The highest number that a member has ever had.
    pub highest: NodeId,
    /// Whether the entry with these members is known to be committed.
    pub is_committed: bool,
}

/// What the cluster says about one member.
#[derive(Clone, Debug)]
pub struct Seat {
    /// Its number and address.
    pub node: Member,
    /// Whether it is a node of `cluster.toml`.
    pub is_founder: bool,
    /// Whether the cluster knows of no problem with it.
    pub is_well: bool,
    /// Whether it is a learner that has acknowledged no entry.
    pub has_never_run: bool,
}

/// What the node has found out about its machine and its folder.
#[derive(Clone, Debug, Default)]
pub struct Findings {
    /// The members whose host is that of the wish, under any name.
    pub neighbours: BTreeSet<NodeId>,
    /// The members that are known to be on other machines.
    pub remote: BTreeSet<NodeId>,
    /// Of the neighbours and the wished member, those whose address accepts connections.
    pub listening: BTreeSet<NodeId>,
    /// The nodes that have joined with this folder.
    pub joined: BTreeSet<NodeId>,
    /// The nodes that have data in this folder.
    pub stored: BTreeSet<NodeId>,
    /// The address for which a join with this folder has asked, before it was interrupted.
    pub unfinished: Option<Member>,
}

/// The place of a node that joins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Place {
    /// It is this member, at this address. The members stay the same.
    Former(Member),
    /// The leader must add it. It gets this number, unless another node is faster.
    New(NodeId),
}

/// Why a node must not join. Its text says what helps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Objection {
    /// This address stands for many machines, or for none.
    NoHost(String),
    /// The host is a loopback address, and this member is on another machine.
    OnlyLocal(Member),
    /// This other member has the address.
    Taken(Member),
    /// The node would be this member, which runs.
    Runs(Member),
    /// This member of the same host does not run. The node may be that member without its folder.
    MayBeFormer(Member),
    /// The node would be this member, which the cluster may still drop. Another node could then get its number. Ask again.
    Uncommitted(Member),
    /// The folder has data under a number that the new node can get.
    Leftover(NodeId),
    /// All numbers are in use.
    NoNumber,
}

/// Returns the place of a node that joins the cluster with these members.
///
/// # Errors
/// The node must not join.
pub fn place(wish: &Wish, seats: &Seats, found: &Findings) -> Result<Place, Objection> {
    let named = seats.taken.iter().find(|seat| Some(seat.node.id) == wish.id);
    let port = wish.port.or(named.map(|seat| seat.node.port));
    let wished = Member::at(NodeId::NOBODY, wish.host.clone(), port.unwrap_or(0));
    let is_in = |set: &BTreeSet<NodeId>, seat: &Seat| set.contains(&seat.node.id);
    let neighbours = || seats.taken.iter().filter(|seat| is_in(&found.neighbours, seat));
    let check_committed = |seat: &Seat| match seat.has_never_run && !seats.is_committed {
        true => Err(Objection::Uncommitted(seat.node.clone())),
        false => Ok(()),
    };
    check_host(&wished)?;
    let owner = neighbours().find(|seat| Some(seat.node.port) == port);
    if let Some(owner) = owner.filter(|owner| wish.id.is_some_and(|id| id != owner.node.id)) {
        return Err(Objection::Taken(owner.node.clone()));
    }
    if let Some(remote) = seats.taken.iter().find(|seat| is_in(&found.remote, seat))
        && wished.is_local()
        && owner.is_none()
    {
        return Err(Objection::OnlyLocal(remote.node.clone()));
    }
    if let Some(seat) = named.or(owner) {
        let mut node = seat.node.clone();
        // Each sign alone can be outdated, or come from a proxy.
        if seat.is_well && is_in(&found.listening, seat) {
            return Err(Objection::Runs(node));
        }
        if named.is_some() {
            (node.host, node.port) = (wished.host, wished.port);
        }
        check_committed(seat)?;
        return Ok(Place::Former(node));
    }
    if wish.id.is_none() && port.is_none() {
        // No `--join` has made a founder.
        let is_absent =
            |seat: &&Seat| !is_in(&found.listening, seat) && !is_in(&found.joined, seat) && !seat.is_founder;
        let absent: Vec<&Seat> = neighbours().filter(is_absent).collect();
        absent.iter().copied().try_for_each(check_committed)?;
        if let Some(seat) = absent.iter().find(|seat| is_unfinished(seat, found)) {
            return Ok(Place::Former(seat.node.clone()));
        }
        if let Some(seat) = absent.first() {
            return Err(Objection::MayBeFormer(seat.node.clone()));
        }
    }
    let id = wish.id.or(seats.free).ok_or(Objection::NoNumber)?;
    // If other nodes join at the same time, this one gets a later number.
    let may_get = |other: NodeId| other == id || (wish.id.is_none() && other > id && other > seats.highest);
    match found.stored.iter().find(|other| may_get(**other)) {
        Some(leftover) => Err(Objection::Leftover(*leftover)),
        None => Ok(Place::New(id)),
    }
}

/// Reports whether the interrupted join has made this member.
fn is_unfinished(seat: &Seat, found: &Findings) -> bool {
    seat.has_never_run && found.unfinished.as_ref().map(Member::address) == Some(seat.node.address())
}

/// Checks that the host of a node can be one machine.
///
/// # Errors
/// It stands for many machines, or for none.
pub fn check_host(node: &Member) -> Result<(), Objection> {
    let is_no_host = |ip: IpAddr| ip.is_unspecified() || ip.is_multicast() || ip == IpAddr::from([255; 4]);
    if node.name().parse().is_ok_and(|ip: IpAddr| is_no_host(ip.to_canonical())) {
        return Err(Objection::NoHost(node.host.clone()));
    }
    Ok(())
}

/// Checks that a member can move to a new address, as far as the last known members show.
///
/// # Errors
/// The address is not that of one machine, or another member has it.
pub fn check_move(moved: &Member, members: &[Member]) -> Result<(), Objection> {
    check_host(moved)?;
    let mut others = members.iter().filter(|other| other.id != moved.id);
    match others.find(|other| other.address().eq_ignore_ascii_case(&moved.address())) {
        Some(other) => Err(Objection::Taken(other.clone())),
        None => Ok(()),
    }
}

impl fmt::Display for Objection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Objection::NoHost(host) => {
                write!(f, "{host} is not the address of one machine. Name the host at which the others reach the node")
            }
            Objection::Uncommitted(node) => write!(
                f,
                "no leader has committed the entry that adds {}. Repeat the command when the cluster has a leader",
                node.id
            ),
            Objection::OnlyLocal(other) => write!(
                f,
                "{} at {} cannot reach a loopback address of this machine. Add --advertise HOST and --listen 0.0.0.0",
                other.id,
                other.address()
            ),
            Objection::Taken(other) => write!(
                f,
                "{} has the address {}. Name another one with --advertise HOST:PORT",
                other.id,
                other.address()
            ),
            Objection::Runs(member) => write!(
                f,
                "{} runs at {}. To replace it, stop it first; if it hangs, try again in ten seconds. A further node needs another number and another address",
                member.id,
                member.address()
            ),
            Objection::MayBeFormer(member) => write!(
                f,
                "{id} at {} is a member on the same host, and does not run. If its folder is lost, add --id {} to take its place. \
                 For a further node, start {id} first, or name a free port with --advertise {}:PORT",
                member.address(),
                member.id.0,
                member.host,
                id = member.id,
            ),
            Objection::Leftover(id) => write!(
                f,
                "the folder node-{} is left from an earlier node, and a new member must start without data. Move it away",
                id.0
            ),
            Objection::NoNumber => f.write_str("all numbers are in use. Remove a member first"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FOUR: NodeId = NodeId(4);

    fn at(id: u8, host: &str, port: u16) -> Member {
        Member::at(NodeId(id), host.to_owned(), port)
    }

    /// Node 1 has founded the cluster and runs. Node 4 has joined, and is down.
    fn seats(has_never_run: bool) -> Seats {
        let seat = |id, host| Seat {
            node: at(id, host, 7101),
            is_founder: id == 1,
            is_well: id == 1,
            has_never_run: id == 4 && has_never_run,
        };
        Seats { taken: vec![seat(1, "one"), seat(4, "four")], free: Some(NodeId(5)), highest: FOUR, is_committed: true }
    }

    fn wish(id: Option<u8>, host: &str, port: Option<u16>) -> Wish {
        let (id, host) = (id.map(NodeId), host.to_owned());
        Wish { id, host, port }
    }

    fn beside(id: u8) -> Findings {
        Findings { neighbours: [NodeId(id)].into(), listening: [NodeId(1)].into(), ..Findings::default() }
    }

    #[test]
    fn only_a_named_member_is_replaced() {
        let (cluster, four) = (seats(false), at(4, "four", 7101));
        let (former, new) = (Ok(Place::Former(four.clone())), Ok(Place::New(NodeId(5))));
        let one = at(1, "one", 7101);
        for (wish, neighbour, expected) in [
            (wish(None, "four", None), 4, Err(Objection::MayBeFormer(four.clone()))),
            (wish(Some(4), "four", None), 4, former.clone()),
            (wish(None, "10.0.0.4", Some(7101)), 4, former),
            (wish(Some(4), "new", None), 0, Ok(Place::Former(at(4, "new", 7101)))),
            (wish(None, "four", Some(7102)), 4, new.clone()),
            (wish(None, "one", None), 1, new),
            (wish(Some(7), "four", None), 4, Ok(Place::New(NodeId(7)))),
            (wish(Some(7), "four", Some(7101)), 4, Err(Objection::Taken(four))),
            (wish(Some(4), "one", None), 1, Err(Objection::Taken(one.clone()))),
            (wish(None, "one", Some(7101)), 1, Err(Objection::Runs(one.clone()))),
            (wish(Some(1), "new", None), 0, Err(Objection::Runs(one))),
        ] {
            assert_eq!(place(&wish, &cluster, &beside(neighbour)), expected, "{wish:?}");
        }
    }

    /// Another node can have got the address for which the interrupted join has asked.
    #[test]
    fn an_interrupted_join_takes_only_a_member_that_has_never_run() {
        let four = at(4, "four", 7101);
        let found = |port| Findings { unfinished: Some(at(4, "four", port)), ..beside(4) };
        let decide = |cluster, port| place(&wish(None, "four", None), &cluster, &found(port));
        assert_eq!(decide(seats(true), 7101), Ok(Place::Former(four.clone())));
        for (cluster, port) in [(seats(true), 7102), (seats(false), 7101)] {
            assert_eq!(decide(cluster, port), Err(Objection::MayBeFormer(four.clone())));
        }
    }

    #[test]
    fn the_host_must_be_one_that_all_members_can_reach() {
        let cluster = seats(false);
        let found = Findings { remote: [FOUR].into(), ..Findings::default() };
        let decide = |host| place(&wish(None, host, None), &cluster, &found);
        for host in ["0.0.0.0", "[::]", "::ffff:0.0.0.0", "224.0.0.1", "255.255.255.255"] {
            assert_eq!(decide(host), Err(Objection::NoHost(host.to_owned())));
        }
        for host in ["127.0.0.1", "localhost", "::1"] {
            assert_eq!(decide(host), Err(Objection::OnlyLocal(at(4, "four", 7101))));
        }
        assert_eq!(decide("five"), Ok(Place::New(NodeId(5))));
    }

    #[test]
    fn only_data_under_a_number_that_the_node_can_get_is_in_its_way() {
        let decide = |id, stored| {
            let found = Findings { stored: [NodeId(stored)].into(), ..Findings::default() };
            place(&wish(id, "five", None), &seats(false), &found)
        };
        assert_eq!(decide(None, 3), Ok(Place::New(NodeId(5))));
        assert_eq!(decide(Some(5), 6), Ok(Place::New(NodeId(5))));
        for (id, stored) in [(None, 5), (None, 6), (Some(3), 3)] {
            assert_eq!(decide(id, stored), Err(Objection::Leftover(NodeId(stored))));
        }
    }
}
