//! Says which controls and panels of the workbench the simple layout shows: only those that are needed now.

use raft_core::LogIndex;
use trace::protocol::{Area, LIVE, LessonKind, LessonView};

use super::cluster::Cluster;

/// Returns the names of the needed parts, as the style sheet knows them. `lesson` is the open one.
pub fn needs(shown: &Cluster, lesson: Option<&LessonView>, has_other_rules: bool) -> Vec<&'static str> {
    let lights = |areas: &[Area]| lesson.is_some_and(|view| view.lights.area.is_some_and(|it| areas.contains(&it)));
    let in_lesson = |test: fn(&LessonView) -> bool| lesson.is_some_and(test);
    // A learner acts in a task, and may play with a situation.
    let acts = in_lesson(|view| view.task.is_some() || view.about.kind == LessonKind::Situation);
    let is_branch = shown.place.as_ref().is_some_and(|place| place.run != LIVE);
    let has_changed_members = shown
        .nodes()
        .filter_map(|node| node.status.as_ref())
        .any(|status| status.configuration_index > LogIndex::ZERO);
    let needs_time =
        lights(&[Area::Timeline]) || in_lesson(|view| view.question.as_ref().is_some_and(|it| it.between.is_some()));
    // Both take the same place.
    let needs_logs =
        !needs_time && (lights(&[Area::Logs, Area::Terms]) || in_lesson(|view| view.lights.entry.is_some()));
    let parts = [
        ("lesson", lesson.is_some()),
        ("cuts", acts || shown.nodes().any(|node| !node.cut.is_empty())),
        ("members", acts || (has_changed_members && lesson.is_none())),
        ("rules", has_other_rules || in_lesson(|view| view.about.is_ablated)),
        (
            "console",
            lesson.is_none() || acts || lights(&[Area::Console, Area::Queues]),
        ),
        ("logs", needs_logs),
        ("verdict", lights(&[Area::Verdict])),
        ("transport", is_branch && (lesson.is_none() || acts || needs_time)),
        (
            "recording",
            needs_time
                || (is_branch && (lesson.is_none() || in_lesson(|view| view.about.kind == LessonKind::Challenge))),
        ),
        ("episodes", !is_branch && !needs_time),
    ];
    parts
        .into_iter()
        .filter_map(|(name, is_needed)| is_needed.then_some(name))
        .collect()
}
