package service

import (
	"errors"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/wire"
)

// ErrReserved means that Evict has done nothing, because the grant is a reservation. No process renews it, so an
// eviction could only wait for its end. ForceRelease ends it.
var ErrReserved = errors.New("the lock is a reservation, so no holder would release it early: end it with --now")

var unreservableFields = failure(wire.CodeInvalid,
	"only an exclusive lock can be reserved, and not the run of a job: acquire it without slots and job options")

// reserves reports whether a renewal makes its grant a reservation.
func (r *tokenRequest) reserves() bool { return r.ext != nil && r.ext.reserves }

// reservedFor returns wire.Fields.Reserve for a grant whose times are on the clock of now.
func reservedFor(g *lock.Grant, now time.Duration) time.Duration {
	if !g.Reserved {
		return 0
	}
	return wholeMilliseconds(g.Deadline - now)
}

// wholeMilliseconds rounds the time that a reservation has left down, but never to 0, which means another lock.
func wholeMilliseconds(left time.Duration) time.Duration {
	return max(left.Truncate(time.Millisecond), time.Millisecond)
}

// withReserve returns the fields of an answer with the time that a reservation has left, which may be 0.
func withReserve(x *wire.Fields, left time.Duration) *wire.Fields {
	if left == 0 {
		return x
	}
	x = new(*x)
	x.Reserve = left
	return x
}
