//! A timeline with its controls, the nodes at its playhead, and the lines of the selected mark.

use std::cell::Cell;
use std::rc::Rc;

use observed::Line;
use wasm_bindgen::prelude::*;
use web_sys::{Event, KeyboardEvent, PointerEvent, ResizeObserver, WheelEvent};

use super::action::Action;
use super::dom::{El, button, el, find, part, svg, translated};
use super::quotes;
use crate::protocol::{Frame, Gesture, Lines, NodeRow, Request, ShownEntry, Side};

/// A pointer that moves less than this many pixels clicks.
const CLICK_PX: f64 = 5.0;
/// How many lines the buttons of the file move.
const PAGE_LINES: u32 = 100;

fn selector(side: Side) -> &'static str {
    match side {
        Side::Theirs => ".theirs",
        Side::Ours => ".ours",
    }
}

/// Creates the parts of a timeline that are always there. `send` gets each gesture.
pub(super) fn create(side: Side, send: fn(Request)) -> El {
    let act = move |gesture| send(Request::View(side, gesture));
    let control = |sign: &str, name: &str, gesture| {
        let control = el("button").own(sign).label("aria-label", name).label("title", name);
        control.does(&Action::Send(Request::View(side, gesture)))
    };
    let real_time = el("input").attr("type", "checkbox").on("change", move |_: Event| {
        act(Gesture::RealTime(part(&format!("{} [type=checkbox]", selector(side))).get("checked").is_truthy()))
    });
    let controls = el("div.controls").with([
        el("div.group").with([
            control("‹", "Previous event", Gesture::Step(false)),
            control("›", "Next event", Gesture::Step(true)),
        ]),
        el("div.group").with([
            control("−", "Zoom out", Gesture::Zoom(2.0, None)),
            control("+", "Zoom in", Gesture::Zoom(0.5, None)),
            button("Whole run", &Action::Send(Request::View(side, Gesture::Fit))),
        ]),
        el("label").label("title", "Otherwise, quiet times are shortened.").with([real_time]).say("Real time"),
        el("p.now"),
    ]);
    let name = if side == Side::Theirs { "Timeline of the files" } else { "Timeline of our Raft" };
    let picture = el("div.picture").attr("role", "slider").attr("tabindex", "0").label("aria-label", name);
    let picture =
        listen(picture.attr("aria-valuemin", "0").attr("aria-valuemax", "1000").attr("aria-valuenow", "0"), act);
    let nodes =
        el("div.nodes").attr("tabindex", "0").attr("role", "region").label("aria-label", "The nodes at this instant");
    el("div").with([controls, picture, el("ul.key"), nodes])
}

fn listen(picture: El, act: impl Fn(Gesture) + Copy + 'static) -> El {
    let element = picture.0.clone();
    let resized = Closure::<dyn Fn()>::new(move || {
        if element.client_width() > 0 {
            act(Gesture::Resize(f64::from(element.client_width())));
        }
    });
    if let Ok(observer) = ResizeObserver::new(resized.into_js_value().unchecked_ref()) {
        observer.observe(&picture.0);
    }
    let element = picture.0.clone();
    let point = move |event: &web_sys::MouseEvent| {
        let corner = element.get_bounding_client_rect();
        (f64::from(event.client_x()) - corner.left(), f64::from(event.client_y()) - corner.top())
    };
    // Where the pressed pointer was last, and whether it has dragged.
    let drag = Rc::new(Cell::new(None::<(f64, bool)>));
    let (pressed, moved, element) = (drag.clone(), drag.clone(), picture.0.clone());
    let at_wheel = point.clone();
    picture
        .on("pointerdown", move |event: PointerEvent| {
            pressed.set((event.button() == 0).then_some((f64::from(event.client_x()), false)));
            let _ = element.set_pointer_capture(event.pointer_id());
        })
        .on("pointermove", move |event: PointerEvent| {
            let x = f64::from(event.client_x());
            if let Some((last, _)) =
                moved.get().filter(|(last, drags)| event.buttons() != 0 && (*drags || (x - last).abs() > CLICK_PX))
            {
                moved.set(Some((x, true)));
                act(Gesture::Pan(last - x));
            }
        })
        .on("pointerup", move |event: PointerEvent| {
            if let Some((_, false)) = drag.take() {
                let (x, y) = point(&event);
                act(Gesture::Click(x, y));
            }
        })
        .on("wheel", move |event: WheelEvent| {
            let px = if event.delta_mode() == WheelEvent::DOM_DELTA_PIXEL { 1.0 } else { 30.0 };
            // The plain wheel scrolls the panel around the picture.
            if event.ctrl_key() || event.meta_key() {
                act(Gesture::Zoom((event.delta_y() * px / 300.0).exp(), Some(at_wheel(&event).0)));
            } else if event.shift_key() || event.delta_x().abs() > event.delta_y().abs() {
                act(Gesture::Pan((event.delta_x() + event.delta_y()) * px));
            } else {
                return;
            }
            event.prevent_default();
        })
        .on("keydown", move |event: KeyboardEvent| {
            act(match event.key().as_str() {
                _ if event.ctrl_key() || event.meta_key() || event.alt_key() => return,
                "ArrowLeft" => Gesture::Step(false),
                "ArrowRight" => Gesture::Step(true),
                "Home" => Gesture::End(false),
                "End" => Gesture::End(true),
                "+" | "=" | "ArrowUp" => Gesture::Zoom(0.5, None),
                "-" | "ArrowDown" => Gesture::Zoom(2.0, None),
                "0" => Gesture::Fit,
                _ => return,
            });
            event.prevent_default();
        })
}

/// Returns the width that a timeline has now.
pub(super) fn width(side: Side) -> f64 {
    f64::from(part(&format!("{} .picture", selector(side))).0.client_width())
}

pub(super) fn show(side: Side, frame: &Frame) {
    let within = |name: &str| part(&format!("{} {name}", selector(side)));
    let ((width, height), (node, text)) = (frame.picture.size, &frame.event);
    let paths = frame.picture.paths.iter().map(|(class, outline)| svg("path").attr("class", class).attr("d", outline));
    let labels = frame.picture.labels.iter().map(|label| {
        let text = svg("text")
            .attr("class", &label.class)
            .attr("x", &label.at.0.to_string())
            .attr("y", &label.at.1.to_string());
        if label.class.starts_with("own") { text.own(&label.text) } else { text.say(&label.text) }
    });
    let drawing =
        svg("svg").attr("width", &width.to_string()).attr("height", &height.to_string()).attr("aria-hidden", "true");
    let said = format!("{} {node} {}", translated(&frame.at.0), translated(text));
    let picture = within(".picture").attr("aria-valuenow", &frame.at.1.to_string()).attr("aria-valuetext", &said);
    picture.cleared().with([drawing.with(paths).with(labels)]);
    within("[type=checkbox]").set("checked", frame.is_real_time);
    within(".now").cleared().with([el("span.num").say(&frame.at.0), el("b").own(node), el("span").say(text)]);
    let key = frame.picture.legend.iter().map(|(class, meaning)| el("li").attr("data-mark", class).say(meaning));
    within(".key").cleared().with(key);
    let heads = ["node"].into_iter().chain(frame.columns.iter().map(String::as_str)).map(|head| el("th").say(head));
    let heads = heads.chain(frame.indexes.iter().map(|index| el("th.index").own(&index.to_string())));
    let table = el("table")
        .with([el("tr").with(heads.map(|head| head.attr("scope", "col")))])
        .with(frame.nodes.iter().map(row));
    within(".nodes").shown(!frame.nodes.is_empty()).cleared().with([table]);
}

fn row(node: &NodeRow) -> El {
    let name = el("th").attr("scope", "row").own(&node.name);
    let cells = node.cells.iter().map(|cell| match cell.strip_circumfix('“', '”') {
        Some(name) => el("td").own(name),
        None => el("td").say(cell),
    });
    el("tr").with([name]).with(cells).with(node.entries.iter().map(|it| el("td.entry").with(it.iter().map(entry))))
}

fn entry(entry: &ShownEntry) -> El {
    let hue = entry.term.map_or_default(|term| format!(".t{}", term % 5));
    let cell =
        el(&format!("span{hue}{}", if entry.is_committed { ".committed" } else { "" })).attr("title", &entry.command);
    cell.with([el("b").own(&entry.term.map_or("?".to_owned(), |term| term.to_string()))]).own(" ").own(&entry.command)
}

pub(super) fn show_lines(lines: &Lines) {
    let message = part(".file-message").shown(!lines.original.is_empty());
    message.cleared().with(quotes::all(&lines.original));
    let (first, last) = lines.numbers;
    let turn = |label: &str, number: u32, is_possible: bool| {
        let line = Line { number: number.clamp(1, last.max(1)), ..lines.middle };
        button(label, &Action::Send(Request::Lines(line))).attr("aria-disabled", &(!is_possible).to_string())
    };
    let focused = find(".file-head button:focus").map(|it| it.0.next_element_sibling().is_some());
    part(".file-head").cleared().with([
        el("b").own(&lines.name),
        turn("Earlier lines", lines.middle.number.saturating_sub(PAGE_LINES), first > 1),
        turn("Later lines", lines.middle.number + PAGE_LINES, first + (lines.texts.len() as u32) <= last),
    ]);
    if let Some(is_first) = focused {
        part(if is_first { ".file-head button" } else { ".file-head button:last-child" }).focus();
    }
    let rows = (first..).zip(&lines.texts).map(|(number, text)| {
        let line = Line { number, ..lines.middle };
        let row = el(if Some(line) == lines.selected { "p.chosen" } else { "p" });
        let row = if line == lines.middle { row.attr("data-middle", "") } else { row };
        row.with([el("span").own(&number.to_string()), el("code").own(text)])
    });
    let list = part(".file-lines").cleared().with(rows).0;
    if let Some(middle) = find("[data-middle]") {
        let offset = middle.0.get_bounding_client_rect().top() - list.get_bounding_client_rect().top();
        list.set_scroll_top(list.scroll_top() + offset as i32 - list.client_height() / 3);
    }
}
