//! Runs the turns of all scenarios, wherever the nodes run.
//!
//! 1. Each scenario runs once without being measured. This run is saved for the reader.
//! 2. In each turn, every scenario runs once. The order is reversed in every second turn, so that a machine that becomes slower affects all of them.
//! 3. Real nodes then run once more for each cluster whose highest throughput is searched.

use std::fs;
use std::path::Path;
use std::time::Duration;

use server::activity;
use server::config::ClusterConfig;
use tempfile::TempDir;

use super::containers::Containers;
use super::live::{self, Nodes};
use super::measurement::Measurement;
use super::processes::Processes;
use super::ramp::{self, Ramp};
use super::ramp_steps::{self, RampCluster};
use super::scenario::{Cluster, Scenario};
use super::series::Series;
use super::text::shown;
use super::{Against, Evaluate, RUNS, machine, simulated};
use crate::files;
use crate::progress::Line;
use crate::signals::Signals;

/// Runs the turns.
pub(super) struct EvaluationRunner<'a> {
    pub(super) args: &'a Evaluate,
    pub(super) signals: &'a Signals,
    /// The length of a turn.
    pub(super) lasts: Duration,
    pub(super) line: Line,
}

impl EvaluationRunner<'_> {
    /// Runs all turns in one environment. Returns the measurements of each scenario, and the folders of the saved runs. After a signal, returns the turns that all
    /// scenarios have completed.
    ///
    /// # Errors
    /// The nodes cannot be started, or the folder cannot be written.
    pub(super) fn run(
        &mut self,
        against: Against,
        scenarios: &[Scenario],
        turns: u16,
    ) -> Result<(Vec<Series>, Vec<String>), String> {
        let mut saved_runs = Vec::new();
        let mut series: Vec<Series> =
            scenarios.iter().map(|scenario| Series { scenario: scenario.clone(), turns: Vec::new() }).collect();
        for scenario in scenarios {
            self.show_step(against, &format!("Recording a sample run of “{}”", scenario.name));
            let name = format!("{RUNS}/{}-{}", against.key(), scenario.file_name());
            let folder = self.args.out.join(&name);
            fs::create_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
            self.save_run(against, scenario, &folder)?;
            if self.signals.received() {
                return Ok((series, saved_runs));
            }
            saved_runs.push(format!("{name}/"));
        }
        for turn in 1..=turns {
            let mut round = Vec::new();
            let positions = 0..scenarios.len();
            let order: Vec<usize> = if turn % 2 == 1 { positions.collect() } else { positions.rev().collect() };
            for position in order {
                let scenario = &scenarios[position];
                self.show_step(against, &format!("Measuring “{}”, turn {turn} of {turns}", scenario.name));
                match self.turn(against, scenario, turn)? {
                    Some(measured) => round.push((position, measured)),
                    None => return Ok((series, saved_runs)),
                }
            }
            for (position, measured) in round {
                series[position].turns.push(measured);
            }
        }
        Ok((series, saved_runs))
    }

    /// Searches the highest throughput of each cluster. After a signal, returns the searches that are finished.
    ///
    /// Returns none for the simulator. Its nodes need no time to compute, so a search would only find the number of its clients.
    ///
    /// # Errors
    /// The nodes cannot be started, or the folder cannot be written.
    pub(super) fn ramps(&mut self, against: Against, clusters: &[Cluster]) -> Result<Vec<Ramp>, String> {
        let mut ramps = Vec::new();
        for cluster in clusters {
            if against != Against::Simulator && !self.signals.received() {
                ramps.extend(self.ramp(against, *cluster)?);
            }
        }
        Ok(ramps)
    }

    fn ramp(&mut self, against: Against, cluster: Cluster) -> Result<Option<Ramp>, String> {
        let lasts = ramp_steps::step_length(self.lasts);
        // The nodes come first, so that they stop before their folder is deleted.
        let mut running: Option<(RampCluster, TempDir)> = None;
        let mut last_rate = 0;
        let steps = ramp::search(ramp_steps::rate_max(lasts), |rate| {
            let verb = if rate == last_rate { "Retrying" } else { "Trying" };
            last_rate = rate;
            let step = format!("{verb} {} pushes a second on “{}”", shown(rate.into()), cluster.name());
            self.show_step(against, &step);
            let (mut nodes, folder) = match running.take().filter(|(nodes, _)| nodes.has_room(rate)) {
                Some(running) => running,
                None => {
                    os::flush_all_files();
                    let folder = self.data_folder()?;
                    let nodes = self.nodes(against, cluster, folder.path())?;
                    (RampCluster::start(nodes, cluster, lasts)?, folder)
                }
            };
            let step = nodes.measure(rate, self.signals);
            running = Some((nodes, folder));
            Ok(step)
        })?;
        Ok(steps.map(|steps| Ramp { cluster, step_seconds: lasts.as_secs_f64(), steps }))
    }

    fn show_step(&mut self, against: Against, step: &str) {
        self.line.step(&format!("{step} {}", against.place()));
    }

    /// Returns real nodes that are not recorded. They do not run yet.
    fn nodes(&self, against: Against, cluster: Cluster, folder: &Path) -> Result<Box<dyn Nodes>, String> {
        if against == Against::Compose {
            Ok(Box::new(Containers::new(folder, cluster, &self.args.image)?))
        } else {
            Ok(Box::new(Processes::new(folder, cluster, false)?))
        }
    }

    /// Creates a folder for the data of the nodes. It is deleted when the value is dropped.
    fn data_folder(&self) -> Result<TempDir, String> {
        TempDir::new_in(&self.args.out).map_err(|error| format!("{}: {error}", self.args.out.display()))
    }

    /// Measures one turn of one scenario. Returns `None` after a signal.
    fn turn(&self, against: Against, scenario: &Scenario, turn: u16) -> Result<Option<Measurement>, String> {
        if against == Against::Simulator {
            let run = simulated::run_of(scenario, self.lasts, turn.into());
            let measured = simulated::measure(&run, self.lasts)?;
            return Ok((!self.signals.received()).then_some(measured));
        }
        // Otherwise the next turn would wait for the writes that the last one left in the cache.
        os::flush_all_files();
        let folder = self.data_folder()?;
        let flush = machine::flush_of(folder.path());
        let mut nodes = self.nodes(against, scenario.cluster(), folder.path())?;
        let measured = live::measure(&mut *nodes, scenario, self.lasts, self.signals)?;
        Ok(measured.map(|turn| Measurement { flush, ..turn }))
    }

    /// Runs a scenario without a measurement, and saves its run and the logs of its nodes in the folder `to`.
    fn save_run(&self, against: Against, scenario: &Scenario, to: &Path) -> Result<(), String> {
        if against == Against::Simulator {
            // The measured turns have the seeds from 1 on.
            let run = simulated::run_of(scenario, self.lasts, 0);
            for (id, log) in simulated::logs(&run) {
                files::write(&to.join(format!("node-{}.log", id.0)), log.as_bytes())?;
            }
            return files::write(&to.join("run.ftq"), &sim::file::write(&run)?).map(drop);
        }
        let folder = self.data_folder()?;
        if against == Against::Compose {
            let mut nodes = Containers::new(folder.path(), scenario.cluster(), &self.args.image)?;
            live::measure(&mut nodes, scenario, self.lasts, self.signals)?;
        } else {
            let mut nodes = Processes::new(folder.path(), scenario.cluster(), true)?;
            live::measure(&mut nodes, scenario, self.lasts, self.signals)?;
            nodes.finish()?;
            copy(&folder.path().join("run.ftq"), &to.join("run.ftq"))?;
        }
        let config = ClusterConfig::read(&folder.path().join("cluster.toml")).map_err(|error| error.to_string())?;
        for id in config.members() {
            copy(&activity::activity_file(folder.path(), id), &to.join(format!("node-{}.log", id.0)))?;
        }
        Ok(())
    }
}

fn copy(from: &Path, to: &Path) -> Result<(), String> {
    fs::copy(from, to).map(drop).map_err(|error| format!("{}: {error}", to.display()))
}
