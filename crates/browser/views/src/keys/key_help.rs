//! The help dialog: the glossary, and the list of keys.

use leptos::prelude::*;

use crate::common::dialog::{KEYS as DIALOG, close};
use crate::common::widgets::act;
use crate::glossary::{Legend, WordList, WordPopover};

/// All keys with their effects, by the place of the focus.
const KEYS: &[(&str, &[(&str, &str)])] = &[
    (
        "Anywhere except in a text field",
        &[
            ("/", "go to the command line"),
            ("?", "show the marks and the keys"),
            ("F2", "explain the next word or mark of this panel; with Shift the previous one"),
            ("Y", "ask why: explains the value with the focus, or else the sentence"),
            ("Esc", "close what is open"),
        ],
    ),
    (
        "On the cluster and the timeline",
        &[
            ("1 – 9", "crash or restart that node"),
            ("Space", "stop time, or let it run"),
            ("G", "let 10 ms pass, then stop"),
            ("− +", "slower, faster"),
            ("0", "real time"),
            (", .", "previous event, next event"),
            ("E C X M V", "next election, commit, crash, message, violation; with Shift the previous one"),
            ("N", "next search result"),
            ("A D", "move the timeline back, forward"),
            ("W S", "zoom in, out"),
            ("F", "show the whole run"),
            ("L", "open or close the load generator"),
            ("O", "open the settings"),
            ("T", "next theme"),
        ],
    ),
    (
        "On a node",
        &[
            ("Enter, Space", "crash or restart it"),
            ("P", "pause or resume it"),
            ("I", "isolate it, or repair its links"),
            ("M", "open its card, like a right-click"),
            ("← →", "previous node, next node"),
        ],
    ),
    ("On a link", &[("Enter, Space", "cut it both ways, one way, the other way, then repair it")]),
    (
        "On the command line",
        &[
            ("Enter", "run the line"),
            ("Tab", "complete"),
            ("↑ ↓", "earlier lines, later lines"),
            ("Esc", "clear the line"),
        ],
    ),
    (
        "On the picture of the timeline",
        &[
            ("drag, ← →", "show another instant"),
            ("Ctrl+wheel, ↑ ↓", "zoom in, out"),
            ("Page ↑ ↓", "one screen back, forward"),
            ("Home, End", "the beginning, the present"),
            ("Esc", "clear the selection, then return to the present"),
        ],
    ),
];

/// The dialog, the legend and the popover for words, all closed.
#[component]
pub(crate) fn KeyHelp() -> impl IntoView {
    view! {
        <dialog id="help-dialog" class="help" aria-labelledby="help-title">
            <h2 id="help-title" tabindex="-1" autofocus>
                "What you see"
            </h2>
            <WordList />
            <h2>"Keys"</h2>
            <div class="key-lists">
                {KEYS
                    .iter()
                    .map(|(area, keys)| {
                        view! {
                            <section>
                                <h3>{*area}</h3>
                                <dl>
                                    {keys
                                        .iter()
                                        .map(|(key, what)| {
                                            view! {
                                                <dt>
                                                    <kbd>{*key}</kbd>
                                                </dt>
                                                <dd>{*what}</dd>
                                            }
                                        })
                                        .collect_view()}
                                </dl>
                            </section>
                        }
                    })
                    .collect_view()}
            </div>
            <p class="hint">
                "Letters, digits and signs work while the cluster or the timeline has the focus: click into the panel first. The settings have a switch that turns them all off, including "
                <code>"/"</code> " and " <code>"?"</code> "."
            </p>
            <p class="hint">
                "Scripts can control the cluster with " <code>"window.ftqueue"</code>
                ": status(), submit(\"push 1 42\"), crash(3), restart(3), trace()."
            </p>
            <div class="dialog-buttons">
                <button on:click=act(|| close(DIALOG))>"Close"</button>
            </div>
        </dialog>
        <Legend />
        <WordPopover />
    }
}
