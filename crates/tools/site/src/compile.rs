//! Compiles the page, its recorder and its viewer to WebAssembly.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;
use std::{fs, thread};

use anyhow::{Context, Result};

use crate::files;
use crate::tools::{WASM_TARGET, ensure_target};
use crate::workspace::{Workspace, run};

/// How much time the compiler may take to make the code small and fast.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Profile {
    /// Compiled quickly after a change, with names for readable panics.
    Serve,
    /// Optimized, for the page inside `ftq`. It comes from the same machine, so it is neither split nor shrunk.
    Installed,
    /// Small and fast, for visitors of a site.
    Release,
}

impl Profile {
    /// Returns cargo's name of the profile, which is also its folder's.
    pub fn name(self) -> &'static str {
        match self {
            Profile::Serve => "serve",
            Profile::Installed => "installed",
            Profile::Release => "release",
        }
    }
}

/// The crate with the page and, through the crate `worker`, the node: one module for both is much smaller than two, and the page hands it to its
/// Workers ready compiled.
const PAGE: &str = "page";
/// The crate with the recorder, which the page fetches when the cluster runs.
const RECORDER: &str = "recorder-worker";
/// The kernel's views. They have all libraries of the page.
const VIEWS: &str = "views";
/// The crate that shows the logs of other Rafts. The page fetches it when a person opens such logs.
const VIEWER: &str = "viewer";

/// In `www`, a script that the glue begins with: it decides which text may become an element or the address of a script.
pub const GLUE_GUARD: &str = "glue.js";

/// A compiled module that is to be bound to JavaScript.
#[derive(Clone, Copy, Debug)]
pub struct Module<'a> {
    /// The module's file.
    pub path: &'a Path,
    /// The name of the files that are written: `NAME.js` and `NAME_bg.wasm`.
    pub name: &'a str,
    /// Whether functions keep their names, for readable panics.
    pub keeps_names: bool,
    /// The script that the glue begins with.
    pub guard: &'a Path,
}

/// Writes a module's JavaScript glue.
pub trait Binder: Sync {
    /// Gets ready. Runs beside the compiler.
    ///
    /// # Errors
    /// Nothing can be bound.
    fn prepare(&self) -> Result<()>;

    /// Writes `NAME.js` and `NAME_bg.wasm` into `out`.
    ///
    /// # Errors
    /// The module cannot be bound, or the files cannot be written.
    fn bind(&self, module: Module, out: &Path) -> Result<()>;
}

/// Binds with the program of the package `site-glue`, which is compiled while the page is.
#[derive(Debug)]
pub struct GlueProgram<'a> {
    workspace: &'a Workspace,
    program: OnceLock<PathBuf>,
}

impl<'a> GlueProgram<'a> {
    /// Creates a binder for this workspace.
    pub fn new(workspace: &'a Workspace) -> GlueProgram<'a> {
        GlueProgram { workspace, program: OnceLock::new() }
    }
}

impl Binder for GlueProgram<'_> {
    fn prepare(&self) -> Result<()> {
        let program = self.workspace.program("site-glue", "site-glue")?;
        let _ = self.program.set(program);
        Ok(())
    }

    fn bind(&self, module: Module, out: &Path) -> Result<()> {
        let program = self.program.get().context("the binder was not prepared")?;
        let mut glue = Command::new(program);
        glue.args([module.path, module.guard, out]).arg(module.name);
        if module.keeps_names {
            glue.arg("--keep-names");
        }
        run(&mut glue, "binding the page to JavaScript")
    }
}

/// Compiles all modules and writes a `.js` and a `_bg.wasm` of each into `out`.
///
/// # Errors
/// A compiler or tool fails, or the disk does.
pub fn build(workspace: &Workspace, profile: Profile, binder: &dyn Binder, out: &Path) -> Result<()> {
    ensure_target(workspace, WASM_TARGET)?;
    // All modules carry one name, whatever is edited meanwhile: modules of two builds do not work together.
    let build = workspace.build_hash()?;
    let modules = thread::scope(|scope| {
        let preparing = scope.spawn(|| binder.prepare());
        let modules = match profile {
            Profile::Serve | Profile::Installed => {
                compile_together(workspace, profile, &build, [PAGE, RECORDER, VIEWER])
            }
            Profile::Release => compile_apart(workspace, &build, out),
        };
        join(preparing)?;
        modules
    })?;
    thread::scope(|scope| {
        let bind = |(name, path): (&str, PathBuf)| bind(workspace, profile, binder, name, &path, out);
        let binding = modules.map(|module| scope.spawn(move || bind(module)));
        binding.into_iter().try_for_each(join)
    })?;
    if profile == Profile::Release {
        run(release_tool(workspace)?.arg("shrink").arg(out), "shrinking the modules")?;
    }
    Ok(())
}

/// The files of the recorder and of the viewer. The page shows its first election without them.
pub const LATER_FILES: [&str; 4] = ["recorder.js", "recorder_bg.wasm", "viewer.js", "viewer_bg.wasm"];

/// Writes the page's module into `out`, calls `page_is_built`, and only then compiles the others. The profile is [`Profile::Serve`].
///
/// # Errors
/// A compiler or tool fails, or the disk or `page_is_built` does.
pub(crate) fn build_page_first(
    workspace: &Workspace,
    binder: &dyn Binder,
    out: &Path,
    page_is_built: impl FnOnce() -> Result<()>,
) -> Result<()> {
    let profile = Profile::Serve;
    ensure_target(workspace, WASM_TARGET)?;
    let build = workspace.build_hash()?;
    let [(_, page)] = thread::scope(|scope| {
        let preparing = scope.spawn(|| binder.prepare());
        let modules = compile_together(workspace, profile, &build, [PAGE]);
        join(preparing)?;
        modules
    })?;
    bind(workspace, profile, binder, PAGE, &page, out)?;
    page_is_built()?;
    // With the views, the libraries keep their features and are not compiled twice.
    let [_, later @ ..] = compile_together(workspace, profile, &build, [VIEWS, RECORDER, VIEWER])?;
    (later.iter()).try_for_each(|(name, path)| bind(workspace, profile, binder, name, path, out))
}

/// Returns how the files of a package's module are called in the site.
fn name_in_site(package: &str) -> &str {
    package.trim_end_matches("-worker")
}

fn bind(
    workspace: &Workspace,
    profile: Profile,
    binder: &dyn Binder,
    name: &str,
    path: &Path,
    out: &Path,
) -> Result<()> {
    let module = Module {
        path,
        name: name_in_site(name),
        keeps_names: profile == Profile::Serve,
        guard: &workspace.root.join("www").join(GLUE_GUARD),
    };
    bind_if_changed(workspace, binder, module, out)
}

/// Binds a module, or takes the files of the last time if neither the module nor the binder has changed since.
fn bind_if_changed(workspace: &Workspace, binder: &dyn Binder, module: Module, out: &Path) -> Result<()> {
    let bound = wasm_target_folder(workspace).join("bound").join(module.name);
    let stamp = bound.join("stamp");
    let binder_itself = workspace.root.join("crates/tools/site-glue/src/lib.rs");
    let mut hasher = blake3::Hasher::new();
    for path in [module.path, module.guard, &binder_itself] {
        hasher.update(&fs::read(path).with_context(|| format!("{} cannot be read", path.display()))?);
    }
    let wanted = format!("{} {}", hasher.finalize(), module.keeps_names);
    if fs::read_to_string(&stamp).ok().as_ref() != Some(&wanted) {
        files::remove(&bound)?;
        fs::create_dir_all(&bound).with_context(|| format!("{} cannot be created", bound.display()))?;
        binder.bind(module, &bound)?;
        files::write(&stamp, &wanted)?;
    }
    let written = files::list(&bound)?.into_iter().filter(|path| path != Path::new("stamp"));
    written.into_iter().try_for_each(|path| files::copy(&bound.join(&path), &out.join(&path)))
}

pub(crate) fn join<T>(thread: thread::ScopedJoinHandle<'_, T>) -> T {
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Compiles these packages in one go: what they share is compiled once.
fn compile_together<const N: usize>(
    workspace: &Workspace,
    profile: Profile,
    build: &str,
    names: [&'static str; N],
) -> Result<[(&'static str, PathBuf); N]> {
    let target = shared_target(workspace);
    let packages = names.into_iter().flat_map(|name| ["--package", name]);
    let mut cargo = cargo_for_wasm(workspace, "build", profile, build, &target);
    run(cargo.args(packages), "compiling the page to WebAssembly")?;
    Ok(names.map(|name| (name, compiled(&target, profile, name))))
}

/// The crates of a node's own code that are made small in the page: a visitor waits for it, and a node spends its time on its disk and on messages. The
/// recorder replays all nodes, so there they are made fast.
const SMALL_IN_PAGE: [&str; 3] = ["node", "ftqueue-raft", "ftqueue"];

/// The crates that are made small in the recorder, too. Replays and searches spend their time in the nodes and the simulator.
const SMALL_IN_RECORDER: [&str; 3] = ["causes", "recorder", RECORDER];

/// Makes a module small and fast, and keeps one processor busy for a minute.
const SMALLEST: [&str; 2] = ["profile.release.lto=\"fat\"", "profile.release.codegen-units=1"];

/// The linker writes down what refers to what, by which the page's module is split.
const KEEP_RELOCATIONS: &str = "target.wasm32-unknown-unknown.rustflags=[\"-Clink-args=--emit-relocs\"]";

/// Compiles them side by side, each with its own settings, and splits the modules of the page and of the recorder.
fn compile_apart(workspace: &Workspace, build: &str, out: &Path) -> Result<[(&'static str, PathBuf); 3]> {
    let features = workspace.features()?;
    let compile = |name: &'static str| -> Result<PathBuf> {
        let target = wasm_target_folder(workspace).join(name);
        let subcommand = if name == PAGE { "rustc" } else { "build" };
        let mut cargo = cargo_for_wasm(workspace, subcommand, Profile::Release, build, &target);
        cargo.args(["--package", name, "--config", KEEP_RELOCATIONS]);
        for setting in SMALLEST {
            cargo.args(["--config", setting]);
        }
        if name == PAGE {
            // Cargo optimizes across crates only if it builds no `rlib` beside the module. The recorder goes without
            // this: it would take minutes.
            cargo.args(["--crate-type", "cdylib", "--features", "page/split"]);
            cargo.args(smaller(SMALL_IN_PAGE.into_iter().chain(features.iter().map(String::as_str)), "z"));
        } else {
            // These two share most of their dependencies.
            cargo.args(["--package", VIEWER, "--features", "recorder-worker/split"]);
            cargo.args(smaller(SMALL_IN_RECORDER.into_iter().chain(features.iter().map(String::as_str)), "s"));
        }
        run(&mut cargo, &format!("compiling {name} to WebAssembly"))?;
        Ok(compiled(&target, Profile::Release, name))
    };
    let (page, recorder) = thread::scope(|scope| {
        let recorder = scope.spawn(|| compile(RECORDER));
        (compile(PAGE), join(recorder))
    });
    let (page, recorder) = (page?, recorder?);
    let split = |name: &str, module: &Path| -> Result<PathBuf> {
        let first = module.with_extension("first.wasm");
        let mut split = release_tool(workspace)?;
        split.arg("split").args([module, &first, out]).arg(name_in_site(name));
        run(&mut split, &format!("splitting the module {name}"))?;
        Ok(first)
    };
    let viewer = recorder.with_file_name(VIEWER).with_extension("wasm");
    Ok([(PAGE, split(PAGE, &page)?), (RECORDER, split(RECORDER, &recorder)?), (VIEWER, viewer)])
}

/// Returns cargo's arguments that optimize these packages for size, at the level `s` or `z`.
fn smaller<'a>(packages: impl Iterator<Item = &'a str>, level: &str) -> Vec<String> {
    packages.map(|package| format!("--config=profile.release.package.{package}.opt-level=\"{level}\"")).collect()
}

/// Returns the program of the package `site-release`.
///
/// # Errors
/// It does not compile.
pub fn release_tool(workspace: &Workspace) -> Result<Command> {
    Ok(Command::new(workspace.program("site-release", "site-release")?))
}

/// Not the folder of native code: the two would wait for each other's builds.
fn wasm_target_folder(workspace: &Workspace) -> PathBuf {
    workspace.target.join("wasm")
}

/// Returns cargo's target folder for the profiles that compile all modules together.
pub fn shared_target(workspace: &Workspace) -> PathBuf {
    wasm_target_folder(workspace).join("serve")
}

fn compiled(target: &Path, profile: Profile, name: &str) -> PathBuf {
    let folder = target.join(WASM_TARGET).join(profile.name());
    folder.join(name.replace('-', "_")).with_extension("wasm")
}

fn cargo_for_wasm(workspace: &Workspace, subcommand: &str, profile: Profile, build: &str, target: &Path) -> Command {
    let mut cargo = workspace.cargo(&[subcommand, "--lib", "--target", WASM_TARGET, "--profile", profile.name()]);
    // Names and relocations are needed until the modules are bound and split; none of them reaches a visitor.
    cargo.arg("--config");
    cargo.arg(format!("profile.{}.strip=\"none\"", profile.name()));
    cargo.env("FTQUEUE_BUILD", build).env("CARGO_TARGET_DIR", target);
    // A build script that calls this has flags for its own target in the environment.
    cargo.env_remove("CARGO_ENCODED_RUSTFLAGS").env_remove("RUSTFLAGS");
    cargo
}
