//! Tests of the storages that server processes use.

mod checkpoints;
mod faulty_disk;
mod inspect;
mod interrupted;
mod lost_end;
mod node;
mod recover;
mod sqlite;
mod storages;
