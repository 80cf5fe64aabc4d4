//! Draws the timeline of the shown run, with the label *ablated* and the track of the compared run.

use raft_core::Instant;
use timeline::{LEFT, Layout, OVERVIEW, Pen, Scene, Surface};

use super::Recorder;
use super::run_tree::lines;
use crate::run::Run;

/// The height of the line of a picture file that names the rules that are off, in pixels.
const CAPTION_PX: f64 = 20.0;

impl Recorder {
    /// Returns the compared run, with its end and the title of its track.
    fn second_track(&self) -> Option<(&Run, Instant, String)> {
        let run = self.runs.get(&self.view.compared?)?;
        let comparison = self.view.comparison.as_ref();
        let outcome = comparison.and_then(|comparison| comparison.outcome.as_deref());
        let outcome = outcome.unwrap_or("another cluster");
        let title = if run.is_ablated() {
            format!("Compared with {} (ablated) — {outcome}", run.name)
        } else {
            format!("Compared with {} — {outcome}", run.name)
        };
        Some((run, self.end_of(run), title))
    }

    /// Returns the height of a picture file, in CSS pixels.
    pub(super) fn picture_height(&self) -> f64 {
        let run = self.run_shown();
        let tracks = match self.second_track() {
            Some((other, ..)) => {
                Layout::compared(run.record.members()).height + Layout::beside_px(other.record.members())
            }
            None => self.timeline.height(run.record.members()),
        };
        tracks + if run.is_ablated() { CAPTION_PX } else { 0.0 }
    }

    /// Draws the shown run, the tree of runs, and the compared run below them.
    pub(super) fn paint_tracks(&self, surface: &mut impl Surface, scene: &mut Scene, width: f64) {
        let (run, palette, second) = (self.run_shown(), &self.timeline.palette, self.second_track());
        scene.beside_px = second
            .as_ref()
            .map_or(0.0, |(run, ..)| Layout::beside_px(run.record.members()));
        scene.tree = self.tree();
        timeline::paint(surface, palette, &run.record, scene, width, self.end_of(run));
        timeline::paint_runs(
            surface,
            palette,
            scene,
            &lines(&self.runs, &scene.tree, self.now),
            width,
        );
        if run.is_ablated() {
            let x = if scene.left_px < LEFT { 1.0 } else { 10.0 };
            surface.text(Pen::new(&palette.warn), "ablated", x, OVERVIEW - 1.0);
        }
        if let Some((run, end, title)) = second {
            timeline::paint_beside(surface, palette, &run.record, scene, (width, end), &title);
        }
    }
}
