//! The dialog *Copy picture*: one episode or the logs as a picture for homework. The recorder paints it.

use cluster::codec;
use js_sys::{Array, Object, Promise, Reflect};
use leptos::html::Canvas;
use leptos::prelude::*;
use trace::protocol::{PictureOf, PictureRequest, Question};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;
use web_sys::{CanvasRenderingContext2d, Event, HtmlCanvasElement};

use super::dialog;
use super::widgets::{self, act, flag, text};
use crate::control::app::app;
use crate::control::browser;

/// The id of the dialog.
const DIALOG: &str = "picture-dialog";
/// The most episodes that are offered.
const EPISODES_MAX: usize = 12;

#[wasm_bindgen]
extern "C" {
    type ClipboardItem;
    #[wasm_bindgen(constructor, catch)]
    fn new(parts: &Object) -> Result<ClipboardItem, JsValue>;

    #[wasm_bindgen(js_name = createImageBitmap)]
    fn create_image_bitmap(file: &JsValue) -> Promise;
}

#[derive(Clone, Copy, Default)]
struct Pictures {
    subjects: RwSignal<Vec<PictureOf>>,
    chosen: RwSignal<usize>,
    /// What has become of the last request.
    outcome: RwSignal<String>,
    has_picture: RwSignal<bool>,
}

thread_local! {
    static PICTURES: Pictures = Pictures::default();
    /// The name and the file of the shown PNG.
    static FILE: std::cell::RefCell<Option<(String, JsValue)>> = const { std::cell::RefCell::new(None) };
}

fn pictures() -> Pictures {
    PICTURES.with(|pictures| *pictures)
}

/// Opens the dialog, with the last election.
pub(super) fn open() {
    let app = app();
    let story = app.shown_story();
    let episodes = story
        .episodes()
        .iter()
        .rev()
        .take(EPISODES_MAX)
        .map(|episode| PictureOf::Episode {
            title: episode.title.clone(),
            from: episode.began,
            until: episode.ended.unwrap_or_else(|| app.story_end()),
        });
    let subjects = [PictureOf::Election, PictureOf::Logs].into_iter().chain(episodes);
    pictures().subjects.set(subjects.collect());
    drop(story);
    choose(0);
    dialog::open(DIALOG);
}

fn choose(position: usize) {
    pictures().chosen.set(position);
    pictures().has_picture.set(false);
    request(false);
}

fn request(is_svg: bool) {
    let Pictures {
        subjects,
        chosen,
        outcome,
        ..
    } = pictures();
    let Some(of) = subjects.with_untracked(|all| all.get(chosen.get_untracked()).cloned()) else {
        return;
    };
    outcome.set(String::new());
    let answer = app().ask_about_shown(Question::Picture(codec::encode(&PictureRequest { of, is_svg })));
    browser::spawn(async move {
        if let Err(why) = JsFuture::from(answer).await {
            outcome.set(browser::error_text(&why));
        }
    });
}

/// The dialog.
#[component]
pub(super) fn PictureDialog() -> impl IntoView {
    let Pictures {
        subjects,
        chosen,
        outcome,
        has_picture,
    } = pictures();
    let canvas = NodeRef::<Canvas>::new();
    app().take_files(move |name, file| {
        let is_preview = name.ends_with(".picture.png");
        if let Some(canvas) = canvas.get_untracked().filter(|_| is_preview) {
            browser::spawn(show(canvas, name.replace(".picture.", "."), file.clone()));
        }
        is_preview
    });
    let name = |subject: &PictureOf| match subject {
        PictureOf::Election => "The last election".to_owned(),
        PictureOf::Logs => "The logs".to_owned(),
        PictureOf::Episode { title, from, .. } => format!("{} · {title}", widgets::clock(*from)),
    };
    let options = move || {
        let option = |(position, subject): (usize, &PictureOf)| view! { <option value=position.to_string()>{name(subject)}</option> };
        subjects.with(|all| all.iter().enumerate().map(option).collect_view())
    };
    let lacks_picture = move || flag(move |_| !has_picture.get());
    view! {
        <dialog id=DIALOG aria-labelledby="picture-title">
            <h2 id="picture-title">"Copy picture"</h2>
            <label class="row"><span>"What to show"</span>
                <select prop:value=text(move |_| chosen.get().to_string())
                    on:change=widgets::on(|event: Event| choose(event_target_value(&event).parse().unwrap_or_default()))>{options}</select>
            </label>
            <div class="picture-frame"><canvas node_ref=canvas role="img" aria-label="The picture" hidden=lacks_picture()></canvas></div>
            <p role="status">{text(move |_| outcome.get())}</p>
            <div class="dialog-buttons">
                <button data-do="copy-png" disabled=lacks_picture() on:click=act(|| browser::spawn(copy()))>"Copy PNG"</button>
                <button data-do="save-png" disabled=lacks_picture() on:click=act(save)>"Save PNG"</button>
                <button data-do="save-svg" disabled=lacks_picture() on:click=act(|| request(true))>"Save SVG"</button>
                <button on:click=act(|| dialog::close(DIALOG))>"Close"</button>
            </div>
        </dialog>
    }
}

/// Shows a PNG. The page's security policy allows no `img` of a blob.
async fn show(canvas: HtmlCanvasElement, name: String, file: JsValue) {
    FILE.set(Some((name, file.clone())));
    let drawn = JsFuture::from(create_image_bitmap(&file)).await.and_then(|bitmap| {
        let side = |name: &str| browser::get(&bitmap, name).as_f64().unwrap_or_default() as u32;
        canvas.set_width(side("width"));
        canvas.set_height(side("height"));
        let context: CanvasRenderingContext2d = canvas.get_context("2d")?.ok_or(JsValue::NULL)?.unchecked_into();
        // `drawImage` takes a bitmap like a canvas.
        context.draw_image_with_html_canvas_element(bitmap.unchecked_ref(), 0.0, 0.0)
    });
    match drawn {
        Ok(()) => pictures().has_picture.set(true),
        Err(why) => pictures().outcome.set(browser::error_text(&why)),
    }
}

fn save() {
    if let Some(Err(why)) = FILE.with_borrow(|file| file.as_ref().map(|(name, file)| browser::download(name, file))) {
        pictures().outcome.set(browser::error_text(&why));
    }
}

async fn copy() {
    let write = || {
        let (parts, file) = (Object::new(), FILE.with_borrow(|file| file.clone())?.1);
        Reflect::set(&parts, &"image/png".into(), &file).ok()?;
        let item = ClipboardItem::new(&parts).ok()?;
        // Only pages with a secure connection have a clipboard, and only they have its items.
        Some(browser::window().navigator().clipboard().write(&Array::of1(&item)))
    };
    let is_copied = match write() {
        Some(written) => JsFuture::from(written).await.is_ok(),
        None => false,
    };
    let outcome = if is_copied {
        "The picture is on the clipboard."
    } else {
        "The page may not use the clipboard. Save the picture instead."
    };
    pictures().outcome.set(outcome.to_owned());
}
