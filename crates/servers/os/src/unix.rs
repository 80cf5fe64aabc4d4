//! The calls that Linux and macOS share.

mod files;
mod processes;
mod signals;
mod sockets;

use std::env;
use std::fs::File;
use std::path::PathBuf;

pub use self::files::*;
pub use self::processes::*;
pub use self::signals::*;
pub use self::sockets::*;

/// Reports whether this process has the rights of root.
pub fn is_root() -> bool {
    nix::unistd::geteuid().is_root()
}

/// Returns the folder in which programs store the user's history.
pub fn state_folder() -> Option<PathBuf> {
    let folder = |name| env::var_os(name).map(PathBuf::from).filter(|folder| !folder.is_empty());
    folder("XDG_STATE_HOME").or_else(|| Some(folder("HOME")?.join(".local/state")))
}

/// Reports whether this process has a terminal, even if its output goes elsewhere.
pub fn has_terminal() -> bool {
    File::open("/dev/tty").is_ok()
}

/// Lets the terminal interpret escape codes. Reports whether it does. Only the consoles of Windows need this.
pub fn enable_escape_codes() -> bool {
    true
}

/// Returns a word as a person must type it into a shell of this system.
pub fn quote(word: &str) -> String {
    shlex::try_quote(word).map_or_else(|_| word.to_owned(), |quoted| quoted.into_owned())
}
