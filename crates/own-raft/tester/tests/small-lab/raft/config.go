package raft

import (
	"testing"

	"lab/labrpc"
)

// cluster is the tester, with three nodes.
type cluster struct {
	*testing.T
	net     *labrpc.Network
	nodes   [3]*Raft
	applied map[int]interface{}
}

func begin(t *testing.T, planted string) *cluster {
	bug = planted
	c := &cluster{T: t, net: labrpc.MakeNetwork(), applied: map[int]interface{}{}}
	t.Cleanup(c.net.Cleanup)
	for node := range c.nodes {
		c.start(node, &Persister{})
	}
	c.isolate(-1)
	return c
}

func (c *cluster) start(node int, disk *Persister) {
	var ends []*labrpc.ClientEnd
	for to := range c.nodes {
		ends = append(ends, c.net.End([2]int{node, to}, to))
	}
	applyCh := make(chan ApplyMsg)
	c.nodes[node] = Make(ends, node, disk, applyCh)
	c.net.AddServer(node, labrpc.Serve(c.nodes[node]))
	go func() {
		for message := range applyCh {
			if message.CommandValid {
				c.compare(message.CommandIndex, message.Command)
			}
		}
	}()
}

func (c *cluster) tell(node int, order Order) { c.nodes[node].Obey(&order, nil) }

func (c *cluster) restart(node int) {
	c.net.DeleteServer(node)
	c.start(node, c.nodes[node].disk)
}

// isolate disconnects one node, and connects all others.
func (c *cluster) isolate(node int) {
	for from := range c.nodes {
		for to := range c.nodes {
			c.net.Enable([2]int{from, to}, from != node && to != node)
		}
	}
}
