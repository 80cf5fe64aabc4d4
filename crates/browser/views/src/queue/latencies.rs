//! The chart of the load generator: the response times of the last load, and those of the load before as a line.

use leptos::html::Canvas;
use leptos::prelude::*;
use model::load::LoadResult;
use model::state::queue::latencies::{SHOWN_MS, Shares};
use plotters::element::{PathElement, Rectangle, Text};
use plotters::prelude::{ChartBuilder, IntoDrawingArea, IntoFont, IntoLogRange, RGBColor};
use plotters::style::Color;
use plotters::style::text_anchor::{HPos, Pos, VPos};
use plotters_canvas::CanvasBackend;
use shell::browser;
use shell::signals::signals;
use web_sys::HtmlCanvasElement;

use crate::common::canvas;
use crate::common::widgets::text;

/// The labels below the chart, with their times in milliseconds.
const TICKS: [(f64, &str); 5] = [(1.0, "1 ms"), (10.0, "10"), (100.0, "100"), (1_000.0, "1 s"), (10_000.0, "10 s")];

/// The chart of the first two of these results.
#[component]
pub(crate) fn Latencies(outcomes: Memo<Vec<LoadResult>>) -> impl IntoView {
    let canvas = NodeRef::<Canvas>::new();
    // The colours depend on the theme.
    let theme = Memo::new(move |_| {
        signals().version.track();
        canvas::theme()
    });
    Effect::new(move || {
        theme.track();
        outcomes.track();
        // In the next frame, the canvas has its size.
        browser::next_frame(move || {
            let shares: Vec<Shares> = outcomes
                .with_untracked(|outcomes| outcomes.iter().take(2).map(|outcome| outcome.shares.clone()).collect());
            if let (Some(canvas), [last, before @ ..]) = (canvas.get_untracked(), &shares[..]) {
                // If the chart cannot be drawn, the table still has the numbers.
                let _ = draw(&canvas, last, before.first());
            }
        });
    });
    view! {
        <canvas
            node_ref=canvas
            class="latencies"
            role="img"
            aria-label=text(move |_| outcomes.with(|outcomes| describe(outcomes)))
        ></canvas>
        <p class="hint" aria-hidden="true">
            "response times"
            {text(move |_| {
                match outcomes.with(Vec::len) {
                    0 | 1 => "",
                    _ => " · line: previous load",
                }
                    .to_owned()
            })}
        </p>
    }
}

/// Describes the chart for screen readers.
fn describe(outcomes: &[LoadResult]) -> String {
    let Some(last) = outcomes.first() else {
        return String::new();
    };
    let fullest = last.shares.steps().max_by(|(_, one), (_, other)| one.total_cmp(other));
    let fullest = fullest.map_or_default(|(span, share)| {
        format!(": {:.0} % within {:.0} to {:.0} ms", share * 100.0, span.start, span.end)
    });
    format!("Response times of the last load{fullest}")
}

fn draw(canvas: &HtmlCanvasElement, last: &Shares, before: Option<&Shares>) -> Option<()> {
    let (context, ..) = canvas::ready(canvas)?;
    // The chart library calculates in the pixels of the screen.
    context.reset_transform().ok()?;
    let scale = browser::window().device_pixel_ratio().max(1.0);
    let px = |length: f64| (length * scale).round() as u32;
    let [ink, accent] = ["--ink", "--accent"].map(|name| colour(&canvas::resolved(name)));
    let most = before.map_or(0.0, Shares::most).max(last.most()).max(0.01);
    let all = CanvasBackend::with_canvas_object(canvas.clone())?.into_drawing_area();
    let mut builder = ChartBuilder::on(&all);
    builder.margin_left(px(14.0)).margin_right(px(8.0)).margin_top(px(4.0)).margin_bottom(px(15.0));
    let chart = builder.build_cartesian_2d(SHOWN_MS.log_scale(), 0.0..most).ok()?;
    let plot = chart.plotting_area();
    let line = ink.mix(0.35).stroke_width(px(1.0));
    plot.draw(&PathElement::new([(SHOWN_MS.start, 0.0), (SHOWN_MS.end, 0.0)], line)).ok()?;
    for (span, share) in last.steps() {
        plot.draw(&Rectangle::new([(span.start, 0.0), (span.end, share)], accent.mix(0.6).filled())).ok()?;
    }
    if let Some(before) = before {
        let stairs = before.steps().flat_map(|(span, share)| [(span.start, share), (span.end, share)]);
        plot.draw(&PathElement::new(stairs.collect::<Vec<_>>(), ink.stroke_width(px(1.5)))).ok()?;
    }
    for (ms, name) in TICKS {
        let (x, y) = plot.map_coordinate(&(ms, 0.0));
        let style =
            ("system-ui, sans-serif", 10.0 * scale).into_font().color(&ink).pos(Pos::new(HPos::Center, VPos::Top));
        all.draw(&Text::new(name, (x, y + px(3.0) as i32), style)).ok()?;
    }
    all.present().ok()
}

/// Parses a colour in the form that browsers return: `rgb(1, 2, 3)`.
fn colour(text: &str) -> RGBColor {
    let mut parts = text.split(|letter: char| !letter.is_ascii_digit()).filter_map(|part| part.parse().ok());
    let mut part = || parts.next().unwrap_or(128);
    RGBColor(part(), part(), part())
}
