package runcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/cmd/ticketing/internal/cli/lockcli"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/bootclock"
	"github.com/ticketing-io/ticketing/internal/clienthook"
)

const (
	// reportInterval is the time between two reports of a watched run. An answer can bring an operator's stop.
	reportInterval = time.Second
	// rejectedPause replaces it after an error that only an operator can end, such as a rejected token.
	rejectedPause = 10 * time.Second
	// lastReportTime is how long the end of a watched command waits for a server. With the exit, it stays below a second.
	lastReportTime = 800 * time.Millisecond
	// lastErrorTime is the further time in which the reporter can say why it has failed.
	lastErrorTime = 50 * time.Millisecond
)

// reporter tells the server about a watched run.
//
// Invariant: one goroutine owns the broker, and nobody waits for it for longer than finish does. It can hang, for example
// on a client file on a dead mount. Each report describes the whole run, so only the last one must arrive.
type reporter struct {
	r       *runner
	id      uint64
	began   time.Duration // by bootclock, which counts a suspension
	cancel  context.CancelFunc
	last    chan lastReport // capacity 1
	trouble chan string     // capacity 1: the result of finish

	stopRequested chan struct{} // closed when an operator has asked the run to stop

	// Only the goroutine uses these.
	broker  *client.Broker // nil after an error
	heardAt time.Time      // when the broker was created, or last had an answer
	stopped bool
	warning string // the first one

	dials dialErrors
}

type lastReport struct {
	client.ReleaseOptions
	ran      time.Duration
	deadline time.Time
}

// startReporter starts the reports of a run that begins now. The caller must call finish.
func (r *runner) startReporter(ctx context.Context) *reporter {
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	p := &reporter{
		r: r, id: lockcli.RandomID(), began: bootclock.Now(), cancel: cancel,
		last: make(chan lastReport, 1), trouble: make(chan string, 1), stopRequested: make(chan struct{}),
	}
	go func() {
		defer p.disconnect()
		p.reportProgress(running)
		p.trouble <- p.reportEnd(<-p.last)
	}()
	return p
}

// finish reports the end of the run. It returns the one thing that its author must know, or "".
func (p *reporter) finish(outcome client.ReleaseOptions) (trouble string) {
	p.last <- lastReport{outcome, bootclock.Now() - p.began, time.Now().Add(lastReportTime)}
	p.cancel()
	select {
	case trouble = <-p.trouble:
		return trouble
	case <-time.After(lastReportTime + lastErrorTime):
		return p.notRecorded(errNoAnswer)
	}
}

var errNoAnswer = fmt.Errorf("no server answered within %s", lastReportTime)

func (p *reporter) notRecorded(err error) string {
	return fmt.Sprintf("the result of %q is not recorded, but the command was not affected: %v", p.r.key, err)
}

// reportProgress returns when ctx ends.
func (p *reporter) reportProgress(ctx context.Context) {
	interval := min(reportInterval, lockcli.WholeSeconds(p.r.flags.Lease)/4)
	for ctx.Err() == nil {
		err := p.send(ctx, client.ReleaseOptions{}, bootclock.Now()-p.began)
		switch {
		case ctx.Err() != nil:
		case err == nil, clienthook.WorthRetrying(err):
			lockcli.Sleep(ctx, interval)
		default:
			p.disconnect() // the next broker reads the client file again
			lockcli.Sleep(ctx, rejectedPause)
		}
	}
}

// reportEnd returns the result of finish.
func (p *reporter) reportEnd(last lastReport) (trouble string) {
	ctx, cancel := context.WithDeadline(context.Background(), last.deadline)
	defer cancel()
	if time.Since(p.heardAt) > 2*reportInterval { // it may be between two attempts to connect, or hang on a dead connection
		p.disconnect()
	}

	for {
		err := p.send(ctx, last.ReleaseOptions, last.ran)
		switch {
		case err == nil:
			return p.warning
		case ctx.Err() != nil:
			return p.notRecorded(errors.Join(errNoAnswer, p.dials.err()))
		case !clienthook.WorthRetrying(err):
			return p.notRecorded(err)
		}
		lockcli.Sleep(ctx, lockcli.QueryPause)
	}
}

func (p *reporter) connect() (err error) {
	if p.broker != nil {
		return nil
	}
	quiet := *p.r.p
	quiet.Stderr = io.Discard // its warnings are about the safety of locks, or would be a second line
	p.broker, err = p.r.flags.Client.Connect(&quiet, func(c *client.Config) { c.Name, c.Events = p.r.processName(), p.dials.record })
	p.heardAt = time.Now()
	return err
}

// disconnect doesn't wait for the broker, which holds nothing.
func (p *reporter) disconnect() {
	if p.broker != nil {
		go p.broker.Close()
		p.broker = nil
	}
}

// send sends one report. A zero outcome says that the run goes on.
func (p *reporter) send(ctx context.Context, outcome client.ReleaseOptions, ran time.Duration) error {
	err := p.connect()
	if err != nil {
		return err
	}
	terms, err := p.terms()
	if err != nil {
		return err
	}

	x := &wire.Fields{Lease: lockcli.WholeSeconds(p.r.flags.Lease), Waited: min(ran, wire.MaxLongWait), Options: terms}
	x.Run, x.Unattended = p.id, p.r.isUnattended()
	x.Outcome, x.Exit = uint64(outcome.Outcome), uint64(outcome.Code)
	x.Output = outcome.Output[max(len(outcome.Output)-wire.MaxOutput, 0):]
	answer, err := clienthook.Query(ctx, p.broker, wire.Request{Op: wire.OpWatch, Key: p.r.key, Ext: x})
	if err != nil {
		return err
	}

	p.heardAt = time.Now()
	p.warn(p.r.watchWarning(answer))
	if answer.Stop && outcome.Outcome == 0 && !p.stopped {
		p.stopped = true
		close(p.stopRequested)
		go p.r.warnOfStop(answer.By, answer.Reason) // stderr can block
	}
	return nil
}

// terms returns what the reports say about the job. They leave out a period whose zone has no name.
func (p *reporter) terms() (wire.Options, error) {
	terms, err := clienthook.Terms(p.broker, p.r.key, p.r.jobOptions())
	if !errors.Is(err, client.ErrZone) {
		return terms, err
	}
	p.warn(fmt.Sprintf("%q is recorded without its period: %v", p.r.key, err))
	without := runner{flags: p.r.flags}
	without.flags.DropPeriod()
	return clienthook.Terms(p.broker, p.r.key, without.jobOptions())
}

func (p *reporter) warn(warning string) {
	if p.warning == "" {
		p.warning = warning
	}
}

// watchWarning returns what an answer to a report says against the run, or "".
func (r *runner) watchWarning(x *wire.Fields) string {
	const anyway = "It ran all the same, because it is only watched."
	switch {
	case x.Code != "":
		return fmt.Sprintf("this run of %q is recorded, but completes no period: %s", r.key, x.Message)
	case x.PausedUntil != 0:
		return fmt.Sprintf("%q paused %q until %s: %q. %s", x.By, r.key, r.wireTime(x.PausedUntil), x.Reason, anyway)
	case x.Needless:
		return fmt.Sprintf("%q succeeded for this tick at %s on this machine. %s %s", r.key, r.wireTime(x.SucceededAt), anyway, needlessCure)
	case x.SucceededAt != 0:
		return fmt.Sprintf("%q succeeded for this period at %s on %q. %s", r.key, r.wireTime(x.SucceededAt), x.SucceededBy, anyway)
	case x.Conflict:
		return fmt.Sprintf("schedules in conflict: %q has %q here, but %q has %q in %s. Give all its lines the same --schedule and --zone.",
			r.key, r.flags.Schedule, x.OtherHolder, x.OtherSchedule, x.OtherZone)
	}
	return ""
}
