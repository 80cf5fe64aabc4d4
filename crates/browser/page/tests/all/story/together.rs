//! Checks that the texts which a person sees at one time agree.

use model::state::logs::commit::why;
use model::state::ring::availability::{Condition, availability};
use model::state::ring::captions::{CaptionClaim, caption_claim};
use raft_core::{Instant, NodeId};
use story::cluster::Cluster;
use story::{Claim, Headline, headline};

/// Returns the headline, the status line, the word at a node and the explanation of the logs, if one of them contradicts
/// a new sentence about the present state.
pub(super) fn contradiction(claim: &Claim, cluster: &Cluster, now: Instant) -> Option<String> {
    let (headline, status) = (headline(cluster), availability(cluster));
    let word_at = |id: NodeId| caption_claim(cluster, cluster.node(id)?, None);
    let is_held = why(cluster, now, None).is_none_or(|explanation| explanation.held);
    let agrees = match *claim {
        Claim::NoMajority(shortage) => {
            [Headline::NoMajority(shortage), Headline::FewVoters(shortage), Headline::Starting].contains(&headline)
                && !status.is_available
                && is_held
        }
        Claim::GoesOn { leader, .. } | Claim::Undisturbed { leader, .. } | Claim::NothingLost { leader, .. } => {
            matches!(headline, Headline::Leads { leader: named, .. } if named == leader)
                && word_at(leader) == Some(CaptionClaim::Leads)
                && (status.claim.condition == Condition::Led(leader)
                    || matches!(status.claim.condition, Condition::PartlyShown(_)))
        }
        Claim::StillBelieves { node, .. } => word_at(node) == Some(CaptionClaim::Outdated),
        // The wall has this number.
        Claim::LeaderSplitOff { leader, count, .. }
            if count != story::diagnosis::strength(cluster, &cluster.side_of(leader)).count =>
        {
            false
        }
        Claim::LeaderSplitOff { leader, .. } | Claim::CannotCommit { leader, .. } => {
            !matches!(headline, Headline::Leads { leader: named, .. } if named == leader)
        }
        _ => true,
    };
    let word = claim.actor().and_then(word_at);
    (!agrees).then(|| format!("{claim:?} beside {headline:?}, “{}”, {word:?}, held: {is_held}", status.text))
}
