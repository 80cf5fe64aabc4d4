//! Ranks the kinds of line in a log by how much they look like a won election.
//!
//! In any language, such a line is rare. One node prints it, once in a term, after it has asked for votes. That node then prints most of
//! the term's lines. Known words only add to this.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use observed::Line;
use serde::{Deserialize, Serialize};

use super::marking::Sample;
use super::rules::{Patterns, is_role};
use super::shape::{NODE_MAX, Shape, WINS, is_denial, words};
use super::template::Template;
use crate::files::Files;
use crate::go_test::{self, TesterLine};

/// The number of lines that are ranked, the bytes that count of each, and the most offers.
const LINES_MAX: usize = 30_000;
const BYTES_MAX: usize = 300;
const OFFERS_MAX: usize = 5;

/// A kind of line that may say that a node has become the leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    /// The first such line, as the new patterns read it.
    pub sample: Sample,
    /// The pattern for it, as a line of the file.
    pub rule: String,
    /// The whole file with this pattern.
    pub patterns: String,
}

/// A line, with the node and the term that the patterns find for it.
struct Seen<'a> {
    line: Line,
    text: &'a str,
    shape: Shape<'a>,
    /// The number of its test. Terms begin again in each.
    test: usize,
    node: Option<&'a str>,
    /// Its own term, or else the previous one of its node.
    term: Option<u64>,
    /// The positions at which the line's own node and term end.
    node_at: Option<usize>,
    term_at: Option<usize>,
    /// Whether its node has an earlier line in this term.
    is_later: bool,
}

/// The lines of one wording.
struct Group<'a> {
    lines: Vec<Seen<'a>>,
    /// The slots of the node and the term, where the patterns find none.
    node: Option<usize>,
    term: Option<usize>,
}

/// The number of lines of each node, in each term of each test.
type Activity<'a> = BTreeMap<(usize, u64), BTreeMap<&'a str, usize>>;

impl Patterns {
    /// Returns the likeliest kinds of line first. If the patterns have found leaders, it returns only kinds that seem to show others.
    pub(super) fn offers(&self, files: &Files, has_leaders: bool) -> Vec<Offer> {
        let (groups, activity) = self.groups(files);
        let is_read = |group: &Group<'_>| group.node.is_none() && self.says_leader(group.lines[0].text);
        let (read, mut groups): (Vec<_>, Vec<_>) = groups.into_iter().partition(is_read);
        if has_leaders {
            let led: BTreeSet<_> = read.iter().flat_map(|group| group.activity().into_keys()).collect();
            groups.retain(|group| {
                let (first, terms) = (&group.lines[0], group.activity());
                let is_new = terms.len() == group.lines.len() && terms.keys().all(|term| !led.contains(term));
                let has_own_term = first.term_at.is_some() && first.node.is_some() && !led.is_empty();
                self.says_leader(first.text) || is_new && has_own_term && group.hint(self) > 1.0
            });
        }
        let score = |group: &Group<'_>| group.likeness(&activity) + group.hint(self);
        let mut ranked: Vec<_> = groups.iter().map(|group| (score(group), group)).collect();
        ranked.sort_by(|a, b| b.0.total_cmp(&a.0));
        let best = ranked.into_iter().take(OFFERS_MAX);
        best.filter_map(|(_, group)| self.offer(group)).collect()
    }

    /// Sorts the first lines by their wording. It leaves out the wordings that cannot name a node.
    fn groups<'a>(&self, files: &'a Files) -> (Vec<Group<'a>>, Activity<'a>) {
        let (mut groups, mut positions) = (Vec::<Vec<Seen<'a>>>::new(), HashMap::new());
        let (mut activity, mut terms, mut tests) = (Activity::new(), HashMap::new(), 0);
        for (file, source) in (0..).zip(&files.all) {
            let mut test = 0;
            let is_node = self.is_file_a_node(files.all.len()) && !go_test::has_tests(source.text());
            for (number, text) in (1..).zip(source.text().lines()).take(LINES_MAX.div_ceil(files.all.len())) {
                if go_test::is_of_no_node(text) {
                    if let Some(TesterLine::Begins(_) | TesterLine::Ends) = go_test::recognise(text) {
                        tests += 1;
                        test = tests;
                    }
                    continue;
                }
                let text = &text[..text.floor_char_boundary(BYTES_MAX)];
                let (leader, shape) = (self.find("leader", text), self.shape(text));
                let place = |field| {
                    leader.as_ref().and_then(|it| it.place(field)).or_else(|| self.find(field, text)?.place(field))
                };
                let places = ["node", "term"].map(place);
                let [node_at, term_at] = places.clone().map(|place| Some(place?.end));
                let [node, term] = places.map(|place| Some(&text[place?]));
                let node = node.or(is_node.then_some(&source.name));
                let term = term.and_then(|term| term.parse().ok());
                let term = term.or_else(|| terms.get(&(test, node?)).copied());
                let mut is_later = true;
                if let Some((node, term)) = node.zip(term) {
                    terms.insert((test, node), term);
                    let count = activity.entry((test, term)).or_default().entry(node).or_default();
                    is_later = *count > 0;
                    *count += 1;
                }
                let wording = Vec::from_iter(shape.wording().iter().map(|text| text.trim()));
                let position = *positions.entry(wording).or_insert(groups.len());
                groups.resize_with(groups.len().max(position + 1), Vec::new);
                let line = Line { file, number };
                groups[position].push(Seen { line, text, shape, test, node, term, node_at, term_at, is_later });
            }
        }
        (groups.into_iter().filter_map(|lines| Group::of(lines, self.has("term"))).collect(), activity)
    }

    fn offer(&self, group: &Group<'_>) -> Option<Offer> {
        let (first, rule) = (&group.lines[0], format!("leader: {}", group.template()));
        // The person's choice outweighs a guessed negation.
        let text = self.with_rule(&rule, |line| {
            let ignored = line.strip_prefix("ignore:").and_then(|it| Template::parse(it.trim()).ok());
            ignored.is_some_and(|it| it.is_in(first.text))
        });
        let patterns = Patterns::parse(&text).ok().filter(|it| it.says_leader(first.text))?;
        let sample = Sample { count: group.lines.len(), ..patterns.sample(first.line, first.text) };
        Some(Offer { sample, rule, patterns: text })
    }
}

impl<'a> Group<'a> {
    /// Finds the node and the term among the numbers of these lines. Returns `None` if they have no words or no node.
    fn of(mut lines: Vec<Seen<'a>>, has_terms: bool) -> Option<Group<'a>> {
        let first = &lines[0];
        first.shape.texts.iter().find(|it| it.contains(char::is_alphabetic))?;
        let column = |slot: usize| {
            let values = lines.iter().map(|it| Some((it.test, it.shape.slots.get(slot)?.value?)));
            let end = first.shape.slots[slot].range.end;
            let is_in_word = first.shape.label(slot) == ("LOG", "")
                || first.shape.label(slot).1.is_empty()
                    && first.text[end..].starts_with(|it: char| it.is_ascii_lowercase());
            let is_free = !is_in_word && ![first.node_at, first.term_at].contains(&Some(end));
            Some((slot, values.collect::<Option<Vec<_>>>().filter(|_| is_free)?))
        };
        let columns: Vec<_> = (0..first.shape.slots.len()).filter_map(column).collect();
        let varies = |values: &[(usize, u64)]| values.iter().any(|it| it.1 != values[0].1);
        let node_beside = |term: Option<usize>| {
            let small =
                columns.iter().filter(|(slot, values)| Some(*slot) != term && values.iter().all(|it| it.1 <= NODE_MAX));
            small
                .filter(|(slot, _)| !first.shape.label(*slot).0.to_ascii_lowercase().ends_with("term"))
                .min_by_key(|(_, values)| values.len() > 2 && !varies(values))
                .map(|(slot, _)| *slot)
        };
        // A term begins low, and never falls in a test.
        let rising = columns.iter().rev().find(|(slot, values)| {
            let label = first.shape.label(*slot).0.to_ascii_lowercase();
            let is_index = ["index", "idx", "commit", "len", "log", "entr"].iter().any(|it| label.contains(it));
            let is_peer = ["s", "from", "to", "server", "node", "peer"].contains(&&*label);
            let leaves_node = first.node.is_some() || node_beside(Some(*slot)).is_some();
            (1..100).contains(&values[0].1)
                && values.is_sorted()
                && varies(values)
                && leaves_node
                && !is_index
                && !is_peer
        });
        // The patterns may know only another wording of the term.
        let named = columns.iter().find(|(slot, _)| {
            let label = first.shape.texts[*slot].rsplit([',', ':']).next().unwrap_or_default();
            first.term_at.is_none() && words(label).filter(|it| !["my", "current", "is"].contains(&&**it)).eq(["term"])
        });
        let term = named.or(rising.filter(|_| first.term.is_none() && !has_terms)).map(|(slot, _)| *slot);
        let speaker =
            first.shape.speaking_leader().filter(|it| Some(*it) != term && columns.iter().any(|(slot, _)| slot == it));
        let node = if first.node.is_some() || speaker.is_some() { speaker } else { Some(node_beside(term)?) };
        for seen in &mut lines {
            seen.node = node.map(|slot| &seen.text[seen.shape.slots[slot].range.clone()]).or(seen.node);
            seen.term = term.map_or(seen.term, |slot| seen.shape.slots[slot].value);
        }
        Some(Group { lines, node, term })
    }

    fn activity(&self) -> Activity<'a> {
        let mut activity = Activity::new();
        for seen in &self.lines {
            if let Some((node, term)) = seen.node.zip(seen.term) {
                *activity.entry((seen.test, term)).or_default().entry(node).or_default() += 1;
            }
        }
        activity
    }

    /// Returns points for how the lines are spread over the nodes and the terms.
    fn likeness(&self, all: &Activity<'_>) -> f64 {
        let (own, count) = (self.activity(), self.lines.len());
        let share = |part: usize, whole: usize| part as f64 / whole.max(1) as f64;
        let rarity = 1.0 / (count as f64).log10().max(1.0);
        if own.is_empty() {
            return 1.5 + rarity;
        }
        let alone = own.iter().filter(|((_, term), nodes)| *term > 0 && nodes.len() == 1);
        let busiest = alone.clone().filter(|(term, nodes)| {
            all.get(term).is_none_or(|all| nodes.keys().all(|node| all.get(node) == all.values().max()))
        });
        let later = self.lines.iter().filter(|it| it.is_later).count();
        let once = share(own.values().map(BTreeMap::len).sum(), count);
        let reach = share(alone.clone().count(), all.len().max(own.len()));
        let fit = share(alone.count() + busiest.count(), own.len()) + once + share(later, count);
        // A single line fits by chance.
        rarity + reach / 2.0 + fit * (1.0 - 0.3 / own.len() as f64)
    }

    /// Returns points for known words. Logs in other languages often keep the English names of the roles.
    fn hint(&self, patterns: &Patterns) -> f64 {
        const ROUTINE: [&str; 9] =
            ["heartbeat", "append", "commit", "snapshot", "command", "follower", "timeout", "start", "send"];
        let first = &self.lines[0];
        if patterns.says_leader(first.text) {
            return 6.0;
        }
        let text = first.shape.wording().join(" ").to_lowercase();
        let has = |parts: &[&str]| f64::from(parts.iter().any(|part| text.contains(part)));
        let is_other = patterns.happenings(first.text).iter().any(|(name, _)| is_role(name) || *name == "vote");
        if is_other || words(&text).any(|word| is_denial(&word)) {
            return -1.0;
        }
        // Some programs print no election. A line that a leader sends shows it too.
        let is_sending = first.shape.speaking_leader().is_some() && text.contains("send");
        let routine = if is_sending { -0.5 } else { has(&ROUTINE) };
        1.5 * (has(&["leader", "领导"]) + has(&WINS)) - routine
    }

    fn template(&self) -> String {
        let shape = &self.lines[0].shape;
        let slots = (shape.wording().len() - 1).max(self.node.max(self.term).map_or(0, |slot| slot + 1));
        let mut template = String::new();
        for (slot, text) in shape.texts[..slots].iter().enumerate() {
            let is_plain = |it: &Seen<'_>| it.shape.slots.get(slot).is_some_and(|slot| slot.value.is_some());
            template += text;
            template += match Some(slot) {
                slot if slot == self.node => "{#node}",
                slot if slot == self.term => "{term}",
                _ if self.lines.iter().all(is_plain) => "{number}",
                _ => "{*}",
            };
        }
        template += shape.wording().get(slots).unwrap_or(&"");
        let parts = template.split([' ', '\t']).filter(|it| !it.is_empty());
        Vec::from_iter(parts.skip_while(|it| *it == "{*}")).join(" ")
    }
}
