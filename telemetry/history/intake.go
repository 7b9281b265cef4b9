package history

import (
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// keyMinuteMax and minuteMax limit how many events of one minute each room keeps, per key and in total. Otherwise, clients
	// that time out in a loop would push out older events. The counts include all events.
	keyMinuteMax = 20
	minuteMax    = 600
	// operatorMinuteMax replaces both for operators' actions and deadlocks. One action can release all locks.
	operatorMinuteMax = 2 * minuteMax
	// listedMax is how many waiters of a pile-up are kept although those limits are reached.
	listedMax = 250
	// listedMinuteMax limits such waiters of all pile-ups in one minute.
	listedMinuteMax = 1000
	// tallyMinuteMax is how many pile-ups without a kept waiter are still counted in one minute.
	tallyMinuteMax = 600
	// watchedMinuteMax replaces minuteMax for the failures of watched runs. It counts their keys and minutes.
	watchedMinuteMax = 20_000
)

// Tally counts the waits of a pile-up that one process saw in one minute, and did not keep. Only that process changes it.
type Tally struct {
	Version  uint64       `json:"version"` // a higher one replaces a lower one
	Waiters  int          `json:"waiters"`
	Timeouts int          `json:"timeouts,omitempty"`
	Longest  units.Millis `json:"longest"`
	Began    units.Micros `json:"began"` // Unix time at which the first wait began
	Ended    units.Micros `json:"ended"` // and at which the last one ended
}

// intake decides which unusual events of this process are kept. It is neither copied nor saved.
type intake struct {
	minute uint32
	now    usage
	before map[culprit]*crowd // of the minute before

	unsaved  []*counter
	followed follower
	blamed   recent[uint64, bool]              // by token: whether the hold is kept
	stale    recent[staleRequest, staleCopies] // those that the journal has
	lastLate units.Micros                      // see Store.LastLateRequest
}

// usage is what has been kept in one minute.
type usage struct {
	kept     [rooms]int
	ofKey    map[string][rooms]int
	failures map[keyMinute]int // of watched runs
	listed   int
	tallies  int
	newKeys  int // that a plain hold has asked an entry for
	leases   int // of ordinary holds
	searches int // in the journal, for repeated releases
	crowds   map[culprit]*crowd
	programs map[crowdProgram]bool
}

// crowd is the state of the waits with one culprit.
type crowd struct {
	kept    int      // also in earlier minutes
	counter *counter // of this minute; nil until a wait is not kept
}

type crowdProgram struct {
	culprit
	program string
}

// counter is a Tally that still changes.
type counter struct {
	Tally
	key     string
	cause   *events.Cause
	at      units.Micros // of its event in the log; 0 before the first save
	unsaved bool
}

// recent is a map that forgets its older half when it is full.
type recent[K comparable, V any] struct {
	newer, older map[K]V
	sets         int // since newer was empty
}

func (r *recent[K, V]) get(k K) (v V, found bool) {
	v, found = r.newer[k]
	if !found {
		v, found = r.older[k]
	}
	return v, found
}

// set stores a value, which stays for at least most further calls.
func (r *recent[K, V]) set(k K, v V, most int) {
	if r.newer == nil || r.sets >= most {
		r.newer, r.older, r.sets = map[K]V{}, r.newer, 0
	}
	r.newer[k] = v
	r.sets++
}

// turn starts the minute of an event if that is another one. A slightly late event doesn't turn it back.
func (in *intake) turn(minute uint32) {
	if minute == in.minute || minute+1 == in.minute {
		return
	}
	in.minute, in.before = minute, in.now.crowds
	in.now = usage{
		ofKey: map[string][rooms]int{}, failures: map[keyMinute]int{}, crowds: map[culprit]*crowd{}, programs: map[crowdProgram]bool{},
	}
}

// admit uses up a place in a room, if the limits of the minute allow it.
func (u *usage) admit(key string, r room, urgent bool) (admitted bool) {
	ofKey := u.ofKey[key]
	hasRoom := ofKey[r] < keyMinuteMax && u.kept[r] < minuteMax
	hasUrgentRoom := urgent && u.kept[r] < operatorMinuteMax
	if !hasRoom && !hasUrgentRoom {
		return false
	}
	ofKey[r]++
	u.ofKey[key] = ofKey
	u.kept[r]++
	return true
}

// fate is what the history does with an event.
type fate int

const (
	ordinary fate = iota
	stored
	tallied // a pile-up counts it
	omitted
)

// taken is the fate of an event, and the room that it was for.
type taken struct {
	fate fate
	room room
}

// take stores or counts an unusual event of a key.
func (s *Store) take(k *key, e *Event) fate {
	s.intake.turn(minuteOf(e.At))
	if e.canPileUp() {
		return s.takeWait(k, e)
	}
	urgent := e.Kind == events.Forced || e.Kind == events.CooldownEnded || e.Kind == events.Action || e.Kind.OfDeadlock()
	admitted := s.intake.now.admit(e.Key, e.room(), urgent)
	if admitted {
		s.keep(e)
	}
	switch {
	case e.stoodBy():
		return ordinary
	case admitted:
		return stored
	}
	return omitted
}

// takeWait keeps a wait, or counts it for its pile-up. A query counts the kept ones, so each waiter must be in exactly one of the two.
func (s *Store) takeWait(k *key, e *Event) fate {
	in := &s.intake
	continuesKept := in.continueWait(e)
	who := culpritOf(e)
	c := in.crowdOf(who)

	// A search must find each program that waited, and a query joins only the attempts that are kept.
	program := crowdProgram{who, events.Program(e.Client)}
	wanted := c.kept < listedMax || !in.now.programs[program] || continuesKept
	kept := in.now.admit(e.Key, waitRoom, false)
	if !kept && wanted && in.now.listed < listedMinuteMax {
		in.now.listed++
		kept = true
	}

	result := tallied
	switch {
	case kept:
		c.kept++
		in.now.programs[program] = true
		in.followed.add(e, true, nil)
		s.keep(e)
		result = stored
	case continuesKept: // a tally would count its waiter a second time
		in.followed.add(e, false, nil)
		return omitted
	case c.kept > 0 || c.counter != nil || in.now.tallies < tallyMinuteMax:
		in.count(c, e)
		in.followed.add(e, false, c.counter)
	default:
		return omitted
	}
	in.now.crowds[who] = c
	s.blame(k, e)
	return result
}

func (in *intake) crowdOf(who culprit) *crowd {
	if c := in.now.crowds[who]; c != nil {
		return c
	}
	if c := in.before[who]; c != nil {
		return &crowd{kept: c.kept}
	}
	return &crowd{}
}

func (in *intake) count(c *crowd, e *Event) {
	if c.counter == nil {
		c.counter = &counter{Tally: Tally{Began: e.began()}, key: e.Key, cause: e.Cause}
		in.now.tallies++
	}
	t := c.counter
	t.Waiters++
	if e.Kind == events.Timeout {
		t.Timeouts++
	}
	t.Began, t.Ended, t.Longest = min(t.Began, e.began()), max(t.Ended, e.At), max(t.Longest, e.Waited)
	if e.Cause.Held > t.cause.Held {
		t.cause = e.Cause
	}
	in.changed(t)
}

// continueWait looks for an earlier attempt of a wait. Unless that was kept, the wait takes its place, with the length and
// the cause of both.
func (in *intake) continueWait(e *Event) (waiterIsKept bool) {
	a, found := in.followed.take(e)
	if !found || a.kept {
		return found
	}
	if a.timedOut {
		cause := causeOfAll([]attemptCause{{e.Waited, e.Cause}, {(a.ended - a.began).Millis(), a.cause}})
		if cause == nil {
			return false
		}
		e.Waited, e.Cause = (e.At - a.began).Millis(), cause
		e.forgetWaitLimit()
	}
	if a.counter == nil {
		return true
	}

	if a.timedOut {
		a.counter.Timeouts--
	}
	a.counter.Waiters--
	in.changed(a.counter)
	return false
}

func (in *intake) changed(t *counter) {
	if !t.unsaved {
		t.unsaved = true
		in.unsaved = append(in.unsaved, t)
	}
}

// saveTallies puts the changed tallies into the log.
func (s *Store) saveTallies() {
	for _, t := range s.intake.unsaved {
		t.Version++
		t.unsaved = false
		e := &Event{At: t.at, Kind: KindPileUp, Key: t.key, Cause: t.cause, Tally: new(t.Tally)}
		if t.at != 0 {
			s.put(e)
			continue
		}
		e.At = t.Ended
		s.keep(e)
		t.at = e.At
	}
	s.intake.unsaved = nil
}
