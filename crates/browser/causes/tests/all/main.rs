//! *Why?*: its claims are held against the simulator, and its answers for known situations are complete.

mod oracle;

use std::collections::{BTreeMap, BTreeSet};

use causes::{Claim, EXAMPLES, Link, Phase, Reasons, Topic, WhichCall, explain, reasons};
use node::codec;
use page_protocol::{Answer, Explanation, ExportKind, Question, Request, ToRecorder};
use raft_core::{Duration, Features, Instant, LogIndex, NodeId, Role};
use recorder::{Recording, open_recording};
use sim::{FaultKinds, Scenario, ScenarioOptions};
use test_kit::page::{Page, answers, catalogue, posted};
use test_kit::runs::{members, with_every_fault};
use trace::UserAction;
use translation::Translator;

use self::oracle::Oracle;

fn with_faults(seed: u64) -> Scenario {
    let options = with_every_fault(if seed.is_multiple_of(2) { 3 } else { 5 }, 6, 15);
    Scenario::drawn(seed, options)
}

/// Returns questions about one node of a cluster, with entries and items around the ends of the logs.
fn topics(oracle: &Oracle, id: NodeId, at: Instant) -> Vec<Topic> {
    let mut topics = vec![
        Topic::Cluster,
        Topic::Role(id),
        Topic::Leads(id),
        Topic::Term(id),
        Topic::Vote(id),
        Topic::Timer(id),
        Topic::CommitIndex(id),
        Topic::NothingLost(id),
        Topic::Call(WhichCall::Last, None),
        Topic::Call(WhichCall::Unanswered, None),
    ];
    let leader = oracle.nodes(at).find(|node| node.view().role == Role::Leader);
    topics.push(Topic::NextIndex(leader.map_or(NodeId(1), |node| node.view().id), id));
    for index in oracle.nodes(at).map(|node| node.view().last_index()).collect::<BTreeSet<_>>() {
        let index = index.max(LogIndex(1));
        topics.extend([
            Topic::Entry(id, index),
            Topic::Overwritten(id, index),
            Topic::CaughtUp(id, index),
            Topic::Committed(Some(id), index),
            Topic::Committed(None, index),
        ]);
    }
    topics.extend(oracle.last_pushes(at).map(|(queue, item)| Topic::Item(id, Some(queue), item)));
    let push = |(qid, item)| ftqueue::Operation::Write(ftqueue::Write::Push { qid, item });
    topics.extend(oracle.last_pushes(at).map(push).map(Topic::Detour));
    topics
}

fn kind(claim: &Claim) -> String {
    format!("{claim:?}").split('(').next().unwrap().to_owned()
}

#[test]
fn every_claim_is_true_of_the_simulator_and_has_a_translation() {
    check_claims((0..sweep::size(1, 8)).map(with_faults), sweep::size(20, 50));
}

#[test]
fn every_claim_is_true_in_edited_runs() {
    let edited = |(seed, edit): (u64, &str)| {
        let options = ScenarioOptions {
            nodes: Some(3),
            seconds: Some(6),
            faults: Some(FaultKinds::parse("crash").unwrap()),
            rate: Some(5),
            features: Some(Features::NONE),
            ..ScenarioOptions::default()
        };
        let mut scenario = Scenario::drawn(seed, options);
        scenario.settings.delay_us += 1;
        scenario.settings.checks_liveness = false;
        scenario.edited(&trace::edits::parse(edit).unwrap())
    };
    let edits = [
        "copies_needed = voters",
        "may_commit = oldest_term == our_term",
        "votes_needed = voters; copies_needed = 1",
        "obeys_leader = their_term > our_term",
        "retry_index = refused",
    ];
    check_claims((0..sweep::size(5, 40)).zip(edits.into_iter().cycle()).map(edited), 20);
}

/// Asks many questions about these runs. The answers must have at least so many kinds of claims.
fn check_claims(scenarios: impl Iterator<Item = Scenario>, kinds_min: usize) {
    let translator = Translator::new(catalogue());
    let (mut kinds, mut wrong, mut untranslated) = (BTreeSet::new(), BTreeMap::new(), BTreeSet::new());
    for scenario in scenarios {
        let seed = scenario.settings.seed;
        let recording = open_recording(sim::file::write(&scenario).unwrap()).unwrap();
        let instants: Vec<Instant> = (1..=20).map(|step| Instant(step * 293_000)).collect();
        let asked_about = Oracle::of(&scenario, instants.iter().copied());
        let mut said: Vec<(Topic, Instant, Reasons)> = Vec::new();
        for (at, id) in instants.into_iter().zip(members(scenario.settings.nodes).into_iter().cycle()) {
            for topic in topics(&asked_about, id, at) {
                match reasons(&recording, &topic, at) {
                    Ok(reasons) => said.push((topic, at, reasons)),
                    Err(why) => {
                        assert!(matches!(topic, Topic::Call(..) | Topic::Detour(_)) || why.contains("no node"), "{why}")
                    }
                }
            }
        }
        let links = || said.iter().flat_map(|(.., reasons)| &reasons.links);
        let oracle = Oracle::of(&scenario, links().map(|link| link.at));
        for (topic, at, reasons) in &said {
            let false_links = reasons.links.iter().filter(|link| !oracle.confirms(link));
            wrong
                .extend(false_links.map(|link| (kind(&link.claim), format!("seed {seed}, {topic} at {at}: {link:?}"))));
            if let Claim::Took(_, took, _) | Claim::Waits(_, took) | Claim::GaveUp(_, took) = reasons.links[0].claim {
                assert_eq!(reasons.parts.iter().map(|(_, part)| part.0).sum::<u64>(), took.0);
            }
            // One example is enough of answers that begin alike.
            let is_new = reasons.links.iter().filter(|link| kinds.insert(kind(&link.claim))).count() > 0;
            if is_new || at.0 == 293_000 * 7 {
                let texts = texts(explain(&recording, &topic.to_string(), Some(*at)).unwrap());
                // The Rust of an edit has no translation.
                let words = |text: &str| text.split_inclusive("edited").next().unwrap_or_default().to_owned();
                let is_code = |text: &str| text.contains("edited: ");
                let texts = texts.into_iter().map(|text| if is_code(&text) { words(&text) } else { text });
                untranslated.extend(texts.filter(|text| !translator.translate(text).is_complete));
            }
        }
    }
    assert!(wrong.is_empty(), "an example of each kind of false claim: {wrong:#?}");
    assert!(untranslated.is_empty(), "{untranslated:#?}");
    assert!(kinds.len() >= kinds_min, "{kinds:?}");
}

fn texts(explanation: Explanation) -> Vec<String> {
    let mut texts = vec![explanation.title];
    for cause in explanation.causes {
        texts.push(cause.text);
        texts.extend(cause.message.map(|message| message.label));
    }
    texts.extend(explanation.parts.into_iter().map(|part| part.name));
    texts.extend(explanation.further.into_iter().map(|further| further.label));
    texts
}

#[test]
fn the_previous_and_the_next_change_are_changes_with_none_in_between() {
    let scenario = with_faults(2);
    let recording = open_recording(sim::file::write(&scenario).unwrap()).unwrap();
    let title = |question: &str, at: Instant| explain(&recording, question, Some(at)).unwrap().title;
    let mut changes = 0;
    for question in ["role of node 1", "node 2 leads", "term of node 2", "vote of node 3", "entry 9 on node 1"] {
        for at in (1..=5).map(|second| Instant(second * 1_000_000)) {
            let explanation = explain(&recording, question, Some(at)).unwrap();
            for change in [explanation.previous_change, explanation.next_change].into_iter().flatten() {
                let before = Instant(change.0 - 1);
                assert_ne!(title(question, before), title(question, change), "{question} at {change}");
                let nearer = if change < at { change } else { before };
                assert_eq!(title(question, nearer), explanation.title, "{question} at {change}");
                changes += 1;
            }
        }
    }
    assert!(changes >= 15, "{changes}");
}

/// Returns a page with five nodes, at an instant of the past, and their leader.
fn quiet_cluster() -> (Page, NodeId) {
    let mut page = Page::new(5, 2);
    page.post(posted(5, 2));
    let shown = page.look(1_500_000);
    let leads = |status: &node::protocol::Status| status.role == Role::Leader;
    let leader = shown.nodes.iter().find(|node| node.status.as_ref().is_some_and(leads));
    (page, leader.unwrap().id)
}

fn chain(recording: &Recording, question: &str, at: Instant) -> Vec<Link> {
    reasons(recording, &question.parse().unwrap(), at).unwrap().links
}

fn kinds(links: &[Link]) -> Vec<String> {
    links.iter().map(|link| kind(&link.claim)).collect()
}

#[test]
fn a_commit_index_leads_through_a_heartbeat_back_to_the_crash_also_in_a_link() {
    let (mut page, old) = quiet_cluster();
    page.act(UserAction::Simulate(trace::SimulatedFault::GiveUp));
    page.act(UserAction::Crash(old));
    let shown = page.look(3_400_000);
    let follows = |status: &node::protocol::Status| status.role == Role::Follower;
    let follower = shown.nodes.iter().find(|it| it.runs && it.status.as_ref().is_some_and(follows));
    let question = format!("commit index of {}", follower.unwrap().id);

    let links = chain(&page.recording, &question, shown.at);
    let expected = ["Learned", "Committed", "AddedNoOp", "Won", "WonPreVote", "TimedOut", "Crashed"];
    assert_eq!(kinds(&links), expected);
    assert!(links[0].to_string().starts_with("A heartbeat of Node"), "{}", links[0]);
    assert_eq!((&links[6].claim, links[6].at), (&Claim::Crashed(old), Instant(1_500_000)));
    assert!(links.is_sorted_by(|later, earlier| later.at >= earlier.at));

    let opened = open_recording(page.make(ExportKind::File)).unwrap();
    assert_eq!(chain(&opened, &question, shown.at), links);

    let question = Question::Why(question, false);
    page.receive(ToRecorder::Ask { number: 0, question });
    let Answer::Bytes(bytes) = answers(&page.frame()).remove(0).1 else { panic!() };
    let explanation: Explanation = codec::decode(&bytes).unwrap();
    assert_eq!((explanation.previous_change, explanation.next_change), (Some(links[0].at), None));
}

#[test]
fn a_call_during_an_election_has_spent_its_time_waiting_for_a_leader() {
    let (mut page, old) = quiet_cluster();
    page.act(UserAction::Crash(old));
    let at = page.act(UserAction::Submit("create_queue 99".parse().unwrap())).at;
    let early = chain(&page.recording, "unanswered call: create_queue 99", at + Duration::from_millis(20));
    assert_eq!(kinds(&early)[..2], ["Waits", "NoLeader"]);
    assert!(early.iter().any(|link| link.claim == Claim::Crashed(old)), "{early:?}");

    let Reasons { links, parts } =
        reasons(&page.recording, &"slowest call: create_queue 99".parse().unwrap(), at).unwrap();
    assert!(matches!(links[0].claim, Claim::Took(_, _, Phase::NoLeader)), "{links:?}");
    let phases: Vec<Phase> = parts.iter().map(|(phase, _)| *phase).collect();
    for phase in [Phase::Session, Phase::Network, Phase::Flush] {
        assert!(phases.contains(&phase), "{parts:?}");
    }
    let elected = links.iter().find(|link| matches!(link.claim, Claim::Won(..))).unwrap().at;
    assert_eq!(parts[0], (Phase::NoLeader, elected.since(at)));
}

#[test]
fn what_does_not_happen_leads_to_the_faults_in_its_way() {
    let (mut page, leader) = quiet_cluster();
    let others: Vec<NodeId> = members(5).into_iter().filter(|id| *id != leader).collect();
    page.act(UserAction::Crash(others[0]));
    page.act(UserAction::SetPaused(others[1], true));
    let settings = netem::LinkSettings { cut: true, ..Default::default() };
    let (from, to) = (leader, others[2]);
    page.act(UserAction::SetLink { from, to, settings });
    let operation = "create_queue 99".parse().unwrap();
    page.act(UserAction::Simulate(trace::SimulatedFault::SubmitTo(leader, operation)));
    let shown = page.look(1_600_000);
    let last = shown.nodes[usize::from(leader.0) - 1].status.as_ref().unwrap().last_index;

    let faults = [Claim::Crashed(others[0]), Claim::Paused(others[1]), Claim::LinkCut(leader, others[2])];
    let links = chain(&page.recording, &format!("entry {last} is not committed"), shown.at);
    assert!(
        matches!(&links[0].claim, Claim::LacksCopies(_, _, tally) if (tally.count, tally.all) == (2, 5)),
        "{links:?}"
    );
    let found: Vec<_> = links[1..4].iter().map(|link| (link.claim.clone(), link.at.0)).collect();
    assert_eq!(found, faults.clone().map(|fault| (fault, 1_500_000)));

    let links = chain(&page.recording, &format!("entry {last} on {}", others[2]), shown.at);
    assert_eq!([&links[0].claim, &links[1].claim], [&Claim::LacksEntry(others[2], last, leader), &faults[2]]);
    let links = chain(&page.recording, &format!("why does {} not lead?", others[3]), shown.at);
    assert_eq!(kinds(&links)[..2], ["HasLeader", "Election"]);
    page.wants(Request::Show(page_protocol::LIVE));
    assert_eq!(kinds(&chain(&page.recording, &format!("role of {}", others[0]), shown.at))[0], "Follows");
}

#[test]
fn a_paused_node_is_missing_from_the_majority_as_in_the_headline() {
    let (mut page, leader) = quiet_cluster();
    let others: Vec<NodeId> = members(5).into_iter().filter(|id| *id != leader).collect();
    page.act(UserAction::Crash(leader));
    page.act(UserAction::Crash(others[0]));
    page.act(UserAction::SetPaused(others[1], true));
    let at = page.look(1_600_000).at;
    let links = chain(&page.recording, "state of the cluster", at);
    assert!(links[0].to_string().starts_with("2 of 5 is no majority."), "{links:?}");
    for fault in [Claim::Crashed(leader), Claim::Crashed(others[0]), Claim::Paused(others[1])] {
        assert!(links.iter().any(|link| link.claim == fault), "{links:?}");
    }
}

#[test]
fn a_paused_leader_is_out_of_reach_and_then_replaced() {
    let (mut page, old) = quiet_cluster();
    page.act(UserAction::SetPaused(old, true));
    let links = chain(&page.recording, "state of the cluster", Instant(1_510_000));
    assert_eq!(kinds(&links), ["OutOfReach", "Paused"]);
    let links = chain(&page.recording, &format!("{old} leads"), Instant(3_400_000));
    assert_eq!(kinds(&links)[..3], ["Replaced", "Paused", "Won"]);
}

#[test]
fn a_question_is_understood_however_it_is_put() {
    let kinds: BTreeSet<String> = EXAMPLES.iter().map(|it| format!("{:?}", it.parse::<Topic>().unwrap())).collect();
    assert_eq!(kinds.len(), EXAMPLES.len());
    for (asked, meant) in [
        ("Why does Node 3 not lead?", "node 3 leads"),
        ("why is node 3 in term 7", "term of node 3"),
        ("Why has node 2 voted for node 1 in term 4?", "vote of node 2"),
        ("node 2: ", ""),
        ("why is entry 7 not committed?", "entry 7 is committed"),
        ("commitIndex, node 2.", "commit index of node 2"),
        ("why is item -5 not on node 1", "item -5 on node 1"),
        ("Why has my call no answer?", "unanswered call"),
        ("which operation was slowest", "slowest call"),
        ("call at 1.5 s: push 1 42", "call at 1.500000 s: push 1 42"),
        ("role of node 300", ""),
        ("entry 0 on node 1", ""),
    ] {
        assert_eq!(asked.parse::<Topic>().map_or_default(|topic| topic.to_string()), meant);
    }
}
