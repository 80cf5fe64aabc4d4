//! Chooses the data and the words of each plot of an evaluation.

use std::collections::BTreeSet;

use super::chart::{Axis, Chart, Dot, Mark, Shape};
use super::ramp::{LATENCY_MAX_MS, Ramp, Step};
use super::series::Series;

/// A plot.
pub(super) struct Plot {
    /// The name of its files, without the extension.
    pub(super) name: &'static str,
    pub(super) svg: String,
}

/// Draws the plots that compare these scenarios.
///
/// # Errors
/// A plot cannot be drawn.
pub(super) fn of_scenarios(series: &[Series]) -> Result<Vec<Plot>, String> {
    Ok(vec![
        plot("latency", "Share of the answers within each latency", &latency(series))?,
        plot("throughput", "Answers over time, as the mean of the turns", &throughput(series))?,
        plot("slowest", "Slowest answer over time, as the median of the turns", &slowest(series))?,
        plot("messages", "Messages between nodes", &messages(series))?,
    ])
}

/// Draws the plots of the highest throughput; none without a ramp.
///
/// # Errors
/// A plot cannot be drawn.
pub(super) fn of_ramps(ramps: &[Ramp]) -> Result<Vec<Plot>, String> {
    if ramps.is_empty() {
        return Ok(Vec::new());
    }
    Ok(vec![
        plot(
            "highest-throughput",
            "Highest throughput: the rate at which the latency breaks",
            &latency_by_rate(ramps),
        )?,
        plot("answers-by-rate", "Highest throughput: answers as the rate rises", &answers_by_rate(ramps))?,
    ])
}

fn plot(name: &'static str, title: &str, chart: &Chart) -> Result<Plot, String> {
    let svg = chart.draw(title).map_err(|why| format!("the plot {name} cannot be drawn: {why}"))?;
    Ok(Plot { name, svg })
}

/// Returns a curve for each ramp, with a dot for each step that has a `value`.
fn curves(ramps: &[Ramp], value: impl Fn(&Step) -> Option<f64>) -> Vec<(String, Shape)> {
    let curve = |ramp: &Ramp| {
        let dots = ramp.steps.iter().filter_map(|step| {
            let dot = if ramp.highest() == Some(step) {
                Dot::Highest
            } else if step.keeps_up() {
                Dot::KeptUp
            } else {
                Dot::FellBehind
            };
            Some(((step.pushes_per_s.into(), value(step)?), dot))
        });
        (ramp.summary(), Shape::Dots(dots.collect()))
    };
    ramps.iter().map(curve).collect()
}

const OFFERED_RATE: &str = "offered pushes a second";

fn latency_by_rate(ramps: &[Ramp]) -> Chart {
    let steps = ramps.iter().flat_map(|ramp| &ramp.steps);
    let latencies = steps.clone().filter_map(|step| step.p99_ms);
    // The label of the limit needs room above it.
    let around_limit = [LATENCY_MAX_MS / 2.0, LATENCY_MAX_MS * 1.5];
    Chart {
        x: Axis::log(OFFERED_RATE, steps.map(|step| step.pushes_per_s.into())),
        y: Axis::log("99th percentile of the latency, in ms", latencies.chain(around_limit)),
        mark: Some(Mark::AtY(LATENCY_MAX_MS, "limit of the latency")),
        shapes: curves(ramps, |step| step.p99_ms),
    }
}

fn answers_by_rate(ramps: &[Ramp]) -> Chart {
    let most = |value: fn(&Step) -> f64| ramps.iter().flat_map(|ramp| &ramp.steps).map(value).fold(0.0, f64::max);
    Chart {
        x: Axis::from_zero(OFFERED_RATE, most(|step| step.pushes_per_s.into())),
        y: Axis::from_zero("answers a second", most(|step| step.answers_per_s)),
        mark: None,
        shapes: curves(ramps, |step| Some(step.answers_per_s)),
    }
}

/// Shows which part of the answers took at most how long.
fn latency(series: &[Series]) -> Chart {
    const STEPS: u32 = 400;
    let of = |series: &Series| {
        let all = series.latencies()?;
        let points = (0..=STEPS).map(|step| {
            let part = f64::from(step) / f64::from(STEPS);
            (all.value_at_quantile(part) as f64 / 1e3, part * 100.0)
        });
        Some((series.scenario.name.clone(), Shape::Line(points.collect())))
    };
    let shapes: Vec<_> = series.iter().filter_map(of).collect();
    let all = series.iter().filter_map(Series::latencies);
    let bounds: Vec<f64> = all.flat_map(|all| [all.min(), all.max()]).map(|us| us as f64 / 1e3).collect();
    Chart {
        x: Axis::log("latency, in milliseconds from when a push was due", bounds.into_iter()),
        y: Axis::from_zero("% of the answers", 100.0),
        mark: None,
        shapes,
    }
}

fn time(series: &[Series]) -> Axis {
    let most = series.iter().map(Series::seconds).fold(0.0, f64::max);
    Axis { range: 0.0..most, ..Axis::from_zero("seconds since the first push", most) }
}

/// Returns the time at which the leader was killed, if that happened in any scenario.
fn crash(series: &[Series]) -> Option<Mark> {
    let killed = series.iter().find(|series| series.scenario.leader_dies)?;
    Some(Mark::AtX(killed.seconds() / 2.0, "the leader is killed"))
}

/// Returns the name of a kind of message in the Raft paper.
fn named(kind: &str) -> &str {
    match kind {
        "request_vote" => "RequestVote",
        "request_vote_answer" => "answers to RequestVote",
        "heartbeat" => "heartbeats",
        "append_entries" => "AppendEntries",
        "append_entries_answer" => "answers to AppendEntries",
        "install_snapshot" => "InstallSnapshot",
        "install_snapshot_answer" => "answers to InstallSnapshot",
        other => other,
    }
}

fn throughput(series: &[Series]) -> Chart {
    let most = series.iter().flat_map(Series::answers_per_s).fold(0.0, f64::max);
    let lines = series.iter().map(|series| {
        let line = Shape::Line(series.middles().zip(series.answers_per_s()).collect());
        (series.scenario.name.clone(), line)
    });
    Chart {
        x: time(series),
        y: Axis::from_zero("answers a second", most),
        mark: crash(series),
        shapes: lines.collect(),
    }
}

fn slowest(series: &[Series]) -> Chart {
    let numbers: Vec<f64> = series.iter().flat_map(Series::slowest_ms).collect();
    let lines = series.iter().map(|series| {
        // Parts without an answer have no point.
        let points = series.middles().zip(series.slowest_ms()).filter(|(_, ms)| *ms > 0.0);
        (series.scenario.name.clone(), Shape::Line(points.collect()))
    });
    Chart {
        x: time(series),
        y: Axis::log("latency, in ms", numbers.into_iter()),
        mark: crash(series),
        shapes: lines.collect(),
    }
}

fn messages(series: &[Series]) -> Chart {
    let kinds: BTreeSet<&String> = series.iter().flat_map(Series::kinds).collect();
    let count = series.len() as f64;
    let bars = series.iter().enumerate().map(|(position, series)| {
        let bars = kinds.iter().enumerate().map(|(kind, name)| {
            // The order from the top is that of the legend. A fifth of the height is left between kinds.
            let top = kind as f64 + 0.9 - 0.8 * position as f64 / count;
            (top - 0.8 / count..top, series.messages_per_s(name))
        });
        (series.scenario.name.clone(), Shape::Bars(bars.collect()))
    });
    let most =
        series.iter().flat_map(|series| kinds.iter().map(|kind| series.messages_per_s(kind))).fold(0.0, f64::max);
    Chart {
        x: Axis::from_zero("messages a second, of all nodes together", most),
        y: Axis {
            name: "",
            range: 0.0..kinds.len().max(1) as f64,
            is_log: false,
            categories: kinds.iter().map(|kind| named(kind).to_owned()).collect(),
        },
        mark: None,
        shapes: bars.collect(),
    }
}
