//! The simulator produces the same runs natively and in WebAssembly.

use sim::{Scenario, ScenarioOptions, run};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test;

/// The hashes of each seed's run: of all events, and of the state at the end. They change with the behaviour of nodes
/// and with the scenarios that seeds draw. The native test then prints the new ones, which must also hold in
/// WebAssembly.
const HASHES: [(u64, u64); 20] = [
    (0xfbe3_8926_5a94_0600, 0xc64f_b656_c26a_7139),
    (0x1ec7_2463_cc69_a399, 0x0881_1867_df70_ff1b),
    (0xad63_2830_9c3a_8056, 0x64b3_7563_d880_ca0f),
    (0x4290_2be1_d479_5a80, 0x2205_b59d_ea64_4703),
    (0x85ad_47b6_0901_5ce8, 0x170c_3ef1_b8ed_cbe5),
    (0xdffd_695d_8463_0471, 0x3c49_5a14_b81d_5229),
    (0x6ba1_8c97_fe29_d315, 0x4638_841f_5993_0efe),
    (0xbe84_109d_230d_2c67, 0x1b3b_f1d9_9106_83f1),
    (0x6be4_cbb8_a88e_9995, 0x32e8_a0b3_3b29_d95a),
    (0x2e21_9d6c_ba10_71ff, 0xc8da_5815_4bca_c228),
    (0xa74a_6329_dde4_7b57, 0x9116_6891_3844_c240),
    (0xc128_7225_e9aa_caba, 0x7291_66e6_a857_b654),
    (0x8c53_a531_db2e_fb96, 0xcc43_5f18_3381_f5c4),
    (0x0dfd_a9bf_732a_2126, 0x7db6_cf78_a3b5_76c2),
    (0xd7a7_3ef9_b6ca_1d7a, 0x2bd3_7ce9_c385_0c1e),
    (0xdf58_6e21_e078_b151, 0x1e39_3738_aa11_3a20),
    (0xc6b8_f111_94db_ec2e, 0x0440_a02a_7f64_3cc7),
    (0xd8fc_f129_90d0_073e, 0x152c_6d7c_f8cc_b40d),
    (0xa0d8_bfe5_e17e_fff8, 0xfa13_3315_d5ba_e1ec),
    (0x3f7b_b5cc_72f3_bb12, 0x375a_312b_9566_3890),
];

#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test)]
#[cfg_attr(not(target_arch = "wasm32"), test)]
fn twenty_seeds_are_the_same_runs_natively_and_in_wasm() {
    let options = ScenarioOptions { seconds: Some(5), ..ScenarioOptions::default() };
    let found: Vec<(u64, u64)> = (0..20)
        .map(|seed| run(&Scenario::drawn(seed, options), |_| true))
        .map(|outcome| (outcome.trace_hash, outcome.state_hash))
        .collect();
    assert_eq!(found, HASHES, "they are {found:#018x?} now");
}
