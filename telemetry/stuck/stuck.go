// Package stuck finds the locks on which one hold makes requests time out. It alone decides that, for the row on
// Overview, the notification and the metric. DESIGN.md explains the rules. Start reading at Detector.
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
	// alertTime is for how long requests must have kept timing out before a stuck lock alerts.
	alertTime = 3 * time.Minute
	// minQuiet is how long after its last timeout a lock stays stuck at least, unless the hold ends.
	minQuiet = 5 * time.Minute
	// memory is how long after its last timeout a hold is forgotten, and how long it stays in Report.WasStuck.
	memory = time.Hour
	// maxNamed is how many of the waiting programs a description names.
	maxNamed = 3
)

// Advice says what to do about a stuck lock.
const Advice = "Check the holder, and restart it if it hangs. Its lock then expires."

// Report is the result of one look. The zero Report is that of a node that doesn't serve.
type Report struct {
	Locks []Lock // one for each key, the one whose timeouts began first at the front
	// IsComplete is false while a new leader may not have found the earlier leaders' stuck locks yet.
	IsComplete bool
	// WasStuck has the fencing tokens of the holds that have been stuck lately, with the last time at which they were.
	WasStuck map[uint64]time.Time
}

// Lock is a stuck lock.
type Lock struct {
	Grant       service.Key // the hold that is in the way
	Timeouts    int
	AtLeast     bool      // there may have been more
	HasCancels  bool      // some of the Timeouts were waits that their clients cancelled
	First       time.Time // of the Timeouts
	AlertsSince time.Time // zero until the timeouts have gone on for alertTime
	Programs    []string  // whose requests timed out, the most affected first
}

// Alerts reports whether the lock has been stuck for long enough to alert somebody.
func (l *Lock) Alerts() bool { return !l.AlertsSince.IsZero() }

// Holder returns the holder's name, or else its address.
func (l *Lock) Holder() string { return cmp.Or(l.Grant.Holder.Name, l.Grant.Holder.Addr) }

// Describe says who holds the lock and who suffers from that. It begins with the holder, and leaves out the key.
func (l *Lock) Describe() string {
	count, ending := fmt.Sprint(l.Timeouts), "timed out"
	if l.AtLeast {
		count = "at least " + count
	}
	if l.HasCancels {
		ending = "timed out or been cancelled"
	}
	programs := strings.Join(l.Programs[:min(len(l.Programs), maxNamed)], ", ")
	if len(l.Programs) > maxNamed {
		programs += " and others"
	}
	held := duration.Measured(l.Grant.HeldFor.Truncate(time.Second))
	return fmt.Sprintf("%s has held the lock for %s, and %s requests from %s have %s",
		l.Holder(), held, count, programs, ending)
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
