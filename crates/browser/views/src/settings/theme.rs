//! The button for the theme: light, dark or the system's.

use leptos::prelude::*;
use shell::browser::site_storage::Store;
use shell::{browser, frames};

use crate::common::widgets::{act, text};

/// The key under which the browser stores the choice. `start.js` reads it before the first frame.
const KEY: &str = "theme";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Theme {
    System,
    Light,
    Dark,
}

impl Theme {
    fn name(self) -> &'static str {
        match self {
            Theme::System => "auto",
            Theme::Light => "light",
            Theme::Dark => "dark",
        }
    }

    fn next(self) -> Theme {
        match self {
            Theme::System => Theme::Light,
            Theme::Light => Theme::Dark,
            Theme::Dark => Theme::System,
        }
    }

    fn shown() -> Theme {
        let root = browser::document().document_element().expect("a document has a root");
        match root.get_attribute("data-theme").as_deref() {
            Some("light") => Theme::Light,
            Some("dark") => Theme::Dark,
            _ => Theme::System,
        }
    }

    fn show(self) {
        let root = browser::document().document_element().expect("a document has a root");
        let _ = match self {
            Theme::System => root.remove_attribute("data-theme"),
            Theme::Light | Theme::Dark => root.set_attribute("data-theme", self.name()),
        };
        Store::Local.set(KEY, self.name());
        // Canvases take their colours from the style sheet, so they must be drawn again.
        frames::touch();
    }
}

/// Switches to the next theme.
#[component]
pub(crate) fn ThemeButton() -> impl IntoView {
    view! {
        <button
            id="theme-button"
            title="Theme: light, dark or the system's (T)"
            aria-label=text(|_| format!("Theme: {}", Theme::shown().name()))
            on:click=act(|| Theme::shown().next().show())
        >
            {text(|_| {
                match Theme::shown() {
                    Theme::System => "◐",
                    Theme::Light => "☀",
                    Theme::Dark => "☾",
                }
                    .to_owned()
            })}
        </button>
    }
}
