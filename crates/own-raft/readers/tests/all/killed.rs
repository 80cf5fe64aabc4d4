//! Every set of nodes is killed, and every subset of the files is read. The logs have the lines that these servers write then.

use std::collections::BTreeSet;

use crate::outages::told;
use crate::{Named, assert_sound, leaders, try_read};

/// What a node writes a line about. Each number is a node, or a term.
#[derive(Clone, Copy)]
enum Step {
    Stands(u64),
    /// It asks for pre-votes in vain. Its last leader was node 1.
    AsksInVain,
    Leads(u64),
    Follows(usize, u64),
    Misses(usize),
    /// As the leader, it hears no majority.
    Resigns,
}

/// Writes the lines of a node about a step, each after the time.
type Writer = fn(usize, Step) -> Vec<String>;

fn etcd(node: usize, step: Step) -> Vec<String> {
    let id = |node: usize| format!("{node}aaaaaaaaaaaaaaa");
    let own = |rest: &str| format!("I | raft: {} {rest}", id(node));
    match step {
        Step::Stands(term) => vec![own(&format!("became candidate at term {term}"))],
        Step::AsksInVain => vec![own("became pre-candidate at term 2")],
        Step::Leads(term) => vec![own(&format!("became leader at term {term}"))],
        Step::Follows(leader, term) => vec![
            own(&format!("became follower at term {term}")),
            format!("I | raft: raft.node: {} elected leader {} at term {term}", id(node), id(leader)),
        ],
        Step::Misses(peer) => {
            vec![format!("W | rafthttp: health check for peer {} could not connect: connection refused", id(peer))]
        }
        Step::Resigns => {
            vec![own("stepped down to follower since quorum is not active"), own("became follower at term 2")]
        }
    }
}

fn consul(node: usize, step: Step) -> Vec<String> {
    let enters = |role: &str, rest: &str| {
        format!("[INFO]  agent.server.raft: entering {role} state: node=\"Node at 10.0.0.{node}:8300 [{role}]\" {rest}")
    };
    match step {
        Step::Stands(term) => vec![enters("candidate", &format!("term={term}"))],
        Step::AsksInVain => vec![
            enters("candidate", "term=3"),
            "[WARN]  agent.server.raft: Election timeout reached, restarting election".to_owned(),
        ],
        Step::Leads(_) => vec![enters("leader", "")],
        Step::Follows(leader, _) => vec![enters("follower", &format!("leader-address=10.0.0.{leader}:8300"))],
        Step::Misses(peer) => vec![format!(
            "[ERROR] agent.server.raft: failed to make requestVote RPC: target=\"{{Voter id{peer} 10.0.0.{peer}:8300}}\" error=EOF"
        )],
        Step::Resigns => vec![
            "[WARN]  agent.server.raft: failed to contact quorum of nodes, stepping down".to_owned(),
            enters("follower", ""),
        ],
    }
}

fn kafka(node: usize, step: Step) -> Vec<String> {
    let becomes = |states: &str| format!("INFO [RaftManager id={node}] Completed transition to {states}");
    let (follower, prospective) = (
        "FollowerState(epoch=2, leader=1, voters=[])",
        "ProspectiveState(epoch=2, leaderId=OptionalInt[1], voters=[])",
    );
    match step {
        Step::Stands(term) => vec![becomes(&format!("CandidateState(epoch={term}, voters=[])"))],
        Step::AsksInVain => {
            vec![becomes(&format!("{prospective} from {follower}")), becomes(&format!("{follower} from {prospective}"))]
        }
        Step::Leads(term) => vec![becomes(&format!("Leader(epoch={term}, voters=[])"))],
        Step::Follows(leader, term) => {
            vec![becomes(&format!("FollowerState(epoch={term}, leader={leader}, voters=[])"))]
        }
        Step::Misses(peer) => vec![format!(
            "WARN [RaftManager id={node}] Connection to node {peer} (k/10.0.0.{peer}:9093) could not be established."
        )],
        Step::Resigns => vec![becomes("ResignedState(epoch=2, voters=[]) from Leader(epoch=2, voters=[])")],
    }
}

/// Node 1 is elected at second 1, and the nodes in `killed` die at second 20. Returns all logs, and the leader at the end.
fn outage(write: Writer, nodes: usize, killed: &BTreeSet<usize>) -> (Vec<Named>, Option<usize>) {
    let alive = Vec::from_iter((1..=nodes).filter(|node| !killed.contains(node)));
    let leader = alive.first().copied().filter(|_| 2 * alive.len() > nodes);
    let log = |node: usize| {
        let mut steps = match node {
            1 => vec![(0, Step::Stands(2)), (1, Step::Leads(2))],
            _ => vec![(2, Step::Follows(1, 2))],
        };
        for second in (21..50).step_by(4).filter(|_| alive.contains(&node)) {
            steps.extend(killed.iter().map(|peer| (second, Step::Misses(*peer))));
            steps.extend(match (leader, second) {
                (Some(1), _) | (Some(_), 26..) => vec![],
                (Some(new), 21) if new == node => vec![(22, Step::Stands(3)), (23, Step::Leads(3))],
                (Some(new), 21) => vec![(24, Step::Follows(new, 3))],
                (None, 21) if node == 1 => vec![(22, Step::Resigns)],
                (None, 25..) => vec![(second + 1, Step::AsksInVain)],
                _ => vec![],
            });
        }
        let lines = steps.into_iter().flat_map(|(second, step)| {
            write(node, step).into_iter().map(move |line| format!("2031-03-04 10:00:{second:02}.000100 {line}\n"))
        });
        (format!("n{node}.log"), lines.collect())
    };
    ((1..=nodes).map(log).collect(), leader)
}

fn subset(bits: u32, nodes: usize) -> BTreeSet<usize> {
    (1..=nodes).filter(|node| bits >> (node - 1) & 1 == 1).collect()
}

/// Returns the node in a name such as `n2`, `10.0.0.2:8300` or `2aaaaaaaaaaaaaaa`.
fn number_in(name: &str) -> usize {
    let digit = name.trim_start_matches("10.0.0.").trim_start_matches('n');
    digit[..1].parse().unwrap()
}

#[test]
fn no_subset_of_the_files_contradicts_what_happened_and_all_of_them_tell_it() {
    let clusters = [etcd as Writer, consul, kafka].into_iter().flat_map(|write| [(write, 3), (write, 5)]);
    // If all are killed, no line tells of it.
    let outages = clusters
        .flat_map(|(write, nodes)| (0..(1 << nodes) - 1).map(move |killed| (write, nodes, subset(killed, nodes))));
    for (write, nodes, killed) in outages {
        let (logs, leader) = outage(write, nodes, &killed);
        let mut proven: Vec<BTreeSet<(usize, Option<u64>)>> = vec![BTreeSet::new()];
        for bits in 1..1_u32 << nodes {
            let read = subset(bits, nodes);
            let files = Vec::from_iter(read.iter().map(|node| logs[node - 1].clone()));
            let run = try_read(&files, None).unwrap().runs.remove(0);
            let (told, case) =
                (told(&run), format!("{}: {killed:?} of {nodes} are killed, {read:?} are read", run.format));
            let headline = told.lines().next().unwrap();
            assert_sound(&run);

            let reigns = observed::reigns(&run);
            proven.push(reigns.iter().map(|it| (number_in(run.name(it.node)), it.term)).collect());
            let truth =
                BTreeSet::from([(1, Some(2)), (leader.unwrap_or(1), Some(if leader > Some(1) { 3 } else { 2 }))]);
            assert!(proven[bits as usize].is_subset(&truth), "{case}: {}", leaders(&run));
            for fewer in read.iter().map(|node| bits & !(1 << (node - 1))) {
                assert!(proven[fewer as usize].is_subset(&proven[bits as usize]), "{case}: a file removes a leader");
            }

            // The files of killed nodes end before anything has happened.
            let is_witnessed = read.iter().any(|node| !killed.contains(node));
            let said = match headline.split_once(" names ") {
                Some((_, rest)) => Some(number_in(rest)),
                None => (headline.contains(" leads term ") || headline.contains(" is the leader"))
                    .then(|| number_in(headline)),
            };
            assert!(
                said.is_none_or(|said| Some(said) == if is_witnessed { leader } else { Some(1) }),
                "{case}:\n{told}"
            );
            assert!(!headline.contains("nobody") || leader.is_none() && is_witnessed, "{case}:\n{told}");
            if read.len() == nodes {
                assert!(said == leader && headline.contains("nobody") == leader.is_none(), "{case}:\n{told}");
                assert_eq!(proven[bits as usize], truth, "{case}");
            }
        }
    }
}

#[test]
fn lines_that_end_at_any_second_do_not_say_that_a_killed_leader_leads() {
    for write in [etcd as Writer, consul, kafka] {
        for killed in (1..7).step_by(2).map(|bits| subset(bits, 3)) {
            // The survivors first miss it at second 21.
            for second in 21..50 {
                let end = format!("2031-03-04 10:00:{second}.9");
                let cut = |(name, log): Named| (name, log.split_inclusive('\n').filter(|line| **line < *end).collect());
                let files: Vec<Named> = outage(write, 3, &killed).0.into_iter().map(cut).collect();
                let told = told(&try_read(&files, None).unwrap().runs[0]);
                let headline = told.lines().next().unwrap();
                assert!(
                    !headline.contains(" leads term ") || !killed.contains(&number_in(headline)),
                    "{killed:?} are killed, and the lines end at second {second}:\n{told}"
                );
            }
        }
    }
}
