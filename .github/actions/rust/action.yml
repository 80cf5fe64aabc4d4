name: Rust
description: Installs the Rust that the project was tested with, and lets all later steps use it

inputs:
  toolchain:
    description: Another version or channel
    default: "1.100.1"

runs:
  using: composite
  steps:
    # The variable has priority over rust-toolchain.toml, which lets people keep the Rust that they have.
    - shell: bash
      env:
        TOOLCHAIN: ${{ inputs.toolchain }}
      run: |
        rustup toolchain install "$TOOLCHAIN" --no-self-update --profile minimal \
          --component clippy,rustfmt --target wasm32-unknown-unknown
        echo "RUSTUP_TOOLCHAIN=$TOOLCHAIN" >> "$GITHUB_ENV"
