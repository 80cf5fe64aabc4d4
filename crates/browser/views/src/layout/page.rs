//! Puts every view in its place in the document.

use leptos::mount::mount_to;
use leptos::prelude::*;
use model::Command;
use model::state::folds::Part;
use shell::host::send;
use shell::language::translated;
use shell::sharing::link;
use shell::{address, browser, later_effects, script_api};

use super::frame::{self, WholePage};
use super::header::Header;
use super::side::Side;
use super::splitter::Splitters;
use crate::common::focus::SkipButton;
use crate::common::folding::{FoldButton, WorkbenchButton};
use crate::common::screen::Source;
use crate::common::{canvas, focus};
use crate::keys;
use crate::keys::key_help::KeyHelp;
use crate::later::{self, Place};
use crate::open_file::FileToOpen;
use crate::ring::lasso::Lasso;
use crate::ring::links::Partitions;
use crate::ring::members::{AddButtons, CancelChange, FixedMembersDialog, Memberships};
use crate::ring::notes::RingNotes;
use crate::ring::resting::RestingBeat;
use crate::ring::{Ring, RingFoot, StartAll, message_clicks, messages};
use crate::rules::guarantees::Guarantees;
use crate::settings::Settings;
use crate::settings::delete_dialogs::DeleteDialogs;
use crate::stage::{self, CornerCut, Counts, Episodes, StageFoot, Walls, You};
use crate::timeline::Timeline;
use crate::timeline::mode::ModePill;
use crate::timeline::runs::Runs;
use crate::timeline::toolbar::Toolbar;

/// The selector of a place, and the view that goes there.
pub(crate) type Mount = (&'static str, fn() -> AnyView);

/// Appends each view to its place.
pub fn mount_each(mounts: &[Mount]) {
    for &(selector, view) in mounts {
        if let Some(parent) = browser::find(selector) {
            mount_to(parent, view).forget();
        }
    }
}

/// Mounts all views, and starts what needs them: keys, scripts, the browser's history, and the recorder, which draws on
/// the timeline's canvas.
pub fn mount() {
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
        (".side", || view! { <Side /> }.into_any()),
        (".bar", || view! { <Toolbar /> }.into_any()),
        (".time-panel", || {
            view! {
                {(!frame::has_no_timeline()).then(|| view! { <ModePill /> }.into_any())}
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
                {later::slot(Place::OverPanels)}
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
            }
            .into_any()
        }),
    ];
    mount_each(&mounts);
    stage::start();
    messages::show_words();
    message_clicks::start();
    keys::install();
    focus::keep_in_panels();
    canvas::follow_system_colours();
    send(Command::StartRecorder);
    address::follow();
    frame::start();
    later::start_features();
    script_api::install();
    link().into_iter().for_each(|(kind, _)| send(Command::AwaitLink(kind)));
}
