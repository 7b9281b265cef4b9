package jobs

import (
	"strings"
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
)

func (w *table) wantAdvice(at string, state State, parts ...string) {
	w.t.Helper()
	got := w.want(at, state, "", "").Advice
	for _, part := range parts {
		if !strings.Contains(got, part) {
			w.t.Errorf("at %s: the advice %q lacks %q", at, got, part)
		}
	}
	if (got != "") != state.Bad() {
		w.t.Errorf("at %s: %s has the advice %q", at, state, got)
	}
}

func TestTheAdviceForALateJobNamesTheTickThatEndsTheState(t *testing.T) {
	w := newTable(t)
	w.run(nightly, "1 02:00", lock.Succeeded)
	w.wantAdvice("3 09:00", Late, "flags: --scheduled-at 2027-01-03T02:00:00Z --zone UTC", "jobs forget")
	w.wantAdvice("4 02:01", Late, "flags: --again --scheduled-at 2027-01-03T02:00:00Z --zone UTC")
	w.run(nightly.again("3 02:00"), "4 02:01", lock.Succeeded)
	w.wantAdvice("4 02:02", Succeeded)
}

func TestTheAdviceForAMissedPeriodNamesIt(t *testing.T) {
	for _, q := range []request{nightly, oncePer} {
		w := newTable(t)
		w.run(q, "1 02:00", lock.Succeeded)
		w.ask(q, "2 02:00")
		w.wantAdvice("3 02:01", Missed, "flags: --again --scheduled-at 2027-01-02T02:00:00Z")
		w.run(q.again("2 02:00"), "3 02:01", lock.Succeeded)
		w.wantAdvice("3 02:02", Succeeded)
	}
}

func TestOnlyAFailedRepeatNeedsAgainInItsPeriod(t *testing.T) {
	for _, q := range []request{nightly, oncePer} {
		w := newTable(t)
		w.run(q, "1 02:00", lock.Failed)
		w.wantAdvice("1 02:01", Failing, "flags: --scheduled-at 2027-01-01T02:00:00Z")
		w.run(q, "1 02:02", lock.Succeeded)
		w.run(q.again("1 02:00"), "1 09:00", lock.Failed)
		w.wantAdvice("1 09:01", Failing, "the earlier success still counts", "flags: --again --scheduled-at 2027-01-01T02:00:00Z")
		w.run(q.again("1 02:00"), "1 09:02", lock.Succeeded)
		w.wantAdvice("1 09:03", Succeeded)
	}
}

func TestAJobWithoutOutcomesRecoversWithItsNextRun(t *testing.T) {
	w := newTable(t)
	run := func(at string, end lock.Command) {
		end.Token = w.apply(lock.Command{Kind: lock.KindStart, Lease: time.Second, Wall: unix(w.time(at)), Options: &lock.Options{Job: true}})
		w.apply(end)
	}
	finish, revoke := lock.Command{Kind: lock.KindRelease}, lock.Command{Kind: lock.KindRevoke}
	run("1 02:00", finish)
	run("2 02:00", revoke)
	w.wantAdvice("2 03:00", Failing, "when the next run releases")
	run("3 02:00", finish)
	w.want("3 03:00", Finished, "finished revoked finished", "result unknown")

	run("4 02:00", lock.Command{Kind: lock.KindFinish, Report: lock.Report{Ending: lock.Failed}})
	run("5 02:00", finish)
	w.wantAdvice("5 03:00", Failing, "ticketing jobs forget")
}

func TestTheAdviceForAConflictSaysWhenItEnds(t *testing.T) {
	w := newTable(t)
	w.run(nightly, "1 02:00", lock.Succeeded)
	w.run(request{host: "a", text: "0 5 * * *"}, "1 05:00", lock.Succeeded)
	w.run(nightly, "2 02:00", lock.Succeeded)
	w.wantAdvice("2 05:05", Conflict, "'0 5 * * *' in UTC any more, the conflict ends by itself at 2027-01-02 05:05 UTC", "run again", "jobs reset")
	w.wantAdvice("2 05:06", Succeeded)
}

func TestTheExitCodeOfACommandThatCannotStartIsExplained(t *testing.T) {
	r := RunOf(lock.Run{Report: lock.Report{Ending: lock.Failed, Code: 125}, Token: 1}, time.Time{})
	if !strings.Contains(r.Text, "125") || !strings.Contains(r.Text, "could not be started") {
		t.Errorf("got %q", r.Text)
	}
}
