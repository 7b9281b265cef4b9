package trace

import (
	"hash/maphash"
	"time"

	"github.com/ticketing-io/ticketing/core/service"
)

// The budget for the traces of failed acquires. Timeouts and rejections have one each, so that a client that is
// rejected for thousands of keys doesn't hide a stuck lock.
const (
	// budgetPeriod is how often a budget starts anew.
	budgetPeriod = 10 * time.Second
	// budgetKeys is how many keys get a trace of their first failure in a period.
	budgetKeys = 256
	// budgetRepeats is how many further failures of those keys are traced in a period, and keyRepeats how many of one
	// key. So if failures are few, each caller finds its own.
	budgetRepeats = 100
	keyRepeats    = 20
)

var keySeed = maphash.MakeSeed()

// budget decides which failures are traced. It is guarded by the service's lock.
type budget struct {
	since   time.Time
	traced  map[uint64]int // by the key's hash
	repeats int
}

// spend counts a failure, and reports whether it is traced, and whether it is its key's first in this period.
func (b *budget) spend(key string) (isTraced, isFirst bool) {
	now := time.Now()
	if now.Sub(b.since) >= budgetPeriod {
		*b = budget{since: now, traced: map[uint64]int{}}
	}
	hash := maphash.String(keySeed, key)
	earlier := b.traced[hash]
	switch {
	case earlier == 0 && len(b.traced) < budgetKeys:
	case earlier > 0 && earlier <= keyRepeats && b.repeats < budgetRepeats:
		b.repeats++
	default:
		return false, false
	}
	b.traced[hash]++
	return true, earlier == 0
}

// sampleFailure is budget.spend for any acquire. A cancelled wait counts as a timeout, because that is how a context's
// deadline ends it.
func (t *Tracer) sampleFailure(e *service.AcquireEvent) (isTraced, isFirst bool) {
	gaveUp := e.Result == service.AcquireCancelled && e.Cause.Kind != "" && !e.StoodBy
	switch {
	case e.Token != 0, waitContinues(e):
		return false, false
	case e.Refused != 0, e.Result == service.AcquireExhausted:
		return t.rejections.spend(e.Key)
	case gaveUp, classOfAcquire(e) == failedAcquire:
		return t.timeouts.spend(e.Key)
	}
	return false, false
}
