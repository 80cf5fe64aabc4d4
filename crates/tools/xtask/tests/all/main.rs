//! The integration tests of this crate. They are one program, because linking takes long for every further one.

mod circles;
mod groups;
mod manual;
mod map;
mod missing_tools;
mod modules;
mod server;
mod signals;
mod sources;
mod systems;
