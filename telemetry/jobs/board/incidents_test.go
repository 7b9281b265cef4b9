package board

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/incidents"
)

func (f *fleet) onlyIncident(key string) *jobs.Incident {
	f.t.Helper()
	past := f.Past(key).Incidents
	if len(past) != 1 {
		f.t.Fatalf("%s has %d incidents, want one", key, len(past))
	}
	return past[0]
}

// changeLeader replaces the board by that of a node with its own store.
func (f *fleet) changeLeader(store *incidents.Store) {
	source := f.source
	source.Incidents, f.facts.Since = store, f.time()
	f.forget()
	f.Board = New(source)
	f.Board.now = f.time
	f.t.Cleanup(f.forget)
}

func copyStore(t *testing.T, from, to *incidents.Store) *incidents.Store {
	rows, _, _ := from.Changes(0)
	data, _ := json.Marshal(rows)
	err := to.Merge(data)
	if err != nil {
		t.Fatal(err)
	}
	return to
}

func TestAnIncidentHasItsStartCauseRunsAndEnd(t *testing.T) {
	f := newFleet(t)
	f.add("sync", everyTen, 1, 1)
	began := f.wall
	f.each("sync", spoil)
	f.want(65*time.Minute, "is failing")
	f.each("sync", repair)
	f.want(10 * time.Minute)

	i := f.onlyIncident("sync@web-1")
	hasTimes := i.Since == began+10*time.Minute && i.Start == i.Since+40*time.Second && i.End == began+70*time.Minute
	if !hasTimes || i.Cause != jobs.Failing || i.EndedBy != jobs.BySuccess || len(i.Runs) != jobs.MaxIncidentRuns {
		t.Fatalf("got %+v", i)
	}
	first, last := i.Runs[0], i.Runs[jobs.MaxIncidentRuns-1]
	if first.Start != i.Since || last.Start != began+time.Hour || last.Ending != lock.Failed || last.Host != "web-1" {
		t.Errorf("got the runs %+v", i.Runs)
	}
	since := f.Past("sync@web-1").Since
	if since != began {
		t.Errorf("the list is complete since %v, want %v", since, began)
	}
}

func TestAnIncidentEndsWithAPauseOrWithItsRecord(t *testing.T) {
	f := newFleet(t)
	f.add("sync", everyTen, 1, 2)
	f.each("sync", spoil)
	f.want(15*time.Minute, "fails on 2 of 2")
	f.pause("sync@web-1", time.Hour)
	f.apply("sync@web-2", lock.Command{Kind: lock.KindForget})
	f.wantOpen()
	for key, want := range map[string]jobs.Closure{"sync@web-1": jobs.ByPause, "sync@web-2": jobs.ByRemoval} {
		got := f.onlyIncident(key)
		if got.EndedBy != want || got.End != f.wall {
			t.Errorf("got %+v, want the end %q", got, want)
		}
	}
}

func TestALateJobKeepsItsIncidentWhileItRuns(t *testing.T) {
	f := newFleet(t)
	f.add("sync", hourly, 1, 1)
	f.each("sync", kill)
	f.want(70*time.Minute, "is late")
	f.start(f.lines[0].job, 0)
	f.want(2 * time.Minute)
	s := f.Look()[0]
	if s.State != jobs.Running || s.Incident == nil {
		t.Fatalf("it is %s, with the incident %+v", s.State, s.Incident)
	}
	f.end(f.lines[0].job, lock.Succeeded)
	f.wantOpen()
}

func TestANewLeaderContinuesTheIncidentsThatItHasCopied(t *testing.T) {
	for _, copiesLate := range []bool{false, true} {
		f := newFleet(t)
		f.add("sync", everyTen, 1, 3)
		f.each("sync", spoil)
		f.want(15*time.Minute, "fails on 3 of 3")
		old, next := f.store, incidents.New()
		want := *f.onlyIncident("sync@web-1")
		f.apply("sync@web-3", lock.Command{Kind: lock.KindForget})

		f.changeLeader(next)
		if copiesLate {
			f.Look()
		}
		copyStore(t, old, next)
		f.want(2 * time.Minute)
		f.wantOpen("fails on 2 of 2")
		got := f.onlyIncident("sync@web-1")
		if got.Start != want.Start || got.Group != want.Group {
			t.Errorf("got %+v, want %+v", got, want)
		}
		got = f.onlyIncident("sync@web-3")
		if got.EndedBy != jobs.ByRemoval {
			t.Errorf("the forgotten job has %+v", got)
		}
	}
}

func TestALeaderWithoutAPastPagesWhatAPauseHadClosed(t *testing.T) {
	f := newFleet(t)
	f.add("sync", hourly, 1, 1)
	f.each("sync", spoil)
	f.want(65*time.Minute, "is failing")
	f.each("sync", kill)
	f.pause("sync@web-1", 70*time.Minute)
	f.want(80 * time.Minute)
	f.changeLeader(incidents.New())
	f.want(time.Minute, `job "sync@web-1"`)
}

func TestAFollowerChangesNoIncident(t *testing.T) {
	f := newFleet(t)
	f.add("sync", everyTen, 1, 1)
	f.add("sweep", everyTen, 2, 2)
	f.each("sync", spoil)
	f.want(15*time.Minute, "is failing")
	f.facts.Follows = true
	stamp := f.store.Stamp()
	f.each("sync", repair)
	f.each("sweep", spoil)
	f.want(2 * time.Hour)
	if f.store.Stamp() != stamp {
		t.Error("it has changed the store")
	}
	f.facts.Follows = false
	f.wantOpen(`job "sweep@web-2" is failing`)
}

func TestAFrequentJobMayFailOnceInAnHour(t *testing.T) {
	failFor := func(f *fleet, d time.Duration) {
		f.each("ping", spoil)
		f.pass(d)
		f.each("ping", repair)
	}
	f := newFleet(t)
	f.add("ping", everyMinute, 1, 1)
	failFor(f, time.Minute)
	f.want(30 * time.Minute)
	failFor(f, time.Minute)
	f.want(30*time.Minute, "is failing")
	failFor(f, time.Minute)
	f.want(time.Hour)
	failFor(f, 2*time.Minute)
	f.want(time.Hour, "is failing")

	failFor(f, time.Minute)
	f.each("ping", kill)
	f.want(time.Minute)
	f.want(2*time.Minute, "ping@web-1")

	f = newFleet(t)
	f.add("ping", everyMinute, 1, 1)
	f.lines[0].alerts.AlertAfter = 1
	failFor(f, time.Minute)
	f.want(time.Minute, "is failing")
}

func TestAWatchedFailureInAPausePagesAtItsEndUnlessASuccessHasFollowed(t *testing.T) {
	for _, hadIncident := range []bool{false, true} {
		f := newFleet(t)
		f.add("a", hourly, 1, 1)
		f.add("b", hourly, 2, 2)
		if hadIncident {
			f.run(f.lines[0].job, lock.Failed)
			f.want(time.Minute, "a@web-1")
		}
		f.pause("a@web-1", 150*time.Minute)
		f.pause("b@web-2", 150*time.Minute)
		f.each("@", spoil)
		f.want(70 * time.Minute)
		f.each("a@", kill)
		f.each("b@", repair)
		f.want(79 * time.Minute)
		f.want(2*time.Minute, "a@web-1")
	}
}

func TestTwoPausesWithoutASuccessBetweenThemPageNobody(t *testing.T) {
	f := newFleet(t)
	f.add("sync", hourly, 1, 1)
	f.each("sync", kill)
	f.pause("sync@web-1", 70*time.Minute)
	f.want(80 * time.Minute)
	f.pause("sync@web-1", 10*time.Minute)
	f.want(40 * time.Minute)
	f.want(10*time.Minute, "is late")
}

func TestAPauseUnderAClockThatWasAheadHidesNoLaterFailure(t *testing.T) {
	f := newFleet(t)
	f.add("sync", hourly, 1, 1)
	ahead := f.wall + 30*day
	late := jobs.Incident{Key: "sync@web-1", Start: ahead, Cause: jobs.Late, State: jobs.Late, Group: jobs.Group{ID: "sync@web-1"}}
	f.store.Put(late.Closed(jobs.ByPause, ahead), ahead)
	f.want(10 * time.Minute)

	f.pause("sync@web-1", 140*time.Minute)
	f.each("sync", spoil)
	f.want(60 * time.Minute)
	f.each("sync", kill)
	f.want(79 * time.Minute)
	f.want(2*time.Minute, "sync@web-1")
}

func TestTheIncidentOfAnOverdueJobCountsFromItsLimit(t *testing.T) {
	f := newFleet(t)
	f.run(&job{key: "sync", overdue: time.Hour}, lock.Succeeded)
	limit := f.wall + time.Hour
	f.wall += day
	f.wantOpen("is overdue")
	got := f.onlyIncident("sync")
	if got.Since != limit || got.Start != f.wall {
		t.Errorf("got %+v, want it since %v", got, limit)
	}
}
