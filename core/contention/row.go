package contention

import (
	"cmp"
	"math"
	"strings"

	"github.com/ticketing-io/ticketing/core/grouping"
)

// Cause is why a waiter didn't have its key. The numbers are stored, so they never change.
type Cause uint8

// The causes.
const (
	Held     Cause = iota // a client held the key
	Cooldown              // the key cooled down
	Pause                 // an operator had paused the job
	Election              // the cluster lacked a leader, or the new one let the waiters return
	HandOver              // the key was free, and the next grant was being committed
	causes
)

var causeNames = [causes]string{"holder", "cooldown", "pause", "election", "handover"}

// String returns the cause's name in the admin API.
func (c Cause) String() string { return causeNames[c] }

// Labels identify a row. An empty Pattern, Holder or Waiter means "other": all that have no row of their own. Holder and Waiter are
// clients, or their programs in a full table.
type Labels struct {
	Namespace string // its prefix; empty for none
	Pattern   string
	Holder    string // only for the cause Held
	Waiter    string
	Cause     Cause
	Standby   bool
}

func (l *Labels) compare(other *Labels) int {
	return cmp.Or(
		strings.Compare(l.Namespace, other.Namespace), strings.Compare(l.Pattern, other.Pattern),
		strings.Compare(l.Holder, other.Holder), strings.Compare(l.Waiter, other.Waiter),
		cmp.Compare(l.kind(), other.kind()),
	)
}

// group returns the row's keys as those of the holder's program, or without a holder, of the waiter's.
func (l *Labels) group() grouping.Group {
	owner := grouping.Owner{Namespace: l.Namespace, Program: grouping.Program(cmp.Or(l.Holder, l.Waiter))}
	return grouping.Group{Owner: owner, Pattern: l.Pattern}
}

// ofPrograms returns the labels with another pattern and waiter, and with programs in the place of clients.
func (l *Labels) ofPrograms(pattern, waiter string) Labels {
	return Labels{l.Namespace, pattern, grouping.Program(l.Holder), grouping.Program(waiter), l.Cause, l.Standby}
}

// kind combines Cause and Standby, which no folding removes.
func (l *Labels) kind() int64 {
	if l.Standby {
		return int64(causes + l.Cause)
	}
	return int64(l.Cause)
}

// Counts are the sums of a row. Times are in µs, because a month of all waiters would overflow a time.Duration.
type Counts struct {
	Wait     int64
	Waits    int64 // the waits that ended
	Timeouts int64 // those of Waits that timed out

	// The ended grants that somebody waited for. They are in the row of their holder that has no Waiter.
	Hold  int64
	Holds int64
}

// Add adds other counts.
func (c *Counts) Add(other Counts) {
	c.Wait += other.Wait
	c.Waits += other.Waits
	c.Timeouts += other.Timeouts
	c.Hold += other.Hold
	c.Holds += other.Holds
}

// times returns the counts multiplied by a factor, rounded.
func (c *Counts) times(factor float64) Counts {
	scale := func(n int64) int64 { return int64(math.Round(float64(n) * factor)) }
	return Counts{scale(c.Wait), scale(c.Waits), scale(c.Timeouts), scale(c.Hold), scale(c.Holds)}
}

// weight decides which rows keep their labels in a full table.
func (c *Counts) weight() int64 { return c.Wait + c.Hold }

// Row is the waiting of one program, for one cause, on the keys of one pattern.
type Row struct {
	Labels
	Counts
}
