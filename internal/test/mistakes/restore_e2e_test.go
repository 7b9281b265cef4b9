//go:build e2e && unix

package mistakes

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// noGracePeriod spares a restore or recovery its 250 seconds without grants.
const noGracePeriod = "--without-grace-period=no-lease-is-live"

// severalElections is how long a node campaigns or calls the others, before a test checks that it did no harm.
const severalElections = 2500 * time.Millisecond

// namesSuccessor is in the status of a node that has met a later life of its cluster.
const namesSuccessor = " continues its cluster after a restore or recovery"

func saveBackup(t *testing.T, c *testcluster.Cluster) (file string) {
	file = filepath.Join(t.TempDir(), "backup")
	operate(t, c, c.Leader(), "snapshot", "save", file)
	return file
}

// restoreInto forms a new cluster of today's program from nodes without data, and restores a backup.
func restoreInto(t *testing.T, c *testcluster.Cluster, backup string) {
	for _, n := range c.Nodes {
		n.Program = c.Program
		n.SetMembers(c.Nodes...)
		n.Start()
	}
	operate(t, c, c.Nodes[0], "snapshot", "restore", backup, noGracePeriod)
}

// Two nodes lose their disks, and the third is switched off. It comes back after a restore, with a higher term than the
// new cluster, and finds that without a leader.
func TestForgottenNodeDoesNotUndoARestore(t *testing.T) {
	t.Parallel()
	old := testcluster.Start(t, testcluster.Options{Spares: 1, ProductionTimers: true})
	a, b, forgotten := old.Nodes[0], old.Nodes[1], old.Nodes[2]
	for _, n := range []*testcluster.Node{a, b, forgotten, a, b, forgotten} { // the elections of some months
		makeLeader(t, old, n)
	}
	saved := grantOf(t, old, "saved")
	backup := saveBackup(t, old)
	grantOf(t, old, "only-in-the-old-life")
	old.Kill()
	a.EmptyData()
	b.EmptyData()

	restored := old.Of(a, b, old.Spares[0])
	restoreInto(t, restored, backup)
	held := grantOf(t, restored, "only-in-the-new-life")
	forgotten.Start()
	awaitInStatus(t, restored, a, "node "+forgotten.ID+" is refused")
	testenv.Await(t, "the forgotten node to name its successor", func() bool {
		return strings.Contains(forgotten.Command("status").Output, namesSuccessor)
	})

	restored.Kill()
	a.Start()
	time.Sleep(severalElections) // a and the forgotten node are a majority of the old cluster
	if answer := forgotten.Post("acquire", `{"key": "only-in-the-new-life"}`); answer.Token != 0 {
		t.Errorf("the forgotten node grants a held key: %s", answer.Body)
	}
	for _, n := range restored.Nodes[1:] {
		n.Start()
	}
	wantHolder(t, restored, "saved", saved)
	wantHolder(t, restored, "only-in-the-new-life", held)
	if next := grantOf(t, restored, "next"); next <= held {
		t.Errorf("got the token %d after %d", next, held)
	}
	wantDataOf(t, forgotten, "only-in-the-old-life", "only-in-the-new-life")
}

// The drill has production's CA, and its backup has production's members.
func TestRestoreDrillDoesNotStopProduction(t *testing.T) {
	t.Parallel()
	production := testcluster.Start(t, testcluster.Options{Spares: 1, ProductionTimers: true})
	held := grantOf(t, production, "held")
	drill := production.Of(production.Spares...)
	restoreInto(t, drill, saveBackup(t, production))
	wantHolder(t, drill, "held", held)
	inDrill := grantOf(t, drill, "in-the-drill")

	// Production runs into the drill's node, both while it serves and at its start.
	stray := drill.Nodes[0]
	if r := production.Leader().Command("members", "add", stray.ID, "--raft", stray.Raft, "--client", stray.Addr); r.Code == 0 {
		t.Errorf("the drill's node was added to production: %s", r.Output)
	}
	stray.Kill()
	stray.SetMembers(append(production.Nodes, stray)...)
	stray.Start()
	time.Sleep(severalElections)
	for round := range 2 {
		wantHolder(t, production, "held", held)
		if token := grantOf(t, production, fmt.Sprint("next-", round)); token >= inDrill {
			t.Errorf("production has the token %d, which follows the drill's %d", token, inDrill)
		}
		production.Kill()
		production.Start()
	}
	wantHolder(t, drill, "in-the-drill", inDrill)
}

// wantDataOf fails the test unless a node's data directory has one key, and lacks another. It kills the node.
func wantDataOf(t *testing.T, n *testcluster.Node, own, foreign string) {
	t.Helper()
	n.Kill()
	hasOwn, hasForeign := logHas(t, n, own), logHas(t, n, foreign)
	if !hasOwn || hasForeign {
		t.Errorf("the log of %s has its key %q: %t, and the other cluster's %q: %t", n.ID, own, hasOwn, foreign, hasForeign)
	}
}

func logHas(t *testing.T, n *testcluster.Node, key string) bool {
	segments, _ := filepath.Glob(filepath.Join(n.DataDir, "log", "*.wal"))
	return slices.ContainsFunc(segments, func(name string) bool {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Contains(data, []byte(key))
	})
}
