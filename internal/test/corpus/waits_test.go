package corpus

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/core/wire"
)

// currentRows returns the rows that are current, except for the server's outages.
func (s *stage) currentRows() []row {
	return slices.DeleteFunc(s.read(s.start).rows, func(r row) bool { return !r.Current || r.Kind == "outage" })
}

// wantRow returns the only current row, which must have a title and some texts.
func wantRow(t *testing.T, s *stage, title string, texts ...string) row {
	t.Helper()
	rows := s.currentRows()
	if len(rows) != 1 || rows[0].Title != title {
		t.Fatalf("want one row %q, got %+v", title, rows)
	}
	for _, text := range texts {
		if !strings.Contains(rows[0].text(), text) {
			t.Errorf("%q is missing in: %s", text, rows[0].text())
		}
	}
	return rows[0]
}

func wantAlerts(t *testing.T, got []string, want ...string) {
	t.Helper()
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("got alerts for %q, want %q", got, want)
	}
}

func TestAHungOrderHasARowAndAlertsIfTheOtherCopyGetsOtherOrders(t *testing.T) {
	for earlierOrders, title := range map[int]string{0: "Timeouts behind one hold", 5: "Stuck lock"} {
		t.Run(title, func(t *testing.T) {
			alerted := onStage(t, func(t *testing.T, s *stage) {
				app := s.program(2)
				for i := range earlierOrders {
					app.pods[1].hold(fmt.Sprint("order:", i), within(handlerWait), 14*ms)
				}
				app.pods[0].acquire("order:4711", within(handlerWait))
				app.pods[1].keepAsking("order:4711", within(handlerWait))
				for _, pause := range []time.Duration{10 * time.Second, 4 * time.Minute} {
					s.sleep(pause)
					got := wantRow(t, s, title, "order:4711", app.pods[0].host)
					if got.Neutral || strings.Count(got.text(), " requests") > 1 {
						t.Errorf("want a problem with one count, got %+v", got)
					}
				}
			})
			if earlierOrders == 0 {
				wantAlerts(t, alerted)
			} else {
				wantAlerts(t, alerted, "order:4711")
			}
		})
	}
}

func TestACopyThatGetsOtherOrdersOnlyLaterAlertsToo(t *testing.T) {
	alerted := onStage(t, func(_ *testing.T, s *stage) {
		app := s.program(2)
		app.pods[0].acquire("order:4711", try)
		app.pods[1].keepAsking("order:4711", within(handlerWait))
		s.every(20*time.Second, func(time.Time) { app.pods[1].hold("order:"+s.number(), within(handlerWait), 14*ms) })
		s.sleep(4 * time.Minute)
	})
	wantAlerts(t, alerted, "order:4711")
}

func TestSeveralStuckKeysOfOnePatternAreNamedWithTheirHolders(t *testing.T) {
	for name, programs := range map[string]int{"two keys of one holder": 1, "three holders": 3} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(t *testing.T, s *stage) {
				var named []string
				var grants []*grant
				waiter, holder := s.program(1).pick(), s.program(1).pick()
				for i := range max(2, programs) {
					if programs > 1 {
						holder = s.program(1).pick()
					}
					key := fmt.Sprint("doc:4", i)
					grants, named = append(grants, holder.acquire(key, try)), append(named, key, holder.host)
					waiter.keepAsking(key, within(100*ms))
				}
				s.sleep(30 * time.Second)
				during := wantRow(t, s, "Stuck lock", named...)

				for _, g := range grants {
					g.release()
				}
				s.sleep(5 * time.Minute)
				for _, r := range append(s.read(s.start).rows, during) {
					if strings.Contains(r.text()+r.page.whole, "wait limit of only") {
						t.Errorf("the victims are blamed: %s", r.text())
					}
				}
			})
		})
	}
}

// crossLocks lets two pods acquire the keys a and b in opposite order, without naming the lock that they hold.
func crossLocks(s *stage, first terms) (app *program, grants [2]*grant) {
	app = s.program(2)
	grants = [2]*grant{app.pods[0].acquire("a", first), app.pods[1].acquire("b", first)}
	s.spawn(func() { app.pods[0].hold("b", within(forever), ms) })
	s.spawn(func() { app.pods[1].hold("a", within(forever), ms) })
	return app, grants
}

func TestADeadlockOfHandlesOrReadLocksWarnsAfterThreeMinutes(t *testing.T) {
	for name, c := range map[string]struct {
		first  terms
		change string
	}{"handles": {try, "failover"}, "read locks": {try.shared(), "restart"}} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(t *testing.T, s *stage) {
				app, grants := crossLocks(s, c.first)
				s.sleep(170 * time.Second)
				if len(s.currentRows()) == 0 || s.stuckLocks().Alerting() != nil {
					t.Fatalf("want rows without an alert, got %+v and %+v", s.currentRows(), s.stuckLocks())
				}
				s.sleep(15 * time.Second)
				wantRow(t, s, "Possible deadlock", `holds "a" and waits for "b"`, app.pods[0].host, app.pods[1].host)
				_, answer := s.server.ask("reader", http.MethodGet, "/overview", "")
				var overview struct{ Health struct{ State string } }
				if err := json.Unmarshal(answer, &overview); err != nil || overview.Health.State != "healthy" {
					t.Errorf("got %+v and %v", overview, err)
				}
				if got := s.server.locks().Deadlocks(); got != nil {
					t.Errorf("it counts as a deadlock: %v", got)
				}

				serverChanges[c.change](s)
				changed := time.Now()
				for range 40 {
					got := s.stuckLocks()
					isKept := len(got.Alerting()) == 2 && got.Locks[0].AlertsSince.Before(changed)
					if got.IsComplete && !isKept {
						t.Fatalf("after %v: %+v", time.Since(changed), got)
					}
					s.sleep(time.Second)
				}
				grants[0].release()
				s.sleep(2 * time.Second)
				if got := s.stuckLocks(); !got.IsComplete || got.Locks != nil {
					t.Errorf("after the release: %+v", got)
				}
			})
		})
	}
}

func TestARowNamesTheHolderAtTheEndOfAChain(t *testing.T) {
	onStage(t, func(t *testing.T, s *stage) {
		hung := s.program(1).pick()
		hung.acquire("third", try)
		for _, keys := range [][2]string{{"second", "third"}, {"first", "second"}} {
			p := s.program(1).pick()
			p.acquire(keys[0], try)
			s.spawn(func() { p.acquire(keys[1], within(forever)) })
		}
		s.program(1).pick().keepAsking("first", within(handlerWait))
		s.sleep(time.Minute)
		rows := s.currentRows()
		at := slices.IndexFunc(rows, func(r row) bool { return r.Title == "Stuck lock" })
		if at < 0 || !strings.Contains(rows[at].text(), hung.host) || !strings.Contains(rows[at].text(), "third") {
			t.Errorf("want the stuck lock with %s, got %+v", hung.host, rows)
		}
	})
}

func TestRequestsBehindAReservationHaveANeutralRow(t *testing.T) {
	for name, wait := range map[string]time.Duration{"timeouts": 2 * time.Second, "a long wait": time.Hour} {
		t.Run(name, func(t *testing.T) {
			alerted := onStage(t, func(t *testing.T, s *stage) {
				pipeline := s.program(1).pick()
				g := pipeline.acquire("deploy", try)
				g.stopRenewing(gotNoAnswer)
				g.send(func(locks *service.Service, session *service.Session, id uint64) {
					locks.RenewWith(session, id, "deploy", g.token, &wire.Fields{Reserve: time.Hour})
				})
				g.leaseEnd = time.Now().Add(time.Hour)
				s.program(1).pick().keepAsking("deploy", within(wait))
				s.sleep(5 * time.Minute)
				if got := wantRow(t, s, "Reserved lock", "deploy", pipeline.host); !got.Neutral {
					t.Errorf("got %+v", got)
				}

				g.release()
				s.sleep(time.Minute)
				if got := s.read(s.start).rows; slices.ContainsFunc(got, func(r row) bool { return !r.Neutral }) {
					t.Errorf("after the release: %+v", got)
				}
			})
			wantAlerts(t, alerted)
		})
	}
}

func TestAnElectionWithoutANoteHasARowThatSaysHowToMarkIt(t *testing.T) {
	for name, wait := range map[string]time.Duration{"waiting": forever, "polling": handlerWait} {
		t.Run(name, func(t *testing.T) {
			alerted := onStage(t, func(t *testing.T, s *stage) {
				app := s.program(3)
				app.pods[0].acquire("leader", try)
				app.pods[1].keepAsking("leader", within(wait))
				app.pods[2].keepAsking("leader", within(wait))
				s.sleep(10 * time.Minute)
				rows := s.currentRows()
				if len(rows) != 1 || !strings.Contains(rows[0].text(), "without a time limit and with a note") {
					t.Errorf("got %+v", rows)
				}
			})
			wantAlerts(t, alerted)
		})
	}
}

func TestWorkersThatTakeTurnsForAnHourNeverAlert(t *testing.T) {
	alerted := onStage(t, func(_ *testing.T, s *stage) {
		for _, p := range s.program(4).pods {
			for _, key := range []string{"import", "export"} { // in two tasks, so each process often holds and waits
				s.spawn(func() {
					for {
						p.hold(key, within(forever), s.about(90*time.Second))
					}
				})
			}
		}
		s.sleep(time.Hour)
	})
	wantAlerts(t, alerted)
}

func TestAPoolOfStandbysHasNoRowAndNeverAlerts(t *testing.T) {
	alerted := onStage(t, func(t *testing.T, s *stage) {
		pool := s.program(12)
		for i, p := range pool.pods {
			p.acquire(fmt.Sprint("partition:", i), standby)
		}
		for i, p := range pool.pods {
			for other := 1; other < len(pool.pods); other++ {
				s.spawn(func() { p.acquire(fmt.Sprint("partition:", (i+other)%len(pool.pods)), standby) })
			}
		}
		s.sleep(10 * time.Minute)
		if got := s.read(s.start).rows; len(got) > 0 {
			t.Errorf("got %+v", got)
		}
	})
	wantAlerts(t, alerted)
}

func TestElectionsWithNumberedKeysThatPollNeverAlert(t *testing.T) {
	alerted := onStage(t, func(_ *testing.T, s *stage) {
		pool := s.programOn(machines, 2)
		lead := func(p *pod, term time.Duration) {
			for i := range 4 {
				s.spawn(func() { p.hold(fmt.Sprint("shard:", i), within(time.Second), term) })
			}
			s.sleep(term + time.Second)
		}
		lead(pool.pods[0], time.Minute)
		lead(pool.pods[1], time.Second) // until the rollout reaches it
		for i := range 5 {
			pool.pods[0].acquire(fmt.Sprint("shard:", i), try)
			pool.pods[1].keepAsking(fmt.Sprint("shard:", i), within(handlerWait))
		}
		s.sleep(10 * time.Minute)
	})
	wantAlerts(t, alerted)
}
