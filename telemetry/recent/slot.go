package recent

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/units"
)

// SlotTime is the usual length of a slot.
const SlotTime = 10 * time.Second

// Slot is what only one node could see, in a short time. It never changes once it is stored.
type Slot struct {
	Node     string         `json:"node,omitempty"` // empty on a single server
	From     units.Millis   `json:"from"`
	To       units.Millis   `json:"to"`
	Syncs    Timing         `json:"syncs,omitzero"`
	Commits  Timing         `json:"commits,omitzero"`
	Stall    time.Duration  `json:"stall,omitempty"` // the longest time in which the process didn't run
	Resumed  units.Millis   `json:"resumed,omitempty"`
	Failures []Failure      `json:"failures,omitempty"`
	Open     map[string]int `json:"open,omitempty"` // the connections at its end, of the clients that had the most
	// ShutDown marks a slot without a length, at which the node announced that it stops on purpose.
	ShutDown bool `json:"shut_down,omitempty"`

	stamp int64
}

// Timing adds up durations.
type Timing struct {
	Count   int           `json:"count"`
	Total   time.Duration `json:"total"`
	Longest time.Duration `json:"longest"`
}

func (t *Timing) add(other Timing) {
	t.Count += other.Count
	t.Total += other.Total
	t.Longest = max(t.Longest, other.Longest)
}

// typical returns the mean without the longest duration, or 0 if there are no others.
func (t Timing) typical() time.Duration {
	if t.Count < 2 {
		return 0
	}
	return (t.Total - t.Longest) / time.Duration(t.Count-1)
}

// Slots are sorted by their start.
type Slots []*Slot

// Since returns the slots that ended after a time.
func (all Slots) Since(from units.Millis) Slots {
	return slices.DeleteFunc(slices.Clone(all), func(s *Slot) bool { return s.To <= from })
}

// Until returns the slots that began by a time.
func (all Slots) Until(to units.Millis) Slots {
	return slices.DeleteFunc(slices.Clone(all), func(s *Slot) bool { return s.From > to })
}

func (all Slots) of(node string) Slots {
	return slices.DeleteFunc(slices.Clone(all), func(s *Slot) bool { return s.Node != node })
}

func (all Slots) nodes() (ids []string) {
	for _, s := range all {
		ids = append(ids, s.Node)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
