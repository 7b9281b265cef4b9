package api

import (
	"context"
	"errors"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// An action for a job can name a machine. It then changes only what belongs to that machine.

// checkMachine rejects the pause or the resume of a job that is not the named machine's own.
func (a *jobRoutes) checkMachine(body *action) error {
	if body.Machine == "" {
		return nil
	}
	record := a.Locks.Job(body.Key)
	if record == nil {
		return noJob(body.Key)
	}
	if !jobs.IsOwn(record, body.Machine) {
		return notOwnJob(body)
	}
	return nil
}

func notOwnJob(body *action) error {
	message := "the job doesn't belong to host " + quoted(body.Machine) + " alone: it has held the lock, or another host starts it"
	return jobRejection(message, "To change the job for all hosts, pass only its key.")
}

// forgetMachine removes a machine's own job, or takes the machine out of any other.
func (a *jobRoutes) forgetMachine(ctx context.Context, body *action) error {
	record := a.Locks.Job(body.Key)
	if record == nil {
		return noJob(body.Key)
	}
	isOwn := jobs.IsOwn(record, body.Machine)
	err := awaitCommit(ctx, func(done func(error)) { a.Locks.ForgetMachine(body.Key, body.Machine, isOwn, done) })
	if errors.Is(err, service.ErrNoMachine) {
		return notOwnJob(body)
	}
	return jobProblem(body.Key, err)
}
