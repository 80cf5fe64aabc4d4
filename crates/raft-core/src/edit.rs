//! An edit: another body for a [`Line`], as data.
//!
//! The body is a short list of operations in postfix order. `voters / 2 + 1` is `Argument(0)`, `Number(2)`, `Divide`, `Number(1)`,
//! `Add`. The list has no jumps, so it always ends, and every operation has a result for all values.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{Line, ValueKind};

/// The most operations of an edit.
pub const EDIT_OPERATIONS_MAX: usize = 64;
/// The longest election timeout that an edit can set, in milliseconds. The shortest is 1.
pub const EDITED_TIMEOUT_MS_MAX: u64 = 60_000;

/// One operation of an [`Edit`]. Files store the position of each variant, so a new one comes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EditOperation {
    /// A number.
    Number(u32),
    /// `true` or `false`.
    Bool(bool),
    /// The argument of the line at this position.
    Argument(u8),
    /// The opposite of the last value.
    Not,
    /// Joins the last two values.
    Binary(Operator),
    /// Of the last three values: the second if the first is true, and otherwise the third.
    If,
}

/// An operator of Rust, or the method `min` or `max`. Files store the position of each variant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the names say all")]
pub enum Operator {
    Or,
    And,
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
    Min,
    Max,
}

impl Operator {
    /// Returns the type of its result, or `None` if it does not take values of these types.
    pub fn result(self, left: ValueKind, right: ValueKind) -> Option<ValueKind> {
        use Operator::*;
        use ValueKind::{Bool, Number};
        match (self, left, right) {
            (Or | And | Equal | NotEqual, Bool, Bool) => Some(Bool),
            (Equal | NotEqual | Less | LessOrEqual | Greater | GreaterOrEqual, Number, Number) => Some(Bool),
            (Add | Subtract | Multiply | Divide | Remainder | Min | Max, Number, Number) => Some(Number),
            _ => None,
        }
    }

    fn apply(self, left: i64, right: i64) -> i64 {
        match self {
            Operator::Or => (left != 0 || right != 0).into(),
            Operator::And => (left != 0 && right != 0).into(),
            Operator::Equal => (left == right).into(),
            Operator::NotEqual => (left != right).into(),
            Operator::Less => (left < right).into(),
            Operator::LessOrEqual => (left <= right).into(),
            Operator::Greater => (left > right).into(),
            Operator::GreaterOrEqual => (left >= right).into(),
            Operator::Add => left.saturating_add(right),
            Operator::Subtract => left.saturating_sub(right),
            Operator::Multiply => left.saturating_mul(right),
            Operator::Divide => left.checked_div(right).unwrap_or(0),
            Operator::Remainder => left.checked_rem(right).unwrap_or(0),
            Operator::Min => left.min(right),
            Operator::Max => left.max(right),
        }
    }
}

/// Another body for a line. It has the line's type, and at most [`EDIT_OPERATIONS_MAX`] operations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "StoredEdit", into = "StoredEdit")]
pub struct Edit {
    line: Line,
    operations: Vec<EditOperation>,
}

impl Edit {
    /// Returns the edit, or `None` if the operations are too many, or do not leave one value of the line's type.
    pub fn new(line: Line, operations: Vec<EditOperation>) -> Option<Edit> {
        let mut kinds = Vec::new();
        for operation in operations.iter().take(EDIT_OPERATIONS_MAX) {
            let kind = match *operation {
                EditOperation::Number(_) => ValueKind::Number,
                EditOperation::Bool(_) => ValueKind::Bool,
                EditOperation::Argument(position) => line.arguments().get(usize::from(position))?.1,
                EditOperation::Not => kinds.pop().filter(|kind| *kind == ValueKind::Bool)?,
                EditOperation::Binary(operator) => {
                    let (right, left) = (kinds.pop()?, kinds.pop()?);
                    operator.result(left, right)?
                }
                EditOperation::If => {
                    let (otherwise, then, condition) = (kinds.pop()?, kinds.pop()?, kinds.pop()?);
                    (condition == ValueKind::Bool && then == otherwise).then_some(then)?
                }
            };
            kinds.push(kind);
        }
        (operations.len() <= EDIT_OPERATIONS_MAX && kinds == [line.result()]).then_some(Edit { line, operations })
    }

    /// Returns the line that it replaces.
    pub fn line(&self) -> Line {
        self.line
    }

    /// Returns its body.
    pub fn operations(&self) -> &[EditOperation] {
        &self.operations
    }

    /// Returns its result for these arguments. Values on the way may be negative, but a negative result counts as 0. So does a
    /// division by 0.
    pub fn decide(&self, arguments: &[u64]) -> u64 {
        let mut values: Vec<i64> = Vec::with_capacity(self.operations.len());
        for operation in &self.operations {
            let mut pop = || values.pop().unwrap_or(0);
            let value = match *operation {
                EditOperation::Number(number) => number.into(),
                EditOperation::Bool(is_true) => is_true.into(),
                EditOperation::Argument(position) => {
                    let argument = arguments.get(usize::from(position)).copied().unwrap_or(0);
                    argument.try_into().unwrap_or(i64::MAX)
                }
                EditOperation::Not => (pop() == 0).into(),
                EditOperation::Binary(operator) => {
                    let (right, left) = (pop(), pop());
                    operator.apply(left, right)
                }
                EditOperation::If => {
                    let (otherwise, then, condition) = (pop(), pop(), pop());
                    if condition != 0 { then } else { otherwise }
                }
            };
            values.push(value);
        }
        values.pop().and_then(|result| result.try_into().ok()).unwrap_or(0)
    }
}

/// An edit in a file. It names its line, so the lines can change their order.
#[derive(Serialize, Deserialize)]
struct StoredEdit(String, Vec<EditOperation>);

impl From<Edit> for StoredEdit {
    fn from(edit: Edit) -> StoredEdit {
        StoredEdit(edit.line.name().to_owned(), edit.operations)
    }
}

impl TryFrom<StoredEdit> for Edit {
    type Error = &'static str;

    fn try_from(StoredEdit(name, operations): StoredEdit) -> Result<Edit, Self::Error> {
        let line = Line::ALL.iter().find(|line| line.name() == name);
        line.and_then(|line| Edit::new(*line, operations)).ok_or("Edit")
    }
}

/// Edits of different lines, in the order of the lines. A run with any is *edited*, and must be labelled as such wherever it is shown.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<Edit>", into = "Vec<Edit>")]
pub struct Edits(Arc<[Edit]>);

impl Edits {
    /// Returns all edits.
    pub fn all(&self) -> &[Edit] {
        &self.0
    }

    /// Reports whether there is none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the edit of a line, if it has one.
    pub fn of(&self, line: Line) -> Option<&Edit> {
        self.0.iter().find(|edit| edit.line == line)
    }

    /// Returns the result of a line: that of its edit, or else Raft's.
    pub fn decide(&self, line: Line, arguments: &[u64]) -> u64 {
        self.of(line)
            .map_or_else(|| line.decide(arguments), |edit| edit.decide(arguments))
    }
}

impl From<Vec<Edit>> for Edits {
    /// Of several edits of one line, the last counts.
    fn from(all: Vec<Edit>) -> Edits {
        let last_of = |line: &Line| all.iter().rfind(|edit| edit.line == *line).cloned();
        Edits(Line::ALL.iter().filter_map(last_of).collect())
    }
}

impl From<Edits> for Vec<Edit> {
    fn from(edits: Edits) -> Vec<Edit> {
        edits.0.to_vec()
    }
}
