package service

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/contention"
	"github.com/ticketing-io/ticketing/core/wire"
)

// why describes a cause, such as "holder reindex 22s".
func why(c WaitCause) string {
	if c.Kind == "" {
		return "unknown"
	}
	if c.Holder.Name == "" {
		return fmt.Sprint(c.Kind, " ", c.Explains)
	}
	return fmt.Sprint(c.Kind, " ", c.Holder.Name, " ", c.Explains)
}

// wantCauses compares the causes of the waiters of "k".
func (w *world) wantCauses(want ...string) {
	w.t.Helper()
	queue, _ := w.s.Queue("k", 0, 100)
	var got []string
	for i := range queue {
		got = append(got, why(queue[i].Cause))
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Errorf("at %v: got the causes %q, want %q", w.s.clock.read(), got, want)
	}
}

func TestALongHoldExplainsTheWaitsOfAWholeQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rec recorder
		w := newWorld(t, DefaultLimits(), &rec)
		w.named("reindex").acquire(1, "k", 0, time.Minute)
		c := w.named("checkout")
		const waiters = 200
		for i := range uint64(waiters) {
			c.acquire(2+i, "k", 4*time.Minute, time.Minute)
		}
		w.sleep(22 * time.Second)
		for token := range uint64(waiters) {
			c.release("k", token+1)
			w.sleep(200 * time.Millisecond)
		}

		for i := range uint64(waiters) {
			queued := time.Duration(i) * 200 * time.Millisecond
			want := "holder reindex 22s"
			if queued >= 22*time.Second {
				want = fmt.Sprint("queue ", 22*time.Second+queued)
			}
			if got := why(rec.acquires[2+i].Cause); got != want {
				t.Fatalf("waiter %d: got %q, want %q", i+1, got, want)
			}
		}
	})
}

func TestOnlyASlowReaderIsACauseOfItsOwn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		quick, slow := w.named("quick"), w.named("slow")
		quick.send(1, "k", slots(5, 0))
		slow.send(2, "k", slots(5, 0))
		w.named("writer").acquire(3, "k", time.Minute, time.Second)
		w.sleep(2 * time.Second)
		w.wantCauses("queue 2s")
		quick.release("k", 1)
		w.sleep(3 * time.Second)
		w.wantCauses("holder slow 4s")
	})
}

func TestAWaitWithoutAMainCauseSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		a := w.named("a")
		a.claim(1, 1, wire.Fields{Options: wire.Options{Job: true}})
		w.named("b").claim(2, 1, waitADay)
		w.sleep(2 * time.Second)
		a.cool(1, time.Minute)
		w.sleep(3 * time.Second)
		w.wantCauses("cooldown a 3s")
		w.s.Pause("k", time.Hour, "ada", "a test", func(error) {})
		w.sleep(3 * time.Second)
		w.wantCauses("mixed 0s")
		w.sleep(3 * time.Second)
		w.wantCauses("pause 6s")
	})
}

func TestAllAttemptsOfAClaimAreOneWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		a := w.named("reindex")
		a.acquire(1, "k", 0, time.Minute)
		w.named("restock").acquire(2, "k", time.Minute, time.Minute)
		poller := w.named("checkout")
		poller.claim(3, 1, waitADay)
		w.sleep(10 * time.Second)
		poller.claim(3, 2, wire.Fields{Wait: time.Hour, Waited: 10 * time.Second})
		w.sleep(10 * time.Second)
		a.release("k", 1)
		poller.leave()
		w.sleep(time.Second)
		w.named("checkout").claim(3, 3, wire.Fields{Wait: time.Hour, Waited: 21 * time.Second})
		w.sleep(2 * time.Second)
		w.wantCauses("holder reindex 20s")
	})
}

func TestAWaitThroughAChangeOfLeader(t *testing.T) {
	for _, c := range []struct {
		name                 string
		waited, held, outage time.Duration // before the old leader was lost, and after that
		want                 string
	}{
		{"a short hold", 300 * time.Millisecond, 400 * time.Millisecond, 11 * time.Second, "no_leader 11.1s"},
		{"a long hold", 20 * time.Second, 30 * time.Second, 2 * time.Second, "holder restock 20.2s"},
		{"earlier holders that only the old leader saw", 20 * time.Second, time.Second, 2 * time.Second, "unknown"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newLeader(t, DefaultLimits(), nil)
				w.named("restock").acquire(1, "k", 0, time.Hour)
				w.commitAll()
				w.sleep(c.held)
				w.commitAll()
				lastServed := time.Now()
				w.changeState(false, func() { w.s.Follow("") })
				w.sleep(c.outage)
				w.s.Lead("self")
				w.s.AttendContention(lastServed)
				w.sleep(100 * time.Millisecond)
				w.named("checkout").claim(2, 2, wire.Fields{Wait: time.Hour, Waited: c.waited + c.outage + 100*time.Millisecond})
				w.sleep(200 * time.Millisecond)
				w.wantCauses(c.want)
			})
		})
	}
}

func TestAFrozenServerIsNotTheFaultOfAHolder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		w.named("a").acquire(1, "k", 0, time.Minute)
		w.named("b").acquire(2, "k", time.Minute, time.Minute)
		w.sleep(time.Second)
		w.s.AttendContention(time.Time{})
		w.sleep(39 * time.Second)
		w.wantCauses("no_leader 39s")
		w.wantCharges(map[string]string{"holder a>b k": "1s", "election >b k": "39s"})
	})
}

func TestTheProfileAndTheViewsAgreeOnStandbys(t *testing.T) {
	run, job := oncePer(time.Hour), wire.Fields{Options: wire.Options{Job: true}}
	election := wire.Fields{Options: wire.Options{Job: true, WarnAfter: wire.MaxWarnAfter}}
	for _, c := range []struct {
		name           string
		holder, waiter wire.Fields
		after          time.Duration
		waiters        int
		want           bool
	}{
		{"one line on ten machines", run, run, 0, 9, true},
		{"a job with a cooldown on two machines", job, job, 0, 1, true},
		{"a long queue of such runs", job, job, 0, 9, false},
		{"such a run behind a plain holder of the same name", wire.Fields{}, job, 0, 1, false},
		{"an election with many candidates", election, election, 0, 20, true},
		{"a candidate behind a leader without the function", wire.Fields{}, election, 0, 1, true},
		{"a run behind a plain holder", wire.Fields{}, run, 0, 1, false},
		{"a run behind that of an earlier period", run, wire.Fields{}, time.Hour, 1, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, DefaultLimits(), nil)
				w.s.durable = true
				fresh := func(x wire.Fields) wire.Fields {
					if x.Period != 0 || c.after > 0 {
						x = oncePer(time.Hour)
					}
					x.Wait, x.Lease = time.Hour, 2*time.Hour
					return x
				}
				w.named("web-0 backup").send(1, "k", fresh(c.holder))
				w.s.Renew(w.open().session, "k", 1, 2*time.Hour)
				w.sleep(c.after)
				for i := range c.waiters {
					w.named(fmt.Sprintf("web-%d backup", i+1)).send(uint64(2+i), "k", fresh(c.waiter))
				}
				w.sleep(time.Second)

				queue, _ := w.s.Queue("k", 0, 100)
				if len(queue) != c.waiters || queue[0].Standby != c.want || w.s.Key("k").OnlyStandbys != c.want {
					t.Errorf("got %+v, want the standby %v", queue, c.want)
				}
				rows := 0
				w.s.CollectContention(func(b *contention.Batch, _ time.Duration) {
					for _, r := range b.Rows {
						rows++
						if r.Standby != c.want {
							t.Errorf("the profile has %+v", r)
						}
					}
				})
				if rows != c.waiters {
					t.Errorf("the profile has %d rows", rows)
				}
			})
		})
	}
}

// A new leader parks the acquires that waited for its election before its profile has looked up the outage.
func TestAWaiterThatReturnsAtOnceIsChargedTheOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newLeader(t, DefaultLimits(), nil)
		w.named("restock").acquire(1, "k", 0, time.Hour)
		w.commitAll()
		w.sleep(30 * time.Second)
		w.commitAll()
		lastServed := time.Now()
		w.changeState(false, func() { w.s.Follow("") })
		w.sleep(20 * time.Second)
		w.s.Lead("self")
		w.named("checkout").claim(2, 2, wire.Fields{Wait: time.Hour, Waited: 21 * time.Second})
		w.wantCauses("unknown")
		w.s.AttendContention(lastServed)
		w.sleep(time.Second)
		w.wantCauses("no_leader 20s")
	})
}

func TestRunsThatOtherWorkHeldUpAreNoStandbys(t *testing.T) {
	for holder, isRun := range map[string]bool{"web-0 backup": false, "web-0 backup-v2": true} {
		synctest.Test(t, func(t *testing.T) {
			var rec recorder
			w := newWorld(t, DefaultLimits(), &rec)
			w.s.durable = true
			job := wire.Fields{Options: wire.Options{Job: true}, Wait: time.Hour}
			c := w.named(holder)
			c.send(1, "k", wire.Fields{Options: wire.Options{Job: isRun}})
			const waiters = 3
			for i := range uint64(waiters) {
				w.named(fmt.Sprintf("web-%d backup", i+1)).send(2+i, "k", job)
			}
			w.sleep(5 * time.Second)
			for token := range uint64(waiters) {
				c.release("k", token+1)
				w.sleep(200 * time.Millisecond)
			}

			for i := range uint64(waiters) {
				e := rec.acquires[2+i]
				if why(e.Cause) != "holder "+holder+" 5s" || e.StoodBy != isRun {
					t.Errorf("waiter %d behind %s: got %q, and the standby %v", i+1, holder, why(e.Cause), e.StoodBy)
				}
			}
		})
	}
}

func TestAFullSemaphoreIsNoQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, DefaultLimits(), nil)
		for owner := range uint64(4) {
			w.named("worker").send(owner+1, "k", slots(3, time.Minute))
		}
		w.sleep(2 * time.Second)
		queue, _ := w.s.Queue("k", 0, 1)
		if got := queue[0].Cause.String(); got != "all 3 slots were in use" {
			t.Errorf("got %q", got)
		}
	})
}

func TestASlowCommitIsNotTheHoldersFault(t *testing.T) {
	for _, waitsFirst := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			var rec recorder
			w := newSlowWorld(t, DefaultLimits(), &rec)
			holder, waiter := w.named("holder"), w.named("waiter")
			w.sleep(time.Second)
			holder.acquire(1, "k", 0, time.Minute)
			w.sleep(400 * time.Millisecond)
			w.commitAll()
			if waitsFirst {
				waiter.acquire(2, "k", time.Minute, time.Minute)
			}
			w.sleep(80 * time.Millisecond)
			holder.release("k", rec.acquires[1].Token)
			if !waitsFirst {
				waiter.acquire(2, "k", time.Minute, time.Minute)
			}
			w.sleep(400 * time.Millisecond)
			w.commitAll()
			for owner := range uint64(2) {
				if got := why(rec.acquires[owner+1].Cause); got != "commit 400ms" {
					t.Errorf("acquire %d, waiting before the release: %v: got %q", owner+1, waitsFirst, got)
				}
			}
		})
	}
}

func TestAReadersWaitNamesTheWriterAheadOfIt(t *testing.T) {
	for writing, want := range map[time.Duration]string{
		time.Second:      "report held the lock, and the writer import was queued ahead",
		30 * time.Second: "import held the lock",
	} {
		synctest.Test(t, func(t *testing.T) {
			var rec recorder
			w := newWorld(t, DefaultLimits(), &rec)
			report, writer := w.named("report"), w.named("import")
			report.send(1, "k", slots(wire.Unlimited, 0))
			writer.acquire(2, "k", time.Minute, time.Minute)
			w.named("page").send(3, "k", slots(wire.Unlimited, time.Minute))
			w.sleep(5 * time.Second)
			report.release("k", 1)
			w.sleep(writing)
			writer.release("k", 2)
			if got := rec.acquires[3].Cause.String(); got != want || rec.acquires[2].Cause.Writer != "" {
				t.Errorf("got %q, want %q; the writer got %q", got, want, rec.acquires[2].Cause)
			}
		})
	}
}
