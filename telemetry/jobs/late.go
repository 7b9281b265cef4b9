package jobs

import (
	"fmt"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/period"
	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/lock"
)

// maxCountedTicks limits the work for one series of ticks without a request.
const maxCountedTicks = 100

// isLate reports whether the time to ask for a tick has passed. It needs the schedule only if a machine without it
// may have asked.
func isLate(j *lock.Job, now *Clock) bool {
	if j.Plan.ID == 0 || !now.Passed(shown(j.Plan.LateAt)) {
		return false
	}
	mayHaveAsked := func(r lock.Run) bool { return r.For >= j.Plan.Next-period.MaxEarly }
	if !slices.ContainsFunc(entries(j), mayHaveAsked) {
		return true
	}
	p := parsePlan(&j.Plan)
	asked := p.asked(j, now)
	return p.isDue(asked[len(asked)-1].Next, now)
}

// isDue reports whether the time to ask for a tick has passed: whether it is lastDue, or earlier.
func (p plan) isDue(tick time.Time, now *Clock) bool {
	switch {
	case !now.Passed(shown(p.LateAt)):
		return !tick.After(Time(p.Tick))
	case p.ticks == nil:
		return !tick.After(Time(p.Next))
	}
	return now.Passed(unix(tick)+p.LateAfter) || now.Reached(unix(p.ticks.Next(tick)))
}

// UnaskedReason explains the series of ticks that begins with a job's Gap.
func UnaskedReason(s *Status, now time.Time, c Causes) string {
	j := s.Job
	p, first := parsePlan(&j.Plan), Time(s.Gap)
	for _, series := range p.unasked(j, now) {
		if series.Tick.Equal(first) {
			return Explain(&series, j.Key, c).Text
		}
	}
	return Explain(new(p.series(first, first, j.Outages)), j.Key, c).Text // the runs no longer show where it ends
}

// lastDue returns the latest tick for which the time to ask has passed.
func (p plan) lastDue(now time.Time) time.Time {
	switch {
	case !now.After(Time(p.LateAt)):
		return Time(p.Tick)
	case p.ticks == nil:
		return Time(p.Next)
	}
	current := p.ticks.Latest(now)
	if now.Sub(current) > p.LateAfter {
		return current
	}
	return p.before(current)
}

// before returns the last tick before t.
func (p plan) before(t time.Time) time.Time { return p.ticks.Latest(t.Add(-time.Millisecond)) }

// asked returns the periods for which a client has asked, in their order. There is at least one.
//
// They begin with the oldest run that was started on time under this schedule. Of earlier ticks, the record
// can't tell whether they had a run, or were ticks at all.
func (p plan) asked(j *lock.Job, now *Clock) []schedule.Period {
	all, from := entries(j), p.Tick
	for _, r := range all {
		onTime := r.PlanID == p.ID && r.Start >= p.Since && r.Start < r.PeriodEnd
		if onTime && !mayHaveOutlasted(&r, j) {
			from = min(from, r.For)
		}
	}

	periods := []schedule.Period{{Tick: Time(p.Tick), Next: Time(p.Next)}}
	for i := range all {
		inRange := from <= all[i].For && now.Reached(all[i].For-lock.MaxSkew)
		if !inRange {
			continue
		}
		period, ok := p.periodOf(&all[i])
		if ok {
			periods = append(periods, period)
		}
	}
	slices.SortFunc(periods, func(a, b schedule.Period) int { return a.Tick.Compare(b.Tick) })
	return periods
}

// mayHaveOutlasted reports whether entries that followed a run may have left the full record before that run ended, or
// before its late result arrived.
func mayHaveOutlasted(r *lock.Run, j *lock.Job) bool {
	if len(j.Runs) < lock.MaxRuns || r.Token == 0 {
		return false
	}
	oldestOther := j.Runs[0]
	if oldestOther.Token == r.Token {
		oldestOther = j.Runs[1]
	}
	return r.Start < oldestOther.Start && (r.Ending == 0 || r.Watch != 0 || r.End > oldestOther.Start)
}

// unasked returns an entry for each series of ticks without a request, oldest first.
func (p plan) unasked(j *lock.Job, now time.Time) []Run {
	var list []Run
	asked := p.asked(j, At(now))
	for i, period := range asked {
		first, last := period.Next, time.Time{}
		switch {
		case i == len(asked)-1:
			last = p.lastDue(now)
		case p.ticks != nil && first.Before(asked[i+1].Tick):
			last = p.before(asked[i+1].Tick)
		}
		list = append(list, p.seriesByCause(first, last, j.Outages)...)
	}
	return list
}

// seriesByCause splits the ticks from first to last where an outage begins or ends. An outage doesn't explain
// the ticks before or after it.
func (p plan) seriesByCause(first, last time.Time, outages []lock.Outage) []Run {
	var list []Run
	for !first.IsZero() && !first.After(last) {
		if p.ticks == nil {
			return []Run{p.series(first, last, outages)}
		}
		end := p.lastWithSameCause(first, outages)
		if end.IsZero() || end.After(last) {
			end = last
		}
		if end.Before(first) { // the leader that stored first had other rules for the zone
			end = first
		}
		list = append(list, p.series(first, end, outages))
		first = p.ticks.Next(end)
	}
	return list
}

// lastWithSameCause returns the last tick of the outage that hinders a tick, or else the last one before
// the next outage. It is zero if no outage follows.
func (p plan) lastWithSameCause(tick time.Time, outages []lock.Outage) time.Time {
	for _, outage := range outages {
		switch {
		case p.hinders(outage, tick):
			return p.ticks.Latest(Time(outage.To))
		case outage.To < unix(tick):
			continue
		}
		last := p.before(Time(outage.From))
		if p.hinders(outage, last) {
			return p.before(last)
		}
		return last
	}
	return time.Time{}
}

// hinders reports whether an outage overlaps the time to ask for a tick.
func (p plan) hinders(outage lock.Outage, tick time.Time) bool {
	return outage.To >= unix(tick) && outage.From <= p.endOfAsking(tick)
}

// endOfAsking returns the Unix time at which a tick without a request is late.
func (p plan) endOfAsking(tick time.Time) time.Duration {
	lateAt := unix(tick) + p.LateAfter
	if p.ticks != nil {
		lateAt = min(lateAt, unix(p.ticks.Next(tick)))
	}
	return lateAt
}

// series describes the ticks from first to last, which had no request for the same cause.
func (p plan) series(first, last time.Time, outages []lock.Outage) Run {
	r := Run{Outcome: OutcomeNotAsked, Start: first.UTC(), Tick: first.UTC(), Periods: 1}
	if p.ticks != nil {
		r.PeriodEnd = p.ticks.Next(last).UTC()
		r.End = r.PeriodEnd
		for tick := first; tick.Before(last) && r.Periods < maxCountedTicks; r.Periods++ {
			tick = p.ticks.Next(tick)
		}
	}

	ticks := "the run scheduled for " + p.format(first)
	switch {
	case r.Periods == maxCountedTicks:
		ticks = fmt.Sprintf("the %d or more runs scheduled since %s", r.Periods, p.format(first))
	case r.Periods > 1:
		ticks = fmt.Sprintf("the %d runs scheduled since %s", r.Periods, p.format(first))
	}
	r.Text = "no host started " + ticks
	cause := slices.IndexFunc(outages, func(o lock.Outage) bool { return p.hinders(o, first) })
	if cause >= 0 {
		outage := outages[cause]
		r.Outage, r.lateAt = true, p.endOfAsking(first)
		r.unasked = "no request arrived for " + ticks
		from, to := p.format(Time(outage.From)), p.format(Time(outage.To)) // they can be lock.Beat too early
		r.Text = r.unasked + ": the server was unavailable from about " + from + " to " + to
	}
	return r
}
