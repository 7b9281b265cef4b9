package service

import (
	"errors"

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
}

// ProposeCommand proposes a command of the node itself, which changes a member or the feature level. It
// calls done exactly once, with the result or with ErrUnknown, ErrNotServing or ErrTooManyCommands.
// done runs on any goroutine, without the service's lock. It must not block, and must not change
// the serving state.
func (s *Service) ProposeCommand(cmd lock.Command, done func(lock.Result, error)) {
	s.lock(nil)
	defer s.unlock()
	s.proposeOrder(cmd, done)
}

func (s *Service) proposeOrder(cmd lock.Command, done func(lock.Result, error)) {
	switch {
	case !s.role.serves():
		s.out.answerOrder(done, lock.Result{}, ErrNotServing)
	case len(s.backlog.orders) >= maxOrders:
		s.out.answerOrder(done, lock.Result{}, ErrTooManyCommands)
	default:
		s.backlog.orders = append(s.backlog.orders, order{command: cmd, done: done})
		s.proposeNext()
	}
}
