package api

import (
	"github.com/ticketing-io/ticketing/admin/internal/diagnosis"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// The states of Health, from the best to the worst.
const (
	StateHealthy     = diagnosis.StateHealthy
	StateDegraded    = diagnosis.StateDegraded    // locks are granted, but something needs attention
	StateUnavailable = diagnosis.StateUnavailable // no locks are granted
)

// KindBehind marks the warning about a node that lacks the newest revision of the cluster's bundle.
const KindBehind = diagnosis.KindBehind

// The values of Notice.Kind for a node that doesn't use all of its bundle.
const (
	KindReturned    = diagnosis.KindReturned
	KindUnconfirmed = diagnosis.KindUnconfirmed
	KindRestartDue  = diagnosis.KindRestartDue
)

// The values of Notice.Kind for certificates and CAs.
const (
	KindCertificateEnding  = diagnosis.KindCertificateEnding // a warning at first, and a problem in the last days
	KindCertificateExpired = diagnosis.KindCertificateExpired
)

// KindLostGrants marks the advisory about clients that have locks which the server doesn't know.
const KindLostGrants = diagnosis.KindLostGrants

// KindStranger is the Notice.Kind of the warning about a node that belongs to another cluster, or to another life of this one.
const KindStranger = diagnosis.KindStranger

// Health says whether a server or cluster works, and lists all problems.
type Health struct {
	State    string   `json:"state"`
	Problems []Notice `json:"problems"`
	// Deadlocks are the details of the last Problems.
	Deadlocks []Deadlock `json:"deadlocks,omitempty"`
	// Warnings don't change the State, because scripts that restart nodes wait until that is healthy.
	Warnings []Notice `json:"warnings,omitempty"`
	// Advisories are warnings that any client can cause, or that only time ends. So they are only shown: no exit code or alert depends on them.
	Advisories []Notice `json:"advisories,omitempty"`
	// Jobs don't change the State either. It is nil if none raises an alert.
	Jobs *jobs.Alerts `json:"jobs,omitempty"`
}

// Notice describes a problem and what to do about it.
type Notice struct {
	Message string `json:"message"`
	Hint    string `json:"hint"`
	// Name identifies the problem while its texts change: a cause, and for some causes a subject, as in "limit/keys" or "node/b".
	// Notices with the same name are one problem. A name contains no key. Servers before 0.6.0 send none.
	Name string `json:"name,omitempty"`
	// Kind is set for notices that programs tell from the others, such as KindCertificateEnding.
	Kind string `json:"kind,omitempty"`
	// Topic names the section of the manual that explains it. Each console leads there from manual/topic/TOPIC.
	Topic string `json:"topic,omitempty"`
	// WithoutKeys is the same notice for a reader who must not see the names of keys. Each notice that
	// names a key or a prefix must have it: a support archive relies on that.
	WithoutKeys *Notice `json:"without_keys,omitempty"`
	// Node is the ID of another member whose health the notice describes. Away means that an ordinary restart causes
	// the notice too. Only the server's own webhook reads them.
	Node string `json:"-"`
	Away bool   `json:"-"`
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

var _ diagnosis.WebhookFailure = WebhookFailure(nil)

// AllowsRestart reports whether the next node may be restarted: the servers are healthy, apart from problems that a
// restart neither causes nor makes worse. An expired certificate does forbid it, because the node could not rejoin.
func (h *Health) AllowsRestart() bool {
	harmless := len(h.Deadlocks)
	for _, p := range h.Problems {
		n := diagnosis.Notice{Kind: p.Kind, Message: p.Message}
		if n.AllowsRestart() {
			harmless++
		}
	}
	grants := h.State == StateHealthy || h.State == StateDegraded
	return grants && harmless == len(h.Problems)
}

// OnlyDeadlocks reports whether the servers are healthy, and only clients are deadlocked.
func (h *Health) OnlyDeadlocks() bool {
	return len(h.Deadlocks) > 0 && len(h.Deadlocks) == len(h.Problems)
}

// Health returns the health as this node sees it. Only the leader knows all problems.
func (a *API) Health() Health {
	stats := a.Stats()
	collected := a.collectServer(&stats, a.Node.Members())
	return encodeHealth(diagnosis.HealthOf(collected))
}

// DeadlockOf describes a cycle. The text stays the same while the cycle lasts.
func DeadlockOf(cycle service.Deadlock) Deadlock { return encodeDeadlock(diagnosis.DeadlockOf(cycle)) }
