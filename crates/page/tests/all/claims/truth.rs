//! The true state of a simulated run: its nodes, their disks, and what they have ever stored, committed and won.

use std::collections::{BTreeMap, BTreeSet};

use cluster::host::{Fact, Status};
use cluster::node::Node;
use raft_core::{Configuration, Event, Instant, LogIndex, NodeId, Role, Standing, Term};
use trace::{RunEvent, RunEventKind};

/// A running node, or the contents of a disk.
#[derive(Clone)]
pub(super) struct State {
    pub(super) status: Status,
    /// The term of each entry from the first one on; 0 if the node received it in a snapshot.
    terms: Vec<Term>,
    /// Whether it has a queue, or an entry that creates one.
    pub(super) has_queue: bool,
    pub(super) cut: Vec<NodeId>,
    boot: u32,
}

#[derive(Default)]
pub(super) struct Member {
    pub(super) runs: bool,
    /// Its state now, or when it last ran. `None` if it has lost its disk since.
    pub(super) memory: Option<State>,
    /// What its files hold while it is down.
    disk: Option<State>,
    /// Each state that it has had, timers included; `None` from a crash on.
    pub(super) history: Vec<(Instant, Option<Status>)>,
}

/// A leader's commit.
pub(super) struct Commit {
    pub(super) at: Instant,
    pub(super) leader: NodeId,
    pub(super) index: LogIndex,
    pub(super) term: Term,
    /// The leader's configurations before and after it.
    pub(super) configurations: [Configuration; 2],
}

/// Everything on which “cannot” depends: who runs, who is paused, links, disks and members.
pub(super) type Circumstances = Vec<Option<(u32, bool, bool, Vec<NodeId>, Configuration)>>;

#[derive(Default)]
pub(super) struct Truth {
    pub(super) members: BTreeMap<NodeId, Member>,
    /// The term of each committed entry; 0 if it is unknown.
    committed: Vec<Term>,
    pub(super) commits: Vec<Commit>,
    /// The last entry that a leader committed in its own term, with copies on a majority.
    pub(super) counted: LogIndex,
    /// The leader that committed the last entry, as long as it has had this entry ever since.
    pub(super) witness: Option<NodeId>,
    /// Each entry that a node has ever flushed, with the instant.
    flushed: BTreeMap<(NodeId, LogIndex, Term), Instant>,
    pub(super) is_violated: bool,
    /// Whether this is the history after a rollback, whose earlier commits are unknown.
    pub(super) is_resumed: bool,
}

impl State {
    fn of(node: &Node, before: Option<&State>) -> State {
        let view = node.view();
        let mut terms = before.map_or(Vec::new(), |before| before.terms.clone());
        if let Some(snapshot) = view.snapshot
            && terms.get(snapshot.last_included_index.0 as usize - 1) != Some(&snapshot.last_included_term)
        {
            terms.clear();
        }
        terms.resize(view.snapshot_index().0 as usize, Term(0));
        terms.extend(view.log.iter().map(|entry| entry.term));
        let creates = |entry: &raft_core::Entry<ftqueue::Command>| entry.to_string().contains("create_queue");
        State {
            status: node.status(),
            terms,
            has_queue: node.queues().queues().len() > 0 || view.log.iter().any(creates),
            cut: node
                .links()
                .filter(|(_, link)| link.cut)
                .map(|(peer, _)| peer)
                .collect(),
            boot: node.boot_number(),
        }
    }

    /// Returns the term of an entry that the log or the snapshot has; 0 if it is unknown.
    pub(super) fn term_at(&self, index: LogIndex) -> Option<Term> {
        self.terms.get((index.0 as usize).checked_sub(1)?).copied()
    }

    /// Reports whether the log or the snapshot has an entry. A term of 0 stands for the committed entry.
    pub(super) fn has(&self, index: LogIndex, term: Term) -> bool {
        self.term_at(index)
            .is_some_and(|own| own == term || own == Term(0) || term == Term(0))
    }
}

/// Returns each set of voters of which a decision needs a majority.
pub(super) fn voter_sets(configuration: &Configuration) -> Vec<Vec<NodeId>> {
    let (mut old, mut new) = (Vec::new(), Vec::new());
    for member in &configuration.members {
        old.extend(member.is_voter.then_some(member.id));
        new.extend((member.goal == Standing::Voter).then_some(member.id));
    }
    if configuration.is_joint {
        vec![old, new]
    } else {
        vec![old]
    }
}

pub(super) fn is_majority(configuration: &Configuration, has: impl Fn(NodeId) -> bool) -> bool {
    let is_most = |voters: &Vec<NodeId>| 2 * voters.iter().filter(|id| has(**id)).count() > voters.len();
    voter_sets(configuration).iter().all(is_most)
}

impl Truth {
    pub(super) fn new(members: &[NodeId], is_resumed: bool) -> Truth {
        Truth {
            members: members.iter().map(|id| (*id, Member::default())).collect(),
            is_resumed,
            ..Truth::default()
        }
    }

    /// Notes what the files of a node that is down hold.
    pub(super) fn set_disk(&mut self, at: Instant, id: NodeId, starts_as: Option<&Node>) {
        let member = self.members.entry(id).or_default();
        member.disk = starts_as.map(|node| State::of(node, member.memory.as_ref()));
        let Some(disk) = &member.disk else {
            member.memory = None;
            return;
        };
        for (index, term) in (1..).map(LogIndex).zip(&disk.terms) {
            self.flushed.entry((id, index, *term)).or_insert(at);
        }
    }

    /// Looks at the next instant. Returns the nodes on which more than a timer has changed.
    pub(super) fn look(&mut self, at: Instant, running: &[&Node], events: &[RunEvent]) -> BTreeSet<NodeId> {
        let commits = |event: &&RunEvent| matches!(&event.what, RunEventKind::Fact { fact: Fact::Raft(Event::CommitAdvanced { copies, .. }), .. } if !copies.is_empty());
        let before: Vec<(NodeId, State)> = (events.iter().filter(commits))
            .filter_map(|event| match event.what {
                RunEventKind::Fact { node, .. } => Some((node, self.members.get(&node)?.memory.clone()?)),
                _ => None,
            })
            .collect();
        let mut changed = BTreeSet::new();
        for (id, member) in &mut self.members {
            if member.runs && running.iter().all(|node| node.view().id != *id) {
                member.runs = false;
                member.history.push((at, None));
                changed.insert(*id);
            }
        }
        for node in running {
            if self.look_at(at, node) {
                changed.insert(node.view().id);
            }
        }
        for event in events {
            match &event.what {
                RunEventKind::Violated { .. } => self.is_violated = true,
                RunEventKind::Fact {
                    node,
                    fact: Fact::Raft(Event::CommitAdvanced { to, copies, .. }),
                } if !copies.is_empty() => {
                    if let Some((_, before)) = before.iter().find(|(id, _)| id == node) {
                        self.note_commit(at, *node, *to, before);
                    }
                }
                _ => {}
            }
        }
        if self.is_resumed {
            for state in self.members.values().filter_map(|member| member.memory.as_ref()) {
                let known = state.terms.iter().take(state.status.commit_index.0 as usize);
                self.committed.extend(known.skip(self.committed.len()));
                self.counted = self.counted.max(state.status.commit_index);
            }
        }
        let last = self.committed();
        self.witness = self.witness.filter(|id| {
            let states = self.states(*id);
            !states.is_empty()
                && states.iter().all(|state| {
                    state.status.durable_index >= last || self.runs(*id) && state.status.commit_index >= last
                })
        });
        changed
    }

    fn look_at(&mut self, at: Instant, node: &Node) -> bool {
        let (id, status) = (node.view().id, node.status());
        let member = self.members.entry(id).or_default();
        if member
            .history
            .last()
            .is_none_or(|(_, known)| known.as_ref() != Some(&status))
        {
            member.history.push((at, Some(status.clone())));
        }
        if let Some(known) = member.memory.as_mut().filter(|_| member.runs) {
            (known.status.deadline, known.status.timeout) = (status.deadline, status.timeout);
            let has_same_end = node
                .view()
                .log
                .last()
                .is_none_or(|last| known.terms.last() == Some(&last.term));
            if known.status == status
                && known.cut == node.cut_outbound()
                && known.boot == node.boot_number()
                && has_same_end
            {
                return false;
            }
        }
        let state = State::of(node, member.memory.as_ref());
        let before = member.memory.as_ref().filter(|_| member.runs);
        let is_known = |(index, term): &(LogIndex, &Term)| {
            before.is_some_and(|it| *index <= it.status.durable_index && it.term_at(*index) == Some(**term))
        };
        for (index, term) in (1..=status.durable_index.0)
            .map(LogIndex)
            .zip(&state.terms)
            .skip_while(is_known)
        {
            self.flushed.entry((id, index, *term)).or_insert(at);
        }
        (member.runs, member.memory, member.disk) = (true, Some(state), None);
        true
    }

    fn note_commit(&mut self, at: Instant, leader: NodeId, index: LogIndex, before: &State) {
        let now = self.running(leader).unwrap_or(before).clone();
        let Some(term) = now.term_at(index) else { return };
        let configurations = [before, &now].map(|state| state.status.configuration.clone());
        let has_copies = |configuration| is_majority(configuration, |id| self.had_flushed(id, index, term, at));
        if term == now.status.term && configurations.iter().any(has_copies) {
            self.counted = self.counted.max(index);
        }
        if index > self.committed() {
            self.committed
                .extend(&now.terms[self.committed.len()..index.0 as usize]);
            self.witness = self.runs(leader).then_some(leader);
        }
        self.commits.push(Commit {
            at,
            leader,
            index,
            term,
            configurations,
        });
    }

    /// Returns the last entry that any leader has committed.
    pub(super) fn committed(&self) -> LogIndex {
        LogIndex(self.committed.len() as u64)
    }

    pub(super) fn is_committed(&self, index: LogIndex, term: Term) -> bool {
        let known = (index.0 as usize)
            .checked_sub(1)
            .and_then(|place| self.committed.get(place));
        known.is_some_and(|known| *known == term || *known == Term(0) || term == Term(0))
    }

    pub(super) fn had_flushed(&self, id: NodeId, index: LogIndex, term: Term, by: Instant) -> bool {
        let when = |term| self.flushed.get(&(id, index, term));
        when(term).or(when(Term(0))).is_some_and(|at| *at <= by)
    }

    pub(super) fn running(&self, id: NodeId) -> Option<&State> {
        self.members.get(&id).filter(|member| member.runs)?.memory.as_ref()
    }

    pub(super) fn runs(&self, id: NodeId) -> bool {
        self.running(id).is_some()
    }

    /// Returns the state of a running node. Of a crashed one, returns its last state and its disk: the disk can also have
    /// a write of which the node never learned that it was finished.
    pub(super) fn states(&self, id: NodeId) -> Vec<&State> {
        let member = self.members.get(&id).into_iter();
        member
            .flat_map(|member| member.memory.iter().chain(&member.disk))
            .collect()
    }

    /// Reports whether a node runs, is not paused, and has its data.
    pub(super) fn works(&self, id: NodeId) -> bool {
        self.running(id)
            .is_some_and(|state| !state.status.paused && !state.status.is_rejoining)
    }

    /// Reports whether two nodes run, the second one works, and messages pass in both directions.
    pub(super) fn reaches(&self, one: NodeId, other: NodeId) -> bool {
        let sends = |from, to| self.running(from).is_some_and(|state| !state.cut.contains(&to));
        self.works(other) && sends(one, other) && sends(other, one)
    }

    pub(super) fn leaders(&self) -> impl Iterator<Item = (NodeId, &State)> {
        let running = self.members.keys().filter_map(|id| Some((*id, self.running(*id)?)));
        running.filter(|(_, state)| state.status.role == Role::Leader)
    }

    /// Reports whether a majority would take a new entry from this node and could tell it so.
    pub(super) fn has_followers(&self, id: NodeId) -> bool {
        self.running(id).is_some_and(|leader| {
            is_majority(&leader.status.configuration, |other| {
                self.reaches(id, other)
                    && self
                        .running(other)
                        .is_some_and(|it| it.status.term <= leader.status.term)
            })
        })
    }

    pub(super) fn circumstances(&self) -> Circumstances {
        let of = |state: &State| {
            let status = &state.status;
            (
                state.boot,
                status.paused,
                status.is_rejoining,
                state.cut.clone(),
                status.configuration.clone(),
            )
        };
        self.members.keys().map(|id| self.running(*id).map(of)).collect()
    }
}
