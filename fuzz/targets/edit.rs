//! Runs the fuzzer on [`fuzz::edit`].

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| fuzz::edit(bytes));
