//! Explains the effects of each action in a few sentences. The reader need not know Raft.
//!
//! An action begins an [`Episode`]. Its sentences are added as they come true, and never change. Each is a typed
//! [`Claim`], so tests can hold it against the true state of a simulated cluster. There are two kinds:
//!
//! - A sentence about an event of a node has the instant of this event (`events`, `call_sentences`).
//! - A sentence about the state has the instant at which the reports showed this state (`ending`).
//!
//! An episode does not follow a script for its action. It tells whatever matters until the cluster has settled, has no
//! majority, or takes too long. So a new action can close it at any time: calls and changes of the members that are still
//! open pass to the next episode, and get their endings there. What ends later gets an episode of its own (`waits`).
//! Some steps are told even if no click has caused them: see `commits`, `stale_reads`, `walk_back` and `single_steps`.
//! All sentences are in the order of the run. Details give way when six sentences would not suffice for the outcome (`scene`).
//!
//! A [`Teller`](crate::Teller) feeds the story, and a [`Reader`] goes through its sentences one at a time.

mod call_sentences;
mod calls;
mod claim;
mod commits;
mod cost;
mod ended_call;
mod ending;
mod events;
mod gesture;
mod headline;
mod ledger;
mod links;
mod load;
mod log_ends;
mod news;
mod reader;
mod recall;
mod rollback;
mod routine;
mod scene;
mod single_steps;
mod stale_reads;
mod suggestion;
mod unprompted;
mod waits;
mod walk_back;
mod wording;

use node::protocol::NodeEvent;
use page_protocol::restates_rule;
use raft_core::{Instant, NodeId, Role, Term, Timing};
use serde::{Deserialize, Serialize};
use trace::Guarantee;

use super::cluster::Cluster;
use super::diagnosis::{has_unseen, shortage, steady_leader};
use super::edited::OfChange;
use super::journal::{Author, JournalAction, QueueName, ToldAct, just_before};
use calls::Calls;
pub use claim::{Caller, Claim, Detour, Objection};
pub use cost::Cost;
use gesture::Gesture;
pub use headline::{Headline, headline};
use ledger::Ledger;
use load::LoadCount;
pub use load::{keep_last_episodes, last_episodes};
use news::News;
pub use reader::{Place, Reader, Tempo};
pub use recall::Recall;
use recall::Said;
pub use routine::Routine;
pub use scene::keeps_log;
use scene::{Scene, Telling};
use suggestion::Tried;
pub use suggestion::{Suggestion, as_in_paper, tying_nodes};
use waits::{Request, Waits};
pub use wording::name as call_name;
pub(crate) use wording::{NAMED_MAX, listed, named};

/// The most sentences of an episode, apart from its surprises.
pub const SENTENCES_MAX: usize = 6;
/// The story keeps so many episodes, and so many of the person.
const EPISODES_MAX: usize = 200;

/// The episodes of a run.
#[derive(Debug, Default)]
pub struct Story {
    episodes: Vec<Episode>,
    /// The number of the last episode.
    count: u32,
    /// What the last episode waits for, while it is open.
    scene: Option<Scene>,
    news: News,
    pub(crate) calls: Calls,
    /// The change of the members or of the leader for which an episode still waits.
    request: Option<Request>,
    waits: Waits,
    /// Whether one of the waits has ended, and the next update can tell that.
    owes_ending: bool,
    /// The instant at which it has taken over a [`Recall`], or at which the cluster was rolled back.
    remembered_at: Option<Instant>,
    ledger: Ledger,
    tried: Tried,
    said: Said,
    /// The calls of the load that no episode has counted.
    new_load: LoadCount,
    /// Those among them that came before the present update. A link to their episode lacks their records.
    earlier_load: LoadCount,
    /// The calls that the last episode has counted, if it is about the load.
    load_total: Option<LoadCount>,
    /// The timers of the nodes.
    pub(crate) timing: Timing,
    /// The queue that the stage shows.
    pub(crate) queue: Option<QueueName>,
    /// Whether the teller has an action that it has not reached yet.
    pub(crate) awaits_action: bool,
    /// The time of a round trip in milliseconds, while it outlasts the timers and no leader works.
    slow_trip_ms: Option<u64>,
    /// Whether the episodes have changed since the teller last asked.
    pub(crate) has_changed: bool,
}

/// An action of a person with its consequence, or something that happened without one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Episode {
    /// Its number, from 1. No number is used twice.
    pub number: u32,
    /// A few words for the timeline, such as `Node 3 crashes`.
    pub title: String,
    /// What the person did, such as `You crashed the leader`. Empty if no action caused the episode.
    pub heading: String,
    /// The author of the action. `None`: no action began this episode.
    pub author: Option<Author>,
    /// The routine that its action has begun. Its sentences can still leave the usual course.
    pub routine: Option<Routine>,
    /// What the story knew when it began.
    pub recall: Recall,
    /// The instant of the action, or of the first timeout of an election.
    pub began: Instant,
    /// `None` while the consequence goes on.
    pub ended: Option<Instant>,
    /// At most [`SENTENCES_MAX`], and its surprises.
    pub sentences: Vec<Sentence>,
    /// How many sentences it had before the next action cut it short, if one did.
    pub(crate) told_by_itself: Option<usize>,
    /// Each cost, with its sentence. The position of a sentence changes when one about harm is inserted before it.
    pub(crate) costs: Vec<(Sentence, Cost)>,
}

impl Episode {
    /// Returns the instant of its last sentence, or else its beginning.
    fn last_instant(&self) -> Instant {
        self.sentences.last().map_or(self.began, |last| last.at)
    }

    /// Counts its sentences, apart from the surprises. The winner of an election is one, too.
    pub fn places_taken(&self) -> usize {
        self.sentences
            .iter()
            .filter(|told| !told.claim.is_surprise() && !matches!(told.claim, Claim::Wins { .. }))
            .count()
    }
}

/// A claim with the instant at which it is true.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Sentence {
    /// The instant.
    pub at: Instant,
    /// The term that the sentence is about.
    pub term: Term,
    /// What it says.
    pub claim: Claim,
}

impl Story {
    /// Reports whether the consequence of an action goes on, or is still to come.
    pub fn is_open(&self) -> bool {
        self.scene.is_some() || self.awaits_action
    }

    /// Returns the last episodes, the oldest first.
    pub fn episodes(&self) -> &[Episode] {
        &self.episodes
    }

    /// Reports whether all rules are on, and nothing is lost.
    fn has_held(&self, cluster: &Cluster) -> bool {
        !self.ledger.is_doubtful() && cluster.follows_raft()
    }

    /// Reports whether Raft has held so far, and the person has opened no dare.
    pub fn may_offer_dare(&self, cluster: &Cluster) -> bool {
        self.has_held(cluster) && !self.tried.has_tried_dare()
    }

    /// Returns the one thing to try next. Returns `None` while an episode is open, nodes start, or an election is due.
    pub fn suggestion(&self, cluster: &Cluster) -> Option<Suggestion> {
        let lengthen = self.slow_trip_ms.map(Suggestion::LengthenTimers);
        let held = cluster.flights.between(Instant::NEVER, Instant::NEVER).find(|flight| flight.is_held());
        let release = held.map(|flight| Suggestion::Release(flight.id, flight.to));
        let next = lengthen.or(release).or_else(|| self.tried.next(cluster, self.has_held(cluster)));
        let is_call = matches!(next, Some(Suggestion::Push | Suggestion::PushMany(..) | Suggestion::Pop));
        if self.is_open() || (is_call && steady_leader(cluster).is_none() && !has_unseen(cluster)) {
            return None;
        }
        next
    }

    /// Returns the episodes, for what the checkers find in them, and the instant up to which the story has come.
    pub(crate) fn told_so_far(&mut self, now: Instant) -> (&mut Vec<Episode>, Option<Instant>) {
        let last = self.episodes.last().map(Episode::last_instant);
        let until = if self.is_watching() || self.is_open() { last } else { Some(now) };
        (&mut self.episodes, until)
    }

    /// Notes that a person has taken a rule away, so that this is not suggested again.
    pub fn note_dare(&mut self) {
        self.tried.note_dare();
    }

    /// Returns what a person beside this node can try before the repair of a cut.
    pub fn suggestion_at_cut(&self, cluster: &Cluster, beside: NodeId) -> Option<Suggestion> {
        self.tried.at_cut(cluster, beside)
    }

    /// Returns when a read began, if one waits.
    pub fn read_since(&self) -> Option<Instant> {
        self.calls.read_since()
    }

    pub(crate) fn has_open_episode(&self) -> bool {
        self.scene.is_some()
    }

    /// Reports whether the mere passing of time can add a sentence.
    pub(crate) fn is_watching(&self) -> bool {
        self.scene.is_some() || self.news.has_winner || self.owes_ending
    }

    /// Begins the episode of an action that is not carried out yet.
    pub(crate) fn begin(&mut self, at: Instant, action: &JournalAction, cluster: &Cluster) {
        self.close_before(at, cluster);
        self.news.forget_entries();
        let mut scene = Scene::new(at, action.id, Gesture::of(&action.acts, cluster), cluster);
        let routine = Routine::of(&scene.gesture, cluster).filter(|_| self.calls.open.is_empty());
        let episode = self.add_episode(at, scene.gesture.names(action, cluster), self.recall(cluster));
        (episode.author, episode.routine) = (Some(action.author), routine);
        keep_last_episodes(&mut self.episodes, EPISODES_MAX);
        self.calls.add(action);
        if let ToldAct::Admin(request) = &scene.gesture.first
            && let Some(earlier) = self.request.replace(Request::new(request.clone(), cluster))
        {
            self.waits.add_request(earlier);
        }
        // No episode waits for a cancelled request, but the story still tells if it takes effect.
        if let Some(cancelled) = self.request.take_if(|_| scene.gesture.first == ToldAct::CancelChange) {
            self.waits.add_request(cancelled);
        }
        if action.author == Author::Person {
            scene.explains_majority =
                matches!(scene.gesture.first, ToldAct::Crash(_)) && !self.tried.has_lost_majority();
            self.tried.note(&scene.gesture, scene.leader.map(|(id, _)| id), cluster);
            let beside = action.call().and(action.beside);
            self.tried.called_beside.retain(|node| Some(*node) != beside);
            self.tried.called_beside.extend(beside);
        }
        self.scene = Some(scene);
    }

    /// Notes an event of a node.
    pub(crate) fn observe(&mut self, node: NodeId, at: Instant, event: &NodeEvent, cluster: &Cluster) {
        self.news.reads.observe(node, event, &self.ledger, cluster);
        self.news.add(node, at, event, self.scene.is_some());
    }

    /// Notes that a node has sent a person's client on.
    pub(crate) fn note_redirection(&mut self, at: Instant, node: NodeId, leader: Option<NodeId>, cluster: &Cluster) {
        let leads = |id: &NodeId| *id != node && cluster.node(*id).is_some_and(|it| it.role() == Some(Role::Leader));
        if let Some(leader) = leader.filter(leads)
            && self.scene.is_some()
            && cluster.side_of(node).contains(&leader)
        {
            self.news.redirections.push((at, node, leader));
        }
    }

    /// Adds the sentences that have come true, and ends the open episode with its consequence.
    pub(crate) fn update(&mut self, now: Instant, cluster: &Cluster) {
        self.note_round_trip(now, cluster);
        self.advance(now, cluster, false);
        self.news.reads.forget_answers();
        self.look_for_ending(cluster);
        self.earlier_load = self.new_load;
    }

    /// Ends the open episode, whether its consequence is over or not.
    pub(crate) fn close(&mut self, now: Instant, cluster: &Cluster) {
        self.advance(now, cluster, true);
    }

    /// Closes the story for what happens at an instant. Its last sentences belong to the instant before, whose picture they describe.
    fn close_before(&mut self, at: Instant, cluster: &Cluster) {
        let answers = self.calls.open.iter().filter_map(|call| Some(call.result?.0));
        let last = self.episodes.last().map(Episode::last_instant);
        self.close(answers.chain(last).fold(just_before(at), Instant::max), cluster);
    }

    /// Notes that all nodes start anew with the best log that is left. Writes may be lost.
    pub(crate) fn note_recovery(&mut self, at: Instant, cluster: &Cluster) {
        self.close_before(at, cluster);
        self.forget_unfinished();
        self.ledger.doubt(at);
    }

    fn forget_unfinished(&mut self) {
        self.request = None;
        self.waits = Waits::default();
        self.owes_ending = false;
        self.news = News::default();
        self.calls = Calls::default();
        self.load_total = None;
    }

    /// Notes whether slow messages keep the nodes from electing a leader. Between two messages, the finding stays.
    fn note_round_trip(&mut self, now: Instant, cluster: &Cluster) {
        let lacks_leader = steady_leader(cluster).is_none() && shortage(cluster).is_none();
        let trip = lacks_leader.then(|| cluster.flights.round_trip_ms(now, now).or(self.slow_trip_ms));
        self.slow_trip_ms = trip.flatten().filter(|ms| ms * 1_000 > self.timing.election_max.0);
    }

    /// Drops everything after `at`.
    pub(crate) fn roll_back(&mut self, at: Instant) {
        self.episodes.retain_mut(|episode| {
            episode.sentences.retain(|sentence| sentence.at <= at);
            episode.costs.retain(|(sentence, _)| sentence.at <= at);
            episode.ended = Some(episode.ended.map_or(at, |ended| ended.min(at)));
            episode.began <= at && !(episode.heading.is_empty() && episode.sentences.is_empty())
        });
        self.scene = None;
        self.forget_unfinished();
        (self.has_changed, self.awaits_action) = (true, false);
    }

    /// Ends the story with its run, and returns its episodes.
    pub(crate) fn into_episodes(mut self, at: Instant, violation: Option<Claim>, cluster: &Cluster) -> Vec<Episode> {
        self.close(at, cluster);
        self.tell_unprompted(at, cluster, true);
        if let Some(claim) = violation {
            let (title, heading) = match claim {
                Claim::Violated { guarantee, .. } if restates_rule(guarantee) => {
                    ("violation", "A node takes a wrong step")
                }
                Claim::Violated { guarantee: Guarantee::CommitsInTime | Guarantee::Converges, .. } => {
                    ("stuck", "The cluster is stuck")
                }
                _ => ("violation", "A guarantee is violated"),
            };
            if title == "stuck"
                && !cluster.edits.is_empty()
                && cluster.nodes().all(|node| node.role() != Some(Role::Leader))
            {
                self.add_closed(at, "no leader", "", self.recall(cluster));
                for statement in OfChange::of_leaderless(cluster) {
                    self.add_sentence(at, cluster.term(), Claim::Edited(statement));
                }
            }
            self.add_closed(at, title, heading, self.recall(cluster));
            self.add_sentence(at, cluster.term(), claim);
        }
        self.episodes
    }

    /// Returns the episodes up to `shared_until`, if there is such an instant, followed by those of another run.
    pub(crate) fn continued(&self, shared_until: Option<Instant>, others: Vec<Episode>) -> Story {
        let mut story = Story::default();
        if let Some(at) = shared_until {
            story.episodes.clone_from(&self.episodes);
            story.roll_back(at);
        }
        let numbers = story.episodes.last().map_or(0, |last| last.number) + 1..;
        story.episodes.extend(others.into_iter().zip(numbers).map(|(episode, number)| Episode { number, ..episode }));
        story
    }

    /// Tells what has come true. With `is_cut_short`, a new action follows, so the open episode ends in any case.
    fn advance(&mut self, now: Instant, cluster: &Cluster, is_cut_short: bool) {
        self.ledger.note(now, cluster);
        self.calls.find_entries(cluster);
        let (Some(scene), Some(episode)) = (&mut self.scene, self.episodes.last_mut()) else {
            return self.tell_unprompted(now, cluster, is_cut_short);
        };
        let told = episode.sentences.len();
        let mut telling = Telling {
            now,
            cluster,
            timing: self.timing,
            queue: self.queue,
            scene,
            episode,
            news: &mut self.news,
            calls: &mut self.calls,
            request: &mut self.request,
            waits: &mut self.waits,
            ledger: &mut self.ledger,
            drafts: Vec::new(),
        };
        let is_over = telling.advance(is_cut_short);
        episode.told_by_itself = is_cut_short.then_some(told);
        self.has_changed |= is_over || episode.sentences.len() > told;
        if is_over {
            // Before the first leader, a person who starts the nodes one by one has lost nothing.
            if shortage(cluster).is_some() && (scene.leader.is_some() || cluster.commit_index().0 > 0) {
                self.tried.note_lost_majority();
            }
            (episode.ended, self.scene) = (Some(now), None);
            self.note_said();
        }
    }

    /// Adds an episode. It begins no earlier than the last sentence, even if it is an election whose first timeout came before that.
    fn add_episode(&mut self, mut began: Instant, (title, heading): (String, String), recall: Recall) -> &mut Episode {
        if let Some(last) = self.episodes.last_mut() {
            began = began.max(last.last_instant());
            last.ended = last.ended.min(Some(began));
        }
        self.load_total = None;
        (self.count, self.has_changed) = (self.count + 1, true);
        self.said = Said { anything: true, ..Said::default() };
        self.episodes.push(Episode {
            number: self.count,
            title,
            heading,
            author: None,
            routine: None,
            recall,
            began,
            ended: None,
            sentences: Vec::new(),
            told_by_itself: None,
            costs: Vec::new(),
        });
        keep_last_episodes(&mut self.episodes, EPISODES_MAX);
        let position = self.episodes.len() - 1;
        &mut self.episodes[position]
    }

    /// Remembers what a later episode needs to know of the last one.
    fn note_said(&mut self) {
        for told in self.episodes.last().iter().flat_map(|last| &last.sentences) {
            match told.claim {
                Claim::StillBelieves { node, .. } => self.said.believer = Some(node),
                Claim::LacksData { .. } => self.said.lacks_data = true,
                Claim::StepsDown { newer: None, .. } => self.tried.note_resignation(),
                _ => self.said.dropped = told.claim.dropped_entry().or(self.said.dropped),
            }
        }
    }
}
