//! Guesses the journal of a run that has none: a file or a link of an earlier release, a scenario, or the run of servers.
//!
//! The inputs of the nodes contain each crash and cut. They name no author, and do not say which cuts belong to one click.

use std::collections::{BTreeMap, BTreeSet};

use node::protocol::{AdminRequest, Request, RequestId};
use node::record::Step;
use node::{Epoch, Node, NodeInput};
use raft_core::{Duration, Instant, NodeId};
use story::journal::{ActionId, Author, Entry, Journal, JournalAction, Record, ToldAct};
use trace::tape::{NodeSegment, Origin, TapeSegment};

use super::calls::{Caller, Calls};
use super::drop_stops_of_restarts;
use crate::run::Run;

/// Guessed actions have numbers from here on, and guessed calls from twice that.
pub(super) const FIRST_ID: u32 = 1 << 30;
/// Real nodes learn of one click within this time of each other.
const GESTURE_SPREAD: Duration = Duration::from_millis(20);
/// A scenario with so few calls has no load. In a reduced run, each of them is needed for the violation.
const TOLD_CALLS_MAX: usize = 12;

/// What the input of a node shows.
enum Sign {
    Act(ToldAct),
    /// The receiver's view of a link. It counts while the sender is down.
    Inbound(NodeId, NodeId, bool),
    Epoch(Epoch),
}

impl Run {
    /// Returns the entries of all calls, and those of the other actions between two instants. `known` has the calls that need no guess.
    pub(crate) fn guess_entries(&self, known: &Journal, from: Instant, until: Instant) -> Vec<Entry> {
        let mut entries = self.guess_acts(from.max(self.first_state()), until);
        entries.extend(self.branched_from.map(|(_, at)| (at, Record::Rollback)));
        let mut count = 0;
        let is_short = (self.scenario.as_ref()).is_some_and(|scenario| scenario.operations.len() <= TOLD_CALLS_MAX);
        let caller_of =
            |calls: &mut Calls, at, _, operation: &ftqueue::Operation| match calls.take_from_line(at, operation) {
                Some(id) => Caller::Told(id),
                None if !is_short && calls.recent.is_load(at, Author::Script) => Caller::Load,
                None => {
                    count += 1;
                    let id = ActionId(2 * FIRST_ID + count);
                    entries.push((
                        at,
                        Record::Action(JournalAction::new(id, Author::Script, ToldAct::Call(operation.clone()))),
                    ));
                    Caller::Told(id)
                }
            };
        let results = self.linked.iter().flat_map(|linked| linked.results.clone());
        let of_clients = Calls::after(known, Instant::NEVER).follow(results.chain(self.all_client_events()), caller_of);
        entries.extend(of_clients);
        entries.sort_by_key(|(at, _)| *at);
        entries
    }

    /// Returns the actions on nodes, links and members after an instant.
    fn guess_acts(&self, from: Instant, until: Instant) -> Vec<Entry> {
        let (mut entries, mut epoch, mut cuts) = (Vec::new(), None, BTreeSet::new());
        // Whether each running node is paused.
        let mut running = BTreeMap::new();
        for (at, sign) in self.signs(from, until) {
            let act = match sign {
                Sign::Act(act) => act,
                Sign::Inbound(from, to, cut) if !running.contains_key(&from) => ToldAct::Link { from, to, cut },
                Sign::Inbound(..) => continue,
                Sign::Epoch(new) => {
                    entries.extend(
                        epoch.replace(new).filter(|old| *old != new && at > from).map(|_| (at, Record::Rollback)),
                    );
                    continue;
                }
            };
            let is_change = match act {
                ToldAct::Start(id) => {
                    running.insert(id, false);
                    true
                }
                ToldAct::Crash(id) => running.remove(&id).is_some(),
                ToldAct::SetPaused(id, paused) => {
                    running.get_mut(&id).is_some_and(|was| std::mem::replace(was, paused) != paused)
                }
                ToldAct::Link { from, to, cut: true } => cuts.insert((from, to)),
                ToldAct::Link { from, to, cut: false } => cuts.remove(&(from, to)),
                _ => true,
            };
            if is_change && at > from {
                let id = ActionId(FIRST_ID + entries.len() as u32);
                entries.push((at, Record::Action(JournalAction::new(id, Author::Script, act))));
            }
        }
        drop_stops_of_restarts(&mut entries);
        let spread = if self.scenario.is_some() { Duration(0) } else { GESTURE_SPREAD };
        entries.dedup_by(|next, first| match (first, next) {
            ((began, Record::Action(first)), (at, Record::Action(next)))
                if at.since(*began) <= spread && first.acts[0].goes_with(&next.acts[0]) =>
            {
                first.acts.append(&mut next.acts);
                true
            }
            _ => false,
        });
        entries
    }

    /// Returns the signs in the order of time. The first states are signs at `from`.
    fn signs(&self, from: Instant, until: Instant) -> Vec<(Instant, Sign)> {
        let (mut signs, mut instants, mut requests) = (Vec::new(), BTreeSet::from([from]), Vec::new());
        for NodeSegment { node: id, segment, .. } in self.checked_run.tape.reader(from, until) {
            match segment {
                TapeSegment::Began { at, origin: Origin::State(state) } => {
                    signs.extend(Node::load(&state).iter().flat_map(signs_of_boot).map(|sign| (at, sign)));
                }
                TapeSegment::Ended { at } => signs.push((at, Sign::Act(ToldAct::Crash(id)))),
                TapeSegment::Down { at, starts_as: None } => signs.push((at, Sign::Act(ToldAct::Wipe(id)))),
                TapeSegment::Steps(steps) => {
                    instants.extend(steps.iter().filter_map(Step::at).filter(|_| self.scenario.is_some()));
                    signs.extend(steps.iter().filter_map(|step| sign_of_step(id, step)));
                    requests.extend(steps.iter().filter_map(request_of_step).filter(|_| self.lacks_rule()));
                }
                TapeSegment::Began { .. } | TapeSegment::Down { .. } => {}
            }
        }
        if let Some(cuts) = &self.scenario_cuts {
            // The nodes of a scenario have perfect links, because its network cuts them.
            signs.retain(|(_, sign)| !matches!(sign, Sign::Inbound(..) | Sign::Act(ToldAct::Link { .. })));
            for from in self.checked_run.tape.members() {
                let mut before = BTreeSet::new();
                for &at in &instants {
                    let now = BTreeSet::from_iter(cuts.cut_from(from, at));
                    signs.extend(
                        now.symmetric_difference(&before)
                            .map(|&to| (at, Sign::Act(ToldAct::Link { from, to, cut: now.contains(&to) }))),
                    );
                    before = now;
                }
            }
        }
        // A scenario repeats its request until a leader answers it.
        requests.sort_by_key(|(at, id, _)| (id.0, *at));
        requests.dedup_by_key(|(_, id, _)| *id);
        signs.extend((requests.into_iter()).map(|(at, _, request)| (at, Sign::Act(ToldAct::Admin(request)))));
        signs.extend(self.requests.iter().map(|made| (made.at, Sign::Act(ToldAct::Admin(made.request.clone())))));
        signs.sort_by_key(|(at, sign)| (*at, matches!(sign, Sign::Inbound(..) | Sign::Act(ToldAct::Link { .. }))));
        signs
    }
}

/// Returns the request about the members or the leader that a node gets in a step.
fn request_of_step(step: &Step) -> Option<(Instant, RequestId, AdminRequest)> {
    match step {
        Step::Take(at, NodeInput::Request { request, body: Request::Admin(body) }) => {
            Some((*at, *request, AdminRequest::clone(body)))
        }
        _ => None,
    }
}

fn signs_of_boot(node: &Node) -> Vec<Sign> {
    let id = node.view().id;
    let links = node.links().map(|(to, link)| ToldAct::Link { from: id, to, cut: link.cut });
    let acts = [ToldAct::Start(id), ToldAct::SetPaused(id, node.is_paused())].into_iter().chain(links).map(Sign::Act);
    [Sign::Epoch(node.epoch())]
        .into_iter()
        .chain(acts)
        .chain(node.cut_inbound().map(|from| Sign::Inbound(from, id, true)))
        .collect()
}

fn sign_of_step(id: NodeId, step: &Step) -> Option<(Instant, Sign)> {
    let Step::Take(at, input) = step else { return None };
    let sign = match *input {
        NodeInput::SetPaused(paused) => Sign::Act(ToldAct::SetPaused(id, paused)),
        NodeInput::FireTimer => Sign::Act(ToldAct::FireTimer(id)),
        NodeInput::SetLink { peer, settings } => Sign::Act(ToldAct::Link { from: id, to: peer, cut: settings.cut }),
        NodeInput::SetInbound { peer, cut } => Sign::Inbound(peer, id, cut),
        _ => return None,
    };
    Some((*at, sign))
}
