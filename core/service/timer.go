package service

import (
	"math"
	"time"
)

// never is the due time when nothing is due.
const never = time.Duration(math.MaxInt64)

// maxTimerSleep bounds each sleep of the timer while something is due later. Go's timers stop while
// the machine is suspended, but leases and waits do not.
const maxTimerSleep = time.Second

// timer is the one goroutine that handles all deadlines.
//
// Invariant: when a call ends, wakeAt is not after the next deadline, and the goroutine runs by then. It may run
// earlier, and then finds nothing to do.
type timer struct {
	wakeAt   time.Duration // when the goroutine runs next; guarded by the service's lock
	sleepEnd time.Duration // when its present sleep ends at the latest; guarded likewise
	wake     chan struct{} // makes it run earlier; has capacity 1
	stop     chan struct{}
	done     chan struct{}
}

func newTimer() timer {
	return timer{wakeAt: never, sleepEnd: never, wake: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{})}
}

// run calls tick until close. tick returns how long to sleep.
func (t *timer) run(tick func() time.Duration) {
	defer close(t.done)
	sleep := time.NewTimer(never)
	defer sleep.Stop()
	for {
		sleep.Reset(tick())
		select {
		case <-sleep.C:
		case <-t.wake:
		case <-t.stop:
			return
		}
	}
}

// wakeBy wakes the goroutine if something is due before it would run.
func (t *timer) wakeBy(due time.Duration) {
	if due >= t.wakeAt {
		return
	}
	t.wakeAt = due
	select {
	case t.wake <- struct{}{}:
	default: // it has already been woken
	}
}

// plan records the next deadline for the goroutine itself, and returns how long it may sleep.
//
// It keeps an earlier time that is still ahead, although nothing is due then any more. Short locks end before the
// goroutine has woken up for them. If it forgot their deadline, each next lock would wake it again.
func (t *timer) plan(due, now time.Duration) time.Duration {
	if t.wakeAt > now {
		due = min(due, t.wakeAt)
	}
	t.wakeAt, t.sleepEnd = due, never
	if due == never {
		return never
	}
	t.sleepEnd = min(max(now, due), now+maxTimerSleep)
	return t.sleepEnd - now
}

func (t *timer) close() {
	close(t.stop)
	<-t.done
}

// tick handles one round of what is due, and returns how long to sleep. It handles leases before
// waits. So a waiter is granted if its wait ends together with the lease before it.
func (s *Service) tick() time.Duration {
	s.lock(nil)
	defer s.unlock()
	if s.role.stallsAt() <= s.clock.now {
		s.role.state = stalled
		s.cond.Broadcast()
	}
	s.excuseSigns(s.clock.now - s.timer.sleepEnd)
	s.proposeNext()
	moreLeases := s.flight.idle() && s.hasWork()
	if !moreLeases {
		s.endWaits()
	}
	s.events.calls.reportDue(s.clock.now)
	return s.timer.plan(s.nextDue(), s.clock.read())
}

// endWaits answers waiters that time out, earliest deadline first.
func (s *Service) endWaits() {
	for range maxRound {
		w, ok := s.queues.timeouts.First()
		if !ok || w.DueAt() > s.clock.now {
			return
		}
		s.finish(w, timedOut)
	}
}

// nextDue returns when the timer must run next: 0 for at once, or never.
func (s *Service) nextDue() time.Duration {
	next := min(s.role.stallsAt(), s.events.calls.nextDue())
	if at, ok := s.queues.timeouts.Next(); ok {
		next = min(next, at)
	}
	if s.flight.idle() { // otherwise Next proposes the next entry
		next = min(next, s.nextEntry())
	}
	return next
}
