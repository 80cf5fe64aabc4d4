//! Gives files the short names by which people know their nodes.

use std::collections::{BTreeMap, HashMap};

use crate::files::Files;

/// The endings that say nothing about a node.
const ENDINGS: [&str; 7] = [".gz", ".log", ".txt", ".out", ".json", ".jsonl", ".ndjson"];

/// Returns for each of these files the part of its path in which it differs from the others: `n1` for `run/n1/etcd.log`.
pub(crate) fn short_names(files: &Files, which: &[u32]) -> Vec<String> {
    let parts_of = |file: &u32| {
        let name = files.all[*file as usize].name.as_str();
        let name = ENDINGS.iter().fold(name, |name, ending| name.trim_suffix(ending));
        name.split(['/', '\\']).collect::<Vec<_>>()
    };
    let mut paths: Vec<Vec<&str>> = which.iter().map(parts_of).collect();
    while paths.iter().all(|path| path.len() > 1 && path[0] == paths[0][0]) && !paths.is_empty() {
        paths.iter_mut().for_each(|path| drop(path.drain(..1)));
    }
    while paths.iter().all(|path| path.len() > 1 && path.last() == paths[0].last()) && !paths.is_empty() {
        paths.iter_mut().for_each(|path| path.truncate(path.len() - 1));
    }
    paths.iter().map(|path| path.join("/")).collect()
}

/// Returns the parts of each log, oldest first: `n1.log.2.gz`, `n1.log.1`, `n1.log`. Without `n1.log`, the numbers may be those of nodes.
pub(crate) fn rotations(files: &Files, which: &[u32]) -> Vec<Vec<u32>> {
    let name = |file: u32| files.all[file as usize].name.as_str();
    let by_name: HashMap<&str, u32> = which.iter().map(|file| (name(*file), *file)).collect();
    let mut logs: BTreeMap<u32, Vec<(u64, u32)>> = BTreeMap::new();
    for file in which {
        let numbered = name(*file).trim_end_matches(".gz").rsplit_once('.');
        let older = numbered.and_then(|(base, age)| Some((*by_name.get(base)?, age.parse().ok()?)));
        let (newest, age) = older.unwrap_or((*file, 0));
        logs.entry(newest).or_default().push((age, *file));
    }
    let in_order = |mut parts: Vec<(u64, u32)>| {
        parts.sort_unstable();
        parts.into_iter().rev().map(|(_, file)| file).collect()
    };
    logs.into_values().map(in_order).collect()
}
