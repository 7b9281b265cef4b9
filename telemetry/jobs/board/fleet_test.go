package board

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// fleet is machines whose cron starts watched lines, and a pager that follows the groups.
type fleet struct {
	*server
	t     *testing.T
	lines []*line
	open  map[string]bool // the IDs that the pager has
	pages []string        // headlines, since the last call of want
}

type line struct {
	*job
	dead, fails bool
}

func newFleet(t *testing.T) *fleet { return &fleet{server: newServer(t), t: t} }

var everyMinute, everyTen, hourly, nightly = ticksOf("* * * * *"), ticksOf("*/10 * * * *"), ticksOf("@hourly"), ticksOf("0 4 * * *")

// add gives the machines from first to last a line, which runs once at once.
func (f *fleet) add(name string, ticks *plan, first, last int) {
	for i := first; i <= last; i++ {
		host := fmt.Sprint("web-", i)
		l := &line{job: &job{key: name + "@" + host, host: host, ticks: ticks, lateAfter: 5 * time.Minute, watched: true}}
		f.lines = append(f.lines, l)
		f.run(l.job, lock.Succeeded)
	}
}

func (f *fleet) run(j *job, e lock.Ending) {
	f.start(j, 0)
	f.end(j, e)
}

// each changes the lines whose key, followed by a space, contains a text.
func (f *fleet) each(text string, change func(*line)) {
	for _, l := range f.lines {
		if strings.Contains(l.key+" ", text) {
			change(l)
		}
	}
}

func kill(l *line)   { l.dead = true }
func spoil(l *line)  { l.fails = true }
func repair(l *line) { l.dead, l.fails = false, false }

func (f *fleet) pause(key string, d time.Duration) {
	f.apply(key, lock.Command{Kind: lock.KindPause, Cooldown: d, Cause: &lock.Cause{By: "ann"}})
}

// pass lets whole minutes pass. Cron starts its lines one second after a full minute.
func (f *fleet) pass(d time.Duration) {
	for range d / time.Minute {
		for range 3 {
			f.look()
			f.wall += 20 * time.Second
		}
		f.table.Apply(&lock.Entry{Epoch: 1, Commands: []lock.Command{{Kind: lock.KindOverdue, Wall: f.wall}}}, &lock.Outcome{})
		for _, l := range f.lines {
			isTick := f.time().Sub(f.periodAt(l.ticks, f.wall).Tick) < time.Minute
			switch {
			case !isTick || l.dead:
			case l.fails:
				f.run(l.job, lock.Failed)
			default:
				f.run(l.job, lock.Succeeded)
			}
		}
	}
	f.look()
}

func (f *fleet) look() {
	list, open := f.Look(), map[string]bool{}
	for _, group := range jobs.IncidentGroups(list) {
		open[group.ID] = true
		if !f.open[group.ID] {
			f.pages = append(f.pages, group.Headline(list))
		}
		for _, s := range group.Jobs {
			if s.Incident.Group != group.Jobs[0].Incident.Group || s.Prefix != group.Prefix || group.ID == "" {
				f.t.Fatalf("%s is in the group %+v, and others are in %+v", s.Key, s.Incident.Group, group.Group)
			}
		}
	}
	f.open = open
}

// want lets time pass, and expects one new incident for each text.
func (f *fleet) want(d time.Duration, texts ...string) {
	f.t.Helper()
	f.pass(d)
	if !slices.EqualFunc(f.pages, texts, strings.Contains) {
		f.t.Fatalf("the pages are %q, want %q", f.pages, texts)
	}
	f.pages = nil
}

// wantOpen expects one open incident for each text, the latest first.
func (f *fleet) wantOpen(texts ...string) {
	f.t.Helper()
	var got []string
	for _, group := range jobs.IncidentGroups(f.Look()) {
		got = append(got, group.Headline(f.Look()))
	}
	if !slices.EqualFunc(got, texts, strings.Contains) {
		f.t.Fatalf("open are %q, want %q", got, texts)
	}
}
