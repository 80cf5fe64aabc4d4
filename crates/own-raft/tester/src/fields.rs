//! Recognises the messages of Raft by their fields. Programs choose their types freely.

use std::collections::BTreeMap;

use observed::published::RecordedEntry;
use serde_json::{Map, Value};

/// Each field of the paper, and the names that programs give it: in lower case, without `_` and `-`.
/// An earlier name counts before a later one.
const NAMES: [(&str, &[&str]); 13] = [
    ("term", &["term", "termid", "currentterm", "curterm", "leaderterm", "candidateterm", "followerterm", "replyterm"]),
    ("last_log_index", &["lastlogindex", "lastlogidx", "lastindex"]),
    ("last_log_term", &["lastlogterm", "lastterm"]),
    ("vote_granted", &["votegranted", "granted", "votegrant", "voted"]),
    ("prev_log_index", &["prevlogindex", "previouslogindex", "prelogindex", "prevlogidx", "previndex"]),
    ("prev_log_term", &["prevlogterm", "previouslogterm", "prelogterm", "prevterm"]),
    ("entries", &["entries", "logentries", "logs"]),
    ("leader_commit", &["leadercommit", "leadercommitindex", "commitindex", "committedindex", "commit"]),
    ("leader_id", &["leaderid"]),
    ("success", &["success"]),
    ("entry_term", &["term", "termid", "logterm"]),
    ("entry_command", &["command", "cmd", "data"]),
    ("pre_vote", &["prevote", "isprevote"]),
];

/// The names of the fields in a program's messages.
#[derive(Clone, Debug, Default)]
pub struct Fields {
    /// The program's own name for a field of [`NAMES`].
    own: BTreeMap<String, String>,
}

/// A message between nodes, as far as its fields tell. A negative index means that there is no entry.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Rpc {
    RequestVote {
        term: u64,
        last_index: i64,
        last_term: u64,
        is_pre_vote: bool,
    },
    Append(Box<Append>),
    /// An answer. Only its request can tell what `success` is about.
    Answer {
        term: u64,
        is_ok: bool,
        is_vote: bool,
        is_pre_vote: bool,
    },
    /// A client's call that a node passes on, or the answer to it.
    Forwarded,
    /// Anything else, and whether entries or a snapshot can be in it.
    Other {
        may_have_entries: bool,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Append {
    pub(crate) term: u64,
    /// Go's encoder can leave out a field that is 0.
    pub(crate) previous_index: Option<i64>,
    pub(crate) previous_term: u64,
    pub(crate) has_previous_term: bool,
    /// `None` if they cannot be read.
    pub(crate) entries: Option<Vec<RecordedEntry>>,
    pub(crate) commit: Option<i64>,
}

fn plain(name: &str) -> String {
    name.chars().filter(|letter| !"_-".contains(*letter)).map(|letter| letter.to_ascii_lowercase()).collect()
}

/// Reports whether a key is this plain name. In a long name, two neighbouring letters may be swapped.
fn is_named(key: &str, name: &str) -> bool {
    let letters = || key.bytes().filter(|it| !matches!(it, b'_' | b'-')).map(|it| it.to_ascii_lowercase());
    if key.len() < name.len() || letters().count() != name.len() {
        return false;
    }
    let mut rest = letters().zip(name.bytes()).skip_while(|(a, b)| a == b);
    rest.next().is_none_or(|(a, b)| name.len() > 8 && rest.next() == Some((b, a)) && rest.all(|(a, b)| a == b))
}

fn is_of_snapshot(name: &str) -> bool {
    name.contains("snap") || name.contains("included")
}

/// Reports whether a value differs from the default of its type.
fn is_set(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Bool(flag) => *flag,
        Value::Number(number) => number.as_u64() > Some(0),
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(object) => object.values().any(is_set),
    }
}

impl Fields {
    /// Reads a mapping file: a JSON object from the paper's names to the program's.
    ///
    /// # Errors
    /// It is no such object, or has an unknown name.
    pub fn parse(text: &str) -> Result<Fields, String> {
        let example = r#"it must be a JSON object like {"term": "t", "prev_log_index": "after"}"#;
        let own: BTreeMap<String, String> =
            serde_json::from_str(text).map_err(|error| format!("{error}; {example}"))?;
        let known = |(name, own): (String, String)| {
            let field = NAMES.iter().find(|(field, _)| plain(field) == plain(&name));
            let all = || NAMES.map(|(field, _)| field).join(", ");
            let (field, _) = field.ok_or_else(|| format!("there is no field {name:?}; use some of {}", all()))?;
            Ok(((*field).to_owned(), plain(&own)))
        };
        let own = own.into_iter().map(known).collect::<Result<_, String>>()?;
        Ok(Fields { own })
    }

    fn get<'a>(&self, object: &'a Map<String, Value>, field: &str) -> Option<&'a Value> {
        let usual = NAMES.iter().find(|(name, _)| *name == field)?.1;
        let find = |name: &str| object.iter().find(|(key, _)| is_named(key, name)).map(|(_, value)| value);
        // A request and its answer can have different names for the term.
        let own = self.own.get(field);
        let usual = usual.iter().copied().filter(|_| own.is_none() || field == "term");
        own.map(String::as_str).into_iter().chain(usual).find_map(find)
    }

    /// Returns the name of the leader in a message.
    pub(crate) fn leader<'a>(&self, body: &'a Map<String, Value>) -> Option<&'a str> {
        let mut objects = [body].into_iter().chain(body.values().filter_map(Value::as_object));
        objects.find_map(|object| self.get(object, "leader_id")?.as_str())
    }

    /// Recognises the body of a message between nodes.
    pub(crate) fn recognise(&self, body: &Map<String, Value>) -> Rpc {
        let r#type = plain(body.get("type").and_then(Value::as_str).unwrap_or_default());
        // Some programs put the fields into an object of their own.
        let mut objects = [body].into_iter().chain(body.values().filter_map(Value::as_object));
        let rpc = objects.find_map(|object| self.rpc(object, r#type.contains("prevote")));
        // A snapshot names its last entry, as a request for a vote does.
        let has_snapshot =
            is_of_snapshot(&r#type) || body.iter().any(|(key, value)| is_set(value) && is_of_snapshot(&plain(key)));
        let rpc = match rpc {
            Some(Rpc::RequestVote { .. }) if has_snapshot && !r#type.contains("vote") => None,
            Some(Rpc::Append(append)) if has_snapshot => {
                Some(Rpc::Append(Box::new(Append { entries: None, ..*append })))
            }
            rpc => rpc,
        };
        rpc.unwrap_or_else(|| match r#type.trim_end_matches("ok") {
            "read" | "write" | "cas" | "error" => Rpc::Forwarded,
            _ => {
                let is_bulky =
                    |value: &Value| value.as_array().is_some_and(|items| !items.is_empty()) || value.is_object();
                let is_snapshot = is_of_snapshot(&r#type) || body.keys().any(|key| is_of_snapshot(&plain(key)));
                let has_term = self.get(body, "term").is_some() || body.values().any(|it| it.get("term").is_some());
                let may_have_entries = is_snapshot || has_term && body.values().any(is_bulky);
                Rpc::Other { may_have_entries }
            }
        })
    }

    /// A pre-vote has the fields of a vote, so only its type or a flag tells it.
    fn rpc(&self, object: &Map<String, Value>, is_pre_vote: bool) -> Option<Rpc> {
        let number = |field| self.get(object, field)?.as_i64();
        let term_in = |field| number(field).map(|term| term.max(0) as u64);
        let flag = |field| self.get(object, field).and_then(|it| it.as_bool().or(it.as_u64().map(|it| it > 0)));
        let (term, is_pre_vote) = (term_in("term")?, is_pre_vote || flag("pre_vote") == Some(true));
        let entries = self.get(object, "entries");
        // An answer can repeat the fields of its request, so answers come first.
        if let Some(is_ok) = flag("success").or(flag("vote_granted")) {
            let is_vote = flag("success").is_none();
            Some(Rpc::Answer { term, is_ok, is_vote, is_pre_vote })
        } else if entries.is_some() || number("prev_log_index").and(number("leader_commit")).is_some() {
            let previous_index = number("prev_log_index");
            let entries = match entries {
                Some(Value::Array(entries)) => self.entries(entries, term, previous_index.unwrap_or(0)),
                Some(Value::Null) => Some(Vec::new()),
                // Under another name, there may be entries.
                None => (!object.values().any(|it| it.is_array() || it.is_object())).then(Vec::new),
                Some(other) => (!is_set(other)).then(Vec::new),
            };
            Some(Rpc::Append(Box::new(Append {
                term,
                previous_index,
                previous_term: term_in("prev_log_term").unwrap_or(0),
                has_previous_term: number("prev_log_term").is_some(),
                entries,
                commit: number("leader_commit"),
            })))
        } else {
            let (last_index, last_term) = (number("last_log_index")?, term_in("last_log_term")?);
            Some(Rpc::RequestVote { term, last_index, last_term, is_pre_vote })
        }
    }

    /// Reads entries: objects with a term, or pairs of a command and a term.
    fn entries(&self, entries: &[Value], leader_term: u64, previous_index: i64) -> Option<Vec<RecordedEntry>> {
        let first_index = entries
            .first()
            .and_then(|entry| entry.get("index").or(entry.get("Index").filter(|it| is_set(it)))?.as_i64());
        if first_index.is_some_and(|index| index.saturating_sub(1) != previous_index) {
            return None;
        }
        let read = |entry: &Value| {
            let (term, command) = match entry {
                Value::Object(object) => (self.get(object, "entry_term")?, summary(entry, 4)),
                Value::Array(pair) => match &pair[..] {
                    [term, command] if term.is_u64() && !command.is_u64() => (term, summary(command, 4)),
                    [command, term] => (term, summary(command, 4)),
                    _ => return None,
                },
                _ => return None,
            };
            let term = Some(term.as_u64().filter(|term| *term <= leader_term)?);
            let simple = || self.get(entry.as_object()?, "entry_command").filter(|it| it.is_number() || it.is_string());
            Some(RecordedEntry { term, command: command.map(Value::from).or_else(|| simple().cloned()) })
        };
        entries.iter().map(read).collect()
    }
}

/// Returns the client's call in an entry, such as `write 1 7`. Its other fields can differ from node to node.
fn summary(value: &Value, depth: usize) -> Option<String> {
    let object = value.as_object().filter(|_| depth > 0)?;
    if !object.contains_key("key") {
        return object.values().find_map(|inner| summary(inner, depth - 1));
    }
    let parts = ["type", "key", "value", "from", "to"].into_iter().filter_map(|field| object.get(field));
    let words =
        parts.filter(|part| !part.is_null()).map(|part| part.as_str().map_or_else(|| part.to_string(), str::to_owned));
    Some(words.collect::<Vec<_>>().join(" "))
}
