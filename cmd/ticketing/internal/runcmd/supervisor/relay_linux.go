package supervisor

import (
	"slices"
	"syscall"
	"time"
)

// broadcastWindow is the time within which a signal must reach both run and the guard to count as a
// broadcast.
const broadcastWindow = 200 * time.Millisecond

// relay delays interrupts until it is known whether they are broadcasts. A service manager signals every
// process. If run forwarded that signal, the second copy would end the clean-up that the first one started.
type relay struct {
	pending []delivery // at most one per signal
	atGuard map[syscall.Signal]time.Duration
}

// delivery is an interrupt that run has received.
type delivery struct {
	signal    syscall.Signal
	at        time.Duration // when it is due, by bootTime
	broadcast bool          // the guard received it too
	repeated  bool          // it was due before, as a broadcast
}

// reachedRun records a signal to run. Copies count as one until it is due: timeout(1), for example, signals
// its child and then the child's group.
func (r *relay) reachedRun(sig syscall.Signal, now time.Duration) {
	r.pending = slices.DeleteFunc(r.pending, func(d delivery) bool { return d.signal == sig && d.repeated })
	if !slices.ContainsFunc(r.pending, func(d delivery) bool { return d.signal == sig }) {
		r.pending = append(r.pending, delivery{signal: sig, at: now + broadcastWindow})
	}
}

func (r *relay) reachedGuard(sig syscall.Signal, now time.Duration) {
	if r.atGuard == nil {
		r.atGuard = map[syscall.Signal]time.Duration{}
	}
	r.atGuard[sig] = now
}

// repeat makes a broadcast due again. A sender that selects processes by their program file reaches run
// and the guard, but not the command.
func (r *relay) repeat(sig syscall.Signal, at time.Duration) {
	r.pending = append(r.pending, delivery{signal: sig, at: at, repeated: true})
}

// due removes and returns the signals that are due.
func (r *relay) due(now time.Duration) (due []delivery) {
	r.pending = slices.DeleteFunc(r.pending, func(d delivery) bool {
		if d.at > now {
			return false
		}
		at, ok := r.atGuard[d.signal]
		delete(r.atGuard, d.signal)
		d.broadcast = ok && !d.repeated && at >= d.at-2*broadcastWindow
		due = append(due, d)
		return true
	})
	return due
}

// next returns the time at which the next signal is due.
func (r *relay) next() time.Duration {
	next := endless
	for _, d := range r.pending {
		next = min(next, d.at)
	}
	return next
}
