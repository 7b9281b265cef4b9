//go:build e2e

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// history shows who held a key while a job waited for it. It still does after the leader was killed, and on
// a leader that was restarted since.
func TestHistorySurvivesAChangeOfLeader(t *testing.T) {
	t.Parallel()
	const slow = 3
	c := startCluster(t, 3, 0)
	named := func(name string) *client.Broker {
		b, err := client.New(client.Config{Addrs: c.addrs(), Name: name})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { b.Close() })
		return b
	}
	nightly, web := named("nightly"), named("web")
	acquire := func(b *client.Broker, key string) *client.Ticket {
		t.Helper()
		ticket, err := b.Acquire(t.Context(), key, 20*time.Second, 20*time.Second, 0)
		if err != nil {
			t.Fatal(err)
		}
		return ticket
	}
	for i := range slow {
		key := fmt.Sprintf("report-%d", i)
		held := acquire(nightly, key)
		time.AfterFunc(1200*time.Millisecond, func() { held.Close() })
		acquire(web, key).Close()
		for n := range 300 {
			acquire(web, fmt.Sprintf("order-%d", n)).Close()
		}
	}
	check := func(n *testcluster.Node) {
		t.Helper()
		for i := range slow {
			var r result
			testenv.Await(t, "the history of "+n.ID, func() bool {
				r = c.operate(n, "history", fmt.Sprintf("report-%d", i))
				return r.code == exitOK && strings.Contains(r.stdout, " because nightly held the lock")
			})
			if !strings.Contains(r.stdout, "waited 1.") {
				t.Errorf("history of %s: missing the wait:\n%v", n.ID, r)
			}
		}
	}
	time.Sleep(time.Second) // until the followers have copied the history
	first := c.serving()
	first.Kill()
	second := c.serving()
	check(second)

	first.Start()
	first.AwaitReady()
	time.Sleep(2 * time.Second)
	second.Kill()
	check(c.serving())
	testenv.Await(t, "all three changes of leader in the history", func() bool {
		var all api.Timeline
		r := c.operate(first, "history", "--json")
		if err := json.Unmarshal([]byte(r.stdout), &all); err != nil {
			return false
		}
		leaders := slices.DeleteFunc(all.Events, func(e api.TimelineEvent) bool { return e.Kind != "leader" })
		return len(leaders) >= 3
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
	s, env := consoleServer(t, "--data-dir", dir)
	acquireToken(t, env, "held", "--lease", "250s")
	for _, stop := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		key := fmt.Sprintf("report-%d", stop)
		ticketing(t, env, "release", key, acquireToken(t, env, key))
		testenv.Await(t, "the release is in the file", func() bool {
			text, _ := exec.Command("gzip", "-dc", file).Output() // the last record may be incomplete
			return stop == syscall.SIGTERM || strings.Contains(string(text), `"released"`)
		})
		s.Signal(stop)
		s.Wait()
		s.start()
		testenv.Await(t, "the history of "+key, func() bool {
			return strings.Contains(ticketing(t, env, "history", key).stdout, "released") &&
				strings.Contains(ticketing(t, env, "locks", "list", "--past", "--match", "report").stdout, key)
		})
	}
	s.Kill()
	damage()
	s.start()
	if r := ticketing(t, env, "acquire", "held", "--wait", "0s"); r.code != exitTimeout {
		t.Errorf("acquire of a held key: %v", r)
	}
}
