package api

import (
	"cmp"
	"os"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// maxDiscarded is how many jobs the answer to a restore lists.
const maxDiscarded = 1000

// replacedJobs reads the job records in the file in which a restore has saved the earlier state.
func replacedJobs(name string) ([]*lock.Job, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	table, err := lock.ReadBackup(file)
	if err != nil {
		return nil, err
	}
	return table.Jobs(), nil
}

// discarded lists the successes and pauses of the replaced records that the restored ones lack. Pauses come first,
// because an admin has to repeat those before the grace period ends. restored may return nil.
func discarded(replaced []*lock.Job, restored func(key string) *lock.Job, now time.Time) *apitypes.Discarded {
	var paused, succeeded []apitypes.DiscardedJob
	slices.SortFunc(replaced, func(a, b *lock.Job) int { return cmp.Compare(a.Key, b.Key) })
	for _, old := range replaced {
		current := cmp.Or(restored(old.Key), new(lock.Job))
		lost := apitypes.DiscardedJob{Key: old.Key}
		if old.LastSuccess.End > current.LastSuccess.End {
			lost.SucceededAt = jobs.Time(old.LastSuccess.End)
		}
		wasPaused := old.Paused() && jobs.Time(old.Pause.Until).After(now)
		keepsPause := current.Paused() && current.Pause.Until >= old.Pause.Until
		switch {
		case wasPaused && !keepsPause:
			lost.PausedUntil = jobs.Time(old.Pause.Until)
			paused = append(paused, lost)
		case !lost.SucceededAt.IsZero():
			succeeded = append(succeeded, lost)
		}
	}
	all := append([]apitypes.DiscardedJob{}, slices.Concat(paused, succeeded)...)
	return &apitypes.Discarded{Jobs: all[:min(len(all), maxDiscarded)], Total: len(all)}
}
