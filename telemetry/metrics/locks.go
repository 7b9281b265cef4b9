package metrics

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/outcome"
)

// Locks counts acquires, grants and admission. Its methods are called under the service's lock, so
// they must be fast.
type Locks struct {
	buffer     buffer
	namespaces map[string]*NamespaceCounts // by prefix; guarded by the buffer's lock
	others     NamespaceCounts             // those of otherKeys; guarded likewise

	acquires [service.LastAcquireResult + 1]prometheus.Counter
	waits    [service.LastAcquireResult + 1]prometheus.Observer // nil for results without a wait
	depth    prometheus.Histogram
	tokens   prometheus.Counter
	refusals [service.RefusedLevel + 1]prometheus.Counter
	retried  atomic.Uint64 // see Counts.Retried

	released, notCurrent       prometheus.Counter
	expiries, forced           prometheus.Counter
	holdReleased, holdExpired  prometheus.Observer
	expiryLag                  prometheus.Histogram
	renewed, renewalNotCurrent prometheus.Counter
	renewalTime                prometheus.Histogram
	longWaitsAbandoned         prometheus.Counter

	transitions map[service.Gate][2]prometheus.Counter // index 0: to accepting, 1: to rejecting
}

// waited are the results of admitted acquires, which may have waited.
var waited = []service.AcquireResult{service.AcquireGranted, service.AcquireTimedOut, service.AcquireCancelled, service.AcquireUnknown, service.AcquireReclaimed}

// longWait is the wait from which an acquire that ends without the lock counts as abandoned. It
// then probably means that a job did not run. Shorter waits often fail by design.
const longWait = time.Minute

// refusals maps each reason for a busy reply to the labels of its metric: the limited resource and
// the reason.
var refusals = map[service.Refusal][2]string{
	service.RefusedAcquires:    {service.GateAcquires.String(), "at_limit"},
	service.RefusedKeys:        {service.GateKeys.String(), "at_limit"},
	service.RefusedWaiters:     {service.GateWaiters.String(), "at_limit"},
	service.RefusedKeyWaiters:  {service.GateWaiters.String(), "key_limit"},
	service.RefusedDraining:    {service.GateAcquires.String(), "draining"},
	service.RefusedGracePeriod: {service.GateAcquires.String(), "grace_period"},
	service.RefusedNotProposed: {service.GateAcquires.String(), "not_proposed"},
	service.RefusedDropped:     {service.GateWaiters.String(), "dropped"},
	service.RefusedCrowded:     {service.GateWaiters.String(), "crowded"},
}

var gates = []service.Gate{service.GateAcquires, service.GateKeys, service.GateWaiters}

func newLocks(f factory) *Locks {
	l := &Locks{
		depth: f.histogram("ticketing_acquire_queue_depth",
			"Number of requests that were already waiting for the lock when a new request arrived.", depthBuckets),
		tokens: f.counter("ticketing_tokens_granted_total",
			"Total number of fencing tokens issued. Each new holder of a lock gets one."),
		forced:   f.counter("ticketing_forced_releases_total", "Total number of locks that an admin released by force."),
		expiries: f.counter("ticketing_expiries_total", "Total number of locks whose lease expired before the holder released them."),
		expiryLag: f.histogram("ticketing_expiry_lag_seconds",
			"Delay between the end of a lease and the moment when the server freed the lock, in seconds.", lagBuckets),

		transitions: map[service.Gate][2]prometheus.Counter{},
		namespaces:  map[string]*NamespaceCounts{},
	}
	l.makeAcquires(f)
	l.makeReleases(f)
	l.makeRenewals(f)
	return l
}

func (l *Locks) makeAcquires(f factory) {
	acquires := f.counters("ticketing_acquires_total",
		"Total number of lock requests that have ended, by outcome. "+
			"A request counts once on each leader that it reaches, however often its client polls or retries.", "outcome")
	for result := service.AcquireGranted; result <= service.LastAcquireResult; result++ {
		l.acquires[result] = acquires.WithLabelValues(result.String())
	}
	l.longWaitsAbandoned = f.counter("ticketing_long_waits_abandoned_total",
		"Total number of lock requests that timed out after waiting a minute or more. Excludes requests without a time limit.")
	waits := f.histograms("ticketing_acquire_wait_seconds",
		"Time from the first arrival of a lock request to its outcome, in seconds.", queueBuckets, "outcome")
	for _, result := range waited {
		l.waits[result] = waits.WithLabelValues(result.String())
	}
	rejected := f.counters("ticketing_admission_rejections_total",
		"Total number of lock requests rejected as busy, by resource and reason. Each retry counts.", "resource", "reason")
	for refusal, names := range refusals {
		l.refusals[refusal] = rejected.WithLabelValues(names[:]...)
	}
	byRule := f.counters("ticketing_rule_rejections_total",
		"Total number of lock requests rejected for a reason such as a quota, denied access or a wrong clock, by reason.", "reason")
	for _, refusal := range service.Refusals() {
		if refusal.Final() {
			l.refusals[refusal] = byRule.WithLabelValues(refusal.String())
		}
	}
	transitions := f.counters("ticketing_admission_transitions_total",
		"Total number of times that the server started or stopped rejecting lock requests because of a limit.", "resource", "to")
	for _, g := range gates {
		l.transitions[g] = [2]prometheus.Counter{
			transitions.WithLabelValues(g.String(), "accepting"), transitions.WithLabelValues(g.String(), "rejecting"),
		}
	}
}

func (l *Locks) makeReleases(f factory) {
	releases := f.counters("ticketing_releases_total", "Total number of requests to release a lock, by outcome.", "outcome")
	l.released, l.notCurrent = releases.WithLabelValues("released"), releases.WithLabelValues("not_current")
	holds := f.histograms("ticketing_hold_seconds",
		"Time for which a lock was held, in seconds, by whether it was released or expired.", holdBuckets, "outcome")
	l.holdReleased, l.holdExpired = holds.WithLabelValues("released"), holds.WithLabelValues("expired")
}

func (l *Locks) makeRenewals(f factory) {
	renewals := f.counters("ticketing_renewals_total", "Total number of requests to extend a lock's lease, by outcome.", "outcome")
	l.renewed, l.renewalNotCurrent = renewals.WithLabelValues("renewed"), renewals.WithLabelValues("not_current")
	l.renewalTime = f.histogram("ticketing_renewal_seconds", "Time that the server took to process a renewal, in seconds.", waitBuckets)
}

// Acquire counts a finished acquire. The ID is that of its trace, or zero if it is not recorded.
func (l *Locks) Acquire(e *service.AcquireEvent, id trace.TraceID) {
	if abandonedLongWait(e) {
		l.longWaitsAbandoned.Inc()
	}
	kind := outcome.Of(e)
	l.add(event{
		took: e.Waited, depth: int32(e.Position), result: e.Result, refused: e.Refused, granted: e.Token != 0 && !e.Reclaimed, trace: id,
		namespace: e.Namespace, kind: kind, hasWait: kind.HasWait(e),
	})
}

// AttemptRefused counts a rejection after which the client has tried again.
func (l *Locks) AttemptRefused(e *service.AcquireEvent) {
	l.refusals[e.Refused].Inc()
	if e.Result == service.AcquireBusy {
		l.retried.Add(1)
	}
	l.buffer.mu.Lock()
	defer l.buffer.mu.Unlock()
	l.countInNamespace(e.Namespace, func(c *NamespaceCounts) { c.addRejection(e.Result, e.Refused) })
}

// abandonedLongWait reports whether an acquire waited for at least longWait and nearly its whole
// wait, without getting the lock. Clients round waits up to whole seconds, so they may cancel up
// to a second before the server's timeout. An earlier cancel usually means that the program was
// stopped. An extended acquire requests only what is left of its wait after connecting.
func abandonedLongWait(e *service.AcquireEvent) bool {
	ended := e.Result == service.AcquireTimedOut || e.Result == service.AcquireCancelled
	waitedInFull := e.Wait > longWait-time.Second && e.Waited > e.Wait-time.Second
	onPurpose := e.StoodBy || e.Standby()
	return ended && waitedInFull && !onPurpose
}

// Renewal counts a finished renewal.
func (l *Locks) Renewal(e *service.RenewEvent) {
	l.renewalTime.Observe(e.Took.Seconds())
	if e.Current {
		l.renewed.Inc()
	} else {
		l.renewalNotCurrent.Inc()
		l.countLoss(e.Late)
	}
}

// Release counts a finished release.
func (l *Locks) Release(e *service.ReleaseEvent) {
	if e.Forced {
		l.forced.Inc()
	}
	if e.Current {
		l.add(event{took: e.Held, namespace: e.Namespace})
	} else {
		l.notCurrent.Inc()
	}
	if e.Late != nil {
		l.countLoss(e.Late)
	}
}

// LeaseEnded counts an expired lease.
func (l *Locks) LeaseEnded(e *service.LeaseEvent) {
	l.expiries.Inc()
	l.expiryLag.Observe(e.Lag.Seconds())
	if e.Held > 0 {
		l.holdExpired.Observe(e.Held.Seconds())
	}
	l.countExpiry(e)
}

// GateChanged counts that an admission limit starts or stops rejecting acquires.
func (l *Locks) GateChanged(g service.Gate, closed bool) {
	to := l.transitions[g]
	if closed {
		to[1].Inc()
	} else {
		to[0].Inc()
	}
}
