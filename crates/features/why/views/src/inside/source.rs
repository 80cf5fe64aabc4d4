//! Fetches the functions of the core that cards show, and draws their source.

use leptos::prelude::*;
use shell::browser::{self, site_files};
use why::state::excerpt::{CodeLine, Excerpt};

/// The file with the functions, or why it is missing. It is `None` until the server has answered.
type File = ArcRwSignal<Option<Result<String, &'static str>>>;

thread_local! {
    static FILE: File = File::default();
}

/// Returns the file with the functions, and fetches it unless it has arrived.
pub(super) fn excerpts() -> File {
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

/// Returns a whole function with its marked lines.
pub(super) fn function(Excerpt { file, lines, .. }: Excerpt) -> impl IntoView {
    view! {
        <p class="file">{file}</p>
        <pre>{lines.into_iter().map(code_line).collect_view()}</pre>
    }
}

fn code_line(CodeLine { number, text, is_marked }: CodeLine) -> impl IntoView {
    let is_comment = text.trim_start().starts_with("//");
    view! {
        <span class:marked=is_marked class:comment=is_comment data-number=number.to_string()>
            {text + "\n"}
        </span>
    }
}
