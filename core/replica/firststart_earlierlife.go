package replica

import (
	"errors"
	"fmt"
	"time"
)

// An empty data directory looks the same on a new server and on one that has lost its locks. With a sign of an
// earlier life, a node waits for the grace period before it prepares, so that all leases of that life have ended.
//
// The wait begins when all members are empty, because none of them can renew a lease from then on. So it counts
// for all of them, and so does an operator's waiver. Neither is stored: a node that starts again waits again,
// unless it has prepared.

// delay is why an empty node waits for the grace period. It names the time that is left when it is read.
type delay struct {
	cause string // what the data directory has, and the sign
	end   time.Time
}

// The beginnings of a delay's cause.
const (
	dataIsEmpty  = "the data directory is empty"
	dataOfSingle = "the data directory is that of a single server"
)

// waiverAdvice names the command that calls WaiveGracePeriod.
const waiverAdvice = "If it should have data, stop the server and check its mount, or restore a backup. " +
	"If no client still uses a lock of that time, and you need no backup, end the wait: ticketing waive-grace-period no-lease-is-live"

// Error returns the reason, the remaining time and the way out.
func (d *delay) Error() string {
	left := max(time.Until(d.end), 0).Round(time.Second)
	return fmt.Sprintf("%s: waiting another %v for earlier locks to expire. %s", d.cause, left, waiverAdvice)
}

// Wait is a node's wait for the grace period before its first start.
type Wait struct {
	Reason    string        `json:"reason"` // with the way out; it doesn't change during the wait
	Remaining time.Duration `json:"remaining_ns"`
}

// waitOf returns the Wait if err is a delay, and otherwise nil.
func waitOf(err error) *Wait {
	d, ok := errors.AsType[*delay](err)
	if !ok {
		return nil
	}
	reason := fmt.Sprintf("%s, so earlier locks must expire first. %s", d.cause, waiverAdvice)
	return &Wait{reason, max(time.Until(d.end), 0)}
}

// beginDelay logs and publishes a wait that ends one grace period after since.
func (r *Replica) beginDelay(sign string, since time.Time) *delay {
	data := dataIsEmpty
	if r.isTakingOver() {
		data = dataOfSingle
	}
	d := &delay{data + ", but " + sign, since.Add(r.opts.Timers.gracePeriod(false))}
	r.log.Warn("this first start may follow an earlier life, whose locks clients may still hold: waiting for a grace period",
		"sign", sign, "remaining", time.Until(d.end).Round(time.Second), "advice", waiverAdvice)
	r.setWaiting(d)
	return d
}

// isOver reports whether a wait has lasted its time or is no longer needed.
func (r *Replica) isOver(d *delay) bool { return r.leasesEnded.Load() || !time.Now().Before(d.end) }

func isDelay(err error) bool {
	_, ok := errors.AsType[*delay](err)
	return ok
}

// signOfEarlierLife returns why a founder must wait, or "".
func (r *Replica) signOfEarlierLife() string {
	if r.followsDisplacement() && !r.leasesEnded.Load() {
		return signDisplaced
	}
	if r.opts.EarlierLife == nil || r.leasesEnded.Load() || r.followsIdleStop.Load() {
		return ""
	}
	return r.opts.EarlierLife()
}

// learnFromFounders takes over the wait and the Founding of the others. The answers must be those of a first
// start that this node is part of: a member of a running cluster still reports how its own first start went.
func (r *Replica) learnFromFounders(answers []answer) {
	for _, a := range answers {
		r.learnFounding(a.status.Founding)
		if a.status.LeasesEnded {
			r.leasesEnded.Store(true)
		}
	}
}

// WaiveGracePeriod accepts a start on empty data directories: no client still uses a lock of an earlier life, and
// its records are given up. It ends the wait of an empty node, and that of the members which start a cluster with it.
// That needs no leader, and also works before the wait has begun.
//
// After the first start, it ends a grace period after a crash, or else the report of lost records. Only the leader can do
// either. If there is neither, or during any other grace period, it returns a *Refusal.
func (r *Replica) WaiveGracePeriod() error {
	st := r.Status()
	if st.AfterCrash {
		return r.endGraceAfterCrash()
	}
	onlyLossIsLeft := !st.LostAt.IsZero() && st.GracePeriod == 0
	if onlyLossIsLeft {
		return r.acceptLoss()
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.storage == HasState && !isDelay(r.waiting) {
		return refuse("no first start is waiting here, and the grace period of a restore or recovery cannot be ended once it runs")
	}
	r.founding.Waived = true
	r.leasesEnded.Store(true)
	return nil
}
