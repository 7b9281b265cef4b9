//go:build e2e

package instance

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

func TestALeaderStoresAnIncidentThatNobodyReads(t *testing.T) {
	i := withFiles(t, t.TempDir())
	defer i.closeFiles(t.Context())
	i.Node.DataDir = ""
	var err error
	i.node, err = node.Start(t.Context(), i.Node, node.Options{Logger: i.Logger, Level: new(slog.LevelVar)})
	if err != nil {
		t.Fatal(err)
	}
	defer i.node.Close(context.Background())
	i.startBoard()
	defer i.stopBoard()

	await(t, "the node to serve", i.node.Service().Serves)
	failure := lock.Command{
		Kind: lock.KindReport, Key: "backup", Wall: time.Duration(time.Now().Add(time.Millisecond).UnixNano()), Lease: time.Minute,
		Holder: lock.Holder{Name: "db-1 cron[7]"}, Report: lock.Report{Ending: lock.Failed},
		Options: &lock.Options{Job: true}, Notice: &lock.Notice{Watch: 1, Ago: time.Minute}, // its wait for a retry is over
	}
	i.node.Service().ProposeCommand(failure, func(lock.Result, error) {})
	await(t, "an incident in the server's store", func() bool { return len(i.stores.Incidents.Open()) == 1 })
}

func await(t *testing.T, what string, isDone func() bool) {
	t.Helper()
	deadline := time.Now().Add(2 * jobs.ReturnTime)
	for !isDone() {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting for %s", what)
		}
		time.Sleep(10 * time.Millisecond)
	}
}
