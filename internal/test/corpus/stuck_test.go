package corpus

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

// handlerWait is the wait that the manual recommends for a request handler.
const handlerWait = 200 * ms

// serverChanges has the ways in which another process takes over from the server.
var serverChanges = map[string]func(*stage){
	"restart": func(s *stage) { s.server.restart(2 * time.Second) },
	"failover": func(s *stage) {
		s.spawn(s.server.successor.watch)
		s.sleep(20 * time.Second)
		s.server.failOver(3 * time.Second)
	},
}

// onStage runs a test on a new cluster. It returns the keys of the stuck locks that have alerted.
func onStage(t *testing.T, test func(*testing.T, *stage)) (alerted []string) {
	synctest.Test(t, func(t *testing.T) {
		random := randomFor(1, t.Name())
		played := &world{t: t, server: startServer(t, true), names: newNames(random), ended: make(chan struct{})}
		t.Cleanup(played.end)
		played.noteStuckAlerts(&alerted)
		empty := workload{stories: []story{{play: func(*stage) *truth { return nil }}}}
		stages, _ := empty.setUp(played, undisturbed, random, new(outcome))
		test(t, stages[0])
	})
	return alerted
}

func (s *stage) stuckLocks() stuck.Report { return s.server.current.Load().Stuck.Report() }

// keepAsking makes a pod request a key every other second.
func (p *pod) keepAsking(key string, t terms) {
	s := p.program.stage
	s.spawn(func() {
		for {
			p.hold(key, t, 20*ms)
			s.sleep(2 * time.Second)
		}
	})
}

// rowOf returns the only row of the list, which must name a key and its holder.
func rowOf(t *testing.T, s *stage, key string, holder *pod) row {
	t.Helper()
	rows := slices.DeleteFunc(s.read(s.start).rows, func(r row) bool { return r.Neutral || r.Kind == "outage" })
	if len(rows) != 1 || !rows[0].namesKey(key) || !holder.isIn(rows[0].Summary) || rows[0].page == nil {
		t.Fatalf("want one row with a page that names %s and %s, got %+v", key, holder.host, rows)
	}
	return rows[0]
}

func TestAHungServiceThatFailsAnotherHasARowAndAlerts(t *testing.T) {
	for name, change := range serverChanges {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(t *testing.T, s *stage) {
				hung, key := s.program(1).pick(), s.key()
				g := hung.acquire(key, try)
				s.program(1).pick().keepAsking(key, within(handlerWait))

				s.sleep(8 * time.Second)
				first := rowOf(t, s, key, hung)
				s.sleep(160 * time.Second)
				if got := s.stuckLocks(); !first.Current || len(got.Locks) != 1 || len(got.Alerting()) != 0 {
					t.Fatalf("want a current row without an alert, got %+v and %+v", first, got)
				}
				s.sleep(20 * time.Second)
				alerting := s.stuckLocks().Alerting()
				if len(alerting) != 1 || !strings.HasPrefix(alerting[0].Describe(), hung.name+" has held") {
					t.Fatalf("after 3 minutes: %+v", alerting)
				}

				change(s)
				changed := time.Now()
				for range 60 {
					got := s.stuckLocks()
					isKept := len(got.Alerting()) == 1 && got.Locks[0].AlertsSince.Before(changed)
					if got.IsComplete && !isKept {
						t.Fatalf("after %v: %+v", time.Since(changed), got)
					}
					s.sleep(time.Second)
				}

				g.release()
				s.sleep(2 * time.Second)
				if got := s.stuckLocks(); !got.IsComplete || len(got.Locks) != 0 {
					t.Errorf("after the release: %+v", got)
				}
				s.sleep(20 * time.Minute)
				if last := rowOf(t, s, key, hung); last.Current || s.open(&first) == nil {
					t.Errorf("want a past row that %q still opens, got %+v", first.ID, last)
				}
			})
		})
	}
}

func TestAHungCopyAlertsIfTheOthersRegularlyGotTheKey(t *testing.T) {
	for name, change := range serverChanges {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(t *testing.T, s *stage) {
				app, key := s.program(3), s.key()
				app.pods[1].keepAsking(key, within(handlerWait))
				app.pods[2].keepAsking(key, within(handlerWait))
				s.sleep(time.Minute)
				app.pods[0].acquire(key, within(time.Second))
				s.sleep(2 * time.Minute)
				rowOf(t, s, key, app.pods[0])

				change(s)
				s.sleep(70 * time.Second)
				if got := s.stuckLocks(); len(got.Alerting()) != 1 {
					t.Errorf("got %+v", got)
				}
			})
		})
	}
}

func TestStandbysThatPollNeverAlert(t *testing.T) {
	for _, wait := range []time.Duration{handlerWait, 5 * time.Second} {
		for name, change := range serverChanges {
			t.Run(fmt.Sprint(wait, "/", name), func(t *testing.T) {
				alerted := onStage(t, func(t *testing.T, s *stage) { playElection(t, s, wait, change) })
				if len(alerted) > 0 {
					t.Errorf("alerts for %q", alerted)
				}
			})
		}
	}
}

// playElection lets three candidates poll for a key. Each leads several times, and the last leader crashes.
func playElection(t *testing.T, s *stage, wait time.Duration, changeServer func(*stage)) {
	key, leaders := s.key(), make(chan *grant, 1)
	for i, p := range s.programOn(machines, 3).pods {
		p.name = []string{"ash", "birch", "cedar"}[i] + " scheduler[7]" // the hosts have nothing in common
		s.spawn(func() {
			for ; ; s.sleep(s.about(2 * time.Second)) {
				g := p.acquire(key, within(wait))
				if g == nil {
					continue
				}
				leaders <- g
				for !g.hasEnded() {
					s.sleep(time.Second)
				}
			}
		})
	}
	lead := func(term time.Duration) *grant {
		g := <-leaders
		s.sleep(term)
		if got := s.stuckLocks().Locks; len(got) > 0 && !got[0].MayBeMeant {
			t.Fatalf("got %+v", got)
		}
		return g
	}

	lead(6 * time.Minute).release()
	for range 12 { // as in a few rollouts
		lead(20 * time.Second).release()
	}
	g := lead(4 * time.Minute)
	changeServer(s)
	s.sleep(4 * time.Minute)
	g.abandon(lost)
	lead(6 * time.Minute)
}

func TestOnlyLastingTimeoutsOfOtherWorkAlert(t *testing.T) {
	for name, c := range map[string]struct {
		play   func(s *stage, waiter *pod, key string)
		alerts bool
	}{
		"failed tries":   {play: func(_ *stage, p *pod, key string) { p.keepAsking(key, try) }},
		"hosts of a job": {play: func(_ *stage, p *pod, key string) { p.keepAsking(key, unscheduled(time.Second)) }},
		"one burst": {play: func(_ *stage, p *pod, key string) {
			for range 50 {
				p.hold(key, within(handlerWait), 0)
			}
		}},
		"long waits": {alerts: true, play: func(_ *stage, p *pod, key string) {
			p.keepAsking(key, within(time.Minute))
		}},
		"rare requests": {alerts: true, play: func(s *stage, p *pod, key string) {
			s.every(2*time.Minute, func(time.Time) { p.hold(key, within(handlerWait), 0) })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			alerted := onStage(t, func(_ *testing.T, s *stage) {
				key := s.key()
				s.program(1).pick().acquire(key, unscheduled(0))
				c.play(s, s.program(1).pick(), key)
				s.sleep(7 * time.Minute)
			})
			if hasAlerted := len(alerted) > 0; hasAlerted != c.alerts {
				t.Errorf("got alerts for %q", alerted)
			}
		})
	}
}

func TestAStuckLockKeepsOneCurrentRowBetweenRareRequests(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		key, hung, waiter := s.key(), s.program(1).pick(), s.program(1).pick()
		hung.acquire(key, try)
		s.every(2*time.Minute, func(time.Time) { waiter.hold(key, within(handlerWait), 0) })
		s.sleep(7 * time.Minute)
		for range 20 {
			s.sleep(15 * time.Second)
			if got := rowOf(t, s, key, hung); !got.Current || got.Title != "Stuck lock" {
				t.Fatalf("got %+v", got)
			}
		}
	})
}

func TestALockIsNoLongerStuckWhenNobodyNeedsIt(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		key, waiter := s.key(), s.program(1).pick()
		s.program(1).pick().acquire(key, try)
		waiter.keepAsking(key, within(handlerWait))
		s.sleep(4 * time.Minute)
		waiter.exit()
		for _, want := range []int{1, 0} {
			s.sleep(3 * time.Minute)
			if got := s.stuckLocks(); len(got.Locks) != want {
				t.Errorf("want %d stuck locks, got %+v", want, got)
			}
		}
	})
}
