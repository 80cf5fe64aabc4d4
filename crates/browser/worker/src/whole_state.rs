//! Fetches the functions for the whole state of a node. A site for visitors has them in a module of their own, which
//! makes the first visit faster.

use std::cell::Cell;

use node::run_loop::WholeState;

thread_local! {
    static FETCHED: Cell<Option<WholeState>> = const {
        Cell::new(if cfg!(feature = "split") { None } else { Some(WholeState::LINKED) })
    };
}

/// Returns the functions, if the Worker has them.
pub(crate) fn get() -> Option<WholeState> {
    FETCHED.get()
}

/// Fetches the functions unless the Worker has them. Reports whether it has them now.
pub(crate) async fn fetch() -> bool {
    FETCHED.set(linked().await.ok());
    get().is_some()
}

#[cfg(feature = "split")]
#[wasm_split_helpers::wasm_split(state, fallible)]
#[allow(improper_ctypes_definitions, improper_ctypes, reason = "both sides are of one compiler")]
fn linked() -> Result<WholeState, wasm_split_helpers::SplitLoaderError> {
    Ok(WholeState::LINKED)
}

/// Returns the functions. In development, one module contains everything.
#[cfg(not(feature = "split"))]
async fn linked() -> Result<WholeState, !> {
    Ok(WholeState::LINKED)
}
