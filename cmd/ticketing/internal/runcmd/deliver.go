package runcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/internal/runreport"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/signals"
)

const (
	// handOverTime is how long run itself tries to report a result that prevents a repeat.
	handOverTime = 30 * time.Second
	// signalledTime is when a run that has got a signal saves that result, because SIGKILL may follow.
	signalledTime = 5 * time.Second
	// earlierResultTime is how long a run lets a saved result of its job go first.
	earlierResultTime = 10 * time.Second
)

// errHandedOver marks a result that no server has confirmed yet, and that a sender goes on reporting.
var errHandedOver = errors.New("a background process keeps reporting it")

// deliver releases the lock with a result that keeps other hosts from repeating the job. If no server answers, it
// leaves the result to a sender, and returns errHandedOver. A signal does that at once.
//
// Where a sender can't be started or may not survive, run keeps trying until the lease is over.
func (r *runner) deliver(lock *client.Ticket, with client.ReleaseOptions) error {
	ctx, stop := signals.CancelOn(context.Background(), r.signals)
	defer stop()
	ended := time.Now()
	reportFor := func(limit time.Duration) error {
		ctx, cancel := context.WithDeadline(ctx, ended.Add(limit))
		defer cancel()
		return lock.Report(ctx, with)
	}

	longest := max(lock.Remaining(), time.Second)
	if r.flags.Scheduled() {
		longest = max(longest, handOverTime)
	}
	limit := min(longest, handOverTime)
	if r.senderRisk() != "" {
		limit = longest
	}
	if r.end.Signal != 0 || r.end.Interrupt != 0 {
		limit = min(limit, signalledTime)
	}
	err := reportFor(limit)
	if !isUnanswered(err) {
		return err
	}

	release := runreport.Release{Key: r.key, Token: lock.Token(), With: with, Ago: time.Since(ended)}
	release.InTime = r.end.Succeeded && !r.end.Late
	notHandedOver := r.handOver(release)
	canRelyOnSender := notHandedOver == nil && r.senderRisk() == ""
	if !canRelyOnSender && limit < longest && ctx.Err() == nil {
		err = reportFor(longest)
	}
	switch {
	case !isUnanswered(err):
		return err
	case notHandedOver != nil:
		return errors.Join(err, notHandedOver)
	}
	return fmt.Errorf("%w: %w", errHandedOver, err)
}

// isUnanswered reports whether a release has ended without a server's decision.
func isUnanswered(err error) bool {
	decided := errors.Is(err, client.ErrNotCurrent) || errors.Is(err, client.ErrUnsupported)
	gaveUp := errors.Is(err, client.ErrTimeout) || errors.Is(err, client.ErrCancelled)
	return !decided && (gaveUp || errors.Is(err, client.ErrIndeterminate) || errors.Is(err, client.ErrNotConnected))
}

func (r *runner) handOver(release runreport.Release) error {
	m, err := r.machine()
	if err != nil {
		return err
	}
	return m.HandOver(release)
}

// deliverEarlier sends the results of earlier runs that have lost their sender, until stop is called. After a reboot
// of this host, such a result may be all that keeps this run from repeating the job.
func (r *runner) deliverEarlier() (stop func()) {
	if !r.flags.IsJob() {
		return func() {}
	}
	m, err := r.machine()
	if err != nil {
		return func() {}
	}
	return m.SendReleases()
}

// awaitEarlier delays the acquire while this host has a saved result of the job. Its lease may be over, and the server
// rejects a late result once another run has begun.
func (r *runner) awaitEarlier(ctx context.Context) {
	if !r.flags.Periodic() {
		return
	}
	m, err := r.machine()
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, earlierResultTime)
	defer cancel()
	m.AwaitRelease(ctx, r.key)
}

// handedOverTodo returns the advice for a result with errHandedOver.
func (r *runner) handedOverTodo() string {
	todo := r.withKey("To see what was recorded: ticketing jobs KEY")
	if risk := r.senderRisk(); risk != "" {
		return "The result may stay undelivered until the next run, because " + risk + ". " + todo
	}
	return todo
}
