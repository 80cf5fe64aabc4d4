//! Raft consensus as a pure function: inputs and instants go in; messages, writes, answers and the reason for every
//! decision come out.
//!
//! # The protocol
//!
//! A cluster stores one log of commands on several nodes. Each node applies the log, in order, to its own copy of a
//! deterministic state machine, so all copies pass through the same states. The protocol makes the logs agree, although
//! nodes crash and restart, and the network loses, delays, duplicates and reorders messages. The cluster works as long as
//! a majority of its nodes is running and connected. Section numbers refer to Ongaro and Ousterhout, *In Search of an
//! Understandable Consensus Algorithm (extended version)*.
//!
//! **Terms and elections (§5.1, §5.2).** Time is divided into numbered terms. Each term has at most one leader. A node that
//! sees a higher term adopts it and becomes a follower. A follower that receives nothing from a leader until its election
//! timeout starts a new term and asks all other nodes for their votes. A node votes once in each term, and only for a
//! candidate whose log is at least as up to date as its own (§5.4.1): the log with the later last term wins; if the last
//! terms are equal, the longer log. A candidate with the votes of a majority becomes leader. If votes are split, one of the
//! candidates times out before the others and starts the next election, because timeouts are random.
//!
//! **Replication (§5.3).** Only the leader accepts commands. It appends each command to its log as an entry of its term, and
//! sends the entry in AppendEntries, with the index and the term of the previous entry. A follower that does not have this
//! previous entry refuses. The leader then retries from an earlier index, a whole term at a time, until the logs agree. From
//! there on, the follower replaces its log with the leader's. So if two logs have an entry with the same index and term,
//! they are equal up to this entry.
//!
//! **Commitment (§5.3, §5.4.2).** An entry of the leader's own term is committed when it is durable on a majority, and all
//! entries before it are committed with it. Every later leader has these entries, because one of its voters has them. A
//! leader never commits entries of older terms by counting copies (figure 8 shows why). It therefore starts its term with an
//! entry without a command, a *no-op*, instead of waiting for a client. Followers learn the commit index from the next
//! AppendEntries.
//!
//! **Reads (§8).** A read needs no log entry. The leader notes its commit index, waits until a majority confirms that it is
//! still the leader, and answers when its machine has applied the log up to that index. A new leader first commits an entry
//! of its own term.
//!
//! **Snapshots (§7).** Without snapshots the log would grow forever. A node regularly saves the state of its machine, and
//! later drops the entries that led to this state. A follower that needs a dropped entry receives the snapshot instead, and
//! continues from there.
//!
//! **Durability (figure 2).** A vote, an acknowledgement and the node's own copy of an entry count only if they survive a
//! crash. The core requests a write and continues to work. It withholds every message that depends on the write until the
//! host reports the write as durable. A leader sends entries before they are durable on its own disk, but does not count its
//! own copy until then.
//!
//! # Extensions
//!
//! [`Raft::boot_with`] takes [`Options`] beside the [`Config`]. By default, they switch on all [`Features`]. [`Raft::boot`] uses none of
//! them. Most come from Ongaro's dissertation, *Consensus: Bridging Theory and Practice*.
//!
//! **Leaders that stay (9.6, 6.2, 4.2.3).** Before a node starts a term, it asks whether a majority would vote for it. Nodes that hear a
//! leader refuse. So a node that was cut off deposes nobody. In return, a leader that hears no majority steps down. Election timeouts grow
//! with the delays that a node measures.
//!
//! **Quiet commits.** A follower does not answer a heartbeat that only advances its commit index.
//!
//! **Transfer (3.10).** [`Input::TransferLeadership`] makes another node leader without a timeout.
//!
//! **Members that change (chapter 4).** [`Input::ChangeMembers`] adds and removes any nodes at once; see [`Configuration`]. Boot a new
//! node with an empty disk and the same founders as the others.
//!
//! # How to drive it
//!
//! 1. [`Raft::boot`] creates a node from the contents of its disk.
//! 2. The host calls [`Raft::step`] for every input, with the current instant. When [`Raft::deadline`] is reached, the input
//!    is [`Input::Tick`].
//! 3. The host carries out what it finds in the [`Outbox`]: it starts the writes in their order, sends the messages, and
//!    gives the outcomes to its clients.
//! 4. The host reports each finished write as [`Input::Persisted`].
//!
//! A host with several inputs at hand calls [`Raft::take`] for each and [`Raft::flush`] once. They then share one write, and
//! one message for each follower.
//!
//! The core has no clock, thread or I/O, and no randomness except from the seed in its [`Config`]: the same calls give the
//! same results on every platform. Instants decide when the core acts, never what is true. A wrong clock can cost the
//! cluster its leader, but never an entry. No input makes the core panic, and it refuses messages that no correct node can
//! have sent before they change anything. It reports each decision as an [`Event`] with its reason. [`Raft::view`] shows the
//! whole state.
//!
//! A cluster of one node, with a vector as its disk:
//!
//! ```
//! use raft_core::*;
//!
//! #[derive(Debug)]
//! struct Sum(u64);
//!
//! impl Machine for Sum {
//!     type Command = u64;
//!     type Output = u64;
//!
//!     fn apply(&mut self, _: LogIndex, command: &u64) -> u64 {
//!         self.0 += command;
//!         self.0
//!     }
//!
//!     fn snapshot(&self) -> Vec<u8> {
//!         self.0.to_le_bytes().into()
//!     }
//!
//!     fn restored(&self, snapshot: &[u8]) -> Option<Sum> {
//!         snapshot.try_into().ok().map(|bytes| Sum(u64::from_le_bytes(bytes)))
//!     }
//!
//!     fn wire_bytes(_: &u64) -> usize {
//!         8
//!     }
//! }
//!
//! let id = NodeId(1);
//! let config = Config {
//!     id,
//!     members: vec![id],
//!     timing: Timing::default(),
//!     seed: 1,
//!     rules: Rules::default(),
//!     compact_after: COMPACT_AFTER_ENTRIES,
//! };
//! let recovered = Recovered { hard_state: HardState::default(), snapshot: None, log: Vec::new() };
//! let mut out = Outbox::default();
//! let mut raft = Raft::boot(config, recovered, Sum(0), Instant(0), &mut out)?;
//!
//! let mut disk = Vec::new();
//! let mut write = |raft: &mut Raft<Sum>, out: &mut Outbox<u64, u64>| {
//!     for persist in std::mem::take(&mut out.persist) {
//!         disk.extend(persist.append);
//!         raft.step(Instant(0), Input::Persisted(persist.id), out);
//!     }
//! };
//! raft.step(raft.deadline(), Input::Tick, &mut out); // The election timeout: the node votes for itself.
//! write(&mut raft, &mut out); // Its vote is durable. It is a majority of one, so the node becomes leader.
//! write(&mut raft, &mut out); // The no-op that starts its term is durable, and so committed.
//! raft.step(Instant(0), Input::Propose { ticket: Ticket(7), command: 42 }, &mut out);
//! write(&mut raft, &mut out);
//! let applied = Outcome::Applied { index: LogIndex(2), output: 42 };
//! assert_eq!(out.outcomes.last(), Some(&(Ticket(7), applied)));
//! assert_eq!(disk.len(), 2);
//! # Ok::<(), BootError>(())
//! ```
//!
//! # Caveats
//!
//! - Without pre-vote, a node that receives nothing from the leader deposes it at every election timeout. Without check-quorum, a leader
//!   that receives nothing prevents every election. Both cost availability, never safety.
//! - Even with both, a cluster has no leader if every node that reaches a majority has a log that is out of date.
//! - A command may still be committed after its leader has crashed. If the client sends the command again, it may be applied
//!   twice, unless the machine recognizes it.
//! - The core trusts the other nodes to follow the protocol. It refuses malformed messages, but does not detect lies. It
//!   also trusts its disk: a disk that loses acknowledged writes breaks all guarantees above, unless the host empties it and
//!   says so with [`EmptyDisk`].
//! - [`Rules`] can switch off parts of the protocol, to show what they are for. Then no guarantee holds, except that the core
//!   does not panic.

#![deny(clippy::disallowed_methods, clippy::disallowed_types, clippy::disallowed_macros)]

mod config;
mod configuration;
mod event;
mod ids;
mod io;
mod machine;
mod message;
mod options;
mod raft;
mod rules;
mod snapshot;
mod text;
mod timing;
mod view;

pub use config::*;
pub use configuration::*;
pub use event::*;
pub use ids::*;
pub use io::*;
pub use machine::*;
pub use message::*;
pub use options::*;
pub use raft::*;
pub use rules::*;
pub use snapshot::*;
pub use timing::*;
pub use view::*;
