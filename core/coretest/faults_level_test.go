package coretest

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
)

// The feature level is replicated state, so a recovery can lose it. The cluster then regains it by itself.
func TestFeatureLevelReturnsAfterARecovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		timers := simulationTimers()
		timers.Grace = time.Second
		c := Start(Config{Nodes: 3, Timers: timers})
		defer c.Close()
		survivor := c.Nodes()[0]
		for deadline := time.Now().Add(settleTime); survivor.Disk.Last() == 0; c.Run(100 * time.Microsecond) {
			if time.Now().After(deadline) {
				t.Fatal("the cluster did not start in time")
			}
		}
		recoverAlone(t, c, survivor) // its log has the members, but no entry of a leader
		leader := survivor.Replica()
		if level := leader.Status().Level; level != lock.BaseLevel {
			t.Fatalf("got level %d, want %d", level, lock.BaseLevel)
		}

		client := c.NewClient(1)
		defer client.Close()
		token := client.Acquire(within(t, settleTime), "key", 0, 100*time.Second).Token
		release := &Operation{Key: "key", Token: token, cooldown: time.Second}
		if got := client.do(within(t, settleTime), release).Outcome; got != Released {
			t.Errorf("release with a cooldown: got %v", got)
		}
		if err := c.Ledger.Err(); err != nil {
			t.Error(err)
		}
	})
}

// recoverAlone destroys the other nodes, recovers the cluster from one, and waits until that grants locks.
func recoverAlone(t *testing.T, c *Cluster, survivor *Node) {
	t.Helper()
	survivor.Crash()
	for _, n := range c.Nodes() {
		if n != survivor {
			n.destroy()
		}
	}
	peers, err := writePeers([]*Node{survivor})
	if err != nil {
		t.Fatal(err)
	}
	defer os.Remove(peers)
	c.Ledger.fork(false)
	c.Run(rebootTime)
	if _, err := replica.Recover(survivor.options(), peers, false); err != nil {
		t.Fatal(err)
	}
	survivor.Start()
	checkAgrees(t, c)
	c.Run(settleTime)
}
