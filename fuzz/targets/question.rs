//! Runs the fuzzer on [`fuzz::question`].

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| fuzz::question(bytes));
