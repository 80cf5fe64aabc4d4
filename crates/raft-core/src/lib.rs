#![cfg_attr(doc, doc = include_str!("../README.md"))]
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
//! there on, the follower replaces conflicting entries with the leader's. So if two logs have an entry with the same index and term,
//! they are equal up to this entry.
//!
//! **Commitment (§5.3, §5.4.2).** An entry of the leader's own term is committed when it is durable on a majority, and all
//! entries before it are committed with it. Every leader of a later term has them, because one of its voters has them. A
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
//! [`Raft::new`] switches on all [`Features`]; [`NodeSettings::features`] can switch them off.
//! [`Feature::source`] tells which are FTQueue's own. Numbers without § refer to Ongaro's dissertation, *Consensus:
//! Bridging Theory and Practice*.
//!
//! **Leaders that stay (9.6, 6.2, 4.2.3).** Before a node starts a term, it asks whether a majority would vote for it. Nodes that hear a
//! leader refuse. So a node that was cut off deposes nobody. In return, a leader that hears no majority steps down. FTQueue adds that election
//! timeouts grow with the delays that a node measures.
//!
//! **Quiet commits (FTQueue's own).** A follower does not answer a heartbeat that only advances its commit index.
//!
//! **Transfer (3.10).** [`Input::TransferLeadership`] makes another node leader without a timeout.
//!
//! **Members that change (§6, chapter 4).** [`Input::ChangeMembers`] adds and removes any nodes at once; see [`Configuration`]. Boot a new
//! node with an empty disk and the same founders as the others.
//!
//! # How to drive it
//!
//! 1. [`Raft::new`] creates a node from its [`NodeSettings`], the contents of its disk, and a [`Machine`].
//! 2. The host calls [`Raft::step`] for every input, with the current instant. When [`Raft::deadline`] is reached, the input
//!    is [`Input::Tick`].
//! 3. The host carries out what it finds in the [`Outbox`]: it starts the writes in their order, sends the messages, and
//!    gives the outcomes to its clients.
//! 4. The host reports each finished write as [`Input::Persisted`].
//!
//! A host with several inputs at hand calls [`Raft::take`] for each and [`Raft::flush`] once. They then share one write, and
//! one message for each follower.
//!
//! The core has no clock, thread or I/O, and no randomness except from the seed in its settings: the same calls give the
//! same results on every platform. Instants decide when the core acts, never what is true. A wrong clock can cost the
//! cluster its leader, but never an entry. No input makes the core panic, and it refuses messages that no correct node can
//! have sent before they change anything. On request, it reports each decision as an [`Event`] with its reason. [`Raft::view`] shows the
//! whole state.
//!
//! To restart a node, call [`Raft::new`] with its disk and a new machine, and drop the writes of the old node that have not finished. The
//! crate's `examples/kv.rs` does that with files, and also shows a read, a snapshot and a client that retries.
//!
//! # If no leader is elected
//!
//! - Report each finished write with [`Input::Persisted`]. A node neither asks for votes nor gives one before that.
//! - List every founder in [`NodeSettings::founders`], the node itself too. Otherwise it waits, without any event, until a leader
//!   adds it.
//! - Start every founder. A new cluster waits until all have answered, because an absent founder may have data.
//! - Give a single founder two seconds. It first listens for other nodes, for four election timeouts.
//! - If a majority has lost its data, the cluster waits for ever, because committed entries may be lost. Only a person can accept that:
//!   stop all nodes, and start each with a copy of the most up-to-date disk.
//! - Switch on [`NodeSettings::reports_events`]: the events give the reason for each decision.
//!
//! # Types that grow
//!
//! A new feature can add variants to [`Payload`], [`Message`], [`Input`], [`Outcome`], [`EmptyDisk`], [`Role`], [`Event`], [`Feature`], [`Revision`],
//! and to the enums of reasons, rules and errors. So give each `match` on them a `_` arm. They are not marked `#[non_exhaustive]`, because this would break the
//! programs that match them completely today.
//!
//! [`Config`], [`Options`], [`Recovered`] and [`Timing`] get no further fields, so a program can write them as literals. New settings go into
//! [`NodeSettings`]. [`Rules`], [`Features`] and [`View`] can get fields, so end their literals with `..Default::default()` and their
//! patterns with `..`.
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
//! - Empty disks do not show whether a cluster is new. If all founders have lost their data, they start a second
//!   history, although a node that joined later may still have the first. The core does not notice that. So record the
//!   first start outside of the node's disk, and pass [`EmptyDisk::Wiped`] from then on.
//! - [`Rules`] can switch off parts of the protocol, to show what they are for, and [`Edits`] can replace its deciding lines.
//!   Then no guarantee holds, except that the core does not panic.

#![deny(clippy::disallowed_methods, clippy::disallowed_types, clippy::disallowed_macros)]

mod compat;
mod config;
mod decider;
mod decisions;
mod edit;
mod event;
mod ids;
mod io;
mod line;
mod machine;
mod membership;
mod message;
mod options;
mod raft;
mod recovered;
mod rules;
mod settings;
mod snapshot;
mod source;
mod text;
mod timing;
mod view;

pub use compat::{ExtendedConfig, Revision};
pub use config::{
    APPEND_BYTES_MAX, APPEND_ENTRIES_MAX, APPLY_ENTRIES_MAX, COMPACT_AFTER_ENTRIES, Config, INFLIGHT_APPENDS_MAX,
    INFLIGHT_BYTES_MAX, KEPT_FOR_TRANSFER, KEPT_FOR_TRANSFER_ENTRIES_MAX, MEMBERS_MAX, PENDING_REQUESTS_MAX,
    SNAPSHOT_BYTES_MAX, SNAPSHOT_PART_BYTES, SNAPSHOT_PART_BYTES_MAX, SNAPSHOT_PARTS_INFLIGHT_MAX,
};
pub use decider::Difference;
pub use decisions::Line;
pub use edit::{EDIT_OPERATIONS_MAX, EDITED_TIMEOUT_MS_MAX, Edit, EditOperation, Edits, Operator};
pub use event::{
    AppendRefusal, ChangeHold, CommitHold, Delay, Event, FollowReason, IgnoreReason, LeadershipEvent, Malformed,
    MembershipEvent, RejoinEnd, TransferReason, VoteRefusal,
};
pub use ids::{Duration, Instant, LogIndex, NodeId, Term};
pub use io::{HardState, Input, Outbox, Outcome, Persist, PersistId, Ticket};
pub use line::ValueKind;
pub use machine::Machine;
pub use membership::{ADDRESS_BYTES_MAX, Change, Configuration, Member, Refusal, Standing};
pub use message::{
    AppendEntries, AppendEntriesReply, AppendOutcome, Entry, InstallOutcome, InstallSnapshot, InstallSnapshotReply,
    Message, Payload, PreVote, PreVoteReply, ReadRound, Rejoin, RejoinReply, RequestVote, RequestVoteReply,
};
pub use options::{EmptyDisk, Feature, Features, Options, PRIORITY_DEFAULT, PRIORITY_MAX};
pub use raft::{BootError, Raft, STRETCH_TENTHS_MAX, STRETCH_TENTHS_MIN};
pub use recovered::Recovered;
pub use rules::{Rule, Rules};
pub use settings::NodeSettings;
pub use snapshot::{Snapshot, SnapshotContents};
pub use source::{Origin, Source};
pub use timing::{TIMEOUT_MAX, Timing, TimingError, TimingWarning};
pub use view::{Progress, Role, View};
