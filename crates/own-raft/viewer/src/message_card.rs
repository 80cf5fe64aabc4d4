//! Turns a program's own message into a card: its name, and each field with its meaning in figure 2 of the paper.
//!
//! A recorded message is JSON without the middle of long lists, so no parser of JSON reads it.

/// The meaning of a field, by its name in lower case and without `_` and `-`.
const MEANINGS: [(&str, &str); 22] = [
    ("term", "the sender’s term"),
    ("candidate", "the node that asks"),
    ("candidateid", "the node that asks"),
    ("lastlogindex", "the index of the candidate’s last entry"),
    ("lastlogterm", "the term of that entry"),
    ("votegranted", "whether the candidate has this vote"),
    ("leader", "the sender, which leads"),
    ("leaderid", "the sender, which leads"),
    ("prevlogindex", "the entry before the new ones"),
    ("prevlogterm", "the term of that entry"),
    ("entries", "the entries to store; none in a heartbeat"),
    ("leadercommit", "the leader’s commit index"),
    ("success", "whether the follower had the entry before the new ones"),
    ("lastincludedindex", "the snapshot replaces all entries up to this one"),
    ("lastincludedterm", "the term of that entry"),
    ("data", "the state after that entry"),
    ("commandvalid", "whether this is a command"),
    ("command", "what the state machine carries out"),
    ("commandindex", "the index of its entry"),
    ("snapshotvalid", "whether this is a snapshot"),
    ("snapshotindex", "the snapshot replaces all entries up to this one"),
    ("snapshotterm", "the term of that entry"),
];

/// A message with its fields.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageCard {
    /// The program's name for it, such as `AppendEntries`. It may be empty.
    pub name: String,
    /// The name, the value and the meaning of each field. A field of the program's own has no meaning.
    pub fields: Vec<(String, String, &'static str)>,
}

/// Returns the cards of a quoted line: a message, or a request with its reply after ` → `. Any other line has none.
pub fn cards(line: &str) -> Vec<MessageCard> {
    let is_of_vote = plain(line).contains("lastlogterm");
    let cards = outermost(line, '→').into_iter().map(|part| card(part.trim(), is_of_vote));
    cards.collect::<Option<_>>().unwrap_or_default()
}

fn plain(name: &str) -> String {
    name.to_lowercase().replace(['_', '-'], "")
}

fn card(message: &str, is_of_vote: bool) -> Option<MessageCard> {
    let (name, body) = message.split_once('{')?;
    let name = Some(name.trim()).filter(|name| name.chars().all(char::is_alphanumeric))?;
    let field = |text: &str| {
        let (key, value) = text.strip_prefix('"')?.split_once("\":")?;
        let plain = match plain(key) {
            // Some programs have one type for both kinds of reply.
            plain if plain == "success" && is_of_vote => "votegranted".to_owned(),
            plain => plain,
        };
        let meaning = MEANINGS.iter().find(|(known, _)| *known == plain);
        Some((key.to_owned(), readable(value), meaning.map_or("", |(_, meaning)| *meaning)))
    };
    let mut fields = Vec::from_iter(outermost(body.strip_suffix('}')?, ',').into_iter().filter_map(field));
    let kind = fields.extract_if(.., |(key, ..)| key == "type").next();
    Some(MessageCard { name: kind.map_or(name.to_owned(), |(_, kind, _)| kind), fields })
}

/// Returns a value without the signs that only JSON needs.
fn readable(value: &str) -> String {
    let plain = value.replace("\":", " ").replace('"', "").replace(',', ", ");
    if plain == "[]" || plain == "null" { "–".to_owned() } else { plain }
}

/// Splits a text at a sign, but not inside brackets. A value that was cut short ends with `…`, which closes its text.
fn outermost(text: &str, separator: char) -> Vec<&str> {
    let (mut parts, mut start, mut depth, mut is_quoted, mut is_escaped) = (Vec::new(), 0, 0_usize, false, false);
    for (at, sign) in text.char_indices() {
        match sign {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            '"' => is_quoted = !is_quoted,
            '…' if text[at + sign.len_utf8()..].starts_with([',', ']', '}']) => is_quoted = false,
            _ if is_quoted => {}
            '[' | '{' => depth += 1,
            ']' | '}' => depth = depth.saturating_sub(1),
            _ if sign == separator && depth == 0 => {
                parts.push(&text[start..at]);
                start = at + sign.len_utf8();
            }
            _ => {}
        }
    }
    parts.push(&text[start..]);
    parts
}
