// A program that uses what release e1f0757 added to the introduction of the crate `raft-core`: options, changes of the
// members and transfers. It must compile and run unchanged with every later version.

use raft_core::*;

#[derive(Debug)]
struct Sum(u64);

impl Machine for Sum {
    type Command = u64;
    type Output = u64;

    fn apply(&mut self, _: LogIndex, command: &u64) -> u64 {
        self.0 += command;
        self.0
    }

    fn snapshot(&self) -> Vec<u8> {
        self.0.to_le_bytes().into()
    }

    fn restored(&self, snapshot: &[u8]) -> Option<Sum> {
        snapshot.try_into().ok().map(|bytes| Sum(u64::from_le_bytes(bytes)))
    }

    fn wire_bytes(_: &u64) -> usize {
        8
    }
}

const ID: NodeId = NodeId(1);

fn main() -> Result<(), BootError> {
    let add = || Input::ChangeMembers {
        ticket: Ticket(7),
        change: Box::new(Change::of(NodeId(2), Standing::Learner)),
    };
    let (_, outcome) = lead(Options::BASIC, add())?;
    assert_eq!(outcome, Outcome::Refused(Refusal::MembersAreFixed));

    let (raft, outcome) = lead(Options::default(), add())?;
    assert_eq!(outcome, Outcome::Done);
    let configuration: &Configuration = raft.view().configuration;
    assert_eq!(configuration.standing(NodeId(2)), Standing::Learner);

    // Every field of the options, with values of its own.
    let mut options = Options::of(Features::default().with(Feature::PreVote, false));
    options.features.check_quorum = true;
    options.priorities = vec![(ID, 90)];
    options.basic_peers = Vec::new();
    options.empty_disk = EmptyDisk::New;
    assert_eq!((options.priority(ID), options.priority(NodeId(2))), (90, 50));
    let transfer = Input::TransferLeadership {
        ticket: Ticket(7),
        to: None,
    };
    let (_, outcome) = lead(options, transfer)?;
    assert_eq!(outcome, Outcome::Refused(Refusal::NoSuccessor));
    Ok(())
}

/// Boots a cluster of one node and gives its leader a request. Returns the node and the last outcome.
fn lead(options: Options, request: Input<u64>) -> Result<(Raft<Sum>, Outcome<u64>), BootError> {
    let config = Config {
        id: ID,
        members: vec![ID],
        timing: Timing::default(),
        seed: 1,
        rules: Rules::default(),
        compact_after: COMPACT_AFTER_ENTRIES,
    };
    let recovered = Recovered {
        hard_state: HardState::default(),
        snapshot: None,
        log: Vec::new(),
    };
    let mut out = Outbox::default();
    let mut raft = Raft::boot_with(config, options, recovered, Sum(0), Instant(0), &mut out)?;
    let now = raft.deadline();
    for input in [Input::Tick, request] {
        raft.step(now, input, &mut out);
        while !out.persist.is_empty() {
            for persist in std::mem::take(&mut out.persist) {
                raft.step(now, Input::Persisted(persist.id), &mut out);
            }
        }
    }
    let (ticket, outcome) = out.outcomes.pop().expect("the leader has answered");
    assert_eq!(ticket, Ticket(7));
    Ok((raft, outcome))
}
