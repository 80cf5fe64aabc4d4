//! Checks the rules for the manual in `CONTRIBUTING.md`: its links, its index, and the paths that the sources name.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use site::workspace::Workspace;
use walkdir::WalkDir;

const INDEX: &str = "docs/README.md";
/// The folders with texts of the project. Other folders of a clone hold what builds and commands have written.
const FOLDERS: [&str; 9] = [".ci", ".github", "crates", "deploy", "docs", "fuzz", "spec", "tests", "www"];
/// The files of earlier releases. They never change, so only their Markdown is checked.
const RELEASED: &str = "tests/released";

static ROOT: LazyLock<PathBuf> = LazyLock::new(|| Workspace::find().unwrap().root);

/// The content of every text file, by its path from the root.
static TEXTS: LazyLock<BTreeMap<PathBuf, String>> = LazyLock::new(|| {
    let walks = FOLDERS.iter().flat_map(|folder| WalkDir::new(ROOT.join(folder)));
    let entries = walks.chain(WalkDir::new(&*ROOT).max_depth(1)).flatten();
    let texts = entries.filter_map(|entry| {
        let text = fs::read_to_string(entry.path()).ok()?;
        Some((entry.path().strip_prefix(&*ROOT).ok()?.to_owned(), text))
    });
    texts.collect()
});

#[test]
fn every_relative_link_leads_to_a_file_and_its_heading() {
    let mut broken = Vec::new();
    for (file, text) in markdown_files() {
        for link in relative_links(text) {
            if let Err(why) = follow(file, &link) {
                broken.push(format!("{}: {link}: {why}", file.display()));
            }
        }
    }
    assert!(broken.is_empty(), "broken links\n\n{}", broken.join("\n"));
}

#[test]
fn every_path_into_the_manual_exists() {
    let mut broken = Vec::new();
    for (file, text) in TEXTS.iter().filter(|(file, _)| !file.starts_with(RELEASED)) {
        for path in paths_into_the_manual(text) {
            if let Err(why) = follow(Path::new("README.md"), path) {
                broken.push(format!("{}: {path}: {why}", file.display()));
            }
        }
    }
    assert!(broken.is_empty(), "broken paths\n\n{}", broken.join("\n"));
}

#[test]
fn the_index_links_every_page() {
    let links = relative_links(&TEXTS[Path::new(INDEX)]);
    let is_linked = |file: &Path| file == INDEX || links.iter().any(|link| Path::new("docs").join(link) == file);
    let missing: Vec<_> = pages().map(|(file, _)| file).filter(|file| !is_linked(file)).collect();
    assert!(missing.is_empty(), "{INDEX} does not link {missing:?}");
}

#[test]
fn links_and_anchors_are_read_as_github_reads_them() {
    let text = "# `ftq open`\n\n## Start, crash\n\n## Start, crash\n\n```\n# code [a](b)\n```\n\n\
                [a\nb](one.md#x) [c](https://example.org) ![d](two.png)\n\n<img src=\"three.gif\">\n";
    assert_eq!(Vec::from_iter(anchors(text)), ["ftq-open", "start-crash", "start-crash-1"]);
    assert_eq!(relative_links(text), ["one.md#x", "two.png", "three.gif"]);
}

#[test]
fn a_missing_file_or_heading_is_noticed() {
    let from = Path::new("docs/compatibility.md");
    for link in ["../README.md#licence", "#compatibility", "../crates"] {
        assert_eq!(follow(from, link), Ok(()), "{link}");
    }
    for link in ["ARCHITECTURE.md", "../README.md#nothing", "#licence"] {
        assert!(follow(from, link).is_err(), "{link}");
    }
    let text = "See docs/compatibility.md. \"../docs/film.gif\" `docs/` https://example.org/docs/page.html";
    assert_eq!(paths_into_the_manual(text), ["docs/compatibility.md", "docs/film.gif", "docs/"]);
}

fn is_markdown(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension == "md")
}

fn markdown_files() -> impl Iterator<Item = (&'static Path, &'static str)> {
    let texts = TEXTS.iter().map(|(file, text)| (file.as_path(), text.as_str()));
    texts.filter(|(file, _)| is_markdown(file))
}

fn pages() -> impl Iterator<Item = (&'static Path, &'static str)> {
    markdown_files().filter(|(file, _)| file.starts_with("docs"))
}

/// Checks that a link in the file `from` has a target. Only anchors in Markdown are checked.
fn follow(from: &Path, link: &str) -> Result<(), &'static str> {
    let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
    let from = ROOT.join(from);
    let target = if path.is_empty() { from } else { from.with_file_name(path) };
    if !target.exists() {
        return Err("no such file");
    }
    if !anchor.is_empty() && is_markdown(&target) && !anchors(&fs::read_to_string(target).unwrap()).contains(anchor) {
        return Err("no such heading");
    }
    Ok(())
}

/// Returns the targets of all links and pictures, except those on other sites.
fn relative_links(markdown: &str) -> Vec<String> {
    let mut links = Vec::new();
    for event in Parser::new_ext(markdown, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => links.push(dest_url.to_string()),
            Event::Html(html) | Event::InlineHtml(html) => {
                let sources = html.split("src=\"").skip(1).filter_map(|rest| rest.split_once('"'));
                links.extend(sources.map(|(source, _)| source.to_owned()));
            }
            _ => {}
        }
    }
    links.retain(|link| !link.contains(':'));
    links
}

/// Returns the anchors that GitHub gives to the headings.
fn anchors(markdown: &str) -> BTreeSet<String> {
    let (mut anchors, mut heading) = (BTreeSet::new(), String::new());
    for event in Parser::new_ext(markdown, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Heading { .. }) => heading.clear(),
            Event::Text(text) | Event::Code(text) => heading.push_str(&text),
            Event::End(TagEnd::Heading(_)) => {
                let mut name = heading.to_lowercase().replace(' ', "-");
                name.retain(|letter| letter.is_alphanumeric() || "-_".contains(letter));
                let (mut anchor, mut repeats) = (name.clone(), 0);
                while !anchors.insert(anchor) {
                    repeats += 1;
                    anchor = format!("{name}-{repeats}");
                }
            }
            _ => {}
        }
    }
    anchors
}

/// Returns the paths in a text that start with the manual's folder, also after `../`. Addresses of other sites do not count.
fn paths_into_the_manual(text: &str) -> Vec<&str> {
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric() && !"/._-#".contains(letter));
    let paths = words.map(|word| word.trim_matches('.').trim_start_matches(['.', '/']));
    paths.filter(|path| path.starts_with("docs/")).collect()
}
