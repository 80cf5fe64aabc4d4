//! The English text of each claim: at most 16 words, and no brackets. The glossary explains the words of Raft.

mod settings;

use std::fmt;

use ftqueue::{Answer, Operation, QueueError, Read, Write};
use node::client::Failure;
use node::protocol::MessageAction;
use raft_core::{NodeId, Standing};

use super::claim::{Caller, Claim, Detour, Objection};
use crate::diagnosis::Shortage;

/// The most items or nodes that a sentence lists.
pub(crate) const NAMED_MAX: usize = 3;

impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&text(self))
    }
}

fn text(claim: &Claim) -> String {
    use Claim as C;
    match claim {
        C::Gone { nodes, led, keeps_disk } => match (&nodes[..], led, keeps_disk) {
            ([node], true, _) => format!("{node} has crashed. Its heartbeats stop."),
            ([node], _, true) => format!("{node} has crashed. Its log stays on its disk."),
            ([node], ..) => format!("{node} has crashed."),
            _ => format!("{} have crashed.", named(nodes)),
        },
        C::Wiped { nodes } => match &nodes[..] {
            [node] => format!("{node} has crashed, and loses all that it has stored."),
            _ => format!("{} have crashed, and lose all that they have stored.", named(nodes)),
        },
        C::Paused { nodes, is_paused } => match (&nodes[..], is_paused) {
            ([node], true) => format!("{node} is paused. To the others, that looks like a crash."),
            ([node], false) => format!("{node} goes on where it stopped."),
            (_, true) => format!("{} are paused.", named(nodes)),
            (_, false) => format!("{} go on where they stopped.", named(nodes)),
        },
        C::Start { nodes } if nodes.len() == 1 => format!("{} is starting.", named(nodes)),
        C::Start { nodes } => format!("{} are starting.", named(nodes)),
        C::Back { node, has_log: true } => format!("{node} is back. It has read its log from its disk."),
        C::Back { node, has_log: false } => format!("{node} starts with an empty log."),
        C::CutOff { node, led: true } => format!("{node} is cut off. Its heartbeats no longer arrive."),
        C::CutOff { node, led: false } => format!("{node} is cut off. No message gets in or out."),
        C::Links { cut: 0 } => "All links carry messages again.".to_owned(),
        C::Links { cut: 1 } => "One link is cut now. Messages get lost there.".to_owned(),
        C::Links { cut } => format!("{cut} links are cut now. Messages get lost there."),
        C::Split { sides } => format!("The network is cut into {sides} sides. No message passes between them."),
        C::LeaderSplitOff { leader, count, all } => {
            format!("The network is cut. {leader} leads, but its side has only {count} of {all} nodes.")
        }
        C::OneWay { from, to } if from.len() > 1 && to.len() > 1 => {
            format!("One direction is cut: from {} to {}.", named(from), named(to))
        }
        C::OneWay { from, to } => {
            format!("Messages from {} to {} get lost. The reverse still works.", named(from), named(to))
        }
        C::LinkedOnly { node, peers } => format!("{node} now exchanges messages only with {}.", named(peers)),
        C::Mended { one, other } => format!("{one} and {other} can reach each other again."),
        C::Altered { from, to, action } => match action {
            MessageAction::Drop => format!("This message from {from} never reaches {to}."),
            MessageAction::Hold => format!("This message from {from} to {to} waits until it is released."),
            MessageAction::Release => format!("The message from {from} to {to} is on its way again."),
            MessageAction::Duplicate => format!("This message from {from} reaches {to} twice."),
            MessageAction::Deliver => format!("This message from {from} reaches {to} at once."),
        },
        C::Pending => "Its effect is still to come.".to_owned(),
        C::Loses { nodes } => match &nodes[..] {
            [node] => format!("{node} wanted to lead, too, but has lost."),
            _ => format!("{} wanted to lead, too, but have lost.", named(nodes)),
        },
        C::Set(setting) => settings::new_values(*setting),

        C::TimesOut { node, is_first, is_unheard, is_alone, term } => {
            let cause = if *is_first {
                format!("{node}’s timer runs out first.")
            } else {
                format!("{node}’s timer runs out.")
            };
            let effect = match term {
                Some(term) if *is_alone => format!("It starts term {}.", term.0),
                Some(term) if *is_unheard => format!("It starts term {}, but nobody hears it.", term.0),
                Some(term) => format!("It starts term {} and asks for votes.", term.0),
                None if *is_unheard => "It asks for pre-votes, but nobody hears it.".to_owned(),
                // Nobody knows yet whether its pre-vote will matter.
                None => "It wants to lead.".to_owned(),
            };
            format!("{cause} {effect}")
        }
        C::Stands { node, term, .. } => format!("{node} starts term {} and asks for votes.", term.0),
        C::Competes { node, .. } => format!("{node} asks for votes in the same term, so the votes may split."),
        C::BreaksTie { node, .. } => format!("Nobody has won yet. Timeouts are random, and {node}’s runs out first."),
        C::Beats { leader } => format!("{leader} leads, so its timer only sends heartbeats."),
        C::Refuses { voter, candidate, why } => match why {
            Objection::HearsLeader => format!("{voter} says no to {candidate}: it has just heard from the leader."),
            Objection::NewerLog => format!("{voter} says no to {candidate}: its own log is newer."),
        },
        C::Wins { leader, term, is_retry, unwon, votes: Some((count, all @ 2..)) } => {
            if let Some(unwon) = unwon {
                let unwon = unwon.0;
                format!("Term {unwon} had no winner. {leader} gets {count} of {all} votes and becomes leader.")
            } else if *is_retry {
                format!("In term {}, {leader} gets {count} of {all} votes and becomes leader.", term.0)
            } else {
                format!("{leader} gets {count} of {all} votes and becomes leader.")
            }
        }
        C::Elected { leader, is_alone: true, .. } => format!("{leader} elects itself and becomes leader."),
        C::Wins { leader, .. } | C::Elected { leader, .. } => format!("{leader} wins the election and becomes leader."),
        C::StepsDown { node, newer: Some(_) } => format!("{node} hears of a newer term, and stops leading."),
        C::StepsDown { node, newer: None } => format!("{node} hears from no majority, and stops leading."),
        C::StillBelieves { node, is_harmless: true } => {
            format!("{node} still believes that it leads. Without a majority, it can commit nothing new.")
        }
        C::StillBelieves { node, .. } => format!("{node} has been replaced, but still believes that it leads."),
        C::HandsOver { from, to } => format!("{from} asks {to} to take over as leader."),

        C::RaisedTerm { node, term, behind, .. } => {
            let (term, behind) = (term.0, behind.0);
            format!("{node} has raised its term to {term}. The leader is still at {behind}.")
        }
        C::KeptTerm { node, term } => format!("{node} has won no pre-vote, so its term is still {}.", term.0),
        C::Follows { node, leader } => format!("{node} hears from {leader}, and follows it as the leader."),
        C::Rejoins { node } => format!("Until it has caught up, {node} is only a learner."),
        C::LogEnds { node, .. } => format!("{node} answers where its log ends. So the leader finds the gap."),
        C::Differs { node, index, terms, .. } => match terms {
            Some((own, other)) => {
                format!("{node} refuses: its entry {index} is from {own}, the leader’s from {other}.")
            }
            None => format!("{node} refuses: the leader compares entry {index}, but this log ends earlier."),
        },
        C::GoesBack { leader, node, index } => match index.0 {
            0 => format!("{leader} goes back to the start, and sends {node} its log from there."),
            _ => format!("{leader} goes back, and next compares entry {index} with {node}."),
        },
        C::Replaces { node, index } => {
            format!("{node} replaces entry {index}, because the leader has another entry there.")
        }
        C::Adds { leader, first, last, term } if first == last => {
            format!("{leader} adds entry {first} to its log, in {term}.")
        }
        C::Adds { leader, first, last, term } => {
            format!("{leader} adds entries {first} to {last} to its log, in {term}.")
        }
        C::Copies { node, leader, first, last, elsewhere } => match elsewhere {
            Some(index) => format!("{node} stores entry {index} of {leader} in the wrong place, as its entry {first}."),
            None if first == last => format!("{node} gets its entry {first} from {leader}."),
            None => format!("{node} gets its entries {first} to {last} from {leader}."),
        },
        C::Forgets { node, index } => format!("{node} no longer has entry {index}, because that was not on its disk."),
        C::Drops { node, .. } => {
            format!("{node} drops the end of its log, because the leader has other entries there.")
        }
        C::Overwrites { node, write, .. } => {
            let what = subject(write);
            format!("{node} overwrites {what}, because the leader has other entries there.")
        }
        C::Protects { node, leader, .. } => {
            format!("{node} ignores {leader}: it knows that its own entry is committed.")
        }
        C::GetsSnapshot { node, .. } => format!("{node} is so far behind that it gets a snapshot."),
        C::CaughtUp { nodes, missed, pushes, .. } => match (&nodes[..], pushes, missed) {
            ([node], 1, _) => format!("{node} has caught up. The leader sent the push that it lacked."),
            ([node], 2.., _) => format!("{node} has caught up. The leader sent the {pushes} pushes that it lacked."),
            ([node], _, 1) => format!("{node} has caught up. The leader sent the entry that it lacked."),
            ([node], ..) => format!("{node} has caught up. The leader sent the entries that it lacked."),
            _ => format!("{} have caught up. The leader sent what they lacked.", named(nodes)),
        },

        C::Written { leader, write, is_sent, .. } => {
            let what = subject(write);
            if *is_sent {
                format!("{leader} stores {what} and sends copies.")
            } else {
                format!("{leader} stores {what} in its log.")
            }
        }
        C::Committed { all: 1, .. } => "No other node votes, so the entry is committed.".to_owned(),
        C::Committed { copies, all, .. } if 2 * copies <= *all => {
            format!("It is committed with only {copies} of {all} nodes, because a rule is off.")
        }
        C::Committed { copies, all, .. } => {
            format!("A majority, {copies} of {all}, has stored it. It is committed.")
        }
        C::Commits { leader, index, write, copies, all, is_replaced } => {
            // A new leader can commit the entry of a queue that was asked for long ago.
            let is_named = |write: &&Write| !matches!(write, Write::CreateQueue { .. });
            let what = (write.as_ref().filter(is_named)).map_or_else(|| format!("entry {index}"), subject);
            if *is_replaced {
                format!("{leader} has been replaced, but still commits {what}: it counts {copies} of {all} copies.")
            } else {
                format!("{leader} commits {what}: it counts {copies} of {all} copies.")
            }
        }
        C::CountsAbsent { leader, node, .. } => {
            format!("{leader} no longer reaches {node}, but its earlier confirmation still counts.")
        }
        C::SuccessorHas { node, .. } => format!("The newer leader, {node}, has this entry, too."),
        C::Unapplied { node, write, .. } => {
            format!("“{}” is committed, but {node} has not applied it.", name(&Operation::Write(write.clone())))
        }
        C::ReadsStale { node, operation, result } => {
            let answer = result.map_or_else(|error| error.to_string(), |answer| answer.to_string());
            format!("{node} answers “{}” from its outdated copy: {answer}.", name(operation))
        }
        C::CannotCommit { leader, write, count, all, .. } => {
            let what = subject(write);
            format!("{leader} reaches only {count} of {all} nodes. It cannot commit {what}.")
        }
        C::Redirects { node, leader } => format!("{node} does not lead. It sends you to {leader}."),
        C::Done { caller, write, answer, nodes } => {
            let place = on_nodes(nodes.len());
            match (write.pushes(), answer) {
                (Some((_, [item])), _) => format!("{item} joins the queue {place}."),
                (Some((_, items)), _) => format!("{} items join the queue {place}.", items.len()),
                (None, Answer::Item(item)) if *caller == Caller::Client => {
                    format!("The client gets {item}. It leaves the queue {place}.")
                }
                (None, Answer::Item(item)) => format!("You get {item}. It leaves the queue {place}."),
                (None, Answer::Qid(_)) => format!("The new queue exists {place}."),
                (None, _) => format!("“{write}” is done."),
            }
        }
        C::OnlyReads { operation: Operation::Read(Read::Qsize { .. }) } => {
            "Asking for the size changes nothing, so no node has to store it.".to_owned()
        }
        C::OnlyReads { operation } => format!("“{}” changes nothing, so no node has to store it.", name(operation)),
        C::Confirmed { leader } => format!("A majority confirms that {leader} is still the leader, so it may answer."),
        C::Answered { caller, operation: Operation::Write(write), result: Ok(answer), detour: Some(detour) } => {
            let what = subject(write);
            let is_client = *caller == Caller::Client;
            let way = match detour {
                Detour::Survived => format!("The new leader already had {what}."),
                Detour::SentAgain if is_client => format!("The new leader lacked {what}. The client resent it."),
                Detour::SentAgain => format!("The new leader lacked {what}. Your client resent it."),
                Detour::Repeated if is_client => format!("The client resent {what}, but it counts once."),
                Detour::Repeated => format!("Your client resent {what}, but it counts once."),
                Detour::Doubled if is_client => format!("The client resent {what}, and it counts twice."),
                Detour::Doubled => format!("Your client resent {what}, and it counts twice."),
                Detour::InTime(_) => format!("Enough nodes had stored {what} just in time."),
            };
            let end = match answer {
                Answer::Item(item) if is_client => format!("The client gets {item}."),
                Answer::Item(item) => format!("You get {item}."),
                Answer::Qid(_) => "The new queue is ready.".to_owned(),
                _ if is_client => "The push is done.".to_owned(),
                _ => "Your push is done.".to_owned(),
            };
            format!("{way} {end}")
        }
        C::Answered { caller: Caller::Client, operation, result: Err(Failure::OutcomeUnknown), .. } => {
            format!("The client has given up on “{}”. It may still have taken effect.", name(operation))
        }
        C::Answered { operation, result, .. } => outcome(operation, result),
        C::AnsweredMany { count, failed: 0 } => format!("{count} earlier requests are done."),
        C::AnsweredMany { count, failed } => {
            format!("{count} earlier requests have ended, {failed} of them without success.")
        }
        C::Waits { caller, operation } => match caller {
            Caller::Reader => format!("“{}” has no answer yet. The page keeps trying.", name(operation)),
            Caller::Client => format!("“{}” has no answer yet. The client keeps trying.", name(operation)),
        },
        C::InLine { operation, first } => {
            format!("“{}” waits its turn: “{}” has no answer yet.", name(operation), name(first))
        }
        // The person can go to the other side while this is shown.
        C::Stranded { operation, count, all, is_taken } => {
            let name = name(operation);
            if *count == 0 {
                format!("“{name}” waits: no voter works on its side.")
            } else if *is_taken {
                format!("“{name}” waits: on its side, {count} of {all} is no majority.")
            } else {
                format!("“{name}” finds no leader on its side: {count} of {all} nodes cannot elect one.")
            }
        }

        C::Learns { node, .. } => format!("{node} will get a vote. First it must catch up, as a learner."),
        C::PlansLeave { leader, node } if leader == node => {
            format!("{leader} notes in its log that it will give up its vote.")
        }
        C::PlansLeave { leader, node } => format!("{leader} notes in its log that {node} will no longer vote."),
        C::BothMajorities { old, new, .. } => {
            format!("For now, decisions need a majority of the {old} old and the {new} new voters.")
        }
        C::Members { node, standing, needed, voters } => {
            let change = match standing {
                Standing::Voter => format!("{node} is a voter."),
                Standing::Learner => format!("{node} is a learner."),
                Standing::Outside => format!("{node} has left the cluster."),
            };
            let count = format!("Decisions now need {needed} of {voters} voters.");
            format!("{change} {count}")
        }
        C::Declines { node, is_transfer } => {
            if *is_transfer {
                format!("{node} cannot hand over the lead.")
            } else {
                format!("{node} refuses to change the members.")
            }
        }
        C::Unfinished => "The change is not finished yet.".to_owned(),
        C::Cancelled => "The change is cancelled. A leader that already has it can still finish it.".to_owned(),

        C::GoesOn { leader, all: 1, .. } => format!("{leader} leads, and decides alone."),
        C::GoesOn { leader, count, all } if count == all => format!("{leader} leads, and all {all} nodes take part."),
        C::GoesOn { leader, count, all } if 2 * count <= *all => {
            format!("{leader} leads with only {count} of {all} nodes, because Raft is changed.")
        }
        C::GoesOn { leader, count, all } => format!("{leader} leads: {count} of {all} nodes are a majority."),
        C::Undisturbed { leader, .. } => format!("The cluster was not disturbed: {leader} still leads."),
        C::Prevented { node } => {
            format!("Pre-vote has stopped {node}. The paper’s Raft has no pre-vote, and would hold an election.")
        }
        C::Disturbed { node, leader, .. } => {
            format!("{node} has forced an election with its high term. Now {leader} leads.")
        }
        C::NothingLost { qid, size, items, has_others, has_unapplied, nodes, .. } => {
            let mut place = on_nodes(nodes.len());
            if *has_unapplied && !*has_others {
                place = format!("in the queue {place}");
            }
            match &items[..] {
                _ if *has_others => format!("Nothing is lost: queue {qid} is whole {place}."),
                _ if *size > items.len() as u64 => {
                    format!("Nothing is lost: all {size} items are {place}.")
                }
                [item] => format!("Nothing is lost: {item} is {place}."),
                _ => format!("Nothing is lost: {} are {place}.", listed(items)),
            }
        }
        C::Lost { leader, .. } => format!("Something is lost: {leader} leads, but lacks a committed entry."),
        C::MajorityRule { needed } => {
            format!("A majority is more than half of all voters. Here that takes {needed} nodes.")
        }
        C::NoMajority(Shortage::TooFew { all: 0, .. }) => "No voter is left, so new writes wait.".to_owned(),
        C::NoMajority(Shortage::TooFew { all: 1, .. }) => {
            "The only voter is out of action, so new writes wait.".to_owned()
        }
        C::NoMajority(Shortage::TooFew { count: 0, .. }) => {
            "Too many nodes are out of action, so new writes wait.".to_owned()
        }
        C::NoMajority(Shortage::TooFew { count, needed, all }) if needed < all => {
            let spare = all - needed;
            format!("{count} of {all} is no majority. New writes wait: at most {spare} may fail.")
        }
        C::NoMajority(Shortage::TooFew { count, all, .. }) => {
            format!("{count} of {all} is no majority. New writes wait, to avoid a mistake.")
        }
        C::NoMajority(Shortage::Apart) => "No node reaches a majority. New writes wait, to avoid a mistake.".to_owned(),
        C::NoMajority(Shortage::Edited { count, needed, all }) => {
            format!("Only {count} of {all} nodes can work together. The edited Raft needs {needed}.")
        }
        C::LacksData { lost, all } => {
            format!("Data is lost on {lost} of {all} nodes. The cluster waits for a recovery.")
        }
        C::Recovered => "The members start a new history with the best log that was left.".to_owned(),
        C::NoLeaderYet => "No leader has got to work yet. The cluster keeps trying.".to_owned(),
        C::VotesTooLate { round_trip_ms, timeout_ms } => {
            format!("No leader yet: votes need {round_trip_ms} ms to return, but the timeout is {timeout_ms} ms.")
        }
        C::Stretched { leader, round_trip_ms, timeout_ms } => {
            format!("Votes need {round_trip_ms} ms to return. {leader} has stretched its timeout to {timeout_ms} ms.")
        }
        C::Lags { node, leader } => format!("{node} has not caught up with {leader} yet."),
        C::Abandoned { operation, was_sent } => {
            if *was_sent {
                format!("The rollback has ended the wait for “{}”. It may still take effect.", name(operation))
            } else {
                format!("The rollback has ended “{}” before it was sent.", name(operation))
            }
        }
        C::Level { node, leader } => format!("{node} has caught up with {leader}."),
        C::Unseen => "This page does not see all nodes, so it cannot tell the rest.".to_owned(),
        C::Violated { guarantee, node, rival } => page_protocol::violation_text(*guarantee, *node, *rival),
        C::Found(finding) => finding.to_string(),
        C::Edited(statement) => statement.to_string(),
    }
}

fn outcome(operation: &Operation, result: &Result<Answer, Failure>) -> String {
    let name = name(operation);
    match result {
        Ok(Answer::Pushed) => format!("“{name}” is done."),
        Ok(Answer::Qid(_)) if matches!(operation, Operation::Write(_)) => "The new queue is ready.".to_owned(),
        Ok(Answer::Size(_)) if matches!(operation, Operation::Write(_)) => format!("“{name}” is done."),
        Ok(Answer::Size(0)) => "The answer: the queue is empty.".to_owned(),
        Ok(Answer::Size(1)) => "The answer: the queue has 1 item.".to_owned(),
        Ok(Answer::Size(size)) => format!("The answer: the queue has {size} items."),
        Ok(answer) => format!("The answer to “{name}” is {answer}."),
        Err(Failure::Queue(QueueError::Full)) => format!("“{name}” fails: a limit is reached."),
        Err(Failure::Queue(error)) => format!("“{name}” fails: {error}."),
        Err(Failure::OutcomeUnknown) => format!("The page has given up on “{name}”. It may still have taken effect."),
        Err(Failure::Cancelled | Failure::KeyReused) => format!("“{name}” has ended without any effect."),
    }
}

/// Returns the name of an operation without its queue, such as `push 42`.
pub fn name(operation: &Operation) -> String {
    let items = match operation {
        Operation::Write(write) => match write.pushes() {
            Some((_, [item])) => item.to_string(),
            Some((_, [item, ..])) => format!("{item} …"),
            _ if matches!(write, Write::Pop { .. }) => return "pop".to_owned(),
            _ if matches!(write, Write::CreateQueue { .. }) => return "new queue".to_owned(),
            _ => return write.to_string(),
        },
        Operation::Read(Read::Top { .. }) => return "top".to_owned(),
        Operation::Read(Read::Qsize { .. }) => return "qsize".to_owned(),
        Operation::Read(read) => return read.to_string(),
    };
    format!("push {items}")
}

/// Returns what a write brings into a log, such as `42`.
fn subject(write: &Write) -> String {
    match (write.pushes(), write) {
        (Some((_, [item])), _) => item.to_string(),
        (Some(_), _) => "the push".to_owned(),
        (None, Write::Pop { .. }) => "the pop".to_owned(),
        (None, _) => "the request".to_owned(),
    }
}

/// Returns `Node 1`, `Nodes 1, 2 and 4`, or `6 nodes`.
pub(crate) fn named(nodes: &[NodeId]) -> String {
    let numbers: Vec<i64> = nodes.iter().map(|node| node.0.into()).collect();
    match nodes {
        [node] => node.to_string(),
        _ if nodes.len() > NAMED_MAX => format!("{} nodes", nodes.len()),
        _ => format!("Nodes {}", listed(&numbers)),
    }
}

/// Returns `42, 7 and 19`.
pub(crate) fn listed(numbers: &[i64]) -> String {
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
