//! `ftq client members`: lists and changes the members of a cluster, and its leader.

use std::time::{Duration, Instant};

use clap::Parser;
use raft_core::{MEMBERS_MAX, NodeId, PRIORITY_MAX, Standing};
use server::admin::{self, MemberRequest, MemberRequestError, Newcomer};
use server::roster::{Part, Roster, RosterMember};

use super::{Session, how_to_find};
use crate::exit::Exit;
use crate::{cluster_file, out};

const EXAMPLES: &str = "A voter counts in elections and commits. A learner only receives the log.
The cluster answers clients during every change.

Examples:
  ftq client members                lists the members
  ftq node --join one               adds a node and runs it, in one step
  ftq client members add four five  adds two nodes; then start them
  ftq client members promote 4      makes a learner a voter
  ftq client members remove 4 5     removes two nodes; then stop their processes
  ftq client members transfer 2     makes node 2 the leader

Exit codes:
  0  the change has ended
  1  the leader refused it
  2  nothing was done: no leader answered, or a node is wrong
  3  the change has not ended; the cluster may still finish it";

/// The pause between two lines about the progress of a change.
const PROGRESS_PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug, Parser)]
#[command(multicall = true)]
struct Line {
    #[command(subcommand)]
    command: MembersCommand,
}

#[derive(Debug, clap::Subcommand)]
pub(super) enum MembersCommand {
    /// Lists, adds and removes the nodes of the cluster, or changes its leader
    Members(Members),
}

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Members {
    #[command(subcommand)]
    action: Option<Action>,
    /// Prints the members as JSON
    #[arg(long, global = true)]
    json: bool,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Lists the members (the default)
    List,
    /// Adds nodes. Each becomes a voter when it runs and has caught up
    Add {
        /// HOST[:PORT] gets a free number, N=HOST[:PORT] the number N; N alone is a known node
        #[arg(required = true, value_name = "NODE", value_parser = newcomer)]
        nodes: Vec<Newcomer>,
        /// Makes them learners, which do not vote, even if they are voters now
        #[arg(long)]
        learner: bool,
        /// Their priority in elections, 0 to 100 (default: 50)
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(0..=i64::from(PRIORITY_MAX)))]
        priority: Option<u8>,
    },
    /// Removes nodes, also the leader or a node that never started
    Remove {
        /// Their numbers
        #[arg(required = true, value_name = "N", value_parser = number)]
        nodes: Vec<NodeId>,
    },
    /// Makes learners voters
    Promote {
        /// Their numbers
        #[arg(required = true, value_name = "N", value_parser = number)]
        nodes: Vec<NodeId>,
    },
    /// Makes another voter the leader
    Transfer {
        /// Its number (default: the voter with the highest priority that keeps up)
        #[arg(value_name = "N", value_parser = number)]
        node: Option<NodeId>,
    },
}

fn number(text: &str) -> Result<NodeId, String> {
    let number = text.parse().ok().filter(|number| (1..=MEMBERS_MAX as u8).contains(number));
    number.map(NodeId).ok_or_else(|| format!("use the number of a node, 1 to {MEMBERS_MAX}"))
}

fn newcomer(text: &str) -> Result<Newcomer, String> {
    let (id, address) = match text.split_once('=') {
        Some((id, address)) => (Some(id), Some(address)),
        None if text.bytes().all(|letter| letter.is_ascii_digit()) => (Some(text), None),
        None => (None, Some(text)),
    };
    Ok(Newcomer {
        id: id.map(number).transpose()?,
        address: address.map(cluster_file::address).transpose()?,
        priority: None,
    })
}

/// Reports whether a line of a pipe or of the prompt is this command.
pub(super) fn is_command(line: &str) -> bool {
    line.split_whitespace().next() == Some("members")
}

/// Returns the lines that complete the last word of this one.
pub(super) fn completions(line: &str) -> impl Iterator<Item = &'static str> {
    let all = ["members", "members add", "members remove", "members promote", "members transfer"];
    all.into_iter().filter(move |full| full.strip_prefix(line).is_some_and(|rest| !rest.contains(' ')))
}

/// Runs a line of a pipe or of the prompt. Returns the answer, and the exit code that fits.
pub(super) fn answer_line(session: &Session, line: &str, patience: Duration) -> (String, Exit) {
    // `during` also forgets the signal that cancelled an earlier line.
    match session.signals.during(|| Line::try_parse_from(line.split_whitespace())) {
        Ok(Line { command: MembersCommand::Members(members) }) => match members.run(session, patience) {
            Ok(roster) => (members.text(&roster), Exit::Clean),
            Err(failure) => failure,
        },
        Err(error) => {
            (error.to_string().trim_end().to_owned(), if error.use_stderr() { Exit::Refused } else { Exit::Clean })
        }
    }
}

impl Members {
    /// Runs the command, and prints its result.
    pub(super) fn print(&self, session: &Session, patience: Duration) -> Result<Exit, String> {
        let (why, exit) = match self.run(session, patience) {
            Ok(roster) => return out::print(&(self.text(&roster) + "\n")).map(|()| Exit::Clean),
            Err(failure) => failure,
        };
        out::warn(&why);
        if self.json {
            out::print_json(serde_json::json!({ "error": why }))?;
        }
        Ok(session.signals.received().map_or(exit, Exit::Interrupted))
    }

    fn wanted(&self) -> Option<MemberRequest> {
        Some(match self.action.as_ref()? {
            Action::List => return None,
            Action::Add { nodes, learner, priority } => {
                let nodes = nodes.iter().map(|node| Newcomer { priority: *priority, ..node.clone() });
                MemberRequest::Add(nodes.collect(), if *learner { Standing::Learner } else { Standing::Voter })
            }
            Action::Remove { nodes } => MemberRequest::Remove(nodes.clone()),
            Action::Promote { nodes } => MemberRequest::Promote(nodes.clone()),
            Action::Transfer { node } => MemberRequest::Transfer(*node),
        })
    }

    /// Returns the members after the change, or the reason and the exit code of a failure.
    fn run(&self, session: &Session, patience: Duration) -> Result<Roster, (String, Exit)> {
        let book = session.client.book();
        let work = async {
            let Some(wanted) = self.wanted() else {
                return Ok((admin::list(book, patience).await?, true));
            };
            let goals = admin::submit(book, &wanted, patience).await?;
            let (mut said, mut said_at) = (String::new(), Instant::now());
            let mut progress = |roster: &Roster| {
                let text = format!("the change is committed, and waits{}", waits_for(roster));
                if text != said && said_at.elapsed() >= PROGRESS_PAUSE {
                    out::warn(&text);
                    (said, said_at) = (text, Instant::now());
                }
            };
            // The patience does not run out while the slowest node catches up.
            let mut before = None;
            loop {
                let (roster, has_ended) = admin::follow(book, &goals, patience, &mut progress).await?;
                let slowest = awaited(&roster).map(|node| node.match_index).min().flatten();
                let is_down = awaited(&roster).any(|node| node.problem.is_some());
                if has_ended || is_down || slowest <= std::mem::replace(&mut before, slowest) {
                    return Ok((roster, has_ended));
                }
            }
        };
        let ended = session.signals.during(|| admin::run_while(work, || session.signals.received().is_none()));
        let cancelled = || {
            Err(MemberRequestError::Unknown("the command was cancelled, but the cluster continues a change".to_owned()))
        };
        match ended.map_err(|why| (why, Exit::Refused))?.unwrap_or_else(cancelled) {
            Ok((roster, true)) => Ok(roster),
            Ok((roster, false)) => Err((unfinished(&roster, self.action.as_ref()), Exit::Unknown)),
            Err(error @ MemberRequestError::Refused(_)) => Err((error.to_string(), Exit::Violation)),
            Err(error @ MemberRequestError::Unknown(_)) => Err((error.to_string(), Exit::Unknown)),
            Err(error @ MemberRequestError::Unavailable(_)) => {
                Err((format!("{error}{}", how_to_find(&session.client)), Exit::Refused))
            }
            Err(error) => Err((error.to_string(), Exit::Refused)),
        }
    }

    fn text(&self, roster: &Roster) -> String {
        if self.json {
            return serde_json::json!(roster).to_string();
        }
        let width = roster.members.iter().map(|member| member.node().address().len()).fold("address".len(), usize::max);
        let mut text = format!("node  {:width$}  role     priority  state", "address");
        for member in &roster.members {
            let role = match member.standing {
                _ if roster.leader == Some(member.id) => "leader",
                Part::Voter => "voter",
                _ => "learner",
            };
            let goal = match member.goal {
                goal if goal == member.standing => "",
                Part::Voter => "; becomes a voter",
                Part::Learner => "; becomes a learner",
                Part::Outside => "; leaves",
            };
            let (address, state) = (member.node().address(), state(roster, member));
            text += &format!("\n{:>4}  {address:width$}  {role:7}  {:>8}  {state}{goal}", member.id, member.priority);
        }
        if roster.leader.is_none() {
            text +=
                &format!("\nNo leader answered. This list is from Node {}, and can be outdated", roster.answered_by);
        }
        text
    }
}

fn state(roster: &Roster, member: &RosterMember) -> String {
    match (&member.problem, member.match_index) {
        (Some(problem), _) => problem.clone(),
        (None, Some(index)) => format!("has entry {index} of {}", roster.last_index),
        (None, None) => "connected".to_owned(),
    }
}

/// Returns the nodes for which a change can wait: the new voters, or without any, the remaining voters that are down.
fn awaited(roster: &Roster) -> impl Iterator<Item = &RosterMember> {
    let voters = || roster.members.iter().filter(|node| node.goal == Part::Voter);
    let has_newcomer = voters().any(|node| node.standing == Part::Learner);
    voters().filter(move |node| if has_newcomer { node.standing == Part::Learner } else { node.problem.is_some() })
}

/// Returns a further line for each node that a change waits for.
fn waits_for(roster: &Roster) -> String {
    let leader = roster.member(NodeId(roster.answered_by)).map(|leader| leader.node().address());
    let mut text = String::new();
    for member in awaited(roster) {
        let node = member.node();
        text += &format!("\n  {} at {} {}", node.id, node.address(), state(roster, member));
        if let (Some(leader), Some(_), Part::Learner) = (&leader, &member.problem, member.standing) {
            let listen = if node.is_local() { "" } else { " --listen 0.0.0.0" };
            text += &format!("\n  Start it there:  ftq node --join {leader} --id {}{listen}", member.id);
        }
    }
    text
}

/// Returns why a change has not ended, and the commands that unblock or withdraw it.
fn unfinished(roster: &Roster, action: Option<&Action>) -> String {
    let mut text = format!("the change has not ended; the cluster finishes it when it can{}", waits_for(roster));
    // The plan can also have the goals of earlier commands.
    let (for_new, for_leaving) = match action {
        Some(Action::Remove { .. } | Action::Add { learner: true, .. }) => {
            ("To finish it without the new nodes", "To withdraw it")
        }
        _ => ("To withdraw it", "To keep the voters that leave"),
    };
    for (standing, undo, purpose) in [(Part::Learner, "remove", for_new), (Part::Voter, "promote", for_leaving)] {
        let changing = roster.members.iter().filter(|node| node.standing == standing && node.goal != standing);
        let numbers: Vec<String> = changing.map(|node| node.id.to_string()).collect();
        if !numbers.is_empty() {
            text += &format!("\n{purpose}:  ftq client members {undo} {}", numbers.join(" "));
        }
    }
    text
}
