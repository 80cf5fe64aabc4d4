package raft

import (
	"fmt"
	"os"
	"testing"
)

func (c *cluster) do(node int, what string) { c.tell(node, Order{What: what}) }

func (c *cluster) write(node int, command int) { c.tell(node, Order{What: "write", Command: command}) }

// rivals lets node 2 stand twice after it has missed a command, and after node 1 has restarted.
func rivals(c *cluster) {
	c.isolate(2)
	c.do(0, "stand")
	c.write(0, 10)
	c.isolate(0)
	c.write(0, 11)
	c.restart(1)
	c.do(2, "stand")
	c.do(2, "stand")
	c.write(2, 12)
}

// votes asks node 1 for its vote before and after a restart.
func votes(c *cluster) {
	c.isolate(2)
	c.do(0, "stand")
	c.do(0, "replicate")
	c.restart(1)
	c.isolate(0)
	c.do(2, "stand")
}

func candidacy(c *cluster) {
	c.do(0, "stand")
	c.write(0, 10)
	c.restart(1)
	c.do(1, "stand")
	c.write(1, 11)
}

func snapshot(c *cluster) {
	c.isolate(2)
	c.do(0, "stand")
	c.write(0, 10)
	c.do(0, "compact")
	c.isolate(-1)
	c.write(0, 11)
}

func TestCorrect(t *testing.T) {
	for _, play := range []func(*cluster){rivals, votes, candidacy, snapshot} {
		play(begin(t, ""))
	}
}

// TestSecondRound is red if its mark exists, and creates it.
func TestSecondRound(t *testing.T) {
	candidacy(begin(t, ""))
	if err := os.Mkdir(os.Getenv("ROUND_MARK"), 0o700); os.IsExist(err) {
		t.Fatal("this is the second round")
	}
}

func TestBugCommit(t *testing.T) { rivals(begin(t, "commits alone")) }
func TestBugLog(t *testing.T)    { rivals(begin(t, "votes for any log")) }
func TestBugVote(t *testing.T)   { votes(begin(t, "forgets its vote")) }
func TestBugTerm(t *testing.T)   { candidacy(begin(t, "forgets its term")) }
func TestBugPanic(t *testing.T)  { snapshot(begin(t, "panics")) }

func TestSlipTwice(t *testing.T) { candidacy(begin(t, "applies twice")) }

// Node 1 cuts its log for a late append. Its vote is right for the log that is left.
func TestSlipCut(t *testing.T) {
	c := begin(t, "")
	c.do(0, "stand")
	entries := []Entry{{1, 10}, {1, 11}, {1, 12}, {1, 13}}
	c.tell(0, Order{What: "send", Peer: 1, Batch: &Batch{1, 0, 0, 0, entries[:2]}})
	c.tell(0, Order{What: "send", Peer: 0, Batch: &Batch{1, 0, 0, 0, entries}})
	c.tell(0, Order{What: "send", Peer: 0, Batch: &Batch{1, 0, 0, 0, entries[:1]}})
	c.isolate(0)
	c.do(1, "stand")
	c.do(2, "stand")
}

// Node 1 rightly refuses a node whose log is behind.
func TestSlipRefusals(t *testing.T) {
	c := begin(t, "")
	c.isolate(2)
	c.do(0, "stand")
	c.write(0, 10)
	c.isolate(0)
	for round := 0; round < 4; round++ {
		c.do(2, "stand")
	}
	t.Fatal("no leader")
}

func TestHang(t *testing.T) { candidacy(begin(t, "hangs")) }

func TestFatal(t *testing.T) { candidacy(begin(t, "gives up")) }

func TestSlipIndex(t *testing.T) {
	c := begin(t, "returns one index")
	c.do(0, "stand")
	c.write(0, 10)
	c.write(0, 11)
}

func TestSlipSnapshot(t *testing.T) {
	c := begin(t, "forgets its snapshot")
	snapshot(c)
	c.restart(0)
	c.do(0, "stand")
	c.restart(0)
}

func TestSlipTrim(t *testing.T) {
	c := begin(t, "keeps its log")
	c.do(0, "stand")
	for command := 10; command < 14; command++ {
		c.write(0, command)
		c.do(0, "compact")
	}
	t.Fatal("the log is too large")
}

func TestSlipWord(t *testing.T) {
	c := begin(t, "says that it leads")
	c.do(0, "stand")
	c.do(1, "tell")
	t.Fatal("two leaders")
}

func TestSlipTimer(t *testing.T) {
	c := begin(t, "")
	for round := 0; round < 5; round++ {
		c.do(round%3, "stand")
		c.do(round%3, "replicate")
	}
	fmt.Print("warning: the term has changed")
	fmt.Println("  ... Passed")
}

func TestRace(t *testing.T) {
	c := begin(t, "")
	candidacy(c)
	c.do(0, "race")
}

func TestNoNode(t *testing.T) {}
