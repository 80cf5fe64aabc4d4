// Package sockrpc connects the tester and its daemons.
package sockrpc

import (
	"log"
	"net"
	"net/rpc"
)

func SockName(name string) string {
	return "/tmp/small-lab-" + name
}

// Listen offers the methods of a value, as those of "It", until the listener is closed.
func Listen(name string, value interface{}) net.Listener {
	server := rpc.NewServer()
	listener, err := net.Listen("unix", SockName(name))
	Must(err)
	Must(server.RegisterName("It", value))
	go func() {
		for connection, err := listener.Accept(); err == nil; connection, err = listener.Accept() {
			go server.ServeConn(connection)
		}
	}()
	return listener
}

func Dial(name string) *rpc.Client {
	client, err := rpc.Dial("unix", SockName(name))
	Must(err)
	return client
}

// Must ends the process without a word from the package testing, as the course's tester does if a daemon is gone.
func Must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
