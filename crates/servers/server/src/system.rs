//! Threads, networking, random numbers, configuration files and text from pipes. Every error is a text for a person.

use std::fs::File;
use std::io::{self, BufReader, Read};
use std::path::Path;
use std::thread;

use encoding_rs::UTF_8;
use encoding_rs_io::DecodeReaderBytesBuilder;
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
        Ok(_) => text_of(&bytes),
        Err(error) => Err(error.to_string()),
    };
    text.map_err(|why| format!("{}: {why}", path.display()))
}

/// Returns the text of a file in UTF-8, or in UTF-16 with a byte order mark.
///
/// # Errors
/// The file has another encoding. The error names the first line that shows this.
pub(crate) fn text_of(bytes: &[u8]) -> Result<String, String> {
    let (text, _, is_malformed) = UTF_8.decode(bytes);
    match text.lines().position(|line| line.contains('\0') || is_malformed && line.contains('\u{fffd}')) {
        Some(position) => {
            Err(format!("line {} has a character that is not UTF-8. Save the file as UTF-8", position + 1))
        }
        None => Ok(text.into_owned()),
    }
}

/// Returns the lines of a text as they arrive from a pipe, without empty ones. Replaces characters that are not valid.
///
/// A line ends with a line feed, a carriage return or both.
pub fn lines(pipe: impl Read) -> impl Iterator<Item = io::Result<String>> {
    let utf8 = DecodeReaderBytesBuilder::new().encoding(Some(UTF_8)).bom_override(true).build(pipe);
    let mut bytes = BufReader::new(utf8).bytes();
    std::iter::from_fn(move || {
        let mut line = Vec::new();
        for byte in &mut bytes {
            match byte {
                Ok(b'\n' | b'\r') if line.is_empty() => {}
                Ok(b'\n' | b'\r') => break,
                Ok(byte) => line.push(byte),
                Err(error) => return Some(Err(error)),
            }
        }
        (!line.is_empty()).then(|| Ok(String::from_utf8_lossy_owned(line)))
    })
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
        for bytes in [TEXT.as_bytes(), format!("\u{feff}{TEXT}").as_bytes(), &low_first, &high_first] {
            let read: Result<Vec<String>, _> = lines(bytes).collect();
            assert_eq!(read.unwrap(), ["push 1 5", "pop 1", "pop 2", "# ö"], "{:x?}", &bytes[..4]);
        }
        assert_eq!(lines(&b""[..]).count(), 0);
        let last = lines(&b"pop \xff"[..]).next().unwrap();
        assert_eq!(last.unwrap(), "pop \u{fffd}");
    }

    #[test]
    fn a_line_is_read_without_waiting_for_the_next_one() {
        let (reader, mut writer) = io::pipe().unwrap();
        let mut lines = lines(reader);
        for line in ["pop 1", "q"] {
            io::Write::write_all(&mut writer, format!("{line}\n").as_bytes()).unwrap();
            assert_eq!(lines.next().unwrap().unwrap(), line);
        }
    }

    #[test]
    fn text_of_any_editor_can_be_read() {
        const TEXT: &str = "# Ein schöner Schlüssel 🔑\nname = \"a\"\n";
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("cluster.toml");
        let (low_first, high_first) = (utf16_bytes(TEXT, u16::to_le_bytes), utf16_bytes(TEXT, u16::to_be_bytes));
        for bytes in [TEXT.as_bytes(), format!("\u{feff}{TEXT}").as_bytes(), &low_first, &high_first] {
            std::fs::write(&file, bytes).unwrap();
            assert_eq!(read_short(&file).as_deref(), Ok(TEXT), "{:x?}", &bytes[..4]);
        }
        std::fs::write(&file, &low_first[2..]).unwrap();
        assert!(read_short(&file).unwrap_err().ends_with("Save the file as UTF-8"));
        std::fs::write(&file, b"name = \"a\"\n# Schl\xfcssel\n").unwrap();
        let why = read_short(&file).unwrap_err();
        assert!(
            why.ends_with("cluster.toml: line 2 has a character that is not UTF-8. Save the file as UTF-8"),
            "{why}"
        );
    }
}
