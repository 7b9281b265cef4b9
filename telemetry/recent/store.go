package recent

import (
	"cmp"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/safedecode"
	"github.com/ticketing-io/ticketing/internal/base/units"
)

const (
	// TableName is the name under which nodes ask each other for their Store.
	TableName = "vitals"
	// Kept is how long a Store keeps a slot.
	Kept = time.Hour
	// maxSlots is enough for seven nodes.
	maxSlots = 7 * int(Kept/SlotTime)
	// partSlots is how many slots are sent at once.
	partSlots = 100
)

// Store has the slots of all nodes. It is a statefile.Table that is copied, but not saved. The zero value is empty.
type Store struct {
	mu    sync.Mutex
	slots []*Slot // in the order of their stamps
	known map[slotID]bool
	stamp int64
}

type slotID struct {
	node string
	from units.Millis
}

// Add stores the slots that are new, and drops the old ones.
func (s *Store) Add(slots ...Slot) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.known == nil {
		s.known = map[slotID]bool{}
	}
	now := time.Now()
	oldest := units.UnixMillis(now.Add(-Kept))
	for _, slot := range slots {
		id := slotID{slot.Node, slot.From}
		if s.known[id] || slot.To < oldest {
			continue
		}
		s.stamp = max(s.stamp+1, now.UnixMicro())
		slot.stamp, s.known[id] = s.stamp, true
		s.slots = append(s.slots, &slot)
	}

	for len(s.slots) > 0 && (len(s.slots) > maxSlots || s.slots[0].To < oldest) {
		delete(s.known, slotID{s.slots[0].Node, s.slots[0].From})
		s.slots[0] = nil
		s.slots = s.slots[1:]
	}
}

// Slots returns the slots of the last hour.
func (s *Store) Slots() Slots {
	s.mu.Lock()
	all := Slots(slices.Clone(s.slots))
	s.mu.Unlock()
	slices.SortFunc(all, func(a, b *Slot) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Node, b.Node)) })
	return all.Since(units.UnixMillis(time.Now().Add(-Kept)))
}

// Stamp implements statefile.Table.
func (s *Store) Stamp() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stamp
}

// Changes implements statefile.Table.
func (s *Store) Changes(after int64) (rows any, next int64, more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	first, _ := slices.BinarySearchFunc(s.slots, after+1, func(slot *Slot, stamp int64) int { return cmp.Compare(slot.stamp, stamp) })
	end := min(first+partSlots, len(s.slots))
	if first == end {
		return nil, after, false
	}
	return slices.Clone(s.slots[first:end]), s.slots[end-1].stamp, end < len(s.slots)
}

// Merge implements statefile.Table.
func (s *Store) Merge(rows json.RawMessage) error {
	var slots []Slot
	err := safedecode.Records.JSON(rows, &slots)
	if err != nil {
		return err
	}
	s.Add(slots...)
	return nil
}
