package limits

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestALimitIsReachedUntilTheWindowAfterItsLastRefusalEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Record
		expect := func(want ...string) {
			t.Helper()
			got := strings.Fields(r.Reached())
			if !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		expect()
		r.Note(Jobs)
		r.Note(Connections)
		time.Sleep(Window - time.Second)
		expect(Connections, Jobs)
		r.Note(Jobs)
		time.Sleep(time.Second)
		expect(Jobs)
		time.Sleep(Window)
		expect()

		totals := r.Totals()
		if totals[Jobs] != 2 || totals[Connections] != 1 || len(totals) != len(All()) {
			t.Errorf("got the totals %v", totals)
		}
	})
}

func TestALimitThatOnlyDelaysIsReachedWhenItsBurstLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Record
		refuseFor := func(d time.Duration, want string) {
			t.Helper()
			for range d / time.Second {
				r.Note(Handshakes)
				time.Sleep(time.Second)
			}
			if r.Reached() != want {
				t.Errorf("got %q, want %q", r.Reached(), want)
			}
		}
		refuseFor(BurstTime, Burst(Handshakes))
		time.Sleep(calmTime)
		refuseFor(BurstTime, Burst(Handshakes))
		refuseFor(time.Second, Handshakes)
		time.Sleep(calmTime)
		refuseFor(time.Second, Handshakes)
		time.Sleep(Window)
		refuseFor(0, "")
	})
}
