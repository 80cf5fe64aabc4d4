//! Collects what the checks find, and decides whether it is a proof.

use std::collections::{BTreeMap, BTreeSet};

use crate::event::Node;
use crate::run::Run;
use crate::verdict::{Finding, Guarantee, Judgement, Observable, Verdict};

/// The first proof, or else the first suspicion, against each guarantee.
pub(super) struct Findings<'a> {
    pub(super) run: &'a Run,
    /// The guarantees about which the lines say anything.
    checked: BTreeSet<Guarantee>,
    found: BTreeMap<Guarantee, Judgement>,
    /// The length of the doubt with which the text of each suspicion begins, in bytes.
    doubt_bytes: BTreeMap<Guarantee, usize>,
    /// The highest term in which a node has lost its data. Raft promises nothing about the votes and entries up to this term.
    loss: Option<(u64, Node)>,
}

impl<'a> Findings<'a> {
    pub(super) fn new(run: &'a Run) -> Findings<'a> {
        Findings { run, checked: BTreeSet::new(), found: BTreeMap::new(), doubt_bytes: BTreeMap::new(), loss: None }
    }

    /// Notes that a line was held against a guarantee.
    pub(super) fn add_check(&mut self, guarantee: Guarantee) {
        self.checked.insert(guarantee);
    }

    /// Notes that a node has lost its data in this term, or in an unknown one.
    pub(super) fn add_loss(&mut self, node: Node, term: Option<u64>) {
        self.loss = self.loss.max(Some((term.unwrap_or(u64::MAX), node)));
    }

    pub(super) fn forget_losses(&mut self) {
        self.loss = None;
    }

    /// Returns a node whose lost data can explain a violation that concerns this term.
    pub(super) fn loss_in(&self, term: Option<u64>) -> Option<Node> {
        let loss = self.loss.filter(|(lost, _)| Some(*lost) >= term);
        loss.map(|(_, node)| node)
    }

    /// Notes that the events at these positions contradict a guarantee. `emptied` is a node whose lost data can explain that. Returns the
    /// judgement, if it is the first of its weight.
    pub(super) fn accuse(
        &mut self,
        guarantee: Guarantee,
        emptied: Option<Node>,
        positions: &[usize],
        text: impl FnOnce() -> String,
    ) -> Option<&mut Judgement> {
        let (run, evidence) = (self.run, &self.run.evidence);
        let is_inferred = evidence.all_messages_of.is_none() && positions.iter().any(|at| run.events[*at].is_inferred);
        let is_proof = !evidence.is_guessed && !is_inferred && emptied.is_none();
        let verdict = if is_proof { Verdict::Broken } else { Verdict::Unknown };
        if self.found.get(&guarantee).is_some_and(|first| first.verdict >= verdict) {
            return None;
        }
        let doubt = match emptied {
            _ if evidence.is_guessed => "The patterns are only guessed. Confirm them to judge this:".to_owned(),
            Some(node) => format!(
                "{} may have lost its data, and Raft promises nothing then. Otherwise this would break it:",
                run.name(node)
            ),
            None if is_inferred => {
                "A line lacks its term. With the node's previous term, this would break it:".to_owned()
            }
            None => String::new(),
        };
        let judgement = Judgement {
            guarantee,
            verdict,
            text: format!("{doubt} {}", text()).trim_start().to_owned(),
            finding: Some(finding(run, positions)),
        };
        self.doubt_bytes.insert(guarantee, doubt.len());
        self.found.insert(guarantee, judgement);
        self.found.get_mut(&guarantee)
    }

    /// Returns the judgement whose first line is that of this event.
    pub(super) fn found_at(&mut self, guarantee: Guarantee, position: usize) -> Option<&mut Judgement> {
        let line = self.run.events[position].line;
        let found = self.found.get_mut(&guarantee);
        found.filter(|found| found.finding.as_ref().is_some_and(|finding| finding.lines[0] == line))
    }

    /// Notes that a tester has seen a guarantee break. This confirms a suspicion.
    pub(super) fn add_testimony(&mut self, guarantee: Guarantee, position: usize, said: &str) {
        let (mut finding, mut text) = (finding(self.run, &[position]), format!("The tester reports: “{said}”"));
        if let Some(Judgement { verdict, text: own, finding: Some(earlier), .. }) = self.found.remove(&guarantee) {
            let said_at = finding.lines[0];
            finding = earlier;
            if finding.lines.len() < 4 {
                finding.lines.push(said_at);
            }
            let suspicion = || own[self.doubt_bytes[&guarantee]..].trim_start();
            text = match verdict {
                Verdict::Broken => own.clone(),
                // The tester proves that it is broken, but not who broke it.
                _ if self.run.evidence.is_guessed => {
                    finding.node = None;
                    ["Who broke it is only a guess:", suspicion(), &text].join(" ")
                }
                _ => format!("{} {text}", suspicion()),
            };
        }
        let judgement = Judgement { guarantee, verdict: Verdict::Broken, text, finding: Some(finding) };
        self.found.insert(guarantee, judgement);
    }

    /// Returns all proofs and suspicions.
    pub(super) fn into_found(self) -> impl Iterator<Item = Judgement> {
        self.found.into_values()
    }

    pub(super) fn judgement(&self, Observable { guarantee, missing, .. }: Observable) -> Judgement {
        self.found.get(&guarantee).cloned().unwrap_or_else(|| {
            let (verdict, text) = match self.checked.contains(&guarantee) {
                true => (Verdict::Held, ""),
                false => (Verdict::Unknown, missing),
            };
            Judgement { guarantee, verdict, text: text.to_owned(), finding: None }
        })
    }
}

/// Returns the place of the first of these events, with the lines of all.
pub(super) fn finding(run: &Run, positions: &[usize]) -> Finding {
    let first = &run.events[positions[0]];
    let mut lines: Vec<_> = positions.iter().map(|at| run.events[*at].line).collect();
    lines.dedup();
    Finding { at_us: first.at_us, node: first.node.map(|node| run.name(node).to_owned()), lines }
}
