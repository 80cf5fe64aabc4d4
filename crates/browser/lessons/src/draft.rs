//! Offers a teacher sentences about an instant, and writes a draft as a lesson file.

use std::collections::BTreeSet;

use page_protocol::{AnswerKind, Draft, DraftStep, Truth};
use raft_core::{Features, Instant, LogIndex};

use crate::file::AREAS;
use crate::moment::{Member, Moment};
use crate::sentence::{Declared, Names, Phrase};
use crate::words::PhraseKind;

/// How many entries at the end of each log get sentences, and how many of all logs together.
const LAST_ENTRIES: u64 = 2;
const ENTRIES_MAX: usize = 6;

const OF_CLUSTER: [&str; 11] = [
    "a guarantee is violated",
    "a term had two leaders",
    "a node leads",
    "no node leads",
    "two nodes lead",
    "the vote is split",
    "the cluster is available",
    "the cluster is unavailable",
    "the cluster is healthy",
    "the cluster agrees",
    "all guarantees hold",
];
const OF_NODE: [&str; 10] = [
    "leads",
    "is down",
    "is a candidate",
    "is paused",
    "is isolated",
    "runs",
    "is a follower",
    "lags",
    "conflicts with the leader",
    "has a snapshot",
];
/// What only a cluster with extensions can show.
const OF_EXTENDED_CLUSTER: [&str; 2] = ["the configuration is joint", "the members are changing"];
const OF_EXTENDED_NODE: [&str; 5] = ["is a pre-candidate", "is a voter", "is a learner", "is removed", "is rejoining"];
const ROLES: [&str; 9] = [
    "the leader",
    "the candidates",
    "the followers",
    "the crashed nodes",
    "the nodes that lag",
    "the pre-candidates",
    "the voters",
    "the learners",
    "the removed nodes",
];

/// Returns conditions that fit an instant, true and false ones. None counts events, so none depends on other steps.
pub fn sentences_about(moment: &Moment) -> Vec<String> {
    let mut all = Vec::new();
    let is_extended = moment.features() != Features::NONE;
    for state in OF_NODE.iter().chain(OF_EXTENDED_NODE.iter().filter(|_| is_extended)) {
        all.extend(moment.members.iter().map(|one| format!("node {} {state}", one.id.0)));
    }
    all.extend(OF_CLUSTER.map(str::to_owned));
    if is_extended {
        all.extend(OF_EXTENDED_CLUSTER.map(str::to_owned));
        all.extend((1..=moment.members.len()).map(|count| format!("the number of voters is {count}")));
    }
    let term = moment.members.iter().map(Member::term).max().unwrap_or_default().0;
    all.extend((term.saturating_sub(1)..=term.saturating_add(1)).map(|term| format!("the term is {term}")));
    let mut entries = BTreeSet::new();
    for one in &moment.members {
        let vote = one.view().and_then(|view| view.voted_for);
        all.extend(vote.map(|other| format!("node {} has voted for node {}", one.id.0, other.0)));
        let last = (0..LAST_ENTRIES).filter_map(|back| one.log_end().1.0.checked_sub(back));
        entries.extend(last.filter_map(|index| Some((index, one.term_at(LogIndex(index))?.0))));
    }
    for (index, term) in entries.into_iter().rev().take(ENTRIES_MAX) {
        let entry = format!("entry {index} of term {term}");
        let states = ["is committed", "is not committed", "is on a majority of disks", "is on 1 disk"];
        all.extend(states.map(|state| format!("{entry} {state}")));
        all.extend((2..=moment.members.len()).map(|count| format!("{entry} is on {count} disks")));
    }
    all
}

/// Returns phrases for nodes that exist at an instant, each with the numbers of its nodes.
pub fn phrases_for_nodes(moment: &Moment) -> Vec<(String, String)> {
    let single = moment.members.iter().map(|one| format!("node {}", one.id.0));
    let with_numbers = |text: String| {
        let (_, phrase) = Phrase::parse(&text, &[PhraseKind::Nodes], &Declared::new()).ok()?;
        Some((text, phrase.value(moment, &Names::default()).text(moment)?))
    };
    ROLES.map(str::to_owned).into_iter().chain(single).filter_map(with_numbers).collect()
}

/// Returns the lesson file of a draft. No text of the teacher becomes a line of the script, and the run fills in only
/// `{the term}` and roles such as `{the leader}`.
pub fn file_of(draft: &Draft) -> String {
    let title = Some(one_line(&draft.title)).filter(|title| !title.is_empty());
    let mut file = line("title", title.as_deref().unwrap_or("Raft")) + &line("run", &draft.run);
    for (position, step) in draft.steps.iter().enumerate() {
        file.push('\n');
        file += &line("step", &step.title);
        if position == 0 {
            file.extend([after(draft.start), line("mark", "here")]);
        }
        file.extend(step.asks_for.map(|_| caption("ask", &step.question)));
        if step.asks_for == Some(AnswerKind::Instant) {
            file += &line("wait", &step.condition);
        } else {
            file.extend([after(step.anchor.0), line("check", &step.condition)]);
        }
        file.extend([answers(step), lights(step)]);
        let paragraphs = step.caption.split(['\n', '\r']).filter(|text| !text.trim().is_empty());
        file.extend(paragraphs.map(|text| caption("say", text)));
    }
    file
}

fn answers(step: &DraftStep) -> String {
    let choices = step.choices.iter().map(|(text, sentence)| {
        let key = if sentence.truth == Truth::False { "wrong" } else { "right" };
        let (text, reply) = text.split_once('\n').unwrap_or((text, ""));
        let because = (!one_line(reply).is_empty()).then(|| ["  ", &caption("because", reply)].concat());
        caption(key, text) + "  " + &line("if", &sentence.text) + &because.unwrap_or_default()
    });
    match step.asks_for {
        None => String::new(),
        Some(AnswerKind::Choice) => choices.collect(),
        Some(AnswerKind::Node) => line("answer", &step.right_nodes),
        Some(AnswerKind::Instant) => line("answer", "the instant"),
    }
}

fn lights(DraftStep { lights, entry_term, .. }: &DraftStep) -> String {
    let nodes = lights.nodes.iter().map(|id| format!("node {}", id.0));
    let entry = lights.entry.map(|(_, index)| match entry_term.map(|term| term.0) {
        Some(term) => format!("entry {index} of term {term}"),
        None => format!("entry {index}"),
    });
    let area = AREAS.iter().find(|(_, area)| Some(*area) == lights.area);
    let all = nodes.chain(entry).chain(area.map(|(word, _)| (*word).to_owned()));
    all.map(|text| line("light", &text)).collect()
}

fn after(at: Instant) -> String {
    line("after", &format!("{}.{:06} s", at.0 / 1_000_000, at.0 % 1_000_000))
}

fn caption(key: &str, text: &str) -> String {
    let mut parts = text.split('{');
    let mut escaped = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let is_phrase =
            (part.split_once('}')).is_some_and(|(inside, _)| inside == "the term" || ROLES.contains(&inside));
        escaped.extend([if is_phrase { "{" } else { "{{" }, part]);
    }
    line(key, &escaped)
}

fn line(key: &str, text: &str) -> String {
    [key, ": ", &one_line(text), "\n"].concat()
}

fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ").trim().to_owned()
}
