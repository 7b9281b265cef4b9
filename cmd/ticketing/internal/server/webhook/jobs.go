package webhook

import (
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/jobs"
)

const (
	// jobPause is the shortest time between two events about one job. A later one waits, unless it opens a pager's incident.
	jobPause = 5 * time.Minute
	// reminderPause replaces it while the job's state stays the same.
	reminderPause = 6 * time.Hour
	// oldestSetback limits what a receiver gets about the past when a job is new to it, as after a change of namespaces.
	oldestSetback = 24 * time.Hour
	// takeoverWait is how long a chat waits for the result of a takeover of a job without periods, which may be a service.
	takeoverWait = time.Minute
)

// reported says how much of a job's past a receiver knows. Its times are Unix times.
type reported struct {
	Setback time.Duration `json:"setback"` // the end of the latest one
	Unasked time.Duration `json:"unasked"` // the latest tick that began a series without a request
	At      time.Duration `json:"at,omitempty"`
	SlowAt  time.Duration `json:"slow_at,omitempty"`

	Victim uint64 `json:"victim,omitempty"` // the token of the last run that the post of an outage has named
}

// ofJob compares a job with the ledger. It returns the Unix time until which that need not be repeated for the same status.
func (f *finder) ofJob(j *jobView) (until time.Duration) {
	f.clock = jobs.At(f.view.now)
	f.compare(j)
	return f.clock.Until()
}

// repeat has the current job compared again with the next view.
func (f *finder) repeat() { f.clock.Read() }

func (f *finder) compare(j *jobView) {
	isRecorded := f.isRecorded(j)
	if !isRecorded || f.leavesToOutage(j) {
		return
	}
	before, known := f.Jobs[j.label]
	if !known {
		before = f.assumedReported(j)
	}
	r := before
	if f.pages {
		f.ofIncident(j, &r)
	} else {
		f.ofMessages(j, &r)
	}
	if r != before {
		f.Jobs[j.label], f.changed = r, true
		f.repeat()
	}
}

// ofIncident keeps a job's one incident in a pager open for as long as somebody must act. Its topic is that of its cause.
func (f *finder) ofIncident(j *jobView, r *reported) {
	v := &j.Verdict
	if !v.MustAct() {
		f.closeIfWell(topicSlow, j, r) // 0.3.0 can have opened both
		f.closeIfWell(topicJob, j, r)
		return
	}

	t, state := topicJob, v.Problem
	beganSlow := f.openProblem(topicSlow, j) != nil || v.Cause == jobs.Slow
	if beganSlow && f.openProblem(topicJob, j) == nil {
		t = topicSlow
	}
	if v.Slow { // the missed ticks and the lack of a success follow from it
		state = jobs.Slow
	}
	f.openOrUpdate(t, state, j, r)
}

// ofMessages tells a chat what a pager gets, and also what has passed without an incident.
func (f *finder) ofMessages(j *jobView, r *reported) {
	f.ofSlowRun(j, r)
	if j.Verdict.Problem != "" {
		f.openOrUpdate(topicJob, j.Verdict.Problem, j, r)
	} else {
		f.closeIfWell(topicJob, j, r)
		f.ofEndedPause(j, r)
		f.ofPassedSetback(j, r)
	}
	if !j.Verdict.Undecided {
		f.ofUnaskedTick(j, r)
	}
}

// assumedReported returns the entry of a job that has had no event. Nobody has reported the ticks of an outage
// that has just ended, however long it was.
func (f *finder) assumedReported(j *jobView) reported {
	since := max(f.Since, unix(f.view.now)-oldestSetback)
	r := reported{Setback: since, Unasked: since}
	for _, outage := range j.Outages {
		if outage.To > since {
			r.Unasked = min(r.Unasked, outage.From-j.Plan.LateAfter)
		}
	}
	return r
}

// openProblem returns a job's problem of a topic, or nil.
func (f *finder) openProblem(t topic, j *jobView) *problem {
	return f.Open[subject{t, j.label}.String()]
}

// closeIfWell closes an open problem, unless its job's result is still to come.
func (f *finder) closeIfWell(t topic, j *jobView, r *reported) {
	open := f.openProblem(t, j)
	if j.Verdict.Undecided || open == nil {
		return
	}
	kind := kindRecovered
	if t == topicSlow {
		kind = kindSlowEnded
	}
	closed := f.reportJob(subject{t, j.label}, closes, func() event { return jobEvent(kind, j, f.view.now) })
	if !closed {
		return
	}
	r.Setback = max(r.Setback, j.Setback.End)
	if j.OnlyWatched && wasLate(open) { // the results for its other ticks are probably on their way
		r.Unasked = max(r.Unasked, j.Plan.Tick)
	}
}

// openOrUpdate reports the state for which somebody must act, if that is news to the receiver.
func (f *finder) openOrUpdate(t topic, state jobs.State, j *jobView, r *reported) {
	open, now := f.openProblem(t, j), f.view.now
	known := open != nil && !open.Stale && open.Last.State == string(state)
	hasNewSetback := j.Setback.End > r.Setback && j.State == state // otherwise the state's setbacks are tolerated
	if known && !hasNewSetback {
		return
	}
	pause := jobPause
	switch {
	case open == nil && f.pages, open != nil && open.Stale:
		pause = 0
	case wasLate(open) && state == jobs.Failing: // the result of a late run is news
		pause = 0
	case known && state != jobs.Conflict: // a conflict doesn't explain a failure
		pause = reminderPause
	}
	if !f.clock.Reached(r.At + pause) {
		return
	}

	kind := kindOf(state, j, known)
	done := f.reportJob(subject{t, j.label}, opens, func() event { return jobEvent(kind, j, now) })
	if !done {
		return
	}
	r.At = unix(now)
	if kind != kindConflict { // a setback gets its own event
		r.Setback = max(r.Setback, j.Setback.End)
	}
}

// wasLate reports whether a problem is open, and the receiver last heard that its job is late.
func wasLate(open *problem) bool { return open != nil && open.Last.State == string(jobs.Late) }

// ofSlowRun opens or closes a chat's problem of a run that takes too long. It is independent of the job's state, because
// the retry of a failing job can hang.
func (f *finder) ofSlowRun(j *jobView, r *reported) {
	s, open, now := subject{topicSlow, j.label}, f.openProblem(topicSlow, j), f.view.now
	if !j.Verdict.Slow {
		if open != nil && !j.Slow { // a new leader has no verdict yet
			f.reportJob(s, closes, func() event { return jobEvent(kindSlowEnded, j, now) })
		}
		return
	}

	isNew := open == nil || open.Last.Page != runPage(j.Key, fmt.Sprint(jobs.OldestRun(j.Job).Token))
	due := isNew && f.clock.Reached(r.SlowAt+jobPause) || open != nil && open.Stale
	if !due {
		return
	}
	done := f.reportJob(s, opens, func() event { return jobEvent(kindSlow, j, now) })
	if done {
		r.SlowAt = unix(now)
	}
}

// ofEndedPause reports the end of a pause that has skipped ticks, if nobody must act for them.
func (f *finder) ofEndedPause(j *jobView, r *reported) {
	now := f.view.now
	isNews := j.Pause.Until > max(r.At, f.Since, unix(now)-oldestSetback)
	mayOpen := j.Verdict.Undecided && j.State.Bad() && !j.InProgress() && !f.clock.Reached(j.Pause.Until+jobs.ReturnTime)
	if !isNews || mayOpen {
		return
	}
	skipped := jobs.SkippedByPause(j.Job, now)
	if skipped == "" {
		return
	}
	f.reportJob(subject{topicJob, j.label}, passed, func() event { return pauseEndedEvent(j, skipped) })
	r.At = unix(now)
}

// ofPassedSetback reports a failure or a missed period for which nobody has had to act, together with what has followed it.
func (f *finder) ofPassedSetback(j *jobView, r *reported) {
	now := f.view.now
	if j.Setback.End <= r.Setback || f.openProblem(topicJob, j) != nil {
		return
	}
	wasTakenOver := j.Setback.PeriodEnd == 0 && j.InProgress() && f.clock.Reached(j.Setback.End+takeoverWait)
	if j.Verdict.Undecided && !wasTakenOver {
		return
	}
	stillTolerated := j.State.Bad() && j.State != jobs.Slow && j.Problem == ""
	if stillTolerated || j.State == jobs.Paused || jobs.Tolerates(j.Job, j.Setback) {
		r.Setback = j.Setback.End
		return
	}
	if !f.clock.Reached(r.At + jobPause) {
		return
	}
	f.reportJob(subject{topicJob, j.label}, passed, func() event { return jobEvent(kindOf("", j, false), j, now) })
	r.Setback, r.At = j.Setback.End, unix(now)
}

// ofUnaskedTick reports a tick that had no request, although the job was never reported as late. That happens if
// the next tick's request arrives before, or moments after, the job would be late.
func (f *finder) ofUnaskedTick(j *jobView, r *reported) {
	now := f.view.now
	state := j.Verdict.Problem
	if state == jobs.Late || state == jobs.Overdue {
		open := f.openProblem(topicJob, j)
		alerted := open != nil && open.Last.State == string(state)
		if alerted && f.clock.Passed(j.Plan.LateAt) {
			r.Unasked = max(r.Unasked, j.Plan.Next)
		} else if alerted && state == jobs.Late {
			r.Unasked = max(r.Unasked, j.Gap)
		}
	}
	if j.Gap <= r.Unasked {
		return
	}
	if j.State == jobs.Paused || jobs.InPause(j.Job, j.Gap) || toleratesUnasked(j, now) {
		r.Unasked = j.Gap
		return
	}
	if !f.clock.Reached(r.At + jobPause) {
		return
	}
	f.reportJob(subject{topicJob, j.label}, passed, func() event { return unaskedEvent(j, now) })
	r.Unasked, r.At = j.Gap, unix(now)
}

// toleratesUnasked reports whether the latest series of ticks without a request is shorter than the job's --alert-after.
func toleratesUnasked(j *jobView, now time.Time) bool {
	if j.AlertAfter <= 1 {
		return false
	}
	isShortSeries := func(r jobs.Run) bool {
		return r.Outcome == jobs.OutcomeNotAsked && r.Tick.Equal(jobs.Time(j.Gap)) && r.Periods < int(j.AlertAfter)
	}
	return slices.ContainsFunc(jobs.Describe(j.Job, now).Runs, isShortSeries)
}
