//go:build e2e && unix

package mistakes

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// The servers crash, and return to last night's snapshot, which lacks a lock that is still held.
func TestCrashAndReturnToLastNightsSnapshotGivesNoSecondHolder(t *testing.T) {
	t.Parallel()
	const lease = 10 * time.Second
	for name, o := range map[string]testcluster.Options{"single server": {Single: true}, "cluster": {ProductionTimers: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := testcluster.Start(t, o)
			acquire(t, c, "earlier", lease)
			copies := lastNightsCopies(t, c)
			sent := time.Now()
			lost := acquire(t, c, "held", lease)

			c.Kill()
			for i, n := range c.Nodes {
				n.RevertData(copies[i])
			}
			c.Start()
			next := acquire(t, c, "held", lease)
			if took := time.Since(sent); took < lease {
				t.Errorf("the lock has a second holder after %v", took)
			}
			hasWaited := func(n *testcluster.Node) bool { return strings.Contains(n.Log(), "grace period after a crash") }
			if !slices.ContainsFunc(c.Nodes, hasWaited) { // on a slow machine, the restart alone can outlast the lease
				t.Error("no node has logged the grace period")
			}
			if next <= lost || next > uint64(time.Now().UnixMicro()) {
				t.Errorf("got the token %d after %d", next, lost)
			}
			operate(t, c, c.Nodes[0], "status")
		})
	}
}

// A wildcard skips hidden files, so today's .alive stays beside last night's log.
func TestCopyThatIsPutBackWithAWildcardGivesNoSecondHolder(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, testcluster.Options{Single: true})
	n := c.Nodes[0]
	acquire(t, c, "earlier", 250*time.Second)
	copies := lastNightsCopies(t, c)
	acquire(t, c, "held", 250*time.Second)

	c.Kill()
	testenv.Run(t, n.DataDir, nil, "sh", "-c", `rm -rf ./* && cp -a "$0"/* .`, copies[0])
	n.Start()
	n.AwaitReady()
	n.AwaitLog("grace period after a crash")
	if got := n.Post("acquire", `{"key": "held", "lease": "5s"}`); got.Code != "busy" {
		t.Errorf("acquire: got %s", got.Body)
	}
}

func TestGracePeriodAfterALongPowerCutIsExplainedAndCanBeWaived(t *testing.T) {
	t.Parallel()
	const why = "grace period after a crash"
	c := testcluster.Start(t, testcluster.Options{Single: true})
	n := c.Nodes[0]
	expiring := acquire(t, c, "expiring", 250*time.Second)
	released := acquire(t, c, "released", 250*time.Second)
	if got := c.Command("run", "paused-job", "--once-per", "day", "--", "true"); got.Code != 0 {
		t.Fatalf("ticketing run: got %s", got.Output)
	}
	operate(t, c, n, "jobs", "pause", "paused-job", "--for", "2h", "--reason", "migration")
	copies := lastNightsCopies(t, c)
	c.Kill()
	n.RevertData(copies[0])
	n.Start()
	n.AwaitReady()

	n.AwaitLog(why)
	awaitInStatus(t, c, n, why)
	operate(t, c, n, "status", "--alive")
	refused := c.Command("run", "free", "--wait", "6s", "--", "true")
	if refused.Code == 0 || !strings.Contains(refused.Output, why) {
		t.Errorf("ticketing run: got %+v", refused)
	}
	if got := n.Post("acquire", `{"key": "free", "lease": "5s"}`); got.Code != "busy" || !strings.Contains(got.Body, "for another ") {
		t.Errorf("acquire: got %s", got.Body)
	}
	got := n.Post("renew", `{"key": "expiring", "token": "%d"}`, expiring)
	if got.Code != "not_current" || strings.Contains(got.Body, `"lost":true`) {
		t.Errorf("renewal: got %s", got.Body)
	}
	if got := n.Post("release", `{"key": "released", "token": "%d"}`, released); got.Status != 200 {
		t.Errorf("release: got %s", got.Body)
	}

	c.Command("run", "watched-job", "--watch-only", "--", "true")
	for key, want := range map[string]string{"watched-job": "succeeded", "paused-job": "migration"} {
		awaitResult(t, c, n, []string{"jobs", key}, func(r testcluster.Result) bool { return strings.Contains(r.Output, want) })
	}

	operate(t, c, n, "waive-grace-period", "no-lease-is-live")
	grantOf(t, c, "free")
	if got := n.Command("status"); got.Code != 0 || strings.Contains(got.Output, "lost grants") {
		t.Errorf("status: exit code %d:\n%s", got.Code, got.Output)
	}
}

// acquire returns the token of a new grant. It repeats the request until a node grants it.
func acquire(t *testing.T, c *testcluster.Cluster, key string, lease time.Duration) (token uint64) {
	claim := fmt.Sprintf("%032x", time.Now().UnixNano())
	testenv.Await(t, "a grant of "+key, func() bool {
		token = c.Leader().Post("acquire", `{"key": %q, "lease": "%.0fs", "claim": %q}`, key, lease.Seconds(), claim).Token
		return token != 0
	})
	return token
}

// lastNightsCopies returns copies of the running nodes' data. A test can't set the clock of a process, so it moves the
// sign of life in each copy back.
func lastNightsCopies(t *testing.T, c *testcluster.Cluster) []string {
	for _, n := range c.Nodes {
		testenv.Await(t, n.ID+" to record the lease", func() bool {
			data, _ := os.ReadFile(filepath.Join(n.DataDir, ".alive"))
			return strings.Contains(string(data), "longest_lease_ns")
		})
	}
	copies := copyAll(c)
	for _, dir := range copies {
		for _, file := range []string{".alive", "log/alive"} {
			if err := ageSignOfLife(filepath.Join(dir, file), 12*time.Hour); err != nil {
				t.Fatal(err)
			}
		}
	}
	return copies
}

func ageSignOfLife(path string, age time.Duration) error {
	data, errRead := os.ReadFile(path)
	var fields map[string]any
	if err := errors.Join(errRead, json.Unmarshal(data, &fields)); err != nil {
		return err
	}
	fields["alive_at"] = time.Now().Add(-age)
	fields["term"] = 1000 // or the log's recent entries could look like those of a later run
	delete(fields, "checksum")
	summed, errSummed := json.Marshal(fields)
	fields["checksum"] = fmt.Sprintf("1 %08x", crc32.ChecksumIEEE(summed))
	data, errData := json.Marshal(fields)
	return errors.Join(errSummed, errData, os.WriteFile(path, data, 0o600))
}
