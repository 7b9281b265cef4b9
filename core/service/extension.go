package service

import (
	"fmt"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// Summarizer is a Proposer that supports the features above the first level.
type Summarizer interface {
	// Summary describes the table as of the last applied entry.
	Summary() lock.Summary
	// Read calls f with that table, which doesn't change meanwhile.
	Read(f func(*lock.Machine))
}

// read does nothing without a Summarizer.
func (s *Service) read(f func(*lock.Machine)) {
	if s.summarizer != nil {
		s.summarizer.Read(f)
	}
}

// terms are what the extension adds to an acquire (docs/PROTOCOL.md, section 6).
type terms struct {
	stamp    wire.Stamp // every waiter has one
	claim    lock.Claim
	minimum  time.Duration
	options  *options // nil for most acquires
	attempt  uint32
	trace    wire.Trace
	extended bool
}

// options are the rarer terms.
type options struct {
	lock.Options
	clock     time.Duration // the client's Unix time
	holding   wire.Tokens
	stateless bool
	arrivedAt time.Duration // of a stateless attempt
	run       *jobRun       // nil without a period or a schedule
}

func optionsOf(a *Acquire) *options {
	x := &a.Ext.Options
	o := &options{clock: unix(x.Clock), holding: x.Holding, stateless: a.Stateless}
	o.setSchedule(x)
	if o.Note = x.Note; x.Slots > 1 {
		o.Slots = uint32(x.Slots)
	} else {
		o.Job = x.Job || o.Schedule != lock.Schedule{}
	}
	return o
}

func unix(milliseconds uint64) time.Duration { return time.Duration(milliseconds) * time.Millisecond }

func termsOf(a *Acquire) (t terms) {
	if x := a.Ext; x != nil {
		t.extended, t.trace = true, x.Trace
		if x.Claim != (wire.Claim{}) {
			t.claim, t.attempt, t.stamp, t.minimum = lock.NewClaim(a.Key, x.Claim), uint32(x.Attempt), x.Stamp, x.Minimum
		}
		if a.Stateless || x.Options != (wire.Options{}) {
			t.options = optionsOf(a)
		}
	}
	return t
}

func (t *terms) claimed() bool { return t.claim != lock.Claim{} }

func (t *terms) hasPeriod() bool { return t.options != nil && t.options.run != nil }

func (t *terms) stateless() bool { return t.options != nil && t.options.stateless }

func (t *terms) share() lock.Share {
	if t.options == nil {
		return lock.Share{}
	}
	return t.options.Share
}

func (t *terms) slots() uint32 { return max(1, t.share().Slots) }

// kindOf returns the command that grants a claim. A mere wish for a record is dropped below its level.
func (s *Service) kindOf(t *terms) lock.Kind {
	switch o := t.options; {
	case o == nil:
	case o.Job && o.NeedsScheduleLevel():
		return lock.KindRun
	case o.Share != lock.Share{}:
		return lock.KindShare
	case o.Schedule != lock.Schedule{}, o.Job && s.summary.Level >= lock.JobLevel:
		return lock.KindStart
	}
	return lock.KindClaim
}

// tokenTerms are what the extension adds to a release or renewal.
type tokenTerms struct {
	id       uint64
	claim    lock.Claim // of a cancel
	cooldown time.Duration
	report   lock.Report
	trace    wire.Trace
}

// Extend makes the service deliver its State to a session, now and at each change.
func (s *Service) Extend(c *Session) {
	s.lock(c)
	defer s.unlock()
	c.extended = true
	s.deliver(c, s.stateAnswer())
}

// ReleaseWith is Release for an extended request.
func (s *Service) ReleaseWith(c *Session, id uint64, key string, token uint64, x *wire.Fields) {
	ext := &tokenTerms{id: id, cooldown: x.Cooldown, trace: x.Trace, report: reportOf(x)}
	s.submit(tokenRequest{session: c, key: key, token: token, ext: ext}, kindRelease)
}

// RenewWith is Renew for an extended request.
func (s *Service) RenewWith(c *Session, id uint64, key string, token uint64, x *wire.Fields) {
	s.submit(tokenRequest{session: c, key: key, token: token, renew: x.Lease, ext: &tokenTerms{id: id}}, kindRenewal)
}

// noFields marks an answer as extended.
var noFields = new(wire.Fields)

var superseded = &wire.Fields{Code: wire.CodeSuperseded, Message: "the claim was cancelled, or sent with the same or a later attempt or with other slots"}

var sharedCooldown = &wire.Fields{Code: wire.CodeInvalid, Message: "only an exclusive lock can cool down: release this one without a cooldown"}

// deliverAcquire delivers the answer to an acquire.
func (s *Service) deliverAcquire(c *Session, a *Answer, t *terms, why Refusal) {
	if why == RefusedDenied {
		s.observeDenial(c, a.Key, "acquire")
	}
	if (t.extended || c.extended) && why.Final() {
		a.Outcome, a.Ext = Failed, s.rejection(c, a.Key, t.options, why)
	} else {
		s.addFields(a, t, why)
	}
	s.deliver(c, *a)
}

// addFields completes the answer to an acquire if that was extended.
func (s *Service) addFields(a *Answer, t *terms, why Refusal) {
	if !t.extended {
		return
	}
	a.Ext = noFields
	switch a.Outcome {
	case Granted:
		if a.Attempt = t.attempt; t.stateless() {
			a.Ext = &wire.Fields{Waited: s.entry.Elapsed - t.options.arrivedAt}
		}
	case Failed:
		a.Ext = superseded
		return
	case Busy:
		if a.Ext = (&wire.Fields{Code: why.String()}); t.claimed() {
			a.Ext.Stamp = s.stampOf(t.stamp)
		}
		return
	case TimedOut:
		if g, _ := s.current(a.Key, s.now); g.Cooling {
			a.Ext = &wire.Fields{Cooldown: s.cooldownLeft(&g)}
		}
	}
	s.addJobInfo(a, t)
}

// hasLevel reports whether the feature level allows a kind of command. If not, it fails the request.
func (s *Service) hasLevel(c *Session, id uint64, kind lock.Kind) bool {
	if kind.Level() <= s.summary.Level {
		return true
	}
	s.deliver(c, Answer{Outcome: Failed, Owner: id, Ext: &wire.Fields{Code: wire.CodeLevel, Message: fmt.Sprintf(
		"this needs feature level %d, but the level is %d: upgrade all nodes, then run \"ticketing upgrade finalize\"", kind.Level(), s.summary.Level)}})
	return false
}

// summarize reads the summary of the table, and announces a new state to the sessions that asked for it.
func (s *Service) summarize() {
	if s.summarizer != nil && s.servingState == serving {
		s.summary = s.summarizer.Summary()
	}
	level := s.summary.Level
	if s.servingState != serving {
		level = 0
	}
	if level == s.announcedLevel {
		return
	}
	s.announcedLevel = level
	state := s.stateAnswer()
	for c := s.sessions.first(); c != nil; c = c.inSessions.next() {
		if c.extended && !c.ended {
			s.deliver(c, state)
		}
	}
}

func (s *Service) stateAnswer() Answer {
	return Answer{Outcome: State, Ext: &wire.Fields{Level: uint64(s.announcedLevel), Serving: s.announcedLevel > 0}}
}
