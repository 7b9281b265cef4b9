//go:build e2e

package released_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/internal/test/released"
	"github.com/ticketing-io/ticketing/internal/test/testcluster"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

const (
	// loadLimit is the time for a node to read a full history on a busy machine.
	loadLimit = 3 * time.Minute
	// copyLimit is the time for a restarted leader to copy the others' full histories on a busy machine.
	copyLimit = 10 * time.Minute
	// keptPercent is how much of each file must remain. New entries push out old ones, which may be larger.
	keptPercent = 98
)

func TestAFullHistoryAndRunningJobsSurviveAnUpgradeAndARollback(t *testing.T) {
	released.SkipUnlessUpgradeTest(t)
	old, current := released.Program(t, released.Latest), testenv.Program(t)
	all, full := newCluster(t, t.TempDir()), writeFullHistory(t)
	all.start(old)
	for _, n := range all {
		n.Stop()
		copyHistory(t, full, n.DataDir)
		startWithHistory(t, n, old, full) // so the upgrade finds files that the old program wrote
	}
	all.checkFullHistory(t)

	finishOld, finishNew := startJob(t, all, old, "old-job"), startJob(t, all, current, "new-job")
	checkFeatures := useFeatures(t, all, old)
	grants, stopLoad := startLoad(t, all)
	var ended []grant
	// The test ends with today's version, whose copy of the full history is checked below.
	for _, program := range []string{current, old, current} {
		for i, n := range all {
			held := all.acquire(t, program)
			n.Stop()
			startWithHistory(t, n, program, full)
			all.lead(t, i) // the leader answers from its own copy
			goal := grants.Load() + 10
			testenv.Await(t, "grants", func() bool { return grants.Load() >= goal })

			all.release(t, program, held)
			ended = append(ended, held)
			all.checkFullHistory(t)
		}
		checkFeatures(program)
	}
	stopLoad()
	finishOld()
	finishNew()

	t.Run("the last leader has the holds that ended under the others", func(t *testing.T) {
		for _, g := range ended {
			testenv.AwaitWithin(t, copyLimit, "the hold of "+g.key, func() bool {
				time.Sleep(time.Second) // each look starts a process
				shown, err := all.operate(t, current, "history", g.key, "--json")
				return err == nil && strings.Contains(shown, g.token)
			})
		}
	})
}

// startWithHistory starts a node, which replaces each history file with what it has read. The new files must be about
// as large as those in the directory full.
func startWithHistory(t testing.TB, n *testcluster.Node, program, full string) {
	stat := func(dir, name string) os.FileInfo {
		info, err := os.Stat(filepath.Join(dir, name))
		check(t, err)
		return info
	}
	before := map[string]os.FileInfo{}
	for _, name := range historyFiles {
		before[name] = stat(n.DataDir, name)
	}

	launch(n, program)
	for _, name := range historyFiles {
		testenv.AwaitWithin(t, loadLimit, n.ID+" to replace "+name, func() bool {
			return !os.SameFile(before[name], stat(n.DataDir, name))
		})
		got, want := stat(n.DataDir, name).Size(), stat(full, name).Size()
		t.Logf("%s with %s: %s has %d of %d bytes", n.ID, nameOf(program), name, got, want)
		if got < want*keptPercent/100 {
			t.Errorf("%s has lost a part of %s", n.ID, name)
		}
	}
	n.AwaitReady()
}

// checkFullHistory checks that the commands show what writeFullHistory has stored.
func (all servers) checkFullHistory(t *testing.T) {
	t.Helper()
	for _, hold := range []int{pastHolds * 2 / 3, pastHolds - 1} {
		all.awaitAdmin(t, "importer", "history", pastKey(hold), "--since", "3h", "--json")
	}
	oldest, err := all.operate(t, testenv.Program(t), "history", pastKey(0), "--since", "3h", "--json")
	check(t, err)
	if strings.Contains(oldest, "importer") {
		t.Error("the history isn't full, because it still has its first hold")
	}
	all.awaitAdmin(t, "billing", "profile", "invoices", "--since", "48h", "--until", "40h", "--json")
	all.awaitAdmin(t, "restocker", "profile", "stock", "--since", "48h", "--until", "40h", "--json")
}
