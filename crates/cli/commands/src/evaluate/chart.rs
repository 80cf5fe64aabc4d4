//! Draws a chart with its title, legend and axes, as SVG.

use std::ops::Range;

use plotters::coord::Shift;
use plotters::coord::ranged1d::{BoldPoints, DefaultFormatting, KeyPointHint, Ranged};
use plotters::coord::types::RangedCoordf64;
use plotters::drawing::DrawingAreaErrorKind;
use plotters::element::{Circle, DashedPathElement, EmptyElement, PathElement, Rectangle, Text};
use plotters::prelude::{ChartBuilder, DrawingArea, DrawingBackend, IntoDrawingArea, RGBColor, SVGBackend};
use plotters::style::{BLACK, Color, WHITE};

use super::scenario::SCENARIOS_MAX;
use super::text;

/// The width of a plot, in points.
const WIDTH: u32 = 860;
/// The height of a plot without its title and legend, in points.
const BODY_HEIGHT: u32 = 398;
/// The space to the left and right of the legend, in points.
const MARGIN: i32 = 16;
/// The middle of the legend's first row, and the height of a row, in points.
const LEGEND_TOP: i32 = 47;
const LEGEND_ROW: i32 = 20;
/// The length of a line in the legend, and where its text starts, in points.
const KEY_WIDTH: i32 = 28;
const KEY_TEXT: i32 = KEY_WIDTH + 7;
/// The font of the legend.
const LEGEND_FONT: (&str, u32) = ("sans-serif", 15);
/// The plot library divides the size of each font by this when it writes SVG.
const FONT_SCALE: f64 = 1.24;
/// The colour of each scenario, and the length and gap of its dashes. Colour-blind people can distinguish the colours; without colours, the dashes differ.
const LINES: [(RGBColor, Option<(u32, u32)>); SCENARIOS_MAX] = [
    (RGBColor(0, 90, 160), None),
    (RGBColor(200, 80, 0), Some((10, 5))),
    (RGBColor(0, 130, 95), Some((3, 4))),
    (RGBColor(150, 60, 130), Some((16, 6))),
];

/// An axis of a chart. Its range has plain numbers, also if the axis is logarithmic.
pub(super) struct Axis {
    pub(super) name: &'static str,
    pub(super) range: Range<f64>,
    pub(super) is_log: bool,
    /// The labels at 0.5, 1.5 and so on, if the axis has categories instead of numbers.
    pub(super) categories: Vec<String>,
}

impl Axis {
    pub(super) fn from_zero(name: &'static str, most: f64) -> Axis {
        Axis { name, range: 0.0..if most > 0.0 { most * 1.08 } else { 1.0 }, is_log: false, categories: Vec::new() }
    }

    /// Returns a logarithmic axis for these numbers. Numbers up to 0 are ignored.
    pub(super) fn log(name: &'static str, numbers: impl Iterator<Item = f64> + Clone) -> Axis {
        let numbers = numbers.filter(|number| *number > 0.0);
        let least = numbers.clone().fold(f64::MAX, f64::min).min(1e9);
        let most = numbers.fold(least, f64::max);
        Axis { name, range: least / 1.2..most * 1.3, is_log: true, categories: Vec::new() }
    }

    /// Returns the position of a number on the axis.
    fn position(&self, number: f64) -> f64 {
        if self.is_log { number.max(self.range.start).log10() } else { number }
    }

    fn ticks(&self) -> Vec<f64> {
        const MOST: usize = 10;
        if !self.categories.is_empty() {
            return (0..self.categories.len()).map(|position| position as f64 + 0.5).collect();
        }
        if self.is_log {
            let powers = self.range.start.log10().floor() as i32..=self.range.end.log10().ceil() as i32;
            let numbers = powers.flat_map(|power| [1.0, 2.0, 5.0].map(|digit| digit * 10_f64.powi(power)));
            return numbers.filter(|number| self.range.contains(number)).map(f64::log10).collect();
        }
        RangedCoordf64::from(self.range.clone()).key_points(BoldPoints(MOST))
    }

    /// Returns the label at a position.
    fn label(&self, position: f64) -> String {
        if !self.categories.is_empty() {
            return self.categories.get(position as usize).cloned().unwrap_or_default();
        }
        text::shown(if self.is_log { 10_f64.powf(position) } else { position })
    }
}

/// The coordinates of an axis, with its own ticks.
struct AxisCoordinates {
    all: RangedCoordf64,
    ticks: Vec<f64>,
}

impl AxisCoordinates {
    fn of(axis: &Axis) -> AxisCoordinates {
        AxisCoordinates {
            all: (axis.position(axis.range.start)..axis.position(axis.range.end)).into(),
            ticks: axis.ticks(),
        }
    }
}

impl Ranged for AxisCoordinates {
    type FormatOption = DefaultFormatting;
    type ValueType = f64;

    fn map(&self, value: &f64, limit: (i32, i32)) -> i32 {
        self.all.map(value, limit)
    }

    fn key_points<Hint: KeyPointHint>(&self, _: Hint) -> Vec<f64> {
        self.ticks.clone()
    }

    fn range(&self) -> Range<f64> {
        self.all.range()
    }
}

/// The data of a scenario in a chart.
pub(super) enum Shape {
    Line(Vec<(f64, f64)>),
    /// A line with a dot at each point.
    Dots(Vec<((f64, f64), Dot)>),
    /// Horizontal bars: the range of heights, and the length.
    Bars(Vec<(Range<f64>, f64)>),
}

/// What a cluster did at one rate.
#[derive(Clone, Copy)]
pub(super) enum Dot {
    KeptUp,
    Highest,
    FellBehind,
}

impl Dot {
    /// Each kind with its words in the legend.
    const LEGEND: [(Dot, &str); 3] =
        [(Dot::KeptUp, "kept up"), (Dot::Highest, "highest throughput"), (Dot::FellBehind, "fell behind")];

    /// Returns the circles of a dot, in the order in which they are drawn.
    fn circles<Point: Copy>(self, at: Point, colour: RGBColor) -> Vec<Circle<Point, i32>> {
        let disc = |radius, colour: RGBColor| Circle::new(at, radius, colour.filled());
        match self {
            Dot::KeptUp => vec![disc(3, colour)],
            Dot::Highest => vec![disc(8, colour), disc(6, WHITE), disc(4, colour)],
            Dot::FellBehind => vec![disc(4, colour), disc(3, WHITE)],
        }
    }
}

/// A straight line across a chart, with its label.
#[derive(Clone, Copy)]
pub(super) enum Mark {
    AtX(f64, &'static str),
    AtY(f64, &'static str),
}

pub(super) struct Chart {
    pub(super) x: Axis,
    pub(super) y: Axis,
    pub(super) mark: Option<Mark>,
    /// The data of each scenario, with its words in the legend.
    pub(super) shapes: Vec<(String, Shape)>,
}

/// Returns where each entry of a legend starts. An entry that does not fit into a row starts the next one.
fn legend_places<'a>(names: impl Iterator<Item = &'a str>, top: i32) -> Vec<(i32, i32)> {
    const GAP: i32 = 24;
    let (mut x, mut y) = (MARGIN, top);
    let place = |name| {
        let width = KEY_TEXT + text::width(name, f64::from(LEGEND_FONT.1) / FONT_SCALE).ceil() as i32;
        if x > MARGIN && x + width > WIDTH as i32 - MARGIN {
            x = MARGIN;
            y += LEGEND_ROW;
        }
        let start = (x, y);
        x += width + GAP;
        start
    };
    names.map(place).collect()
}

impl Chart {
    /// Returns the SVG.
    ///
    /// # Errors
    /// The plot library fails.
    pub(super) fn draw(&self, title: &str) -> Result<String, String> {
        text::register_plot_font();
        let mut svg = String::new();
        self.draw_on(title, &mut svg).map_err(|error| error.to_string())?;
        // A description for screen readers.
        let names: Vec<&str> = self.shapes.iter().map(|(name, _)| name.as_str()).collect();
        let label = format!("{title}: {}. {} and {}", names.join(", "), self.x.name, self.y.name);
        let label = maud::html! { (label) }.into_string().replace('"', "&quot;");
        Ok(svg.replacen("<svg ", &format!("<svg role=\"img\" aria-label=\"{label}\" "), 1))
    }

    fn draw_on(&self, title: &str, svg: &mut String) -> Result<(), Box<dyn std::error::Error + '_>> {
        let mut places = legend_places(self.shapes.iter().map(|(name, _)| name.as_str()), LEGEND_TOP);
        let last_row = |places: &[(i32, i32)]| places.last().map_or(LEGEND_TOP, |(_, y)| *y);
        if self.shapes.iter().any(|(_, shape)| matches!(shape, Shape::Dots(_))) {
            let names = Dot::LEGEND.into_iter().map(|(_, name)| name);
            places.extend(legend_places(names, last_row(&places) + LEGEND_ROW));
        }
        let head_height = last_row(&places) as u32 + 15;
        let area = SVGBackend::with_string(svg, (WIDTH, head_height + BODY_HEIGHT)).into_drawing_area();
        let failed = |error: DrawingAreaErrorKind<_>| format!("{error:?}");
        area.fill(&WHITE).map_err(failed)?;
        let (head, body) = area.split_vertically(head_height);
        self.draw_head(title, &places, &head).map_err(failed)?;
        let wide = self.y.categories.iter().map(|name| name.len()).max().unwrap_or(0) as u32;
        let mut chart = ChartBuilder::on(&body)
            .margin(12)
            .margin_top(4)
            .margin_right(24)
            .x_label_area_size(46)
            .y_label_area_size((wide * 8).max(62))
            .build_cartesian_2d(AxisCoordinates::of(&self.x), AxisCoordinates::of(&self.y))
            .map_err(failed)?;
        chart
            .configure_mesh()
            .x_desc(self.x.name)
            .y_desc(self.y.name)
            .x_label_formatter(&|position| self.x.label(*position))
            .y_label_formatter(&|position| self.y.label(*position))
            .label_style(("sans-serif", 14))
            .axis_desc_style(("sans-serif", 15))
            .light_line_style(WHITE)
            .bold_line_style(BLACK.mix(0.12))
            .draw()
            .map_err(failed)?;
        if let Some(mark) = self.mark {
            let (left, bottom) = self.position((self.x.range.start, self.y.range.start));
            let (right, top) = self.position((self.x.range.end, self.y.range.end));
            let (from, to, label, offset) = match mark {
                Mark::AtX(x, label) => ((self.x.position(x), top), (self.x.position(x), bottom), label, (6, 4)),
                Mark::AtY(y, label) => ((left, self.y.position(y)), (right, self.y.position(y)), label, (8, -16)),
            };
            chart.draw_series([PathElement::new([from, to], BLACK.mix(0.6))]).map_err(failed)?;
            let text = EmptyElement::at(from) + Text::new(label, offset, ("sans-serif", 14));
            chart.draw_series([text]).map_err(failed)?;
        }
        for ((_, shape), (colour, dashes)) in self.shapes.iter().zip(LINES) {
            let points: Vec<(f64, f64)> = match shape {
                Shape::Line(points) => points.iter().map(|point| self.position(*point)).collect(),
                Shape::Dots(dots) => dots.iter().map(|(point, _)| self.position(*point)).collect(),
                Shape::Bars(bars) => {
                    let bars = bars.iter().map(|(heights, x)| [(0.0, heights.start), (*x, heights.end)]);
                    chart.draw_series(bars.map(|corners| Rectangle::new(corners, colour.filled()))).map_err(failed)?;
                    continue;
                }
            };
            let style = colour.stroke_width(2);
            let drawn = match dashes {
                None => chart.draw_series([PathElement::new(points, style)]),
                Some((length, gap)) => chart.draw_series([DashedPathElement::new(points, length, gap, style)]),
            };
            drawn.map_err(failed)?;
        }
        // No line hides a dot.
        for ((_, shape), (colour, _)) in self.shapes.iter().zip(LINES) {
            if let Shape::Dots(dots) = shape {
                let circles = dots.iter().flat_map(|(point, dot)| dot.circles(self.position(*point), colour));
                chart.draw_series(circles).map_err(failed)?;
            }
        }
        area.present().map_err(failed)?;
        Ok(())
    }

    fn position(&self, (x, y): (f64, f64)) -> (f64, f64) {
        (self.x.position(x), self.y.position(y))
    }

    /// Draws the title and the legend above the chart, where they hide no data. `places` has those of the shapes, and then those of the kinds of dots.
    fn draw_head<DB: DrawingBackend>(
        &self,
        title: &str,
        places: &[(i32, i32)],
        head: &DrawingArea<DB, Shift>,
    ) -> Result<(), DrawingAreaErrorKind<DB::ErrorType>> {
        const GREY: RGBColor = RGBColor(92, 92, 86);
        head.draw(&Text::new(title, (MARGIN, 12), ("sans-serif", 20)))?;
        let write = |name: &str, x: i32, y: i32| head.draw(&Text::new(name, (x + KEY_TEXT, y - 5), LEGEND_FONT));
        for (((name, shape), (colour, dashes)), &(x, y)) in self.shapes.iter().zip(LINES).zip(places) {
            let style = colour.stroke_width(2);
            let line = [(x, y), (x + KEY_WIDTH, y)];
            match (shape, dashes) {
                (Shape::Bars(_), _) => {
                    head.draw(&Rectangle::new([(x, y - 5), (x + KEY_WIDTH, y + 5)], colour.filled()))?
                }
                (_, None) => head.draw(&PathElement::new(line, style))?,
                (_, Some((length, gap))) => head.draw(&DashedPathElement::new(line, length, gap, style))?,
            }
            write(name, x, y)?;
        }
        for ((dot, name), &(x, y)) in Dot::LEGEND.into_iter().zip(&places[self.shapes.len()..]) {
            for circle in dot.circles((x + KEY_WIDTH - 9, y), GREY) {
                head.draw(&circle)?;
            }
            write(name, x, y)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_names_of_any_script_stay_apart_and_inside_the_plot() {
        // The widths of these letters in the legend, in points.
        for (letter, width) in [("i", 3.3), ("W", 11.9), ("节", 12.0)] {
            for length in 1..=18 {
                let name = letter.repeat(length);
                let places = legend_places([name.as_str(); SCENARIOS_MAX].into_iter(), LEGEND_TOP);
                for (position, (x, y)) in places.iter().enumerate() {
                    let next = places.get(position + 1).filter(|(_, next_y)| next_y == y);
                    let end = f64::from(x + KEY_TEXT) + width * length as f64;
                    assert!(end < f64::from(next.map_or(WIDTH as i32, |(x, _)| *x)), "{name}: {places:?}");
                }
            }
        }
    }
}
