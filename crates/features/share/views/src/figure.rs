//! Paints a [`Figure`] on a canvas.

use std::f64::consts::FRAC_PI_2;

use share::figure::{Colour, EDGE_PX, Figure, Shape, baseline};
use web_sys::CanvasRenderingContext2d;

/// Paints all shapes, with the font of this family. `value` returns a colour as CSS.
pub(crate) fn paint(
    context: &CanvasRenderingContext2d,
    figure: &Figure,
    family: &str,
    value: &dyn Fn(Colour) -> String,
) {
    context.set_line_width(EDGE_PX);
    for shape in &figure.shapes {
        match shape {
            &Shape::Box { area: [x, y, width, height], radius, fill, edge } => {
                let left = x + radius;
                let top = y + radius;
                let right = x + width - radius;
                let bottom = y + height - radius;
                context.begin_path();
                for (quarter, (x, y)) in
                    (0..4).map(f64::from).zip([(right, bottom), (left, bottom), (left, top), (right, top)])
                {
                    let _ = context.arc(x, y, radius, quarter * FRAC_PI_2, (quarter + 1.0) * FRAC_PI_2);
                }
                context.close_path();
                context.set_fill_style_str(&value(fill));
                context.fill();
                context.set_stroke_style_str(&value(edge));
                context.stroke();
            }
            Shape::Text { at, size, colour, is_mark, text } => {
                let (weight, align) = if *is_mark { (700, "center") } else { (400, "left") };
                context.set_font(&format!("{weight} {}px {family}", *size as u32));
                context.set_text_align(align);
                context.set_fill_style_str(&value(*colour));
                let _ = context.fill_text(text, at.0, baseline(at.1, *size));
            }
        }
    }
}
