//! Reads samples of each format, with their traps.

mod copying;
mod folder;
mod guess;
mod histories;
mod killed;
mod modesty;
mod outages;
mod patterns;
mod published;
mod saving;
mod servers;
mod times;

use std::fs;
use std::path::{Path, PathBuf};

use observed::{Guarantee, Judgement, Run, Verdict};
use readers::{Files, Patterns, Problem, Reading};

type Named = (String, String);

fn sample(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/samples").join(path)
}

/// Returns the name and the text of a file, or of each file in a folder.
fn texts(path: &Path) -> Vec<Named> {
    let entries = walkdir::WalkDir::new(path).sort_by_file_name().into_iter().map(Result::unwrap);
    let files = entries.filter(|entry| entry.file_type().is_file());
    files.map(|file| (file.path().display().to_string(), fs::read_to_string(file.path()).unwrap())).collect()
}

fn try_read(named: &[(impl AsRef<str>, impl AsRef<[u8]>)], patterns: Option<&str>) -> Result<Reading, Problem> {
    let mut files = Files::default();
    for (name, bytes) in named {
        files.add(name.as_ref(), bytes.as_ref().to_vec())?;
    }
    let patterns = patterns.or(files.patterns.as_deref()).map(Patterns::parse).transpose()?;
    readers::read(&files, patterns, |_| true)
}

/// Returns the only run in these files.
fn run_of(named: &[(impl AsRef<str>, impl AsRef<[u8]>)]) -> Run {
    let mut runs = try_read(named, None).unwrap().runs;
    assert_eq!(runs.len(), 1, "{:?}", runs.iter().map(|run| (run.format, &run.title)).collect::<Vec<_>>());
    runs.remove(0)
}

/// Returns the leaders as `2 n1, 3 n2`, by their terms.
fn leaders(run: &Run) -> String {
    let mut reigns = observed::reigns(run);
    reigns.sort_by_key(|reign| reign.term);
    let each = reigns.iter().map(|reign| format!("{} {}", reign.term.unwrap_or(0), run.name(reign.node)));
    each.collect::<Vec<_>>().join(", ")
}

fn with(run: &Run, verdict: Verdict) -> Vec<Guarantee> {
    observed::judge(run).iter().filter(|it| it.verdict == verdict).map(|it| it.guarantee).collect()
}

fn judgement(run: &Run, guarantee: Guarantee) -> Judgement {
    observed::judge(run).into_iter().find(|it| it.guarantee == guarantee).unwrap()
}

/// Returns the node that has broken a guarantee, and the numbers of the lines that prove it.
fn proof(run: &Run, guarantee: Guarantee) -> (String, Vec<u32>) {
    let judgement = judgement(run, guarantee);
    assert_eq!(judgement.verdict, Verdict::Broken, "{judgement:?}");
    let finding = judgement.finding.unwrap();
    (finding.node.unwrap_or_default(), finding.lines.iter().map(|line| line.number).collect())
}

/// Asserts that nothing is broken, or only suspected.
#[track_caller]
fn assert_sound(run: &Run) {
    let found: Vec<Judgement> = observed::judge(run).into_iter().filter(|it| it.finding.is_some()).collect();
    assert_eq!(found, []);
}
