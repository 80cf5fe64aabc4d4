//! Converts SVG to PDF and PNG.
//!
//! The font is part of the program, so the result is the same on every machine. Only a text with characters that this font lacks uses the fonts of the system.

use std::collections::BTreeSet;
use std::sync::Arc;

use krilla::Document;
use krilla::geom::Size;
use krilla::page::PageSettings;
use krilla_svg::{SurfaceExt as _, SvgSettings};
use maud::html;
use resvg::tiny_skia::{Pixmap, Transform};
use resvg::usvg::fontdb::{Database, FaceInfo, Style, Weight};
use resvg::usvg::{Node, Options, Tree};

/// The pixels of a PNG for each point of the SVG.
const SCALE: f32 = 2.0;

/// Reads SVG files and converts them.
pub(super) struct Renderer {
    options: Options<'static>,
    /// The characters of the user's texts that no font has.
    missing: BTreeSet<char>,
}

impl Renderer {
    /// Returns a renderer for pictures with these texts of the user.
    ///
    /// # Errors
    /// A text has a character that SVG cannot hold.
    pub(super) fn new(texts: &[&str]) -> Result<Renderer, String> {
        Renderer::with_fallback(texts, Database::load_system_fonts)
    }

    /// Calls `load_fallback` only if the program's font lacks a character.
    fn with_fallback(texts: &[&str], load_fallback: impl FnOnce(&mut Database)) -> Result<Renderer, String> {
        let mut fonts = Database::new();
        fonts.load_font_data(dejavu::sans::regular().to_vec());
        fonts.load_font_data(dejavu::sans::bold().to_vec());
        fonts.set_sans_serif_family("DejaVu Sans");
        let mut options = Options { fontdb: Arc::new(fonts), ..Options::default() };
        let mut missing = missing_characters(texts, &options)?;
        if !missing.is_empty() {
            let mut fallback = Database::new();
            load_fallback(&mut fallback);
            // This font of macOS has a box for every character.
            let usable = fallback.faces().filter(|face| !face.post_script_name.contains("LastResort"));
            let mut faces: Vec<&FaceInfo> = usable.collect();
            // The first font that has a character wins, so those that look like the program's come first.
            faces.sort_by_key(|face| {
                let weight = face.weight.0.abs_diff(Weight::NORMAL.0);
                (face.style != Style::Normal, weight, face.monospaced, !face.post_script_name.contains("Sans"))
            });
            for face in faces {
                options.fontdb_mut().push_face_info(face.clone());
            }
            missing = missing_characters(texts, &options)?;
        }
        Ok(Renderer { options, missing })
    }

    /// Returns a warning if PNG and PDF will have empty boxes.
    pub(super) fn warning(&self) -> Option<String> {
        const SHOWN_MAX: usize = 20;
        let characters: String = self.missing.iter().take(SHOWN_MAX).collect();
        (!characters.is_empty()).then(|| {
            format!(
                "no font of this machine can draw “{characters}”, so PNG and PDF will show empty boxes instead. \
                 Install a font with these characters, such as Noto (on Debian: fonts-noto-cjk or fonts-noto-core), or use other names. \
                 HTML, SVG, CSV and JSON keep the text"
            )
        })
    }

    fn read(&self, svg: &str) -> Result<Tree, String> {
        Tree::from_str(svg, &self.options).map_err(|error| format!("an SVG cannot be read: {error}"))
    }

    /// Returns a PDF with one page for each SVG. Its text can be searched and copied.
    ///
    /// # Errors
    /// An SVG cannot be read.
    pub(super) fn pdf<'a>(&self, pages: impl IntoIterator<Item = &'a str>) -> Result<Vec<u8>, String> {
        let mut document = Document::new();
        for svg in pages {
            let tree = self.read(svg)?;
            let size = Size::from_wh(tree.size().width(), tree.size().height()).ok_or("an SVG has no size")?;
            let mut page = document.start_page_with(PageSettings::new(size));
            let mut surface = page.surface();
            surface.draw_svg(&tree, size, SvgSettings::default());
            surface.finish();
            page.finish();
        }
        document.finish().map_err(|error| format!("the PDF cannot be written: {error:?}"))
    }

    /// Returns a PNG.
    ///
    /// # Errors
    /// The SVG cannot be read.
    pub(super) fn png(&self, svg: &str) -> Result<Vec<u8>, String> {
        let tree = self.read(svg)?;
        let pixels = |length: f32| (length * SCALE).ceil() as u32;
        let size = tree.size();
        let mut image = Pixmap::new(pixels(size.width()), pixels(size.height())).ok_or("an SVG has no size")?;
        resvg::render(&tree, Transform::from_scale(SCALE, SCALE), &mut image.as_mut());
        image.encode_png().map_err(|error| format!("the PNG cannot be written: {error}"))
    }
}

/// Returns the characters of these texts that would be drawn as empty boxes.
fn missing_characters(texts: &[&str], options: &Options<'_>) -> Result<BTreeSet<char>, String> {
    /// The glyph that a font draws for a character that it lacks.
    const EMPTY_BOX: u16 = 0;
    let mut missing = BTreeSet::new();
    for text in texts {
        let svg = html! {
            svg xmlns="http://www.w3.org/2000/svg" width="1" height="1" { text font-family="sans-serif" { (text) } }
        };
        let tree = Tree::from_str(&svg.into_string(), options)
            .map_err(|_| format!("{text:?} has a control character, which a report cannot show: remove it"))?;
        for node in tree.root().children() {
            if let Node::Text(text) = node {
                let glyphs = text.layouted().iter().flat_map(|span| &span.positioned_glyphs);
                missing.extend(glyphs.filter(|glyph| glyph.id.0 == EMPTY_BOX).flat_map(|glyph| glyph.text.chars()));
            }
        }
    }
    Ok(missing)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// DejaVu Sans lacks this character, and DejaVu Sans Mono has it.
    const RARE: &str = "a ⌶";

    fn load_mono(fonts: &mut Database) {
        fonts.load_font_data(dejavu::sans_mono::regular().to_vec());
    }

    #[test]
    fn another_font_draws_what_the_own_one_lacks() {
        let [with, without] =
            [load_mono, |_: &mut Database| {}].map(|load| Renderer::with_fallback(&[RARE], load).unwrap());
        assert_eq!(with.warning(), None);
        assert!(without.warning().unwrap().contains("“⌶”"));
        let svg = html! {
            svg xmlns="http://www.w3.org/2000/svg" width="40" height="20" { text y="15" font-family="sans-serif" { (RARE) } }
        };
        let svg = svg.into_string();
        assert_ne!(with.png(&svg), without.png(&svg));
        let pdf = with.pdf([svg.as_str()]).unwrap();
        assert!(String::from_utf8_lossy(&pdf).contains("DejaVuSansMono"));
    }

    #[test]
    fn the_warning_names_only_what_no_font_has() {
        let renderer = Renderer::with_fallback(&[RARE, "3 节点 <&>"], load_mono).unwrap();
        assert_eq!(renderer.missing, BTreeSet::from(['节', '点']));
    }

    #[test]
    fn usual_texts_need_no_font_of_the_system() {
        let renderer = Renderer::with_fallback(&["Größe", "три узла"], |_| panic!("fonts were loaded"));
        assert_eq!(renderer.unwrap().warning(), None);
    }

    #[test]
    fn a_character_that_svg_cannot_hold_is_refused() {
        let refused = Renderer::with_fallback(&["a\u{1}"], load_mono).err().unwrap();
        assert!(refused.contains("control character"), "{refused}");
    }
}
