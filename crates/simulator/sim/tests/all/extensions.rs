//! Tests the extensions of Raft in whole runs: partial networks, slow disks, members that change, and lost disks.

use std::assert_matches;

use node::protocol::AdminRequest;
use raft_core::{Change, Duration, EmptyDisk, Feature, Features, Instant, NodeId, Refusal, Rule, Standing, Timing};
use sim::check::Guarantee;
use sim::shrink::shrink;
use sim::{Fault, FaultSpec, RunOutcome, Scenario, ScenarioOptions, UnflushedTail, Wipes, World, ablations, file, run};
use test_kit::runs::without_faults;
use trace::UserAction;

const STAR: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/kept/star.ftq");

fn at(ms: u64) -> Instant {
    Instant(ms * 1_000)
}

fn without(feature: Feature) -> Features {
    Features::default().with(feature, false)
}

/// Returns twelve seconds without faults.
fn calm(nodes: u8, features: Features) -> Scenario {
    let options = ScenarioOptions {
        timing: Some(Timing::default()),
        features: Some(features),
        priorities: Some([raft_core::PRIORITY_DEFAULT; _]),
        ..without_faults(nodes, 12, 20)
    };
    Scenario::drawn(3, options)
}

/// Adds a fault for the last ten seconds.
fn with(mut scenario: Scenario, what: FaultSpec) -> Scenario {
    scenario.faults.push(Fault { at: at(2_000), lasts: Duration::from_millis(10_000), what });
    scenario
}

fn leader_at(scenario: &Scenario, ms: u64) -> Option<NodeId> {
    let mut world = World::new(scenario).unwrap();
    world.run_until(at(ms), |_| false).unwrap();
    world.followed_leader()
}

fn follower(scenario: &Scenario) -> NodeId {
    NodeId(leader_at(scenario, 2_000).unwrap().0 % scenario.settings.nodes + 1)
}

fn clean(scenario: &Scenario) -> RunOutcome {
    let outcome = run(scenario, |_| true);
    assert_eq!(outcome.violation, None);
    outcome
}

fn assert_available(nodes: u8, what: FaultSpec) {
    let outcome = clean(&with(calm(nodes, Features::default()), what));
    let time = outcome.leader_time;
    assert!(time.led_us * 100 >= time.total_us * 85, "{what}: {time}");
    assert!(outcome.acknowledged * 100 >= outcome.asked * 95, "{what}");
    assert!(outcome.elections <= 2, "{what}: {} elections", outcome.elections);
}

#[test]
fn chains_stars_and_one_way_cuts_stay_available() {
    for nodes in [3, 5] {
        for node in (1..=nodes).map(NodeId) {
            assert_available(nodes, FaultSpec::Chain { first: node });
            assert_available(nodes, FaultSpec::Star { hub: node, alone_us: 0 });
            assert_available(nodes, FaultSpec::Deaf { node });
            for to in (1..=nodes).map(NodeId).filter(|to| *to != node) {
                assert_available(nodes, FaultSpec::OneWayCut { from: node, to });
            }
        }
    }
}

#[test]
fn a_chain_of_seven_has_no_connected_majority() {
    let time = clean(&with(calm(7, Features::default()), FaultSpec::Chain { first: NodeId(1) })).leader_time;
    assert_eq!([time.total_us, time.possible_us, time.led_us], [11_000_000, 1_000_000, 1_000_000]);
}

/// Writes a run in which node 3 misses entries, and then becomes the hub of a star that lacks the leader, node 1.
#[test]
#[ignore = "it writes tests/kept/star.ftq"]
fn write_the_kept_star() {
    let mut scenario = with(calm(5, Features::default()), FaultSpec::Star { hub: NodeId(3), alone_us: 1_000_000 });
    scenario.settings.priorities = vec![(NodeId(1), 100)];
    scenario.faults.push(Fault {
        at: at(2_900),
        lasts: Duration::from_millis(9_100),
        what: FaultSpec::Isolated { node: NodeId(1), hears: false, is_heard: false },
    });
    std::fs::write(STAR, file::write(&scenario).unwrap()).unwrap();
}

/// Only the hub reaches a majority, and it must not lead, because it lacks committed entries.
#[test]
fn the_kept_star_has_no_leader_while_its_hub_is_behind() {
    let scenario = file::read(&std::fs::read(STAR).unwrap()).unwrap();
    assert_eq!(clean(&scenario).converged, Some(true));
    let (hub, until) = (NodeId(3), at(12_000));
    let mut world = World::new(&scenario).unwrap();
    world.run_until(at(3_000), |_| false).unwrap();
    assert_eq!(world.run_until(until, |world| world.followed_leader().is_some()), Ok(false));
    assert_eq!(world.leader_time().possible_us, world.leader_time().total_us);
    let views = || world.nodes().map(|node| node.view());
    let of_hub = views().find(|view| view.id == hub).unwrap().last_index();
    assert!(views().any(|view| view.commit_index > of_hub));
}

#[test]
fn a_deaf_follower_deposes_nobody() {
    let elections = |features| {
        let scenario = calm(3, features);
        let node = follower(&scenario);
        clean(&with(scenario, FaultSpec::Deaf { node })).elections
    };
    assert_eq!(elections(Features::default()), 1);
    assert!(elections(Features::NONE) > 5);
}

#[test]
fn three_nodes_with_flushes_of_320_ms_elect_only_with_stretched_timeouts() {
    let outcome = |features| {
        let mut scenario = calm(3, features);
        scenario.settings.flush_us = (320_000, 320_000);
        clean(&scenario)
    };
    let stretched = outcome(Features::default());
    assert_eq!((stretched.elections, stretched.converged), (1, Some(true)));
    assert_eq!(outcome(without(Feature::StretchTimeouts)).answered, 0);
}

#[test]
fn a_leader_leaves_its_stalled_disk() {
    for (features, leaves) in [(Features::default(), true), (without(Feature::LeaveStalledDisk), false)] {
        let scenario = with(calm(3, features), FaultSpec::StalledDisk);
        assert_eq!(leader_at(&scenario, 2_000).unwrap() != leader_at(&scenario, 4_000).unwrap(), leaves);
    }
}

#[test]
fn a_cluster_that_elects_nobody_after_the_faults_is_reported() {
    let scenario = with(calm(3, Features::default()), FaultSpec::RestartAll { tail: UnflushedTail::Kept });
    let mut world = World::new(&scenario).unwrap();
    world.run_until(at(3_000), |_| false).unwrap();
    world.heal().unwrap();
    for id in [1, 2] {
        world.act(&UserAction::SetPaused(NodeId(id), true)).unwrap();
    }
    let violation = world.run_until(at(9_000), |_| false).unwrap_err();
    assert_eq!((violation.guarantee, violation.at), (Guarantee::ElectsInTime, at(6_000)));
}

/// Two nodes on slow links split their votes until ten election timeouts after the last fault have passed.
#[test]
fn split_votes_postpone_the_deadline_for_a_leader() {
    let scenario = Scenario::drawn(1_286, ScenarioOptions::default());
    assert_eq!(scenario.settings.nodes, 2, "find another seed with many split votes");
    clean(&scenario);
}

#[test]
fn a_world_grows_to_fifteen_nodes_and_loses_its_founders() {
    let scenario = calm(3, Features::default());
    let mut world = World::new(&scenario).unwrap();
    world.run_until(at(2_000), |_| false).unwrap();
    while let Some(id) = world.add_slot() {
        world.act(&UserAction::Start(id)).unwrap();
    }
    for (ids, goal) in [(4..=15, Standing::Voter), (1..=13, Standing::Outside), (14..=15, Standing::Learner)] {
        let goals = ids.map(|id| (NodeId(id), goal)).collect();
        world.submit_admin(AdminRequest::ChangeMembers(Change { goals, ..Change::default() }));
    }
    world.run_until(at(8_000), |_| false).unwrap();
    world.submit_admin(AdminRequest::TransferLeadership(Some(NodeId(15))));
    world.run_until(at(14_000), |_| false).unwrap();
    let results: Vec<_> = world.admin_results().iter().map(|(.., result)| *result).collect();
    assert_eq!(results, [Ok(()), Ok(()), Err(Refusal::LastVoter), Ok(())]);
    assert_eq!(world.followed_leader(), Some(NodeId(15)));
    assert_eq!(world.answered(), world.submitted());
}

#[test]
fn a_node_without_its_disk_returns_or_is_replaced() {
    for is_refused in [false, true] {
        let node = NodeId(2);
        for (what, voters) in [
            (FaultSpec::Rejoin { node, is_refused }, [1, 2, 3]),
            (FaultSpec::NewIdentity { node, is_refused }, [1, 3, 4]),
        ] {
            let mut scenario = with(calm(4, Features::default()), what);
            scenario.settings.spares = 1;
            let (world, outcome) = sim::run_up_to(&scenario, Instant::NEVER, |_| true);
            assert_eq!((outcome.violation, outcome.converged, outcome.faults), (None, Some(true), 1), "{what}");
            assert!(world.nodes().next().unwrap().view().configuration.voters().eq(voters.map(NodeId)), "{what}");
        }
    }
}

#[test]
fn a_reduced_run_with_changing_members_is_a_valid_file() {
    let rule = Rule::CommitByBothMajorities;
    let (seed, violation) = ablations::hunt(rule, 100, || true).ordinary.caught.unwrap();
    let shrunk = shrink(&ablations::ordinary(rule, seed), &violation, 200, |_| true);
    assert!(shrunk.smaller > 0);
    let read = file::read(&file::write(&shrunk.scenario).unwrap()).unwrap();
    assert_eq!(run(&read, |_| true).violation, Some(shrunk.violation));
}

#[test]
fn a_file_with_impossible_members_is_refused() {
    let mistakes: [fn(&mut Scenario); 5] = [
        |scenario| scenario.settings.spares = 3,
        |scenario| (scenario.settings.spares, scenario.settings.features) = (1, Features::NONE),
        |scenario| scenario.settings.priorities = vec![(NodeId(1), 101)],
        |scenario| scenario.faults[0].what = FaultSpec::Chain { first: NodeId(0) },
        |scenario| scenario.faults[0].what = FaultSpec::ChangeMembers { voters: 0b1000, learners: 0, removed: 0 },
    ];
    for mistake in mistakes {
        let mut scenario = with(calm(3, Features::default()), FaultSpec::StalledDisk);
        mistake(&mut scenario);
        assert_matches!(file::read(&file::write(&scenario).unwrap()), Err(file::FileError::Absurd(_)));
    }
}

/// Both nodes miss each other's answers. They ask again only when the leader's heartbeats stop.
#[test]
fn half_of_the_voters_that_guess_rejoin_also_without_check_quorum() {
    let mut scenario = calm(4, without(Feature::CheckQuorum));
    (scenario.settings.wipes, scenario.settings.lost_disk) = (Wipes::Harmless, EmptyDisk::WipedGuessing);
    let leader = leader_at(&scenario, 2_000).unwrap();
    let [one, other] = [0, 1].map(|after| NodeId((leader.0 + after) % 4 + 1));
    let fault = |ms, what| Fault { at: at(2_000), lasts: Duration::from_millis(ms), what };
    let rejoin = |node| fault(10, FaultSpec::Rejoin { node, is_refused: false });
    scenario.faults = vec![fault(500, FaultSpec::OneWayCut { from: one, to: other }), rejoin(one), rejoin(other)];
    let outcome = clean(&scenario);
    assert_eq!((outcome.faults, outcome.converged), (3, Some(true)));
}

#[test]
fn a_closed_connection_replaces_a_crashed_leader_before_any_timeout() {
    for (connections_close, is_replaced) in [(true, true), (false, false)] {
        let mut scenario = with(calm(5, Features::default()), FaultSpec::LeaderCrash { tail: UnflushedTail::Kept });
        let settings = &mut scenario.settings;
        (settings.delay_us, settings.jitter_us, settings.flush_us) = (500, 500, (1_000, 2_000));
        settings.connections_close = connections_close;
        assert_eq!(leader_at(&scenario, 2_050).is_some(), is_replaced);
        assert_eq!(clean(&scenario).elections, 2);
    }
}
