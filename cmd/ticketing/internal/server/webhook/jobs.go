package webhook

import (
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/jobs"
)

const (
	// jobPause is the shortest time between two problems of one job. A later one waits.
	jobPause = 5 * time.Minute
	// reminderPause replaces it while the job's state stays the same.
	reminderPause = 6 * time.Hour
	// oldestSetback limits what a receiver gets about the past when a job is new to it, as after a change of namespaces.
	oldestSetback = 24 * time.Hour
	// startDelay is how long after a tick its request may take. Cron starts a job a second or so after the full minute.
	startDelay = 15 * time.Second
)

// reported says how much of a job's past a receiver knows. Its times are Unix times.
type reported struct {
	Setback time.Duration `json:"setback"` // the end of the latest one
	Unasked time.Duration `json:"unasked"` // the latest tick that began a series without a request
	At      time.Duration `json:"at,omitempty"`
	SlowAt  time.Duration `json:"slow_at,omitempty"`

	Victim uint64 `json:"victim,omitempty"` // the token of the last run that the post of an outage has named
}

// ofJobs reports the jobs in the namespaces, or all jobs if those are nil. It returns their numbers by state.
func (f *finder) ofJobs(namespaces []string) jobs.Counts {
	counts := jobs.Count(nil, f.view.now)
	routed := make(map[string]bool, len(f.view.jobs)) // has all jobs
	for i := range f.view.jobs {
		j := &f.view.jobs[i]
		routed[j.label] = namespaces == nil || slices.Contains(namespaces, j.prefix)
		if routed[j.label] {
			counts[j.state]++
			f.ofJob(j)
		}
	}

	for _, p := range f.Open {
		s := p.Last.Subject
		isRouted, exists := routed[s.Name]
		if s.isJob() && !isRouted {
			f.reportJob(s, closes, func() event { return goneEvent(s, exists) })
		}
	}
	for label := range f.Jobs {
		if !routed[label] {
			delete(f.Jobs, label)
			f.changed = true
		}
	}
	return counts
}

func (f *finder) ofJob(j *jobView) {
	if f.leavesToOutage(j) {
		return
	}
	before, known := f.Jobs[j.label]
	if !known {
		before = f.assumedReported(j)
	}
	r := before
	f.ofSlowRun(j, &r)
	undecided := awaitsNextStart(j, f.view.now)
	if !undecided {
		f.ofProblem(j, &r)
	}
	if !undecided && !f.pages {
		f.ofPassedSetback(j, &r)
		f.ofUnaskedTick(j, &r)
	}
	if r != before {
		f.Jobs[j.label], f.changed = r, true
	}
}

// awaitsNextStart reports whether a job has just become late because its next tick has come. If the request for that
// tick arrives, one tick was lost and nobody needs to act. So the job's problem is neither opened nor closed yet.
func awaitsNextStart(j *jobView, now time.Time) bool {
	lateAt := jobs.Time(j.Plan.LateAt)
	if j.state != jobs.Late || now.Sub(lateAt) > startDelay {
		return false
	}
	nextTick := jobs.Describe(j.Job, lateAt.Add(-time.Millisecond)).Schedule.NextTick
	return nextTick.Equal(lateAt)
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

// ofProblem opens, updates or closes the problem that a job's state means.
func (f *finder) ofProblem(j *jobView, r *reported) {
	s, open, now := subject{topicJob, j.label}, f.openProblem(topicJob, j), f.view.now
	if j.problem == "" {
		if open == nil || awaitsResult(j, open) {
			return
		}
		closed := f.reportJob(s, closes, func() event { return jobEvent(kindRecovered, j, now) })
		if closed {
			r.Setback = max(r.Setback, j.setback.End)
		}
		return
	}

	known := open != nil && !open.Stale && open.Last.State == string(j.problem)
	hasNewSetback := j.setback.End > r.Setback && j.state == j.problem // otherwise the state's setbacks are tolerated
	if known && !hasNewSetback {
		return
	}
	pause := jobPause
	switch {
	case open != nil && open.Stale, wasLate(open) && j.problem == jobs.Failing: // the result of a late run is news
		pause = 0
	case known && j.problem != jobs.Conflict: // a conflict doesn't explain a failure
		pause = reminderPause
	}
	if unix(now)-r.At < pause {
		return
	}

	kind := kindOf(j, known)
	done := f.reportJob(s, opens, func() event { return jobEvent(kind, j, now) })
	if !done {
		return
	}
	r.At = unix(now)
	if kind != kindConflict { // a setback gets its own event
		r.Setback = max(r.Setback, j.setback.End)
	}
}

// wasLate reports whether a problem is open, and the receiver last heard that its job is late.
func wasLate(open *problem) bool { return open != nil && open.Last.State == string(jobs.Late) }

// awaitsResult reports whether a late job has started, and no run has ended since. It has not recovered yet.
func awaitsResult(j *jobView, open *problem) bool {
	runs := j.state == jobs.Running || j.state == jobs.Slow
	endedSince := func(r lock.Run) bool { return r.Token != 0 && r.End >= unix(open.Last.Time) }
	return wasLate(open) && runs && !slices.ContainsFunc(j.Runs, endedSince)
}

// ofSlowRun opens or closes the problem of a run that takes too long. It is independent of the job's state, because
// the retry of a failing job can hang.
func (f *finder) ofSlowRun(j *jobView, r *reported) {
	s, open, now := subject{topicSlow, j.label}, f.openProblem(topicSlow, j), f.view.now
	if !j.slow {
		if open != nil {
			f.reportJob(s, closes, func() event { return slowEndedEvent(j, now) })
		}
		return
	}

	isNew := open == nil || open.Last.Page != runPage(j.Key, fmt.Sprint(jobs.OldestRun(j.Job).Token))
	due := isNew && unix(now)-r.SlowAt >= jobPause || open != nil && open.Stale
	if !due {
		return
	}
	done := f.reportJob(s, opens, func() event { return slowEvent(j, now) })
	if done {
		r.SlowAt = unix(now)
	}
}

// ofPassedSetback reports a failure or a missed period that a success has followed before it was reported.
func (f *finder) ofPassedSetback(j *jobView, r *reported) {
	now := f.view.now
	if j.problem != "" || j.setback.End <= r.Setback || f.openProblem(topicJob, j) != nil {
		return
	}
	stillBad := j.state.Bad() && j.state != jobs.Slow
	tolerated := stillBad || j.state == jobs.Paused || jobs.Tolerates(j.Job, j.setback)
	if tolerated {
		r.Setback = j.setback.End
		return
	}
	if unix(now)-r.At < jobPause {
		return
	}
	f.reportJob(subject{topicJob, j.label}, passed, func() event { return jobEvent(kindOf(j, false), j, now) })
	r.Setback, r.At = j.setback.End, unix(now)
}

// ofUnaskedTick reports a tick that had no request, although the job was never reported as late. That happens if
// the next tick's request arrives before, or moments after, the job would be late.
func (f *finder) ofUnaskedTick(j *jobView, r *reported) {
	now := f.view.now
	if j.problem == jobs.Late || j.problem == jobs.Overdue {
		open := f.openProblem(topicJob, j)
		alerted := open != nil && open.Last.State == string(j.problem)
		if alerted && now.After(jobs.Time(j.Plan.LateAt)) {
			r.Unasked = max(r.Unasked, j.Plan.Next)
		}
	}
	if j.Unasked <= r.Unasked {
		return
	}
	if j.state == jobs.Paused || toleratesUnasked(j, now) {
		r.Unasked = j.Unasked
		return
	}
	if unix(now)-r.At < jobPause {
		return
	}
	f.reportJob(subject{topicJob, j.label}, passed, func() event { return unaskedEvent(j, now) })
	r.Unasked, r.At = j.Unasked, unix(now)
}

// toleratesUnasked reports whether the latest series of ticks without a request is shorter than the job's --alert-after.
func toleratesUnasked(j *jobView, now time.Time) bool {
	if j.AlertAfter <= 1 {
		return false
	}
	isShortSeries := func(r jobs.Run) bool {
		return r.Outcome == jobs.OutcomeNotAsked && r.Tick.Equal(jobs.Time(j.Unasked)) && r.Periods < int(j.AlertAfter)
	}
	return slices.ContainsFunc(jobs.Describe(j.Job, now).Runs, isShortSeries)
}
