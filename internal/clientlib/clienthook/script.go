package clienthook

import (
	"context"
	"fmt"
	"time"
)

// Script has the requests of the commands for scripts, whose locks outlive the process that has acquired them.
type Script interface {
	// Acquire waits for a lock as Hold does, and leaves it to the caller: nothing renews or releases it.
	Acquire(ctx context.Context, key string, o Order) (Grant, error)
	// Renew is Broker.Renew, and returns what is left of the lock's reservation, or 0 for another lock.
	Renew(ctx context.Context, key string, token uint64, lease time.Duration) (reserved time.Duration, err error)
	// Reserve is like Renew, but makes the lock a reservation that lasts for at least d. It is safe to repeat, and its
	// error can be a TransientError.
	Reserve(ctx context.Context, key string, token uint64, d time.Duration) (reserved time.Duration, err error)
}

// ScriptOf returns the Script of a broker.
func ScriptOf[Options any](b Broker[Options]) Script { return b.hook().script }

// Order has the options of Script.Acquire.
type Order struct {
	Wait  time.Duration // with 0, the server's first answer is final
	Lease time.Duration
	Note  string
	// Waiting may be nil. It is called like HoldOptions.OnWait.
	Waiting func(queued bool, reason string)
}

// Grant describes a lock like the methods of client.Ticket.
type Grant struct {
	Token, Owner uint64
	Domain       string
	Remaining    time.Duration
}

// reservationLevel is the feature level that reservations need.
const reservationLevel = 12

// SetReserves keeps a broker from sending any request to a server that has no reservations. So a command fails before
// it waits for a lock that it couldn't reserve.
func SetReserves(c Config) { c.hook().reserves = true }

// CheckLevelFor is CheckLevel for a broker with a configuration.
func CheckLevelFor(c Config, level uint64) error {
	if c.hook().reserves && level < reservationLevel {
		const format = "the server is at feature level %d, but reservations need %d: an admin must upgrade it, " +
			`and finish the upgrade with "ticketing upgrade finalize"`
		return fmt.Errorf(format, level, reservationLevel)
	}
	return CheckLevel(level)
}
