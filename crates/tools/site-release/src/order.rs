//! Puts similar functions next to each other, because a repetition compresses better the nearer it is.
//!
//! wasm-bindgen sorts the functions by size, which scatters the copies of a generic function. Other modules reach a
//! function only through the table or an export, so its number may change.

use std::collections::HashMap;

use anyhow::Result;
use wasm_encoder::reencode::{Error, Reencode};
use wasm_encoder::{CodeSection, FunctionSection, Module, SectionId};
use wasmparser::{CodeSectionReader, FunctionBody, FunctionSectionReader, Parser};

use crate::sections::Sections;

/// Functions are compared by the pieces of this length that they share, in bytes.
const PIECE_BYTES: usize = 6;
/// A piece that more functions contain says little about them, and is slow to follow.
const SHARERS_MAX: usize = 100;
/// The share of its likeness to earlier functions that a function keeps with each further one in between.
const FADING: f32 = 0.7;

/// Returns the module with similar functions next to each other.
pub(crate) fn by_likeness(module: &Sections) -> Result<Vec<u8>> {
    let bodies = module.items::<FunctionBody>(SectionId::Code)?.into_iter();
    let bodies = bodies.map(|body| Ok(body?.as_bytes())).collect::<Result<Vec<_>>>()?;
    rewrite(module, chain(&bodies))
}

/// Returns the module in the same order, with each number in its shortest form. The linker pads them to five bytes.
pub(crate) fn unchanged(module: &Sections) -> Result<Vec<u8>> {
    let count = module.items::<u32>(SectionId::Function)?.count();
    rewrite(module, (0..count as usize).collect())
}

/// Returns the places of the bodies in a new order: each is the one that is most like those just before it.
fn chain(bodies: &[&[u8]]) -> Vec<usize> {
    let mut sharers: Vec<Vec<usize>> = Vec::new();
    let mut numbers: HashMap<&[u8], usize> = HashMap::new();
    let mut pieces = vec![Vec::new(); bodies.len()];
    for (position, body) in bodies.iter().enumerate() {
        for piece in body.windows(PIECE_BYTES) {
            let number = *numbers.entry(piece).or_insert(sharers.len());
            if number == sharers.len() {
                sharers.push(Vec::new());
            }
            if sharers[number].last() != Some(&position) {
                sharers[number].push(position);
                pieces[position].push(number);
            }
        }
    }
    // A long function shares something with every other one.
    let weights: Vec<f32> = pieces.iter().map(|own| (own.len() as f32 + 1.0).sqrt().recip()).collect();
    let mut likeness = vec![0.0; bodies.len()];
    let mut left: Vec<usize> = (0..bodies.len()).collect();
    let (mut order, mut best) = (Vec::new(), 0);
    while !left.is_empty() {
        let last = left.remove(best);
        order.push(last);
        let shared = pieces[last].iter().map(|piece| &sharers[*piece]);
        for others in shared.filter(|others| others.len() <= SHARERS_MAX) {
            for &other in others {
                likeness[other] += weights[other] / others.len() as f32;
            }
        }
        let mut most = -1.0;
        for (position, &other) in left.iter().enumerate() {
            if likeness[other] > most {
                (best, most) = (position, likeness[other]);
            }
            likeness[other] *= FADING;
        }
    }
    order
}

fn rewrite(module: &Sections, order: Vec<usize>) -> Result<Vec<u8>> {
    let imported = module.imported_functions()?;
    let mut numbers: Vec<u32> = (0..imported + order.len() as u32).collect();
    for (number, old) in (imported..).zip(&order) {
        numbers[imported as usize + old] = number;
    }
    let mut rewritten = Module::new();
    Reorder { order, numbers }.parse_core_module(&mut rewritten, Parser::new(0), &module.encode())?;
    Ok(rewritten.finish())
}

/// Writes a module with its own functions in another order.
struct Reorder {
    /// The old places of the functions, in their new order.
    order: Vec<usize>,
    /// The new number of each function, by its old number.
    numbers: Vec<u32>,
}

impl Reencode for Reorder {
    type Error = !;

    fn function_index(&mut self, old: u32) -> Result<u32, Error> {
        Ok(self.numbers[old as usize])
    }

    fn parse_function_section(&mut self, out: &mut FunctionSection, old: FunctionSectionReader) -> Result<(), Error> {
        let types = old.into_iter().collect::<Result<Vec<_>, _>>()?;
        for &position in &self.order {
            out.function(types[position]);
        }
        Ok(())
    }

    fn parse_code_section(&mut self, out: &mut CodeSection, old: CodeSectionReader) -> Result<(), Error> {
        let bodies = old.into_iter().collect::<Result<Vec<_>, _>>()?;
        let mut order = self.order.clone().into_iter();
        order.try_for_each(|position| self.parse_function_body(out, bodies[position].clone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn similar_functions_become_neighbours() {
        let bodies: [&[u8]; 4] = [b"insert into a tree", b"0123456789", b"insert into a list", b"x123456789"];
        assert_eq!(chain(&bodies), [0, 2, 1, 3]);
    }
}
