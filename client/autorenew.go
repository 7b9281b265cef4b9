package client

import (
	"cmp"
	"container/heap"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/ticketing-io/ticketing/core/wire"
)

// By default, Hold renews each lock after a third of its lease, so two renewals can fail before the
// lock is lost. The locks need no goroutines or timers of their own. The sweeper sends all due
// renewals in one batch, which costs the server one read and a cluster one commit.

// renewalBatchInterval is the time between two batches, for leases of 3 s and more.
const renewalBatchInterval = 100 * time.Millisecond

// maxSessions is the maximum number of sessions to one node. Replaced sessions stay open
// while acquires wait on them.
const maxSessions = 4

// autoRenewal is the schedule by which Hold renews a lock.
type autoRenewal struct {
	ticket   *Ticket
	lease    uint8         // in seconds
	interval time.Duration // between two renewals
	margin   time.Duration // the context of the work ends this long before the lease
	at       time.Duration // in Broker.upcoming: time of the next renewal; in Broker.urgent: end of the lease
	heap     *renewalHeap  // the heap that contains it; nil while a renewal is pending
	index    int

	rejected *fault // the answer to the last renewal if it was F, or nil
	delay    renewalDelay
}

// renewalInterval returns the time between two renewals of a lease. A job's long default lease is renewed as often as
// the usual one, because renewals bring the news of a stop or a forced release.
func (o *HoldOptions) renewalInterval(lease time.Duration) (time.Duration, *fault) {
	lease = time.Duration(seconds(lease)) * time.Second
	shortest, longest := lease/20, lease/3
	if lease == o.defaultLease() {
		shortest = DefaultHoldLease / 20
	}
	switch renewAfter := o.RenewAfter; {
	case renewAfter == 0 && o.Lease == 0:
		return DefaultHoldLease / 3, nil
	case renewAfter == 0:
		return longest, nil
	case renewAfter < shortest || renewAfter > longest:
		why := fmt.Sprintf("RenewAfter must be a twentieth to a third of the lease of %s, not %s", lease, renewAfter)
		return 0, &fault{kind: ErrUnsupportedDuration, detail: why}
	}
	return o.RenewAfter, nil
}

// startRenewing starts to renew t. The first renewal has a random delay, so that locks that
// were acquired together are not always renewed together. Callers hold b.mu, as for all
// functions below.
func (b *Broker) startRenewing(t *Ticket, lease uint8, interval, now time.Duration) {
	k := &autoRenewal{ticket: t, lease: lease, interval: interval, margin: time.Duration(lease) * time.Second / 20}
	t.renewal = k
	left := time.Duration(t.endMono.Load()) - now
	first := k.interval - (time.Duration(lease)*time.Second - left) // minus the time since the lease started
	b.renewAt(k, now+max(first, 0)*time.Duration(30+rand.IntN(71))/100)
}

// renewAt schedules the next renewal.
func (b *Broker) renewAt(k *autoRenewal, at time.Duration) {
	grid := min(renewalBatchInterval, k.interval/10)
	k.at = at - at%grid
	b.upcoming.add(k)
	b.sweepBy(k.at)
}

// stopRenewing removes the renewal schedule of t, if it has one.
func (b *Broker) stopRenewing(t *Ticket) {
	if k := t.renewal; k != nil {
		k.heap.remove(k)
		t.renewal = nil
	}
}

// renewDue sends the renewals that are due. If there are not enough permits, the locks that
// expire first go first.
func (b *Broker) renewDue(now time.Duration) {
	for len(b.upcoming) > 0 && b.upcoming[0].at <= now {
		k := b.upcoming[0]
		b.upcoming.remove(k)
		k.at = time.Duration(k.ticket.endMono.Load())
		k.delay.triedAt = cmp.Or(k.delay.triedAt, now)
		b.urgent.add(k)
	}
	for len(b.urgent) > 0 && b.renewals.used < b.renewals.limit {
		k := b.urgent[0]
		b.urgent.remove(k)
		// After a standstill, a renewal can't save the lock, and would reveal its loss before the release says why.
		leaseIsOver := time.Duration(k.ticket.endMono.Load()) <= now
		if leaseIsOver {
			continue
		}
		c := b.calls.Get().(*call)
		c.op, c.purpose, c.key, c.token, c.lease, c.ticket = wire.OpRenew, forHold, k.ticket.key, k.ticket.token, k.lease, k.ticket
		c.began, c.deadline = now, k.at
		b.admit(c, now)
		b.sweepBy(now + k.interval)
	}
	if len(b.upcoming) > 0 {
		b.sweepBy(b.upcoming[0].at)
	}
}

// afterHoldRenewal schedules the next renewal after c ended. A renewal without an answer is
// only given up when the lease has expired. Then there is nothing left to renew, unless work
// has itself extended the lease.
func (b *Broker) afterHoldRenewal(c *call, now time.Duration) {
	b.note(note{Event: Event{Kind: EventRenew, Key: c.key, Node: c.nodeAddr(), Took: now - c.began, Err: c.error(now)}})
	k := c.ticket.renewal
	switch {
	case k == nil || b.closed:
	case c.fault == nil:
		k.rejected = nil
		b.renewAt(k, c.sentAt.mono+k.interval*time.Duration(90+rand.IntN(11))/100)
	case now < c.deadline: // rejected with F: the lease still runs, and the rules may change again
		k.rejected = c.fault
		b.renewAt(k, now+k.interval/4)
	case now < time.Duration(c.ticket.endMono.Load()):
		b.renewAt(k, now)
	}
}

// replaceSilent opens another session to the same node if the answer to the renewal c is overdue
// and nothing else arrives. Waiting until s is closed for its silence could cost the lock. If the
// server hangs, s stays in use. Otherwise, the new session takes over, and an answer on either one counts.
func (b *Broker) replaceSilent(s *session, c *call, now time.Duration) {
	k := c.ticket.renewal
	if k == nil || s != b.serving || !s.node.hasRoom() {
		return
	}
	if s.node.opening() {
		b.sweepBy(now + redialInterval) // the attempt may fail
		return
	}
	at := max(c.sentAt.mono, s.lastRead) + k.interval
	if at = max(at, s.replacedAt+redialInterval); now < at {
		b.sweepBy(at)
		return
	}
	s.replacedAt = now
	b.addSlot(s.node)
	b.sweepBy(now + redialInterval)
}

// renewalHeap is a heap of renewals, ordered by time. It implements heap.Interface.
type renewalHeap []*autoRenewal

func (h *renewalHeap) add(k *autoRenewal) {
	k.heap = h
	heap.Push(h, k)
}

// remove removes k. h may be nil.
func (h *renewalHeap) remove(k *autoRenewal) {
	if h != nil {
		heap.Remove(h, k.index)
		k.heap = nil
	}
}

func (h renewalHeap) Len() int           { return len(h) }
func (h renewalHeap) Less(i, j int) bool { return h[i].at < h[j].at }
func (h renewalHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}
func (h *renewalHeap) Push(x any) {
	k := x.(*autoRenewal)
	k.index = len(*h)
	*h = append(*h, k)
}
func (h *renewalHeap) Pop() any {
	old := *h
	k := old[len(old)-1]
	old[len(old)-1] = nil
	*h = old[:len(old)-1]
	return k
}
