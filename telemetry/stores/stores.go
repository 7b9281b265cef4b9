// Package stores connects everything that a node records about its locks and jobs: which stores there are, which events
// each one gets, and how they are saved and copied. The server and the test harnesses share it, so a new store needs to
// be added only here. Start reading at Stores.
package stores

import (
	"context"
	"sync"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs/incidents"
	"github.com/ticketing-io/ticketing/telemetry/jobs/runs"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/recent"
	"github.com/ticketing-io/ticketing/telemetry/requests"
	"github.com/ticketing-io/ticketing/telemetry/statefile"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

// Stores are the records of one node. They implement service.Observer.
//
// A node calls New, StartCollecting, OpenFiles, StartBoard and Watch in that order. To stop, it ends the board, its
// service and Watch, and then calls Stop and CloseFiles.
type Stores struct {
	service.NopObserver

	History   *history.Store
	Events    *events.Recorder
	Runs      *runs.Store
	Requests  *requests.Store
	Incidents *incidents.Store
	Problems  *problems.Store
	Stuck     *stuck.Detector
	Profile   *contention.Profile // nil before StartCollecting

	// Meter measures this node. Vitals has its results, and the copies of the other nodes' results.
	Meter  recent.Meter
	Vitals recent.Store

	contention  contention.Store
	outputBytes int
	files       []*statefile.File

	stopCollecting context.CancelFunc
	collecting     sync.WaitGroup
}

// New returns empty stores, with limits for the memory of the history and of the runs' output.
func New(historyBytes, outputBytes int) *Stores {
	past := history.New(historyBytes)
	return &Stores{
		History: past, Events: events.New(past.Add), Runs: runs.New(outputBytes), Requests: requests.New(),
		Incidents: incidents.New(), Problems: problems.NewStore(problems.MaxEpisodes), Stuck: stuck.New(past),
		outputBytes: outputBytes, stopCollecting: func() {},
	}
}

// Stop stores the remaining events, and collects for the last time.
func (s *Stores) Stop() {
	s.Events.Close()
	s.stopCollecting()
	s.collecting.Wait()
}
