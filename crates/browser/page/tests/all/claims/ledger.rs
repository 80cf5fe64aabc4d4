//! Keeps account of the nodes of a simulated run and their disks: what they have ever stored, committed and won.

use std::collections::{BTreeMap, BTreeSet};

use ftqueue::Command;
use node::Node;
use node::protocol::{NodeEvent, Status};
use raft_core::{
    Configuration, Edits, Entry, Event, Instant, Line, LogIndex, NodeId, Payload, Role, Rule, Rules, Term,
};
use recorder::ScenarioCuts;
use test_kit::truth::{Truth, is_quorum, needed_by, voter_sets};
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
    /// The entries after the snapshot.
    log: Vec<Entry<Command>>,
}

#[derive(Default)]
struct Member {
    runs: bool,
    /// Its state now or when it last ran, unless it has lost its disk since. Then, while it is down, what its files hold.
    states: Vec<State>,
    /// Whether the first of these states is there.
    has_memory: bool,
    /// Each role that it has had, with the term.
    roles: Vec<(Role, Term)>,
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
pub(super) struct Ledger {
    /// All nodes, from Node 1 on.
    pub(super) ids: Vec<NodeId>,
    /// Each status that a node has had, timers included.
    pub(super) truth: Truth<Status>,
    members: Vec<Member>,
    /// The rules that the nodes follow.
    pub(super) rules: Rules,
    pub(super) edits: Edits,
    /// Each rule that has been off so far.
    pub(super) ever_off: BTreeSet<Rule>,
    /// The term of each committed entry; 0 if it is unknown.
    committed: Vec<Term>,
    /// The other entries that nodes have taken for committed at these indexes. Only harm leads to one.
    rivals: BTreeSet<(LogIndex, Term)>,
    pub(super) commits: Vec<Commit>,
    /// The decisions about elections. A node that goes on after a pause can make and outdate one within an instant, so no state shows it.
    pub(super) decisions: Vec<(Instant, NodeId, Event)>,
    /// The last entry that a leader committed in its own term, with copies on a majority.
    pub(super) counted: LogIndex,
    /// The leader that committed the last entry, as long as it has had this entry ever since.
    pub(super) witness: Option<NodeId>,
    /// Each entry that a node has ever flushed, with the instant.
    flushed: BTreeMap<(NodeId, LogIndex, Term), Instant>,
    pub(super) is_violated: bool,
    /// Whether a node has lost its disk.
    pub(super) has_lost_disk: bool,
    /// Whether this is the history after a rollback, whose earlier commits are unknown.
    pub(super) is_resumed: bool,
}

impl Member {
    fn memory(&self) -> Option<&State> {
        if self.has_memory { self.states.first() } else { None }
    }
}

impl State {
    fn of(node: &Node, cut: Vec<NodeId>, before: Option<&State>) -> State {
        let view = node.view();
        let mut terms = before.map_or_default(|before| before.terms.clone());
        if let Some(snapshot) = view.snapshot
            && terms.get(snapshot.last_included_index.0 as usize - 1) != Some(&snapshot.last_included_term)
        {
            terms.clear();
        }
        terms.resize(view.snapshot_index().0 as usize, Term(0));
        terms.extend(view.log.iter().map(|entry| entry.term));
        let creates = |entry: &raft_core::Entry<ftqueue::Command>| {
            matches!(entry.payload, raft_core::Payload::Command(_)) && entry.to_string().contains("create_queue")
        };
        State {
            status: node.status(),
            terms,
            has_queue: node.queues().queues().len() > 0 || view.log.iter().any(creates),
            cut,
            boot: node.boot_number(),
            log: view.log.to_vec(),
        }
    }

    pub(super) fn entry(&self, index: LogIndex) -> Option<&Entry<Command>> {
        self.log.get(index.0.checked_sub(self.status.snapshot_index.0 + 1)? as usize)
    }

    pub(super) fn has_same_write(&self, one: LogIndex, other: LogIndex) -> bool {
        let write = |index| match self.entry(index)?.payload {
            Payload::Command(Command::Write { session, sequence, .. }) => Some((session, sequence)),
            _ => None,
        };
        write(one).is_some() && write(one) == write(other)
    }

    /// Returns the term of an entry that the log or the snapshot has; 0 if it is unknown.
    pub(super) fn term_at(&self, index: LogIndex) -> Option<Term> {
        self.terms.get((index.0 as usize).checked_sub(1)?).copied()
    }

    /// Reports whether the log or the snapshot has an entry. A term of 0 stands for the committed entry.
    pub(super) fn has(&self, index: LogIndex, term: Term) -> bool {
        self.term_at(index).is_some_and(|own| own == term || own == Term(0) || term == Term(0))
    }
}

impl Ledger {
    pub(super) fn new(members: &[NodeId], is_resumed: bool) -> Ledger {
        let mut ledger = Ledger { is_resumed, ..Ledger::default() };
        for id in members {
            ledger.make_room(*id);
        }
        ledger
    }

    /// Adds the nodes up to this one. Returns its place.
    fn make_room(&mut self, id: NodeId) -> usize {
        while self.ids.len() < id.0.into() {
            self.ids.push(NodeId(self.ids.len() as u8 + 1));
            self.members.push(Member::default());
        }
        usize::from(id.0) - 1
    }

    /// Reports whether a node has ever had a role in a term.
    pub(super) fn has_been(&self, id: NodeId, role: Role, term: Term) -> bool {
        self.member(id).is_some_and(|member| member.roles.contains(&(role, term)))
    }

    fn member(&self, id: NodeId) -> Option<&Member> {
        self.members.get((id.0 as usize).wrapping_sub(1))
    }

    /// Returns how many of these voters a decision by this line needs.
    pub(super) fn needed_by(&self, line: Line, voters: usize) -> usize {
        needed_by(line, &self.edits, voters, !self.rules.full_majority)
    }

    /// Returns how many of these voters the next commit needs. Without a leader, it needs an election, too.
    pub(super) fn needed(&self, voters: usize) -> usize {
        let by = |line| self.needed_by(line, voters);
        match self.leaders().next() {
            Some(_) => by(Line::CopiesNeeded),
            None => by(Line::CopiesNeeded).max(by(Line::VotesNeeded)),
        }
    }

    /// Reports whether these nodes suffice for that.
    pub(super) fn is_quorum(&self, configuration: &Configuration, has: impl Fn(NodeId) -> bool) -> bool {
        if self.edits.is_empty() {
            return is_quorum(configuration, !self.rules.full_majority, has);
        }
        let suffice = |voters: &Vec<NodeId>| voters.iter().filter(|id| has(**id)).count() >= self.needed(voters.len());
        voter_sets(configuration).iter().all(suffice)
    }

    /// Reports whether the nodes follow Raft.
    pub(super) fn is_raft(&self) -> bool {
        self.rules == Rules::default() && self.edits.is_empty()
    }

    /// Notes what the files of a node that is down hold.
    pub(super) fn set_disk(&mut self, at: Instant, id: NodeId, starts_as: Option<&Node>) {
        let position = self.make_room(id);
        let member = &mut self.members[position];
        self.has_lost_disk |= starts_as.is_none() && !member.states.is_empty();
        member.has_memory &= starts_as.is_some();
        member.states.truncate(member.has_memory.into());
        let Some(node) = starts_as else { return };
        self.rules = node.rules();
        self.ever_off.extend(self.rules.ablated());
        let disk = State::of(node, Vec::new(), member.memory());
        for (index, term) in (1..).map(LogIndex).zip(&disk.terms) {
            self.flushed.entry((id, index, *term)).or_insert(at);
        }
        member.states.push(disk);
    }

    /// Looks at the next instant. Returns the nodes on which more than a timer has changed.
    pub(super) fn look(
        &mut self,
        at: Instant,
        running: &[&Node],
        cuts: Option<&ScenarioCuts>,
        events: &[RunEvent],
    ) -> BTreeSet<NodeId> {
        let commits = |event: &&RunEvent| matches!(&event.what, RunEventKind::Reported { event: NodeEvent::Raft(Event::CommitAdvanced { copies, .. }), .. } if !copies.is_empty());
        let before: Vec<(NodeId, State)> = (events.iter().filter(commits))
            .filter_map(|event| match event.what {
                RunEventKind::Reported { node, .. } => Some((node, self.member(node)?.memory()?.clone())),
                _ => None,
            })
            .collect();
        let mut changed = BTreeSet::new();
        let up: Vec<NodeId> = running.iter().map(|node| node.view().id).collect();
        for (id, member) in self.ids.iter().zip(&mut self.members) {
            if member.runs && !up.contains(id) {
                member.runs = false;
                self.truth.record(at, *id, None);
                changed.insert(*id);
            }
        }
        for (node, id) in running.iter().zip(up) {
            let cut = cuts.map_or_else(|| node.cut_outbound(), |cuts| cuts.cut_from(id, at));
            if self.look_at(at, id, node, cut) {
                changed.insert(id);
            }
            self.rules = node.rules();
            self.edits.clone_from(node.core().edits());
            self.ever_off.extend(self.rules.ablated());
        }
        for event in events {
            match &event.what {
                RunEventKind::Violated { .. } => self.is_violated = true,
                RunEventKind::Reported {
                    node,
                    event:
                        NodeEvent::Raft(
                            decision @ (Event::BecameLeader { .. }
                            | Event::BecameCandidate { .. }
                            | Event::VoteRefused { .. }),
                        ),
                } => self.decisions.push((at, *node, decision.clone())),
                RunEventKind::Reported { node, event: NodeEvent::Raft(Event::CommitAdvanced { to, copies, .. }) }
                    if !copies.is_empty() =>
                {
                    if let Some((_, before)) = before.iter().find(|(id, _)| id == node) {
                        self.note_commit(at, *node, *to, before);
                    }
                }
                _ => {}
            }
        }
        // With this edit, a follower can commit what no leader has.
        if self.is_resumed || self.edits.of(Line::FollowerCommit).is_some() {
            for state in self.members.iter().filter_map(Member::memory) {
                let known = state.terms.iter().take(state.status.commit_index.0 as usize);
                self.committed.extend(known.skip(self.committed.len()));
                self.counted = self.counted.max(state.status.commit_index);
            }
        }
        for id in &changed {
            let Some(state) = self.running(*id) else { continue };
            let known = (1..=state.status.commit_index.0).map(LogIndex).zip(state.terms.iter().copied());
            let rivals = Vec::from_iter(known.filter(|(index, term)| !self.is_committed(*index, *term)));
            self.rivals.extend(rivals);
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

    fn look_at(&mut self, at: Instant, id: NodeId, node: &Node, cut: Vec<NodeId>) -> bool {
        let (position, status) = (self.make_room(id), node.status());
        let member = &mut self.members[position];
        if self.truth.present(id) != Some(&status) {
            self.truth.record(at, id, Some(status.clone()));
        }
        if let Some(known) = member.states.first_mut().filter(|_| member.runs && member.has_memory) {
            (known.status.deadline, known.status.timeout) = (status.deadline, status.timeout);
            let has_same_end = node.view().log.last().is_none_or(|last| known.terms.last() == Some(&last.term));
            if known.status == status && known.cut == cut && known.boot == node.boot_number() && has_same_end {
                return false;
            }
        }
        if member.roles.last() != Some(&(status.role, status.term)) {
            member.roles.push((status.role, status.term));
        }
        let state = State::of(node, cut, member.memory());
        let before = member.memory().filter(|_| member.runs);
        let is_known = |(index, term): &(LogIndex, &Term)| {
            before.is_some_and(|it| *index <= it.status.durable_index && it.term_at(*index) == Some(**term))
        };
        for (index, term) in (1..=status.durable_index.0).map(LogIndex).zip(&state.terms).skip_while(is_known) {
            self.flushed.entry((id, index, *term)).or_insert(at);
        }
        (member.runs, member.has_memory, member.states) = (true, true, vec![state]);
        true
    }

    fn note_commit(&mut self, at: Instant, leader: NodeId, index: LogIndex, before: &State) {
        let now = self.running(leader).unwrap_or(before).clone();
        let Some(term) = now.term_at(index) else { return };
        let configurations = [before, &now].map(|state| state.status.configuration.clone());
        let has_copies = |configuration| is_quorum(configuration, false, |id| self.had_flushed(id, index, term, at));
        if term == now.status.term && configurations.iter().any(has_copies) {
            self.counted = self.counted.max(index);
        }
        if index > self.committed() {
            self.committed.extend(&now.terms[self.committed.len()..index.0 as usize]);
            self.witness = self.runs(leader).then_some(leader);
        }
        self.commits.push(Commit { at, leader, index, term, configurations });
    }

    /// Returns the last entry that any leader has committed.
    pub(super) fn committed(&self) -> LogIndex {
        LogIndex(self.committed.len() as u64)
    }

    pub(super) fn is_committed(&self, index: LogIndex, term: Term) -> bool {
        let known = (index.0 as usize).checked_sub(1).and_then(|position| self.committed.get(position));
        known.is_some_and(|known| *known == term || *known == Term(0) || term == Term(0))
            || self.rivals.contains(&(index, term))
    }

    /// Reports whether a log lacks one of the first committed entries, up to an index.
    pub(super) fn lacks_committed(&self, state: &State, last: LogIndex) -> bool {
        // Two leaders of one term give different entries the same index and term.
        let mut knowing = self.ids.iter().flat_map(|id| self.states(*id)).filter(|it| it.status.commit_index >= last);
        let has_twin = knowing.any(|it| it.entry(last).zip(state.entry(last)).is_some_and(|(one, other)| one != other));
        let mut first = (1..=last.0).map(LogIndex).zip(&self.committed);
        first.any(|(index, term)| !state.has(index, *term))
            || self.rivals.iter().any(|it| !state.has(it.0, it.1))
            || has_twin
    }

    pub(super) fn had_flushed(&self, id: NodeId, index: LogIndex, term: Term, by: Instant) -> bool {
        let when = |term| self.flushed.get(&(id, index, term));
        when(term).or(when(Term(0))).is_some_and(|at| *at <= by)
    }

    pub(super) fn running(&self, id: NodeId) -> Option<&State> {
        match self.member(id) {
            Some(member) if member.runs => member.memory(),
            _ => None,
        }
    }

    pub(super) fn runs(&self, id: NodeId) -> bool {
        self.running(id).is_some()
    }

    /// Returns the state of a running node. Of a crashed one, returns its last state and its disk: the disk can also have
    /// a write of which the node never learned that it was finished.
    pub(super) fn states(&self, id: NodeId) -> &[State] {
        self.member(id).map_or(&[], |member| &member.states)
    }

    /// Reports whether a node runs, is not paused, and has its data.
    pub(super) fn works(&self, id: NodeId) -> bool {
        self.running(id).is_some_and(|state| !state.status.paused && !state.status.is_rejoining)
    }

    /// Reports whether two nodes run, the second one works, and messages pass in both directions.
    pub(super) fn reaches(&self, one: NodeId, other: NodeId) -> bool {
        self.works(other) && self.sends(one, other) && self.sends(other, one)
    }

    /// Reports whether a node runs, and the link to another one is open.
    pub(super) fn sends(&self, from: NodeId, to: NodeId) -> bool {
        self.running(from).is_some_and(|state| !state.cut.contains(&to))
    }

    pub(super) fn leaders(&self) -> impl Iterator<Item = (NodeId, &State)> {
        let running = self.ids.iter().filter_map(|id| Some((*id, self.running(*id)?)));
        running.filter(|(_, state)| state.status.role == Role::Leader)
    }

    /// Reports whether a majority would take a new entry from this node and could tell it so.
    pub(super) fn has_followers(&self, id: NodeId) -> bool {
        self.running(id).is_some_and(|leader| {
            self.is_quorum(&leader.status.configuration, |other| {
                self.reaches(id, other) && self.running(other).is_some_and(|it| it.status.term <= leader.status.term)
            })
        })
    }

    pub(super) fn circumstances(&self) -> Circumstances {
        let of = |state: &State| {
            let status = &state.status;
            (state.boot, status.paused, status.is_rejoining, state.cut.clone(), status.configuration.clone())
        };
        self.ids.iter().map(|id| self.running(*id).map(of)).collect()
    }
}
