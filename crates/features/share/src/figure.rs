//! A drawing as a list of shapes, for a canvas or an SVG file. It shows instants that are not the one on the stage.

pub mod logs;
pub mod strip;

use raft_core::Term;

/// The width of an average letter, as a part of the font's size. It leaves room for wide fonts.
pub const LETTER_WIDTH: f64 = 0.58;
/// The width of outlines, in pixels.
pub const EDGE_PX: f64 = 2.0;

/// Returns a text in the page's language.
pub type Translate<'a> = &'a dyn Fn(&str) -> String;

/// The colour of a shape, by its meaning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the style sheet has the same names")]
pub enum Colour {
    Panel,
    Line,
    Ink,
    Dim,
    Lit,
    Term(Term),
}

impl Colour {
    /// Returns its value on white.
    pub fn on_white(self) -> &'static str {
        match self {
            Colour::Panel => "#fff",
            Colour::Line => "#dfe3e8",
            Colour::Ink => "#15191e",
            Colour::Dim | Colour::Term(Term(0)) => "#5b6672",
            Colour::Lit => "#ffe9a8",
            Colour::Term(term) => ["#525e07", "#0d7185", "#6a46e4", "#7a1452", "#1b47a2"][(term.0 % 5) as usize],
        }
    }
}

/// A part of a drawing. Places and sizes are in pixels.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "the comment of each variant explains its fields")]
pub enum Shape {
    /// A box with round corners. Its area is its left, its top, its width and its height.
    Box { area: [f64; 4], radius: f64, fill: Colour, edge: Colour },
    /// A line of text whose middle is at the height of `at`. A mark is bold and centred there, and any other text
    /// begins there.
    Text { at: (f64, f64), size: f64, colour: Colour, is_mark: bool, text: String },
}

/// A drawing.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Figure {
    /// Its width and its height.
    pub size: (f64, f64),
    /// Its shapes, the lowest first.
    pub shapes: Vec<Shape>,
}

impl Figure {
    /// Adds a box of one colour, filled or outlined.
    pub fn add_box(&mut self, area: [f64; 4], radius: f64, edge: Colour, is_filled: bool) {
        let fill = if is_filled { edge } else { Colour::Panel };
        let radius = radius.min(area[2] / 2.0).min(area[3] / 2.0).max(0.0);
        self.shapes.push(Shape::Box { area, radius, fill, edge });
    }

    /// Adds a circle.
    pub fn add_circle(&mut self, (x, y): (f64, f64), radius: f64, colour: Colour, is_filled: bool) {
        self.add_box([x - radius, y - radius, 2.0 * radius, 2.0 * radius], radius, colour, is_filled);
    }

    /// Adds a bold text around a place.
    pub fn add_mark(&mut self, at: (f64, f64), size: f64, colour: Colour, text: String) {
        self.shapes.push(Shape::Text { at, size, colour, is_mark: true, text });
    }

    /// Adds a text that begins at a place.
    pub fn add_text(&mut self, at: (f64, f64), size: f64, colour: Colour, text: String) {
        self.shapes.push(Shape::Text { at, size, colour, is_mark: false, text });
    }

    /// Returns it as an SVG file, on white.
    pub fn svg(&self) -> String {
        let element = |shape: &Shape| match shape {
            Shape::Box { area, radius, fill, edge } => {
                let [x, y, width, height] = area.map(whole);
                let radius = whole(*radius);
                let fill = fill.on_white();
                let edge = edge.on_white();
                format!(
                    r#"<rect x="{x}" y="{y}" width="{width}" height="{height}" rx="{radius}" fill="{fill}" stroke="{edge}"/>"#
                )
            }
            Shape::Text { at, size, colour, is_mark, text } => {
                // Programs for slides ignore `dominant-baseline`.
                let x = whole(at.0);
                let y = whole(baseline(at.1, *size));
                let size = whole(*size);
                let fill = colour.on_white();
                let style = if *is_mark { r#" font-weight="bold" text-anchor="middle""# } else { "" };
                let text = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
                format!(r#"<text x="{x}" y="{y}" font-size="{size}" fill="{fill}"{style}>{text}</text>"#)
            }
        };
        let width = whole(self.size.0);
        let height = whole(self.size.1);
        let edge = whole(EDGE_PX);
        let elements: String = self.shapes.iter().map(element).collect();
        format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" font-family="Arial,sans-serif" stroke-width="{edge}">{elements}</svg>"#
        )
    }
}

/// Returns the baseline of a text whose middle is at a height.
pub fn baseline(middle: f64, size: f64) -> f64 {
    middle + 0.35 * size
}

fn whole(pixels: f64) -> i32 {
    (pixels + 0.5) as i32
}
