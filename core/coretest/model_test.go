package coretest

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// Many waiters return after an outage, and are granted in another order than they asked.
func TestModelDecidesALongQueue(t *testing.T) {
	for _, repeats := range []bool{false, true} {
		var h *History
		synctest.Test(t, func(*testing.T) {
			h = NewHistory()
			waiters := make([]Operation, 64)
			for i := range waiters {
				waiters[i].Lease = time.Second
				h.Begin(&waiters[i])
			}
			time.Sleep(time.Minute)
			for i := range waiters {
				token := uint64(i + 1)
				if repeats {
					token = min(token, 63)
				}
				h.End(&waiters[len(waiters)-1-i], Granted, token)
				release := &Operation{Token: token}
				h.Begin(release)
				h.End(release, Released, token)
			}
		})
		if err := CheckModel(h.Operations()); (err != nil) != repeats || repeats && !strings.Contains(err.Error(), "not linearizable") {
			t.Errorf("repeated token %t: got %v", repeats, err)
		}
	}
}

func TestModelAllowsAsManyHoldersAsTheSmallestSlots(t *testing.T) {
	for _, c := range []struct {
		slots   []uint64
		pause   time.Duration // after each grant, whose lease is a minute
		renewed bool          // the first grant, at the end
		legal   bool
	}{
		{slots: []uint64{3, 9, 3}, legal: true},
		{slots: []uint64{1, 9}},
		{slots: []uint64{9, 1}},
		{slots: []uint64{9, 2, 9}},
		{slots: []uint64{2, 2, 2}, pause: 40 * time.Second, legal: true},
		{slots: []uint64{2, 2, 2}, pause: 40 * time.Second, renewed: true},
	} {
		var h *History
		synctest.Test(t, func(*testing.T) {
			h = NewHistory()
			for i, slots := range c.slots {
				o := &Operation{Lease: time.Minute}
				o.options.Slots = slots
				h.Begin(o)
				h.End(o, Granted, uint64(i+1))
				time.Sleep(c.pause)
			}
			if o := (&Operation{Token: 1, Lease: time.Minute}); c.renewed {
				h.Begin(o)
				h.End(o, Renewed, 1)
			}
		})
		if model, clients := CheckModel(h.Operations()), checkExclusion(h.Operations()); (model == nil) != c.legal || (clients == nil) != c.legal {
			t.Errorf("%+v: got %v and %v", c, model, clients)
		}
	}
}
