//! Turns files, however people have saved them, into lines of text.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use miniz_oxide::inflate::stream::{InflateState, inflate};
use miniz_oxide::{DataFormat, MZFlush, MZStatus};
use observed::Line;
use regex::bytes::Regex;
use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::columns;
use crate::problem::{Notice, Problem};
use crate::typography;

/// The most text of all files together, in bytes.
pub const BYTES_MAX: usize = 300_000_000;
/// The most files.
pub const FILES_MAX: usize = 2_000;

/// The end of the name of a file with patterns.
pub const PATTERNS_ENDING: &str = ".patterns";

/// The first bytes of several files that were packed for a link, and the version of this format.
const BUNDLE: &[u8] = b"FTQL";
const BUNDLE_VERSION: u8 = 1;
const GZIP: &[u8] = b"\x1f\x8b";
/// The first bytes of zip, xz, zstd, bzip2 and 7z.
const ARCHIVES: [&[u8]; 5] = [b"PK\x03\x04", b"\xfd7zXZ", b"\x28\xb5\x2f\xfd", b"BZh91AY", b"7z\xbc\xaf"];
/// The number of characters that show whether a file is a text.
const SAMPLE_CHARACTERS: usize = 4_096;

/// A text file. Its lines end with `\n`, and have no colour codes.
#[derive(Clone, Debug)]
pub struct File {
    /// Its name, with the folders that were given.
    pub name: String,
    text: String,
    /// The position of each line in the text.
    starts: Vec<u32>,
}

impl File {
    fn new(name: &str, text: String) -> File {
        let ends = text.match_indices('\n').map(|(at, _)| at + 1);
        let starts = [0].into_iter().chain(ends).filter(|at| *at < text.len());
        File { name: name.to_owned(), starts: starts.map(|at| at as u32).collect(), text }
    }

    /// Returns the whole text.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the number of lines.
    pub fn lines(&self) -> u32 {
        self.starts.len() as u32
    }

    /// Returns a line by its number, from 1.
    pub fn line(&self, number: u32) -> Option<&str> {
        let start = *self.starts.get(number.checked_sub(1)? as usize)? as usize;
        let end = self.starts.get(number as usize).map_or(self.text.len(), |end| *end as usize);
        Some(self.text[start..end].trim_end_matches('\n'))
    }

    /// Returns the number of the line that has this position of the text.
    pub(crate) fn number_at(&self, position: usize) -> u32 {
        self.starts.partition_point(|start| *start as usize <= position) as u32
    }

    /// Returns the position at which a line ends, or the text.
    pub(crate) fn line_end(&self, number: u32) -> usize {
        let next = self.starts.get(number as usize);
        next.map_or(self.text.len(), |next| *next as usize - 1)
    }

    /// Returns the numbers of about 50 lines from all parts of the file.
    pub(crate) fn some_lines(&self) -> impl Iterator<Item = u32> {
        (1..=self.lines()).step_by(self.lines() as usize / 50 + 1)
    }

    /// Returns the width of a window that has cut the lines: many are equally long, none is longer, and they end in many ways.
    pub(crate) fn cut_width(&self) -> Option<usize> {
        const ENDINGS_MIN: usize = 6;
        let width = self.text.lines().map(str::len).max()?;
        let longest = || self.text.lines().filter(|line| line.len() == width);
        let ending =
            |line: &str| -> String { line.chars().rev().take(8).filter(|it| !it.is_ascii_hexdigit()).collect() };
        let endings: BTreeSet<String> = longest().take(1_000).map(ending).collect();
        (endings.len() >= ENDINGS_MIN && longest().count() * 5 > self.starts.len()).then_some(width)
    }

    /// Reports whether the lines are in the order that `sort` gives, by their bytes or by their letters and digits.
    pub(crate) fn is_sorted(&self) -> bool {
        let letters = |line| str::bytes(line).filter(u8::is_ascii_alphanumeric).map(|it| it.to_ascii_lowercase());
        self.text.lines().is_sorted() || self.text.lines().is_sorted_by(|a, b| letters(a).le(letters(b)))
    }

    /// Reports whether this line may have lost its end in the middle of a word or a number.
    pub(crate) fn may_be_cut(&self, number: u32) -> bool {
        number == self.lines() && self.text.ends_with(char::is_alphanumeric)
    }
}

/// The files that are read together.
#[derive(Clone, Debug, Default)]
pub struct Files {
    /// The files in the order in which they were added.
    pub all: Vec<File>,
    /// The patterns of a link, or of a file whose name ends with [`PATTERNS_ENDING`].
    pub patterns: Option<String>,
    /// Sentences about files that were left out or cut.
    pub notices: Vec<String>,
    /// Whether these files are the result of [`crate::excerpt()`].
    pub is_excerpt: bool,
    bytes: usize,
}

impl Files {
    /// Checks the limits before the files are loaded.
    ///
    /// # Errors
    /// So many files, with so many bytes in all, exceed a limit.
    pub fn check_size(count: usize, bytes: u64) -> Result<(), Problem> {
        if count > FILES_MAX {
            return Err(Problem::TooManyFiles(FILES_MAX));
        }
        (bytes <= BYTES_MAX as u64).ok_or(Problem::TooManyBytes(BYTES_MAX))
    }

    /// Adds a file: text, text in gzip, or the result of [`Files::bundle`]. Anything else is left out, with a notice.
    ///
    /// # Errors
    /// The files exceed a limit, or a bundle is damaged.
    pub fn add(&mut self, name: &str, mut bytes: Vec<u8>) -> Result<(), Problem> {
        if let Some(bundle) = bytes.strip_prefix(BUNDLE) {
            return self.add_bundle(name, bundle);
        }
        if bytes.starts_with(GZIP) {
            let (unpacked, is_whole) = gunzip(&bytes, BYTES_MAX - self.bytes)?;
            self.notices.extend((!is_whole).then(|| Notice::CutOff(name).text()));
            bytes = unpacked;
        }
        let is_tar = bytes.get(257..262) == Some(b"ustar");
        if is_tar || ARCHIVES.iter().any(|magic| bytes.starts_with(magic)) {
            self.notices.push(Problem::Packed(name.to_owned()).to_string());
        } else if let Some(text) = text_of(bytes) {
            let text = output_of_go_test(&text).unwrap_or(text);
            self.add_text(name, columns::joined(&text).unwrap_or(text))?;
        } else {
            self.notices.push(Problem::Binary(name.to_owned()).to_string());
        }
        Ok(())
    }

    pub(crate) fn add_text(&mut self, name: &str, text: String) -> Result<(), Problem> {
        Files::check_size(self.all.len() + 1, (self.bytes + text.len()) as u64)?;
        if name.ends_with(PATTERNS_ENDING) {
            self.patterns = Some(text);
        } else if let Some(twin) = self.all.iter_mut().find(|file| !text.is_empty() && file.text == text) {
            // The copy has the longer name, as in `n1 (1).log`.
            let mut copy = name.to_owned();
            if twin.name.starts_with(name.rsplit_once('.').map_or(name, |(stem, _)| stem)) {
                std::mem::swap(&mut copy, &mut twin.name);
            }
            self.notices.push(Notice::Twice(&copy).text());
        } else {
            self.bytes += text.len();
            self.all.push(File::new(name, text));
        }
        Ok(())
    }

    /// Returns a line of one of the files.
    pub fn line(&self, line: Line) -> Option<&str> {
        self.all.get(line.file as usize)?.line(line.number)
    }

    /// Returns the number of bytes of all texts.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Packs the files and their patterns into one file, for a link or for `ftq check --open`.
    pub fn bundle(&self, patterns: Option<&str>) -> Vec<u8> {
        let files: Vec<(&str, &str)> = self.all.iter().map(|file| (&*file.name, file.text())).collect();
        let plain = postcard::to_vec(&(files, patterns, self.is_excerpt)).expect("texts can be encoded");
        // A link must be short, and only small files fit into one. Large files must be packed fast.
        let level = if plain.len() < 10_000_000 { 9 } else { 1 };
        let packed = miniz_oxide::deflate::compress_to_vec_zlib(&plain, level);
        [BUNDLE, &[BUNDLE_VERSION], &packed].concat()
    }

    fn add_bundle(&mut self, name: &str, bundle: &[u8]) -> Result<(), Problem> {
        let damaged = || Problem::Damaged(name.to_owned());
        let (version, packed) = bundle.split_first().ok_or_else(damaged)?;
        if *version != BUNDLE_VERSION {
            return Err(Problem::Version(name.to_owned(), u64::from(*version)));
        }
        let plain = miniz_oxide::inflate::decompress_to_vec_zlib_with_limit(packed, BYTES_MAX + 1_000_000);
        let plain = plain.map_err(|_| damaged())?;
        let (count, mut rest) = postcard::take_from_bytes::<usize>(&plain).map_err(|_| damaged())?;
        Files::check_size(count, 0)?;
        let mut files = Vec::new();
        for _ in 0..count {
            let (file, after) = postcard::take_from_bytes::<(&str, &str)>(rest).map_err(|_| damaged())?;
            files.push(file);
            rest = after;
        }
        (self.patterns, rest) = postcard::take_from_bytes(rest).map_err(|_| damaged())?;
        // The bundles of earlier releases end after their patterns.
        let is_excerpt = rest == [1];
        self.is_excerpt |= is_excerpt;
        for (name, text) in files {
            // An excerpt is plain already, except for the ellipses that stand for its hidden words.
            let text = text.to_owned();
            self.add_text(name, if is_excerpt { text } else { typography::plain(text) })?;
        }
        Ok(())
    }
}

/// Returns what the tests have printed, if the text is from `go test -json`. Each line keeps its number.
fn output_of_go_test(text: &str) -> Option<String> {
    #[derive(Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct TestEvent {
        #[serde(rename = "Action")]
        _action: IgnoredAny,
        #[serde(default)]
        output: String,
    }
    let output = |line: &str| Some(serde_json::from_str::<TestEvent>(line).ok()?.output);
    text.lines().take(20).filter(|line| line.starts_with("{\"Time\":")).find_map(output)?;
    let line = |line: &str| output(line).map_or_else(|| line.to_owned(), |it| it.trim_end().replace('\n', " ")) + "\n";
    text_of(text.lines().map(line).collect::<String>().into_bytes())
}

/// Unpacks all members of a gzip file (RFC 1952). Returns as much as is there, and whether that is all.
fn gunzip(mut packed: &[u8], bytes_max: usize) -> Result<(Vec<u8>, bool), Problem> {
    const TRAILER_BYTES: usize = 8;
    let (mut bytes, mut buffer) = (Vec::new(), vec![0; 1 << 16]);
    let mut state = InflateState::new_boxed(DataFormat::Raw);
    while packed.starts_with(GZIP) {
        let Some(mut rest) = after_gzip_header(packed) else {
            return Ok((bytes, false));
        };
        state.reset(DataFormat::Raw);
        loop {
            let step = inflate(&mut state, rest, &mut buffer, MZFlush::None);
            bytes.extend_from_slice(&buffer[..step.bytes_written]);
            rest = &rest[step.bytes_consumed..];
            match step.status {
                _ if bytes.len() > bytes_max => return Err(Problem::TooManyBytes(BYTES_MAX)),
                Ok(MZStatus::StreamEnd) => break,
                Ok(_) if step.bytes_consumed + step.bytes_written > 0 => {}
                _ => return Ok((bytes, false)),
            }
        }
        packed = rest.get(TRAILER_BYTES..).unwrap_or_default();
    }
    Ok((bytes, true))
}

fn after_gzip_header(member: &[u8]) -> Option<&[u8]> {
    const HAS_CHECKSUM: u8 = 2;
    const HAS_EXTRA: u8 = 4;
    const HAS_NAME: u8 = 8;
    const HAS_COMMENT: u8 = 16;
    let (flags, mut rest) = (*member.get(3)?, member.get(10..)?);
    if flags & HAS_EXTRA != 0 {
        let (length, extra) = rest.split_first_chunk()?;
        rest = extra.get(usize::from(u16::from_le_bytes(*length))..)?;
    }
    for _ in 0..(flags & (HAS_NAME | HAS_COMMENT)).count_ones() {
        rest = &rest[rest.iter().position(|byte| *byte == 0)? + 1..];
    }
    rest.get(if flags & HAS_CHECKSUM != 0 { 2 } else { 0 }..)
}

/// Returns the text of a file in UTF-8, or in UTF-16 with a byte order mark, or `None` if it is no text.
pub fn text_of(bytes: Vec<u8>) -> Option<String> {
    /// Colour codes, the zeros that a rotated log begins with, and the marks of byte order that `cat` leaves between files.
    static NOISE: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"(?-u)\x1b\[[0-?]*[ -/]*[@-~]|\x00+|\xef\xbb\xbf|\r+\n").expect("the expression is valid")
    });
    let text = encoding_rs::UTF_8.decode(&bytes).0.into_owned();
    // A log can have hundreds of megabytes.
    drop(bytes);
    let sample = || text.trim_start_matches('\0').chars().take(SAMPLE_CHARACTERS);
    let is_control = |letter: &char| *letter < ' ' && !"\t\n\r\x0c\x1b".contains(*letter);
    if sample().filter(is_control).count() * 20 > sample().count() {
        return None;
    }
    let mut bytes = text.into_bytes();
    // The search for single bytes is much faster.
    if b"\x1b\0\xef\r".iter().any(|first| bytes.contains(first)) {
        let (mut clean, mut end) = (Vec::with_capacity(bytes.len()), 0);
        for noise in NOISE.find_iter(&bytes) {
            clean.extend_from_slice(&bytes[end..noise.start()]);
            end = noise.end() - usize::from(noise.as_bytes().ends_with(b"\n"));
        }
        clean.extend_from_slice(&bytes[end..]);
        clean.iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
        bytes = clean;
    }
    let text = typography::plain(String::from_utf8_lossy_owned(bytes));
    Some(typography::unindented(typography::unquoted(text)))
}
