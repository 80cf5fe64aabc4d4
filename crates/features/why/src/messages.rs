//! What the page asks the recorder for its cards, and the answers: the rules behind a decision, and the inside of a
//! message.

use page_protocol::{Explanation, InGeneral, Query, Waits};
use raft_core::{Edit, Origin, Rule, Source, ValueKind};
use serde::{Deserialize, Serialize};
use story::Sentence;
use story::cards::{LogCell, SentMessage};
use trace::edits::{text, value, with_values};

/// Asks for the rules and the causes behind a value or a sentence of the shown run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AskWhy {
    /// The question about a value, or one from [`story::cards::question_about`]. It counts only without a sentence.
    pub question: Option<String>,
    /// The sentence whose causes and rules are wanted.
    pub sentence: Option<Sentence>,
}

impl Query for AskWhy {
    type Answer = WhyCard;
    const NAME: &str = "why";
    const WAITS: Waits = Waits::ForReplay;
}

/// Asks for the inside of a message at the shown instant.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LookInside(pub SentMessage);

impl Query for LookInside {
    type Answer = MessageCard;
    const NAME: &str = "message";
    const WAITS: Waits = Waits::ForReplay;
}

/// The answer to *Why?*.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WhyCard {
    /// The rules that decided, the most important first.
    pub rules: Vec<RuleUse>,
    /// The causes. A sentence that only repeats an action has none.
    pub explanation: Option<Explanation>,
}

/// A rule of Raft, as one node has applied it in one step.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RuleUse {
    /// What the node does, such as `Node 1 gives its vote to Node 5.`
    pub outcome: String,
    /// Whether the node refuses or waits. With all rules on, it does so exactly if a check fails.
    pub is_refusal: bool,
    /// The rule in plain words. It is about nodes that follow all rules, and all other texts here are about this run.
    pub rule: String,
    /// The place that states it.
    pub source: Source,
    /// Its conditions.
    pub checks: Vec<Check>,
    /// The lines of Rust that carry it out.
    pub code: Vec<Code>,
    /// The switch that takes it away, if it has one.
    pub switch: Option<Rule>,
    /// The rules that the node does not follow. Without one, it may act against a check.
    pub rules_off: Vec<Rule>,
    /// Whether the node follows any edit.
    pub is_edited: bool,
    /// The edited lines that take part. They replace those of Raft in `code`.
    pub edited_lines: Vec<EditedLine>,
}

/// An edited line in one step.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EditedLine {
    /// The edit.
    pub edit: Edit,
    /// The values of its arguments.
    pub arguments: Vec<u64>,
}

impl EditedLine {
    /// Returns it as three lines of Rust: the edit, its arguments, and its body with their values.
    pub fn code(&self) -> [String; 3] {
        let line = self.edit.line();
        let body = with_values(&self.edit, &self.arguments);
        let named = line.arguments().iter().zip(&self.arguments);
        let named = named.map(|((name, kind), it)| [name, ": ", &value(*kind, *it)].concat());
        [text(&self.edit), named.collect::<Vec<_>>().join(", "), body]
    }

    /// Returns the sentence with its result, and with that of Raft.
    pub fn results(&self) -> String {
        let line = self.edit.line();
        let own = self.edit.decide(&self.arguments);
        let raft = line.decide(&self.arguments);
        match (line.result(), own) {
            (ValueKind::Number, _) => format!("This line is edited. It says {own}, and Raft would say {raft}."),
            (_, 0) if raft == 0 => "This line is edited. It says no, as Raft would.".to_owned(),
            (_, 0) => "This line is edited. It says no, but Raft would say yes.".to_owned(),
            _ if raft == 0 => "This line is edited. It says yes, but Raft would say no.".to_owned(),
            _ => "This line is edited. It says yes, as Raft would.".to_owned(),
        }
    }
}

impl RuleUse {
    /// Returns the rule's words as a statement about Raft in general.
    pub fn in_general(&self) -> InGeneral {
        InGeneral {
            text: self.rule.clone(),
            is_added: self.source.origin() == Origin::FtQueue,
            rules_off: self.rules_off.clone(),
            is_edited: self.is_edited,
        }
    }
}

/// One condition of a rule.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Check {
    /// Whether it is met.
    pub holds: bool,
    /// What the node has found, in words.
    pub text: String,
    /// The compared values under the paper's names, such as `term 2 ≥ currentTerm 1`.
    pub values: String,
    /// The entries that it is about.
    pub cells: Vec<LogCell>,
    /// The question that explains the node's own value; empty if the condition has no values.
    pub question: String,
}

/// Some lines of Rust, and their values in one step.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Code {
    /// The name of the lines in `www/paper-code.txt`.
    pub name: String,
    /// The values of its expressions.
    pub values: Vec<CodeValue>,
}

/// The value that an expression has where it first stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CodeValue {
    /// The expression, such as `request.term`.
    pub expression: String,
    /// Its value.
    pub value: String,
    /// The question that explains the value. It is empty for a setting, which no step of the run has caused.
    pub question: String,
}

/// The inside of a message.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MessageCard {
    /// The place that describes it.
    pub source: Source,
    /// Its fields.
    pub fields: Vec<Field>,
    /// Whether it has arrived. Then `effects` are those of the run, and otherwise those on a copy of the receiver.
    pub has_arrived: bool,
    /// What the receiver does with it.
    pub effects: Vec<RuleUse>,
    /// Why it has no effect or will not arrive; empty otherwise.
    pub remark: String,
}

/// A field of a message.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Field {
    /// Its name in the paper, such as `prevLogIndex`.
    pub name: String,
    /// Its value.
    pub value: String,
    /// What the value means.
    pub meaning: String,
    /// Its source, if that is not the source of its card.
    pub own_source: Option<Source>,
    /// The entries that it names.
    pub cells: Vec<LogCell>,
    /// The question that explains the value in the sender.
    pub question: String,
}
