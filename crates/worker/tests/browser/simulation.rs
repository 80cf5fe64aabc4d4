//! The simulator produces the same runs natively and in WebAssembly.

use sim::{Scenario, ScenarioOptions, run};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test;

/// The hashes of each seed's run: of all events, and of the state at the end. They change with the behaviour of nodes
/// and with the scenarios that seeds draw. The native test then prints the new ones, which must also hold in
/// WebAssembly.
const HASHES: [(u64, u64); 20] = [
    (0x4428_8498_76b7_9b8c, 0x7e29_aea7_b17e_8e9a),
    (0xc9ca_62d5_00a0_e592, 0x1fd7_b7ba_5aa4_48b1),
    (0x8b29_e615_b2cd_07fb, 0x7296_6421_0a19_c206),
    (0xc501_4f7a_6512_5ca2, 0x4123_511f_c80a_24b9),
    (0x36f5_186a_95b0_da6b, 0x35da_8752_c4ff_68e3),
    (0xa325_105c_50c5_b71c, 0x2456_ca51_0f7c_d538),
    (0xe544_8e11_619a_b5d1, 0xe820_aa92_7815_5a3a),
    (0xb354_8a93_c098_c5b4, 0xec61_8e27_5e5a_9363),
    (0x75b6_5eb0_3ce6_f115, 0x5f40_a3a3_6b8a_bcda),
    (0x1660_9e0c_17b9_48ae, 0x72be_5a59_7173_07f0),
    (0x7e0c_a0f6_6073_7e71, 0x2d71_766c_2cfd_6892),
    (0xa4c3_b135_c6f1_6140, 0x6c7e_07c8_387a_dc0a),
    (0xd6bf_61ff_389e_f380, 0x49a8_a628_94a6_e8d0),
    (0x2dae_8f55_638a_b20b, 0x0f8a_4fc9_01b1_83ea),
    (0xb746_4481_7398_8792, 0x9df3_da36_df13_d930),
    (0x63c2_d017_3e26_5ac0, 0x03cb_69a8_019d_5dbc),
    (0x4136_680e_c666_8d96, 0x0ddc_2f18_b16f_f70f),
    (0xbbf5_6b32_1419_db56, 0x95b6_42f9_8946_c7a8),
    (0xa71d_54d5_a129_8c59, 0x883a_ad19_19db_cc1a),
    (0x34a0_d8d8_0be4_d57b, 0xfc4f_492e_9c4c_ae32),
];

#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test)]
#[cfg_attr(not(target_arch = "wasm32"), test)]
fn twenty_seeds_are_the_same_runs_natively_and_in_wasm() {
    let options = ScenarioOptions {
        seconds: Some(5),
        ..ScenarioOptions::default()
    };
    let found: Vec<(u64, u64)> = (0..20)
        .map(|seed| run(&Scenario::drawn(seed, options), |_| true))
        .map(|outcome| (outcome.trace_hash, outcome.state_hash))
        .collect();
    assert_eq!(found, HASHES, "they are {found:#018x?} now");
}
