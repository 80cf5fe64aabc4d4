//! Replaces the table of `crc32fast` by the code that computes it.
//!
//! The table has 16 kB that cannot be compressed. The code has 100 bytes, and runs for microseconds when the module is
//! instantiated.

use anyhow::Result;
use wasm_encoder::{BlockType, Encode, Function, MemArg, SectionId, StartSection, ValType};
use wasmparser::{Data, DataKind, Operator};

use crate::sections::Sections;

const POLYNOMIAL: u32 = 0xEDB8_8320;
/// The table has 16 rows with an entry for each value of a byte.
const ROW_ENTRIES: usize = 256;
const ENTRIES: usize = 16 * ROW_ENTRIES;
const ENTRY_BYTES: usize = 4;
/// The encoded type of a function without parameters and results.
const PLAIN_FUNCTION: [u8; 3] = [0x60, 0, 0];

/// Returns the table as it lies in memory. Each entry is the one above it, advanced by eight bits.
pub(crate) fn table() -> Vec<u8> {
    let mut entries: Vec<u32> = Vec::new();
    for place in 0..ENTRIES {
        let above = place
            .checked_sub(ROW_ENTRIES)
            .map_or(place as u32, |above| entries[above]);
        entries.push((0..8).fold(above, |crc, _| (crc >> 1) ^ ((crc & 1) * POLYNOMIAL)));
    }
    entries.into_iter().flat_map(u32::to_le_bytes).collect()
}

/// Fills the table with zeros, and adds a start function that computes it. Leaves a module as it is if it has no such
/// table, or a start function of its own.
pub(crate) fn compute_at_start(module: &mut Sections) -> Result<()> {
    let table = table();
    if module.content(SectionId::Start).is_some() {
        return Ok(());
    }
    let Some((place, address)) = find(module, &table)? else {
        return Ok(());
    };
    if let Some(data) = module.content(SectionId::Data) {
        data[place..place + table.len()].fill(0);
    }
    let (mut type_index, mut body) = (Vec::new(), Vec::new());
    module.append(SectionId::Type, &PLAIN_FUNCTION)?.encode(&mut type_index);
    module.append(SectionId::Function, &type_index)?;
    filler(address).encode(&mut body);
    let function_index = module.append(SectionId::Code, &body)? + module.imported_functions()?;
    module.set(&StartSection { function_index })
}

/// Returns the place of the table in the data section, and its address in memory.
fn find(module: &Sections, table: &[u8]) -> Result<Option<(usize, u64)>> {
    for segment in module.items::<Data>(SectionId::Data)? {
        let Data { kind, data, range } = segment?;
        if let DataKind::Active { offset_expr, .. } = kind
            && let Operator::I32Const { value } = offset_expr.get_operators_reader().read()?
            && let Some(offset) = data.windows(table.len()).position(|window| window == table)
        {
            let place = usize::try_from(range.end)? - data.len() + offset;
            return Ok(Some((place, u64::from(value.cast_unsigned()) + offset as u64)));
        }
    }
    Ok(None)
}

/// Returns a function that writes [`table`] to this address.
fn filler(address: u64) -> Function {
    const ROW_BYTES: usize = ROW_ENTRIES * ENTRY_BYTES;
    // The locals: the offset of the entry in bytes, its value, and the number of bits that it was advanced by.
    let (offset, crc, bits) = (0, 1, 2);
    let entry = MemArg {
        offset: address,
        align: 2,
        memory_index: 0,
    };
    let mut function = Function::new([(3, ValType::I32)]);
    let mut code = function.instructions();
    code.loop_(BlockType::Empty);

    code.local_get(offset).i32_const(ROW_BYTES as i32).i32_lt_u();
    code.if_(BlockType::Result(ValType::I32));
    code.local_get(offset).i32_const(ENTRY_BYTES as i32).i32_div_u();
    code.else_();
    code.local_get(offset).i32_const(ROW_BYTES as i32).i32_sub();
    code.i32_load(entry).end().local_set(crc);

    code.i32_const(0).local_set(bits).loop_(BlockType::Empty);
    code.local_get(crc).i32_const(1).i32_shr_u();
    code.local_get(crc).i32_const(1).i32_and();
    code.i32_const(POLYNOMIAL.cast_signed()).i32_mul();
    code.i32_xor().local_set(crc);
    code.local_get(bits).i32_const(1).i32_add().local_tee(bits);
    code.i32_const(8).i32_lt_u().br_if(0).end();

    code.local_get(offset).local_get(crc).i32_store(entry);
    code.local_get(offset).i32_const(ENTRY_BYTES as i32).i32_add();
    code.local_tee(offset).i32_const((ENTRIES * ENTRY_BYTES) as i32);
    code.i32_lt_u().br_if(0).end().end();
    function
}
