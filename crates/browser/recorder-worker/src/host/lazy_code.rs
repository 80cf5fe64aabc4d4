//! The way to the code that a replay does not need. A site for visitors has it in a module of its own, which `wasm_split` cuts off.

use recorder::Feature;
use wasm_bindgen::prelude::*;

use crate::features::features;
use crate::seed_search::run_with_other_seed;
use crate::verdict_search::{raft_events_without, search_verdict};

type Search = fn(&str, &str, &[u8], &[u8]) -> Result<Option<Vec<u8>>, String>;
type Entries = (fn() -> Vec<Box<dyn Feature>>, Search);

/// Returns the features of a recorder, unless their code does not arrive.
pub(crate) async fn load_features() -> Option<Vec<Box<dyn Feature>>> {
    link().await.ok().map(|(features, _)| features())
}

/// Carries out one job in the Worker of a search, for a page of this build. Returns its result, unless it posts its own reports.
///
/// # Errors
/// The code does not arrive, or the job fails.
#[wasm_bindgen]
#[allow(unreachable_pub, reason = "JavaScript calls it")]
pub async fn search(kind: String, build: String, state: Vec<u8>, job: Vec<u8>) -> Result<Option<Vec<u8>>, String> {
    console_error_panic_hook::set_once();
    let (_, search) = link().await.map_err(|why| format!("{why:?}"))?;
    search(&kind, &build, &state, &job)
}

fn all_features() -> Vec<Box<dyn Feature>> {
    recorder::with_file_requests(features())
}

fn carry_out(kind: &str, build: &str, state: &[u8], job: &[u8]) -> Result<Option<Vec<u8>>, String> {
    match kind {
        // The viewer sends the name of a rule in place of a build.
        "raft-events" => raft_events_without(build).map(Some),
        what_if::messages::SEARCHER => Ok(Some(run_with_other_seed(build, state, job))),
        _ => {
            search_verdict(build, job);
            Ok(None)
        }
    }
}

#[cfg(feature = "split")]
#[wasm_split_helpers::wasm_split(recorder_tools, fallible)]
#[allow(improper_ctypes_definitions, improper_ctypes, reason = "both sides are of one compiler")]
fn link() -> Result<Entries, wasm_split_helpers::SplitLoaderError> {
    Ok((all_features, carry_out))
}

#[cfg(not(feature = "split"))]
async fn link() -> Result<Entries, !> {
    Ok((all_features, carry_out))
}
