//! The places that features fill with views, and the tasks that they carry out.
//!
//! The kernel imports no feature, and most code of a feature arrives after the first screen. So a view reaches that
//! code only through [`slot`] and [`start`]. A direct call would put the code into the first screen's module.

use std::cell::RefCell;

use leptos::prelude::*;

/// A place among the kernel's views.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// Among the buttons of the top line.
    TopLine,
    /// In the corner of the stage.
    StageCorner,
    /// After the controls of the player.
    Player,
    /// Where the stage suggests the next step.
    Guide,
    /// After that, for the moves of a lesson.
    LessonGuide,
    /// In the head of the table of logs.
    LogTools,
    /// Among the notices.
    Notices,
    /// Above the list of sentences.
    AboveStory,
    /// Below that list.
    BelowStory,
    /// In place of that list.
    Lesson,
    /// Below the open lesson.
    BelowLesson,
    /// Over the large panels.
    OverPanels,
    /// Inside the gallery.
    Gallery,
}

/// Something that a key or a button starts, and that another part of the page carries out.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Task {
    /// Asks *Why?* about the value that has the focus, or else about the shown sentence.
    AskWhy,
    /// Shows the gallery *Learn*.
    OpenGallery,
    /// Shows the panel *What if…*.
    OpenWhatIf,
    /// Opens the dialog *Set up logs*.
    OpenLogs,
    /// Opens the dialog *Picture*.
    OpenPicture,
    /// Opens the licence notices.
    OpenLicences,
    /// Copies the link to the shown episode.
    CopyLink,
    /// Saves the page with what it shows.
    SavePage,
    /// Plays the shown run, which is edited or has lacked a rule, beside the same moves with all of Raft's rules.
    CompareWithRule,
    /// Copies the link to that comparison for the won dare.
    CopyDareLink,
    /// Saves that comparison as a page.
    SaveDare,
}

type Views = ArcRwSignal<Vec<fn() -> AnyView>>;
type Provided = (Task, fn());
type Waiting = Option<Box<dyn FnOnce()>>;

thread_local! {
    static PLACES: RefCell<Vec<(Place, Views)>> = const { RefCell::new(Vec::new()) };
    static TASKS: RefCell<Vec<Provided>> = const { RefCell::new(Vec::new()) };
    static AT_START: RefCell<Vec<fn()>> = const { RefCell::new(Vec::new()) };
    /// The last thing that a person asked for while the features were on their way. `None` once they have arrived.
    static ON_THE_WAY: RefCell<Option<Waiting>> = const { RefCell::new(Some(None)) };
}

fn views_at(place: Place) -> Views {
    PLACES.with_borrow_mut(|places| {
        if let Some((_, views)) = places.iter().find(|(known, _)| *known == place) {
            return views.clone();
        }
        let views = Views::default();
        places.push((place, views.clone()));
        views
    })
}

/// Adds a view to a place, after those that are there.
pub fn fill(place: Place, view: fn() -> AnyView) {
    views_at(place).write().push(view);
}

/// Returns the views of a place, also those that arrive later.
pub fn slot(place: Place) -> AnyView {
    let views = views_at(place);
    (move || views.get().into_iter().map(untrack).collect_view()).into_any()
}

/// Names the function that carries out a task.
pub fn provide(task: Task, carry_out: fn()) {
    TASKS.with_borrow_mut(|tasks| tasks.push((task, carry_out)));
}

/// Carries out a task now, or as soon as its code is there.
pub fn start(task: Task) {
    let find = move || TASKS.with_borrow(|tasks| tasks.iter().find(|(known, _)| *known == task).map(|(_, code)| *code));
    match find() {
        Some(carry_out) => carry_out(),
        None => when_loaded(move || find().into_iter().for_each(|carry_out| carry_out())),
    }
}

/// Calls `start` when the first screen is mounted, and the model takes commands.
pub fn at_start(start: fn()) {
    AT_START.with_borrow_mut(|all| all.push(start));
}

pub(crate) fn start_features() {
    AT_START.take().into_iter().for_each(|start| start());
}

/// Calls `then` now, or as soon as the panels of the features are there.
pub fn when_loaded(then: impl FnOnce() + 'static) {
    if ON_THE_WAY.with_borrow(Option::is_some) {
        ON_THE_WAY.set(Some(Some(Box::new(then))));
    } else {
        then();
    }
}

/// Notes that all features have arrived, and does what has waited for them.
pub fn finish_loading() {
    if let Some(Some(waiting)) = ON_THE_WAY.take() {
        waiting();
    }
}
