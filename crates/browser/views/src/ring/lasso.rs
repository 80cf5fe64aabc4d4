//! Lets a person draw a line around nodes. This cuts every link that the line crosses. The same line again repairs
//! them.

use std::cell::{Cell, RefCell};

use js_sys::Math;
use leptos::prelude::*;
use model::Command;
use model::state::ring::lasso::{Point, is_around};
use model::state::stage::halves;
use shell::browser;
use shell::host::{model, send};
use web_sys::{HtmlElement, PointerEvent};

use super::geometry::{ASPECT, centre_of};
use crate::ring;

/// The area in which a line can begin: the ring and the space around it.
const SPACE: &str = ".ring-space";
/// A press that moves less than this is a click, in pixels.
const CLICK_PX: f64 = 12.0;
/// The distance between two corners of the line, in pixels.
const CORNER_PX: f64 = 3.0;

/// Handles a pointer event. Places are measured on the stage, the first argument.
type PointerHandler = Box<dyn Fn(&HtmlElement, &PointerEvent)>;

/// A press on the ring, and its path.
struct Stroke {
    pointer: i32,
    /// The corners, as parts of the stage's width.
    line: Vec<Point>,
    /// Whether it has moved too far for a click.
    is_lasso: bool,
}

thread_local! {
    static STROKE: RefCell<Option<Stroke>> = const { RefCell::new(None) };
    /// Whether the last press drew a line. The click that follows must then be ignored.
    static HAS_DRAWN: Cell<bool> = const { Cell::new(false) };
}

/// The visible line. From now on, a person can draw one.
#[component]
pub(crate) fn Lasso() -> impl IntoView {
    let corners = RwSignal::new(String::new());
    if let (Some(space), Some(stage)) = (browser::find(SPACE), browser::find(".ring-stage")) {
        // Otherwise the browser would drag selected text.
        browser::on_before(&space, "dragstart", |event: web_sys::Event| event.prevent_default());
        let listen = |name: &str, then: PointerHandler| listen(&space, &stage, name, then);
        listen("pointerdown", Box::new(start_line));
        listen(
            "pointermove",
            Box::new(move |stage, event| {
                if let Some(line) = extend_line(stage, event) {
                    corners.set(line);
                }
            }),
        );
        listen(
            "pointerup",
            Box::new(move |_, event| {
                corners.set(String::new());
                finish_line(event);
            }),
        );
        listen(
            "pointercancel",
            Box::new(move |_, _| {
                corners.set(String::new());
                STROKE.take();
            }),
        );
    }
    view! {
        <svg class="lasso" viewBox=format!("0 0 1 {ASPECT}") aria-hidden="true">
            <polygon points=corners />
        </svg>
    }
}

/// Reports whether the current click only ends a line. Returns `true` once for each line.
pub(crate) fn has_drawn() -> bool {
    HAS_DRAWN.take()
}

/// Handles pointer events before links do, because these lie over the stage.
fn listen(space: &HtmlElement, stage: &HtmlElement, name: &str, then: PointerHandler) {
    let stage = stage.clone();
    browser::on_before(space, name, move |event: PointerEvent| then(&stage, &event));
}

fn start_line(stage: &HtmlElement, event: &PointerEvent) {
    HAS_DRAWN.set(false);
    let is_first = event.is_primary() && event.button() == 0;
    STROKE.set((is_first && !ring::is_within(event, ".you")).then(|| Stroke {
        pointer: event.pointer_id(),
        line: vec![point_of(stage, event)],
        is_lasso: false,
    }));
}

/// Adds a corner to the line. Returns all corners in the form of SVG, if there is a new one.
fn extend_line(stage: &HtmlElement, event: &PointerEvent) -> Option<String> {
    STROKE.with_borrow_mut(|stroke| {
        let stroke = stroke.as_mut().filter(|stroke| stroke.pointer == event.pointer_id())?;
        let (x, y) = point_of(stage, event);
        let (last_x, last_y) = *stroke.line.last()?;
        let moved_px = Math::hypot(x - last_x, y - last_y) * stage.get_bounding_client_rect().width();
        if moved_px < if stroke.is_lasso { CORNER_PX } else { CLICK_PX } {
            return None;
        }
        if !stroke.is_lasso {
            stroke.is_lasso = true;
            // The line may leave the ring and return.
            let _ = browser::find(SPACE).map(|space| space.set_pointer_capture(stroke.pointer));
        }
        stroke.line.push((x, y));
        let corners = stroke.line.iter().map(|(x, y)| format!("{x:.4},{y:.4}"));
        Some(corners.collect::<Vec<_>>().join(" "))
    })
}

/// Cuts the links that the finished line crosses, or repairs them if all of them are cut already.
fn finish_line(event: &PointerEvent) {
    let stroke = STROKE.take();
    let Some(stroke) = stroke.filter(|stroke| stroke.is_lasso && stroke.pointer == event.pointer_id()) else {
        return;
    };
    HAS_DRAWN.set(true);
    let model = model();
    let members = model.shown().members();
    let around: Vec<bool> = members.iter().map(|id| is_around(&stroke.line, centre_of(*id, members.len()))).collect();
    let crosses = |one: usize, other: usize| around[one] != around[other];
    let are_cut = {
        let cluster = model.shown();
        let mut crossed = (0..members.len()).flat_map(|one| (0..one).map(move |other| (one, other)));
        crossed.all(|(one, other)| {
            let is_cut = |from: usize, to: usize| cluster.is_cut(members[from], members[to]);
            !crosses(one, other) || is_cut(one, other) && is_cut(other, one)
        })
    };
    let wanted = |one, other| crosses(one, other).then_some(!are_cut);
    send(Command::ChangeLinks(halves::changes(model.shown(), &wanted)));
}

fn point_of(stage: &HtmlElement, event: &PointerEvent) -> Point {
    let around = stage.get_bounding_client_rect();
    (
        (f64::from(event.client_x()) - around.left()) / around.width(),
        (f64::from(event.client_y()) - around.top()) / around.width(),
    )
}
