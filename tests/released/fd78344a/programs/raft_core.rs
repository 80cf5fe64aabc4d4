// A program that uses what release fd78344a added to the introduction of the crate `raft-core`: `Raft::new`, its settings, and
// a disk in memory. It must compile and run unchanged with every later version.

use std::collections::VecDeque;

use raft_core::*;

struct Counter(u64);

impl Machine for Counter {
    type Command = u64;
    type Output = u64;

    fn apply(&mut self, _: LogIndex, number: &u64) -> u64 {
        self.0 += number;
        self.0
    }

    fn snapshot(&self) -> Vec<u8> {
        self.0.to_le_bytes().into()
    }

    fn restored(&self, snapshot: &[u8]) -> Option<Counter> {
        Some(Counter(u64::from_le_bytes(snapshot.try_into().ok()?)))
    }

    fn wire_bytes(_: &u64) -> usize {
        8
    }
}

const IDS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

/// Returns the settings of a node. It uses every field.
fn settings(id: NodeId, empty_disk: EmptyDisk) -> NodeSettings {
    let mut settings = NodeSettings::new(id, IDS, u64::from(id.0));
    assert_eq!((settings.id, settings.seed), (id, u64::from(id.0)));
    assert_eq!(settings.founders, IDS);
    settings.timing = Timing::default();
    settings.compact_after = COMPACT_AFTER_ENTRIES;
    settings.features = Features::default();
    settings.priorities = Vec::new();
    settings.empty_disk = empty_disk;
    settings.reports_events = true;
    settings
}

fn main() -> Result<(), BootError> {
    let mut now = Instant(0);
    let mut out = Outbox::default();
    let mut disks = IDS.map(|_| Recovered::default());
    let mut nodes = Vec::new();
    for (id, disk) in IDS.into_iter().zip(&disks) {
        let settings = settings(id, EmptyDisk::Unknown);
        nodes.push(Raft::new(settings, disk.clone(), Counter(0), now, &mut out)?);
    }

    let mut inputs = VecDeque::new();
    let mut has_proposed = false;
    while nodes.iter().any(|node| node.view().machine.0 != 42) {
        let Some((id, input)) = inputs.pop_front() else {
            let leader = nodes.iter().find(|node| node.view().role == Role::Leader);
            if let Some(leader) = leader.filter(|_| !has_proposed) {
                has_proposed = true;
                let (ticket, command) = (Ticket(7), 42);
                inputs.push_back((leader.view().id, Input::Propose { ticket, command }));
            } else {
                now = nodes.iter().map(Raft::deadline).min().unwrap();
                assert!(now < Instant(60_000_000), "no commit within a minute");
                inputs.extend(IDS.map(|id| (id, Input::Tick)));
            }
            continue;
        };
        let position = usize::from(id.0) - 1;
        nodes[position].step(now, input, &mut out);
        for write in out.persist.drain(..) {
            let done = Input::Persisted(write.id);
            disks[position].store(write);
            inputs.push_back((id, done));
        }
        for (to, message) in out.messages.drain(..) {
            inputs.push_back((to, Input::Receive { from: id, message }));
        }
    }
    let outcome = out.outcomes.last();
    assert!(matches!(
        outcome,
        Some((Ticket(7), Outcome::Applied { output: 42, .. }))
    ));
    assert!(!out.events.is_empty());

    // A node restarts from its disk.
    let settings = settings(IDS[0], EmptyDisk::Wiped);
    let restarted = Raft::new(settings, disks[0].clone(), Counter(0), now, &mut out)?;
    assert_eq!(restarted.view().term, nodes[0].view().term);
    assert_eq!(restarted.view().last_index(), nodes[0].view().last_index());
    Ok(())
}
