//! Answers the page's requests about episodes: their links, pictures and what-ifs.

use node::codec;
use page_protocol::Answer;
use story::requests::{EpisodeRequest, Passage};
use story::what_if::Change;

use crate::files::link_to_passage;
use crate::recording::Recording;
use crate::run::Run;
use crate::searches::what_if::{WhatIfs, compare_with_raft, continue_with_raft};

/// Answers an encoded [`EpisodeRequest`].
pub(crate) fn answer(recording: &mut Recording, number: u32, request: &[u8]) {
    let request = codec::decode(request).map_err(|why| why.to_string());
    let answer = request.and_then(|request| carry_out(recording, request));
    recording.answer(number, answer.map_or_else(Answer::Refused, Answer::Bytes));
}

fn carry_out(recording: &mut Recording, request: EpisodeRequest) -> Result<Vec<u8>, String> {
    Ok(match request {
        EpisodeRequest::Story => codec::encode(&recording.shown_story()),
        EpisodeRequest::Link(passage, None) => codec::encode(&link_to_passage(recording, &passage, None)?),
        EpisodeRequest::Link(passage, Some(change)) => {
            let link = |branch: &Run| link_to_passage(recording, &passage, Some((change, branch)));
            codec::encode(&with_branch(&WhatIfs::of(recording, &passage)?, change, link)??)
        }
        EpisodeRequest::Stills(run, instants) => {
            let run =
                recording.runs.get(&run).filter(|run| instants.iter().all(|at| *at >= recording.first_known(run)));
            let run = run.ok_or("This episode is older than the recorded part of the run.")?;
            codec::encode(&Vec::from_iter(instants.into_iter().map(|at| recording.still(run, at))))
        }
        EpisodeRequest::Offer(passage, kind) => codec::encode(&WhatIfs::of(recording, &passage)?.offer(kind)),
        EpisodeRequest::LetWin(passage, node) => codec::encode(&WhatIfs::of(recording, &passage)?.let_win(node)),
        EpisodeRequest::Compare(passage, Change::AllRules) => codec::encode(&compare_with_raft(recording, &passage)?),
        EpisodeRequest::Compare(passage, change) => {
            let what_ifs = WhatIfs::of(recording, &passage)?;
            codec::encode(&with_branch(&what_ifs, change, |branch| what_ifs.pair(branch, change))?)
        }
        EpisodeRequest::Continue(passage, change) => {
            let what_ifs = WhatIfs::of(recording, &passage)?;
            let id = match what_ifs.linked(change) {
                _ if change == Change::AllRules => continue_with_raft(recording, &passage)?,
                Some(branch) => branch.id,
                None => recording.add_computed_branch(what_ifs.branch(change)?),
            };
            recording.show(id);
            recording.look(Some(recording.run_shown().end()));
            codec::encode(&())
        }
        EpisodeRequest::Linked => codec::encode(&linked(recording)),
    })
}

/// Calls `look` with a what-if. That of a link is the sender's, and is not run again.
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
