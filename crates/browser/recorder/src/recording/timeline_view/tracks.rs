//! Draws the timeline of the shown run, with the marks *ablated* and *altered*, also for picture files.

use page_protocol::LIVE;
use timeline::{LEFT, OVERVIEW, Pen, Scene, Surface};

use super::run_tree::lines;
use crate::recording::Recording;

/// The height of the line of a picture file that names the rules that are off, in pixels.
const CAPTION_PX: f64 = 20.0;

impl Recording {
    /// Returns the height of a picture file, in CSS pixels.
    pub(crate) fn picture_height(&self) -> f64 {
        let run = self.run_shown();
        let tracks = self.timeline.height(run.event_index.members());
        tracks + if run.label().is_some() { CAPTION_PX } else { 0.0 }
    }

    /// Draws the shown run and the tree of runs.
    pub(crate) fn paint_tracks(&self, surface: &mut impl Surface, scene: &mut Scene, width: f64) {
        let run = self.run_shown();
        let palette = &self.timeline.palette;
        scene.tree = self.tree();
        scene.first_difference = run.first_difference().map(|first| first.at);
        timeline::paint(surface, palette, &run.event_index, scene, width, self.end_of(run));
        timeline::paint_runs(surface, palette, scene, &lines(&self.runs, &scene.tree, self.now), width);
        if let Some(mark) = run.marks().last() {
            let x = if scene.left_px < LEFT { 1.0 } else { 10.0 };
            surface.text(Pen::new(&palette.warn), &scene.translator.text(mark), x, OVERVIEW - 1.0);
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
