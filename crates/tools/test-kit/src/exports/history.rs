//! Checks a history by the rules of Jepsen.

use std::collections::{BTreeMap, BTreeSet};

use regex::Regex;

use super::reader::{Counts, Reader};

/// Jepsen's reader of a history, by its published rules:
///
/// - Indexes are 0, 1, 2, and so on.
/// - A process invokes an operation and then completes it, one at a time.
/// - A process that ends with `:info` does not appear again.
/// - A completion names the invocation's function and, except for the answer, its value.
/// - No call ends with `:fail`, which a checker would drop. A refusal is `:ok` with an `:error`, and counts as `refused`.
#[derive(Default)]
pub struct Processes {
    expression: Option<Regex>,
    lines: usize,
    time: u64,
    doing: BTreeMap<String, Option<(String, String, String)>>,
    gone: BTreeSet<String>,
    pub kinds: BTreeMap<String, u64>,
}

impl Reader for Processes {
    fn line(&mut self, line: &str) {
        let expression = self.expression.get_or_insert_with(|| {
            let pattern = concat!(
                r"^\{:index (?P<index>[0-9]+), :time (?P<time>[0-9]+), :type :(?P<type>invoke|ok|info), :process (?P<process>[0-9]+), ",
                r":f :(?P<f>create_queue|get_qid|push|pop|top|qsize), :value \[(?P<of>-?[0-9]+) (?P<told>-?[0-9]+|nil)\]",
                r"(?:, :error :(?P<error>[a-z-]+))?\}$"
            );
            Regex::new(pattern).unwrap()
        });
        let found = expression.captures(line).unwrap_or_else(|| panic!("not read: {line}"));
        assert_eq!(found["index"].parse::<usize>().unwrap(), self.lines);
        let time: u64 = found["time"].parse().unwrap();
        assert!(time >= self.time, "{line}");
        (self.lines, self.time) = (self.lines + 1, time);

        let (process, kind) = (found["process"].to_owned(), &found["type"]);
        let (f, of, told) = (found["f"].to_owned(), found["of"].to_owned(), found["told"].to_owned());
        assert!(!self.gone.contains(&process), "{line}");
        let doing = self.doing.entry(process.clone()).or_default();
        let has_error = found.name("error").is_some();
        let kind = if kind == "ok" && has_error { "refused" } else { kind };
        assert_eq!(has_error, kind == "refused" || kind == "info", "{line}");
        match (kind, doing.take()) {
            ("invoke", None) => {
                assert_eq!(f == "push", told != "nil", "what is not answered yet is nil: {line}");
                *doing = Some((f, of, told));
            }
            ("ok", Some((asked, of_asked, pushed))) => {
                assert_eq!((&f, &of), (&asked, &of_asked), "{line}");
                let nothing = ["pop", "top"].contains(&f.as_str());
                assert!(f == "push" && told == pushed || f != "push" && (told != "nil" || nothing), "{line}");
            }
            ("refused" | "info", Some(asked)) => {
                assert_eq!((f, of, told), asked, "{line}");
                if kind == "info" {
                    self.gone.insert(process);
                }
            }
            (_, doing) => panic!("{line} while doing {doing:?}"),
        }
        *self.kinds.entry(kind.to_owned()).or_default() += 1;
    }

    fn end(&self, counts: &Counts) {
        assert_eq!(self.kinds["invoke"], counts.invoked);
    }
}
