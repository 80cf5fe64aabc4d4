//! Builds the container image, which has one static program, the page, and their licences.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result};
use site::layout;
use site::workspace::{Workspace, run};

use crate::package::licences;
use crate::static_program;

/// The default name of the image.
pub const NAME: &str = "ftqueue";

/// Returns what a person has to install before images can be built and run here. Returns `None` if nothing is missing.
pub fn to_install() -> Option<String> {
    let is_well = |program: &str, arguments: &[&str]| {
        let mut command = Command::new(program);
        command.args(arguments).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        command.status().is_ok_and(|status| status.success())
    };
    if !is_well("docker", &["info"]) {
        return Some("install Docker, and start its daemon".to_owned());
    }
    if !is_well("docker-compose", &["version"]) && !is_well("docker", &["compose", "version"]) {
        return Some("install docker-compose".to_owned());
    }
    static_program::to_install()
}

/// Builds the image `name` with a static `program`, and the page in the folder `site`.
///
/// # Errors
/// The program is missing, or Docker fails.
pub fn make(workspace: &Workspace, program: &Path, site: &Path, name: &str) -> Result<()> {
    let context = workspace.target.join("image");
    if context.exists() {
        fs::remove_dir_all(&context).with_context(|| format!("{} cannot be emptied", context.display()))?;
    }
    // A new volume gets the content and the owner of this folder in the image.
    for volume in ["cluster", "data"] {
        fs::create_dir_all(context.join("volumes").join(volume))?;
    }
    layout::publish(site, &context.join("site"))?;
    licences::write(workspace, &context.join("licenses"))?;
    fs::copy(program, context.join("ftq")).with_context(|| format!("{} cannot be copied", program.display()))?;
    let mut docker = Command::new("docker");
    docker.args(["build", "--tag", name, "--file"]);
    docker.arg(workspace.root.join("deploy").join("Containerfile")).arg(&context);
    run(&mut docker, "`docker build`")
}
