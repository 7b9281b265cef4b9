package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/jobs/board"
)

// fixedBoard is a board whose incidents a test decides.
type fixedBoard struct {
	storedJobs
	list []*jobs.Status
	past jobs.Past
}

func (b *fixedBoard) Look() []*jobs.Status  { return b.list }
func (b *fixedBoard) Past(string) jobs.Past { return b.past }

func (w *world) fixBoard() *fixedBoard {
	b := &fixedBoard{storedJobs: storedJobs{Locks: w.api.Locks}}
	w.api.Locks, w.api.Board = b, b
	return b
}

// withoutIncidents fixes the jobs as they are now, but without their incidents.
func (w *world) withoutIncidents() {
	records := w.api.Locks.Jobs()
	b := w.fixBoard()
	b.records, b.list = records, board.Of(records, jobs.Leader{})
	for _, s := range b.list {
		s.Incident = nil
	}
}

// add adds a job whose last run has ended a minute ago. A key with "@" is watched. The zero group means no incident.
func (b *fixedBoard) add(key string, ending lock.Ending, group jobs.Group) *jobs.Status {
	now := time.Duration(time.Now().UnixNano())
	line, machine, isWatched := strings.Cut(key, "@")
	run := lock.Run{Report: lock.Report{Ending: ending, Code: 2}, Token: 7, Holder: "db-1", Start: now - time.Hour, End: now - time.Minute}
	record := &lock.Job{Key: key, Created: now - 2*time.Hour, OnlyWatched: isWatched, Runs: []lock.Run{run}}
	if ending == lock.Failed {
		record.LastFailure = run
	}

	s := new(*board.Of([]*lock.Job{record}, jobs.Leader{})[0])
	s.Incident = nil
	if isWatched {
		s.Site = jobs.Site{Machine: machine, Line: line}
	}
	if group.ID != "" {
		s.Incident = &jobs.Incident{Key: key, Start: run.End, Since: run.Start, Cause: jobs.Failing, State: jobs.Failing, Group: group}
	}
	b.records, b.list = append(b.records, record), append(b.list, s)
	return s
}

func headlines(f *apitypes.Attention) (list []string) {
	for _, c := range f.Items {
		list = append(list, c.Headline)
	}
	return list
}

// wantAnswerDescribed checks the answer to a request against openapi.yaml.
func (w *world) wantAnswerDescribed(path, query string) {
	d := readDescription(w.t)
	var got any
	w.get(path+query, &got)
	for _, fault := range d.check(path, d.Paths[path]["get"].Responses["200"].Content["application/json"].Schema, got) {
		w.t.Error(fault)
	}
}

func TestAttentionHasOneItemForEachIncidentOfThePager(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		b := w.fixBoard()
		for i := range 490 {
			b.add(fmt.Sprintf("sync@web-%03d", i), lock.Failed, jobs.Group{ID: "line", Kind: jobs.FailingLine, Name: "sync", Paged: 2})
		}
		lastHeard := time.Duration(time.Now().UnixNano())
		for _, key := range []string{"sync@db&1", "clean@db&1"} {
			b.add(key, lock.Succeeded, jobs.Group{ID: "machine", Kind: jobs.SilentMachine, Name: "db&1", Paged: 1}).Incident.Heard = lastHeard
		}
		b.add("backup", lock.Failed, jobs.Group{ID: "backup"})

		f := w.attention()
		want := []string{`job "backup" is failing`, `"sync" fails on 490 of 491 hosts`, "host db&1 is silent: 2 jobs are late"}
		if !slices.Equal(headlines(f), want) || *f.Causes != (apitypes.CauseCounts{Incidents: 3, Jobs: 493}) {
			t.Fatalf("got %q and %+v", headlines(f), f.Causes)
		}
		line, machine := f.Items[1], f.Items[2]
		const failure = "failed with exit code 2 (on web-000, web-001, web-002, web-003, web-004 and 485 more)"
		if line.Lines[0].Message != failure || line.Links[0].Page != "jobs?line=sync" || time.Since(line.Incident.Since) != time.Hour {
			t.Errorf("got %+v", line)
		}
		if machine.Links[0].Page != "jobs?machine=db%261" || machine.Commands[2].Command != "ticketing jobs forget --machine 'db&1'" {
			t.Errorf("got %+v", machine)
		}
		w.node.state.Role = "single"
		w.wantAnswerDescribed("/overview", "")
	})
}

func TestAnOpenIncidentIsShownAlthoughItsJobsStateIsGood(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		w.setNamespaces("billing/", "shop/")
		w.fixBoard().add("shop/import", lock.Finished, jobs.Group{ID: "shop/import"})
		var o apitypes.Overview
		err := json.Unmarshal(w.asTeam(billing, "/overview", "").Body.Bytes(), &o)
		if err != nil {
			t.Fatal(err)
		}

		w.wantItems(o.Attention, "failing shop/import")
		w.wantItems(o.Team.Attention)
		if o.Health.Jobs != nil || !o.Attention.Items[0].Severe || o.Team.Attention.Causes.Incidents != 0 {
			t.Errorf("got %+v, %+v and for another team %+v", o.Health.Jobs, o.Attention.Items[0], o.Team.Attention.Causes)
		}
	})
}

func TestNoKindOfIncidentPushesOutAnother(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		b := w.fixBoard()
		for i := range maxIncidents {
			line := fmt.Sprintf("line-%d", i)
			group := jobs.Group{ID: line, Kind: jobs.FailingLine, Name: line, Paged: time.Hour}
			b.add(line+"@a", lock.Failed, group)
			b.add(line+"@b", lock.Failed, group)
		}
		b.add("lone@a", lock.Failed, jobs.Group{ID: "lone@a"})
		b.add("backup", lock.Failed, jobs.Group{ID: "backup"})

		f := w.attention()
		first, lone, last := f.Items[0], f.Items[1+itemsPerTurn], f.Items[len(f.Items)-1]
		if first.Key != "backup" || lone.Key != "lone@a" || last.Label != "2 more" || f.Causes.Incidents != maxIncidents+2 {
			t.Errorf("got %q, %+v and %+v", headlines(f), last, f.Causes)
		}
	})
}

func TestOfBadJobsWithoutAnIncidentFiveAreListedAndTheRestCounted(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		b := w.fixBoard()
		for i := range 300 {
			b.add(fmt.Sprintf("a-sync@web-%03d", i), lock.Failed, jobs.Group{})
		}
		for _, key := range []string{"b@db", "c@db", "d@db", "locked-1", "locked-2", "lone@mail"} {
			b.add(key, lock.Failed, jobs.Group{})
		}

		f := w.attention()
		w.wantItems(f, "failing locked-1", "failing locked-2",
			"failing a-sync@web-000", "failing a-sync@web-001", "failing a-sync@web-002", "301 more")
		isLoud := func(c apitypes.Concern) bool { return c.Severe || c.Incident != nil }
		if slices.ContainsFunc(f.Items, isLoud) || *f.Causes != (apitypes.CauseCounts{Others: 306}) {
			t.Errorf("got %+v and %+v", f.Items, f.Causes)
		}
	})
}

func TestAJobListsItsIncidentsAndLinksOnlyToKeptRuns(t *testing.T) {
	inCalmWorld(t, func(t *testing.T, w *world) {
		b, group := w.fixBoard(), jobs.Group{ID: "line", Kind: jobs.FailingLine, Name: "sync"}
		b.add("sync@b", lock.Failed, group)
		s := b.add("sync@a", lock.Failed, group)
		s.Incident.Runs = []jobs.IncidentRun{{Token: 5, Start: time.Hour, Ending: lock.Failed, Code: 3}, {Token: 7, Ending: lock.Failed}}
		ended := &jobs.Incident{Start: time.Second, End: time.Minute, EndedBy: jobs.ByPause, Cause: jobs.Late}
		b.past = jobs.Past{Incidents: []*jobs.Incident{s.Incident, ended}, Since: s.Created - time.Hour}

		j := w.jobNamed("sync@a")
		open, earlier := j.Incidents[0], j.Incidents[1]
		if open.Group.Text != `"sync" fails on 2 of 2 hosts` || open.Group.Line != "sync" || !open.End.IsZero() {
			t.Errorf("got %+v in %+v", open, open.Group)
		}
		if open.Runs[0].Text != "failed with exit code 3" || open.Runs[0].Token != "" || open.Runs[1].Token != "7" {
			t.Errorf("got %+v", open.Runs)
		}
		if earlier.EndedBy != "paused" || earlier.Cause != "late" || earlier.Group != nil {
			t.Errorf("got %+v", earlier)
		}
		if !j.IncidentsSince.Equal(j.Created) {
			t.Errorf("the list claims to be complete since %v, but the job is known since %v", j.IncidentsSince, j.Created)
		}
		w.wantAnswerDescribed("/job", "?key=sync@a")
	})
}
