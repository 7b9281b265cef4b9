package service

import (
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// terms are what the extension adds to an acquire (docs/internals/PROTOCOL.md, section 6).
type terms struct {
	stamp      wire.Stamp // every waiter has one
	claim      lock.Claim
	minimum    time.Duration
	options    *options // nil for most acquires
	attempt    uint32
	trace      wire.Trace
	traceState string
	span       wire.Trace
	stoppable  bool
	extended   bool
	crowded    bool // see Acquire.Crowded
}

// options are the rarer terms.
type options struct {
	lock.Options
	clock      time.Duration // the client's Unix time
	holding    wire.Tokens
	label      string
	stateless  bool
	skipPaused bool
	arrivedAt  time.Duration // of a stateless attempt
	run        *jobRun       // nil without a period or a schedule
	writer     *lock.Holder  // see noteWriter; nil for most
}

func optionsOf(x *wire.Options, job jobView) *options {
	o := &options{clock: unix(x.Clock), holding: x.Holding, label: x.Label, skipPaused: x.SkipPaused}
	o.setSchedule(x, job)
	o.Note = x.Note
	if x.Slots > 1 {
		o.Slots = uint32(x.Slots)
	} else {
		o.Alerts = lock.Alerts{WarnAfter: x.WarnAfter, AlertAfter: uint32(x.AlertAfter)}
		o.Job = x.Job || o.Schedule != lock.Schedule{} || o.Alerts != lock.Alerts{}
	}
	return o
}

func unix(milliseconds uint64) time.Duration { return time.Duration(milliseconds) * time.Millisecond }

func termsOf(a *Acquire, job jobView) (t terms) {
	if x := a.Ext; x != nil {
		t.extended, t.trace, t.traceState, t.crowded = true, x.Trace, x.TraceState, a.Crowded
		t.span = x.Span
		if x.Claim != (wire.Claim{}) {
			t.claim, t.attempt = lock.NewClaim(a.Key, x.Claim), uint32(x.Attempt)
			t.stamp, t.minimum, t.stoppable = x.Stamp, x.Minimum, x.Stoppable
		}
		hasRareTerms := x.Options != wire.Options{Stoppable: x.Stoppable}
		if a.Stateless || hasRareTerms {
			t.options = optionsOf(&x.Options, job)
			t.options.stateless = a.Stateless
		}
	}
	return t
}

func (t *terms) claimed() bool { return t.claim != lock.Claim{} }

// claimKind returns the command that grants a claim with these terms. An ordinary lock gets the shorter one.
func (t *terms) claimKind() lock.Kind {
	hasOptions := t.options != nil && t.options.Options != lock.Options{}
	if t.stoppable || hasOptions {
		return lock.KindHold
	}
	return lock.KindClaim
}

// level returns the feature level that an acquire with these terms needs.
func (t *terms) level() uint32 { return max(lock.BaseLevel, t.claimKind().Level()) }

func (t *terms) isJob() bool { return t.options != nil && t.options.Job }

// isService reports whether a job's runs aren't expected to end. The libraries' elections are services too.
func (t *terms) isService() bool { return t.isJob() && t.options.WarnAfter > lock.ServiceAfter }

func (t *terms) holding() wire.Tokens {
	if t.options == nil {
		return ""
	}
	return t.options.holding
}

func (t *terms) hasPeriod() bool { return t.options != nil && t.options.run != nil }

func (t *terms) stateless() bool { return t.options != nil && t.options.stateless }

// skipsPause reports whether the acquire ends instead of waiting while its job is paused.
func (t *terms) skipsPause() bool { return t.options != nil && t.options.skipPaused }

func (t *terms) share() lock.Share {
	if t.options == nil {
		return lock.Share{}
	}
	return t.options.Share
}

func (t *terms) slots() uint32 { return max(1, t.share().Slots) }
