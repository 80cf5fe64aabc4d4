package raft

import (
	"strconv"

	"lab/labrpc"
	"lab/tester1/sockrpc"
)

// Parcel is a call between the tester and a daemon, or its reply.
type Parcel struct {
	End, Method string
	Body        []byte
	IsOk        bool
}

// Birth is what a daemon begins with.
type Birth struct {
	Bug  string
	Disk Persister
}

// Daemon is what the tester can ask of a node's process.
type Daemon struct {
	raft    *Raft
	service *labrpc.Service
}

func (it *Daemon) Handle(call Parcel, reply *Parcel) error {
	*reply = Parcel{Body: it.service.Handle(call.Method, call.Body), IsOk: true}
	return nil
}

func (it *Daemon) ReadDisk(_ bool, disk *Persister) error {
	*disk = *it.raft.disk
	return nil
}

// RunDaemon runs a node until its process is killed.
func RunDaemon(arguments []string) {
	labrpc.MakeNetwork()
	tester, names := sockrpc.Dial(arguments[0]), arguments[2:]
	me, _ := strconv.Atoi(arguments[1])
	var ends []*labrpc.ClientEnd
	for _, name := range names {
		ends = append(ends, labrpc.End(name, func(end string, method string, body []byte) ([]byte, bool) {
			var reply Parcel
			err := tester.Call("It.Carry", Parcel{End: end, Method: method, Body: body}, &reply)
			return reply.Body, err == nil && reply.IsOk
		}))
	}
	var birth Birth
	sockrpc.Must(tester.Call("It.Begin", me, &birth))
	bug = birth.Bug
	applyCh := make(chan ApplyMsg)
	raft := Make(ends, me, &birth.Disk, applyCh)
	sockrpc.Listen(names[me], &Daemon{raft, labrpc.Serve(raft)})
	sockrpc.Must(tester.Call("It.Ready", true, nil))
	for message := range applyCh {
		if message.CommandValid {
			sockrpc.Must(tester.Call("It.Compare", message, nil))
		}
	}
}
