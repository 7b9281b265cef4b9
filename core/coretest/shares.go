package coretest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// randomShare returns the options of a writer, a semaphore or a reader.
func randomShare(random *rand.Rand) wire.Options {
	return wire.Options{Slots: pick(random, []uint64{1, 2, 2, 3, 3, wire.Unlimited, wire.Unlimited}), Note: fmt.Sprint(random.Uint32())}
}

func (o *Operation) slots() uint64 { return max(1, o.options.Slots) }
func (g *Grant) slots() uint64     { return max(1, uint64(g.share.Slots)) }

// fits reports whether a key has room for another holder. It doesn't use lock.Fits, which is under test.
func fits[H interface{ slots() uint64 }](holders []H, slots uint64) bool {
	for _, h := range holders {
		slots = min(slots, h.slots())
	}
	return uint64(len(holders)) < slots
}

// tenure is the time in which a client believes that it holds a key: from the answer until it sends the release or
// its lease has expired. It counts the lease from when it sent the acquire or the last successful renewal.
type tenure struct {
	*Operation
	until time.Duration
}

// tenures returns the tenures of each key, by their start.
func tenures(operations []Operation) map[string][]tenure {
	released, renewed := map[uint64]time.Duration{}, map[uint64]time.Duration{}
	for i := range operations {
		switch o := &operations[i]; {
		case o.acquire():
		case o.Outcome == Renewed:
			renewed[o.Token] = max(renewed[o.Token], o.call.at+o.Lease)
		case !o.renewal():
			if at, ok := released[o.Token]; !ok || o.call.at < at {
				released[o.Token] = o.call.at
			}
		}
	}
	keys := map[string][]tenure{}
	for i := range operations {
		o := &operations[i]
		until := max(o.call.at+o.Lease, renewed[o.Token])
		if at, ok := released[o.Token]; ok {
			until = min(until, at)
		}
		if o.Outcome == Granted && o.end.at < until {
			keys[o.Key] = append(keys[o.Key], tenure{o, until})
		}
	}
	for _, list := range keys {
		slices.SortFunc(list, func(a, b tenure) int { return cmp.Compare(a.end.seq, b.end.seq) })
	}
	return keys
}

// checkExclusion checks that no more clients believe that they hold a key than each of them allows, and that
// an exclusive holder has a greater token than all before it.
func checkExclusion(operations []Operation) error {
	for _, list := range tenures(operations) {
		var holders []tenure
		var highest uint64
		for _, next := range list {
			holders = slices.DeleteFunc(holders, func(h tenure) bool { return h.until <= next.end.at })
			if !fits(holders, next.slots()) {
				return fmt.Errorf("too many clients hold the key:\n%v\n%v", holders, next)
			}
			if next.slots() == 1 && next.Token <= highest {
				return fmt.Errorf("an exclusive holder follows token %d: %v", highest, next)
			}
			holders, highest = append(holders, next), max(highest, next.Token)
		}
	}
	return nil
}
