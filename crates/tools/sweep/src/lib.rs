//! Chooses the size of a sweep: a test that checks one property for many seeds or inputs.
//!
//! `cargo test` tries a few of them. With `FTQUEUE_DEEP=1`, as in `cargo xtask test --only sweeps`, the same programs try
//! all.
//!
//! ```
//! for seed in 0..sweep::size(5, 200) {
//!     assert!(seed < 200);
//! }
//! ```

/// The variable of the switch. Every value except `0` and the empty one turns it on.
pub const VARIABLE: &str = "FTQUEUE_DEEP";

/// Reports whether sweeps try all their inputs. Only then can a test demand that its seeds have met each rare case.
pub fn is_deep() -> bool {
    std::env::var_os(VARIABLE).is_some_and(|value| !value.is_empty() && value != "0")
}

/// Returns `quick` in a plain `cargo test`, and `deep` with the switch.
pub fn size<T>(quick: T, deep: T) -> T {
    if is_deep() { deep } else { quick }
}

/// Returns the first input and each `step`-th after it in a plain `cargo test`, and all inputs with the switch.
pub fn sample<T>(step: usize, inputs: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    inputs.into_iter().step_by(size(step, 1))
}
