//! The stages of each group of `cargo xtask test`.

use std::cell::OnceCell;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use site::compile::{Profile, release_tool};
use site::layout::Audience;
use site::workspace::{Programs, Workspace, run};

use crate::bench::{self, Endurance};
use crate::engines::Engine;
use crate::group::Group;
use crate::spec::{self, Extent, Tlc};
use crate::stage::{StageList, Stages};
use crate::static_program::{self, Program};
use crate::{endurance, image, lint, native_tests, package, page_tests, simulation, worker_tests};

/// The image that is tested, and the variable that names it.
const TESTED_IMAGE: &str = "ftqueue-tested";
const IMAGE_VARIABLE: &str = "FTQUEUE_IMAGE";

/// The groups that need the optimized site.
const WITH_SITE: &[Group] =
    &[Group::Browser, Group::Firefox, Group::WebKit, Group::Crashes, Group::Containers, Group::Package];

/// A stage: the groups that need it, its name and its work.
type Row = (&'static [Group], &'static str, fn(&Checks) -> Result<()>);

/// All stages, in their order.
#[rustfmt::skip]
const STAGES: &[Row] = &[
    (&[Group::Lint], "formatting", |it| lint::formatting(&it.workspace)),
    (&[Group::Lint], "types of scripts", |it| lint::scripts(&it.workspace)),
    (&[Group::Lint], "workflows", |it| lint::workflows(&it.workspace)),
    (&[Group::Native], "cargo test", |it| native_tests::quick(&it.workspace)),
    (&[Group::Lint], "clippy", |it| lint::native(&it.workspace)),
    (&[Group::Lint], "rustdoc", |it| lint::comments(&it.workspace)),
    (&[Group::Lint], "ftqueue-raft as a package", |it| lint::library(&it.workspace)),
    (&[Group::Lint], "clippy for WebAssembly", |it| lint::wasm(&it.workspace)),
    (&[Group::Wasm], "wasm-pack test", |it| worker_tests::run_all(&it.workspace)),
    (&[Group::Journeys], "journeys in Chromium", Checks::journeys),
    (&[Group::Sweeps], "all seeds", |it| native_tests::sweeps(&it.workspace)),
    (&[Group::Sweeps], "slow tests", |it| it.ignored(Group::Sweeps)),
    (&[Group::Clusters], "clusters of processes", |it| it.ignored(Group::Clusters)),
    (&[Group::Tools], "tests with tools", |it| native_tests::with_tools(&it.workspace)),
    (&[Group::Simulation], "simulation", |it| simulation::run_all(&it.workspace)),
    (&[Group::Long], "long searches", |it| it.ignored(Group::Long)),
    (&[Group::Spec], "specification", Checks::specification),
    (&[Group::Endurance], "servers under faults", |it| endurance::servers(&it.workspace, 1, None)),
    (WITH_SITE, "site and its weight", Checks::build_site),
    (&[Group::Browser], "page in Chromium", |it| it.page(Engine::Chromium)),
    (&[Group::Firefox], "page in Firefox", |it| it.page(Engine::Firefox)),
    (&[Group::WebKit], "page in WebKitGTK", |it| it.page(Engine::WebKit)),
    (&[Group::Crashes], "crashes of Workers", Checks::crashes),
    (&[Group::Containers], "containers", Checks::containers),
    (&[Group::Package], "archive in an empty home", Checks::archive),
    (&[Group::Install], "cargo xtask serve", |it| page_tests::served(&it.workspace)),
    (&[Group::Install], "cargo install in an empty home", Checks::install),
];

/// Runs these groups and returns the results of their stages. Later stages run even if an earlier one fails.
pub fn run_groups(workspace: &Workspace, groups: &[Group]) -> Stages {
    let checks = Checks { workspace: workspace.with_programs(Programs::AsForTests), site: OnceCell::new() };
    let mut stages = StageList::default();
    for (wanted_by, name, work) in STAGES {
        if wanted_by.iter().any(|group| groups.contains(group)) {
            stages.add(name, Box::new(|| work(&checks)));
        }
    }
    stages.run()
}

/// What the stages share.
struct Checks {
    workspace: Workspace,
    /// The folder of the optimized site, once it is built.
    site: OnceCell<PathBuf>,
}

impl Checks {
    fn ignored(&self, group: Group) -> Result<()> {
        native_tests::ignored(&self.workspace, group, &[])
    }

    fn specification(&self) -> Result<()> {
        spec::check(&self.workspace, &Tlc::new(&self.workspace, None)?, Extent::Quick)
    }

    fn journeys(&self) -> Result<()> {
        let site = site::make(&self.workspace, Profile::Installed, Audience::Developer)?;
        page_tests::journeys(&self.workspace, &site)
    }

    fn build_site(&self) -> Result<()> {
        let _ = self.site.set(site::make(&self.workspace, Profile::Release, Audience::Visitors)?);
        let mut weigh = release_tool(&self.workspace)?;
        run(weigh.arg("check-budgets").arg(self.site()?), "weighing the site")
    }

    fn site(&self) -> Result<&Path> {
        let site = self.site.get().map(PathBuf::as_path);
        site.context("the site is missing: the stage that builds it has failed")
    }

    fn page(&self, engine: Engine) -> Result<()> {
        page_tests::all(&self.workspace, engine, self.site()?)
    }

    fn crashes(&self) -> Result<()> {
        bench::endure(&self.workspace, Engine::Chromium, Endurance::Kills(1_000), Some(self.site()?))
    }

    fn static_program(&self) -> Result<PathBuf> {
        static_program::compile(&self.workspace, Program::Tests, self.site()?)
    }

    /// Builds the image and tests its containers.
    fn containers(&self) -> Result<()> {
        image::make(&self.workspace, &self.static_program()?, self.site()?, TESTED_IMAGE)?;
        native_tests::ignored(&self.workspace, Group::Containers, &[(IMAGE_VARIABLE, TESTED_IMAGE)])
    }

    /// Builds the packages, unpacks them, and opens the page of their program.
    fn archive(&self) -> Result<()> {
        let packages = package::make(&self.workspace, &self.static_program()?, self.site()?)?;
        package::check(&packages, &self.installed())?;
        page_tests::installed(&self.workspace, &self.installed())
    }

    fn install(&self) -> Result<()> {
        package::install(&self.workspace, &self.installed())?;
        page_tests::installed(&self.workspace, &self.installed())
    }

    fn installed(&self) -> PathBuf {
        self.workspace.target.join("installed")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_group_has_a_stage_of_its_own() {
        for group in crate::group::all() {
            assert!(STAGES.iter().any(|(groups, ..)| *groups == [*group]), "{group:?}");
        }
    }
}
