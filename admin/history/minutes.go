package history

import (
	"cmp"
	"math"
	"slices"

	"github.com/ticketing-io/ticketing/admin/events"
)

const (
	// dayMinutes is how many minutes are kept for all keys together: slightly more than a day.
	dayMinutes = 24*60 + 5
	// keyMinutes is how many minutes are kept for one key. Only those with events count.
	keyMinutes = 32
)

// Minute has the counts of one minute.
type Minute struct {
	Minute   uint32 `json:"minute"` // number of the minute since 1970
	Granted  uint32 `json:"granted,omitempty"`
	Released uint32 `json:"released,omitempty"`
	Expired  uint32 `json:"expired,omitempty"`
	Timeout  uint32 `json:"timeout,omitempty"`
	Busy     uint32 `json:"busy,omitempty"`
	Rejected uint32 `json:"rejected,omitempty"`
	MaxWait  uint32 `json:"max_wait,omitempty"` // ms; at most 49 days
	Kept     uint32 `json:"kept,omitempty"`     // unusual events that were stored
}

// minuteOf returns the number of the minute of a Unix time in µs.
func minuteOf(at int64) uint32 { return uint32(at / 60e6) }

// count counts an event. Grants are counted when they end (Store.add).
func (m *Minute) count(e *events.Event) {
	switch e.Kind {
	case events.Released, events.Forced:
		m.Released++
	case events.Expired:
		m.Expired++
	case events.Timeout:
		if e.Unusual { // attempts with wait 0 don't count
			m.Timeout++
		}
	case events.Busy:
		m.Busy++
	case events.Rejected:
		m.Rejected++
	}
	m.MaxWait = max(m.MaxWait, uint32(min(e.Waited.Milliseconds(), math.MaxUint32)))
}

// merge combines the counts with those of another node. Both saw the same events or a part of them,
// so the greater count is right.
func (m *Minute) merge(o *Minute) {
	m.Granted, m.Released, m.Expired = max(m.Granted, o.Granted), max(m.Released, o.Released), max(m.Expired, o.Expired)
	m.Timeout, m.Busy, m.MaxWait, m.Kept = max(m.Timeout, o.Timeout), max(m.Busy, o.Busy), max(m.MaxWait, o.MaxWait), max(m.Kept, o.Kept)
	m.Rejected = max(m.Rejected, o.Rejected)
}

// minutes is sorted. Minutes can be missing.
type minutes []Minute

// find returns the counts of a minute, which are zero if it is missing.
func (m minutes) find(minute uint32) (_ Minute, found bool) {
	if at, found := slices.BinarySearchFunc(m, minute, func(m Minute, n uint32) int { return cmp.Compare(m.Minute, n) }); found {
		return m[at], true
	}
	return Minute{Minute: minute}, false
}

// granted counts a grant if its minute is still kept.
func (m minutes) granted(minute uint32) {
	for i := len(m) - 1; i >= 0 && m[i].Minute >= minute; i-- {
		if m[i].Minute == minute {
			m[i].Granted++
		}
	}
}

// at returns a minute and adds it if it is missing. At the limit, it replaces the oldest minute. A
// minute that is older than all kept ones is not stored.
func (m *minutes) at(minute uint32, most int) *Minute {
	list := *m
	i := len(list)
	for i > 0 && list[i-1].Minute > minute {
		i--
	}
	if i > 0 && list[i-1].Minute == minute {
		return &list[i-1]
	}
	if len(list) < most {
		*m = slices.Insert(list, i, Minute{Minute: minute})
		return &(*m)[i]
	}
	if i == 0 {
		return &Minute{}
	}
	copy(list, list[1:i])
	list[i-1] = Minute{Minute: minute}
	return &list[i-1]
}
