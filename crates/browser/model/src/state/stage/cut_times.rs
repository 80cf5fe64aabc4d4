//! The times in which a link was cut. The folded timeline draws each as a band.

use raft_core::Instant;
use story::journal::{Journal, ToldAct};

/// Returns each time from a first cut to the last repair, up to an instant.
pub fn cut_times(journal: &Journal, end: Instant) -> Vec<(Instant, Instant)> {
    let (mut links, mut times, mut since) = (Vec::new(), Vec::new(), None);
    for (at, action) in journal.actions(end) {
        for act in &action.acts {
            if let ToldAct::Link { from, to, cut } = *act {
                links.retain(|link| *link != (from, to));
                links.extend(cut.then_some((from, to)));
            }
        }
        if links.is_empty() {
            times.extend(since.take().map(|since| (since, at)));
        } else {
            since.get_or_insert(at);
        }
    }
    times.extend(since.map(|since| (since, end)));
    times
}

#[cfg(test)]
mod tests {
    use raft_core::NodeId;
    use story::journal::{ActionId, Author, JournalAction, Record};

    use super::*;

    #[test]
    fn a_band_lasts_until_the_last_link_is_repaired() {
        let mut journal = Journal::default();
        for (at, (to, cut)) in (1..).zip([(2, true), (3, true), (2, false), (3, false), (3, false), (2, true)]) {
            let act = ToldAct::Link { from: NodeId(1), to: NodeId(to), cut };
            journal.add(Instant(at), Record::Action(JournalAction::new(ActionId(at as u32), Author::Person, act)));
        }
        assert_eq!(cut_times(&journal, Instant(9)), [(Instant(1), Instant(4)), (Instant(6), Instant(9))]);
    }
}
