//! Packs a lesson file into the Base64 characters of a link. `docs/reference/formats.md` describes them.

use miniz_oxide::{deflate, inflate};
use recorder::run_file::{from_base64, to_base64};

const MAGIC: &[u8] = b"FTQL";
const VERSION: u8 = 1;
/// The most Base64 characters of a new link. A lesson covers more time than the link to an instant.
const LETTERS_MAX: usize = 64_000;
/// The most bytes of a link that is read: chats insert line breaks and replace one character by three.
const BYTES_MAX: usize = 4 * LETTERS_MAX;

/// Returns the Base64 for a file, unless it is too long.
pub(crate) fn write(text: &str) -> Option<String> {
    let packed = deflate::compress_to_vec(text.as_bytes(), 9);
    let bytes = [MAGIC, &[VERSION], &crc32fast::hash(&packed).to_le_bytes(), &packed].concat();
    Some(to_base64(&bytes)).filter(|base64| base64.len() <= LETTERS_MAX)
}

/// Returns the file in a link, or the notice that says why there is none.
pub(crate) fn read(link: &str) -> Result<String, &'static str> {
    let mut why = "The link to the lesson is damaged or cut off. Ask its sender for the lesson as a file.";
    if link.len() > BYTES_MAX {
        return Err(why);
    }
    for bytes in from_base64(link) {
        match bytes.strip_prefix(MAGIC) {
            Some([VERSION, rest @ ..]) => {
                if let Some(text) = unpack(rest) {
                    return Ok(text);
                }
            }
            Some([version, ..]) if *version > VERSION => {
                why = "The link to the lesson needs a newer version of this page.";
            }
            _ => {}
        }
    }
    Err(why)
}

fn unpack(bytes: &[u8]) -> Option<String> {
    let (checksum, packed) = bytes.split_first_chunk()?;
    if u32::from_le_bytes(*checksum) != crc32fast::hash(packed) {
        return None;
    }
    String::from_utf8(inflate::decompress_to_vec_with_limit(packed, lessons::FILE_BYTES_MAX).ok()?).ok()
}
