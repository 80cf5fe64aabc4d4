//! The open episode: what it remembers, how it begins, and which sentences get one of its six places.

use node::protocol::Storage;
use raft_core::{Instant, LogIndex, NodeId, Role, Term, Timing};

use super::calls::Calls;
use super::claim::Claim;
use super::gesture::Gesture;
use super::ledger::Ledger;
use super::links::changed_links;
use super::log_ends::{LogEnds, log_ends};
use super::news::News;
use super::waits::{Request, Waits};
use super::{Episode, SENTENCES_MAX, Sentence};
use crate::cluster::{Cluster, Node};
use crate::diagnosis::{follows, is_reached, steady_leader, works};
use crate::journal::{ActionId, QueueName, Setting, ToldAct};
use crate::members::longest_timeout;

/// What the open episode remembers between updates.
#[derive(Debug)]
pub(super) struct Scene {
    pub(super) began: Instant,
    pub(super) action: ActionId,
    pub(super) gesture: Gesture,
    /// Whether the actions were carried out and told.
    pub(super) is_opened: bool,
    /// The leader before the actions, with its term.
    pub(super) leader: Option<(NodeId, Term)>,
    /// The commit index before the actions.
    pub(super) committed: LogIndex,
    /// Whether a majority worked with that leader.
    was_steady: bool,
    /// The node that has returned, and has deposed that leader with its higher term.
    pub(super) disturber: Option<NodeId>,
    /// The nodes that have acted as leader, and have not stepped down.
    pub(super) leading: Vec<NodeId>,
    /// The candidates since the last win, and the node whose pre-vote was told.
    pub(super) rivals: Vec<NodeId>,
    /// The nodes in a pre-vote that began in this episode.
    pub(super) trying: Vec<NodeId>,
    /// The nodes that did not work with the leader before the actions.
    pub(super) away: Vec<NodeId>,
    /// The nodes that lacked committed entries, and were away or have booted. Each with the end of its log at that time.
    pub(super) behind: Vec<(NodeId, LogIndex)>,
    /// The nodes whose timers run out because of the actions, although the leader may stay.
    pub(super) stirred: Vec<NodeId>,
    /// The episode stays open until this instant, to see what comes of these timers.
    pub(super) held_until: Instant,
    /// Whether it says what a majority is if that is lost, because a person does this for the first time.
    pub(super) explains_majority: bool,
    /// Whether any timer has run out.
    pub(super) has_timeout: bool,
    /// The latest term that a node is known to have won.
    pub(super) last_won: Term,
    /// Whether most nodes were without their data at some time.
    pub(super) has_lacked_data: bool,
    /// The term of the steady leader, and the index that all nodes within its reach must have before the episode ends.
    pub(super) goal: Option<(Term, LogIndex)>,
    /// The terms in which a timer has run out.
    pub(super) retried: Vec<Term>,
    /// The nodes that have refused an append.
    pub(super) refusers: Vec<NodeId>,
    /// Whether the episode has stayed open for the commit of a leader that reaches no majority.
    pub(super) awaits_commit: bool,
    /// The logs at the last update. Only a run of single steps keeps them current.
    pub(super) log_ends: LogEnds,
}

impl Scene {
    /// Returns the scene of actions that are not carried out yet.
    pub(super) fn new(began: Instant, action: ActionId, gesture: Gesture, cluster: &Cluster) -> Scene {
        let leader = cluster.leader();
        let ids = |has: &dyn Fn(&Node) -> bool| cluster.nodes().filter(|node| has(node)).map(|node| node.id).collect();
        let is_away = |node: &Node| match leader {
            Some(leader) => !is_reached(cluster, leader, node) || !follows(leader, node),
            None => !works(node),
        };
        Scene {
            began,
            action,
            gesture,
            rivals: Vec::new(),
            is_opened: false,
            leader: leader.map(|leader| (leader.id, leader.term())),
            committed: leader.map_or(LogIndex::ZERO, Node::last_committed),
            was_steady: steady_leader(cluster).is_some(),
            disturber: None,
            leading: ids(&|node| node.role() == Some(Role::Leader)),
            trying: Vec::new(),
            away: ids(&is_away),
            behind: (cluster.nodes())
                .filter(|node| is_away(node) && node.last_index() < cluster.commit_index())
                .map(|node| (node.id, node.last_index()))
                .collect(),
            stirred: Vec::new(),
            held_until: began,
            explains_majority: false,
            has_timeout: false,
            last_won: cluster.nodes().map(Node::last_term).max().unwrap_or_default(),
            has_lacked_data: false,
            goal: None,
            retried: Vec::new(),
            refusers: Vec::new(),
            awaits_commit: false,
            log_ends: log_ends(cluster),
        }
    }
}

/// How much a sentence matters. It leaves a place free for each expected sentence that matters more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    Detail,
    /// A node wins an election or overwrites a person's write, or a request fails.
    Turn,
    /// What became of calls.
    Answer,
    /// What it all means.
    Last,
}

/// One update of the open episode.
pub(super) struct Telling<'a> {
    pub(super) now: Instant,
    pub(super) cluster: &'a Cluster,
    pub(super) timing: Timing,
    /// The queue that the stage shows.
    pub(super) queue: Option<QueueName>,
    pub(super) scene: &'a mut Scene,
    pub(super) episode: &'a mut Episode,
    pub(super) news: &'a mut News,
    pub(super) calls: &'a mut Calls,
    pub(super) request: &'a mut Option<Request>,
    pub(super) waits: &'a mut Waits,
    pub(super) ledger: &'a mut Ledger,
    /// The sentences about events of this update, in the order of their instants.
    pub(super) drafts: Vec<(Instant, Term, Rank, Claim)>,
}

impl Telling<'_> {
    /// Adds the sentences that have come true. Reports whether the episode is over.
    pub(super) fn advance(&mut self, is_cut_short: bool) -> bool {
        if !std::mem::replace(&mut self.scene.is_opened, true) {
            self.open();
        }
        self.draft_heartbeats();
        self.draft_events();
        self.draft_entries();
        self.draft_commits();
        for claim in self.news.reads.find(self.cluster) {
            self.draft(self.now, self.cluster.term(), Rank::Turn, 1, claim);
        }
        self.draft_call();
        for (at, term, rank, claim) in std::mem::take(&mut self.drafts) {
            self.tell_at(at, term, rank, claim);
        }
        self.tell_earlier_answers(is_cut_short);
        if self.end() {
            return true;
        }
        if is_cut_short {
            self.tell_own_answer();
            self.tell_if_untold();
        }
        is_cut_short
    }

    /// Gives an action a sentence if the next one comes before it has had any effect.
    fn tell_if_untold(&mut self) {
        let is_about_action = |told: &Claim| !matches!(told, Claim::Answered { .. });
        let claim = match self.calls.wait_of(self.scene.action, self.cluster) {
            Some(in_line @ Claim::InLine { .. }) => in_line,
            Some(waits) if self.told(&is_about_action) == 0 => waits,
            None if self.episode.sentences.is_empty() => self.bare_action(),
            _ => return,
        };
        self.tell(Rank::Last, claim);
    }

    /// Returns the statement about an action that has had no effect yet.
    fn bare_action(&self) -> Claim {
        let (gesture, cluster) = (&self.scene.gesture, self.cluster);
        let nodes = gesture.nodes.clone();
        let runs = !nodes.is_empty() && nodes.iter().all(|id| cluster.node(*id).is_some_and(Node::runs));
        match gesture.first {
            ToldAct::Start(_) if runs => Claim::Start { nodes },
            _ => Claim::Pending,
        }
    }

    /// Tells what the actions have done, as far as the cluster confirms it.
    #[deny(clippy::wildcard_enum_match_arm)]
    fn open(&mut self) {
        let (cluster, gesture) = (self.cluster, &self.scene.gesture);
        let leader = self.scene.leader.map(|(id, _)| id);
        let all = |has: &dyn Fn(&Node) -> bool| gesture.nodes.iter().all(|id| cluster.node(*id).is_some_and(has));
        let nodes = gesture.nodes.clone();
        let claim = match gesture.first {
            ToldAct::Crash(id) if all(&|node| !node.runs()) => Some(Claim::Gone {
                led: nodes.len() == 1 && Some(id) == leader && cluster.members_only().count() > 1,
                // Without this rule, a node shows entries as stored that it has not flushed.
                keeps_disk: all(&keeps_log) && cluster.rules.wait_for_fsync,
                nodes,
            }),
            ToldAct::Wipe(_) if all(&|node| !node.runs()) => Some(Claim::Wiped { nodes }),
            ToldAct::SetPaused(_, is_paused) if all(&|node| node.runs() && node.paused == is_paused) => {
                Some(Claim::Paused { nodes, is_paused })
            }
            ToldAct::Start(_) if nodes.len() > 1 && all(&Node::runs) => Some(Claim::Start { nodes }),
            ToldAct::Recover => Some(Claim::Recovered),
            ToldAct::CancelChange => Some(Claim::Cancelled),
            ToldAct::Message(message, to, action) => Some(Claim::Altered { from: message.from, to, action }),
            ToldAct::Link { .. } => gesture.isolated.map(|node| Claim::CutOff { node, led: Some(node) == leader }),
            ToldAct::Call(ref operation @ ftqueue::Operation::Read(_)) => {
                Some(Claim::OnlyReads { operation: operation.clone() })
            }
            ToldAct::Crash(_)
            | ToldAct::Start(_)
            | ToldAct::Wipe(_)
            | ToldAct::SetPaused(..)
            | ToldAct::Call(_)
            | ToldAct::Admin(_)
            | ToldAct::FireTimer(_)
            | ToldAct::Set(_)
            | ToldAct::GiveUp => None,
        };
        let claims = match (claim, &gesture.first) {
            (None, ToldAct::Link { .. }) => changed_links(gesture, cluster),
            (claim, _) => Vec::from_iter(claim),
        };
        let began = self.scene.began;
        match (&gesture.first, leader) {
            (ToldAct::FireTimer(_), _) => {
                self.scene.stirred.clone_from(&self.scene.gesture.nodes);
                self.scene.held_until = began + self.timing.heartbeat;
            }
            (ToldAct::Message(..), _) => self.scene.held_until = began + self.timing.heartbeat,
            // A leader notices within two timeouts that no majority answers.
            (ToldAct::Set(Setting::Network { .. } | Setting::Link { .. }), _) => {
                let timeout = longest_timeout(cluster, self.timing.election_max);
                self.scene.held_until = began + timeout + timeout;
            }
            (ToldAct::Link { .. }, Some(leader)) if !self.needs_election() => {
                let is_deserted = |node: &&Node| {
                    works(node) && cluster.is_cut(leader, node.id) && !self.scene.away.contains(&node.id)
                };
                self.scene.stirred = cluster.members_only().filter(is_deserted).map(|node| node.id).collect();
                if !self.scene.stirred.is_empty() {
                    self.scene.held_until = began + longest_timeout(cluster, self.timing.election_max);
                }
            }
            _ => {}
        }
        let at = began;
        for claim in claims {
            let term = self.scene.leader.map_or(cluster.term(), |(_, term)| term);
            self.tell_at(at, term, Rank::Turn, claim);
        }
        for setting in self.scene.gesture.settings.clone() {
            self.tell_at(at, cluster.term(), Rank::Turn, Claim::Set(setting));
        }
        if let Some((term, claim)) = self.term_of_returning() {
            self.tell_at(at, term, Rank::Detail, claim);
        }
    }

    /// Returns what a node has done with its term while it was cut off, if a repair brings it back to a working cluster.
    fn term_of_returning(&self) -> Option<(Term, Claim)> {
        let (cluster, scene) = (self.cluster, &*self.scene);
        let (id, behind) = scene.leader.filter(|_| scene.gesture.repairs && scene.was_steady)?;
        let leader = cluster.node(id)?;
        let away = scene.away.iter().filter_map(|id| cluster.node(*id));
        let back = away.filter(|node| is_reached(cluster, leader, node));
        let back = back.max_by_key(|node| node.term())?;
        let (node, term) = (back.id, back.term());
        let claim = match back.role()? {
            Role::Candidate if term > behind => Claim::RaisedTerm { node, term, leader: id, behind },
            Role::PreCandidate if term == behind => Claim::KeptTerm { node, term },
            _ => return None,
        };
        Some((term, claim))
    }

    /// Reports whether the leader from before the actions does not go on.
    pub(super) fn needs_election(&self) -> bool {
        steady_leader(self.cluster).is_none_or(|leader| Some((leader.id, leader.term())) != self.scene.leader)
    }

    /// Counts the sentences of a kind that are told or drafted.
    pub(super) fn told(&self, is_kind: &dyn Fn(&Claim) -> bool) -> usize {
        let told = self.episode.sentences.iter().map(|sentence| &sentence.claim);
        told.chain(self.drafts.iter().map(|draft| &draft.3)).filter(|claim| is_kind(claim)).count()
    }

    /// Drafts a sentence about an event, unless the episode has `limit` of its kind.
    pub(super) fn draft(&mut self, at: Instant, term: Term, rank: Rank, limit: usize, claim: Claim) {
        let kind = std::mem::discriminant(&claim);
        if self.told(&|other| std::mem::discriminant(other) == kind) < limit && self.told(&|other| *other == claim) == 0
        {
            let position = self.drafts.partition_point(|draft| draft.0 <= at);
            self.drafts.insert(position, (at, term, rank, claim));
        }
    }

    /// Tells a sentence about the present state, if there is a place for it.
    pub(super) fn tell(&mut self, rank: Rank, claim: Claim) {
        self.tell_at(self.now, self.cluster.term(), rank, claim);
    }

    /// Reports whether a sentence of this rank leaves enough places.
    pub(super) fn has_room(&self, rank: Rank) -> bool {
        let sentences = &self.episode.sentences;
        let has_winner = sentences.iter().any(|told| matches!(told.claim, Claim::Wins { .. }));
        let expected = [
            (Rank::Turn, !has_winner && self.needs_election()),
            (Rank::Answer, self.calls.has_earlier(self.scene.action)),
            (Rank::Last, true),
        ];
        let reserved = expected.iter().filter(|(other, is_due)| *is_due && *other > rank);
        self.episode.places_taken() + usize::from(has_winner) + reserved.count() < SENTENCES_MAX
    }

    fn tell_at(&mut self, at: Instant, term: Term, rank: Rank, claim: Claim) {
        // A leader can send an entry before the story knows whose it is. That detail would be out of order.
        let is_late = rank == Rank::Detail && self.episode.sentences.last().is_some_and(|last| last.at > at);
        let wins = |claim: &Claim| matches!(claim, Claim::Wins { .. });
        if (claim.is_surprise() || wins(&claim) || rank == Rank::Last || self.has_room(rank)) && !is_late {
            self.waits.note(&claim);
            self.episode.sentences.push(Sentence { at, term, claim });
            self.episode.note_cost(self.cluster);
        }
    }
}

/// Reports whether the log of a node survives a crash.
pub fn keeps_log(node: &Node) -> bool {
    matches!(node.storage, Some(Storage::Opfs | Storage::Tab { .. } | Storage::Process { in_memory: false, .. }))
}
