//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// waiveGracePeriod omits the grace period after a restore or a recovery.
const waiveGracePeriod = "--without-grace-period=" + waiver

// save saves a snapshot of the cluster and returns its path.
func (c *testCluster) save(from *testcluster.Node) string {
	c.t.Helper()
	file := filepath.Join(c.t.TempDir(), "snapshot")
	if r := c.operate(from, "snapshot", "save", file); r.code != exitOK {
		c.t.Fatalf("save: %v", r)
	}
	return file
}

// Restores a snapshot into a new cluster. Locks are still held and can be released with their old tokens.
// New tokens are greater than all old ones.
func TestRestoreASnapshotIntoANewCluster(t *testing.T) {
	t.Parallel()
	old := startCluster(t, 3, 0)
	token := old.acquire("k", longLease)
	file := old.save(old.Nodes[1])
	later := old.acquire("after-the-snapshot", longLease)

	c := startCluster(t, 3, 0)
	c.mustOperate(c.Nodes[2], "snapshot", "restore", file, waiveGracePeriod)
	if !c.isHeld("k") {
		t.Error("k is not held after the restore")
	}
	if again := c.acquire("after-the-snapshot", longLease); again <= later || again <= token {
		t.Errorf("got token %d after %d and %d", again, token, later)
	}
	if r := ticketing(t, c.env(), "release", "k", decimal(token)); r.code != exitOK {
		t.Errorf("release with the old token: %v", r)
	}

	leader := c.serving()
	leader.Kill()
	if again := c.acquire("k", longLease); again <= later {
		t.Errorf("new leader: got token %d after %d", again, later)
	}
	leader.Start()
	leader.AwaitReady()

	if r := c.operate(leader, "snapshot", "restore", file, waiveGracePeriod); r.code == exitOK {
		t.Errorf("restore into a cluster that has granted locks: %v", r)
	}
}

// Leases that are missing in the snapshot may still be valid. So a restored cluster grants no locks during
// the grace period, also after a restart. Releases work.
func TestGracePeriodAfterARestore(t *testing.T) {
	t.Parallel()
	old := startCluster(t, 1, 0)
	token := old.acquire("k", longLease)
	file := old.save(old.Nodes[0])

	c := startCluster(t, 1, 0)
	c.mustOperate(c.Nodes[0], "snapshot", "restore", file)
	if r := ticketing(t, c.env(), "acquire", "another", "--wait", "2s"); r.code == exitOK {
		t.Errorf("acquire in the grace period: %v", r)
	}
	if r := ticketing(t, c.env(), "release", "k", decimal(token)); r.code != exitOK {
		t.Errorf("release in the grace period: %v", r)
	}
	c.Nodes[0].Kill()
	c.Nodes[0].Start()
	c.Leader()
	if r := ticketing(t, c.env(), "acquire", "another", "--wait", "2s"); r.code == exitOK {
		t.Errorf("acquire in the grace period after a restart: %v", r)
	}
}

// An invalid snapshot is rejected and changes nothing.
func TestRestoreRejectsInvalidSnapshots(t *testing.T) {
	t.Parallel()
	old := startCluster(t, 1, 0)
	old.acquire("k", longLease)
	whole, err := os.ReadFile(old.save(old.Nodes[0]))
	if err != nil {
		t.Fatal(err)
	}
	flipped := append([]byte{}, whole...)
	flipped[len(flipped)/2] ^= 1
	c := startCluster(t, 1, 0)
	for name, content := range map[string][]byte{
		"flipped": flipped, "cut": whole[:len(whole)-1], "longer": append(append([]byte{}, whole...), 0), "empty": nil,
		"foreign": []byte("PK\x03\x04 the content of another format"),
	} {
		if r := c.operate(c.Nodes[0], "snapshot", "restore", writeFile(t, name, string(content)), waiveGracePeriod); r.code == exitOK {
			t.Errorf("%s: %v", name, r)
		}
	}
	c.acquire("k", time.Second)
	c.Nodes[0].Kill()
	c.Nodes[0].Start()
	c.Leader()
	c.acquire("another", time.Second)
}

// Two of three nodes are permanently lost. After recover, the cluster continues with the third one and its
// locks, and new nodes can join.
func TestRecoverTheLastNode(t *testing.T) {
	t.Parallel()
	c := startCluster(t, 3, 1)
	token := c.acquire("k", longLease)
	last, spare := c.Nodes[1], c.Nodes[3]
	c.awaitMembers(last, last.ID+" healthy", func(m map[string]api.Member) bool { return m[last.ID].Health == api.Healthy })
	c.Kill()
	peers := writeFile(t, "peers.json", `[{"id": "`+last.ID+`", "address": "`+last.Raft+`"}]`)
	env := []string{"TICKETING_CLUSTER_NODE_ID=" + last.ID, "TICKETING_CLUSTER_DATA_DIR=" + last.DataDir, "TICKETING_CLUSTER_LISTEN=" + last.Raft,
		"TICKETING_CLUSTER_MEMBERS=" + last.ID + "=" + last.Raft + "=" + last.Addr}
	if r := ticketing(t, env, "recover", "--peers", peers, waiveGracePeriod); r.code != exitOK {
		t.Fatalf("recover: %v", r)
	}
	last.Start()
	last.AwaitReady()
	if !c.isHeld("k") {
		t.Error("k is not held after the recovery")
	}
	if again := c.acquire("another", longLease); again <= token {
		t.Errorf("got token %d after %d", again, token)
	}
	spare.Start()
	c.mustOperate(last, "members", "add", spare.ID, "--raft", spare.Raft, "--client", spare.Addr)
	c.mustOperate(last, "members", "promote", spare.ID)
	c.acquire("a-third", longLease)
}
