package history

import (
	"fmt"
	"testing"
	"unsafe"

	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

func TestAFullHistoryOf030OpensWhole(t *testing.T) {
	// The sizes by which a stored history was filled with the events and the keys below. Don't change it.
	const limit, rows, perEvent, perKey = mib, 17, 252 + 1 + 3*16, 320 + 4 + 17*52
	full := Part{Began: 1}
	for i := range units.Micros(limit / 4 / perEvent) {
		full.Events = append(full.Events, Event{At: 1 + i, Kind: events.Timeout, Key: "k"})
	}
	for i := range (limit - limit/4) / perKey {
		k := KeyPart{Key: fmt.Sprintf("%04d", i)}
		for minute := range uint32(rows) {
			k.Minutes = append(k.Minutes, Minute{Minute: minute, Writer: 3, Granted: 1})
		}
		full.Keys = append(full.Keys, k)
	}

	s := New(limit)
	s.Merge(&full)
	if len(s.log.byTime) != len(full.Events) || len(s.keys) != len(full.Keys) {
		t.Errorf("got %d of %d events, and %d of %d keys", len(s.log.byTime), len(full.Events), len(s.keys), len(full.Keys))
	}
	if size := unsafe.Sizeof(Minute{}); size != minuteSize+12 {
		t.Errorf("a minute takes %d bytes", size)
	}
}

// Two full histories never begin with quite the same event.
func TestCopyingAFullHistoryKeepsTheNewestEvents(t *testing.T) {
	const count, missed = 2000, 100
	for _, kind := range []events.Kind{events.Expired, events.Granted} {
		recorded := func(from, to units.Micros) *Store {
			s := New(mib)
			for at := from; at < to; at++ {
				s.Merge(&Part{Events: []Event{{At: 1 + at, Kind: kind, Key: "k"}}})
			}
			return s
		}
		for name, s := range map[string]*Store{"full": recorded(0, count), "new": recorded(count-missed/2, count)} {
			other := recorded(0, count-missed)
			for p := (Part{More: true}); p.More; {
				p = other.Part(p.Next)
				s.Merge(&p)
			}
			if len(other.log.byTime) == count-missed || s.log.byTime[count-missed] == nil {
				t.Errorf("%v, %s: the other history isn't full, or its newest event is missing", kind, name)
			}
			if name == "full" && s.log.byTime[count] == nil {
				t.Errorf("%v: older events have pushed out the newest one", kind)
			}
		}
	}
}

func TestTwoFullHistoriesStopSendingEachOtherKeys(t *testing.T) {
	const count, missed = 4000, 100
	recorded := func(keys uint32) *Store {
		s := New(mib)
		for i := range keys {
			k := KeyPart{Key: fmt.Sprintf("%04d", i), Minutes: []Minute{{Minute: 1 + i/30, Granted: 1}}}
			s.Merge(&Part{Keys: []KeyPart{k}})
		}
		return s
	}
	leader, follower := recorded(count), recorded(count-missed)
	if len(follower.keys) == count-missed {
		t.Fatal("the history isn't full")
	}
	fromLeader, fromFollower := Part{More: true}, Part{More: true}
	for round := 0; fromLeader.More || fromFollower.More; round++ {
		if round > count {
			t.Fatal("the copying doesn't end")
		}
		fromFollower = follower.Part(fromFollower.Next)
		leader.Merge(&fromFollower)
		fromLeader = leader.Part(fromLeader.Next)
		follower.Merge(&fromLeader)
	}
	if newest := fmt.Sprint(count - 1); leader.keys[newest] == nil || follower.keys[newest] == nil {
		t.Error("a node lacks the newest key")
	}
}
