-------------------------------- MODULE Raft --------------------------------
(***************************************************************************)
(* Raft as FTQueue runs it, written from the paper (figures 2 and 13) and  *)
(* from Ongaro's dissertation (3.8, 4.3, 9.6).                             *)
(*                                                                         *)
(* This module says which steps a node MAY take, never which it must. It   *)
(* has no timers, and refusals are no steps. It has no network either:     *)
(* MaySend says which messages a node may send, and the steps take the     *)
(* message that they act on. Model.tla adds a network and checks the       *)
(* guarantees. Trace.tla holds a run of the real code against these steps. *)
(*                                                                         *)
(* A leader only appends to its log. So an append needs no entries here:   *)
(* it names a range in the log of its term's leader, which `led` keeps.    *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS Node,      \* all nodes
          Founders,  \* the first voters
          None,      \* no vote in this term
          Nobody     \* the vote of a node that has lost its disk

VARIABLES node,       \* what each node has in memory
          disk,       \* its term, vote, log and snapshot on the disk
          writes,     \* its unfinished writes, oldest first
          wipes,      \* how often it has lost its disk
          led,        \* for each term: its leader, its log and its last commit
          admissions  \* the promises of leaders to nodes without data

cluster == <<node, disk, writes, wipes, led, admissions>>

Max(a, b) == IF a > b THEN a ELSE b

-----------------------------------------------------------------------------
(* Logs. A snapshot replaces the entries up to `base`. They stay in `log`, *)
(* so that the guarantees can speak of them.                               *)

TermAt(log, i) == IF i = 0 THEN 0 ELSE log[i].term
LastTerm(log) == TermAt(log, Len(log))

\* Both logs have the same entry i, and so the same entries before it.
Agree(log, other, i) ==
    i <= Len(log) /\ i <= Len(other) /\ TermAt(log, i) = TermAt(other, i)

\* 5.4.1: the log that message m describes is at least as up to date.
IsUpToDate(m, log) ==
    \/ m.lastTerm > LastTerm(log)
    \/ m.lastTerm = LastTerm(log) /\ m.last >= Len(log)

\* 6: each entry names the voters from there on, and the entry `at` which
\* they were set. In a joint configuration, the old and new voters differ.
Members(log) == IF log = <<>>
                THEN [old |-> Founders, new |-> Founders, at |-> 0]
                ELSE log[Len(log)].members

Groups(log) == {Members(log).old, Members(log).new}

AreMajority(nodes, log) ==
    \A voters \in Groups(log) :
        2 * Cardinality(nodes \cap voters) > Cardinality(voters)

-----------------------------------------------------------------------------
(* Disks. A node goes on during a write. Only its messages wait.           *)

Stored(s) == [term |-> s.term, vote |-> s.vote, log |-> s.log, base |-> s.base]
Empty(vote) == [term |-> 0, vote |-> vote, log |-> <<>>, base |-> 0]

AsFollower(s) ==
    [s EXCEPT !.role = "follower", !.votes = {}, !.match = [f \in Node |-> 0]]

Booted(d) == d @@ [commit |-> d.base, role |-> "follower", votes |-> {},
                   match |-> [f \in Node |-> 0]]

Init == /\ node = [n \in Node |-> Booted(Empty(None))]
        /\ disk = [n \in Node |-> Empty(None)]
        /\ writes = [n \in Node |-> <<>>]
        /\ wipes = [n \in Node |-> 0]
        /\ led = <<>>
        /\ admissions = {}

\* Most steps change only the memory of one node.
Becomes(n, s) == /\ node' = [node EXCEPT ![n] = s]
                 /\ UNCHANGED <<disk, writes, wipes, led, admissions>>

Write(n) == /\ writes' = [writes EXCEPT ![n] = Append(@, Stored(node[n]))]
            /\ UNCHANGED <<node, disk, wipes, led, admissions>>

Flush(n) == /\ writes[n] # <<>>
            /\ disk' = [disk EXCEPT ![n] = Head(writes[n])]
            /\ writes' = [writes EXCEPT ![n] = Tail(@)]
            /\ UNCHANGED <<node, wipes, led, admissions>>

StartFrom(n, d) == /\ node' = [node EXCEPT ![n] = Booted(d)]
                   /\ disk' = [disk EXCEPT ![n] = d]
                   /\ writes' = [writes EXCEPT ![n] = <<>>]
                   /\ UNCHANGED <<led, admissions>>

\* A crash and a start. Some of the unfinished writes may have survived.
Restart(n) == /\ \E k \in 0..Len(writes[n]) :
                     StartFrom(n, IF k = 0 THEN disk[n] ELSE writes[n][k])
              /\ UNCHANGED wipes

-----------------------------------------------------------------------------
(* Elections (5.2), with pre-votes (9.6).                                  *)

InTerm(s, term) ==
    [AsFollower(s) EXCEPT !.term = term,
                          !.vote = IF @ = Nobody THEN Nobody ELSE None]

\* 5.1: any message can bring a newer term, except a mere question.
AdoptTerm(n, m) == /\ m.term > node[n].term
                   /\ m.type \notin {"PreVote", "Rejoin"}
                   /\ Becomes(n, InTerm(node[n], m.term))

StepDown(n) == Becomes(n, AsFollower(node[n]))

MayStand(n) == node[n].role # "leader" /\ node[n].vote # Nobody
HasWon(n) == AreMajority(node[n].votes \cup {n}, node[n].log)

\* An empty node may ask before it may vote, but it may not campaign.
AskFirst(n) ==
    /\ MayStand(n) \/ (node[n].vote = Nobody /\ node[n].log = <<>>)
    /\ Becomes(n, [AsFollower(node[n]) EXCEPT !.role = "pre-candidate"])

Campaign(n) ==
    /\ MayStand(n)
    /\ node[n].role = "pre-candidate" => HasWon(n)
    /\ Becomes(n, [InTerm(node[n], node[n].term + 1)
                       EXCEPT !.role = "candidate", !.vote = n])

Vote(n, m) == /\ m.type = "RequestVote" /\ m.term = node[n].term
              /\ node[n].vote \in {None, m.from}
              /\ IsUpToDate(m, node[n].log)
              /\ Becomes(n, [node[n] EXCEPT !.vote = m.from])

CountVote(n, m) ==
    /\ <<node[n].role, m.type>> \in
           {<<"candidate", "Vote">>, <<"pre-candidate", "PreVoteGrant">>}
    /\ m.term = node[n].term /\ m.to = n
    /\ Becomes(n, [node[n] EXCEPT !.votes = @ \cup {m.from}])

HasStoredVote(n, term, vote) == disk[n].term = term /\ disk[n].vote = vote

\* `led` keeps the first leader of a term. A second one breaks a guarantee.
Lead(n) ==
    /\ node[n].role = "candidate" /\ HasWon(n)
    /\ HasStoredVote(n, node[n].term, n)
    /\ node' = [node EXCEPT ![n].role = "leader", ![n].votes = {}]
    /\ led' = led @@ node[n].term :>
                  [leader |-> n, log |-> node[n].log, commit |-> 0, by |-> {}]
    /\ UNCHANGED <<disk, writes, wipes, admissions>>

-----------------------------------------------------------------------------
(* Leaders (5.3, 5.4.2, 6).                                                *)

\* `admits` is the member whose new disk the entry names, or None.
AppendAdmitting(n, members, admits) ==
    LET log == Append(node[n].log, [term |-> node[n].term, members |-> members,
                                    admits |-> admits])
    IN /\ node[n].role = "leader"
       /\ node' = [node EXCEPT ![n].log = log]
       /\ led' = [led EXCEPT ![node[n].term].log = log]
       /\ UNCHANGED <<disk, writes, wipes>>

AppendEntry(n, members) == AppendAdmitting(n, members, None) /\ UNCHANGED admissions

\* A command, or a no-op.
Propose(n) == AppendEntry(n, Members(node[n].log))

\* Old voters give way to new ones only through a joint configuration. The
\* last configuration is committed first, and an entry of this term.
Change(n, old, new) ==
    LET s == node[n]
        now == Members(s.log)
    IN /\ s.commit >= now.at /\ TermAt(s.log, s.commit) = s.term
       /\ old = now.new /\ new # {}
       /\ now.old # now.new => old = new
       /\ AppendEntry(n, [old |-> old, new |-> new, at |-> Len(s.log) + 1])

CountAck(n, m) ==
    /\ node[n].role = "leader" /\ m.type = "Ack" /\ m.term = node[n].term
    /\ Becomes(n, [node[n] EXCEPT !.match[m.from] = Max(@, m.last)])

Admissions(f, term) == {a \in admissions : a.node = f /\ a.term = term}

\* The nodes that have entry i, for all that leader n knows. A node that
\* has lost its disk counts again when it has the entry of its admission.
Copies(n, i) ==
    {f \in Node :
        IF f = n THEN Agree(disk[n].log, node[n].log, i)
        ELSE /\ node[n].match[f] >= i
             /\ \A a \in Admissions(f, node[n].term) :
                    node[n].match[f] >= a.index}

Commit(n, i) ==
    /\ node[n].role = "leader"
    /\ i > node[n].commit /\ i <= Len(node[n].log)
    /\ TermAt(node[n].log, i) = node[n].term
    /\ AreMajority(Copies(n, i), node[n].log)
    /\ node' = [node EXCEPT ![n].commit = i]
    /\ led' = [led EXCEPT ![node[n].term].commit = i,
                          ![node[n].term].by = Groups(node[n].log)]
    /\ UNCHANGED <<disk, writes, wipes, admissions>>

-----------------------------------------------------------------------------
(* Followers (5.3, 7). An append has the entries after `prev` up to        *)
(* `last`. A snapshot has all up to `last`, and `prev` = `commit` = `last`.*)

Follows(n, m) == /\ m.type \in {"Append", "Snapshot"}
                 /\ m.term = node[n].term /\ node[n].role = "follower"

Theirs(m) == led[m.term].log

\* Figure 2, step 2.
Fits(n, m) == Follows(n, m) /\ Agree(node[n].log, Theirs(m), m.prev)

\* Step 3: entry i conflicts with one of the message.
Truncate(n, m, i) ==
    /\ Fits(n, m) /\ m.prev < i /\ i <= m.last /\ i <= Len(node[n].log)
    /\ Agree(node[n].log, Theirs(m), i - 1) /\ ~Agree(node[n].log, Theirs(m), i)
    /\ Becomes(n, [node[n] EXCEPT !.log = SubSeq(@, 1, i - 1)])

\* Step 4.
Extend(n, m) ==
    /\ Fits(n, m) /\ Len(node[n].log) < m.last
    /\ Agree(node[n].log, Theirs(m), Len(node[n].log))
    /\ Becomes(n, [node[n] EXCEPT !.log = SubSeq(Theirs(m), 1, m.last)])

\* Step 5.
Learn(n, m, i) ==
    /\ Fits(n, m) /\ node[n].commit < i /\ i <= m.commit /\ i <= m.last
    /\ Agree(node[n].log, Theirs(m), m.last)
    /\ Becomes(n, [node[n] EXCEPT !.commit = i])

Compact(n, i) == /\ node[n].base < i /\ i <= node[n].commit
                 /\ Becomes(n, [node[n] EXCEPT !.base = i])

\* Figure 13, step 7. A log that has the last entry stays, and only Learns.
Install(n, m) ==
    /\ Follows(n, m) /\ m.type = "Snapshot"
    /\ m.last > node[n].commit /\ ~Agree(node[n].log, Theirs(m), m.last)
    /\ Becomes(n, [node[n] EXCEPT !.log = SubSeq(Theirs(m), 1, m.last),
                                  !.base = m.last, !.commit = m.last])

-----------------------------------------------------------------------------
(* Lost disks. The dissertation (3.8) gives such a node a new identity.    *)
(* Here it keeps its own, and votes again after a leader has admitted it.  *)

Wipe(n) == /\ StartFrom(n, Empty(Nobody))
           /\ wipes' = [wipes EXCEPT ![n] = @ + 1]

\* A new node may not know that it is new. It may find that out later.
Doubt(n) == /\ node[n].term = 0 \/ node[n].vote = Nobody
            /\ Becomes(n, [node[n] EXCEPT !.vote = Nobody])

Found(n) == /\ node[n].vote = Nobody /\ wipes[n] = 0 /\ node[n].log = <<>>
            /\ Becomes(n, [node[n] EXCEPT !.vote = None])

\* The nonce tells a request after the last loss from an older one.
Promise(n, m) ==
    /\ node[n].role = "leader" /\ m.type = "Rejoin" /\ m.term = node[n].term
    /\ admissions' = admissions \cup
           {[node |-> m.from, nonce |-> m.nonce, term |-> m.term,
             index |-> Len(node[n].log) + 1]}

Admit(n, m) == Promise(n, m) /\ UNCHANGED <<node, disk, writes, wipes, led>>

OwnAdmissions(n, term) == {a \in Admissions(n, term) : a.nonce = wipes[n]}

Rejoin(n, vote) ==
    LET s == node[n]
    IN /\ s.vote = Nobody
       /\ \E a \in OwnAdmissions(n, s.term) :
              a.index <= s.commit /\ Agree(disk[n].log, s.log, a.index)
       /\ vote \in {None, led[s.term].leader}
       /\ Becomes(n, [s EXCEPT !.vote = vote])

-----------------------------------------------------------------------------
(* Replaced disks can come back. The identity of a disk is the index of    *)
(* the entry that has admitted it, or 0. Requests and votes have `disks`:  *)
(* the identities that the log of the sender has for the receivers. Votes  *)
(* need them because both disks can be candidates in the same term.        *)

AdmitDisk(n, m) == Promise(n, m) /\ AppendAdmitting(n, Members(node[n].log), m.from)

DiskOf(log, f) ==
    LET named == {0} \cup {i \in 1..Len(log) : log[i].admits = f}
    IN CHOOSE i \in named : \A j \in named : j <= i

\* A node acts on no message for a later disk than its own. A rejoining
\* node has the disk of its admission in this term.
Accepts(n, m) ==
    IF "disks" \notin DOMAIN m \/ m.disks[n] = 0 THEN TRUE
    ELSE IF node[n].vote # Nobody THEN m.disks[n] <= DiskOf(node[n].log, n)
    ELSE \/ m.term > node[n].term
         \/ \E a \in OwnAdmissions(n, m.term) : m.disks[n] <= a.index

\* A replaced disk that the leader reaches rejoins, with an unused nonce.
StartOver(n, m, nonce) ==
    /\ m.type \in {"Append", "Snapshot"} /\ m.term >= node[n].term
    /\ node[n].vote # Nobody /\ ~Accepts(n, m)
    /\ node' = [node EXCEPT ![n] = [AsFollower(@) EXCEPT !.vote = Nobody]]
    /\ wipes' = [wipes EXCEPT ![n] = nonce]
    /\ UNCHANGED <<disk, writes, led, admissions>>

-----------------------------------------------------------------------------
(* Messages. Whatever one promises is on the disk before it leaves.        *)

MaySend(m) ==
    LET n == m.from
        s == node[n]
    IN CASE m.type = "RequestVote" ->
              /\ HasStoredVote(n, m.term, n)
              /\ (s.role = "candidate" /\ s.term = m.term) =>
                     (m.last = Len(s.log) /\ m.lastTerm = LastTerm(s.log))
         [] m.type = "Vote" -> HasStoredVote(n, m.term, m.to)
         [] m.type = "PreVoteGrant" ->
              MayStand(n) /\ m.term >= s.term /\ IsUpToDate(m, s.log)
         [] m.type \in {"Append", "Snapshot"} ->
              /\ m.term \in DOMAIN led /\ led[m.term].leader = n
              /\ m.term = s.term /\ m.last <= Len(Theirs(m))
              /\ m.commit <= IF m.type = "Append" THEN s.commit ELSE s.base
         [] m.type = "Ack" ->
              /\ m.term \in DOMAIN led /\ m.term = disk[n].term
              /\ Agree(disk[n].log, Theirs(m), m.last)
              /\ disk[n].vote = Nobody =>
                     \E a \in OwnAdmissions(n, m.term) : m.last < a.index
         [] m.type = "Rejoin" -> m.nonce = wipes[n]

-----------------------------------------------------------------------------
(* The guarantees of figure 3.                                             *)

Prefix(log, i) == SubSeq(log, 1, i)
StartsWith(log, start) == Len(start) <= Len(log) /\ Prefix(log, Len(start)) = start
Committed(term) == Prefix(led[term].log, led[term].commit)

\* With Leader Append-Only, because `led` only grows.
ElectionSafety ==
    \A n \in Node : node[n].role = "leader" =>
        (led[node[n].term].leader = n /\ led[node[n].term].log = node[n].log)

LogMatching ==
    \A n \in Node : node[n].log # <<>> =>
        StartsWith(led[LastTerm(node[n].log)].log, node[n].log)

LeaderCompleteness ==
    \A earlier, later \in DOMAIN led :
        earlier < later => StartsWith(led[later].log, Committed(earlier))

StateMachineSafety ==
    \A n \in Node : node[n].commit > 0 =>
        /\ node[n].commit <= Len(node[n].log)
        /\ \E term \in DOMAIN led :
               StartsWith(Committed(term), Prefix(node[n].log, node[n].commit))

-----------------------------------------------------------------------------
(* These two fail in the term of the mistake, and need no later leader.    *)
(* They count without AreMajority, so that they notice a mistake in it.    *)

MostOfEach(groups, nodes) ==
    \A group \in groups : Cardinality(group \cap nodes) > Cardinality(group \ nodes)

\* A wiped node may have had any entry, and must have it before it votes.
CommittedIsDurable ==
    \A term \in DOMAIN led :
        MostOfEach(led[term].by,
                   {f \in Node : \/ Agree(disk[f].log, led[term].log, led[term].commit)
                                 \/ wipes[f] > 0 /\ disk[f].vote = Nobody})

\* A new leader has its votes on the disks, unless they are replaced by now.
LeaderHasMandate ==
    \A n \in Node :
        LET s == node[n]
        IN (s.role = "leader" /\ LastTerm(s.log) < s.term) =>
               MostOfEach(Groups(s.log),
                          {f \in Node : \/ disk[f].term = s.term /\ disk[f].vote = n
                                        \/ disk[f].term > s.term \/ wipes[f] > 0})
=============================================================================
