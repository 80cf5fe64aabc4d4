//! Sets headings, paragraphs and the rows of a table on a page that grows downwards, as SVG.

use maud::{Html, html};

use super::text;

/// The size of ordinary text, in points.
pub(super) const TEXT_SIZE: f64 = 12.0;
/// The weights of the font.
pub(super) const REGULAR: u32 = 400;
pub(super) const BOLD: u32 = 700;

/// The measures of the page, in points.
const WIDTH: f64 = 860.0;
const MARGIN: f64 = 30.0;
const TEXT_WIDTH: f64 = WIDTH - 2.0 * MARGIN;
const LABEL_WIDTH: f64 = 290.0;

/// A page. Each call adds below what is there, and [`PdfPage::svg`] ends it.
#[derive(Default)]
pub(super) struct PdfPage {
    texts: Vec<Html>,
    /// The baseline of the last line.
    y: f64,
}

impl PdfPage {
    pub(super) fn heading(&mut self, heading: &str, size: f64) {
        self.y += size * 2.2;
        self.write(heading, MARGIN, TEXT_WIDTH, size, BOLD);
        self.y += size / 4.0;
    }

    pub(super) fn paragraph(&mut self, paragraph: &str) {
        for line in text::lines(paragraph, |line| text::width(line, TEXT_SIZE) <= TEXT_WIDTH) {
            self.y += TEXT_SIZE * 1.5;
            self.write(&line, MARGIN, TEXT_WIDTH, TEXT_SIZE, REGULAR);
        }
    }

    pub(super) fn row(&mut self, label: &str, cells: &[String], weight: u32) {
        const GAP: f64 = 8.0;
        self.y += TEXT_SIZE * 1.75;
        self.write(label, MARGIN, LABEL_WIDTH - GAP, TEXT_SIZE, weight);
        let width = (TEXT_WIDTH - LABEL_WIDTH) / cells.len() as f64;
        for (position, cell) in cells.iter().enumerate() {
            self.write(cell, MARGIN + LABEL_WIDTH + width * position as f64, width - GAP, TEXT_SIZE, weight);
        }
    }

    /// Writes a text on the last line. A text that is wider than `room` becomes smaller.
    fn write(&mut self, words: &str, x: f64, room: f64, size: f64, weight: u32) {
        /// Bold letters are about so many times as wide.
        const BOLD_WIDTH: f64 = 1.15;
        let width = text::width(words, size) * if weight == BOLD { BOLD_WIDTH } else { 1.0 };
        let size = if width > room { size * room / width } else { size };
        self.texts.push(html! { text x=(x) y=(self.y) font-size=(size) font-weight=(weight) { (words) } });
    }

    pub(super) fn svg(self) -> String {
        let svg = html! {
            svg xmlns="http://www.w3.org/2000/svg" width=(WIDTH) height=(self.y + MARGIN) font-family="sans-serif" {
                rect width="100%" height="100%" fill="#fff" {}
                @for text in self.texts { (text) }
            }
        };
        svg.into_string()
    }
}
