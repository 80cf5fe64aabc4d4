//! Says which controls and marks the folded page adds to its stage: only those that are needed now.
//!
//! None of them takes room from a panel. A step of a lesson gets them by its lights, its question and the actions that
//! it allows, never by its words.

use page_protocol::{Area, LessonKind, LessonView, Permission, StagePart};
use raft_core::LogIndex;
use story::cluster::Cluster;

/// Returns the names of the needed parts, as the style sheet knows them. `lesson` is the open one.
pub fn needs(shown: &Cluster, lesson: Option<&LessonView>) -> Vec<&'static str> {
    let in_lesson = |test: &dyn Fn(&LessonView) -> bool| lesson.is_some_and(test);
    let lights = |area: Area| in_lesson(&|view| view.lights.area == Some(area));
    // A learner acts in a task, and may play with a situation.
    let acts = in_lesson(&|view| view.task.is_some() || view.about.kind == LessonKind::Situation);
    let is_challenge = in_lesson(&|view| view.about.kind == LessonKind::Challenge);
    // A challenge refuses all other actions, so their controls stay away.
    let score = lesson.and_then(|view| view.task.as_ref()?.score.as_ref());
    let allows = |action: Permission| score.is_some_and(|score| score.allowed.contains(&action));
    let is_free = lesson.is_none();
    // A dare has the ordinary stage, with its button Cut.
    let is_dare = in_lesson(&|view| view.dare().is_some());
    let has_cuts = shown.nodes().any(|node| !node.cut.is_empty());
    let mut statuses = shown.nodes().filter_map(|node| node.status.as_ref());
    let has_changed_members = statuses.any(|status| status.configuration_index > LogIndex::ZERO);
    let is_asking = in_lesson(&|view| view.open_question().is_some());
    let hides = |part: StagePart| in_lesson(&|view| view.hides(part));
    let parts = [
        ("lesson", !is_free),
        ("dare", is_dare),
        ("acts", acts),
        ("answer", is_asking),
        ("cuts", (is_free && has_cuts) || (acts && !is_challenge) || (allows(Permission::Links) && !is_dare)),
        ("members", (is_free && has_changed_members) || allows(Permission::Members)),
        ("load", lights(Area::Load)),
        ("verdict", lights(Area::Verdict) && !is_asking),
        ("no-logs", hides(StagePart::Logs)),
        ("no-terms", hides(StagePart::Terms)),
        ("no-counts", hides(StagePart::Counts)),
        ("no-roles", hides(StagePart::Roles)),
        ("no-timeline", hides(StagePart::Timeline)),
    ];
    let needed = parts.into_iter().filter(|(_, is_needed)| *is_needed);
    needed.map(|(name, _)| name).collect()
}

#[cfg(test)]
mod gallery_tests;

#[cfg(test)]
mod tests {
    use page_protocol::{QuestionView, ReplyView};
    use raft_core::NodeId;

    use super::*;

    #[test]
    fn controls_arrive_when_they_are_needed() {
        let mut cluster = Cluster::new((1..=3).map(NodeId));
        assert_eq!(needs(&cluster, None), [""; 0]);
        cluster.set(NodeId(1), |node| node.cut = vec![NodeId(2)]);
        assert_eq!(needs(&cluster, None), ["cuts"]);
    }

    #[test]
    fn a_step_gets_parts_by_its_lights_and_its_question_and_not_by_its_words() {
        let of = |view: &LessonView| needs(&Cluster::new((1..=3).map(NodeId)), Some(view));
        let mut view = LessonView {
            captions: vec!["Timeline, Inspector, Start load, Add node, Rules".to_owned()],
            ..LessonView::default()
        };
        assert_eq!(of(&view), ["lesson"]);
        view.lights.area = Some(Area::Load);
        assert_eq!(of(&view), ["lesson", "load"]);
        view.lights.area = Some(Area::Verdict);
        view.question = Some(QuestionView::default());
        assert_eq!(of(&view), ["lesson", "answer"]);
        view.question.as_mut().unwrap().reply = Some(ReplyView::default());
        assert_eq!(of(&view), ["lesson", "verdict"]);
    }
}
