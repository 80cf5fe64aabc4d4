//! Draws edits.

use raft_core::{Edit, EditOperation, Edits, Line, Operator, ValueKind};
use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

/// Returns edits of one to three lines. Each line comes first in turn.
pub(crate) fn edits(seed: u64) -> Edits {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut lines = vec![Line::ALL[seed as usize % Line::ALL.len()]];
    let further = [0, 0, 1, 2][random.random_range(0..4)];
    lines.extend((0..further).map(|_| *Line::ALL.choose(&mut random).unwrap()));
    let edit = |line: Line| {
        let depth = random.random_range(0..3);
        Edit::new(line, body(line, line.result(), depth, &mut random)).unwrap()
    };
    Vec::from_iter(lines.into_iter().map(edit)).into()
}

fn body(line: Line, kind: ValueKind, depth: u32, random: &mut ChaCha8Rng) -> Vec<EditOperation> {
    use Operator::*;
    use ValueKind::{Bool, Number};
    if depth == 0 {
        let arguments = (0..).zip(line.arguments()).filter(|(_, (_, own))| *own == kind);
        let mut leaves = Vec::from_iter(arguments.map(|(position, _)| EditOperation::Argument(position)));
        leaves.push(match kind {
            Bool => EditOperation::Bool(random.random()),
            Number => EditOperation::Number(*[0, 1, 1, 2, 3, 200, u32::MAX].choose(random).unwrap()),
        });
        return vec![*leaves.choose(random).unwrap()];
    }
    let mut binary = |operators: &[Operator]| EditOperation::Binary(*operators.choose(random).unwrap());
    let comparisons = [Equal, NotEqual, Less, LessOrEqual, Greater, GreaterOrEqual];
    let mut shapes = match kind {
        Bool => vec![
            (vec![Bool], EditOperation::Not),
            (vec![Bool, Bool], binary(&[And, Or, Equal, NotEqual])),
            (vec![Number, Number], binary(&comparisons)),
        ],
        Number => vec![(vec![Number, Number], binary(&[Add, Subtract, Multiply, Divide, Remainder, Min, Max]))],
    };
    shapes.push((vec![Bool, kind, kind], EditOperation::If));
    let (parts, last) = shapes.choose(random).unwrap();
    let parts = parts.iter().flat_map(|kind| body(line, *kind, random.random_range(0..depth), random));
    parts.chain([*last]).collect()
}
