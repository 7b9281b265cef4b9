package notify

import (
	"testing"
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/core/config"
)

var (
	chatAndPager = []config.Target{receiver("chat", config.FormatSlack), receiver("pager", config.FormatPagerDuty)}
	wellAgain    = apitypes.Health{State: apitypes.StateHealthy}
)

// nodeIs returns the health of three nodes, of which one is in a state that a restart has too.
func nodeIs(id, state string) apitypes.Health {
	return apitypes.Health{State: apitypes.StateDegraded, Problems: []apitypes.Notice{
		{Name: "node/" + id, Message: "node " + id + " is " + state, Hint: "The hint for " + state, Topic: explain.Restart},
		{Name: "quorum", Message: "2 of 3 voters are healthy", Hint: "Don't restart any.", Topic: explain.Quorum},
	}}
}

// wantSilence lets time pass, and expects no request to any receiver.
func (w *world) wantSilence(d time.Duration) {
	w.t.Helper()
	w.during(d)
	if len(w.requests) > 0 {
		w.t.Fatalf("got %q", w.requests)
	}
}

func TestASlowRollingRestartInAnApplyTellsNobody(t *testing.T) {
	inWorld(t, chatAndPager, func(w *world) {
		for _, id := range []string{"b", "c", "d"} {
			for _, state := range []string{"unreachable", "starting", "behind"} {
				w.health = nodeIs(id, state)
				w.health.Warnings = []apitypes.Notice{
					{Name: apitypes.KindRestartDue, Message: "node d needs a restart", Hint: "Restart it.", Kind: apitypes.KindRestartDue},
					{Name: apitypes.KindBehind, Message: "node d is behind", Hint: "Apply.", Kind: apitypes.KindBehind},
				}
				w.wantSilence(15 * time.Second)
			}
		}
		w.health = wellAgain
		w.wantSilence(2 * time.Minute)
	})
}

func TestAnInterruptedApplyIsToldAfterFiveMinutes(t *testing.T) {
	inWorld(t, chatAndPager, func(w *world) {
		w.health.Warnings = []apitypes.Notice{{Name: apitypes.KindRestartDue, Message: "node b needs a restart", Kind: apitypes.KindRestartDue}}
		w.wantSilence(finding.RolloutTime - time.Second)
		incidents{}.want(w, 5*time.Second, "needs a restart")
		if len(decoded[slackMessage](w, "chat")) != 1 {
			t.Errorf("got %q", w.requests)
		}
	})
}

func TestADeadNodeIsOneIncidentAfterAMinuteUnderAnyLeader(t *testing.T) {
	inWorld(t, chatAndPager, func(w *world) {
		open := incidents{}
		w.start("b")
		w.health = nodeIs("c", "unreachable")
		w.wantSilence(restartTime - time.Second)
		open.want(w, 5*time.Second, "node c is unreachable")
		if len(decoded[slackMessage](w, "chat")) != 1 {
			t.Errorf("got %q", w.requests)
		}

		w.leader = "b"
		w.wantSilence(2 * time.Minute)
		w.health = nodeIs("c", "starting")
		open.want(w, 2*time.Minute, "node c is unreachable")
		w.health = wellAgain
		open.want(w, 15*time.Second)
	})
}

func TestTheTimesOfACrashLoopAddUp(t *testing.T) {
	withPager(t, func(w *world, open incidents) {
		for range 2 {
			w.health = nodeIs("c", "unreachable")
			w.wantSilence(25 * time.Second)
			w.health = wellAgain
			w.wantSilence(20 * time.Second)
		}
		w.health = nodeIs("c", "unreachable")
		open.want(w, 15*time.Second, "node c is unreachable")
	})
}

func TestARestartHoldsBackNoOtherProblem(t *testing.T) {
	withChat(t, func(w *world) {
		w.health = nodeIs("c", "unreachable")
		w.health.Problems = append(w.health.Problems, apitypes.Notice{Name: "node/b", Message: "node b has diverged"})
		w.want(3*time.Second, "node b has diverged")
	})
}

func TestANodeThatStartsSlowlyReportsNoOutageInItsFirstMinute(t *testing.T) {
	withPager(t, func(w *world, open incidents) {
		w.kill("a")
		w.stopServing()
		w.start("a")
		w.wantSilence(restartTime - time.Second)
		open.want(w, 5*time.Second, "critical: health: unavailable")
	})
}

func TestAHarmlessRestartOfTheOnlyNodeIsOneMessageAndNoPage(t *testing.T) {
	inWorld(t, chatAndPager, func(w *world) {
		w.kill("a")
		w.stopServing()
		w.start("a")
		w.wantSilence(30 * time.Second)
		w.serve("a")
		w.want(3*time.Minute, "no locks were granted for 30s")
		if len(w.requests) != 1 {
			t.Errorf("got %q", w.requests)
		}
	})
}
