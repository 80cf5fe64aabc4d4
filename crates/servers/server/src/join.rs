//! Makes a node a member of a running cluster, for `ftq node --join`. Each step can be repeated after a crash.
//!
//! 1. Without a `cluster.toml`, the node fetches the settings and the founders, and writes the file.
//! 2. It finds its place among the members, opens its port, and checks its certificate. A member calls it back at its address.
//! 3. If it is a new member, it notes its address in `joined/`, and asks the leader to add it. Only this step changes the cluster.
//! 4. It stores its number and address in `joined/`, and boots with an empty disk. The leader does the rest.

mod settings;
mod survey;

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Write as _};
use std::net::{IpAddr, TcpListener};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use node::joining::placement::{self, Objection, Place, Wish};
use node::node_numbers;
use raft_core::{NodeId, Standing};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

pub use self::settings::{Entrance, SECRET_VARIABLE, fetch_config};
use crate::address_book::AddressBook;
use crate::admin::{self, MemberRequest, MemberRequestError, Newcomer, Probe, Search};
use crate::call_back::Call;
use crate::config::{ClusterConfig, DEFAULT_PORT, Member, member_toml};
use crate::files::{Files, LOCK, OUTDATED};
use crate::greetings::OCCUPANT_MAX;
use crate::roster::{Roster, RosterMember};
use crate::store::Store;
use crate::system;
use crate::tls::Identity;
use crate::waiting::SEPARATE_COPY;

/// The time for which a node that moves waits for its contact. That node may be moving, too.
const MOVE_CONTACT_MAX: Duration = Duration::from_secs(2);
/// The time in which a leader must accept the node.
const PATIENCE: Duration = Duration::from_secs(30);
/// The time in which the named node must open its port. It may be starting, too.
const CONTACT_MAX: Duration = Duration::from_secs(5);

/// How often the contact is asked. It can be a load balancer, which picks another backend each time.
const BACKENDS_MAX: usize = 12;

/// The pause between two attempts.
const PAUSE: Duration = Duration::from_millis(100);

/// The options of `ftq node --join`.
#[derive(Clone, Debug)]
pub struct Join {
    /// The host and port of any node of the cluster.
    pub contact: (String, u16),
    /// The host at which others reach the new node, and its port. By default, the address from which it reaches the contact, and a free port.
    pub advertise: Option<(String, Option<u16>)>,
    /// How the node gets in without a `cluster.toml`.
    pub entrance: Entrance,
    /// What the node shall become.
    pub goal: Standing,
    /// Its priority in elections.
    pub priority: Option<u8>,
}

impl Join {
    /// Writes `cluster.toml` with the settings of the cluster.
    pub(crate) fn write_config(&self, file: &Path) -> Result<(), String> {
        let (text, _) = system::block_on(async {
            self.own_host().await?;
            let contact = self.contact();
            let fetched = at_any_backend(|| settings::fetch(&contact, &self.entrance, file)).await;
            fetched.map_err(|why| self.failed(&why))
        })??;
        let comment = "# The configuration of an FTQueue cluster, as `ftq node --join` has fetched it.";
        write_durably(file, &format!("{comment}\n\n{text}"))
    }

    /// Makes the node a member, unless it is one. Returns it with its open port.
    pub(crate) fn enter(
        &self,
        config: &Arc<ClusterConfig>,
        id: Option<NodeId>,
        listen: Option<IpAddr>,
    ) -> Result<(Member, TcpListener), String> {
        let mut book = AddressBook::open(config);
        book.is_joining = true;
        let (node, listener) = system::block_on(async {
            let own = self.own_host().await?;
            let until = Instant::now() + PATIENCE;
            let (roster, wish, found, place) = loop {
                let roster = self.members(&book).await?;
                let wish = self.wish(id, &roster, listen.filter(|ip| !ip.is_unspecified()).unwrap_or(own));
                let found = survey::survey(config, &wish, &roster).await;
                match placement::place(&wish, &roster.seats(&config.nodes), &found) {
                    Ok(place) => break (roster, wish, found, place),
                    Err(Objection::Uncommitted(_)) if Instant::now() < until => sleep(PAUSE).await,
                    Err(why) => return Err(self.failed(&why.to_string())),
                }
            };
            let (mut node, ports) = match place.clone() {
                Place::Former(node) => (node.clone(), vec![node.port]),
                Place::New(id) => {
                    Store::of(config).check_replaced_members()?;
                    if wish.id.is_none() {
                        check_no_stopped_member(config, &roster, id).map_err(|why| self.failed(&why))?;
                    }
                    let node = Member::at(id, wish.host, 0);
                    let free = || self.free_ports(config, &roster, &node, &found);
                    let ports = wish.port.map_or_else(free, |port| vec![port]);
                    (node, ports)
                }
            };
            let listener = open_port(config, &mut node, &ports, listen)?;
            self.check_reached(config, &roster, &node, &listener).await?;
            if matches!(place, Place::New(_)) {
                node.priority = self.priority.unwrap_or(node.priority);
                node.id = self.add(&book, &node, id).await?;
            }
            Ok::<_, String>((node, listener))
        })??;
        let id = node.id;
        let written = write_durably(&config.joined_file(id), &member_toml(&node));
        written.map_err(|why| format!("{why}. The cluster expects {id}: repeat the command"))?;
        Files::REAL.remove(&config.unfinished_join_file())?;
        tracing::info!("this node has joined as {id}, at {}", node.address());
        Ok((node, listener))
    }

    /// Gives a member the address of `--advertise`, if that is another one. Then also returns its open port.
    ///
    /// This needs no leader, because all members may move at once. The leader commits the address when it has reached the node there.
    pub(crate) fn relocate(
        &self,
        config: &Arc<ClusterConfig>,
        node: Member,
        listen: Option<IpAddr>,
    ) -> Result<(Member, Option<TcpListener>), String> {
        let (host, port) = self.advertise.clone().unwrap_or((node.host.clone(), None));
        let port = port.unwrap_or(node.port);
        let mut moved = Member { host, port, ..node.clone() };
        if moved.address() == node.address() {
            return Ok((node, None));
        }
        let refused = |why: &dyn std::fmt::Display| format!("{} cannot move: {why}", node.id);
        let (book, contact) = (AddressBook::open(config), self.contact());
        // The book learns from the answers. Others may have moved while this node was down.
        system::block_on(async { drop(timeout(MOVE_CONTACT_MAX, Search::default().find_leader(&book)).await) })?;
        placement::check_move(&moved, &book.members()).map_err(|why| refused(&why))?;
        if runs(config, node.id) {
            return Err(refused(&"it runs. Stop it first"));
        }
        check_left(config, &node)?;
        let listener = open_port(config, &mut moved, &[port], listen)?;
        certificate(config, &moved).map_err(|why| refused(&why))?;
        system::block_on(async {
            match timeout(MOVE_CONTACT_MAX, admin::ask_contact(&book, &contact)).await {
                Ok(Ok(roster)) => self.check_reached(config, &roster, &moved, &listener).await,
                _ => Ok(()),
            }
        })??;
        write_durably(&config.joined_file(moved.id), &member_toml(&moved))?;
        tracing::info!("{} has moved from {} to {}", node.id, node.address(), moved.address());
        Ok((moved, Some(listener)))
    }

    /// Returns the members that the leader knows, or without a leader, the latest that another node knows.
    async fn members(&self, book: &AddressBook) -> Result<Roster, String> {
        let contact = self.contact();
        let roster = at_any_backend(|| admin::ask_contact(book, &contact)).await;
        check_founders(&book.config, &roster.map_err(|why| self.failed(&why))?)?;
        let mut search = Search::default();
        // A search that waits for a hanging leader can miss the election of the next one.
        for _ in 0..2 {
            if let Some((_, roster)) = search.find_leader(book).await {
                return Ok(roster);
            }
        }
        tracing::warn!("this node waits to join: no leader answers. The log and /health of each member say why");
        let roster = admin::list(book, PATIENCE).await;
        roster.map_err(|why| self.failed(&why.to_string()))
    }

    /// Returns what the options say about the node. Without `--advertise`, a member keeps its host, and a new node has `own`.
    fn wish(&self, id: Option<NodeId>, roster: &Roster, own: IpAddr) -> Wish {
        let member = id.and_then(|id| roster.member(id));
        let host = member.map_or_else(|| own.to_string(), |member| member.host.clone());
        let (host, port) = self.advertise.clone().unwrap_or((host, None));
        Wish { id, host, port }
    }

    /// Returns the ports that a new node can try, in order.
    fn free_ports(
        &self,
        config: &ClusterConfig,
        roster: &Roster,
        node: &Member,
        found: &placement::Findings,
    ) -> Vec<u16> {
        let joined = config.joined().into_iter().filter_map(|id| config.node(id).ok());
        let members = roster.members.iter().map(RosterMember::node);
        // A node that is down keeps its port.
        let others = members.chain(config.nodes.clone()).chain(joined).filter(|other| {
            found.neighbours.contains(&other.id) || other.name() == node.name() || (other.is_local() && node.is_local())
        });
        let taken: Vec<u16> = others.map(|other| other.port).collect();
        // On the machine of the contact, the ports after its own are the likeliest to be meant for this cluster.
        let first = if node.is_local() { self.contact.1 } else { DEFAULT_PORT };
        // The request of an interrupted join can still take effect. With the same address, both give one member.
        let earlier = found.unfinished.as_ref().map(|node| node.port);
        let ports = earlier.into_iter().chain(first..=u16::MAX);
        ports.filter(|port| !taken.contains(port)).collect()
    }

    /// Checks that the cluster can connect to the node. A member that it cannot reach would hold up all further changes.
    async fn check_reached(
        &self,
        config: &ClusterConfig,
        roster: &Roster,
        node: &Member,
        listener: &TcpListener,
    ) -> Result<(), String> {
        let tls = certificate(config, node).map_err(|why| self.failed(&why))?;
        let call = Call::to(node)?;
        let asked = async {
            let leader = roster.member(NodeId(roster.answered_by)).map(RosterMember::node);
            let mut failure = String::new();
            for caller in leader.into_iter().chain([self.contact()]) {
                let called = async { Probe::open(config, &caller).await?.0.call_back(&call).await };
                match called.await {
                    Ok(None) => return Ok(()),
                    Ok(Some(why)) => {
                        return Err(format!(
                            "the node at {} does not reach this one at {}: {why}. Check --advertise, --listen and the firewall",
                            caller.address(),
                            node.address()
                        ));
                    }
                    Err(why) => failure = why.0,
                }
            }
            Err(failure)
        };
        let checked = tokio::select! {
            checked = asked => checked,
            Err(error) = call.confirm_at(listener, tls.as_ref()) => Err(format!("its port has failed: {error}")),
        };
        checked.map_err(|why| self.failed(&why))
    }

    /// Asks the leader to add the node, with the number `id` or a free one. Returns its number.
    async fn add(&self, book: &AddressBook, node: &Member, id: Option<NodeId>) -> Result<NodeId, String> {
        let note = book.config.unfinished_join_file();
        write_durably(&note, &member_toml(node))?;
        let newcomer = Newcomer { id, address: Some((node.host.clone(), node.port)), priority: self.priority };
        match admin::submit(book, &MemberRequest::Add(vec![newcomer], self.goal), PATIENCE).await {
            Ok(goals) => Ok(goals[0].0),
            Err(MemberRequestError::Unknown(why)) => {
                Err(self.failed(&format!("{why}. Repeat the command to finish the join")))
            }
            Err(why) => {
                Files::REAL.remove(&note)?;
                Err(self.failed(&why.to_string()))
            }
        }
    }

    /// Waits until the contact accepts a connection. Returns the address from which this machine reaches it.
    async fn own_host(&self) -> Result<IpAddr, String> {
        let (contact, until) = (self.contact(), Instant::now() + CONTACT_MAX);
        loop {
            let connected = timeout(CONTACT_MAX, TcpStream::connect((contact.name(), contact.port))).await;
            let connected = connected.unwrap_or_else(|_| Err(ErrorKind::TimedOut.into()));
            match connected.and_then(|stream| Ok((stream.local_addr()?.ip(), stream.peer_addr()?.ip()))) {
                Ok((own, theirs)) => return Ok(if theirs.is_loopback() { theirs } else { own }),
                Err(_) if Instant::now() < until => sleep(PAUSE).await,
                Err(error) => return Err(self.failed(&format!("{error}. Name the host and port of a node that runs"))),
            }
        }
    }

    fn contact(&self) -> Member {
        Member::at(NodeId::NOBODY, self.contact.0.clone(), self.contact.1)
    }

    fn failed(&self, why: &str) -> String {
        format!("this node cannot join the cluster at {}: {why}", self.contact().address())
    }
}

/// Checks that a further member is not meant to be a stopped one of this folder, whose machine has a new address. A stopped founder
/// beside running nodes does not count, because they usually share the folder of `ftq cluster`.
fn check_no_stopped_member(config: &ClusterConfig, roster: &Roster, free: NodeId) -> Result<(), String> {
    let mut here = Store::of(config).nodes();
    if here.iter().any(|id| runs(config, *id)) {
        here.clear();
    }
    let mut stopped = config.joined().into_iter().chain(here).filter(|id| !runs(config, *id));
    match stopped.find_map(|id| roster.member(id)) {
        Some(stopped) => Err(format!(
            "this folder has Node {id}, a member at {}. To move it to the address of --advertise, add --id {id}. For a further member, add --id {}",
            stopped.node().address(),
            free.0,
            id = stopped.id
        )),
        _ => Ok(()),
    }
}

/// Checks that no process answers at the address from which a node moves.
///
/// # Errors
/// One answers. The folder is then marked as an outdated copy.
fn check_left(config: &Arc<ClusterConfig>, before: &Member) -> Result<(), String> {
    let (book, id) = (AddressBook::open(config), before.id);
    if system::block_on(admin::running(&book, std::slice::from_ref(before), OCCUPANT_MAX))?.is_empty() {
        // A marked copy has no vote, and says so.
        if !is_outdated_copy(config, id) {
            tracing::warn!(
                "{id} moves away from {}. If its folder was copied, only one of the two may run in this cluster, or operations can be lost. {SEPARATE_COPY}",
                before.address()
            );
        }
        return Ok(());
    }
    mark_as_outdated(config, id)?;
    Err(format!(
        "{id} cannot move: another process of {id} answers at {}. Stop that one first. This copy of its folder is outdated now, and votes \
         only after a leader has admitted it. {SEPARATE_COPY}",
        before.address()
    ))
}

/// Checks that a stopped node has left its former address, if a person has entered another one in a file.
///
/// # Errors
/// A process of the node answers there. The folder is then marked as an outdated copy.
pub fn check_edited_address(config: &Arc<ClusterConfig>, node: &Member) -> Result<(), String> {
    match Files::REAL.last_address(&config.folder_of(node.id), node.id) {
        Some(before) if before.address() != node.address() && !runs(config, node.id) => check_left(config, &before),
        _ => Ok(()),
    }
}

/// Marks the folder of a node as a copy whose original has run since.
pub(crate) fn mark_as_outdated(config: &ClusterConfig, id: NodeId) -> Result<(), String> {
    write_durably(&config.folder_of(id).join(OUTDATED), "")
}

/// Reports whether the folder of a node is marked as a copy whose original has run since.
pub fn is_outdated_copy(config: &ClusterConfig, id: NodeId) -> bool {
    config.folder_of(id).join(OUTDATED).exists()
}

/// Repeats a question to the contact until it succeeds. Returns the last error otherwise.
async fn at_any_backend<T, F: Future<Output = Result<T, String>>>(ask: impl Fn() -> F) -> Result<T, String> {
    let until = Instant::now() + PATIENCE;
    for _ in 1..BACKENDS_MAX {
        match ask().await {
            Err(_) if Instant::now() < until => sleep(PAUSE).await,
            answer => return answer,
        }
    }
    ask().await
}

/// Listens on the first of these ports that is free, and gives it to the node.
fn open_port(
    config: &ClusterConfig,
    node: &mut Member,
    ports: &[u16],
    listen: Option<IpAddr>,
) -> Result<TcpListener, String> {
    if listen.is_none() && !node.is_local() {
        return Err(format!("the other nodes must reach this one at {}: add --listen 0.0.0.0", node.host));
    }
    let listen = listen.unwrap_or(node.loopback());
    config.check_listen(listen)?;
    for port in ports {
        node.port = *port;
        match TcpListener::bind((listen, *port)) {
            Ok(listener) => return Ok(listener),
            Err(error) if ports.len() > 1 && error.kind() == ErrorKind::AddrInUse => {}
            Err(error) => return Err(format!("this node cannot listen on port {port} of {listen}: {error}")),
        }
    }
    Err(format!("{listen} has no free port"))
}

/// Returns the certificate of the node if the cluster uses TLS. Checks that the others will accept it.
fn certificate(config: &ClusterConfig, node: &Member) -> Result<Option<Arc<Identity>>, String> {
    let tls = config.tls.as_ref();
    tls.map(|tls| Identity::accepted(tls, node.name())).transpose()
}

/// Waits until no other process chooses a node of this folder. Returns the lock, which must live until the folder of the node is locked.
pub(crate) fn lock(config: &ClusterConfig) -> Result<File, String> {
    Files::REAL.make_private(&config.joined_folder())?;
    let path = config.joined_folder().join(LOCK);
    let locked = File::create(&path).and_then(|file| file.lock().map(|()| file));
    locked.map_err(|error| format!("{}: {error}", path.display()))
}

/// Returns the node that an earlier start with these options has made in this folder, if there is one.
pub(crate) fn earlier_node(config: &Arc<ClusterConfig>, join: Option<&Join>) -> Result<Option<Member>, String> {
    let nodes: Result<Vec<Member>, _> = config.joined().into_iter().map(|id| config.node(id)).collect();
    let mut nodes = nodes.map_err(|error| error.to_string())?;
    let advertise = join.and_then(|join| join.advertise.as_ref());
    if let Some((host, port)) = advertise {
        nodes.retain(|node| node.host == *host && port.is_none_or(|port| port == node.port));
    }
    // The same command starts a further node while the first one runs.
    if join.is_some() && advertise.is_none_or(|(_, port)| port.is_none()) {
        nodes.retain(|node| !runs(config, node.id));
    }
    let book = AddressBook::open(config);
    Ok(nodes.into_iter().min_by_key(|node| (runs(config, node.id), !book.is_member(node.id))))
}

/// Reports whether a process has locked the folder of a node.
pub fn runs(config: &ClusterConfig, id: NodeId) -> bool {
    let lock = File::open(config.folder_of(id).join(LOCK));
    lock.is_ok_and(|lock| matches!(lock.try_lock(), Err(TryLockError::WouldBlock)))
}

/// Checks that `cluster.toml` lists the nodes that have founded the cluster of another node.
pub(crate) fn check_founders(config: &ClusterConfig, roster: &Roster) -> Result<(), String> {
    if roster.founders == config.members() {
        return Ok(());
    }
    Err(format!(
        "cluster.toml lists the nodes {}, but the cluster was founded by {}. Put that list back. To change the members, use `ftq node --join` and `ftq client members`",
        node_numbers(config.members()),
        node_numbers(roster.founders.iter().copied())
    ))
}

/// Writes a file that only its owner can read. After a crash, it is complete or missing.
pub(crate) fn write_durably(file: &Path, text: &str) -> Result<(), String> {
    Files::REAL.make_private(system::folder_of(file))?;
    let new = file.with_extension(format!("new-{}", std::process::id()));
    let write = || -> io::Result<()> {
        let mut output = os::private_file().write(true).create(true).truncate(true).open(&new)?;
        output.write_all(text.as_bytes())?;
        output.sync_all()?;
        fs::rename(&new, file)
    };
    let written = write().inspect_err(|_| drop(fs::remove_file(&new)));
    written.map_err(|error| format!("{}: {error}", file.display()))?;
    Files::REAL.flush(system::folder_of(file))
}
