package runs

import (
	"fmt"
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
)

func fail(s *Store, key string, from, to uint64) {
	for token := from; token <= to; token++ {
		start(s, key, token)
		s.Ended(ended(key, token, lock.Failed, longOutput), "")
	}
}

func TestTheFirstFailureOfASeriesIsKept(t *testing.T) {
	s := New(limit)
	fail(s, "k", 1, 100)
	s.Ended(ended("k", 101, lock.Succeeded, ""), "")
	fail(s, "k", 102, 1000)
	copied := New(limit)
	copyAll(t, s, copied)
	fail(copied, "k", 1001, 2000)
	if outputOf(s, "k", 102) == "" || outputOf(copied, "k", 102) == "" || outputOf(s, "k", 1) != "" {
		t.Error("want the first failure of the current series, and not that of the earlier one")
	}
}

func TestALinkedRunOutlastsAllOthers(t *testing.T) {
	s := New(limit)
	fail(s, "k", 1, 5)
	s.Keep([]ID{{"k", 3}, {"k", 7}}) // one is known, and one comes later
	flood := func(from uint64) {
		fail(s, "k", from, from+100)
		for i := range uint64(1000) {
			fail(s, fmt.Sprint("other-", i), from+i, from+i)
		}
	}
	flood(6)
	if outputOf(s, "k", 3) == "" || outputOf(s, "k", 7) == "" || outputOf(s, "k", 4) != "" {
		t.Error("want only the linked runs")
	}

	s.Keep([]ID{{"k", 7}})
	flood(2000)
	if outputOf(s, "k", 3) != "" || outputOf(s, "k", 7) == "" {
		t.Error("want only the run that is still linked")
	}
}

func TestLinkedRunsLeaveRoomForNewOnes(t *testing.T) {
	s := New(limit)
	var ids []ID
	for i := range uint64(1000) {
		ids = append(ids, ID{fmt.Sprint(i % 20), i + 1})
	}
	s.Keep(ids)
	for _, id := range ids {
		fail(s, id.Key, id.Token, id.Token)
	}
	p := &s.pools[jobOutputs]
	if p.used > p.limit || p.pinned > p.limit/2 || outputOf(s, "19", 1000) == "" {
		t.Errorf("%d bytes are used and %d pinned of %d, or the last run is missing", p.used, p.pinned, p.limit)
	}
	if s.Keep(nil); p.pinned != 0 {
		t.Errorf("%d bytes stay pinned", p.pinned)
	}
}
