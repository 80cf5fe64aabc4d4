//! Runs all fuzz targets on the saved corpus, and keeps the corpus up to date.

use fuzz::{IDENTITY, SECOND_FILE, TARGETS, corpus};
use node::client::Client;
use node::clock::{Clock, ClockSetting};
use node::protocol::ToNode;
use node::{Epoch, Replica, codec, wal};
use page_protocol::{ExportKind, Request, ToRecorder};
use raft_core::{
    Configuration, Entry, HardState, Instant, LogIndex, Message, NodeId, Options, Payload, Standing, Term,
};
use recorder::{FilePart, Recorder};
use server::handshake::{ClientHandshake, ConnectionRole, Secret, ServerHandshake};
use sim::{Scenario, ScenarioOptions, World, file};
use trace::UserAction;

#[test]
fn all_targets_accept_the_corpus() {
    for (name, target) in TARGETS {
        let inputs = corpus::read(name).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert!(inputs.len() >= 5, "the corpus of {name} is nearly empty");
        for input in inputs {
            target(&input);
        }
    }
}

/// The fuzzer starts from valid input that this build created. After a change of the core or of a format, input of an
/// older build reaches less code.
#[test]
fn the_corpus_holds_what_this_build_makes() {
    for (target, seeds) in seeds() {
        let kept = corpus::read(target).unwrap();
        let missing = seeds.iter().filter(|seed| !kept.contains(seed)).count();
        assert_eq!(
            missing,
            0,
            "{missing} of {} starting inputs of the fuzzer ({target}) are outdated, because the core, the simulator or a format has \
             changed. Run `cargo xtask kept-runs`, and commit what it writes",
            seeds.len()
        );
    }
    let opened = corpus::read("kept").unwrap();
    let opened = opened.iter().filter(|body| recorder::ReplayedRun::of(&recorder::with_head(body)).is_ok());
    assert!(opened.count() >= 6, "too few of the saved runs can be opened");
}

/// Writes the starting input of the fuzzer: valid bytes of each kind. Of the saved runs, only those remain that this
/// build can open.
#[test]
#[ignore = "it writes files: cargo xtask kept-runs"]
fn plant_seeds() {
    for (target, mut inputs) in seeds() {
        let mut found = corpus::read(target).unwrap_or_default();
        if target == "kept" {
            found.retain(|body| recorder::ReplayedRun::of(&recorder::with_head(body)).is_ok());
        }
        inputs.extend(found);
        corpus::save(target, inputs).unwrap();
    }
}

/// Returns valid bytes of each kind, from scenarios and their seeds.
fn seeds() -> [(&'static str, Vec<Vec<u8>>); 15] {
    let lines = [
        "create_queue 7",
        "get_qid 7",
        "push 1 42",
        "push 1 -9223372036854775808",
        "push 1 4 5 6",
        "pop 1",
        "top 1",
        "qsize 18446744073709551615",
    ];
    let bodies = [
        "{\"label\": 7}",
        "{\"label\": 4294967295.0}",
        "{\"items\": [42]}",
        "{\"items\": [4, -5, 6e3, 9223372036854775807]}",
        "{\"items\": []}",
    ];
    let lessons = [
        "title: T\nnodes: 3\nwithout: persist_vote\nstep: S\ndo: start all\nwait: a node leads for 50 ms",
        "title: T\nstep: S\nname: x = a follower that lags\nask: {x}?\nanswer: x\nbecause: {guess}",
        "title: T\nstep: S\nask: Q\nright: A\nif: push 1 42 is on two disks\nwrong: B\nif: not all run",
        "title: T\nkind: challenge\nstep: S\ntask: T\nallow: start\ngoal: G\nif: all run\nsolution: S\ndo: start all",
        "title: T\nstep: S\ndo: start all\nedit: copies_needed = 1\nedit: may_commit = if our_term > 1 { true } else { false }\nwait: harm is done",
        "title: T\nrun: abc\nstep: S\nafter: 2.5 s\nmark: here\nlight: logs",
        "title: T\nstep: S\nsay: {the term}\nand\ntitle: Ü\nstep: S\nsay: {{\n  {queue 1}",
    ];
    let logs = [
        "1 2 4\n1 2\n1 2\n1\n1 3",
        "(a) 1,1,4 term 5 vote b commit 1 down; (b) 1 1 4; Server 3: -",
        "| index | 1 | 2 |\n|---|---|---|\n| S1 | 1 | 3 |\n| S2 | 1 | |",
        "1; 1; 2; 3; 5 6; 5 7; 5 6",
        "1 2 5; 1 4; 1 2 5; empty; 3",
    ];
    let scenarios: Vec<Scenario> = (0..6)
        .map(|seed| {
            let options = ScenarioOptions { seconds: Some(2), ..ScenarioOptions::default() };
            Scenario::drawn(seed, options)
        })
        .collect();
    [
        ("command", lines.iter().map(|line| line.as_bytes().to_vec()).collect()),
        ("scenario", scenarios.iter().map(|scenario| file::write(scenario).unwrap()).collect()),
        ("wal", scenarios.iter().map(log_of).collect()),
        ("frame", frames()),
        ("episode", scenarios.iter().map(episode_of).collect()),
        ("kept", scenarios.iter().map(kept_of).collect()),
        ("greeting", greetings()),
        ("cluster-file", cluster_files()),
        ("http-body", bodies.map(|body| body.as_bytes().to_vec()).to_vec()),
        ("lesson", lessons.map(|text| text.as_bytes().to_vec()).to_vec()),
        ("question", causes::EXAMPLES.map(|text| text.as_bytes().to_vec()).to_vec()),
        ("logs", logs.map(|text| text.as_bytes().to_vec()).to_vec()),
        ("foreign", foreign_files()),
        ("patterns", patterns_with_logs()),
        ("maelstrom", messages_of_programs()),
    ]
}

/// Returns the messages of handshakes of a client and of a peer.
fn greetings() -> Vec<Vec<u8>> {
    let (secret, node) = (Secret::new(b"a secret of the fuzzer's".to_vec()), NodeId(3));
    let said = [ConnectionRole::Client, ConnectionRole::Peer(NodeId(1))].into_iter().flat_map(|caller| {
        let (calling, hello) = ClientHandshake::begin(&secret, "ours", caller, node, [1; 16]);
        let (_, answer) = ServerHandshake::answer(&secret, "ours", node, [2; 16], &hello).unwrap();
        let proof = calling.prove(&answer).unwrap();
        [hello, answer, proof]
    });
    said.map(String::into_bytes).collect()
}

/// Returns files of new clusters, with a fixed secret, and some with fewer settings.
fn cluster_files() -> Vec<Vec<u8>> {
    let head = "name = \"ours\"\nmade_ms = 1\n";
    let node = |id: u8| format!("[[node]]\nid = {id}\nhost = \"127.0.0.1\"\nport = 710{id}\n");
    let timing = "[timing]\nelection_min_ms = 150\nelection_max_ms = 300\nheartbeat_ms = 50\n";
    let three = node(1) + &node(2) + &node(3);
    let secret = "secret = \"0123456789abcdef0123456789abcdef\"\nstorage = \"sqlite\"\ncompact_after = 5\n";
    let files = [
        format!("{head}{}", node(1)),
        format!("{head}{three}"),
        format!("{head}{timing}{three}"),
        format!("{head}{secret}{three}"),
        format!("{head}{secret}{timing}{three}"),
    ];
    files.map(String::into_bytes).to_vec()
}

/// Returns the log of a node after the first operations of a run, each written separately.
fn log_of(scenario: &Scenario) -> Vec<u8> {
    let mut client = Client::new(0, 1, vec![NodeId(1)]);
    let mut writer = wal::Writer::new(IDENTITY, 0, 0);
    let mut bytes = Vec::new();
    for (number, (at, _, operation)) in (1..).zip(scenario.operations.iter().take(8)) {
        let _ = client.submit(*at, operation.clone());
        let hard_state = HardState { term: Term(number), voted_for: Some(NodeId(1)) };
        let entries: Vec<_> = client
            .take_requests()
            .into_iter()
            .filter_map(|(_, _, request)| request.command())
            .map(|command| Entry { term: Term(number), payload: Payload::Command(command) })
            .chain((number == 2).then(|| joint_entry(Term(number))))
            .collect();
        writer.batch(Some(hard_state), None, &entries, &mut bytes);
        writer.acknowledge(writer.written(), &mut bytes);
        if number == scenario.settings.seed + 2 {
            // Some logs continue in a new file after a snapshot; their seeds decide where.
            let snapshot = raft_core::Snapshot {
                last_included_index: LogIndex(number),
                last_included_term: Term(number),
                data: snapshot_data(),
            };
            bytes.extend_from_slice(SECOND_FILE);
            writer.start_new_file(&snapshot, hard_state, &entries, &mut bytes);
        }
    }
    bytes
}

/// Returns messages between three nodes, and from a page to a node.
fn frames() -> Vec<Vec<u8>> {
    use node::{Node, NodeConfig, NodeInput, NodeOutbox};
    use raft_core::{Config, Instant, Rules, Timing};
    let members: Vec<NodeId> = (1..=3).map(NodeId).collect();
    let mut frames = vec![codec::encode(&ToNode::SetPaused(true)), codec::encode(&ToNode::Connect { peer: NodeId(2) })];
    frames.extend(written_frames());
    let mut nodes: Vec<Node> = members
        .iter()
        .map(|id| {
            let raft = Config {
                id: *id,
                members: members.clone(),
                timing: Timing::default(),
                seed: id.0.into(),
                rules: Rules::default(),
                compact_after: 2,
            };
            Node::boot(
                NodeConfig { options: Options::default(), raft, boot: 1, epoch: Epoch(0), links: Vec::new() },
                [&[], &[]],
                Instant(0),
                &mut NodeOutbox::default(),
            )
            .unwrap()
            .0
        })
        .collect();
    let mut inputs: Vec<(usize, NodeInput)> = Vec::new();
    while frames.len() < 34 {
        let now = nodes.iter().map(Node::deadline).min().unwrap();
        let ready = (0..3).find(|place| nodes[*place].deadline() == now).unwrap();
        inputs.push((ready, NodeInput::Tick));
        while let Some((place, input)) = inputs.pop() {
            let mut out = NodeOutbox::default();
            nodes[place].step(now, input, &mut out);
            for (to, bytes) in out.frames {
                frames.push(bytes.clone());
                inputs.push((usize::from(to.0) - 1, NodeInput::Arrive { from: NodeId(place as u8 + 1), bytes }));
            }
            inputs.extend(out.sync.map(|write| (place, NodeInput::Synced { write, wall_us: 0 })));
        }
    }
    frames
}

/// Returns a joint configuration in which node 4 replaces node 1.
fn joint() -> Configuration {
    let mut joint = Configuration::of_voters(&[1, 2, 3, 4].map(NodeId));
    (joint.is_joint, joint.members[0].goal) = (true, Standing::Outside);
    (joint.members[3].is_voter, joint.members[3].address) = (false, b"127.0.0.1:7104".to_vec());
    joint
}

fn joint_entry(term: Term) -> Entry<Command> {
    Entry { term, payload: Payload::Configuration(Box::new(joint())) }
}

/// Returns one message of each kind that the extensions of Raft have added.
fn extension_messages(term: Term) -> [Message<Command>; 7] {
    use raft_core::{AppendEntries, PreVote, PreVoteReply, ReadRound, Rejoin, RejoinReply, RequestVote};
    let (last_log_index, last_log_term, asked_at, nonce) = (LogIndex(9), Term(1), Instant(500), 7);
    [
        Message::PreVote(PreVote { term, last_log_index, last_log_term, asked_at }),
        Message::PreVoteReply(PreVoteReply { term, granted: true, asked_at }),
        Message::TimeoutNow { term },
        Message::RequestVoteNow(RequestVote { term, last_log_index, last_log_term }),
        Message::Rejoin(Rejoin { term, nonce, needs_admission: true }),
        Message::RejoinReply(Box::new(RejoinReply {
            term,
            nonce,
            last_log_index,
            last_log_term,
            is_rejoining: false,
            configuration: joint(),
            admitted_at: Some(last_log_index),
        })),
        Message::AppendEntries(AppendEntries {
            term,
            prev_log_index: LogIndex::ZERO,
            prev_log_term: Term(0),
            entries: vec![joint_entry(term)],
            leader_commit: LogIndex(1),
            read_round: ReadRound(1),
        }),
    ]
}

/// Returns the data of a snapshot with a configuration.
fn snapshot_data() -> Vec<u8> {
    let state = raft_core::Machine::snapshot(&Replica::default());
    raft_core::Snapshot::pack(Some(&(LogIndex(1), joint())), state)
}

type Command = <Replica as raft_core::Machine>::Command;

/// Returns the messages that a calm cluster does not send: a part of a snapshot, its reply, and those of the extensions.
fn written_frames() -> impl Iterator<Item = Vec<u8>> {
    use node::codec::Envelope;
    use node::protocol::MessageId;
    use raft_core::{InstallOutcome, InstallSnapshot, InstallSnapshotReply, ReadRound};
    let (term, last_included_index, read_round) = (Term(2), LogIndex(9), ReadRound(1));
    let part = Message::InstallSnapshot(InstallSnapshot {
        term,
        last_included_index,
        last_included_term: Term(1),
        offset: 0,
        data: snapshot_data(),
        done: true,
        question: 3,
        read_round,
    });
    let reply = Message::InstallSnapshotReply(InstallSnapshotReply {
        term,
        last_included_index,
        outcome: InstallOutcome::Installed,
        question: 3,
        read_round,
    });
    [part, reply].into_iter().chain(extension_messages(term)).map(|frame| {
        codec::encode(&Envelope {
            message: MessageId { from: NodeId(1), boot: 1, number: 7 },
            epoch: Epoch(0),
            sent_at: Instant(1_000),
            deliver_at: Instant(2_000),
            frame,
        })
    })
}

/// Returns a recorder with the first half second of a run, with a branch.
fn recorder_of(scenario: &Scenario) -> Recorder {
    let members: Vec<NodeId> = (1..=scenario.settings.nodes).map(NodeId).collect();
    let mut world = World::new(scenario).unwrap();
    world.record_inputs();
    let _ = world.run_until(Instant(500_000), |_| false);
    // The recorder shows an instant only when every node has had a later input. A spare node rarely has one.
    world.act(&UserAction::SetTiming(scenario.settings.timing)).unwrap();
    let mut recorder =
        Recorder::new(members, Clock::new(ClockSetting::starting_at(0.0))).with_features(recorder_worker::features());
    recorder.recording.set_founders(scenario.settings.founders());
    for told in world.take_segments() {
        recorder.recording.add_segment(told.node, told.boot, told.segment);
    }
    while recorder.work(1 << 16) {}
    recorder.receive(ToRecorder::Do(Request::LookAt(Some(Instant(400_000)))));
    recorder.receive(ToRecorder::Act(UserAction::Crash(NodeId(1))));
    recorder
}

/// Returns the content of the link to the time around the start of that branch.
fn episode_of(scenario: &Scenario) -> Vec<u8> {
    use page_protocol::{Answer, FromRecorder, Question, RunId};
    use share::messages::LinkToPassage;
    use story::requests::{Link, Passage};
    let mut recorder = recorder_of(scenario);
    let passage = Passage { run: RunId(1), from: Instant(300_000), until: Instant(600_000), ..Passage::default() };
    let question = Question::from(&LinkToPassage(passage));
    recorder.receive(ToRecorder::Ask { number: 0, question });
    let Some(FromRecorder::Answer { answer: Answer::Bytes(bytes), .. }) = recorder.recording.take_out().pop() else {
        panic!("there is no link")
    };
    let link = node::codec::decode::<Option<Link>>(&bytes).unwrap().unwrap();
    recorder::episode_body_of(link.fragment.split_once('=').unwrap().1).unwrap().1
}

/// Returns what a page would save of that recorder.
fn kept_of(scenario: &Scenario) -> Vec<u8> {
    let mut recorder = recorder_of(scenario);
    recorder.receive(ToRecorder::Do(Request::Export(ExportKind::File)));
    let file: Vec<u8> = recorder.files.take_parts().into_iter().flat_map(bytes_of).collect();
    recorder::body_of(&file).unwrap()
}

fn bytes_of(part: FilePart) -> Vec<u8> {
    match part {
        FilePart::Bytes(bytes) => bytes,
        FilePart::End { .. } | FilePart::Nothing => Vec::new(),
    }
}

fn sample(name: &str) -> String {
    std::fs::read_to_string(format!("{}/../crates/own-raft/readers/tests/samples/{name}", env!("CARGO_MANIFEST_DIR")))
        .unwrap()
}

fn foreign_files() -> Vec<Vec<u8>> {
    let logs = [
        "etcd-3.4-plain/n2.log",
        "hashicorp/alpha.log",
        "hashicorp/beta.log",
        "tikv/store.log",
        "course/two-tests.log",
    ];
    let others = [
        "{:type :invoke, :f :cas, :value [0 [1 2]], :process 1, :time 5}\n{:type :ok, :f :cas, :process 1, :time 9}\n",
        "INFO  jepsen.util - 3\t:invoke\t:read\tnil\nINFO  jepsen.util - 3\t:ok\t:read\t2\n",
        r#"const data = {"Partitions":[{"History":[{"Start":0,"End":1,"Description":"put('k', 'v')"}]}],"Annotations":[{"Tag":"$ Failure","Description":"crash = [1]"}]}"#,
        r#"{"ts":1.5,"event":{"name":"InitState","nid":"1","state":{"term":2,"commit":5},"role":"StateLeader","log":5}}"#,
    ];
    let kinds = [
        r#""role","role":"leader","term":1,"time":1"#,
        r#""append","index":1,"previous_term":0,"entries":[{"term":1,"command":"x"}]"#,
        r#""all_messages","voters":3"#,
        r#""send","to":"b","id":1,"index":1,"previous_term":0,"entry_terms":[1]"#,
        r#""commit","index":1"#,
        r#""snapshot","index":1,"entry_term":1"#,
        r#""call","f":"write","value":1"#,
        r#""return","outcome":"ok""#,
    ];
    let events = kinds.map(|kind| format!("{{\"version\":1,\"node\":\"a\",\"kind\":{kind}}}\n")).concat();
    let mut files = readers::Files::default();
    files.add("a", others[0].into()).unwrap();
    let gzip = b"\x1f\x8b\x08\x08\0\0\0\0\0\x03n\0\x01\x02\0\xfd\xffa\n\0\0\0\0\0\0\0\0".to_vec();
    let texts = logs.map(sample).into_iter().chain(others.map(str::to_owned)).chain([events]);
    texts.map(String::into_bytes).chain([files.bundle(None), gzip]).collect()
}

fn patterns_with_logs() -> Vec<Vec<u8>> {
    let log = sample("course/two-tests.log");
    let patterns = [
        &sample("course/two-tests.patterns"),
        "role: became a {role}",
        "time: {start}{time}\nunit: 1 ms\nwarning: {*}vote",
        "node: S{node}\nappend: applies {index} = {command}\ncommit: applies {index}",
        "length: T{last}\nsend: to {to}\nignore: TIMR\nstart: starts\nguessed: yes",
    ];
    patterns.map(|patterns| format!("{patterns}\nand\n{log}").into_bytes()).into()
}

fn messages_of_programs() -> Vec<Vec<u8>> {
    let requests = [
        r#""last_log_index":-1,"last_log_term":0"#,
        r#""type":"pre_vote","lastLogIndex":2,"lastLogTerm":1"#,
        r#""prev_log_index":1,"prev_log_term":1,"entries":[["a",1]],"leader_commit":2"#,
        r#""prevLogIndex":0,"entries":[{"term":1,"index":1,"op":{"type":"write","key":1}}]"#,
        r#""last_included_index":4,"data":[1]"#,
    ];
    let answer = r#"{"src":"n1","dest":"n0","body":{"term":1,"success":true,"in_reply_to":1}}"#;
    let pair = |fields| {
        format!("{{\"src\":\"n0\",\"dest\":\"n1\",\"body\":{{\"msg_id\":1,\"term\":1,{fields}}}}}\n{answer}\n")
    };
    let lab = |fields| {
        let call = format!(r#"{{"life":1,"kind":"call","node":1,"body":{{"term":1,{fields}}}}}"#);
        let lines = [
            r#"{"life":1,"kind":"start","node":0,"nodes":2}"#,
            r#"{"life":2,"kind":"start","node":1}"#,
            &call,
            r#"{"life":2,"kind":"handle"}"#,
            r#"{"life":2,"kind":"reply","body":{"Term":1,"Success":true}}"#,
            r#"{"life":2,"kind":"apply","body":{"CommandValid":true,"CommandIndex":1,"Command":7}}"#,
            r#"{"life":2,"kind":"crash"}"#,
            "=== RUN   A\npanic: x\n\t/raft.go:1\n--- FAIL: A",
        ];
        lines.join("\n")
    };
    let all = requests.into_iter().flat_map(|fields| [pair(fields), lab(fields)]);
    all.map(String::into_bytes).collect()
}
