package api

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

func TestAllAnswersNameTheOutageThatEndedARun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		_, expired := w.startRun("expired")
		c, gaveUp := w.startRun("gave-up")
		_, signalled := w.startRun("signalled")
		time.Sleep(10 * time.Second)
		w.api.Memory.History.Served(history.Term{From: 1, Until: units.UnixMicros(time.Now())})
		time.Sleep(45 * time.Second)
		w.api.Memory.History.Served(history.Term{From: units.UnixMicros(time.Now()), Until: units.UnixMicros(time.Now())})
		w.endRun(c, "gave-up", gaveUp, wire.Options{Outcome: wire.OutcomeInterrupted})
		w.endRun(c, "signalled", signalled, wire.Options{Outcome: wire.OutcomeInterrupted, Exit: 15})
		time.Sleep(time.Minute)

		var activity apitypes.Activity
		var list jobs.List
		w.get("/activity?kind=outage", &activity)
		w.get("/jobs?sort=key", &list)
		outage := activity.Entries[0].Event.Outage
		victims := []apitypes.Victim{{Key: "expired", Token: decimal(expired), Client: "web", Run: true}, {Key: "gave-up", Token: decimal(gaveUp), Client: "web", Run: true}}
		if outage.ID != activity.Entries[0].Event.ID || outage.VictimCount != 2 || !slices.Equal(outage.Victims, victims) {
			t.Errorf("got %+v with %+v", outage, outage.OutageVictims)
		}
		if last := list.Rows[2].LastRun; last.LostIn != nil || last.Text != "interrupted by signal 15 before it had finished" {
			t.Errorf("after a signal: %+v", last)
		}

		const cause = ": it could not renew its lease during the outage of 45 s at 2000-01-01 00:00:10 UTC"
		for i, heading := range []string{"lost", "interrupted"} {
			var job jobs.Job
			var run apitypes.RunDetails
			var timeline apitypes.Timeline
			w.get("/job?key="+victims[i].Key, &job)
			w.get("/run?key="+victims[i].Key+"&token="+victims[i].Token, &run)
			w.get("/timeline?key="+victims[i].Key, &timeline)
			for _, r := range []*jobs.Run{&run.Run, job.LastRun, job.LastFailure, &job.Runs[0], list.Rows[i].LastRun} {
				if r.Text != heading+cause || *r.LostIn != (jobs.Outage{ID: outage.ID, From: int64(outage.From), To: int64(outage.To)}) {
					t.Errorf("got %+v", r)
				}
			}
			if job.Text != heading+cause || list.Rows[i].Text != job.Text || run.Outage.ID != outage.ID || timeline.Events[0].Outage.ID != outage.ID {
				t.Errorf("got %q, %+v and %+v", job.Text, run.Outage, timeline.Events[0])
			}
		}

		d := readDescription(t)
		var got any
		w.get("/activity", &got)
		for _, fault := range d.check("/activity", d.Paths["/activity"]["get"].Responses["200"].Content["application/json"].Schema, got) {
			t.Error(fault)
		}
	})
}

func TestALostLockCountsOnceAndARepeatedReleaseNever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		c, released := w.startRun("released")
		_, expired := w.startRun("expired")
		w.service.Release(c, "released", released)
		w.service.Release(c, "released", released)
		w.endRun(c, "released", released, wire.Options{})
		time.Sleep(2 * time.Minute)
		w.service.Renew(c, "expired", expired, time.Minute)
		w.service.Release(c, "expired", expired)
		time.Sleep(time.Second)

		var activity apitypes.Activity
		var timeline apitypes.Timeline
		w.get("/activity?kind=lost", &activity)
		w.get("/timeline", &timeline)
		if activity.Counts[history.TopicLost] != 1 || activity.Entries[0].Event.Key != "expired" || timeline.Totals.Expired != 1 {
			t.Errorf("got %+v and %+v", activity.Entries, timeline.Totals)
		}
	})
}

func TestAMissedRunHasTheDecidedCauseOfItsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		asked := time.Duration(time.Now().UnixNano())
		missed := lock.Run{Report: lock.Report{Ending: lock.Missed}, Holder: "web", Start: asked, End: asked + time.Minute, PeriodEnd: asked + time.Minute}
		var records []*lock.Job
		for _, key := range []string{"unknown", "holder", "outage"} {
			records = append(records, &lock.Job{Key: key, Runs: []lock.Run{missed}})
		}
		w.api.Locks = storedJobs{Locks: w.api.Locks, records: records}
		timeOut := func(key string, waited time.Duration, cause events.Cause) {
			w.api.Memory.History.Add([]events.Event{{At: time.Now(), Kind: events.Timeout, Key: key, Waited: waited, Cause: &cause, Unusual: true}}, 0)
		}
		time.Sleep(time.Minute)
		timeOut("holder", time.Minute, events.Cause{Kind: events.CauseHolder, Client: "reindex", Token: 5})
		timeOut("outage", time.Minute, events.Cause{Kind: events.CauseNoLeader})
		time.Sleep(time.Minute)
		timeOut("unknown", time.Minute, events.Cause{Kind: events.CauseNoLeader}) // of the next period

		for key, want := range map[string][2]string{
			"unknown": {"missed: the lock was held by web when the job was started", "web"},
			"holder":  {"missed: reindex held the lock", "reindex"},
			"outage":  {"missed: " + (&events.Cause{Kind: events.CauseNoLeader}).Text(), ""},
		} {
			var job jobs.Job
			w.get("/job?key="+key, &job)
			if r := job.Runs[0]; r.Text != want[0] || r.Behind != want[1] || !strings.HasPrefix(job.Text, want[0]) {
				t.Errorf("%s: got %q and %+v", key, job.Text, r)
			}
		}
	})
}
