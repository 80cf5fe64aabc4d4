//! The state that a node has only as leader, and how much it sends to each follower at once.
//!
//! The leader *probes* each follower first: it sends one append at a time until it has found the last index at which the logs agree.
//! Then it *pipelines*: it sends further appends without waiting, and assumes that the follower accepts the earlier ones. If the
//! follower refuses one, the leader probes again.
//!
//! A heartbeat has the index of the last sent entry. If an append before it was lost, the follower refuses the heartbeat, and the
//! leader sends the entries again. So no append needs a timer of its own.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::extensions::check_quorum::Contact;
use super::extensions::joint_consensus::CatchUp;
use super::extensions::reads::PendingRead;
use super::quorum::{Needed, Seats, reached};
use super::snapshot_transfer::SnapshotTransfer;
use crate::{
    APPEND_BYTES_MAX, APPEND_ENTRIES_MAX, CommitHold, Duration, Entry, INFLIGHT_APPENDS_MAX, INFLIGHT_BYTES_MAX,
    LogIndex, Machine, NodeId, Progress, ReadRound, Snapshot,
};

/// The state of a leader.
///
/// The module `serialize` stores or rebuilds the fields that serde skips, here and in [`Peer`].
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Leader {
    /// The votes it was elected with.
    pub(super) votes: Vec<NodeId>,
    /// The index of the first entry of its term.
    pub(super) term_start: LogIndex,
    /// The progress of each follower, in ascending order.
    pub(super) progress: Vec<Progress>,
    /// The sending state for each follower, in the same order.
    pub(super) peers: Vec<Peer>,
    /// Whether the next flush must send a message to every follower.
    pub(super) heartbeat_due: bool,
    /// Whether more copies may exist than at the last count.
    pub(super) recount: bool,
    /// The last round that has started.
    pub(super) round: ReadRound,
    /// Whether reads wait for a round that has not started.
    pub(super) round_due: bool,
    /// The last round that was reported as confirmed.
    pub(super) confirmed: ReadRound,
    /// The waiting reads, oldest first.
    pub(super) reads: VecDeque<PendingRead>,
    /// Older snapshots that the leader still sends to followers, although it has a newer one itself. At most one for each
    /// follower.
    pub(super) sending: Vec<Snapshot>,
    /// The last reported reason why an entry is not committed, with the entry's index.
    pub(super) explained: Option<(LogIndex, CommitHold)>,
    /// The sizes of the majorities that a commit needs.
    #[serde(skip)]
    pub(super) needed: Needed,
    /// The majorities in which the leader itself counts.
    #[serde(skip)]
    pub(super) own_seats: Seats,
    /// Whether it steps down when its configuration is committed.
    #[serde(skip)]
    pub(super) is_leaving: bool,
    /// Whether a follower that has lost its disk may still be catching up.
    #[serde(skip)]
    pub(super) awaits_rejoin: bool,
    /// For how long no majority had answered, at the last heartbeat.
    #[serde(skip)]
    pub(super) silence: Duration,
    #[serde(skip)]
    pub(super) catch_up: Option<CatchUp>,
}

/// The sending state for one follower.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Peer {
    mode: Mode,
    /// The appends in flight, oldest first: the index of the last entry of each, and its bytes. Empty while probing.
    inflight: VecDeque<(LogIndex, usize)>,
    /// The snapshot that the follower is receiving.
    pub(super) transfer: Option<SnapshotTransfer>,
    /// The number of questions about the progress of a snapshot in this term.
    pub(super) asked: u64,
    /// Whether the leader retains its log for this follower, which needs the entries after its snapshot.
    pub(super) log_is_kept: bool,
    /// Whether the follower has answered since the leader last dropped entries.
    pub(super) heard: bool,
    /// Whether the follower gave no answer between the last two times that the leader dropped entries, nor since then.
    pub(super) silent: bool,
    /// The latest round that the follower has answered.
    pub(super) answered_round: ReadRound,
    /// The majorities in which the follower counts.
    #[serde(skip)]
    pub(super) seats: Seats,
    #[serde(skip)]
    pub(super) contact: Contact,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Mode {
    /// One append at a time, until the leader knows where the logs agree.
    Probe { sent: bool },
    /// As many appends as the limits allow.
    Pipeline,
}

impl Leader {
    /// Returns the position of a follower in `progress` and `peers`.
    #[inline]
    pub(super) fn position(&self, id: NodeId) -> Option<usize> {
        self.progress.iter().position(|progress| progress.id == id)
    }

    /// Forgets everything that the follower at `position` has acknowledged.
    pub(super) fn forget_progress(&mut self, position: usize, next_index: LogIndex) {
        let progress = &mut self.progress[position];
        (progress.next_index, progress.match_index, progress.inflight_bytes) = (next_index, LogIndex::ZERO, 0);
        self.peers[position] = Peer { asked: self.peers[position].asked, ..Peer::new() };
    }

    /// Returns the index of the last entry that a majority has durably, but at least `committed`.
    #[inline]
    pub(super) fn held_by_majority(&self, own_copy: LogIndex, committed: LogIndex) -> LogIndex {
        let followers = self
            .peers
            .iter()
            .zip(&self.progress)
            .map(|(peer, progress)| (peer.seats, progress.match_index.0));
        LogIndex(reached(
            self.needed,
            committed.0,
            (self.own_seats, own_copy.0),
            followers,
        ))
    }

    /// Starts the round for which reads wait, if there is one. Returns the round that appends carry now.
    #[inline]
    pub(super) fn start_read_round(&mut self, quiet_commit: bool) -> ReadRound {
        if std::mem::take(&mut self.round_due) {
            self.round = ReadRound(self.round.0.saturating_add(1));
            self.heartbeat_due = true;
        }
        if quiet_commit && self.reads.is_empty() {
            ReadRound::NONE
        } else {
            self.round
        }
    }

    /// Returns the latest round that a majority has answered. The leader answers its own rounds at once, also the next one.
    pub(super) fn confirmed_round(&self) -> ReadRound {
        let own = self.round.0.saturating_add(u64::from(self.round_due));
        let others = self.peers.iter().map(|peer| (peer.seats, peer.answered_round.0));
        ReadRound(reached(self.needed, 0, (self.own_seats, own), others))
    }

    /// Returns for how long no majority has answered; the longest duration if too few followers count at all.
    pub(super) fn silence_of_majority(&self) -> Duration {
        let others = self
            .peers
            .iter()
            .map(|peer| (peer.seats, u64::MAX - peer.contact.silence.0));
        Duration(u64::MAX - reached(self.needed, 0, (self.own_seats, u64::MAX), others))
    }

    /// Records that the follower at `position` has installed a snapshot up to `match_index`. Returns whether this is new. It cannot commit
    /// anything, because a snapshot contains only committed entries.
    pub(super) fn record_installed(&mut self, position: usize, match_index: LogIndex) -> bool {
        let (progress, peer) = (&mut self.progress[position], &mut self.peers[position]);
        progress.next_index = progress.next_index.max(match_index.next());
        peer.note_matched(progress, match_index);
        let is_news = match_index > progress.match_index;
        progress.match_index = progress.match_index.max(match_index);
        is_news
    }
}

impl Peer {
    pub(super) fn new() -> Peer {
        Peer {
            mode: Mode::Probe { sent: false },
            inflight: VecDeque::new(),
            transfer: None,
            asked: 0,
            log_is_kept: false,
            heard: false,
            silent: false,
            answered_round: ReadRound(0),
            seats: 0,
            contact: Contact::default(),
        }
    }

    /// Returns how many entries of `tail` to send next, and their bytes. It is 0 if enough is in flight.
    #[inline]
    pub(super) fn next_batch<M: Machine>(&self, inflight_bytes: usize, tail: &[Entry<M::Command>]) -> (usize, usize) {
        match self.mode {
            Mode::Probe { sent: true } => return (0, 0),
            Mode::Pipeline if self.inflight.len() >= INFLIGHT_APPENDS_MAX => return (0, 0),
            _ => {}
        }
        let room = INFLIGHT_BYTES_MAX.saturating_sub(inflight_bytes).min(APPEND_BYTES_MAX);
        let (mut count, mut bytes) = (0, 0_usize);
        for entry in tail.iter().take(APPEND_ENTRIES_MAX) {
            let with_entry = bytes.saturating_add(entry.wire_bytes::<M>());
            // A command over the limit is sent alone, when nothing else is in flight.
            let alone = count == 0 && self.inflight.is_empty();
            if with_entry > room && !alone {
                break;
            }
            bytes = with_entry;
            count += 1;
        }
        (count, bytes)
    }

    /// Records that an append with `count` entries was sent.
    #[inline]
    pub(super) fn note_sent(&mut self, progress: &mut Progress, count: usize, bytes: usize) {
        if count == 0 {
            return;
        }
        match &mut self.mode {
            Mode::Probe { sent } => *sent = true,
            Mode::Pipeline => {
                let last = LogIndex(progress.next_index.prev().0.saturating_add(count as u64));
                self.inflight.push_back((last, bytes));
                progress.inflight_bytes = progress.inflight_bytes.saturating_add(bytes);
                progress.next_index = last.next();
            }
        }
    }

    /// Forgets the appends in flight up to `match_index`, which the follower has. Returns whether this ended the probing.
    #[inline]
    pub(super) fn note_matched(&mut self, progress: &mut Progress, match_index: LogIndex) -> bool {
        while let Some((_, bytes)) = self.inflight.pop_front_if(|&mut (last, _)| last <= match_index) {
            progress.inflight_bytes = progress.inflight_bytes.saturating_sub(bytes);
        }
        let resumed = match_index.next() >= progress.next_index && self.mode != Mode::Pipeline;
        if resumed {
            self.mode = Mode::Pipeline;
        }
        resumed
    }

    /// Judges the follower's refusal of an append after `refused`. Returns the lowest index from which to send again, or `None` if the
    /// refusal is outdated.
    pub(super) fn lowest_retry(&self, progress: &mut Progress, refused: LogIndex) -> Option<LogIndex> {
        let outdated = match self.mode {
            Mode::Probe { .. } => refused.next() != progress.next_index,
            Mode::Pipeline => refused >= progress.next_index,
        };
        if outdated {
            return None;
        }
        if refused <= progress.match_index && self.contact.is_rejoining() {
            // That acknowledgement was a late one, from before the follower lost its disk.
            progress.match_index = LogIndex::ZERO;
        }
        // A refusal of acknowledged entries is usually a late message. The leader believes it only if it has sent nothing after these
        // entries. In this way a follower whose disk was wiped, against all rules, receives its log again.
        if refused == progress.match_index && refused.next() == progress.next_index {
            return Some(LogIndex(1));
        }
        (refused > progress.match_index).then_some(progress.match_index.next())
    }

    /// Records that the follower has answered a message of this round. Returns whether it is the first answer to the round.
    ///
    /// A reply that does not accept the leader answers a message of an older term. This may be an earlier term of the same leader, whose
    /// rounds had the same numbers. So such a reply `confirms` nothing.
    #[inline]
    pub(super) fn note_answer(&mut self, round: ReadRound, confirms: bool) -> bool {
        (self.heard, self.silent) = (true, false);
        if !confirms {
            return false;
        }
        self.contact.silence = Duration(0);
        let is_first = round > self.answered_round;
        self.answered_round = self.answered_round.max(round);
        is_first
    }

    /// Forgets the appends in flight, and starts to probe where the logs agree.
    pub(super) fn probe(&mut self, progress: &mut Progress) {
        progress.inflight_bytes = 0;
        self.inflight.clear();
        self.mode = Mode::Probe { sent: false };
    }
}
