//! Lays out the site: the files of `www` beside the two compiled modules. A site for a static host also gets a service worker, so that it works offline.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};

use crate::compile::GLUE_GUARD;
use crate::files::{copy, list, read, remove, slashed, write};
use crate::workspace::Workspace;
use crate::{bundles, excerpts, licences, policy, saved};

/// The people that the site is made for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audience {
    /// Developers of the page, and users of `ftq`: the browser caches nothing.
    Developer,
    /// Visitors of a static host: it works offline after the first visit.
    Visitors,
}

/// Files of `www` that are not copied as they are: the sources of the service worker, and the script that the glue begins with.
const SOURCES: [&str; 4] = ["offline.js", "sw.js", "sw-retired.js", GLUE_GUARD];

/// The name of a build's folder begins with this, and ends with the build's name.
const PIECES: &str = "build-";

/// Files that keep their address in every build: the document, the icons that a browser shows outside the page, and the
/// licences.
const STAYS: [&str; 3] = ["index.html", "icons", licences::FOLDER];

/// The picture beside a link to the site.
pub const PREVIEW: &str = "preview.png";

/// The first script of the document. The browser reads no further until it has run.
const START: &str = r#"<script src="start.js"></script>"#;

/// Lets the document load these files at once, although it needs them later: each would cost a round trip of its own.
const ASKED_AT_ONCE: &str = r#"<link rel="preload" href="start.js" as="script">
  <link rel="modulepreload" href="page.js">
  <link rel="modulepreload" href="page-parts.js">
  <link rel="modulepreload" href="worker.js">
  <link rel="preload" href="page_bg.wasm" as="fetch" type="application/wasm" crossorigin>"#;

/// Has the service worker store the build.
const OFFLINE: &str = r#"<script type="module" src="offline.js" async></script>"#;

/// Returns the folder that [`crate::make`] lays the site out in.
pub fn folder(workspace: &Workspace, audience: Audience) -> PathBuf {
    workspace.target.join("site").join(match audience {
        Audience::Developer => "serve",
        Audience::Visitors => "dist",
    })
}

/// Adds the files of `www` to the compiled modules and their licences in `out`, and prepares the whole for its
/// audience.
///
/// # Errors
/// A file cannot be read or written, or `index.html` lacks a place that the build fills in.
pub fn lay_out(www: &Path, audience: Audience, out: &Path) -> Result<()> {
    let is_for_visitors = audience == Audience::Visitors;
    for folder in bundles::STYLE_FOLDERS {
        let style = bundles::style(www, folder)?;
        let style = if is_for_visitors { squeezed(&style) } else { style };
        write(&out.join(folder).with_extension("css"), &style)?;
    }
    for path in list(www)?.into_iter().filter(|path| !bundles::contain(path)) {
        if path.extension().is_some_and(|extension| extension == "css") && is_for_visitors {
            write(&out.join(&path), &squeezed(&read(&www.join(&path))?))?;
        } else if path.starts_with("texts") && is_for_visitors {
            write(&out.join(&path), &without_notes(&read(&www.join(&path))?))?;
        } else if !SOURCES.iter().chain(&saved::SOURCES).any(|source| path == Path::new(source)) {
            copy(&www.join(&path), &out.join(&path))?;
        }
    }
    bundles::write_lessons(www, out)?;
    write(&out.join(excerpts::FILE), &excerpts::cut_all(www)?)?;
    saved::prepare(www, &without_comments(&read(&www.join(saved::SOURCES[1]))?), out)?;
    match audience {
        Audience::Developer => {
            name_build(out)?;
            copy(&www.join("sw-retired.js"), &out.join("sw.js"))
        }
        Audience::Visitors => {
            for path in list(out)? {
                if path.extension().is_some_and(|extension| extension == "js") {
                    write(&out.join(&path), &without_comments(&read(&out.join(&path))?))?;
                }
            }
            make_offline(www, out)
        }
    }
}

/// Copies a finished site into the folder `out`. Replaces an older site there, and refuses a folder with anything else.
pub fn publish(site: &Path, out: &Path) -> Result<()> {
    let is_empty = fs::read_dir(out).map_or(true, |mut entries| entries.next().is_none());
    let is_a_site = ["index.html", "sw.js"].iter().all(|name| out.join(name).is_file())
        && list(out)?.iter().any(|path| path.ends_with("page_bg.wasm"));
    if !is_empty && !is_a_site {
        bail!("{} holds something that is not this site; name another folder with --out, or empty it", out.display());
    }
    remove(out)?;
    list(site)?.iter().try_for_each(|path| copy(&site.join(path), &out.join(path)))
}

/// Tells a published site its address, and gives it the picture that chat apps show beside a link. They accept only a whole address for it.
///
/// # Errors
/// The address is not one of the web, or a file cannot be read or written.
pub fn add_preview(site: &Path, address: &str, picture: &Path) -> Result<()> {
    let is_plain = |letter: char| letter.is_ascii_graphic() && !"\"<>&?#".contains(letter);
    if !["https://", "http://"].iter().any(|start| address.starts_with(start)) || !address.chars().all(is_plain) {
        bail!("{address} is not the address of a site: write it like https://example.org/ftqueue/");
    }
    copy(picture, &site.join(PREVIEW))?;
    let (folder, index) = (address.trim_end_matches('/'), site.join("index.html"));
    let elements = format!(
        "<meta property=\"og:url\" content=\"{folder}/\">\n  <meta property=\"og:image\" content=\"{folder}/{PREVIEW}\">\n  \
         <meta name=\"twitter:card\" content=\"summary_large_image\">\n</head>"
    );
    write(&index, &replaced(&read(&index)?, "</head>", &elements)?)
}

/// Writes the security policy and the build's name into the document, and returns the name. It is a hash of all files.
fn name_build(out: &Path) -> Result<String> {
    let mut hasher = blake3::Hasher::new();
    for path in list(out)? {
        hasher.update(slashed(&path).as_bytes());
        hasher.update(blake3::hash(&fs::read(out.join(&path))?).as_bytes());
    }
    let build = hasher.finalize().to_hex()[..16].to_owned();
    let index = out.join("index.html");
    let html = replaced(&read(&index)?, "<html", &format!("<html data-build=\"{build}\""))?;
    // After the encoding, before everything that it is about.
    let encoding = "<meta charset=\"utf-8\">";
    write(&index, &replaced(&html, encoding, &format!("{encoding}\n  {}", policy::meta()))?)?;
    Ok(build)
}

/// Prepares the site for a static host: moves the build's files into a folder of their own, and writes their list, the service worker and the headers.
fn make_offline(www: &Path, out: &Path) -> Result<()> {
    write_offline_script(www, out)?;
    let index = out.join("index.html");
    write(&index, &replaced(&read(&index)?, START, &[ASKED_AT_ONCE, START, OFFLINE].join("\n  "))?)?;
    let build = name_build(out)?;
    let pieces = format!("{PIECES}{build}");
    let mut html = read(&index)?;
    for path in list(out)?.into_iter().filter(|path| !stays(path)) {
        let name = slashed(&path);
        let moved = format!("{pieces}/{name}");
        html = html.replace(&format!("=\"{name}\""), &format!("=\"{moved}\""));
        copy(&out.join(&path), &out.join(&moved))?;
        fs::remove_file(out.join(&path)).with_context(|| format!("{name} cannot be removed"))?;
    }
    write(&index, &html)?;
    write(&out.join("_headers"), &policy::headers_file(&pieces))?;
    write(&out.join("sw.js"), &without_comments(&read(&www.join("sw.js"))?))
}

/// Writes `offline.js` with the list of the files to store, as it will see them from the build's folder.
fn write_offline_script(www: &Path, out: &Path) -> Result<()> {
    let mut files = vec!["offline.js".to_owned()];
    // The service worker stores the page by the address of its folder, because some hosts redirect index.html there.
    let is_stored = |path: &&PathBuf| *path != Path::new("index.html") && !licences::is_never_loaded(path);
    for path in list(out)?.iter().filter(is_stored) {
        files.push(format!("{}{}", if stays(path) { "../" } else { "" }, slashed(path)));
    }
    let script = without_comments(&read(&www.join("offline.js"))?);
    let files = serde_json::to_string(&files)?;
    write(&out.join("offline.js"), &format!("const FILES = {files};\n{script}"))
}

/// Reports whether a file keeps its address in every build.
fn stays(path: &Path) -> bool {
    STAYS.iter().any(|stays| path.starts_with(stays))
}

/// Replaces a text that the document must contain exactly once.
fn replaced(html: &str, what: &str, with: &str) -> Result<String> {
    if html.matches(what).count() != 1 {
        bail!("www/index.html must have {what} once; something of the build goes there");
    }
    Ok(html.replacen(what, with, 1))
}

/// Removes indentation and comment lines from a script or from wasm-bindgen's glue. None of them has a text of several lines.
fn without_comments(script: &str) -> String {
    let comment = |line: &&str| ["//", "/*", "*"].iter().any(|begins| line.starts_with(begins));
    let lines = script.lines().map(str::trim).filter(|line| !line.is_empty() && !comment(line));
    lines.collect::<Vec<_>>().join("\n")
}

/// Removes the lines of a file of texts that are meant for its authors and translators.
fn without_notes(texts: &str) -> String {
    texts.split_inclusive('\n').filter(|line| !line.starts_with('#')).collect()
}

/// Removes comments and indentation from a style sheet.
fn squeezed(css: &str) -> String {
    let mut plain = String::with_capacity(css.len());
    let mut rest = css;
    while let Some((before, comment)) = rest.split_once("/*") {
        plain.push_str(before);
        rest = comment.split_once("*/").map_or("", |(_, after)| after);
    }
    plain.push_str(rest);
    let lines = plain.lines().map(str::trim).filter(|line| !line.is_empty());
    lines.collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    const HTML: &str = "<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<link href=\"style.css\">\n<script src=\"start.js\"></script>\n</head>\n</html>\n";

    const NOTICES: &str = "Ada <ada@example.org> & </pre><script>{loader}";

    /// An empty folder, removed at the end.
    struct Folder(PathBuf);

    impl Folder {
        fn new(name: &str) -> Folder {
            let folder = std::env::temp_dir().join(format!("ftqueue-site-{name}-{}", std::process::id()));
            remove(&folder).unwrap();
            fs::create_dir_all(&folder).unwrap();
            Folder(folder)
        }

        /// A folder in which the files of `www` are laid out beside some licences.
        fn laid_out(name: &str, audience: Audience) -> Folder {
            let folder = Folder::new(name);
            write(&folder.0.join("licenses/THIRD-PARTY-LICENSES.txt"), NOTICES).unwrap();
            write(&folder.0.join("licenses/LICENSE-MIT"), "").unwrap();
            lay_out(&Workspace::find().unwrap().root.join("www"), audience, &folder.0).unwrap();
            folder
        }

        /// A subfolder with a site whose style sheet is `style`.
        fn site(&self, name: &str, style: &str) -> PathBuf {
            let site = self.0.join(name);
            fs::create_dir_all(&site).unwrap();
            for (file, text) in [("index.html", HTML), ("page_bg.wasm", ""), ("sw.js", ""), ("style.css", style)] {
                fs::write(site.join(file), text).unwrap();
            }
            site
        }
    }

    impl Drop for Folder {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    #[test]
    fn an_older_site_is_replaced_whole() {
        let folder = Folder::new("replace");
        let (new, old) = (folder.site("new", "new"), folder.site("old", "old"));
        fs::write(old.join("gone.js"), "").unwrap();
        publish(&new, &old).unwrap();
        assert_eq!(fs::read_to_string(old.join("style.css")).unwrap(), "new");
        assert!(!old.join("gone.js").exists());
    }

    #[test]
    fn a_folder_with_something_else_in_it_is_left_alone() {
        let folder = Folder::new("else");
        let site = folder.site("site", "");
        let other = folder.0.join("thesis");
        fs::create_dir_all(&other).unwrap();
        fs::write(other.join("chapter-1.tex"), "years of work").unwrap();
        let error = publish(&site, &other).unwrap_err().to_string();
        assert!(error.contains("--out"), "{error}");
        assert_eq!(fs::read_to_string(other.join("chapter-1.tex")).unwrap(), "years of work");
    }

    #[test]
    fn the_files_of_the_page_are_laid_out_in_an_empty_folder_for_each_audience() {
        for audience in [Audience::Developer, Audience::Visitors] {
            let folder = Folder::laid_out("whole", audience);
            assert!(list(&folder.0).unwrap().iter().any(|path| path.ends_with("texts/de/page.txt")));
        }
    }

    #[test]
    fn a_saved_page_begins_with_a_policy_that_names_its_only_script() {
        let folder = Folder::laid_out("saved", Audience::Developer);
        let head = read(&folder.0.join("saved-head.txt")).unwrap();
        let inside = |tag: &str| head.split(&format!("{tag}>")).nth(1).unwrap().trim_end_matches("</");
        let policy = policy::meta_of_saved_page(inside("script"), inside("style"));
        assert!(head.find(&policy).unwrap() < head.find("<link").unwrap());
        assert_eq!(head.matches("<script").count(), 1);
        assert!(!inside("script").contains("<!--") && head.contains("class=\"page\" hidden"));
        let names: Vec<String> = serde_json::from_str(&read(&folder.0.join("saved-files.json")).unwrap()).unwrap();
        for name in ["saved-head.txt", "saved-files.json", "save-page.js", "recorder_bg.wasm"] {
            assert!(names.iter().any(|listed| listed == name), "{name}");
        }
    }

    #[test]
    fn the_notices_are_at_the_root_of_the_site_and_as_text_in_a_saved_page() {
        for audience in [Audience::Developer, Audience::Visitors] {
            let folder = Folder::laid_out("notices", audience);
            let paths = list(&folder.0).unwrap();
            let text_of = |name: &str| {
                let path = paths.iter().find(|path| path.ends_with(name))?;
                Some(read(&folder.0.join(path)).unwrap())
            };
            let notices = read(&folder.0.join("licenses/THIRD-PARTY-LICENSES.txt"));
            assert_eq!(notices.unwrap(), NOTICES);
            let escaped = ">Ada &lt;ada@example.org&gt; &amp; &lt;/pre&gt;&lt;script&gt;{loader}</pre>";
            assert!(text_of("saved-head.txt").unwrap().contains(escaped));
            assert!(!text_of("saved-files.json").unwrap().contains("licenses"));
            if audience == Audience::Visitors {
                let stored = text_of("offline.js").unwrap();
                assert!(stored.contains("\"../licenses/THIRD-PARTY-LICENSES.txt\"") && !stored.contains("LICENSE-MIT"));
            }
        }
    }

    #[test]
    fn no_site_is_laid_out_without_its_notices() {
        let www = Workspace::find().unwrap().root.join("www");
        let error = lay_out(&www, Audience::Developer, &Folder::new("no-notices").0).unwrap_err();
        assert!(error.to_string().contains(licences::THIRD_PARTY), "{error}");
    }

    #[test]
    fn a_published_site_names_its_picture_by_a_whole_address() {
        let folder = Folder::new("preview");
        let site = folder.site("site", "a");
        for wrong in ["example.org", "https://example.org/\"><script>", "https://example.org/?a"] {
            assert!(add_preview(&site, wrong, &site.join("style.css")).is_err(), "{wrong}");
        }
        add_preview(&site, "https://example.org/raft", &site.join("style.css")).unwrap();
        let html = read(&site.join("index.html")).unwrap();
        assert!(html.contains("og:image\" content=\"https://example.org/raft/preview.png\""), "{html}");
        assert!(site.join(PREVIEW).is_file());
    }

    #[test]
    fn glue_loses_what_nobody_reads() {
        let script = "/**\n * Says it.\n */\nexport function a() {\n    // Why.\n    return 'b // c';\n}\n";
        assert_eq!(without_comments(script), "export function a() {\nreturn 'b // c';\n}");
    }

    #[test]
    fn texts_lose_the_notes_for_their_authors_and_nothing_else() {
        let texts = "# A note.\n{#n} votes\n= {#n} Stimmen\n\n#\n  entry #3\n";
        assert_eq!(without_notes(texts), "{#n} votes\n= {#n} Stimmen\n\n  entry #3\n");
    }

    #[test]
    fn a_style_sheet_loses_what_nobody_reads() {
        let css = "/* Quiet. */\n.a {\n  color: red; /* why */\n}\n\n.b { content: \"x y\"; }\n";
        assert_eq!(squeezed(css), ".a {\ncolor: red;\n}\n.b { content: \"x y\"; }");
    }

    #[test]
    fn the_version_changes_with_any_byte_and_with_nothing_else() {
        let www = Workspace::find().unwrap().root.join("www");
        let folder = Folder::new("version");
        let version = |site: &Path| {
            make_offline(&www, site).unwrap();
            let html = read(&site.join("index.html")).unwrap();
            html.split_once("data-build=\"").unwrap().1[..16].to_owned()
        };
        let site = |name: &str, style: &str| {
            let site = folder.site(name, style);
            fs::remove_file(site.join("sw.js")).unwrap();
            site
        };
        let first = version(&site("first", "a"));
        assert_eq!(first, version(&site("second", "a")));
        assert_ne!(first, version(&site("third", "b")));
    }

    #[test]
    fn the_pieces_of_a_build_lie_under_its_name() {
        let folder = Folder::new("pieces");
        let site = folder.site("site", "a");
        fs::remove_file(site.join("sw.js")).unwrap();
        copy(&site.join("style.css"), &site.join("icons/icon.svg")).unwrap();
        make_offline(&Workspace::find().unwrap().root.join("www"), &site).unwrap();
        let html = read(&site.join("index.html")).unwrap();
        let (_, rest) = html.split_once("data-build=\"").unwrap();
        let pieces = format!("{PIECES}{}", &rest[..16]);
        assert!(html.contains(&format!("<link href=\"{pieces}/style.css\">")), "{html}");
        assert!(site.join(&pieces).join("page_bg.wasm").is_file());
        assert!(!site.join("page_bg.wasm").exists());
        let script = read(&site.join(&pieces).join("offline.js")).unwrap();
        let files = r#"const FILES = ["offline.js","../icons/icon.svg","page_bg.wasm","style.css"];"#;
        assert_eq!(script.lines().next(), Some(files));
        let worker = read(&site.join("sw.js")).unwrap();
        assert!(!worker.contains(&rest[..16]), "a new build needs no new service worker");
    }

    #[test]
    fn one_policy_stands_in_the_headers_and_in_the_document() {
        let folder = Folder::new("policy");
        let site = folder.site("site", "a");
        fs::remove_file(site.join("sw.js")).unwrap();
        make_offline(&Workspace::find().unwrap().root.join("www"), &site).unwrap();
        let policy = policy::content_security_policy();
        let headers = read(&site.join("_headers")).unwrap();
        assert!(headers.contains(&format!("content-security-policy: {policy}\n")), "{headers}");
        let html = read(&site.join("index.html")).unwrap();
        let (before, _) = html.split_once(&format!("content=\"{policy}\"")).unwrap();
        assert!(!before.contains("<link"), "it is about everything that the document asks for");
    }
}
