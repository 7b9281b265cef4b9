package history

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/core/lock"
)

// Query selects events.
type Query struct {
	Key    string                 // "" for all keys
	Client func(lock.Holder) bool // nil for all clients
	// Program selects the counts of Client. It receives names without process IDs, and addresses with any port.
	Program func(lock.Holder) bool
	Since   int64 // Unix time in µs
	// Current is the current grant of the key, which may not be in the history yet; nil if there is
	// none.
	Current *Holding
	Sharing []Holding // like Current, for any number of grants
	Before  int64     // only events before this Unix time in µs; 0 for all
	Limit   int
}

// Timeline is the result of a Query.
type Timeline struct {
	Events  []Event  // the newest first
	Minutes []Minute // the newest first; empty for a Client without a Program, or with a Key
	Counted int64    // Unix time in µs from which on Minutes count everything
	Outages []Outage // the oldest first
	Since   int64    // Unix time in µs from which on all unusual events are known
	Began   int64    // Unix time in µs at which recording began; Since is later if events were dropped
	More    int64    // Query.Before for the next page; 0 if this is the last one
}

// Timeline returns the unusual events that match a query, and the last grants of the key or client.
func (s *Store) Timeline(q Query) Timeline {
	t, all := s.find(&q)
	if q.Key == "" && q.Client == nil {
		all = appendOutages(all, t.Outages)
	}
	t.Events, t.More = page(arranged(all), q.Before, q.Limit)
	nameOutages(t.Events, s.Outages(0))
	return t
}

// arranged returns the events as people read them: the newest first, and each wait once.
func arranged(all []Event) []Event {
	orderGrants(all)
	slices.Reverse(all) // most of them were in the order of their times
	slices.SortFunc(all, newestFirst)
	return joined(lastAttempts(all))
}

// page returns the first events before a Unix time in µs, or 0, and that time for the next page, if there is one.
func page(all []Event, before int64, limit int) (_ []Event, more int64) {
	if before > 0 {
		all = slices.DeleteFunc(all, func(e Event) bool { return e.At >= before })
	}
	n := min(max(limit, 1), len(all))
	for n > 0 && n < len(all) && all[n].At == all[n-1].At {
		n++ // keep events of the same time on one page
	}
	if n < len(all) {
		more = all[n-1].At
	}
	return all[:n], more
}

// newestFirst compares events. Within a microsecond, a key may be released, granted and released
// again.
func newestFirst(a, b Event) int {
	if a.At != b.At {
		return cmp.Compare(b.At, a.At)
	}
	return cmp.Or(cmp.Compare(b.Token, a.Token), cmp.Compare(rank(a.Kind), rank(b.Kind)), cmp.Compare(a.Key, b.Key))
}

func rank(k events.Kind) int {
	if k == events.Granted {
		return 1
	}
	return 0
}

func (s *Store) find(q *Query) (t Timeline, all []Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.Began, t.Since = s.began, max(s.began, s.lost)
	type grant struct {
		kind  events.Kind
		token uint64
	}
	seen := map[grant]bool{} // grants from the log, which are also in keys
	add := func(e *Event) {
		if e.At < q.Since || q.Key != "" && e.Key != q.Key || q.Client != nil && !q.Client(lock.Holder{Name: e.Client, Addr: e.Address}) {
			return
		}
		if q.Client != nil && e.Kind.OfNode() { // a client can have the name of a node
			return
		}
		if id := (grant{e.Kind, e.Token}); e.isOfGrant() {
			if seen[id] {
				return
			}
			seen[id] = true
		}
		all = append(all, *e)
	}
	for _, e := range s.log {
		add(e)
	}
	k := s.keys[q.Key]
	switch {
	case k != nil:
		k.each(add)
	case q.Key == "" && q.Client != nil:
		for _, k := range s.keys {
			k.each(add)
		}
	}
	if q.Current != nil {
		add(new(q.Current.event(q.Key)))
	}
	for i := range q.Sharing {
		add(new(q.Sharing[i].event(q.Key)))
	}
	t.Minutes, t.Counted = s.countsOf(q)
	t.Outages = s.outages(q.Since)
	return t, all
}

// Past returns the last grants of a key that have ended, the newest first.
func (s *Store) Past(name string) []Holding {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := s.keys[name]
	if k == nil {
		return nil
	}
	list := slices.DeleteFunc(k.sorted(), func(h Holding) bool { return h.End == "" })
	slices.Reverse(list)
	return list
}

// Leaders returns the changes of leader since a Unix time in µs, the oldest first.
func (s *Store) Leaders(since int64) (list []Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.log {
		if e.Kind == events.Leader && e.At >= since {
			list = append(list, *e)
		}
	}
	slices.SortFunc(list, func(a, b Event) int { return cmp.Compare(a.At, b.At) })
	return list
}

// ID returns an ID that is unique on all nodes.
func (e *Event) ID() string {
	if e.isOfGrant() {
		return string(e.Kind) + "-" + strconv.FormatUint(e.Token, 10)
	}
	if isSkip(e.Kind) { // its time is only unique for its key
		return strconv.FormatInt(e.At, 10) + "-" + e.Key
	}
	if e.Kind == events.Outage {
		return Outage{From: e.At}.ID()
	}
	return strconv.FormatInt(e.At, 10)
}

// isOfGrant reports whether the event is a grant or its end. A token has at most one event of each
// kind.
func (e *Event) isOfGrant() bool {
	return e.Token != 0 && e.Kind != events.NotCurrent && !e.Kind.OfDeadlock()
}

// event returns the start of a grant.
func (h *Holding) event(key string) Event {
	e := Event{At: h.Granted, Kind: events.Granted, Key: key, Token: h.Token, Client: h.Client, Address: h.Address, Waited: h.Waited}
	if d := h.Details; d != nil {
		e.Details = &events.Details{Slots: d.Slots, Note: d.Note}
	}
	return e
}

// each calls add with the skipped runs of a key, its grants and their ends.
func (k *key) each(add func(*Event)) {
	for _, e := range k.skips {
		add(e)
	}
	holders := k.sorted()
	for i := range holders {
		h := &holders[i]
		e := h.event(k.name)
		if i > 0 && h.Waited > 0 {
			e.Behind, e.Cooling = behind(holders[:i], h.Granted-1000*h.Waited, h.Granted, h.Token)
		}
		add(&e)
		if h.End != "" {
			e.At, e.Kind, e.Held, e.Renewals, e.Waited, e.Behind = h.Ended, h.End, (h.Ended-h.Granted)/1000, h.Renewals, 0, nil
			e.Cooldown, e.Cooling, e.Details = int64(h.Cooldown), false, h.Details
			add(&e)
		}
	}
}
