//! What an action means for the cluster that it finds, and its names.

use ftqueue::{Operation, Read, Write};
use node::protocol::{AdminRequest, MessageAction};
use raft_core::{NodeId, Standing};

use super::wording::{name, named};
use crate::cluster::Cluster;
use crate::diagnosis::strength;
use crate::journal::{Author, JournalAction, Setting, ToldAct};
use crate::members::goals;
use crate::write_words;

/// The acts of one action, which are all of one kind.
#[derive(Debug)]
pub(super) struct Gesture {
    pub(super) first: ToldAct,
    /// The nodes that the actions name, in ascending order. Empty for links and calls.
    pub(super) nodes: Vec<NodeId>,
    /// The new settings.
    pub(super) settings: Vec<Setting>,
    /// The directions of links that were not cut before.
    pub(super) cuts: Vec<(NodeId, NodeId)>,
    /// The directions of links that are no longer cut.
    pub(super) repaired: Vec<(NodeId, NodeId)>,
    /// Whether a link was repaired.
    pub(super) repairs: bool,
    /// Whether a link that it does not name is cut.
    leaves_cuts: bool,
    /// The node that the cuts separate from all others, if they do nothing else.
    pub(super) isolated: Option<NodeId>,
}

impl Gesture {
    /// Returns the gesture of acts that are not carried out yet. There must be at least one.
    pub(super) fn of(acts: &[ToldAct], cluster: &Cluster) -> Gesture {
        // *Split the vote* switches extensions off only while its timers fire.
        let acts = match acts {
            [ToldAct::Set(Setting::Extensions), timers @ .., ToldAct::Set(Setting::Extensions)]
                if matches!(timers, [ToldAct::FireTimer(_), ..]) =>
            {
                timers
            }
            _ => acts,
        };
        let (mut settings, mut cuts, mut repaired) = (Vec::new(), Vec::new(), Vec::new());
        for act in acts {
            match *act {
                ToldAct::Link { from, to, cut: true } if !cluster.is_cut(from, to) => cuts.push((from, to)),
                ToldAct::Link { from, to, cut: false } if cluster.is_cut(from, to) => repaired.push((from, to)),
                ToldAct::Link { from, to, cut: false } => cuts.retain(|cut| *cut != (from, to)),
                ToldAct::Set(setting) if !settings.contains(&setting) => settings.push(setting),
                _ => {}
            }
        }
        let is_cut = |from, to| cluster.is_cut(from, to) || cuts.contains(&(from, to));
        let is_isolated = |id: &NodeId| {
            let mut peers = cluster.members_only().filter(|peer| peer.id != *id);
            repaired.is_empty()
                && cuts.iter().all(|(from, to)| from == id || to == id)
                && peers.all(|peer| is_cut(*id, peer.id) && is_cut(peer.id, *id))
        };
        let mut nodes = cluster.members();
        nodes.retain(|id| acts.iter().any(|act| act.node() == Some(*id)));
        Gesture {
            first: acts[0].clone(),
            nodes,
            settings,
            repairs: !repaired.is_empty(),
            leaves_cuts: cluster.nodes().map(|node| node.cut.len()).sum::<usize>() > repaired.len(),
            isolated: cuts.first().and_then(|&(from, to)| [from, to].into_iter().find(is_isolated)),
            cuts,
            repaired,
        }
    }

    /// Reports whether it cuts a link that was whole.
    pub(super) fn cuts_links(&self) -> bool {
        !self.cuts.is_empty()
    }

    /// Reports whether the others no longer hear from a node because of this gesture.
    pub(super) fn silences(&self, id: NodeId) -> bool {
        let stops = matches!(self.first, ToldAct::Crash(_) | ToldAct::Wipe(_) | ToldAct::SetPaused(_, true));
        (stops && self.nodes.contains(&id)) || self.isolated == Some(id)
    }

    /// Returns the title and the heading of the episode of its action.
    pub(super) fn names(&self, action: &JournalAction, cluster: &Cluster) -> (String, String) {
        let (title, own) = self.own_names(cluster);
        let heading = match &self.first {
            ToldAct::Start(id) if self.nodes.len() == 1 && cluster.node(*id).is_some_and(|node| node.runs()) => {
                format!("{id} crashes and starts again")
            }
            ToldAct::Recover => own,
            _ if action.author == Author::Person => heading_at_cut(action, cluster).unwrap_or(own),
            ToldAct::Call(operation) => format!("A client sends “{}”", name(operation)),
            ToldAct::Link { .. } if self.isolated.is_none() => "The links change".to_owned(),
            ToldAct::Admin(_) => "The cluster is asked for a change".to_owned(),
            _ => title.clone(),
        };
        (title, heading)
    }

    /// Returns the title and the heading for a person's gesture, such as "Node 3 crashes" and "You crashed the leader".
    fn own_names(&self, cluster: &Cluster) -> (String, String) {
        let leader = cluster.leader().map(|leader| leader.id);
        let own = |title: &str, heading: &str| (title.to_owned(), heading.to_owned());
        let nodes = named(&self.nodes);
        let is_one = self.nodes.len() == 1;
        let is_leader = is_one && self.nodes.first() == leader.as_ref();
        match &self.first {
            ToldAct::Crash(_) if is_leader => (format!("{nodes} crashes"), "You crashed the leader".to_owned()),
            ToldAct::Crash(_) if is_one => (format!("{nodes} crashes"), format!("You crashed {nodes}")),
            ToldAct::Crash(_) => (format!("{nodes} crash"), format!("You crashed {nodes}")),
            ToldAct::Start(_) if is_one => (format!("{nodes} starts"), format!("You started {nodes}")),
            ToldAct::Start(_) => (format!("{nodes} start"), format!("You started {} nodes", self.nodes.len())),
            ToldAct::Wipe(_) => (format!("{nodes} wiped"), format!("You wiped the disk of {nodes}")),
            ToldAct::SetPaused(_, true) => (format!("{nodes} paused"), format!("You paused {nodes}")),
            ToldAct::SetPaused(_, false) => (format!("{nodes} resumed"), format!("You resumed {nodes}")),
            ToldAct::FireTimer(_) => (format!("timer of {nodes}"), format!("You fired the timer of {nodes}")),
            ToldAct::Set(Setting::Network { .. }) => own("other network", "You changed the network"),
            ToldAct::Set(Setting::Link { .. }) => own("link changed", "You changed a link"),
            ToldAct::Set(Setting::Timers { .. }) => own("other timers", "You changed the timers"),
            ToldAct::Set(Setting::Rules { .. }) => own("other rules", "You changed the rules"),
            ToldAct::Set(Setting::Extensions) => own("other extensions", "You changed the extensions"),
            ToldAct::GiveUp => own("given up", "You gave up"),
            ToldAct::CancelChange => own("change cancelled", "You cancelled the change"),
            ToldAct::Message(.., MessageAction::Drop) => own("message dropped", "You dropped a message"),
            ToldAct::Message(.., MessageAction::Hold) => own("message held", "You held a message"),
            ToldAct::Message(.., MessageAction::Release) => own("message released", "You released a message"),
            ToldAct::Message(.., MessageAction::Duplicate) => own("message duplicated", "You duplicated a message"),
            ToldAct::Message(.., MessageAction::Deliver) => own("message delivered", "You delivered a message"),
            // The page can also do this without a person.
            ToldAct::Recover => own("recovery", "The cluster was recovered"),
            ToldAct::Link { .. } => match (self.isolated, self.cuts.is_empty(), self.repairs) {
                (Some(id), ..) if Some(id) == leader => {
                    (format!("{id} is cut off"), "You cut off the leader".to_owned())
                }
                (Some(id), ..) => (format!("{id} is cut off"), format!("You cut off {id}")),
                (None, false, false) => own("links cut", "You cut the network"),
                (None, true, true) if !self.leaves_cuts => own("links repaired", "You repaired the network"),
                (None, ..) => own("links set", "You set the links"),
            },
            ToldAct::Call(operation) => {
                let name = name(operation);
                match operation {
                    Operation::Write(write) => write_words::episode(write, name),
                    Operation::Read(Read::Qsize { .. }) => own("size", "You asked for the size"),
                    Operation::Read(_) => own(&name, "You asked a question"),
                }
            }
            ToldAct::Admin(AdminRequest::TransferLeadership(Some(id))) => {
                (format!("handover to {id}"), format!("You asked {id} to lead"))
            }
            ToldAct::Admin(AdminRequest::TransferLeadership(None)) => own("handover", "You asked for another leader"),
            ToldAct::Admin(request) => match goals(request) {
                [(id, Standing::Outside)] if Some(*id) == leader => {
                    (format!("{id} leaves"), "You removed the leader".to_owned())
                }
                [(id, Standing::Outside)] => (format!("{id} leaves"), format!("You removed {id}")),
                [(id, Standing::Learner)] => (format!("{id} as a learner"), format!("You made {id} a learner")),
                [(id, Standing::Voter)] if cluster.configuration().member(*id).is_some() => {
                    (format!("{id} as a voter"), format!("You made {id} a voter"))
                }
                [(id, Standing::Voter)] => (format!("{id} joins"), format!("You added {id}")),
                _ => own("other members", "You changed the members"),
            },
        }
    }
}

/// Returns the heading of a push at a cut, if its larger side is a majority.
fn heading_at_cut(action: &JournalAction, cluster: &Cluster) -> Option<String> {
    let (Operation::Write(Write::Push { item, .. }), [one, other]) = (action.call()?, &cluster.sides()[..]) else {
        return None;
    };
    let large = if one.nodes.len() > other.nodes.len() { one } else { other };
    if one.nodes.len() == other.nodes.len() || !strength(cluster, &large.nodes).is_enough() {
        None
    } else if large.nodes.contains(&action.beside?) {
        Some(format!("You pushed {item} on the large side"))
    } else {
        Some(format!("You pushed {item} on the small side"))
    }
}
