package client

import (
	"cmp"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

const (
	// smallBacklog is how many unanswered acquires a session may have at any rate of its server, to keep it busy.
	smallBacklog = 8
	// largeBacklog is the backlog from which a slow answer shows an overload, and acquires yield to releases.
	largeBacklog = 32
	// shortTime is the time left below which an acquire isn't sent to a silent server. More can outlast a stall.
	shortTime = time.Second
	// rateHalfLife is the time after which the answers so far count only half for an overloaded server's rate.
	rateHalfLife = time.Second
	// calmTime is how long after the last sign of overload a session sends all acquires again.
	calmTime = 3 * time.Second
)

// heldBack is the outcome of an acquire that wasn't sent, because its answer would have come too late.
var heldBack = &fault{
	kind:   ErrTimeout,
	cause:  ErrClientCapacity,
	detail: "the server is not keeping up, so the request wasn't sent",
}

// backlog counts the acquires that a session's server has neither queued nor decided. Under overload, it predicts how
// long the next one would take (DESIGN.md). The broker's mu guards it.
type backlog struct {
	size      int
	unsure    int           // of these, the ones that may be queued without a Q
	roundTrip time.Duration // of the session's fastest answer; 0 before the first
	lastDelay time.Duration // of its latest answer
	owedSince time.Duration // since when the server owes an answer and has given none, or 0

	releaseDelay time.Duration // of the latest answer to a release; 0 before the first

	overloadedUntil time.Duration
	answers         int // since countedFrom; at least 1 under overload
	countedFrom     time.Duration
	halvedAt        time.Duration
}

func (l *backlog) isOverloaded(now time.Duration) bool { return now < l.overloadedUntil }

// add counts the acquire c, which is being sent.
func (l *backlog) add(c *call, now time.Duration) {
	c.inBacklog = true
	l.size++
	if c.queuesSilently() {
		l.unsure++
	} else if l.owedSince == 0 {
		l.owedSince = now
	}
}

// remove stops counting c, if it is counted.
func (l *backlog) remove(c *call) {
	if !c.inBacklog {
		return
	}
	c.inBacklog, l.owedSince = false, 0
	l.size--
	if c.queuesSilently() {
		l.unsure--
	}
}

// noteAnswer handles any answer to the acquire c. Only an answer can start an overload, because a silent server may
// have stalled, and its rate would then say nothing.
func (l *backlog) noteAnswer(c *call, now time.Duration) {
	if !c.inBacklog {
		return
	}
	took := max(now-c.sentAt.mono, time.Nanosecond)
	l.roundTrip = min(cmp.Or(l.roundTrip, took), took)
	if c.queuesSilently() { // it needed at most two commits, and has waited for a held lock for the rest of the time
		took = min(took, 2*l.releaseDelay)
	}
	l.lastDelay = took
	showsOverload := l.size >= largeBacklog && took > l.allowedDelay(c.usefulUntil()-c.sentAt.mono)
	if showsOverload && !l.isOverloaded(now) {
		l.answers, l.countedFrom, l.halvedAt = 0, c.sentAt.mono, now
	}
	if showsOverload {
		l.overloadedUntil = now + calmTime
	}
	l.countAnswer(c, now)
}

func (l *backlog) countAnswer(c *call, now time.Duration) {
	l.remove(c)
	if now-l.halvedAt > rateHalfLife {
		l.answers /= 2
		l.countedFrom += (now - l.countedFrom) / 2
		l.halvedAt = now
	}
	l.answers++
}

// allowedDelay returns how long an answer should take for an acquire with this much time left. Beyond the round trip,
// the backlog may use up only a quarter of that time, because the server's rate varies, and each grant is followed by a
// release.
func (l *backlog) allowedDelay(left time.Duration) time.Duration {
	if left < l.roundTrip {
		return 0
	}
	return l.roundTrip + (left-l.roundTrip)/4
}

// admits reports whether the acquire c can expect its answer in time.
func (l *backlog) admits(c *call, now time.Duration) bool {
	left := c.usefulUntil() - now
	allowed := l.allowedDelay(left)
	isSilent := l.size >= largeBacklog && l.owedSince != 0 && now-l.owedSince > allowed
	if isSilent && left < shortTime {
		return false
	}
	if l.size == 0 || !l.isOverloaded(now) { // a lone acquire shows whether the server has recovered
		return true
	}
	expected := (now - l.countedFrom) * time.Duration(l.size) / time.Duration(l.answers)
	hasRoom := l.size < smallBacklog || expected <= allowed
	hasTime := left >= 2*l.lastDelay-l.roundTrip // it may have to wait for a commit before its own
	if hasRoom && hasTime {
		return true
	}
	// A low rate alone proves nothing, because the program may have been idle, or held back.
	isStillSlow := l.lastDelay-l.roundTrip > (c.usefulUntil()-c.began)/8
	if isStillSlow {
		l.overloadedUntil = now + calmTime
	}
	return false
}

// usefulUntil returns when the caller of the acquire c stops waiting.
func (c *call) usefulUntil() time.Duration { return min(c.deadline, c.contextEnd) }

// queuesSilently reports whether the acquire c can wait for a held lock without getting a Q.
func (c *call) queuesSilently() bool { return c.blocking() && !c.hasClaim() }

// yieldsToReleases reports whether the acquires of s must wait, because the releases of earlier grants are behind.
// Callers hold b.mu, as for all functions below.
func (s *session) yieldsToReleases() bool {
	return s.b.releases.waiting.n >= maxReleases && s.backlog.size >= largeBacklog
}

// holdsBackAtOnce reports whether the writer would now hold back c. Most calls of an overload end here, which is much
// cheaper than getting a permit first.
func (b *Broker) holdsBackAtOnce(c *call) bool {
	s := b.serving
	if c.op != wire.OpAcquire || s == nil || !s.backlog.isOverloaded(c.began) {
		return false
	}
	needsProbe := s.backlog.unsure > 0 && s.probe.key == "" // only the writer sends one
	if needsProbe || s.backlog.admits(c, b.clock.mono()) {
		return false
	}
	c.sess = s
	return true
}

// probeBacklog requests a probe under overload, so that noteQueued soon learns which acquires wait for a held lock.
func (s *session) probeBacklog(now time.Duration) {
	if s.probe.key == "" && s.backlog.unsure > 0 && s.backlog.isOverloaded(now) {
		s.probe.key = s.sentAcquires.head.key
	}
}

// noteQueued handles a probe's answer, before the probe's floor moves. An acquire without a claim gets no Q, so it
// counts as queued once two probes have passed it. The first may pass it while it waits for the next commit.
func (s *session) noteQueued(now time.Duration) {
	for c := s.sentAcquires.head; c != nil && c.sentAt.mono < s.probe.at.mono; c = c.next {
		switch {
		case !c.inBacklog || !c.queuesSilently():
		case c.sentAt.mono < s.probe.floor.mono:
			s.backlog.countAnswer(c, now)
		case s.backlog.isOverloaded(now):
			s.wakeWriter() // for the second probe
		}
	}
}
