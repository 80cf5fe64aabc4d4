//! Opens the page in the browser of the desktop.

/// Opens the address in the user's browser. If this fails, prints a line with the address instead of returning an
/// error.
pub fn open(address: &str) {
    if let Err(error) = open::that_detached(address) {
        eprintln!("the browser cannot be opened ({error}); open {address} yourself");
    }
}
