//! Runs all benchmarks one after the other, and writes their figures into `docs/reference/performance.md` and the README.

mod tables;

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail};
use serde_json::Value;
use site::workspace::{Workspace, run};

use self::tables::Figures;
use crate::{bench, packages, speed, tools};

/// The lines around a text that this command writes.
const BEGIN: &str = "<!-- `cargo xtask performance` writes from here -->\n";
const END: &str = "<!-- to here -->\n";

/// Measures everything, and rewrites the figures in the docs.
///
/// # Errors
/// A benchmark fails, etcd is missing, or a document cannot be written.
pub fn measure(workspace: &Workspace) -> Result<()> {
    ensure_etcd()?;
    let folder = workspace.target.join("performance");
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).with_context(|| format!("{} cannot be created", folder.display()))?;
    let program = speed::compile_this_commit(workspace)?;
    let events_a_second = speed::events_a_second(&program)?;
    let peers = ["build", "--quiet", "--release", "--package", "ftq-peers"];
    run(&mut workspace.cargo(&peers), "compiling ftq-peers")?;
    let ftq = |line: &str| {
        let mut command = Command::new(&program);
        command.args(line.split(' ')).current_dir(&folder);
        command
    };
    let scale = "run --quiet --release --package sim --example scale -- --json";
    let figures = Figures {
        machine: machine(),
        core: json_of(&mut ftq("bench core --peers --json"))?,
        servers: json_of(&mut ftq("bench servers --json"))?,
        load: {
            let mut evaluate = ftq("evaluate messages --out messages");
            run(&mut evaluate, "`ftq evaluate`")?;
            first_scenario(&folder.join("messages/figures.csv"))?
        },
        scale: json_of(&mut workspace.cargo(&scale.split(' ').collect::<Vec<_>>()))?,
        page: {
            let file = folder.join("page.txt");
            bench::figures(workspace, &program, &file)?;
            numbers(read(&file)?.lines().filter_map(|line| line.split_once(' ')))
        },
        events_a_second,
    };
    let (all, headlines) = (tables::all(&figures)?, tables::headlines(&figures)?);
    print!("\n{all}");
    rewrite(&workspace.root.join("docs/reference/performance.md"), &all)?;
    rewrite(&workspace.root.join("README.md"), &headlines)?;
    eprintln!("\nwrote these figures into docs/reference/performance.md, and three of them into README.md");
    Ok(())
}

fn ensure_etcd() -> Result<()> {
    match tools::find("etcd") {
        Some(_) => Ok(()),
        None if packages::can_install() => packages::install(&["etcd-server"]),
        None => bail!("the comparison needs etcd on the PATH; on Debian: sudo apt install etcd-server"),
    }
}

/// Describes the processors of this machine.
fn machine() -> String {
    let count = std::thread::available_parallelism().map_or(1, usize::from);
    let model = (os::machine().processor).unwrap_or_else(|| std::env::consts::ARCH.to_owned());
    format!("{count} processors ({model})")
}

/// Runs a benchmark, and returns the JSON that it prints.
fn json_of(command: &mut Command) -> Result<Value> {
    eprintln!("measuring: {command:?}");
    let output = command.stderr(Stdio::inherit()).output();
    let output = output.with_context(|| format!("{command:?} cannot be started"))?;
    serde_json::from_slice(&output.stdout).with_context(|| format!("{command:?} printed no result"))
}

/// Returns the mean of each figure of an evaluation's first scenario.
fn first_scenario(file: &Path) -> Result<BTreeMap<String, f64>> {
    let text = read(file)?;
    let rows: Vec<Vec<&str>> = text.lines().skip(1).map(|line| line.split(',').collect()).collect();
    let first = rows.iter().filter(|row| row.len() > 4 && row.get(1) == rows[0].get(1));
    Ok(numbers(first.map(|row| (row[2], row[4]))))
}

fn numbers<'a>(pairs: impl Iterator<Item = (&'a str, &'a str)>) -> BTreeMap<String, f64> {
    let parsed = pairs.filter_map(|(key, number)| Some((key.to_owned(), number.trim().parse().ok()?)));
    parsed.collect()
}

fn read(file: &Path) -> Result<String> {
    fs::read_to_string(file).with_context(|| format!("{} cannot be read", file.display()))
}

fn rewrite(file: &Path, text: &str) -> Result<()> {
    let new = replaced(&read(file)?, text);
    let new = new.with_context(|| format!("{} lacks the lines {BEGIN:?} and {END:?}", file.display()))?;
    fs::write(file, new).with_context(|| format!("{} cannot be written", file.display()))
}

/// Returns a document with `text` between its two marking lines.
fn replaced(document: &str, text: &str) -> Option<String> {
    let (before, rest) = document.split_once(BEGIN)?;
    let (_, after) = rest.split_once(END)?;
    Some(format!("{before}{BEGIN}\n{text}\n{END}{after}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_documents_have_a_place_for_the_figures() {
        for file in ["README.md", "docs/reference/performance.md"] {
            let document = read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join(file)).unwrap();
            let once = replaced(&document, "one\n").expect(file);
            let twice = replaced(&once, "two\n").unwrap();
            assert_eq!(twice, once.replace("\n\none\n\n", "\n\ntwo\n\n"));
            assert_ne!(twice, once);
        }
    }
}
