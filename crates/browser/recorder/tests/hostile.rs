//! Measures the time and memory of refusing files and links that were made to do harm, and of opening a large sound one.

#![allow(unsafe_code, reason = "a counting allocator needs it")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use page_protocol::ExportKind;
use raft_core::NodeId;
use recorder::ReplayedRun;
use sim::file;
use trace::UserAction;

use test_kit::page::{Page, busy_scenario, notices, shown};

/// How much memory a refusal may take.
const MEMORY_BYTES_MAX: usize = 64 * 1024 * 1024;
/// How long a refusal may take: one second with optimized code. Without optimization, it takes many times as long.
const TIME_MAX: Duration = Duration::from_secs(if cfg!(debug_assertions) { 40 } else { 1 });

/// Reports whether a refusal was quick enough. Only the group `sweeps` judges that: `cargo test` must pass on a busy machine.
fn is_in_time(took: Duration) -> bool {
    took < TIME_MAX || !sweep::is_deep()
}

static NOW: AtomicUsize = AtomicUsize::new(0);
static PEAK: AtomicUsize = AtomicUsize::new(0);
/// Tests run one at a time, so that each counts only its own memory.
static ALONE: Mutex<()> = Mutex::new(());

struct Counting;

// SAFETY: the system's allocator does everything; this one only counts.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let now = NOW.fetch_add(layout.size(), Ordering::Relaxed) + layout.size();
        PEAK.fetch_max(now, Ordering::Relaxed);
        // SAFETY: as the caller promises.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        NOW.fetch_sub(layout.size(), Ordering::Relaxed);
        // SAFETY: as the caller promises.
        unsafe { System.dealloc(pointer, layout) }
    }
}

#[global_allocator]
static COUNTING: Counting = Counting;

/// Returns the result of a function, its duration, and the most additional memory that it took, in bytes.
fn measured<T>(act: impl FnOnce() -> T) -> (T, Duration, usize) {
    let before = NOW.load(Ordering::Relaxed);
    PEAK.store(before, Ordering::Relaxed);
    let started = Instant::now();
    let came = act();
    (came, started.elapsed(), PEAK.load(Ordering::Relaxed) - before)
}

/// Opens a file and returns the notices.
fn open(page: &mut Page, bytes: Vec<u8>) -> Vec<String> {
    page.open("it.ftqr", bytes);
    notices(&page.recording.take_out()).into_iter().map(str::to_owned).collect()
}

/// Returns a sound file of a small run with a branch.
fn good() -> Vec<u8> {
    let mut page = Page::after(1);
    page.look(600_000);
    page.act(UserAction::Crash(NodeId(1)));
    page.make(ExportKind::File)
}

fn varint(mut number: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
    bytes
}

/// Returns a frame of an unpacked file.
fn piece(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as u32).to_le_bytes(), bytes].concat()
}

/// Returns the head of a run with three members, without a name or faults, followed by `rest`.
fn head(rest: &[u8]) -> Vec<u8> {
    piece(&[&[3, 0, 0], rest].concat())
}

/// Returns the sound head of a file.
fn small_head(file: &[u8]) -> Vec<u8> {
    let body = recorder::body_of(file).unwrap();
    let length = u32::from_le_bytes(body[..4].try_into().unwrap()) as usize;
    body[..4 + length].to_vec()
}

/// Files that would take huge amounts of memory when unpacked: each is refused within a second and 64 MB, and nothing else is affected.
#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn files_that_unpack_to_huge_runs_are_refused_at_once() {
    let _alone = ALONE.lock();
    let file = good();
    let fine = small_head(&file);
    let flush_steps = |count: usize| {
        // Inputs of node 1 in boot 1. Each step is a flush.
        let segment = [&[1, 1, 1, 1], &varint(count as u64)[..], &vec![1; count]].concat();
        piece(&segment)
    };
    let state = |bytes: &[u8]| {
        // The start of boot 1 of node 1, from a state, at 0.
        piece(&[&[1, 1, 1, 0, 1], &varint(bytes.len() as u64)[..], bytes, &[0]].concat())
    };
    let after_head = |rest: Vec<u8>| [fine.clone(), rest].concat();
    let hostile: Vec<(&str, Vec<u8>)> = vec![
        ("60 million empty notes", head(&[&varint(60_000_000)[..], &vec![0; 120_000_000]].concat())),
        ("as many as fit into a head", head(&[&varint(2_000_000)[..], &vec![0; 4_000_000]].concat())),
        ("a claim of notes", head(&varint(u64::MAX))),
        ("a claim of a long name", piece(&[&[3][..], &varint(u64::MAX >> 1)].concat())),
        ("a claim of a long part", after_head(u32::MAX.to_le_bytes().to_vec())),
        ("one of flushes", after_head(flush_steps(12_000_000))),
        ("many of flushes", after_head((0..40).flat_map(|_| flush_steps(250_000)).collect())),
        ("a claim of steps", after_head(piece(&[&[1, 1, 1, 1], &varint(u64::MAX)[..]].concat()))),
        ("a state of nothing", after_head(state(&vec![0; 11_000_000]))),
        ("a state of claims", after_head(state(&[&[6][..], &[0xff; 10_000_000]].concat()))),
        ("zeros", vec![0; 400_000_000]),
        ("ones", vec![0xff; 400_000_000]),
        ("ends of lives", after_head(piece(&[1, 1, 1, 2, 0]).repeat(8_000_000))),
        ("parts without anything", after_head(piece(&[2, 0]).repeat(10_000_000))),
    ];
    // The slowest files are tested only with optimized code: `cargo test --release -p recorder --test hostile`.
    let many = hostile.len() - if cfg!(debug_assertions) { 2 } else { 0 };
    let mut reader = Page::new(3, 0);
    for (what, body) in hostile.into_iter().take(many) {
        let bytes = recorder::with_head(&body);
        drop(body);
        let size = bytes.len();
        let (said, took, memory) = measured(|| open(&mut reader, bytes));
        println!("{what}: {size} bytes, {took:?}, {} kB", memory / 1024);
        assert_eq!(said.len(), 1, "{what}: {said:?}");
        assert!(said[0].starts_with("it.ftqr cannot be opened: ") && said[0].ends_with("Everything is as it was."));
        assert!(is_in_time(took), "{what}: {took:?}");
        assert!(memory < MEMORY_BYTES_MAX, "{what}: {memory} bytes");
    }
    // A file above the maximum length. The page does not even read it.
    let (said, took, memory) = measured(|| open(&mut reader, vec![b'F'; 400_000_000]));
    assert!(said[0].contains("382 MB") && is_in_time(took) && memory < 401_000_000, "{said:?} {memory}");
    assert_eq!(shown(&reader.frame()), None, "the present is shown as before");
}

#[test]
fn links_that_unpack_to_huge_runs_are_refused_at_once() {
    let _alone = ALONE.lock();
    let mut reader = Page::new(3, 0);
    for base64 in [155_562, 119_000, 400_000_000] {
        let link = "RlRRUgI".to_owned() + &"A".repeat(base64);
        let (said, took, memory) = measured(|| {
            reader.open_link(&link);
            reader.recording.take_out()
        });
        assert_eq!(notices(&said).len(), 1, "{said:?}");
        assert!(is_in_time(took) && memory < MEMORY_BYTES_MAX, "{base64}: {took:?}, {memory} bytes");
    }
}

/// The file is cut and flipped itself, where the checksum shows it, and in its unpacked content, with a right checksum.
#[test]
fn every_cut_and_every_flipped_bit_is_refused_or_opens_within_its_limits() {
    let _alone = ALONE.lock();
    let file = good();
    let body = recorder::body_of(&file).unwrap();
    let mut tried = 0;
    let mut open = |bytes: Vec<u8>, what: &dyn std::fmt::Debug| {
        let (_, took, memory) = measured(|| ReplayedRun::of(&bytes).map(|run| run.hash_at(600_000)).is_ok());
        assert!(is_in_time(took) && memory < MEMORY_BYTES_MAX, "{what:?}: {took:?}, {memory} bytes");
        tried += 1;
    };
    for end in 0..file.len() {
        open(file[..end].to_vec(), &("cut", end));
    }
    // Without optimization, only some bits are tested.
    let step = if cfg!(debug_assertions) { 61 } else { 1 };
    for bit in (0..file.len() * 8).step_by(step) {
        let mut flipped = file.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        open(flipped, &("flipped", bit));
    }
    // Each of these can be a run that has to be replayed.
    let step = step * 4 - 3;
    for end in (0..body.len()).step_by(step) {
        open(recorder::with_head(&body[..end]), &("cut within", end));
    }
    for bit in (0..body.len() * 8).step_by(step) {
        let mut flipped = body.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        open(recorder::with_head(&flipped), &("flipped within", bit));
    }
    println!("{} bytes, {} unpacked: {tried} tried", file.len(), body.len());
}

/// The memory for the longest scenario depends on the limit of a tape, not on the number of its events.
#[test]
fn a_long_scenario_takes_no_more_memory_than_a_tape() {
    let _alone = ALONE.lock();
    let seconds = if cfg!(debug_assertions) { 4 } else { 600 };
    let bytes = file::write(&busy_scenario(9, seconds, 300)).unwrap();
    let mut reader = Page::new(3, 0);
    let (said, took, memory) = measured(|| open(&mut reader, bytes));
    println!("{seconds} s of nine nodes: {took:?}, {} MB", memory / 1024 / 1024);
    assert_eq!(said, Vec::<String>::new());
    // The tape takes a quarter of that. The rest is for the timeline and the simulated world with its checkers.
    assert!(memory < trace::tape::TAPE_BYTES_MAX, "{memory} bytes");
}
