//! Makes the site small for visitors: splits the page's module, strips what only tools read, and weighs the whole.

pub mod imports;
pub mod split;
pub mod weight;
