//! The texts of commands, answers and errors, for the page, `ftq client`, HTTP and logs.

use std::fmt;

use crate::{
    Answer, Command, HistoryId, ITEMS_MAX, LABEL_MAX, LABEL_MIN, Label, Operation, Output, QUEUE_ITEMS_MAX, QUEUES_MAX,
    QueueError, QueueId, Sequence, SessionId, Write,
};

/// Shortens a text to this number of characters. A shortened text ends with `…`.
pub fn shortened(text: &str, letters_max: usize) -> String {
    if text.chars().nth(letters_max).is_none() {
        return text.to_owned();
    }
    let kept: String = text.chars().take(letters_max.saturating_sub(1)).collect();
    format!("{kept}…")
}

impl fmt::Display for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Display for QueueId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Display for SessionId {
    /// Formats the index, and enough of the nonce to distinguish two sessions with the same index.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{:04x}", self.index, self.nonce as u16)
    }
}

impl fmt::Display for Sequence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Operation {
    /// Formats the operation for a small space: of many items, only the first ones.
    pub fn short(&self) -> String {
        match self {
            Operation::Write(write) => write.short(),
            Operation::Read(read) => read.to_string(),
        }
    }
}

impl Write {
    /// Formats the operation for a small space: of many items, only the first ones.
    pub fn short(&self) -> String {
        const SHOWN_MAX: usize = 4;
        match self {
            Write::PushAll { qid, items } if items.as_slice().len() > SHOWN_MAX => {
                let shown = items.as_slice().iter().take(SHOWN_MAX - 1);
                let shown = shown.fold(String::new(), |text, item| format!("{text} {item}"));
                format!("push {qid}{shown} … ({} items)", items.as_slice().len())
            }
            write => write.to_string(),
        }
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Answer::Qid(qid) => write!(f, "queue {qid}"),
            Answer::Pushed => f.write_str("ok"),
            Answer::Item(item) => item.fmt(f),
            Answer::Size(1) => f.write_str("1 item"),
            Answer::Size(size) => write!(f, "{size} items"),
        }
    }
}

impl fmt::Display for QueueError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            QueueError::LabelTaken { qid } => write!(f, "the label is taken by queue {qid}"),
            QueueError::LabelOutOfRange => write!(f, "labels go from {LABEL_MIN} to {LABEL_MAX}"),
            QueueError::NoSuchLabel => f.write_str("no queue has this label"),
            QueueError::NoSuchQueue => f.write_str("no queue has this id"),
            QueueError::Empty => f.write_str("the queue is empty"),
            QueueError::Full => write!(
                f,
                "full: the limits are {QUEUES_MAX} queues, {QUEUE_ITEMS_MAX} items in a queue and \
                 {ITEMS_MAX} items in all queues"
            ),
        }
    }
}

impl std::error::Error for QueueError {}

impl fmt::Display for HistoryId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.nonce)
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Command::OpenSession { nonce } => write!(f, "open session (nonce {nonce})"),
            Command::OpenKeyedSession { nonce, key, .. } => write!(f, "open session (nonce {nonce}, key {key})"),
            Command::RaiseQueueLimit => write!(f, "allow {QUEUES_MAX} queues"),
            Command::NameHistory { .. } => f.write_str("name the history"),
            Command::AdmitDisk { member } => write!(f, "admit a new disk of Node {member}"),
            Command::Write { session, sequence, write } => {
                write!(f, "{} (session {session}, write {sequence})", write.short())
            }
        }
    }
}

impl fmt::Display for Output {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Output::SessionOpened(session) => write!(f, "session {session}"),
            Output::Answered(Ok(answer)) => answer.fmt(f),
            Output::Answered(Err(error)) => error.fmt(f),
            Output::SessionExpired => f.write_str("the session has expired"),
            Output::KeyReused => f.write_str("the key belongs to another write"),
            Output::TooManyKeys => f.write_str("there are too many keys"),
            Output::QueueLimitRaised | Output::Named => f.write_str("ok"),
            Output::OutOfSequence { next } => write!(f, "out of sequence: the next write is {next}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks the text of each output.
    #[test]
    fn outputs() {
        let answered = |answer| Output::Answered(answer).to_string();
        assert_eq!(Output::SessionOpened(SessionId { index: 9, nonce: 0xabc }).to_string(), "session 9-0abc");
        assert_eq!(Output::SessionExpired.to_string(), "the session has expired");
        assert_eq!(Output::OutOfSequence { next: Sequence(3) }.to_string(), "out of sequence: the next write is 3");
        assert_eq!(answered(Ok(Answer::Qid(QueueId(3)))), "queue 3");
        assert_eq!(answered(Ok(Answer::Pushed)), "ok");
        assert_eq!(answered(Ok(Answer::Item(-42))), "-42");
        assert_eq!(answered(Ok(Answer::Size(1))), "1 item");
        assert_eq!(answered(Ok(Answer::Size(0))), "0 items");
        assert_eq!(answered(Err(QueueError::LabelTaken { qid: QueueId(3) })), "the label is taken by queue 3");
        assert_eq!(answered(Err(QueueError::LabelOutOfRange)), "labels go from 0 to 4294967295");
        assert_eq!(answered(Err(QueueError::NoSuchLabel)), "no queue has this label");
        assert_eq!(answered(Err(QueueError::NoSuchQueue)), "no queue has this id");
        assert_eq!(answered(Err(QueueError::Empty)), "the queue is empty");
        assert_eq!(
            answered(Err(QueueError::Full)),
            "full: the limits are 100000 queues, 100000 items in a queue and 1000000 items in all queues"
        );
    }

    #[test]
    fn long_texts() {
        assert_eq!([4, 3, 1].map(|most| shortened("äbcd", most)), ["äbcd", "äb…", "…"]);
    }

    /// Checks the text of each command in a log.
    #[test]
    fn commands() {
        assert_eq!(Command::OpenSession { nonce: 12 }.to_string(), "open session (nonce 12)");
        let write = Write::Push { qid: QueueId(1), item: 42 };
        let command = Command::Write { session: SessionId { index: 7, nonce: 0x5_0001 }, sequence: Sequence(3), write };
        assert_eq!(command.to_string(), "push 1 42 (session 7-0001, write 3)");
        let push = |count| format!("push 1{}", " 5".repeat(count)).parse::<Operation>().unwrap();
        assert_eq!(push(4).short(), "push 1 5 5 5 5");
        assert_eq!(push(1000).short(), "push 1 5 5 5 … (1000 items)");
    }
}
