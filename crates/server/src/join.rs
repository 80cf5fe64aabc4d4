//! Makes a new node a member of a running cluster, for `ftq node --join`.
//!
//! 1. Without a `cluster.toml`, the node fetches the settings and the founders, and writes the file.
//! 2. It opens its port, and asks the leader to add this address. The leader commits the plan, with a free number.
//! 3. It stores its number and address in `joined/`, and boots with an empty disk. The leader does the rest.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Write as _};
use std::net::{IpAddr, TcpListener};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use raft_core::{NodeId, Standing};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep};

use crate::address_book::AddressBook;
use crate::admin::{self, Inquiry, Newcomer, Order, Search};
use crate::config::{ClusterConfig, DEFAULT_PORT, Member, quoted};
use crate::files::{Files, LOCK};
use crate::os;
use crate::roster::{Roster, numbers};
use crate::tls::Identity;

/// The environment variable with the cluster's secret, for a node that joins without a `cluster.toml`.
pub const SECRET_VARIABLE: &str = "FTQUEUE_SECRET";
/// The time in which a leader must accept the node.
const PATIENCE: Duration = Duration::from_secs(30);
/// The time in which the named node must open its port. It may be starting, too.
const CONTACT_MAX: Duration = Duration::from_secs(5);

/// The options of `ftq node --join`.
#[derive(Clone, Debug)]
pub struct Join {
    /// The host and port of any node of the cluster.
    pub contact: (String, u16),
    /// The host at which others reach the new node, and its port. By default, the address from which it reaches the contact, and a free port.
    pub advertise: Option<(String, Option<u16>)>,
    /// A file with the cluster's secret.
    pub secret_file: Option<PathBuf>,
    /// What the node shall become.
    pub goal: Standing,
    /// Its priority in elections.
    pub priority: Option<u8>,
}

impl Join {
    /// Writes `cluster.toml` with the settings of the cluster.
    pub(crate) fn fetch_config(&self, file: &Path) -> Result<(), String> {
        let secret = match &self.secret_file {
            Some(file) => os::read_short(file)?,
            None => std::env::var(SECRET_VARIABLE).unwrap_or_default(),
        };
        let secret = format!("secret = {}\n", quoted(secret.trim_end()));
        let folder = folder_of(file);
        let parse = |text: &str| ClusterConfig::parse(text, folder).map_err(|error| error.to_string());
        let contact = Member {
            id: NodeId(1),
            ..self.contact()
        };
        let mut unknown = parse(&format!(
            "{secret}name = \"?\"\nmade_ms = 0\n[[node]]\n{}",
            contact.to_toml()
        ))?;
        unknown.name.clear();
        let settings = os::block_on(async {
            self.own_host().await?;
            let asked = async { Inquiry::open(&unknown, &self.contact()).await?.0.settings().await };
            asked.await.map_err(|why| {
                self.failed(&format!(
                    "{why}. Give the cluster's secret with --secret-file or {SECRET_VARIABLE}. If the cluster uses TLS, copy its cluster.toml to {}",
                    file.display()
                ))
            })
        })??;
        let text = format!(
            "# The configuration of an FTQueue cluster, as `ftq node --join` has fetched it.\n\n{secret}{settings}"
        );
        parse(&text)?;
        write_durably(file, &text)
    }

    /// Makes the node a member, unless it is one. Returns it with its open port.
    pub(crate) fn enter(
        &self,
        config: &Arc<ClusterConfig>,
        id: Option<NodeId>,
        listen: Option<IpAddr>,
    ) -> Result<(Member, TcpListener), String> {
        let book = AddressBook::open(config);
        let (node, listener) = os::block_on(async {
            let host = self.own_host().await?;
            let (_, roster) = Inquiry::open(config, &self.contact())
                .await
                .map_err(|why| self.failed(&why.0))?;
            check_founders(config, &roster)?;
            book.learn(&roster);
            let mut search = Search::default();
            if search.find_leader(&book).await.is_none() {
                let why = search
                    .upgrade_advice()
                    .unwrap_or_else(|| "no leader answers".to_owned());
                tracing::warn!("this node waits to join: {why}");
            }
            let roster = admin::list(&book, PATIENCE)
                .await
                .map_err(|why| self.failed(&why.to_string()))?;
            let (mut node, listener) = self.open_port(config, &roster, id, host, listen)?;
            // A member that cannot start would hold up all further changes.
            config
                .tls
                .as_ref()
                .map(|files| Identity::watch(files, Some(node.name())))
                .transpose()?;
            match roster
                .member_at(&node)
                .filter(|member| id.is_none_or(|id| id.0 == member.id))
            {
                Some(member) => node = member.node(),
                None => {
                    let newcomer = Newcomer {
                        id,
                        address: Some((node.host.clone(), node.port)),
                        priority: self.priority,
                    };
                    let goals = admin::submit(&book, &Order::Add(vec![newcomer], self.goal), PATIENCE).await;
                    node.id = goals.map_err(|why| self.failed(&why.to_string()))?[0].0;
                    node.priority = self.priority.unwrap_or(node.priority);
                }
            }
            Ok::<_, String>((node, listener))
        })??;
        let id = node.id;
        let written = write_durably(&config.joined_file(id), &node.to_toml());
        written.map_err(|why| format!("{why}. The cluster expects {id}: repeat the command with --id {}", id.0))?;
        tracing::info!("this node has joined as {id}, at {}", node.address());
        Ok((node, listener))
    }

    /// Chooses the address of the node, and listens there.
    fn open_port(
        &self,
        config: &ClusterConfig,
        roster: &Roster,
        id: Option<NodeId>,
        own: IpAddr,
        listen: Option<IpAddr>,
    ) -> Result<(Member, TcpListener), String> {
        let (host, port) = match (self.advertise.clone(), id.and_then(|id| roster.member(id))) {
            (Some((host, port)), member) => (host, port.or(member.map(|member| member.port))),
            (None, Some(member)) => (member.host.clone(), Some(member.port)),
            (None, None) => (
                listen
                    .filter(|listen| !listen.is_unspecified())
                    .unwrap_or(own)
                    .to_string(),
                None,
            ),
        };
        let mut node = Member::at(NodeId::NOBODY, host, 0);
        if listen.is_none() && !node.is_local() {
            return Err(format!(
                "the other nodes must reach this one at {}: add --listen 0.0.0.0",
                node.host
            ));
        }
        let listen = listen.unwrap_or(node.loopback());
        config.check_listen(listen)?;
        // On the machine of the contact, the ports after its own are the likeliest to be meant for this cluster.
        let first = if node.is_local() { self.contact.1 } else { DEFAULT_PORT };
        let former: Vec<Member> = config
            .joined()
            .into_iter()
            .filter_map(|id| config.node(id).ok())
            .collect();
        for next in port.map_or(first..=u16::MAX, |port| port..=port) {
            node.port = next;
            // A node that is down keeps its port.
            let mut others = roster
                .members
                .iter()
                .map(|member| member.node())
                .chain(config.nodes.iter().chain(&former).cloned());
            let is_same = |other: Member| {
                other.port == next && (other.name() == node.name() || (other.is_local() && node.is_local()))
            };
            if port.is_none() && others.any(is_same) {
                continue;
            }
            match TcpListener::bind((listen, next)) {
                Ok(listener) => return Ok((node, listener)),
                Err(error) if port.is_none() && error.kind() == ErrorKind::AddrInUse => {}
                Err(error) => return Err(format!("this node cannot listen on port {next} of {listen}: {error}")),
            }
        }
        Err(format!("{listen} has no free port"))
    }

    /// Waits until the contact accepts a connection. Returns the address from which this machine reaches it.
    async fn own_host(&self) -> Result<IpAddr, String> {
        let (contact, until) = (self.contact(), Instant::now() + CONTACT_MAX);
        loop {
            let connected = tokio::time::timeout(CONTACT_MAX, TcpStream::connect((contact.name(), contact.port))).await;
            let connected = connected.unwrap_or_else(|_| Err(ErrorKind::TimedOut.into()));
            match connected.and_then(|stream| Ok((stream.local_addr()?.ip(), stream.peer_addr()?.ip()))) {
                Ok((own, theirs)) => return Ok(if theirs.is_loopback() { theirs } else { own }),
                Err(_) if Instant::now() < until => sleep(Duration::from_millis(100)).await,
                Err(error) => return Err(self.failed(&format!("{error}. Name the host and port of a node that runs"))),
            }
        }
    }

    fn contact(&self) -> Member {
        Member::at(NodeId::NOBODY, self.contact.0.clone(), self.contact.1)
    }

    fn failed(&self, why: &str) -> String {
        format!(
            "this node cannot join the cluster at {}: {why}",
            self.contact().address()
        )
    }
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
    Ok(nodes
        .into_iter()
        .min_by_key(|node| (runs(config, node.id), !book.is_member(node.id))))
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
        numbers(config.members()),
        numbers(roster.founders.iter().copied())
    ))
}

fn folder_of(file: &Path) -> &Path {
    file.parent()
        .filter(|folder| *folder != Path::new(""))
        .unwrap_or(Path::new("."))
}

/// Writes a file that only its owner can read. After a crash, it is complete or missing.
fn write_durably(file: &Path, text: &str) -> Result<(), String> {
    Files::REAL.make_private(folder_of(file))?;
    let new = file.with_extension(format!("new-{}", std::process::id()));
    let write = || -> io::Result<()> {
        let mut output = OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(true)
            .mode(0o600)
            .open(&new)?;
        output.write_all(text.as_bytes())?;
        output.sync_all()?;
        fs::rename(&new, file)
    };
    let written = write().inspect_err(|_| drop(fs::remove_file(&new)));
    written.map_err(|error| format!("{}: {error}", file.display()))?;
    Files::REAL.flush(folder_of(file))
}
