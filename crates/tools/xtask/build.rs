//! Passes on the name of the target platform, in the spelling of cargo's environment variables.

fn main() {
    let target = std::env::var("TARGET").expect("cargo sets it");
    println!(
        "cargo::rustc-env=XTASK_TARGET={}",
        target.to_uppercase().replace('-', "_")
    );
    println!("cargo::rerun-if-changed=build.rs");
}
