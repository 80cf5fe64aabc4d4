//! Finds how the members go on from an instant. As in the picture of this instant, a click counts even if it had not reached its nodes.

use netem::LinkSettings;
use node::{Node, NodeInput, NodeOutbox};
use page_protocol::Resumed;
use raft_core::{Instant, NodeId, Options};
use story::ToldAct;
use trace::tape::ClusterAt;

use super::Recording;
use crate::recording::shown_nodes::described;
use crate::run::Run;

impl Recording {
    /// Returns every member at an instant of a run: its node as it ran, or as it would start from its disk if it was down; and how it has to
    /// continue. The node is `None` if the recorder has never seen it run.
    pub(in crate::recording) fn members_at(&self, run: &Run, at: Instant) -> Vec<(Option<Node>, Resumed)> {
        let source = self.run_at(run, at);
        let (moment, under_way) = (nodes_as_shown(source, at), source.acts_under_way(at));
        let down = |(id, node): &(NodeId, Option<Node>)| match node {
            Some(_) => None,
            None => Some(self.disk_at(run, *id, at)?.starts_as),
        };
        let down: Vec<Option<Node>> = moment.nodes.iter().map(down).collect();
        let (rules, options) = (self.rules_at(run, &moment), self.options_at(run, &moment));
        let resumed = |((id, node), last): (&(NodeId, Option<Node>), &Option<Node>)| Resumed {
            id: *id,
            runs: node.is_some(),
            paused: node.as_ref().is_some_and(Node::is_paused),
            cut: moment.cut_from(*id, last.as_ref()),
            rules,
            options: Options {
                empty_disk: node
                    .as_ref()
                    .or(last.as_ref())
                    .map_or(options.empty_disk, |node| node.options().empty_disk),
                ..options.clone()
            },
            from: None,
            disk: last.as_ref().map(|node| Box::new(described(*id, node))),
        };
        let mut resumed: Vec<Resumed> = moment.nodes.iter().zip(&down).map(resumed).collect();
        for member in &mut resumed {
            under_way.iter().for_each(|act| complete(member, act));
        }
        let nodes = moment.nodes.into_iter().zip(down).map(|((_, node), last)| node.or(last));
        let mut nodes = Vec::from_iter(nodes);
        for (node, own) in nodes.iter_mut().zip(&resumed) {
            if let Some(node) = node.as_mut().filter(|_| own.runs) {
                align(node, own, &resumed);
            }
        }
        nodes.into_iter().zip(resumed).collect()
    }
}

/// Returns the nodes at an instant of a run's own tape. Those whose crash is under way are down.
pub(super) fn nodes_as_shown(run: &Run, at: Instant) -> ClusterAt {
    let mut moment = run.checked_run.tape.cluster_at(at);
    let under_way = run.acts_under_way(at);
    for (id, node) in &mut moment.nodes {
        if under_way.contains(&&ToldAct::Crash(*id)) {
            *node = None;
        }
    }
    moment
}

/// Gives a node the cuts, the rules and the extensions that the page will show. It continues from its state, so nothing else tells it.
fn align(node: &mut Node, own: &Resumed, all: &[Resumed]) {
    let mut inputs = Vec::new();
    for (peer, settings) in node.links() {
        let cut = own.cut.contains(&peer);
        if cut != settings.cut {
            let settings = LinkSettings { cut, ..settings };
            inputs.push(NodeInput::SetLink { peer, settings });
        }
    }
    for sender in all.iter().filter(|sender| sender.id != own.id) {
        let (peer, cut) = (sender.id, sender.cut.contains(&own.id));
        inputs.push(NodeInput::SetInbound { peer, cut });
    }
    if node.rules() != own.rules {
        inputs.push(NodeInput::SetRules(own.rules));
    }
    if node.options().features != own.options.features {
        inputs.push(NodeInput::SetOptions(Box::new(own.options.clone())));
    }
    for input in inputs {
        node.handle_input(node.now(), input, &mut NodeOutbox::default());
    }
}

/// Applies a pause or a change of a link to a member.
fn complete(member: &mut Resumed, act: &ToldAct) {
    match *act {
        ToldAct::SetPaused(id, true) if id == member.id => member.paused = member.runs,
        ToldAct::Link { from, to, cut } if from == member.id => {
            member.cut.retain(|peer| *peer != to);
            member.cut.extend(cut.then_some(to));
            member.cut.sort_unstable();
        }
        _ => {}
    }
}
