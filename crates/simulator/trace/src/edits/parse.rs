//! Reads edits such as `copies_needed = (voters / 2).max(1)`.
//!
//! A body is a small part of Rust: numbers, `true` and `false`, the line's arguments, operators, `min`, `max` and `if`.

use std::fmt;
use std::ops::Range;

use raft_core::{EDIT_OPERATIONS_MAX, Edit, EditOperation, Edits, Line, Operator, ValueKind};
use winnow::combinator::{Infix, Postfix, alt, expression, opt};
use winnow::error::ParserError;
use winnow::stream::Location;
use winnow::token::take_while;
use winnow::{LocatingSlice, Parser, Stateful};

use super::{Binding, spelling};

/// The most bytes of the text of all edits.
pub const TEXT_BYTES_MAX: usize = 8_192;

/// What is wrong with the text of an edit, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EditError {
    /// The bytes of the text that are wrong. The range is empty where something is missing.
    pub place: Range<usize>,
    /// A sentence about it.
    pub why: String,
}

impl EditError {
    /// Returns the line of the text that has the error, with a mark below its place.
    pub fn pointed_at(&self, text: &str) -> String {
        let start = text[..self.place.start].rfind('\n').map_or(0, |end| end + 1);
        let line = text[start..].lines().next().unwrap_or_default().replace('\t', " ");
        let before = text[start..self.place.start].chars().count();
        let marked = text[self.place.clone()].lines().next().unwrap_or_default();
        format!("{line}\n{}{}", " ".repeat(before), "^".repeat(marked.chars().count().max(1)))
    }
}

impl fmt::Display for EditError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.why)
    }
}

impl std::error::Error for EditError {}

/// Reads one or more edits, separated by `;` or by the end of a line.
///
/// # Errors
/// The text has no edit, a mistake, or two edits of one line.
pub fn parse(text: &str) -> Result<Edits, EditError> {
    if text.len() > TEXT_BYTES_MAX {
        let why = format!("The edits may have {TEXT_BYTES_MAX} bytes together.");
        return Err(EditError { place: 0..0, why });
    }
    let state = State { line: Line::ALL[0], depth: 0 };
    let mut input = Input { input: LocatingSlice::new(text), state };
    all_edits(&mut input).map_err(|problem| match problem {
        Problem::Wrong(error) => error,
        Problem::Other => expected(&input, "An edit looks like “copies_needed = 1”"),
    })
}

/// Returns the edit that replaces a line by its own text.
///
/// # Panics
/// A line of the core has a body that is not in the language of edits. A test prevents that.
pub fn own_text(line: Line) -> Edits {
    parse(&format!("{} = {}", line.name(), line.body())).expect("each line is written in the language of edits")
}

/// The line whose body is being read, and the number of open parts around the present one.
#[derive(Clone, Copy, Debug)]
struct State {
    line: Line,
    depth: usize,
}

type Input<'a> = Stateful<LocatingSlice<&'a str>, State>;
type Parsed<T> = Result<T, Problem>;

#[derive(Debug)]
enum Problem {
    /// This is something else than what was tried.
    Other,
    Wrong(EditError),
}

impl ParserError<Input<'_>> for Problem {
    type Inner = Problem;

    fn from_input(_: &Input<'_>) -> Problem {
        Problem::Other
    }

    fn is_backtrack(&self) -> bool {
        matches!(self, Problem::Other)
    }

    fn into_inner(self) -> Result<Problem, Problem> {
        Ok(self)
    }
}

/// A part of a body.
struct Piece {
    operations: Vec<EditOperation>,
    kind: ValueKind,
    place: Range<usize>,
}

impl Piece {
    fn of_kind(self, kind: ValueKind, user: &str) -> Parsed<Piece> {
        if self.kind == kind {
            return Ok(self);
        }
        let why = format!("{user} needs {}, but this is {}.", kind_name(kind), kind_name(self.kind));
        wrong(self.place, why)
    }
}

fn kind_name(kind: ValueKind) -> &'static str {
    match kind {
        ValueKind::Number => "a number",
        ValueKind::Bool => "true or false",
    }
}

fn wrong<T>(place: Range<usize>, why: String) -> Parsed<T> {
    Err(Problem::Wrong(EditError { place, why }))
}

/// Returns the error that something else stands at the present place.
fn expected(input: &Input<'_>, what: &str) -> EditError {
    let rest = input.trim_start();
    let start = input.current_token_start() + input.len() - rest.len();
    let end = rest.find(|letter| !is_letter(letter)).unwrap_or(rest.len());
    let found = &rest[..end.max(rest.chars().next().map_or(0, char::len_utf8))];
    let why = match found {
        "" => format!("{what}, but the text ends here."),
        "and" | "&" => "Rust writes “&&” for “and”.".to_owned(),
        "or" | "|" => "Rust writes “||” for “or”.".to_owned(),
        "=" => "Rust compares with “==”, “>=” or “<=”.".to_owned(),
        "≥" | "≤" | "≠" => "Rust compares with “>=”, “<=” or “!=”.".to_owned(),
        "<" | ">" => "Comparisons cannot be chained. Join them with “&&”.".to_owned(),
        _ => format!("{what}, but here is “{}”.", found.escape_debug()),
    };
    EditError { place: start..start + found.len(), why }
}

fn is_letter(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

fn skip_spaces(input: &mut Input<'_>) -> Parsed<()> {
    take_while(0.., char::is_whitespace).void().parse_next(input)
}

/// Reads a name or a number, and returns it with its place.
fn word<'a>(input: &mut Input<'a>) -> Parsed<(&'a str, Range<usize>)> {
    skip_spaces(input)?;
    take_while(1.., is_letter).with_span().parse_next(input)
}

/// Reads a sign if it comes next, and reports whether it does.
fn has_sign(input: &mut Input<'_>, sign: &'static str) -> Parsed<bool> {
    Ok(opt((skip_spaces, sign)).parse_next(input)?.is_some())
}

fn sign(input: &mut Input<'_>, sign: &'static str) -> Parsed<()> {
    match has_sign(input, sign)? {
        true => Ok(()),
        false => Err(Problem::Wrong(expected(input, &format!("“{sign}” must follow")))),
    }
}

/// Returns the name that is most like a misspelled one.
fn nearest<'a>(typed: &str, names: impl Iterator<Item = &'a str>) -> &'a str {
    let likeness = |name: &&str| strsim::jaro_winkler(&typed.to_lowercase(), name);
    names.max_by(|one, other| likeness(one).total_cmp(&likeness(other))).unwrap_or_default()
}

fn all_edits(input: &mut Input<'_>) -> Parsed<Edits> {
    let mut all: Vec<Edit> = Vec::new();
    while all.is_empty() || !input.trim_start().is_empty() {
        let (name, place) = word(input)?;
        let Some(&line) = Line::ALL.iter().find(|line| line.name() == name) else {
            let nearest = nearest(name, Line::ALL.iter().map(|line| line.name()));
            return wrong(place, format!("Raft has no line “{name}”. Did you mean “{nearest}”?"));
        };
        if all.iter().any(|edit| edit.line() == line) {
            return wrong(place, format!("“{name}” is edited twice."));
        }
        sign(input, "=")?;
        input.state.line = line;
        let whole = body(input)?;
        let is_at_end = input.lines().next().is_none_or(|rest| rest.trim().is_empty());
        if !has_sign(input, ";")? && !is_at_end {
            return Err(Problem::Wrong(expected(input, "An operator or the end of the edit must follow")));
        }
        let Piece { operations, place, .. } = whole.of_kind(line.result(), &format!("“{name}”"))?;
        let Some(edit) = Edit::new(line, operations) else {
            return wrong(place, format!("An edit may have {EDIT_OPERATIONS_MAX} values and operators."));
        };
        all.push(edit);
    }
    Ok(all.into())
}

fn body(input: &mut Input<'_>) -> Parsed<Piece> {
    nested(input, |input| expression(operand).postfix(method).infix(operator).parse_next(input))
}

/// Reads a part inside another. The depth is limited, because each level takes room on the stack.
fn nested(input: &mut Input<'_>, read: fn(&mut Input<'_>) -> Parsed<Piece>) -> Parsed<Piece> {
    if input.state.depth == EDIT_OPERATIONS_MAX {
        let at = input.current_token_start();
        return wrong(at..at, "This is nested too deeply.".to_owned());
    }
    input.state.depth += 1;
    let piece = read(input);
    input.state.depth -= 1;
    piece
}

fn operand(input: &mut Input<'_>) -> Parsed<Piece> {
    skip_spaces(input)?;
    let start = input.current_token_start();
    let (operations, kind) = if has_sign(input, "(")? {
        let inner = body(input)?;
        sign(input, ")")?;
        (inner.operations, inner.kind)
    } else if has_sign(input, "!")? {
        let mut inner = nested(input, operand)?.of_kind(ValueKind::Bool, "“!”")?;
        inner.operations.push(EditOperation::Not);
        (inner.operations, inner.kind)
    } else if let Some((word, place)) = opt(word).parse_next(input)? {
        match word {
            "if" => choice(input)?,
            "min" => call(input, Operator::Min)?,
            "max" => call(input, Operator::Max)?,
            _ => value(input.state.line, word, place).map(|(operation, kind)| (vec![operation], kind))?,
        }
    } else {
        return Err(Problem::Wrong(expected(input, "A value must follow")));
    };
    Ok(Piece { operations, kind, place: start..input.current_token_start() })
}

fn value(line: Line, word: &str, place: Range<usize>) -> Parsed<(EditOperation, ValueKind)> {
    let arguments = line.arguments();
    if let Some(position) = arguments.iter().position(|(name, _)| *name == word) {
        return Ok((EditOperation::Argument(position as u8), arguments[position].1));
    }
    if let Ok(is_true) = word.parse() {
        return Ok((EditOperation::Bool(is_true), ValueKind::Bool));
    }
    if word.starts_with(|first: char| first.is_ascii_digit()) {
        return match word.replace('_', "").parse() {
            Ok(number) => Ok((EditOperation::Number(number), ValueKind::Number)),
            Err(_) => wrong(place, format!("This is no whole number from 0 to {}.", u32::MAX)),
        };
    }
    if word == "not" {
        return wrong(place, "Rust writes “!” for “not”.".to_owned());
    }
    let names = Vec::from_iter(arguments.iter().map(|(name, _)| *name));
    let misspelled =
        ["true", "false"].into_iter().filter(|value| strsim::osa_distance(value, &word.to_lowercase()) <= 1);
    let nearest = nearest(word, names.iter().copied().chain(misspelled));
    let (line, names) = (line.name(), names.join(", "));
    wrong(place, format!("“{line}” knows no “{word}”. Did you mean “{nearest}”? Its arguments are “{names}”."))
}

/// Reads the rest of `if a { b } else { c }`, or of `if a { b } else if …`.
fn choice(input: &mut Input<'_>) -> Parsed<(Vec<EditOperation>, ValueKind)> {
    let block = |input: &mut Input<'_>| {
        sign(input, "{")?;
        let inner = body(input)?;
        sign(input, "}").map(|()| inner)
    };
    let condition = body(input)?.of_kind(ValueKind::Bool, "“if”")?;
    let then = block(input)?;
    sign(input, "else")?;
    let otherwise = if input.trim_start().starts_with("if") { nested(input, operand)? } else { block(input)? };
    let otherwise = otherwise.of_kind(then.kind, "Like the first branch, “else”")?;
    let operations = [condition.operations, then.operations, otherwise.operations, vec![EditOperation::If]];
    Ok((operations.concat(), then.kind))
}

/// Reads the rest of `min(a, b)` or `max(a, b)`.
fn call(input: &mut Input<'_>, operator: Operator) -> Parsed<(Vec<EditOperation>, ValueKind)> {
    sign(input, "(")?;
    let left = body(input)?;
    sign(input, ",")?;
    let whole = joined(left, operator, body(input)?)?;
    sign(input, ")")?;
    Ok((whole.operations, whole.kind))
}

/// Reads the beginning of `.min(b)` or `.max(b)`.
fn method<'a>(input: &mut Input<'a>) -> Parsed<Postfix<Input<'a>, Piece, Problem>> {
    fn argument(input: &mut Input<'_>, left: Piece, operator: Operator) -> Parsed<Piece> {
        sign(input, "(")?;
        let whole = joined(left, operator, body(input)?)?;
        sign(input, ")")?;
        Ok(Piece { place: whole.place.start..input.current_token_start(), ..whole })
    }
    let (_, _, (name, place)) = (skip_spaces, ".", word).parse_next(input)?;
    match name {
        "min" => Ok(Postfix(Binding::Whole as i64, |input, left| argument(input, left, Operator::Min))),
        "max" => Ok(Postfix(Binding::Whole as i64, |input, left| argument(input, left, Operator::Max))),
        _ => wrong(place, "Only “.min(…)” or “.max(…)” can follow a dot. All numbers are whole.".to_owned()),
    }
}

/// Reads an operator between two values.
fn operator<'a>(input: &mut Input<'a>) -> Parsed<Infix<Input<'a>, Piece, Problem>> {
    // The parser takes plain functions, so each operator needs one of its own.
    macro_rules! infix {
        ($grouping:ident, $operator:ident) => {{
            let (sign, binding) = spelling(Operator::$operator);
            sign.value(Infix::$grouping(binding as i64, |_, left, right| joined(left, Operator::$operator, right)))
        }};
    }
    skip_spaces(input)?;
    let comparison = alt((
        infix!(Neither, Equal),
        infix!(Neither, NotEqual),
        infix!(Neither, LessOrEqual),
        infix!(Neither, Less),
        infix!(Neither, GreaterOrEqual),
        infix!(Neither, Greater),
    ));
    let arithmetic = alt((
        infix!(Left, Add),
        infix!(Left, Subtract),
        infix!(Left, Multiply),
        infix!(Left, Divide),
        infix!(Left, Remainder),
    ));
    alt((infix!(Left, Or), infix!(Left, And), comparison, arithmetic)).parse_next(input)
}

fn joined(left: Piece, operator: Operator, right: Piece) -> Parsed<Piece> {
    let user = format!("“{}”", spelling(operator).0);
    let wanted = match operator {
        Operator::Or | Operator::And => ValueKind::Bool,
        Operator::Equal | Operator::NotEqual => left.kind,
        _ => ValueKind::Number,
    };
    let (left, right) = (left.of_kind(wanted, &user)?, right.of_kind(wanted, &user)?);
    Ok(Piece {
        kind: operator.result(wanted, wanted).unwrap_or(wanted),
        place: left.place.start..right.place.end,
        operations: [left.operations, right.operations, vec![EditOperation::Binary(operator)]].concat(),
    })
}
