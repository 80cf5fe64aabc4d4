//! Runs the fuzzer on [`fuzz::foreign_file`].

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| fuzz::foreign_file(bytes));
