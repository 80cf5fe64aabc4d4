//! Builds the site as a hook of Trunk, after Trunk has written its own `index.html`.
//!
//! The site's document replaces that one, because only it has the security policy. `trunk serve` adds an inline script
//! that reloads the page after a change. The policy forbids inline scripts, so this one moves into a file.

use std::path::Path;

use anyhow::Result;
use site::files;

/// The file of the script that reloads the page.
const SCRIPT: &str = "trunk-reload.js";

/// Calls `build`, which writes the site into Trunk's `folder`, and keeps the script that reloads the page.
///
/// # Errors
/// `build` fails, or the disk does.
pub fn keep_reloading(folder: &Path, build: impl FnOnce() -> Result<()>) -> Result<()> {
    let index = folder.join("index.html");
    let script = files::read(&index).ok().and_then(|document| reload_script(&document));
    build()?;
    let Some(script) = script else { return Ok(()) };
    files::write(&folder.join(SCRIPT), &script)?;
    let end = format!("<script src=\"{SCRIPT}\"></script>\n</body>");
    files::write(&index, &files::read(&index)?.replace("</body>", &end))
}

/// Returns the inline script of Trunk's document, in a form that works as a file. `trunk build` adds none.
fn reload_script(document: &str) -> Option<String> {
    let (script, _) = document.split_once("<script>")?.1.split_once("</script>")?;
    // The policy forbids HTML from text. Trunk uses that only for the icon of a failed build.
    let lines = Vec::from_iter(script.lines().filter(|line| !line.contains(".innerHTML =")));
    // Trunk's server fills these in, but only in documents.
    let script = lines.join("\n").replace("'{{__TRUNK_ADDRESS__}}'", "location.host");
    Some(script.replace("{{__TRUNK_WS_BASE__}}", "/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_script_of_trunk_moves_into_a_file() {
        let ours = include_str!("../../../../www/index.html");
        assert_eq!(reload_script(ours), None);
        let added =
            "<script>open('{{__TRUNK_ADDRESS__}}', '{{__TRUNK_WS_BASE__}}');\nicon.innerHTML = '';</script></body>";
        assert_eq!(reload_script(&ours.replace("</body>", added)).unwrap(), "open(location.host, '/');");
    }
}
