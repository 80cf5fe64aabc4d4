//! Collects the claims of one explanation. Each rule adds a claim, and then calls the rule for its cause.

mod alterations;
mod calls;
mod clocks;
mod detours;
mod entries;
mod items;
mod obstacles;
mod roles;
mod sentences;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use node::Node;
use raft_core::{Duration, Instant, NodeId};
use recorder::Recording;
use story::Sentence;
use story::cluster::Cluster;
use timeline::EventIndex;
use trace::Alteration;

pub(super) use self::items::Wanted;
use self::sentences::Subject;
use super::claim::{Claim, Link, Message, Phase};
use super::past::{Past, Since, Step};
use super::topic::Topic;

/// The most claims of an explanation.
const LINKS_MAX: usize = 16;
/// The most starts of a node through which a value on its disk is followed.
const STARTS_MAX: usize = 32;

/// The claims that explain a topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reasons {
    /// The answer, and then its causes. There is at least one.
    pub links: Vec<Link>,
    /// For a client call: where its time went.
    pub parts: Vec<(Phase, Duration)>,
}

struct Chain<'a> {
    recording: &'a Recording,
    reasons: Reasons,
    /// The clusters at the instants that were diagnosed so far.
    clusters: RefCell<BTreeMap<Instant, Rc<Cluster>>>,
}

/// Explains a topic at an instant of the shown run.
pub(super) fn follow(recording: &Recording, topic: &Topic, at: Instant) -> Result<Reasons, String> {
    let mut chain = Chain::new(recording);
    let members = chain.members(at);
    let follower = match *topic {
        Topic::NextIndex(_, follower) => Some(follower),
        _ => None,
    };
    if let Some(unknown) = topic.node().into_iter().chain(follower).find(|id| !members.contains(id)) {
        let (id, count) = (unknown.0, members.len());
        return Err(format!("there is no node {id}; nodes are numbered from 1 to {count}"));
    }
    match *topic {
        Topic::Cluster => chain.headline(at),
        Topic::State(node) => chain.state(node, at),
        Topic::Role(node) => chain.present_role(node, at),
        Topic::Leads(node) => chain.leadership(node, at),
        Topic::Term(node) => chain.term(node, at),
        Topic::Vote(node) => chain.vote(node, at),
        Topic::Timer(node) => chain.timer(node, at),
        Topic::CommitIndex(node) => chain.commit_index(node, at),
        Topic::Entry(node, index) => chain.entry(node, index, at),
        Topic::Overwritten(node, index) => chain.overwritten_entry(node, index, at),
        Topic::Committed(Some(node), index) => chain.filled_entry(node, index, at),
        Topic::Committed(None, index) => chain.commitment(None, index, at),
        Topic::NextIndex(leader, follower) => chain.next_index(leader, follower, at),
        Topic::Occurrence(node, queue, item, number) => chain.occurrence(node, Wanted(Some(queue), item), number, at),
        Topic::Item(node, queue, item) => chain.item(node, queue, item, at),
        Topic::NothingLost(node) => chain.nothing_lost(node, at),
        Topic::Detour(ref operation) => chain.detour(operation, at)?,
        Topic::CaughtUp(node, index) => chain.catching_up(node, index, at),
        Topic::Verdict => chain.verdict(at),
        Topic::Call(which, ref operation) => chain.call(which, operation.as_ref(), at)?,
    }
    if chain.reasons.links.is_empty() {
        // The disk of a node that is down can have been wiped or replaced.
        let id = topic.node().unwrap_or(members[0]);
        if chain.running(id, at).is_some() {
            chain.add(at, Claim::NotRecorded(id));
        }
    }
    Ok(chain.reasons)
}

/// Explains a sentence of the shown run. Returns `None` if the recording has no cause for it.
pub(super) fn follow_sentence(recording: &Recording, sentence: &Sentence) -> Option<(Subject, Reasons)> {
    let mut chain = Chain::new(recording);
    let subject = chain.sentence(sentence)?;
    (!chain.reasons.links.is_empty()).then_some((subject, chain.reasons))
}

impl<'a> Chain<'a> {
    fn new(recording: &'a Recording) -> Chain<'a> {
        Chain { recording, reasons: Reasons::default(), clusters: RefCell::default() }
    }

    fn past(&self, node: NodeId) -> Past<'a> {
        Past::of(self.recording, node)
    }

    /// Returns a node at an instant, if it ran.
    fn node(&self, id: NodeId, at: Instant) -> Option<Node> {
        self.past(id).node_at(at)
    }

    /// Returns a node at an instant. If it is down, returns it as it would start from its disk.
    fn node_or_disk(&self, id: NodeId, at: Instant) -> Option<Node> {
        let disk = || self.recording.disk_at(self.recording.run_shown(), id, at);
        self.node(id, at).or_else(|| Some(disk()?.starts_as))
    }

    /// Returns a running node. If it is down, adds why.
    fn running(&mut self, id: NodeId, at: Instant) -> Option<Node> {
        let node = self.node(id, at);
        if node.is_none() {
            self.add(at, Claim::IsDown(id));
            self.crash(id, at);
        }
        node
    }

    fn index(&self, at: Instant) -> &'a EventIndex {
        &self.recording.run_at(self.recording.run_shown(), at).event_index
    }

    fn members(&self, at: Instant) -> Vec<NodeId> {
        let run = self.recording.run_at(self.recording.run_shown(), at);
        run.checked_run.tape.members_at(at)
    }

    /// Returns the cluster at an instant, for the [diagnosis](story::diagnosis).
    fn cluster(&self, at: Instant) -> Rc<Cluster> {
        let mut clusters = self.clusters.borrow_mut();
        let cluster = clusters.entry(at);
        Rc::clone(cluster.or_insert_with(|| Rc::new(self.recording.cluster_at(at))))
    }

    /// Returns the node that the page names as the leader.
    fn leader(&self, at: Instant) -> Option<Node> {
        self.node(self.cluster(at).leader()?.id, at)
    }

    /// Returns the step in which `holds` became true of a node. If no step did, adds where the chain ends.
    fn step(&mut self, id: NodeId, at: Instant, holds: impl Fn(&Node) -> bool) -> Option<Step> {
        self.step_after(id, at, Instant(0), holds)
    }

    /// Does the same for a value that can have been true before, up to `floor`.
    fn step_after(&mut self, id: NodeId, at: Instant, floor: Instant, holds: impl Fn(&Node) -> bool) -> Option<Step> {
        match self.past(id).since(at, floor, holds).filter(|_| !self.is_full())? {
            Since::Step(step) => return Some(*step),
            Since::Start(at) => {
                self.add(at, Claim::Started(id));
                self.alteration(at, |made, it| made == at && matches!(it, Alteration::CutLog(of, _) if of == id));
            }
            Since::Unrecorded(at) => self.add(at, Claim::NotRecorded(id)),
        }
        None
    }

    /// Does the same for a value that survives a crash, and follows it through the node's starts.
    fn durable_step(&mut self, id: NodeId, mut at: Instant, holds: impl Fn(&Node) -> bool) -> Option<Step> {
        let past = self.past(id);
        for starts in 0..STARTS_MAX {
            match past.since(at, Instant(0), &holds).filter(|_| !self.is_full())? {
                Since::Step(step) => return Some(*step),
                Since::Start(started) => {
                    if starts == 0 {
                        self.add(started, Claim::ReadFromDisk(id));
                    }
                    at = Instant(started.0.checked_sub(1)?);
                }
                Since::Unrecorded(at) => {
                    self.add(at, Claim::NotRecorded(id));
                    break;
                }
            }
        }
        None
    }

    fn is_full(&self) -> bool {
        self.reasons.links.len() >= LINKS_MAX
    }

    fn add(&mut self, at: Instant, claim: Claim) {
        let (term, message) = (None, None);
        self.add_link(Link { at, claim, term, message });
    }

    /// Adds a claim about a step, and returns its message again.
    fn add_step(&mut self, step: &Step, message: Option<Message>, claim: Claim) -> Option<Message> {
        let (at, term) = (step.at(), Some(step.node.view().term));
        self.add_link(Link { at, claim, term, message });
        message
    }

    /// Adds a claim, unless another branch of the explanation has led to it before.
    fn add_link(&mut self, link: Link) {
        if !self.is_full() && !self.reasons.links.contains(&link) {
            self.reasons.links.push(link);
        }
    }

    /// Explains the verdict on the whole run.
    fn verdict(&mut self, at: Instant) {
        let verdict = self.recording.verdict();
        let harms = Vec::from_iter(verdict.harms());
        let Some((violated, text)) = verdict.violation.map(|first| (first.at, first.to_string())) else {
            match verdict.unjudged {
                Some(why) => self.add(at, Claim::Checkers(why)),
                None => self.add(at, Claim::Held(verdict.committed, verdict.judged)),
            }
            verdict.calls_unjudged.into_iter().for_each(|why| self.add(at, Claim::Checkers(why)));
            verdict.wrong_step.into_iter().for_each(|(at, text)| self.add(at, Claim::Checkers(text)));
            return self.latest_alterations(at);
        };
        for text in [Some(text), verdict.lost_write, verdict.cause].into_iter().flatten() {
            self.add(violated, Claim::Checkers(text));
        }
        verdict.wrong_step.into_iter().for_each(|(at, text)| self.add(at, Claim::Checkers(text)));
        for (at, harm) in harms {
            let page_protocol::Harm::TwoLeaders { term, first, second } = harm else {
                self.add(at, Claim::Checkers(harm.to_string()));
                continue;
            };
            for (node, reign) in self.index(violated).reigns(Instant(0)) {
                if reign.term == term && [first, second].contains(&node) {
                    self.victory(node, term, reign.from);
                }
            }
        }
        self.latest_alterations(violated);
        self.lasting_faults(violated);
    }
}
