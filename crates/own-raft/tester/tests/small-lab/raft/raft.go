// Package raft is a Raft without timers: its tests say when a node stands and when it sends. So each run is the same.
package raft

import (
	"bytes"
	"encoding/gob"
	"log"

	"lab/labrpc"
)

// The bug that the running test has planted.
var bug string

type ApplyMsg struct {
	CommandValid, SnapshotValid               bool
	Command                                   interface{}
	CommandIndex, SnapshotIndex, SnapshotTerm int
}

type Entry struct {
	Term    int
	Command interface{}
}

// Raft is a node. The first entry of its log is the last one of the snapshot, and has the index `base`.
type Raft struct {
	term, vote, base int
	log              []Entry
	snapshot         []byte
	disk             *Persister
	others           []*labrpc.ClientEnd
	me, led, commit  int
	out              chan ApplyMsg
}

// Order is what a test tells a node to do, since the node has no timers.
type Order struct {
	What          string
	Command, Peer int
	Batch         *Batch
}

type Ballot struct{ Term, Candidate, LastLogIndex, LastLogTerm int }

type Batch struct {
	Term, PrevLogIndex, PrevLogTerm, LeaderCommit int
	Entries                                       []Entry
}

type Image struct {
	Term, LastIndex, LastTerm int
	Data                      []byte
}

type Answer struct {
	Term    int
	Success bool
}

func Make(ends []*labrpc.ClientEnd, me int, disk *Persister, out chan ApplyMsg) *Raft {
	r := &Raft{log: []Entry{{}}, snapshot: disk.Snapshot, disk: disk, others: append(ends[:me:me], ends[me+1:]...), me: me, out: out}
	if len(disk.State) > 0 {
		decoder := gob.NewDecoder(bytes.NewReader(disk.State))
		r.eachSaved(decoder.Decode)
	}
	r.commit = r.base
	switch bug {
	case "forgets its vote":
		r.vote = -1
	case "forgets its term":
		r.term = 0
	case "forgets its snapshot":
		r.snapshot = nil
	}
	return r
}

func (r *Raft) eachSaved(use func(interface{}) error) {
	for _, part := range []interface{}{&r.term, &r.vote, &r.base, &r.log} {
		if err := use(part); err != nil {
			panic(err)
		}
	}
}

func (r *Raft) save() {
	var state bytes.Buffer
	r.eachSaved(gob.NewEncoder(&state).Encode)
	r.disk.Save(state.Bytes(), r.snapshot)
}

func (r *Raft) Obey(order *Order, _ *Answer) {
	defer r.save()
	switch order.What {
	case "stand":
		r.stand()
	case "write":
		r.Start(order.Command)
	case "replicate":
		r.replicate()
	case "compact":
		r.Snapshot(r.commit, []byte("state"))
	case "send":
		r.ask(r.others[order.Peer], "AppendEntries", order.Batch)
	case "tell":
		r.GetState()
	case "race":
		r.race()
	}
}

// race changes a variable in two goroutines.
func (r *Raft) race() {
	count, done := 0, make(chan bool)
	go func() {
		count++
		done <- true
	}()
	count++
	<-done
}

func (r *Raft) GetState() (term int, leads bool) {
	return r.term, r.led == r.term || bug == "says that it leads"
}

func (r *Raft) last() int { return r.base + len(r.log) - 1 }

func (r *Raft) termAt(index int) int { return r.log[index-r.base].Term }

// hears takes a later term, and reports whether this term is the current one.
func (r *Raft) hears(term int, answer *Answer) bool {
	if term > r.term {
		r.term, r.vote = term, -1
	}
	answer.Term = r.term
	return term == r.term
}

func (r *Raft) ask(end *labrpc.ClientEnd, method string, args interface{}) bool {
	var answer Answer
	return end.Call("Raft."+method, args, &answer) && r.hears(answer.Term, &answer) && answer.Success
}

func (r *Raft) stand() {
	r.term, r.vote = r.term+1, r.me
	ballot, votes := Ballot{r.term, r.me, r.last(), r.termAt(r.last())}, 1
	for _, end := range r.others {
		if r.ask(end, "RequestVote", &ballot) {
			votes++
		}
	}
	if 2*votes > len(r.others)+1 {
		r.led = ballot.Term
	}
}

func (r *Raft) RequestVote(ballot *Ballot, answer *Answer) {
	defer r.save()
	if bug == "hangs" {
		select {}
	} else if bug == "gives up" {
		log.Fatalf("node %d gives up", r.me)
	}
	own := r.termAt(r.last())
	isWorse := ballot.LastLogTerm < own || ballot.LastLogTerm == own && ballot.LastLogIndex < r.last()
	if r.hears(ballot.Term, answer) && r.vote < 0 && (!isWorse || bug == "votes for any log") {
		r.vote, answer.Success = ballot.Candidate, true
	}
}

// Start commits a command if this node leads, and then tells the followers.
func (r *Raft) Start(command interface{}) (int, int, bool) {
	if r.led != r.term {
		return -1, r.term, false
	}
	r.log = append(r.log, Entry{r.term, command})
	if 2*r.replicate() > len(r.others)+1 || bug == "commits alone" {
		r.apply(r.last())
		r.replicate()
	}
	if bug == "returns one index" {
		return 1, r.led, true
	}
	return r.last(), r.led, true
}

func (r *Raft) replicate() (copies int) {
	batch := &Batch{r.led, r.base, r.log[0].Term, r.commit, r.log[1:]}
	image := &Image{r.led, r.base, r.log[0].Term, r.snapshot}
	for _, end := range r.others {
		if r.ask(end, "AppendEntries", batch) || r.ask(end, "InstallSnapshot", image) && r.ask(end, "AppendEntries", batch) {
			copies++
		}
	}
	return copies + 1
}

// AppendEntries can replace the rest of the log, because no message of this network is late.
func (r *Raft) AppendEntries(batch *Batch, answer *Answer) {
	defer r.save()
	at := batch.PrevLogIndex
	if r.hears(batch.Term, answer) && (at <= r.last() || bug == "panics") && r.termAt(at) == batch.PrevLogTerm {
		r.log, answer.Success = append(r.log[:at-r.base+1], batch.Entries...), true
		r.apply(batch.LeaderCommit)
	}
}

func (r *Raft) InstallSnapshot(image *Image, answer *Answer) {
	defer r.save()
	if r.hears(image.Term, answer) && image.LastIndex > r.commit {
		r.snapshot = image.Data
		r.log, r.base, r.commit, answer.Success = []Entry{{Term: image.LastTerm}}, image.LastIndex, image.LastIndex, true
		r.deliver(ApplyMsg{SnapshotValid: true, SnapshotIndex: r.base, SnapshotTerm: image.LastTerm})
	}
}

func (r *Raft) Snapshot(index int, state []byte) {
	r.snapshot = state
	if bug != "keeps its log" {
		r.log, r.base = r.log[index-r.base:], index
	}
}

func (r *Raft) apply(index int) {
	for r.commit < index {
		r.commit++
		r.deliver(ApplyMsg{CommandValid: true, Command: r.log[r.commit-r.base].Command, CommandIndex: r.commit})
		if bug == "applies twice" {
			r.deliver(ApplyMsg{CommandValid: true, Command: r.log[r.commit-r.base].Command, CommandIndex: r.commit})
		}
	}
}

// deliver returns when the tester has handled the message, and so takes an empty one.
func (r *Raft) deliver(message ApplyMsg) {
	r.out <- message
	r.out <- ApplyMsg{}
}
