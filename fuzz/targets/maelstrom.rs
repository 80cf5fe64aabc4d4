//! Runs the fuzzer on [`fuzz::maelstrom`].

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| fuzz::maelstrom(bytes));
