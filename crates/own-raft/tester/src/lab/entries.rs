//! Follows each command from `Start` through the appends to `applyCh`. A node can only apply what these steps allow.
//!
//! The rules for messages alone notice such a mistake later, or never: a leader may apply a command that no append ever commits.

use std::collections::{BTreeSet, HashMap, HashSet};

use observed::Position;
use serde_json::Value;

use crate::fields::{Append, Rpc};
use crate::stall::Lead;
use crate::transcript::{Applied, Item, Sent, Transcript, Word, name};
use crate::translate::Numbering;

const MAJORITY: &str = "A leader commits an entry only after a majority has stored it.";
const PREVIOUS: &str =
    "A follower refuses an append whose previous entry differs from its own, and takes no commit index from it.";
const STORAGE: &str = "A node stores its log durably before it answers.";

/// A wrong step, with its rule.
type Step = (Lead, &'static str);

#[derive(Clone, Default)]
struct Node<'a> {
    /// The commands that it has sent or received. It may have refused some, so it can only have fewer.
    commands: HashSet<&'a Value>,
    /// The same for entries, by their index and their term.
    entries: HashSet<(u64, u64)>,
    /// Whether a snapshot or an unread entry has reached it, so that it may have anything.
    may_have_all: bool,
    /// The highest term of an append that it has sent or received.
    term: u64,
    /// The latest append of that term that has reached it: its time, the message, and its previous entry.
    heard: Option<(u64, &'a Sent, Position)>,
    /// The last command that it has applied.
    applied: Option<&'a Applied>,
    /// The time of its latest crash and the last command before it, until new entries reach it.
    restored: Option<(u64, &'a Applied)>,
}

struct Cluster<'a> {
    numbering: Numbering,
    nodes: Vec<Node<'a>>,
    /// The command of each entry that an append has had, by its index and its term.
    commands: HashMap<(u64, u64), &'a Value>,
    /// The nodes whose `Start` takes each command at some time. Its result can be recorded after the command is applied.
    takers: HashMap<&'a Value, BTreeSet<usize>>,
}

/// Returns the first wrong step in a run of so many nodes.
pub(super) fn check(transcript: &Transcript, nodes: usize) -> Option<Step> {
    let mut it = Cluster {
        numbering: Numbering::of(transcript),
        nodes: vec![Node::default(); nodes],
        commands: HashMap::new(),
        takers: HashMap::new(),
    };
    for (_, item) in transcript {
        if let Item::Said(node, word) = item
            && let Word::Start { command, leads: true, .. } = &**word
        {
            it.takers.entry(command).or_default().insert(*node);
        }
    }
    it.has_plain_commands(transcript).then_some(())?;
    transcript.iter().find_map(|(at_us, item)| {
        match item {
            Item::Sent(sent) => it.note(sent.from, sent, *at_us),
            Item::Delivered(position) => {
                if let Item::Sent(sent) = &transcript[*position].1 {
                    it.note(sent.to, sent, *at_us);
                }
            }
            Item::Crashed(node) => it.nodes[*node].restored = it.nodes[*node].applied.map(|last| (*at_us, last)),
            Item::Applied(applied) => return it.apply(applied, *at_us),
            Item::Said(node, word) => return it.has_lost_entry(*node, word),
            Item::Killed(_) | Item::Record(_) => {}
        }
        None
    })
}

impl<'a> Cluster<'a> {
    /// Reports whether entries have the commands as `Start` gets them. A program may also encode them.
    fn has_plain_commands(&self, transcript: &Transcript) -> bool {
        let entries = transcript.iter().filter_map(|(_, item)| match item {
            Item::Sent(Sent { rpc: Rpc::Append(append), .. }) => append.entries.as_ref(),
            _ => None,
        });
        let mut commands = entries.flatten().filter_map(|entry| entry.command.as_ref()).peekable();
        commands.peek().is_none() || commands.any(|command| self.takers.contains_key(command))
    }

    /// Notes what a node can have because it sends or receives a message.
    fn note(&mut self, node: usize, sent: &'a Sent, at_us: u64) {
        match &sent.rpc {
            Rpc::Append(append) => self.note_append(node, sent, append, at_us),
            Rpc::Other { may_have_entries: true } if node == sent.to => {
                (self.nodes[node].may_have_all, self.nodes[node].restored) = (true, None);
            }
            _ => {}
        }
    }

    fn note_append(&mut self, node: usize, sent: &'a Sent, append: &'a Append, at_us: u64) {
        let (it, is_receiver) = (&mut self.nodes[node], node != sent.from);
        let previous = self.numbering.previous(append);
        if append.term >= it.term {
            let heard = previous.filter(|_| is_receiver).map(|previous| (at_us, sent, previous));
            (it.term, it.heard) = (append.term, heard);
        }
        let entries = append.entries.as_deref();
        // An append of a leader with a wrong log can remove entries, too.
        it.restored.take_if(|_| is_receiver && entries.is_none_or(|all| !all.is_empty()));
        it.may_have_all |= is_receiver && entries.is_none_or(|all| all.iter().any(|entry| entry.command.is_none()));
        for (offset, entry) in (1..).zip(entries.into_iter().flatten()) {
            it.commands.extend(&entry.command);
            let place = previous.map(|it| it.index + offset).zip(entry.term);
            it.entries.extend(place);
            self.commands.extend(place.zip(entry.command.as_ref()));
        }
    }

    fn apply(&mut self, applied: &'a Applied, at_us: u64) -> Option<Step> {
        let command = applied.command.as_ref().filter(|_| applied.index > 0)?;
        self.nodes[applied.node].applied = Some(applied);
        self.lacks_majority(applied, command, at_us).or_else(|| self.ignores_previous_entry(applied, command))
    }

    fn lacks_majority(&self, applied: &Applied, command: &Value, at_us: u64) -> Option<Step> {
        let takers = self.takers.get(command)?;
        let may_have_it = |(node, it): &(usize, &Node<'_>)| {
            *node == applied.node || it.may_have_all || it.commands.contains(command) || takers.contains(node)
        };
        let (count, nodes) = (self.nodes.iter().enumerate().filter(may_have_it).count(), self.nodes.len());
        (2 * count <= nodes).then(|| {
            let (node, index) = (name(applied.node), applied.index);
            let text = format!(
                "{node} commits entry {index} without a majority: it applies the command while at most {count} of {nodes} nodes have it."
            );
            (Lead::at(applied.node, at_us, text).with([applied.original.clone()]), MAJORITY)
        })
    }

    fn ignores_previous_entry(&self, applied: &Applied, command: &Value) -> Option<Step> {
        let it = &self.nodes[applied.node];
        let (at_us, append, Position { index, term }) = it.heard.filter(|(.., it)| it.index == applied.index)?;
        let is_other = *self.commands.get(&(index, term))? != command;
        (is_other && !it.may_have_all && !it.entries.contains(&(index, term))).then(|| {
            let text = format!(
                "{} does not check the previous entry: an append names entry {index} of term {term}, which it has never received. It then applies its own entry at that index.",
                name(applied.node)
            );
            let evidence = append.original.iter().chain([&applied.original]).cloned();
            (Lead::at(applied.node, at_us, text).with(evidence), PREVIOUS)
        })
    }

    fn has_lost_entry(&self, node: usize, word: &Word) -> Option<Step> {
        let (crash_us, applied) = self.nodes[node].restored?;
        let Word::Start { index, leads: true, .. } = *word else {
            return None;
        };
        let index = u64::try_from(index).ok().filter(|it| (1..=applied.index).contains(it))?;
        let text = format!(
            "{} loses entries in a crash: it has applied entry {} before, but afterwards its Start gives index {index} to a new command. Look at whether it saves after each change of its log, and at what it reads back.",
            name(node),
            applied.index
        );
        let evidence = [applied.original.clone(), word.to_string()];
        Some((Lead::at(node, crash_us, text).with(evidence), STORAGE))
    }
}
