//! How the page starts, and what a person has unfolded since.
//!
//! `start.js` finds both before the first frame, and writes them to the attributes `data-view` and `data-unfolded` of the root.

use model::state::folds::Unfolded;
use story::Tempo;
use web_sys::Url;

use super::browser;
use super::browser::site_storage::Store;

/// The name of the preset in the address.
const KEY: &str = "view";
/// Each pace with its stored name. The names `on` and `off` are those of the switch *Slow motion*.
pub const TEMPOS: [(Tempo, &str); 3] = [(Tempo::Reading, "on"), (Tempo::Quick, "quick"), (Tempo::Full, "off")];

/// How an address or a link opens the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Preset {
    /// Folded, at reading pace.
    Simple,
    /// Unfolded, at full speed.
    Workbench,
}

impl Preset {
    /// Returns the one with which the page was opened.
    pub fn of_document() -> Preset {
        match root().get_attribute("data-view").as_deref() {
            Some("workbench") => Preset::Workbench,
            _ => Preset::Simple,
        }
    }

    /// Reports whether the address asks for this preset.
    pub(crate) fn is_in_address(self) -> bool {
        let address = browser::window().location().href().and_then(|href| Url::new(&href));
        address.is_ok_and(|address| address.search_params().get(KEY).as_deref() == Some(self.name()))
    }

    /// Gives the document this preset.
    pub(crate) fn apply(self) {
        let _ = root().set_attribute("data-view", self.name());
    }

    /// Returns how fast this preset shows the consequences of a person's actions.
    pub fn tempo(self) -> Tempo {
        let stored = Store::Local.get(&self.slow_motion_key());
        let known = TEMPOS.iter().find(|(_, name)| Some(*name) == stored.as_deref());
        match (known, self) {
            (Some((tempo, _)), _) => *tempo,
            (None, Preset::Simple) => Tempo::Reading,
            (None, Preset::Workbench) => Tempo::Full,
        }
    }

    /// Stores the pace that a person wants with this preset.
    pub(crate) fn remember_tempo(self, tempo: Tempo) {
        Store::Local.set(&self.slow_motion_key(), TEMPOS[tempo as usize].1);
    }

    fn slow_motion_key(self) -> String {
        ["slow-motion-", self.name()].concat()
    }

    fn name(self) -> &'static str {
        match self {
            Preset::Simple => "simple",
            Preset::Workbench => "workbench",
        }
    }
}

/// Returns the parts that the document has unfolded.
pub fn unfolded() -> Unfolded {
    Unfolded::parse(&root().get_attribute("data-unfolded").unwrap_or_default())
}

/// Tells the style sheet which parts are unfolded.
pub(crate) fn show(unfolded: Unfolded) {
    let _ = root().set_attribute("data-unfolded", &unfolded.to_string());
}

/// Stores a person's choice for the next visit. A preset in the address would have priority, so it is removed.
pub fn remember(unfolded: Unfolded) {
    Store::Local.set("unfolded", &unfolded.to_string());
    browser::remove_fields(&[KEY]);
}

fn root() -> web_sys::Element {
    browser::document().document_element().expect("a document has a root")
}
