//! Lets the oracle judge the story of a recorded run. The states come from a replay of the nodes' inputs, and the clicks from the journal.

use std::collections::{BTreeMap, BTreeSet};

use node::Node;
use node::client::{Failure, number_of};
use node::protocol::NodeEvent;
use raft_core::{Duration, Instant, NodeId, Rules};
use story::journal::{Journal, Record, just_before};
use story::{Claim, Episode, ToldAct};
use trace::ClientEvent;

use super::diary::{Called, Diary};
use super::oracle::Oracle;

/// The true past of a recorded run, as far as it has been replayed.
#[derive(Default)]
pub(crate) struct RecordedTruth {
    diary: Diary,
    /// The instant at which each branch begins, and how many events come before it.
    forks: BTreeMap<Instant, usize>,
}

impl RecordedTruth {
    /// Notes that a branch begins now. Only the first call of an instant counts.
    pub(crate) fn add_fork(&mut self, at: Instant) {
        self.forks.entry(at).or_insert(self.diary.events.len());
    }

    /// Adds the state of a node after a step or a boot, or that it is down.
    pub(crate) fn add_state(&mut self, at: Instant, id: NodeId, node: Option<&Node>) {
        self.diary.record(at, id, node);
        node.inspect(|node| self.diary.edits.clone_from(node.core().edits()));
    }

    /// Reports whether a node was down at some step of an instant. In a branch, it can start again in the same instant.
    pub(crate) fn was_down(&self, id: NodeId, at: Instant) -> bool {
        self.diary.truth.during(id, at, at).any(|state| state.is_none())
    }

    /// Notes how many calls have succeeded so far, and how many have failed. Those of a load are among them.
    pub(crate) fn set_ended_calls(&mut self, [done, failed]: [usize; 2]) {
        (self.diary.load_done, self.diary.load_failed) = (done, failed);
    }

    pub(crate) fn add_event(&mut self, at: Instant, id: NodeId, event: NodeEvent) {
        self.diary.events.push((at, id, event));
    }

    /// Reports whether a sentence of an episode is true, with its cost. The replay must have reached its instant.
    pub(crate) fn confirms(&mut self, episode: &Episode, position: usize, journal: &Journal, rules: Rules) -> bool {
        let at = episode.sentences[position].at;
        let earlier_rules = journal.setup_at(just_before(at)).map_or(rules, |setup| setup.rules);
        // In the instant of a sentence, a call can go on to another node and a branch can change the rules, before or after it.
        [(at, rules), (just_before(at), rules), (at, earlier_rules)].into_iter().any(|(asked_until, rules)| {
            self.diary.rules = rules;
            self.read_journal(journal, at, asked_until);
            self.confirms_with_calls(episode, position, journal)
        })
    }

    fn confirms_with_calls(&mut self, episode: &Episode, position: usize, journal: &Journal) -> bool {
        let (sentence, rules) = (&episode.sentences[position], self.diary.rules);
        let timing = journal.setup_at(sentence.at).unwrap_or_default().timing;
        if let Claim::Start { nodes } = &sentence.claim {
            // A Worker needs some time before its node runs.
            let starts = |id: &NodeId| {
                journal
                    .actions(sentence.at)
                    .any(|(at, it)| at == episode.began && it.acts.contains(&ToldAct::Start(*id)))
            };
            return nodes.iter().all(starts);
        }
        let mut all_cuts = cuts_during(journal, sentence.at);
        // A later click of the same instant can add a node, whose open links join the sides.
        let ids = Vec::from_iter(self.diary.truth.ids());
        let is_new = |id: &NodeId| self.diary.truth.life(*id).get(1).is_some_and(|(at, _)| *at == sentence.at);
        let of_new = ids
            .iter()
            .filter(|id| is_new(id))
            .flat_map(|new| ids.iter().flat_map(move |id| [(*new, *id), (*id, *new)]));
        let of_new = BTreeSet::from_iter(of_new);
        all_cuts.extend(Vec::from_iter(all_cuts.iter().map(|cuts| cuts | &of_new)));
        // A branch begins after the steps of its first instant, so their messages are no cost of its episode.
        let first_event = self.forks.get(&episode.began).copied().unwrap_or(0);
        all_cuts.into_iter().any(|cuts| {
            self.diary.cuts = cuts;
            let oracle = Oracle {
                truth: &self.diary.truth,
                diary: &self.diary,
                began: episode.began,
                at: sentence.at,
                late: Duration(0),
                election_max: timing.election_max,
                observed: u8::MAX,
                in_memory: false,
                is_batched: true,
                is_halved: !rules.full_majority,
                ignores_repeats: rules.deduplicate_in_machine,
            };
            let cost = episode.cost(position);
            oracle.confirms(&sentence.claim)
                && cost.is_none_or(|cost| oracle.confirms_cost(&sentence.claim, cost, first_event))
        })
    }

    /// Notes the calls, the settings and the last request up to an instant.
    fn read_journal(&mut self, journal: &Journal, until: Instant, asked_until: Instant) {
        let diary = &mut self.diary;
        (diary.calls, diary.settings, diary.request) = Default::default();
        // The position in `diary.calls` of the call on which each client works.
        let mut busy: Vec<(u16, usize)> = Vec::new();
        for (at, record) in journal.until(until) {
            match record {
                Record::Action(action) => {
                    diary.calls.extend(action.call().map(|operation| Called {
                        id: action.id,
                        at: *at,
                        operation: operation.clone(),
                        beside: action.beside,
                        result: None,
                    }));
                    for act in &action.acts {
                        match act {
                            ToldAct::Set(setting) => diary.settings.push(*setting),
                            ToldAct::Admin(request) => diary.request = Some(request.clone()),
                            _ => {}
                        }
                    }
                }
                Record::Begun(id, client, operation) => {
                    if let Some(position) = diary.calls.iter().rposition(|called| called.id == *id) {
                        diary.calls[position].operation = operation.clone();
                        busy.push((*client, position));
                    }
                }
                Record::Client(client, event) => {
                    let result = match event {
                        ClientEvent::Returned(result) => result.map_err(Failure::Queue),
                        ClientEvent::Cancelled => Err(Failure::Cancelled),
                        ClientEvent::GaveUp => Err(Failure::OutcomeUnknown),
                        ClientEvent::Invoked(_) | ClientEvent::Sent(..) => continue,
                    };
                    for (_, position) in busy.extract_if(.., |(own, _)| own == client) {
                        diary.calls[position].result = Some((*at, result));
                    }
                }
                _ => {}
            }
        }
        // A call goes with the node that it has asked last.
        for (client, position) in busy {
            let called = &mut diary.calls[position];
            let is_own = |(at, _, event): &&(Instant, NodeId, NodeEvent)| {
                (called.at..=asked_until).contains(at)
                    && matches!(event, NodeEvent::Requested { request, .. } if number_of(*request) == client)
            };
            if let Some((_, node, _)) = diary.events.iter().rfind(is_own) {
                called.beside = called.beside.and(Some(*node));
            }
        }
    }
}

/// Returns the directions of the links that are cut before an instant, and after each click in it. A branch can have several.
fn cuts_during(journal: &Journal, at: Instant) -> Vec<BTreeSet<(NodeId, NodeId)>> {
    let cut = |(_, act): (Instant, &ToldAct)| match *act {
        ToldAct::Link { from, to, cut: true } => Some((from, to)),
        _ => None,
    };
    let mut cuts = BTreeSet::from_iter(journal.lasting_acts(just_before(at)).into_iter().filter_map(cut));
    let mut all = vec![cuts.clone()];
    for (_, action) in journal.actions(at).filter(|(then, _)| *then == at) {
        for act in &action.acts {
            if let ToldAct::Link { from, to, cut } = *act {
                cuts.remove(&(from, to));
                cuts.extend(cut.then_some((from, to)));
            }
        }
        all.push(cuts.clone());
    }
    all
}
