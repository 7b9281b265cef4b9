package lock

import "time"

// maxTime is the highest machine time, 146 years after its start. maxLease is the longest
// lease. Their sum does not overflow.
const (
	maxTime  time.Duration = 1 << 62
	maxLease time.Duration = 1 << 61
)

// clock is the machine's time. It advances only with entries.
type clock struct {
	now      time.Duration // never decreases
	epoch    uint64        // the latest; 0 before the first
	elapsed  time.Duration // at the latest entry of that epoch
	graceEnd time.Duration // end of the grace period; 0 if there is none
	doubtEnd time.Duration // grants that expire by then can't be renewed; see Machine.doubt
}

// begin starts an epoch. Its first entry does not advance the time.
func (c *clock) begin(elapsed time.Duration) {
	c.epoch++
	c.elapsed = max(elapsed, 0)
}

// advance moves the time forward by the difference to the previous entry, if both are of
// the current epoch.
func (c *clock) advance(epoch uint64, elapsed time.Duration) {
	if epoch != c.epoch || epoch == 0 || elapsed <= c.elapsed {
		return
	}
	c.now = min(c.now+min(elapsed-c.elapsed, maxTime), maxTime)
	c.elapsed = elapsed
	if c.graceEnd <= c.now {
		c.graceEnd = 0
	}
}
