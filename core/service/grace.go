package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// voidRenewals makes the renewals of an entry fail during a grace period after a crash. They get the token 0, which no
// grant has. They stay in the entry, so that they are answered in order, and only by a node that still leads.
func (t *table) voidRenewals(e *lock.Entry) {
	if !t.summary.Grace {
		return
	}
	causes, _ := t.gracePeriod()
	if causes&lock.AfterCrash == 0 {
		return
	}
	for i := range e.Commands {
		if e.Commands[i].Kind == lock.KindRenew {
			e.Commands[i].Token = 0
		}
	}
}

// gracePeriod returns why the grace period runs, and for how much longer.
func (t *table) gracePeriod() (causes lock.GraceCause, left time.Duration) {
	t.read(func(m *lock.Machine) {
		end, _ := m.GraceUntil()
		causes, left = m.GraceCauses(), end-m.Now()
	})
	return causes, left
}

// busyFields explains a Busy answer.
func (t *table) busyFields(why Refusal) *wire.Fields {
	if why != RefusedGracePeriod {
		return &wire.Fields{Code: why.String()}
	}
	causes, left := t.gracePeriod()
	left = max(left.Round(time.Second), time.Second)
	cause := "a restore or recovery"
	if causes == lock.AfterCrash {
		cause = "a crash, because the server's data may be outdated"
	}
	return failure(why.String(), "grace period after %s: no locks are granted for another %v", cause, left)
}
