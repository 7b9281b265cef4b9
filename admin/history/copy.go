package history

import (
	"sort"
	"time"
)

const (
	// partEvents and partHoldings limit the size of a Part to about 200 KiB.
	partEvents   = 600
	partHoldings = 500
	// late is how long after an event it may still change the counts of its minute, in µs.
	late = 60e6
)

// Cursor says what has been copied from another node. The zero Cursor is the start.
type Cursor struct {
	Events int64 `json:"events"` // µs, by the clock of the other node
	Keys   int64 `json:"keys"`
}

// Part is a part of a node's history that another node copies.
type Part struct {
	Next    Cursor    `json:"next"`
	More    bool      `json:"more"`
	Began   int64     `json:"began"`
	Lost    int64     `json:"lost"`
	Pushed  int64     `json:"pushed"`
	Events  []Event   `json:"events"`
	Keys    []KeyPart `json:"keys"`
	Minutes []Minute  `json:"minutes"`
}

// KeyPart contains the changes of a key.
type KeyPart struct {
	Key     string    `json:"key"`
	Since   int64     `json:"since"`
	Holders []Holding `json:"holders"`
	Minutes []Minute  `json:"minutes"`
}

// Part returns the changes after a cursor, the oldest first.
func (s *Store) Part(from Cursor) Part {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := Part{Next: from, Began: s.began, Lost: s.lost, Pushed: s.pushed, Minutes: s.all.since(from.Events - late)}
	i := sort.Search(len(s.log), func(i int) bool { return s.log[i].stamp > from.Events })
	for ; i < len(s.log); i++ {
		// Events with the same stamp belong to the same part, because the cursor can't separate
		// them.
		if len(p.Events) >= partEvents && s.log[i].stamp != p.Next.Events {
			p.More = true
			break
		}
		p.Events = append(p.Events, *s.log[i])
		p.Next.Events = s.log[i].stamp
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
	for holdings := 0; entry != nil; entry = entry.Prev() {
		k := entry.Value.(*key)
		if holdings >= partHoldings && k.stamp != p.Next.Keys {
			p.More = true
			break
		}
		part := k.part(from.Keys)
		holdings += len(part.Holders) + 1
		p.Keys = append(p.Keys, part)
		p.Next.Keys = k.stamp
	}
	return p
}

func (k *key) part(from int64) KeyPart {
	p := KeyPart{Key: k.name, Since: k.since, Minutes: k.minutes.since(from - late)}
	for _, h := range k.holders {
		if h.stamp >= secondOf(from) {
			p.Holders = append(p.Holders, h)
		}
	}
	return p
}

// Merge adds a part of another node's history. Existing events stay unchanged.
func (s *Store) Merge(p *Part) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tick(time.Now())
	for i := range p.Events {
		if e := p.Events[i]; !s.has(e.At) {
			s.keep(&e)
		}
	}
	for i := range p.Keys {
		s.mergeKey(&p.Keys[i])
	}
	for i := range p.Minutes {
		s.all.at(p.Minutes[i].Minute, dayMinutes).merge(&p.Minutes[i])
	}
	s.lost, s.pushed = max(s.lost, p.Lost), max(s.pushed, p.Pushed)
	if !p.More { // everything that the other node knows was copied
		s.began = min(s.began, p.Began)
	}
}

func (s *Store) mergeKey(p *KeyPart) {
	k := s.key(p.Key)
	before, news := k.size(), false
	k.since = min(k.since, p.Since)
	for _, h := range p.Holders {
		h.stamp = secondOf(s.stamp)
		news = k.put(h) || news
	}
	for i := range p.Minutes {
		m := k.minutes.at(p.Minutes[i].Minute, keyMinutes)
		was := *m
		m.merge(&p.Minutes[i])
		news = news || *m != was
	}
	if news {
		s.changed(k, before)
	}
}
