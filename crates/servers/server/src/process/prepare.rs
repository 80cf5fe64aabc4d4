//! Finds out which node a process runs and what an empty disk means for it, and opens its folder and its port.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;

use node::guards::FirstStart;
use raft_core::{EmptyDisk, LogIndex, NodeId, Term};
use tokio::time::timeout;

use super::Options;
use crate::activity::State;
use crate::address_book::AddressBook;
use crate::admin::{self, Search};
use crate::config::{ClusterConfig, Member, StorageKind};
use crate::files::{ADDRESSES, Files, HAD_DATA, NodeFolder};
use crate::histories::OwnHistory;
use crate::permission::Permission;
use crate::store::Store;
use crate::waiting::{SEPARATE_COPY, Trace};
use crate::{join, system};

/// The time for which a founder without data asks the others before it starts.
const ASK_MAX: Duration = Duration::from_secs(1);

/// A node that is ready to boot.
pub(super) struct Prepared {
    pub(super) book: AddressBook,
    pub(super) me: Member,
    pub(super) folder: NodeFolder,
    pub(super) address: SocketAddr,
    pub(super) listener: TcpListener,
    pub(super) empty_disk: EmptyDisk,
    /// The last known members, if the node is a founder without data, and they are not the founders.
    pub(super) other_members: Option<Vec<NodeId>>,
    /// What keeps the node from founding a cluster, if it has no data.
    pub(super) trace: Option<Trace>,
    /// The node's permission to start a cluster with a majority, if it holds one.
    pub(super) permission: Option<Permission>,
}

/// Reads `cluster.toml`, joins the cluster if the options ask for it, and opens the folder and the port.
pub(super) fn prepare(options: &Options) -> Result<Prepared, String> {
    if let Some(join) = options.join.as_ref().filter(|_| !options.config.exists()) {
        join.write_config(&options.config)?;
    }
    let mut config = ClusterConfig::read(&options.config).map_err(|error| error.to_string())?;
    if let Some(data) = &options.data {
        config.folder.clone_from(data);
    }
    config.contacts.extend(options.join.iter().map(|join| join.contact.clone()));
    if options.never_founds && config.storage == StorageKind::Memory {
        return Err(
            "with storage = \"memory\", each start of all nodes founds the cluster: leave --never-found out".to_owned()
        );
    }
    let mut config = Arc::new(config);
    let chooses = options.join.is_some() || (options.id.is_none() && !config.joined().is_empty());
    let _choice = chooses.then(|| join::lock(&config)).transpose()?;
    let (me, listener) = identify(&config, options)?;
    let address = SocketAddr::new(options.listen.unwrap_or_else(|| me.loopback()), me.port);
    config.check_listen(address.ip())?;
    Arc::make_mut(&mut config).own_port = Some((me.address(), reachable(address)));
    Store::of(&config).check_replaced_members()?;
    let book = AddressBook::open(&config);
    let state = Store::of(&config).last_state(me.id);
    let promise = state.as_ref().and_then(|state| state.promised.as_ref());
    // A folder that was put back has a history, although its node rejoins.
    let is_in_doubt = config.member(me.id).is_ok()
        && promise.is_none_or(|promise| promise.lack.is_none())
        && (other_members(&book, state.as_ref()).is_some() || state.as_ref().is_some_and(|state| state.is_rejoining));
    let is_empty =
        Files::REAL.kinds_in(&config.folder_of(me.id)).is_empty() || (is_in_doubt && has_no_history(&config, me.id));
    if !is_empty {
        check_not_outdated(&config, me.id)?;
        book.histories.set_own(OwnHistory::Unread);
        // A move by command has made this check, and has its port already.
        if listener.is_none() {
            join::check_edited_address(&config, &me)?;
        }
    }
    let before = other_members(&book, state.as_ref());
    let permission = Some(Permission::of(&options.config, me.id)).filter(Permission::is_held);
    let (empty_disk, trace) = empty_disk(&book, me.id, options, state.as_ref(), is_empty, permission.is_some())?;
    // The book now has the answers of the other nodes, too.
    let other_members =
        before.or_else(|| other_members(&book, None)).filter(|_| is_empty && config.member(me.id).is_ok());
    let folder = Files::REAL.open(&config.folder_of(me.id), me.id, config.storage)?;
    let listener = listener
        .map_or_else(|| TcpListener::bind(address), Ok)
        .and_then(|listener| listener.set_nonblocking(true).map(|()| listener))
        .map_err(|error| {
            let why = format!("{} cannot listen on {address}: {error}", me.id);
            match system::block_on(admin::running(&book, std::slice::from_ref(&me), ASK_MAX)) {
                Ok(running) if !running.is_empty() && !is_empty => {
 format!("{why}. It runs there from another folder. {}", compare_with_twin(&book, &me, state.as_ref()))
 }
 Ok(running) if running.is_empty() && error.kind() == ErrorKind::AddrInUse => {
 format!("{why}. Stop the program or the other cluster that has this port, or change the port in cluster.toml")
 }
 _ => why,
 }
})?;
    Ok(Prepared { book, me, folder, address, listener, empty_disk, other_members, trace, permission })
}

/// Returns the advice for a folder whose node runs from another one. Marks this folder if the other has gone on from its state. If the
/// other is behind, a person has started an old copy, and this folder must keep its vote.
fn compare_with_twin(book: &AddressBook, me: &Member, state: Option<&State>) -> String {
    let (own_term, own_last) = state.map_or((0, 0), |state| (state.term.0, state.last_index.0));
    match system::block_on(async { timeout(ASK_MAX, admin::ask_contact(book, me)).await }) {
        Ok(Ok(Ok(twin)))
            if Term(twin.term).epoch() == Term(own_term).epoch()
                && twin.term >= own_term
                && twin.last_index > own_last =>
        {
            match join::mark_as_outdated(&book.config, me.id) {
                Ok(()) => format!(
                    "That one has later entries, so this copy votes only after a leader has admitted it. {SEPARATE_COPY}"
                ),
                Err(why) => why,
            }
        }
        _ => format!("If that one is a copy, stop it. {SEPARATE_COPY}"),
    }
}

/// Refuses an outdated copy of a folder if nothing would keep it from voting.
fn check_not_outdated(config: &ClusterConfig, id: NodeId) -> Result<(), String> {
    if config.features.rejoin_as_learner || !join::is_outdated_copy(config, id) {
        return Ok(());
    }
    Err(format!(
        "this copy of the folder of {id} is outdated, and with rejoin_as_learner = false it would vote at once. Delete the copy, stop the \
         original, and move its folder again"
    ))
}

/// Returns where this machine reaches a port that listens on `address`.
fn reachable(address: SocketAddr) -> SocketAddr {
    match address.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => (Ipv4Addr::LOCALHOST, address.port()).into(),
        IpAddr::V6(ip) if ip.is_unspecified() => (Ipv6Addr::LOCALHOST, address.port()).into(),
        _ => address,
    }
}

/// Returns the other nodes whose entries are in this folder. It reads no data, because that would lock a node out that starts now.
fn neighbours_with_entries(config: &ClusterConfig, id: NodeId) -> impl Iterator<Item = NodeId> {
    Store::of(config).nodes().into_iter().filter(move |other| {
        let folder = config.folder_of(*other);
        let has_served = folder.join(ADDRESSES).exists()
            || Store::of(config).last_state(*other).is_some_and(|it| it.last_index > LogIndex::ZERO);
        *other != id && has_served && !Files::REAL.kinds_in(&folder).is_empty()
    })
}

/// Returns the members that the book or the state file has, unless they are the founders.
fn other_members(book: &AddressBook, state: Option<&State>) -> Option<Vec<NodeId>> {
    let founders = BTreeSet::from_iter(book.config.members());
    let in_book: BTreeSet<NodeId> = book.members().iter().map(|node| node.id).collect();
    let in_state = state
        .filter(|state| state.configuration_index > LogIndex::ZERO)
        .map(|state| state.voters.iter().chain(&state.next_voters).chain(&state.learners).copied().collect());
    [in_book].into_iter().chain(in_state).find(|members| *members != founders).map(Vec::from_iter)
}

/// Reports whether the files of a node are from a start without data, which did not get as far as a change of the members.
fn has_no_history(config: &ClusterConfig, id: NodeId) -> bool {
    // The boot reports data that cannot be read.
    Store::of(config).read(id).is_ok_and(|data| {
        let is_rejoining = data.hard_state.voted_for == Some(NodeId::NOBODY);
        (data.log.is_empty() && data.snapshot.is_none()) || (is_rejoining && data.configuration().is_none())
    })
}

/// Returns the node to run. A node that has just joined or moved has its port open already.
fn identify(config: &Arc<ClusterConfig>, options: &Options) -> Result<(Member, Option<TcpListener>), String> {
    let has_run = |id| config.joined_file(id).exists() || (config.member(id).is_ok() && config.folder_of(id).exists());
    let known = match options.id {
        Some(id) if has_run(id) => Some(config.node(id).map_err(|error| error.to_string())?),
        Some(_) if options.join.is_some() => None,
        Some(id) => Some(config.node(id).map_err(|error| format!("{error}. A further node needs --join HOST"))?),
        None => join::earlier_node(config, options.join.as_ref())?,
    };
    match (known, &options.join) {
        (Some(node), Some(join)) => join.relocate(config, node, options.listen),
        (Some(node), None) => Ok((node, None)),
        (None, Some(join)) => join.enter(config, options.id, options.listen).map(|(node, port)| (node, Some(port))),
        (None, None) => Err("name the node with --id N, or start a further one with --join HOST".to_owned()),
    }
}

/// Returns what it means if the node finds no data, and the trace of an earlier cluster that has decided this.
///
/// # Errors
/// The node has no data, and the cluster runs with other founders than `cluster.toml` lists.
fn empty_disk(
    book: &AddressBook,
    id: NodeId,
    options: &Options,
    state: Option<&State>,
    is_empty: bool,
    has_permission: bool,
) -> Result<(EmptyDisk, Option<Trace>), String> {
    let config = &book.config;
    let is_new = options.is_new && (options.supervised.is_none() || other_members(book, state).is_none());
    // A supervisor says this only while it founds the cluster, so there is nobody to ask.
    if is_new && options.supervised.is_some() {
        return Ok((EmptyDisk::New, None));
    }
    let mark = config.folder_of(id).join(HAD_DATA);
    let had_entries = mark.exists() || state.is_some_and(|state| state.last_index > LogIndex::ZERO);
    if is_new && had_entries {
        tracing::warn!("--new has no effect, because {id} has run before. Leave it out");
    }
    // A node that joins can have the number of a former member.
    if config.joined_file(id).exists() {
        return Ok((EmptyDisk::Wiped, None));
    }
    let mut search = Search::default();
    let mut leader = None;
    if is_empty {
        leader = system::block_on(async {
            timeout(ASK_MAX, search.find_leader(book)).await.ok().flatten().map(|(_, roster)| roster)
        })?;
    }
    let founded: Vec<_> = leader.iter().chain(search.rosters.values()).filter(|roster| roster.has_entries()).collect();
    founded.iter().try_for_each(|roster| join::check_founders(config, roster))?;
    let is_new = is_new && !had_entries;
    let has_run = !is_new && (had_entries || book.members() != config.nodes) && config.storage != StorageKind::Memory;
    if has_run && had_entries && is_empty {
        // The node is about to overwrite its state file, and the next start must still find the trace.
        join::write_durably(&mark, "")?;
    }
    // A neighbour that has just started with the same traces has an empty storage, and still its old state file.
    let has_same_traces = |other: NodeId| {
        let has = |name| config.folder_of(other).join(name).exists();
        has_run && has(HAD_DATA) && !has(ADDRESSES)
    };
    let neighbour = neighbours_with_entries(config, id).find(|other| is_empty && !has_same_traces(*other));
    let start = FirstStart {
        is_new,
        // A log in memory ends with its process, so an absent founder has none.
        has_permission: has_permission || config.storage == StorageKind::Memory,
        never_founds: options.never_founds,
        has_traces: has_run || neighbour.is_some(),
        hears_data: !founded.is_empty(),
        hears_leader: leader.is_some(),
    };
    let trace = match neighbour {
        _ if options.never_founds && neighbour.is_none() && !start.hears_data => Some(Trace::Flag),
        // This comes first, because the advice for other traces offers to delete all folders.
        Some(other) if !start.hears_data => Some(Trace::Neighbour(other, config.folder_of(other))),
        _ if has_run => Some(Trace::Files),
        _ => None,
    };
    if is_empty && start.meaning() == EmptyDisk::New {
        tracing::warn!(
            "{id} votes at once, because of --new. If it has run before, acknowledged operations can be lost"
        );
    }
    Ok((start.meaning(), trace.filter(|_| is_empty)))
}
