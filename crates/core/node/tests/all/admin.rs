//! The client that changes members finds the leader, and ends each request once.

use node::admin::Admin;
use node::protocol::{AdminRequest, Reply};
use raft_core::{Instant, NodeId, Refusal};

const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const FIRST: AdminRequest = AdminRequest::TransferLeadership(None);

#[test]
fn a_request_is_repeated_until_a_leader_answers_and_then_the_next_starts() {
    let mut admin = Admin::new(1);
    admin.submit(FIRST);
    admin.submit(AdminRequest::TransferLeadership(Some(NodeId(2))));
    let (silent, late, _) = admin.poll(Instant(0), &NODES).unwrap();
    assert_eq!(admin.poll(Instant(1), &NODES), None);
    let refused = Err(Refusal::NoSuccessor);
    for (asked, reply) in
        [(2, Reply::NotLeader { leader: Some(NodeId(1)) }), (1, Reply::Busy), (1, Reply::Admin(refused))]
    {
        let now = admin.deadline();
        let (to, request, _) = admin.poll(now, &NODES).unwrap();
        assert_eq!(to, NodeId(asked));
        assert_eq!(admin.receive(now, silent, late, Reply::Admin(Ok(()))), None);
        assert_eq!(
            admin.receive(now, to, request, reply),
            (reply == Reply::Admin(refused)).then_some((FIRST, refused))
        );
    }
    assert_eq!(admin.waiting().count(), 1);
    admin.cancel();
    assert_eq!(admin.deadline(), Instant::NEVER);
}

#[test]
fn two_nodes_that_name_each_other_cause_a_pause() {
    let mut admin = Admin::new(1);
    admin.submit(FIRST);
    for _ in 0..2 {
        let (to, request, _) = admin.poll(Instant(0), &NODES).unwrap();
        admin.receive(Instant(0), to, request, Reply::NotLeader { leader: Some(NodeId(3 - to.0)) });
    }
    assert_eq!(admin.poll(Instant(0), &NODES), None);
}
