//! Tests of the steps and answers, on clusters in the states that a person brings about.

use cluster::protocol::QueueSummary;
use ftqueue::{Command, QueueId, Sequence, SessionId, Write};
use raft_core::{Entry, Instant, LogIndex, NodeId, Payload, Role, Term};

use super::*;
use crate::state::cluster::{RunState, example};

struct Visit {
    live: Cluster,
    panel: Panel,
    hints: Hints,
}

fn seen<'a>(live: &'a Cluster, panel: &'a Panel) -> Seen<'a> {
    Seen {
        live,
        panel,
        shows_past: false,
        inspects_leader: false,
        popped: None,
        load_label: Label(1_000_000),
        is_loading: false,
        is_filling: false,
        loads: Vec::new(),
    }
}

impl Visit {
    /// Node 1 leads five nodes in term 1, and has committed the pushes of 43 and 44.
    fn new() -> Visit {
        let mut visit = Visit {
            live: example(&[(Role::Follower, 1); 5]),
            panel: Panel::default(),
            hints: Hints::default(),
        };
        visit.lead(&[1, 2, 3, 4, 5], 1, &[43, 44]);
        assert_eq!(visit.hints.stored(), "");
        visit
    }

    /// Lets the first node lead the others, with pushes of term 1 and one no-op for each term, all committed.
    fn lead(&mut self, nodes: &[u8], term: u64, items: &[i64]) {
        let push = |item: &i64| Entry {
            term: Term(1),
            payload: Payload::Command(Command::Write {
                session: SessionId { index: 1, nonce: 2 },
                sequence: Sequence(*item as u64),
                write: Write::Push {
                    qid: QueueId(3),
                    item: *item,
                },
            }),
        };
        for id in nodes {
            self.live.set(NodeId(*id), |node| {
                let no_ops = (1..=term).map(|term| Entry {
                    term: Term(term),
                    payload: Payload::NoOp,
                });
                node.power = RunState::On;
                node.log = items.iter().map(push).chain(no_ops).collect();
                node.queues.queues = vec![QueueSummary {
                    label: Label(7),
                    qid: QueueId(3),
                    size: items.len() as u64,
                    items: items.to_vec(),
                }];
                let last = node.last_index();
                let status = node.status.as_mut().unwrap();
                status.role = if *id == nodes[0] { Role::Leader } else { Role::Follower };
                (status.term, status.leader) = (Term(term), Some(NodeId(nodes[0])));
                (status.commit_index, status.last_applied, status.durable_index) = (last, last, last);
            });
        }
        self.look(|_| {});
    }

    fn look(&mut self, change: impl FnOnce(&mut Seen)) {
        let mut seen = seen(&self.live, &self.panel);
        change(&mut seen);
        self.hints.look(&seen);
    }

    fn crash(&mut self, nodes: &[u8]) {
        for id in nodes {
            self.live.stopped(NodeId(*id), Instant(0), None);
        }
        self.look(|_| {});
    }

    /// Asserts a part of the task's answer, or of its next step while it is open.
    #[track_caller]
    fn says(&self, task: Task, part: &str) {
        let said = match self.hints.answer(task) {
            [] => step(task, &seen(&self.live, &self.panel)).text,
            answer => answer.join(" "),
        };
        assert!(said.contains(part), "{said}");
    }
}

#[test]
fn a_crash_is_answered_by_the_next_leaders_log() {
    let mut visit = Visit::new();
    visit.crash(&[1]);
    assert!(!visit.hints.is_done(Task::Crash));
    visit.lead(&[2, 3, 4, 5], 2, &[43, 44]);
    visit.says(Task::Crash, "Nothing is lost: 43 and 44 are on 4 of 5 nodes.");
    visit.crash(&[2]);
    visit.lead(&[3, 4, 5], 9, &[43]);
    visit.says(Task::Crash, "Something is lost: the push of 44");
}

#[test]
fn a_rollback_is_no_loss() {
    let mut visit = Visit::new();
    visit.crash(&[1]);
    visit.hints.forget_cluster();
    visit.lead(&[2, 1, 3, 4, 5], 2, &[]);
    assert_eq!(visit.hints.stored(), "");
}

#[test]
fn a_cluster_that_starts_earns_no_tick() {
    let live = Cluster::new([1, 2, 3].map(NodeId));
    assert!(!Hints::default().look(&seen(&live, &Panel::default())));
}

#[test]
fn an_entry_is_stuck_only_with_a_leader_and_without_a_majority() {
    let mut visit = Visit::new();
    visit.crash(&[3, 4, 5]);
    visit.says(Task::Unavailable, "fewer than 3 of the 5");
    visit.says(Task::Uncommitted, "With check-quorum");
    visit.live.options.features.check_quorum = false;
    for (id, said) in [(1, "push 3 45"), (2, "Entry 4 is on 2 of the 3 disks")] {
        visit.live.set(NodeId(id), |node| {
            node.log.push(node.log[2].clone());
            node.status.as_mut().unwrap().durable_index = LogIndex(4);
        });
        visit.look(|_| {});
        visit.says(Task::Uncommitted, said);
    }
    visit.hints.choose(Task::Uncommitted);
    visit.crash(&[1]);
    visit.says(Task::Uncommitted, "Without a leader, a push makes no entry");
    visit.says(Task::Restart, "Start all");
    visit.lead(&[2, 1, 3, 4, 5], 2, &[43, 44]);
    visit.says(Task::Restart, "up to entry 4");
}

#[test]
fn two_leaders_are_dangerous_only_in_one_term() {
    for (term, said) in [(2, "No: Node 1 has only 2 of the 3"), (1, "Yes")] {
        let mut visit = Visit::new();
        visit.lead(&[3, 4, 5], term, &[43, 44]);
        visit.says(Task::TwoLeaders, said);
        assert!(!visit.hints.is_done(Task::Crash));
    }
}

#[test]
fn an_election_names_the_rivals() {
    let mut visit = Visit::new();
    visit.live.set(NodeId(4), |node| {
        node.status.as_mut().unwrap().voted_for = Some(NodeId(4))
    });
    visit.look(|seen| seen.inspects_leader = true);
    visit.says(Task::Election, "Node 4 asked, too");
}

#[test]
fn the_log_is_filled_until_a_snapshot_is_needed() {
    let mut visit = Visit::new();
    visit.crash(&[5]);
    assert!(wants_entries(&visit.live));
    visit.live.set(NodeId(1), |node| node.snapshot_index = LogIndex(900));
    visit.look(|_| {});
    assert!(!wants_entries(&visit.live));
    visit.says(Task::Snapshot, "Node 5 lacks");
    visit.live.set(NodeId(5), |node| {
        (node.power, node.snapshot_index) = (RunState::On, LogIndex(900))
    });
    visit.look(|_| {});
    visit.says(Task::Snapshot, "entries 1 to 900");
}

#[test]
fn ticks_are_stored_and_old_deeds_do_not_return_after_a_reset() {
    assert!(
        TASKS
            .iter()
            .enumerate()
            .all(|(position, (task, ..))| *task as usize == position)
    );
    let deeds = |seen: &mut Seen| {
        let load = |(number, loss_percent)| Measured {
            number,
            loss_percent,
            p50_ms: 20.0,
            p95_ms: 30.0 + loss_percent,
        };
        seen.popped = Some((2, 42));
        seen.loads = [(2, 10.0), (1, 0.0)].map(load).to_vec();
    };
    let mut visit = Visit::new();
    visit.panel.links = (1, 900);
    visit.look(deeds);
    visit.says(Task::Latency, "within 30 ms. With 10 % loss");
    visit.says(Task::Share, "900 characters");
    assert_eq!(visit.hints.current(), Some(Task::Queue));
    let stored = visit.hints.stored();
    let mut later = Hints::default();
    for (cut, _) in stored.char_indices() {
        later.restore(&stored[cut..]);
        later.restore(&stored[..cut]);
    }
    later.restore(&format!("unknown\tx\ncrash\n{stored}"));
    assert_eq!((later.stored(), later.current()), (stored, Some(Task::Crash)));
    visit.hints.reset();
    visit.look(deeds);
    assert_eq!(visit.hints.stored(), "");
}

#[test]
fn a_cut_off_leader_keeps_its_gap_until_it_needs_a_snapshot() {
    let mut visit = Visit::new();
    visit
        .live
        .set(NodeId(1), |node| node.cut = [3, 4, 5].map(NodeId).into());
    visit.lead(&[3, 2, 4, 5], 99, &[43, 44]);
    assert_eq!(crate::state::behind::behind(&visit.live).unwrap().node, NodeId(1));
    let mut under_load = seen(&visit.live, &visit.panel);
    under_load.is_loading = true;
    assert_eq!(step(Task::Snapshot, &under_load).offer, Some(Offer::FillLog));
    visit.live.set(NodeId(3), |node| node.snapshot_index = LogIndex(50));
    visit.says(Task::Snapshot, "Node 1 lacks. Now choose Links");
}
