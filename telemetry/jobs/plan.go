package jobs

import (
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/calendar/schedule"
	"github.com/ticketing-io/ticketing/core/lock"
)

// timeLayout is for times inside a text, which may be read in another zone.
const timeLayout = "2006-01-02 15:04 MST"

// Schedule is a job's cron schedule in the API.
type Schedule struct {
	Text      string    `json:"text"`
	Words     string    `json:"words"`
	Zone      string    `json:"zone"`
	NextTick  time.Time `json:"next_tick,omitzero"`
	LateAfter int64     `json:"late_after_ms"`
	Client    string    `json:"client"` // the last one that asked with it
	Host      string    `json:"host"`   // the first word of Client
}

// plan is a record's schedule with its ticks.
type plan struct {
	*lock.Plan

	// ticks is nil if this node can't parse what a leader has stored, for example in a zone that is newer than
	// its database. The stored instants must then suffice.
	ticks *schedule.Schedule
}

// maxParsed is how many schedules parsePlan remembers.
const maxParsed = 4096

// parsed has the results of parsePlan by text and zone. Many jobs share a schedule, and one evaluation needs it several times.
var parsed = struct {
	sync.Mutex
	ticks map[[2]string]*schedule.Schedule
}{ticks: map[[2]string]*schedule.Schedule{}}

func parsePlan(stored *lock.Plan) plan {
	key := [2]string{stored.Text, stored.Zone}
	parsed.Lock()
	defer parsed.Unlock()
	ticks, known := parsed.ticks[key]
	if known {
		return plan{stored, ticks}
	}
	if len(parsed.ticks) == maxParsed {
		clear(parsed.ticks)
	}
	ticks, _ = schedule.Parse(stored.Text, stored.Zone)
	parsed.ticks[key] = ticks
	return plan{stored, ticks}
}

func (p plan) describe(now time.Time) *Schedule {
	s := &Schedule{Text: p.Text, Words: p.Text, Zone: p.Zone, LateAfter: p.LateAfter.Milliseconds(), Client: p.Holder, Host: hostOf(p.Holder)}
	if p.ticks != nil {
		s.Words, s.NextTick = p.ticks.Words(), p.ticks.Next(now).UTC()
	}
	return s
}

// periodOf returns the tick to which a run with a period belongs, whatever its own period or schedule was.
func (p plan) periodOf(r *lock.Run) (period schedule.Period, ok bool) {
	switch {
	case r.For == 0:
		return schedule.Period{}, false
	case r.PlanID == p.ID:
		return schedule.Period{Tick: Time(r.For), Next: Time(r.PeriodEnd)}, true
	case p.ticks == nil:
		return schedule.Period{}, false
	}
	find := p.ticks.PeriodAt
	canBeEarly := r.PlanID == 0 && !r.Chosen
	if canBeEarly {
		find = p.ticks.PeriodOfStart
	}
	period, err := find(Time(r.For))
	return period, err == nil
}

// doneUntil returns the first tick that a success leaves to do, or zero.
func (p plan) doneUntil(success lock.Run) time.Time {
	period, _ := p.periodOf(&success)
	return period.Next.UTC()
}

// format returns a time in the schedule's zone, as its crontab has it.
func (p plan) format(t time.Time) string {
	if p.ticks != nil {
		t = t.In(p.ticks.Zone())
	}
	return t.Format(timeLayout)
}
