//! Judges whether the answer of *Why?* is about the sentence that was asked about.

use ftqueue::{Answer, Operation, QueueId, Write};
use node::client::Failure;
use raft_core::{Duration, NodeId};
use story::{Claim, Detour, Objection, Sentence};
use why::messages::WhyCard;

/// How far the clock of the page can be from those of the nodes.
const SKEW_MAX: Duration = Duration::from_millis(250);

/// What the answer to a sentence must say.
#[derive(Debug, Default)]
struct Expected {
    /// A part of the title of its causes.
    title: String,
    /// The first cause contains one of these.
    first: Vec<String>,
    /// Whether the first cause is the told action or event, and so has the instant of the sentence.
    is_simultaneous: bool,
    /// For each of these, some cause contains it.
    further: Vec<String>,
    /// A part of the outcome of the first rule, which is the title of the card.
    outcome: String,
}

/// Expects the action or the event itself.
fn event(title: String, first: &[&str]) -> Expected {
    Expected { is_simultaneous: true, ..state(title, first) }
}

/// Expects the earlier cause of a state.
fn state(title: String, first: &[&str]) -> Expected {
    Expected { title, first: first.iter().map(|text| (*text).to_owned()).collect(), ..Expected::default() }
}

/// Expects the same action on each of some nodes.
fn action(nodes: &[NodeId], title: String, verb: &str) -> Expected {
    Expected {
        further: nodes.iter().map(|node| format!("{node} {verb}.")).collect(),
        ..event(title, &[&format!("{} {verb}.", nodes[0])])
    }
}

fn name(operation: &Operation) -> String {
    if operation.qid() == Some(QueueId(1)) {
        format!("“{}”", story::call_name(operation))
    } else {
        format!("“{}”", operation.short())
    }
}

/// Checks that a card is about a sentence. Returns what is wrong otherwise.
pub(crate) fn check_answer(sentence: &Sentence, card: &WhyCard) -> Result<(), String> {
    let expected = expected(&sentence.claim);
    let outcome = card.rules.first().map_or("", |rule| &rule.outcome);
    let is_about_it = match &card.explanation {
        None => expected.is_empty(),
        Some(answer) => expected.iter().any(|expected| {
            let first = &answer.causes[0];
            let is_named = |text: &String| answer.causes.iter().any(|cause| cause.text.contains(text));
            answer.title.contains(&expected.title)
                && expected.first.iter().any(|text| first.text.contains(text))
                && (!expected.is_simultaneous || first.at.0.abs_diff(sentence.at.0) <= SKEW_MAX.0)
                && expected.further.iter().all(is_named)
                && outcome.contains(&expected.outcome)
        }),
    };
    if is_about_it {
        return Ok(());
    }
    let said = card.explanation.as_ref().map(|answer| {
        let causes = answer.causes.iter().take(3);
        let causes: Vec<_> = causes.map(|cause| format!("{}: {}", cause.at, cause.text)).collect();
        (&answer.title, causes)
    });
    Err(format!("“{}” at {} gets “{outcome}” and {said:?}, instead of {expected:?}", sentence.claim, sentence.at))
}

/// Returns the answers that fit a claim. One without a cause in the cluster has none.
fn expected(claim: &Claim) -> Vec<Expected> {
    use Claim as C;
    let about = |node: &NodeId| format!(" {node}");
    let has_won = |leader: &NodeId| state(format!("Why does {leader} lead"), &[&format!("{leader} won term ")]);
    let only = match claim {
        C::Gone { nodes, .. } | C::Wiped { nodes } => {
            action(nodes, format!("Why does {} not run?", nodes[0]), "crashed")
        }
        C::Paused { nodes, is_paused: true } => action(nodes, format!("Why is {} paused?", nodes[0]), "was paused"),
        C::Paused { nodes, .. } => action(nodes, format!("Why does {} go on?", nodes[0]), "was resumed"),
        C::Back { node, .. } => event(about(node), &[&format!("{node} started, ")]),
        C::Rejoins { node } => event(about(node), &[&format!("{node} may have lost its disk")]),
        C::LeaderSplitOff { leader, .. } => event(
            "Why is the leader out of reach?".to_owned(),
            &[
                &story::Headline::OutOfReach(*leader, story::Lack::Unheard).detail(),
                &format!("{leader} handles no"),
                &format!("{leader} hears from too few"),
                "work both ways",
            ],
        ),
        C::NoMajority(_) => event("Why is there no majority?".to_owned(), &[&claim.to_string()]),
        C::MajorityRule { .. } => {
            event("Why is there no majority?".to_owned(), &["New writes wait", "new writes wait"])
        }
        C::LacksData { .. } => event("Why is there no leader?".to_owned(), &[&story::Headline::LacksData.detail()]),
        // The state of the cluster can have any cause.
        C::NoLeaderYet | C::VotesTooLate { .. } => state(String::new(), &[""]),
        C::Violated { .. } | C::Found(_) => state("Why this verdict?".to_owned(), &[""]),

        C::TimesOut { node, term: None, .. } => event(about(node), &[&format!("{node} asked for pre-votes.")]),
        C::TimesOut { node, term: Some(term), .. } | C::Stands { node, term, .. } | C::Competes { node, term } => {
            event(about(node), &[&format!("started {term}")])
        }
        C::RaisedTerm { node, term, .. } => state(about(node), &[&format!("started {term}"), "found it on its disk"]),
        C::KeptTerm { node, .. } => event(format!("Why does {node} not lead?"), &["pre-votes, and needs"]),
        C::Refuses { voter, candidate, why } => {
            let why = match why {
                Objection::HearsLeader => "it had just heard from the leader",
                Objection::NewerLog => "its own log was newer",
            };
            event(format!("Why does {candidate} "), &[&format!("{voter} said no to {candidate}: {why}")])
        }
        C::Wins { leader, term, .. } | C::Elected { leader, term, .. } => {
            event(format!("Why does {leader} lead {term}?"), &[&format!("{leader} won {term} ")])
        }
        C::GoesOn { leader, .. } | C::Undisturbed { leader, .. } => has_won(leader),
        C::Disturbed { node, old, leader } => Expected {
            further: vec![format!("A message of {node} had the newer"), format!("so {old} entered")],
            ..has_won(leader)
        },
        C::Loses { nodes } => state(format!("Why does {} not lead?", nodes[0]), &[&nodes[0].to_string()]),
        C::Prevented { node } | C::Redirects { node, .. } => {
            state(format!("Why does {node} not lead?"), &[&node.to_string()])
        }
        C::StepsDown { node, .. } => event(
            about(node),
            &[
                &format!("so {node} entered it as a follower"),
                &format!("{node} became a follower"),
                &format!("showed {node} who leads"),
            ],
        ),
        C::BreaksTie { node, .. } | C::Unapplied { node, .. } | C::ReadsStale { node, .. } => {
            state(about(node), &[&node.to_string()])
        }
        C::Adds { leader: node, last: index, .. }
        | C::Copies { node, last: index, .. }
        | C::SuccessorHas { node, index } => {
            state(format!("Why does {node} have entry {index}?"), &[&node.to_string()])
        }
        C::Forgets { node, index } => state(format!("Why does {node} lack entry {index}?"), &[&node.to_string()]),
        C::StillBelieves { node, .. } => event(format!("Why does {node} lead"), &["still believes"]),
        C::Follows { node, leader } => event(about(node), &[&format!("A message of {leader} showed {node} who leads")]),
        C::Confirmed { leader } => event(about(leader), &[&format!("{leader} answers only when a majority confirms")]),

        C::Written { leader, index, .. } => {
            state(format!("Why does {leader} have entry {index}?"), &[&format!("entry {index}")])
        }
        C::LogEnds { node, index } => event(
            format!("Why does {node} lack entry {index}?"),
            &[&format!("{node} has not got entry {index}"), &format!("The log of {node} ends")],
        ),
        C::Drops { node, index } | C::Replaces { node, index } => {
            event(format!("Why did {node} overwrite "), &[&format!("entry {index},")])
        }
        C::Overwrites { node, index, write } => event(
            format!("Why did {node} overwrite {}?", name(&Operation::Write(write.clone()))),
            &[&format!("entry {index},")],
        ),
        C::GetsSnapshot { node, index } => event(format!("Why does {node} have entry {index}?"), &["snapshot"]),
        C::CaughtUp { nodes, .. } => state(format!("How did {} catch up?", nodes[0]), &[&nodes[0].to_string()]),
        C::Committed { leader, index, .. }
        | C::Commits { leader, index, .. }
        | C::CountsAbsent { leader, index, .. } => event(
            format!("Why does {leader} know that entry {index} is committed?"),
            &[&format!("{leader} committed up to entry")],
        ),
        C::Protects { node, index, .. } => {
            state(format!("Why does {node} know that entry {index} is committed?"), &[&node.to_string()])
        }
        C::CannotCommit { leader, index, .. } => event(
            format!("Why is entry {index} not committed on {leader}?"),
            &[
                &format!("{leader} counts entry {index} on"),
                &story::Headline::OutOfReach(*leader, story::Lack::Unheard).detail(),
                &format!("{leader} handles no"),
                &format!("{leader} hears from too few"),
                "work both ways",
            ],
        ),
        C::Lags { node, .. } | C::Level { node, .. } => state(about(node), &[&node.to_string()]),
        C::NothingLost { leader, .. } => {
            let whole = format!("{leader} has every committed entry.");
            Expected {
                outcome: format!("{leader} has every committed write."),
                ..event("Why is nothing lost?".to_owned(), &[&whole])
            }
        }
        C::Lost { leader, index } => Expected {
            outcome: format!("{leader} lacks a committed entry."),
            ..event(format!("Why does {leader} lack a committed entry?"), &[&format!("committed at index {index}.")])
        },
        C::Learns { .. } | C::PlansLeave { .. } | C::BothMajorities { .. } | C::Members { .. } => {
            Expected { further: vec!["which lists the members".to_owned()], ..state(" have entry ".to_owned(), &[""]) }
        }

        C::Done { write, answer, nodes, .. } => return of_effect(write, *answer, nodes[0]),
        C::Answered { operation, result, detour, .. } => of_result(operation, *result, *detour),
        C::AnsweredMany { .. } => state("this call".to_owned(), &[" took ", "gave up"]),
        C::OnlyReads { operation } => state("this call".to_owned(), &[&name(operation)]),
        C::Waits { operation, .. } | C::Stranded { operation, .. } | C::InLine { first: operation, .. } => {
            event("Why has this call no answer?".to_owned(), &[&format!("{} has had no answer", name(operation))])
        }

        C::Start { .. }
        | C::CutOff { .. }
        | C::Links { .. }
        | C::OneWay { .. }
        | C::LinkedOnly { .. }
        | C::Mended { .. }
        | C::Beats { .. }
        | C::Differs { .. }
        | C::GoesBack { .. }
        | C::Split { .. }
        | C::Set(_)
        | C::Altered { .. }
        | C::Pending
        | C::HandsOver { .. }
        | C::Abandoned { .. }
        | C::Recovered
        | C::Declines { .. }
        | C::Unfinished
        | C::Cancelled
        | C::Stretched { .. }
        | C::Edited(_)
        | C::Unseen => return Vec::new(),
    };
    vec![only]
}

/// Returns the answers about a write that a node has applied. Later writes can hide its effect on the queue.
fn of_effect(write: &Write, answer: Answer, node: NodeId) -> Vec<Expected> {
    let call = of_result(&Operation::Write(write.clone()), Ok(answer), None);
    let effect = match (write, answer) {
        (Write::Push { item, .. }, _) => state(
            format!("Why is item {item} on {node}?"),
            &[&format!("{item} joined the queue of {node}"), "snapshot"],
        ),
        (_, Answer::Item(item)) => {
            state(format!("Why is item {item} not on {node}?"), &[&format!("a pop that took {item}."), "snapshot"])
        }
        _ => return vec![call],
    };
    vec![effect, call]
}

fn of_result(operation: &Operation, result: Result<Answer, Failure>, detour: Option<Detour>) -> Expected {
    let name = name(operation);
    match (result, detour) {
        (_, Some(Detour::Survived)) => state(format!("already have {name}"), &["before it was elected"]),
        (_, Some(Detour::SentAgain)) => state(format!(" lack {name}"), &["elected without"]),
        (_, Some(Detour::Repeated | Detour::Doubled)) => state(format!("{name} a repeat"), &["same request"]),
        (Ok(_) | Err(Failure::Queue(_)), _) => state("this call".to_owned(), &[&format!("{name} took ")]),
        (Err(_), _) => state("this call".to_owned(), &[&format!("gave up {name}")]),
    }
}
