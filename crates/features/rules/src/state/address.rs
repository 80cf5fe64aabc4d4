//! Reads the change of Raft that the settings `edit` and `verdict` of an address ask for.

use model::state::settings::{is_setting, short};
use raft_core::{Edits, Rule};

/// The setting that opens *Rules* with an edit.
pub const EDIT: &str = "edit";
/// The setting that searches for the verdict on an edit, or on a rule that is off.
pub const VERDICT: &str = "verdict";

/// What an address asks of the sheet *Rules*.
#[derive(Clone, Debug, PartialEq)]
pub enum Wish {
    /// Shows the sheet as it is.
    Open,
    /// Shows these edits.
    Edit(Edits),
    /// Searches for the verdict on these edits.
    JudgeEdits(Edits),
    /// Searches for the verdict on Raft without this rule.
    JudgeRule(Rule),
}

/// Why an address names no change for certain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mistake {
    /// It names several.
    Several,
    /// An `&` has ended the edit with this text.
    CutShort(String),
    /// This name is that of no rule.
    NoRule(String),
    /// The edit with this text cannot be read, for this reason.
    Unreadable(String, String),
}

impl Mistake {
    /// Returns the text of the notice.
    pub fn notice(&self) -> String {
        const ESCAPES: &str = "In an address, write + as %2B and & as %26.";
        match self {
            Mistake::Several => "The address has more than one “edit” or “verdict”, so none was used. Put \
             all edits into one, with semicolons between them."
                .to_owned(),
            Mistake::CutShort(text) => {
                let what = format!("The edit in the address was not used, because an & cuts it short after “{text}”.");
                [&what, ESCAPES].join(" ")
            }
            Mistake::NoRule(name) => format!(
                "The address asks for a verdict on “{name}”, but that is \
             neither an edit nor the name of a rule."
            ),
            Mistake::Unreadable(text, why) => {
                let what = format!("The edit “{text}” in the address was not used.");
                [&what, why, ESCAPES].join(" ")
            }
        }
    }
}

/// Returns what the fields of an address ask for, if anything.
///
/// # Errors
/// They ask for something, but it is not certain for what.
pub fn wish(fields: &[(String, String)]) -> Result<Option<Wish>, Mistake> {
    let is_change = |(name, _): &(String, String)| name == EDIT || name == VERDICT;
    let Some(position) = fields.iter().position(is_change) else {
        return Ok(None);
    };
    let (name, text) = &fields[position];
    let rest = &fields[position + 1..];
    let text = text.trim();
    let is_judged = name == VERDICT;
    if rest.iter().any(is_change) {
        return Err(Mistake::Several);
    }
    if let Some(rule) = Rule::ALL.iter().find(|rule| is_judged && rule.name() == text) {
        return Ok(Some(Wish::JudgeRule(*rule)));
    }
    if text.is_empty() && !is_judged {
        return Ok(Some(Wish::Open));
    }
    if is_judged && !text.contains('=') {
        return Err(Mistake::NoRule(short(text)));
    }
    if rest.first().is_some_and(is_rest_of_edit) {
        return Err(Mistake::CutShort(short(text)));
    }
    match trace::edits::parse(text) {
        Ok(edits) if is_judged => Ok(Some(Wish::JudgeEdits(edits))),
        Ok(edits) => Ok(Some(Wish::Edit(edits))),
        Err(error) => Err(Mistake::Unreadable(short(text), error.why)),
    }
}

/// Tells what follows a handwritten `&&` from a setting, and from the `name=value` that other sites add to every link.
fn is_rest_of_edit((name, value): &(String, String)) -> bool {
    let is_plain_name = name.chars().all(|sign| sign.is_ascii_alphanumeric() || "_-.".contains(sign));
    !is_setting(name) && (!is_plain_name || value.is_empty() || value.starts_with('='))
}

#[cfg(test)]
mod tests {
    use raft_core::Line;

    use super::*;

    /// Splits a query as a browser does, in which only `%2B` and `%26` are escaped.
    fn wish_of(query: &str) -> Result<Option<Wish>, Mistake> {
        let decoded = |text: &str| text.replace('+', " ").replace("%2B", "+").replace("%26", "&");
        let fields = query.split('&').filter(|field| !field.is_empty());
        let pairs = fields.map(|field| field.split_once('=').unwrap_or((field, "")));
        wish(&pairs.map(|(name, value)| (decoded(name), decoded(value))).collect::<Vec<_>>())
    }

    #[test]
    fn a_handwritten_line_is_read_as_it_was_meant_or_refused() {
        let conditions = ["a && b", "a&&b", "a&&b==c", "a&&b>=c", "a&&!b", "a&&(b||a)", "a&&b;votes_needed=1"];
        let conditions = conditions.map(|form| form.replace('a', "true").replace('b', "false").replace('c', "true"));
        let own = Line::ALL.iter().map(|line| format!("{} = {}", line.name(), line.body()));
        let conditions = conditions.iter().map(|body| format!("is_up_to_date = {body}"));
        for spaced in own.chain(conditions) {
            for text in [spaced.replace(" && ", "&&").replace(" + ", "+"), spaced] {
                let meant = trace::edits::parse(&text).ok().map(Wish::Edit);
                let escaped = text.replace('+', "%2B").replace('&', "%26");
                for after in ["", "&nodes=3", "&learn", "&utm_source=mail"] {
                    if let Ok(read) = wish_of(&format!("edit={text}{after}")) {
                        assert_eq!(read, meant, "{text}{after}");
                    }
                    assert_eq!(wish_of(&format!("edit={escaped}{after}")).ok().flatten(), meant);
                }
            }
        }
    }

    #[test]
    fn each_mistake_is_named() {
        for (query, said) in [
            ("edit=copies_needed = voters / 2 + 2", "write + as %2B"),
            ("verdict=is_up_to_date = true && false", "cuts it short after “is_up_to_date = true”"),
            ("verdict=persist_votes", "“persist_votes”, but that is neither"),
            ("verdict=", "neither"),
            ("edit=copy_needed = 1", "Did you mean “copies_needed”?"),
            ("edit=votes_needed=1&verdict=persist_vote", "more than one"),
            ("edit=votes_needed=1&edit=copies_needed=1", "more than one"),
        ] {
            let notice = wish_of(query).unwrap_err().notice();
            assert!(notice.contains(said), "{query}: {notice}");
        }
    }
}
