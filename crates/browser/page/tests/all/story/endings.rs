//! Whatever the story calls unfinished gets a later sentence when it ends.

use node::protocol::AdminRequest;
use raft_core::{Change, Duration, Feature, Features, NodeId, Role, Standing};
use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use story::cluster::Cluster;
use story::journal::Author;
use story::{Claim, Episode, Headline, ToldAct, call_name, headline};

use super::one_story::{begin_visit, check_file_and_links, visited};
use super::reading::push;
use super::slow_motion::REST;
use super::stage::{Sight, Stage, isolation, kind, repair, start_all};
use super::{Dice, check_texts, faults_of_form};

/// Returns the sentences about something unfinished that has ended in this cluster, and that no later sentence ends.
///
/// The cluster must be at rest. The result is empty unless all its members work with a leader.
pub(crate) fn missing_endings(episodes: &[Episode], cluster: &Cluster) -> Vec<String> {
    if !matches!(headline(cluster), Headline::Leads { count, all, .. } if count == all) {
        return Vec::new();
    }
    let told = Vec::from_iter(episodes.iter().flat_map(|episode| &episode.sentences));
    let mut missing = Vec::new();
    for (position, sentence) in told.iter().enumerate() {
        let mut later = told[position + 1..].iter().map(|later| &later.claim);
        if has_ended(&sentence.claim, cluster) && !later.any(|later| ends(later, &sentence.claim)) {
            missing.push(format!("{}: {}", sentence.at, sentence.claim));
        }
    }
    missing
}

fn has_ended(claim: &Claim, cluster: &Cluster) -> bool {
    let members = cluster.configuration();
    match *claim {
        Claim::Learns { node, .. } => members.standing(node) == Standing::Voter,
        Claim::PlansLeave { node, .. } => members.standing(node) != Standing::Voter,
        Claim::Rejoins { node } | Claim::Lags { node, .. } => {
            members.member(node).is_some()
                && cluster.node(node).is_some_and(|node| node.is_up() && !node.is_rejoining())
        }
        Claim::NoMajority(_) | Claim::NoLeaderYet | Claim::VotesTooLate { .. } | Claim::LacksData { .. } => true,
        Claim::Waits { .. } | Claim::Stranded { .. } | Claim::InLine { .. } => true,
        _ => false,
    }
}

fn ends(later: &Claim, earlier: &Claim) -> bool {
    match (earlier, later) {
        (_, Claim::Recovered) => true,
        (Claim::Learns { node, .. } | Claim::PlansLeave { node, .. }, _) => {
            matches!(later, Claim::Members { node: named, .. } if named == node)
        }
        (Claim::Rejoins { node } | Claim::Lags { node, .. }, _) => match later {
            Claim::CaughtUp { nodes, .. } | Claim::NothingLost { nodes, .. } => nodes.contains(node),
            Claim::GoesOn { count, all, .. } => count == all,
            _ => later.actor() == Some(*node) && ["Level", "Members", "Wins", "Elected"].contains(&&*kind(later)),
        },
        (Claim::Waits { operation, .. } | Claim::Stranded { operation, .. } | Claim::InLine { operation, .. }, _) => {
            // A call has only the likely id of its queue until a client takes it.
            match later {
                Claim::Answered { operation: ended, .. } | Claim::Abandoned { operation: ended, .. } => {
                    call_name(ended) == call_name(operation)
                }
                _ => false,
            }
        }
        _ => ["Wins", "Elected", "GoesOn", "Undisturbed", "NothingLost", "Done", "Members"].contains(&&*kind(later)),
    }
}

fn change(id: NodeId, goal: Standing) -> [ToldAct; 1] {
    [ToldAct::Admin(AdminRequest::ChangeMembers(Change::of(id, goal)))]
}

fn settle(stage: &mut Stage, acts: impl IntoIterator<Item = ToldAct>) {
    stage.act(acts);
    stage.run(Duration(2 * REST.0));
}

/// Starts, resumes and reconnects all members. The page does this without an episode, as when a node is slow to load.
fn mend(stage: &mut Stage, author: Author) {
    stage.author = author;
    let paused = stage.cluster.members_only().filter(|node| node.paused);
    let resumed = Vec::from_iter(paused.map(|node| ToldAct::SetPaused(node.id, false)));
    for acts in [resumed, start_all(&stage.cluster), repair(&stage.cluster)] {
        stage.act(acts);
    }
    stage.author = Author::Person;
    stage.run(Duration(3 * REST.0));
}

fn check(stage: &Stage, seed: u64) {
    let episodes = stage.story().episodes();
    assert_eq!(missing_endings(episodes, &stage.cluster), [""; 0], "seed {seed}: {}", text(episodes));
    assert_eq!(stage.errors, [""; 0], "seed {seed}");
    assert_eq!(faults_of_form(episodes), [""; 0], "seed {seed}");
    check_texts(&stage.texts);
}

fn text(episodes: &[Episode]) -> String {
    let of_episode = |episode: &Episode| {
        let sentences = episode.sentences.iter().map(|told| format!(" {}", told.claim));
        format!("\n{}:{}", episode.title, sentences.collect::<String>())
    };
    episodes.iter().map(of_episode).collect()
}

#[test]
fn a_change_a_rejoining_and_a_lost_majority_get_their_endings_also_in_files_and_links() {
    for seed in 0..sweep::size(6, 45) {
        let (mut dice, scenario) = (Dice(ChaCha8Rng::seed_from_u64(seed)), visited(seed));
        let stage = &mut Stage::new(&scenario, Sight::default());
        let founding = begin_visit(stage);
        stage.run(REST);
        let follower = |stage: &Stage, dice: &mut Dice| {
            let follows = |node: &story::cluster::Node| node.role() == Some(Role::Follower) && node.cut.len() < 2;
            dice.node(&stage.cluster, follows).unwrap()
        };
        let id = follower(stage, &mut dice);
        let expected = match seed % 3 {
            0 => {
                settle(stage, change(id, Standing::Learner));
                settle(stage, [ToldAct::Crash(id)]);
                settle(stage, change(id, Standing::Voter));
                "Unfinished"
            }
            1 => {
                settle(stage, isolation(&stage.cluster, id));
                settle(stage, [ToldAct::Wipe(id)]);
                settle(stage, [ToldAct::Start(id)]);
                "Rejoins"
            }
            _ => {
                stage.set_features(Features::default().with(Feature::CheckQuorum, false));
                for _ in 0..3 {
                    let id = follower(stage, &mut dice);
                    settle(stage, [ToldAct::Crash(id)]);
                }
                "NoMajority"
            }
        };
        assert!(stage.kinds.contains(expected), "seed {seed}: {}", text(stage.story().episodes()));
        for item in 0..seed / 3 % 4 {
            let other = dice.node(&stage.cluster, |node| node.id != id).unwrap();
            match dice.below(3) {
                0 => settle(stage, [ToldAct::Admin(AdminRequest::TransferLeadership(Some(other)))]),
                1 => settle(stage, change(other, Standing::Learner)),
                _ => settle(stage, push(item as i64)),
            }
        }
        mend(stage, if seed % 5 == 4 { Author::Person } else { Author::Page });
        check(stage, seed);
        let count = stage.story().episodes().len();
        check_file_and_links(stage, founding, count, seed);
    }
}

#[test]
fn whatever_began_gets_its_ending_after_any_clicks() {
    for seed in 0..sweep::size(12, 150) {
        let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
        let mut scenario = super::golden::calm(5, Features::default().with(Feature::CheckQuorum, seed % 3 > 0));
        scenario.settings.seed = seed;
        let stage = &mut Stage::new(&scenario, Sight::default());
        stage.run(REST);
        settle(stage, [ToldAct::Call("create_queue 7".parse().unwrap())]);
        for _ in 0..12 {
            let id = dice.node(&stage.cluster, |node| node.is_member()).unwrap();
            let acts = match dice.below(8) {
                0 => change(id, dice.pick(&[Standing::Learner, Standing::Voter]).unwrap()).to_vec(),
                _ => dice.gesture(&stage.cluster).unwrap_or_default(),
            };
            stage.act(acts);
            let longest_ms = dice.pick(&[30, 1_500]).unwrap();
            stage.run(Duration::from_millis(1 + dice.below(longest_ms)));
        }
        stage.run(REST);
        mend(stage, if seed % 4 == 3 { Author::Person } else { Author::Page });
        check(stage, seed);
    }
}
