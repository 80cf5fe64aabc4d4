// Writes the events of a Raft in the format raft-events. Copy this file, give it the name of your package, and call Emit.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"time"
)

// Fields are the further fields of an event.
type Fields map[string]any

var emitLock sync.Mutex

// Emit writes one event to standard error. Call it while you hold the node's lock.
//
//	Emit(rf.me, "role", Fields{"role": "leader", "term": rf.currentTerm})
func Emit(node any, kind string, fields Fields) {
	emitLock.Lock()
	defer emitLock.Unlock()
	event := Fields{"version": 1, "node": node, "kind": kind, "time": float64(time.Now().UnixMicro()) / 1e6}
	for name, value := range fields {
		event[name] = value
	}
	if err := json.NewEncoder(os.Stderr).Encode(event); err != nil {
		fmt.Fprintln(os.Stderr, "an event cannot be written:", err)
	}
}
