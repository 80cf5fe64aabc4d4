//! Answers the page's questions about given logs, and shows their runs.

use given_logs::{Ending, Witness, parse, parse_with_notes};
use lessons::Setup;
use page_protocol::{Answer, GivenLogs, LogCell, LogsReport, LogsRun, Question, RunId};
use raft_core::{Instant, NodeId};
use recorder::recording::empty_start;
use recorder::run::{GOES_ON, Run};
use recorder::task::{Yielder, run_to_completion};
use recorder::{Feature, Recording};
use trace::{InProgress, UserAction};

use crate::messages::{JudgeLogs, RunLogs};

/// Answers the questions about typed logs.
pub struct TypedLogs;

impl Feature for TypedLogs {
    fn answer(&mut self, recording: &mut Recording, question: &Question) -> Option<Answer> {
        question.answer_with(report).or_else(|| question.answer_with(|query| show_run(recording, query)))
    }
}

fn report(JudgeLogs(text): JudgeLogs) -> Result<LogsReport, String> {
    let (given, notes) = parse_with_notes(&text)?;
    let mut report = given_logs::report(&given);
    report.notes.splice(..0, notes);
    Ok(report)
}

/// Shows a run at the instant from which it is worth watching, or says why there is none.
fn show_run(recording: &mut Recording, RunLogs(text, wanted): RunLogs) -> Result<(), String> {
    let given = parse(&text)?;
    let (id, at) = match wanted {
        LogsRun::History => add_witness(recording, given, Ending::AtLogs),
        LogsRun::Overwrite(entry) => add_witness(recording, given, Ending::Overwrites(entry)),
        LogsRun::Commit(entry) => add_witness(recording, given, Ending::Commits(entry)),
        LogsRun::Start(first) => add_start(recording, given, first),
    }?;
    recording.show(id);
    recording.look(Some(at));
    recording.drop_old_computed_runs();
    Ok(())
}

fn names_in(given: &GivenLogs) -> Vec<String> {
    given.nodes.iter().map(|node| node.name.clone()).collect()
}

fn add_witness(recording: &mut Recording, given: GivenLogs, ending: Ending) -> Result<(RunId, Instant), String> {
    let Witness { scenario, reached, .. } = given_logs::witness(&given, ending)?;
    let (name, at) = match ending {
        Ending::Overwrites(LogCell { index, .. }) => (format!("Loss of entry {index}"), reached),
        Ending::Commits(LogCell { index, .. }) => (format!("Commit of entry {index}"), reached),
        Ending::AtLogs => ("The way to the logs".to_owned(), Instant(0)),
    };
    let node_names = names_in(&given);
    let id = RunId(recording.next_run);
    let members = Setup::of(given).members();
    let mut run = run_to_completion(Run::of_scenario(&members, id, name, scenario, &Yielder::default()));
    run.node_names = node_names;
    run.is_computed = true;
    recording.next_run += 1;
    recording.runs.insert(id, run);
    Ok((id, at))
}

fn add_start(recording: &mut Recording, given: GivenLogs, first: Option<usize>) -> Result<(RunId, Instant), String> {
    let given = given_logs::starting_state(&given)?;
    let running = (1..).zip(&given.nodes).filter(|(_, node)| !node.is_down);
    let mut actions: Vec<_> = running.map(|(id, _)| UserAction::Start(NodeId(id))).collect();
    let setup = Setup::of(given);
    actions.extend(first.and_then(|row| setup.members().get(row).copied()).map(UserAction::FireTimer));

    let start = empty_start(&setup, RunId(recording.next_run));
    let id = RunId(recording.next_run + 1);
    // Each further try has other timeouts.
    let at = Instant(0);
    let seed = id.0.into();
    let mut run = Run::branch(&start, id, at, Vec::new(), Some(InProgress::default()), seed);
    run.name = first.map_or("From the logs".to_owned(), |row| format!("Candidate {}", row + 1));
    run.node_names = names_in(&setup.logs);
    run.is_computed = true;
    for action in &actions {
        run.extend(at);
        run.act(action);
    }
    run.extend(at + GOES_ON);
    recording.next_run += 2;
    recording.runs.extend([(start.id, start), (id, run)]);
    Ok((id, at))
}
