//! Sets the version of the program, and packs the page into it.
//!
//! | build | page |
//! |---|---|
//! | release, with the feature `compile-page` | compiled and optimized here; this takes some minutes the first time |
//! | with `FTQUEUE_SITE` | that of the named folder, which `cargo xtask dist` built; an empty name means no page |
//! | for tests, or without these features | none |

use std::path::Path;
use std::process::Command;

fn main() {
    // The version depends on the sources of all crates, and on the current commit.
    println!("cargo::rerun-if-changed=..");
    let commits = "../../.git/logs/HEAD";
    if Path::new(commits).exists() {
        println!("cargo::rerun-if-changed={commits}");
    }
    set_version();
    pack_page();
}

fn set_version() {
    let git = |args: &[&str]| {
        let output = Command::new("git").args(args).output().ok()?;
        let text = String::from_utf8(output.stdout).ok()?;
        output.status.success().then(|| text.trim().to_owned())
    };
    let commit = git(&["rev-parse", "--short=12", "HEAD"]).unwrap_or_default();
    let is_changed =
        git(&["diff", "--name-only", "HEAD", "--", "..", "../../Cargo.lock"]).is_some_and(|names| !names.is_empty());
    let commit = commit + if is_changed { " with changes" } else { "" };
    let version = env!("CARGO_PKG_VERSION");
    println!("cargo::rustc-env=FTQUEUE_COMMIT={commit}");
    // Sources without a Git repository have no commit.
    let version = if commit.is_empty() { version.to_owned() } else { format!("{version}, commit {commit}") };
    println!("cargo::rustc-env=FTQUEUE_VERSION={version}");
}

/// Writes the file that `page_files.rs` includes. An empty file means that there is no page.
#[cfg(not(feature = "page"))]
fn pack_page() {
    write_pack(&[]);
}

#[cfg(feature = "page")]
fn pack_page() {
    use std::path::PathBuf;

    println!("cargo::rerun-if-env-changed=FTQUEUE_SITE");
    let site = match std::env::var_os("FTQUEUE_SITE") {
        Some(folder) if folder.is_empty() => return write_pack(&[]),
        Some(folder) => {
            println!("cargo::rerun-if-changed={}", folder.display());
            PathBuf::from(folder)
        }
        #[cfg(feature = "compile-page")]
        None if std::env::var("PROFILE").as_deref() == Ok("release") => {
            build_page().unwrap_or_else(|error| panic!("the page cannot be built: {error:#}"))
        }
        None => return write_pack(&[]),
    };
    let paths = site::files::list(&site).unwrap_or_else(|error| panic!("{error:#}"));
    let files: std::collections::BTreeMap<String, Vec<u8>> = paths
        .into_iter()
        // The program packs this one when it is asked for it.
        .filter(|path| path != Path::new(site::saved::FILE))
        .map(|path| {
            let bytes = std::fs::read(site.join(&path)).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
            (path.to_string_lossy().replace('\\', "/"), bytes)
        })
        .collect();
    assert!(files.contains_key("index.html"), "{} holds no page", site.display());
    let files = postcard::to_vec(&files).expect("names and bytes can be encoded");
    write_pack(&miniz_oxide::deflate::compress_to_vec(&files, DEFLATE_LEVEL));
}

/// The compression level, 0 to 10. The last levels take much longer and save little.
#[cfg(feature = "page")]
const DEFLATE_LEVEL: u8 = 6;

fn write_pack(packed: &[u8]) {
    let folder = std::env::var_os("OUT_DIR").expect("cargo sets it");
    std::fs::write(Path::new(&folder).join("page.pack"), packed).expect("cargo's folder can be written");
}

/// Builds the optimized page in the target folder of this build.
#[cfg(feature = "compile-page")]
fn build_page() -> anyhow::Result<std::path::PathBuf> {
    use site::compile::{Binder, Module, Profile};
    use site::layout::Audience;
    use site::workspace::Workspace;

    /// Calls the library that binds the page to JavaScript. It is compiled into this script.
    struct Library;

    impl Binder for Library {
        fn prepare(&self) -> anyhow::Result<()> {
            Ok(())
        }

        fn bind(&self, module: Module, out: &Path) -> anyhow::Result<()> {
            site_glue::write(module.path, module.guard, module.name, module.keeps_names, out)
        }
    }

    let mut workspace = Workspace::find()?;
    // Cargo must watch the sources and not the site. The site is newer than the start of this script, so no build would be fresh.
    for source in workspace.site_sources() {
        println!("cargo::rerun-if-changed={}", source.display());
    }
    let own = std::path::PathBuf::from(std::env::var_os("OUT_DIR").expect("cargo sets it"));
    if !own.starts_with(&workspace.target) {
        // `cargo install` builds in another folder, and deletes it afterwards.
        workspace.target = own.clone();
    }
    let out = own.join("site");
    site::files::remove(&out)?;
    std::fs::create_dir_all(&out)?;
    site::make_in(&workspace, Profile::Installed, Audience::Developer, &Library, &out)?;
    Ok(out)
}
