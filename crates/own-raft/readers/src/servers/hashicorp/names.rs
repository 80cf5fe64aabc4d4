//! Finds the nodes that a line of hashicorp/raft names. A node has an id and an address, and lines use either.

use observed::Node;

use crate::servers::cluster::{Cluster, Sentence};
use crate::values::{after, field};

pub(super) fn is_json(line: &str) -> bool {
    line.contains("@message")
}

/// Returns the peer that a line names: as an object, as `{Voter ID ADDRESS}`, in a field, or as the next word.
pub(super) fn peer(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<Node> {
    if let Some((id, at)) = field(it.after, "ID").zip(field(it.after, "Address")) {
        return Some(server_named(id, at, cluster));
    }
    if let Some(server) = ["{Voter ", "{Nonvoter ", "{Staging "].into_iter().find_map(|start| after(it.after, start)) {
        let (id, at) = server.split_once('}')?.0.split_once(' ')?;
        return Some(server_named(id, at, cluster));
    }
    let next_word =
        it.after.strip_prefix(' ').and_then(|rest| rest.split(' ').find(|word| !["to", "peer"].contains(word)));
    in_field(it, &["server-id", "peer"], cluster).or_else(|| Some(address(next_word?.trim_end_matches(':'), cluster)))
}

/// Returns the node in the first of these fields that has a value.
pub(super) fn in_field(it: &Sentence<'_>, keys: &[&str], cluster: &mut Cluster) -> Option<Node> {
    let mut values = keys.iter().filter_map(|key| field(it.after, key));
    Some(address(values.find(|value| value.starts_with(|sign: char| !"{<".contains(sign)))?, cluster))
}

/// Returns the node in the quotes after these words, as earlier versions name it.
pub(super) fn in_quotes(it: &Sentence<'_>, words: &str, cluster: &mut Cluster) -> Option<Node> {
    let (name, _) = after(it.after, words)?.strip_prefix('"')?.split_once('"')?;
    (!name.is_empty()).then(|| address(name, cluster))
}

/// Returns the node with an address or an id.
pub(super) fn address(text: &str, cluster: &mut Cluster) -> Node {
    cluster.builder.node(&text.replace("localhost:", "127.0.0.1:"))
}

pub(super) fn server_named(id: &str, at: &str, cluster: &mut Cluster) -> Node {
    let (id, node) = (address(id, cluster), address(at, cluster));
    cluster.builder.merge(id, node);
    node
}

/// Returns the node that has written a line about a role.
pub(super) fn speaker(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<Node> {
    let own = after(it.text, "Node at ").and_then(|rest| rest.split_once(" ["));
    let own = own.map(|(own, _)| own.replace("localhost:", "127.0.0.1:"));
    // All nodes of a cluster can listen at the same such address.
    let is_shared = |own: &String| ["0.0.0.0:", "[::]:", ":"].iter().any(|any| own.starts_with(any));
    if !is_json(it.text) {
        let own = own?;
        let own = if is_shared(&own) { format!("{own} #{}", cluster.stream().file + 1) } else { own };
        return Some(cluster.speaker(&own));
    }
    let node = cluster.stream().node?;
    let same = match own.filter(|own| !is_shared(own)) {
        Some(own) => cluster.builder.node(&own),
        // Two excerpts of one log can overlap. The line has its microsecond.
        None if it.phrase == "entering leader state" => {
            *cluster.leader_lines.entry(it.after.to_owned()).or_insert(node)
        }
        None => node,
    };
    cluster.builder.merge(node, same);
    Some(node)
}
