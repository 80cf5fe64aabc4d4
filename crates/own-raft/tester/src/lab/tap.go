// `ftq lab` adds the tap to the lab's package labrpc, and calls to it to the lab's files. It only records: each network gets a
// file with one JSON object a line. It must compile as Go 1.15, which the go.mod of many labs asks for.
//
// Since 2026, each node is a process of its own, a daemon. It appends to the same file as the tester. A message has no effect before
// its line is written, so the order of the lines is causal, although their times need not be.

package labrpc

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"time"
)

const ftqFileBytesMax = 100 << 20

// ftqRecording is the file of one network.
type ftqRecording struct {
	file   *os.File
	number int64
	began  time.Time
	isFull bool
}

// ftqLife is a node from one start on. Its goroutines can outlive its crash, and even its test.
type ftqLife struct {
	recording *ftqRecording
	id        int64
	ftqActivity
}

// ftqLink is the connection from a life to a peer.
type ftqLink struct {
	life *ftqLife
	to   int
}

var ftq = struct {
	sync.Mutex
	// The latest id of a network, a life or a call.
	id     int64
	latest *ftqLife
	// Whether this process is one node.
	isDaemon bool
	// By the name of the end.
	links map[interface{}]ftqLink
	// By the name of the server, by its services, by its Raft, by its persister, and by its channel for applied commands.
	lives map[interface{}]*ftqLife
}{}

// write adds a line at once, because the process can exit at any time. The caller holds the lock.
func (life *ftqLife) write(kind string, format string, values ...interface{}) {
	if life == nil || life.recording.isFull {
		return
	}
	recording := life.recording
	// A daemon can be killed in the middle of a line, so each line also begins with a line break.
	head := fmt.Sprintf("\n"+`{"us":%d,"life":%d,"kind":`, time.Since(recording.began).Microseconds(), life.id)
	_, err := recording.file.WriteString(head + strconv.Quote(kind) + fmt.Sprintf(format, values...) + "}\n")
	if size, _ := recording.file.Seek(0, io.SeekCurrent); err == nil && size > ftqFileBytesMax {
		recording.isFull = true
		_, err = recording.file.WriteString(head + "\"full\"}\n")
	}
	if err != nil {
		panic("ftq lab cannot record: " + err.Error())
	}
}

// ftqNetwork begins a recording. A daemon joins that of its tester.
func ftqNetwork() {
	ftq.Lock()
	defer ftq.Unlock()
	if ftq.latest == nil {
		go ftqWatch()
	} else {
		ftq.latest.recording.isFull = true
		ftq.latest.recording.file.Close()
	}
	ftq.id++
	life := &ftqLife{recording: &ftqRecording{number: ftq.id, began: time.Now()}}
	var began int64
	if _, err := fmt.Sscan(os.Getenv("FTQUEUE_LAB_LIFE"), &life.recording.number, &life.id, &began); err == nil {
		// The ids of its calls must differ from those of all other processes.
		ftq.isDaemon, ftq.id, life.recording.began = true, life.id<<32, time.Unix(0, began)
	}
	path := filepath.Join(os.Getenv("FTQUEUE_LAB_RECORDINGS"), fmt.Sprint(life.recording.number))
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0600)
	if err != nil {
		panic("ftq lab cannot record: " + err.Error())
	}
	life.recording.file, ftq.latest = file, life
	ftq.links, ftq.lives = map[interface{}]ftqLink{}, map[interface{}]*ftqLife{}
	if !ftq.isDaemon {
		fmt.Printf("ftq lab records network %d\n", ftq.id)
	}
}

// FtqSwitch records a setting of the network, or the end of the test.
func FtqSwitch(kind string, on bool) {
	ftq.Lock()
	defer ftq.Unlock()
	ftq.latest.write(kind, `,"on":%t`, on)
}

// ftqBegin records the start of a node. The caller holds the lock.
func ftqBegin(node int, nodes int) {
	ftq.id++
	ftq.latest = &ftqLife{recording: ftq.latest.recording, id: ftq.id}
	ftq.latest.write("start", `,"node":%d,"nodes":%d`, node, nodes)
}

// FtqDaemon records the start of a node in a process of its own, and lets the command start the tapped program.
func FtqDaemon(command *exec.Cmd, me int, ends []string) {
	ftq.Lock()
	defer ftq.Unlock()
	ftqBegin(me, len(ends))
	life := ftq.latest
	for to, end := range ends {
		ftq.links[end] = ftqLink{life, to}
	}
	command.Path = os.Getenv("FTQUEUE_LAB_DAEMON")
	command.Env = append(os.Environ(), fmt.Sprintf("FTQUEUE_LAB_LIFE=%d %d %d", life.recording.number, life.id, life.recording.began.UnixNano()))
}

// FtqMake learns what belongs to a new node, and records its start unless the tester has.
func FtqMake(peers []*ClientEnd, me int, persister interface{}, applied interface{}) {
	ftq.Lock()
	defer ftq.Unlock()
	if ftq.latest == nil {
		return
	}
	if !ftq.isDaemon {
		ftqBegin(me, len(peers))
	}
	for to, end := range peers {
		if end != nil {
			ftq.links[end.endname] = ftqLink{ftq.latest, to}
		}
	}
	ftq.lives[persister], ftq.lives[reflect.ValueOf(applied).Pointer()] = ftq.latest, ftq.latest
	ftq.latest.runsHere()
}

// ftqLifeOf returns the life of a service or a Raft, or nil. The caller holds the lock.
func ftqLifeOf(part interface{}) *ftqLife {
	if ftq.isDaemon {
		return ftq.latest
	}
	return ftq.lives[part]
}

// ftqAddServer relies on the order of the tester: it adds each server right after it has made its node.
func ftqAddServer(name interface{}, server *Server) {
	ftq.Lock()
	defer ftq.Unlock()
	ftq.lives[name] = ftq.latest
	for _, service := range server.services {
		ftq.lives[service], ftq.lives[service.rcvr.Interface()] = ftq.latest, ftq.latest
	}
}

func ftqDeleteServer(name interface{}) {
	ftq.Lock()
	defer ftq.Unlock()
	if life := ftq.lives[name]; life != nil {
		life.isWatched = false
		life.write("crash", "")
	}
}

func ftqEnable(end interface{}, on bool) {
	ftq.Lock()
	defer ftq.Unlock()
	link := ftq.links[end]
	link.life.write("link", `,"node":%d,"on":%t`, link.to, on)
}

// ftqCall returns the id of the call. It decodes the sent bytes, because the arguments can share memory with a log that changes.
func ftqCall(end interface{}, method string, of reflect.Type, sent []byte) int64 {
	args := reflect.New(of)
	// After an error, the handler gets the same incomplete arguments.
	_ = gob.NewDecoder(bytes.NewReader(sent)).Decode(args.Interface())
	body := ftqEncode(nil, args, 0)
	ftq.Lock()
	defer ftq.Unlock()
	ftq.id++
	link, name := ftq.links[end], method[strings.LastIndex(method, ".")+1:]
	link.life.acts()
	link.life.write("call", `,"call":%d,"node":%d,"method":%s,"body":%s`, ftq.id, link.to, ftqText(name), body)
	return ftq.id
}

func ftqReturn(end interface{}, call int64, ok bool) {
	ftq.Lock()
	defer ftq.Unlock()
	if ok {
		ftq.links[end].life.write("return", `,"call":%d`, call)
	}
}

// ftqForward sends a daemon's call. Its id travels in the name of the method, which the tester does not count among the bytes.
func ftqForward(forward func(string, string, []byte) ([]byte, bool), args interface{}, end string, method string, sent []byte) ([]byte, bool) {
	call := ftqCall(end, method, reflect.TypeOf(args), sent)
	reply, ok := forward(end, fmt.Sprintf("%s#%d", method, call), sent)
	ftqReturn(end, call, ok)
	return reply, ok
}

// ftqSplit undoes ftqForward. The tester's own calls to a daemon take the same way, and have the id 0.
func ftqSplit(method string) (string, int64) {
	at := strings.LastIndex(method, "#")
	if at < 0 {
		return method, 0
	}
	call, _ := strconv.ParseInt(method[at+1:], 10, 64)
	return method[:at], call
}

func ftqHandle(service *Service, call int64, handler reflect.Value, values []reflect.Value) {
	if call == 0 {
		handler.Call(values)
		return
	}
	ftq.Lock()
	life := ftqLifeOf(service)
	life.write("handle", `,"call":%d`, call)
	life.acts()
	entry := life.enter("")
	ftq.Unlock()
	var body []byte
	// This also runs during a panic, and leaves Go's report of it as it is.
	defer func() {
		ftq.Lock()
		defer ftq.Unlock()
		life.leave(entry)
		if body == nil {
			life.write("panic", `,"call":%d`, call)
		} else {
			life.write("reply", `,"call":%d,"body":%s`, call, body)
		}
	}()
	handler.Call(values)
	body = ftqEncode(nil, values[2], 0)
}
