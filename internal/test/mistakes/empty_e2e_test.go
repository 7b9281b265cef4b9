//go:build e2e && unix

package mistakes

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config/revision"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// usualStart is much longer than a first start without a sign takes on loopback.
const usualStart = 6 * time.Second

func putBesideConfig(t *testing.T, n *testcluster.Node, name string, data []byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(n.Dir, name), data, 0o600); err != nil {
		t.Fatal(err)
	}
}

// awaitMarkers waits until the nodes have written has-served. A leader does that before it grants a lock, but a follower
// only when it has applied the leader's first entry.
func awaitMarkers(t *testing.T, nodes ...*testcluster.Node) {
	t.Helper()
	for _, n := range nodes {
		testenv.Await(t, "the marker file of "+n.ID, func() bool {
			info, err := os.Stat(filepath.Join(n.Dir, revision.ServedFile))
			return err == nil && info.Size() > 0
		})
	}
}

func ageFiles(t *testing.T, n *testcluster.Node) {
	putBesideConfig(t, n, revision.MadeFile, revision.EncodeMade(time.Now().Add(-48*time.Hour)))
}

// wantWaitForSign fails the test unless all nodes name a sign and the waiver, and none grants the key.
func wantWaitForSign(t *testing.T, c *testcluster.Cluster, sign, key string) {
	t.Helper()
	for _, n := range c.Nodes {
		awaitInStatus(t, c, n, sign)
		awaitInStatus(t, c, n, "ticketing waive-grace-period ") // a hint has the connection flags here
		awaitInStatus(t, c, n, " no-lease-is-live")
	}
	for end := time.Now().Add(usualStart); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		for _, n := range c.Nodes {
			if answer := n.Post("acquire", `{"key": %q}`, key); answer.Token != 0 {
				t.Fatalf("%s has a second holder: %s", key, answer.Body)
			}
		}
	}
}

func TestEmptiedServerWaits(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]testcluster.Options{"single": {Single: true}, "one": {Size: 1}, "three": {ProductionTimers: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := testcluster.New(t, o)
			installed, last := c.Nodes[0], c.Nodes[len(c.Nodes)-1]
			putBesideConfig(t, installed, revision.ServedFile, nil) // as a package or install.sh does
			c.Start()
			first := grantOf(t, c, "job")
			awaitMarkers(t, installed)

			c.Kill()
			for _, n := range c.Nodes {
				n.EmptyData()
				n.Start()
			}
			wantWaitForSign(t, c, "has served before", "job")
			wantNotReady(t, installed, "has served before")
			if log := installed.Log(); !strings.Contains(log, "has served before") || !strings.Contains(log, "waive-grace-period") {
				t.Error("the log lacks the sign or the waiver")
			}

			if result := last.Command("waive-grace-period", "yes"); result.Code == 0 {
				t.Errorf("a waiver without the confirmation: %s", result.Output)
			}
			operate(t, c, last, "waive-grace-period", "no-lease-is-live", "--reason", "all jobs are stopped")
			if second := grantOf(t, c, "job"); second <= first {
				t.Errorf("got the token %d after %d", second, first)
			}
			audit, err := os.ReadFile(filepath.Join(last.DataDir, "audit.jsonl"))
			if err != nil || !strings.Contains(string(audit), "all jobs are stopped") {
				t.Errorf("the audit log lacks the waiver: %v\n%s", err, audit)
			}
		})
	}
}

func wantNotReady(t *testing.T, n *testcluster.Node, reason string) {
	t.Helper()
	response, err := (&http.Client{Timeout: time.Minute}).Get(n.AdminURL + "/readyz")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusServiceUnavailable || !strings.Contains(string(body), reason) {
		t.Errorf("/readyz: got %s, %q, %v", response.Status, body, err)
	}
}

// The first node of a grown cluster boots from the image of its first day, before the others are back.
func TestOldImageStartsNoSecondCluster(t *testing.T) {
	t.Parallel()
	c := growFromOne(t)
	first := c.Nodes[0]
	grown, others := c.Of(first, c.Spares[0], c.Spares[1]), c.Of(c.Spares...)
	token := grantOf(t, grown, "job")
	makeLeader(t, grown, c.Spares[0])
	grantOf(t, others, "another")
	grown.Kill()

	first.EmptyData()
	ageFiles(t, first)
	first.Start()
	wantWaitForSign(t, c, "more than a day old", "job")

	others.Start()
	testenv.Await(t, "the old image to give up", func() bool { return strings.Contains(first.Log(), "This node has lost its data") })
	wantHolder(t, others, "job", token)
}

// growFromOne returns a cluster whose first node lists only itself. The other two are its Spares.
func growFromOne(t *testing.T) *testcluster.Cluster {
	c := testcluster.Start(t, testcluster.Options{Size: 1, Spares: 2, ProductionTimers: true})
	for _, n := range c.Spares {
		ageFiles(t, n) // that delays no node that joins
		n.Start()
		operate(t, c, c.Nodes[0], "members", "add", n.ID, "--raft", n.Raft, "--client", n.Addr)
		operate(t, c, c.Nodes[0], "members", "promote", n.ID)
	}
	return c
}
