//! Says which controls and panels of the workbench the simple layout shows: only those that are needed now.
//!
//! A step of a lesson needs what it lights, what its text names, and what a learner acts with.

use raft_core::LogIndex;
use trace::protocol::{ActionKind, Area, LIVE, LessonKind, LessonView, Level};

use super::cluster::Cluster;

/// The actions of a challenge that do not need the inspector.
const PLAIN_ACTIONS: [ActionKind; 5] = [
    ActionKind::Crash,
    ActionKind::Start,
    ActionKind::Pause,
    ActionKind::Links,
    ActionKind::Operations,
];

/// Returns the names of the needed parts, as the style sheet knows them. `lesson` is the open one, and `translated`
/// returns a label of the page in the language of that lesson.
pub fn needs(
    shown: &Cluster,
    lesson: Option<&LessonView>,
    has_other_rules: bool,
    translated: &dyn Fn(&str) -> String,
) -> Vec<&'static str> {
    let in_lesson = |test: &dyn Fn(&LessonView) -> bool| lesson.is_some_and(test);
    let lights = |area: Area| in_lesson(&|view| view.lights.area == Some(area));
    let text = lesson.map(text_of).unwrap_or_default();
    // Lesson files have no field for most of these parts, and those that people have shared rely on the labels.
    let names = |label: &str| lesson.is_some() && text.contains(&translated(label).to_lowercase());
    // A learner acts in a task, and may play with a situation.
    let acts = in_lesson(&|view| view.task.is_some() || view.about.kind == LessonKind::Situation);
    let is_challenge = in_lesson(&|view| view.about.kind == LessonKind::Challenge);
    // A challenge refuses all other actions, so their controls stay away.
    let score = lesson.and_then(|view| view.task.as_ref()?.score.as_ref());
    let allowed = || score.iter().flat_map(|score| &score.allowed).copied();
    let may = |action: ActionKind| acts && (!is_challenge || allowed().any(|it| it == action));
    let is_branch = shown.moment.as_ref().is_some_and(|moment| moment.run != LIVE);
    let mut statuses = shown.nodes().filter_map(|node| node.status.as_ref());
    let has_changed_members = statuses.any(|status| status.configuration_index > LogIndex::ZERO);
    let asks_for_instant = in_lesson(&|view| view.question.as_ref().is_some_and(|it| it.between.is_some()));
    let lights_logs = lights(Area::Logs) || lights(Area::Terms) || in_lesson(&|view| view.lights.entry.is_some());
    // The logs and the recorder's timeline take the same place.
    let time = asks_for_instant || lights(Area::Timeline) || is_challenge || (!lights_logs && names("Timeline"));
    let logs = !time && (lights_logs || (acts && names("Logs")));
    let inspector = names("Inspector") || allowed().any(|action| !PLAIN_ACTIONS.contains(&action));
    let console =
        may(ActionKind::Operations) || inspector || lights(Area::Console) || lights(Area::Queues) || names("Console");
    let is_free = lesson.is_none();
    let parts = [
        ("lesson", !is_free),
        ("acts", acts),
        (
            "cuts",
            may(ActionKind::Links) || (is_free && shown.nodes().any(|node| !node.cut.is_empty())),
        ),
        (
            "members",
            (is_free && has_changed_members) || allowed().any(|it| it == ActionKind::Members) || names("Add node"),
        ),
        ("rules", has_other_rules || names("Rules") && acts),
        ("console", is_free || console),
        ("inspector", inspector),
        ("tabs", inspector || names("Console")),
        ("questions", names("Why?")),
        ("load", names("Start load")),
        ("logs", logs),
        // The explanation below the logs uses words that the first lessons have yet to explain.
        (
            "why",
            logs && (acts || in_lesson(&|view| view.about.level != Level::FirstContact)),
        ),
        ("verdict", lights(Area::Verdict)),
        ("transport", is_branch && acts),
        ("recording", time),
        ("episodes", (is_free || !is_branch) && !time),
    ];
    let needed = parts.into_iter().filter(|(_, is_needed)| *is_needed);
    needed.map(|(name, _)| name).collect()
}

/// Returns everything that a step says, in small letters.
fn text_of(view: &LessonView) -> String {
    let question = view.question.iter().map(|question| &question.text);
    let task = view.task.iter().flat_map(|task| task.hint.iter().chain([&task.text]));
    let all = view.captions.iter().chain(question).chain(task);
    all.fold(String::new(), |all, text| all + " " + &text.to_lowercase())
}

#[cfg(test)]
mod gallery_tests;

#[cfg(test)]
mod tests {
    use raft_core::NodeId;

    use super::*;

    fn of(cluster: &Cluster, caption: Option<&str>) -> Vec<&'static str> {
        let lesson = caption.map(|caption| LessonView {
            captions: vec![caption.to_owned()],
            ..LessonView::default()
        });
        let german = |label: &str| label.replace("Inspector", "Inspektor");
        needs(cluster, lesson.as_ref(), false, &german)
    }

    #[test]
    fn controls_arrive_when_they_are_needed() {
        let mut cluster = Cluster::new((1..=3).map(NodeId));
        assert_eq!(of(&cluster, None), ["console", "episodes"]);
        cluster.set(NodeId(1), |node| node.cut = vec![NodeId(2)]);
        assert_eq!(of(&cluster, None), ["cuts", "console", "episodes"]);
    }

    #[test]
    fn a_step_gets_the_panels_that_it_names_in_its_language() {
        let cluster = Cluster::new((1..=3).map(NodeId));
        assert_eq!(of(&cluster, Some("Node 1 leads.")), ["lesson", "episodes"]);
        assert_eq!(of(&cluster, Some("Look at the timeline.")), ["lesson", "recording"]);
        assert!(of(&cluster, Some("Sieh im Inspektor nach.")).contains(&"inspector"));
    }
}
