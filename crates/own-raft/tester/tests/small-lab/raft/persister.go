package raft

// Persister outlasts a crash.
type Persister struct{ State, Snapshot []byte }

func (disk *Persister) Save(state []byte, snapshot []byte) {
	disk.State, disk.Snapshot = state, snapshot
}
