// The part of the tap that records what a node says to the tester, and where its goroutines wait if it hangs.

package labrpc

import (
	"bytes"
	"context"
	"fmt"
	"reflect"
	"runtime"
	"runtime/pprof"
	"strings"
	"time"
)

const (
	// The stacks of a node are recorded if a call into it lasts so long, or if it neither sends nor receives for so long.
	ftqPatience       = 1500 * time.Millisecond
	ftqTick           = 250 * time.Millisecond
	ftqStacksBytesMax = 64 << 10
)

// ftqEntry is a call into a node that has not returned. A handler has no name: its own lines tell of it.
type ftqEntry struct {
	name       string
	began      time.Time
	isReported bool
}

// ftqActivity is what tells whether a life hangs. The tap's lock guards it.
type ftqActivity struct {
	isWatched, hasStacks bool
	acted                time.Time
	entries              map[*ftqEntry]bool
	label                context.Context
	// The latest result of GetState that was recorded. A node may call that in a loop.
	state     string
	stateSaid time.Time
}

// runsHere marks this goroutine, and all that it starts, as those of the life.
func (life *ftqLife) runsHere() {
	life.isWatched, life.acted, life.entries = true, time.Now(), map[*ftqEntry]bool{}
	life.label = pprof.WithLabels(context.Background(), pprof.Labels("ftq", fmt.Sprint(life.id)))
	pprof.SetGoroutineLabels(life.label)
}

func (life *ftqLife) acts() {
	if life != nil {
		life.acted = time.Now()
	}
}

func (life *ftqLife) enter(name string) *ftqEntry {
	entry := &ftqEntry{name: name, began: time.Now()}
	if life != nil && life.label != nil {
		pprof.SetGoroutineLabels(life.label)
		life.entries[entry] = true
	}
	return entry
}

func (life *ftqLife) leave(entry *ftqEntry) {
	if life != nil {
		delete(life.entries, entry)
	}
	if entry.isReported {
		life.write("unstuck", "")
	}
}

// ftqWatch records that time passes, and the stacks of each node of this process that begins to hang.
func ftqWatch() {
	for range time.Tick(ftqTick) {
		for _, life := range ftqHanging() {
			stacks := ftqStacks(life)
			ftq.Lock()
			life.write("stacks", `,"text":%s`, ftqWholeText(stacks))
			ftq.Unlock()
		}
	}
}

func ftqHanging() (hanging []*ftqLife) {
	ftq.Lock()
	defer ftq.Unlock()
	if !ftq.isDaemon {
		ftq.latest.write("tick", "")
	}
	for _, life := range ftq.lives {
		if !life.isWatched {
			continue
		}
		hangs := time.Since(life.acted) > ftqPatience
		for entry := range life.entries {
			waited := time.Since(entry.began)
			hangs = hangs || waited > ftqPatience
			if waited > ftqPatience && entry.name != "" && !entry.isReported {
				entry.isReported = true
				life.write("stuck", `,"method":%q,"waited":%d`, entry.name, waited.Microseconds())
			}
		}
		if hangs && !life.hasStacks {
			hanging = append(hanging, life)
		}
		life.hasStacks = hangs
	}
	return hanging
}

// ftqStacks returns the paragraphs of Go's profile that have the label of a life. Each is a group of goroutines with the same stack.
func ftqStacks(life *ftqLife) (stacks string) {
	var profile bytes.Buffer
	// A buffer takes every write.
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1)
	for _, group := range strings.Split(profile.String(), "\n\n") {
		if strings.Contains(group, fmt.Sprintf(`"ftq":"%d"`, life.id)) && len(stacks) < ftqStacksBytesMax {
			stacks += group + "\n\n"
		}
	}
	return stacks
}

// ftqEnter returns a function for the end of a call into a node. That gets a function which records the result.
func ftqEnter(raft interface{}, name string) func(func(*ftqLife)) {
	ftq.Lock()
	defer ftq.Unlock()
	life := ftqLifeOf(raft)
	entry := life.enter(name)
	return func(record func(*ftqLife)) {
		ftq.Lock()
		defer ftq.Unlock()
		life.leave(entry)
		if life != nil {
			record(life)
		}
	}
}

// FtqGetState returns what GetState defers.
func FtqGetState(raft interface{}, term *int, leads *bool) func() {
	end := ftqEnter(raft, "GetState")
	return func() {
		end(func(life *ftqLife) {
			state := fmt.Sprintf(`,"term":%d,"on":%t`, *term, *leads)
			if state != life.state || time.Since(life.stateSaid) > ftqTick {
				life.state, life.stateSaid = state, time.Now()
				life.write("state", "%s", state)
			}
		})
	}
}

// FtqStart returns what Start defers.
func FtqStart(raft interface{}, command interface{}, index *int, term *int, leads *bool) func() {
	end, body := ftqEnter(raft, "Start"), ftqEncode(nil, reflect.ValueOf(command), 0)
	return func() {
		end(func(life *ftqLife) {
			life.write("command", `,"body":%s,"index":%d,"term":%d,"on":%t`, body, *index, *term, *leads)
		})
	}
}

// FtqSnapshot returns what Snapshot defers.
func FtqSnapshot(raft interface{}, index int) func() {
	end := ftqEnter(raft, "Snapshot")
	return func() { end(func(life *ftqLife) { life.write("snapshot", `,"index":%d`, index) }) }
}

// FtqSave records the sizes of what a node saves, and the line that saves it. A snapshot of -1 bytes stays as it was.
func FtqSave(persister interface{}, state int, snapshot int) {
	_, file, line, _ := runtime.Caller(2)
	ftq.Lock()
	defer ftq.Unlock()
	ftq.lives[persister].write("save", `,"state":%d,"snapshot":%d,"text":%s`, state, snapshot, ftqWholeText(fmt.Sprint(file, ":", line)))
}

// FtqApply records a message that the tester has taken from a node's channel.
func FtqApply(applied interface{}, message interface{}) {
	body := ftqEncode(nil, reflect.ValueOf(message), 0)
	ftq.Lock()
	defer ftq.Unlock()
	ftq.lives[reflect.ValueOf(applied).Pointer()].write("apply", `,"body":%s`, body)
}
