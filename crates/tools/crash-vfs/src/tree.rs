//! The files and folders of a disk. As in Unix, the data of a file is separate from its name, so each can be lost without the other.

use std::collections::BTreeMap;

use crate::Step;

/// The number of a file or folder. The top folder has 0.
type Inode = usize;
/// A folder, and a name in it.
type Name<'a> = (Inode, &'a str);

/// All files and folders.
#[derive(Clone, Debug)]
pub(crate) struct Tree {
    /// The bytes of each inode. A folder has none.
    data: Vec<Vec<u8>>,
    names: BTreeMap<(Inode, String), Inode>,
}

/// A step with inodes in the place of its paths.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Change<'a> {
    Write(Inode, usize, &'a [u8]),
    Truncate(Inode, usize),
    Flush(Inode),
    /// A flush has failed.
    Forget(Inode),
    /// The inode gets this name, and loses its old one.
    Link(Name<'a>, Inode),
    Unlink(Name<'a>),
}

impl Change<'_> {
    /// Returns the inode whose flush makes this change durable.
    pub(crate) fn inode(self) -> Inode {
        match self {
            Change::Write(inode, ..) | Change::Truncate(inode, _) | Change::Flush(inode) | Change::Forget(inode) => {
                inode
            }
            Change::Link((folder, _), _) | Change::Unlink((folder, _)) => folder,
        }
    }
}

impl Default for Tree {
    fn default() -> Tree {
        Tree { data: vec![Vec::new()], names: BTreeMap::new() }
    }
}

impl Tree {
    /// Returns a tree with the same inodes, without their names and data.
    pub(crate) fn emptied(&self) -> Tree {
        Tree { data: vec![Vec::new(); self.data.len()], names: BTreeMap::new() }
    }

    /// Returns the bytes of a file.
    pub(crate) fn get(&self, path: &str) -> Option<&Vec<u8>> {
        self.data.get(self.find(path)?)
    }

    /// Returns the change that a step makes, or `None` if it makes none.
    pub(crate) fn change_of<'a>(&self, step: &'a Step) -> Option<Change<'a>> {
        Some(match step {
            Step::Write { file, at, bytes } => Change::Write(self.find(file)?, *at, bytes),
            Step::Truncate { file, length } => Change::Truncate(self.find(file)?, *length),
            Step::Flush { file } => Change::Flush(self.find(file)?),
            Step::FailedFlush { file } => Change::Forget(self.find(file)?),
            Step::Create { file } => Change::Link(self.name(file)?, self.data.len()),
            Step::Rename { from, to } => Change::Link(self.name(to)?, self.find(from)?),
            Step::Delete { file } => Change::Unlink(self.find(file).and(self.name(file))?),
            Step::Promise(_) => return None,
        })
    }

    pub(crate) fn apply(&mut self, change: Change<'_>) {
        match change {
            Change::Write(inode, at, bytes) => {
                let (there, end) = (&mut self.data[inode], at + bytes.len());
                there.extend(vec![0; end.saturating_sub(there.len())]);
                there[at..end].copy_from_slice(bytes);
            }
            Change::Truncate(inode, length) => self.data[inode].resize(length, 0),
            Change::Flush(_) | Change::Forget(_) => {}
            Change::Link((folder, name), inode) => {
                self.data.resize(self.data.len().max(inode + 1), Vec::new());
                self.names.retain(|_, named| *named != inode);
                self.names.insert((folder, name.to_owned()), inode);
            }
            Change::Unlink((folder, name)) => drop(self.names.remove(&(folder, name.to_owned()))),
        }
    }

    fn find(&self, path: &str) -> Option<Inode> {
        let mut names = path.split('/').filter(|name| !name.is_empty());
        names.try_fold(0, |folder, name| self.names.get(&(folder, name.to_owned())).copied())
    }

    fn name<'a>(&self, path: &'a str) -> Option<Name<'a>> {
        let (folder, name) = split(path);
        Some((self.find(folder)?, name))
    }
}

/// Returns the folder of a path, and the name in it.
pub(crate) fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}
