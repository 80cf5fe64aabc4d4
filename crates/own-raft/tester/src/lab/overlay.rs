//! Finds the files of a lab, and makes copies with calls to the tap for `go test -overlay`.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Map, json};

use super::hooks::{self, Hook};
use super::stacks;

const TAP: [(&str, &str); 3] = [
    ("ftq_tap.go", include_str!("tap.go")),
    ("ftq_tap_node.go", include_str!("tap_node.go")),
    ("ftq_tap_values.go", include_str!("tap_values.go")),
];
const KNOWN: &str = "ftq lab knows the Raft lab of MIT 6.824 and 6.5840 from 2020 to 2026";
/// The program of a node, in a lab that runs each node as a process.
const DAEMON: &str = "main/raft1d.go";

/// A file of the lab, with the code of its copy.
type Tapped = (PathBuf, Vec<u8>);

/// Where the parts of a lab are.
#[derive(Debug)]
pub(super) struct Layout {
    /// The folder of the package with Raft and its tests.
    pub(super) raft: PathBuf,
    /// The folder with all packages.
    pub(super) source: PathBuf,
}

impl Layout {
    /// Finds the lab from its own folder, or from one of the two above it.
    pub(super) fn find(folder: &Path) -> Result<Layout, String> {
        let layout = |below: &str| {
            let raft = folder.join(below).canonicalize().ok()?;
            let source = raft.parent()?.to_owned();
            (raft.join("raft.go").is_file() && source.join("labrpc/labrpc.go").is_file())
                .then_some(Layout { raft, source })
        };
        let found = [".", "raft1", "raft", "src/raft1", "src/raft"].into_iter().find_map(layout);
        found.ok_or_else(|| format!(
            "there is no Raft lab in this folder. Go to src, which has the folder labrpc, and raft1 or raft with your raft.go. {KNOWN}"
        ))
    }

    /// Returns the source of the program of a node, if each node is a process.
    pub(super) fn daemon(&self) -> Option<PathBuf> {
        Some(self.source.join(DAEMON)).filter(|path| path.is_file())
    }

    /// Writes the copies into `scratch`. Returns the file that lists them. `sockets` is the folder for those of daemons.
    pub(super) fn write_overlay(&self, scratch: &Path, sockets: &Path) -> Result<PathBuf, String> {
        let network = self.tapped_network()?;
        let tap = TAP.map(|(name, code)| (network.0.with_file_name(name), code.into()));
        let write = |name: &str, bytes: &[u8]| {
            let path = scratch.join(name);
            fs::write(&path, bytes).map_err(|error| format!("{}: {error}", path.display()))?;
            Ok::<_, String>(path)
        };
        let mut copies = Map::new();
        for (number, (path, code)) in (self.tapped_nodes(sockets)?.into_iter()).chain([network]).chain(tap).enumerate()
        {
            // The directive makes the compiler's errors name the student's file.
            let directive = format!("//line {}:1\n", path.display());
            let copy = write(&format!("{number}.go"), &[directive.as_bytes(), &code].concat())?;
            copies.insert(path.display().to_string(), copy.display().to_string().into());
        }
        write("overlay.json", json!({ "Replace": copies }).to_string().as_bytes())
    }

    fn tapped_network(&self) -> Result<Tapped, String> {
        let path = self.source.join("labrpc/labrpc.go");
        let mut copy = (path.clone(), read(&path)?);
        let calls = match self.daemon() {
            Some(_) => hooks::CALLS_OF_DAEMONS,
            None => hooks::CALLS_IN_ONE_PROCESS,
        };
        for hook in hooks::NETWORK.into_iter().chain(calls) {
            require(hook, [&mut copy], &path)?;
        }
        Ok(copy)
    }

    /// Returns the copies of the student's package, and of the tester's.
    fn tapped_nodes(&self, sockets: &Path) -> Result<Vec<Tapped>, String> {
        let (mut files, tester) = (go_files(&self.raft)?, self.source.join("tester1"));
        let import = files.iter().find_map(|(_, code)| hooks::import_of_network(code));
        require(hooks::MAKE, &mut files, &self.raft)?;
        let is_tester =
            |path: &Path| ["config.go", "config_test.go", "server.go"].iter().any(|name| path.ends_with(name));
        require(hooks::APPLY, files.iter_mut().filter(|(path, _)| is_tester(path)), &self.raft)?;
        for folder in [&tester, &tester.join("sockrpc")].into_iter().filter(|it| it.is_dir()) {
            files.extend(go_files(folder)?);
        }
        if self.daemon().is_some() {
            require(hooks::DAEMON, &mut files, &tester)?;
        }
        for (path, code) in &mut files {
            if path.strip_prefix(&self.raft).is_ok_and(stacks::is_own) {
                hooks::panic_at_exits(code);
            }
            for hook in hooks::WHERE_FOUND {
                hooks::insert(hook, code);
            }
            hooks::insert_at_results(code);
            hooks::move_sockets(code, &sockets.display().to_string());
            hooks::add_import(code, import.as_deref().unwrap_or_default());
        }
        Ok(files)
    }

    /// Returns the variables that Go needs for a lab from before its modules.
    pub(super) fn environment(&self) -> Vec<(&'static str, &Path)> {
        if self.raft.ancestors().any(|folder| folder.join("go.mod").exists()) {
            return Vec::new();
        }
        // Go refuses relative imports inside of GOPATH.
        let is_relative =
            read(&self.raft.join("raft.go")).is_ok_and(|code| String::from_utf8_lossy(&code).contains("\"../"));
        let root = self.source.parent().filter(|_| !is_relative).map(|root| ("GOPATH", root));
        root.into_iter().chain([("GO111MODULE", Path::new("off"))]).collect()
    }
}

fn read(path: &Path) -> Result<Vec<u8>, String> {
    let code = fs::read(path).map_err(|error| format!("{}: {error}", path.display()))?;
    Ok(code.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&code).to_vec())
}

fn go_files(folder: &Path) -> Result<Vec<Tapped>, String> {
    let listed = fs::read_dir(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let paths = listed.flatten().map(|entry| entry.path());
    let paths = paths.filter(|path| path.extension().is_some_and(|ending| ending == "go") && path.is_file());
    paths.map(|path| Ok((path.clone(), read(&path)?))).collect()
}

/// Inserts a hook wherever it fits. At least one of the files at `place` must have it.
fn require<'a>(hook: Hook, files: impl IntoIterator<Item = &'a mut Tapped>, place: &Path) -> Result<(), String> {
    let mut is_found = false;
    for (_, code) in files {
        is_found |= hooks::insert(hook, code);
    }
    is_found.ok_or_else(|| {
        format!(
            "{} has no {} in the form that the course hands out, so this lab cannot be recorded. {KNOWN}",
            place.display(),
            hook.0
        )
    })
}
