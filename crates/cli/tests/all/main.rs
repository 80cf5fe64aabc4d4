//! Tests `ftq` from outside. They are one program, because each further program would need a long time to link.

mod cluster_run;
mod command;
mod containers;
mod ends;
mod endurance;
mod evaluate;
mod http;
mod joining;
mod kept;
mod keys;
mod kubernetes;
mod leaders;
mod lost_disks;
mod members;
mod moving;
mod namespaces;
mod perfetto;
mod ready;
mod released;
mod servers;
mod shell;
mod stops;
mod stored;
mod supervisor;
mod tls;
mod upgrade;
