-------------------------------- MODULE Model -------------------------------
(***************************************************************************)
(* Raft with a network, within bounds, so that TLC can visit every state.  *)
(* The files in models/ set the bounds.                                    *)
(*                                                                         *)
(* One message is in flight at a time. It can arrive at any later step, at *)
(* several nodes and several times, until the next message replaces it.    *)
(* With "no delay", a message arrives only while its sender could still    *)
(* send it. Such a model has far fewer states, so its bounds can be wider. *)
(***************************************************************************)
EXTENDS Raft

CONSTANTS MaxTerm, MaxLog, MaxWipes,
          Parts  \* which of these the model has: "slow disks", "crashes",
                 \* "pre-vote", "members", "snapshots", "old disks", "no delay"

VARIABLES net,
          frozen  \* the other process of each node whose disk was replaced

\* Every message that node n could think of. MaySend chooses among them.
Drafts(n) ==
    LET s == node[n]
        own == [from |-> n, term |-> s.term]
        named == [disks |-> [f \in Node |-> DiskOf(s.log, f)]]
        request == named @@ own
        stored == [from |-> n, term |-> disk[n].term]
        End(f) == [last |-> Len(node[f].log), lastTerm |-> LastTerm(node[f].log)]
        If(condition, messages) == IF condition THEN messages ELSE {}
        range == 0..Len(s.log)
    IN If(s.role = "candidate", {[type |-> "RequestVote"] @@ request @@ End(n)})
       \cup {[type |-> "Vote", to |-> f] @@ named @@ stored : f \in Node \ {n}}
       \cup {[type |-> "PreVoteGrant", from |-> n, to |-> f, term |-> node[f].term] @@ End(f) :
                 f \in {f \in Node \ {n} : node[f].role = "pre-candidate"}}
       \cup If(s.role = "leader",
               {[type |-> "Append", prev |-> r[1], last |-> r[2], commit |-> s.commit] @@ request :
                    r \in {r \in range \X range : r[1] <= r[2]}})
       \cup If(s.role = "leader" /\ s.base > 0,
               {[type |-> "Snapshot", prev |-> s.base, last |-> s.base, commit |-> s.base] @@ request})
       \cup If(s.role # "leader", {[type |-> "Ack", last |-> i] @@ stored : i \in 1..MaxLog})
       \cup If(s.vote = Nobody, {[type |-> "Rejoin", nonce |-> wipes[n]] @@ own})

Receive(n, m) ==
    IF ~Accepts(n, m)
    THEN StartOver(n, m, wipes[n] + 2)  \* One process has the odd nonces.
    ELSE \/ AdoptTerm(n, m) \/ Vote(n, m) \/ CountVote(n, m) \/ CountAck(n, m)
         \/ Extend(n, m) \/ Install(n, m)
         \/ \E i \in 1..MaxLog : Truncate(n, m, i) \/ Learn(n, m, i)
         \/ /\ Len(node[n].log) < MaxLog
            /\ IF "old disks" \in Parts THEN AdmitDisk(n, m) ELSE Admit(n, m)

Deliver(m) == (\E n \in Node \ {m.from} : Receive(n, m)) /\ UNCHANGED <<net, frozen>>

Send(n) == \E m \in Drafts(n) :
               /\ MaySend(m)
               /\ IF "no delay" \in Parts THEN Deliver(m)
                  ELSE net' = {m} /\ UNCHANGED <<cluster, frozen>>

Wiped == {n \in Node : wipes[n] > 0} \cup DOMAIN frozen
Process(n) == [node |-> node[n], disk |-> disk[n], nonce |-> wipes[n]]

Replace(n) ==
    /\ n \notin Wiped /\ Cardinality(Wiped) < MaxWipes /\ Wipe(n)
    /\ frozen' = IF "old disks" \in Parts THEN frozen @@ n :> Process(n) ELSE frozen

\* The two processes of a node take turns at any step, so in effect both run.
Thaw(n) ==
    /\ n \in DOMAIN frozen /\ writes[n] = <<>>
    /\ node' = [node EXCEPT ![n] = frozen[n].node]
    /\ disk' = [disk EXCEPT ![n] = frozen[n].disk]
    /\ wipes' = [wipes EXCEPT ![n] = frozen[n].nonce]
    /\ frozen' = [frozen EXCEPT ![n] = Process(n)]
    /\ UNCHANGED <<writes, led, admissions>>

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
    \/ \E vote \in Node \cup {None} : Rejoin(n, vote)

IsUnsaved(n) == Stored(node[n]) # disk[n]
Store(n) == (IsUnsaved(n) /\ writes[n] = <<>> /\ Write(n)) \/ Flush(n)

\* Replaces Becomes in the models without slow disks, and saves two states.
BecomesDurably(n, s) == /\ s # node[n]
                        /\ node' = [node EXCEPT ![n] = s]
                        /\ disk' = [disk EXCEPT ![n] = Stored(s)]
                        /\ UNCHANGED <<writes, wipes, led, admissions>>

\* Without slow disks, a change is stored before anything else happens.
Next == IF "slow disks" \notin Parts /\ \E n \in Node : IsUnsaved(n)
        THEN (\E n \in Node : Store(n)) /\ UNCHANGED <<net, frozen>>
        ELSE \/ \E m \in net : Deliver(m)
             \/ \E n \in Node : \/ Send(n)
                                \/ (Act(n) \/ Store(n)) /\ UNCHANGED <<net, frozen>>
                                \/ (Replace(n) \/ Thaw(n)) /\ UNCHANGED net

Spec == Init /\ net = {} /\ frozen = <<>> /\ [][Next]_<<cluster, net, frozen>>

\* Two processes that may both vote never take themselves for the same disk.
DisksDiffer ==
    \A n \in DOMAIN frozen :
        Nobody \notin {node[n].vote, frozen[n].node.vote} =>
            DiskOf(node[n].log, n) # DiskOf(frozen[n].node.log, n)

Symmetry == Permutations(Founders)
=============================================================================
