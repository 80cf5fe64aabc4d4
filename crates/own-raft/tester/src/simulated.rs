//! Holds the checks of the rules against `raft-core` in simulated time. Its nodes send late, as threads do, and the network loses,
//! repeats and reorders their messages.

use std::collections::BTreeMap;

use observed::WrongStep;
use observed::published::Reader;
use raft_core::{
    EmptyDisk, Features, Input, Instant, LogIndex, Machine, Message, NodeId, NodeSettings, Outbox, Raft, Recovered,
    Rule, Rules, Ticket,
};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::json;

use crate::fields::Fields;
use crate::transcript::{Item, Sent, Transcript};
use crate::translate::translate;

const STEP_US: u64 = 10_000;
const STEPS: u64 = 1_000;

struct Stateless;

impl Machine for Stateless {
    type Command = u64;
    type Output = ();

    fn apply(&mut self, _: LogIndex, _: &u64) {}

    fn snapshot(&self) -> Vec<u8> {
        Vec::new()
    }

    fn restored(&self, _: &[u8]) -> Option<Stateless> {
        Some(Stateless)
    }

    fn wire_bytes(_: &u64) -> usize {
        8
    }
}

#[derive(Clone)]
struct Packet {
    from: usize,
    to: usize,
    message: Message<u64>,
    /// The positions in the transcript of its request, and of itself once it is sent.
    request: Option<usize>,
    position: Option<usize>,
}

struct Cluster {
    nodes: Vec<Raft<Stateless>>,
    random: ChaCha8Rng,
    step: u64,
    /// By the step in which they are sent or arrive.
    packets: BTreeMap<u64, Vec<Packet>>,
    transcript: Transcript,
    has_ids: bool,
}

impl Cluster {
    fn delay(&mut self, packet: Packet) {
        let is_late = self.random.random_ratio(1, 10);
        let most = if is_late { 60 } else { 1 };
        let due = self.step + self.random.random_range(1..=most);
        self.packets.entry(due).or_default().push(packet);
    }

    fn input(&mut self, from: usize, input: Input<u64>, cause: Option<&Packet>) {
        let mut out = Outbox::default();
        self.nodes[from].step(Instant(self.step * STEP_US), input, &mut out);
        for (to, message) in out.messages {
            let to = usize::from(to.0) - 1;
            let request = cause.filter(|it| it.from == to && self.has_ids).and_then(|it| it.position);
            self.delay(Packet { from, to, message, request, position: None });
        }
        for write in out.persist {
            self.input(from, Input::Persisted(write.id), cause);
        }
    }

    fn carry(&mut self, mut packet: Packet, is_cut: bool) {
        let now_us = self.step * STEP_US;
        if let Some(position) = packet.position {
            self.transcript.push((now_us, Item::Delivered(position)));
            let (from, message) = (NodeId(packet.from as u8 + 1), packet.message.clone());
            return self.input(packet.to, Input::Receive { from, message }, Some(&packet));
        }
        packet.position = Some(self.transcript.len());
        let mut tagged = json!(packet.message);
        let (kind, body) = tagged.as_object_mut().unwrap().iter_mut().next().unwrap();
        (body["type"], body["msg_id"], body["in_reply_to"]) =
            (json!(kind), json!(packet.position), json!(packet.request));
        if let Message::AppendEntriesReply(_) = packet.message {
            body["success"] = json!(body["outcome"].get("Matched").is_some());
        }
        let sent = Sent::new(packet.from, packet.to, body.as_object().unwrap(), &Fields::default());
        self.transcript.push((now_us, Item::Sent(sent)));
        for chance in [0.9, 0.1] {
            if !is_cut && self.random.random_bool(chance) {
                self.delay(packet.clone());
            }
        }
    }
}

/// The lowest bits of the seed choose the extensions, the ids of answers and the number of nodes.
fn wrong_step(seed: u64, rules: Rules) -> Option<WrongStep> {
    let count = 3 + (seed / 4 % 3) as u8;
    let start = |id| {
        let mut settings = NodeSettings::new(NodeId(id), (1..=count).map(NodeId), seed << 8 | u64::from(id));
        settings.features = if seed & 1 == 0 { Features::NONE } else { Features::default() };
        settings.empty_disk = EmptyDisk::New;
        let mut raft =
            Raft::new(settings, Recovered::default(), Stateless, Instant(0), &mut Outbox::default()).unwrap();
        raft.set_rules(rules);
        raft
    };
    let mut it = Cluster {
        nodes: (1..=count).map(start).collect(),
        random: ChaCha8Rng::seed_from_u64(seed),
        step: 0,
        packets: BTreeMap::new(),
        transcript: Transcript::new(),
        has_ids: seed & 2 == 0,
    };
    let mut sides = 0_u8;
    for step in 0..STEPS {
        it.step = step;
        if it.random.random_ratio(1, 50) {
            sides = it.random.random();
        }
        for packet in it.packets.remove(&step).unwrap_or_default() {
            let is_cut = (sides >> packet.from ^ sides >> packet.to) & 1 == 1;
            it.carry(packet, is_cut);
        }
        for node in 0..it.nodes.len() {
            it.input(node, Input::Tick, None);
            if it.random.random_ratio(1, 10) {
                it.input(node, Input::Propose { ticket: Ticket(step), command: step }, None);
            }
        }
    }
    let mut reader = Reader::default();
    assert!(translate(&it.transcript, count.into()).iter().all(|record| reader.add_own(record)));
    observed::wrong_step(&reader.finish().unwrap())
}

fn accused(seeds: impl Iterator<Item = u64>) -> Vec<(u64, String)> {
    Vec::from_iter(seeds.filter_map(|seed| Some((seed, wrong_step(seed, Rules::default())?.text))))
}

#[test]
fn a_correct_raft_takes_no_wrong_step() {
    assert_eq!(accused((0..sweep::size(4, 24)).chain([294, 338])), []);
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn a_correct_raft_takes_no_wrong_step_with_many_seeds() {
    assert_eq!(accused(0..600), []);
}

#[test]
fn a_missing_rule_is_named() {
    for (rule, words) in [
        (Rule::FullMajority, "has voted for it"),
        (Rule::TruncateOnlyOnConflict, "conflicts"),
        (Rule::VoteOnce, "another node"),
    ] {
        let mut steps = (0..200).filter_map(|seed| wrong_step(4 * seed, Rules::without(rule)));
        assert!(steps.any(|step| step.rule.contains(words)), "{rule:?}");
    }
}
