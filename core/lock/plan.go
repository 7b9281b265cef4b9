package lock

import "time"

const (
	// MaxPlanText is the longest Plan.Text in bytes.
	MaxPlanText = 256
	// MaxReplaced is how many earlier schedules a record has.
	MaxReplaced = 3
	// MaxTickPeriod is the longest period of a tick. A weekday of a certain month can come back after 53 weeks.
	MaxTickPeriod = 372 * 24 * time.Hour
)

// Plan is a cron schedule, with the instants that the leader has computed from it. The machine never
// reads the text. Times are Unix times.
type Plan struct {
	ID        uint64 // never 0; the same for all spellings of a schedule, and for zones with the same offsets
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

// Same reports whether two plans have the same schedule and zone. A zone's offsets can change, and with them the ID.
func (p *Plan) Same(other *Plan) bool {
	return p.ID == other.ID || p.Text == other.Text && p.Zone == other.Zone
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
