package api

import (
	"testing"

	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
)

func TestNewNamesTheMissingDependencies(t *testing.T) {
	c := newWorld(t).api.Config
	c.Audit, c.Traces, c.Raft = nil, nil, nil
	_, err := New(c)
	if err != nil {
		t.Errorf("without optional dependencies: %v", err)
	}

	c.Board = (*board.Board)(nil)
	c.Requests, c.Inventory, c.Feed = nil, nil, nil
	_, err = New(c)
	const want = "the admin API lacks dependencies: Board, Requests, Inventory, Feed"
	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
