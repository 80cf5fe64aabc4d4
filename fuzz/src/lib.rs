//! The fuzz targets: one function for each decoder of input from outside.
//!
//! Each function takes any bytes, and panics if a decoder panics or breaks a rule: whatever a decoder accepts must be
//! written again with the same meaning, and whatever it refuses must be refused with a helpful text. `cargo xtask fuzz`
//! calls the functions with bytes that it makes up. A normal test calls them with the saved corpus ([`mod@corpus`]).

pub mod corpus;

use std::path::Path;

use ftqueue::Operation;
use lessons::Lesson;
use node::protocol::{FromNode, ToNode};
use node::wal::{self, Identity};
use node::{Epoch, codec};
use raft_core::{MEMBERS_MAX, NodeId};
use recorder::ReplayedRun;
use server::api::body::{self, NewItems, NewQueue};
use server::config::ClusterConfig;
use server::handshake::{ClientHandshake, ConnectionRole, HANDSHAKE_BYTES_MAX, Secret, ServerHandshake};
use sim::file;

/// The node to which the fuzzed log files belong.
pub const IDENTITY: Identity =
    Identity { node: NodeId(1), members: 3, member_set: node::wal::MemberSet(0b1110), epoch: Epoch(0) };

/// A fuzz target: its name and its function.
pub type Target = (&'static str, fn(&[u8]));

/// All fuzz targets. Each has a program in `targets/` and a corpus file in `corpus/`, both with its name.
pub const TARGETS: [Target; 16] = [
    ("frame", frame),
    ("kept", kept),
    ("episode", episode),
    ("wal", wal_file),
    ("scenario", scenario),
    ("command", command),
    ("greeting", greeting),
    ("cluster-file", cluster_file),
    ("http-body", http_body),
    ("lesson", lesson),
    ("logs", logs),
    ("question", question),
    ("edit", edit),
    ("foreign", foreign_file),
    ("patterns", patterns),
    ("maelstrom", maelstrom),
];

/// Decodes a frame from a peer, a page or a Worker. An accepted frame must be written again with the same meaning.
pub fn frame(bytes: &[u8]) {
    if let Ok(envelope) = codec::decode_envelope(bytes) {
        assert_eq!(codec::decode_envelope(&codec::encode(&envelope)), Ok(envelope));
    }
    if let Ok(message) = codec::decode::<ToNode>(bytes) {
        let again = codec::encode(&message);
        // Compared as bytes, because NaN is not equal to itself.
        assert_eq!(codec::decode::<ToNode>(&again).map(|message| codec::encode(&message)), Ok(again));
    }
    if let Ok(message) = codec::decode::<FromNode>(bytes) {
        let again = codec::encode(&message);
        assert_eq!(codec::decode::<FromNode>(&again).map(|message| codec::encode(&message)), Ok(again));
    }
}

/// Recovers a node from log files. Every byte must be recovered or reported as dropped, and recovering the result again
/// must change nothing.
///
/// The bytes are the first file. If they include [`SECOND_FILE`], the second file follows it.
pub fn wal_file(bytes: &[u8]) {
    let split = bytes.windows(SECOND_FILE.len()).position(|window| window == SECOND_FILE);
    let files = match split {
        Some(end) => [&bytes[..end], &bytes[end + SECOND_FILE.len()..]],
        None => [bytes, &[]],
    };
    let Ok(found) = wal::recover(IDENTITY, files) else {
        return;
    };
    let kept = &files[found.file][..found.valid_bytes as usize];
    let dropped = (files[found.file].len() - kept.len()) as u64;
    assert!(found.dropped_bytes == dropped || found.dropped_bytes == dropped + files[1 - found.file].len() as u64);
    let mut again = [&[][..]; 2];
    again[found.file] = kept;
    assert_eq!(
        wal::recover(IDENTITY, again),
        Ok(wal::Recovered { dropped_bytes: 0, file: if kept.is_empty() { 0 } else { found.file }, ..found })
    );
}

/// The separator between two log files in one input.
pub const SECOND_FILE: &[u8] = b"\nand\n";

/// Reads a saved scenario, with these bytes as the whole file and as its body after a correct checksum. An accepted
/// scenario must be written again as the same.
pub fn scenario(bytes: &[u8]) {
    let summed = [&file::MAGIC[..], &[file::VERSION], &crc32fast::hash(bytes).to_le_bytes(), bytes].concat();
    for scenario in [file::read(bytes), file::read(&summed)].into_iter().flatten() {
        assert_eq!(file::write(&scenario).map(|bytes| file::read(&bytes)), Ok(Ok(scenario)));
    }
}

/// Opens a run that the page saved, with these bytes as the whole file and as its body after a correct head.
///
/// The run must be refused with a reason, or show any instant within its memory limit. The limits of the fuzzer itself
/// check how long that takes, and how much memory it needs meanwhile.
pub fn kept(bytes: &[u8]) {
    let headed = recorder::with_head(bytes);
    for bytes in [bytes, &headed] {
        match ReplayedRun::of(bytes) {
            Ok(run) => {
                for at_us in [0, 1_000_000, u64::MAX] {
                    run.hash_at(at_us);
                }
                assert!(run.bytes() <= recorder::OPENED_BYTES_MAX, "{} bytes", run.bytes());
            }
            Err(why) => assert!(why.to_string().len() > 20, "{why}"),
        }
    }
}

/// Opens the link to an episode, as these characters and with this content in each version. It must be shown and told, or refused with a reason.
pub fn episode(bytes: &[u8]) {
    use page_protocol::{FromRecorder, Request, ToRecorder};
    for link in [
        String::from_utf8_lossy(bytes).into_owned(),
        recorder::episode_link_with(1, bytes),
        recorder::episode_link_with(2, bytes),
    ] {
        let clock = node::clock::Clock::new(node::clock::ClockSetting::starting_at(0.0));
        let mut recorder = recorder::Recorder::new(vec![raft_core::NodeId(1)], clock);
        recorder.receive(ToRecorder::Do(Request::SendStories(true)));
        recorder.open_link(&link);
        recorder.frame(0.0);
        assert!(
            recorder
                .recording
                .take_out()
                .iter()
                .any(|said| matches!(said, FromRecorder::Shown(Some(_)) | FromRecorder::LinkRefused(_)))
        );
    }
}

/// Parses a command. An accepted command must have one spelling, which is parsed again as the same.
pub fn command(bytes: &[u8]) {
    let Ok(line) = std::str::from_utf8(bytes) else { return };
    if let Ok(operation) = line.parse::<Operation>() {
        assert_eq!(operation.to_string().parse(), Ok(operation));
    }
}

/// Handles a message of the handshake, as a node and as its client. It must be refused with a reason or answered
/// shortly, and repeating a message must never authenticate anybody.
pub fn greeting(bytes: &[u8]) {
    let Ok(word) = std::str::from_utf8(bytes) else { return };
    let (secret, node) = (Secret::new(b"a secret of the fuzzer's".to_vec()), NodeId(3));
    match ServerHandshake::answer(&secret, "ours", node, [2; 16], word) {
        Ok((called, answer)) => {
            assert!(
                answer.len() <= HANDSHAKE_BYTES_MAX && called.check(word).is_err() && called.check(&answer).is_err()
            );
        }
        Err(why) => assert!(why.0.len() > 10, "{why}"),
    }
    let (calling, _) = ClientHandshake::begin(&secret, "ours", ConnectionRole::Client, node, [1; 16]);
    if let Ok(proof) = calling.prove(word) {
        assert!(proof.len() <= HANDSHAKE_BYTES_MAX);
    }
}

/// Parses `cluster.toml`. It must be refused with one line, or describe a possible cluster.
pub fn cluster_file(bytes: &[u8]) {
    let Ok(text) = std::str::from_utf8(bytes) else { return };
    if text.contains("secret_file") {
        // The fuzzer must not read such a file.
        return;
    }
    match ClusterConfig::parse(text, Path::new("/there")) {
        Ok(config) => {
            assert!((1..=MEMBERS_MAX).contains(&config.nodes.len()) && config.timing.check().is_ok());
            assert!(config.members().is_sorted());
        }
        Err(why) => {
            let why = why.to_string();
            assert!(why.len() > 10 && !why.contains('\n'), "{why:?}");
        }
    }
}

/// Parses the body of an HTTP request. It must be refused with a reason, or be written again with the same meaning.
pub fn http_body(bytes: &[u8]) {
    match body::parse::<NewItems>(bytes) {
        Ok(NewItems { items }) => {
            let again = format!("{{\"items\":{:?}}}", items.iter().map(|item| item.0).collect::<Vec<_>>());
            assert_eq!(body::parse(again.as_bytes()).map(|NewItems { items }| items), Ok(items));
        }
        Err(why) => assert!(why.len() > 15, "{why}"),
    }
    if let Ok(NewQueue { label }) = body::parse(bytes) {
        let again = format!("{{\"label\":{}}}", label.0);
        assert_eq!(body::parse(again.as_bytes()).map(|NewQueue { label }| label), Ok(label));
    }
}

/// Reads a lesson file, and its translation if one follows a line "and". It must have a title and a step, or be refused
/// with a reason and the number of a line.
pub fn lesson(bytes: &[u8]) {
    let Ok(text) = lessons::text_of(bytes) else { return };
    let read = match text.split_once("\nand\n") {
        Some((original, translation)) => Lesson::read(original, Some(translation)),
        None => Lesson::read(&text, None),
    };
    match read {
        Ok(lesson) => assert!(!lesson.about.title.is_empty() && !lesson.steps.is_empty()),
        Err(error) => {
            let lines = 1..=text.split(['\n', '\r']).count();
            assert!(lines.contains(&error.line) && error.why.len() > 15, "{error}");
        }
    }
}

/// Reads given logs. They must be written again with the same meaning, and have a run if they are called possible.
pub fn logs(bytes: &[u8]) {
    if let Ok(given) = given_logs::parse(&String::from_utf8_lossy(bytes)) {
        assert_eq!(given_logs::parse(&given.to_string()).as_ref(), Ok(&given));
        let can_occur = given_logs::report(&given).can_occur == Some(true);
        assert_eq!(given_logs::witness(&given, given_logs::Ending::AtLogs).is_ok(), can_occur);
    }
}

/// Reads a question about a value. It must be written again with the same meaning.
pub fn question(bytes: &[u8]) {
    use causes::{Topic, WhichCall};
    match String::from_utf8_lossy(bytes).parse::<Topic>() {
        // Seconds are read as a floating-point number, which rounds the instants of more than a century.
        Ok(Topic::Call(WhichCall::At(at), _)) if at.0 >= 1 << 50 => {}
        Ok(topic) => assert_eq!(topic.to_string().parse(), Ok(topic)),
        Err(why) => assert!(!why.is_empty()),
    }
}

/// Reads a file of another Raft, in whatever format. Its runs must be judged and drawn, and their lines must exist.
pub fn foreign_file(bytes: &[u8]) {
    show_foreign(bytes, None);
}

/// Reads patterns, and with them the log that follows a line "and".
pub fn patterns(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let (patterns, log) = text.split_once("\nand\n").unwrap_or((&text, ""));
    show_foreign(log.as_bytes(), Some(patterns));
}

fn show_foreign(bytes: &[u8], patterns: Option<&str>) {
    let mut files = readers::Files::default();
    let opened =
        files.add("file", bytes.to_vec()).and_then(|()| viewer::Session::open(files.clone(), patterns, |_| ()));
    let responses = match opened {
        Ok(mut session) => session.take_responses(),
        Err(problem) => return assert!(problem.to_string().len() > 20),
    };
    let viewer::protocol::Response::Report(report) = &responses[0] else {
        panic!("the report comes first");
    };
    let proofs = report.guarantees.iter().flat_map(|judged| &judged.lines);
    assert!(
        !report.headline.is_empty() && proofs.into_iter().all(|(source, _)| files.line(source.place.line).is_some())
    );
}

/// Reads messages between the nodes of a program, and the recording of a lab. What is concluded from them must be a valid run.
pub fn maelstrom(bytes: &[u8]) {
    let lab = tester::LabTest::of_lines(&String::from_utf8_lossy(bytes));
    lab.first_mistake().expect("a recording is within the limits");
    let mut reader = observed::published::Reader::default();
    for record in tester::of_lines(&String::from_utf8_lossy(bytes), &tester::Fields::default()) {
        assert_eq!(reader.add(&record, observed::Line::default(), None), Ok(()));
    }
    let run = reader.finish().expect("five nodes are within the limits");
    observed::judge(&run);
    observed::wrong_step(&run);
}

/// Reads edits of Raft's lines. Accepted ones must be written again as the same, and a refusal must point into the text.
pub fn edit(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    match edits::parse(&text) {
        Ok(edits) => {
            for edit in edits.all() {
                edit.decide(&[0, 1, u64::MAX, 3]);
                let again = edits::parse(&trace::edits::text(edit)).map(|again| again.all().to_vec());
                assert_eq!(again, Ok(vec![edit.clone()]));
            }
        }
        Err(error) => assert!(!error.why.is_empty() && error.pointed_at(&text).ends_with('^')),
    }
}
