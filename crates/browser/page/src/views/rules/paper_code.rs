//! Names the function that carries out the chosen line of the paper, and shows its source.

use leptos::prelude::*;

use crate::shell::browser::{self, site_files};
use crate::state::rules::excerpt::{CodeLine, Excerpt};
use crate::state::rules::paper::Line;
use crate::views::common::dialog;
use crate::views::common::widgets::{act, flag, text};

const DIALOG: &str = "code-dialog";

/// The file with the functions, or why it is missing. It is `None` until the server has answered.
type File = ArcRwSignal<Option<Result<String, &'static str>>>;

thread_local! {
    static FILE: File = File::default();
}

/// Returns the file with the functions, and fetches it unless it has arrived.
pub(crate) fn excerpts() -> File {
    let file = FILE.with(File::clone);
    if !matches!(*file.read_untracked(), Some(Ok(_))) {
        browser::spawn(async {
            let text = site_files::text("paper-code.txt")
                .await
                .ok_or("The code did not arrive. Check the connection and try again.");
            FILE.with(|file| file.set(Some(text)));
        });
    }
    file
}

/// The button with the function's name, and its dialog. The functions are fetched when a person first chooses a line.
pub(crate) fn code_of(chosen: RwSignal<Option<Line>>) -> impl IntoView {
    Effect::new(move || drop(chosen.with(Option::is_some).then(excerpts)));
    let functions = Memo::new(move |_| {
        let found = FILE.with(|file| {
            Some(Excerpt::find_all(
                file.read().as_ref()?.as_ref().ok()?,
                &chosen.get()?.name,
            ))
        });
        found.unwrap_or_default()
    });
    let first_name = move || functions.with(|all| all.first().map(|it| it.function.clone()).unwrap_or_default());
    let label = text(|_| {
        FILE.with(|file| file.read().as_ref()?.as_ref().err().copied())
            .unwrap_or("Show the code")
            .to_owned()
    });
    let show = act(|| {
        dialog::open(DIALOG);
        scroll_to_mark();
    });
    view! {
        <button class="paper-code" data-do="show-code" aria-haspopup="dialog" disabled=flag(move |_| functions.with(Vec::is_empty)) on:click=show>
            <span>{label}</span>" "<code data-own-text="" translate="no">{first_name}</code>
        </button>
        <dialog id=DIALOG aria-labelledby="code-title">
            <h2 id="code-title" data-own-text="">{move || chosen.get().map(|line| line.sentence).unwrap_or_default()}</h2>
            <p class="hint">"The nodes on this page run this code. The marked lines carry out the rule."</p>
            <div class="source" role="group" aria-label="Source code" tabindex="0" autofocus>
                <div lang="en" translate="no" data-own-text="">{move || functions.get().into_iter().map(function).collect_view()}</div>
            </div>
            <div class="dialog-buttons"><button on:click=act(|| dialog::close(DIALOG))>"Close"</button></div>
        </dialog>
    }
}

/// Returns a whole function with its marked lines.
pub(crate) fn function(Excerpt { file, lines, .. }: Excerpt) -> impl IntoView {
    view! { <p class="file">{file}</p><pre>{lines.into_iter().map(code_line).collect_view()}</pre> }
}

fn code_line(
    CodeLine {
        number,
        text,
        is_marked,
    }: CodeLine,
) -> impl IntoView {
    let is_comment = text.trim_start().starts_with("//");
    view! { <span class:marked=is_marked class:comment=is_comment data-number=number.to_string()>{text + "\n"}</span> }
}

/// Scrolls the marked lines into the upper part of the source. Only the source moves.
fn scroll_to_mark() {
    if let (Some(source), Some(mark)) = (
        browser::find("#code-dialog .source"),
        browser::find("#code-dialog .marked"),
    ) {
        let frame = source.get_bounding_client_rect();
        let below_top = mark.get_bounding_client_rect().top() - frame.top();
        source.scroll_by_with_x_and_y(0.0, below_top - frame.height() / 4.0);
    }
}
