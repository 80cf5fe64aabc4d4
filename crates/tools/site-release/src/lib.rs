//! Makes the site small for visitors: splits the page's module, rewrites the modules so that they compress well, and
//! weighs the whole.

mod imports;
mod order;
mod sections;
pub mod shrink;
pub mod split;
pub mod weight;
