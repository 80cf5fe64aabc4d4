//! Writes the results of an evaluation for people: an HTML page without external files, the first page of the PDF, and a summary for the terminal.

use maud::{DOCTYPE, Html, html};
use unicode_width::UnicodeWidthStr as _;

use super::conditions::Conditions;
use super::measurement::{FIGURES, Figure};
use super::pdf_page::{BOLD, PdfPage, REGULAR, TEXT_SIZE};
use super::plots::Plot;
use super::ramp::{LATENCY_MAX_MS, Ramp};
use super::series::{Estimate, Series};
use super::text::{self, shown};
use crate::out::counted;

/// The results of an evaluation.
pub(super) struct Evaluation {
    pub(super) title: String,
    /// Whether a signal ended it early.
    pub(super) is_interrupted: bool,
    pub(super) conditions: Conditions,
    /// The number of turns of each scenario.
    pub(super) turns: u16,
    /// The length of a turn.
    pub(super) seconds: f64,
    pub(super) results: Vec<Results>,
}

/// The results of all scenarios in one environment.
pub(super) struct Results {
    /// The name of the environment for programs.
    pub(super) key: &'static str,
    /// The name of the environment for people.
    pub(super) environment: &'static str,
    /// Two notes, about the environment and about the saved runs. The first can be empty.
    pub(super) about: [String; 2],
    pub(super) series: Vec<Series>,
    pub(super) plots: Vec<Plot>,
    /// The searches for the highest throughput.
    pub(super) ramps: Vec<Ramp>,
    pub(super) ramp_plots: Vec<Plot>,
    /// Why this environment has no ramp, although the plan has some.
    pub(super) why_no_ramps: Option<&'static str>,
    /// The folders with the saved run and the logs of each scenario, relative to the report.
    pub(super) saved_runs: Vec<String>,
}

const STYLE: &str = "
:root { color-scheme: light; font: 16px/1.5 system-ui, sans-serif; color: #1c1c1a; background: #fff }
body { max-width: 60rem; margin: 0 auto; padding: 1.5rem }
h1 { font-size: 1.7rem; line-height: 1.2 } h2 { font-size: 1.3rem; margin-top: 2.5rem } h3 { font-size: 1.1rem; margin-top: 2rem }
table { border-collapse: collapse; font-variant-numeric: tabular-nums; font-size: .92rem }
th, td { text-align: right; padding: .28rem .7rem; border-top: 1px solid #d8d8d2; vertical-align: top } th { font-weight: 600 }
th:first-child, td:first-child { text-align: left; padding-left: 0 }
small { color: #5c5c56; white-space: nowrap } .compared { color: inherit; font-weight: 600; white-space: normal } .scroll { overflow-x: auto }
figure { margin: 1.5rem 0; overflow-x: auto } figure svg { width: 100%; min-width: 46rem; height: auto } code { font-size: .92em; overflow-wrap: anywhere }
dl { display: grid; grid-template-columns: max-content 1fr; gap: .2rem 1rem } dt { font-weight: 600 } dd { margin: 0 }
@media (max-width: 40rem) { dl { grid-template-columns: 1fr } }
@media print { body { max-width: none; padding: 0 } figure, tr { break-inside: avoid } }
";

/// Returns the range of an estimate as text, or `None` if all turns had the same value.
fn interval(estimate: &Estimate) -> Option<String> {
    let (low, high) = estimate.interval.map(|(low, high)| (shown(low), shown(high)))?;
    (low != high).then(|| format!("{low} to {high}"))
}

/// Compares a scenario's figure with that of the first scenario. Returns `None` if the difference can be chance.
fn compared(series: &[Series], other: &Series, figure: &Figure) -> Option<String> {
    let ratio = other.ratio(figure, series.first()?)?;
    let (low, high) = ratio.interval?;
    let first = &series.first()?.scenario.name;
    (low > 1.0 || high < 1.0).then(|| format!("{} “{first}”", ratio_in_words(ratio.mean)))
}

/// Returns the words that stand between a figure and the one that it is compared with.
fn ratio_in_words(ratio: f64) -> String {
    if ratio >= 2.0 {
        format!("{} times as much as", shown(ratio))
    } else if ratio > 1.0 {
        format!("{} % more than", shown((ratio - 1.0) * 100.0))
    } else {
        format!("{} % less than", shown((1.0 - ratio) * 100.0))
    }
}

impl Evaluation {
    /// Returns the HTML page.
    pub(super) fn html(&self) -> String {
        let page = html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width";
                    title { (self.title) " · FTQueue" }
                    style { (Html::from_already_escaped_const(STYLE)) }
                }
                body {
                    h1 { (self.title) }
                    dl {
                        @for series in self.scenarios() { dt { (series.scenario.name) } dd { (series.scenario.description()) } }
                    }
                    p {
                        "Each scenario was measured in " (self.length()) ". In a turn, a new cluster gets pushes at a fixed rate; the scenarios take turns. "
                        "Each push was sent when it was due, whether or not earlier ones had been answered. Its latency is measured from that moment, "
                        "so the time in which a cluster stalls counts in full."
                    }
                    @for results in &self.results { (results.section()) }
                    h2 { "How the figures are counted" }
                    p {
                        "An RPC is a request from one node to another. Heartbeats count as RPCs, and answers do not. "
                        "A message is lost if its receiver is down, cannot be reached, or does not keep up. "
                        "For real nodes, the operating system counts the bytes written to disks: whole blocks, including the debug logs. "
                        "The simulator counts the bytes of Raft's log. A dash means that a scenario has no such figure, or too few answers for this percentile."
                    }
                    h2 { "How to repeat this evaluation" }
                    p {
                        "A machine that shares its disk and processors with others changes its speed. For real nodes, the rows “One flush of the idle disk” and "
                        "“Processor time lost to other machines” show that. Compare two reports only if these rows are similar."
                    }
                    dl {
                        dt { "Command" } dd { code { (self.conditions.command) } }
                        dt { "Program" } dd { (self.conditions.program()) }
                        dt { "Machine" } dd { (self.conditions.machine()) }
                    }
                    p {
                        "The folder of this report also has the figures for programs, as CSV files and " code { "evaluation.json" } ", and the plots as PDF, PNG and SVG. "
                        code { "ftq evaluate --scenarios scenarios.toml" } " measures the same scenarios again."
                    }
                }
            }
        };
        page.into_string()
    }

    fn scenarios(&self) -> &[Series] {
        self.results.first().map_or(&[], |results| &results.series)
    }

    /// Returns the number and the length of the turns as text.
    fn length(&self) -> String {
        let turns = counted(self.turns, "turn");
        let early = if self.is_interrupted { " (the evaluation was ended early)" } else { "" };
        format!("{turns} of {} s{early}", shown(self.seconds))
    }

    /// Returns the most important figures, for the terminal.
    pub(super) fn summary(&self) -> String {
        const SHOWN: usize = 4;
        const LABEL_COLUMNS: usize = 40;
        const COLUMNS: usize = 80;
        let mut summary = format!("{}\n", self.title);
        for series in self.scenarios() {
            summary += &format!("  {}: {}\n", series.scenario.name, series.scenario.description());
        }
        for results in &self.results {
            let row = |label: &str, cell: &dyn Fn(&Series) -> String| {
                let cells = results.series.iter().map(|series| {
                    // A Chinese character takes two columns.
                    let (cell, columns) = (cell(series), series.scenario.name.width().max(7) + 3);
                    " ".repeat(columns.saturating_sub(cell.width())) + &cell
                });
                format!("{label:<LABEL_COLUMNS$}{}\n", cells.collect::<String>())
            };
            summary += "\n";
            summary += &row(results.environment, &|series| series.scenario.name.clone());
            for figure in results.figures().filter(|figure| FIGURES[..SHOWN].iter().any(|main| main.key == figure.key))
            {
                let mean =
                    |series: &Series| series.estimate(figure).map_or("–".to_owned(), |estimate| shown(estimate.mean));
                summary += &row(&format!("  {}", figure.label()), &mean);
            }
            if !results.ramps.is_empty() {
                summary += &format!("\nHighest throughput, with 99 % of the answers within {LATENCY_MAX_MS} ms\n");
            }
            for ramp in &results.ramps {
                summary += &format!("  {}\n", ramp.summary());
            }
            if let Some(why) = results.why_no_ramps {
                summary += &format!("\n{}\n", text::lines(why, |line| line.width() <= COLUMNS).join("\n"));
            }
        }
        summary
    }

    /// Returns the first page of the PDF as SVG. It has the same tables as the HTML page.
    pub(super) fn first_page(&self) -> String {
        let mut page = PdfPage::default();
        page.heading(&self.title, 20.0);
        for series in self.scenarios() {
            page.paragraph(&format!("{}: {}", series.scenario.name, series.scenario.description()));
        }
        page.paragraph(&format!(
            "Each figure is the mean of {}. A repetition gives a mean within the brackets in 19 of 20 cases.",
            self.length()
        ));
        page.paragraph(&format!("Program: {}", self.conditions.program()));
        page.paragraph(&format!("Machine: {}", self.conditions.machine()));
        page.paragraph(&format!("Command: {}", self.conditions.command));
        for results in &self.results {
            page.heading(results.environment, 14.0);
            if !results.about[0].is_empty() {
                page.paragraph(&format!("{}.", results.about[0]));
            }
            let names = results.series.iter().map(|series| series.scenario.name.clone());
            page.row("", &names.collect::<Vec<_>>(), BOLD);
            for figure in results.figures() {
                let cells = results.series.iter().map(|series| match series.estimate(figure) {
                    None => "–".to_owned(),
                    Some(estimate) => {
                        shown(estimate.mean) + &interval(&estimate).map_or_default(|range| format!("  [{range}]"))
                    }
                });
                page.row(&figure.label(), &cells.collect::<Vec<_>>(), REGULAR);
            }
            if let Some(first) = results.ramps.first() {
                page.heading("Highest throughput", 14.0);
                page.paragraph(&first.method());
            }
            for ramp in &results.ramps {
                page.heading(&ramp.summary(), TEXT_SIZE);
                page.paragraph(&ramp.details());
            }
            if let Some(why) = results.why_no_ramps {
                page.paragraph(why);
            }
        }
        page.svg()
    }
}

impl Results {
    /// Returns the figures that this environment reports.
    fn figures(&self) -> impl Iterator<Item = &'static Figure> {
        FIGURES.iter().filter(|figure| self.series.iter().any(|series| series.estimate(figure).is_some()))
    }

    fn section(&self) -> Html {
        let cell = |figure: &Figure, series: &Series| {
            html! {
                td {
                    @match series.estimate(figure) {
                        None => "–",
                        Some(estimate) => {
                            (shown(estimate.mean))
                            @if let Some(interval) = interval(&estimate) { br; small { "range " (interval) } }
                            @if let Some(words) = compared(&self.series, series, figure) { br; small.compared { (words) } }
                        }
                    }
                }
            }
        };
        html! {
            h2 { (self.environment) }
            @if !self.about[0].is_empty() { p { (self.about[0]) "." } }
            @if let Some(first) = self.ramps.first() {
                h3 { "Highest throughput" }
                ul { @for ramp in &self.ramps { li { b { (ramp.summary()) "." } " " (ramp.details()) } } }
                @for plot in &self.ramp_plots { figure { (Html::from_already_escaped(plot.svg.clone())) } }
                p { (first.method()) }
            }
            @if let Some(why) = self.why_no_ramps { p { (why) } }
            h3 { "The scenarios, each at its fixed rate" }
            p {
                "Each figure is the mean of the turns. If you repeat the evaluation, the new mean lies within the range in 19 of 20 cases. "
                "A comparison with the first scenario appears only where chance would cause the difference in fewer than 1 of 20 cases."
            }
            div.scroll {
                table {
                    thead { tr { th scope="col" { "Figure" } @for series in &self.series { th scope="col" { (series.scenario.name) } } } }
                    tbody {
                        @for figure in self.figures() {
                            tr { th scope="row" { (figure.label()) } @for series in &self.series { (cell(figure, series)) } }
                        }
                    }
                }
            }
            @for plot in &self.plots { figure { (Html::from_already_escaped(plot.svg.clone())) } }
            @if !self.saved_runs.is_empty() {
                p {
                    (self.about[1]) " "
                    @for (position, folder) in self.saved_runs.iter().enumerate() { @if position > 0 { ", " } a href=(folder) { (folder) } }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comparison_is_said_in_words() {
        let words = [20.0, 1.125, 1.0 / 2.46].map(ratio_in_words);
        assert_eq!(words, ["20 times as much as", "12.5 % more than", "59.3 % less than"]);
    }
}
