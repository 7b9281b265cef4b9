package history

import (
	"iter"
	"math"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

const (
	// partEvents and partHoldings limit the size of a Part to about 200 KiB.
	partEvents   = 600
	partHoldings = 500
	// late is how long after an event it may still change the counts of its minute, in µs.
	late = units.MinuteMicros
	// freshMinutes is the age up to which a copied key is always stored, whatever it pushes out.
	freshMinutes = 5
)

// Cursor says what has been copied from another node. The zero Cursor is the start.
type Cursor struct {
	Events units.Micros `json:"events"` // µs, by the clock of the other node
	Keys   units.Micros `json:"keys"`
	// Backlog is how long before Keys the copy was last complete. Keys are copied in the order of their last
	// changes, so those that remain can have earlier changes too.
	Backlog units.Micros `json:"backlog,omitempty"`
}

// Part is a part of a node's history that another node copies.
type Part struct {
	Next    Cursor       `json:"next"`
	More    bool         `json:"more"`
	Began   units.Micros `json:"began"`
	Lost    units.Micros `json:"lost"`
	Pushed  units.Micros `json:"pushed"`
	Events  []Event      `json:"events"`
	Keys    []KeyPart    `json:"keys"`
	Minutes []Minute     `json:"minutes"`

	// A stored part may lack any of the following fields.
	Missed       units.Micros `json:"missed,omitempty"`
	PushedClient units.Micros `json:"pushed_client,omitempty"`
	Clients      []KeyPart    `json:"clients,omitempty"`
	Terms        []Term       `json:"terms,omitempty"`

	Background []Event        `json:"background,omitempty"`   // see Event.isBackground
	LostByRoom []units.Micros `json:"lost_by_room,omitempty"` // replaces Lost, which is the latest of them

	Watched     []Event      `json:"watched,omitempty"`      // the events of watchedRoom
	WatchedLost units.Micros `json:"watched_lost,omitempty"` // what that room has lost
	WatchedKeys []KeyPart    `json:"watched_keys,omitempty"` // the keys that only count watched runs

	Bypassed units.Micros `json:"bypassed,omitempty"`
}

// KeyPart contains the changes of a key.
type KeyPart struct {
	Key     string       `json:"key"`
	Since   units.Micros `json:"since"`
	Holders []Holding    `json:"holders"`
	Waits   []Wait       `json:"waits,omitempty"` // of Holders
	Skips   []Event      `json:"skips,omitempty"`
	Minutes []Minute     `json:"minutes"`
}

// Part returns the changes after a cursor, the oldest first.
func (s *Store) Part(from Cursor) Part {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.header()
	p.Next, p.Terms = from, s.leadershipsAfter(from.Keys)
	var changed []*Event
	changed, p.More = s.log.after(from.Events, partEvents)
	for _, e := range changed {
		p.addEvent(e)
		p.Next.Events = e.stamp
	}

	entry := s.recent.Front()
	for entry != nil && entry.Value.(*key).stamp > from.Keys {
		entry = entry.Next()
	}
	if entry == nil {
		entry = s.recent.Back()
	} else {
		entry = entry.Prev()
	}
	complete := from.Keys - from.Backlog
	p.Next.Backlog = 0
	countsChanged := max(from.Events, from.Keys) - late
	for holdings := 0; entry != nil; entry = entry.Prev() {
		k := entry.Value.(*key)
		if holdings >= partHoldings && k.stamp != p.Next.Keys {
			p.More, p.Next.Backlog = true, p.Next.Keys-complete
			break
		}
		part := k.part(complete)
		holdings += part.rows()
		s.addKey(&p, k, part)
		p.Next.Keys = k.stamp
		countsChanged = min(countsChanged, firstCounted(part.Holders))
	}
	if s.backdated > complete {
		countsChanged = 0
	}
	p.Minutes = s.all.since(countsChanged)
	return p
}

// header returns a part that only says how complete the history is.
func (s *Store) header() Part {
	lost := slices.Clone(s.log.lost[:watchedRoom])
	return Part{
		Began: s.began, Lost: slices.Max(lost), LostByRoom: lost, WatchedLost: s.log.lost[watchedRoom],
		Pushed: s.pushed, Missed: s.missed, PushedClient: s.pushedClient, Bypassed: s.bypassed,
	}
}

func (p *Part) addEvent(e *Event) {
	switch {
	case e.Kind == events.Watched:
		p.Watched = append(p.Watched, *e)
	case e.isBackground():
		p.Background = append(p.Background, *e)
	default:
		p.Events = append(p.Events, *e)
	}
}

func (p *Part) eventCount() int { return len(p.Events) + len(p.Background) + len(p.Watched) }

// received returns an event without the second form of its cause, which files of 0.10.0 and earlier have.
func received(e Event) *Event {
	if e.Cause != nil {
		e.Behind, e.Cooling = nil, false
	}
	return &e
}

// improves reports whether an event is a better copy of a known one. One from an old file may lack its cause.
func (e *Event) improves(known *Event) bool {
	if e.Kind != known.Kind || e.Key != known.Key {
		return false
	}
	if e.Kind == events.Watched {
		return e.corrects(known)
	}
	if e.Tally != nil && known.Tally != nil {
		return e.Tally.Version > known.Tally.Version
	}
	addsCause, addsLoss := e.Cause != nil && known.Cause == nil, e.GaveUp() && !known.GaveUp()
	return addsCause || addsLoss
}

func (s *Store) addKey(p *Part, k *key, part KeyPart) {
	switch k.share {
	case &s.clients:
		p.Clients = append(p.Clients, part)
	case &s.watched:
		p.WatchedKeys = append(p.WatchedKeys, part)
	default:
		p.Keys = append(p.Keys, part)
	}
}

// firstCounted returns the earliest start of the grants that have ended. The end of a grant changes the counts of the
// minute of its start, however long ago that was.
func firstCounted(holders []Holding) units.Micros {
	first := units.Micros(math.MaxInt64)
	for i := range holders {
		if holders[i].End != "" {
			first = min(first, holders[i].Granted)
		}
	}
	return first
}

func (k *key) part(from units.Micros) KeyPart {
	p := KeyPart{Key: k.name, Since: k.since}
	for _, h := range k.holders {
		if h.stamp < secondOf(from) {
			continue
		}
		p.Holders = append(p.Holders, h)
		if w := k.waitOf(h.Token); w.Cause != nil {
			p.Waits = append(p.Waits, w)
		}
	}
	countsChanged := min(from-late, firstCounted(p.Holders))
	if k.backdated > from {
		countsChanged = 0
	}
	p.Minutes = k.minutes.since(countsChanged)
	for _, e := range k.skips {
		if e.stamp > from {
			p.Skips = append(p.Skips, *e)
		}
	}
	return p
}

func (p *KeyPart) rows() int { return 1 + len(p.Holders) + len(p.Skips) + len(p.Minutes)/2 }

// totals returns the counts of all keys together.
func (s *Store) totals() minutes {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.all)
}

// snapshot returns everything before a cursor, for one iteration. Unlike a series of calls of Part, it
// ends even if the keys change faster than they are read.
func (s *Store) snapshot() (iter.Seq[any], Cursor) {
	s.mu.Lock()
	defer s.mu.Unlock()
	first := new(s.header())
	first.Minutes, first.Terms = slices.Clone(s.all), slices.Clone(s.leaderships)
	log, names := s.log.clone(), make([]string, 0, len(s.keys))
	for entry := s.recent.Back(); entry != nil; entry = entry.Prev() {
		names = append(names, entry.Value.(*key).name)
	}
	return func(yield func(any) bool) {
		for p := first; yield(p) && len(log)+len(names) > 0; {
			p = &Part{Began: first.Began}
			for ; len(log) > 0 && p.eventCount() < partEvents; log = log[1:] {
				p.addEvent(log[0])
			}
			names = s.addWholeKeys(p, names)
		}
	}, Cursor{Events: s.stamp, Keys: s.stamp}
}

// addWholeKeys adds as many of the keys as fit into a part, and returns the remaining names.
func (s *Store) addWholeKeys(p *Part, names []string) (rest []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for rows := 0; len(names) > 0 && rows < partHoldings; names = names[1:] {
		if k := s.keys[names[0]]; k != nil {
			part := k.part(0)
			s.addKey(p, k, part)
			rows += part.rows()
		}
	}
	return names
}

// Merge adds a part of another node's history. An existing event is only replaced by a better copy.
func (s *Store) Merge(p *Part) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tick(time.Now())
	for _, e := range slices.Concat(p.Events, p.Background, p.Watched) {
		s.mergeEvent(received(e))
	}
	s.trimKeys()
	for _, part := range slices.Concat(p.Keys, p.Clients) {
		s.mergeKey(s.key(part.Key), &part)
	}
	for _, part := range p.WatchedKeys {
		counts := KeyPart{Since: part.Since, Minutes: part.Minutes}
		s.mergeKey(s.keyIn(&s.watched, part.Key), &counts)
	}
	for _, t := range p.Terms {
		s.mergeLeadership(t)
	}
	for i := range p.Minutes {
		s.all.at(p.Minutes[i].row(), dayMinutes).merge(&p.Minutes[i])
	}
	s.mergeLost(p)
	s.pushed, s.bypassed = max(s.pushed, p.Pushed), max(s.bypassed, p.Bypassed)
	s.missed, s.pushedClient = max(s.missed, p.Missed), max(s.pushedClient, p.PushedClient)
	if !p.More { // everything that the other node knows was copied
		s.began = min(s.began, p.Began)
	}
}

func (s *Store) mergeLost(p *Part) {
	s.log.lost[watchedRoom] = max(s.log.lost[watchedRoom], p.WatchedLost)
	if len(p.LostByRoom) != int(watchedRoom) {
		s.log.lose(p.Lost)
		return
	}
	for r, at := range p.LostByRoom {
		s.log.lost[r] = max(s.log.lost[r], at)
	}
}

func (s *Store) mergeKey(k *key, p *KeyPart) {
	before, isNew := k.size(), k.stamp == 0
	news := isNew
	k.since = min(k.since, p.Since)
	for _, h := range p.Holders {
		h.stamp = secondOf(s.stamp)
		news = k.put(h) || news
	}
	for _, w := range p.Waits {
		news = k.explain(w) || news
	}
	for _, e := range p.Skips {
		news = k.skip(received(e), s.stamp) || news
	}
	for i := range p.Minutes {
		m := k.minutes.at(p.Minutes[i].row(), k.mostMinutes())
		was := *m
		m.merge(&p.Minutes[i])
		news = news || *m != was
		if m.WatchedSucceeded+m.WatchedFailed != was.WatchedSucceeded+was.WatchedFailed {
			s.noteCount(k, startOf(m.Minute+1))
		}
	}
	switch {
	case isNew && s.isKeyTooOld(k, k.size()-before):
		s.account(k, before)
		k.stamp = startOf(k.lastMinute() + 1) // evict notes that keys up to this time may be missing
		s.evict(k)
	case news:
		s.changed(k, before)
	}
}

// isKeyTooOld is isTooOld for a copied key that has grown by some bytes. Without it, two nodes that copy each other would
// send the same evicted keys back and forth forever.
func (s *Store) isKeyTooOld(k *key, growth int) bool {
	var victim *key
	switch {
	case k.share != nil && k.share.bytes+growth > k.share.limit:
		victim = k.share.Back().Value.(*key)
	case s.inKeys+growth > s.keyCapacity():
		victim = s.recent.Back().Value.(*key)
	default:
		return false
	}
	isFresh := k.lastMinute()+freshMinutes >= minuteOf(units.UnixMicros(time.Now()))
	return !isFresh && k.lastMinute() <= victim.lastMinute()
}

// lastMinute returns the last minute in which the key has counted anything, or 0.
func (k *key) lastMinute() uint32 {
	if len(k.minutes) == 0 {
		return 0
	}
	return k.minutes[len(k.minutes)-1].Minute
}
