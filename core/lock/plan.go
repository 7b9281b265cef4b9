package lock

import (
	"slices"
	"time"
)

const (
	// MaxPlanText is the longest Plan.Text in bytes.
	MaxPlanText = 256
	// MaxReplaced is how many earlier schedules a record has.
	MaxReplaced = 3
	// MaxTickPeriod is the longest period of a tick. A weekday of a certain month can come back after 53 weeks.
	MaxTickPeriod = 372 * 24 * time.Hour

	// maxEarly is how long before its tick a start can be.
	maxEarly = time.Minute
)

// Plan is a cron schedule, with the instants that the leader has computed from it. The machine never
// reads the text. Times are Unix times.
type Plan struct {
	ID        uint64 // never 0; the same for all spellings of a schedule, and for zones with the same rules
	Text      string // as the client sent it
	Zone      string // a name, such as "Europe/Berlin"
	LateAfter time.Duration
	Holder    string        // the last client that asked with it
	Since     time.Duration // when the acquire arrived that made it the job's schedule

	Tick   time.Duration // the latest for which a client has asked
	Next   time.Duration // the tick after that
	LateAt time.Duration // LateAfter after Next, or the tick after Next if that is earlier

	// Rival marks a replaced schedule whose place was taken by one that came back.
	Rival bool
}

// Same reports whether two plans have the same schedule and zone. A zone's rules can change, and with them the ID.
func (p *Plan) Same(other *Plan) bool {
	return p.ID == other.ID || p.Text == other.Text && p.Zone == other.Zone
}

// earlyBy returns how long before a tick a start can be, from the gap before that tick.
//
// It is a frozen copy of period.EarlyBy. Old logs must replay with the same results, so another rule needs a feature level.
func earlyBy(gap time.Duration) time.Duration { return min(maxEarly, gap/10) }

// adoptPlan notes that a client has asked with p.
func (j *Job) adoptPlan(p Plan, level uint32) {
	switch {
	case j.Plan.ID == 0:
		j.Plan = p
	case p.Same(&j.Plan):
		early := maxEarly
		if level >= WatchLevel { // below it, the success of the minute before counts for a tick
			early = earlyBy(j.Plan.Next - j.Plan.Tick)
		}
		doneWithoutPlan := j.Done().For >= j.Plan.Next-early
		if p.Tick > j.Plan.Next && !doneWithoutPlan {
			j.Unasked = j.Plan.Next
		}
		j.Plan = j.Plan.askedAgain(p)
	default:
		j.replacePlan(p)
	}
}

// askedAgain returns the plan after a further request with the same schedule. One for an earlier tick changes nothing.
func (p *Plan) askedAgain(request Plan) Plan {
	if request.Tick < p.Tick {
		return *p
	}
	request.Since, request.Rival = p.Since, p.Rival
	return request
}

// replacePlan notes a request with another schedule than the record's.
//
// A request that arrived before the record's schedule has only waited for the key. It says nothing about
// what its machine's crontab has now, so it neither replaces a schedule nor starts a conflict.
func (j *Job) replacePlan(p Plan) {
	arrived := p.Since
	others := slices.Clone(j.Replaced)
	known := slices.IndexFunc(others, func(old Plan) bool { return old.Same(&p) })
	if known >= 0 {
		p = others[known].askedAgain(p)
		others = slices.Delete(others, known, known+1)
	}

	replaced := p
	if arrived >= j.Plan.Since {
		replaced = j.Plan
		replaced.Rival = known >= 0
		p.Since, p.Rival = arrived, false
		j.Plan = p
	}
	j.Replaced = slices.Insert(others[:min(len(others), MaxReplaced-1)], 0, replaced)
}

// Rival returns the schedule that is in conflict with Plan at a Unix time, or nil. A conflict ends by itself
// when no client has asked in time for the rival's next tick.
func (j *Job) Rival(now time.Duration) *Plan {
	for i := range j.Replaced {
		if p := &j.Replaced[i]; p.Rival && now <= p.LateAt {
			return p
		}
	}
	return nil
}
