//! The ring: the words and counts at its nodes, cuts by hand, and whether the cluster can commit.

pub mod availability;
pub mod captions;
pub mod count;
pub mod cuts;
pub mod lasso;
pub mod pre_votes;
pub mod resting;
