//! Writes numbers for people, and measures and breaks the texts of plots and pages.

use std::sync::Once;

use plotters::prelude::IntoFont as _;
use plotters::style::{FontStyle, register_font};
use unicode_width::UnicodeWidthChar as _;

/// Returns a number as text, with three significant digits and separated thousands.
pub(super) fn shown(number: f64) -> String {
    let magnitude = number.abs().max(1e-9).log10().floor();
    let decimals = (2.0 - magnitude).clamp(0.0, 3.0) as usize;
    let text = format!("{number:.decimals$}");
    let text = if text.contains('.') { text.trim_end_matches('0').trim_end_matches('.') } else { &text };
    let (sign, digits) = text.strip_prefix('-').map_or(("", text), |digits| ("−", digits));
    let (whole, rest) = digits.split_at(digits.find('.').unwrap_or(digits.len()));
    let mut grouped = String::new();
    for (position, digit) in whole.chars().enumerate() {
        if position > 0 && (whole.len() - position).is_multiple_of(3) {
            grouped.push(',');
        }
        grouped.push(digit);
    }
    format!("{sign}{grouped}{rest}")
}

/// Gives the plot library the font with which it measures texts.
pub(super) fn register_plot_font() {
    static REGISTERED: Once = Once::new();
    REGISTERED.call_once(|| {
        let registered = register_font("sans-serif", FontStyle::Normal, dejavu::sans::regular());
        assert!(registered.is_ok(), "the font is part of the program");
    });
}

/// Returns about how many points wide a text is in a font of this size.
///
/// The program's font lacks the wide characters of East Asia. In the fonts that have them, they are square.
pub(super) fn width(text: &str, size: f64) -> f64 {
    /// The plot library scales the whole height of a line to the size, and an SVG the smaller em square.
    const EM_SQUARE: f64 = 1.17;
    const MEASURED_SIZE: f64 = 100.0;
    register_plot_font();
    let (wide, narrow): (String, String) = text.chars().partition(|letter| letter.width() == Some(2));
    let (narrow, _) = ("sans-serif", MEASURED_SIZE).into_font().box_size(&narrow).unwrap_or_default();
    (f64::from(narrow) / MEASURED_SIZE * EM_SQUARE + wide.chars().count() as f64) * size
}

/// Breaks a text at spaces into lines that `fit`. A word that is too long gets a line of its own.
pub(super) fn lines(text: &str, fit: impl Fn(&str) -> bool) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines.last_mut() {
            Some(line) if fit(&format!("{line} {word}")) => *line += &format!(" {word}"),
            _ => lines.push(word.to_owned()),
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_three_significant_digits() {
        let texts = [0.0, 0.01234, 1.0, 1.2345, 42.04, 999.6, 12_345.6, -7.5].map(shown);
        assert_eq!(texts, ["0", "0.012", "1", "1.23", "42", "1,000", "12,346", "−7.5"]);
    }
}
