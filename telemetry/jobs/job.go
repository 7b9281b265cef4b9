package jobs

import (
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

// Job is a job in the API.
type Job struct {
	Key         string    `json:"key"`
	State       State     `json:"state"`
	Text        string    `json:"text"`             // the reason for the state
	Detail      string    `json:"detail,omitempty"` // Text without the state, if that is its heading
	Advice      string    `json:"advice,omitempty"` // how a bad state ends, one step per line
	Steps       []Step    `json:"steps,omitempty"`  // the lines of Advice
	Schedule    *Schedule `json:"schedule,omitempty"`
	Conflict    *Schedule `json:"conflict,omitempty"` // the schedule of another machine
	Period      int64     `json:"period_ms,omitempty"`
	Zone        string    `json:"zone,omitempty"`
	DoneUntil   time.Time `json:"done_until,omitzero"` // runs that start earlier are skipped
	Overdue     int64     `json:"overdue_ms,omitempty"`
	OverdueAt   time.Time `json:"overdue_at,omitzero"`
	Created     time.Time `json:"created"`
	LastRun     *Run      `json:"last_run,omitempty"` // it may still be running
	LastSuccess *Run      `json:"last_success,omitempty"`
	LastFailure *Run      `json:"last_failure,omitempty"`
	Runs        []Run     `json:"runs"` // oldest first
	Now         time.Time `json:"now"`  // by the server's clock

	Alerting   bool      `json:"alerting"`                // see Status.Alerting
	AlertAfter int       `json:"alert_after,omitempty"`   // periods in a row without a success that raise an alert
	WarnAfter  int64     `json:"warn_after_ms,omitempty"` // the limit in effect; 0 for none
	SlowAt     time.Time `json:"slow_at,omitzero"`        // while it runs
	Pause      *Pause    `json:"pause,omitempty"`         // while it lasts
	Stop       *Stop     `json:"stop,omitempty"`          // of a current run

	Watched  bool      `json:"watched,omitempty"` // its runs hold no lock, so a pause doesn't skip them
	Machines []Machine `json:"machines,omitempty"`

	Label  string `json:"label,omitempty"`  // what people call it, such as "artisan schedule:run"; a client has chosen it
	File   string `json:"file,omitempty"`   // one that declares it; Machines has all
	Caveat string `json:"caveat,omitempty"` // why its exit code isn't that of its work, in sentences

	// These are not in the record, so Describe doesn't set them.
	Stoppable     bool      `json:"stoppable,omitempty"` // the current run can be asked to stop
	CooldownUntil time.Time `json:"cooldown_until,omitzero"`

	// SetIncidents sets these.
	Incidents      []JobIncident `json:"incidents,omitempty"`      // the newest first; only that can be open
	IncidentsSince time.Time     `json:"incidents_since,omitzero"` // from when that list is complete
}

// Explained returns what a record says about its job, with the causes that the history knows. c may be nil.
func Explained(j *lock.Job, now time.Time, c Causes) Job {
	clock := At(now)
	j = withStalledTicks(j, clock)
	f := Job{
		Key: j.Key, State: stateOf(j, clock), Overdue: j.Overdue.Milliseconds(), Created: Time(j.Created), Now: now.UTC().Truncate(time.Millisecond),
		LastRun: describeEntry(j, lastRun(j), now, c), LastSuccess: RunOf(j.LastSuccess, now), LastFailure: describeEntry(j, j.LastFailure, now, c),
	}
	f.Watched, f.Machines = j.OnlyWatched, machinesOf(j)
	f.Label, f.File, f.Caveat = labelOf(j), fileOf(j), caveatText(j.Description.Caveat)
	if j.Overdue != 0 {
		f.OverdueAt = OverdueAt(j)
	}
	if j.Plan.ID == 0 {
		f.Period, f.Zone, f.DoneUntil = j.Period.Milliseconds(), strings.TrimSpace(j.Zone), Time(j.PeriodEnd)
		f.Runs = runsOf(j, nil, now, c)
	} else {
		p := parsePlan(&j.Plan)
		f.Schedule, f.Zone, f.DoneUntil = p.describe(now), j.Plan.Zone, p.doneUntil(j.Done())
		f.Runs = runsOf(j, p.unasked(j, now), now, c)
		p.markSilent(f.Machines, j, now)
	}
	if f.State == Impossible { // its runs are rejected, not skipped
		f.DoneUntil = time.Time{}
	}
	rival := j.Rival(unix(now))
	if rival != nil {
		f.Conflict = parsePlan(rival).describe(now)
	}
	if isPaused(j, clock) {
		f.Pause = PauseOf(&j.Pause)
	}
	f.Stop = StopOf(new(stoppedRun(j).Stopped))
	if j.AlertAfter > 1 {
		f.AlertAfter = int(j.AlertAfter)
	}
	problem, slow := problems(j, f.State, clock)
	f.Alerting = problem != "" || slow
	f.WarnAfter, f.SlowAt = WarnAfter(j).Milliseconds(), SlowAt(j)
	f.Text, f.Detail = f.summary(j, now, c)
	f.Advise(advice(j, f.State, now)...)
	return f
}

// OldestRun returns the run in progress that has started first. It is zero without one.
func OldestRun(j *lock.Job) lock.Run {
	if !j.InProgress() {
		return lock.Run{}
	}
	return j.Current()[0]
}

// stoppedRun returns a run in progress that was asked to stop, or zero.
func stoppedRun(j *lock.Job) lock.Run {
	for _, r := range j.Current() {
		if r.Stopped.At != 0 {
			return r
		}
	}
	return lock.Run{}
}

// lastRun returns the run that has started last, or the latest one in progress. It may be zero.
func lastRun(j *lock.Job) lock.Run {
	if current := j.Current(); len(current) > 0 {
		return current[len(current)-1]
	}
	for _, r := range slices.Backward(j.Runs) {
		if r.Ending != lock.Missed {
			return r
		}
	}
	if j.Failing() { // missed periods have displaced all runs
		return j.LastFailure
	}
	return j.LastSuccess
}

// InTheWay returns the run that held the key when the request of a missed period arrived. It is zero if the holder was
// no run of the job, or if the record no longer has it.
func InTheWay(j *lock.Job, missed lock.Run) lock.Run {
	for _, r := range slices.Concat([]lock.Run{j.Running, j.LastSuccess, j.LastFailure}, j.Runs) {
		heldKey := r.Token != 0 && r.Watch == 0 && r.Start <= missed.Start && (r.Ending == 0 || r.End >= missed.Start)
		if heldKey && r.Holder == missed.Holder {
			return r
		}
	}
	return lock.Run{}
}

// Successor returns the first success that has ended after a failure, or is for the same period. Without one, it returns
// the run in progress that has taken over the failure's work, or zero.
func Successor(j *lock.Job, failure lock.Run) lock.Run {
	for _, r := range slices.Concat(j.Runs, []lock.Run{j.LastSuccess}) {
		samePeriod := r.PeriodEnd != 0 && r.PeriodEnd == failure.PeriodEnd
		if r.Ending.Success() && (samePeriod || r.Token > failure.Token && r.End >= failure.End) {
			return r
		}
	}
	for _, r := range j.Current() {
		if r.Start >= failure.End && r.PeriodEnd == failure.PeriodEnd {
			return r
		}
	}
	return lock.Run{}
}
