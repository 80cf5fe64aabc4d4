//! The step that a teacher is writing, and how the browser stores it and the draft.

use trace::protocol::{AnswerKind, Draft, DraftStep, Findings, Truth};

/// The version of the stored text, which is also its beginning.
const VERSION: &str = "1:";

/// A step that is not yet in the draft.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StepForm {
    /// The place of the step that it replaces.
    pub place: Option<usize>,
    /// What the teacher has entered.
    pub step: DraftStep,
    /// What is true at its instant.
    pub findings: Findings,
}

impl StepForm {
    /// Moves the step to an instant. Its texts stay, and so do the sentences that still fit.
    pub fn move_to(&mut self, findings: Findings) {
        let step = &mut self.step;
        let known = |text: &str| findings.sentences.iter().find(|it| it.text == text);
        let condition = known(&step.condition).filter(|it| it.truth != Truth::False);
        step.condition = condition
            .or(findings.sentences.first())
            .cloned()
            .unwrap_or_default()
            .text;
        step.choices.resize(step.choices.len().max(2), Default::default());
        for (_, sentence) in &mut step.choices {
            *sentence = known(&sentence.text).cloned().unwrap_or_default();
        }
        if findings.nodes.iter().all(|(phrase, _)| *phrase != step.right_nodes) {
            step.right_nodes = findings.nodes.first().cloned().unwrap_or_default().0;
        }
        step.lights.nodes.retain(|id| findings.members.contains(id));
        step.anchor = findings.anchor;
        self.findings = findings;
    }

    /// Returns the draft with this step. Choices without a text are left out.
    ///
    /// # Errors
    /// Says what the step still needs.
    pub fn added_to(&self, mut draft: Draft) -> Result<Draft, &'static str> {
        let mut step = self.step.clone();
        step.choices.retain(|(text, _)| !text.trim().is_empty());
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
        match self.place.and_then(|place| draft.steps.get_mut(place)) {
            Some(old) => *old = step,
            None => draft.steps.push(step),
        }
        Ok(draft)
    }
}

/// Returns a draft and its unfinished step as a text for the browser's storage.
pub fn stored(draft: &Draft, form: Option<&StepForm>) -> String {
    let form = form.map(|form| (form.place, &form.step, &form.findings));
    let bytes = postcard::to_allocvec(&(draft, form)).unwrap_or_default();
    VERSION.chars().chain(bytes.into_iter().map(char::from)).collect()
}

/// Returns what [`stored`] was given, or `None` if the text is damaged.
pub fn restored(text: &str) -> Option<(Draft, Option<StepForm>)> {
    let bytes = text
        .strip_prefix(VERSION)?
        .chars()
        .map(|letter| u8::try_from(letter).ok());
    let (draft, form): (_, Option<_>) = postcard::from_bytes(&bytes.collect::<Option<Vec<u8>>>()?).ok()?;
    Some((
        draft,
        form.map(|(place, step, findings)| StepForm { place, step, findings }),
    ))
}
