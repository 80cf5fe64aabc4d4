//! The way to the views that answer questions: the cards, *Why?*, *Set up logs*, *What if…*, *Copy link*, *Picture*, *Rules*,
//! *Learn* and its editor. The first screen needs none of them, so they arrive after it: see [`crate::views::layout::lazy_views`].
//!
//! Other views reach them only through [`call`] and [`slot`]. A direct call would put their code into the first screen's module.

use std::cell::RefCell;

use leptos::prelude::*;

/// What other views need of them.
#[derive(Clone, Copy)]
pub(crate) struct QuestionViews {
    pub(crate) open_logs: fn(),
    pub(crate) open_picture: fn(),
    pub(crate) open_licences: fn(),
    pub(crate) copy_link: fn(),
    pub(crate) save_page: fn(),
    /// Plays the shown run, which is edited or has lacked a rule, beside the same moves with Raft's own lines and all rules.
    pub(crate) compare_with_rule: fn(),
    /// Copies the link to that comparison for the won dare.
    pub(crate) copy_dare_link: fn(),
    /// What stands above the story of a run with a changed rule, and what stands below it.
    pub(crate) run_verdict: fn() -> AnyView,
    pub(crate) run_actions: fn() -> AnyView,
    pub(crate) editor: fn() -> AnyView,
    /// The content of *Learn*.
    pub(crate) gallery: fn() -> AnyView,
    /// The next step for a visitor who returns, and that after a verdict.
    pub(crate) guide: fn() -> AnyView,
}

type Call = Box<dyn FnOnce(QuestionViews)>;

thread_local! {
    static VIEWS: ArcRwSignal<Option<QuestionViews>> = ArcRwSignal::new(None);
    /// The last thing that a person asked for before the views were there.
    static WAITING: RefCell<Option<Call>> = const { RefCell::new(None) };
}

/// Makes the views available.
pub(crate) fn provide(views: QuestionViews) {
    VIEWS.with(|signal| signal.set(Some(views)));
    if let Some(call) = WAITING.take() {
        call(views);
    }
}

/// Calls `then` now, or as soon as the views are there.
pub(crate) fn call(then: impl FnOnce(QuestionViews) + 'static) {
    match VIEWS.with(GetUntracked::get_untracked) {
        Some(views) => then(views),
        None => WAITING.set(Some(Box::new(then))),
    }
}

/// Returns a place that is empty until the views are there.
pub(crate) fn slot(view: impl Fn(QuestionViews) -> AnyView + Send + 'static) -> AnyView {
    (move || VIEWS.with(Get::get).map(|views| untrack(|| view(views)))).into_any()
}
