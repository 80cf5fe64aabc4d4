//! Collects the facts from which [`node::joining::placement`] decides: which members share the host, which of them listen, and what the folder has.

use std::net::UdpSocket;
use std::time::Duration;

use futures_util::future::join_all;
use node::joining::placement::{Findings, Wish};
use raft_core::{MEMBERS_MAX, NodeId};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::config::{ClusterConfig, Member};
use crate::dial::ips_of;
use crate::files::{COPY, Files, RESTORING};
use crate::roster::Roster;
use crate::system;

/// The time for a connection.
const ANSWER_MAX: Duration = Duration::from_secs(5);

pub(super) async fn survey(config: &ClusterConfig, wish: &Wish, roster: &Roster) -> Findings {
    let own = Member::at(NodeId::NOBODY, wish.host.clone(), 0);
    let members = roster.nodes();
    let (own_ips, ips) = tokio::join!(ips_of(&own), join_all(members.iter().map(ips_of)));
    let unfinished = system::read_short(&config.unfinished_join_file()).unwrap_or_default();
    let all = (1..=MEMBERS_MAX as u8).map(NodeId);
    let mut found = Findings {
        joined: config.joined().into_iter().collect(),
        stored: all.filter(|id| is_used(config, *id)).collect(),
        unfinished: toml::from_str(&unfinished).ok(),
        ..Findings::default()
    };
    for (member, ips) in members.iter().zip(ips) {
        if member.name().eq_ignore_ascii_case(own.name()) || !ips.is_disjoint(&own_ips) {
            found.neighbours.insert(member.id);
        }
        // A socket can have only an address of its own machine.
        if !ips.is_empty() && ips.iter().all(|ip| UdpSocket::bind((*ip, 0)).is_err()) {
            found.remote.insert(member.id);
        }
    }
    let asked = members.iter().filter(|member| found.neighbours.contains(&member.id) || wish.id == Some(member.id));
    let listening = join_all(asked.map(|member| async move {
        let connected = timeout(ANSWER_MAX, TcpStream::connect((member.name(), member.port))).await;
        matches!(connected, Ok(Ok(_))).then_some(member.id)
    }));
    let listening = listening.await.into_iter().flatten().collect();
    Findings { listening, ..found }
}

/// Reports whether anything keeps a node with this number from starting with an empty folder.
fn is_used(config: &ClusterConfig, id: NodeId) -> bool {
    let folder = config.folder_of(id);
    folder.is_file()
        || !Files::REAL.kinds_in(&folder).is_empty()
        || [COPY, RESTORING].iter().any(|name| folder.join(name).exists())
        || super::runs(config, id)
}
