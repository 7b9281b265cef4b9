//go:build e2e

package repaircmd

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
)

// waiveGracePeriod omits the grace period after a restore or a recovery.
const waiveGracePeriod = "--without-grace-period=" + waiver

// save saves a snapshot of the cluster and returns its path.
func save(c *clitest.Cluster, from *testcluster.Node) string {
	c.T.Helper()
	file := filepath.Join(c.T.TempDir(), "snapshot")
	if r := c.Operate(from, "snapshot", "save", file); r.Code != exitcode.OK {
		c.T.Fatalf("save: %v", r)
	}
	return file
}

// Restores a snapshot into a new cluster. Locks are still held and can be released with their old tokens.
// New tokens are greater than all old ones.
func TestRestoreASnapshotIntoANewCluster(t *testing.T) {
	t.Parallel()
	old := clitest.StartCluster(t, 3, 0)
	token := old.Acquire("k", clitest.LongLease)
	file := save(old, old.Nodes[1])
	later := old.Acquire("after-the-snapshot", clitest.LongLease)

	c := clitest.StartCluster(t, 3, 0)
	c.MustOperate(c.Nodes[2], "snapshot", "restore", file, waiveGracePeriod)
	if !c.IsHeld("k") {
		t.Error("k is not held after the restore")
	}
	if again := c.Acquire("after-the-snapshot", clitest.LongLease); again <= later || again <= token {
		t.Errorf("got token %d after %d and %d", again, token, later)
	}
	if r := clitest.Run(t, c.Env(), "release", "k", clitest.Decimal(token)); r.Code != exitcode.OK {
		t.Errorf("release with the old token: %v", r)
	}

	leader := c.Serving()
	leader.Kill()
	if again := c.Acquire("k", clitest.LongLease); again <= later {
		t.Errorf("new leader: got token %d after %d", again, later)
	}
	leader.Start()
	leader.AwaitReady()

	if r := c.Operate(leader, "snapshot", "restore", file, waiveGracePeriod); r.Code == exitcode.OK {
		t.Errorf("restore into a cluster that has granted locks: %v", r)
	}
}

// Leases that are missing in the snapshot may still be valid. So a restored cluster grants no locks during
// the grace period, also after a restart. Releases work.
func TestGracePeriodAfterARestore(t *testing.T) {
	t.Parallel()
	old := clitest.StartCluster(t, 1, 0)
	token := old.Acquire("k", clitest.LongLease)
	file := save(old, old.Nodes[0])

	c := clitest.StartCluster(t, 1, 0)
	c.MustOperate(c.Nodes[0], "snapshot", "restore", file)
	if r := clitest.Run(t, c.Env(), "acquire", "another", "--lease=30s", "--wait", "2s"); r.Code == exitcode.OK {
		t.Errorf("acquire in the grace period: %v", r)
	}
	if r := clitest.Run(t, c.Env(), "release", "k", clitest.Decimal(token)); r.Code != exitcode.OK {
		t.Errorf("release in the grace period: %v", r)
	}
	c.Nodes[0].Kill()
	c.Nodes[0].Start()
	c.Leader()
	if r := clitest.Run(t, c.Env(), "acquire", "another", "--lease=30s", "--wait", "2s"); r.Code == exitcode.OK {
		t.Errorf("acquire in the grace period after a restart: %v", r)
	}
}

// An invalid snapshot is rejected and changes nothing.
func TestRestoreRejectsInvalidSnapshots(t *testing.T) {
	t.Parallel()
	old := clitest.StartCluster(t, 1, 0)
	old.Acquire("k", clitest.LongLease)
	whole, err := os.ReadFile(save(old, old.Nodes[0]))
	if err != nil {
		t.Fatal(err)
	}
	flipped := append([]byte{}, whole...)
	flipped[len(flipped)/2] ^= 1
	c := clitest.StartCluster(t, 1, 0)
	for name, content := range map[string][]byte{
		"flipped": flipped, "cut": whole[:len(whole)-1], "longer": append(append([]byte{}, whole...), 0), "empty": nil,
		"foreign": []byte("PK\x03\x04 the content of another format"),
	} {
		if r := c.Operate(c.Nodes[0], "snapshot", "restore", clitest.WriteFile(t, name, string(content)), waiveGracePeriod); r.Code == exitcode.OK {
			t.Errorf("%s: %v", name, r)
		}
	}
	c.Acquire("k", time.Second)
	c.Nodes[0].Kill()
	c.Nodes[0].Start()
	c.Leader()
	c.Acquire("another", time.Second)
}

// Two of three nodes are permanently lost. After recover, the cluster continues with the third one and its
// locks, and new nodes can join.
func TestRecoverTheLastNode(t *testing.T) {
	t.Parallel()
	c := clitest.StartCluster(t, 3, 1)
	token := c.Acquire("k", clitest.LongLease)
	last, spare := c.Nodes[1], c.Nodes[3]
	c.AwaitMembers(last, last.ID+" healthy", func(m map[string]apitypes.Member) bool { return m[last.ID].Health == apitypes.Healthy })
	c.Kill()
	peers := clitest.WriteFile(t, "peers.json", `[{"id": "`+last.ID+`", "address": "`+last.Raft+`"}]`)
	env := []string{"TICKETING_CLUSTER_NODE_ID=" + last.ID, "TICKETING_CLUSTER_DATA_DIR=" + last.DataDir, "TICKETING_CLUSTER_LISTEN=" + last.Raft,
		"TICKETING_CLUSTER_MEMBERS=" + last.ID + "=" + last.Raft + "=" + last.Addr}
	if r := clitest.Run(t, env, "recover", "--peers", peers, waiveGracePeriod); r.Code != exitcode.OK {
		t.Fatalf("recover: %v", r)
	}
	last.Start()
	last.AwaitReady()
	if !c.IsHeld("k") {
		t.Error("k is not held after the recovery")
	}
	if again := c.Acquire("another", clitest.LongLease); again <= token {
		t.Errorf("got token %d after %d", again, token)
	}
	spare.Start()
	c.MustOperate(last, "members", "add", spare.ID, "--raft", spare.Raft, "--client", spare.Addr)
	c.MustOperate(last, "members", "promote", spare.ID)
	c.Acquire("a-third", clitest.LongLease)
}
