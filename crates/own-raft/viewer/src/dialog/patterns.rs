//! The editor of patterns: it shows what they match, and makes new ones from marked parts of a line.

use readers::{Mark, Offer, Sample};

use super::action::Action;
use super::dom::{El, button, el, part};
use super::typed;
use crate::protocol::{Request, ShownPatterns};

/// The name of each pattern that a mark can make, and the label of its button.
const MARKS: [(&str, &str); 14] = [
    ("time", "the time"),
    ("node", "the node"),
    ("term", "the term"),
    ("leader", "becomes leader"),
    ("candidate", "becomes candidate"),
    ("follower", "becomes follower"),
    ("vote", "votes for a node"),
    ("commit", "commits an index"),
    ("apply", "applies an index and a command"),
    ("log", "its whole log"),
    ("entry", "one entry of that log"),
    ("start", "starts"),
    ("warning", "a warning"),
    ("ignore", "a line to ignore"),
];

/// Creates the parts that are always there.
pub(super) fn create() -> El {
    let marks = MARKS.map(|(name, label)| button(label, &Action::Mark(name.to_owned())));
    let line = el("input.marked-line").attr("type", "text").attr("spellcheck", "false").attr("inputmode", "none");
    let text = el("textarea.pattern-text").attr("rows", "8").attr("spellcheck", "false");
    el("section.patterns").shown(false).label("aria-label", "Patterns").with([
        el("p.guess").with([
            el("span").say("The patterns are guessed. A violation counts only when you have confirmed them."),
            button("The patterns are right", &Action::Send(Request::Confirm)),
        ]),
        el("h4").say("1. Choose a line"),
        el("div.samples"),
        el("label").with([el("h4").say("2. Select a part of it, and say what that is"), line]),
        el("div.marks").with(marks),
        el("label").with([el("h4").say("The patterns as a file"), text]),
        el("div.marks").with([
            button("Apply", &Action::ApplyPatterns),
            button("Undo", &Action::UndoPatterns).attr("class", "undo"),
            button("Bring back my last patterns", &Action::RestorePatterns).attr("class", "restore"),
            button("Save the patterns", &Action::SavePatterns),
        ]),
    ])
}

pub(super) fn show(patterns: &ShownPatterns, can_undo: bool) {
    part(".guess").shown(patterns.is_guessed);
    part(".pattern-text").set("value", &patterns.text);
    part(".restore").shown(typed::stored_patterns().is_some_and(|stored| stored != patterns.text));
    part(".undo").set("disabled", !can_undo);
    let (matched, others): (Vec<&Sample>, Vec<&Sample>) = patterns.samples.iter().partition(|it| !it.names.is_empty());
    let list = |title: &str, samples: Vec<&Sample>| {
        (!samples.is_empty()).then(|| el("div").with([el("p.dim").say(title)]).with(samples.into_iter().map(sample)))
    };
    let lists = [list("Lines that say what a node does", matched), list("Lines that no pattern explains", others)];
    part(".samples").cleared().with(lists.into_iter().flatten());
}

/// Returns the lines that may show a leader. Each is a button that makes it a pattern.
pub(super) fn offers(patterns: &ShownPatterns) -> Option<El> {
    const QUESTION: &str = "Which line does a new leader print? Choose it here, or mark another under “Patterns”.";
    let offer = |it: &Offer| sample(&it.sample).does(&Action::TakeOffer(it.patterns.clone()));
    (!patterns.offers.is_empty()).then(|| {
        let group = el("div.offers").attr("role", "group").label("aria-label", QUESTION);
        group.with([el("p").say(QUESTION)]).with(patterns.offers.iter().map(offer))
    })
}

fn sample(sample: &Sample) -> El {
    let spans = sample.spans.iter().map(|span| match &span.name {
        Some(name) => el("mark").attr("data-name", name).own(&span.text),
        None => el("span").own(&span.text),
    });
    let text: String = sample.spans.iter().map(|span| span.text.as_str()).collect();
    let count = el("span.dim").own(&format!("{}× ", sample.count));
    el("button.sample").does(&Action::Sample(text)).with([count, el("code").with(spans)])
}

/// Returns what the person has selected in the chosen line, if anything.
pub(super) fn marked(name: String) -> Option<Mark> {
    let line = part(".marked-line");
    let units: Vec<u16> = line.value().encode_utf16().collect();
    let [start, end] = ["selectionStart", "selectionEnd"].map(|it| line.get(it).as_f64().unwrap_or_default() as usize);
    let (before, marked) =
        (String::from_utf16_lossy(units.get(..start)?), String::from_utf16_lossy(units.get(start..end)?));
    (!marked.trim().is_empty()).then_some(Mark { name, before, marked })
}
