//go:build e2e

package stores

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/node"
	"github.com/ticketing-io/ticketing/internal/test/testenv"
)

func TestALeaderStoresAnIncidentThatNobodyReads(t *testing.T) {
	s, cfg := withFiles(t, t.TempDir()), config.Default()
	defer s.CloseFiles(t.Context())
	cfg.Listen, cfg.DataDir = "127.0.0.1:0", ""
	n, err := node.Start(t.Context(), cfg, node.Options{Logger: slog.New(slog.DiscardHandler), Level: new(slog.LevelVar)})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close(context.Background())
	_, stop := s.StartBoard(n.Service(), func() []string { return nil })
	defer stop()

	testenv.Await(t, "the node to serve", n.Service().Serves)
	failure := lock.Command{
		Kind: lock.KindReport, Key: "backup", Wall: time.Duration(time.Now().Add(time.Millisecond).UnixNano()), Lease: time.Minute,
		Holder: lock.Holder{Name: "db-1 cron[7]"}, Report: lock.Report{Ending: lock.Failed},
		Options: &lock.Options{Job: true}, Notice: &lock.Notice{Watch: 1, Ago: time.Minute}, // its wait for a retry is over
	}
	n.Service().ProposeCommand(failure, func(lock.Result, error) {})
	testenv.Await(t, "an incident in the server's store", func() bool { return len(s.Incidents.Open()) == 1 })
}
