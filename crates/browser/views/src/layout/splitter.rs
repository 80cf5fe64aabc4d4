//! The lines between panels. Only a person changes the size of a panel, by moving these lines. The sizes are stored for
//! the next visit.

use leptos::html::Div;
use leptos::prelude::*;
use shell::browser::site_storage::Store;
use shell::{browser, frames};
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, KeyboardEvent, PointerEvent};

use crate::common::widgets;

/// A line, and the size that it changes.
#[derive(Clone, Copy)]
pub(super) struct Splitter {
    /// The name of the size in the style sheet. The browser stores it under this key, and `start.js` reads it
    /// before the first frame.
    size: &'static str,
    label: &'static str,
    /// The panel that has this size.
    panel: &'static str,
    /// Whether it is a width, not a height.
    is_width: bool,
    /// Whether the panel is right of the line.
    is_behind: bool,
}

/// The line below the unfolded queue.
pub(super) const QUEUE: Splitter =
    Splitter { size: "queue", label: "Height of the queue", panel: ".commands", is_width: false, is_behind: false };

const SPLITTERS: [Splitter; 2] = [
    Splitter { size: "top", label: "Height of the cluster", panel: ".cluster", is_width: false, is_behind: false },
    Splitter {
        size: "side",
        label: "Width of the queue and the logs",
        panel: ".reading",
        is_width: true,
        is_behind: true,
    },
];

/// How far an arrow key moves a line, in pixels.
const STEP_PX: f64 = 16.0;

/// The lines below and beside the cluster.
#[component]
pub(crate) fn Splitters() -> impl IntoView {
    SPLITTERS.iter().map(|splitter| line(*splitter)).collect_view()
}

pub(super) fn line(splitter: Splitter) -> impl IntoView {
    let this = NodeRef::<Div>::new();
    let announce_size = move || {
        if let Some(line) = this.get_untracked() {
            let _ = line.set_attribute("aria-valuenow", &format!("{:.0}", splitter.px()));
        }
    };
    this.on_load(move |_| {
        browser::after(0, announce_size);
    });
    let moved = widgets::on(move |event: PointerEvent| {
        let is_held = this.get_untracked().is_some_and(|line| line.has_pointer_capture(event.pointer_id()));
        if is_held {
            splitter.drag(&event);
            announce_size();
        }
    });
    let pressed = widgets::on(move |event: PointerEvent| {
        if let Some(line) = this.get_untracked() {
            let _ = line.set_pointer_capture(event.pointer_id());
        }
    });
    let key = widgets::on(move |event: KeyboardEvent| {
        let on = match event.key().as_str() {
            "ArrowLeft" | "ArrowUp" => -STEP_PX,
            "ArrowRight" | "ArrowDown" => STEP_PX,
            "Enter" => 0.0,
            _ => return,
        };
        event.prevent_default();
        let px = splitter.px() + if splitter.is_behind { -on } else { on };
        splitter.set((on != 0.0).then_some(px));
        announce_size();
    });
    view! {
        <div
            node_ref=this
            class="splitter"
            data-size=splitter.size
            role="separator"
            tabindex="0"
            aria-label=splitter.label
            aria-orientation=if splitter.is_width { "vertical" } else { "horizontal" }
            aria-valuemin="0"
            aria-valuemax="4000"
            aria-valuenow="0"
            title="Drag to resize the panels; double-click to restore their sizes"
            on:focus=widgets::on(move |_: web_sys::FocusEvent| announce_size())
            on:pointerdown=pressed
            on:pointermove=moved
            on:keydown=key
            on:dblclick=widgets::act(move || {
                splitter.set(None);
                announce_size();
            })
        ></div>
    }
}

impl Splitter {
    fn panel(self) -> Option<web_sys::DomRect> {
        let panel = browser::document().query_selector(self.panel).ok()??;
        Some(panel.get_bounding_client_rect())
    }

    /// Returns the size of its panel in pixels.
    fn px(self) -> f64 {
        self.panel().map_or(0.0, |panel| if self.is_width { panel.width() } else { panel.height() })
    }

    fn drag(self, event: &PointerEvent) {
        let Some(panel) = self.panel() else { return };
        let (x, y) = (f64::from(event.client_x()), f64::from(event.client_y()));
        self.set(Some(match (self.is_width, self.is_behind) {
            (true, true) => panel.right() - x,
            (true, false) => x - panel.left(),
            (false, _) => y - panel.top(),
        }));
    }

    /// Sets and stores the size of its panel, or restores the original size if there is no number. The style sheet
    /// limits the size.
    fn set(self, px: Option<f64>) {
        let property = format!("--{}-px", self.size);
        let root = browser::document().document_element();
        let Some(root) = root.and_then(|root| root.dyn_into::<HtmlElement>().ok()) else {
            return;
        };
        if let Some(px) = px {
            let px = px.max(1.0).round();
            let _ = root.style().set_property(&property, &format!("{px}px"));
            Store::Local.set(self.size, &px.to_string());
        } else {
            let _ = root.style().remove_property(&property);
            Store::Local.remove(self.size);
        }
        frames::touch();
    }
}
