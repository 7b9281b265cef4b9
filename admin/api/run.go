package api

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/access"
	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/internal/listing"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/logurl"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// runForm adds the parts of GET /run that a caller must ask for.
type runForm struct {
	apitypes.RunDetails
	OtherStarts *otherStarts `json:"other_starts,omitempty"`
}

// otherStarts says why a job's other starts didn't take over from a run.
type otherStarts struct {
	Text  string `json:"text"`
	Final bool   `json:"final"` // later starts won't change Text
}

// runParameters returns the key and the token that name a run.
func runParameters(r *http.Request) (key string, token uint64, err error) {
	v := r.URL.Query()
	if !validKey(v.Get("key")) {
		return "", 0, badRequest(messageInvalidKey)
	}
	token, err = parseToken(v.Get("token"))
	return v.Get("key"), token, err
}

func (a *jobRoutes) runDetails(w http.ResponseWriter, r *http.Request) error {
	key, token, err := runParameters(r)
	if err != nil {
		return err
	}
	wantsStarts, err := boolParameter(r.URL.Query(), "other_starts")
	if err != nil {
		return err
	}
	record := a.Locks.Job(key)
	run, recorded := recordedRun(record, token)
	kept, isKept := a.Runs.Find(key, token)
	if !recorded && !isKept {
		return &answer.Problem{
			Status: http.StatusNotFound, Code: answer.NotFound, Message: "run not found: token " + decimal(token) + " of " + quoted(key),
			Hint: jobs.WithKey("The server remembers the last runs of each job, and some earlier failures. To see the job: ticketing jobs KEY", key),
		}
	}
	if !recorded {
		run = kept.Record()
	}
	endUnknown := !recorded && run.Ending == 0 && a.Locks.Key(key).Token != token
	if endUnknown { // its leader died before another node had copied the end
		run.Ending, run.End = lock.Finished, run.Start
	}

	now := time.Now()
	f := apitypes.RunDetails{
		Key: key, Run: *jobs.RunOf(run, now), Job: record != nil,
		Address: kept.Address, Waited: kept.Waited, TraceID: kept.Trace, HasOutput: len(kept.Output) > 0,
	}
	if !recorded && !kept.Watched { // a stored run may not say how it was started, but only a grant has a wait
		f.Run.Watched = kept.Waited == nil && record != nil && record.OnlyWatched
	}
	f.LogURL = a.logURL(&f, now)
	causes := a.Memory.History.Causes()
	jobs.Explain(&f.Run, key, causes)
	if lostIn := f.Run.LostIn; lostIn != nil {
		f.Outage = new(outageOf(*history.FindOutage(causes.Outages(), lostIn.ID)))
	}
	form := runForm{RunDetails: f}
	isEndedHold := run.Ending != 0 && !f.Run.Watched
	if isEndedHold && wantsStarts {
		form.OtherStarts = a.otherStartsOf(key, &run, now)
	}
	answer.JSON(w, form)
	return nil
}

func (a *jobRoutes) otherStartsOf(key string, run *lock.Run, now time.Time) *otherStarts {
	end := &history.Event{Kind: events.Released, Key: key, Token: run.Token}
	end.At, end.Held = units.MicrosOf(run.End), units.MillisOf(run.End-run.Start)
	if run.Ending == lock.Lost {
		end.Kind = events.Expired
	}
	timelineOf := a.Memory.History.Timeline
	if found := timelineOf(history.Query{Key: key, Limit: 1, View: history.View{ID: end.ID()}}).Events; len(found) > 0 {
		end = &found[0] // only the history has the cooldown
	}
	text := listing.OtherStartsStory(end, timelineOf)
	return &otherStarts{Text: strings.TrimSpace(text), Final: units.UnixMillis(now) > listing.TakeoverDeadline(end)}
}

// recordedRuns returns all runs of a job's record, also those in progress. Some may be zero, or appear twice.
func recordedRuns(j *lock.Job) []lock.Run {
	return slices.Concat(j.Runs, j.Current(), []lock.Run{j.LastFailure, j.LastSuccess})
}

// recordedRun finds a run in a job's record, which may be nil.
func recordedRun(j *lock.Job, token uint64) (run lock.Run, found bool) {
	if j == nil {
		return run, false
	}
	for _, run := range recordedRuns(j) {
		if run.Token == token {
			return run, true
		}
	}
	return run, false
}

func (a *jobRoutes) logURL(f *apitypes.RunDetails, now time.Time) string {
	end := f.Run.End
	if f.Run.Outcome == jobs.OutcomeRunning {
		end = now
	}
	return logurl.Fill(a.LogURL(), logurl.Run{
		Key: f.Key, Token: f.Run.Token, Client: f.Run.Client, Host: f.Run.Host, TraceID: f.TraceID, Start: f.Run.Start, End: end,
	})
}

func (a *jobRoutes) runOutput(w http.ResponseWriter, r *http.Request) error {
	key, token, err := runParameters(r)
	if err != nil {
		return err
	}
	if err := a.permits.permitOf(r, access.Operator).checkKey(key); err != nil {
		return err
	}
	kept, _ := a.Runs.Find(key, token)
	if len(kept.Output) == 0 {
		return &answer.Problem{
			Status: http.StatusNotFound, Code: answer.NotFound, Message: "no output is kept for this run",
			Hint: "A run sends its output if it has --keep-output and doesn't succeed. Newer output replaces older.",
		}
	}
	answer.JSON(w, apitypes.RunOutput{Output: strings.ToValidUTF8(string(kept.Output), "\uFFFD"), Bytes: len(kept.Output)})
	return nil
}
