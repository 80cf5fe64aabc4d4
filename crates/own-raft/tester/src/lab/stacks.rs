//! Picks the student's own lines from Go's stacks, and groups the goroutines that wait at the same line.

use std::fs;
use std::path::{Path, PathBuf};

/// The files of the package that the course hands out, besides the tests.
const OF_THE_COURSE: [&str; 5] = ["config.go", "persister.go", "proxy.go", "server.go", "test.go"];
/// The most groups of goroutines that are listed, and the most characters of a line of code.
const GROUPS_MAX: usize = 5;
const CODE_MAX: usize = 90;

/// A call in a stack.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Frame {
    /// As Go prints it, such as `6.5840/raft1.(*Raft).ticker.func1`. It may be empty.
    pub(super) function: String,
    pub(super) path: String,
    pub(super) line: usize,
}

impl Frame {
    /// Reads a place such as `/lab/raft.go:9 +0x2`.
    pub(super) fn at(place: &str, function: &str) -> Option<Frame> {
        let (path, rest) = place.trim().rsplit_once(".go:")?;
        Some(Frame {
            function: function.trim().to_owned(),
            path: format!("{path}.go"),
            line: rest.split(' ').next()?.parse().ok()?,
        })
    }

    /// Returns the name of the function or the method, such as `ticker`.
    fn short_name(&self) -> &str {
        let name = self.function.rsplit('/').next().unwrap_or_default();
        let name = name.split_once(").").or(name.split_once('.')).map_or(name, |(_, name)| name);
        name.split(['.', '(', '+']).next().unwrap_or_default()
    }
}

/// Goroutines with the same stack, whose innermost call comes first.
#[derive(Clone, Debug, Default)]
pub(super) struct Stack {
    pub(super) count: usize,
    pub(super) frames: Vec<Frame>,
}

/// What a goroutine waits for. One that holds a lock for ever most likely has an early variant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Wait {
    /// A channel, or nothing: it may also run in a loop.
    Other,
    /// A lock, in a function that another of the student's has called. That may hold the same lock.
    InnerLock,
    Reply,
    Lock,
    Time,
}

/// Reads the stacks of a profile of goroutines, as `tap_node.go` records it.
pub(super) fn of_profile(text: &str) -> Vec<Stack> {
    let frame = |line: &str| {
        let mut parts = line.strip_prefix("#\t")?.split('\t').filter(|part| !part.is_empty()).skip(1);
        let function = parts.next()?;
        Frame::at(parts.next()?, function)
    };
    let stack = |group: &str| {
        let count = group.lines().find_map(|line| line.split_once(" @ ")?.0.parse().ok())?;
        let frames = group.lines().filter_map(frame).collect();
        Some(Stack { count, frames })
    };
    text.split("\n\n").filter_map(stack).collect()
}

/// Reports whether a file of the lab's package is the student's work.
pub(super) fn is_own(name: &Path) -> bool {
    let name = name.to_string_lossy();
    !name.ends_with("_test.go") && !OF_THE_COURSE.contains(&&*name)
}

/// The folder with the student's code.
#[derive(Clone, Debug)]
pub(super) struct Sources(pub(super) PathBuf);

impl Sources {
    /// Returns the frames in the student's files.
    pub(super) fn own<'a>(&self, frames: &'a [Frame]) -> Vec<&'a Frame> {
        let is_in_own = |frame: &&Frame| Path::new(&frame.path).strip_prefix(&self.0).is_ok_and(is_own);
        frames.iter().filter(is_in_own).collect()
    }

    /// Returns a place such as `raft.go:9 in ticker`.
    fn place(&self, frame: &Frame) -> String {
        let path = Path::new(&frame.path);
        let place = format!("{}:{}", path.trim_prefix(&self.0).display(), frame.line);
        match frame.short_name() {
            "" => place,
            name => format!("{place} in {name}"),
        }
    }

    /// Returns the place of a frame, with its line of code.
    pub(super) fn quote(&self, frame: &Frame) -> String {
        let is_inside = Path::new(&frame.path).starts_with(&self.0) && Path::new(&frame.path).is_file();
        let file = is_inside.then(|| fs::read(&frame.path).ok()).flatten().unwrap_or_default();
        let file = String::from_utf8_lossy(&file);
        match file.lines().nth(frame.line.wrapping_sub(1)) {
            Some(code) => format!("{}: {}", self.place(frame), String::from_iter(code.trim().chars().take(CODE_MAX))),
            None => self.place(frame),
        }
    }

    /// Returns a line for each place at which the student's goroutines wait, the most telling first.
    pub(super) fn waiting(&self, stacks: &[Stack]) -> Vec<String> {
        let mut groups: Vec<(Wait, Vec<&Frame>, usize)> = Vec::new();
        for stack in stacks {
            let mut own = self.own(&stack.frames);
            own.truncate(2);
            let Some(innermost) = own.first() else { continue };
            let is_in = |words: &str| {
                let mut inner = stack.frames.iter().take_while(|frame| frame != innermost);
                inner.any(|frame| frame.function.contains(words))
            };
            let wait = match own.len() {
                _ if is_in("labrpc.") => Wait::Reply,
                _ if is_in("time.Sleep") || is_in("Cond).Wait") => Wait::Time,
                1 if is_in("Mutex") => Wait::Lock,
                _ if is_in("Mutex") => Wait::InnerLock,
                _ => Wait::Other,
            };
            match groups.iter_mut().find(|(_, known, _)| {
                known.iter().map(|it| (&it.path, it.line)).eq(own.iter().map(|it| (&it.path, it.line)))
            }) {
                Some((.., count)) => *count += stack.count,
                None => groups.push((wait, own, stack.count)),
            }
        }
        // Only one goroutine can hold the lock, but many can wait for it.
        groups.sort_by_key(|(wait, _, count)| (*wait, *count));
        let line = |(_, own, count): &(Wait, Vec<&Frame>, usize)| {
            let caller = own.get(1).map(|caller| format!("  ← {}", self.place(caller)));
            format!("{count} × {}{}", self.quote(own[0]), caller.unwrap_or_default())
        };
        groups.iter().take(GROUPS_MAX).map(line).collect()
    }
}
