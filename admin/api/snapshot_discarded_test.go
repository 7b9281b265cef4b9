package api

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func TestARestoreListsOnlyWhatTheBackupLacks(t *testing.T) {
	job := func(key string, succeeded, pausedUntil time.Duration) *lock.Job {
		return &lock.Job{Key: key, LastSuccess: lock.Run{End: succeeded}, Pause: lock.Pause{Until: pausedUntil}}
	}
	const early, late, now, soon, later = time.Hour, 2 * time.Hour, 3 * time.Hour, 4 * time.Hour, 5 * time.Hour
	resumed := job("resumed", 0, soon)
	resumed.Pause.Ended = true
	replaced := []*lock.Job{
		job("unknown", late, 0), job("newer", late, 0), job("same", late, soon), job("older", early, soon),
		job("paused", late, soon), job("paused-longer", 0, later), job("pause-over", 0, late), job("failed", 0, 0),
		job("paused-again", 0, soon), resumed,
	}
	restored := map[string]*lock.Job{
		"newer": job("", early, 0), "same": job("", late, soon), "older": job("", late, later),
		"paused": job("", early, 0), "paused-longer": job("", 0, soon), "paused-again": resumed,
	}

	got := discarded(replaced, func(key string) *lock.Job { return restored[key] }, jobs.Time(now))
	want := []apitypes.DiscardedJob{
		{Key: "paused", SucceededAt: jobs.Time(late), PausedUntil: jobs.Time(soon)},
		{Key: "paused-again", PausedUntil: jobs.Time(soon)},
		{Key: "paused-longer", PausedUntil: jobs.Time(later)},
		{Key: "newer", SucceededAt: jobs.Time(late)},
		{Key: "unknown", SucceededAt: jobs.Time(late)},
	}
	if !slices.Equal(got.Jobs, want) || got.Total != len(want) {
		t.Errorf("got %+v", got)
	}
}

func TestALongListOfDiscardedJobsKeepsThePauses(t *testing.T) {
	replaced := []*lock.Job{{Key: "z", Pause: lock.Pause{Until: 2 * time.Hour}}}
	for i := range maxDiscarded {
		replaced = append(replaced, &lock.Job{Key: fmt.Sprint(i), LastSuccess: lock.Run{End: time.Hour}})
	}
	got := discarded(replaced, func(string) *lock.Job { return nil }, jobs.Time(time.Hour))
	if len(got.Jobs) != maxDiscarded || got.Total != maxDiscarded+1 || got.Jobs[0].Key != "z" {
		t.Errorf("got %d of %d, beginning with %+v", len(got.Jobs), got.Total, got.Jobs[0])
	}
}
