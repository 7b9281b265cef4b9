package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// voidRenewals makes the renewals of an entry fail during a grace period after a crash. They get the token 0, which no
// grant has. They stay in the entry, so that they are answered in order, and only by a node that still leads.
// The table itself holds back the renewals of reservations, which outlast that period.
func (s *Service) voidRenewals() {
	if !s.table.summary.Grace {
		return
	}
	causes, _ := s.table.gracePeriod()
	if causes&lock.AfterCrash == 0 {
		return
	}
	for i := range s.flight.entry.Commands {
		cmd := &s.flight.entry.Commands[i]
		if cmd.Kind == lock.KindRenew {
			s.voidRenewal(cmd)
		}
	}
}

func (s *Service) voidRenewal(cmd *lock.Command) {
	g, exists := s.table.grant(cmd.Key, cmd.Token)
	if g.Reserved {
		return
	}
	if exists && g.Deadline > s.clock.now {
		s.losses.voided.set(cmd.Token, cmd.Key)
	}
	cmd.Token = 0
}

// gracePeriod returns why the grace period runs, and for how much longer.
func (t *table) gracePeriod() (causes lock.GraceCause, left time.Duration) {
	t.read(func(m *lock.Machine) {
		end, _ := m.GraceUntil()
		causes, left = m.GraceCauses(), end-m.Now()
	})
	return causes, left
}

// fullQueues has the messages for an acquire that finds no room to wait.
var fullQueues = map[Refusal]string{
	RefusedKeyWaiters: "rejected, because the key's queue is full: try later, or ask an admin to raise max_waiters",
	RefusedWaiters: "rejected, because the server's queues are full: " +
		"try later, or ask an admin to raise max_total_waiters",
}

// busyFields explains a Busy answer.
func (t *table) busyFields(why Refusal) *wire.Fields {
	if why != RefusedGracePeriod {
		return &wire.Fields{Code: why.String(), Message: fullQueues[why]}
	}
	causes, left := t.gracePeriod()
	left = max(left.Round(time.Second), time.Second)
	cause := "a restore or recovery"
	if causes == lock.AfterCrash {
		cause = "a crash, because the server's data may be outdated"
	}
	return failure(why.String(), "grace period after %s: no locks are granted for another %v", cause, left)
}
