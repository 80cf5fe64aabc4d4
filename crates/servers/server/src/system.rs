//! Threads, networking, random numbers, configuration files and text from pipes. Every error is a text for a person.

use std::fs::File;
use std::io::{self, Chain, Cursor, ErrorKind, Read};
use std::path::Path;
use std::thread;

use tokio::runtime::{Builder, Runtime};

/// The maximum length of a configuration file, in bytes. A cluster of 99 nodes with long names needs a tenth of it.
pub(crate) const FILE_BYTES_MAX: u64 = 256 * 1024;

/// Starts a thread.
pub(crate) fn spawn(name: &str, run: impl FnOnce() + Send + 'static) -> Result<(), String> {
    let thread = thread::Builder::new().name(name.to_owned()).spawn(run);
    thread.map(drop).map_err(|error| format!("the system starts no thread for the {name}: {error}"))
}

/// Returns a runtime for connections. It serves all of them on the thread that calls `block_on`.
pub(crate) fn network() -> Result<Runtime, String> {
    let network = Builder::new_current_thread().enable_all().build();
    network.map_err(|error| format!("the system provides no network: {error}"))
}

/// Runs work that needs the network on this thread. Does not wait for the lookups of names that the work has given up.
pub(crate) fn block_on<T>(work: impl Future<Output = T>) -> Result<T, String> {
    let network = network()?;
    let done = network.block_on(work);
    network.shutdown_background();
    Ok(done)
}

/// Returns random bytes that cannot be predicted.
pub(crate) fn random<const BYTES: usize>() -> Result<[u8; BYTES], String> {
    let mut random = [0; BYTES];
    getrandom::fill(&mut random).map_err(|error| format!("the system provides no random numbers: {error}"))?;
    Ok(random)
}

/// Returns the name of this machine.
///
/// # Errors
/// The system does not report it.
pub fn name() -> Result<String, String> {
    os::host_name().map_err(|error| format!("the name of this machine is unknown: {error}"))
}

/// Reads a text file of at most [`FILE_BYTES_MAX`] bytes. The limit also holds for devices and pipes, which report no length.
///
/// # Errors
/// The file cannot be read, is too long, or is not text. The error names it.
pub(crate) fn read_short(path: &Path) -> Result<String, String> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes));
    let text = match read {
        Ok(length) if length as u64 > FILE_BYTES_MAX => Err(format!("the file has more than {FILE_BYTES_MAX} bytes")),
        Ok(_) => Encoding::detect(&bytes).decode(&bytes),
        Err(error) => Err(error.to_string()),
    };
    text.map_err(|why| format!("{}: {why}", path.display()))
}

/// The encoding of a text that a person has saved or piped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    /// UTF-8, in which this program writes.
    Utf8,
    /// UTF-16 with the low byte first, as some programs on Windows write it.
    Utf16Le,
    /// UTF-16 with the high byte first.
    Utf16Be,
}

impl Encoding {
    /// Detects the encoding of a text from its first two bytes: a byte order mark, or a letter of ASCII.
    pub fn detect(text: &[u8]) -> Encoding {
        match text {
            [0xff, 0xfe, ..] | [1..=0x7f, 0, ..] => Encoding::Utf16Le,
            [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] => Encoding::Utf16Be,
            _ => Encoding::Utf8,
        }
    }

    /// Decodes a text, and removes its byte order mark.
    ///
    /// # Errors
    /// The text has bytes that are not UTF-8. The error names their line.
    pub fn decode(self, bytes: &[u8]) -> Result<String, String> {
        let (units, _) = bytes.as_chunks::<2>();
        let text = match self {
            Encoding::Utf8 => str::from_utf8(bytes).map(str::to_owned).map_err(|error| {
                let before = &bytes[..error.valid_up_to()];
                let line = before.iter().filter(|byte| **byte == b'\n').count() + 1;
                format!("line {line} has a character that is not UTF-8. Save the file as UTF-8")
            })?,
            // Invalid characters are replaced, so a wrong name or number is refused where it is used.
            Encoding::Utf16Le => String::from_utf16le_lossy(units.as_flattened()),
            Encoding::Utf16Be => String::from_utf16be_lossy(units.as_flattened()),
        };
        let without_mark = text.strip_prefix('\u{feff}').map(str::to_owned);
        Ok(without_mark.unwrap_or(text))
    }

    /// Returns the length of a character of ASCII, in bytes.
    fn unit_bytes(self) -> usize {
        match self {
            Encoding::Utf8 => 1,
            Encoding::Utf16Le | Encoding::Utf16Be => 2,
        }
    }

    /// Reports whether this character ends a line.
    fn ends_line(self, unit: &[u8]) -> bool {
        let letter = match (self, unit) {
            (Encoding::Utf8, [letter]) | (Encoding::Utf16Le, [letter, 0]) | (Encoding::Utf16Be, [0, letter]) => letter,
            _ => return false,
        };
        matches!(*letter, b'\n' | b'\r')
    }
}

/// The lines of a text, as they arrive from a pipe. They end with a line feed, a carriage return or both. Empty lines are left out.
pub struct Lines<R> {
    text: Chain<Cursor<Vec<u8>>, R>,
    encoding: Encoding,
}

impl<R: Read> Lines<R> {
    /// Waits for the first two bytes, and detects the encoding.
    ///
    /// # Errors
    /// The text cannot be read.
    pub fn of(mut text: R) -> io::Result<Lines<R>> {
        let mut start = Vec::new();
        text.by_ref().take(2).read_to_end(&mut start)?;
        Ok(Lines { encoding: Encoding::detect(&start), text: Cursor::new(start).chain(text) })
    }
}

impl<R: Read> Iterator for Lines<R> {
    type Item = io::Result<String>;

    /// Returns the next line. Replaces characters that are not valid.
    fn next(&mut self) -> Option<io::Result<String>> {
        let mut line = Vec::new();
        let mut unit = vec![0; self.encoding.unit_bytes()];
        loop {
            match self.text.read_exact(&mut unit) {
                Ok(()) if !self.encoding.ends_line(&unit) => line.extend_from_slice(&unit),
                Ok(()) if line.is_empty() => {}
                Ok(()) => break,
                Err(error) if error.kind() != ErrorKind::UnexpectedEof => return Some(Err(error)),
                Err(_) if line.is_empty() => return None,
                Err(_) => break,
            }
        }
        let text = self.encoding.decode(&line);
        Some(Ok(text.unwrap_or_else(|_| String::from_utf8_lossy_owned(line))))
    }
}

/// Returns the folder of a file. The parent of a bare file name is empty, and no system opens a folder of that name.
pub(crate) fn folder_of(file: &Path) -> &Path {
    let folder = file.parent().filter(|folder| !folder.is_empty());
    folder.unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a text in UTF-16, with a byte order mark.
    fn utf16_bytes(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn lines_of_any_program_can_be_read() {
        const TEXT: &str = "push 1 5\r\n\r\npop 1\rpop 2\n\n# ö\n";
        let (low_first, high_first) = (utf16_bytes(TEXT, u16::to_le_bytes), utf16_bytes(TEXT, u16::to_be_bytes));
        for bytes in [TEXT.as_bytes(), format!("\u{feff}{TEXT}").as_bytes(), &low_first, &high_first, &low_first[2..]] {
            let lines: Result<Vec<String>, _> = Lines::of(bytes).unwrap().collect();
            assert_eq!(lines.unwrap(), ["push 1 5", "pop 1", "pop 2", "# ö"], "{:x?}", &bytes[..4]);
        }
        assert_eq!(Lines::of(&b""[..]).unwrap().count(), 0);
        let last = Lines::of(&b"pop \xff"[..]).unwrap().next().unwrap();
        assert_eq!(last.unwrap(), "pop \u{fffd}");
    }

    #[test]
    fn text_of_any_editor_can_be_read() {
        const TEXT: &str = "# Ein schöner Schlüssel 🔑\nname = \"a\"\n";
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("cluster.toml");
        let (low_first, high_first) = (utf16_bytes(TEXT, u16::to_le_bytes), utf16_bytes(TEXT, u16::to_be_bytes));
        for bytes in [
            TEXT.as_bytes(),
            format!("\u{feff}{TEXT}").as_bytes(),
            &low_first,
            &high_first,
            &low_first[2..],
            &high_first[2..],
        ] {
            std::fs::write(&file, bytes).unwrap();
            assert_eq!(read_short(&file).as_deref(), Ok(TEXT), "{:x?}", &bytes[..4]);
        }
        std::fs::write(&file, b"name = \"a\"\n# Schl\xfcssel\n").unwrap();
        let why = read_short(&file).unwrap_err();
        assert!(
            why.ends_with("cluster.toml: line 2 has a character that is not UTF-8. Save the file as UTF-8"),
            "{why}"
        );
    }
}
