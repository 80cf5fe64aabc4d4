//! Writes edits of Raft's lines as Rust, and reads them.
//!
//! A file stores only the operations of an edit. Its text is made from these, so the label of a run cannot differ from what runs.

mod difference;
mod parse;

use raft_core::{Edit, EditOperation, Edits, Operator, ValueKind};

pub use self::difference::{DifferenceSearch, FirstDifference};
pub use self::parse::{EditError, TEXT_BYTES_MAX, own_text, parse};

/// How tightly a part of an expression holds together. A part needs parentheses inside one that holds more tightly.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Binding {
    /// `if a { b } else { c }`
    If,
    /// `a || b`
    Or,
    /// `a && b`
    And,
    /// `a == b`, `a < b` and so on
    Comparison,
    /// `a + b` and `a - b`
    Sum,
    /// `a * b`, `a / b` and `a % b`
    Product,
    /// `!a`
    Not,
    /// A value, or a call such as `a.min(b)`
    Whole,
}

/// Returns how an operator is written, and how tightly it binds.
pub fn spelling(operator: Operator) -> (&'static str, Binding) {
    match operator {
        Operator::Or => ("||", Binding::Or),
        Operator::And => ("&&", Binding::And),
        Operator::Equal => ("==", Binding::Comparison),
        Operator::NotEqual => ("!=", Binding::Comparison),
        Operator::Less => ("<", Binding::Comparison),
        Operator::LessOrEqual => ("<=", Binding::Comparison),
        Operator::Greater => (">", Binding::Comparison),
        Operator::GreaterOrEqual => (">=", Binding::Comparison),
        Operator::Add => ("+", Binding::Sum),
        Operator::Subtract => ("-", Binding::Sum),
        Operator::Multiply => ("*", Binding::Product),
        Operator::Divide => ("/", Binding::Product),
        Operator::Remainder => ("%", Binding::Product),
        Operator::Min => ("min", Binding::Whole),
        Operator::Max => ("max", Binding::Whole),
    }
}

/// Returns an argument or a result as Rust writes it.
pub fn value(kind: ValueKind, number: u64) -> String {
    match kind {
        ValueKind::Number => number.to_string(),
        ValueKind::Bool => (number != 0).to_string(),
    }
}

/// Returns an edit as a person types it: `copies_needed = 1`.
pub fn text(edit: &Edit) -> String {
    let arguments = edit.line().arguments();
    let body = body(edit, &|position| arguments[position].0.to_owned());
    [edit.line().name(), " = ", &body].concat()
}

/// Returns the body of an edit with values in place of its arguments: `1 >= 1`.
pub fn with_values(edit: &Edit, values: &[u64]) -> String {
    let arguments = edit.line().arguments();
    body(edit, &|position| value(arguments[position].1, values.get(position).copied().unwrap_or(0)))
}

/// Returns the label of a run with these edits; `None` if there are none.
pub fn label(edits: &Edits) -> Option<String> {
    let all = Vec::from_iter(edits.all().iter().map(text)).join("; ");
    (!edits.is_empty()).then(|| format!("edited: {all}"))
}

/// The text of a part of an expression.
struct Part(String, Binding);

impl Part {
    fn enclosed_if(self, needs_parentheses: impl Fn(Binding) -> bool) -> String {
        if needs_parentheses(self.1) { ["(", &self.0, ")"].concat() } else { self.0 }
    }
}

fn body(edit: &Edit, argument: &dyn Fn(usize) -> String) -> String {
    let mut parts: Vec<Part> = Vec::new();
    for operation in edit.operations() {
        let mut pop = || parts.pop().unwrap_or(Part(String::new(), Binding::Whole));
        let part = match *operation {
            EditOperation::Number(number) => Part(number.to_string(), Binding::Whole),
            EditOperation::Bool(is_true) => Part(is_true.to_string(), Binding::Whole),
            EditOperation::Argument(position) => Part(argument(position.into()), Binding::Whole),
            EditOperation::Not => Part(["!", &pop().enclosed_if(|own| own < Binding::Not)].concat(), Binding::Not),
            EditOperation::Binary(operator) => {
                let (right, left) = (pop(), pop());
                joined(left, operator, right)
            }
            EditOperation::If => {
                let (Part(otherwise, _), Part(then, _), Part(condition, _)) = (pop(), pop(), pop());
                let words = ["if", &condition, "{", &then, "}", "else", "{", &otherwise, "}"];
                Part(words.join(" "), Binding::If)
            }
        };
        parts.push(part);
    }
    parts.pop().map_or_default(|whole| whole.0)
}

fn joined(left: Part, operator: Operator, right: Part) -> Part {
    let (sign, binding) = spelling(operator);
    let left = left.enclosed_if(|own| own < binding || (own == binding && own == Binding::Comparison));
    let text = match binding {
        Binding::Whole => [&left, ".", sign, "(", &right.0, ")"].concat(),
        _ => [&left, sign, &right.enclosed_if(|own| own <= binding)].join(" "),
    };
    Part(text, binding)
}
