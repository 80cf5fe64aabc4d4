//! The building blocks of views.
//!
//! Each text, condition and click handler has one boxed type, whatever it depends on. The framework generates code for
//! every type, so this keeps the page small.

use leptos::prelude::*;
use model::Model;
use model::state::panel::Panel;
use page_protocol::Request;
use raft_core::Instant;
use shell::host::{model, send};
use shell::signals::signals;

/// A text that updates itself.
pub type Text = Box<dyn FnMut() -> String + Send>;
/// A condition that updates itself.
pub type Flag = Box<dyn FnMut() -> bool + Send>;

/// Evaluates `look` again whenever `version` or another signal that it reads changes.
fn follow<T>(version: RwSignal<u64>, look: impl Fn(&Model) -> T + Send + 'static) -> Box<dyn FnMut() -> T + Send> {
    Box::new(move || {
        version.track();
        look(&model())
    })
}

/// Returns a text that depends on the cluster, and on any signal that it reads.
pub fn text(look: impl Fn(&Model) -> String + Send + 'static) -> Text {
    follow(signals().version, look)
}

/// Returns a condition that depends on the cluster, and on any signal that it reads.
pub fn flag(look: impl Fn(&Model) -> bool + Send + 'static) -> Flag {
    follow(signals().version, look)
}

/// Returns a text that depends on what the recorder has reported.
pub fn panel_text(look: impl Fn(&Panel) -> String + Send + 'static) -> Text {
    follow(signals().panel, move |model| look(model.panel()))
}

/// Returns a condition that depends on what the recorder has reported.
pub fn panel_flag(look: impl Fn(&Panel) -> bool + Send + 'static) -> Flag {
    follow(signals().panel, move |model| look(model.panel()))
}

/// Returns the value of a signal, or the default if its view is gone. A nested part of a removed view can be updated once more.
pub fn current<T: Default>(signal: impl Get<Value = T>) -> T {
    signal.try_get().unwrap_or_default()
}

/// Returns an instant as the clock shows it, rounded to milliseconds.
pub fn clock(at: Instant) -> String {
    trace::seconds(at)
}

/// Returns a click handler.
pub fn act(act: impl Fn() + 'static) -> Box<dyn FnMut(web_sys::MouseEvent)> {
    Box::new(move |_| act())
}

/// Returns a click handler that sends a request to the recorder.
pub fn request(request: impl Fn() -> Request + 'static) -> Box<dyn FnMut(web_sys::MouseEvent)> {
    act(move || send(request()))
}

/// Returns an event handler.
pub fn on<E: 'static>(then: impl Fn(E) + 'static) -> Box<dyn FnMut(E)> {
    Box::new(then)
}

/// Returns the value of `aria-pressed`.
pub fn pressed(is_pressed: bool) -> String {
    is_pressed.to_string()
}

/// An item of a list. While its key stays the same, its element stays too, so a person who is about to press it presses
/// the right one.
pub struct Item {
    key: String,
    view: Box<dyn FnOnce() -> AnyView + Send>,
}

/// Returns an item. `key` must change when its content changes.
pub fn item<V: IntoView + 'static>(key: String, view: impl FnOnce() -> V + Send + 'static) -> Item {
    Item { key, view: Box::new(move || view().into_any()) }
}

/// A list that depends on what the recorder has reported.
pub fn panel_list(items: impl Fn(&Panel) -> Vec<Item> + Send + 'static) -> AnyView {
    let version = signals().panel;
    list(Box::new(move || {
        version.track();
        items(model().panel())
    }))
}

/// A list that depends on the signals that it reads.
pub fn list(items: Box<dyn Fn() -> Vec<Item> + Send>) -> AnyView {
    view! { <For each=items key=|item| item.key.clone() children=|item: Item| (item.view)() /> }.into_any()
}

/// A button that sends a request to the recorder. Tests find it by `name`.
#[component]
pub fn RequestButton(
    /// The value of `data-do`.
    name: String,
    /// Its text.
    #[prop(into)]
    label: String,
    /// Its tooltip.
    #[prop(into, optional)]
    title: String,
    /// The request.
    does: Request,
) -> impl IntoView {
    view! {
        <button data-do=name title=title on:click=request(move || does.clone())>
            {label}
        </button>
    }
}

/// A node in a list of choices.
pub fn node_option(id: raft_core::NodeId) -> Item {
    item(id.0.to_string(), move || {
        view! { <option value=id.0.to_string()>{id.to_string()}</option> }
    })
}
