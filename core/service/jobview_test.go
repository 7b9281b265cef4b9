package service

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const fiveMinutes = "*/5 * * * *"

// sendTwice sends a claim and its resend, and checks that all answers have a tick. It returns the last answer.
func (m *machine) sendTwice(x wire.Fields, tick time.Duration) (last Answer) {
	m.w.t.Helper()
	m.sent++
	for x.Attempt = 1; x.Attempt <= 2; x.Attempt++ {
		m.send(m.sent, "k", x)
		m.w.commitAll()
		for _, got := range m.take() {
			last = got.Answer
			hasTick := last.Outcome == Granted || last.Outcome == Queued
			if hasTick && last.Ext.Tick != at(tick) {
				m.w.t.Errorf("attempt %d: got the tick %v, want %v", x.Attempt, time.UnixMilli(int64(last.Ext.Tick)), tick)
			}
		}
	}
	return last
}

// The first attempt is in the record when the second arrives, which could make that one seem early for the next tick.
func TestTheResendOfADelayedStartKeepsItsTick(t *testing.T) {
	const schedule, period, delay = fiveMinutes, 5 * time.Minute, 280 * time.Second
	t.Run("granted", func(t *testing.T) {
		withMachines(t, func(w *world, a, b *machine) {
			w.pass(delay)
			a.report(a.sendTwice(unattended(schedule), 0).Token, wire.OutcomeSucceeded, 0)
			a.answer(Released)
			w.pass(period - delay)
			b.succeed(unattended(schedule))
			w.pass(delay)
			a.ask(unattended(schedule), Skipped) // its machine had not yet asked for this tick
		})
	})
	t.Run("granted to a machine that the record doesn't list", func(t *testing.T) {
		withMachines(t, func(w *world, _, _ *machine) {
			w.pass(delay)
			nameless := w.machine(" 3")
			if got := nameless.sendTwice(unattended(schedule), 0); got.Outcome != Granted || got.Ext.PeriodEnd != at(period) {
				t.Errorf("got %+v", got)
			}
		})
	})
	t.Run("waiting", func(t *testing.T) {
		withMachines(t, func(w *world, a, b *machine) {
			a.succeed(unattended(schedule))
			w.pass(period + delay)
			b.ask(unattended(schedule), Granted)
			x := unattended(schedule)
			x.Wait = time.Minute
			if got := a.sendTwice(x, period); got.Outcome != Queued {
				t.Errorf("got %+v", got)
			}
		})
	})
}

func TestADelayedWatchedRunKeepsTheTickOfItsFirstReport(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		w.pass(280 * time.Second)
		run := a.begin(unattended("*/5 * * * *"))
		for _, outcome := range []uint64{0, 0, wire.OutcomeSucceeded} {
			if got := run.tell(outcome).Ext; got.Tick != at(0) {
				t.Errorf("outcome %d: got the tick %v", outcome, time.UnixMilli(int64(got.Tick)))
			}
			w.pass(5 * time.Second)
		}
		w.pass(10 * time.Second)
		if got := a.succeed(unattended("*/5 * * * *")).Tick; got != at(5*time.Minute) {
			t.Errorf("the next start got the tick %v", time.UnixMilli(int64(got)))
		}
	})
}

// tickOfAttempt sends an attempt of a claim, and returns the tick of its answer. Attempt 0 is that of a stateless client.
func (m *machine) tickOfAttempt(claim byte, attempt uint64, x wire.Fields) time.Duration {
	m.w.t.Helper()
	x.Claim, x.Attempt, x.Clock = wire.Claim{0, 0, claim}, attempt, at(time.Since(midnight))
	m.sent++
	go func() {
		m.w.s.Acquire(m.session, Acquire{Key: "k", Owner: m.sent, Wait: x.Wait, Lease: 10 * time.Second, Ext: &x, Stateless: attempt == 0})
		m.Flush()
	}()
	synctest.Wait()
	m.w.commitAll()
	for _, got := range m.take() {
		if got.Owner == m.sent {
			return time.UnixMilli(int64(got.Ext.Tick)).Sub(midnight)
		}
	}
	m.w.t.Fatalf("claim %d, attempt %d has no answer", claim, attempt)
	return 0
}

func (m *machine) wantTick(claim byte, attempt uint64, x wire.Fields, want time.Duration) {
	m.w.t.Helper()
	if got := m.tickOfAttempt(claim, attempt, x); got != want {
		m.w.t.Errorf("claim %d, attempt %d: got the tick %v, want %v", claim, attempt, got, want)
	}
}

func (w *world) wantAskedFor(host string, tick time.Duration) {
	w.t.Helper()
	j := w.s.table.job("k")
	if want := unix(at(tick)); j.Asker(host).Tick != want || j.Plan.Tick != want {
		w.t.Errorf("the record has the ticks %v and %v, want %v", j.Asker(host).Tick, j.Plan.Tick, want)
	}
}

func TestARepeatKeepsTheTickOfItsWaiterOrGrant(t *testing.T) {
	const period = 5 * time.Minute
	for name, waits := range map[string]bool{"waiter": true, "grant": false} {
		t.Run(name, func(t *testing.T) {
			withMachines(t, func(w *world, a, b *machine) {
				a.succeed(unattended(fiveMinutes))
				w.pass(period + 275*time.Second)
				if waits {
					b.ask(unattended(fiveMinutes), Granted)
				}
				x := unattended(fiveMinutes)
				x.Wait = time.Minute
				x.Start += 8000 // the caller's clock is ahead
				a.wantTick(1, 0, x, period)
				w.pass(time.Second)
				a.wantTick(1, 0, x, period)
				w.wantAskedFor("web-1", period)
			})
		})
	}
}

// The first request was skipped, so it has left only its machine in the record.
func TestTheRecordRecognizesAStartByItsMachineAndTime(t *testing.T) {
	const period = 5 * time.Minute
	for _, c := range []struct {
		name    string
		later   time.Duration // than the first start
		claim   byte
		attempt uint64
		want    time.Duration
	}{
		{"a resend", 0, 1, 2, period},
		{"a stateless repeat", 0, 1, 0, period},
		{"another process", 4 * time.Second, 2, 1, period},
		{"a new start", 6 * time.Second, 2, 1, 2 * period},
		{"a new start whose first attempt was lost", 6 * time.Second, 2, 2, 2 * period},
	} {
		t.Run(c.name, func(t *testing.T) {
			withMachines(t, func(w *world, a, b *machine) {
				a.succeed(unattended(fiveMinutes))
				w.pass(period)
				b.succeed(unattended(fiveMinutes))
				w.pass(275 * time.Second)
				x := unattended(fiveMinutes)
				a.wantTick(1, 1, x, period)

				w.pass(10 * time.Second)
				x.Start += uint64(c.later.Milliseconds())
				a.wantTick(c.claim, c.attempt, x, c.want)
			})
		})
	}
}

func TestTheProcessesOfAMachineShareTheTickOfADelayedStart(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		w.pass(280 * time.Second)
		x := unattended(fiveMinutes)
		x.Wait = time.Minute
		a.wantTick(1, 1, x, 0)
		w.machine("web-1 job[7]").wantTick(2, 1, x, 0)
	})
}

func TestAResendKeepsItsTickAfterItsLostGrantHasExpired(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		w.pass(275 * time.Second)
		x := unattended(fiveMinutes)
		a.wantTick(1, 1, x, 0)
		w.pass(12 * time.Second)
		w.commitAll()
		a.wantTick(1, 2, x, 0)
	})
}

// The grant of a start that has waited must not look as if its machine had just asked.
func TestAnEarlyStartAfterALateTakeoverIsForTheNextTick(t *testing.T) {
	for attempt := range uint64(3) {
		withMachines(t, func(w *world, a, b *machine) {
			token := b.ask(unattended(fiveMinutes), Granted).Token
			x := unattended(fiveMinutes)
			x.Wait = time.Hour
			a.ask(x, Queued)
			for range 48 {
				w.pass(6 * time.Second)
				b.renew("k", token, 10*time.Second)
				w.commitAll()
				b.answer(Renewed)
			}
			b.report(token, wire.OutcomeFailed, 0)
			w.commitAll()
			a.report(a.answer(Granted).Token, wire.OutcomeSucceeded, 0)
			a.answer(Released)
			if got := w.s.table.job("k").Asker("web-1"); got.Returns || got.At != unix(at(0)) {
				t.Errorf("after one request, the record has %+v", got)
			}

			w.pass(3 * time.Second)
			a.wantTick(1, attempt, unattended(fiveMinutes), 5*time.Minute)
		})
	}
}

func TestEachReportOfADelayedWatchedRunLearnsThatItsTickWasDone(t *testing.T) {
	withMachines(t, func(w *world, a, b *machine) {
		a.succeed(unattended(fiveMinutes))
		w.pass(5 * time.Minute)
		b.succeed(unattended(fiveMinutes))
		w.pass(280 * time.Second)
		run := a.begin(unattended(fiveMinutes))
		for _, outcome := range []uint64{0, wire.OutcomeSucceeded} {
			if got := run.tell(outcome).Ext; got.SucceededFor != at(5*time.Minute) {
				t.Errorf("outcome %d: got %+v", outcome, got.JobInfo)
			}
			w.pass(5 * time.Second)
		}
	})
}

func TestAnEarlyStartAfterALateFirstReportIsForTheNextTick(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		run := a.begin(unattended(fiveMinutes))
		w.pass(288 * time.Second)
		run.tell(wire.OutcomeSucceeded)
		w.pass(3 * time.Second)
		if got := a.begin(unattended(fiveMinutes)).tell(0).Ext; got.Tick != at(5*time.Minute) || got.Needless {
			t.Errorf("got %+v", got.JobInfo)
		}
	})
}

func TestASecondTryForATickIsANewRequestOfItsMachine(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		a.report(a.ask(unattended("@daily"), Granted).Token, wire.OutcomeFailed, 0)
		a.answer(Released)
		w.pass(9 * time.Hour)
		w.commitAll()
		a.succeed(unattended("@daily"))
		if got := w.s.table.job("k").Asker("web-1"); got.At != unix(at(9*time.Hour)) {
			t.Errorf("got %+v", got)
		}
	})
}

// Its later reports find an earlier run of the same host for that tick, as those of an early start would.
func TestTheSecondWatchedProcessOfADelayedStartKeepsItsTick(t *testing.T) {
	withMachines(t, func(w *world, a, _ *machine) {
		w.pass(275 * time.Second)
		a.begin(unattended(fiveMinutes)).tell(wire.OutcomeSucceeded)
		w.pass(time.Second)
		second := a.begin(unattended(fiveMinutes))
		for _, outcome := range []uint64{0, 0, wire.OutcomeSucceeded} {
			got := second.tell(outcome).Ext
			if got.Tick != at(0) || got.SucceededFor != at(0) {
				t.Errorf("after %v: got %+v", time.Since(second.began), got.JobInfo)
			}
			w.pass(10 * time.Second)
		}
		w.wantAskedFor("web-1", 0)
	})
}
