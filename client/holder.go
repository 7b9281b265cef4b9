package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/internal/clientlib/clienthook"
)

const (
	// tryTimeout is how long Hold retries with HoldOptions.Try while no server can say
	// whether the lock is held. A leader change or a restart takes a few seconds.
	tryTimeout = 30 * time.Second
	// electionTime is the normal limit for how much a leader change extends a lease. Leases
	// don't advance while no node serves.
	electionTime = 10 * time.Second
	// holdRetryFirst is the pause after the first failed attempt. It doubles up to
	// holdRetryLongest.
	holdRetryFirst   = 100 * time.Millisecond
	holdRetryLongest = time.Second
)

// holder acquires and releases the locks for one call of Hold or Lock.
type holder struct {
	b        *Broker
	keys     []string // in the order in which they are acquired
	options  HoldOptions
	site     callSite
	lease    time.Duration
	interval time.Duration // between two renewals
	gaveBack bool          // it has started again, and the server may still have its earlier locks

	deadline   time.Duration // end of the attempts, including those in the grace
	graceStart time.Duration // end of HoldOptions.Wait, or never

	logger     *slog.Logger // for warnings about the job
	lossLogged sync.Once
	maximum    maximum
	campaign   *campaign // nil unless it is a call of Elect

	forHandle       bool          // it is a call of Lock
	endsWhenBusy    bool          // it is the try of a script, which learns at once that the server is busy
	forCommand      bool          // the caller is "ticketing run"
	forScheduler    bool          // it is the call of a Job
	assumedEnd      time.Duration // with a Job's schedule: when the wait must end at the earliest; 0 after an answer
	assumesDeadline bool          // deadline is assumedEnd

	voidable map[*Ticket]*claim // with a minimum or a record: the locks acquired so far

	terms     *wire.Options  // nil for a plain lock
	zone      *time.Location // nil without a period
	calledAt  time.Time      // with a period
	periodEnd time.Duration  // 0 if no period ends the wait
	answer    jobAnswer
	start     *clienthook.Start // nil unless the caller is "ticketing run"
	holding   wire.Tokens       // of the caller's other locks

	mu     sync.Mutex
	key    string // of the latest attempt
	reason string // why the last attempt failed; empty during an attempt
}

func newHolder(b *Broker, keys []string, o HoldOptions) (*holder, error) {
	h := &holder{b: b, keys: slices.Sorted(slices.Values(keys)), options: o, deadline: never, graceStart: never}
	h.logger = b.cfg.Logger
	h.lease = cmp.Or(o.Lease, o.defaultLease())
	invalid := func(key string, f *fault) error { return &callError{op: "hold", key: key, fault: *f} }
	if len(keys) == 0 {
		return nil, invalid("", &fault{kind: ErrInvalidKey, detail: "no keys"})
	}
	for i, key := range h.keys {
		f := b.checkKey(key)
		if i > 0 && key == h.keys[i-1] {
			f = &fault{kind: ErrInvalidKey, detail: "duplicate key"}
		}
		if f != nil {
			return nil, invalid(key, f)
		}
	}
	f := cmp.Or(checkLease(h.lease), checkCooldown("Cooldown", o.Cooldown), checkCooldown("Minimum", o.Minimum), o.checkTerms(len(keys)))
	if o.Wait < 0 {
		f = &fault{kind: ErrUnsupportedDuration, detail: "Wait must not be negative: " + o.Wait.String()}
	}
	if o.Maximum < 0 {
		f = invalidOptions("Maximum must not be negative: " + o.Maximum.String())
	}
	if f != nil {
		return nil, invalid(h.keys[0], f)
	}
	h.interval, f = o.renewalInterval(h.lease)
	if f != nil {
		return nil, invalid(h.keys[0], f)
	}
	switch {
	case o.Try:
		h.deadline = b.clock.mono() + tryTimeout
	case o.Wait > 0:
		h.limitWait(o.Wait)
	}
	if f := h.setTerms(); f != nil {
		return nil, invalid(h.keys[0], f)
	}
	return h, nil
}

// acquireAll acquires all locks and keeps them renewed. If one is lost before the last is
// acquired, it releases all and starts again.
func (h *holder) acquireAll(ctx context.Context) ([]*Ticket, error) {
	defer h.reportWaiting()()
	defer h.logLongWait(ctx).stop()
	for {
		locks, err := h.acquireEach(ctx)
		if err == nil {
			return locks, nil
		}
		h.giveBack(ctx, locks)
		if ctx.Err() != nil || !errors.Is(err, ErrLost) {
			return nil, err
		}
		h.gaveBack = true
	}
}

// giveBack frees locks whose work has not started. Releases that outlast the grace go on in the background.
func (h *holder) giveBack(ctx context.Context, locks []*Ticket) {
	h.void(locks)
	h.markUnused(locks)
	limited, cancel := h.withinGrace(context.WithoutCancel(ctx))
	defer cancel()
	h.release(ctx, limited, locks, ReleaseOptions{})
}

// markUnused keeps the releases of locks whose work never started from reporting an overlap. Any time within the lease
// serves as the end of that work.
func (h *holder) markUnused(locks []*Ticket) {
	h.b.mu.Lock()
	defer h.b.unlock()
	for _, t := range locks {
		midLease := time.Duration(t.endMono.Load()) - h.lease/2
		t.gaveUp, t.loss, t.workEnded = false, loss{}, min(h.b.clock.mono(), midLease)
	}
}

// void cancels the claims of unused locks with a minimum or a record. After a release, other processes
// would skip a job that never ran, and its record would show a run.
func (h *holder) void(locks []*Ticket) {
	h.b.mu.Lock()
	defer h.b.unlock()
	for _, t := range locks {
		if k := h.voidable[t]; k != nil {
			h.b.endTicket(t)
			h.b.cancelClaim(t.key, k)
		}
	}
	h.voidable = nil
}

// acquireEach acquires the locks one after the other. After an error, it returns the locks
// that it has acquired.
func (h *holder) acquireEach(caller context.Context) (locks []*Ticket, err error) {
	ctx, holding := caller, h.holding
	var cancel context.CancelCauseFunc
	if len(h.keys) > 1 {
		ctx, cancel = context.WithCancelCause(caller)
		defer cancel(nil)
	}
	for _, key := range h.keys {
		t, err := h.acquire(ctx, key, holding)
		if err != nil {
			if caller.Err() == nil && ctx.Err() != nil {
				err = context.Cause(ctx) // another lock was lost or stopped, or the broker is closing
			}
			return locks, err
		}
		if locks = append(locks, t); len(locks) < len(h.keys) {
			holding = holding.With(t.token)
			defer cancelWhenLostOrStopped(locks[len(locks)-1:], cancel)()
		}
	}
	if h.periodEndedDuringWait() {
		return locks, errGrantedAfterPeriod
	}
	// The process may have been paused since the client read the grants.
	for _, t := range locks {
		if stop := t.stopRequest(); stop != nil {
			return locks, stop
		}
		if t.Context().Err() != nil || t.Remaining() == 0 {
			return locks, &lostError{key: t.key, cause: t.whyLost()}
		}
	}
	return locks, nil
}

// acquire acquires one lock, and starts to renew it.
func (h *holder) acquire(ctx context.Context, key string, holding wire.Tokens) (*Ticket, error) {
	b := h.b
	k := h.newClaim(holding)
	wait := h.plannedWait(k)
	k.span = b.tracing.start(ctx, spanAcquire, k.began)
	t, err := h.attemptUnlessNested(ctx, key, k)
	b.endAcquire(k.span, key, wait, h.lease, t, err)
	now := b.clock.mono()
	b.mu.Lock()
	defer b.unlock()
	if err != nil {
		if k.mayHold {
			b.cancelClaim(key, k)
		}
		return nil, err
	}
	t.inHold = true
	t.isJob = h.options.isJob() && !h.forCommand
	t.shared = !h.options.exclusive()
	if h.options.Schedule != "" && h.answer.Tick != 0 {
		t.tick = h.timeOf(h.answer.Tick)
	}
	if h.options.periodic() && h.ownPeriodEnd() != 0 {
		t.periodEnd = h.timeOf(h.ownPeriodEnd())
	}
	if k.minimum > 0 || h.options.isJob() {
		if h.voidable == nil {
			h.voidable = make(map[*Ticket]*claim)
		}
		h.voidable[t] = k
	}
	b.startRenewing(t, uint8(seconds(h.lease)), h.interval, now)
	return t, nil
}

// plannedWait returns the time limit of a new claim, for its span.
func (h *holder) plannedWait(k *claim) time.Duration {
	if h.options.Try || k.wait > 0 {
		return k.wait
	}
	return min(max(h.endOfWait()-k.began, 0), wire.MaxLongWait)
}

// attempt makes as many attempts as necessary.
func (h *holder) attempt(ctx context.Context, key string, k *claim) (*Ticket, error) {
	b, pause, start := h.b, holdRetryFirst, h.b.clock.mono()
	var last error
	var decided bool           // a server has answered the last attempt
	var ownLease time.Duration // with Try: how long an earlier claim of this call may hold the lock, or 0
	mayBeOwn := h.gaveBack     // an earlier claim of this call may hold the lock
	for {
		began := b.clock.mono()
		if began >= h.endOfAttempts(began, decided) {
			return nil, h.timeout(key, last)
		}
		wait := min(max(h.endOfWait()-began, 0), wire.MaxLongWait)
		if h.options.Try {
			wait = min(wait, ownLease)
		}
		if h.assumedEnd > began { // the server would end a longer wait only at the next tick itself
			wait = min(wait, h.assumedEnd-began)
		}
		h.setReason(key, "")
		k.sentOn = nil
		r := request{key: key, lease: h.lease, wait: wait, limit: h.attemptLimit(), claim: k, site: h.site}
		r.patience = min(b.patience.limit(), h.deadline-began)
		t, err := b.acquireOnce(ctx, began, k.span, r)
		h.learn(k)
		if err == nil {
			return t, nil
		}
		now := b.clock.mono()
		if e, ok := errors.AsType[*callError](err); ok && last != nil {
			e.took = now - start // the caller has waited for all attempts
		}
		held, unknown := errors.Is(err, ErrHeld), errors.Is(err, ErrIndeterminate)
		decided = held || errors.Is(err, ErrBusy) || errors.Is(err, errRecentConflict)
		if unknown || errors.Is(err, ErrInsufficientLease) {
			k.mayHold = true
		}
		if errors.Is(err, ErrPaused) && h.options.skipsPause() {
			return nil, err
		}
		if e, ok := errors.AsType[*callError](err); ok && held && (mayBeOwn || k.mayHold) {
			// Nobody renews the grant of a lost attempt, so it can't last longer than one lease.
			if e.queued >= time.Duration(seconds(h.lease))*time.Second {
				mayBeOwn = false
			} else {
				err = &callError{op: e.op, key: key, params: e.params, node: e.node, took: e.took, fault: maybeHeldByLostAttempt}
			}
		}
		last = err
		switch {
		case ctx.Err() != nil || !worthRetrying(err), held && h.options.Try, decided && h.endsWhenBusy:
			return nil, err
		case held && now-began >= min(wait, maxPlainWait):
			continue // rejoin the queue
		case mayBeOwn && h.options.Try && ownLease == 0:
			ownLease = min(h.lease+electionTime, maxPlainWait)
			h.deadline = min(max(h.deadline, now+pause+ownLease), after(h.graceStart, graceForAttempts))
		}
		h.setReason(key, err.Error())
		pause = b.pause(ctx, pause, h.endOfAttempts(now, decided), k.sentOn, err)
		if ctx.Err() != nil {
			return nil, &callError{op: "acquire", key: key, fault: fault{kind: ErrCancelled, cause: ctx.Err()}}
		}
	}
}

// maybeHeldByLostAttempt replaces ErrHeld if it is possible that no process does the work.
var maybeHeldByLostAttempt = fault{kind: ErrTimeout, detail: "the key is locked, possibly by an earlier attempt of this call whose answer was lost"}

// worthRetrying reports whether another attempt may succeed. This includes timeouts that also
// match ErrAuthFailed, because then only some nodes reject the client token.
func worthRetrying(err error) bool {
	return errors.Is(err, ErrTimeout) || errors.Is(err, ErrBusy) || errors.Is(err, ErrIndeterminate) ||
		errors.Is(err, ErrInsufficientLease) || errors.Is(err, errRecentConflict)
}

// timeout returns the error for the end of the wait. last is the error of the last attempt,
// or nil.
func (h *holder) timeout(key string, last error) error {
	acquired := slices.Index(h.keys, key)
	attempt, _ := errors.AsType[*callError](last)
	wasGrantedLate := attempt != nil && attempt.fault.detail == grantedLate
	switch {
	case acquired > 0 && last == nil:
		return h.waitTooShort(acquired, nil)
	case acquired > 0 && wasGrantedLate:
		return h.waitTooShort(acquired, ErrIndeterminate)
	case last == nil:
		return &callError{op: "acquire", key: key, fault: fault{kind: ErrTimeout, detail: "no time was left for this key"}}
	case errors.Is(last, ErrTimeout), errors.Is(last, errRecentConflict):
		return last
	}
	return fmt.Errorf("acquire %q: %w; last error: %w", key, ErrTimeout, last)
}

// waitTooShort returns the error for a wait that the first keys have used up, although the server answered. cause may be nil.
func (h *holder) waitTooShort(acquired int, cause error) error {
	detail := fmt.Sprintf("the wait was too short for %d keys, and ended after %d of them; use a longer wait", len(h.keys), acquired)
	return &callError{op: "acquire", key: h.keys[acquired], fault: fault{kind: ErrTimeout, cause: cause, detail: detail}}
}

// pause waits for up to d after an attempt that failed with err, and returns the next d. A claim
// doesn't wait once sentOn has stopped serving, or others would overtake it at the next leader.
func (b *Broker) pause(ctx context.Context, d, deadline time.Duration, sentOn *session, err error) (next time.Duration) {
	longest, crowded := holdRetryLongest, errors.Is(err, errCrowded)
	b.mu.Lock()
	defer b.unlock()
	if crowded {
		d, longest = max(d, crowdedPauseFirst), crowdedPauseLongest
		b.disconnectIfIdle()
		defer b.reconnect()
	}
	d = min(d, longest)
	ctx, cancel := context.WithTimeout(ctx, min(d/2+rand.N(d/2), deadline-b.clock.mono()))
	defer cancel()
	for ctx.Err() == nil && !b.closing && (crowded || sentOn == nil || sentOn == b.serving) {
		changed := b.changed
		b.unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		b.mu.Lock()
	}
	return min(2*d, longest)
}

// release releases all held locks concurrently. Locks whose release gets no
// answer, or that can't be sent, are released in the background. If the broker is closing,
// Close releases the locks. The error is ErrLost if the server says that a lock was lost, or
// that of unconfirmed. The end of caller only prevents further attempts, and that of ctx ends the wait for an answer.
func (h *holder) release(caller, ctx context.Context, locks []*Ticket, with ReleaseOptions) error {
	h.b.mu.Lock()
	closing, away := h.b.closing, h.b.serving == nil && with.Cooldown == 0 && !h.mustRecord(with)
	for _, t := range locks {
		h.b.stopRenewing(t)
		if closing { // Close sends the release
			t.endWork(h.b.clock.mono())
		}
		if !t.awaitsRelease() {
			h.b.releaseLost(t, ReleaseOptions{})
			continue
		}
		if t.isJob && with.Outcome == Succeeded && h.campaign == nil { // a hand-over must not delay the exit
			h.b.awaitAtClose(caller, t)
			defer h.b.stopAwaitingIfEnded(caller, t)
		}
		if t.setReleaseOptions(with); away && !closing {
			h.b.releaseInBackground(t)
		}
	}
	h.b.unlock()
	if closing && h.mustRecord(with) {
		return h.unconfirmed(with, "the broker is closing, and Close sends the report")
	}
	if closing || away {
		return nil
	}
	if len(locks) == 1 {
		return h.releaseOne(caller, ctx, locks[0], with)
	}
	var released sync.WaitGroup
	errs := make([]error, len(locks))
	for i, t := range locks {
		released.Go(func() { errs[i] = h.releaseOne(caller, ctx, t, with) })
	}
	released.Wait()
	if i := slices.IndexFunc(errs, func(err error) bool { return errors.Is(err, ErrLost) }); i >= 0 {
		return errs[i]
	}
	return cmp.Or(errs...)
}

func (h *holder) releaseOne(caller, ctx context.Context, t *Ticket, with ReleaseOptions) error {
	if !t.awaitsRelease() {
		h.b.mu.Lock()
		h.b.releaseLost(t, ReleaseOptions{}) // a renewal's answer may have arrived just now
		h.b.unlock()
		if h.mustRecord(with) && (t.releaseOptions().Outcome == 0 || t.currentState() != ticketReleased) {
			return h.unconfirmed(with, "the ticket ended without a confirmed outcome")
		}
		return nil
	}
	err := h.report(caller, ctx, t, with)
	switch {
	case err == nil, errors.Is(err, ErrNoCooldown):
		return err
	case !errors.Is(err, ErrNotCurrent):
		h.b.mu.Lock()
		h.b.releaseInBackground(t)
		h.b.unlock()
	case !errors.Is(err, ErrIndeterminate):
		return &lostError{key: t.key, cause: err}
	}
	return h.unconfirmed(with, err.Error())
}
