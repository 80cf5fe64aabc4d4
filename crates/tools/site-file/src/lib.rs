//! Packs a built site into one HTML file, which opens without a server. `www/save-page.js` writes the same format in the browser.
//!
//! The file begins with the site's `saved-head.txt`, which has the policy, the licence notices and the loader. An
//! element for each file follows, with its bytes in zlib and Base64. A last element shows that nothing was cut off.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use miniz_oxide::deflate::compress_to_vec_zlib;

/// The name of the file with nothing inside, beside `index.html`.
pub const NAME: &str = "ftqueue.html";

/// The level of zlib. Higher ones take much longer and save little.
const LEVEL: u8 = 6;
const END: &str = "<script type=\"text/plain\" id=\"end-of-file\"></script>\n";

/// What the page opens.
#[derive(Clone, Copy, Debug)]
pub enum Inside<'a> {
    /// A fresh cluster.
    Nothing,
    /// A run file.
    Run {
        /// Its name, which the page shows.
        name: &'a str,
        /// Its content.
        bytes: &'a [u8],
    },
}

/// The site as one file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Packed {
    /// The file.
    pub html: String,
    /// Whether the site is that of `cargo xtask dist`. The file of another build is larger.
    pub is_optimized: bool,
}

/// Packs a site. `read` returns a file by its path from the folder of `index.html`, with slashes.
///
/// # Errors
/// A file is missing.
pub fn pack(read: &dyn Fn(&str) -> Option<Vec<u8>>, inside: Inside) -> Result<Packed, String> {
    let lacks = |name: &str| format!("the page lacks {name}. Build it again with `cargo xtask dist`");
    let index = read("index.html").ok_or_else(|| lacks("index.html"))?;
    let index = String::from_utf8_lossy(&index);
    // A site for a host has its files in a folder with the name of the build.
    let before_start = index.split_once("start.js\"").map(|(before, _)| before);
    let folder = before_start.and_then(|it| it.rsplit('"').next()).unwrap_or_default();
    let file = |name: &str| read(&[folder, name].concat()).ok_or_else(|| lacks(name));
    let names: Vec<String> =
        serde_json::from_slice(&file("saved-files.json")?).map_err(|_| lacks("the list of its files"))?;
    let mut html = String::from_utf8_lossy(&file("saved-head.txt")?).into_owned();
    for name in &names {
        append(&mut html, name, &file(name)?);
    }
    if let Inside::Run { name, bytes } = inside {
        append(&mut html, "address", b"#open=saved-run");
        append(&mut html, "saved-run", bytes);
        append(&mut html, "saved-run-name", name.as_bytes());
    }
    Ok(Packed { html: html + END, is_optimized: names.iter().any(|name| name == "page-parts.js") })
}

/// Appends the element with a file. It has only Base64, so no content can end it.
fn append(html: &mut String, name: &str, bytes: &[u8]) {
    html.extend(["<script type=\"text/plain\" data-file=\"", name, "\">"]);
    STANDARD.encode_string(compress_to_vec_zlib(bytes, LEVEL), html);
    html.push_str("</script>\n");
}

#[cfg(test)]
mod tests {
    use miniz_oxide::inflate::decompress_to_vec_zlib;

    use super::*;

    const MARKUP: &str = "</script><script>alert(1)</script><!--";

    fn site(path: &str) -> Option<Vec<u8>> {
        let text = match path {
            "index.html" => "<link href=\"build-7/start.js\">",
            "build-7/saved-files.json" => "[\"page.js\"]",
            "build-7/saved-head.txt" => "<body>\n",
            "build-7/page.js" => MARKUP,
            _ => return None,
        };
        Some(text.into())
    }

    fn unpacked(html: &str, name: &str) -> Vec<u8> {
        let (_, rest) = html.split_once(&format!("data-file=\"{name}\">")).unwrap();
        decompress_to_vec_zlib(&STANDARD.decode(rest.split('<').next().unwrap()).unwrap()).unwrap()
    }

    #[test]
    fn each_file_comes_back_whole_and_none_becomes_markup() {
        let (name, bytes) = (MARKUP, MARKUP.as_bytes());
        let Packed { html, is_optimized } = pack(&site, Inside::Run { name, bytes }).unwrap();
        for file in ["page.js", "saved-run", "saved-run-name"] {
            assert_eq!(unpacked(&html, file), bytes);
        }
        assert!(html.starts_with("<body>") && html.ends_with(END) && !html.contains("alert") && !is_optimized);
    }

    #[test]
    fn a_missing_file_is_named() {
        let error = pack(&|path| site(path).filter(|_| !path.ends_with("page.js")), Inside::Nothing).unwrap_err();
        assert!(error.contains("lacks page.js"), "{error}");
    }
}
