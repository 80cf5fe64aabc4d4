//! Lists and changes the members of a cluster of processes, for `ftq client members`, HTTP and nodes that join.
//!
//! [`submit`] returns when the plan of a change is committed. From then on any leader finishes the change, and [`follow`] only watches it.

mod aliases;
mod discovery;
mod request;

use std::time::Duration;

use node::protocol::{AdminRequest, Reply, Request};
use raft_core::{NodeId, Refusal, Standing};
use tokio::time::{sleep, timeout};

pub(crate) use self::discovery::{Probe, Search, ask_contact, follow_contacts, running};
pub use self::request::{MemberRequest, MemberRequestError, Newcomer};
use crate::address_book::AddressBook;
use crate::roster::{Part, Roster};
use crate::{system, unavailable};

/// The pause before the next question.
const PAUSE: Duration = Duration::from_millis(50);

/// What an accepted order makes of its nodes. A transfer has no goals.
pub type Goals = Vec<(NodeId, Standing)>;

/// Runs functions of this module on this thread. Returns `None` as soon as `continues` returns false.
///
/// # Errors
/// The system provides no network.
pub fn run_while<T>(work: impl Future<Output = T>, continues: impl Fn() -> bool) -> Result<Option<T>, String> {
    let cancelled = async {
        while continues() {
            sleep(PAUSE).await;
        }
    };
    system::block_on(async {
        tokio::select! {
            done = work => Some(done),
            () = cancelled => None,
        }
    })
}

/// Returns the members that the leader knows. If none answers in time, returns the latest that another node knows, without a leader.
///
/// # Errors
/// No node answers.
pub async fn list(book: &AddressBook, patience: Duration) -> Result<Roster, MemberRequestError> {
    let mut search = Search::default();
    if let Ok((_, roster)) = timeout(patience, leader(book, &mut search)).await {
        return Ok(roster);
    }
    let latest = search.rosters.values().max_by_key(|roster| roster.configuration_index);
    latest.cloned().ok_or_else(|| MemberRequestError::Unavailable(no_leader(search)))
}

/// Sends an order to the leader, and retries until the leader has accepted or refused it.
///
/// # Errors
/// See [`MemberRequestError`].
pub async fn submit(
    book: &AddressBook,
    wanted: &MemberRequest,
    patience: Duration,
) -> Result<Goals, MemberRequestError> {
    let mut search = Search::default();
    // A request that may have taken effect. It is repeated as it was: the members that it has removed are no mistake.
    let mut open: Option<AdminRequest> = None;
    let attempts = async {
        loop {
            let (mut leader, roster) = leader(book, &mut search).await;
            let earlier = open.clone();
            let request = earlier.clone().map_or_else(|| wanted.request(&book.config, &roster), Ok)?;
            if let (MemberRequest::Add(newcomers, _), None, false) = (wanted, &earlier, book.is_joining) {
                aliases::check(&book.config, newcomers, &roster.nodes()).await?;
            }
            open = Some(request.clone());
            match (leader.request(Request::Admin(Box::new(request.clone()))).await, request) {
                (Ok(Reply::Admin(Ok(()))), AdminRequest::ChangeMembers(change)) => return Ok(change.goals),
                (Ok(Reply::Admin(Ok(()))), _) => return Ok(Vec::new()),
                // Another node has taken the number meanwhile.
                (Ok(Reply::Admin(Err(Refusal::BadMember(_)))), _) if matches!(wanted, MemberRequest::Add(..)) => {
                    open = None
                }
                (Ok(Reply::Admin(Err(refusal))), _) => return Err(MemberRequestError::Refused(refusal)),
                (Ok(Reply::Busy | Reply::NotLeader { .. }), _) => open = earlier,
                _ => {}
            }
            sleep(PAUSE).await;
        }
    };
    let ended = timeout(patience, attempts).await;
    ended.unwrap_or_else(|_| match open {
        Some(_) => Err(MemberRequestError::Unknown(no_leader(search))),
        None => Err(MemberRequestError::Unavailable(no_leader(search))),
    })
}

/// Waits until the nodes have reached their goals, and calls `progress` meanwhile. Returns the last members, and whether the goals were reached in time.
///
/// # Errors
/// A later order has given a node another goal, or no leader has answered.
pub async fn follow(
    book: &AddressBook,
    goals: &Goals,
    patience: Duration,
    mut progress: impl FnMut(&Roster),
) -> Result<(Roster, bool), MemberRequestError> {
    let (mut search, mut last) = (Search::default(), None);
    let watched = async {
        let (mut probe, mut roster) = leader(book, &mut search).await;
        while !has_reached(&roster, goals)? {
            progress(&roster);
            last = Some(roster);
            sleep(2 * PAUSE).await;
            (probe, roster) = match probe.confirmed_roster().await {
                Some(roster) => (probe, roster),
                None => leader(book, &mut search).await,
            };
        }
        book.learn(&roster);
        Ok((roster, true))
    };
    let ended = timeout(patience, watched).await;
    ended.unwrap_or_else(|_| {
        last.map(|last| (last, false)).ok_or_else(|| MemberRequestError::Unknown(no_leader(search)))
    })
}

fn has_reached(roster: &Roster, goals: &Goals) -> Result<bool, MemberRequestError> {
    let mut has_reached = true;
    for &(id, wanted) in goals {
        let (standing, goal) =
            roster.member(id).map_or((Part::Outside, Part::Outside), |node| (node.standing, node.goal));
        if goal != wanted.into() {
            return Err(MemberRequestError::Conflict(format!("a later change has given {id} another goal")));
        }
        has_reached &= standing == goal;
    }
    // The plan of another change can wait for its newcomer for ever. All other steps of a change are short.
    let is_planned = roster.members.iter().any(|node| (node.standing, node.goal) == (Part::Learner, Part::Voter));
    Ok(has_reached && (!roster.is_changing || is_planned || goals.is_empty()))
}

/// Searches until it finds the leader.
async fn leader(book: &AddressBook, search: &mut Search) -> (Probe, Roster) {
    let direct = async {
        loop {
            match search.find_leader(book).await {
                Some(found) => return found,
                None => sleep(2 * PAUSE).await,
            }
        }
    };
    tokio::select! {
        found = direct => found,
        found = discovery::leader_behind_follower(book), if !book.is_joining => found,
    }
}

fn no_leader(search: Search) -> String {
    unavailable::explained("no leader answered in time", unavailable::summary(search.obstacles))
}
