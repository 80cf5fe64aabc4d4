//! Draws the timeline of the shown run, with the marks *ablated* and *altered* and the track of the compared run, also for picture files.

use page_protocol::LIVE;
use raft_core::Instant;
use timeline::{LEFT, Layout, OVERVIEW, Pen, Scene, Surface};

use super::run_tree::lines;
use crate::recording::Recording;
use crate::run::Run;

/// The height of the line of a picture file that names the rules that are off, in pixels.
const CAPTION_PX: f64 = 20.0;

impl Recording {
    /// Returns the compared run, with its end and the title of its track.
    fn second_track(&self) -> Option<(&Run, Instant, String)> {
        let run = self.runs.get(&self.view.compared?)?;
        let comparison = self.view.comparison.as_ref();
        let outcome = comparison.and_then(|comparison| comparison.outcome.as_deref());
        let outcome = outcome.unwrap_or("another cluster");
        let title = match run.marks().join(", ").as_str() {
            "" => format!("Compared with {} — {outcome}", run.name),
            marks => format!("Compared with {} ({marks}) — {outcome}", run.name),
        };
        Some((run, self.end_of(run), title))
    }

    /// Returns the height of a picture file, in CSS pixels.
    pub(crate) fn picture_height(&self) -> f64 {
        let run = self.run_shown();
        let tracks = match self.second_track() {
            Some((other, ..)) => {
                Layout::compared(run.event_index.members()).height + Layout::beside_px(other.event_index.members())
            }
            None => self.timeline.height(run.event_index.members()),
        };
        tracks + if run.label().is_some() { CAPTION_PX } else { 0.0 }
    }

    /// Draws the shown run, the tree of runs, and the compared run below them.
    pub(crate) fn paint_tracks(&self, surface: &mut impl Surface, scene: &mut Scene, width: f64) {
        let (run, palette, second) = (self.run_shown(), &self.timeline.palette, self.second_track());
        scene.beside_px = second.as_ref().map_or(0.0, |(run, ..)| Layout::beside_px(run.event_index.members()));
        scene.tree = self.tree();
        scene.first_difference = run.first_difference().map(|first| first.at);
        timeline::paint(surface, palette, &run.event_index, scene, width, self.end_of(run));
        timeline::paint_runs(surface, palette, scene, &lines(&self.runs, &scene.tree, self.now), width);
        if let Some(mark) = run.marks().last() {
            let x = if scene.left_px < LEFT { 1.0 } else { 10.0 };
            surface.text(Pen::new(&palette.warn), &scene.translator.text(mark), x, OVERVIEW - 1.0);
        }
        if let Some((run, end, title)) = second {
            timeline::paint_beside(surface, palette, &run.event_index, scene, (width, end), &title);
        }
    }

    /// Returns the width and height of a picture of the timeline in CSS pixels, and the device pixels per CSS pixel.
    pub fn picture_size(&self) -> (f64, f64, f64) {
        const USUAL: (f64, f64) = (1_200.0, 1.0);
        let (width, _, ratio) = self.timeline.size;
        let (width, ratio) = if width > 0.0 { (width, ratio) } else { USUAL };
        (width, self.picture_height(), ratio)
    }

    /// Paints the timeline with a background, for a picture file. This does not change the timeline on the page.
    pub fn paint_picture(&self, surface: &mut impl Surface) {
        let (run, at) = self.shown();
        let (width, height, _) = self.picture_size();
        let palette = &self.timeline.palette;
        let end = self.end_of(run);
        let mut scene = Scene::new();
        scene.set_look(self.timeline.scene.look(), end);
        scene.translator = self.timeline.scene.translator.clone();
        scene.height_px = self.timeline.scene.height_px;
        scene.is_for_file = true;
        let is_past = run.id != LIVE || self.view.at.is_some();
        (scene.playhead, scene.chosen) = (is_past.then_some(at), self.timeline.scene.chosen.clone());
        surface.rectangle(Pen::new(&palette.panel), [0.0, 0.0, width, height]);
        self.paint_tracks(surface, &mut scene, width);
        if let Some(label) = run.label() {
            surface.text(Pen::new(&palette.warn), &scene.translator.text(&label), 10.0, height - 6.0);
        }
    }
}
