//! Helpers for canvases: sharp pixels, and the colours of the style sheet.

use std::cell::RefCell;

use raft_core::Term;
use shell::{browser, frames};
use wasm_bindgen::prelude::*;
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement, HtmlElement, MediaQueryList};

/// The colours of the style sheet in the current theme.
pub(crate) struct Palette {
    pub(crate) panel: String,
    pub(crate) line: String,
    pub(crate) ink: String,
    pub(crate) dim: String,
    pub(crate) faint: String,
    pub(crate) accent: String,
    pub(crate) warn: String,
    pub(crate) bad: String,
    terms: [String; 5],
}

impl Palette {
    /// Reads the colours.
    pub(crate) fn read() -> Palette {
        let root = browser::document().document_element().expect("a document has a root");
        let style = browser::window().get_computed_style(&root).ok().flatten();
        let colour = |name: &str| {
            let value = style.as_ref().and_then(|style| style.get_property_value(name).ok()).unwrap_or_default();
            value.trim().to_owned()
        };
        Palette {
            panel: colour("--panel"),
            line: colour("--line"),
            ink: colour("--ink"),
            dim: colour("--dim"),
            faint: colour("--faint"),
            accent: colour("--accent"),
            warn: colour("--warn"),
            bad: colour("--bad"),
            terms: ["--t0", "--t1", "--t2", "--t3", "--t4"].map(colour),
        }
    }

    /// Returns the colour of a term. Neighbouring terms differ. Before the first term, everything is grey.
    pub(crate) fn term(&self, term: Term) -> &str {
        if term == Term(0) {
            return &self.dim;
        }
        &self.terms[(term.0 % 5) as usize]
    }
}

/// Calls `paint` with the colours of the current theme. They are read again only when the theme has changed.
pub(crate) fn with_palette(paint: impl FnOnce(&Palette)) {
    thread_local! {
        static PALETTE: RefCell<Option<(String, Palette)>> = const { RefCell::new(None) };
    }
    let theme = theme();
    PALETTE.with_borrow_mut(|known| {
        known.take_if(|(of, _)| *of != theme);
        paint(&known.get_or_insert_with(|| (theme, Palette::read())).1);
    });
}

/// Returns a colour of the style sheet, computed for the current theme.
pub(crate) fn resolved(name: &str) -> String {
    let document = browser::document();
    let probe = document.create_element("span").ok().zip(document.body());
    let Some((probe, body)) = probe else {
        return String::new();
    };
    let probe: HtmlElement = probe.unchecked_into();
    probe.set_class_name("color-probe");
    let _ = probe.style().set_property("color", &format!("var({name})"));
    let _ = body.append_child(&probe);
    let style = browser::window().get_computed_style(&probe).ok().flatten();
    let colour = style.and_then(|style| style.get_property_value("color").ok());
    probe.remove();
    colour.unwrap_or_default()
}

/// The settings of the system that change colours.
const COLOUR_SETTINGS: [&str; 3] =
    ["(prefers-color-scheme: dark)", "(prefers-contrast: more)", "(forced-colors: active)"];

fn query(setting: &str) -> Option<MediaQueryList> {
    browser::window().match_media(setting).ok().flatten()
}

/// Returns the current theme: the person's choice and the system's settings. When it changes, colours must be read
/// again.
pub(crate) fn theme() -> String {
    let root = browser::document().document_element();
    let chosen = root.and_then(|root| root.get_attribute("data-theme"));
    COLOUR_SETTINGS.iter().fold(chosen.unwrap_or_default(), |theme, setting| {
        let is_on = query(setting).is_some_and(|query| query.matches());
        theme + if is_on { " on" } else { " off" }
    })
}

/// Asks for a new frame whenever the system changes the colours. Nothing else may move at that moment.
pub(crate) fn follow_system_colours() {
    for query in COLOUR_SETTINGS.iter().filter_map(|setting| query(setting)) {
        browser::on(&query, "change", frames::touch);
    }
}

/// Returns the name of a term's colour in the style sheet.
pub fn term_variable(term: Term) -> String {
    if term == Term(0) {
        return "var(--dim)".to_owned();
    }
    format!("var(--t{})", term.0 % 5)
}

/// Clears a canvas and gives it the resolution of the screen. Returns its context, and its width and height in CSS
/// pixels; `None` if it is not visible.
pub(crate) fn ready(canvas: &HtmlCanvasElement) -> Option<(CanvasRenderingContext2d, f64, f64)> {
    let scale = browser::window().device_pixel_ratio().max(1.0);
    let (width, height) = (f64::from(canvas.client_width()), f64::from(canvas.client_height()));
    if width < 1.0 || height < 1.0 {
        return None;
    }
    let pixels = ((width * scale) as u32, (height * scale) as u32);
    if (canvas.width(), canvas.height()) != pixels {
        canvas.set_width(pixels.0);
        canvas.set_height(pixels.1);
    }
    let context: CanvasRenderingContext2d = canvas.get_context("2d").ok()??.dyn_into().ok()?;
    let _ = context.set_transform(scale, 0.0, 0.0, scale, 0.0, 0.0);
    context.clear_rect(0.0, 0.0, width, height);
    Some((context, width, height))
}

/// Asks for a new frame whenever the size of an element changes.
pub(crate) fn watch_size(frame: &web_sys::Element) {
    let resized = Closure::<dyn FnMut()>::new(frames::touch);
    if let Ok(observer) = web_sys::ResizeObserver::new(resized.as_ref().unchecked_ref()) {
        observer.observe(frame);
    }
    // The element lasts as long as the page.
    resized.forget();
}

/// Draws a straight line.
pub(crate) fn line(context: &CanvasRenderingContext2d, from: (f64, f64), to: (f64, f64)) {
    context.begin_path();
    context.move_to(from.0, from.1);
    context.line_to(to.0, to.1);
    context.stroke();
}

/// Sets the lengths of dashes; none for a solid line.
pub(crate) fn dashes(context: &CanvasRenderingContext2d, lengths: &[f64]) {
    let list: js_sys::Array = lengths.iter().map(|&length| wasm_bindgen::JsValue::from_f64(length)).collect();
    let _ = context.set_line_dash(&list);
}
