//! The operations that every core commits, and the queues to which it applies them.

use ftqueue::{Command, FtQueue, QueueId, Sequence, SessionId, Write};

/// A proposal, for all cores.
pub type Proposal = [u8; 16];

/// The queues of a node. They already have the session and the queue that the proposals use.
#[derive(Debug)]
pub struct Queues(FtQueue);

/// The session of all proposals. Its index is that of the entry that opened it.
const SESSION: SessionId = SessionId { index: 1, nonce: 0 };
const QUEUE: QueueId = QueueId(1);

impl Default for Queues {
    fn default() -> Queues {
        let mut queues = FtQueue::default();
        queues.apply(SESSION.index, &Command::OpenSession { nonce: 0 });
        let write = Write::CreateQueue { label: ftqueue::Label(7) };
        queues.apply(2, &Command::Write { session: SESSION, sequence: Sequence(1), write });
        Queues(queues)
    }
}

impl Queues {
    /// Applies a proposal. Its number is used as its log index, because the real index differs between the cores.
    #[inline]
    pub fn apply(&mut self, proposal: &Proposal) {
        let number = u64::from_le_bytes(proposal[..8].try_into().unwrap_or_default());
        let item = i64::from_le_bytes(proposal[8..].try_into().unwrap_or_default());
        let write = if item < 0 { Write::Pop { qid: QUEUE } } else { Write::Push { qid: QUEUE, item } };
        self.0.apply(number + 2, &Command::Write { session: SESSION, sequence: Sequence(number + 1), write });
    }

    /// Returns a hash of the queues.
    pub fn digest(&self) -> u64 {
        self.0.digest()
    }
}

/// Returns a proposal: its number, and the item to push. A negative item means `pop`, which is every third proposal.
pub(crate) fn proposal(number: u64) -> Proposal {
    let item = if number.is_multiple_of(3) { -1 } else { number as i64 };
    let mut proposal = [0; 16];
    proposal[..8].copy_from_slice(&number.to_le_bytes());
    proposal[8..].copy_from_slice(&item.to_le_bytes());
    proposal
}
