//! The surface on which the timeline is drawn, with its colours and pens.

use raft_core::Term;

/// The colours of the timeline, in CSS syntax.
#[derive(Clone, Debug, PartialEq)]
pub struct Palette {
    /// The background.
    pub panel: String,
    /// The lines of the axis.
    pub line: String,
    /// Text and marks.
    pub ink: String,
    /// Less important text.
    pub dim: String,
    /// Text and lines that stay in the background.
    pub faint: String,
    /// Operations and the selection.
    pub accent: String,
    /// Commits.
    pub ok: String,
    /// Faults.
    pub warn: String,
    /// Violated guarantees, and nothing else.
    pub bad: String,
    /// The hues of terms. Successive terms have different ones.
    pub terms: [String; 5],
}

impl Palette {
    /// Returns the hue of a term.
    pub fn term(&self, term: Term) -> &str {
        &self.terms[(term.0 % 5) as usize]
    }

    /// Creates a palette from colours in the order of [`page_protocol::COLOURS`]. Missing ones are those of the light theme.
    pub fn of(colours: &[String]) -> Palette {
        let light = Palette::default();
        let colour = |position: usize, otherwise: &String| {
            let given = colours.get(position).filter(|colour| !colour.is_empty());
            given.unwrap_or(otherwise).clone()
        };
        Palette {
            panel: colour(0, &light.panel),
            line: colour(1, &light.line),
            ink: colour(2, &light.ink),
            dim: colour(3, &light.dim),
            faint: colour(4, &light.faint),
            accent: colour(5, &light.accent),
            ok: colour(6, &light.ok),
            warn: colour(7, &light.warn),
            bad: colour(8, &light.bad),
            terms: [10, 11, 12, 13, 14].map(|position| colour(position, &light.terms[position - 10])),
        }
    }
}

impl Default for Palette {
    /// Returns the light theme.
    fn default() -> Palette {
        Palette {
            panel: "#ffffff".into(),
            line: "#dfe3e8".into(),
            ink: "#15191e".into(),
            dim: "#5b6672".into(),
            faint: "#66717d".into(),
            accent: "#0957b5".into(),
            ok: "#0a7d4f".into(),
            warn: "#8a5200".into(),
            bad: "#c41e3a".into(),
            terms: ["#525e07", "#0d7185", "#6a46e4", "#7a1452", "#1b47a2"].map(String::from),
        }
    }
}

/// The style of a shape.
#[derive(Clone, Copy, Debug)]
pub struct Pen<'a> {
    /// The colour.
    pub colour: &'a str,
    /// The opacity, from 0 to 1.
    pub alpha: f64,
    /// The width of lines, in pixels.
    pub width: f64,
    /// Whether lines are dashed.
    pub dashed: bool,
}

impl<'a> Pen<'a> {
    /// Creates an opaque pen for thin lines.
    pub fn new(colour: &'a str) -> Pen<'a> {
        Pen { colour, alpha: 1.0, width: 1.2, dashed: false }
    }

    /// Returns the same pen with this opacity.
    pub fn faded(self, alpha: f64) -> Pen<'a> {
        Pen { alpha, ..self }
    }

    /// Returns the same pen with this line width, in pixels.
    pub fn wide(self, width: f64) -> Pen<'a> {
        Pen { width, ..self }
    }

    /// Returns the same pen for dashed lines.
    pub fn dashed(self) -> Pen<'a> {
        Pen { dashed: true, ..self }
    }
}

/// A line between two points: x and y of the first, then of the second.
pub type Line = [f64; 4];

/// Draws shapes. Positions are in pixels from the left and top edges.
pub trait Surface {
    /// Fills a rectangle: left, top, width, height.
    fn rectangle(&mut self, pen: Pen<'_>, rectangle: [f64; 4]);
    /// Fills rectangles of one style that do not overlap.
    fn rectangles(&mut self, pen: Pen<'_>, rectangles: &[[f64; 4]]) {
        for rectangle in rectangles {
            self.rectangle(pen, *rectangle);
        }
    }
    /// Draws lines of one style.
    fn lines(&mut self, pen: Pen<'_>, lines: &[Line]);
    /// Fills polygons of one style.
    fn polygons(&mut self, pen: Pen<'_>, polygons: &[&[(f64, f64)]]);
    /// Writes text that begins at a position.
    fn text(&mut self, pen: Pen<'_>, text: &str, x: f64, y: f64);
    /// Writes text that begins at a position, with a halo of another colour, so that it is readable on lines.
    fn text_on_lines(&mut self, pen: Pen<'_>, halo: &str, text: &str, x: f64, y: f64);
    /// Limits all further drawing to a rectangle; `None` removes the limit.
    fn clip(&mut self, rectangle: Option<[f64; 4]>);
}
