package api

import (
	"slices"
	"strconv"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/story"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// joinRuns replaces the events of a job's timeline with its runs, and its gaps with those of the runs.
func (a *historyRoutes) joinRuns(f *apitypes.Timeline, key string, now time.Time) error {
	record := a.Locks.Job(key)
	if record == nil {
		return noJob(key)
	}
	j := jobs.Explained(record, now, a.Memory.History.Causes())
	recorded := slices.Clone(j.Runs)
	for _, run := range a.Runs.Earlier(record) {
		if units.MillisOf(run.End) >= f.Now-f.From && units.MillisOf(run.Start) <= f.Now-f.To {
			recorded = append(recorded, *jobs.RunOf(run, now))
		}
	}
	f.Runs = story.Runs(recorded, f.Events, units.Millis(j.WarnAfter).Duration())
	for i := range f.Runs {
		token, _ := strconv.ParseUint(f.Runs[i].Token, 10, 64) // 0 without a run
		_, isRecorded := recordedRun(record, token)
		_, isKept := a.Runs.Find(key, token)
		f.Runs[i].HasPage = token != 0 && (isRecorded || isKept)
	}
	f.Gaps = gapsBefore(units.MillisOf(jobs.RecordedSince(record)), f)
	f.Events = []apitypes.TimelineEvent{}
	return nil
}

// gapsBefore returns the times in which a timeline may lack runs. The job's record has all since a Unix time.
func gapsBefore(recorded units.Millis, f *apitypes.Timeline) (gaps []apitypes.Span) {
	candidates := f.Gaps
	if f.Next != "" {
		candidates = append([]apitypes.Span{{To: f.Events[len(f.Events)-1].At}}, candidates...)
	}
	hasWatched := slices.ContainsFunc(f.Runs, func(r apitypes.JobStart) bool { return r.Watched })
	if hasWatched { // the history keeps only their failures
		candidates = []apitypes.Span{{To: recorded}}
	}
	for _, gap := range candidates {
		gap.To = min(gap.To, recorded)
		if gap.To > max(gap.From, f.Now-f.From) {
			gaps = append(gaps, gap)
		}
	}
	return gaps
}
