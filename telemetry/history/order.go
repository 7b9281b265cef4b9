package history

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// orderGrants corrects the times of grants, so that none begins before the ends that made room for it.
//
// The start of a quick grant is derived from its end and its length, which the lock table measures by a clock of its
// own. So it can be slightly before the previous release. The clocks of two leaders differ too. The tokens have the
// true order.
func orderGrants(all []Event) {
	var list []*Event
	for i := range all {
		if all[i].isOfGrant() && all[i].Kind != events.CooldownEnded {
			list = append(list, &all[i])
		}
	}
	slices.SortFunc(list, func(a, b *Event) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Token, b.Token), cmp.Compare(rank(b.Kind), rank(a.Kind)))
	})

	var earliest units.Micros // no later grant of the key begins before this
	var ends []units.Micros   // of its shared grants that lasted beyond earliest, sorted
	for i, e := range list {
		if i == 0 || e.Key != list[i-1].Key {
			earliest, ends = 0, ends[:0]
		}
		slots := int64(max(1, e.Details.For(e.Kind).Slots))
		if e.Kind == events.Granted && int64(len(ends)) >= slots {
			earliest = max(earliest, ends[int64(len(ends))-slots])
		}
		e.At = max(e.At, earliest)

		at, _ := slices.BinarySearch(ends, e.At)
		if e.Kind == events.Granted || slots == 1 {
			earliest, ends = e.At, ends[at:]
		} else {
			ends = slices.Insert(ends, at, e.At)
		}
	}
}
