package service

import (
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
)

func TestTheRuleForSharedKeys(t *testing.T) {
	sharers := func(n int, slots uint32) *lock.Grant { return &lock.Grant{Holders: n, Share: lock.Share{Slots: slots}} }
	for _, test := range []struct {
		name     string
		current  *lock.Grant // nil for a free key
		releases int
		lost     bool
		entered  []uint32 // the slots of earlier grants in the entry
		slots    uint32
		full     bool
		want     decision
	}{
		{name: "the first holder needs no room", slots: 3, full: true, want: enterFirst},
		{name: "the second enters with the first", entered: []uint32{3}, slots: 3, want: enterBeside},
		{name: "the second needs room", entered: []uint32{3}, slots: 3, full: true, want: reject},
		{name: "slots don't rise in an entry", entered: []uint32{2}, slots: 3, want: waitForOutcome},
		{name: "the entry takes the last slot", entered: []uint32{2, 2}, slots: 2, want: waitForOutcome},
		{name: "all slots are held", current: sharers(2, 2), slots: 9, want: waitForHolders},
		{name: "a release frees a slot", current: sharers(2, 2), releases: 1, slots: 2, want: enterBeside},
		{name: "a release may make room", current: sharers(2, 2), releases: 1, slots: 2, full: true, want: waitForOutcome},
		{name: "a writer follows the last reader", current: sharers(1, 9), releases: 1, slots: 1, full: true, want: enterFirst},
		{name: "a reader waits for a writer", current: &lock.Grant{}, slots: 9, want: waitForHolders},
		{name: "a lost entry may have added holders", lost: true, slots: 3, want: waitForOutcome},
		{name: "a writer can't join those", lost: true, slots: 1, want: enterFirst},
	} {
		var g lock.Grant
		if test.current != nil {
			g = *test.current
		}
		f := newForecast(&g, test.current != nil, test.releases, test.lost)
		for _, slots := range test.entered {
			f.add(slots)
		}
		if got := f.decide(test.slots, !test.full); got != test.want {
			t.Errorf("%s: got decision %d, want %d", test.name, got, test.want)
		}
	}
}
