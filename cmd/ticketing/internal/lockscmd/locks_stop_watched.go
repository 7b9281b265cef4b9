package lockscmd

import (
	"context"
	"net/url"
	"slices"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/admincli"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// jobOfKey returns the job of a key. It is empty if the key has no record.
func jobOfKey(ctx context.Context, r *admincli.Remote, k *apitypes.KeyDetails) (j jobs.Job, err error) {
	if !k.Job {
		return j, nil
	}
	err = r.Get(ctx, "/job", url.Values{"key": {k.Row.Key}}, &j)
	return j, err
}

// watchedRuns returns the watched runs in progress in the form of holders, so that an operator chooses among both alike.
func watchedRuns(j *jobs.Job) (list []table.Form) {
	for _, r := range j.Runs {
		if r.Watched && r.Outcome == jobs.OutcomeRunning {
			list = append(list, table.Form{Key: j.Key, Token: r.Token, Client: r.Client, HeldFor: r.Duration})
		}
	}
	return list
}

// updateWatched notes what the record says about the stopped run. A run that has left the record has ended.
func (s *stopResult) updateWatched(j *jobs.Job) {
	s.Pause, s.stillRuns, s.Ended = j.Pause, j.Watched, true
	s.others = slices.DeleteFunc(watchedRuns(j), func(run table.Form) bool { return run.Token == s.Token })
	for _, r := range j.Runs {
		switch {
		case r.Token != s.Token:
		case r.Outcome == jobs.OutcomeRunning:
			s.Ended = false
		default:
			s.End = r.Outcome
			s.setOutcome(r.Outcome)
		}
	}
}

// reportedItsEnd reports whether a watched run has an outcome of its own. Otherwise only its reports have stopped.
func (s *stopResult) reportedItsEnd() bool {
	return !slices.Contains([]string{"", lock.Lost.String(), lock.Finished.String()}, s.End)
}

// watchedEndText says whether the work of a watched run has ended.
func (s *stopResult) watchedEndText() string {
	switch {
	case !s.Ended:
		return "the work has not ended yet, and the request stays\n" +
			"If its host or its process has died, the run is marked as lost within minutes. To check again: " + s.checkCommand()
	case s.reportedItsEnd():
		return "the work has ended; it ran with --watch-only, so it held no lock"
	}
	return "the run has not reported its end, and may not have received the request: check on its host that the work has ended"
}
