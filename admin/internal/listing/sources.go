package listing

import (
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/problems"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

// Sources are what a judgment and a Listing read.
type Sources struct {
	Store     *problems.Store
	History   *history.Store
	Past      func(from, to units.Millis) *Past
	Wildcards func(from, to time.Time) grouping.Wildcards
	HasOutput func(key string, token uint64) bool // of a run
	Stuck     func() stuck.Report

	// These describe the present. Each returns a limited list.
	Oldest   func() []service.Key
	Grants   func(key string) []service.Key
	Holdings func(key string) []history.Holding
	Waits    func() []service.LongWait
}

// RecordedSince returns the earliest Unix time that can still be judged.
func (s *Sources) RecordedSince(now units.Millis) units.Millis {
	began, _ := s.History.Reach()
	return max(began.Millis(), now-problems.Kept+problems.Lookback)
}
