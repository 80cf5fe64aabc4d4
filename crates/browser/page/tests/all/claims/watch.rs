//! Runs a simulated world instant by instant, and lets the oracle judge what the page claims at each.

use lessons::Setup;
use netem::Fate;
use node::Epoch;
use node::Node;
use node::protocol::NodeEvent;
use raft_core::{Duration, Instant, NodeId};
use recorder::ScenarioCuts;
use sim::checked_run::CheckedRun;
use sim::{Scenario, World};
use trace::tape::{NodeSegment, TAPE_BYTES_MAX, Tape, TapeSegment};
use trace::{RunEvent, RunEventKind, UserAction};

use super::findings::Findings;
use super::ledger::Ledger;
use super::oracle::{self, Promises};
use super::recorded;
use super::screens::Screens;

struct Watch<'a> {
    members: Vec<NodeId>,
    epoch: Epoch,
    ledger: Ledger,
    screens: Screens,
    promises: Promises,
    /// The inputs of all nodes, for the recorder.
    segments: Vec<NodeSegment>,
    findings: &'a mut Findings,
}

/// Checks a run in which a person acts.
pub(super) fn script(
    name: &str,
    setup: &Setup,
    actions: &[(Instant, UserAction)],
    end: Instant,
    findings: &mut Findings,
) {
    let mut watch = Watch::new(name, setup.members(), findings);
    let mut start = Tape::new(&setup.members(), TAPE_BYTES_MAX);
    for NodeSegment { node, boot, segment } in setup.first_disks() {
        start.add_segment(node, boot, segment).unwrap();
    }
    let mut world = World::from_tape(&start, Instant(0), Vec::new(), setup.seed, None);
    let mut checked = CheckedRun::new(&setup.members(), TAPE_BYTES_MAX);
    let mut look = |world: &mut World<'_>| {
        world.run_until(world.now(), |_| false).unwrap();
        let (segments, mut events) = (world.take_segments(), Vec::new());
        for NodeSegment { node, boot, segment } in segments.iter().cloned() {
            checked.add_segment(node, boot, segment).unwrap();
        }
        while checked.replay_next(&mut |event| events.push(event)) {}
        events.extend(world.take_events());
        watch.look(world, None, segments, events);
    };
    look(&mut world);
    let stops = actions.iter().map(|(at, action)| (*at, Some(action)));
    for (at, action) in stops.chain([(end, None)]) {
        while world.step(at).unwrap() {
            look(&mut world);
        }
        world.run_until(at, |_| false).unwrap();
        if let Some(action) = action {
            world.act(action).unwrap();
            look(&mut world);
        }
    }
    watch.finish(end);
}

/// Checks a scenario up to the end of its faults.
pub(super) fn scenario(name: &str, scenario: &Scenario, findings: &mut Findings) {
    let members = (1..=scenario.settings.nodes).map(NodeId).collect();
    let (mut watch, end) = (Watch::new(name, members, findings), Instant(scenario.settings.duration.0));
    let mut world = World::watched(scenario).unwrap();
    world.record_inputs();
    let mut cuts = ScenarioCuts::new(scenario);
    loop {
        world.run_until(world.now(), |_| false).unwrap();
        let (segments, events) = (world.take_segments(), world.take_events().collect::<Vec<_>>());
        events.iter().for_each(|event| cuts.note(scenario, event));
        watch.compare_fates(&cuts, &events);
        watch.look(&world, Some(&cuts), segments, events);
        if !world.step(end).unwrap() {
            return watch.finish(if world.has_ended() { world.now() } else { end });
        }
    }
}

impl<'a> Watch<'a> {
    fn new(name: &str, members: Vec<NodeId>, findings: &'a mut Findings) -> Watch<'a> {
        name.clone_into(&mut findings.place.0);
        Watch {
            epoch: Epoch::default(),
            ledger: Ledger::new(&members, false),
            screens: Screens::new(&members),
            promises: Promises::default(),
            segments: Vec::new(),
            members,
            findings,
        }
    }

    /// Checks that the recorder calls a link of a scenario cut exactly if the simulated network does.
    fn compare_fates(&mut self, cuts: &ScenarioCuts, events: &[RunEvent]) {
        for RunEvent { at, what } in events {
            if let RunEventKind::Reported { node, event: NodeEvent::Sent { to, fate, .. } } = what
                && *fate != Fate::Lost
            {
                let agrees = |at| cuts.cut_from(*node, at).contains(to) == (*fate == Fate::Cut);
                // A node can send just before a link changes, in the same microsecond.
                let is_true = agrees(*at) || agrees(Instant(at.0.saturating_sub(1)));
                (self.findings).require(is_true, "links", &|| format!("{fate:?} from {node} to {to}"));
            }
        }
    }

    fn look(
        &mut self,
        world: &World<'_>,
        cuts: Option<&ScenarioCuts>,
        segments: Vec<NodeSegment>,
        events: Vec<RunEvent>,
    ) {
        let (at, running): (Instant, Vec<&Node>) = (world.now(), world.nodes().collect());
        let disk = |segment: &NodeSegment| match &segment.segment {
            TapeSegment::Down { starts_as, .. } => {
                Some((segment.node, starts_as.as_ref().map(|state| Node::load(state).unwrap())))
            }
            _ => None,
        };
        let disks: Vec<(NodeId, Option<Node>)> = segments.iter().filter_map(disk).collect();
        let mut all = running.iter().copied().chain(disks.iter().flat_map(|(_, node)| node));
        if let Some(node) = all.find(|node| node.epoch().0 > self.epoch.0) {
            self.roll_back(at, node.epoch());
        }
        let has_other_disks = !disks.is_empty();
        for (id, starts_as) in disks {
            // A node refuses the log of an undone history.
            let starts_as = starts_as.filter(|node| node.epoch() == self.epoch);
            self.ledger.set_disk(at, id, starts_as.as_ref());
            self.screens.set_disk(id, starts_as);
        }
        self.segments.extend(segments);
        let changed = self.ledger.look(at, &running, cuts, &events);
        self.screens.follow(at, &running, cuts, events, &changed);
        self.findings.place.2 = at;
        // No claim about states depends on a timer. So if nothing else has changed, they are all the same.
        let is_same = changed.is_empty() && !has_other_disks;
        self.findings.place.1 = "past";
        if is_same {
            if running.iter().any(|node| node.arriving().next().is_some()) {
                oracle::traffic(&self.screens.past_messages(at, &running), at, &running, self.findings);
            }
            return;
        }
        let past = self.screens.past(at, &running, cuts);
        let (ledger, promises) = (&self.ledger, &mut self.promises);
        oracle::traffic(&past, at, &running, self.findings);
        promises.check(ledger, self.findings);
        oracle::judge(&past, at, ledger, promises, self.findings);
        self.findings.place.1 = "live";
        oracle::judge(&self.screens.live, at, ledger, promises, self.findings);
    }

    /// Begins another history, as the page does.
    fn roll_back(&mut self, at: Instant, epoch: Epoch) {
        self.finish(at);
        self.epoch = epoch;
        self.ledger = Ledger::new(&self.members, true);
        (self.screens, self.promises) = (Screens::new(&self.members), Promises::default());
    }

    fn finish(&mut self, end: Instant) {
        let mut segments = std::mem::take(&mut self.segments);
        // The recorder replays an instant only when it knows that no node has an earlier input.
        let last_of = |id: &NodeId| segments.iter().rfind(|segment| segment.node == *id);
        let running = self.ledger.ids.iter().filter(|id| self.ledger.runs(**id));
        let ends = running.filter_map(last_of).map(|last| NodeSegment {
            node: last.node,
            boot: last.boot,
            segment: TapeSegment::Ended { at: end + Duration(1) },
        });
        segments.extend(ends.collect::<Vec<_>>());
        self.findings.place.1 = "timeline";
        recorded::gaps(&self.screens.timeline, end, &self.ledger, self.findings);
        recorded::marks(&self.screens.timeline, (Instant(0), end), &self.ledger, &|_, _| false, self.findings);
        // A recorder follows a rollback only if a page leads it through one.
        if !self.ledger.is_resumed {
            self.findings.place.1 = "recorder";
            recorded::judge(&self.members, segments, end, &self.ledger, self.findings);
        }
    }
}
