package apitypes

import (
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// The states of Health, from the best to the worst.
const (
	StateHealthy     = "healthy"
	StateDegraded    = "degraded"    // locks are granted, but something needs attention
	StateUnavailable = "unavailable" // no locks are granted
)

// Health says whether a server or cluster works, and lists all problems.
type Health struct {
	State    string   `json:"state"`
	Problems []Notice `json:"problems"`
	// Deadlocks are the details of the last Problems.
	Deadlocks []Deadlock `json:"deadlocks,omitempty"`
	// Warnings don't change the State, because scripts that restart nodes wait until that is healthy.
	Warnings []Notice `json:"warnings,omitempty"`
	// Advisories are warnings that any client can cause, or that only time ends. So they are only shown: no exit code
	// or alert depends on them.
	Advisories []Notice `json:"advisories,omitempty"`
	// Jobs don't change the State either. It is nil if none raises an alert.
	Jobs *jobs.Alerts `json:"jobs,omitempty"`
}

// OnlyDeadlocks reports whether the servers are healthy, and only clients are deadlocked.
func (h *Health) OnlyDeadlocks() bool {
	return len(h.Deadlocks) > 0 && len(h.Deadlocks) == len(h.Problems)
}

// Deadlock is a cycle of clients that wait for each other. Releasing Key with Token ends it.
type Deadlock struct {
	Notice
	Key    string `json:"key"`
	Token  string `json:"token"`
	Client string `json:"client"`
}

// WebhookFailure is the last request to a receiver, which has failed. None of its texts contains a secret.
type WebhookFailure interface {
	error
	// Answer returns the start of the response, or "". It can repeat the keys in the request.
	Answer() string
	// Advice says what to do.
	Advice() string
}
