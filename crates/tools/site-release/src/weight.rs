//! What a visitor's first visit weighs, against the budget.

use std::path::{Path, PathBuf};
use std::{fmt, fs};

use anyhow::{Context, Result};
use site::{excerpts, files, layout, licences, saved};

/// How far a first visit has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// The cluster has a leader.
    FirstLeader,
    /// The first screen is whole. The texts of all languages count, although a visitor loads one.
    FirstScreen,
    /// The recorder, the lessons, the views for questions, the viewer and the code for the tab *Paper* are there too.
    Everything,
}

impl Stage {
    /// All stages, in their order.
    pub const ALL: [Stage; 3] = [Stage::FirstLeader, Stage::FirstScreen, Stage::Everything];

    /// Returns the most that a visitor may load up to this stage, in kB (1,000 bytes) of brotli.
    pub fn budget_kb(self) -> Option<usize> {
        match self {
            Stage::FirstLeader => Some(270),
            Stage::FirstScreen => Some(1_050),
            Stage::Everything => None,
        }
    }

    /// Returns the stage that first needs a file, by its path within a build.
    fn of(name: &str) -> Stage {
        let begins = |beginnings: &[&str]| beginnings.iter().any(|beginning| name.starts_with(beginning));
        if begins(&[
            "recorder",
            "split_recorder",
            "split_questions",
            "questions",
            "viewer",
            "save",
            "disk-keeper",
            licences::FOLDER,
        ]) || name.ends_with("viewer.txt")
            || name.ends_with("lessons.json")
            || name == excerpts::FILE
        {
            Stage::Everything
        } else if begins(&["split_", "chunk_", "later", "texts"]) {
            Stage::FirstScreen
        } else {
            Stage::FirstLeader
        }
    }
}

impl fmt::Display for Stage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Stage::FirstLeader => "up to the first leader",
            Stage::FirstScreen => "until the first screen is whole",
            Stage::Everything => "with recorder and lessons",
        })
    }
}

const BROTLI_QUALITY: u32 = 11;
const BROTLI_WINDOW_BITS: u32 = 22;
const BUFFER_BYTES: usize = 1 << 16;

/// The sizes of a site's files.
#[derive(Debug)]
pub struct Weight {
    files: Vec<File>,
    last: Stage,
}

#[derive(Debug)]
struct File {
    name: String,
    raw_bytes: usize,
    brotli_bytes: usize,
}

impl Weight {
    /// Compresses the files that a visitor loads up to the stage `last`, as a host would.
    pub fn of(site: &Path, last: Stage) -> Result<Weight> {
        let mut names = files::list(site)?;
        // A visit loads neither of these.
        names.retain(|path| ![saved::FILE, layout::PREVIEW].iter().any(|name| path.ends_with(name)));
        names.retain(|path| !licences::is_never_loaded(path));
        names.retain(|path| Stage::of(&within_build(path).display().to_string()) <= last);
        let weigh = |path: &Path| -> Result<File> {
            let bytes = fs::read(site.join(path)).with_context(|| format!("{} cannot be read", path.display()))?;
            Ok(File {
                name: within_build(path).display().to_string(),
                raw_bytes: bytes.len(),
                brotli_bytes: brotli(&bytes)?.len(),
            })
        };
        // The modules take seconds each, so every file has a thread.
        let files = std::thread::scope(|scope| {
            let threads: Vec<_> = names.iter().map(|path| scope.spawn(move || weigh(path))).collect();
            threads.into_iter().map(|thread| thread.join().expect("compressing does not panic")).collect::<Result<_>>()
        })?;
        Ok(Weight { files, last })
    }

    /// Returns the compressed bytes that a visitor loads up to a stage.
    pub fn brotli_bytes(&self, stage: Stage) -> usize {
        let needed = self.files.iter().filter(|file| Stage::of(&file.name) <= stage);
        needed.map(|file| file.brotli_bytes).sum()
    }
}

impl fmt::Display for Weight {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width =
            self.files.iter().map(|file| file.name.len()).max().unwrap_or(0).max(Stage::FirstScreen.to_string().len());
        writeln!(f, "{:<width$}  {:>9}  {:>9}", "file", "raw kB", "brotli kB")?;
        for file in &self.files {
            writeln!(f, "{:<width$}  {:>9}  {:>9}", file.name, kb(file.raw_bytes), kb(file.brotli_bytes))?;
        }
        for stage in Stage::ALL.into_iter().filter(|stage| *stage <= self.last) {
            let budget = stage.budget_kb().map(|kb| format!("  of {kb} kB")).unwrap_or_default();
            writeln!(f, "{stage:<width$}  {:>9}  {:>9}{budget}", "", kb(self.brotli_bytes(stage)))?;
        }
        Ok(())
    }
}

/// Returns a path without the folder of its build.
fn within_build(path: &Path) -> PathBuf {
    path.iter().skip_while(|part| part.to_string_lossy().starts_with("build-")).collect()
}

fn kb(bytes: usize) -> String {
    format!("{:.1}", bytes as f64 / 1000.0)
}

/// Compresses as hosts do that compress once and serve often.
pub fn brotli(bytes: &[u8]) -> Result<Vec<u8>> {
    let mut compressed = Vec::new();
    let mut writer = brotli::CompressorWriter::new(&mut compressed, BUFFER_BYTES, BROTLI_QUALITY, BROTLI_WINDOW_BITS);
    std::io::Write::write_all(&mut writer, bytes)?;
    drop(writer);
    Ok(compressed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_screen_needs_no_licence_notices() {
        for name in ["licenses/THIRD-PARTY-LICENSES.txt", "saved-head.txt"] {
            assert_eq!(Stage::of(name), Stage::Everything, "{name}");
        }
    }
}
