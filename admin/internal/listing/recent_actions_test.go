package listing

import (
	"fmt"
	"testing"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func TestAStopIsClaimedOnlyIfItInterruptedEachRun(t *testing.T) {
	const asked = `: An admin asked the holder to stop. The reason was "why".`
	for _, c := range []struct {
		endings []lock.Ending
		want    string
	}{
		{[]lock.Ending{lock.Interrupted, lock.Interrupted}, "Stopped by an admin" + asked},
		{[]lock.Ending{lock.Succeeded}, "Stop came too late" + asked + " That didn't interrupt j0, whose work ended"},
		{[]lock.Ending{lock.Failed, lock.CutShort}, "Stop came too late" + asked + " That didn't interrupt j0 and j1,"},
		{[]lock.Ending{lock.Interrupted, lock.Succeeded}, "Stop requested" + asked + " That didn't interrupt j1,"},
		{[]lock.Ending{0}, "Stop requested" + asked},
		{[]lock.Ending{lock.Lost}, "Stop requested" + asked},
	} {
		p := newHour()
		p.Jobs = map[string]*jobs.Status{}
		for i, ending := range c.endings {
			key, at := fmt.Sprint("j", i), atSecond(100)
			run := lock.Run{Report: lock.Report{Ending: ending}, Stopped: lock.Stop{Reason: "why", At: at.Duration()}}
			p.Jobs[key] = &jobs.Status{Job: &lock.Job{Key: key, Runs: []lock.Run{run, {}}}}
			p.Events = append(p.Events, history.Event{Kind: events.Action, Key: key, At: at.Micros(), Text: "stop, done: why"})
		}
		wantRows(t, p, c.want)
		if id := rowsOf(p)[0].ID; id != "Stopped by an admin/why" {
			t.Errorf("%v: the ID is %q", c.endings, id)
		}
	}
}
