package runreport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/client"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

const (
	// recallTime is how long the first report waits for what the store knows about the cluster.
	recallTime = 100 * time.Millisecond
	// stalledAfter is the age at which the end of the run gives up a sign of life in flight. Its node may be dead.
	stalledAfter = 2 * time.Second
	// resultPause is the longest pause between two attempts to send a result that can't be left to a sender.
	resultPause = 200 * time.Millisecond
)

// Run describes a watched run.
type Run struct {
	Key string
	// Job has the options that say when the job should succeed.
	Job client.HoldOptions
	// Lease is the author's own, in whole seconds, or 0.
	Lease time.Duration
	// Fields has further fields for each report, such as Unattended.
	Fields wire.Fields
	// Stop is called once when an admin has asked the run to stop. It must not block, and may be nil.
	Stop func(by, reason string)
	// Warning returns what an answer says against the run, or "". It may be nil.
	Warning func(answer *wire.Fields) string
}

// Reporter tells the server about one run.
//
// Invariant: the caller waits for no file and no server for longer than Finish allows. One goroutine uses the network, and another
// one the store. Either can hang, for example on a dead mount, so they share only progress.
type Reporter struct {
	machine Machine
	run     Run
	began   moment

	running  context.Context // ends with the run
	endRun   context.CancelFunc
	sending  context.Context // ends when no report may be sent any more
	giveUp   context.CancelFunc
	reported chan struct{} // closed when the goroutine of the network has ended
	recalled chan struct{} // closed when progress has the store, or the reason why not
	helped   chan struct{} // closed when the run no longer delivers earlier results
	helping  context.Context
	stopHelp context.CancelFunc

	// Finish sets these before it ends running.
	outcome client.ReleaseOptions
	ended   moment

	// Only the goroutine of the network uses these.
	line    *line // nil between two signs at the slow pace
	pace    pace
	stopped bool

	mu sync.Mutex
	progress
}

// progress is what the reports of a run have achieved.
type progress struct {
	servers  *servers // nil until the settings have been read
	terms    wire.Options
	store    *store
	storeErr error

	earlier cluster // by the store
	seen    cluster // by this run

	resent    bool // a server may have the result
	delivered bool
	stored    bool
	err       error  // of the last attempt
	warning   string // the first one
}

// cluster returns the best knowledge about the cluster.
func (p *progress) cluster() cluster { return cmp.Or(p.seen, p.earlier) }

// Start starts the reports of a run that begins now. It doesn't block. The caller must call Finish.
func (m Machine) Start(run Run) *Reporter {
	r := m.newReporter(run)
	go r.sendReports()
	return r
}

func (m Machine) newReporter(run Run) *Reporter {
	r := &Reporter{machine: m, run: run, began: m.clock.now(), pace: pace{given: run.Lease}}
	r.machine.Client.Name = cmp.Or(m.Client.Name, client.ProcessName("run"))
	r.run.Fields.Run = max(rand.Uint64(), 1)
	r.running, r.endRun = context.WithCancel(context.Background())
	r.sending, r.giveUp = context.WithCancel(context.Background())
	r.helping, r.stopHelp = context.WithCancel(context.Background())
	r.reported, r.recalled, r.helped = make(chan struct{}), make(chan struct{}), make(chan struct{})
	return r
}

// sendReports is the goroutine of the network.
func (r *Reporter) sendReports() {
	defer close(r.reported)
	defer r.hangUp()
	err := r.sendSigns()
	if !isFinal(err) {
		r.sendResult()
	}
}

func (r *Reporter) update(change func(*progress)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.progress)
}

func (r *Reporter) snapshot() progress {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.progress
}

func (r *Reporter) hangUp() {
	r.line.close()
	r.line = nil
}

// sendSigns returns when the run has ended, with the error of a sign that was in flight then. Its line is kept for the result.
func (r *Reporter) sendSigns() error {
	for r.running.Err() == nil {
		began := time.Now()
		err := r.sendSign(began)
		if r.running.Err() != nil {
			return err
		}

		if err != nil || r.pace.isSlow() {
			r.hangUp()
		}
		pause := r.pace.next(err)
		if err == nil {
			pause -= time.Since(began)
		}
		sleep(r.running, pause)
	}
	return nil
}

func (r *Reporter) sendSign(began time.Time) error {
	ctx, cancel := context.WithCancel(r.sending)
	defer cancel()
	stop := context.AfterFunc(r.running, func() {
		if time.Since(began) > stalledAfter {
			cancel()
		}
	})
	defer stop()

	return r.attempt(ctx, func(p *progress) error {
		if r.running.Err() != nil {
			return nil
		}
		now := r.machine.clock.now()
		answer, err := r.report(ctx, r.fields(p, now))
		if err != nil {
			return err
		}
		if answer.Stop && !r.stopped && r.run.Stop != nil {
			r.stopped = true
			r.run.Stop(answer.By, answer.Reason)
		}
		return nil
	})
}

// sendResult returns when a server has the result, or a sender must take over. Its first attempt reads the settings, even if
// it comes too late to send anything.
func (r *Reporter) sendResult() {
	for {
		hadLine := r.line != nil
		err := r.attempt(r.sending, r.reportResult)
		p := r.snapshot()
		switch {
		case err == nil, isFinal(err), r.sending.Err() != nil:
			return
		case hadLine: // it may have been dead for a while
		case p.store != nil && r.machine.SenderRisk == "":
			return
		default:
			sleep(r.sending, between(resultPause/2, resultPause))
		}
	}
}

func (r *Reporter) reportResult(p *progress) error {
	r.update(func(p *progress) { p.resent = true })
	if r.sending.Err() != nil { // Finish may have stored the result as unsent
		r.update(func(now *progress) { now.resent = p.resent })
		return r.sending.Err()
	}

	_, err := r.report(r.sending, r.result(p).fieldsAt(r.machine.clock.now(), p.resent))
	r.update(func(now *progress) { now.delivered = err == nil })
	return err
}

// attempt calls send with an open line, and records the error.
func (r *Reporter) attempt(ctx context.Context, send func(*progress) error) error {
	err := r.connect(ctx)
	if err == nil {
		err = send(new(r.snapshot()))
	}
	if err != nil && !isFinal(err) {
		r.hangUp()
	}
	r.update(func(p *progress) {
		hasBetterReason := errors.Is(err, context.Canceled) && p.err != nil
		if !hasBetterReason {
			p.err = err
		}
	})
	return err
}

func (r *Reporter) connect(ctx context.Context) error {
	if r.line != nil {
		return nil
	}
	err := r.readSettings()
	if err != nil {
		return finalError{err}
	}

	p := r.snapshot()
	r.line, err = connect(ctx, p.servers, p.cluster())
	if err != nil {
		return err
	}
	if !r.line.owns(p.seen.Origin) {
		return errOtherCluster
	}

	r.update(func(p *progress) { p.seen = r.line.cluster })
	if p.seen != r.line.cluster {
		go r.rememberCluster() // for the runs that start before this one ends
	}
	return nil
}

// readSettings reads the client's files again, because an admin may have replaced them.
func (r *Reporter) readSettings() error {
	last := r.snapshot().servers
	if last != nil {
		to, err := readServers(last.config, last.file)
		if err == nil {
			r.update(func(p *progress) { p.servers = to })
		}
		return err
	}

	to, err := readServers(r.machine.Client, nil)
	if err != nil {
		return err
	}
	terms, err := r.readTerms(to)
	if err != nil {
		return err
	}
	r.update(func(p *progress) { p.servers, p.terms = to, terms })
	go r.useStore(to)
	select {
	case <-r.recalled:
	case <-time.After(recallTime):
	}
	return nil
}

// readTerms returns what the reports say about the job. They leave out a period whose zone has no name.
func (r *Reporter) readTerms(to *servers) (wire.Options, error) {
	o := r.run.Job
	terms, err := clienthook.Terms(to.broker, r.run.Key, o)
	if !errors.Is(err, client.ErrZone) {
		return terms, err
	}

	r.warn(fmt.Sprintf("%q is recorded without its period: %v", r.run.Key, err))
	o.Schedule, o.LateAfter, o.OncePer = "", 0, 0
	o.Location, o.Again, o.ScheduledAt, o.StartedAt = nil, false, time.Time{}, time.Time{}
	return clienthook.Terms(to.broker, r.run.Key, o)
}

func (r *Reporter) report(ctx context.Context, x wire.Fields) (*wire.Fields, error) {
	answer, err := r.line.report(ctx, r.machine.Client.Name, wire.Request{Op: wire.OpWatch, Key: r.run.Key, Ext: &x})
	if err == nil && r.run.Warning != nil {
		r.warn(r.run.Warning(answer))
	}
	return answer, err
}

func (r *Reporter) warn(warning string) {
	r.update(func(p *progress) { p.warning = cmp.Or(p.warning, warning) })
}

// fields describes the run as of a moment.
func (r *Reporter) fields(p *progress, at moment) wire.Fields {
	x := r.run.Fields
	x.Options = p.terms
	x.Run, x.Unattended, x.Label = r.run.Fields.Run, r.run.Fields.Unattended, r.run.Fields.Label
	x.Lease, x.Waited = r.pace.lease(), min(at.since(r.began), wire.MaxLongWait)
	if x.Start != 0 {
		x.Clock = wireClock(at.Wall)
	}
	return x
}

// result may be called when the run has ended.
func (r *Reporter) result(p *progress) *result {
	last := &result{name: r.machine.Client.Name, key: r.run.Key, ended: r.ended, origin: p.cluster().Origin}
	last.fields = r.fields(p, r.ended)
	last.setOutcome(r.outcome)
	return last
}
