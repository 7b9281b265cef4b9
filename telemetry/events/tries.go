package events

import (
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

const (
	// tallyTime is how long failed tries are added up before the store gets them.
	tallyTime = time.Second
	// talliesMax is how many combinations of key and client are counted in that time.
	talliesMax = 2048
)

// trier is a client that has tried a key, on any of its connections.
type trier struct{ key, name, host string }

// tallies adds up failed tries. They bypass the ring, so that a client in a loop can't make it drop other events.
type tallies struct {
	index map[trier]int
	list  []Event
}

// add counts a failed try. Beyond talliesMax, it counts it without its key.
func (t *tallies) add(e *service.AcquireEvent) {
	who := trier{e.Key, e.Holder.Name, host(e.Holder)}
	i, known := t.index[who]
	if !known && len(t.list) >= talliesMax {
		who = trier{}
		i, known = t.index[who]
	}
	if !known {
		if t.index == nil {
			t.index = map[trier]int{}
		}
		i = len(t.list)
		t.index[who] = i
		t.list = append(t.list, Event{At: e.At, Kind: FailedTries, Key: who.key, Holder: e.Holder})
	}
	tally := &t.list[i]
	tally.Tries++
	if later := e.At.Sub(tally.At); later > 0 {
		tally.At, tally.Held = e.At, tally.Held+later
	}
}

// countTry counts a failed try, and reports whether the ring can spare the room to show it to the watches too.
func (r *Recorder) countTry(e *service.AcquireEvent) (hasRoom bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.tries.list) == 0 {
		r.triesDue.Reset(tallyTime)
	}
	r.tries.add(e)
	if r.seq-r.delivered < ringMax/2 {
		return true
	}
	for w := range r.watch {
		if w.Key == "" || w.Key == e.Key {
			w.dropped.Add(1)
		}
	}
	return false
}

// storeTries passes the tallies on, and starts new ones.
func (r *Recorder) storeTries() {
	r.mu.Lock()
	list := r.tries.list
	r.tries = tallies{}
	r.mu.Unlock()
	if len(list) > 0 && r.store != nil {
		slices.SortFunc(list, func(a, b Event) int { return a.At.Compare(b.At) })
		r.store(list, 0)
	}
}
