// Package tester starts each node as a process.
package tester

import (
	"os"
	"os/exec"
	"strconv"

	"lab/tester1/sockrpc"
)

// Run starts a daemon. It gets the socket of the tester, its number, and the names of its ends.
func Run(tester string, node int, ends []string) *exec.Cmd { return runDaemon(tester, node, ends) }

func runDaemon(tester string, node int, ends []string) *exec.Cmd {
	command := exec.Command("../main/raft1d", append([]string{tester, strconv.Itoa(node)}, ends...)...)
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	sockrpc.Must(command.Start())
	return command
}
