//! Runs the fuzzer on [`fuzz::episode`].

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| fuzz::episode(bytes));
