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
