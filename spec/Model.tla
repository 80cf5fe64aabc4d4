-------------------------------- MODULE Model -------------------------------
(***************************************************************************)
(* Raft with a network, within bounds, so that TLC can visit every state.  *)
(* The files in models/ set the bounds.                                    *)
(*                                                                         *)
(* One message is in flight at a time. It can arrive at any later step, at *)
(* several nodes and several times, until the next message replaces it.    *)
(***************************************************************************)
EXTENDS Raft

CONSTANTS MaxTerm, MaxLog, MaxWipes,
          Parts  \* which of these the model has: "slow disks", "crashes",
                 \* "pre-vote", "members", "snapshots"

VARIABLE net

\* Every message that node n could think of. MaySend chooses among them.
Drafts(n) ==
    LET s == node[n]
        own == [from |-> n, term |-> s.term]
        stored == [from |-> n, term |-> disk[n].term]
        End(f) == [last |-> Len(node[f].log), lastTerm |-> LastTerm(node[f].log)]
        If(condition, messages) == IF condition THEN messages ELSE {}
        range == 0..Len(s.log)
    IN If(s.role = "candidate", {[type |-> "RequestVote"] @@ own @@ End(n)})
       \cup {[type |-> "Vote", to |-> f] @@ stored : f \in Node \ {n}}
       \cup {[type |-> "PreVoteGrant", from |-> n, to |-> f, term |-> node[f].term] @@ End(f) :
                 f \in {f \in Node \ {n} : node[f].role = "pre-candidate"}}
       \cup If(s.role = "leader",
               {[type |-> "Append", prev |-> r[1], last |-> r[2], commit |-> s.commit] @@ own :
                    r \in {r \in range \X range : r[1] <= r[2]}})
       \cup If(s.role = "leader" /\ s.base > 0,
               {[type |-> "Snapshot", prev |-> s.base, last |-> s.base, commit |-> s.base] @@ own})
       \cup If(s.role # "leader", {[type |-> "Ack", last |-> i] @@ stored : i \in 1..Len(disk[n].log)})
       \cup If(s.vote = Nobody, {[type |-> "Rejoin", nonce |-> wipes[n]] @@ own})

Send(n) == \E m \in Drafts(n) : MaySend(m) /\ net' = {m} /\ UNCHANGED cluster

Receive(n) ==
    \E m \in net :
        /\ m.from # n
        /\ \/ AdoptTerm(n, m) \/ Vote(n, m) \/ CountVote(n, m) \/ CountAck(n, m)
           \/ Extend(n, m) \/ Install(n, m)
           \/ \E i \in 1..MaxLog : Truncate(n, m, i) \/ Learn(n, m, i)
           \/ Len(node[n].log) < MaxLog /\ Admit(n, m)

Wiped == {n \in Node : wipes[n] > 0}

Act(n) ==
    \/ /\ node[n].term < MaxTerm
       /\ IF "pre-vote" \in Parts /\ node[n].role # "pre-candidate"
          THEN AskFirst(n) ELSE Campaign(n)
    \/ Lead(n) \/ StepDown(n)
    \/ /\ Len(node[n].log) < MaxLog
       /\ \/ Propose(n)
          \/ "members" \in Parts /\ \E new \in SUBSET Node :
                                        Change(n, Members(node[n].log).new, new)
    \/ \E i \in 1..MaxLog : Commit(n, i) \/ ("snapshots" \in Parts /\ Compact(n, i))
    \/ "crashes" \in Parts /\ Restart(n)
    \/ wipes[n] = 0 /\ Cardinality(Wiped) < MaxWipes /\ Wipe(n)
    \/ \E vote \in Node \cup {None} : Rejoin(n, vote)

IsUnsaved(n) == Stored(node[n]) # disk[n]
Store(n) == (IsUnsaved(n) /\ writes[n] = <<>> /\ Write(n)) \/ Flush(n)

\* Without slow disks, a change is stored before anything else happens.
Next == IF "slow disks" \notin Parts /\ \E n \in Node : IsUnsaved(n)
        THEN (\E n \in Node : Store(n)) /\ UNCHANGED net
        ELSE \E n \in Node : \/ Send(n)
                             \/ (Receive(n) \/ Act(n) \/ Store(n)) /\ UNCHANGED net

Spec == Init /\ net = {} /\ [][Next]_<<cluster, net>>

Symmetry == Permutations(Founders)
=============================================================================
