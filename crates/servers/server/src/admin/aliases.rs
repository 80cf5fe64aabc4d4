//! Notices a new member whose address is only another name for that of a member, such as `localhost` for `127.0.0.1`.
//!
//! Such a member could never start, and would hold up all further changes of the voters.

use std::time::Duration;

use futures_util::future::{join_all, try_join_all};
use raft_core::NodeId;
use tokio::time::timeout;

use super::{MemberRequestError, Newcomer, Probe};
use crate::config::{ClusterConfig, Member};
use crate::dial::ips_of;

/// The time for the answer of an address. Usually there is none, because the new node has not started yet.
const ANSWER_MAX: Duration = Duration::from_secs(1);

/// Checks that no newcomer has another name for the address of a member.
pub(super) async fn check(
    config: &ClusterConfig,
    newcomers: &[Newcomer],
    members: &[Member],
) -> Result<(), MemberRequestError> {
    let mut checks = Vec::new();
    for (host, port) in newcomers.iter().filter_map(|newcomer| newcomer.address.clone()) {
        checks.push(check_one(config, Member::at(NodeId::NOBODY, host, port), members));
    }
    try_join_all(checks).await.map(drop)
}

async fn check_one(config: &ClusterConfig, new: Member, members: &[Member]) -> Result<(), MemberRequestError> {
    // The same text names the member itself, for example to repeat a command.
    if members.iter().any(|member| member.address() == new.address()) {
        return Ok(());
    }
    let (asked, looked_up) =
        tokio::join!(timeout(ANSWER_MAX, Probe::open(config, &new)), timeout(ANSWER_MAX, with_same_ip(&new, members)));
    let owner = match asked {
        Ok(Ok((_, roster))) => members.iter().find(|member| member.id.0 == roster.answered_by),
        _ => looked_up.ok().flatten(),
    };
    owner.map_or(Ok(()), |owner| {
        Err(MemberRequestError::Conflict(format!(
            "{} is {}, which is a member already, at {}. A further node needs an address of its own",
            new.address(),
            owner.id,
            owner.address()
        )))
    })
}

/// Returns the member with the same port and IP address. This also finds one that is down.
async fn with_same_ip<'a>(new: &Member, members: &'a [Member]) -> Option<&'a Member> {
    let (own, theirs) = tokio::join!(ips_of(new), join_all(members.iter().map(ips_of)));
    let mut all = members.iter().zip(theirs);
    all.find_map(|(member, ips)| (member.port == new.port && !ips.is_disjoint(&own)).then_some(member))
}
