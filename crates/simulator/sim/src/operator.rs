//! Simulates the operator of servers, who follows the procedures of the manual and makes the usual slips.
//!
//! Here a member can have several machines, folders and processes at once. They use the decisions of the real commands:
//! [`node::identity`], [`node::joining`], [`node::guards`], [`node::put_back`] and [`node::recovery`]. Clients push items to every leader.
//! An acknowledged item may be lost, and two sides may serve, only after a command or `/health` has said so.
//!
//! The operator changes members, backs up, restores and recovers. Disks and links have no faults, but a step comes too early or twice,
//! a written-off machine returns, and folders are swapped, copied, put back or deleted. Without a slip, all members must serve after each procedure, and
//! none may warn. A second test switches off each safeguard, and must find its harm.

mod folders;
mod ledger;
mod machine;
mod members;
mod site;
mod store;

use rand::RngExt;
use rand::seq::IndexedRandom;

pub use self::ledger::Harm;
pub use self::machine::Safeguard;
use self::site::Site;

/// The number of procedures in a run.
const STEPS: usize = 10;

type Procedure = fn(&mut Site) -> Result<(), Harm>;

/// The procedures of the manual.
const PROCEDURES: [Procedure; 8] = [
    Site::replace,
    Site::relocate,
    Site::join,
    Site::remove,
    Site::back_up,
    Site::restore,
    Site::recover,
    Site::put_all_back,
];
/// What only happens to a careless operator.
const MISHAPS: [Procedure; 2] = [Site::bring_back, Site::suffer_outage];
/// The slips with folders. The careless operator makes each in every fourth run.
const SLIPS: [Procedure; 4] =
    [Site::swap_folders, Site::forget_volumes, Site::put_one_back, Site::delete_data_of_running_nodes];

/// What happened in a run.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// What the operator did, in order.
    pub steps: Vec<String>,
    /// The number of acknowledged items that were checked.
    pub items: usize,
    /// The first harm of which nobody had warned.
    pub harm: Option<Harm>,
}

/// Runs one seed. In every fourth, the operator makes no slip, and all members must serve after each procedure.
///
/// `without` switches one safeguard off, which shows what it is for.
pub fn run(seed: u64, without: Option<Safeguard>) -> Outcome {
    let mut site = Site::new(seed, without, !seed.is_multiple_of(4));
    let harm = work(&mut site).err();
    Outcome { steps: site.steps, items: site.ledger.checked, harm }
}

fn work(site: &mut Site) -> Result<(), Harm> {
    // With few kinds in a run, they meet each other far more often.
    let mut kinds: Vec<Procedure> = (0..2).filter_map(|_| PROCEDURES.choose(&mut site.random)).copied().collect();
    if site.is_careless {
        kinds.extend(MISHAPS);
        kinds.extend(SLIPS.iter().filter(|_| site.random.random_ratio(1, 4)));
    }
    site.start_members();
    site.settle()?;
    site.back_up()?;
    for _ in 0..STEPS {
        kinds[site.random.random_range(0..kinds.len())](site)?;
        if site.is_careless {
            let longest = if site.slips() { 10 } else { 150 };
            let ticks = site.random.random_range(0..longest);
            site.pass(ticks)?;
        } else {
            site.settle()?;
        }
    }
    Ok(())
}
