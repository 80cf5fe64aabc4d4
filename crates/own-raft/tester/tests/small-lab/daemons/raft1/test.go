package raft

import (
	"fmt"
	"net/rpc"
	"os"
	"os/exec"
	"sync"
	"testing"

	"lab/labrpc"
	tester "lab/tester1"
	"lab/tester1/sockrpc"
)

// The number of sockets so far.
var sockets int

type daemon struct {
	process *exec.Cmd
	client  *rpc.Client
	ends    []string
	disk    Persister
}

// cluster is the tester, with three daemons.
type cluster struct {
	*testing.T
	sync.Mutex
	net      *labrpc.Network
	socket   string
	bug      string
	nodes    [3]daemon
	targets  map[string]int
	ready    chan bool
	isolated int
	applied  map[int]interface{}
}

// Desk is what a daemon can ask of the tester.
type Desk struct{ c *cluster }

func (it Desk) Begin(node int, birth *Birth) error {
	it.c.Lock()
	defer it.c.Unlock()
	*birth = Birth{it.c.bug, it.c.nodes[node].disk}
	return nil
}

func (it Desk) Ready(is bool, _ *bool) error {
	it.c.ready <- is
	return nil
}

func (it Desk) Carry(call Parcel, reply *Parcel) error {
	it.c.Lock()
	target := it.c.targets[call.End]
	it.c.Unlock()
	reply.Body, reply.IsOk = it.c.net.Carry(call.End, target, call.Method, call.Body)
	return nil
}

func (it Desk) Compare(message ApplyMsg, _ *bool) error {
	it.c.Lock()
	defer it.c.Unlock()
	it.c.compare(message.CommandIndex, message.Command)
	return nil
}

func socket() string {
	sockets++
	return fmt.Sprint(os.Getpid(), "-", sockets)
}

func begin(t *testing.T, planted string) *cluster {
	c := &cluster{T: t, net: labrpc.MakeNetwork(), socket: socket(), bug: planted, ready: make(chan bool)}
	c.targets, c.applied = map[string]int{}, map[int]interface{}{}
	listener := sockrpc.Listen(c.socket, Desk{c})
	for node := range c.nodes {
		c.start(node)
	}
	c.isolate(-1)
	t.Cleanup(func() {
		c.net.Cleanup()
		for node := range c.nodes {
			c.kill(node)
		}
		listener.Close()
	})
	return c
}

func (c *cluster) start(node int) {
	ends := []string{socket(), socket(), socket()}
	c.Lock()
	for to, end := range ends {
		c.targets[end] = to
	}
	c.Unlock()
	process := tester.Run(c.socket, node, ends)
	<-c.ready
	client := sockrpc.Dial(ends[node])
	c.nodes[node].process, c.nodes[node].client, c.nodes[node].ends = process, client, ends
	c.net.AddServer(node, &labrpc.Server{Pass: func(method string, body []byte) ([]byte, bool) {
		var reply Parcel
		err := client.Call("It.Handle", Parcel{Method: method, Body: body}, &reply)
		return reply.Body, err == nil
	}})
}

func (c *cluster) kill(node int) {
	var disk Persister
	sockrpc.Must(c.nodes[node].client.Call("It.ReadDisk", true, &disk))
	sockrpc.Must(c.nodes[node].process.Process.Kill())
	// It ends with the signal.
	_ = c.nodes[node].process.Wait()
	c.Lock()
	defer c.Unlock()
	c.nodes[node].disk = disk
}

func (c *cluster) tell(node int, order Order) {
	sockrpc.Must(c.nodes[node].client.Call("It.Handle", Parcel{Method: "Obey", Body: labrpc.Marshall(order)}, new(Parcel)))
}

func (c *cluster) restart(node int) {
	c.net.DeleteServer(node)
	c.kill(node)
	c.start(node)
	c.isolate(c.isolated)
}

// isolate disconnects one node, and connects all others.
func (c *cluster) isolate(node int) {
	c.isolated = node
	for from := range c.nodes {
		for to, end := range c.nodes[from].ends {
			c.net.Enable(end, from != node && to != node)
		}
	}
}
