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
	Since  int64                  // Unix time in µs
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
	Minutes []Minute // empty if the query has a client
	Since   int64    // Unix time in µs from which on all unusual events are known
	More    int64    // Query.Before for the next page; 0 if this is the last one
}

// Timeline returns the unusual events that match a query, and the last grants of the key or client.
func (s *Store) Timeline(q Query) Timeline {
	t, all := s.find(&q)
	slices.SortStableFunc(all, newestFirst)
	all = joined(lastAttempts(all))
	if q.Before > 0 {
		all = slices.DeleteFunc(all, func(e Event) bool { return e.At >= q.Before })
	}
	n := min(max(q.Limit, 1), len(all))
	for n > 0 && n < len(all) && all[n].At == all[n-1].At {
		n++ // keep events of the same time on one page
	}
	if n < len(all) {
		t.More = all[n-1].At
	}
	t.Events = all[:n]
	return t
}

// newestFirst compares events. Within a microsecond, a key may be released, granted and released
// again.
func newestFirst(a, b Event) int {
	return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(b.Token, a.Token), cmp.Compare(rank(a.Kind), rank(b.Kind)))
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
	t.Since = max(s.began, s.lost)
	type grant struct {
		kind  events.Kind
		token uint64
	}
	seen := map[grant]bool{} // grants from the log, which are also in keys
	add := func(e *Event) {
		if e.At < q.Since || q.Key != "" && e.Key != q.Key || q.Client != nil && !q.Client(lock.Holder{Name: e.Client, Addr: e.Address}) {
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
	if q.Client == nil {
		t.Minutes = s.minutesOf(q.Key, q.Since)
	}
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
	return strconv.FormatInt(e.At, 10)
}

// isOfGrant reports whether the event is a grant or its end. A token has at most one event of each
// kind.
func (e *Event) isOfGrant() bool { return e.Token != 0 && e.Kind != events.NotCurrent }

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

// since returns the minutes from a Unix time in µs on.
func (m minutes) since(at int64) []Minute {
	first := minuteOf(max(0, at))
	i := slices.IndexFunc(m, func(m Minute) bool { return m.Minute >= first })
	if i < 0 {
		return nil
	}
	return slices.Clone(m[i:])
}

// minutesOf returns the minutes of a key, or of all keys if name is empty, the newest first. A
// minute without events of the key has zero counts if a node was serving.
func (s *Store) minutesOf(name string, since int64) []Minute {
	if name == "" {
		list := s.all.since(since)
		slices.Reverse(list)
		return list
	}
	k := s.keys[name]
	if k == nil {
		k = &key{since: max(s.began, s.pushed)}
	}
	since = max(since, k.since)
	if len(k.minutes) == keyMinutes {
		since = max(since, int64(k.minutes[0].Minute)*60e6)
	}
	list := s.all.since(since)
	for i := range list {
		list[i], _ = k.minutes.find(list[i].Minute)
	}
	slices.Reverse(list)
	return list
}

// retryPause is the longest pause between a timeout and the next acquire of the same connection
// that still counts as one wait, in µs.
const retryPause = 2e6

// lastAttempts removes the attempts of a claim whose wait continued, such as on another connection.
// Events don't have the claim, but all its attempts count their waits from the same time.
// The list must be sorted, the newest first.
func lastAttempts(all []Event) []Event {
	type waiter struct{ key, client string }
	later := map[waiter]Event{}
	return slices.DeleteFunc(all, func(e Event) bool {
		if e.Attempt == 0 {
			return false
		}
		who := waiter{e.Key, e.Client}
		l := later[who]
		apart := l.At - 1000*l.Waited - (e.At - 1000*e.Waited)
		if (e.Kind == disconnected || e.Kind == cancelled) && e.Attempt < l.Attempt && max(apart, -apart) <= retryPause {
			return true
		}
		if e.Attempt > 1 {
			later[who] = e
		}
		return false
	})
}

// The kinds of acquires that left their queues on the client's side.
const (
	disconnected events.Kind = "disconnected"
	cancelled    events.Kind = "cancelled"
)

// joined combines repeated timeouts of a client into one wait. A client that waits without a limit
// acquires again every four minutes. The list must be sorted, the newest first.
func joined(all []Event) []Event {
	type waiter struct{ key, client, address string }
	latest := map[waiter]int{} // index of the last wait in result
	attempts := map[int]int{}
	result := all[:0]
	for _, e := range all {
		who := waiter{e.Key, e.Client, e.Address}
		i, known := latest[who]
		if e.Kind == events.Timeout && known {
			later := &result[i]
			if pause := later.At - 1000*later.Waited - e.At; pause > -retryPause && pause <= retryPause {
				later.Waited = (later.At - e.At + 1000*e.Waited) / 1000
				if later.Behind == nil {
					later.Behind, later.Cooling = e.Behind, e.Cooling
				}
				attempts[i]++
				continue
			}
		}
		if isWait(e.Kind) {
			latest[who] = len(result)
		}
		result = append(result, e)
	}
	for i, n := range attempts {
		result[i].Text = strconv.Itoa(n+1) + " attempts"
	}
	return result
}

// isWait reports whether this kind of event ends an acquire.
func isWait(k events.Kind) bool {
	switch k {
	case events.Released, events.Expired, events.Forced, events.NotCurrent, events.Action, events.Gate, events.Leader, events.CooldownEnded:
		return false
	}
	return true
}
