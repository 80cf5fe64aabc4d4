//! The licences of the static `ftq`, with the page inside.

use std::path::Path;
use std::process::Command;

use anyhow::Result;
use site::licences::{PAGE, Program};
use site::tools::WASM_TARGET;
use site::workspace::{Workspace, output};

use crate::{static_program, tools};

/// The code in `ftq` that no crate brings a licence file for.
const OTHER_CODE: [[&str; 3]; 3] = [
    ["musl, the C library", "MIT", "Rich Felker and the other contributors to musl"],
    ["libunwind of LLVM", "Apache-2.0 WITH LLVM-exception", "The LLVM Project contributors"],
    ["SQLite", "public domain", "The SQLite developers"],
];

/// Writes the licences of everything in `ftq` and its page into `folder`.
pub(crate) fn write(workspace: &Workspace, folder: &Path) -> Result<()> {
    let ftq = Program {
        packages: &["ftq"],
        features: &["ftq/evaluate", "ftq/aws-lc"],
        target: &static_program::target(),
        other_code: &OTHER_CODE,
    };
    site::licences::write(workspace, &[ftq, PAGE], folder)
}

/// Checks with cargo-deny that `deny.toml` allows the licence of each crate in `ftq` and its page.
pub(super) fn check(workspace: &Workspace) -> Result<()> {
    let cargo_deny = tools::ensure_cargo_deny(workspace)?;
    for (folder, target, features) in [
        ("cli", &*static_program::target(), &["--features", "evaluate,aws-lc"][..]),
        ("browser/page", WASM_TARGET, &["--features", "split"]),
        ("browser/recorder-worker", WASM_TARGET, &["--features", "split"]),
        ("own-raft/viewer", WASM_TARGET, &[]),
    ] {
        let mut deny = Command::new(&cargo_deny);
        deny.args(["--locked", "--exclude-dev", "--no-default-features", "--target", target])
            .args(["--manifest-path", &format!("crates/{folder}/Cargo.toml")])
            .args(features)
            .args(["check", "licenses"]);
        output(deny.current_dir(&workspace.root))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use site::files;
    use site::licences::THIRD_PARTY;

    use super::*;

    #[test]
    #[ignore = "slow: cargo xtask test --only sweeps"]
    fn the_notices_of_ftq_have_each_kind_of_code_in_it() {
        let workspace = Workspace::find().unwrap();
        let folder = workspace.target.join("tmp").join("licences");
        write(&workspace, &folder).unwrap();
        super::super::check_notices(&files::read(&folder.join(THIRD_PARTY)).unwrap()).unwrap();
    }
}
