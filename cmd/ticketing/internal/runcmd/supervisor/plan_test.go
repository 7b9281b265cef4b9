package supervisor

import (
	"testing"
	"time"
)

// killAfter is the default of run.
const killAfter = 10 * time.Second

// For every lease, a renewal after a third of it has time to succeed before TERM. KILL follows before the
// lease expires.
func TestPlanFitsEveryLease(t *testing.T) {
	for s := 1; s <= 250; s++ {
		lease := time.Duration(s) * time.Second
		plan := PlanFor(lease, killAfter)
		if plan.Kill < minKillMargin || plan.Term < plan.Kill+minKillAfter || lease-plan.Term < lease/3+lease/5 {
			t.Errorf("lease %s: TERM is sent %s and KILL %s before it expires", lease, plan.Term, plan.Kill)
		}
	}
}

func TestDocumentedPlans(t *testing.T) {
	for _, c := range []struct{ lease, killAfter, term, kill time.Duration }{
		{time.Second, killAfter, 400 * time.Millisecond, 300 * time.Millisecond},
		{5 * time.Second, killAfter, time.Second, 500 * time.Millisecond},
		{15 * time.Second, killAfter, 3 * time.Second, 1500 * time.Millisecond},
		{60 * time.Second, killAfter, 8 * time.Second, 2 * time.Second},
		{250 * time.Second, killAfter, 12 * time.Second, 2 * time.Second},
		{250 * time.Second, time.Minute, 27 * time.Second, 2 * time.Second},
		{60 * time.Second, 0, 2 * time.Second, 2 * time.Second},
	} {
		if plan := PlanFor(c.lease, c.killAfter); plan != (Plan{Term: c.term, Kill: c.kill}) {
			t.Errorf("lease %s: got %+v, want TERM %s and KILL %s before it expires", c.lease, plan, c.term, c.kill)
		}
	}
}
