//! Tells the operator about the part that the node has in its cluster.
//!
//! The log of a node cannot tell whether the node was removed: it may have been down then, or may be reading old entries to catch up. So the
//! process asks the leader. A removed node keeps running, because a service manager would restart it again and again.

use std::sync::Arc;
use std::time::Duration;

use node::protocol::{DropReason, NodeEvent, Report};
use raft_core::{Configuration, NodeId, Standing};
use tokio::time::{Instant, timeout};

use crate::admin::Search;
use crate::config::StorageKind;
use crate::directory::Directory;
use crate::system;
use crate::waiting::{Answer, Quorum, Reason, Wait};

/// The interval between two checks while nothing changes.
const INTERVAL: Duration = Duration::from_secs(1);
/// The shortest pause between two questions whether the node still is a member.
const PAUSE_MIN: Duration = Duration::from_secs(5);
/// The time after which a node without a leader first names the peers that have not answered.
const ANSWER_MAX: Duration = Duration::from_secs(2);
/// In a cluster of up to this size, a node without a leader asks the others after each [`INTERVAL`].
const SMALL_CLUSTER: usize = 9;

/// Starts the thread that stores the addresses of the members, and notices when the node was removed.
pub(super) fn watch(directory: Arc<Directory>) -> Result<(), String> {
    let network = system::network()?;
    system::spawn("members", move || network.block_on(check_for_ever(&directory)))
}

async fn check_for_ever(directory: &Directory) {
    let (me, mut news) = (&directory.me, directory.news.subscribe());
    let mut asked = Instant::now();
    loop {
        let _ = timeout(INTERVAL, news.changed()).await;
        let (Some(status), Some(roster)) = (directory.status(), directory.roster()) else {
            continue;
        };
        directory.book.learn(&roster);
        let standing = status.configuration.standing(me.id);
        let is_led_voter = standing == Standing::Voter && status.leader.is_some();
        let is_in_doubt = (standing == Standing::Outside) != directory.is_removed();
        // In a large cluster, the questions of all nodes would disturb the election.
        let is_urgent = status.leader.is_none() && !directory.is_removed() && roster.members.len() <= SMALL_CLUSTER;
        let pause = if is_urgent { INTERVAL } else { PAUSE_MIN.max(INTERVAL * roster.members.len() as u32) };
        if !is_led_voter && !is_in_doubt && asked.elapsed() < pause {
            continue;
        }
        asked = Instant::now();
        // A frozen peer must not hold up the explanation. Later searches wait for it, because it may be a slow leader.
        let election_max = Duration::from_micros(directory.book.config.timing.election_max.0);
        let patience = if is_urgent && directory.why_no_leader().is_none() {
            ANSWER_MAX.max(2 * election_max)
        } else {
            Duration::MAX
        };
        let mut search = Search::default();
        let is_removed = if is_led_voter {
            false
        } else if let Ok(Some((_, roster))) = timeout(patience, search.find_leader(&directory.book)).await {
            directory.explain(directory.why_apart());
            roster.member(me.id).is_none()
        } else {
            explain(directory, search);
            continue;
        };
        match (directory.set_removed(is_removed), is_removed) {
            (true, true) => tracing::warn!(
                "{} was removed from the cluster. You can stop this process. To bring it back:  ftq client members add {}={}",
                me.id,
                me.id.0,
                me.address()
            ),
            (true, false) => tracing::info!("{} is a member again", me.id),
            (false, _) => {}
        }
    }
}

/// Publishes why a search has found no leader, and logs each new explanation.
fn explain(directory: &Directory, mut search: Search) {
    let Some(status) = directory.status() else { return };
    if directory.why_apart().is_some() || status.configuration.standing(directory.me.id) == Standing::Outside {
        // The log has that already.
        directory.explain(directory.why_apart());
        return;
    }
    search.rosters.extend(directory.roster().map(|own| (directory.me.id, own)));
    let answers = Vec::from_iter(search.rosters.values().map(|roster| Answer {
        id: NodeId(roster.answered_by),
        can_vote: !roster.withholds_vote,
        founds_with: match (roster.may_found, roster.needs_all_founders) {
            (false, _) => None,
            (true, true) => Some(Quorum::All),
            (true, false) => Some(Quorum::Majority),
        },
        has_entries: roster.has_entries(),
    }));
    // A node without data knows only the founders.
    let latest = search.rosters.values().max_by_key(|roster| roster.configuration_index);
    let later = latest.filter(|roster| roster.configuration_index > status.configuration_index.0);
    let wait = Wait {
        reason: directory.reason(),
        members: &later.map_or(status.configuration, |roster| Configuration::of_voters(&roster.voters())),
        answers: &answers,
        strangers: &Vec::from_iter(directory.book.histories.others().into_keys()),
        is_in_memory: directory.book.config.storage == StorageKind::Memory,
    };
    let text = wait.explanation();
    match (directory.explain(text.clone()), text) {
        (true, Some(text)) if matches!(wait.reason, Reason::New(_)) => tracing::info!("{text}"),
        (true, Some(text)) => tracing::warn!("{text}"),
        _ => {}
    }
}

/// Tells the directory about the messages that the node has dropped because of their history or their disk.
pub(super) fn note_refusals(directory: &Directory, report: &Report) {
    for (_, reported) in &report.events {
        match reported {
            NodeEvent::Dropped { from, why: DropReason::OtherHistory { is_certain: true }, .. } => {
                directory.book.histories.record_other_name(*from);
            }
            NodeEvent::Dropped { why: DropReason::OtherDisk, .. } if !report.status.is_rejoining => {
                directory.set_displaced(&Reason::Replaced.to_string(), false)
            }
            _ => {}
        }
    }
}
