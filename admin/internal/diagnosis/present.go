package diagnosis

import (
	"time"

	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// Present is the current state of the server, its locks and its jobs.
type Present struct {
	Now       time.Time
	Health    Health
	Clustered bool
	// KnowsLocks is false on a node that doesn't serve. The fields below are then ignored.
	KnowsLocks bool

	Deadlocks   []service.Deadlock
	Jobs        []*jobs.Status
	Waits       []service.LongWait // the first waiter of each key that can't be a standby, the longest wait first
	Limits      []Limit
	Connections Quota
	Namespaces  []Namespace

	// These look up details for the few items that are shown, because collecting them for all keys would be too slow.
	Key    func(key string) service.Key
	IsJob  func(key string) bool
	Causes jobs.Causes
}

// Namespace is a key prefix with its quotas.
type Namespace struct {
	Prefix         string
	Locks, Waiters Quota
}

// Quota is the use of something that can have a limit.
type Quota struct {
	Use   int
	Limit int // 0 for none
}

// Ratio returns the part of the limit that is in use, or 0 without a limit.
func (q Quota) Ratio() float64 {
	if q.Limit == 0 {
		return 0
	}
	return float64(q.Use) / float64(q.Limit)
}
