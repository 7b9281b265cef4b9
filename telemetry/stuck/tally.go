package stuck

import (
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
)

// Both limits apply once to the clients of other programs, and once to the copies of the holder's program. So
// standbys that poll can't displace the requests that count.
const (
	maxHolds   = 2048
	maxClients = 16 // for one hold
)

// timeout is a request that gave up because of one hold.
type timeout struct {
	hold
	holder, waiter lock.Holder
	at             time.Time
	waited         time.Duration
	wasCancelled   bool
}

// hold identifies a grant.
type hold struct {
	key   string
	token uint64
}

// series sums up timeouts.
type series struct {
	count        int
	first, last  time.Time
	longestPause time.Duration
	hasCancels   bool
}

// add adds other timeouts, which may be earlier or later ones.
func (s *series) add(more series) {
	if s.count == 0 {
		*s = more
		return
	}
	s.count += more.count
	s.hasCancels = s.hasCancels || more.hasCancels
	s.longestPause = max(s.longestPause, more.longestPause, more.first.Sub(s.last), s.first.Sub(more.last))
	if more.first.Before(s.first) {
		s.first = more.first
	}
	if more.last.After(s.last) {
		s.last = more.last
	}
}

// goesOn reports whether further timeouts are to be expected. A program that seldom needs the lock gets more time, so
// that its alert doesn't come and go.
func (s series) goesOn(now time.Time) bool { return now.Sub(s.last) < max(minQuiet, 2*s.longestPause) }

func (s series) isLasting(now time.Time) bool { return s.count >= minTimeouts && s.goesOn(now) }

func sumOf(victims []victim) (sum series) {
	for _, v := range victims {
		sum.add(v.series)
	}
	return sum
}

// victim has the timeouts of one client behind one hold.
type victim struct {
	series
	client string // without its process ID
	waited time.Duration
}

// tally has the timeouts by hold.
type tally struct {
	others map[hold][]victim // clients of another program than the holder's
	copies map[hold][]victim
}

func newTally() tally { return tally{others: map[hold][]victim{}, copies: map[hold][]victim{}} }

func (t tally) add(e *timeout) {
	client := grouping.Client(e.waiter)
	one := series{count: 1, first: e.at, last: e.at, hasCancels: e.wasCancelled}
	for _, victims := range [...][]victim{t.others[e.hold], t.copies[e.hold]} {
		at := slices.IndexFunc(victims, func(v victim) bool { return v.client == client })
		if at >= 0 {
			victims[at].add(one)
			return
		}
	}

	holds, isCopy := t.others, areCopies(client, grouping.Client(e.holder))
	if isCopy {
		holds = t.copies
	}
	victims := holds[e.hold]
	switch {
	case len(victims) == maxClients && !isCopy:
		victims[maxClients-1].add(one)
	case len(victims) == maxClients, victims == nil && len(holds) == maxHolds:
	default: // the strings can be parts of large blocks
		h := hold{strings.Clone(e.key), e.token}
		holds[h] = append(victims, victim{series: one, client: strings.Clone(client), waited: e.waited})
	}
}

// areCopies reports whether two clients may be copies of one program. Hosts can have any names, so only the pods of
// unrelated Kubernetes workloads prove that one command, such as main.py, belongs to two programs.
func areCopies(a, b string) bool {
	if !grouping.SameCommand(a, b) {
		return grouping.Program(a) == grouping.Program(b)
	}
	first, second := grouping.Workload(a), grouping.Workload(b)
	isShared := func(word string) bool { return slices.Contains(strings.Split(second, "-"), word) }
	return first == "" || second == "" || slices.ContainsFunc(strings.Split(first, "-"), isShared)
}

// suspect has all timeouts behind one hold.
type suspect struct{ others, copies []victim }

// copyTo adds the timeouts to those of the suspects.
func (t tally) copyTo(suspects map[hold]suspect) {
	for h, victims := range t.others {
		suspects[h] = suspect{append(suspects[h].others, victims...), suspects[h].copies}
	}
	for h, victims := range t.copies {
		suspects[h] = suspect{suspects[h].others, append(suspects[h].copies, victims...)}
	}
}

func (t tally) forget(h hold) {
	delete(t.others, h)
	delete(t.copies, h)
}
