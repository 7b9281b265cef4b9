package api

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

func TestARunWithoutTheLockIsListedLongAfterItLeftTheRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		unlocked := w.watch("k", 1, wire.Options{Outcome: wire.OutcomeSucceeded, Exit: 24})
		var j jobWithPast
		w.get("/job?key=k", &j)
		if j.EarlierRuns != nil || !j.RunsSince.IsZero() || !j.SkipsSince.IsZero() {
			t.Errorf("nothing was dropped yet: got %+v", j)
		}

		for range 3 * lock.MaxRuns {
			time.Sleep(time.Second)
			c, token := w.startRun("k")
			w.endRun(c, "k", token, wire.Options{Outcome: wire.OutcomeSucceeded})
			w.api.Memory.History.Add([]events.Event{{At: time.Now(), Kind: events.Skipped, Key: "k"}}, 0)
		}
		w.get("/job?key=k", &j)
		if len(j.EarlierRuns) != lock.MaxRuns || !j.RunsSince.Equal(j.Runs[0].Start) || !j.SkipsSince.After(j.RunsSince) {
			t.Fatalf("got %+v", j)
		}
		if first := j.EarlierRuns[0]; first.Token != unlocked || !first.Watched || first.Text != "succeeded with exit code 24" {
			t.Errorf("got %+v", first)
		}
		w.wantAnswerDescribed("/job", "?key=k")

		var past apitypes.Timeline
		w.get("/timeline?key=k&limit=500", &past)
		if !slices.ContainsFunc(past.Events, func(e apitypes.TimelineEvent) bool { return e.Token == unlocked }) {
			t.Error("the key's timeline lacks the run")
		}
	})
}
