//! Checks Raft's properties (figure 3 of the paper) after every event.
//!
//! The checks read the views and messages of nodes and the contents of disks. They share no logic with the core: no elections,
//! no progress, no commit rule.

use std::collections::BTreeMap;
use std::fmt;

use raft_core::{Entry, LogIndex, Message, NodeId, Payload, Role, Standing, Term, Ticket, View};

use super::world::{Host, Journal};

/// A property that does not hold, and the evidence.
#[derive(Clone, Debug, PartialEq)]
pub struct Violation {
    pub property: &'static str,
    pub detail: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} violated: {}", self.property, self.detail)
    }
}

impl std::error::Error for Violation {}

/// The checker, with everything that it has seen so far.
///
/// Call [`Checker::sent`] for each message, [`Checker::read_started`] and [`Checker::read_answered`] for reads, and
/// [`Checker::check_node`] after each step of a node.
#[derive(Debug)]
pub struct Checker {
    size: usize,
    /// The leader of each term.
    leaders: BTreeMap<Term, NodeId>,
    /// The candidate that each node voted for in each term, according to its messages.
    votes: BTreeMap<(NodeId, Term), NodeId>,
    /// The committed log, as far as any node has known it. Each entry has the term in which a node first knew it to be committed.
    committed: Vec<(Entry<String>, Term)>,
    /// The last state that each node showed since its boot.
    last: BTreeMap<NodeId, Seen>,
    /// For each read in progress, the highest commit index of all nodes when the read started.
    reads: BTreeMap<Ticket, LogIndex>,
    /// Nodes whose disk a test has wiped. Each has the log that it had, and may have acknowledged.
    wiped: Vec<(NodeId, Vec<Entry<String>>)>,
}

#[derive(Clone, Debug, Default)]
struct Seen {
    term: Term,
    vote: Option<NodeId>,
    commit_index: LogIndex,
    last_applied: LogIndex,
    /// The log, if the node was leader.
    led: Option<Vec<Entry<String>>>,
    /// The match index of each follower, if the node was leader.
    matched: BTreeMap<NodeId, LogIndex>,
    /// The number of applied commands that have been compared.
    compared: usize,
}

fn violated<T>(property: &'static str, detail: String) -> Result<T, Violation> {
    Err(Violation { property, detail })
}

impl Checker {
    pub fn new(size: usize) -> Checker {
        Checker {
            size,
            leaders: BTreeMap::new(),
            votes: BTreeMap::new(),
            committed: Vec::new(),
            last: BTreeMap::new(),
            reads: BTreeMap::new(),
            wiped: Vec::new(),
        }
    }

    /// Returns all entries that are known to be committed.
    pub fn committed(&self) -> &[(Entry<String>, Term)] {
        &self.committed
    }

    /// Returns the committed entries up to `index`, as far as they are known.
    pub fn committed_to(&self, index: LogIndex) -> Vec<Entry<String>> {
        let known = self.committed.iter().take(index.0 as usize);
        known.map(|(entry, _)| entry.clone()).collect()
    }

    /// Returns the whole log of a node: the entries that its snapshot replaces, and the entries after it.
    fn log_of(&self, view: &View<'_, Journal>) -> Result<Vec<Entry<String>>, Violation> {
        let mut log = self.committed_to(view.snapshot_index());
        if (log.len() as u64) < view.snapshot_index().0 {
            let detail = format!("{} has a snapshot of entries that are not committed", view.id);
            return violated("State Machine Safety", detail);
        }
        let last = log.last().map_or(Term(0), |entry| entry.term);
        if view
            .snapshot
            .is_some_and(|snapshot| snapshot.last_included_term != last)
        {
            let detail = format!(
                "the snapshot of {} ends with an entry that is not the committed one",
                view.id
            );
            return violated("State Machine Safety", detail);
        }
        log.extend_from_slice(view.log);
        Ok(log)
    }

    pub fn booted(&mut self, id: NodeId) {
        self.last.remove(&id);
    }

    pub fn wiped(&mut self, id: NodeId, log: Vec<Entry<String>>) {
        self.wiped.push((id, log));
        self.votes.retain(|(voter, _), _| *voter != id);
    }

    fn was_wiped(&self, id: NodeId) -> bool {
        self.wiped.iter().any(|(wiped, _)| *wiped == id)
    }

    /// Returns the sets of voters of the last configuration in a log: two if it is joint.
    fn voters_of(&self, log: &[Entry<String>]) -> Vec<Vec<NodeId>> {
        let Some(configuration) = log.iter().rev().find_map(Entry::configuration) else {
            return vec![(1..=self.size as u8).map(NodeId).collect()];
        };
        let members = || configuration.members.iter();
        let mut sets = vec![members().filter(|one| one.is_voter).map(|one| one.id).collect()];
        if configuration.is_joint {
            sets.push(
                members()
                    .filter(|one| one.goal == Standing::Voter)
                    .map(|one| one.id)
                    .collect(),
            );
        }
        sets
    }

    pub fn read_started(&mut self, ticket: Ticket) {
        self.reads.insert(ticket, LogIndex(self.committed.len() as u64));
    }

    /// Checks that a read sees all entries that were committed on any node when it started.
    pub fn read_answered(&mut self, ticket: Ticket, applied: LogIndex) -> Result<(), Violation> {
        match self.reads.remove(&ticket) {
            Some(at_least) if applied < at_least => violated(
                "linearizable reads",
                format!("a read saw {applied} entries, {at_least} were committed before it"),
            ),
            _ => Ok(()),
        }
    }

    /// Checks that the messages of a node, from all its boots, contain only one vote in each term.
    pub fn sent(&mut self, from: NodeId, to: NodeId, message: &Message<String>) -> Result<(), Violation> {
        let (term, choice) = match message {
            Message::RequestVoteReply(reply) if reply.granted => (reply.term, to),
            Message::RequestVote(request) | Message::RequestVoteNow(request) => (request.term, from),
            _ => return Ok(()),
        };
        match self.votes.insert((from, term), choice) {
            Some(earlier) if earlier != choice => violated(
                "one vote a term",
                format!("{from} voted for {earlier} and for {choice} in {term}"),
            ),
            _ => Ok(()),
        }
    }

    /// Checks a node after a step, and compares it with all others.
    pub fn check_node(&mut self, id: NodeId, hosts: &BTreeMap<NodeId, Host>) -> Result<(), Violation> {
        let Some(core) = &hosts[&id].core else { return Ok(()) };
        let view = core.view();
        let seen = self.last.remove(&id).unwrap_or_default();
        monotonic(id, &seen, &view)?;
        let log = &self.log_of(&view)?[..];
        terms_rise(&view, log)?;
        configuration_is_last(&view, log)?;
        self.election_safety(id, view.role, view.term)?;
        self.leader_append_only(&seen, &view, log)?;
        self.log_matching(id, log, hosts)?;
        self.commits(&view, log, &seen, hosts)?;
        self.leader_completeness(&view, log)?;
        self.commits_last(hosts)?;
        let compared = self.state_machine_safety(id, &view, seen.compared)?;
        self.acknowledged_is_durable(&view, log, hosts)?;
        let led = (view.role == Role::Leader).then(|| log.to_vec());
        let matched = view
            .progress
            .iter()
            .map(|progress| (progress.id, progress.match_index))
            .collect();
        let seen = Seen {
            term: view.term,
            vote: view.voted_for,
            commit_index: view.commit_index,
            last_applied: view.last_applied,
            led,
            matched,
            compared,
        };
        self.last.insert(id, seen);
        Ok(())
    }

    fn election_safety(&mut self, id: NodeId, role: Role, term: Term) -> Result<(), Violation> {
        if role == Role::Leader {
            let leader = *self.leaders.entry(term).or_insert(id);
            if leader != id {
                return violated(
                    "Election Safety",
                    format!("{leader} and {id} are both leader of {term}"),
                );
            }
        }
        Ok(())
    }

    fn leader_append_only(
        &self,
        seen: &Seen,
        view: &View<'_, Journal>,
        log: &[Entry<String>],
    ) -> Result<(), Violation> {
        let id = view.id;
        let still_leads = view.role == Role::Leader && view.term == seen.term;
        let Some(before) = seen.led.as_ref().filter(|_| still_leads) else {
            return Ok(());
        };
        if !log.starts_with(before) {
            return violated(
                "Leader Append-Only",
                format!("{id} changed its own log while it was leader of {}", view.term),
            );
        }
        for progress in view.progress {
            if Some(&progress.match_index) < seen.matched.get(&progress.id) && !self.was_wiped(progress.id) {
                let detail = format!(
                    "{id} lowered the match index of {} to {}",
                    progress.id, progress.match_index
                );
                return violated("match index monotonic", detail);
            }
        }
        Ok(())
    }

    /// Checks that the entries that a node knows to be committed are the same on all nodes, and on the disks of a majority.
    fn commits(
        &mut self,
        view: &View<'_, Journal>,
        log: &[Entry<String>],
        seen: &Seen,
        hosts: &BTreeMap<NodeId, Host>,
    ) -> Result<(), Violation> {
        let id = view.id;
        if view.commit_index.0 > log.len() as u64 || view.last_applied > view.commit_index {
            return violated(
                "applied ≤ committed ≤ log",
                format!("{id} has committed {}", view.commit_index),
            );
        }
        for (place, entry) in log[..view.commit_index.0 as usize].iter().enumerate() {
            let index = place + 1;
            match self.committed.get(place) {
                Some((known, _)) if known != entry => {
                    let detail = format!(
                        "{id} commits an entry of {} at {index}, another was committed there",
                        entry.term
                    );
                    return violated("State Machine Safety", detail);
                }
                Some(_) => {}
                None => {
                    let disks = hosts
                        .iter()
                        .map(|(id, host)| (id, &host.disk.log))
                        .chain(self.wiped.iter().map(|(id, log)| (id, log)));
                    let holders: Vec<NodeId> = disks
                        .filter(|(_, log)| log.get(place) == Some(entry))
                        .map(|(id, _)| *id)
                        .collect();
                    // The leader may append the next configuration in the step that commits the last.
                    for voters in self.voters_of(seen.led.as_deref().unwrap_or(log)) {
                        let copies = voters.iter().filter(|id| holders.contains(id)).count();
                        if copies * 2 <= voters.len() {
                            let detail = format!(
                                "entry {index} is committed, but only {copies} of {} disks have it",
                                voters.len()
                            );
                            return violated("durability on a majority", detail);
                        }
                    }
                    self.committed.push((entry.clone(), view.term));
                }
            }
        }
        Ok(())
    }

    /// Checks that all committed entries are still on the disks of a majority, while the members and their disks stay the same.
    fn commits_last(&self, hosts: &BTreeMap<NodeId, Host>) -> Result<(), Violation> {
        if !self.wiped.is_empty() || self.committed.iter().any(|(entry, _)| entry.configuration().is_some()) {
            return Ok(());
        }
        let copies = |place: usize, entry| {
            hosts
                .values()
                .filter(|host| host.disk.log.get(place) == Some(entry))
                .count()
        };
        let lost = self
            .committed
            .iter()
            .enumerate()
            .find(|(place, (entry, _))| copies(*place, entry) * 2 <= self.size);
        match lost {
            Some((place, _)) => violated(
                "durability on a majority",
                format!("a majority no longer has committed entry {}", place + 1),
            ),
            None => Ok(()),
        }
    }

    fn leader_completeness(&self, view: &View<'_, Journal>, log: &[Entry<String>]) -> Result<(), Violation> {
        let id = view.id;
        if view.role != Role::Leader {
            return Ok(());
        }
        let lacking = self
            .committed
            .iter()
            .enumerate()
            .find(|(place, (entry, known_in))| *known_in < view.term && log.get(*place) != Some(entry));
        match lacking {
            Some((place, _)) => violated(
                "Leader Completeness",
                format!("{id} is leader of {} without committed entry {}", view.term, place + 1),
            ),
            None => Ok(()),
        }
    }

    /// Checks that a machine applies all committed commands in order, each once. Returns the number of compared commands.
    fn state_machine_safety(&self, id: NodeId, view: &View<'_, Journal>, compared: usize) -> Result<usize, Violation> {
        let applied = &view.machine.applied;
        let mut after = if compared == 0 {
            LogIndex::ZERO
        } else {
            applied[compared - 1].0
        };
        for (index, command) in &applied[compared..] {
            let expected = self
                .committed
                .get(index.0 as usize - 1)
                .map(|(entry, _)| &entry.payload);
            let skipped = (after.0..index.0 - 1)
                .any(|place| !matches!(self.committed.get(place as usize), Some((entry, _)) if !matches!(entry.payload, Payload::Command(_))));
            if expected != Some(&Payload::Command(command.clone())) || *index <= after || skipped {
                return violated("State Machine Safety", format!("{id} applied {command} at {index}"));
            }
            after = *index;
        }
        Ok(applied.len())
    }

    /// Checks that the entries up to a follower's match index are on its disk, as long as leader and follower are in the same
    /// term.
    fn acknowledged_is_durable(
        &self,
        view: &View<'_, Journal>,
        log: &[Entry<String>],
        hosts: &BTreeMap<NodeId, Host>,
    ) -> Result<(), Violation> {
        let id = view.id;
        for progress in view.progress.iter().filter(|progress| !self.was_wiped(progress.id)) {
            let host = &hosts[&progress.id];
            let Some(core) = &host.core else { continue };
            let same_term = core.view().term == view.term;
            let count = progress.match_index.0 as usize;
            if same_term && (host.disk.log.len() < count || log.len() < count || host.disk.log[..count] != log[..count])
            {
                let detail = format!(
                    "{id} counts {count} entries on {}, whose disk lacks some of them",
                    progress.id
                );
                return violated("durability of acknowledged entries", detail);
            }
        }
        Ok(())
    }

    /// Checks that two logs are equal up to each entry of the same index and term.
    fn log_matching(&self, id: NodeId, log: &[Entry<String>], hosts: &BTreeMap<NodeId, Host>) -> Result<(), Violation> {
        for (other, host) in hosts.iter().filter(|(other, _)| **other != id) {
            let theirs = match &host.core {
                Some(core) => self.log_of(&core.view())?,
                None => host.disk.log.clone(),
            };
            let shared = log.iter().zip(&theirs).rposition(|(a, b)| a.term == b.term);
            if let Some(place) = shared
                && log[..=place] != theirs[..=place]
            {
                return violated(
                    "Log Matching",
                    format!(
                        "{id} and {other} have the same term at {}, but differ before it",
                        place + 1
                    ),
                );
            }
        }
        Ok(())
    }
}

/// Checks that the terms in a log never decrease, and that none is higher than the node's own.
fn terms_rise(view: &View<'_, Journal>, log: &[Entry<String>]) -> Result<(), Violation> {
    let id = view.id;
    let rising = log.windows(2).all(|pair| pair[0].term <= pair[1].term);
    match log.last() {
        Some(last) if !rising || last.term > view.term => violated(
            "rising terms in a log",
            format!("they decrease on {id}, or exceed its own"),
        ),
        _ => Ok(()),
    }
}

fn monotonic(id: NodeId, seen: &Seen, view: &View<'_, Journal>) -> Result<(), Violation> {
    if view.term < seen.term || view.commit_index < seen.commit_index || view.last_applied < seen.last_applied {
        return violated(
            "monotonic term, commit and applied index",
            format!("one of them decreased on {id}"),
        );
    }
    if view.term == seen.term && seen.vote.is_some() && view.voted_for != seen.vote {
        return violated("one vote a term", format!("{id} changed its vote in {}", view.term));
    }
    Ok(())
}

/// Checks that a node uses the last configuration of its whole log.
fn configuration_is_last(view: &View<'_, Journal>, log: &[Entry<String>]) -> Result<(), Violation> {
    let in_force = (view.configuration_index > LogIndex::ZERO).then_some(view.configuration);
    if in_force == log.iter().rev().find_map(Entry::configuration) {
        return Ok(());
    }
    violated(
        "last configuration in force",
        format!("{} uses {}", view.id, view.configuration),
    )
}
