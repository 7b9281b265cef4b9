package history

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
)

// leadership is a time in which a node served, in seconds from the start of a test.
type leadership struct {
	node        string
	from, until units.Micros
}

func (s *Store) served(start time.Time, leaderships []leadership) {
	for _, t := range leaderships {
		s.Served(Term{Node: t.node, From: units.UnixMicros(start) + t.from*1e6, Until: units.UnixMicros(start) + t.until*1e6})
	}
}

func TestOnlyAGrantThatAnOutageEndedIsItsVictim(t *testing.T) {
	const s = time.Second
	var (
		failOver = []leadership{{"a", 0, 100}, {"b", 140, 200}}
		stall    = []leadership{{"a", 0, 100}, {"a", 140, 200}}
		brief    = []leadership{{"a", 0, 100}, {"b", 104, 200}}
		twelve   = []leadership{{"a", 0, 100}, {"b", 112, 200}}
		long     = []leadership{{"a", 0, 100}, {"b", 122, 200}}
		stalled  = []leadership{{"a", 0, 100}, {"a", 122, 200}}
		flapping = []leadership{{"a", 0, 100}, {"b", 140, 143}, {"c", 149, 200}}
		many     = []leadership{{"a", 0, 100}, {"b", 107, 108}, {"c", 114, 200}}
	)
	expiry := func(held, unrenewed time.Duration) events.Event {
		return events.Event{Kind: events.Expired, Held: held, Unrenewed: unrenewed}
	}
	release := func(d events.Details, unrenewed time.Duration) events.Event {
		return events.Event{Kind: events.Released, Held: time.Minute, Unrenewed: unrenewed, Details: &d}
	}
	interrupted, failed := events.Details{Outcome: "interrupted"}, events.Details{Outcome: "failed"}
	stopped := release(interrupted, 6*s)
	stopped.Stopped = true

	// All leases are 30 s. The outage that is to blame always begins at 100 s.
	for name, c := range map[string]struct {
		leaderships []leadership
		at          time.Duration
		end         events.Event
		victim      bool
	}{
		"expired after a fail-over":          {failOver, 165 * s, expiry(60*s, 30*s), true},
		"as 0.3.0 has stored it":             {failOver, 165 * s, expiry(60*s, 0), true},
		"granted just before it":             {failOver, 169 * s, expiry(30*s, 30*s), true},
		"granted after it":                   {failOver, 171 * s, expiry(30*s, 30*s), false},
		"renewed after it":                   {failOver, 180 * s, expiry(60*s, 30*s), false},
		"crashed before it":                  {failOver, 145 * s, expiry(60*s, 30*s), false},
		"expired before it":                  {failOver, 99 * s, expiry(60*s, 30*s), false},
		"too short for the lease":            {brief, 130 * s, expiry(60*s, 30*s), false},
		"a second outage delays the expiry":  {flapping, 175 * s, expiry(30*s, 30*s), true},
		"short outages add up":               {many, 140 * s, expiry(60*s, 30*s), true},
		"expired during a stall":             {stall, 140 * s, expiry(90*s, 45*s), true},
		"crashed before a stall":             {stall, 140 * s, expiry(90*s, 65*s), false},
		"elected again after a stall":        {stall, 165 * s, expiry(60*s, 30*s), true},
		"run gave up":                        {failOver, 141 * s, release(interrupted, 6*s), true},
		"run gave up, and a renewal is late": {failOver, 142 * s, release(interrupted, 2*s), true},
		"run gave up, and had to kill":       {failOver, 150 * s, release(interrupted, 0), true},
		"interrupted long after it":          {failOver, 160 * s, release(interrupted, 5*s), false},
		"a library gave up":                  {failOver, 150 * s, release(failed, 15*s), true},
		"a library had lease left":           {twelve, 113 * s, release(failed, 5*s), false},
		"a library failed as it began":       {long, 123 * s, release(failed, 4*s), false},
		"a library failed in a stall":        {stalled, 123 * s, release(failed, 26*s), false},
		"a library's lease ended in it":      {long, 123 * s, release(failed, 9*s), true},
		"a library's lease ended in a stall": {stalled, 122 * s, release(failed, 29*s), true},
		"a library's renewal is late":        {long, 123 * s, release(failed, 0), true},
		"an operator's stop":                 {failOver, 141 * s, stopped, false},
		"a signal to run":                    {failOver, 141 * s, release(events.Details{Outcome: "interrupted", Signal: 15}, 6*s), false},
		"a signal to the command":            {failOver, 141 * s, release(events.Details{Outcome: "signalled", Signal: 9}, 6*s), false},
		"an exit code":                       {failOver, 141 * s, release(events.Details{Outcome: "failed", ExitCode: 1}, 6*s), false},
		"a time limit":                       {failOver, 141 * s, release(events.Details{Outcome: "timed_out"}, 6*s), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := locks{Store: New(mib)}
			l.served(time.Now(), c.leaderships)
			time.Sleep(c.at)
			c.end.Key, c.end.Token, c.end.Lease, c.end.Unusual = "k", 7, 30*s, true
			l.add(c.end)

			first := l.Outages(0)[0]
			views := []bool{
				first.is(l.Timeline(Query{Key: "k"}).Events[0].Outage),
				first.is(l.Activity(ActivityQuery{To: ago(0), Limit: 1}).Events[0].Outage),
				len(l.Victims(first)) == 1,
			}
			if slices.Contains(views, !c.victim) {
				t.Errorf("%s: the views say %v", name, views)
			}
		})
	}
}

func TestAWatchedRunIsAVictimIfItReportedUntilTheOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, now := New(mib), time.Duration(time.Now().UnixNano())
		s.served(time.Now(), []leadership{{"a", 0, 100}, {"b", 140, 200}})
		run := func(token uint64, e lock.Ending, lastReport time.Duration) lock.Run {
			return lock.Run{Report: lock.Report{Ending: e}, Token: token, Watch: token, End: now + lastReport*time.Second}
		}
		record := &lock.Job{Key: "k", Runs: []lock.Run{run(1, lock.Finished, 99), run(2, lock.Finished, 90), run(3, lock.Failed, 120)}}
		got := s.Causes().Victims(s.Outages(0)[0], []*lock.Job{record})
		if !slices.Equal(got, []Victim{{Key: "k", Token: 1, Watched: true}}) {
			t.Errorf("got %+v", got)
		}
	})
}

func TestTheIDOfAnOutageOutlastsItsCorrection(t *testing.T) {
	s, start := New(mib), time.Now()
	s.served(start, []leadership{{"a", 0, 100}, {"b", 140, 200}, {"c", 203, 300}})
	first, second := s.Outages(0)[0].ID(), s.Outages(0)[1].ID()
	s.served(start, []leadership{{"a", 0, 104}})
	all := s.Outages(0)
	if all[0].ID() == first || FindOutage(all, first) != &all[0] || FindOutage(all, second) != &all[1] {
		t.Errorf("%s and %s are not found in %+v", first, second, all)
	}
	listed := s.Activity(ActivityQuery{View: View{ID: first}, To: 1, Outages: all, Limit: 1}).Events
	if len(listed) != 1 || listed[0].ID() != all[0].ID() {
		t.Errorf("the link to %s shows %+v", first, listed)
	}
	for _, id := range []string{"", "outage-", "outage-5", "5", Outage{From: units.UnixMicros(start) + 250e6}.ID()} {
		if o := FindOutage(all, id); o != nil {
			t.Errorf("%q is %+v", id, o)
		}
	}
}
