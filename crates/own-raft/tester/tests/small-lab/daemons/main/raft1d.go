package main

import (
	"os"

	raft "lab/raft1"
)

func main() { raft.RunDaemon(os.Args[1:]) }
