// Package labrpc is the network of a lab in which each node is a process. It has the names to which `ftq lab` attaches its tap.
package labrpc

import (
	"bytes"
	"encoding/gob"
	"reflect"
	"strings"
	"sync"
)

type reqMsg struct {
	args []byte
}

type encoded []byte

func Marshall(value interface{}) []byte {
	var wire bytes.Buffer
	if err := gob.NewEncoder(&wire).Encode(value); err != nil {
		panic(err)
	}
	return wire.Bytes()
}

func unmarshall(wire []byte, value interface{}) {
	if err := gob.NewDecoder(bytes.NewReader(wire)).Decode(value); err != nil {
		panic(err)
	}
}

// ClientEnd is a daemon's way to a peer, which leads through the tester.
type ClientEnd struct {
	endname interface{}
	callf   func(string, string, []byte) ([]byte, bool)
}

func End(name string, forward func(string, string, []byte) ([]byte, bool)) *ClientEnd {
	return &ClientEnd{name, forward}
}

func (end *ClientEnd) Call(method string, args interface{}, reply interface{}) bool {
	wire, ok := end.callf(end.endname.(string), method, Marshall(args))
	if ok {
		unmarshall(wire, reply)
	}
	return ok
}

// Service is a node in its daemon.
type Service struct{ rcvr reflect.Value }

func Serve(node interface{}) *Service { return &Service{reflect.ValueOf(node)} }

func (service *Service) Handle(method string, args []byte) []byte {
	return service.dispatch(strings.TrimPrefix(method, "Raft."), reqMsg{args: args})
}

func (service *Service) dispatch(name string, req reqMsg) encoded {
	handler, _ := service.rcvr.Type().MethodByName(name)
	args, reply := reflect.New(handler.Type.In(1).Elem()), reflect.New(handler.Type.In(2).Elem())
	unmarshall(req.args, args.Interface())
	handler.Func.Call([]reflect.Value{service.rcvr, args, reply})
	return Marshall(reply.Interface())
}

// Server stands for a daemon in the tester, and so has no services.
type Server struct {
	services []*Service
	Pass     func(string, []byte) ([]byte, bool)
}

type Network struct {
	open, running sync.Map
}

func MakeNetwork() *Network {
	return &Network{}
}

// Carry passes a call to a server, if the end is open.
func (net *Network) Carry(end string, target interface{}, method string, args []byte) ([]byte, bool) {
	server, runs := net.running.Load(target)
	if isOpen, _ := net.open.Load(end); !runs || isOpen != true {
		return nil, false
	}
	return server.(*Server).Pass(method, args)
}

func (net *Network) AddServer(name interface{}, server *Server) { net.running.Store(name, server) }

func (net *Network) DeleteServer(name interface{}) { net.running.Delete(name) }

func (net *Network) Enable(end interface{}, on bool) { net.open.Store(end, on) }

func (net *Network) Reliable(on bool) {}

func (net *Network) LongReordering(on bool) {}

func (net *Network) Cleanup() {}
