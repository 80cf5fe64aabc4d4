//! Gives files the short names by which people know their nodes.

use crate::files::Files;

/// The endings that say nothing about a node.
const ENDINGS: [&str; 7] = [".gz", ".log", ".txt", ".out", ".json", ".jsonl", ".ndjson"];

/// Returns for each of these files the part of its path in which it differs from the others: `n1` for `run/n1/etcd.log`.
pub(crate) fn short_names(files: &Files, which: &[u32]) -> Vec<String> {
    let parts_of = |file: &u32| {
        let name = files.all[*file as usize].name.as_str();
        let name = ENDINGS
            .iter()
            .fold(name, |name, ending| name.strip_suffix(ending).unwrap_or(name));
        name.split(['/', '\\']).collect::<Vec<_>>()
    };
    let mut paths: Vec<Vec<&str>> = which.iter().map(parts_of).collect();
    while paths.iter().all(|path| path.len() > 1 && path[0] == paths[0][0]) && !paths.is_empty() {
        paths.iter_mut().for_each(|path| drop(path.drain(..1)));
    }
    while paths
        .iter()
        .all(|path| path.len() > 1 && path.last() == paths[0].last())
        && !paths.is_empty()
    {
        paths.iter_mut().for_each(|path| path.truncate(path.len() - 1));
    }
    paths.iter().map(|path| path.join("/")).collect()
}
