// Package stuck finds the locks on which one hold makes requests time out, or is a part of a cycle of waits. It alone
// decides that, for the row on Overview, the notification and the metric. DESIGN.md explains the rules.
package stuck

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/duration"
)

const (
	// minHold and minTimeouts keep a slow request and a chance collision out of the list.
	minHold     = 5 * time.Second
	minTimeouts = 3
	// alertTime is for how long requests must have kept timing out, or a cycle must have lasted, before a lock alerts.
	alertTime = 3 * time.Minute
	// minQuiet is how long after its last timeout a lock stays stuck at least, unless the hold ends.
	minQuiet = 5 * time.Minute
	// memory is how long after its last timeout a hold is forgotten, and how long it stays in Report.Lately.
	memory = time.Hour
	// maxNamed is how many of the waiting programs a description names.
	maxNamed = 3
)

// Advice says what to do about a stuck lock.
const Advice = "Check the holder, and restart it if it hangs. Its lock then expires."

// Report is the result of one look. The zero Report is that of a node that doesn't serve.
type Report struct {
	Locks []Lock // one for each key, in the order of byGravity
	// IsComplete is false while a new leader may not have found the earlier leaders' stuck locks yet.
	IsComplete bool
	// Lately has the holds and the reservations that have been in Locks lately, by their fencing tokens.
	Lately map[uint64]Listed
}

// Listed says as what a grant has been in Report.Locks.
type Listed struct {
	WasStuck, WasReserved bool
	at                    time.Time // the last time
}

// Lock is a hold behind which requests time out, a part of a cycle, or a reservation that requests wait for.
type Lock struct {
	Grant       service.Key // the hold that is in the way
	Timeouts    int
	AtLeast     bool      // there may have been more
	HasCancels  bool      // some of the Timeouts were waits that their clients cancelled
	First       time.Time // of the Timeouts, or the start of the Cycle
	AlertsSince time.Time // zero until either has gone on for alertTime
	Programs    []string  // whose requests timed out, the most affected first

	// MayBeMeant means that the lock never alerts, because it is a reservation or may be that of an election.
	MayBeMeant bool
	Cycle      service.Deadlock // if it is set, the timeouts are left out
}

// Alerts reports whether the lock has been stuck for long enough to alert somebody.
func (l *Lock) Alerts() bool { return !l.AlertsSince.IsZero() }

// Describe says who holds the lock and who suffers from that. It begins with the holder, and leaves out the key.
func (l *Lock) Describe() string {
	holder := cmp.Or(l.Grant.Holder.Name, l.Grant.Holder.Addr)
	held := duration.Measured(l.Grant.HeldFor.Truncate(time.Second))
	if l.Cycle != nil {
		return fmt.Sprintf("%s has held the lock for %s, and is in a cycle of clients that wait for each "+
			"other's locks, which is probably a deadlock", holder, held)
	}
	count, ending := fmt.Sprint(l.Timeouts), "timed out"
	if l.AtLeast {
		count = "at least " + count
	}
	if l.HasCancels {
		ending = "timed out or been cancelled"
	}
	return fmt.Sprintf("%s has held the lock for %s, and %s requests from %s have %s",
		holder, held, count, l.Victims(), ending)
}

// Victims names the first of the Programs.
func (l *Lock) Victims() string {
	if len(l.Programs) > maxNamed {
		return strings.Join(l.Programs[:maxNamed], ", ") + " and others"
	}
	return strings.Join(l.Programs, ", ")
}

// Alerting returns the locks that alert.
func (r Report) Alerting() (list []Lock) {
	for _, l := range r.Locks {
		if l.Alerts() {
			list = append(list, l)
		}
	}
	return list
}
