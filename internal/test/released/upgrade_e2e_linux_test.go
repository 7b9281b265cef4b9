//go:build e2e

package released_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

// grantsLimit is the time for a hundred grants in a row, each with its writes to disk, beside the servers of all other cases.
const grantsLimit = 2 * testenv.Patience

// startLoad lets workers compete for one key until stop is called, and counts their grants. It fails the
// test if a token doesn't rise.
func startLoad(t *testing.T, all servers) (grants *atomic.Int64, stop func()) {
	var addrs []string
	for _, s := range all {
		addrs = append(addrs, s.Addr)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var workers sync.WaitGroup
	var last atomic.Uint64
	grants = new(atomic.Int64)
	for range 3 {
		workers.Go(func() {
			broker, err := client.New(client.Config{Addrs: addrs})
			if err != nil {
				t.Error(err)
				return
			}
			defer broker.Close()
			for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
				before := last.Load()
				ticket, err := broker.Acquire(ctx, "load", time.Second, 2*time.Second, 0)
				if err != nil {
					continue
				}
				if token := ticket.Token(); token <= before || last.Swap(token) == token {
					t.Errorf("got token %d twice, or after %d", token, before)
				}
				grants.Add(1)
				ticket.Release(ctx)
			}
		})
	}
	stop = func() { cancel(); workers.Wait() }
	t.Cleanup(stop)
	return grants, stop
}

// startJob starts a job under "ticketing run". finish waits until the job has outlived its first lease, ends
// it, and checks that it never lost its lock.
func startJob(t *testing.T, all servers, program, key string) (finish func()) {
	current := testenv.Program(t)
	const lease = 20 * time.Second
	file := filepath.Join(t.TempDir(), "running")
	job := background(t, program, all.args("run", key, "--wait", "60s", "--lease", lease.String(), "--",
		"sh", "-c", `touch "$0"; while [ -e "$0" ]; do sleep 0.3; done`, file)...)
	testenv.Await(t, "the job", func() bool { _, err := os.Stat(file); return err == nil })
	renewed := time.After(lease)
	return func() {
		<-renewed
		if _, err := try(t, current, all.args("acquire", key, "--lease=30s", "--try")...); err == nil || job.Exited() {
			t.Errorf("%s has lost its lock", key)
		}
		check(t, os.Remove(file))
		if code := job.Wait(); code != 0 {
			t.Errorf("%s: exit code %d", key, code)
		}
	}
}

// nameOf returns a name for a program, so that several can use one server without sharing keys.
func nameOf(program string) string { return filepath.Base(filepath.Dir(program)) }

// useFeatures leaves a done period, a cooldown and a semaphore with a note. The returned function checks that
// a program still sees them.
func useFeatures(t *testing.T, all servers, creator string) func(program string) {
	scheduled := time.Now().Format(time.RFC3339) // the same period for all runs
	suffix := "-" + nameOf(creator)
	weekly := func(job string) []string {
		return all.args("run", "weekly"+suffix, "--once-per", "week", "--scheduled-at", scheduled, "--", job)
	}
	must(t, creator, weekly("true")...)
	must(t, creator, all.args("run", "cooling"+suffix, "--try", "--cooldown", "1h", "--", "true")...)
	background(t, creator, all.args("run", "pool"+suffix, "--slots", "2", "--note", "web-3", "--lease", "250s", "--",
		"sh", "-c", "while kill -0 $PPID; do sleep 1; done")...)
	noted := func(program string) bool {
		out, _ := try(t, program, all.args("holder", "pool"+suffix, "--json")...)
		return strings.Contains(out, `"note":"web-3"`) && strings.Contains(out, `"slots":2`)
	}
	testenv.Await(t, "the semaphore", func() bool { return noted(creator) })
	return func(program string) {
		must(t, program, weekly("false")...) // it is skipped
		testenv.Await(t, "the semaphore", func() bool { return noted(program) })
		testenv.Await(t, "the cooldown", func() bool {
			_, err := try(t, program, all.args("acquire", "cooling"+suffix, "--lease=30s", "--try")...)
			if err == nil {
				t.Fatal("the cooldown has ended")
			}
			return strings.Contains(err.Error(), "exit status 3")
		})
	}
}

// awaitLevel waits for a feature level, which a backup states.
func (all servers) awaitLevel(t *testing.T, want uint32) {
	t.Helper()
	testenv.Await(t, fmt.Sprint("feature level ", want), func() bool {
		out := all.awaitAdmin(t, `"level"`, "snapshot", "save", filepath.Join(t.TempDir(), "backup"), "--json")
		var saved struct{ Level uint32 }
		check(t, json.Unmarshal([]byte(out), &saved))
		return saved.Level == want
	})
}

// checkBackupsBy checks that an earlier program saves a backup in today's format, and then replaces it as a daily job does.
func (all servers) checkBackupsBy(t *testing.T, old string) {
	t.Helper()
	dir := t.TempDir()
	for range 2 {
		testenv.Await(t, "a backup by the earlier program", func() bool {
			_, err := all.operate(t, old, "snapshot", "save", filepath.Join(dir, "backup"))
			if err != nil {
				t.Log(err) // a busy machine may cause an election at any time
			}
			return err == nil
		})
	}
	files, err := os.ReadDir(dir)
	if err != nil || len(files) != 1 {
		t.Errorf("got the files %v and %v, want only the second backup", files, err)
	}
}

// The latest release rises to lock.BaseLevel by itself. core/replica opens the recorded files of the lower levels.
func TestUpgradeAndRollBack(t *testing.T) {
	t.Parallel()
	kinds := map[string]func(t *testing.T, dataDir string) servers{"cluster": newCluster, "single": newSingle}
	var cases sync.WaitGroup // they mostly wait, so they don't take turns for the processors
	for name, create := range kinds {
		cases.Go(func() {
			t.Run(name, func(t *testing.T) { upgradeAndRollBack(t, create(t, t.TempDir())) })
		})
	}
	cases.Wait()
}

func upgradeAndRollBack(t *testing.T, all servers) {
	old, current := released.Program(t, released.Latest), testenv.Program(t)
	all.start(old)
	all.awaitLevel(t, lock.BaseLevel) // today's command saves a backup of the old servers
	finishOld, finishNew := startJob(t, all, old, "old-job"), startJob(t, all, current, "new-job")
	grants, stopLoad := startLoad(t, all)
	held := []grant{all.acquire(t, old)}
	checkFeatures := useFeatures(t, all, old)
	change := func(some servers, program string) {
		for _, s := range some {
			s.Stop()
			launch(s, program)
			all.awaitReady()
			goal := grants.Load() + 100
			testenv.AwaitWithin(t, grantsLimit, "grants", func() bool { return grants.Load() >= goal })
			held = append(held, all.acquire(t, program))
		}
		checkFeatures(program)
	}

	change(all[:1], current)
	if len(all) > 1 { // a new leader with old followers
		testenv.Await(t, "the first node to lead", func() bool {
			all.operate(t, current, "members", "transfer-leader", all[0].ID)
			return strings.Contains(all[0].Log(), "this node is now the leader")
		})
		all.awaitLevel(t, lock.BaseLevel) // the old followers support it too
	}
	change(all[1:], current)
	all.awaitLevel(t, lock.BaseLevel)
	_, err := try(t, current, all.args("acquire", "too-early", "--for", "2h")...)
	if err == nil || !strings.Contains(err.Error(), "ticketing upgrade finalize") {
		t.Errorf("a reservation before the upgrade is final: got %v, want the step that enables it", err)
	}
	change(all, old)
	change(all, current)

	all.awaitAdmin(t, "ticketing upgrade finalize", "status")
	all.awaitAdmin(t, "all features are", "upgrade", "finalize")
	all.awaitLevel(t, lock.Level)
	all.awaitAdmin(t, "healthy: locks are granted", "status")
	if status := all.awaitAdmin(t, "{", "status", "--json"); strings.Contains(status, `"enables"`) {
		t.Errorf("status after the upgrade:\n%s", status)
	}
	all.checkBackupsBy(t, old)
	stopLoad()
	finishOld()
	finishNew()

	for _, g := range append(held, all.acquire(t, current)) {
		all.release(t, current, g)
	}
	all.checkReservationSurvivesKills(t)
}

// checkReservationSurvivesKills kills each server in turn, and so also the leader.
func (all servers) checkReservationSurvivesKills(t *testing.T) {
	current := testenv.Program(t)
	token := must(t, current, all.args("acquire", "staging", "--for", "2h", "--note", "build 812")...)
	for _, s := range all {
		s.Kill()
		s.Start()
		all.awaitReady()
	}
	_, err := try(t, current, all.args("acquire", "staging", "--lease", "30s", "--wait", "1s")...)
	if text := fmt.Sprint(err); !strings.Contains(text, "reserved") || !strings.Contains(text, "build 812") {
		t.Errorf("got %v, want the reservation with its note", err)
	}
	all.release(t, current, grant{"staging", token})
}

func TestClientsAndServersOfDifferentVersions(t *testing.T) {
	t.Parallel()
	current, old := testenv.Program(t), released.Program(t, released.Latest)
	for server, program := range map[string]string{current: old, old: current} {
		all := newCluster(t, t.TempDir())
		all.start(server)
		for i := range all {
			from := append(servers{}, all[i:]...) // some clients start at a follower
			from = append(from, all[:i]...)
			g := from.acquire(t, program)
			if _, err := try(t, program, from.args("acquire", g.key, "--lease=30s", "--wait", "0s")...); err == nil || !strings.Contains(err.Error(), "exit status 3") {
				t.Errorf("acquire of a held key: got %v, want exit code 3", err)
			}
			must(t, program, from.args("renew", g.key, g.token)...)
			waiter := background(t, program, from.args("run", g.key, "--wait", "60s", "--", "sh", "-c", "exit 42")...)
			from.release(t, program, g)
			if code := waiter.Wait(); code != 42 {
				t.Errorf("%s run: got exit code %d, want the job's", program, code)
			}
		}
		_, err := all.operate(t, program, "members", "list")
		check(t, err)
		useFeatures(t, all, program)(program)
		_, err = all.operate(t, program, "jobs", "weekly-"+nameOf(program))
		check(t, err)
		for _, s := range all {
			s.Kill() // or it would use CPU time until the last cluster is done
		}
	}
}
