//! The step that a teacher is writing, and how the browser stores it and the draft.

use page_protocol::{AnswerKind, Draft, DraftStep, Findings, Truth};
use raft_core::Instant;

/// The version of the stored text, which is also its beginning.
const VERSION: &str = "1:";

/// A step that is not yet in the draft.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StepForm {
    /// The position of the step that it replaces.
    pub position: Option<usize>,
    /// What the teacher has entered.
    pub step: DraftStep,
    /// What is true at its instant.
    pub findings: Findings,
    /// What [`Draft::run`] and [`Draft::start`] are with this step, if its instant is new. A reload ends the live run.
    pub run: Option<(String, Instant)>,
}

impl StepForm {
    /// Moves the step to an instant. Its texts stay, and so do the sentences that still fit.
    pub fn move_to(&mut self, findings: Findings) {
        let step = &mut self.step;
        let known = |text: &str| findings.sentences.iter().find(|sentence| sentence.text == text);
        let condition = known(&step.condition).filter(|sentence| sentence.truth != Truth::False);
        step.condition = condition.or(findings.sentences.first()).cloned().unwrap_or_default().text;
        step.choices.resize(step.choices.len().max(2), Default::default());
        for (_, sentence) in &mut step.choices {
            *sentence = known(&sentence.text).cloned().unwrap_or_default();
        }
        if findings.nodes.iter().all(|(phrase, _)| *phrase != step.right_nodes) {
            step.right_nodes = findings.nodes.first().cloned().unwrap_or_default().0;
        }
        step.lights.nodes.retain(|id| findings.members.contains(id));
        if step.anchor != findings.anchor {
            self.run = None;
        }
        step.anchor = findings.anchor;
        self.findings = findings;
    }

    /// Returns the draft with this step, however unfinished it is. Choices without a text are left out.
    pub fn placed_in(&self, mut draft: Draft) -> Draft {
        match self.position.and_then(|position| draft.steps.get_mut(position)) {
            Some(old) => *old = self.tidied(),
            None => draft.steps.push(self.tidied()),
        }
        if let Some(run) = self.run.clone() {
            (draft.run, draft.start) = run;
        }
        draft
    }

    fn tidied(&self) -> DraftStep {
        let mut step = self.step.clone();
        step.choices.retain(|(text, _)| !choice_parts(text).0.trim().is_empty());
        step
    }

    /// Returns the draft with this step, if the step is complete.
    ///
    /// # Errors
    /// Says what the step still needs.
    pub fn added_to(&self, draft: Draft) -> Result<Draft, &'static str> {
        let step = self.tidied();
        let has_choices = step.asks_for == Some(AnswerKind::Choice);
        if step.title.trim().is_empty() {
            return Err("Give the step a title.");
        } else if step.asks_for.is_some() && step.question.trim().is_empty() {
            return Err("Write the question.");
        } else if has_choices && (step.choices.len() < 2 || step.choices.iter().any(|(_, it)| it.text.is_empty())) {
            return Err("Write at least two choices, and pick a sentence for each.");
        } else if has_choices && step.choices.iter().all(|(_, it)| it.truth == Truth::False) {
            return Err("At least one choice needs a true sentence.");
        }
        Ok(self.placed_in(draft))
    }
}

/// Splits the text of a choice into what a learner picks, and the reply to that.
pub fn choice_parts(text: &str) -> (&str, &str) {
    text.split_once('\n').unwrap_or((text, ""))
}

/// Returns a draft and its unfinished step as a text for the browser's storage.
pub fn stored(draft: &Draft, form: Option<&StepForm>) -> String {
    // The run of the step comes last, where earlier releases neither write nor read anything.
    let run = form.and_then(|form| form.run.as_ref());
    let form = form.map(|form| (form.position, &form.step, &form.findings));
    let bytes = postcard::to_vec(&(draft, form, run)).unwrap_or_default();
    VERSION.chars().chain(bytes.into_iter().map(char::from)).collect()
}

/// Returns what [`stored`] was given, or `None` if the text is damaged.
pub fn restored(text: &str) -> Option<(Draft, Option<StepForm>)> {
    let bytes = text.strip_prefix(VERSION)?.chars().map(|letter| u8::try_from(letter).ok());
    let bytes = bytes.collect::<Option<Vec<u8>>>()?;
    let ((draft, form), rest): ((_, Option<_>), _) = postcard::take_from_bytes(&bytes).ok()?;
    let run = postcard::from_bytes(rest).unwrap_or_default();
    Some((draft, form.map(|(position, step, findings)| StepForm { position, step, findings, run })))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unfinished_step_is_stored_with_its_run_and_an_earlier_one_opens_without() {
        let draft = Draft { title: "Votes".to_owned(), ..Draft::default() };
        let mut form = StepForm { run: Some(("abc".to_owned(), Instant(7))), ..StepForm::default() };
        let (opened, unfinished) = restored(&stored(&draft, Some(&form))).unwrap();
        let whole = unfinished.unwrap().placed_in(opened);
        assert_eq!((&whole.title[..], &whole.run[..], whole.start), ("Votes", "abc", Instant(7)));

        form.run = None;
        let earlier = postcard::to_vec(&(&draft, Some((form.position, &form.step, &form.findings)))).unwrap();
        let earlier: String = VERSION.chars().chain(earlier.into_iter().map(char::from)).collect();
        assert_eq!(restored(&earlier), Some((draft, Some(form))));
    }
}
