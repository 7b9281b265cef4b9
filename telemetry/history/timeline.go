package history

import (
	"cmp"
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/core/grouping"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history/journal"
)

// Query selects events.
type Query struct {
	Key    string                 // "" for all keys
	Client func(lock.Holder) bool // nil for all clients
	// Program selects the counts of Client. It receives names without process IDs, and addresses with any port.
	Program func(lock.Holder) bool
	Since   units.Micros
	Until   units.Micros // Unix time; 0 for now
	// Current is the current grant of the key, which may not be in the history yet; nil if there is
	// none.
	Current *Holding
	Sharing []Holding // like Current, for any number of grants
	Before  int64     // only events before this Unix time; 0 for all
	Limit   int
	// Sample chooses Limit events from the whole range instead of a page: first failures, then each client's longest requests.
	Sample bool
	// Result selects the events that one count includes: released, errored, succeeded, failed, expired, timeout, rejected or failed_tries.
	Result string
	// Job returns the record of a job, or nil. Without it, the only watched runs are the failures.
	Job func(key string) *lock.Job
	// Holders returns the current grants of any key, which a late holder may have overlapped with. It may be nil.
	Holders func(key string) []Holding
	// ClientText speeds up the search. Set it if Client and Program ignore ports, and match only names or hosts that contain it.
	ClientText string
	// Match selects the keys that match a pattern, instead of Key. The counts are their sums.
	Match string
	View
}

// Timeline is the result of a Query.
type Timeline struct {
	Events  []Event      // the newest first
	Minutes []Minute     // the newest first; empty for a Client without a Program, or with a Key
	Counted units.Micros // Unix time from which on Minutes count everything
	Outages []Outage     // the oldest first
	Since   units.Micros // Unix time from which on all unusual events are known
	Began   units.Micros // Unix time at which recording began; Since is later if events were dropped
	More    units.Micros // Query.Before for the next page; 0 if this is the last one
	Sampled bool         // Query.Sample has left events out

	FailuresSince units.Micros // like Since, for all but waits, rejections and the topic "other"
	Omissions                  // of the key, or else of the program, or else of all keys

	Gaps       []units.MicroSpan // in the range, the oldest first
	Tries      map[uint32]uint64 // the number of failed tries in each minute
	TriesSince units.Micros      // Unix time before which Tries has further gaps; 0 if it has none

	bypassed units.Micros // see Store.bypassedUntil
}

// Timeline returns the unusual events that match a query, and the holds and failed tries of the key or client.
func (s *Store) Timeline(q Query) Timeline {
	q.Until = cmp.Or(q.Until, math.MaxInt64)
	ofServer := q.isOfServer()
	t, r, sources := s.gather(&q)
	outages := s.Outages(0)
	listsServer := ofServer || q.ID != ""
	if listsServer {
		sources.of("").outages = outages
	}

	inRange, terms := q.inRange, s.Terms()
	matches := func(e *Event) bool { return !(ofServer && e.isBackground()) && q.isOfClient(e) && q.hasResult(e) }
	page, sample := pager{before: units.Micros(q.Before), limit: q.Limit}, newSample(q.Limit)
	for _, source := range sources.list {
		s.readKey(r, source, &q)
		if listsServer {
			explainLeaders(r.all, terms)
		}
		if q.selectsKeys() || q.Client == nil {
			t.Omitted += r.unlisted(q.Since, q.Until)
		}
		switch {
		case q.Sample:
			sample.add(r.entries(inRange, matches))
		case page.mayTake(r.all):
			page.add(r.entries(inRange, matches))
		}
	}
	if q.Sample {
		t.Events = sample.events()
		t.Sampled = t.Sampled || sample.isPartial()
	} else {
		t.Events, t.More = page.events()
	}
	nameOutages(t.Events, outages)
	s.explainLosses(t.Events, q.Holders)

	if !ofServer {
		t.Gaps = units.United(append(t.Gaps, s.journalGaps(journal.OfHolds)...), 0)
	}
	t.Gaps = gapsIn(t.Gaps, q.Since, q.Until)
	s.completeCounts(&t, &q)
	return t
}

// completeCounts adds the counts that only the journal has.
func (s *Store) completeCounts(t *Timeline, q *Query) {
	t.TriesSince = s.triesCompleteSince(q.Since, q.Until)
	if q.selectsKeys() && q.Client == nil {
		s.countBypassed(t, q, t.bypassed)
	}
	if len(t.Minutes) == 0 {
		return
	}
	program := Query{ClientText: q.ClientText, Match: q.Match}
	if q.Program != nil {
		program.Client = func(h lock.Holder) bool { return q.Program(lock.Holder{Name: events.Program(h.Name), Addr: h.Addr}) }
	}
	t.Tries = s.countTries(journal.Filter{Key: q.Key, Hint: q.hint(), Span: wholeMinutes(q.Since, q.Until), Where: program.wantedRecords()})
}

func (q *Query) selectsKeys() bool { return q.Key != "" || q.Match != "" }

// isOfServer reports whether a query selects neither keys nor clients.
func (q *Query) isOfServer() bool { return !q.selectsKeys() && q.Client == nil }

// listsHolds reports whether a query can list ordinary holds and failed tries.
func (q *Query) listsHolds() bool { return !q.isOfServer() || q.ID != "" }

func (q *Query) hasKey(key string) bool {
	return (q.Key == "" || key == q.Key) && matchesKey(q.Match, key)
}

// matchesKey accepts everything if the pattern is empty. Otherwise it rejects the empty key of the server's own events.
func matchesKey(pattern, key string) bool {
	return pattern == "" || key != "" && grouping.Match(pattern, key)
}

// hint returns a text that each of the query's records in the journal contains.
func (q *Query) hint() string { return cmp.Or(q.ClientText, grouping.Literal(q.Match)) }

// endOfPage returns the Unix time after which nothing begins that the query's page lists.
func (q *Query) endOfPage() units.Micros {
	return min(q.Until, units.Micros(cmp.Or(q.Before, math.MaxInt64)))
}

// inRange also accepts the later end of a grant, which says who held the key during the range.
func (q *Query) inRange(e *Event) bool {
	heldThen := (e.isOfGrant() || e.Kind == events.Watched) && e.At >= q.Since && e.At-e.Held.Micros() <= q.Until
	return heldThen || e.overlaps(q.Since, q.Until)
}

func (q *Query) isOfClient(e *Event) bool {
	if q.Client == nil {
		return true
	}
	return !e.Kind.OfNode() && q.Client(lock.Holder{Name: e.Client, Addr: e.Address}) // a client can have the name of a node
}

// find reads what Timeline needs under the store's lock. keys has the entries whose last grants and skips it may list.
func (s *Store) find(q *Query) (t Timeline, r *reading, log []*Event, keys []*key) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.Began, t.Since, t.FailuresSince = s.began, s.completeSince(q.Key), s.completeSince(q.Key, TopicFailure)
	t.Gaps, t.bypassed = s.crashGaps(), s.bypassedUntil(q.Key)
	r, log = s.read(q.View)

	k := s.keys[q.Key]
	if q.Key == "" && q.ID != "" {
		k = s.keyOfID(q.ID)
	}
	switch {
	case k != nil:
		keys = []*key{k}
	case q.Match != "", q.Key == "" && q.Client != nil:
		keys = s.keysMatching(q.Match)
	}

	t.Minutes, t.Counted = s.countsOf(q)
	t.Minutes = slices.DeleteFunc(t.Minutes, func(m Minute) bool { return startOf(m.Minute) > q.Until })
	addsUpEntries := q.Key == "" && (q.Client != nil || q.Match != "")
	if addsUpEntries {
		t.addMinutes(t.Minutes, q.Since, q.Until)
	} else {
		t.addMinutes(s.minutesOf(q.Key), q.Since, q.Until)
	}
	t.Outages = slices.DeleteFunc(s.outages(q.Since), func(o Outage) bool { return o.From > q.Until })
	return t, r, log, keys
}

// Past returns the last grants of a key that have ended, the newest first.
func (s *Store) Past(name string) []Holding {
	list := slices.DeleteFunc(s.lastHolders(name), func(h Holding) bool { return h.End == "" })
	for r := range s.journal.Newest(journal.Filter{Key: name, Where: isHold}) {
		if len(list) >= holdersMax {
			break
		}
		isListed := slices.ContainsFunc(list, func(h Holding) bool { return h.Token == r.Token })
		if !isListed {
			list = append(list, holdingOf(r))
		}
	}
	slices.SortFunc(list, byToken)
	slices.Reverse(list)
	return list
}

// lastHolders returns the grants in a key's entry, the oldest first.
func (s *Store) lastHolders(name string) []Holding {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := s.keys[name]
	if k == nil {
		return nil
	}
	return k.sorted()
}

// Leaders returns the changes of leader since a Unix time, the oldest first.
func (s *Store) Leaders(since units.Micros) (list []Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.log.events[failureRoom] {
		if e.Kind == events.Leader && e.At >= since {
			list = append(list, *e)
		}
	}
	slices.SortFunc(list, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	return list
}

// isOfGrant reports whether the event is a grant or its end. A token has at most one event of each
// kind.
func (e *Event) isOfGrant() bool {
	return e.Token != 0 && e.Kind != events.NotCurrent && e.Kind != events.Watched && !e.Kind.OfDeadlock()
}

// event returns the start of a grant.
func (h *Holding) event(key string) Event {
	e := Event{At: h.Granted, Kind: events.Granted, Key: key, Token: h.Token, Client: h.Client, Address: h.Address, Waited: h.Waited}
	if d := h.Details; d != nil {
		e.Details = &events.Details{Slots: d.Slots, Note: d.Note}
	}
	return e
}

// end returns the end of a grant that has one.
func (h *Holding) end(key string) Event {
	return Event{
		At: h.Ended, Kind: h.End, Key: key, Token: h.Token, Client: h.Client, Address: h.Address,
		Held: (h.Ended - h.Granted).Millis(), Renewals: h.Renewals, Cooldown: units.Millis(h.Cooldown), Details: h.Details,
	}
}

// appendEvents appends the skipped runs of a key, its grants and their ends.
func (k *key) appendEvents(list []Event) []Event {
	for _, e := range k.skips {
		list = append(list, *e)
	}
	for i := range k.holders {
		h := &k.holders[(k.newest+1+i)%len(k.holders)]
		grant, wait := h.event(k.name), k.waitOf(h.Token)
		grant.Cause, grant.Standby = wait.Cause, wait.Standby
		list = append(list, grant)
		if h.End != "" {
			list = append(list, h.end(k.name))
		}
	}
	return list
}
