package notify

import (
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

const (
	// jobPause is the shortest time between two events about one job. A later one waits, unless it opens a pager's incident.
	jobPause = 5 * time.Minute
	// maxEventAge limits what a receiver gets about the past when a job is new to it, as after a change of namespaces.
	maxEventAge = 24 * time.Hour
	// takeoverWait is how long a chat waits for the result of a takeover of a job without periods, which may be a service.
	takeoverWait = time.Minute
)

// reported says how much of a job's past a receiver knows. Its times are Unix times.
type reported struct {
	FailureOrMiss time.Duration `json:"setback"` // the end of the latest one
	Unasked       time.Duration `json:"unasked"` // the latest tick that began a series without a request
	At            time.Duration `json:"at,omitempty"`
	SlowAt        time.Duration `json:"slow_at,omitempty"`

	Absent string `json:"absent,omitempty"` // see jobs.Status
}

// ofJob compares a job with the ledger. It returns the Unix time until which that need not be repeated for the same status.
func (f *finder) ofJob(j *jobView) (until time.Duration) {
	f.clock = jobs.At(f.view.now)
	if f.pages {
		f.withEntry(j, func(r *reported) { f.ofAlert(j, r) })
	} else {
		f.withEntry(j, func(r *reported) { f.ofMessages(j, r) })
	}
	return f.clock.Until()
}

// repeat has the current job compared again with the next view.
func (f *finder) repeat() { f.clock.Read() }

// withEntry lets a function change what the ledger has about a job's past.
func (f *finder) withEntry(j *jobView, change func(*reported)) {
	before, known := f.Jobs[j.label]
	if !known {
		before = f.assumedReported(j)
	}
	r := before
	change(&r)
	if r != before {
		f.Jobs[j.label], f.changed = r, true
		f.repeat()
	}
}

// ofAlert gives Alertmanager one alert for a job's incident.
func (f *finder) ofAlert(j *jobView, r *reported) {
	if j.Incident == nil {
		f.closeIfOver(topicSlow, j, r) // a stored ledger can have both open
		f.closeIfOver(topicJob, j, r)
		return
	}
	f.openOrUpdate(f.subjectOf(j.label, j.Incident), j.Incident.State, j, r)
}

// subjectOf returns a pager's subject for an incident. Its topic is that of its cause, and stays while it is open.
func (f *finder) subjectOf(name string, incident *jobs.Incident) subject {
	usual, slow := subject{topicJob, name}, subject{topicSlow, name}
	beganSlow := f.Open[slow.String()] != nil || incident.Cause == jobs.Slow
	if beganSlow && f.Open[usual.String()] == nil {
		return slow
	}
	return usual
}

// ofMessages tells a chat about a job's incident, and also what has passed without one.
func (f *finder) ofMessages(j *jobView, r *reported) {
	f.followGroup(j)
	f.ofSlowRun(j, r)
	switch {
	case j.Incident == nil:
		f.closeIfOver(topicJob, j, r)
		f.ofPassedFailure(j, r)
	case j.problem() != "":
		f.openOrUpdate(subject{topicJob, j.label}, j.problem(), j, r)
	}
	if !j.isUnsettled() {
		f.ofUnaskedTick(j, r)
	}
	f.ofCutShort(j)
	f.ofAbsentMachines(j, r)
}

// problem returns the state of the job's incident apart from a slow run, which a chat gets by itself. It may be "".
func (j *jobView) problem() jobs.State {
	switch {
	case j.Incident == nil:
		return ""
	case j.Incident.State == jobs.Slow:
		return j.Verdict.Problem
	}
	return j.Incident.State
}

// isUnsettled reports whether the board has yet to decide what the job's latest problem means.
func (j *jobView) isUnsettled() bool {
	return j.Verdict.Undecided || j.Verdict.MustAct() != (j.Incident != nil)
}

// followGroup notes the group of a chat's open problems, so that their closing events go with that group's.
func (f *finder) followGroup(j *jobView) {
	if j.Incident == nil {
		return
	}
	for _, open := range []*problem{f.openProblem(topicJob, j), f.openProblem(topicSlow, j)} {
		if open != nil && open.Last.Group != j.Incident.Group.ID {
			open.Last.Group, f.changed = j.Incident.Group.ID, true
		}
	}
}

// assumedReported returns the entry of a job that has had no event. Nobody has reported the ticks of an outage
// that has just ended, however long it was.
func (f *finder) assumedReported(j *jobView) reported {
	since := max(f.Since, unix(f.view.now)-maxEventAge)
	r := reported{FailureOrMiss: since, Unasked: since}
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

// mayReturn reports whether a delivered problem must stay although its job has no incident. After an upgrade or a restore,
// the board has no past, and the job may get its incident in a moment, or when its run ends. Closing would page twice.
func (f *finder) mayReturn(p *problem, j *jobView) bool {
	hasSucceeded := j.LastSuccess.End > unix(p.Last.Time)
	owesResult := j.InProgress() && jobs.OldestRun(j.Job).PeriodEnd != 0 && j.State != jobs.Paused && !hasSucceeded
	mayGetIncident := j.Incident == nil && (j.isUnsettled() || owesResult)
	if !mayGetIncident {
		return false
	}
	past := f.view.past(j.Key).Incidents
	hasEnded := len(past) > 0 && past[0].End >= unix(p.Last.Since)
	return !hasEnded
}

// closeIfOver closes the open problem of a job without an incident.
func (f *finder) closeIfOver(t topic, j *jobView, r *reported) {
	open := f.openProblem(t, j)
	if open == nil || f.mayReturn(open, j) {
		return
	}
	kind := kindRecovered
	if t == topicSlow {
		kind = kindSlowEnded
	}
	closed := f.reportJob(subject{t, j.label}, closes, j, func() event { return jobEvent(kind, j, f.view.now) })
	if !closed {
		return
	}
	r.FailureOrMiss = max(r.FailureOrMiss, j.FailureOrMiss.End)
	if j.OnlyWatched && wasLate(open) { // the results for its other ticks are probably on their way
		r.Unasked = max(r.Unasked, j.Plan.Tick)
	}
}

// openOrUpdate reports the state of a job's incident, if that is news to the receiver.
func (f *finder) openOrUpdate(s subject, state jobs.State, j *jobView, r *reported) {
	open, now := f.Open[s.String()], f.view.now
	isDelivered := open != nil && !open.Stale && open.Last.Members == 0
	known := isDelivered && open.Last.State == string(state)
	hasFailedAgain := j.FailureOrMiss.End > r.FailureOrMiss && j.State == state // otherwise the failure is tolerated
	hidesFailure := state == jobs.Conflict && !j.isGrouped()
	needsRepeat := hasFailedAgain && (f.pages || hidesFailure) // a chat gets reminders instead
	awaitsResult := isDelivered && !j.Verdict.MustAct()
	isOldNews := known && !needsRepeat
	if isOldNews || awaitsResult {
		return
	}

	isChatsFirst := open == nil && !f.pages && !j.isGrouped() // a job that flaps must not flood it
	pause := jobPause
	switch {
	case !isDelivered && !isChatsFirst:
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
	done := f.reportJob(s, opens, j, func() event { return incidentEvent(kind, j, now) })
	if !done {
		return
	}
	r.At = unix(now)
	if kind != kindConflict { // a failure gets its own event
		r.FailureOrMiss = max(r.FailureOrMiss, j.FailureOrMiss.End)
	}
}

// wasLate reports whether a problem is open, and the receiver last heard that its job is late.
func wasLate(open *problem) bool { return open != nil && open.Last.State == string(jobs.Late) }

// ofSlowRun opens or closes a chat's problem of a run that takes too long. It is independent of the job's state, because
// the retry of a failing job can hang.
func (f *finder) ofSlowRun(j *jobView, r *reported) {
	s, open, now := subject{topicSlow, j.label}, f.openProblem(topicSlow, j), f.view.now
	isReported := j.Incident != nil && j.Incident.State == jobs.Slow && j.Slow
	if !isReported {
		if open != nil && !j.Slow { // a new leader may have no incident yet
			f.reportJob(s, closes, j, func() event { return jobEvent(kindSlowEnded, j, now) })
		}
		return
	}

	isNew := open == nil || open.Last.Page != runPage(j.Key, fmt.Sprint(jobs.OldestRun(j.Job).Token))
	due := isNew && f.clock.Reached(r.SlowAt+jobPause) || open != nil && open.Stale
	if !due {
		return
	}
	done := f.reportJob(s, opens, j, func() event { return jobEvent(kindSlow, j, now) })
	if done {
		r.SlowAt = unix(now)
	}
}

// ofPassedFailure reports a failure or a missed period for which nobody has had to act, together with what has followed it.
func (f *finder) ofPassedFailure(j *jobView, r *reported) {
	now := f.view.now
	if j.FailureOrMiss.End <= r.FailureOrMiss || f.openProblem(topicJob, j) != nil {
		return
	}
	wasTakenOver := j.FailureOrMiss.PeriodEnd == 0 && j.InProgress() && f.clock.Reached(j.FailureOrMiss.End+takeoverWait)
	if j.isUnsettled() && !wasTakenOver {
		return
	}
	stillTolerated := j.State.Bad() && j.State != jobs.Slow && j.Problem == ""
	if stillTolerated || j.State == jobs.Paused || j.FailureOrMiss.Paused || j.AlertAfter > 1 {
		r.FailureOrMiss = j.FailureOrMiss.End
		return
	}
	if !f.clock.Reached(r.At + jobPause) {
		return
	}
	f.reportJob(subject{topicJob, j.label}, passed, j, func() event { return jobEvent(kindOf("", j, false), j, now) })
	r.FailureOrMiss, r.At = j.FailureOrMiss.End, unix(now)
}

// ofUnaskedTick reports a tick that had no request, although the job was never reported as late. That happens if
// the next tick's request arrives before, or moments after, the job would be late.
func (f *finder) ofUnaskedTick(j *jobView, r *reported) {
	now := f.view.now
	state := j.problem()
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

	// A series that is too long for --alert-after has had its incident, unless no server was there to open it.
	metOutage := slices.ContainsFunc(j.Outages, func(o lock.Outage) bool { return o.To > j.Gap })
	isTolerated := j.AlertAfter > 1 && !metOutage
	if j.State == jobs.Paused || jobs.InPause(j.Job, j.Gap) || isTolerated {
		r.Unasked = j.Gap
		return
	}
	if !f.clock.Reached(r.At + jobPause) {
		return
	}
	f.reportJob(subject{topicJob, j.label}, passed, j, func() event { return unaskedEvent(j, now) })
	r.Unasked, r.At = j.Gap, unix(now)
}
