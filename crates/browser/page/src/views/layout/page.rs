//! Puts every view in its place in the document.

use leptos::mount::mount_to;
use leptos::prelude::*;

use super::header::Header;
use super::side::Side;
use super::splitter::Splitters;
use crate::model::Command;
use crate::shell::host::send;
use crate::shell::language::translated;
use crate::shell::later_effects;
use crate::shell::learn::own_lessons;
use crate::shell::sharing::link;
use crate::shell::{address, browser, script_api};
use crate::state::folds::Part;
use crate::views::asking;
use crate::views::common::focus::SkipButton;
use crate::views::common::folding::{FoldButton, WorkbenchButton};
use crate::views::common::screen::Source;
use crate::views::common::{canvas, focus};
use crate::views::keys;
use crate::views::keys::key_help::KeyHelp;
use crate::views::learn::gallery::{self, Gallery};
use crate::views::ring::lasso::Lasso;
use crate::views::ring::links::Partitions;
use crate::views::ring::members::{AddButtons, CancelChange, FixedMembersDialog, Memberships};
use crate::views::ring::message_clicks;
use crate::views::ring::messages;
use crate::views::ring::notes::RingNotes;
use crate::views::ring::resting::RestingBeat;
use crate::views::ring::{Ring, RingFoot, StartAll};
use crate::views::rules::guarantees::Guarantees;
use crate::views::settings::Settings;
use crate::views::settings::delete_dialogs::DeleteDialogs;
use crate::views::share::FileToOpen;
use crate::views::share::embedding::{self, EmbedDialog, WholePage};
use crate::views::share::introduction::Introduction;
use crate::views::stage::{self, CornerCut, Counts, Episodes, StageFoot, Walls, You};
use crate::views::timeline::Timeline;
use crate::views::timeline::mode::ModePill;
use crate::views::timeline::runs::Runs;
use crate::views::timeline::toolbar::Toolbar;

/// The selector of a place, and the view that goes there.
pub(crate) type Mount = (&'static str, fn() -> AnyView);

/// Appends each view to its place.
pub(crate) fn mount_each(mounts: &[Mount]) {
    for &(selector, view) in mounts {
        if let Some(parent) = browser::find(selector) {
            mount_to(parent, view).forget();
        }
    }
}

/// Mounts all views, and starts what needs them: keys, scripts, the browser's history, and the recorder, which draws on
/// the timeline's canvas.
pub(crate) fn mount() {
    if let Some(starting) = browser::document().get_element_by_id("starting") {
        starting.remove();
    }
    later_effects::start(|sentence| translated(&sentence.claim.to_string()));
    let mounts: [Mount; 12] = [
        (".top", || {
            view! {
                <SkipButton label="Go to the next step" to=".guide button:not([hidden], [hidden] *)" or=".cluster" />
                <Header />
                <WorkbenchButton />
                <WholePage />
                <Introduction />
            }
            .into_any()
        }),
        (".tools", || {
            view! {
                <Partitions />
                <StartAll />
                <AddButtons />
            }
            .into_any()
        }),
        (".ring-stage", || {
            view! {
                <Memberships />
                <Lasso />
                <Walls source=Source::Page />
                <Ring />
                <RestingBeat />
                <You source=Source::Page />
                <Counts source=Source::Page />
            }
            .into_any()
        }),
        (".ring-space", || view! { <RingNotes /> }.into_any()),
        (".ring-foot", || {
            view! {
                <RingFoot />
                <CancelChange />
            }
            .into_any()
        }),
        (".cluster", || {
            view! {
                <CornerCut />
                <StageFoot />
            }
            .into_any()
        }),
        (".side", || {
            own_lessons::resume_editor();
            view! { <Side /> }.into_any()
        }),
        (".bar", || view! { <Toolbar /> }.into_any()),
        (".time-panel", || {
            view! {
                {(!embedding::has_no_timeline()).then(|| view! { <ModePill /> }.into_any())}
                <Runs />
                <FoldButton part=Part::Timeline title="Every event, the branches and the verdict" />
            }
            .into_any()
        }),
        (".timeline-body", || {
            view! {
                <Timeline />
                <Episodes />
            }
            .into_any()
        }),
        ("main", || {
            view! {
                <Gallery />
                <Splitters />
            }
            .into_any()
        }),
        ("#page", || {
            view! {
                <Settings />
                <KeyHelp />
                <Guarantees />
                <DeleteDialogs />
                <FixedMembersDialog />
                <FileToOpen />
                <EmbedDialog />
            }
            .into_any()
        }),
    ];
    mount_each(&mounts);
    stage::start();
    messages::show_words();
    asking::start();
    message_clicks::start();
    keys::install();
    focus::keep_in_panels();
    canvas::follow_system_colours();
    send(Command::StartRecorder);
    address::follow();
    embedding::start();
    gallery::start();
    script_api::install();
    link().into_iter().for_each(|(kind, _)| send(Command::AwaitLink(kind)));
}
