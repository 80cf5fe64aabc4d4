//! Converts the bytes of a link to characters and back, even if a chat or a mail program has changed them.
//!
//! Addresses can contain all these characters as they are. Programs that find addresses in a text take a `-` or `_` at the end for
//! punctuation and leave it out, so every link ends with the letter [`END`].

use base64::engine::general_purpose::{GeneralPurpose, NO_PAD};
use base64::{Engine, alphabet};
use percent_encoding::percent_decode_str;

/// A link that was cut ends in the middle of a byte. It must still be read, so that the file's reader can say what is
/// missing.
const BASE64: GeneralPurpose = GeneralPurpose::new(&alphabet::URL_SAFE, NO_PAD.with_decode_allow_trailing_bits(true));

/// The last character of every link. It has no value.
const END: char = 'E';

/// Returns the bytes as characters of six bits each, with `END` after them.
pub fn to_base64(bytes: &[u8]) -> String {
    let mut base64 = BASE64.encode(bytes);
    base64.push(END);
    base64
}

/// Returns the possible readings of a link, the most likely one first. The checksum of the file shows which one is right.
///
/// They ignore line breaks and spaces in the link and everything that was put around it. `-` and `_` can also be written as `%2D` and `%5F`.
pub fn from_base64(link: &str) -> Vec<Vec<u8>> {
    // A link that went through two programs was escaped twice.
    let once = percent_decode_str(link).decode_utf8_lossy();
    let plain = percent_decode_str(&once).decode_utf8_lossy();
    let is_space = |letter: char| letter.is_whitespace() || "\u{200b}\u{200c}\u{200d}\u{ad}\u{feff}".contains(letter);
    // Three readings: up to the first other character; across line breaks and spaces; and across quotation marks, too.
    let unbroken: String = plain.chars().take_while(|letter| is_letter(*letter)).collect();
    let joined: String =
        (plain.chars().filter(|letter| !is_space(*letter))).take_while(|letter| is_letter(*letter)).collect();
    let all: String = plain.chars().filter(|letter| is_letter(*letter)).collect();
    let mut found: Vec<Vec<u8>> = Vec::new();
    for base64 in [joined, unbroken, all] {
        // Marks of a chat for *bold* or _italic_ text can follow the end. Links of earlier builds have no `END`.
        let trimmed = base64.trim_end_matches(['-', '_']);
        for whole in [trimmed.strip_suffix(END), Some(base64.as_str())].into_iter().flatten() {
            if let Some(bytes) = bytes_of(whole)
                && !found.contains(&bytes)
            {
                found.push(bytes);
            }
        }
    }
    found
}

fn is_letter(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_')
}

fn bytes_of(base64: &str) -> Option<Vec<u8>> {
    // A single character at the end has less than a byte.
    let length = base64.len() - usize::from(base64.len() % 4 == 1);
    BASE64.decode(&base64[..length]).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(length: u8) -> Vec<u8> {
        (0..length).map(|byte| byte.wrapping_mul(37) ^ 0xf7).collect()
    }

    #[test]
    fn a_link_reads_back_as_the_same_bytes() {
        for length in 0..70 {
            let base64 = to_base64(&sample(length));
            assert_eq!(from_base64(&base64).first(), Some(&sample(length)));
            assert!(base64.chars().all(is_letter));
            assert!(base64.ends_with(|letter: char| letter.is_ascii_alphanumeric()), "{base64}");
        }
    }

    /// All changes to addresses that chats, mail programs and people who copy them were seen to make.
    #[test]
    fn a_link_survives_what_chats_do_to_it() {
        for length in 40..70 {
            let bytes = sample(length);
            let link = to_base64(&bytes);
            let (half, rest) = link.split_at(link.len() / 2);
            for done in [
                format!("{link}."),
                format!("{link},"),
                format!("{link})."),
                format!("{link}>"),
                format!("{link}]"),
                format!("{link}\""),
                format!("{link}”"),
                format!("{link}'"),
                format!("{link}*"),
                format!("{link}_"),
                format!("{link}%22"),
                format!("{link}%3E"),
                format!("{link}&from=chat"),
                format!("{link} and what do you say"),
                format!("{half}\n{rest}"),
                format!("{half}\r\n  {rest}\r\n"),
                format!("{half}%20{rest}"),
                format!("{half}%0D%0A{rest}"),
                format!("{half}\u{200b}{rest}"),
                format!("{half}\n> {rest}"),
                format!("{half}=\r\n{rest}"),
                link.replace('-', "%2D").replace('_', "%5F"),
                link.replace('-', "%2d").replace('_', "%5f"),
                link.replace('-', "%252D").replace('_', "%255F"),
            ] {
                assert!(from_base64(&done).contains(&bytes), "{done:?}");
            }
        }
    }

    #[test]
    fn a_link_of_earlier_builds_without_an_end_is_read() {
        for length in 40..70 {
            let link = to_base64(&sample(length));
            let before = link.strip_suffix(END).unwrap();
            assert!(from_base64(before).contains(&sample(length)), "{before}");
        }
    }
}
