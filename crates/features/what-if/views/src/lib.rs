//! The views of *What if…*: its panel, two runs side by side, and the notice about a missing rule.

#![cfg(target_arch = "wasm32")]
// The component macro declares everything that it writes `pub`, whatever the component itself declares.
#![allow(unreachable_pub)]

mod button;
mod missing_rule;
mod panel;

use leptos::prelude::*;
use share_views::episode_link::Way;
use views::later::{self, Place, Task};
use views::layout::page::mount_each;

use self::button::WhatIfButton;
use self::missing_rule::MissingRule;
use self::panel::WhatIfPanel;
use self::panel::side_by_side::SideBySide;
pub use self::panel::without_rule;

/// Adds the button *What if…* and the notice to the first screen.
pub fn add_to_first_screen() {
    later::fill(Place::StageCorner, || view! { <WhatIfButton /> }.into_any());
    later::fill(Place::Notices, || view! { <MissingRule /> }.into_any());
    later::provide(Task::OpenWhatIf, button::open);
}

/// Mounts the panel and the comparison.
pub fn mount_panels() {
    mount_each(&[
        ("#future", || view! { <WhatIfPanel /> }.into_any()),
        ("#page", || view! { <SideBySide /> }.into_any()),
    ]);
    later::provide(Task::CompareWithRule, without_rule::compare_with_rule);
    later::provide(Task::CopyDareLink, without_rule::copy_dare_link);
    later::provide(Task::SaveDare, || without_rule::share_dare(Way::Page));
}
