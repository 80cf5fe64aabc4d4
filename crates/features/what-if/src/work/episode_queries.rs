//! Answers the page's questions about the what-ifs of an episode.

use page_protocol::{Answer, Question};
use recorder::Recording;
use recorder::files::link_to_passage;
use recorder::run::Run;
use story::requests::{Link, Pair, Passage};
use story::what_if::Change;

use super::episode::{WhatIfs, compare_with_raft, continue_with_raft};
use crate::messages::{Compare, ContinueWhatIf, FindOffer, LetWin, LinkToWhatIf, LinkedWhatIf};

/// Answers such a question, and returns `None` for any other.
pub(super) fn answer(recording: &mut Recording, question: &Question) -> Option<Answer> {
    question
        .answer_with(|FindOffer(passage, kind)| Ok(WhatIfs::of(recording, &passage)?.offer(kind)))
        .or_else(|| question.answer_with(|LetWin(passage, node)| Ok(WhatIfs::of(recording, &passage)?.let_win(node))))
        .or_else(|| question.answer_with(|query| compare(recording, query)))
        .or_else(|| question.answer_with(|query| show_end(recording, query)))
        .or_else(|| question.answer_with(|query| link(recording, query)))
        .or_else(|| question.answer_with(|LinkedWhatIf| Ok(linked(recording))))
}

fn compare(recording: &mut Recording, Compare(passage, change): Compare) -> Result<Pair, String> {
    if change == Change::AllRules {
        return compare_with_raft(recording, &passage);
    }
    let what_ifs = WhatIfs::of(recording, &passage)?;
    with_branch(&what_ifs, change, |branch| what_ifs.pair(branch, change))
}

fn show_end(recording: &mut Recording, ContinueWhatIf(passage, change): ContinueWhatIf) -> Result<(), String> {
    let what_ifs = WhatIfs::of(recording, &passage)?;
    let id = match what_ifs.linked(change) {
        _ if change == Change::AllRules => continue_with_raft(recording, &passage)?,
        Some(branch) => branch.id,
        None => recording.add_computed_branch(what_ifs.branch(change)?),
    };
    recording.show(id);
    recording.look(Some(recording.run_shown().end()));
    Ok(())
}

fn link(recording: &Recording, LinkToWhatIf(passage, change): LinkToWhatIf) -> Result<Option<Link>, String> {
    let what_ifs = WhatIfs::of(recording, &passage)?;
    with_branch(&what_ifs, change, |branch| link_to_passage(recording, &passage, Some((change, branch))))?
}

/// Calls `look` with a what-if. A link contains the sender's what-if, which is not run again.
fn with_branch<T>(what_ifs: &WhatIfs, change: Change, look: impl FnOnce(&Run) -> T) -> Result<T, String> {
    match what_ifs.linked(change) {
        Some(branch) => Ok(look(branch)),
        None => what_ifs.branch(change).map(|branch| look(&branch)),
    }
}

fn linked(recording: &Recording) -> Option<(Passage, Change)> {
    let run = recording.run_shown();
    let own = run.linked.as_ref()?;
    // The what-if of a link comes right after its shown run.
    let change = recording.runs.range(run.id..).nth(1)?.1.linked.as_ref()?.change?;
    let episodes = recording.shown_story().episodes;

    let sentences = episodes.iter().flat_map(|episode| episode.sentences.clone()).collect();
    Some((Passage { run: run.id, from: own.from, until: own.until, sentences, recall: own.recall.clone() }, change))
}
