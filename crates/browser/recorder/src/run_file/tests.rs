//! Tests of the format.

use node::record::Step;
use raft_core::Timing;

use super::compat::{NOTHING, WITH_GUESSES, WITHOUT_FRAMES};
use super::*;
use crate::UNKNOWN_BUILD;

fn head() -> Head {
    Head {
        members: 3,
        name: "Live".to_owned(),
        faults: vec![(Instant(7), "crash 1".to_owned(), Some("Node 1 crashed".to_owned()))],
        notes: vec![(Instant(9), "look here".to_owned())],
        branches: Vec::new(),
        shown: RunId(0),
        at: Instant(9),
        hash: 7,
        look: timeline::Look::default(),
        compared: None,
        frames: Vec::new(),
        never_guess: Vec::new(),
    }
}

/// Inputs of node 2 in its first boot.
fn segment(segment: TapeSegment) -> NodeSegment {
    NodeSegment { node: NodeId(2), boot: 1, segment }
}

const ENDED: TapeSegment = TapeSegment::Ended { at: Instant(9) };
const CLIENT_EVENT: (Instant, u16, ClientEvent) = (Instant(3), 1, ClientEvent::Cancelled);

fn file_of(segments: Vec<NodeSegment>) -> Vec<u8> {
    let saved = SavedRun {
        node_names: Vec::new(),
        head: head(),
        root: Root::Segments(segments.into_iter().collect()),
        client_events: vec![CLIENT_EVENT],
        ablations: Vec::new(),
        alterations: Vec::new(),
        unanswered: Unanswered::default(),
        journals: Journals::default(),
    };
    task::run_to_completion(write_in_steps(saved, &Yielder::default(), 1.0)).unwrap()
}

fn file() -> Vec<u8> {
    file_of(vec![segment(ENDED)])
}

fn parts(file: &[u8]) -> Vec<RunFilePart> {
    read(file).unwrap().parts().map(|(part, _)| part).collect()
}

/// Returns a file of these frames.
fn of(frames: &[&[u8]]) -> Vec<u8> {
    let frame = |frame: &&[u8]| [&(frame.len() as u32).to_le_bytes(), *frame].concat();
    let frames: Vec<u8> = frames.iter().flat_map(frame).collect();
    with_head(&[&frames[..], &[0; 4]].concat())
}

#[test]
fn a_file_reads_back_as_it_was_written() {
    let file = file();
    let opened = read(&file).unwrap();
    assert_eq!((&opened.head, opened.build.as_str()), (&head(), BUILD));
    let wanted = [RunFilePart::Segments(segment(ENDED)), RunFilePart::ClientEvents(vec![CLIENT_EVENT])];
    assert_eq!(parts(&file), wanted);
}

#[test]
fn steps_are_written_in_parts_and_by_time() {
    let steps = |node, from, until| {
        let step = |at| Step::Take(Instant(at), node::NodeInput::Tick);
        let steps = TapeSegment::Steps((from..until).map(step).collect());
        let node = NodeId(node);
        NodeSegment { node, ..segment(steps) }
    };
    let file = file_of(vec![steps(1, 0, 5_000), steps(1, 5_000, 5_010), steps(2, 4_000, 4_010)]);
    let wanted = [
        steps(1, 0, 2_048),
        steps(1, 2_048, 4_096),
        steps(1, 4_096, 5_000),
        steps(2, 4_000, 4_010),
        steps(1, 5_000, 5_010),
    ];
    assert_eq!(parts(&file)[..5], wanted.map(RunFilePart::Segments));
}

#[test]
fn foreign_and_damaged_files_are_refused() {
    let whole = file();
    assert_eq!(read(b"").err(), Some(RunFileError::Foreign));
    assert_eq!(read(b"PK\x03\x04 a zip").err(), Some(RunFileError::Foreign));
    for end in 4..whole.len() {
        assert_eq!(read(&whole[..end]).err(), Some(RunFileError::Damaged), "cut at {end}");
    }
    for bit in 0..whole.len() * 8 {
        let mut flipped = whole.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        let in_name = (6..6 + BUILD.len()).contains(&(bit / 8));
        match read(&flipped) {
            // The checksum does not cover the name of the build, which is only for people.
            Ok(opened) => assert!(in_name && opened.build != BUILD, "bit {bit}"),
            Err(why) => assert!(!why.to_string().is_empty()),
        }
    }
}

#[test]
fn an_error_names_the_build_that_saved_the_file() {
    let mut bytes = file();
    bytes[4] = 1;
    assert_eq!(read(&bytes).err(), Some(RunFileError::Older { version: 1 }));
    let newer = [&MAGIC[..], &[VERSION + 1, 6], b"c0ffee", b"who knows"].concat();
    let (version, build) = (VERSION + 1, "c0ffee".to_owned());
    assert_eq!(read(&newer).err(), Some(RunFileError::Newer { version, build }));
    // The same format with nodes of another build: the file is not called damaged.
    let (origin, at) = (Origin::State(vec![99, 1, 2]), Instant(0));
    let state = RunFilePart::Segments(segment(TapeSegment::Began { origin, at }));
    let head = postcard::to_vec(&head()).unwrap();
    let state = postcard::to_vec(&state).unwrap();
    let ours = of(&[&head, &state]);
    let what = "the state of a node cannot be read";
    let expected = match BUILD {
        // Another native program can have saved the file.
        UNKNOWN_BUILD => RunFileError::UnnamedBuild(what),
        _ => RunFileError::Wrong(what),
    };
    assert_eq!(read(&ours).err(), Some(expected));
    let packed = packed(&ours).unwrap().bytes;
    let checksum = checksum_of(VERSION, &[packed]);
    let theirs = [&MAGIC[..], &[VERSION, 6], b"c0ffee", &checksum, packed].concat();
    let build = "c0ffee".to_owned();
    assert_eq!(read(&theirs).err(), Some(RunFileError::OtherBuild { build }));
}

#[test]
fn files_of_earlier_formats_are_read() {
    let mut before = postcard::to_vec(&head()).unwrap();
    assert_eq!(before.pop(), Some(NOTHING));
    let part = RunFilePart::Segments(segment(ENDED));
    let earlier = of(&[&before, &postcard::to_vec(&part).unwrap()]);
    let content = packed(&earlier).unwrap().bytes;
    for (version, initial) in [(WITH_GUESSES, 8), (6, 2), (5, 1), (4, 0)] {
        let mut checksum = crc32fast::Hasher::new_with_initial(initial);
        checksum.update(content);
        let file = [&MAGIC[..], &[version, 0], &checksum.finalize().to_le_bytes(), content].concat();
        assert_eq!(parts(&file), std::slice::from_ref(&part));
    }
    for version in [WITHOUT_FRAMES, WITHOUT_COMPARISON] {
        assert_eq!(before.pop(), Some(NOTHING));
        let file = of(&[&before]);
        assert!(read(&file).is_err(), "it lacks a field of this version");
        let packed = packed(&file).unwrap().bytes;
        let file = [&MAGIC[..], &[version, 0], &crc32fast::hash(packed).to_le_bytes(), packed].concat();
        assert_eq!(read(&file).unwrap().head, head());
    }
}

#[test]
fn contradictory_contents_are_refused() {
    let head = |change: &dyn Fn(&mut Head)| {
        let mut head = head();
        change(&mut head);
        postcard::to_vec(&head).unwrap()
    };
    let good = head(&|_| ());
    let part = |part: RunFilePart| postcard::to_vec(&part).unwrap();
    let stranger = NodeSegment { node: NodeId(4), ..segment(ENDED) };
    let branch = |branched_from| SavedBranch {
        name: String::new(),
        branched_from: RunId(branched_from),
        at: Instant(0),
        seed: 0,
        acts: Vec::new(),
        end: Instant(0),
        notes: Vec::new(),
    };
    let frame = |from, to| InFlightFrame { from: NodeId(from), to: NodeId(to), bytes: Vec::new() };
    for (bytes, why) in [
        (of(&[&head(&|head| head.members = 0)]), "nodes"),
        (of(&[&head(&|head| head.members = 100)]), "nodes"),
        (of(&[&head(&|head| head.shown = RunId(1))]), "branch"),
        (of(&[&head(&|head| head.compared = Some(RunId(1)))]), "branch"),
        (of(&[&head(&|head| head.branches = vec![branch(1)])]), "branch"),
        (of(&[&head(&|head| head.frames = vec![vec![frame(1, 100)]])]), "no member"),
        (of(&[&head(&|head| head.frames = vec![vec![frame(0, 1)]])]), "no member"),
        (
            of(&[&head(&|head| {
                let equal = Timing { election_max: Timing::default().election_min, ..Timing::default() };
                let acts = vec![(Instant(0), UserAction::SetTiming(equal))];
                head.branches = vec![SavedBranch { acts, ..branch(0) }];
            })]),
            "every election timeout is 150 ms",
        ),
        (of(&[&head(&|head| head.branches = (0..32).map(|_| branch(0)).collect())]), "too large"),
        (
            of(&[&head(&|head| {
                let change =
                    raft_core::Change { goals: Vec::new(), addresses: vec![(NodeId(1), vec![0; CHANGE_BYTES_MAX])] };
                let acts = vec![(Instant(0), UserAction::Admin(AdminRequest::ChangeMembers(change)))];
                head.branches = vec![SavedBranch { acts, ..branch(0) }];
            })]),
            "too large",
        ),
        (of(&[&good, &part(RunFilePart::Segments(stranger))]), "no member"),
        (of(&[&good, &part(RunFilePart::Scenario(vec![1]))]), "not a run of FTQueue"),
        (of(&[&good, b"\x09"]), "cannot be read"),
        (of(&[&[&good[..], b"\x00"].concat()]), "longer than its content"),
        (with_head(&[9, 0]), "end is missing"),
        (with_head(&[0; 9]), "after its end"),
        (with_head(&[0xff; 9]), "too large"),
    ] {
        let said = read(&bytes).err().map(|why| why.to_string()).unwrap_or_default();
        assert!(said.contains(why), "{why}: {said:?}");
    }
}
