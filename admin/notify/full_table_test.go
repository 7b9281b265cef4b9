//go:build e2e && !race

package notify

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
)

func TestALedgerWithAProblemOfEachJobCanBeRead(t *testing.T) {
	now, records := time.Now(), make([]*lock.Job, lock.MaxJobs+lock.MaxWatchedJobs)
	failed := unix(now.Add(-time.Minute)) // so that it no longer waits for a retry
	failure := lock.Run{Report: lock.Report{Ending: lock.Failed}, Token: 1, Holder: "db-1 report[7]", Start: failed, End: failed}
	for i := range records {
		key := fmt.Sprintf("billing/python3-b5823869@web-%d.eu-central.internal.example.com", i)
		records[i] = &lock.Job{Key: key, LastFailure: failure, Runs: []lock.Run{failure}}
	}
	v := &view{Settings: &Settings{}, now: now, jobs: board.Of(records, jobs.Leader{}), causes: new(history.Store).Causes()}
	var s sender
	s.cluster.restart()
	s.cluster.prepare("chat", "", now)
	newFinder(&s.cluster, v, false, &s.events).ofJobs(nil)

	name := filepath.Join(t.TempDir(), "ledger")
	err := os.WriteFile(name, encode(s.snapshot()), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	_, cluster, err := readLedgers(name)
	if err != nil || len(cluster.Open) != len(records) {
		t.Errorf("got %d of %d problems, %v", len(cluster.Open), len(records), err)
	}
}
