//! The simulator produces the same runs natively and in WebAssembly.

use sim::{Scenario, ScenarioOptions, run};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test;

/// The hashes of each seed's run: of all events, and of the state at the end. They change with the behaviour of nodes
/// and with the scenarios that seeds draw. The native test then prints the new ones, which must also hold in
/// WebAssembly.
const HASHES: [(u64, u64); 20] = [
    (0xfbcc_e111_24c4_4f26, 0x84a6_5ecd_0345_56f6),
    (0x6230_08ef_6736_d4c9, 0x5348_4da0_97fb_cc01),
    (0x8b29_e615_b2cd_07fb, 0x7296_6421_0a19_c206),
    (0xc501_4f7a_6512_5ca2, 0x4123_511f_c80a_24b9),
    (0xbec8_6494_2b64_3213, 0x629e_b82b_0742_a1f6),
    (0x5cf0_4a04_032b_e382, 0xfe41_4f85_3d39_1aac),
    (0x7835_2931_334e_4252, 0x6da4_a5b0_3b80_253d),
    (0xb354_8a93_c098_c5b4, 0xec61_8e27_5e5a_9363),
    (0xb516_54ab_455a_8eaa, 0x436c_adaa_c82e_d139),
    (0x11f8_eb27_906d_d36d, 0x96f5_7fa8_3460_21ab),
    (0x0ac0_65d3_8fe2_b034, 0x5790_3e25_6f0f_7169),
    (0x16f6_e1ce_8da6_5895, 0x0fee_c427_bcbd_c6a0),
    (0xeb3e_dec3_e53f_1c44, 0xd12d_108f_1166_2000),
    (0x2dae_8f55_638a_b20b, 0x0f8a_4fc9_01b1_83ea),
    (0x010d_d384_8d64_b92c, 0x877c_ae8d_315e_c1a4),
    (0x63c2_d017_3e26_5ac0, 0x03cb_69a8_019d_5dbc),
    (0x4136_680e_c666_8d96, 0x0ddc_2f18_b16f_f70f),
    (0xdd6c_8fa5_5042_7760, 0xd9a2_377a_e372_5f84),
    (0x0f94_929e_75d1_c4f8, 0xbcba_5af5_aac5_420e),
    (0xb6ad_0529_e510_dbf2, 0xb71f_1075_ed33_a7b5),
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
