//go:build e2e

package mistakes

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/backups"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// onOneNodeAndOnThree runs a test for both sizes. It gets a cluster that has not started yet.
func onOneNodeAndOnThree(t *testing.T, test func(*testing.T, *testcluster.Cluster)) {
	t.Parallel()
	for name, o := range map[string]testcluster.Options{"one": {Size: 1}, "three": {}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, testcluster.New(t, o))
		})
	}
}

// throughShell runs a node's command from a shell script, in which "$@" is the command.
func throughShell(n *testcluster.Node, script string, args ...string) testcluster.Result {
	wrapped := *n
	wrapped.Program = "/bin/sh"
	return wrapped.Command(append([]string{"-c", script, "sh", n.Program}, args...)...)
}

func lastBackup(t *testing.T, c *testcluster.Cluster, n *testcluster.Node) backups.Status {
	t.Helper()
	var overview struct{ Backup *backups.Status }
	awaitResult(t, c, n, []string{"status", "--json"}, func(r testcluster.Result) bool {
		return json.Unmarshal([]byte(r.Output), &overview) == nil && overview.Backup != nil
	})
	return *overview.Backup
}

var backupMetric = regexp.MustCompile(`(?m)^ticketing_raft_backup_timestamp_seconds (\S+)$`)

// backupTimestamp returns the value of a node's metric, or -1 if it doesn't answer.
func backupTimestamp(c *testcluster.Cluster, n *testcluster.Node) int64 {
	request, _ := http.NewRequest(http.MethodGet, n.AdminURL+"/metrics", nil)
	request.Header.Set("Authorization", "Bearer "+c.AdminToken())
	response, err := (&http.Client{Timeout: testenv.Patience}).Do(request)
	if err != nil {
		return -1
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	value := -1.0
	if match := backupMetric.FindSubmatch(body); match != nil {
		fmt.Sscan(string(match[1]), &value)
	}
	return int64(value)
}

func awaitBackupTimestamp(t *testing.T, c *testcluster.Cluster, want time.Time) {
	t.Helper()
	for _, n := range c.Nodes {
		testenv.Await(t, "the backup's time in the metrics of "+n.ID, func() bool { return backupTimestamp(c, n) == want.Unix() })
	}
}

// recordDailyBackups gives each node a file in format 1 that records four daily backups.
func recordDailyBackups(t *testing.T, c *testcluster.Cluster, last time.Time) {
	t.Helper()
	history := fmt.Sprintf(`{"format":1,"backups":{"first":%d,"last":%d}}`, last.Add(-72*time.Hour).UnixMilli(), last.UnixMilli())
	for _, n := range c.Nodes {
		if err := os.MkdirAll(n.DataDir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(n.DataDir, ".backups"), []byte(history), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

var unixMillis = regexp.MustCompile(`\d{13}`)

// restartDaysLater restarts a cluster, and meanwhile moves all that it knows about backups into the past.
func restartDaysLater(t *testing.T, c *testcluster.Cluster, days int) {
	t.Helper()
	earlier := func(text []byte) []byte {
		at, _ := strconv.ParseInt(string(text), 10, 64)
		return fmt.Append(nil, time.UnixMilli(at).AddDate(0, 0, -days).UnixMilli())
	}
	for _, n := range c.Nodes {
		n.Stop()
		names, _ := filepath.Glob(filepath.Join(n.DataDir, ".backups*"))
		for _, name := range names {
			data, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(name, unixMillis.ReplaceAllFunc(data, earlier), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.Start()
}

func TestDeadBackupTimerIsReportedUntilAnAdminEndsTheBackups(t *testing.T) {
	onOneNodeAndOnThree(t, func(t *testing.T, c *testcluster.Cluster) {
		recordDailyBackups(t, c, time.Now().Add(-48*time.Hour))
		c.Start()
		n := c.Nodes[0]
		saveByHand := func() {
			operate(t, c, n, "snapshot", "save", t.TempDir())
			operate(t, c, n, "status", "--strict")
			awaitBackupTimestamp(t, c, lastBackup(t, c, n).StoredAt)
		}
		awaitInStatus(t, c, n, backups.StoppedText)
		saveByHand()
		restartDaysLater(t, c, 100)
		awaitResult(t, c, n, []string{"status", "--strict"}, func(r testcluster.Result) bool {
			return r.Code != 0 && strings.Contains(r.Output, "stop-expecting")
		})

		if len(c.Nodes) > 1 {
			n = c.Follower()
		}
		testenv.Await(t, "the end of the backups", func() bool { return n.RemoteCommand("snapshot", "stop-expecting").Code == 0 })
		operate(t, c, n, "status", "--strict")
		saveByHand()
		restartDaysLater(t, c, 2)
		operate(t, c, n, "status", "--strict")
	})
}

// The nodes know of daily backups that ended two days ago. Since then, the volume has been full.
func TestBackupToAFullVolumeDoesNotCountAndIsReported(t *testing.T) {
	onOneNodeAndOnThree(t, func(t *testing.T, c *testcluster.Cluster) {
		e := &emptied{Cluster: c}
		receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			e.posts.Store(string(body), nil)
		}))
		t.Cleanup(receiver.Close)
		for _, n := range c.Nodes {
			putBesideConfig(t, n, "url", []byte(receiver.URL))
			n.Set("webhook.url_file", "url")
		}
		n, dir, last := c.Nodes[0], t.TempDir(), time.Now().Add(-48*time.Hour).Truncate(time.Second)
		recordDailyBackups(t, c, last)
		c.Start()

		for script, file := range map[string]string{`ulimit -f 0; exec "$@"`: dir, `exec "$@" >/dev/full`: "-"} {
			testenv.Await(t, "a failed save to "+file, func() bool {
				r := throughShell(n, script, "snapshot", "save", file)
				return r.Code == 1 && (strings.Contains(r.Output, "file too large") || strings.Contains(r.Output, "no space left"))
			})
		}
		if got := lastBackup(t, c, n); !got.StoredAt.Equal(last) || !got.Stopped || got.UnconfirmedAt.IsZero() {
			t.Errorf("after the failed saves: got %+v", got)
		}
		awaitBackupTimestamp(t, c, last)
		awaitInStatus(t, c, n, "2d ago")
		e.awaitPost(t, backups.StoppedText)
		operate(t, c, n, "status")
		if len(c.Nodes) > 1 {
			operate(t, c, n, "status", "--can-restart")
		}

		operate(t, c, c.Nodes[len(c.Nodes)-1], "snapshot", "save", dir)
		e.awaitPost(t, "the backup warning has ended")
		stored := lastBackup(t, c, n)
		if stored.Stopped || time.Since(stored.StoredAt) > time.Hour {
			t.Errorf("after a good save: got %+v", stored)
		}
		awaitBackupTimestamp(t, c, stored.StoredAt)

		// Each node has its own copy, also those that didn't lead.
		c.Kill()
		for _, n := range c.Nodes {
			n.Start()
			testenv.Await(t, "the backup's time on "+n.ID, func() bool { return backupTimestamp(c, n) == stored.StoredAt.Unix() })
			n.Kill()
		}
	})
}

func TestRestoreOfTheWrongDayIsCorrectedAndDestroysNoBackup(t *testing.T) {
	onOneNodeAndOnThree(t, func(t *testing.T, c *testcluster.Cluster) {
		c.Start()
		n, dir := c.Nodes[0], t.TempDir()
		runJob := func(key string, flags ...string) {
			t.Helper()
			if r := c.Command(append(append([]string{"run", key}, flags...), "--", "true")...); r.Code != 0 {
				t.Fatal(r.Output)
			}
		}
		restore := func(file string, want ...string) string {
			t.Helper()
			r := n.Command("snapshot", "restore", file)
			for _, text := range want {
				if r.Code != 0 || !strings.Contains(r.Output, text) {
					t.Fatalf("want %q, got %+v", text, r)
				}
			}
			return r.Output
		}

		wrong := filepath.Join(dir, "older.snapshot")
		runJob("invoices", "--once-per", "week")
		operate(t, c, n, "snapshot", "save", wrong)
		runJob("payroll", "--once-per", "week")
		right := filepath.Join(dir, "today.snapshot")
		operate(t, c, n, "snapshot", "save", right)
		good, _ := os.ReadFile(right)

		c.Kill()
		for _, n := range c.Nodes {
			n.EmptyData()
			n.Start()
		}
		for _, n := range c.Nodes {
			testenv.Await(t, n.ID+" to answer", func() bool { return backupTimestamp(c, n) >= 0 })
		}
		restore(wrong, "taken at ", "jobs: 1", "restore the right one")

		// The timer fires after the cluster has recorded a new run.
		runJob("invoices", "--watch-only")
		operate(t, c, n, "snapshot", "save", right)
		aside, _ := filepath.Glob(filepath.Join(dir, "today-*"))
		if kept, _ := os.ReadFile(strings.Join(aside, " ")); !bytes.Equal(kept, good) {
			t.Fatalf("the good backup is not in %q", aside)
		}

		output := restore(aside[0], "jobs: 2", "replaced the records of 1 job,", "To undo the restore",
			"invoices: succeeded at ", "Reservations that were made")
		awaitResult(t, c, n, []string{"jobs"}, func(r testcluster.Result) bool { return strings.Contains(r.Output, "payroll") })
		awaitInStatus(t, c, n, "grace period after a restore")

		undo := regexp.MustCompile(`ticketing snapshot restore (\S+)`).FindStringSubmatch(output)
		restore(undo[1], "jobs: 1", "replaced the records of 2 jobs", "payroll: succeeded at ")
	})
}
