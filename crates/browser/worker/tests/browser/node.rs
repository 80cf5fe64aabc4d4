//! Whole nodes in a dedicated Worker, with logs in a real Origin Private File System and real ports between them.

use std::assert_matches;
use std::cell::RefCell;
use std::rc::Rc;

use ftqueue::{Answer, Read, Write};
use js_sys::{Promise, Uint8Array};
use node::Epoch;
use node::codec::{self, Envelope};
use node::protocol::{FromNode, MessageId, NodeEvent, Reply, Request, RequestId, Storage, ToNode};
use node::record::{Incarnation, Origin, TapeSegment};
use raft_core::{AppendEntries, Event, Instant, LogIndex, Message, NodeId, Options, ReadRound, Term};
use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::Closure;
use wasm_bindgen_futures::JsFuture;
use wasm_bindgen_test::wasm_bindgen_test;
use web_sys::{MessageChannel, MessageEvent, MessagePort};
use worker::{port, scope};

use crate::slot::{self, NodeSlot, boot, fresh, join};

#[wasm_bindgen_test]
async fn a_cluster_of_one_leads_writes_and_recovers() {
    let directory = fresh("one");
    let node = NodeSlot::boot(1, 1, Some(&directory));
    let (storage, recovery) = node.booted().await;
    assert_eq!((storage, recovery.last_index, recovery.bytes), (Storage::Opfs, LogIndex(0), 0));
    let term = node.leading().await;
    let session = node.open_session().await;
    let qid = node.create_queue(session, 1, 7).await;
    for item in 0..20 {
        assert_eq!(node.write(session, item as u64 + 2, Write::Push { qid, item }).await, Answer::Pushed);
    }
    drop(node);

    let node = NodeSlot::boot(1, 1, Some(&directory));
    let (_, recovery) = node.booted().await;
    assert_eq!(recovery.hard_state.term, term);
    assert_eq!(recovery.last_index, LogIndex(1 + 1 + 1 + 20), "a no-op, the session, the queue, its items");
    assert_eq!(recovery.dropped_bytes, 0);
    assert!(node.leading().await > term);
    let again = node.write(session, 21, Write::Push { qid, item: 19 }).await;
    assert_eq!(again, Answer::Pushed, "the node knows the last write by its number and does not apply it again");
    for item in 0..20 {
        assert_eq!(node.write(session, item as u64 + 22, Write::Pop { qid }).await, Answer::Item(item));
    }
    let request_id = node.request(Request::Read(Read::Qsize { qid }));
    assert_eq!(node.reply_to(request_id).await, Reply::Answered(Ok(Answer::Size(0))));
}

#[wasm_bindgen_test]
async fn a_damaged_log_is_refused_with_the_place_of_the_damage() {
    let directory = fresh("damaged");
    let node = NodeSlot::boot(1, 1, Some(&directory));
    node.leading().await;
    let session = node.open_session().await;
    let qid = node.create_queue(session, 1, 7).await;
    node.write(session, 2, Write::Push { qid, item: 1 }).await;
    drop(node);

    let mut log = slot::first_file(&directory, 1).await;
    let [mut bytes, _] = log.read_all().unwrap();
    bytes[node::wal::HEADER_BYTES + node::wal::RECORD_HEAD_BYTES] ^= 1;
    log.replace(&bytes).unwrap();
    drop(log);

    let node = NodeSlot::boot(1, 1, Some(&directory));
    let why = node.refused().await;
    assert!(why.contains("damaged") && why.contains("record 1") && why.contains("byte 64"), "{why}");
    scope::sleep(400).await;
    assert_eq!(node.take_messages().len(), 1, "a refused node sends nothing more");
    let mut log = slot::first_file(&directory, 1).await;
    assert_eq!(log.read_all().unwrap()[0], bytes, "and leaves its log as it was");
}

#[wasm_bindgen_test]
async fn a_torn_end_is_dropped_and_reported() {
    let directory = fresh("torn");
    let node = NodeSlot::boot(1, 1, Some(&directory));
    node.leading().await;
    drop(node);
    let mut log = slot::first_file(&directory, 1).await;
    let [whole, _] = log.read_all().unwrap();
    log.append(b"\nrec and then the power went").unwrap();
    log.flush().unwrap();
    drop(log);

    let node = NodeSlot::boot(1, 1, Some(&directory));
    let (_, recovery) = node.booted().await;
    assert_eq!(recovery.dropped_bytes, 28);
    node.leading().await;
    drop(node);
    let mut log = slot::first_file(&directory, 1).await;
    assert!(log.read_all().unwrap()[0].starts_with(&whole));
    drop(log);
    assert_eq!(NodeSlot::boot(1, 1, Some(&directory)).booted().await.1.dropped_bytes, 0);
}

#[wasm_bindgen_test]
async fn two_nodes_at_a_channel_elect_a_leader_and_keep_one_log() {
    let directory = fresh("two");
    let nodes = [NodeSlot::boot(1, 2, Some(&directory)), NodeSlot::boot(2, 2, Some(&directory))];
    join(&nodes[0], &nodes[1]);
    let leader = first_to_lead(&nodes).await;
    let (leader, follower) = (&nodes[leader], &nodes[1 - leader]);
    let session = leader.open_session().await;
    let qid = leader.create_queue(session, 1, 7).await;
    for item in 1..=50 {
        leader.write(session, item as u64 + 1, Write::Push { qid, item }).await;
    }
    let request_id = leader.request(Request::Read(Read::Qsize { qid }));
    assert_eq!(leader.reply_to(request_id).await, Reply::Answered(Ok(Answer::Size(50))));
    let items = follower
        .reports("queue of 50 items", |report| {
            report.queues.as_ref()?.queues.iter().find(|queue| queue.size == 50).map(|queue| queue.items.clone())
        })
        .await;
    assert_eq!(items, (1..=items.len() as i64).collect::<Vec<_>>());
    let request_id = follower.request(Request::Read(Read::Qsize { qid }));
    assert_eq!(follower.reply_to(request_id).await, Reply::NotLeader { leader: Some(leader.id) });
}

#[wasm_bindgen_test]
async fn a_stalled_worker_takes_the_heartbeats_in_its_queue_before_its_timer() {
    stall(900.0).await;
}

#[wasm_bindgen_test]
async fn a_worker_stalled_beyond_what_its_clock_counts_takes_the_heartbeats_first_as_well() {
    stall(3.0 * node::clock::LEAP_MS_MAX).await;
}

/// The leader sends a heartbeat before and after a stall that is longer than every election timeout. The node must not start an election.
async fn stall(stall_ms: f64) {
    let epoch = scope::wall_ms();
    let node = NodeSlot::boot(1, 2, None);
    // Stretched timeouts would hide a wrong order.
    node.send(&ToNode::SetOptions(Box::new(Options::BASIC)));
    node.booted().await;
    let channel = MessageChannel::new().unwrap();
    node.connect(NodeId(2), channel.port1());
    let started = scope::wall_ms();
    heartbeat(&channel.port2(), 1, epoch);
    node.reports("leader", |report| report.status.leader).await;
    node.take_messages();
    while scope::wall_ms() - started < stall_ms {}
    heartbeat(&channel.port2(), 2, epoch);
    scope::sleep(100).await;
    let messages = node.take_messages();
    let timed_out =
        events(&messages).iter().any(|event| matches!(event, NodeEvent::Raft(Event::ElectionTimedOut { .. })));
    assert!(!timed_out, "{messages:?}");
    assert!(events(&messages).contains(&NodeEvent::Received { message: name(2) }), "{messages:?}");
}

#[wasm_bindgen_test]
async fn a_paused_node_does_nothing_until_it_is_resumed() {
    let node = NodeSlot::boot(1, 1, None);
    node.leading().await;
    node.send(&ToNode::SetPaused(true));
    node.reports("pause", |report| report.status.paused.then_some(())).await;
    let request_id = node.request(Request::OpenSession { nonce: 1 });
    node.take_messages();
    scope::sleep(300).await;
    let messages = node.take_messages();
    assert!(!messages.iter().any(|message| matches!(message, FromNode::Reply { .. })), "{messages:?}");
    node.send(&ToNode::SetPaused(false));
    assert_matches!(node.reply_to(request_id).await, Reply::SessionOpened(_));
}

#[wasm_bindgen_test]
async fn a_frame_that_does_not_decode_is_counted_and_reported() {
    let node = NodeSlot::boot(1, 2, None);
    node.booted().await;
    let channel = MessageChannel::new().unwrap();
    node.connect(NodeId(2), channel.port1());
    channel.port2().post_message(&Uint8Array::from(&b"\x01nonsense"[..])).unwrap();
    channel.port2().post_message(&"not even bytes".into()).unwrap();
    node.reports("two bad frames", |report| (report.status.bad_frames == 2).then_some(())).await;
}

#[wasm_bindgen_test]
async fn a_page_of_another_version_is_refused() {
    let node = NodeSlot::unbooted(1);
    let mut bytes = slot::bytes(&ToNode::Boot(Box::new(boot(1, 1, None))));
    bytes[0] += 1;
    node.post(&bytes, None);
    let why = node.refused().await;
    assert!(why.contains("version"), "{why}");
}

#[wasm_bindgen_test]
async fn a_wrong_configuration_is_refused() {
    let node = NodeSlot::unbooted(1);
    let mut wrong = boot(1, 3, None);
    wrong.members.reverse();
    node.send(&ToNode::Boot(Box::new(wrong)));
    assert!(!node.refused().await.is_empty());
}

#[wasm_bindgen_test]
async fn requests_that_come_together_are_written_and_reported_together() {
    let directory = fresh("group");
    let node = NodeSlot::boot(1, 1, Some(&directory));
    node.leading().await;
    scope::sleep(100).await;
    node.take_messages();
    let started = scope::wall_ms();
    for request in node.request_together((0..500).map(|nonce| Request::OpenSession { nonce })) {
        node.reply_to(request).await;
    }
    scope::sleep(100).await;
    let messages = node.take_messages();
    let syncs = events(&messages).iter().filter(|event| matches!(event, NodeEvent::Synced { .. })).count();
    assert_eq!(syncs, 1, "flushes for 500 writes");
    let reports = messages.iter().filter(|message| matches!(message, FromNode::Report(_))).count() as f64;
    let intervals = (scope::wall_ms() - started) / f64::from(node::protocol::REPORT_INTERVAL_MS);
    assert!(reports <= intervals + 1.0, "{reports} reports in {intervals} intervals");
}

#[wasm_bindgen_test]
async fn a_stopped_clock_prevents_elections() {
    let node = NodeSlot::unbooted(1);
    let mut still = boot(1, 1, None);
    still.clock.rate = 0.0;
    node.send(&ToNode::Boot(Box::new(still)));
    node.booted().await;
    scope::sleep(500).await;
    assert!(!node.take_messages().iter().any(|message| matches!(message, FromNode::Leading { .. })));
    node.send(&ToNode::SetClock(slot::clock()));
    node.leading().await;
}

#[wasm_bindgen_test]
async fn without_files_a_flush_ends_only_when_the_keeper_has_answered() {
    let node = NodeSlot::unbooted(1);
    let answering = node.keeper.onmessage();
    let counting = js_sys::Function::new_with_args("{ data }", "if (!data) this.held = (this.held ?? 0) + 1");
    node.keeper.set_onmessage(Some(&counting));
    node.send(&ToNode::Boot(Box::new(boot(1, 1, None))));
    assert_matches!(node.booted().await.0, Storage::Tab { .. });
    // A single node would lead as soon as its vote is flushed.
    node.reports("vote", |report| report.status.voted_for).await;
    node.send(&ToNode::Describe { request: RequestId(1) });
    let is_answer = |message: &FromNode| matches!(message, FromNode::Recorded { .. }).then_some(());
    node.wait_for("answer in a later turn", is_answer).await;
    assert!(!node.has_received(|message| matches!(message, FromNode::Leading { .. }).then_some(())));

    node.keeper.set_onmessage(answering.as_ref());
    let release = js_sys::Function::new_no_args("while (this.held--) this.postMessage(0)");
    release.call0(&node.keeper).unwrap();
    node.leading().await;
}

/// The port in the boot message receives all inputs of the node, and they are enough to rebuild it exactly.
#[wasm_bindgen_test]
async fn the_inputs_of_a_node_are_recorded() {
    let channel = MessageChannel::new().unwrap();
    let segments: Rc<RefCell<Vec<TapeSegment>>> = Rc::default();
    let received = Rc::clone(&segments);
    let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
        let bytes = event.data().unchecked_into::<Uint8Array>().to_vec();
        received.borrow_mut().push(codec::decode(&bytes).unwrap());
    });
    channel.port2().set_onmessage(Some(on_message.as_ref().unchecked_ref()));
    let node = NodeSlot::unbooted(1);
    node.post(&slot::bytes(&ToNode::Boot(Box::new(boot(1, 1, None)))), Some(channel.port1()));
    node.leading().await;
    for nonce in 0..20 {
        let (request, body) = (RequestId(nonce), Request::OpenSession { nonce });
        node.send(&ToNode::Request { request, body });
    }
    node.send(&ToNode::Describe { request: RequestId(77) });
    let recorded = node
        .wait_for("Recorded", |message| match message {
            FromNode::Recorded { request: RequestId(77), recorded } => Some(*recorded),
            _ => None,
        })
        .await;
    let rebuilt = || {
        let segments = segments.borrow();
        let Some(TapeSegment::Began { origin: Origin::Disk { config, files, .. }, at }) = segments.first().cloned()
        else {
            return None;
        };
        let mut incarnation = Incarnation::new(*config, files, at);
        for segment in segments.iter() {
            if let TapeSegment::Steps(steps) = segment {
                incarnation.steps.extend(steps.iter().cloned());
            }
        }
        (incarnation.steps.len() as u64 >= recorded.steps).then(|| incarnation.replay(recorded.steps as usize).unwrap())
    };
    // The latest inputs may not have arrived yet.
    while rebuilt().is_none() {
        scope::sleep(10).await;
    }
    assert_eq!(rebuilt().unwrap().fingerprint(), recorded.fingerprint);
    assert!(recorded.steps > 20);
    channel.port2().set_onmessage(None);
}

#[wasm_bindgen_test]
async fn messages_pass_a_port_unchanged() {
    let channel = MessageChannel::new().unwrap();
    let message = ToNode::Boot(Box::new(boot(3, 5, Some("ftqueue/cluster-0-n5"))));
    channel.port1().post_message(&port::parcel(&codec::encode(&message))).unwrap();
    let (bytes, port) = port::unpack(&next_at(&channel.port2()).await.data()).expect("a parcel");
    assert_eq!(codec::decode::<ToNode>(&bytes).unwrap(), message);
    assert!(port.is_none());
    assert!(port::unpack(&"no parcel".into()).is_none());
}

/// Returns the index of the node that leads first.
async fn first_to_lead(nodes: &[NodeSlot]) -> usize {
    let leads = |message: &FromNode| matches!(message, FromNode::Leading { .. }).then_some(());
    for _ in 0..2_500 {
        for (index, node) in nodes.iter().enumerate() {
            if node.has_received(leads) {
                return index;
            }
        }
        scope::sleep(2).await;
    }
    panic!("no node leads");
}

/// Sends a heartbeat as Node 2, the leader of term 1, over a link without delay.
fn heartbeat(port: &MessagePort, number: u64, epoch_wall_ms: f64) {
    let append = AppendEntries {
        term: Term(1),
        prev_log_index: LogIndex(0),
        prev_log_term: Term(0),
        entries: Vec::new(),
        leader_commit: LogIndex(0),
        read_round: ReadRound(0),
    };
    let now = Instant(((scope::wall_ms() - epoch_wall_ms) * 1_000.0) as u64);
    let frame = Message::AppendEntries(append);
    let envelope = Envelope { message: name(number), epoch: Epoch::default(), sent_at: now, deliver_at: now, frame };
    port.post_message(&Uint8Array::from(codec::encode(&envelope).as_slice())).unwrap();
}

fn name(number: u64) -> MessageId {
    MessageId { from: NodeId(2), boot: 1, number }
}

fn events(messages: &[FromNode]) -> Vec<NodeEvent> {
    let reports = messages.iter().filter_map(|message| match message {
        FromNode::Report(report) => Some(report),
        _ => None,
    });
    reports.flat_map(|report| report.events.iter().map(|(_, event)| event.clone())).collect()
}

async fn next_at(port: &MessagePort) -> MessageEvent {
    let arrival = Promise::new(&mut |resolve, _| port.set_onmessage(Some(&resolve)));
    JsFuture::from(arrival).await.unwrap().unchecked_into()
}
