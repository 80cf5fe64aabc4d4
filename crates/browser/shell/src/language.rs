//! Loads the catalogue of the page's language, and changes the language. `start.js` chooses it for each visit.

use std::cell::OnceCell;

use js_sys::{Array, Promise};
use model::state::notices::Notice;
use translation::{Catalogue, Translator};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;
use web_sys::Url;

use super::browser::site_storage::Store;
use super::browser::{self, site_files};
use crate::host::{notify, show_notice};
use crate::recorder;

/// The name of the choice in the address and in the browser's storage.
const KEY: &str = "lang";
/// The language of the code. It needs no catalogue.
const ENGLISH: &str = "en";
/// How long the views wait for the catalogue before they appear in English, in wall milliseconds.
const PATIENCE_MS: i32 = 10_000;

type Translate = Box<dyn Fn(&str) -> String>;

thread_local! {
    /// A closure, so that the first module of the page can call the translator without containing its code.
    static TRANSLATE: OnceCell<Translate> = const { OnceCell::new() };
}

/// Returns a text in the page's language. Only texts outside of the document's body need this, such as those of a canvas.
pub fn translated(english: &str) -> String {
    TRANSLATE.with(|translate| translate.get().map_or_else(|| english.to_owned(), |translate| translate(english)))
}

/// Returns the code and the name of each language, as `index.html` lists them.
pub fn all() -> Vec<(String, String)> {
    let list = browser::find("html").and_then(|root| root.get_attribute("data-languages")).unwrap_or_default();
    let pairs = list.split(',').filter_map(|pair| pair.split_once('='));
    pairs.map(|(code, name)| (code.to_owned(), name.to_owned())).collect()
}

/// Fetches the catalogue for the page and the recorder. Returns `None` if the page stays English.
pub async fn load() -> Option<Translator> {
    let language = site_files::language();
    let wanted = address().ok().and_then(|address| address.search_params().get(KEY));
    if let Some(wanted) = wanted.filter(|wanted| !wanted.to_ascii_lowercase().starts_with(&language)) {
        notify(format!("The page has no language “{wanted}”. The settings list its languages."));
    }
    if language == ENGLISH {
        return None;
    }
    let path = format!("texts/{language}/page.txt");
    let Some(file) = fetch_in_time(&path).await else {
        stay_english(Notice::with_reload(
            "The translation did not load, so the page is in English. Check the connection and reload the page."
                .to_owned(),
        ));
        return None;
    };
    let catalogue = Catalogue::parse(&file).map_err(|error| {
        stay_english(Notice::plain(format!("The page is in English, because {path} has a mistake in {error}.")))
    });
    let translator = Translator::new(catalogue.ok()?);
    let shared = translator.clone();
    // If the optimizer saw that this is the only such closure, it would call it directly from the first module.
    let hidden: Translate = std::hint::black_box(Box::new(move |english| shared.text(english)));
    let _ = TRANSLATE.with(|translate| translate.set(hidden));
    recorder::send_catalogue(&file);
    Some(translator)
}

async fn fetch_in_time(path: &str) -> Option<String> {
    let arrived = Promise::new(&mut |resolve, _| {
        let path = path.to_owned();
        browser::spawn(async move {
            let _ = resolve.call1(&JsValue::NULL, &site_files::text(&path).await.into());
        });
    });
    let late = Promise::new(&mut |resolve, _| {
        browser::after(PATIENCE_MS, move || drop(resolve.call0(&JsValue::NULL)));
    });
    JsFuture::from(Promise::race(&Array::of2(&arrived, &late))).await.ok()?.as_string()
}

fn stay_english(notice: Notice) {
    if let Some(root) = browser::find("html") {
        root.set_lang(ENGLISH);
    }
    show_notice(notice);
}

fn address() -> Result<Url, JsValue> {
    Url::new(&browser::window().location().href()?)
}

/// Stores the choice of a language and reloads the page.
pub fn choose(code: &str) -> Result<(), JsValue> {
    Store::Local.set(KEY, code);
    let address = address()?;
    // The address wins over the stored choice, and replaces it in a browser that stores nothing.
    if Store::Local.get(KEY).as_deref() == Some(code) {
        address.search_params().delete(KEY);
    } else {
        address.search_params().set(KEY, code);
    }
    let history = browser::window().history()?;
    history.replace_state_with_url(&history.state()?, "", Some(&address.href()))?;
    browser::window().location().reload()
}
