//! Runs batches of futures in a Web Worker of its own. The Worker serves one question, and the page terminates it.

use std::cell::OnceCell;

use node::codec;
use what_if::work::{OtherSeeds, Tally};

thread_local! {
    static FUTURES: OnceCell<Result<OtherSeeds, String>> = const { OnceCell::new() };
}

/// Runs a batch for a page of this build, and returns its result. Only the setup of the first call counts.
pub(crate) fn run_with_other_seed(build: &str, setup: &[u8], batch: &[u8]) -> Vec<u8> {
    let prepare = || {
        if build == recorder::BUILD {
            OtherSeeds::new(setup)
        } else {
            Err("The site has changed since this page was opened. Reload the page.".to_owned())
        }
    };
    FUTURES.with(|futures| match futures.get_or_init(prepare) {
        Ok(futures) => futures.run(batch),
        Err(why) => codec::encode(&Err::<Tally, &String>(why)),
    })
}
