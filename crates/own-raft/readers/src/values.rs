//! Takes values out of a line.

/// Returns the text after the first `marker`.
pub(crate) fn after<'a>(text: &'a str, marker: &str) -> Option<&'a str> {
    text.split_once(marker).map(|(_, rest)| rest)
}

/// Returns the letters and digits at the start of a text.
pub(crate) fn word(text: &str) -> &str {
    &text[..text.find(|letter: char| !letter.is_ascii_alphanumeric()).unwrap_or(text.len())]
}

/// Returns the number that follows `marker`.
pub(crate) fn number_after(text: &str, marker: &str) -> Option<u64> {
    word(after(text, marker)?).parse().ok()
}

/// Returns the value of a field without spaces: in `key=value`, `["key"=value]` or JSON, also inside a JSON text.
pub(crate) fn field<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    const QUOTES: [char; 2] = ['"', '\\'];
    text.match_indices(key).find_map(|(at, _)| {
        let is_whole = !text[..at].ends_with(|letter: char| letter.is_alphanumeric() || "_-".contains(letter));
        let rest = &text[at + key.len()..];
        let unquoted = rest.trim_start_matches(QUOTES);
        let in_json = || unquoted.strip_prefix(':').filter(|_| unquoted.len() < rest.len()).map(str::trim_start);
        let value = unquoted.strip_prefix('=').or_else(in_json).filter(|_| is_whole)?.trim_start_matches(QUOTES);
        Some(&value[..value.find([' ', '"', '\\', ',', ']', '}']).unwrap_or(value.len())])
    })
}

/// Returns the microseconds of a duration at the start of a text, as Go writes it: `1m2.5s`.
pub(crate) fn duration_us(mut text: &str) -> Option<i64> {
    const UNITS: [(&str, f64); 6] = [("ns", 1e-3), ("µs", 1.0), ("ms", 1e3), ("s", 1e6), ("m", 6e7), ("h", 3.6e9)];
    let parts = std::iter::from_fn(|| {
        let (number, rest) = text.split_at(text.find(|sign: char| !sign.is_ascii_digit() && sign != '.')?);
        let (unit, us) = UNITS.into_iter().find(|(unit, _)| rest.starts_with(unit))?;
        text = &rest[unit.len()..];
        Some(number.parse::<f64>().ok()? * us)
    });
    parts.reduce(|sum, part| sum + part).map(|us| us.round() as i64)
}

/// Returns a text up to the first square bracket that it has not opened itself. A second list can follow in the same line.
pub(crate) fn within_brackets(text: &str) -> &str {
    let mut depth = 0;
    let end = text.find(|sign| {
        depth += i32::from(sign == '[') - i32::from(sign == ']');
        depth < 0
    });
    // In `[1:a] [2:b]`, the brackets belong to the entries.
    let is_last = |end: &usize| !text[end + 1..].trim_start_matches([' ', ',']).starts_with('[');
    &text[..end.filter(is_last).unwrap_or(text.len())]
}

/// Returns the first 200 letters of a text.
pub(crate) fn shortened(text: &str) -> &str {
    let text = text.trim();
    &text[..text.char_indices().nth(200).map_or(text.len(), |(at, _)| at)]
}
