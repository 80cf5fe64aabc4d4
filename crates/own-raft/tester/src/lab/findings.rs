//! Puts together what Go, the tester and the recording tell about one test.

use observed::published::Record;

use super::go_reports::GoReports;
use super::output::{Output, Printed};
use super::recording::Recording;
use super::stacks::{self, Sources};
use super::{contract, entries};
use crate::fields::{Fields, Rpc};
use crate::stall::{self, Lead, duration};
use crate::transcript::{has_sent, name};
use crate::translate::{translate, unread};

/// A call that lasts so long probably waits forever.
const STUCK_US: u64 = 2_000_000;

/// A test that has ended. A test with several networks gives one of these for each.
#[derive(Debug)]
pub struct LabTest {
    /// The name of its function.
    pub name: String,
    /// Why it is red, in the words of `go test`.
    pub failure: Option<String>,
    /// The panic and the data races that Go has reported, with the student's lines.
    pub go_reports: Vec<Lead>,
    /// The warnings that the tester has printed.
    pub tester_warnings: Vec<String>,
    /// Where progress stops.
    pub stall: Option<Lead>,
    /// Whether a call into a node had not returned at the end.
    pub hangs: bool,
    /// Whether any RPC was recorded.
    pub is_recorded: bool,
    /// The run.
    pub records: Vec<Record>,
    /// Sentences about what could not be recorded or read.
    pub warnings: Vec<String>,
}

impl LabTest {
    /// Judges the recording of a network. What was printed about its test counts only for the last network.
    pub(super) fn new(test: &Printed, is_last: bool, recording: &Recording, sources: &Sources) -> LabTest {
        let (transcript, end_us) = (&recording.transcript, recording.now_us);
        let (nothing, failure) = (GoReports::default(), test.failure().filter(|_| is_last));
        let reports = if is_last { &test.reports } else { &nothing };
        let panic = reports.panic(sources).map(|lead| match &recording.panic {
            Some(call) => Lead { place: Some((call.node, call.since_us)), ..lead }.with(call.request.clone()),
            None => lead,
        });
        let contract::Breaches { wrong_step, causes, oddities, restart } = contract::check(recording, sources);
        let (nodes, connected, hang) = (recording.lives.len(), recording.connected(), hang(recording, sources));
        let hangs = hang.is_some();
        let has_append = has_sent(transcript, |rpc| matches!(rpc, Rpc::Append(_)));
        let lacks_names =
            !has_append && has_sent(transcript, |rpc| matches!(rpc, Rpc::Other { may_have_entries: true }));
        let stall = match &failure {
            // Without the appends, it would seem that nobody leads.
            _ if recording.is_cut || lacks_names && !hangs => None,
            // A node that has panicked only looks stuck.
            _ if panic.is_some() => causes.into_iter().next().or(restart),
            Some(_) => hang
                .or(causes.into_iter().next())
                .or_else(|| {
                    stall::at_end(transcript, nodes, &connected, end_us)
                        .map(|lead| with_stacks(lead, recording, sources))
                })
                .or_else(|| reports.hang(sources))
                .or_else(|| stall::needless_elections(transcript, nodes))
                .or(oddities.into_iter().next().map(Lead::weak))
                .or_else(|| stall::needless_appends(transcript, nodes, &connected, end_us).map(Lead::weak)),
            None => stall::needless_elections(transcript, nodes),
        };

        let mut records = translate(transcript, nodes);
        for (lead, rule) in wrong_step.into_iter().chain(entries::check(transcript, nodes)) {
            lead.add_to(&mut records, "wrong_step", end_us).rule = Some(rule.to_owned());
        }
        let go_reports = Vec::from_iter(panic.into_iter().chain(reports.races(sources)));
        let verdict = failure.as_ref().map(|why| Lead::new(format!("{}: {why}", test.name)));
        for (leads, kind) in [(stall.as_slice(), "stall"), (&go_reports, "failure"), (verdict.as_slice(), "failure")] {
            for lead in leads {
                lead.add_to(&mut records, kind, end_us);
            }
        }
        let has_rpc = has_sent(transcript, |_| true);
        let warnings = [
            unread(transcript).filter(|_| !hangs),
            (!has_rpc).then(|| "no node has sent an RPC".to_owned()),
            lacks_names.then(|| "no RPC has the fields of AppendEntries, so no leader and no log is judged. If they have other names, give these with --fields".to_owned()),
            recording.is_cut.then(|| format!("the RPCs exceed what a recording keeps, so only the first {} s are judged", end_us / 1_000_000)),
        ];
        LabTest {
            name: test.name.clone(),
            failure,
            go_reports,
            tester_warnings: reports.warnings().to_vec(),
            stall,
            hangs,
            is_recorded: has_rpc,
            records,
            warnings: warnings.into_iter().flatten().collect(),
        }
    }

    /// Reads one text both as the lines of the tap and as the output of `go test`. Tests and the fuzzer call this.
    pub fn of_lines(text: &str) -> LabTest {
        let mut output = Output::default();
        text.lines().for_each(|line| drop(output.add(line, "/lab")));
        let test = output.finish(false).pop().unwrap_or_default();
        LabTest::new(&test, true, &Recording::read(text.as_bytes(), &Fields::default()), &Sources("/lab".into()))
    }
}

/// Finds the call into a node that has waited longest, and where the goroutines of that node are.
fn hang(recording: &Recording, sources: &Sources) -> Option<Lead> {
    let call = recording.open_calls().min_by_key(|call| (call.since_us, call.node))?;
    let waited_us = Some(recording.now_us.saturating_sub(call.since_us)).filter(|us| *us >= STUCK_US)?;
    let text = format!(
        "{} hangs: its {} has not returned for {}. Look for a lock that is never released, or that is held during a wait.",
        name(call.node),
        call.method,
        duration(waited_us)
    );
    Some(with_stacks(Lead::at(call.node, call.since_us, text).with(call.request.clone()), recording, sources))
}

/// Adds where the goroutines of the lead's node are, if it has hung or been silent since that instant.
fn with_stacks(lead: Lead, recording: &Recording, sources: &Sources) -> Lead {
    let profile =
        lead.place.and_then(|(node, at_us)| recording.stacks.get(&node).filter(|(taken_us, _)| *taken_us >= at_us));
    lead.with(profile.into_iter().flat_map(|(_, text)| sources.waiting(&stacks::of_profile(text))))
}
