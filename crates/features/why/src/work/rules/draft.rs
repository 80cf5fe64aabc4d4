//! Puts the use of a rule together, and has the conditions that several rules share.

use std::cmp::Ordering;
use std::fmt::Display;

use causes::Topic;
use raft_core::{Line, LogIndex, NodeId, Rule, Source, Term};
use story::cards::LogCell;
use story::quorum::{Tally, Threshold};

use super::values::topic_of;
use crate::messages::{Check, Code, CodeValue, EditedLine, RuleUse};
use crate::work::transition::Core;

/// A [`RuleUse`] that is being written.
pub(super) struct Draft {
    rule: RuleUse,
    /// The node that applies it.
    id: NodeId,
    /// The node whose message it handles, or else the node itself.
    sender: NodeId,
}

impl Draft {
    pub(super) fn new(core: &Core, outcome: String, rule: &str, source: Source) -> Draft {
        let rule = RuleUse {
            outcome,
            rule: rule.to_owned(),
            source,
            rules_off: core.config().rules.ablated(),
            is_edited: !core.edits().is_empty(),
            edited_lines: Vec::new(),
            is_refusal: false,
            checks: Vec::new(),
            code: Vec::new(),
            switch: None,
        };
        Draft { rule, id: core.view().id, sender: core.view().id }
    }

    /// Names the node from which the values of the message come.
    pub(super) fn sent_by(self, sender: NodeId) -> Draft {
        Draft { sender, ..self }
    }

    pub(super) fn refusal(mut self, is_refusal: bool) -> Draft {
        self.rule.is_refusal = is_refusal;
        self
    }

    /// Adds a condition, with its words if it holds and if it does not.
    pub(super) fn check(mut self, holds: bool, [yes, no]: [&str; 2], values: String) -> Draft {
        let text = if holds { yes } else { no }.to_owned();
        self.rule.checks.push(Check { holds, text, values, cells: Vec::new(), question: String::new() });
        self
    }

    /// Adds a condition without which the event would not exist.
    pub(super) fn fact(self, text: &str, values: String) -> Draft {
        self.check(true, [text, ""], values)
    }

    /// Names the entries that the last condition is about.
    pub(super) fn about(mut self, cells: impl IntoIterator<Item = LogCell>) -> Draft {
        if let Some(check) = self.rule.checks.last_mut() {
            check.cells.extend(cells.into_iter().filter(|(_, index)| *index > LogIndex::ZERO));
        }
        self
    }

    /// Names the topic that explains the values of the conditions since the last call. It gets the node that applies
    /// the rule.
    pub(super) fn explained_by(mut self, topic: impl FnOnce(NodeId) -> Topic) -> Draft {
        let question = topic(self.id).to_string();
        for check in &mut self.rule.checks {
            if check.question.is_empty() && !check.values.is_empty() {
                check.question.clone_from(&question);
            }
        }
        self
    }

    /// Like [`Draft::explained_by`], for the node's own entry. For an empty log, it explains why the first entry is
    /// missing.
    pub(super) fn explained_by_entry(self, index: LogIndex) -> Draft {
        self.explained_by(|id| Topic::Entry(id, index.max(LogIndex(1))))
    }

    /// Adds the first step of both calls of figure 2.
    pub(super) fn check_term(self, theirs: Term, ours: Term) -> Draft {
        let values = compared(("term", theirs.0), ("currentTerm", ours.0));
        self.check(
            theirs >= ours,
            ["The sender’s term is at least as high as its own.", "The sender’s term is older than its own."],
            values,
        )
        .explained_by(Topic::Term)
    }

    /// Adds the count of these nodes against a true majority of a core's voters, even if the core is content with
    /// fewer. A joint configuration has two counts. In an edited run, the count is held against what the node needs by
    /// `line`.
    pub(super) fn check_majority(self, core: &Core, line: Line, nodes: &[NodeId], words: [&str; 2]) -> Draft {
        if !core.edits().is_empty() {
            let counted = Threshold::on(line, core).count(core.view().configuration, &|id| nodes.contains(&id));
            let tally = counted.weakest();
            let words = ["It counts as many nodes as it needs.", "It counts fewer nodes than it needs."];
            return (self.check(tally.is_enough(), words, against(tally.count, tally.needed))).edited(
                core,
                line,
                &[tally.all as u64],
            );
        }
        let counted = Threshold::Majority.count(core.view().configuration, &|id| nodes.contains(&id));
        let with = |draft: Draft, tally: Tally, words| {
            draft.check(tally.is_enough(), words, against(tally.count, tally.needed))
        };
        match counted.new_voters {
            None => with(self, counted.voters, words),
            Some(new) => {
                let draft = with(
                    self,
                    counted.voters,
                    ["A majority of the old voters agrees.", "Too few of the old voters agree."],
                );
                with(draft, new, ["A majority of the new voters agrees.", "Too few of the new voters agree."])
            }
        }
    }

    /// Adds the lines with this name in `www/paper-code.txt`, and the values of their expressions.
    pub(super) fn code(mut self, name: &str, values: &[(&str, &dyn Display)]) -> Draft {
        let with_question = |&(expression, value): &(&str, &dyn Display)| {
            let topic = topic_of(name, expression, values, self.id, self.sender);
            CodeValue {
                expression: expression.to_owned(),
                value: value.to_string(),
                question: topic.map(|topic| topic.to_string()).unwrap_or_default(),
            }
        };
        let values = values.iter().map(with_question).collect();
        self.rule.code.push(Code { name: name.to_owned(), values });
        self
    }

    /// Adds a line of Raft with the values of its arguments, unless the core decides it otherwise.
    pub(super) fn line(self, core: &Core, line: Line, values: &[(&str, &dyn Display)]) -> Draft {
        if core.follows(line) { self.code(line.name(), values) } else { self }
    }

    /// Adds the edit of a line with the values of all its arguments, if the core has one.
    pub(super) fn edited(mut self, core: &Core, line: Line, arguments: &[u64]) -> Draft {
        add_edited(&mut self.rule, core, line, arguments);
        self
    }

    pub(super) fn switch(mut self, rule: Rule) -> Draft {
        self.rule.switch = Some(rule);
        self
    }

    pub(super) fn done(self) -> RuleUse {
        self.rule
    }
}

/// Adds the edit of a line to a rule, if the core has one and the rule does not show it yet.
pub(super) fn add_edited(rule: &mut RuleUse, core: &Core, line: Line, arguments: &[u64]) {
    if let Some(edit) = core.edits().of(line)
        && rule.edited_lines.iter().all(|shown| shown.edit != *edit)
    {
        let edit = edit.clone();
        let arguments = arguments.to_vec();
        rule.edited_lines.push(EditedLine { edit, arguments });
    }
}

/// Returns a comparison such as `term 3 > currentTerm 2`.
pub(super) fn compared((one, left): (&str, u64), (other, right): (&str, u64)) -> String {
    let sign = match left.cmp(&right) {
        Ordering::Less => '<',
        Ordering::Equal => '=',
        Ordering::Greater => '>',
    };
    format!("{one} {left} {sign} {other} {right}")
}

/// Returns a count beside the needed one, such as `2 < 3`.
pub(super) fn against(count: usize, needed: usize) -> String {
    format!("{count} {} {needed}", if count < needed { '<' } else { '≥' })
}

/// Returns the paper's name for the term of an entry.
pub(super) fn term_name(index: LogIndex) -> String {
    format!("log[{index}].term")
}

/// Returns an optional node as Rust writes it, such as `Some(3)`.
pub(super) fn optional(node: Option<NodeId>) -> String {
    format!("{:?}", node.map(|node| node.0))
}

/// Returns the term of an entry, also of the last one in a snapshot. Before the first entry, it is 0.
pub(super) fn term_at(core: &Core, index: LogIndex) -> Option<Term> {
    let view = core.view();
    if index == view.snapshot_index() {
        return Some(view.snapshot.map_or(Term(0), |snapshot| snapshot.last_included_term));
    }
    view.entry(index).map(|entry| entry.term)
}
