package certs

import (
	"sync/atomic"
	"time"
)

// shift is how far the clock of certificates is ahead, in nanoseconds.
var shift atomic.Int64

// Now returns the time by which certificates are chosen, verified and watched.
func Now() time.Time { return time.Now().Add(time.Duration(shift.Load())) }

// ShiftClock sets how far Now is ahead of the real time, for the whole process. It lets a test take a running cluster
// through years, without the heartbeats of those years. The product never calls it.
func ShiftClock(ahead time.Duration) { shift.Store(int64(ahead)) }
