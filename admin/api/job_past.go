package api

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// jobWithPast is the answer to GET /job.
type jobWithPast struct {
	jobs.Job
	EarlierRuns []*jobs.Run `json:"earlier_runs,omitempty"`
	RunsSince   time.Time   `json:"runs_since,omitzero"`  // Runs may lack earlier ones
	SkipsSince  time.Time   `json:"skips_since,omitzero"` // the history may lack earlier skipped starts
}

func (a *jobRoutes) withPast(j jobs.Job, record *lock.Job) jobWithPast {
	f := jobWithPast{Job: j, RunsSince: jobs.Time(jobs.RecordedSince(record))}
	for _, run := range a.Runs.Earlier(record) {
		f.EarlierRuns = append(f.EarlierRuns, jobs.RunOf(run, j.Now))
	}
	switch skips, isFull := a.Memory.History.Skips(j.Key); {
	case isFull && len(skips) > 0:
		f.SkipsSince = skips[0].At.Time().UTC()
	case isFull: // the starts during a pause have displaced them all
		f.SkipsSince = j.Now
	}
	return f
}

// jobWithEarlierRuns is like Locks.Job, but adds the stored runs that have left the record.
func (a *reader) jobWithEarlierRuns(key string) *lock.Job {
	record := a.Locks.Job(key)
	if record == nil {
		return nil
	}
	j := *record
	j.Runs = append(a.Runs.Earlier(record), record.Runs...)
	return &j
}
