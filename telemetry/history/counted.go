package history

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// countedMax limits how many minutes of keys and clients one query compares with the log.
const countedMax = 20_000

// Counted stands for the rejections, timeouts, expiries or failed runs of one minute that only the counters know.
// Its key and its client are empty if they aren't known. Its other fields are those of a stored event of that minute.
type Counted struct {
	Event
	N int

	isExplained bool // the stored event has its key, or all such rejections had one reason
}

// searchable returns the event without what identifies the stored one, so that a search for that counts it only once.
func (c *Counted) searchable() *Event {
	e, details := c.Event, c.Details.For(c.Kind)
	details.Trace, details.Note = "", ""
	e.Token, e.Details = 0, &details
	return &e
}

// countedKinds are the kinds of harm that a Minute counts. Released stands for a failed run.
var countedKinds = [...]events.Kind{events.Busy, events.Rejected, events.Timeout, events.Expired, events.Released}

func (m *Minute) harms() [len(countedKinds)]uint32 {
	return [...]uint32{m.Busy, m.Rejected, m.Timeout, m.Expired, m.Failed}
}

// harms returns which of countedKinds a stored event has added to, and how much.
func (e *Event) harms() (kind events.Kind, n int) {
	switch {
	case e.Tally != nil:
		return events.Timeout, e.Tally.Timeouts
	case e.stoodBy(), e.Kind == events.Released && !isFailure(e.Details), !slices.Contains(countedKinds[:], e.Kind):
		return "", 0
	}
	return e.Kind, 1
}

const (
	// maxOmissionTimes limits an omissionTimes, and omissionMinutes is for how long it keeps a time.
	maxOmissionTimes = 4096
	omissionMinutes  = 31
)

// omissionTimes has the time of each key's last event in a minute that was only counted. Without it, harm would seem
// to end with the minute's first events. Only this process knows it. Its zero value is empty.
type omissionTimes struct {
	last   map[keyMinute]units.Micros
	minute uint32 // the latest
}

func (o *omissionTimes) note(key string, at units.Micros) {
	if o.last == nil {
		o.last = map[keyMinute]units.Micros{}
	}
	place := keyMinute{key, minuteOf(at)}
	if place.minute > o.minute {
		o.minute = place.minute
		maps.DeleteFunc(o.last, func(old keyMinute, _ units.Micros) bool { return old.minute+omissionMinutes < o.minute })
	}
	if last, isKnown := o.last[place]; isKnown || len(o.last) < maxOmissionTimes {
		o.last[place] = max(last, at)
	}
}

// namedMinute has the counts of a key, of a client as in clientName, or of everything if it has no name.
type namedMinute struct {
	name string
	Minute
}

// minutesWithOmissions returns the counts of a range's minutes in which the log omitted events. It needs the lock.
func (s *Store) minutesWithOmissions(from, to units.Micros) (list []namedMinute) {
	hasOmissions := func(m Minute) bool { return m.Omitted > 0 && overlapsMinute(m.Minute, from, to) }
	add := func(name string, rows minutes) {
		if !slices.ContainsFunc(rows, hasOmissions) {
			return
		}
		for _, m := range rows.sums() {
			if hasOmissions(m) {
				list = append(list, namedMinute{name, m})
			}
		}
	}
	add("", s.all)
	for at := s.recent.Front(); at != nil && len(list) > 0 && len(list) < countedMax; at = at.Next() {
		k := at.Value.(*key)
		add(k.name, k.minutes)
	}
	return list
}

// shortfall is what the log lacks of one kind of harm in one minute.
type shortfall struct {
	left   map[string]int // by the name of a namedMinute
	stored []*Event       // without tallies
}

// countedIn returns what some counts have beyond the log, the oldest first.
func countedIn(counts []namedMinute, log []*Event) (list []Counted) {
	type minuteKind struct {
		minute uint32
		kind   events.Kind
	}
	all := map[minuteKind]*shortfall{}
	for _, m := range counts {
		for i, n := range m.harms() {
			at := minuteKind{m.Minute.Minute, countedKinds[i]}
			if n > 0 && all[at] == nil {
				all[at] = &shortfall{left: map[string]int{}}
			}
			if n > 0 {
				all[at].left[m.name] = int(n)
			}
		}
	}
	for _, e := range log {
		kind, n := e.harms()
		if s := all[minuteKind{minuteOf(e.At), kind}]; s != nil {
			s.subtract(e.Key, e.counterName(), n)
			if e.Tally == nil {
				s.stored = append(s.stored, e)
			}
		}
	}
	for _, m := range counts { // the log may also lack events because it has evicted them, or hasn't copied them yet
		omitted := int(m.Omitted)
		for _, kind := range countedKinds {
			if s := all[minuteKind{m.Minute.Minute, kind}]; s != nil {
				s.left[m.name] = max(0, min(s.left[m.name], omitted))
				omitted -= s.left[m.name]
			}
		}
	}
	for _, s := range all {
		list = append(list, s.counted()...)
	}
	mayContinueWait := func(c Counted) bool { return c.isLongTimeout() }
	list = slices.DeleteFunc(list, mayContinueWait)
	slices.SortStableFunc(list, func(a, b Counted) int { return cmp.Compare(a.At, b.At) })
	return list
}

// counterName returns the name under which the event's client is counted.
func (e *Event) counterName() string {
	return string(clientName(nil, lock.Holder{Name: e.Client, Addr: e.Address}))
}

func (s *shortfall) subtract(key, client string, n int) {
	s.left[""] -= n
	for _, name := range []string{key, client} {
		if name != "" {
			s.left[name] -= n
		}
	}
}

// counted divides the shortfall. Keys and clients are counted apart, so it pairs them as the stored events do, and
// then as far as only one answer is possible.
func (s *shortfall) counted() (list []Counted) {
	if len(s.stored) == 0 {
		return nil
	}
	last := map[string]*Event{"": s.stored[len(s.stored)-1]}
	for _, e := range s.stored {
		last[e.Key] = e
	}
	hasOtherReason := func(e *Event) bool { return e.Topic() != TopicRejection || e.Text != last[""].Text }
	haveOneReason := !slices.ContainsFunc(s.stored, hasOtherReason)
	take := func(name, client string) {
		c := Counted{Event: *cmp.Or(last[name], last[""]), N: min(s.left[""], s.left[name], s.left[client])}
		if c.N <= 0 {
			return
		}
		who := (&key{name: client}).client()
		c.Key, c.Client, c.Address = name, who.Name, who.Addr
		if client == "" {
			c.Address = ""
		}
		c.isExplained = name != "" && (last[name] != nil || haveOneReason)
		s.subtract(name, client, c.N)
		list = append(list, c)
	}

	keysOf := map[string][]string{} // by client
	for _, e := range s.stored {
		if client := e.counterName(); s.left[e.Key] > 0 && !slices.Contains(keysOf[client], e.Key) {
			keysOf[client] = append(keysOf[client], e.Key)
		}
	}
	byChoice := func(a, b string) int { return cmp.Or(len(keysOf[a])-len(keysOf[b]), cmp.Compare(a, b)) }
	for _, client := range slices.SortedFunc(maps.Keys(keysOf), byChoice) {
		for _, name := range keysOf[client] {
			take(name, client)
		}
	}
	keys, clients := s.remaining()
	if len(keys) > 1 && len(clients) > 1 {
		clients = nil
	}
	for _, name := range keys {
		for _, client := range clients {
			take(name, client)
		}
		take(name, "")
	}
	take("", "")
	return list
}

// remaining returns the keys and the clients that still have a shortfall.
func (s *shortfall) remaining() (keys, clients []string) {
	for _, name := range slices.Sorted(maps.Keys(s.left)) {
		switch {
		case name == "" || s.left[name] <= 0:
		case strings.Contains(name, " "):
			clients = append(clients, name)
		default:
			keys = append(keys, name)
		}
	}
	return keys, clients
}
