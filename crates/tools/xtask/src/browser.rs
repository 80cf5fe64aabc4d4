//! Opens the page in the browser of the desktop.

/// Reports whether this machine has a desktop, on which a browser can open a window.
pub fn has_desktop() -> bool {
    let is_set = |name: &str| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    cfg!(any(windows, target_os = "macos")) || is_set("WAYLAND_DISPLAY") || is_set("DISPLAY")
}

/// Opens the address in the user's browser. If this fails, prints a line with the address instead of returning an
/// error.
pub fn open(address: &str) {
    if let Err(error) = open::that_detached(address) {
        eprintln!("the browser cannot be opened ({error}); open {address} yourself");
    }
}
