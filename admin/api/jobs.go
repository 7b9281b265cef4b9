package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/admin/table"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/display"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// jobRecords is the jobs.Records of a server.
type jobRecords struct {
	Locks
	board Board
}

// Statuses returns the status of all jobs.
func (r jobRecords) Statuses() []*jobs.Status { return r.board.Look() }

func (a *jobRoutes) jobs(w http.ResponseWriter, r *http.Request) error {
	v := r.URL.Query()
	limit, err := limitOf(v.Get("limit"), pageRows, table.MaxRows)
	if err != nil {
		return err
	}
	sort := v.Get("sort")
	if sort != "" && sort != "state" && sort != "key" {
		return badRequest("sort must be state or key")
	}
	group := v.Get("group")
	if group != "" && group != "line" {
		return badRequest("group must be line")
	}
	filter := jobs.Filter{
		Text: cmp.Or(v.Get("search"), v.Get("q")), State: jobs.State(v.Get("state")), Machine: v.Get("machine"), Line: v.Get("line"),
		ByKey: sort == "key", Grouped: group != "", Wildcards: v.Get("search") != "",
	}
	filter.Within, err = a.permits.listedKeys(r)
	if err != nil {
		return err
	}
	q := jobs.Query{Filter: filter, After: v.Get("after"), Limit: limit, Causes: a.Memory.History.Causes()}
	list, err := a.jobPages.Page(jobRecords{a.Locks, a.Board}, q, time.Now())
	if err != nil {
		return badRequest(err.Error())
	}
	answer.JSON(w, list)
	return nil
}

func (a *jobRoutes) job(w http.ResponseWriter, r *http.Request) error {
	key := r.URL.Query().Get("key")
	if !validKey(key) {
		return badRequest(messageInvalidKey).WithHint("", "To find a job by its label: ticketing jobs --match TEXT")
	}
	record := a.Locks.Job(key)
	if record == nil {
		return a.noJobToShow(key)
	}
	j := jobs.Explained(record, time.Now(), a.Memory.History.Causes())
	k := a.Locks.Key(key)
	if k.Cooldown > 0 {
		j.CooldownUntil = j.Now.Add(k.Cooldown).Truncate(time.Millisecond)
	}
	j.Stoppable = k.Stoppable && k.Token == record.Running.Token
	if j.LastRun != nil && j.LastRun.Watched {
		j.Stoppable = j.LastRun.Outcome == jobs.OutcomeRunning
	}
	a.adviseOfUncountedRun(&j, record)
	a.addIncidentsOf(&j, record)
	answer.JSON(w, a.withPast(j, record))
	return nil
}

// addIncidentsOf adds the incidents of a job.
func (a *jobRoutes) addIncidentsOf(j *jobs.Job, record *lock.Job) {
	isKept := func(token uint64) bool {
		_, isRecorded := recordedRun(record, token)
		_, isStored := a.Runs.Find(j.Key, token)
		return isRecorded || isStored
	}
	list := a.Board.Look() // first, because a look opens and ends incidents
	j.SetIncidents(a.Board.Past(j.Key), list, isKept)
}

// adviseOfUncountedRun adds advice if a job lacks a success although the last holder of its key had one. Somebody has
// then run it by hand, without the flags that make it a job.
func (a *jobRoutes) adviseOfUncountedRun(j *jobs.Job, record *lock.Job) {
	lacksSuccess := slices.Contains([]jobs.State{jobs.Overdue, jobs.Late, jobs.Failing, jobs.Missed}, j.State)
	if !lacksSuccess {
		return
	}
	past := a.Memory.History.Past(j.Key)
	if len(past) == 0 {
		return
	}
	last := &past[0]
	succeeded := last.Details.For(last.End).Outcome == lock.Succeeded.String()
	lastCounted := uint64(0)
	for _, run := range recordedRuns(record) {
		lastCounted = max(lastCounted, run.Token)
	}
	if succeeded && last.Token > lastCounted {
		j.Advise(jobs.UncountedAdvice(last.Client, last.Ended.Time()))
	}
}

func noJob(key string) *answer.Problem {
	return &answer.Problem{
		Status: http.StatusNotFound, Code: answer.NotFound, Message: "job not found: " + quoted(key),
		Hint: jobs.HowToAdd + " To list all jobs: ticketing jobs",
	}
}

// maxSimilarJobs is how many keys noJobToShow names.
const maxSimilarJobs = 3

// noJobToShow is noJob with the jobs whose key or label contains the text. Nobody remembers the hash in the key of a wrapped line.
func (a *jobRoutes) noJobToShow(key string) error {
	var similar []string
	for _, j := range a.Locks.Jobs() {
		if strings.Contains(j.Key, key) || strings.Contains(j.Description.Label, key) {
			similar = append(similar, quoted(j.Key))
		}
	}
	p := noJob(key)
	if len(similar) == 0 {
		return p
	}
	slices.Sort(similar)
	p.Hint = "Did you mean " + strings.Join(similar[:min(len(similar), maxSimilarJobs)], " or ") + "? To list all such jobs: ticketing jobs --match="
	p.Hint += display.ShellWord(key)
	return p
}

func (a *jobRoutes) resetJob(w http.ResponseWriter, r *http.Request) error {
	return a.changeJob(w, r, "reset-job", false)
}

func (a *jobRoutes) forgetJob(w http.ResponseWriter, r *http.Request) error {
	return a.changeJob(w, r, "forget-job", true, "machine")
}

func (a *jobRoutes) changeJob(
	w http.ResponseWriter, r *http.Request, name string, forget bool, moreFields ...string,
) error {
	body, err := readAction(w, r, append(moreFields, "key")...)
	if err != nil {
		return err
	}
	if !validKey(body.Key) {
		return badRequest(messageInvalidKey)
	}
	return a.actions.do(w, r, name, body, func(ctx context.Context) error {
		if body.Machine != "" {
			return a.forgetMachine(ctx, body)
		}
		err := awaitCommit(ctx, func(done func(error)) { a.Locks.ResetJob(body.Key, forget, done) })
		return jobProblem(body.Key, err)
	})
}

// awaitCommit proposes a change and returns its result, or service.ErrUnknown if the context ends first.
func awaitCommit(ctx context.Context, propose func(done func(error))) error {
	result := make(chan error, 1)
	propose(func(err error) { result <- err })
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return service.ErrUnknown
	}
}

func jobProblem(key string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, service.ErrNoJob):
		return noJob(key)
	case errors.Is(err, service.ErrUnknown):
		return unknown("no confirmation: the change may still take effect")
	}
	p := lockProblem(err)
	if errors.Is(err, service.ErrJobRunning) {
		p = p.WithHint(answer.NothingChanged, jobs.WithKey("Try again when the run has ended, or stop it: ticketing locks stop KEY", key))
	}
	if errors.Is(err, service.ErrJobPaused) {
		const hint = "Forgetting the job would also remove its pause, so it could run at once. To end the pause: ticketing jobs resume KEY"
		p = p.WithHint(answer.NothingChanged, jobs.WithKey(hint, key))
	}
	return p
}
