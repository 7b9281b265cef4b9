package coretest

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/replica"
)

// checkNotReady checks that a node reports that it is not ready, and the reason.
func checkNotReady(t *testing.T, n *Node) {
	t.Helper()
	if r := n.Replica(); r != nil {
		if st := r.Status(); st.Ready || st.Reason == "" {
			t.Errorf("%s: got status %+v, want not ready with a reason", n.Name, st)
		}
	}
}

// checkFullDiskReported checks that the leader reports the full disk of another member.
func checkFullDiskReported(t *testing.T, leader, full *Node) {
	t.Helper()
	for _, m := range leader.Replica().Members() {
		if m.ID == full.Name && (m.Health != replica.OutOfService || !strings.Contains(m.Why, "no space left")) {
			t.Errorf("member with a full disk: got %+v, want out of service with the reason", m)
		}
	}
}

// A leader with a full disk must go out of service and report it, and another node must take over.
// The node recovers when there is space again, without losing acknowledged entries.
func TestLeaderRecoversFromFullDisk(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		withLoad(c, busyWork, func() {
			for range 3 {
				leader := c.AwaitLeader(settleTime)
				leader.Disk.SetFull(true)
				if c.AwaitOther(leader, settleTime) == nil {
					t.Fatal("no other node took over")
				}
				c.Run(3 * time.Second)
				checkNotReady(t, leader)
				checkFullDiskReported(t, c.Leader(), leader)
				leader.Disk.SetFull(false)
				c.Run(5 * time.Second)
			}
		})
		checkServes(t, c)
	})
}

// A leader whose disk hangs must be replaced within 8 s: its writes time out after 5 s, and then
// there is an election. Meanwhile it must not be ready. It recovers from a short hang, and exits during a long one.
func TestLeaderWithHangingDiskIsReplaced(t *testing.T) {
	for hang, wantExit := range map[time.Duration]bool{7 * time.Second: false, 65 * time.Second: true} {
		t.Run(hang.String(), func(t *testing.T) {
			inCluster(t, 3, func(t *testing.T, c *Cluster) {
				withLoad(c, busyWork, func() {
					leader := c.Leader()
					leader.Disk.Hang()
					if c.AwaitOther(leader, 8*time.Second) == nil {
						t.Fatal("no other node took over")
					}
					checkNotReady(t, leader)
					c.Run(hang)
					if exited := !leader.Runs(); exited != wantExit {
						t.Errorf("exited: got %v, want %v", exited, wantExit)
					}
					leader.Disk.Resume()
					c.Run(2 * time.Second)
					leader.Start()
					c.Run(5 * time.Second)
				})
				checkServes(t, c)
			})
		})
	}
}

// A follower that installed a snapshot must be able to append entries to it, also after a restart.
// A majority that includes it must be able to continue.
func TestAppendAfterSnapshotInstall(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		leader := c.Leader()
		lagging, other := c.other(leader, c.NewClient(0).random), (*Node)(nil)
		for _, n := range c.nodes {
			if n != leader && n != lagging {
				other = n
			}
		}
		withLoad(c, busyWork, func() {
			for range 3 {
				lagging.Crash()
				c.Run(4 * snapshotInterval)
				leader.Compact()
				other.Compact()
				lagging.Start()
				c.Run(3 * time.Second)
				other.Crash()
				c.Run(3 * time.Second)
				lagging.Crash()
				lagging.Start()
				c.Run(5 * time.Second)
				other.Start()
				c.Run(3 * time.Second)
			}
		})
		checkServes(t, c)
	})
}

func TestTokensIncreaseAcrossSnapshotsAndRestarts(t *testing.T) {
	inCluster(t, 3, func(t *testing.T, c *Cluster) {
		client := c.NewClient(1)
		defer client.Close()
		var last uint64
		for range 5 {
			withLoad(c, busyWork, func() { c.Run(3 * snapshotInterval) })
			o := grant(t, client, "key-9", 10*time.Second, time.Second)
			if o.Token <= last {
				t.Errorf("got token %d after %d", o.Token, last)
			}
			last = o.Token
			for _, n := range c.nodes {
				n.Compact()
				n.Crash()
			}
			c.Heal()
			c.Run(3 * time.Second)
		}
	})
}

// A restore replaces the grants and the time by those of the file. Tokens must be greater than all
// before. Without waive, the grace period must reject acquires. In any case, restored leases must
// keep their remaining time, although the leader doesn't change.
func TestRestoreWithoutLeaderChange(t *testing.T) {
	for _, waive := range []bool{false, true} {
		inCluster(t, 3, func(t *testing.T, c *Cluster) {
			file, held := snapshotOf(t, c)
			c.Run(100 * time.Second) // so that the new cluster's tokens are greater than the file's
			fresh := startAnother(c)
			c.Run(70 * time.Second)
			restored := time.Since(fresh.History.began)
			leader := fresh.AwaitLeader(settleTime)
			if err := leader.Replica().RestoreSnapshot(within(t, settleTime), bytes.NewReader(file), waive); err != nil {
				t.Fatal(err)
			}
			client := fresh.NewClient(1)
			defer client.Close()
			wait := held.Lease + 5*time.Second
			if !waive {
				wait = 4 * time.Second
				if o := client.Acquire(within(t, settleTime), "other", wait, time.Second); o == nil || o.Outcome != Busy {
					t.Errorf("acquire in the grace period: got %v, want busy", o)
				}
				c.Run(250 * time.Second)
			}
			o := grant(t, client, "key-0", wait, time.Second)
			if o.Token <= held.Token {
				t.Errorf("got token %d after a restore, but %d was granted before", o.Token, held.Token)
			}
			if early := restored + held.Lease - 3*time.Second - o.end.at; early > 0 {
				t.Errorf("granted %v before the end of the restored lease", early)
			}
			if late := o.end.at - restored - held.Lease - 2*time.Second; waive && late > 0 {
				t.Errorf("granted %v after the end of the restored lease", late)
			}
			fresh.Close()
			if err := fresh.Ledger.Err(); err != nil {
				t.Error(err)
			}
		})
	}
}

// snapshotOf acquires key-0 and saves a snapshot.
func snapshotOf(t *testing.T, c *Cluster) ([]byte, *Operation) {
	client := c.NewClient(1)
	defer client.Close()
	held := grant(t, client, "key-0", 0, 60*time.Second)
	var file bytes.Buffer
	ctx, cancel := context.WithTimeout(context.Background(), settleTime)
	defer cancel()
	if err := c.Leader().Replica().SaveSnapshot(ctx, &file); err != nil {
		t.Fatal(err)
	}
	return file.Bytes(), held
}

// startAnother starts another cluster with the same configuration.
func startAnother(c *Cluster) *Cluster {
	fresh := Start(c.config)
	fresh.AwaitReady(settleTime)
	return fresh
}
