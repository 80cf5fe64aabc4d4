//! Draws the likelihood of an outcome above the axis: a curve in the band of its error, with a label at its steepest rise.

use super::Painter;
use super::shapes::circle;
use crate::layout::{OVERVIEW, RIGHT};
use crate::likelihood::{Estimate, LIKELIHOOD_ROW};
use crate::surface::{Line, Pen, Surface};

/// The baseline of the title, and the heights of the likelihoods 1 and 0, in pixels from the top of the picture.
const TITLE: f64 = OVERVIEW + 13.0;
const CERTAIN: f64 = OVERVIEW + 20.0;
const NEVER: f64 = OVERVIEW + LIKELIHOOD_ROW - 4.0;
/// The approximate width of a letter of a label, and the distance of the label from the rise, in pixels.
const LETTER_PX: f64 = 6.4;
const GAP_PX: f64 = 8.0;

fn y(share: f64) -> f64 {
    NEVER - share * (NEVER - CERTAIN)
}

impl<S: Surface> Painter<'_, S> {
    /// Draws the name of the row, and its scale.
    pub(super) fn likelihood_names(&mut self) {
        if self.scene.likelihood.is_none() {
            return;
        }
        self.name("likelihood", TITLE);
        let pen = Pen::new(&self.palette.faint);
        self.surface.text(pen, "100 %", (self.left - 40.0).max(0.0), CERTAIN + 7.0);
        self.surface.text(pen, "0 %", self.left - 26.0, NEVER + 1.0);
    }

    pub(super) fn likelihood(&mut self) {
        let (scene, palette) = (self.scene, self.palette);
        let Some(likelihood) = &scene.likelihood else { return };
        let room = self.width - self.left - RIGHT;
        self.text_within(Pen::new(&palette.ink), &likelihood.title, self.left + 2.0, TITLE, room);
        let rules = [CERTAIN, NEVER].map(|y| [self.left, y, room, 1.0]);
        self.surface.rectangles(Pen::new(&palette.line), &rules);

        let trace = |height: fn(&Estimate) -> f64| -> Vec<(f64, f64)> {
            let place = |estimate: &Estimate| (self.x(estimate.at), y(height(estimate)));
            likelihood.estimates.iter().map(place).collect()
        };
        let (curve, mut band) = (trace(|it| it.share), trace(|it| it.range.1));
        band.extend(trace(|it| it.range.0).into_iter().rev());
        let pen = Pen::new(&palette.accent);
        self.surface.polygons(pen.faded(0.2), &[&band]);
        let piece = |ends: &[(f64, f64)]| [ends[0].0, ends[0].1, ends[1].0, ends[1].1];
        let pieces: Vec<Line> = curve.windows(2).map(piece).collect();
        self.surface.lines(pen.wide(1.8), &pieces);
        if let Some(&(x, y)) = curve.last() {
            self.surface.polygons(pen, &[&circle(x, y, 3.5)]);
        }

        let Some((at, event, height)) = &likelihood.steepest else {
            return;
        };
        let x = self.x(*at);
        let through_lanes = [x, self.layout.axis, x, self.layout.height - 4.0];
        self.surface.lines(pen.faded(0.7).dashed(), &[through_lanes]);
        // The curve is low before its rise and high after it, so the label stands at the top left or at the bottom right.
        let (before, after) = (x - self.left - GAP_PX, self.left + room - x - GAP_PX);
        let width = |text: &str| text.chars().count() as f64 * LETTER_PX;
        let whole = format!("{}  {height}", scene.translator.text(event));
        let label = if width(&whole) <= before.max(after) { &whole } else { height };
        let (left, baseline) = if width(label) <= before {
            (x - GAP_PX - width(label), CERTAIN + 12.0)
        } else {
            (x + GAP_PX, NEVER - 5.0)
        };
        self.surface.text_on_lines(Pen::new(&palette.ink), &palette.panel, label.trim(), left, baseline);
    }
}
