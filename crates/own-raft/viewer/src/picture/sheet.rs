//! Collects the shapes of a picture. All shapes of a class become one path, so the page has few elements.

use std::collections::{BTreeMap, HashMap};
use std::fmt::Write as _;

use crate::protocol::{Label, Picture};

/// The width of a letter, at most, in pixels.
const LETTER_PX: f64 = 6.8;

/// What a click selects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    Event(usize),
    /// The end of a call, or its start if it has none.
    Call(usize),
}

/// A shape that can be clicked: its left and its right end, its height in the picture, and its target.
pub(crate) type Hit = ([f64; 3], Target);

/// Layers, from the bottom up.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Layer {
    Grid,
    Bars,
    Arrows,
    Marks,
    Top,
}

#[derive(Default)]
pub(super) struct Sheet {
    paths: BTreeMap<(Layer, String), String>,
    labels: Vec<Label>,
    pub(super) hits: Vec<Hit>,
    /// The position of the last shape of each class in each row.
    last_x: HashMap<(&'static str, i64), f64>,
}

impl Sheet {
    /// Reports whether a shape would be at least `apart` pixels from the last one of its class in its row, and notes it then.
    pub(super) fn has_room(&mut self, class: &'static str, x: f64, y: f64, apart: f64) -> bool {
        let last = self.last_x.entry((class, y as i64)).or_insert(f64::MIN);
        let has_room = (x - *last).abs() >= apart;
        if has_room {
            *last = x;
        }
        has_room
    }

    /// Adds an outline that begins at a point. `rest` has relative commands.
    pub(super) fn path(&mut self, layer: Layer, class: &str, (x, y): (f64, f64), rest: impl std::fmt::Display) {
        let outline = self.paths.entry((layer, class.to_owned())).or_default();
        let _ = write!(outline, "M{x:.1} {y:.1}{rest}");
    }

    /// Adds a bar with its middle at `y`. It is at least one pixel wide.
    pub(super) fn bar(&mut self, class: &str, (left, right): (f64, f64), y: f64, height: f64, target: Target) {
        let width = (right - left).max(1.5);
        self.path(Layer::Bars, class, (left, y - height / 2.0), format_args!("h{width:.1}v{height}h-{width:.1}z"));
        self.hits.push(([left, left + width, y], target));
    }

    /// Adds a text, shortened to fit into so many pixels.
    pub(super) fn label(&mut self, class: &str, at: (f64, f64), text: &str, room_px: f64) {
        let room = (room_px / LETTER_PX) as usize;
        let text = match text.chars().count() {
            count if count <= room => text.to_owned(),
            _ if room < 5 => return,
            _ => text.chars().take(room - 1).chain(['…']).collect(),
        };
        let class = class.to_owned();
        self.labels.push(Label { class, at, text });
    }

    pub(super) fn fits(text: &str, room_px: f64) -> bool {
        text.chars().count() as f64 * LETTER_PX <= room_px
    }

    pub(super) fn finish(self, size: (f64, f64), legend: Vec<(String, String)>) -> (Picture, Vec<Hit>) {
        let paths = self.paths.into_iter().map(|((_, class), outline)| (class, outline)).collect();
        let labels = self.labels;
        (Picture { size, paths, labels, legend }, self.hits)
    }
}
