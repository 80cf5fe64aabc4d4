//! Rewrites the modules of a site so that they compress well. They behave as before.

use std::fs;
use std::path::Path;
use std::thread;

use anyhow::{Context, Result};
use site::files;

use crate::sections::Sections;
use crate::{imports, order};

/// The modules that a visitor and the reader of a link wait for.
const AWAITED: [&str; 2] = ["page_bg.wasm", "recorder_bg.wasm"];
/// The end of the name of a module that has a script.
const BOUND: &str = "_bg.wasm";

/// Rewrites each module in a folder, and its script.
///
/// # Errors
/// A file cannot be read or written, or is no module.
pub fn shrink_all(folder: &Path) -> Result<()> {
    let paths = files::list(folder)?;
    let names = paths.iter().filter_map(|path| path.to_str());
    thread::scope(|scope| {
        let threads: Vec<_> = names
            .filter(|name| name.ends_with(".wasm"))
            .map(|name| scope.spawn(move || shrink(folder, name).with_context(|| format!("{name} cannot be shrunk"))))
            .collect();
        let mut threads = threads.into_iter();
        threads.try_for_each(|thread| thread.join().expect("shrinking does not panic"))
    })
}

fn shrink(folder: &Path, name: &str) -> Result<()> {
    let path = folder.join(name);
    let mut module = Sections::parse(&fs::read(&path)?)?;
    let bytes = if let Some(stem) = name.strip_suffix(BOUND) {
        let script = folder.join(stem).with_extension("js");
        files::write(&script, &imports::shorten(&mut module, &files::read(&script)?)?)?;
        if AWAITED.contains(&name) { order::by_likeness(&module)? } else { module.encode() }
    } else {
        order::unchanged(&module)?
    };
    Ok(fs::write(path, bytes)?)
}

#[cfg(test)]
mod tests {
    use wasm_encoder::{
        CodeSection, EntityType, ExportKind, ExportSection, Function, FunctionSection, ImportSection, MemorySection,
        MemoryType, Module, SectionId, TypeSection,
    };
    use wasmparser::{Export, FunctionBody, Imports, Operator};

    use super::*;

    /// Returns a module with two imports and three functions. The first and the third are
    /// similar. The second is exported and calls the third.
    fn example() -> Sections {
        let mut types = TypeSection::new();
        types.ty().function([], []);
        let mut imports = ImportSection::new();
        for name in ["__wbg_new_bb74001155cb8ca8", "load"] {
            imports.import("glue", name, EntityType::Function(0));
        }
        let (mut functions, mut code) = (FunctionSection::new(), CodeSection::new());
        for (constant, callee) in [(i64::MAX, 0), (7, 4), (i64::MAX, 1)] {
            let mut function = Function::new([]);
            function.instructions().call(callee).i64_const(constant).drop().end();
            functions.function(0);
            code.function(&function);
        }
        let mut memories = MemorySection::new();
        memories.memory(MemoryType { minimum: 1, maximum: None, memory64: false, shared: false, page_size_log2: None });
        let mut exports = ExportSection::new();
        exports.export("run", ExportKind::Func, 3);
        let mut module = Module::new();
        module.section(&types).section(&imports).section(&functions);
        module.section(&memories).section(&exports).section(&code);
        Sections::parse(&module.finish()).unwrap()
    }

    #[test]
    fn imports_get_the_same_short_names_in_module_and_script() {
        let mut module = example();
        let script = imports::shorten(&mut module, "__wbg_new_bb74001155cb8ca8: __wbg_init(), load:").unwrap();
        assert_eq!(script, "_0: __wbg_init(), load:");
        let imports = module.items::<Imports>(SectionId::Import).unwrap().into_imports();
        let names: Vec<&str> = imports.map(|import| import.unwrap().name).collect();
        assert_eq!(names, ["_0", "load"]);
    }

    #[test]
    fn calls_and_exports_follow_a_function_that_moves() {
        let module = Sections::parse(&order::by_likeness(&example()).unwrap()).unwrap();
        let bodies = module.items::<FunctionBody>(SectionId::Code).unwrap().into_iter();
        let calls: Vec<Operator> =
            bodies.map(|body| body.unwrap().get_operators_reader().unwrap().read().unwrap()).collect();
        assert_eq!(calls, [0, 1, 3].map(|function_index| Operator::Call { function_index }));
        let export = module.items::<Export>(SectionId::Export).unwrap().into_iter().next();
        assert_eq!(export.unwrap().unwrap().index, 4);
    }
}
