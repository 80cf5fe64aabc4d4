//! Members that lose their data: their log is in memory, their files are deleted, or their disk is emptied.
//!
//! Every violation is reported. If lost data explains it, the verdict says whose.

use netem::LinkSettings;
use node::Node;
use raft_core::{Duration, Instant, NodeId, Role, Rule};
use sim::check::Guarantee;
use sim::checked_run::{CheckReport, CheckedRun};
use sim::{Scenario, ScenarioOptions, World};
use test_kit::runs::{check_steps, tape_with, without_faults};
use trace::UserAction;
use trace::tape::{Durability, NodeSegment, Origin, TAPE_BYTES_MAX, TapeSegment};

/// A simulated cluster whose members crash, lose their data and restart, with its checkers.
struct Story {
    branch: World<'static>,
    checked_run: CheckedRun,
    members: Vec<NodeId>,
    asked: u64,
}

impl Story {
    /// Creates a cluster that has run for three seconds without faults. It has no extensions, so a wiped node votes at once.
    fn of(nodes: u8, ablate: Option<Rule>) -> Story {
        let options =
            ScenarioOptions { ablate, features: Some(raft_core::Features::NONE), ..without_faults(nodes, 3, 20) };
        let mut scenario = Scenario::drawn(11, options);
        // A member that lost its data gets a snapshot with entries that the checkers have not seen either.
        scenario.settings.compact_after = 8;
        let members: Vec<NodeId> = (1..=nodes).map(NodeId).collect();
        let mut world = World::new(&scenario).unwrap();
        world.record_inputs();
        world.run_until(Instant(3_000_000), |_| false).unwrap();
        let mut tape = tape_with(&members, world.take_segments());
        while tape.replay_next(&mut Vec::new()).is_some() {}
        let links = LinkSettings::default();
        let mut story = Story {
            branch: World::from_tape(&tape, tape.reached(), Vec::new(), 5, Some(links)),
            checked_run: CheckedRun::new(&members, TAPE_BYTES_MAX),
            members,
            asked: 0,
        };
        story.run_for(500);
        story
    }

    /// Continues in a branch of the present run.
    fn branch_off(&mut self) {
        let at = self.branch.now();
        let tape = &self.checked_run.tape;
        self.branch = World::from_tape(tape, at, tape.frames_in_flight(at), 6, None);
        let before = std::mem::replace(&mut self.checked_run, CheckedRun::new(&self.members, TAPE_BYTES_MAX));
        self.checked_run.inherit_losses(&before, at);
        self.run_for(0);
    }

    fn run_for(&mut self, ms: u64) {
        let until = self.branch.now() + Duration::from_millis(ms);
        self.branch.run_until(until, |_| false).unwrap();
        check_steps(&mut self.branch, &mut self.checked_run, |_| ());
    }

    fn act(&mut self, acts: impl IntoIterator<Item = UserAction>) {
        for act in acts {
            self.branch.act(&act).unwrap();
        }
    }

    /// Submits five pushes, which may be answered or not.
    fn push_five(&mut self) {
        for _ in 0..5 {
            self.asked += 1;
            let push = format!("push 1 {}", 1_000_000 + self.asked);
            self.act([UserAction::Submit(push.parse().unwrap())]);
            self.run_for(60);
        }
    }

    /// Cuts or restores the links between a member and others.
    fn cut(&mut self, id: NodeId, others: &[NodeId], cut: bool) {
        let settings = LinkSettings { cut, ..LinkSettings::default() };
        for other in others {
            let link = |from, to| UserAction::SetLink { from, to, settings };
            self.act([link(id, *other), link(*other, id)]);
        }
    }

    fn lose_data(&mut self, id: NodeId) {
        self.act([UserAction::Wipe(id), UserAction::Start(id)]);
    }

    fn leader(&self) -> NodeId {
        let leads = |id: &NodeId| {
            let view = self.checked_run.tape.node(*id).map(Node::view)?;
            (view.role == Role::Leader).then_some((view.term, *id))
        };
        let leaders = self.members.iter().filter_map(leads);
        leaders.max().expect("there is a leader").1
    }

    fn others(&self, than: NodeId) -> Vec<NodeId> {
        self.members.iter().copied().filter(|id| *id != than).collect()
    }

    /// Adds a wrong answer to the history: a pop returned an item that was never pushed.
    fn add_wrong_answer(&mut self) {
        let at = self.branch.now();
        let mut history = self.branch.history().clone();
        let pop = history.invoke(9_000, "pop 1".parse().unwrap(), at);
        history.answer(pop, Ok(ftqueue::Answer::Item(-77)), at);
        self.run_for(1_000);
        let mut later = self.branch.history().clone();
        std::mem::swap(&mut later, &mut history);
        self.checked_run.set_history(&later);
        self.checked_run.judge_calls(&mut |_| ());
    }

    fn judgement(&self) -> CheckReport {
        self.checked_run.report()
    }

    #[track_caller]
    fn is_red(&self, guarantee: Guarantee) {
        let judgement = self.judgement();
        assert_eq!((&judgement.unjudged, &judgement.cause), (&None, &None));
        assert_eq!(judgement.violations.first().map(|it| it.guarantee), Some(guarantee), "{judgement:?}");
    }

    #[track_caller]
    fn is_red_because_of(&self, wiped: NodeId, why: &[&str]) {
        let judgement = self.judgement();
        assert_eq!(judgement.unjudged, None);
        assert_eq!(judgement.cause, Some(format!("the disk of {wiped} was wiped")));
        let violation = judgement.violations[0].to_string();
        for part in why {
            assert!(violation.contains(part), "{violation}");
        }
    }

    #[track_caller]
    fn has_lost(&self, item: u64) {
        let expected = format!("push 1 {item} was answered ok and is gone");
        assert_eq!(self.judgement().lost_write, Some(expected));
    }

    #[track_caller]
    fn is_not_judged(&self, why: &[&str]) {
        let judgement = self.judgement();
        assert_eq!(judgement.violations, Vec::new());
        let reason = judgement.unjudged.expect("the run is not judged");
        for part in why {
            assert!(reason.contains(part), "{reason}");
        }
    }
}

/// A majority still has all entries, so nothing was lost and everything is judged.
#[test]
fn a_run_is_judged_if_one_of_five_loses_its_data() {
    let mut story = Story::of(5, None);
    for _ in 0..4 {
        story.push_five();
        let follower = story.others(story.leader())[0];
        story.lose_data(follower);
        story.run_for(1_000);
    }
    story.push_five();
    story.run_for(1_000);
    let judgement = story.judgement();
    assert_eq!((judgement.unjudged, judgement.violations), (None, Vec::new()));
    assert_eq!(judgement.judged, 25, "every push was answered, and judged");
}

/// One member lost its data, but that does not explain the wrong answer.
#[test]
fn a_violation_that_lost_data_does_not_explain_is_reported() {
    let mut story = Story::of(5, None);
    let follower = story.others(story.leader())[0];
    story.lose_data(follower);
    story.push_five();
    story.add_wrong_answer();
    story.is_red(Guarantee::Linearizable);
}

/// A member that lost its data is elected, although four others have the entries that it lacks and must not vote for
/// it.
#[test]
fn electing_a_member_without_data_is_a_violation_if_a_majority_has_it() {
    let mut story = Story::of(5, Some(Rule::CompareLogsBeforeVoting));
    let leader = story.leader();
    let forgetful = story.others(leader)[0];
    story.push_five();
    story.cut(forgetful, &[leader], true);
    story.lose_data(forgetful);
    for _ in 0..6 {
        story.act([UserAction::FireTimer(forgetful)]);
        story.run_for(60);
    }
    story.run_for(1_000);
    story.is_red(Guarantee::LeaderCompleteness);
}

/// Two of three members had acknowledged the entries. One of them is down, the other loses its data. A node without the
/// entries is elected, and only the storage is to blame.
#[test]
fn a_lost_write_is_named_with_the_wiped_disk() {
    let mut story = Story::of(3, None);
    let leader = story.leader();
    let [one, other] = story.others(leader).try_into().expect("three members");
    story.act([UserAction::Crash(one)]);
    story.push_five();
    story.act([UserAction::Crash(leader)]);
    story.lose_data(other);
    story.act([UserAction::Start(one)]);
    story.run_for(3_000);
    story.push_five();
    story.is_red_because_of(other, &["of them lost it", "Leader Completeness"]);
    story.has_lost(1_000_001);
}

/// As above, but the violation happens in a branch. The branch begins before or after the member restarts without its
/// data.
#[test]
fn data_lost_before_a_branch_has_its_consequences_there() {
    for starts_before in [false, true] {
        let mut story = Story::of(3, None);
        let leader = story.leader();
        let [one, other] = story.others(leader).try_into().expect("three members");
        story.act([UserAction::Crash(one)]);
        story.push_five();
        story.cut(leader, &[other], true);
        story.act([UserAction::Wipe(other)]);
        if starts_before {
            story.act([UserAction::Start(other)]);
        }
        story.run_for(100);
        story.branch_off();
        story.act([UserAction::Crash(leader), UserAction::Start(other), UserAction::Start(one)]);
        story.run_for(3_000);
        story.push_five();
        story.is_red_because_of(other, &["of them lost it", "Leader Completeness"]);
        story.has_lost(1_000_001);
    }
}

/// One of three members loses its vote, and votes for another candidate in the same term. Both are elected.
#[test]
fn a_lost_vote_explains_two_leaders() {
    let mut story = Story::of(3, None);
    let leader = story.leader();
    let [one, other] = story.others(leader).try_into().expect("three members");
    story.cut(leader, &[one, other], true);
    story.act([UserAction::FireTimer(one)]);
    story.run_for(100);
    assert_eq!(story.leader(), one);
    story.act([UserAction::Crash(leader)]);
    story.cut(one, &[other], true);
    story.lose_data(other);
    story.act([UserAction::Start(leader)]);
    story.cut(leader, &[other], false);
    story.act([UserAction::FireTimer(leader)]);
    story.run_for(2_000);
    story.is_red_because_of(other, &["voted twice", "Election Safety"]);
    assert_eq!(story.judgement().lost_write, None);
}

/// One of three members forgets the term of the new leader, and follows the old one. Both leaders commit.
#[test]
fn a_lost_term_explains_following_an_old_leader() {
    let mut story = Story::of(3, None);
    let leader = story.leader();
    let [one, other] = story.others(leader).try_into().expect("three members");
    story.cut(leader, &[one, other], true);
    story.act([UserAction::FireTimer(one)]);
    story.run_for(100);
    story.push_five();
    story.cut(one, &[other], true);
    story.lose_data(other);
    story.cut(leader, &[other], false);
    story.run_for(300);
    story.push_five();
    story.run_for(3_000);
    story.is_red_because_of(other, &["before it lost its data"]);
}

/// The same with five members: three others remember the later term, so the old leader finds no majority and nothing is
/// excused.
#[test]
fn nothing_is_excused_if_a_majority_remembers_the_later_term() {
    let mut story = Story::of(5, None);
    let leader = story.leader();
    let others = story.others(leader);
    story.cut(leader, &others, true);
    story.act([UserAction::FireTimer(others[0])]);
    story.run_for(300);
    story.push_five();
    let forgetful = others[3];
    story.cut(forgetful, &others[..3], true);
    story.lose_data(forgetful);
    story.cut(leader, &[forgetful], false);
    story.run_for(500);
    assert_eq!((story.judgement().unjudged, story.judgement().violations), (None, Vec::new()));
    story.add_wrong_answer();
    story.is_red(Guarantee::Linearizable);
}

/// Raft guarantees nothing after a majority has lost its data. The clients were promised their writes all the same.
#[test]
fn writes_that_a_majority_lost_are_named() {
    for (nodes, wiped, cause) in [(1, 1, "the disk of Node 1 was wiped"), (3, 2, "the disks of Nodes 1, 2 were wiped")]
    {
        let mut story = Story::of(nodes, None);
        story.push_five();
        story.act((1..=nodes).map(|id| UserAction::Crash(NodeId(id))));
        for id in 1..=wiped {
            story.lose_data(NodeId(id));
        }
        story.run_for(3_000);
        story.has_lost(1_000_001);
        let judgement = story.judgement();
        assert_eq!((judgement.unjudged, judgement.cause.as_deref()), (None, Some(cause)));
        assert_eq!(judgement.violations.len(), 1);
    }
}

/// Two nodes lead one term. The writes of one of them get lost long after this violation.
#[test]
fn a_write_that_is_lost_after_the_first_violation_is_named() {
    let mut story = Story::of(3, None);
    let leader = story.leader();
    let [one, other] = story.others(leader).try_into().expect("three members");
    story.act([UserAction::Crash(leader), UserAction::FireTimer(one)]);
    story.run_for(100);
    story.act([UserAction::Crash(one)]);
    story.lose_data(other);
    story.act([UserAction::Start(leader), UserAction::FireTimer(leader)]);
    story.run_for(1_000);
    story.push_five();
    story.run_for(2_000);
    story.is_red_because_of(other, &["Election Safety"]);
    assert_eq!(story.judgement().lost_write, None);
    story.act([UserAction::Crash(leader)]);
    story.lose_data(other);
    story.act([UserAction::Start(one)]);
    story.run_for(3_000);
    story.has_lost(1_000_001);
}

/// The verdict says how members lost their data. If storage that should be durable returns nothing, that is a
/// violation.
#[test]
fn the_verdict_says_how_members_lost_their_data() {
    let begins = |how: Durability, wiped: bool| {
        let mut story = Story::of(3, None);
        story.push_five();
        let members = story.members.clone();
        story.act(members.iter().map(|id| UserAction::Crash(*id)));
        story.run_for(100);
        for id in members {
            let node = story.checked_run.tape.disk(id, story.branch.now()).unwrap().starts_as;
            let origin =
                Origin::Disk { config: Box::new(node.config_for(99, 1)), files: Default::default(), durability: how };
            if wiped {
                story.checked_run.tape.wiped(id, story.branch.now());
            }
            let at = story.branch.now();
            story.checked_run.add_segment(id, 99, TapeSegment::Began { origin, at }).unwrap();
        }
        while story.checked_run.replay_next(&mut |_| ()) {}
        story
    };
    begins(Durability::Memory, false).is_not_judged(&["the logs of Nodes 1, 2, 3 were in memory", "a majority"]);
    begins(Durability::Cleared, false).is_not_judged(&["the files of Nodes 1, 2, 3 were deleted", "a majority"]);
    begins(Durability::Kept, true).is_not_judged(&["the disks of Nodes 1, 2, 3 were wiped", "a majority"]);
    begins(Durability::Kept, false).is_red(Guarantee::RecoveredWhole);
}

/// A part of a run describes nodes by their states only. It also says which of them lost their data.
#[test]
fn a_part_of_a_run_says_which_members_lost_their_data() {
    for how in [Durability::Memory, Durability::Cleared] {
        let mut story = Story::of(5, None);
        let follower = story.others(story.leader())[0];
        story.act([UserAction::Crash(follower)]);
        story.run_for(100);
        let at = story.branch.now();
        let disk = story.checked_run.tape.disk(follower, at).unwrap();
        let origin = Origin::Disk {
            config: Box::new(disk.starts_as.config_for(99, 1)),
            files: Default::default(),
            durability: how,
        };
        let began = TapeSegment::Began { origin, at };
        story.checked_run.add_segment(follower, 99, began).unwrap();
        while story.checked_run.replay_next(&mut |_| ()) {}
        let mut sent = CheckedRun::new(&story.members, TAPE_BYTES_MAX);
        for NodeSegment { node, boot, segment } in story.checked_run.tape.segments(Instant(0), Instant::NEVER) {
            sent.add_segment(node, boot, segment).unwrap();
        }
        while sent.replay_next(&mut |_| ()) {}
        for judgement in [story.judgement(), sent.report()] {
            assert_eq!((judgement.unjudged, judgement.violations), (None, Vec::new()), "{how:?}");
        }
        assert_eq!(sent.tape.node(follower).map(Node::boot_number), Some(99));
    }
}

/// A member that starts with less than it had flushed violates a guarantee, also if another member lost its data.
#[test]
fn losing_flushed_data_is_a_violation_also_if_another_member_lost_its_disk() {
    let mut story = Story::of(5, None);
    let leader = story.leader();
    let others = story.others(leader);
    story.lose_data(others[0]);
    story.push_five();
    story.act([UserAction::Crash(others[1])]);
    story.run_for(100);
    let disk = story.checked_run.tape.disk(others[1], story.branch.now());
    let began = disk.unwrap().starts_as;
    let origin = Origin::Disk {
        config: Box::new(began.config_for(99, 1)),
        files: Default::default(),
        durability: Durability::Kept,
    };
    let at = story.branch.now();
    let segment = TapeSegment::Began { origin, at };
    story.checked_run.add_segment(others[1], 99, segment).unwrap();
    while story.checked_run.replay_next(&mut |_| ()) {}
    story.is_red(Guarantee::RecoveredWhole);
}

/// The wiped node knows of its loss, so it must not elect the node that lacks the entries.
#[test]
fn a_wiped_node_that_returns_as_a_learner_excuses_nothing() {
    for ablate in [None, Some(Rule::CatchUpAfterWipe)] {
        let mut story = Story::of(3, ablate);
        story.act([UserAction::SetFeatures(raft_core::Features::default())]);
        let leader = story.leader();
        let [one, other] = story.others(leader).try_into().expect("three members");
        story.act([UserAction::Crash(one)]);
        story.push_five();
        story.act([UserAction::Crash(leader)]);
        story.lose_data(other);
        story.act([UserAction::Start(one)]);
        story.run_for(3_000);
        match ablate {
            None => assert_eq!(story.judgement().violations, []),
            Some(_) => story.is_red(Guarantee::LeaderCompleteness),
        }
    }
}
