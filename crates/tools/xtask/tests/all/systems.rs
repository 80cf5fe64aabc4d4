//! Checks that only the crate `os` has calls of one operating system, so that all other code compiles and works on each.
//!
//! Tests may need Linux. So this leaves out `test-kit`, the folders `tests`, and the modules of tests inside source files.

use std::fs;
use std::path::Path;

use walkdir::WalkDir;

/// Paths of modules and files that only some systems have.
const PATHS: [&str; 14] = [
    "std::os::",
    "os::fd",
    "os::unix",
    "os::windows",
    "nix::",
    "libc::",
    "rustix::",
    "windows_sys::",
    "signal::unix",
    "low_level::pipe",
    "/proc/",
    "/proc\"",
    "/dev/",
    "/sys/",
];
/// Names that only some systems have, and the conditions that choose a system. WebAssembly is chosen by its architecture or family.
const NAMES: [&str; 6] = ["UnixStream", "UnixListener", "UnixDatagram", "target_os", "target_vendor", "target_env"];

#[test]
fn only_the_crate_os_has_calls_of_one_system() {
    let crates = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap();
    let entries = WalkDir::new(crates).sort_by_file_name().into_iter();
    let entries = entries.filter_entry(|entry| {
        let is_for_tests = ["tests", "tests.rs", "test-kit"].iter().any(|name| entry.file_name() == *name);
        entry.path() != crates.join("servers/os") && !is_for_tests
    });
    let (mut files, mut found) = (0, Vec::new());
    for path in entries.map(|entry| entry.unwrap().into_path()) {
        if path.extension().is_some_and(|extension| extension == "rs") {
            files += 1;
            let name = path.strip_prefix(crates).unwrap().display();
            for (number, line) in calls_of_one_system(&fs::read_to_string(&path).unwrap()) {
                found.push(format!("crates/{name}:{number}: {line}"));
            }
        }
    }
    assert!(files > 100, "only {files} source files were found");
    assert!(
        found.is_empty(),
        "these lines depend on the operating system: move their calls to crates/servers/os\n\n{}",
        found.join("\n")
    );
}

#[test]
fn calls_of_one_system_are_found_in_code() {
    for line in [
        "use std::os::unix::fs::FileExt;",
        "use std::{fs, os::fd::OwnedFd};",
        "#[cfg(unix)]",
        "#[cfg_attr(not(windows), inline)]",
        "let has = cfg!(any(windows, test));",
        "#[cfg(target_family = \"unix\")]",
        "const A: bool = cfg!(target_os = \"linux\");",
        "nix::unistd::sync();",
        "read(format!(\"/proc/{id}/status\"));",
        "read_dir(\"/proc\");",
        "tokio::net::UnixStream::connect(path);",
    ] {
        assert_eq!(calls_of_one_system(line), [(1, line)]);
    }
}

#[test]
fn comments_tests_and_portable_code_are_accepted() {
    let source = "/// Linux reads /proc/stat.
#[cfg(target_family = \"wasm\")]
fn pairs() { route(\"/processes\"); bytes.windows(2); os::is_root(); }
#[cfg(test)]
mod tests {
    fn endless() {
        open(\"/dev/zero\");
    }
}
use libc::c_int;";
    assert_eq!(calls_of_one_system(source), [(10, "use libc::c_int;")]);
}

/// Returns the lines of a formatted source file that depend on the system, with their numbers.
fn calls_of_one_system(source: &str) -> Vec<(usize, &str)> {
    let (mut found, mut previous, mut is_in_tests) = (Vec::new(), "", false);
    for (number, line) in (1..).zip(source.lines()) {
        is_in_tests |= previous == "#[cfg(test)]" && line.ends_with('{');
        if !is_in_tests && !line.trim_start().starts_with("//") && depends_on_system(line) {
            found.push((number, line.trim()));
        }
        is_in_tests &= line != "}";
        previous = line;
    }
    found
}

fn depends_on_system(line: &str) -> bool {
    let words: Vec<&str> = line.split(|letter: char| !letter.is_alphanumeric() && letter != '_').collect();
    let has_word = |wanted: &[&str]| words.iter().any(|word| wanted.contains(word));
    PATHS.iter().any(|path| line.contains(path))
        || has_word(&NAMES)
        || (has_word(&["cfg", "cfg_attr"]) && has_word(&["unix", "windows"]))
}
