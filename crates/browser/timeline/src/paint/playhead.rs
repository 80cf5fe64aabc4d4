//! Draws the lines of the present and of the shown instant, and the flag with its time.

use raft_core::Instant;
use trace::seconds;

use super::Painter;
use crate::layout::RIGHT;
use crate::surface::{Pen, Surface};

impl<S: Surface> Painter<'_, S> {
    /// Returns the shown instant if it gets a line.
    pub(super) fn drawn_playhead(&self) -> Option<Instant> {
        self.scene.playhead.filter(|_| !self.scene.is_for_file)
    }

    /// Returns the text of the playhead's flag, its left edge and its width.
    pub(super) fn flag(&self) -> Option<(String, f64, f64)> {
        let playhead = self.drawn_playhead()?;
        let x = self.x(playhead).round();
        // Without the arrow, a time at the edge would read as a label of the axis.
        let text = match seconds(playhead) {
            time if x > self.width - RIGHT + 1.0 => format!("shown: {time} →"),
            time if x < self.left - 1.0 => format!("← shown: {time}"),
            time => time,
        };
        let text = self.scene.translator.text(&text);
        let width = text.chars().count() as f64 * 7.1 + 8.0;
        let left = if x + 9.0 + width > self.width - RIGHT { x - 4.0 - width } else { x + 9.0 };
        Some((text, left.max(self.left + 2.0).min(self.width - RIGHT - width), width))
    }

    pub(super) fn lines_of_time(&mut self) {
        if self.scene.is_for_file {
            return;
        }
        let palette = self.palette;
        let (top, height) = (self.layout.axis, self.layout.height);
        let pointer = |x: f64| [(x - 5.0, top - 8.0), (x + 6.5, top - 8.0), (x + 0.75, top)];
        let now = self.x(self.now).round();
        let Some((playhead, (text, left, width))) = self.scene.playhead.zip(self.flag()) else {
            let pen = Pen::new(&palette.ink);
            self.surface.rectangle(pen, [now, top - 2.0, 1.5, height - top]);
            return self.surface.polygons(pen, &[&pointer(now)]);
        };
        self.surface.rectangle(Pen::new(&palette.ink).faded(0.35), [now, top - 2.0, 1.5, height - top]);
        let x = self.x(playhead).round();
        let pen = Pen::new(&palette.accent);
        let later = [x + 1.5, top, (self.width - RIGHT - x - 1.5).max(0.0), height - top];
        self.surface.rectangle(Pen::new(&palette.panel).faded(0.45), later);
        self.surface.rectangle(pen, [x, top - 2.0, 1.5, height - top]);
        self.surface.polygons(pen, &[&pointer(x)]);
        self.surface.rectangle(Pen::new(&palette.panel), [left - 2.0, top - 18.0, width, 14.0]);
        self.surface.text(pen, &text, left + 2.0, top - 8.0);
    }
}
