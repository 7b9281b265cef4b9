//go:build e2e && !race

package notify

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"
)

// This file judges a simulation by the rules in docs/jobs/watching-jobs.md. It knows only what the simulated machines did and
// what the pager received. It reads no job record, and has its own constants.

const (
	patience    = 4 * time.Second  // for the webhook to notice
	moment      = 15 * time.Second // for a start that is expected, and for the return of clients to a new leader
	resultWait  = 5 * time.Minute  // for the stored results of watched runs
	nextRunWait = 2 * time.Minute  // for the next run of a frequent job that has failed once
)

// span is a time from its first to its last instant.
type span struct{ from, to time.Duration }

func (s span) has(t time.Duration) bool { return s.from <= t && t < s.to }

func (s span) String() string { return clock(s.from) + " to " + clock(s.to) }

func clock(t time.Duration) string {
	if t >= never {
		return "never"
	}
	return time.Unix(0, int64(t)).UTC().Format("Jan 2 15:04:05")
}

type truePeriod struct {
	span
	asked   time.Duration // when the first request arrived
	skipped bool          // a pause has turned a machine away
	runs    []*trueRun
	waits   []*trueWait
}

// trueRun lasts until the server can know of its end.
type trueRun struct {
	span
	period                          *truePeriod
	host                            int
	token                           uint64
	succeeded, interrupted, stopped bool
}

type trueWait struct {
	span
	period *truePeriod
	host   int
	back   time.Duration // when it reaches the new leader
}

// truth is what has happened to one job.
type truth struct {
	jobKind
	periods         []*truePeriod
	runs            []*trueRun // by their start
	outages, pauses []span
	end             time.Duration

	incidents            []span
	subject              subject // of the last one
	replaced             subject // the one before it, if its end is still to come
	messages, openInChat int
	differsSince         time.Duration // the console from the pager; 0 if it doesn't
	toleratedAt          time.Duration // the last failure that only the next run has made up for

	faults []string
	tally
}

// tally counts what the checks have seen.
type tally struct{ unsuccessful, paged, takeovers, byPause, byAlertAfter, byNextRun, bySuccess, unasked int }

func (t *truth) faultf(format string, args ...any) {
	t.faults = append(t.faults, fmt.Sprintf(format, args...))
}

func (t *truth) isOpen() bool {
	return len(t.incidents) > 0 && t.incidents[len(t.incidents)-1].to == never
}

// checkConsole checks that the pager has an incident exactly while the console shows one. The text about a lost run may wait a moment.
func (t *truth) checkConsole(showsIncident bool, now time.Duration) {
	switch {
	case showsIncident == t.isOpen():
		t.differsSince = 0
	case t.differsSince == 0 && showsIncident:
		t.differsSince = now
	case !showsIncident || now-t.differsSince > patience:
		t.faultf("differs: at %s, the pager's incident is open: %t%s", clock(now), t.isOpen(), t.around(now))
	}
}

// receive is the pager.
func (t *truth) receive(e *event, now time.Duration) {
	isOpen := t.isOpen()
	switch {
	case e.Phase == closes && e.Subject == t.replaced:
		t.replaced = subject{}
	case isOpen && e.Subject != t.subject && t.hasOneMachine() && t.replaced == (subject{}):
		t.replaced, t.subject = t.subject, e.Subject // another type of problem alerts anew
	case isOpen && e.Subject != t.subject:
		t.faultf("double: a second incident at %s", clock(now))
	case isOpen && e.Phase == closes:
		t.incidents[len(t.incidents)-1].to = now
	case !isOpen:
		t.incidents, t.subject = append(t.incidents, span{now, never}), e.Subject
	}
}

// check returns the faults. The first word of each is its kind.
func (t *truth) check() []string {
	for i, p := range t.periods {
		if !t.noPeriod && p.to < t.end-time.Hour {
			t.checkPeriod(i)
		}
	}
	for i, r := range t.runs {
		t.checkRun(r)
		if t.noPeriod && !r.succeeded && r.to != never {
			t.checkFailureWithoutPeriod(i)
		}
	}
	for _, incident := range t.incidents {
		if !t.mayPage(incident.from) {
			t.faultf("needless: the incident from %s%s", incident, t.around(incident.from))
		}
		if incident.to == never {
			t.faultf("open: the incident from %s", incident)
		} else if !t.mayClose(incident) {
			t.faultf("early: the end of the incident from %s%s", incident, t.around(incident.to))
		}
	}
	if t.openInChat > 0 || t.replaced != (subject{}) {
		t.faultf("open: %d problems in the chat, and the replaced incident %q", t.openInChat, t.replaced.Name)
	}
	return t.faults
}

// around describes what has led to a time.
func (t *truth) around(at time.Duration) (text string) {
	for _, r := range t.recentRuns(at, 4) {
		text += fmt.Sprintf("\n\trun on %d for %s: %s, success %t, stopped %t", r.host, clock(r.period.from), r.span, r.succeeded, r.stopped)
	}
	for name, list := range map[string][]span{"outage": t.outages, "pause": t.pauses, "incident": t.incidents} {
		n := sort.Search(len(list), func(i int) bool { return list[i].from > at })
		for _, s := range list[max(0, n-2):n] {
			text += fmt.Sprintf("\n\t%s: %s", name, s)
		}
	}
	return text
}

// recentRuns returns up to n runs that have started last before a time.
func (t *truth) recentRuns(at time.Duration, n int) []*trueRun {
	last := sort.Search(len(t.runs), func(i int) bool { return t.runs[i].from > at })
	return t.runs[max(0, last-n):last]
}

// nearRuns returns the runs that can matter for a period: a hung one may be many starts old.
func (t *truth) nearRuns(p *truePeriod) []*trueRun {
	next := sort.Search(len(t.runs), func(i int) bool { return t.runs[i].from > p.from })
	return t.runs[max(0, next-100):min(len(t.runs), next+100)]
}

func (p *truePeriod) successAt() time.Duration {
	at := never
	for _, r := range p.runs {
		if r.succeeded {
			at = min(at, r.to)
		}
	}
	return at
}

func (p *truePeriod) failureAt() time.Duration {
	at := never
	for _, r := range p.runs {
		if !r.succeeded {
			at = min(at, r.to)
		}
	}
	return at
}

// busy returns when a period's runs work without being slow, or wait.
func (t *truth) busy(p *truePeriod) (list []span) {
	for _, r := range p.runs {
		list = append(list, t.working(r))
	}
	for _, w := range p.waits {
		list = append(list, w.span)
	}
	return list
}

// working returns when a run works without being slow.
func (t *truth) working(r *trueRun) span {
	if t.warnAfter == 0 {
		return r.span
	}
	return span{r.from, min(r.to, r.from+t.warnAfter)}
}

func anyHas(list []span, at time.Duration) bool {
	return slices.ContainsFunc(list, func(s span) bool { return s.has(at) })
}

// deadline returns by when the pager must know what has been true since a time. It can't during the waits, outages and pauses.
func (t *truth) deadline(since time.Duration, waits []span) time.Duration {
	all := slices.Concat(waits, t.pauses)
	for _, o := range t.outages {
		all = append(all, span{o.from, o.to + moment})
		if t.watched && o.from <= since+moment {
			all = append(all, span{o.from, o.to + resultWait})
		}
	}
	all = slices.DeleteFunc(all, func(s span) bool { return s.to < since })
	slices.SortFunc(all, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	for _, s := range all {
		if s.from < since+patience {
			since = max(since, s.to)
		}
	}
	return since + patience
}

// wasOpen reports whether an incident was open at some time in a span.
func (t *truth) wasOpen(s span) bool {
	return slices.ContainsFunc(t.incidents, func(incident span) bool { return incident.from <= s.to && incident.to > s.from })
}

// retriesEnd returns when no further machine is expected for a period with a failure.
func (t *truth) retriesEnd(p *truePeriod) time.Duration {
	if t.schedule == "" || t.hasOneMachine() {
		return p.from
	}
	return min(p.from+t.lateAfter, p.from+time.Hour, p.to)
}

// retryWaits returns the times in which failed runs wait for a retry.
func retryWaits(runs []*trueRun) (list []span) {
	for _, r := range runs {
		if !r.succeeded && r.to != never {
			list = append(list, span{r.to, r.to + retryTime})
		}
	}
	return list
}

// periodDeadline returns by when the pager must know that a period has had no success.
func (t *truth) periodDeadline(p *truePeriod) time.Duration {
	var waits []span
	if failed := p.failureAt(); failed != never {
		for _, s := range t.busy(p) {
			waits = append(waits, span{s.from, min(s.to, p.to)})
		}
		return t.deadline(max(failed, t.retriesEnd(p)), append(waits, retryWaits(p.runs)...))
	}

	since := p.to
	switch {
	case p.skipped && t.schedule == "":
		first := slices.IndexFunc(t.pauses, func(pause span) bool { return pause.to >= p.asked })
		since = max(p.asked, t.pauses[first].from)
	case t.schedule != "" && p.asked != never:
		since = min(p.to, p.asked+t.lateAfter)
	case t.schedule != "":
		since = min(p.to, p.from+t.lateAfter)
	}
	for _, r := range t.nearRuns(p) {
		waits = append(waits, t.working(r), span{r.to, r.to + moment})
	}
	return t.deadline(since+moment, waits)
}

// settledAt returns when a success has made a period's lack of one unimportant: its own, a later one, or that of a run
// that has worked through the period. A later one must not overlap the failures up to a time, as watched runs can.
func (t *truth) settledAt(p *truePeriod, until time.Duration) time.Duration {
	at, failed := p.successAt(), time.Duration(0)
	for _, r := range p.runs {
		if !r.succeeded && r.to <= until {
			failed = max(failed, r.to)
		}
	}
	for _, r := range t.nearRuns(p) {
		isLater := r.period.from > p.from && r.from >= failed
		covers := len(p.runs) == 0 && r.from < p.to && r.to >= p.to
		if r.succeeded && (isLater || covers) {
			at = min(at, r.to)
		}
	}
	return at
}

// plannedAway reports whether a pause has skipped a period by a time, and the next tick follows within 24 hours.
// If no machine asks, the pause must contain the tick, or the end of the time to ask.
func (t *truth) plannedAway(p *truePeriod, at time.Duration) bool {
	for i, pause := range t.pauses {
		within := span{pause.from + time.Second, pause.to + time.Second}
		unasked := p.asked > at && (within.has(p.from) || t.schedule != "" && within.has(min(p.to, p.from+t.lateAfter)))
		overlaps := pause.from < min(p.to, at) && p.from <= pause.to
		hasRun := len(p.runs) > 0 && p.runs[0].from <= at

		// The server remembers only the last pause. So it may page for the ticks of an earlier one.
		isForgotten := at < t.end && i+1 < len(t.pauses) && t.pauses[i+1].from <= at
		if !hasRun && overlaps && t.endsBeforeATick(pause) && (p.skipped || unasked) && !isForgotten {
			return true
		}
	}
	return false
}

// endsBeforeATick reports whether the next tick is within 24 hours of the end of a pause.
func (t *truth) endsBeforeATick(pause span) bool {
	return t.gap-(pause.to-monthStart)%t.gap <= day
}

// isPartOfPause reports whether a run was stopped for a pause, and the next tick follows within 24 hours.
func (t *truth) isPartOfPause(r *trueRun) bool {
	return slices.ContainsFunc(t.pauses, func(pause span) bool {
		return r.stopped && pause.has(r.to) && t.endsBeforeATick(pause)
	})
}

func (k jobKind) isFrequent() bool { return k.gap != 0 && k.gap <= nextRunWait && k.alertAfter == 0 }

// failsOnce reports whether a frequent job's period has failed after a success, and returns until when its next run may succeed.
func (t *truth) failsOnce(i int) (until time.Duration, once bool) {
	p := t.periods[i]
	once = t.isFrequent() && p.failureAt() != never && t.settledAt(t.periods[max(0, i-1)], p.failureAt()) <= p.failureAt()
	for _, r := range p.runs {
		until = max(until, min(r.to, t.end)+nextRunWait)
	}
	return until, once
}

// mustBeTolerated reports whether a period has the only failed run in an hour, and the next run succeeds in time.
func (t *truth) mustBeTolerated(i int) bool {
	p := t.periods[i]
	until, once := t.failsOnce(i)
	if !once || i+1 == len(t.periods) || len(p.runs) != 1 || t.periods[i+1].successAt() >= until {
		return false
	}
	hasOtherProblem := func(other *truePeriod) bool {
		return other != p && (other.failureAt() != never || other.successAt() >= other.to)
	}
	return p.failureAt() < p.to && !slices.ContainsFunc(t.periods[max(0, i-int(time.Hour/t.gap)-3):i+2], hasOtherProblem)
}

// badPeriods counts the periods in a row without a success, up to the one with an index. A planned pause doesn't count.
func (t *truth) badPeriods(last int) (n int) {
	for i := last; i >= 0 && t.periods[i].successAt() == never; i-- {
		if !t.plannedAway(t.periods[i], t.end) {
			n++
		}
	}
	return n
}

// checkPeriod checks that a period without a success reaches the pager in time, or is one of the exceptions.
func (t *truth) checkPeriod(i int) {
	p := t.periods[i]
	succeeded, failed := p.successAt() != never, p.failureAt() != never
	if succeeded && !failed {
		return
	}
	if !succeeded {
		t.unsuccessful++
	}
	deadline := t.periodDeadline(p)
	since := min(p.failureAt(), p.from+patience) // the end of the last period's run may close an earlier incident
	if anyHas(t.pauses, since) {
		since = p.from
	}
	if !succeeded && t.mustBeTolerated(i) && t.wasOpen(span{p.failureAt(), t.periods[i+1].successAt()}) {
		t.faultf("needless: an incident for the single failure in the period from %s%s", p.span, t.around(p.to+t.gap))
	}
	nextRunEnd, failsOnce := t.failsOnce(i)
	toleranceEnd := max(deadline, t.deadline(nextRunEnd, nil))
	mayBeTolerated := failsOnce && p.failureAt() >= t.toleratedAt+time.Hour-nextRunWait
	switch {
	case succeeded && p.successAt() <= deadline:
		t.takeovers++
	case t.wasOpen(span{since, deadline}):
		if !succeeded {
			t.paged++
		}
	case t.plannedAway(p, t.end), slices.ContainsFunc(p.runs, t.isPartOfPause):
		t.byPause++
	case t.alertAfter > 1 && t.badPeriods(i-1)+1 < int(t.alertAfter):
		t.byAlertAfter++
	case t.schedule == "" && p.asked == never:
		t.unasked++
	case t.settledAt(p, deadline) <= deadline:
		t.bySuccess++
	case mayBeTolerated && t.wasOpen(span{since, toleranceEnd}):
		t.paged++
	case mayBeTolerated && t.settledAt(p, toleranceEnd) <= toleranceEnd:
		t.byNextRun, t.toleratedAt = t.byNextRun+1, p.failureAt()
	default:
		t.faultf("silent: the period from %s, asked %s, by %s%s", p.span, clock(p.asked), clock(deadline), t.around(deadline))
	}
}

// checkRun checks that a slow run reaches the pager, and that a success ends an incident if nothing else is going on.
func (t *truth) checkRun(r *trueRun) {
	if slowAt := t.working(r).to; slowAt < r.to {
		deadline := t.deadline(slowAt, nil)
		if deadline < r.to && !t.wasOpen(span{slowAt, deadline}) {
			t.faultf("silent: the slow run from %s%s", r.span, t.around(deadline))
		}
	}

	if !r.succeeded || !t.wasOpen(span{r.to + moment + patience, r.to + moment + patience}) {
		return
	}
	closed := t.deadline(r.to+moment, nil)
	overlaps := func(other *trueRun) bool { return other != r && other.to > r.from }
	isAlone := !slices.ContainsFunc(t.recentRuns(closed, 100), overlaps)
	if isAlone && closed < r.period.to && t.wasOpen(span{closed, closed}) {
		t.faultf("open: an incident after the success from %s%s", r.span, t.around(closed))
	}
}

// idleAfter returns by when the pager must know that a job without periods has no run that works or waits.
func (t *truth) idleAfter(i int) time.Duration {
	later := t.runs[i:min(len(t.runs), i+200)]
	waits := retryWaits(later)
	for _, r := range later {
		waits = append(waits, t.working(r))
	}
	for _, w := range t.allWaits() {
		waits = append(waits, w.span)
	}
	return t.deadline(t.runs[i].to, waits)
}

func (t *truth) allWaits() []*trueWait {
	if t.gap == 0 {
		return t.runs[0].period.waits
	}
	var list []*trueWait
	for _, p := range t.periods {
		list = append(list, p.waits...)
	}
	return list
}

// checkFailureWithoutPeriod checks that a failure pages once nothing works or waits, and a third crash within 5 minutes at once.
func (t *truth) checkFailureWithoutPeriod(i int) {
	r := t.runs[i]
	deadline := t.idleAfter(i)
	isCrash := func(other *trueRun) bool {
		return !other.succeeded && !other.interrupted && other.to > r.to-5*time.Minute
	}
	if i >= 2 && isCrash(r) && isCrash(t.runs[i-1]) && isCrash(t.runs[i-2]) {
		deadline = t.deadline(r.to, nil)
	}
	recovers := func(later *trueRun) bool {
		isSteady := t.gap == 0 && min(later.to, deadline)-later.from >= 5*time.Minute
		return isSteady || later.succeeded && later.to <= deadline
	}
	switch {
	case t.wasOpen(span{r.to, deadline}):
	case slices.ContainsFunc(t.runs[i+1:], recovers):
		t.takeovers++
	default:
		t.faultf("silent: the failure from %s, by %s%s", r.span, clock(deadline), t.around(deadline))
	}
}

// mayPage reports whether the table has a reason for an incident that opens at a time.
func (t *truth) mayPage(at time.Duration) bool {
	recent := t.recentRuns(at, 100)
	isSlow := func(r *trueRun) bool { return r.has(at) && !t.working(r).has(at) }
	works := slices.ContainsFunc(recent, func(r *trueRun) bool { return r.has(at) })
	switch {
	case anyHas(t.pauses, at):
		return false
	case slices.ContainsFunc(recent, isSlow):
		return true
	case t.noPeriod:
		failures := 0
		for _, r := range recent {
			if r.succeeded && r.to <= at {
				failures = 0
			} else if r.to <= at && r.to > at-day-time.Hour {
				failures++
			}
		}
		waits := slices.ContainsFunc(t.allWaits(), func(w *trueWait) bool { return w.has(at) })
		return failures >= 3 || failures > 0 && !works && !waits
	}

	due, bad := 0, 0
	for i := int((at - monthStart) / t.gap); i >= 0; i-- {
		p := t.periods[i]
		mayOverlap := t.watched && p.from > at-day // with a later failure
		if p.successAt() <= at && !mayOverlap {
			break
		}
		if t.plannedAway(p, at) {
			continue
		}
		if t.settledAt(p, at) > at && t.isDue(p, at, works) {
			due++
		}
		if p.to <= at || t.isDue(p, at, false) {
			bad++
		}
	}
	return due > 0 && bad >= int(t.alertAfter)
}

// isDue reports whether a period without a success may page at a time.
func (t *truth) isDue(p *truePeriod, at time.Duration, anyRunWorks bool) bool {
	hasStarted := len(p.runs) > 0 && p.runs[0].from <= at
	switch {
	case p.failureAt() <= at && at < p.failureAt()+retryTime && len(p.runs) < 3:
		return false
	case p.failureAt() <= at:
		return at >= p.to || at >= t.retriesEnd(p) && !anyHas(t.busy(p), at)
	case hasStarted || anyRunWorks:
		return false
	case t.schedule == "":
		return p.asked <= at && (at >= p.to || p.skipped)
	}
	return at >= min(p.to, p.from+t.lateAfter) || p.skipped
}

// mayClose reports whether an incident has ended for a reason: a success, a pause, or a service that has kept working.
// A run can also end in a failure that another machine has made up for, or a slow one in a failure that is tolerated.
func (t *truth) mayClose(incident span) bool {
	ends := func(r *trueRun) bool {
		isSteady := t.gap == 0 && min(r.to, incident.to)-r.from >= 5*time.Minute && r.to > incident.from
		isHarmless := t.working(r).to < r.to && t.alertAfter > 1 || r.period.successAt() <= incident.to
		return isSteady || incident.has(r.to) && (r.succeeded || isHarmless)
	}
	pausedIn := func(pause span) bool { return incident.has(pause.from) }
	return slices.ContainsFunc(t.pauses, pausedIn) || slices.ContainsFunc(t.recentRuns(incident.to, 100), ends)
}
