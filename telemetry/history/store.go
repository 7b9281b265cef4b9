package history

import (
	"container/list"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// clientPart is the divisor for how much of the memory the counts of clients may take from the keys.
const clientPart = 32

const (
	// resendTime is how long after a release the journal is searched for it when it is sent again, in µs.
	resendTime = 5 * units.MinuteMicros
	// searchesMax limits those searches in one minute.
	searchesMax = 2000
)

// Event is an unusual event, a grant, or the end of a grant.
type Event struct {
	At       units.Micros `json:"at"` // Unix time; unique among the stored events
	Kind     events.Kind  `json:"kind"`
	Key      string       `json:"key,omitempty"`
	Token    uint64       `json:"token,omitempty"`
	Client   string       `json:"client,omitempty"`
	Address  string       `json:"address,omitempty"`
	Waited   units.Millis `json:"waited,omitempty"`
	Held     units.Millis `json:"held,omitempty"`
	Renewals uint64       `json:"renewals,omitempty"`
	Behind   *Holder      `json:"behind,omitempty"` // a holder during a wait that was stored without a Cause; it need not be the cause
	Text     string       `json:"text,omitempty"`
	Cooldown units.Millis `json:"cooldown,omitempty"`
	Attempt  uint32       `json:"attempt,omitempty"`
	Cooling  bool         `json:"cooling,omitempty"` // the wait was for the cooldown after Behind
	Standby  bool         `json:"standby,omitempty"` // it waited on purpose
	Stopped  bool         `json:"stopped,omitempty"` // with Lease: an operator had asked it to stop

	// These are set only in the result of a query.
	Ongoing bool         `json:"-"` // the state that the event begins has not ended
	Outage  *Outage      `json:"-"` // the outage itself, or the one that made a holder lose its lock
	PileUp  *PileUp      `json:"-"` // the pile-up itself, or the one that a wait is in
	Late    *Late        `json:"-"` // of a lost lock, and of the requests that came too late for it
	Tries   *Tries       `json:"-"` // of events.FailedTries, and of a rejection that stands for several
	Silence units.Millis `json:"-"` // of an expiry: ms since its last renewal or its grant, including outages; 0 if it is unknown
	logged  units.Micros // At of the event in the log, for a wait that of its first attempt; 0 if it is from elsewhere

	Cause     *events.Cause    `json:"cause,omitempty"`   // of a wait; nil if it is unknown
	Holding   string           `json:"holding,omitempty"` // of a wait; see HeldTokens
	Tally     *Tally           `json:"tally,omitempty"`   // only with KindPileUp, and never in the result of a query
	Details   *events.Details  `json:"details,omitempty"`
	Lease     units.Millis     `json:"lease,omitempty"`     // ms; of an expired grant, and of one that ended without a success
	Unrenewed units.Millis     `json:"unrenewed,omitempty"` // with Lease: ms since its last renewal
	Operator  *events.Operator `json:"operator,omitempty"`

	stamp units.Micros // when it was stored here
}

// Holder is a client that holds or held a key.
type Holder struct {
	Token   uint64 `json:"token"`
	Client  string `json:"client"`
	Address string `json:"address"`
}

// Store is the history of a server. Its methods are safe for concurrent use.
type Store struct {
	limit   int
	writer  uint32           // see Minute
	journal *journal.Journal // has its own lock, which is taken after mu

	mu          sync.Mutex
	stamp       units.Micros // of the last change: Unix time, strictly increasing
	began       units.Micros // Unix time of the first possible event
	missed      units.Micros // Unix time of the last event that was not even counted
	log         eventLog
	intake      intake
	omitted     omissionTimes
	keys        map[string]*key    // also the counts of clients; see clientName
	recent      list.List          // of *key, the last changed one first
	inKeys      int                // bytes
	pushed      units.Micros       // Unix time of the last change of an evicted key
	all         minutes            // counts of all keys together
	leaderships []Term             // by their start
	states      map[subject]*Event // the last event in log about each node and deadlock
	name        []byte             // a buffer for clientName

	clients      share        // the entries of recent that count for clients
	watched      share        // and those that only count watched runs
	pushedClient units.Micros // like pushed
	backdated    units.Micros // stamp of the last change to the counts of a minute long ago
	bypassed     units.Micros // Unix time of the last hold whose key got no entry; see admitKey
}

// share is a part of the keys with a limit of its own, so that its entries can't evict all others.
type share struct {
	list.List    // of *key, the last changed one first
	bytes, limit int
}

// New returns a store that uses at most limit bytes, and half as much again for its journal.
func New(limit int) *Store {
	return &Store{
		limit: limit, writer: rand.Uint32() | 1, began: units.UnixMicros(time.Now()), journal: journal.New(limit / journalPart),
		log: eventLog{byTime: map[units.Micros]*Event{}, byRun: map[uint64]*Event{}}, keys: map[string]*key{}, states: map[subject]*Event{},
		clients: share{limit: limit / clientPart}, watched: share{limit: limit / watchedPart},
	}
}

// Add stores events in the order in which they happened. lost is the number of events that are
// missing before them.
func (s *Store) Add(batch []events.Event, lost uint64) {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tick(now)
	if lost > 0 {
		s.log.lose(units.UnixMicros(now))
		s.missed = units.UnixMicros(now)
		s.journal.Missed(journal.OfHolds, s.missed)
	}
	micros := units.UnixMicros(now)
	for i := range batch {
		e := &batch[i]
		// The clock may have been adjusted since the event. Use the current one for all times.
		s.add(e, micros-units.MicrosOf(now.Sub(e.At)))
	}
	s.saveTallies()
	s.trimKeys()
}

// Serving records that this node serves in the current minute. So a minute without events is not a
// gap.
func (s *Store) Serving() {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tick(now)
	s.all.at(s.rowAt(units.UnixMicros(now)), dayMinutes)
}

func (s *Store) tick(now time.Time) { s.stamp = max(s.stamp+1, units.UnixMicros(now)) }

// rowAt returns the row in which this process counts an event at a Unix time.
func (s *Store) rowAt(at units.Micros) row { return row{minuteOf(at), s.writer} }

func (s *Store) add(e *events.Event, at units.Micros) {
	repeated := false
	switch e.Kind {
	case events.Renewed, events.Interrupted, redirected:
		return
	case events.Watched:
		s.addWatched(e, at)
		return
	case events.FailedTries:
		s.addTries(e, at)
		return
	case events.Timeout:
		if !e.Unusual { // a failed try that a watch has asked for
			return
		}
	case events.NotCurrent:
		if s.repeatsRelease(e) {
			return
		}
		s.journalStale(e, at)
	case events.Released, events.Expired, events.Forced:
		e = s.withRealLength(e, at)
	case events.Reclaimed: // a leader that failed may not have recorded the grant; a token appears only once
		repeated = s.knowsLongWait(e)
		e = new(*e)
		e.Kind = events.Granted
	}
	if e.Key == "" {
		s.keep(eventOf(e, at))
		return
	}
	k := s.keys[e.Key]
	if k == nil {
		getsEntry := s.admitKey(e, at)
		if !getsEntry {
			s.addWithoutEntry(e, at)
			return
		}
		k = s.key(e.Key)
	}
	k.leaveShare()

	before := k.size()
	ended := k.record(e, at, s.stamp)
	if ended {
		s.journalHold(e, at, k)
		began := s.rowAt(at - units.MicrosOf(e.Held))
		s.all.at(began, dayMinutes).Granted++
		k.minutes.at(began, keyMinutes).Granted++
	}
	if ended && e.Held >= events.SlowWait/2 { // a shorter hold is never the cause of a long wait
		s.keepIfBlamed(k, e.Token)
	}

	var t taken
	if e.Unusual && !repeated {
		unusual := eventOf(e, at)
		t.room = unusual.room()
		t.fate = s.take(k, unusual)
		if t.fate == omitted {
			s.omitted.note(k.name, at)
		}
	} else if isSkip(e.Kind) {
		k.skipLast(eventOf(e, at), s.stamp)
	}
	s.all.at(s.rowAt(at), dayMinutes).count(e, t)
	k.minutes.at(s.rowAt(at), keyMinutes).count(e, t)
	s.changed(k, before)
	s.countForClient(e, at, t)
}

// repeatsRelease reports whether an event is the release of a grant that an earlier release has ended. A client sends a
// release again if the answer was lost.
func (s *Store) repeatsRelease(e *events.Event) bool {
	if e.Text != release || e.Token == 0 {
		return false
	}
	if h := s.keys[e.Key].find(e.Token); h != nil {
		return h.End == events.Released
	}
	// The search decodes a block, so a client in a loop must not cause one with every request.
	s.intake.turn(minuteOf(s.stamp))
	s.intake.now.searches++
	if s.intake.now.searches > searchesMax {
		return false
	}
	span := units.MicroSpan{From: s.stamp - resendTime}
	for r := range s.journal.Newest(journal.Filter{Key: e.Key, Token: e.Token, Span: span, Where: isHold}) {
		return r.Kind == journal.Released
	}
	return false
}

// knowsLongWait reports whether the grant of an event was already recorded with a long wait.
func (s *Store) knowsLongWait(e *events.Event) bool {
	h := s.keys[e.Key].find(e.Token)
	return h != nil && h.Waited >= units.MillisOf(events.SlowWait)
}

// isSkip reports whether a kind of event is a run that was not to start.
func isSkip(k events.Kind) bool { return k == events.Skipped || k == events.Paused }

// redirected is the kind of an acquire that was sent to a follower. The leader records it.
const redirected events.Kind = "redirected"

func eventOf(e *events.Event, at units.Micros) *Event {
	return &Event{
		At: at, Kind: e.Kind, Key: e.Key, Token: e.Token, Client: e.Holder.Name, Address: e.Holder.Addr,
		Waited: units.MillisOf(e.Waited), Held: units.MillisOf(e.Held), Renewals: e.Renewals, Text: e.Text,
		Cooldown: units.MillisOf(e.Cooldown), Attempt: e.Attempt, Details: e.Details, Lease: units.MillisOf(e.Lease), Operator: e.Operator,
		Unrenewed: units.MillisOf(e.Unrenewed), Stopped: e.Stopped, Cause: e.Cause, Standby: e.Standby,
		Holding: tokensText(e.Holding),
	}
}

// Estimated memory in bytes. What a release has stored must not count more here than it did there, or a full file would lose a part.
const (
	eventSize   = 224 + 28 // with its entries in the log
	textSize    = 16       // of a string, in addition to its characters
	detailsSize = 96 + 2*textSize
	causeSize   = 80 + textSize
)

func sizeOf(d *events.Details) int {
	if d == nil {
		return 0
	}
	return detailsSize + len(d.Outcome) + len(d.Note) + len(d.Trace) + len(d.Source) + len(d.ReleasedBy.Client) + len(d.ReleasedBy.Address)
}

func sizeOfCause(c *events.Cause) int {
	if c == nil {
		return 0
	}
	return causeSize + len(c.Client) + len(c.Address) + len(c.Writer)
}

func (e *Event) size() int {
	n := eventSize + len(e.Key) + len(e.Client) + len(e.Address) + len(e.Text) + 3*textSize + sizeOf(e.Details) + sizeOfCause(e.Cause)
	n += len(e.Holding)
	if e.Tally != nil {
		n += 48
	}
	if e.Operator != nil {
		n += 32 + len(e.Operator.User) + len(e.Operator.Target) + 2*textSize
	}
	if e.Behind != nil {
		n += 48 + len(e.Behind.Client) + len(e.Behind.Address) + 2*textSize
	}
	return n
}

// key returns the entry of a key or a client, and creates it if necessary.
func (s *Store) key(name string) *key {
	if strings.Contains(name, " ") {
		return s.keyIn(&s.clients, name)
	}
	k := s.keyIn(nil, name)
	k.leaveShare() // it is more than a watched job
	return k
}

// keyIn returns an entry. A new one belongs to a share, unless that is nil.
func (s *Store) keyIn(part *share, name string) *key {
	k := s.keys[name]
	if k != nil {
		return k
	}
	k = &key{name: name, since: max(s.began, s.pushed), share: part}
	s.keys[name] = k
	k.entry = s.recent.PushFront(k)
	s.inKeys += k.size()
	if part != nil {
		k.inShare = part.PushFront(k)
		part.bytes += k.size()
	}
	return k
}

func (k *key) leaveShare() {
	if k.share != nil {
		k.share.Remove(k.inShare)
		k.share.bytes -= k.size()
		k.share, k.inShare = nil, nil
	}
}

// changed updates the order and size after a change of a key. before is the size before the change.
// It evicts the keys that have not changed for the longest time.
func (s *Store) changed(k *key, before int) {
	k.stamp = s.stamp
	s.recent.MoveToFront(k.entry)
	s.account(k, before)
	part := k.share
	if part != nil {
		part.MoveToFront(k.inShare)
	}
	for part != nil && part.bytes > part.limit {
		s.evict(part.Back().Value.(*key))
	}
	s.trimKeys()
}

// account adds the growth of a key to the memory in use. before is its earlier size.
func (s *Store) account(k *key, before int) {
	growth := k.size() - before
	s.inKeys += growth
	if k.share != nil {
		k.share.bytes += growth
	}
}

// keyCapacity returns how many bytes the keys may use beside the log.
func (s *Store) keyCapacity() int { return s.limit - max(s.limit/eventPart, s.log.size()) }

// trimKeys evicts keys until they fit.
func (s *Store) trimKeys() {
	for s.inKeys > s.keyCapacity() {
		s.evict(s.recent.Back().Value.(*key))
	}
}

func (s *Store) evict(k *key) {
	s.recent.Remove(k.entry)
	delete(s.keys, k.name)
	s.inKeys -= k.size()
	k.leaveShare()
	if k.isClient() {
		s.pushedClient = max(s.pushedClient, k.stamp)
	} else {
		s.pushed = max(s.pushed, k.stamp)
	}
}
