//! Tests that a branch starts with everything that existed at its instant: all disks, also of members that are down,
//! links, timers, and losses of data. The same holds for a branch of a branch.

use ftqueue::Command;
use netem::LinkSettings;
use node::Node;
use raft_core::{Duration, Entry, HardState, Instant, LogIndex, NodeId, Term, Timing};
use sim::checked_run::CheckedRun;
use sim::{Fault, FaultKinds, FaultSpec, Scenario, ScenarioOptions, UnflushedTail, World};
use test_kit::runs::{check_steps, members, tape_with, without_faults};
use trace::UserAction;
use trace::tape::{NodeSegment, Origin, TAPE_BYTES_MAX, Tape, TapeSegment};

/// What a node found on its disk, or would find there.
type Found<'a> = (HardState, LogIndex, &'a [Entry<Command>]);

fn found(node: &Node) -> Found<'_> {
    let view = node.view();
    let hard_state = HardState { term: view.term, voted_for: view.voted_for };
    (hard_state, view.snapshot_index(), view.log)
}

const NOTHING: Found<'static> = (HardState { term: Term(0), voted_for: None }, LogIndex::ZERO, &[]);

fn calm(seconds: u32) -> Scenario {
    Scenario::drawn(11, without_faults(5, seconds, 100))
}

/// Records a run of a scenario while there are faults. The tape gets only the segments for which `is_recorded` is true.
fn record(scenario: &Scenario, is_recorded: impl Fn(&TapeSegment) -> bool) -> (Tape, Vec<NodeSegment>) {
    let mut world = World::new(scenario).unwrap();
    world.record_inputs();
    world.run_until(Instant(scenario.settings.duration.0), |_| false).unwrap();
    let mut segments = world.take_segments();
    segments.retain(|told| is_recorded(&told.segment));
    let mut tape = tape_with(&members(scenario.settings.nodes), segments.clone());
    while tape.replay_next(&mut Vec::new()).is_some() {}
    (tape, segments)
}

/// Returns each boot from a disk, with the instant at which the previous boot had ended.
fn boots(segments: &[NodeSegment]) -> Vec<(NodeId, u32, Instant, Instant)> {
    let mut boots = Vec::new();
    for (position, told) in segments.iter().enumerate() {
        let TapeSegment::Began { origin: Origin::Disk { .. }, at } = told.segment else {
            continue;
        };
        let ended = segments[..position].iter().rev().find_map(|before| match before.segment {
            TapeSegment::Ended { at } if before.node == told.node => Some(at),
            _ => None,
        });
        boots.extend(ended.map(|ended| (told.node, told.boot, ended, at)));
    }
    boots
}

/// A branch, with its recording and its checkers.
struct Branch {
    world: World<'static>,
    checked_run: CheckedRun,
}

impl Branch {
    fn of(tape: &Tape, at: Instant) -> Branch {
        let members: Vec<NodeId> = tape.members().collect();
        let mut branch = Branch {
            world: World::from_tape(tape, at, tape.frames_in_flight(at), 7, None),
            checked_run: CheckedRun::new(&members, TAPE_BYTES_MAX),
        };
        branch.run_for(0);
        branch
    }

    /// Creates a branch of this branch, from its present instant.
    fn branch(&self) -> Branch {
        let mut branch = Branch::of(&self.checked_run.tape, self.world.now());
        branch.checked_run.inherit_losses(&self.checked_run, self.world.now());
        branch
    }

    fn act(&mut self, acts: impl IntoIterator<Item = UserAction>) {
        for act in acts {
            self.world.act(&act).unwrap();
        }
        self.run_for(0);
    }

    fn run_for(&mut self, ms: u64) {
        let until = self.world.now() + Duration::from_millis(ms);
        self.world.run_until(until, |_| false).unwrap();
        check_steps(&mut self.world, &mut self.checked_run, |_| ());
    }

    fn node(&self, id: NodeId) -> &Node {
        let mut nodes = self.world.nodes();
        nodes.find(|node| node.view().id == id).expect("it runs")
    }

    /// Returns the node as it was at the start of its latest boot.
    fn booted(&self, id: NodeId) -> Node {
        let boot = self.node(id).boot_number();
        self.checked_run.tape.node_after(id, boot, 0).unwrap()
    }

    /// Returns the node that would start from a member's disk now.
    fn disk(&self, id: NodeId) -> Node {
        let disk = self.checked_run.tape.disk(id, self.world.now());
        disk.expect("it is known").starts_as
    }

    #[track_caller]
    fn is_safe(&self) {
        let judgement = self.checked_run.report();
        assert_eq!((judgement.unjudged, judgement.violations), (None, Vec::new()));
    }
}

fn cut(from: NodeId, to: NodeId) -> UserAction {
    let settings = LinkSettings { cut: true, ..LinkSettings::default() };
    UserAction::SetLink { from, to, settings }
}

/// A branch once restored the term, vote and log of a wiped member, and reported that as a violation.
#[test]
fn a_member_that_was_wiped_starts_with_nothing_in_a_branch_of_the_branch() {
    let (tape, _) = record(&calm(4), |_| true);
    let mut branch = Branch::of(&tape, Instant(4_000_000));
    let [one, wiped] = [1, 4].map(NodeId);
    let promised = branch.disk(wiped);
    assert!(found(&promised).2.len() > 10);
    branch.act([UserAction::Wipe(wiped)]);
    branch.run_for(300);
    let mut other = branch.branch();
    for branch in [&branch, &other, &other.branch()] {
        let disk = branch.checked_run.tape.disk(wiped, branch.world.now()).unwrap();
        assert_eq!(found(&disk.starts_as), NOTHING);
        let forgot = disk.forgot.expect("what it had promised is known");
        assert_eq!(found(&forgot).0, found(&promised).0);
        assert!(forgot.view().last_index() >= promised.view().last_index());
    }
    other.act(members(5)[1..].iter().flat_map(|peer| [cut(one, *peer), cut(*peer, one)]));
    other.act([UserAction::Start(wiped)]);
    assert_eq!(found(&other.booted(wiped)), NOTHING);
    other.run_for(3_000);
    assert!(other.node(wiped).view().last_index() >= promised.view().last_index());
    other.is_safe();
}

/// This holds for everything that a crash can leave of unflushed data, and with all other faults.
#[test]
fn a_disk_holds_at_every_instant_what_the_next_boot_finds() {
    let mut compared = 0;
    for seed in 0..7 {
        let options = ScenarioOptions {
            nodes: Some(5),
            seconds: Some(20),
            // This fault changes a disk while its node is down.
            faults: Some(FaultKinds::all().without(sim::FaultKind::Rejoin)),
            every_fault: true,
            ..ScenarioOptions::default()
        };
        let (tape, segments) = record(&Scenario::drawn(seed, options), |_| true);
        for (id, boot, ended, began) in boots(&segments) {
            let next = tape.node_after(id, boot, 0).unwrap();
            for at in [ended, Instant(began.0 - 1)] {
                if (ended..began).contains(&at) {
                    let disk = tape.disk(id, at).unwrap();
                    assert!(found(&disk.starts_as) == found(&next), "seed {seed}: {id} at {at}");
                    compared += 1;
                }
            }
        }
    }
    assert!(compared > 50, "{compared}");
}

/// Workers report nothing about their disks when they are terminated, but it is known what their nodes had flushed. A
/// branch that starts just before a crash loses the same data by it as the run.
#[test]
fn a_crash_loses_unflushed_data_also_in_a_branch() {
    let mut scenario = calm(8);
    (scenario.settings.flush_us, scenario.settings.compact_after) = ((4_000, 20_000), u64::MAX);
    let crash = |number: u64| Fault {
        at: Instant(1_000_000 + number * 230_000),
        lasts: Duration::from_millis(200),
        what: FaultSpec::Crash { node: NodeId(1 + (number % 5) as u8), tail: UnflushedTail::Lost },
    };
    scenario.faults = (0..30).map(crash).collect();
    let (tape, segments) = record(&scenario, |segment| !matches!(segment, TapeSegment::Down { .. }));
    let mut lost = 0;
    for (id, boot, ended, _) in boots(&segments) {
        let next = tape.node_after(id, boot, 0).unwrap();
        let just_before = Instant(ended.0 - 1);
        let nodes = tape.cluster_at(just_before).nodes.into_iter();
        let node = nodes.filter(|(of, _)| *of == id).find_map(|(_, node)| node).unwrap();
        lost += usize::from(node.view().last_index() > next.view().last_index());
        for at in [just_before, ended] {
            assert!(found(&tape.disk(id, at).unwrap().starts_as) == found(&next), "{id} at {at}");
        }
        let mut branch = Branch::of(&tape, just_before);
        branch.act([UserAction::Crash(id)]);
        assert!(found(&branch.disk(id)) == found(&next), "{id} in a branch at {just_before}");
        let mut other = branch.branch();
        assert!(found(&other.disk(id)) == found(&next), "{id} in a branch of it");
        other.act([UserAction::Start(id)]);
        assert!(found(&other.booted(id)) == found(&next), "{id} is started there");
        other.run_for(50);
        other.is_safe();
    }
    assert!(lost > 3, "{lost} crashes lost anything");
}

/// Links and timers that change while a member is down apply when it starts, also in a branch.
#[test]
fn a_restarted_member_has_the_links_and_timers_of_the_present() {
    let (tape, _) = record(&calm(3), |_| true);
    let mut branch = Branch::of(&tape, Instant(3_000_000));
    let [one, two, three] = [1, 2, 3].map(NodeId);
    let timing = Timing {
        election_min: Duration::from_millis(700),
        election_max: Duration::from_millis(900),
        ..Timing::default()
    };
    branch.act([UserAction::Crash(one), UserAction::Crash(three)]);
    branch.act([cut(one, two), cut(two, one), cut(three, one), UserAction::SetTiming(timing)]);
    branch.run_for(100);
    for mut branch in [branch.branch(), branch.branch().branch()] {
        branch.act([UserAction::Start(one)]);
        let node = branch.node(one);
        assert_eq!(node.cut_outbound(), [two]);
        assert_eq!(node.cut_inbound().collect::<Vec<_>>(), [two, three]);
        assert_eq!(node.config_for(0, 0).raft.timing, timing);
        let mut branch = branch.branch();
        branch.act([UserAction::Start(three)]);
        assert_eq!(branch.node(three).cut_outbound(), [one]);
        assert_eq!(branch.node(one).cut_inbound().collect::<Vec<_>>(), [two, three]);
    }
}

/// A part of a run says what is on the disks of members that are down all the time.
#[test]
fn a_part_of_a_tape_has_the_disks_of_members_that_are_down() {
    let (tape, _) = record(&calm(3), |_| true);
    let mut branch = Branch::of(&tape, Instant(3_000_000));
    let (down, wiped) = (NodeId(2), NodeId(3));
    branch.act([UserAction::Crash(down), UserAction::Wipe(wiped)]);
    branch.run_for(1_000);
    let (from, until) = (Instant(3_400_000), Instant(3_800_000));
    let mut part = Tape::new(&members(5), TAPE_BYTES_MAX);
    for NodeSegment { node, boot, segment } in branch.checked_run.tape.segments(from, until) {
        part.add_segment(node, boot, segment).unwrap();
    }
    part.start_known_members(&mut Vec::new());
    while part.replay_next(&mut Vec::new()).is_some() {}
    for id in [down, wiped] {
        let [whole, part] = [&branch.checked_run.tape, &part].map(|tape| tape.disk(id, until).unwrap());
        assert!(found(&whole.starts_as) == found(&part.starts_as), "{id}");
        let promised = [whole, part].map(|disk| disk.into_promised());
        assert!(found(&promised[0]).2.len() > 10 && found(&promised[0]) == found(&promised[1]), "{id}");
    }
}
