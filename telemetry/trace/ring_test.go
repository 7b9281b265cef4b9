package trace

import (
	"slices"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
)

func TestOrdinaryTracesNeverPushOutFailures(t *testing.T) {
	ring := newRing(func(list []*Trace, q *request) []*Trace { return append(list, &Trace{Key: q.key}) })
	failures := []request{
		{key: "expiry", end: service.End{Expired: true}},
		{key: "timeout", acquire: &service.AcquireEvent{Result: service.AcquireTimedOut, Wait: time.Millisecond}},
		{key: "loss", late: &service.LateRequest{}},
		{key: "rejection", acquire: &service.AcquireEvent{Result: service.AcquireBusy, Refused: service.RefusedKeys}},
		{key: "failed run", run: &lock.Run{Report: lock.Report{Ending: lock.Failed}}},
	}
	ring.add(failures)
	for _, q := range []request{
		{key: "release"},
		{key: "grant", acquire: &service.AcquireEvent{Result: service.AcquireGranted}},
		{key: "long wait", acquire: &service.AcquireEvent{Result: service.AcquireGranted, Waited: time.Minute}},
		{key: "failed try", acquire: &service.AcquireEvent{Result: service.AcquireTimedOut}},
		{key: "success", run: &lock.Run{Report: lock.Report{Ending: lock.Succeeded}}},
	} {
		ring.add(slices.Repeat([]request{q}, recentMax))
	}

	var got []string
	for _, kept := range ring.Recent() {
		got = append(got, kept.Key)
	}
	got = slices.Compact(got)
	if want := []string{"success", "long wait", "failed run", "rejection", "loss", "timeout", "expiry"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
