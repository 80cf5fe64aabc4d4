//! The list of the features.

use model::feature::Feature;

/// Writes the three functions that go through all features. A table of pointers would be simpler, but it would put the
/// code of all panels into the module of the first screen.
macro_rules! features {
    ($($views:ident $(, $state:ty)?;)*) => {
        /// Returns the state of each feature on a page that has just opened.
        pub fn states() -> Vec<Box<dyn Feature>> {
            vec![$($(Box::<$state>::default(),)?)*]
        }

        #[cfg(target_arch = "wasm32")]
        pub(crate) fn add_to_first_screen() {
            $($views::add_to_first_screen();)*
        }

        #[cfg(target_arch = "wasm32")]
        pub(crate) fn mount_panels() {
            $($views::mount_panels();)*
        }
    };
}

// Where several features add a view to the same place, the views come in this order.
features! {
    learn_views, learn::state::editor::Editor;
    rules_views, rules::state::RulesSheet;
    share_views;
    set_up_views, set_up::state::LogsSetup;
    what_if_views, what_if::state::Decision;
    why_views, why::state::Asking;
}
