package service

import (
	"errors"
	"slices"

	"github.com/ticketing-io/ticketing/core/lock"
)

// ErrNoMachine means that the machine has neither asked for the job nor declared it. Nothing has changed.
var ErrNoMachine = errors.New("the job doesn't list this machine")

// ForgetMachine withdraws a machine's declarations of a job, and no longer expects its requests. With isOwn, it removes the
// whole record instead, if that is still lock.Job.OnlyWatchedBy the machine.
// It calls done like ProposeCommand, which can also get ErrNoJob or ErrNoMachine.
func (s *Service) ForgetMachine(key, host string, isOwn bool, done func(error)) {
	j, now := s.jobToChange(key)
	switch {
	case j == nil:
		done(ErrNoJob)
		return
	case host == "" || len(host) > lock.MaxHolderName:
		done(ErrNoMachine)
		return
	}

	rest := slices.DeleteFunc(slices.Clone(j.Declarations), func(d lock.Declaration) bool { return d.Host == host })
	cmd := lock.Command{Kind: lock.KindLeave, Key: key, Wall: now, Options: new(lock.Options)}
	cmd.Declaration = &lock.Declaration{Host: host, Watched: isOwn}
	cmd.Options.Plan, _ = declaredPlan(rest, host, j, now) // without one, the record keeps its own
	s.ProposeCommand(cmd, func(r lock.Result, err error) {
		switch r.Status {
		case lock.NoRecord:
			err = ErrNoJob
		case lock.NotCurrent:
			err = ErrNoMachine
		}
		done(err)
	})
}
