package history

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// leadershipsMax is how many leaderships are kept.
	leadershipsMax = 500
	// shortestOutage is the shortest gap between two leaderships that counts as an outage, in µs. Leaderships are less exact.
	shortestOutage = units.SecondMicros
	// maxCorrection is how far the beginning of an outage may have moved since its ID was issued, in µs.
	maxCorrection = 2 * heartbeat
	outagePrefix  = "outage-"
)

// Term is a leadership: a time in which one node served without a break. It is not a Raft term.
//
// Outages are the gaps between leaderships. Nobody may be running to record an outage when it begins, and the node that ends it
// may learn only later who served before. A gap corrects itself when the other leaderships arrive.
type Term struct {
	Node  string       `json:"node,omitempty"` // empty on a single server
	From  units.Micros `json:"from"`
	Until units.Micros `json:"until"` // when the node was last seen serving
	Ended bool         `json:"ended,omitempty"`
	Why   string       `json:"why,omitempty"`   // it ended
	First bool         `json:"first,omitempty"` // of its process

	stamp units.Micros
}

func (t Term) same(other Term) bool { return t.From == other.From && t.Node == other.Node }

// Outage is a time in which no node served.
type Outage struct {
	From, To units.Micros
	Ongoing  bool
	Text     string

	sameProcess bool // served before and after it
}

// ID returns the ID of its entry. FindOutage resolves it.
func (o Outage) ID() string { return outagePrefix + strconv.FormatInt(int64(o.From), 10) }

// FindOutage returns the outage with an ID, or nil. The beginning of an outage moves if the node that served before it
// returns with a later end of its leadership, so an ID can be older than its outage.
func FindOutage(outages []Outage, id string) *Outage {
	digits, isOutage := strings.CutPrefix(id, outagePrefix)
	from, err := strconv.ParseInt(digits, 10, 64)
	if !isOutage || err != nil {
		return nil
	}
	at := slices.IndexFunc(outages, func(o Outage) bool { return o.From-maxCorrection <= units.Micros(from) && units.Micros(from) < o.To })
	if at < 0 {
		return nil
	}
	return &outages[at]
}

// currentOutageID returns the ID that an outage among the events has now, or else the given one.
func currentOutageID(newestFirst []Event, id string) string {
	var outages []Outage
	for _, e := range slices.Backward(newestFirst) {
		if e.Kind == events.Outage {
			outages = append(outages, *e.Outage)
		}
	}
	if o := FindOutage(outages, id); o != nil {
		return o.ID()
	}
	return id
}

func (o *Outage) length() units.Micros { return o.To - o.From }

// is reports whether other is the same outage. It may be nil.
func (o *Outage) is(other *Outage) bool { return other != nil && other.To == o.To }

// recorded returns the ID, and the times as a job's record has them. o may be nil.
func (o *Outage) recorded() (id string, times lock.Outage) {
	if o == nil {
		return "", lock.Outage{}
	}
	return o.ID(), lock.Outage{From: o.From.Duration(), To: o.To.Duration()}
}

// Served stores a leadership, or its latest state.
func (s *Store) Served(t Term) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tick(time.Now())
	s.mergeLeadership(t)
	s.journal.Served(units.MicroSpan{From: t.From, To: t.Until}, t.Ended)
}

func (s *Store) mergeLeadership(t Term) {
	t.stamp = s.stamp
	at, found := slices.BinarySearchFunc(s.leaderships, t, func(a, b Term) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Node, b.Node))
	})
	switch {
	case !found:
		s.leaderships = slices.Insert(s.leaderships, at, t)
		s.leaderships = slices.Delete(s.leaderships, 0, max(0, len(s.leaderships)-leadershipsMax))
	case !s.leaderships[at].Ended && (t.Ended || t.Until > s.leaderships[at].Until):
		s.leaderships[at] = t
	}
}

func (s *Store) leadershipsAfter(stamp units.Micros) (changed []Term) {
	for _, t := range s.leaderships {
		if t.stamp > stamp {
			changed = append(changed, t)
		}
	}
	return changed
}

// Outages returns the outages that ended after a Unix time, the oldest first.
func (s *Store) Outages(since units.Micros) []Outage {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.outages(since)
}

func (s *Store) outages(since units.Micros) (list []Outage) {
	if len(s.leaderships) == 0 {
		return nil
	}
	last := s.leaderships[0]
	for _, next := range s.leaderships[1:] {
		isGap := next.From-last.Until >= shortestOutage
		if isGap && next.From >= since && !s.earlierReleaseServed(last.Until, next.From) {
			sameProcess := next.Node == last.Node && !next.First
			list = append(list, Outage{From: last.Until, To: next.From, Text: last.end() + next.beginning(last), sameProcess: sameProcess})
		}
		if next.Until > last.Until {
			last = next
		}
	}
	return list
}

// OutageUntil returns the outage from the end of the last leadership until now. Only the node's state can tell whether there
// is one, because the copy of a leadership is always a little old.
func (s *Store) OutageUntil(now time.Time) (_ Outage, found bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.leaderships) == 0 {
		return Outage{}, false
	}
	last := slices.MaxFunc(s.leaderships, func(a, b Term) int { return cmp.Compare(a.Until, b.Until) })
	o := Outage{From: last.Until, To: units.UnixMicros(now), Ongoing: true, Text: last.end()}
	return o, o.To-o.From >= shortestOutage && !s.earlierReleaseServed(o.From, o.To)
}

// earlierReleaseServed reports whether a release without leaderships has counted between two Unix times.
func (s *Store) earlierReleaseServed(from, to units.Micros) bool {
	return slices.ContainsFunc(s.all, func(m Minute) bool {
		return m.Writer == 0 && m.Minute >= minuteOf(from) && m.Minute <= minuteOf(to)
	})
}

// end begins the text of the outage after a leadership.
func (t Term) end() string {
	who := cmp.Or(t.Node, "the server")
	if t.Why == "" {
		return who + " stopped serving without notice"
	}
	return who + " stopped serving (" + t.Why + ")"
}

// beginning completes the text of the outage before a leadership.
func (t Term) beginning(last Term) string {
	switch {
	case t.Node != last.Node:
		return ", and " + t.Node + " took over"
	case t.First:
		return ", and served again after a restart"
	}
	return ", and served again"
}

// appendOutages appends an event for the beginning of each outage.
func appendOutages(all []Event, outages []Outage) []Event {
	for _, o := range outages {
		length := o.To.Millis() - o.From.Millis() // the same as a reader gets from the API's two times
		all = append(all, Event{At: o.From, Kind: events.Outage, Held: length, Text: o.Text, Outage: &o, Ongoing: o.Ongoing})
	}
	return all
}
