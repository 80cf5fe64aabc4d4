//! Makes the link to a passage, and the stills of its picture.

use page_protocol::{Answer, Question};
use recorder::files::link_to_passage;
use recorder::{Feature, Recording};
use story::requests::Still;

use crate::messages::{LinkToPassage, Stills};

/// Answers the questions of *Share*.
pub struct Passages;

impl Feature for Passages {
    fn answer(&mut self, recording: &mut Recording, question: &Question) -> Option<Answer> {
        question
            .answer_with(|LinkToPassage(passage)| link_to_passage(recording, &passage, None))
            .or_else(|| question.answer_with(|query| stills(recording, query)))
    }
}

fn stills(recording: &Recording, Stills(run, instants): Stills) -> Result<Vec<Still>, String> {
    let run = recording.runs.get(&run).filter(|run| instants.iter().all(|at| *at >= recording.first_known(run)));
    let run = run.ok_or("This episode is older than the recorded part of the run.")?;
    Ok(instants.into_iter().map(|at| recording.still(run, at)).collect())
}
