package service

import (
	"cmp"
	"errors"
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
)

// maxOrders bounds the queued orders. Only operators and the cluster itself create them, a few at a time.
const maxOrders = 64

// Errors of ProposeCommand and ForceRelease.
var (
	// ErrUnknown means that the change may have been applied, or may be applied later.
	ErrUnknown = errors.New("outcome unknown")
	// ErrNotServing means that the change was not applied, because this node does not serve.
	ErrNotServing = errors.New("this node is not serving")
	// ErrTooManyCommands means that the change was not applied, because too many are pending.
	ErrTooManyCommands = errors.New("too many pending changes")
)

// order is a command of the node itself, not of a session.
type order struct {
	command lock.Command
	done    func(lock.Result, error)
	// check, unless it is nil, runs when the order is sealed, and sees the state of its key that the command will meet.
	// Its error becomes the order's result, and the command is not proposed.
	check func(*lock.Command) error
}

// ProposeCommand proposes a command of the node itself, which changes a member or the feature level. It
// calls done exactly once, with the result or with ErrUnknown, ErrNotServing or ErrTooManyCommands.
// done runs on any goroutine, without the service's lock. It must not block, and must not change
// the serving state.
func (s *Service) ProposeCommand(cmd lock.Command, done func(lock.Result, error)) {
	s.lock(nil)
	defer s.unlock()
	s.proposeOrder(order{command: cmd, done: done})
}

func (s *Service) proposeOrder(o order) {
	switch {
	case !s.role.serves():
		s.out.answerOrder(o.done, lock.Result{}, ErrNotServing)
	case len(s.backlog.orders) >= maxOrders:
		s.out.answerOrder(o.done, lock.Result{}, ErrTooManyCommands)
	default:
		s.backlog.orders = append(s.backlog.orders, o)
		s.proposeNext()
	}
}

// sealOrders moves the orders to the entry. It stops at one with a check if the table may be behind for its key,
// because of an earlier order in this entry, or because a lost entry may still be applied.
func (s *Service) sealOrders() {
	orders, n := s.backlog.orders, 0
	for ; n < len(orders); n++ {
		o := &orders[n]
		if o.check != nil {
			hasSameKey := func(earlier order) bool { return earlier.command.Key == o.command.Key }
			if s.flight.lost || slices.ContainsFunc(orders[:n], hasSameKey) {
				break
			}
			if err := o.check(&o.command); err != nil {
				s.sealRefusal(o.done, err)
				continue
			}
		}
		s.flight.addOrder(o.command, o.done)
	}
	s.backlog.orders = drop(orders, n)
}

// sealRefusal answers an order with the error of its check, but only after a commit. Otherwise a leader that has been
// replaced could answer from an outdated table. The command that it commits is harmless at any time.
func (s *Service) sealRefusal(done func(lock.Result, error), refusal error) {
	s.flight.addOrder(s.table.overdueCommand(), func(_ lock.Result, err error) {
		done(lock.Result{}, cmp.Or(err, refusal))
	})
}
