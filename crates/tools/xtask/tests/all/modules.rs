//! Finds out which modules of a crate depend on each other.
//!
//! [`Modules::read`] reads the source files as tokens. So it finds every path: in `use` lines, in code and in the
//! arguments of macros, but not in comments. Code that is only compiled for tests is ignored.

use std::collections::{BTreeMap, BTreeSet};

use proc_macro2::{Delimiter, Span, TokenStream, TokenTree};

/// The path of a module or an item in its crate: `["raft", "log"]` means `crate::raft::log`, and `[]` the root of the
/// crate.
pub(crate) type Path = Vec<String>;

/// The modules of one crate.
#[derive(Default)]
pub(crate) struct Modules(BTreeMap<Path, Module>);

#[derive(Default)]
struct Module {
    /// The path of its source file in `src`.
    file: String,
    /// The names of its items.
    items: BTreeSet<String>,
    /// The paths in its `use` lines.
    imports: Vec<Reference>,
    /// All paths in it that begin with `crate`, `self` or `super`.
    references: Vec<Reference>,
}

/// A path in the source code.
struct Reference {
    /// The path as it is written, so it can begin with `crate`, `self` or `super`.
    path: Path,
    /// The name that a `use` line gives to the item. `*` means all items of the module `path`.
    name: String,
    line: usize,
}

/// A use of another module.
pub(crate) struct Dependency {
    /// The module that contains the reference.
    pub(crate) from: Path,
    /// The module that defines the item.
    pub(crate) to: Path,
    /// A line for the error message: the place of the reference, its path, and the file that defines the item.
    pub(crate) text: String,
}

/// A source file without the code that is only compiled for tests.
pub(crate) struct Code {
    tokens: Vec<Token>,
    /// The number of lines.
    pub(crate) lines: usize,
}

struct Token {
    text: String,
    line: usize,
    /// The number of brackets around the token.
    depth: usize,
}

impl Modules {
    /// Reads the source files of a crate. Each has a path in `src`, and a text.
    pub(crate) fn read<'a>(files: impl IntoIterator<Item = (&'a str, &'a str)>) -> Modules {
        let mut modules = Modules::default();
        for (file, text) in files {
            let mut path: Path = file.trim_end_matches(".rs").split('/').map(String::from).collect();
            path.pop_if(|name| ["lib", "main", "mod"].contains(&name.as_str()));
            modules.add(file, &path, &Code::new(text).tokens);
        }
        modules
    }

    /// Reports whether the crate has a module with this path.
    pub(crate) fn contains(&self, path: &[String]) -> bool {
        self.0.contains_key(path)
    }

    /// Returns a dependency for each reference within the crate. A module can also refer to itself.
    pub(crate) fn dependencies(&self) -> Vec<Dependency> {
        let mut dependencies = Vec::new();
        for (from, module) in &self.0 {
            for reference in &module.references {
                let Some(path) = self.absolute(from, &reference.path) else {
                    continue;
                };
                let to = self.owner(&path);
                let (path, file) = (reference.path.join("::"), &self.0[&to].file);
                let text = format!("{}:{}: {path} is in {file}", module.file, reference.line);
                dependencies.push(Dependency { from: from.clone(), to, text });
            }
        }
        dependencies
    }

    /// Adds a module, and the modules that the same file defines inside it.
    fn add(&mut self, file: &str, path: &[String], tokens: &[Token]) {
        let text = |at: usize| tokens.get(at).map_or("", |token| &token.text);
        let depth = tokens.first().map_or(0, |token| token.depth);
        let mut module = Module::default();
        let (mut at, mut macro_end) = (0, 0);
        while at < tokens.len() {
            // A macro can turn everything in its definition or its arguments into items.
            let is_item = tokens[at].depth == depth || at < macro_end;
            match text(at) {
                "mod" if is_item && text(at + 2) == "{" => {
                    let end = closing(tokens, at + 2);
                    self.add(file, &[path, &[text(at + 1).into()]].concat(), &tokens[at + 3..end]);
                    at = end;
                }
                "!" if is_item => macro_end = closing(tokens, at + 1),
                "const" | "enum" | "fn" | "static" | "struct" | "trait" | "type" | "union" if is_item => {
                    module.items.insert(text(at + 1).into());
                }
                "use" if is_item => drop(read_paths(tokens, at + 1, &[], &mut module.imports)),
                "crate" | "self" | "super" if is_separator(tokens, at + 1) => {
                    at = read_paths(tokens, at, &[], &mut module.references);
                    continue;
                }
                _ => {}
            }
            at += 1;
        }
        // A crate may have two roots: `lib.rs` and `main.rs`.
        let known = self.0.entry(path.to_vec()).or_default();
        known.file = file.into();
        known.items.append(&mut module.items);
        known.imports.append(&mut module.imports);
        known.references.append(&mut module.references);
    }

    /// Converts a path in the code of `module` to a path from the root of the crate. Returns `None` if it leads to
    /// another crate.
    fn absolute(&self, module: &[String], path: &[String]) -> Option<Path> {
        let mut absolute = match path[0].as_str() {
            "crate" => Path::new(),
            "self" | "super" => module.to_vec(),
            _ if self.contains(&[module, &path[..1]].concat()) => module.to_vec(),
            _ => return None,
        };
        for name in path {
            match name.as_str() {
                "crate" | "self" => {}
                "super" => drop(absolute.pop()),
                _ => absolute.push(name.clone()),
            }
        }
        Some(absolute)
    }

    /// Returns the module that defines the item at this path from the root.
    ///
    /// An item that a module imports from one of its submodules belongs to the submodule. An item that it imports from
    /// elsewhere counts as its own.
    fn owner(&self, path: &[String]) -> Path {
        let is_module = |depth: &usize| self.contains(&path[..*depth]);
        let depth = (0..=path.len()).rev().find(is_module).unwrap_or(0);
        let (module_path, inside) = path.split_at(depth);
        let (Some(name), Some(module)) = (inside.first(), self.0.get(module_path)) else {
            return module_path.to_vec();
        };
        let submodule = module.imports.iter().find_map(|import| {
            let mut path = self.absolute(module_path, &import.path)?;
            if !path.starts_with(module_path) || path.len() == depth || !self.contains(&path[..=depth]) {
                None
            } else if import.name == "*" {
                path.push(name.clone());
                Some(self.owner(&path)).filter(|owner| self.0[owner].items.contains(name))
            } else {
                (import.name == *name).then(|| self.owner(&path))
            }
        });
        submodule.filter(|_| !module.items.contains(name)).unwrap_or(module_path.to_vec())
    }
}

impl Code {
    /// Reads the text of a source file.
    pub(crate) fn new(text: &str) -> Code {
        const FOR_TESTS: [&str; 7] = ["#", "[", "cfg", "(", "test", ")", "]"];
        let stream: TokenStream = text.parse().expect("a source file consists of valid tokens");
        let (mut tokens, mut lines) = (Vec::new(), text.lines().count());
        flatten(stream, 0, &mut tokens);
        let is_for_tests = |tokens: &[Token]| tokens.iter().map(|token| &token.text).eq(FOR_TESTS);
        while let Some(start) = tokens.windows(FOR_TESTS.len()).position(is_for_tests) {
            let depth = tokens[start].depth;
            let ends = |token: &Token| token.depth == depth && ["}", ";"].contains(&token.text.as_str());
            let length = tokens[start..].iter().position(ends);
            let end = start + length.expect("the attribute is followed by a complete item");
            lines -= tokens[end].line + 1 - tokens[start].line;
            tokens.drain(start..=end);
        }
        Code { tokens, lines }
    }
}

/// Appends the tokens of a stream and of its groups to `tokens`.
fn flatten(stream: TokenStream, depth: usize, tokens: &mut Vec<Token>) {
    let token = |text: &str, span: Span| Token { text: text.into(), line: span.start().line, depth };
    for tree in stream {
        let TokenTree::Group(group) = tree else {
            tokens.push(token(&tree.to_string(), tree.span()));
            continue;
        };
        let (open, close) = match group.delimiter() {
            Delimiter::Brace => ("{", "}"),
            Delimiter::Bracket => ("[", "]"),
            Delimiter::Parenthesis | Delimiter::None => ("(", ")"),
        };
        tokens.push(token(open, group.span_open()));
        flatten(group.stream(), depth + 1, tokens);
        tokens.push(token(close, group.span_close()));
    }
}

/// Returns the position of the bracket that closes the first one at `open` or after it.
fn closing(tokens: &[Token], open: usize) -> usize {
    let closes = |token: &Token| token.depth == tokens[open].depth && ["}", "]", ")"].contains(&token.text.as_str());
    open + tokens[open..].iter().position(closes).expect("every bracket is closed")
}

/// Reports whether `::` begins at this position.
fn is_separator(tokens: &[Token], at: usize) -> bool {
    tokens.get(at..at + 2).is_some_and(|pair| pair.iter().all(|token| token.text == ":"))
}

/// Adds the path that begins at `at` to `found`; in a `use` line with braces, all of its paths. Returns the position
/// after them. `before` is the part of the path in front of the braces.
fn read_paths(tokens: &[Token], mut at: usize, before: &[String], found: &mut Vec<Reference>) -> usize {
    let mut path = before.to_vec();
    loop {
        match tokens[at].text.as_str() {
            "{" => {
                let end = closing(tokens, at);
                at += 1;
                while at < end {
                    at = read_paths(tokens, at, &path, found) + 1;
                }
                return end + 1;
            }
            "*" => break,
            name => path.push(name.into()),
        }
        // In a call such as `f::<u8>()`, types follow the `::`.
        if !is_separator(tokens, at + 1) || tokens[at + 3].text == "<" {
            break;
        }
        at += 3;
    }
    path.pop_if(|name| name == "self" && !before.is_empty());
    let line = tokens[at].line;
    let mut name = if tokens[at].text == "*" { "*".into() } else { path[path.len() - 1].clone() };
    if let Some([word, new_name]) = tokens.get(at + 1..at + 3)
        && word.text == "as"
    {
        name = new_name.text.clone();
        at += 2;
    }
    found.push(Reference { path, name, line });
    at + 1
}
