//! Tests of one run.

use ftqueue::{Answer, Sequence, SessionId};
use raft_core::Duration;
use sim::ScenarioOptions;

use super::verdict::verdict_of;
use super::*;

/// If the disks are too slow for the nodes to agree at the end, only that is not checked. Everything else is.
#[test]
fn a_run_whose_nodes_cannot_agree_is_still_checked_to_its_end() {
    let options =
        ScenarioOptions { seconds: Some(2), flush: Some(Duration::from_millis(10_000)), ..ScenarioOptions::default() };
    let outcome = sim::run(&Scenario::drawn(0, options), |_| true);
    assert!(outcome.convergence_unjudged.is_some());
    let judged = verdict_of(outcome);
    assert_eq!((judged.unjudged, judged.calls_unjudged), (None, None));
    let cut = sim::run(&Scenario::drawn(0, options), |_| false);
    assert!(verdict_of(cut).unjudged.is_some());
}

#[test]
fn unfinished_calls_and_faults_stay_when_the_past_is_dropped() {
    let asked = |client| ExternalEvent::Invoked(client, client.into(), "push 1 1".parse().unwrap());
    let sent = |client, sequence| {
        let session = SessionId { index: 1, nonce: 2 };
        ExternalEvent::OfCall(client, ClientEvent::Sent(session, Sequence(sequence)))
    };
    let done = |client| ExternalEvent::Returned(client, client.into(), Ok(Answer::Pushed));
    let began = |fault| ExternalEvent::FaultBegan(fault, "cut".to_owned());
    let gone = [
        (asked(1), false),
        (asked(2), true),
        (began(1), false),
        (sent(1, 1), false),
        // It was sent again: the last session and number count.
        (sent(2, 1), false),
        (done(1), false),
        (sent(2, 7), true),
        (done(3), false),
        (began(2), true),
        (ExternalEvent::FaultEnded(1), false),
        (ExternalEvent::Violated("a guarantee".to_owned()), true),
        (asked(3), false),
        (ExternalEvent::GaveUp(3, 3), false),
    ];
    let stays = (1..).zip(&gone).filter(|(_, (_, stays))| *stays);
    let stays: Vec<Instant> = stays.map(|(at, _)| Instant(at)).collect();
    let gone = (1..).map(Instant).zip(gone.map(|(what, _)| what));
    let lasts: Vec<Instant> = lasting(gone.collect()).iter().map(|(at, _)| *at).collect();
    assert_eq!(lasts, stays);
}
