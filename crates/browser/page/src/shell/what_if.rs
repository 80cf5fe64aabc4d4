//! *What if…*: other courses of an episode, and the searches on extra Workers.

pub(crate) mod broken_runs;
pub(crate) mod decision;
pub(crate) mod episodes;
pub(crate) mod fault_search;
pub(crate) mod search_pool;
