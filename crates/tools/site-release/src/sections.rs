//! A module as the list of its sections, so that a step can replace some and leave the others as they are.

use anyhow::Result;
use wasm_encoder::{RawSection, Section, SectionId};
use wasmparser::{BinaryReader, FromReader, Parser, SectionLimited};

/// The sections of a module, without the custom ones: names and relocations, which only tools read.
pub(crate) struct Sections(Vec<(u8, Vec<u8>)>);

impl Sections {
    /// Reads a module.
    pub(crate) fn parse(module: &[u8]) -> Result<Sections> {
        let mut sections = Vec::new();
        for payload in Parser::new(0).parse_all(module) {
            if let Some((id, range)) = payload?.as_section()
                && id != SectionId::Custom as u8
            {
                let range = usize::try_from(range.start)?..usize::try_from(range.end)?;
                sections.push((id, module[range].to_vec()));
            }
        }
        Ok(Sections(sections))
    }

    /// Returns the items of a section; none if the module lacks it.
    pub(crate) fn items<'a, T: FromReader<'a>>(&'a self, id: SectionId) -> Result<SectionLimited<'a, T>> {
        let section = self.0.iter().find(|(known, _)| *known == id as u8);
        let content = section.map_or(&[0][..], |(_, content)| content);
        Ok(SectionLimited::new(BinaryReader::new(content, 0))?)
    }

    /// Returns how many functions the module imports. Its own functions have the numbers after them.
    pub(crate) fn imported_functions(&self) -> Result<u32> {
        let mut count = 0;
        for import in self.items::<wasmparser::Imports>(SectionId::Import)?.into_imports() {
            count += u32::from(matches!(import?.ty, wasmparser::TypeRef::Func(_)));
        }
        Ok(count)
    }

    /// Replaces the section of the same kind. If there is none, adds this one before the first that has a higher id.
    pub(crate) fn set(&mut self, section: &impl Section) -> Result<()> {
        let mut encoded = Vec::new();
        section.encode(&mut encoded);
        let mut reader = BinaryReader::new(&encoded, 0);
        let length = reader.read_var_u32()?;
        let new = (section.id(), reader.read_bytes(length as usize)?.to_vec());
        if let Some(old) = self.0.iter_mut().find(|(id, _)| *id == new.0) {
            *old = new;
        } else {
            let position = self.0.iter().position(|(id, _)| *id > new.0);
            self.0.insert(position.unwrap_or(self.0.len()), new);
        }
        Ok(())
    }

    /// Returns the module.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut module = wasm_encoder::Module::new();
        for (id, data) in &self.0 {
            module.section(&RawSection { id: *id, data });
        }
        module.finish()
    }
}
