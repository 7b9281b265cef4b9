package client

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
	_ "github.com/ticketing-io/ticketing/internal/test/neutral" // periods and schedules use the local time zone
)

// A lab starts at midnight in UTC on Saturday, 1 January 2000.
var nightly = HoldOptions{Schedule: "0 0 * * *", Location: time.UTC}

func with(o HoldOptions, change func(*HoldOptions)) HoldOptions {
	change(&o)
	return o
}

// wantSkip checks that a run is skipped with this doubt, or with none if that is 0.
func (l *lab) wantSkip(b *Broker, o HoldOptions, doubt WarningKind) DoneError {
	l.Helper()
	h := l.holdKeys(b, o, "k")
	h.wantError("done")
	done, _ := errors.AsType[DoneError](h.err)
	if done.Doubt.Kind != doubt {
		l.Fatalf("got the doubt %+v, want kind %d", done.Doubt, doubt)
	}
	return done
}

// wantWarnings runs a job to its success, and checks its warnings.
func (l *lab) wantWarnings(b *Broker, key string, o HoldOptions, want ...WarningKind) (got []Warning) {
	l.Helper()
	o.Warn = func(w Warning) { got = append(got, w) }
	l.holdKeys(b, o, key).succeed()
	if !slices.EqualFunc(got, want, func(w Warning, kind WarningKind) bool { return w.Kind == kind }) {
		l.Fatalf("got the warnings %+v, want the kinds %v", got, want)
	}
	return got
}

func TestAScheduledJobSucceedsOncePerTick(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		first, second, third := l.holdKeys(b, nightly, "k"), l.holdKeys(b, nightly, "k"), l.holdKeys(b, nightly, "k")
		first.finish <- errors.New("failure")
		second.succeed()
		third.wantError("done")
		done := l.wantSkip(b, nightly, 0)
		if done.SucceededBy != b.cfg.Name || done.SucceededAt.IsZero() || done.Until.Day() != 2 {
			l.Fatalf("got %+v", done)
		}

		l.sleep(Day - time.Second) // a timer that fires early
		l.wantSkip(b, with(nightly, func(o *HoldOptions) { o.ScheduledAt = time.Now() }), WarnOffSchedule)
		l.holdKeys(b, nightly, "k").succeed()
		l.sleep(time.Minute)
		l.wantSkip(b, nightly, 0)
		c.wantRuns("k", lock.Failed, lock.Succeeded, lock.Succeeded)
	})
}

func TestTheNextTickEndsTheWait(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		l.holdKeys(b, HoldOptions{}, "k")
		o := HoldOptions{Schedule: "*/2 * * * *", Location: time.UTC, ScheduledAt: time.Now()}
		l.holdKeys(b, with(o, func(o *HoldOptions) { o.Try = true }), "k").wantError("held", "timeout")
		h := l.holdKeys(b, o, "k")
		l.sleep(110 * time.Second)
		h.wantError("period over", "timeout")
		wantBetween(l, "the wait", time.Since(o.ScheduledAt), 119*time.Second, 121*time.Second)
		l.holdKeys(b, o, "k").wantError("period over", "timeout")

		o.ScheduledAt = time.Time{}
		h = l.holdKeys(b, o, "k")
		l.sleep(time.Second)
		c.leader.kill()
		l.sleep(2 * time.Minute)
		h.wantError("period over", "timeout", "not connected")
	})
}

func TestWorkDoesNotStartAfterAnOutageHasOutlastedItsPeriod(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		o := HoldOptions{Schedule: "*/2 * * * *", Location: time.UTC}
		due := time.Now()
		c.leader.kill()
		h := l.holdKeys(b, o, "k")
		l.sleep(3 * time.Minute)
		c.elect(0)
		l.sleep(5 * time.Second)
		h.wantWorking(false)
		h.wantError("period over", "timeout")
		wantText(l, h.err, "granted after the end of the period")

		o.ScheduledAt = due // the caller asks for the missed period
		l.holdKeys(b, o, "k").succeed()
		c.wantRuns("k", lock.Succeeded)
	})
}

func TestAgainRunsADonePeriodAndWaitsBeyondIt(t *testing.T) {
	for _, o := range []HoldOptions{hourly, {Schedule: "@hourly", Location: time.UTC}} {
		inCluster(t, func(l *lab, c *cluster, b *Broker) {
			l.holdKeys(b, o, "k").succeed()
			other := l.holdKeys(b, HoldOptions{Lease: 250 * time.Second}, "k")
			again := l.holdKeys(b, with(o, func(o *HoldOptions) { o.Again = true }), "k")
			l.sleep(61 * time.Minute)
			other.succeed()
			again.succeed()
			l.holdKeys(b, o, "k").succeed()
			c.wantRuns("k", lock.Succeeded, lock.Succeeded, lock.Succeeded)
		})
	}
}

func TestASkipHasADoubtUnlessItIsCertainlyIntended(t *testing.T) {
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		earlier := time.Now()
		l.sleep(time.Hour)
		l.holdKeys(b, hourly, "k").succeed()
		l.wantSkip(b, hourly, 0)
		l.wantSkip(b, with(hourly, func(o *HoldOptions) { o.ScheduledAt = earlier }), WarnLaterPeriod)
		l.wantSkip(b, with(hourly, func(o *HoldOptions) { o.OncePer = Day }), WarnOtherPeriod)
		l.sleep(time.Hour - time.Second)
		l.wantSkip(b, hourly, WarnEarlyStart)
		l.wantSkip(b, with(nightly, func(o *HoldOptions) { o.LateAfter = Day }), WarnOtherPeriod)

		l.sleep(Day)
		l.holdKeys(b, nightly, "k").succeed()
		l.wantSkip(b, nightly, WarnOffSchedule)
		l.wantSkip(b, with(nightly, func(o *HoldOptions) { o.LateAfter = 3 * time.Hour }), 0)
		l.wantSkip(b, with(nightly, func(o *HoldOptions) { o.ScheduledAt = earlier }), WarnLaterPeriod)
	})
}

func TestMisleadingSettingsGetAWarning(t *testing.T) {
	t.Setenv("CRON_TZ", "Pacific/Chatham")
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		l.wantWarnings(b, "ignored-zone", HoldOptions{OncePer: Day}, WarnCronTZ)
		l.wantWarnings(b, "followed-zone", HoldOptions{Schedule: "@daily"})
		l.wantWarnings(b, "short", with(hourly, func(o *HoldOptions) { o.Overdue = time.Hour }), WarnShortOverdue)
		l.wantWarnings(b, "weekend", HoldOptions{Schedule: "0 2 * * 1-5", Location: time.UTC, Overdue: 26 * time.Hour}, WarnShortOverdue)
		l.wantWarnings(b, "k", with(hourly, func(o *HoldOptions) { o.Overdue = 2 * time.Hour }))
		l.sleep(time.Hour)
		l.wantWarnings(b, "k", HoldOptions{OncePer: time.Minute, Location: time.UTC}, WarnOtherPeriod)
	})
}

func TestAScheduleThatComesBackIsAConflict(t *testing.T) {
	inCluster(t, func(l *lab, _ *cluster, b *Broker) {
		onTheHour, halfPast := HoldOptions{Schedule: "0 * * * *", Location: time.UTC}, HoldOptions{Schedule: "30 * * * *", Location: time.UTC}
		l.wantWarnings(b, "k", onTheHour)
		l.sleep(30 * time.Minute)
		l.wantWarnings(b, "k", halfPast)
		l.sleep(30 * time.Minute)
		got := l.wantWarnings(b, "k", onTheHour, WarnConflict)
		wantText(l, errors.New(got[0].Message), `"0 * * * *"`, `"30 * * * *"`)
	})
}

func TestNoOverdueRemovesTheLimit(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		l.wantWarnings(b, "k", HoldOptions{Overdue: Day})
		l.wantWarnings(b, "k", HoldOptions{NoOverdue: true})
		if got := c.leader.service.Job("k").Overdue; got != 0 {
			l.Errorf("the limit is still %s", got)
		}
	})
}

func TestCancelledWorkIsNoSuccess(t *testing.T) {
	inCluster(t, func(l *lab, c *cluster, b *Broker) {
		o := with(nightly, func(o *HoldOptions) { o.Cooldown = time.Hour })
		cancelled := func(o HoldOptions, result error) error {
			ctx, cancel := context.WithCancel(l.Context())
			defer cancel()
			return b.Hold(ctx, []string{"k"}, o, func(context.Context, []*Ticket) error { cancel(); return result })
		}
		wantKinds(l, cancelled(o, nil), "interrupted", "context canceled")
		wantKinds(l, cancelled(o, context.Canceled), "context canceled")
		wantKinds(l, cancelled(HoldOptions{}, nil))

		ctx, cancel := context.WithTimeout(l.Context(), time.Second)
		defer cancel()
		err := b.Hold(ctx, []string{"k"}, o, func(ctx context.Context, _ []*Ticket) error { <-ctx.Done(); return nil })
		if !errors.Is(err, ErrInterrupted) || !errors.Is(err, context.DeadlineExceeded) {
			l.Errorf("after a deadline: %v", err)
		}

		o.FinishesOnCancel = true
		wantKinds(l, cancelled(o, nil))
		c.wantRuns("k", lock.Interrupted, lock.Interrupted, lock.TimedOut, lock.Succeeded)
	})
}

func TestAnInterruptedRunIsReportedWithItsSignal(t *testing.T) {
	inLab(t, func(l *lab) {
		b, _, p := l.openExtended()
		go b.ReleaseWith(l.Context(), "k", 7, ReleaseOptions{Outcome: Interrupted, Code: 15})
		synctest.Wait()
		r := p.next()
		if r.Ext.Outcome != wire.OutcomeInterrupted || r.Ext.Exit != 15 {
			l.Errorf("got outcome %d with %d", r.Ext.Outcome, r.Ext.Exit)
		}
		p.send(extended(answer(wire.OpRelease, r), wire.Fields{}))
	})
}
