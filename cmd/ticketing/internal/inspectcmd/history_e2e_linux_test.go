//go:build e2e

package inspectcmd

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/exitcode"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/clitest"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

var causedWait = regexp.MustCompile(`waited ([\d. mins]+) because nightly`)

// history shows who held a key while a job waited for it. It still does after the leader was killed, and on
// a leader that was restarted since.
func TestHistorySurvivesAChangeOfLeader(t *testing.T) {
	t.Parallel()
	const slow = 3
	c := clitest.StartCluster(t, 3, 0)
	named := func(name string) *client.Broker {
		b, err := client.New(client.Config{Addrs: c.Addrs(), Name: name})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { b.Close() })
		return b
	}
	nightly, web := named("nightly"), named("web")
	acquire := func(b *client.Broker, key string) *client.Ticket {
		t.Helper()
		ticket, err := b.Acquire(t.Context(), key, testenv.Patience, clitest.LongLease, 0)
		if err != nil {
			t.Fatal(err)
		}
		return ticket
	}
	var longest [slow]time.Duration // the waits as the client has measured them
	for i := range slow {
		key := fmt.Sprintf("report-%d", i)
		held := acquire(nightly, key)
		asked, granted := time.Now(), make(chan error, 1)
		go func() {
			ticket, err := web.Acquire(t.Context(), key, testenv.Patience, clitest.LongLease, 0)
			if err == nil {
				err = ticket.Close()
			}
			granted <- err
		}()
		testenv.Await(t, "the waiter", func() bool {
			return strings.Contains(c.Operate(c.Serving(), "locks", "show", key, "--json").Stdout, `"queue_total":1`)
		})
		time.Sleep(1200 * time.Millisecond)
		clitest.NoErrors(t, held.Close(), <-granted)
		longest[i] = time.Since(asked)
		for n := range 300 {
			acquire(web, fmt.Sprintf("order-%d", n)).Close()
		}
	}
	check := func(n *testcluster.Node) {
		t.Helper()
		for i := range slow {
			var r clitest.Result
			testenv.Await(t, "the history of "+n.ID, func() bool {
				r = c.Operate(n, "history", fmt.Sprintf("report-%d", i))
				r.Stdout = strings.Join(strings.Fields(r.Stdout), " ") // a long sentence is wrapped
				return r.Code == exitcode.OK && strings.Contains(r.Stdout, " because nightly held the lock")
			})
			found := causedWait.FindStringSubmatch(r.Stdout)
			if found == nil {
				t.Fatalf("history of %s: missing the wait:\n%v", n.ID, r)
			}
			const rounding = 500 * time.Millisecond
			waited, err := time.ParseDuration(strings.NewReplacer(" ", "", "min", "m").Replace(found[1]))
			if err != nil || waited < time.Second || waited > longest[i]+rounding {
				t.Errorf("history of %s: want a wait of 1s to %v:\n%v", n.ID, longest[i], r)
			}
		}
	}
	hasCause := func(e apitypes.TimelineEvent) bool { return e.Cause != nil }
	for i := range slow {
		awaitCopiedHistory(c, fmt.Sprintf("key=report-%d", i), func(past apitypes.Timeline) bool {
			return slices.ContainsFunc(past.Events, hasCause)
		})
	}
	first := c.Serving()
	first.Kill()
	second := c.Serving()
	check(second)

	first.Start()
	first.AwaitReady()
	awaitCopiedHistory(c, "", func(past apitypes.Timeline) bool { return leaderChanges(past) >= 2 })
	second.Kill()
	check(c.Serving())
	testenv.Await(t, "all three changes of leader in the history", func() bool {
		return leaderChanges(pastOf(c, first)) >= 3
	})
}

func leaderChanges(past apitypes.Timeline) (count int) {
	for _, e := range past.Events {
		if e.Kind == "leader" {
			count++
		}
	}
	return count
}

// awaitCopiedHistory waits until each running node's own timeline for a query is complete.
func awaitCopiedHistory(c *clitest.Cluster, query string, isComplete func(apitypes.Timeline) bool) {
	c.T.Helper()
	c.AwaitCopies("/timeline?local=1&"+query, func(answer string) bool {
		var past apitypes.Timeline
		err := json.Unmarshal([]byte(answer), &past)
		return err == nil && isComplete(past)
	})
}

// Damage to the history's file affects neither the locks nor the start, and neither does a leftover file in
// an emptied directory.
func TestHistorySurvivesRestarts(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, ".history")
	damage := func() {
		if err := os.WriteFile(file, []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	damage()
	s, env := clitest.ConsoleServer(t, "--data-dir", dir)
	clitest.AcquireToken(t, env, "held", "--lease", "250s")
	for _, stop := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		key := fmt.Sprintf("report-%d", stop)
		clitest.Run(t, env, "release", key, clitest.AcquireToken(t, env, key))
		testenv.Await(t, "the release is in the file", func() bool {
			text, _ := exec.Command("gzip", "-dc", file).Output() // the last record may be incomplete
			return stop == syscall.SIGTERM || strings.Contains(string(text), `"released"`)
		})
		s.Signal(stop)
		s.Wait()
		s.StartAndWait()
		testenv.Await(t, "the history of "+key, func() bool {
			return strings.Contains(clitest.Run(t, env, "history", key).Stdout, "released") &&
				strings.Contains(clitest.Run(t, env, "locks", "list", "--past", "--match", "report").Stdout, key)
		})
	}
	s.Kill()
	damage()
	s.StartAndWait()
	if r := clitest.Run(t, env, "acquire", "held", "--lease=30s", "--wait", "0s"); r.Code != exitcode.Timeout {
		t.Errorf("acquire of a held key: %v", r)
	}
}
