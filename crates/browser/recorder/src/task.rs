//! Runs long work in small steps, with its progress.
//!
//! The work is an async function that calls [`Yielder::pause`] now and then. The recorder resumes it when the nodes do not need the processor,
//! and cancels it by dropping the [`Task`].

use std::cell::Cell;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use page_protocol::Progress;

/// Interrupts a task and stores its progress.
#[derive(Debug, Default)]
pub struct Yielder {
    done: Cell<f64>,
    /// The progress at the start of the current part of the work.
    before: Cell<f64>,
}

impl Yielder {
    /// Returns the progress, from 0 to 1.
    pub fn done(&self) -> f64 {
        self.done.get()
    }

    /// Starts the next part of the work: [`Yielder::pause`] adds its progress to `before`.
    pub fn continue_from(&self, before: f64) {
        self.before.set(before);
    }

    /// Stores the progress and interrupts the task until it is resumed.
    pub async fn pause(&self, done: f64) {
        self.done.set(self.before.get() + done);
        let mut paused = false;
        std::future::poll_fn(|_| if std::mem::replace(&mut paused, true) { Poll::Ready(()) } else { Poll::Pending })
            .await;
    }
}

/// How many steps run at once when a task starts. Short tasks end within them, so the page never shows a progress bar for those.
const FIRST_STEPS: usize = 16;

/// Long work that runs in steps. Call [`Task::start`] once, then [`Task::resume`] until it returns the result.
pub struct Task<T> {
    /// Names the work in the progress bar, such as "the link".
    title: String,
    yielder: Rc<Yielder>,
    work: Pin<Box<dyn Future<Output = T>>>,
}

impl<T> Task<T> {
    /// Creates a task. `work` gets the yielder that it has to pause with.
    pub fn new<F: Future<Output = T> + 'static>(title: &str, work: impl FnOnce(Rc<Yielder>) -> F) -> Task<T> {
        let yielder = Rc::new(Yielder::default());
        let work = Box::pin(work(Rc::clone(&yielder)));
        Task { title: title.to_owned(), yielder, work }
    }

    /// Runs the first steps, or all steps if `whole`. Returns the result if the task is done.
    pub fn start(&mut self, whole: bool) -> Option<T> {
        let mut steps = 0..FIRST_STEPS;
        loop {
            let result = self.resume();
            if result.is_some() || (!whole && steps.next().is_none()) {
                return result;
            }
        }
    }

    /// Runs the task until its next pause. Returns the result if the task is done.
    pub fn resume(&mut self) -> Option<T> {
        run_step(self.work.as_mut())
    }

    pub(crate) fn title(&self) -> &str {
        &self.title
    }

    /// Returns the title and the progress for the page.
    pub fn progress(&self) -> Progress {
        Progress { title: self.title.clone(), percent: (self.yielder.done() * 100.0) as u32 }
    }
}

/// Runs the work until its next pause. Returns the result if it is done.
fn run_step<T>(work: Pin<&mut dyn Future<Output = T>>) -> Option<T> {
    match work.poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => Some(result),
        Poll::Pending => None,
    }
}

/// Runs the work to its end without interruption.
pub fn run_to_completion<T>(work: impl Future<Output = T>) -> T {
    let mut work = std::pin::pin!(work);
    loop {
        if let Some(result) = run_step(work.as_mut()) {
            return result;
        }
    }
}
