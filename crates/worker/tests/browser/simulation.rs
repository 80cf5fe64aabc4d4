//! The simulator produces the same runs natively and in WebAssembly.

use sim::{Scenario, ScenarioOptions, run};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test;

/// The hashes of each seed's run: of all events, and of the state at the end. They change with the behaviour of nodes
/// and with the scenarios that seeds draw. The native test then prints the new ones, which must also hold in
/// WebAssembly.
const HASHES: [(u64, u64); 20] = [
    (0xb759_2ba7_a888_2b7e, 0x4389_fa21_4dde_4a58),
    (0xd3b5_cfb3_ed63_4756, 0x8c0f_50eb_6664_4c20),
    (0x71d5_c131_c6b1_bc40, 0x7296_6421_0a19_c206),
    (0xfb2c_a4de_baf4_e675, 0x5207_4405_3c86_b79f),
    (0x8dcc_01f5_fb61_bb37, 0x41f4_2432_98e7_e510),
    (0x29f6_357b_e3e1_a839, 0x4abb_ec04_550c_5079),
    (0x305b_ba37_db84_e690, 0x0df3_1fef_0f2a_3e3e),
    (0x6075_407c_0e2f_5963, 0xd62b_cc94_b4fd_25f1),
    (0x3f01_10a1_f5c6_21fc, 0x1e22_eb3e_93a9_2c24),
    (0x11f8_eb27_906d_d36d, 0x96f5_7fa8_3460_21ab),
    (0x2fca_3005_d7e5_93e2, 0xd874_1424_083e_45d1),
    (0x432e_78ac_33fe_0232, 0xaa8e_b4d2_48d4_ce90),
    (0x0915_c602_1871_4039, 0xf1a6_f145_6902_d2e8),
    (0x53c6_7fd9_92aa_5f51, 0x5689_0005_7c8d_782f),
    (0xbee0_bca6_d7d8_fc6a, 0xe428_c9e2_a36f_46c5),
    (0x3ef0_0a7a_dcdc_24f0, 0x5c71_e464_f1ab_0398),
    (0x2e27_a86b_e5fc_317d, 0xf5d9_f407_9bd7_e078),
    (0xeac8_e63f_7049_cd99, 0xdc0b_3f7c_5fbe_64a5),
    (0xf18c_b9d3_3b2b_25a9, 0xbcba_5af5_aac5_420e),
    (0xbb17_f451_dc12_4904, 0xc5df_af6a_09ad_c02b),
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
