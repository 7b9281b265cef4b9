package requests

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/base/scope"
)

func (l *leader) recent() []Change {
	changes, _ := l.Recent(time.Now().Add(-15*time.Minute), scope.Scope{})
	return changes
}

// burstEvery returns one second of steady locks, with some failed tries at each multiple of a period.
func (l *leader) burstEvery(period time.Duration, failures int) func() {
	return func() {
		l.lock(podA, "k", ms)
		isDue := time.Since(time.Now().Truncate(period)) < time.Second
		for i := 0; isDue && i < failures; i++ {
			l.fail(podA, "k", "export")
		}
	}
}

func TestFailuresThatBeginToRecurAreOneChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(10*time.Minute, l.burstEvery(time.Minute, 0))
		began := time.Now().UnixMilli()
		during(8*time.Minute, l.burstEvery(time.Minute, 10))
		if got := l.recent(); len(got) != 1 || got[0].From != began || got[0].Count != 80 || got[0].Holder != "export" {
			t.Errorf("got %+v", got)
		}
	})
}

func TestTriesThatFailOnAScheduleAreNoNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		during(61*time.Minute, l.burstEvery(15*time.Minute, 10))
		if got := l.recent(); len(got) > 0 {
			t.Errorf("got %+v", got)
		}
		during(15*time.Minute, l.burstEvery(15*time.Minute, 30))
		if got := l.recent(); len(got) != 1 || got[0].Count != 30 {
			t.Errorf("with more failures than an hour ago: got %+v", got)
		}
	})
}

func TestLeasesThatAlwaysRunOutAreNoChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, start := newLeader(t), time.Now()
		during(2*time.Minute, func() { l.Expired(&service.LeaseEvent{Key: "k", End: service.End{Held: time.Second}}) })
		if r := l.since(start, ""); len(r.Changes) > 0 || r.Total.Expired != 120 {
			t.Errorf("got %d expiries and %+v", r.Total.Expired, r.Changes)
		}
	})
}

func TestAStepThatHasJustBegunIsNoChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeader(t)
		batch := func() {
			for range 200 {
				l.fail(podA, "k", podB)
			}
		}
		during(2*time.Minute, batch)
		time.Sleep(300 * ms)
		batch()
		if got := l.recent(); len(got) > 0 {
			t.Errorf("just after a batch: got %+v", got)
		}
		time.Sleep(700 * ms)
		during(9*time.Second, batch)
		time.Sleep(450 * ms)
		if got := l.recent(); len(got) > 0 {
			t.Errorf("just before a batch: got %+v", got)
		}
	})
}

func TestAFewShortHoldsAreNoBaseline(t *testing.T) {
	const programs = 1000
	random, alarms := rand.New(rand.NewPCG(1, 2)), 0
	for range programs {
		holds := make([]ratio, 2*leadSteps)
		for i := range holds {
			holds[i] = ratio{1e6 * random.ExpFloat64(), 1}
		}
		for _, e := range episodesOf(holdFigure, holds) {
			if e.end > leadSteps && e.end-e.first >= 3 {
				alarms++
				break
			}
		}
	}
	if alarms > programs/100 {
		t.Errorf("%d of %d steady programs have a lasting change", alarms, programs)
	}
}

func TestSlowCommitsSayThatTheyIncludeWaiting(t *testing.T) {
	f := finding{figure: commitFigure, episode: episode{ratio: ratio{272e3, 1}, usual: 4e3}}
	want := "Committing a grant, including the wait for earlier commits, took 272 ms on average, up from 4 ms."
	if got := f.text(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
