package api

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// rowTitled returns the row with a title, or fails the test.
func (w *world) rowTitled(title string) problemRow {
	w.t.Helper()
	var list problemList
	w.get("/problems", &list)
	for _, row := range list.Rows {
		if row.Title == title {
			return row
		}
	}
	w.t.Fatalf("%q is missing in %q", title, convertAll(list.Rows, problemRow.line))
	return problemRow{}
}

func TestAJobsPossibleOverlapStaysListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		w.runJob("backup", lock.Succeeded)
		time.Sleep(time.Minute)
		frozen, token := w.startRun("backup")
		time.Sleep(65 * time.Second)
		w.startRun("backup")
		time.Sleep(5 * time.Second)
		w.endRun(frozen, "backup", token, wire.Options{Outcome: wire.OutcomeSucceeded})
		for range 2 {
			time.Sleep(30 * time.Second)
			w.rowTitled("Possible overlap")
		}
	})
}

func TestOnlyAFailedRunWithOutputSaysToReadIt(t *testing.T) {
	for output, want := range map[string]string{"disk full\n": "the run's output", "": "the job's log on its host"} {
		synctest.Test(t, func(t *testing.T) {
			w := newSituation(t)
			w.failWith("backup", output)
			time.Sleep(5 * time.Second)
			if got := w.rowTitled("Job failed").Detail; !strings.Contains(got, want) {
				t.Errorf("output %q: got %q", output, got)
			}
		})
	}
}

func TestAFailedRunThatMadeOthersWaitCountsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSituation(t)
		c, token := w.startRun("backup")
		w.acquire(w.pod("report"), "backup", 2*time.Second)
		time.Sleep(5 * time.Second)
		w.endRun(c, "backup", token, wire.Options{Outcome: wire.OutcomeFailed, Exit: 1})
		time.Sleep(5 * time.Second)
		if got := w.rowTitled("Job failed"); got.Count != 1 {
			t.Errorf("got %q", got.line())
		}
	})
}
