//! The English text of each claim. A word of Raft is followed by a placeholder, which explains it at its first use.

use std::fmt;

use cluster::client::Failure;
use ftqueue::{Answer, Operation, Read, Write};
use raft_core::{NodeId, Standing};

use super::claim::{Claim, Detour, Objection, Shortage, Statement, Words};

/// The most items that a sentence lists.
pub(super) const ITEMS_NAMED_MAX: usize = 5;

/// A word that the reader does not know.
#[derive(Clone, Copy)]
enum Word {
    Leader,
    Heartbeat,
    Timer,
    Trial,
    Vote,
    Term,
    Majority,
    Log,
    Entry,
    Committed,
    Snapshot,
    Learner,
}

impl Word {
    fn explanation(self) -> &'static str {
        match self {
            Word::Leader => " (the node that takes all requests)",
            Word::Heartbeat => " (regular signs of life)",
            Word::Timer => " (the arc that measures the silence)",
            Word::Trial => " (a poll that changes nothing yet)",
            Word::Vote => " (each node has one)",
            Word::Term => " (a numbered period of office)",
            Word::Majority => " (more than half)",
            Word::Log => " (the list of all changes)",
            Word::Entry => " (one line of the list)",
            Word::Committed => " (it counts as final)",
            Word::Snapshot => " (a copy of all queues at once)",
            Word::Learner => " (it gets all changes, but has no say)",
        }
    }
}

impl Claim {
    /// Returns the claim that explains the words that are not `known`, and adds them there.
    pub(super) fn new(statement: Statement, known: &mut Words) -> Claim {
        let mut used = 0;
        text(&statement, &mut |word| {
            used |= 1 << word as u16;
            ""
        });
        let explains = Words(used & !known.0);
        *known = known.with(explains);
        Claim { statement, explains }
    }
}

impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_new = |word: Word| self.explains.0 & (1 << word as u16) != 0;
        let mut explain = |word: Word| if is_new(word) { word.explanation() } else { "" };
        f.write_str(&text(&self.statement, &mut explain))
    }
}

/// Returns the text of a statement. `gloss` returns what follows a word: its explanation, or nothing.
fn text(statement: &Statement, gloss: &mut dyn FnMut(Word) -> &'static str) -> String {
    use Statement as S;
    use Word::*;
    match statement {
        S::Gone { nodes, led, keeps_disk } => match (&nodes[..], led, keeps_disk) {
            ([node], true, _) => format!("{node} is gone. Its heartbeats{} stop.", gloss(Heartbeat)),
            ([node], _, true) => format!("{node} is gone. Its disk keeps what it has stored."),
            ([node], ..) => format!("{node} is gone."),
            _ => format!("{} are gone.", named(nodes)),
        },
        S::Wiped { nodes } => match &nodes[..] {
            [node] => format!("{node} is down, and loses all that it has stored."),
            _ => format!("{} are down, and lose all that they have stored.", named(nodes)),
        },
        S::Paused { nodes, is_paused } => match (&nodes[..], is_paused) {
            ([node], true) => format!("{node} stands still. To the others, that looks like a crash."),
            ([node], false) => format!("{node} goes on where it stopped."),
            (_, true) => format!("{} stand still.", named(nodes)),
            (_, false) => format!("{} go on where they stopped.", named(nodes)),
        },
        S::Start { nodes } => format!("{} are starting.", named(nodes)),
        S::Back { node, has_log: true } => format!("{node} is back. It has read its log{} from its disk.", gloss(Log)),
        S::Back { node, has_log: false } => format!("{node} starts with an empty log{}.", gloss(Log)),
        S::CutOff { node, led: true } => {
            format!(
                "{node} is cut off. Its heartbeats{} no longer arrive.",
                gloss(Heartbeat)
            )
        }
        S::CutOff { node, led: false } => format!("{node} is cut off. No message gets in or out."),
        S::Links { cut: 0 } => "All links carry messages again.".to_owned(),
        S::Links { cut: 1 } => "One link is cut now. Messages get lost there.".to_owned(),
        S::Links { cut } => format!("{cut} links are cut now. Messages get lost there."),

        S::TimesOut {
            node,
            is_first,
            is_unheard,
            is_alone,
            term,
        } => {
            let timer = gloss(Timer);
            let cause = if *is_first {
                format!("At {node}, the timer{timer} runs out first.")
            } else {
                format!("At {node}, the timer{timer} runs out.")
            };
            let effect = match term {
                Some(_) if *is_alone => format!("It starts a new term{}.", gloss(Term)),
                Some(_) => format!("It starts a new term{} and asks for votes{}.", gloss(Term), gloss(Vote)),
                None => format!("In a trial round{}, it asks who would elect it.", gloss(Trial)),
            };
            let echo = if *is_unheard { " Nobody hears it." } else { "" };
            format!("{cause} {effect}{echo}")
        }
        S::Stands {
            node,
            after_trial: true,
            ..
        } => format!(
            "{node} wins the trial round{}. It starts a new term{} and asks for real votes{}.",
            gloss(Trial),
            gloss(Term),
            gloss(Vote)
        ),
        S::Stands { node, .. } => {
            format!(
                "{node} starts a new term{} and asks for votes{}.",
                gloss(Term),
                gloss(Vote)
            )
        }
        S::Competes { node, .. } => format!(
            "{node} asks for votes{} in the same term{}, so the two compete.",
            gloss(Vote),
            gloss(Term)
        ),
        S::Refuses { voter, candidate, why } => match why {
            Objection::HearsLeader => {
                format!(
                    "{voter} says no to {candidate}: it has just heard from the leader{}.",
                    gloss(Leader)
                )
            }
            Objection::NewerLog => format!("{voter} says no to {candidate}: its own log{} is newer.", gloss(Log)),
        },
        S::Wins {
            leader,
            votes: Some((count, all @ 2..)),
            is_retry: true,
            ..
        } => format!(
            "In a later attempt, {leader} has {count} of {all} votes{}, a majority{}. It is the new leader{}.",
            gloss(Vote),
            gloss(Majority),
            gloss(Leader)
        ),
        S::Wins {
            leader,
            votes: Some((count, all @ 2..)),
            ..
        } => format!(
            "{leader} has {count} of {all} votes{}, a majority{}. It is the new leader{}.",
            gloss(Vote),
            gloss(Majority),
            gloss(Leader)
        ),
        S::Wins { leader, .. } => format!("{leader} wins the election. It is the new leader{}.", gloss(Leader)),
        S::Elected {
            leader,
            is_alone: false,
            ..
        } => format!("The nodes elected {leader} as their leader."),
        S::Elected {
            leader, is_alone: true, ..
        } => format!("{leader} elected itself as the leader."),
        S::StepsDown { node, newer: Some(_) } => {
            format!("{node} hears of a newer term{}, and stops leading.", gloss(Term))
        }
        S::StepsDown { node, newer: None } => {
            format!("{node} hears from no majority{}, and stops leading.", gloss(Majority))
        }
        S::StillBelieves { node } => format!("{node} has been replaced, but still believes that it leads."),
        S::HandsOver { from, to } => format!("{from} asks {to} to take over as leader{}.", gloss(Leader)),

        S::RaisedTerm { node, term, behind, .. } => format!(
            "With each attempt, {node} has raised its term{}, up to {}. The leader{} is still at {}.",
            gloss(Term),
            term.0,
            gloss(Leader),
            behind.0
        ),
        S::KeptTerm { node, term } => format!(
            "{node} has won no trial round{}, so its term{} is still {}.",
            gloss(Trial),
            gloss(Term),
            term.0
        ),
        S::Follows { node, leader } => {
            format!(
                "{node} hears from {leader}, and follows it as the leader{}.",
                gloss(Leader)
            )
        }
        S::Rejoins { node } => format!("Until it has caught up, {node} is only a learner{}.", gloss(Learner)),
        S::Drops { node } => format!(
            "{node} drops the end of its log{}, because the leader{} has other changes there.",
            gloss(Log),
            gloss(Leader)
        ),
        S::GetsSnapshot { node } => format!("{node} is so far behind that it gets a snapshot{}.", gloss(Snapshot)),
        S::CaughtUp { nodes, .. } => match &nodes[..] {
            [node] => format!("{node} has caught up on what it had missed."),
            _ => format!("{} have caught up on what they had missed.", named(nodes)),
        },

        S::SignsIn { leader, .. } => {
            format!(
                "A sender signs in before its first change. {leader} notes that in its log{}.",
                gloss(Log)
            )
        }
        S::Written {
            leader, write, is_sent, ..
        } => {
            let (name, leads, log) = (write_name(write), gloss(Leader), gloss(Log));
            if *is_sent {
                format!(
                    "{leader} is the leader{leads}. It writes “{name}” into its log{log} and sends it to the others."
                )
            } else {
                format!("{leader} is the leader{leads}. It has written “{name}” into its log{log}.")
            }
        }
        S::Committed { all: 1, .. } => {
            format!(
                "No other node has a say, so the entry{} is committed{}.",
                gloss(Entry),
                gloss(Committed)
            )
        }
        S::Committed { copies, all, .. } => format!(
            "{copies} of {all} nodes confirm the entry{}. That is a majority{}, so it is committed{}.",
            gloss(Entry),
            gloss(Majority),
            gloss(Committed)
        ),
        S::Done { write, answer, nodes } => {
            let place = on_nodes(nodes.len());
            match (write.pushes(), answer) {
                (Some((_, [item])), _) => format!("Done: {item} has joined the queue {place}."),
                (Some((_, items)), _) => format!("Done: {} items have joined the queue {place}.", items.len()),
                (None, Answer::Item(item)) => format!("Done: you get {item}. It has left the queue {place}."),
                (None, _) => format!("Done: the new queue exists {place}."),
            }
        }
        S::OnlyReads { operation } => {
            format!("“{}” changes nothing, so no node has to store it.", name(operation))
        }
        S::Confirmed { leader } => format!(
            "A majority{} confirms that {leader} is still the leader{}, so it may answer.",
            gloss(Majority),
            gloss(Leader)
        ),
        S::Answered {
            operation,
            result,
            detour,
        } => {
            let (name, outcome) = (name(operation), outcome(operation, result));
            match detour {
                Some(Detour::Survived) => {
                    let way = format!("The new leader{} already had “{name}”.", gloss(Leader));
                    format!("{way} {outcome}")
                }
                Some(Detour::SentAgain) => {
                    let way = format!(
                        "The new leader{} lacked “{name}”, so the page sent it again.",
                        gloss(Leader)
                    );
                    format!("{way} {outcome}")
                }
                None if *result == Ok(Answer::Pushed) => format!("“{name}” has gone through."),
                None => outcome,
            }
        }
        S::AnsweredMany { count, failed: 0 } => format!("{count} earlier requests have gone through."),
        S::AnsweredMany { count, failed } => {
            format!("{count} earlier requests have ended, {failed} of them without success.")
        }
        S::Waits { operation } => format!("“{}” has no answer yet. The page keeps trying.", name(operation)),

        S::Learns { node, .. } => format!("{node} is now a learner{}. First it must catch up.", gloss(Learner)),
        S::PlansLeave { leader, node } if leader == node => format!(
            "{leader} notes in its log{} that it will give up its own say.",
            gloss(Log)
        ),
        S::PlansLeave { leader, node } => {
            format!(
                "{leader} notes in its log{} that {node} will no longer have a say.",
                gloss(Log)
            )
        }
        S::BothMajorities { old, new, .. } => format!(
            "For a moment, each decision needs a majority{} of the {old} old members and of the {new} new ones.",
            gloss(Majority)
        ),
        S::Members { node, standing, voters } => {
            let change = match standing {
                Standing::Voter => format!("{node} is a full member."),
                Standing::Learner => format!("{node} stays a learner{}.", gloss(Learner)),
                Standing::Outside => format!("{node} has left the cluster."),
            };
            let count = format!("A majority{} is now {} of {voters}.", gloss(Majority), voters / 2 + 1);
            format!("{change} {count}")
        }
        S::Declines {
            node,
            is_transfer: true,
        } => format!("{node} cannot hand over the lead."),
        S::Declines {
            node,
            is_transfer: false,
        } => format!("{node} refuses to change the members."),
        S::Unfinished => "The change is not finished yet.".to_owned(),

        S::GoesOn { leader, all: 1, .. } => format!("The cluster works: {leader} decides alone."),
        S::GoesOn { leader, count, all } if count == all => {
            format!("The cluster works: {leader} leads, and all {all} nodes take part.")
        }
        S::GoesOn { leader, count, all } if 2 * count <= *all => {
            format!("{leader} leads with only {count} of {all} nodes, because a rule is off.")
        }
        S::GoesOn { leader, count, all } => format!(
            "The cluster works: {leader} leads, and {count} of {all} nodes are a majority{}.",
            gloss(Majority)
        ),
        S::Undisturbed { leader, .. } => format!("The cluster was not disturbed: {leader} still leads."),
        S::Disturbed { node, leader, .. } => format!(
            "{node} has disturbed the cluster: its high term{} forced an election. Now {leader} leads.",
            gloss(Term)
        ),
        S::NothingLost {
            qid,
            size,
            items,
            has_others,
            nodes,
            ..
        } => {
            let place = on_nodes(nodes.len());
            match &items[..] {
                _ if *has_others => format!("Nothing is lost: queue {qid}, for example, is whole {place}."),
                _ if *size > items.len() as u64 => format!("Nothing is lost: all {size} items are {place}."),
                [item] => format!("Nothing is lost: {item} is {place}."),
                _ => format!("Nothing is lost: {} are {place}.", listed(items)),
            }
        }
        S::Lost { leader, .. } => {
            format!("Something is lost: {leader} leads, but lacks a change that had counted as final.")
        }
        S::NoMajority(Shortage::TooFew { all: 1, .. }) => {
            "The only node with a say is out of action, so the cluster waits.".to_owned()
        }
        S::NoMajority(Shortage::TooFew { count: 0, .. }) => {
            "Too many nodes are out of action, so the cluster waits.".to_owned()
        }
        S::NoMajority(Shortage::TooFew { count, all, .. }) => format!(
            "With {count} of {all} nodes, there is no majority{}. The cluster waits rather than risk a mistake.",
            gloss(Majority)
        ),
        S::NoMajority(Shortage::Apart) => format!(
            "No node reaches a majority{}. The cluster waits rather than risk a mistake.",
            gloss(Majority)
        ),
        S::LacksData { lost, all } => format!(
            "Data is lost on {lost} of {all} nodes, so no leader{} can be elected. The cluster waits for a recovery.",
            gloss(Leader)
        ),
        S::Recovered => format!(
            "The members start a new history with the best log{} that was left.",
            gloss(Log)
        ),
        S::NoLeaderYet => format!(
            "No leader{} has got to work yet. The cluster keeps trying.",
            gloss(Leader)
        ),
        S::Lags { node, leader } => format!("{leader} leads, but {node} has not caught up yet."),
        S::Unseen => "This page does not see all nodes, so it cannot tell the rest.".to_owned(),
    }
}

fn outcome(operation: &Operation, result: &Result<Answer, Failure>) -> String {
    let name = name(operation);
    match result {
        Ok(Answer::Pushed) => "It has gone through.".to_owned(),
        Ok(Answer::Qid(_)) if matches!(operation, Operation::Write(_)) => "The new queue is ready.".to_owned(),
        Ok(answer) => format!("The answer to “{name}” is {answer}."),
        Err(Failure::Queue(error)) => format!("“{name}” does not succeed: {error}."),
        Err(Failure::OutcomeUnknown) => format!("The page has given up on “{name}”. It may still have taken effect."),
        Err(Failure::Cancelled | Failure::KeyReused) => format!("“{name}” has ended without any effect."),
    }
}

/// Returns the name of an operation without its queue, such as `push 42`.
pub(super) fn name(operation: &Operation) -> String {
    match operation {
        Operation::Write(write) => write_name(write),
        Operation::Read(Read::Top { .. }) => "top".to_owned(),
        Operation::Read(Read::Qsize { .. }) => "qsize".to_owned(),
        Operation::Read(read) => read.to_string(),
    }
}

fn write_name(write: &Write) -> String {
    let items = match write.pushes() {
        Some((_, [item])) => item.to_string(),
        Some((_, [item, ..])) => format!("{item} …"),
        _ if matches!(write, Write::Pop { .. }) => return "pop".to_owned(),
        _ => return write.to_string(),
    };
    format!("push {items}")
}

/// Returns `Node 1`, or `Nodes 1, 2 and 4`.
pub(super) fn named(nodes: &[NodeId]) -> String {
    let numbers: Vec<i64> = nodes.iter().map(|node| node.0.into()).collect();
    match nodes {
        [node] => node.to_string(),
        _ => format!("Nodes {}", listed(&numbers)),
    }
}

/// Returns `42, 7 and 19`.
fn listed(numbers: &[i64]) -> String {
    let numbers: Vec<String> = numbers.iter().map(i64::to_string).collect();
    match numbers.split_last() {
        Some((last, others @ [_, ..])) => format!("{} and {last}", others.join(", ")),
        _ => numbers.concat(),
    }
}

/// Spells out small counts, so that they do not look like items.
fn on_nodes(count: usize) -> String {
    const SPELLED: [&str; 7] = [
        "on one node",
        "on two nodes",
        "on three nodes",
        "on four nodes",
        "on five nodes",
        "on six nodes",
        "on seven nodes",
    ];
    let spelled = SPELLED.get(count.wrapping_sub(1));
    spelled.map_or_else(|| format!("on {count} nodes"), |&text| text.to_owned())
}
