//! Draws the timeline on a canvas of the browser.

use js_sys::Array;
use timeline::{Line, Pen, Surface};
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{OffscreenCanvas, OffscreenCanvasRenderingContext2d as Context};

const FONT: &str = "12px system-ui, sans-serif";

/// A canvas during the drawing of one picture.
pub(crate) struct Canvas {
    context: Context,
    clipped: bool,
    /// The current colours and transparency of the context. They are set only when they change, because that takes longer than drawing a small
    /// shape.
    fill: String,
    stroke: String,
    alpha: f64,
    dashed: bool,
}

/// A canvas with its context. Firefox returns the context of a canvas from the page only once, so it is stored here.
pub(crate) struct Sheet {
    canvas: OffscreenCanvas,
    context: Context,
}

impl Sheet {
    /// Returns `None` if the browser cannot draw in a Worker.
    pub(crate) fn new(canvas: OffscreenCanvas) -> Option<Sheet> {
        let context = canvas.get_context("2d").ok()??.dyn_into().ok()?;
        Some(Sheet { canvas, context })
    }

    pub(crate) fn canvas(&self) -> &OffscreenCanvas {
        &self.canvas
    }

    /// Clears the canvas and sets its size: the width and height in CSS pixels, and the device pixels per CSS pixel. Returns `None` if it has no
    /// area.
    pub(crate) fn ready(&self, (width, height, ratio): (f64, f64, f64)) -> Option<Canvas> {
        let dots = ((width * ratio) as u32, (height * ratio) as u32);
        if dots.0 == 0 || dots.1 == 0 {
            return None;
        }
        if (self.canvas.width(), self.canvas.height()) != dots {
            self.canvas.set_width(dots.0);
            self.canvas.set_height(dots.1);
        }
        let context = self.context.clone();
        let _ = context.set_transform(ratio, 0.0, 0.0, ratio, 0.0, 0.0);
        context.clear_rect(0.0, 0.0, width, height);
        context.set_font(FONT);
        context.set_global_alpha(1.0);
        Some(Canvas { context, clipped: false, fill: String::new(), stroke: String::new(), alpha: 1.0, dashed: false })
    }
}

impl Canvas {
    fn stroke_with(&mut self, pen: Pen<'_>) {
        if self.stroke != pen.colour {
            pen.colour.clone_into(&mut self.stroke);
            self.context.set_stroke_style_str(pen.colour);
        }
        self.context.set_line_width(pen.width);
        self.set_alpha(pen.alpha);
        if self.dashed != pen.dashed {
            self.dashed = pen.dashed;
            let dashes: &[f64] = if pen.dashed { &[4.0, 3.0] } else { &[] };
            let dashes: Array = dashes.iter().map(|length| JsValue::from_f64(*length)).collect();
            let _ = self.context.set_line_dash(&dashes);
        }
    }

    fn fill_with(&mut self, pen: Pen<'_>) {
        if self.fill != pen.colour {
            pen.colour.clone_into(&mut self.fill);
            self.context.set_fill_style_str(pen.colour);
        }
        self.set_alpha(pen.alpha);
    }

    fn set_alpha(&mut self, alpha: f64) {
        if self.alpha != alpha {
            self.alpha = alpha;
            self.context.set_global_alpha(alpha);
        }
    }

    /// Restores the last saved state of the context. Its colours are unknown then, so the next shape sets them again.
    fn restore(&mut self) {
        self.context.restore();
        (self.fill, self.stroke) = (String::new(), String::new());
        (self.alpha, self.dashed) = (f64::NAN, true);
    }
}

impl Surface for Canvas {
    fn rectangle(&mut self, pen: Pen<'_>, [x, y, width, height]: [f64; 4]) {
        self.fill_with(pen);
        self.context.fill_rect(x, y, width, height);
    }

    fn rectangles(&mut self, pen: Pen<'_>, rectangles: &[[f64; 4]]) {
        if rectangles.is_empty() {
            return;
        }
        self.fill_with(pen);
        self.context.begin_path();
        for [x, y, width, height] in rectangles {
            self.context.rect(*x, *y, *width, *height);
        }
        self.context.fill();
    }

    fn lines(&mut self, pen: Pen<'_>, lines: &[Line]) {
        if lines.is_empty() {
            return;
        }
        self.stroke_with(pen);
        self.context.begin_path();
        for [x0, y0, x1, y1] in lines {
            self.context.move_to(*x0, *y0);
            self.context.line_to(*x1, *y1);
        }
        self.context.stroke();
    }

    fn polygons(&mut self, pen: Pen<'_>, polygons: &[&[(f64, f64)]]) {
        if polygons.is_empty() {
            return;
        }
        self.fill_with(pen);
        self.context.begin_path();
        // `fill` closes each polygon. Closing them one by one is slow in Chromium: it checks all earlier ones each time.
        for polygon in polygons {
            for (position, (x, y)) in polygon.iter().enumerate() {
                match position {
                    0 => self.context.move_to(*x, *y),
                    _ => self.context.line_to(*x, *y),
                }
            }
        }
        self.context.fill();
    }

    fn text(&mut self, pen: Pen<'_>, text: &str, x: f64, y: f64) {
        self.fill_with(pen);
        let _ = self.context.fill_text(text, x, y);
    }

    fn text_on_lines(&mut self, pen: Pen<'_>, halo: &str, text: &str, x: f64, y: f64) {
        self.stroke_with(Pen::new(halo).wide(3.0));
        let _ = self.context.stroke_text(text, x, y);
        self.fill_with(pen);
        let _ = self.context.fill_text(text, x, y);
    }

    fn clip(&mut self, rectangle: Option<[f64; 4]>) {
        if std::mem::take(&mut self.clipped) {
            self.restore();
        }
        if let Some([x, y, width, height]) = rectangle {
            self.clipped = true;
            self.context.save();
            self.context.begin_path();
            self.context.rect(x, y, width, height);
            self.context.clip();
        }
    }
}
