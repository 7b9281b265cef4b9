package diagnosis

import (
	"time"

	"github.com/ticketing-io/ticketing/admin/apitypes"
	"github.com/ticketing-io/ticketing/admin/finding"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

// Present is the current state of the server, its locks and its jobs.
type Present struct {
	Now       time.Time
	OfServer  finding.List // the result of Server.Findings
	Clustered bool
	// KnowsLocks is false on a node that doesn't serve. The fields below are then ignored.
	KnowsLocks bool

	Deadlocks   []service.Deadlock
	Jobs        []*jobs.Status
	Waits       service.WaitGraph // those that have lasted problems.LongWait
	Stuck       []stuck.Lock
	Limits      []apitypes.Limit
	Connections apitypes.Quota
	Namespaces  []apitypes.Namespace

	// These look up details for the keys that have a problem, because collecting them for all keys would be too slow.
	Key    func(key string) service.Key
	IsJob  func(key string) bool
	Causes jobs.Causes
}
