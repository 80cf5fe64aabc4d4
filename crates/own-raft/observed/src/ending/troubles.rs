//! Names the nodes that are slow, unreachable or rejected.

use std::collections::{BTreeMap, BTreeSet};

use super::Statement;
use crate::clock::duration;
use crate::event::{Kind, Node, Objection, Trouble};
use crate::reigns::Reign;
use crate::run::Run;

/// Equal warnings: all about one node, or else those of one node.
#[derive(Default)]
struct Group {
    reporters: BTreeSet<Node>,
    count: usize,
    last_us: i64,
    /// The longest time, and the position of its event. Without times, this is the last event.
    worst: (Option<i64>, usize),
}

/// Returns a statement for each kind of warning, from the event `first` on. Slowness and shutdowns count at any time, and anything else
/// from `since_us` on.
pub(super) fn sum_up(run: &Run, reigns: &[Reign], first: usize, since_us: i64) -> Vec<Statement> {
    let mut groups: BTreeMap<(Trouble, Option<Node>), Group> = BTreeMap::new();
    let leaders = BTreeSet::from_iter(reigns.iter().map(|reign| reign.node));
    let speakers = BTreeSet::from_iter(run.events.iter().filter_map(|event| event.node));
    for (position, event) in run.events.iter().enumerate().skip(first) {
        if let Kind::Start { .. } = event.kind {
            groups.remove(&(Trouble::Shutdown, event.node));
        }
        let (Some(mut node), &Kind::Trouble(trouble, us)) = (event.node, &event.kind) else {
            continue;
        };
        let key = match trouble {
            Trouble::SlowDisk | Trouble::LateHeartbeat | Trouble::SlowRequest | Trouble::Shutdown => {
                (trouble, event.node)
            }
            _ if event.at_us < since_us => continue,
            // A node that shuts down closes its connections itself.
            Trouble::Unreachable(_) if groups.contains_key(&(Trouble::Shutdown, event.node)) => continue,
            // The list of leaders tells the first, and the voter's own line the second.
            Trouble::NoLeader(Some(leader)) if leaders.contains(&leader) => continue,
            Trouble::RejectedBy(voter) if speakers.contains(&voter) => continue,
            Trouble::RejectedBy(voter) => {
                (Trouble::Rejects(std::mem::replace(&mut node, voter), Objection::Unknown), None)
            }
            Trouble::Unreachable(Some(_)) | Trouble::NoLeader(_) | Trouble::Rejects(..) | Trouble::NoAnswer(_) => {
                (trouble, None)
            }
            _ => (trouble, event.node),
        };
        let group = groups.entry(key).or_default();
        group.reporters.insert(node);
        (group.count, group.last_us, group.worst) = (group.count + 1, event.at_us, group.worst.max((us, position)));
    }
    let statement = |(&(trouble, _), group): (&(Trouble, _), &Group)| {
        let reporters = Vec::from_iter(group.reporters.iter().map(|node| run.name(*node))).join(", ");
        let (what, count, at) = (sentence(run, &reporters, trouble)?, group.count, run.clock.text(group.last_us));
        let extent = match (count, group.worst.0.map(duration)) {
            (1, None) => format!("Once, at {at}."),
            (1, Some(time)) => format!("Once, with {time}, at {at}."),
            (_, None) => format!("{count} times, last at {at}."),
            (_, Some(time)) => format!("{count} times, with up to {time}, last at {at}."),
        };
        Some(Statement { text: format!("{what} {extent}"), event: Some(group.worst.1) })
    };
    groups.iter().filter_map(statement).collect()
}

/// `name` lists the nodes that have written the warning. Returns `None` for what other sentences say.
fn sentence(run: &Run, name: &str, trouble: Trouble) -> Option<String> {
    let rejection = |candidate: &str, objection| match objection {
        Objection::NoMember => format!("{candidate} was rejected by {name}, as no member that votes."),
        Objection::HasLeader => format!("{candidate} was rejected by {name}, because there still was a leader."),
        Objection::WorseLog => format!("{candidate} was rejected by {name}, because its log was behind."),
        Objection::Unknown => format!("{candidate} got no vote from {name}."),
    };
    Some(match trouble {
        Trouble::SlowDisk => format!("The disk of {name} was slow."),
        Trouble::LateHeartbeat => format!("{name} was late with its heartbeats."),
        Trouble::SlowRequest => format!("{name} was slow to answer requests."),
        Trouble::Unreachable(Some(peer)) => format!("{} was unreachable for {name}.", run.name(peer)),
        Trouble::Unreachable(None) => format!("{name} lost the connection to a peer."),
        Trouble::ClockDrift => format!("The clock of {name} differed from that of a peer."),
        Trouble::Shutdown => format!("{name} was told to shut down."),
        Trouble::NoLeader(Some(leader)) => format!("{name} lost contact with the leader {}.", run.name(leader)),
        Trouble::Rejects(candidate, objection) => rejection(run.name(candidate), objection),
        Trouble::NoAnswer(peer) => format!("{} has not answered a request of {name} for its vote.", run.name(peer)),
        Trouble::NoVoter => format!("{name} did not count itself as a member that votes."),
        Trouble::OtherCluster => format!("{name} met a node that belongs to another cluster."),
        Trouble::NoHeartbeat | Trouble::NoLeader(None) | Trouble::RejectedBy(_) => return None,
    })
}
