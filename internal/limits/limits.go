// Package limits names the limits at which a node refuses work, and records their refusals. The health, the
// notifications and the alert all come from this record.
package limits

import (
	"strings"
	"sync"
	"time"
)

// The names of the limits. They travel between nodes, and are values of a metric's label.
const (
	Connections     = "connections"
	Handshakes      = "handshakes"
	OpenFiles       = "open_files"
	HTTPConnections = "http_connections"
	Acquires        = "acquires"
	Keys            = "keys"
	Waiters         = "waiters"
	KeyWaiters      = "key_waiters"
	Observers       = "observers"
	Reports         = "reports"
	Jobs            = "jobs"
	WatchedJobs     = "watched_jobs"
)

// All returns the names of all limits.
func All() []string {
	return []string{
		Connections, Handshakes, OpenFiles, HTTPConnections, Acquires, Keys, Waiters, KeyWaiters, Observers, Reports, Jobs, WatchedJobs,
	}
}

// Window is how long a limit counts as reached after its last refusal. It outlasts the minute after which a pager is told.
const Window = 5 * time.Minute

// Record has the refusals of one node. Its zero value is ready, and it is safe for concurrent use.
type Record struct {
	mu      sync.Mutex
	byLimit map[string]refusals
}

type refusals struct {
	total uint64
	last  time.Time
}

// Note records that a limit has refused work.
func (r *Record) Note(limit string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byLimit == nil {
		r.byLimit = make(map[string]refusals)
	}
	r.byLimit[limit] = refusals{r.byLimit[limit].total + 1, time.Now()}
}

// Reached returns the limits that have refused work within the Window, separated by spaces. A text keeps the
// structs that carry it comparable.
func (r *Record) Reached() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var reached []string
	for _, limit := range All() {
		of := r.byLimit[limit]
		isRecent := of.total > 0 && time.Since(of.last) < Window
		if isRecent {
			reached = append(reached, limit)
		}
	}
	return strings.Join(reached, " ")
}

// Totals returns the number of refusals of each limit since the start.
func (r *Record) Totals() map[string]uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	totals := make(map[string]uint64)
	for _, limit := range All() {
		totals[limit] = r.byLimit[limit].total
	}
	return totals
}
