//! Recognises which system has written a line or a file.

use std::sync::LazyLock;

use aho_corasick::{AhoCorasick, AhoCorasickKind, MatchKind};

use super::{READERS, etcd, hashicorp, kraft, tikv};
use crate::go_test::is_of_course;

/// The systems that only patterns read, with words that only they write. A guess would misread them, or merge their groups.
const DECLINED: [(&str, &[&str]); 4] = [
    ("RabbitMQ", &["' in vhost '", "RabbitMQ metadata store", "rabbit_stream_coordinator", " machine version: "]),
    (
        "NuRaft",
        &[
            "RaftInstance: ",
            "[PRE-VOTE INIT]",
            "[PRE-VOTE RESP]",
            "[VOTE INIT]",
            "handle_vote.cxx",
            "raft_server.cxx",
            "handle_timeout.cxx",
            "asio_service.cxx",
        ],
    ),
    (
        "SOFAJRaft",
        &[
            "sofa.jraft",
            "JRaft-",
            " become leader of group, ",
            " start preVote.",
            " start vote and grant vote self",
            "> stepDown, term=",
            "onLeaderStart: term=",
            "onStartFollowing: ",
            "> received PreVoteRe",
        ],
    ),
    // Without the lines of its Raft, which it writes only with `--debug`.
    ("NATS", &["JetStream cluster ", "] RAFT ["]),
];

/// What only the loggers of a system write.
const LOGGERS: [(&str, &[&str]); 3] = [
    (etcd::READER.name, &[r#""caller":"etcdserver/"#, r#""local-member-id":""#, " | etcdserver: ", " | rafthttp: "]),
    (hashicorp::READER.name, &[" agent.server.raft: ", " nomad.raft: ", " storage.raft: ", "[ERR] raft: Failed to "]),
    (kraft::READER.name, &["(org.apache.kafka.raft."]),
];

/// The first known phrase of a line.
pub(super) struct Found {
    /// The position of its reader in [`READERS`].
    pub(super) system: usize,
    pub(super) phrase: &'static str,
    /// Its position in the line.
    pub(super) at: usize,
}

/// Finds the phrases of all readers. `.1` has the reader and the phrase of each pattern.
static PHRASES: LazyLock<(AhoCorasick, Vec<(usize, &str)>)> = LazyLock::new(|| {
    let readers = READERS.iter().enumerate();
    let phrases =
        Vec::from_iter(readers.flat_map(|(system, reader)| reader.phrases.iter().map(move |it| (system, *it))));
    let mut builder = AhoCorasick::builder();
    builder.kind(Some(AhoCorasickKind::DFA)).match_kind(MatchKind::LeftmostLongest).ascii_case_insensitive(true);
    let searcher = builder.build(phrases.iter().map(|(_, phrase)| phrase));
    (searcher.expect("the phrases are short"), phrases)
});

pub(super) fn find(line: &str) -> Option<Found> {
    let found = PHRASES.0.find(line)?;
    let (system, phrase) = PHRASES.1[found.pattern()];
    // raft-rs is a port of etcd's library, with the same sentences.
    let port = READERS.iter().position(|it| it.name == tikv::READER.name)?;
    let system = match tikv::is_its(line) {
        true => port,
        false if system == port && phrase != tikv::SHUTDOWN => return None,
        false => system,
    };
    Some(Found { system, phrase, at: found.start() })
}

/// Reports whether a file is the log of a system that is read. A student's debug line can also say `1 became leader at term 2`.
pub(crate) fn recognises(text: &str) -> bool {
    !is_of_course(text)
        && (text.lines().any(|line| find(line).is_some_and(|it| (READERS[it.system].is_its)(line, it.at)))
            || writer_of(text).is_some())
}

/// Returns the name of the system whose logger has written a text, whatever the text is about.
pub(super) fn writer_of(text: &str) -> Option<&'static str> {
    let (name, _) = LOGGERS.iter().find(|(_, marks)| marks.iter().any(|mark| text.contains(mark)))?;
    Some(name)
}

/// Returns the name of the system that has written a file, if only patterns read it.
pub(crate) fn declined(text: &str) -> Option<&'static str> {
    let (name, _) = DECLINED.iter().find(|(_, words)| words.iter().any(|word| text.contains(word)))?;
    (!is_of_course(text)).then_some(name)
}
