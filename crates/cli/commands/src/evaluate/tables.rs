//! Writes the results of an evaluation for programs, as JSON and CSV.

use csv::Writer;
use serde_json::{Value, json};

use super::measurement::FIGURES;
use super::ramp::{LATENCY_MAX_MS, Ramp};
use super::report::{Evaluation, Results};
use super::series::{Estimate, Series};

/// The percentiles of the latencies, in addition to 0 to 99.
const FINE_PERCENTILES: [f64; 4] = [99.5, 99.9, 99.99, 100.0];

/// The file with the steps of all ramps. A report without a ramp has none.
pub(super) const RAMPS: &str = "highest_throughput.csv";

impl Evaluation {
    /// Returns all results as one object.
    pub(super) fn to_json(&self) -> Value {
        let results = self.results.iter().map(|results| {
            let mut object = json!({
                "environment": results.key,
                "about": [results.environment, &results.about[0]],
                "scenarios": results.series.iter().map(series_to_json).collect::<Vec<_>>(),
            });
            if !results.ramps.is_empty() {
                object["highest_throughput"] = results.ramps.iter().map(ramp_to_json).collect();
            }
            object
        });
        json!({
            "title": self.title,
            "conditions": self.conditions,
            "seconds": self.seconds,
            "turns": self.turns,
            "results": results.collect::<Vec<_>>(),
        })
    }

    /// Returns all results as CSV files, each with its name.
    ///
    /// # Errors
    /// Never, except if there is no memory.
    pub(super) fn tables(&self) -> Result<Vec<(&'static str, Vec<u8>)>, String> {
        let mut figures = Table::new(&["environment", "scenario", "figure", "unit", "mean", "low", "high"])?;
        let mut turns = Table::new(&["environment", "scenario", "turn", "figure", "unit", "value"])?;
        let mut latencies = Table::new(&["environment", "scenario", "percent", "ms"])?;
        let mut over_time = Table::new(&["environment", "scenario", "second", "answers_per_s", "slowest_ms"])?;
        let mut messages = Table::new(&["environment", "scenario", "kind", "per_s"])?;
        for (Results { key, .. }, series) in
            self.results.iter().flat_map(|results| results.series.iter().map(move |series| (results, series)))
        {
            let name = &series.scenario.name;
            for figure in &FIGURES {
                if let Some(Estimate { mean, interval }) = series.estimate(figure) {
                    let [low, high] = interval.map_or([String::new(), String::new()], |(low, high)| {
                        [low, high].map(|bound| bound.to_string())
                    });
                    figures.row(&[key, name, figure.key, figure.unit, &mean.to_string(), &low, &high])?;
                }
                for (turn, number) in series.turns.iter().zip(1_u32..) {
                    if let Some(value) = figure.of(turn) {
                        turns.row(&[key, name, &number.to_string(), figure.key, figure.unit, &value.to_string()])?;
                    }
                }
            }
            if let Some(all) = series.latencies() {
                for percent in (0..100).map(f64::from).chain(FINE_PERCENTILES) {
                    let ms = all.value_at_quantile(percent / 100.0) as f64 / 1e3;
                    latencies.row(&[key, name, &percent.to_string(), &ms.to_string()])?;
                }
            }
            let numbers = series.answers_per_s().into_iter().zip(series.slowest_ms());
            for (second, (answers, slowest)) in series.middles().zip(numbers) {
                over_time.row(&[key, name, &second.to_string(), &answers.to_string(), &slowest.to_string()])?;
            }
            for kind in series.kinds() {
                messages.row(&[key, name, kind, &series.messages_per_s(kind).to_string()])?;
            }
        }
        let mut tables = vec![
            ("figures.csv", figures.finish()?),
            ("turns.csv", turns.finish()?),
            ("latencies.csv", latencies.finish()?),
            ("over_time.csv", over_time.finish()?),
            ("messages.csv", messages.finish()?),
        ];
        if self.results.iter().any(|results| !results.ramps.is_empty()) {
            tables.push((RAMPS, self.ramp_table()?));
        }
        Ok(tables)
    }

    /// Returns a row for each step of each ramp. Only the row of the highest throughput names the limit.
    fn ramp_table(&self) -> Result<Vec<u8>, String> {
        let mut table = Table::new(&[
            "environment",
            "nodes",
            "storage",
            "pushes_per_s",
            "answers_per_s",
            "p50_ms",
            "p99_ms",
            "unanswered",
            "keeps_up",
            "is_highest",
            "limit",
        ])?;
        let optional = |number: Option<f64>| number.map_or_default(|number| number.to_string());
        for results in &self.results {
            for ramp in &results.ramps {
                for step in &ramp.steps {
                    let is_highest = ramp.highest() == Some(step);
                    table.row(&[
                        results.key,
                        &ramp.cluster.nodes.to_string(),
                        &ramp.cluster.storage.to_string(),
                        &step.pushes_per_s.to_string(),
                        &step.answers_per_s.to_string(),
                        &optional(step.p50_ms),
                        &optional(step.p99_ms),
                        &step.unanswered.to_string(),
                        &step.keeps_up().to_string(),
                        &is_highest.to_string(),
                        if is_highest { ramp.limit().key() } else { "" },
                    ])?;
                }
            }
        }
        table.finish()
    }
}

fn ramp_to_json(ramp: &Ramp) -> Value {
    let steps = ramp.steps.iter().map(|step| {
        let mut object = json!(step);
        object["keeps_up"] = step.keeps_up().into();
        object
    });
    json!({
        "nodes": ramp.cluster.nodes,
        "storage": ramp.cluster.storage,
        "answers_per_s": ramp.highest().map(|step| step.answers_per_s),
        "limit": ramp.limit().key(),
        "p99_max_ms": LATENCY_MAX_MS,
        "step_seconds": ramp.step_seconds,
        "steps": steps.collect::<Vec<_>>(),
    })
}

fn series_to_json(series: &Series) -> Value {
    let figures = FIGURES.iter().filter_map(|figure| {
        let Estimate { mean, interval } = series.estimate(figure)?;
        let values: Vec<Option<f64>> = series.turns.iter().map(|turn| figure.of(turn)).collect();
        let interval = interval.map(|(low, high)| [low, high]);
        Some((figure.key.to_owned(), json!({ "mean": mean, "interval": interval, "turns": values })))
    });
    let figures: serde_json::Map<String, Value> = figures.collect();
    let messages = series.kinds().into_iter().map(|kind| (kind.clone(), series.messages_per_s(kind).into()));
    json!({
        "scenario": series.scenario,
        "figures": figures,
        "messages_per_s": messages.collect::<serde_json::Map<String, Value>>(),
    })
}

/// A CSV file.
struct Table(Writer<Vec<u8>>);

impl Table {
    fn new(columns: &[&str]) -> Result<Table, String> {
        let mut table = Table(Writer::from_writer(Vec::new()));
        table.row(columns)?;
        Ok(table)
    }

    fn row(&mut self, cells: &[&str]) -> Result<(), String> {
        self.0.write_record(cells).map_err(|error| error.to_string())
    }

    fn finish(self) -> Result<Vec<u8>, String> {
        self.0.into_inner().map_err(|error| error.to_string())
    }
}
