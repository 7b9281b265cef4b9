package notify

import (
	"cmp"
	"time"
)

// ledger has what a receiver knows, or will know when it has accepted the outbox.
type ledger struct {
	// Version is the Unix time of the last change in µs. It rises even if the clock doesn't.
	Version int64  `json:"version"`
	Format  string `json:"format"`
	Address string `json:"address"` // a short hash of the receiver's secrets
	// ClusterID is the ID that new problems get. See sender.identify.
	ClusterID string `json:"cluster_id,omitempty"`

	Open   map[string]*problem `json:"open,omitempty"` // by subject
	Outbox outbox              `json:"outbox"`

	// Since is the Unix time before which no failure is reported.
	Since time.Duration `json:"since"`
	// Jobs has an entry for each job that has had an event, by its label.
	Jobs        map[string]reported `json:"jobs,omitempty"`
	Health      string              `json:"health,omitempty"` // the identity of the last event about health
	HealthState string              `json:"health_state,omitempty"`
	// Members has the cluster's name at the time when each member was last seen, by the member's ID.
	Members map[string]string `json:"members,omitempty"`
	// MemberIDs is the same for the cluster's ID.
	MemberIDs map[string]string `json:"member_ids,omitempty"`

	// Hints has the Unix time of a chat's last hint about each line, job or machine. See hints.go, and
	// overlaps.go and stuck.go for its other entries.
	Hints map[string]time.Duration `json:"hints,omitempty"`

	Outages outageMarks `json:"outages,omitzero"`

	notes   []event    // about overlaps, oldest first; a leader keeps them out of Outbox (notes.go)
	changed bool       // since it was published
	health  []*problem // the result of openHealth; nil if it is outdated
}

// openHealth returns the open problems that are not those of jobs, of which thousands may be open for days.
func (l *ledger) openHealth() []*problem {
	if l.health != nil {
		return l.health
	}
	l.health = []*problem{}
	for _, p := range l.Open {
		if !p.Last.Subject.isJob() {
			l.health = append(l.health, p)
		}
	}
	return l.health
}

// problem is a problem that has not been closed.
type problem struct {
	Last event `json:"last"`
	// Unnamed means that the receiver got only a count that includes it.
	Unnamed bool `json:"unnamed,omitempty"`
	// Stale means that the receiver may lack it, as after a change of its address.
	Stale bool `json:"stale,omitempty"`
	// Earlier has the pages of runs to which events before Last link.
	Earlier []string `json:"earlier,omitempty"`
}

// lookBack is how old a failure may be that a new receiver gets although a success has followed.
const lookBack = 20 * time.Minute

// prepare adapts the ledger to the receiver's current settings. A new address may be another channel, so it gets
// all open problems again. It may also be the same channel with a new secret, so they stay open.
func (l *ledger) prepare(format, address string, now time.Time) {
	if l.Format != format {
		*l = ledger{Version: l.Version, Format: format, ClusterID: l.ClusterID, Since: unix(now.Add(-lookBack))}
	}
	if l.Open == nil {
		l.Open = map[string]*problem{}
	}
	if l.Jobs == nil {
		l.Jobs = map[string]reported{}
	}
	if l.Hints == nil {
		l.Hints = map[string]time.Duration{}
	}
	if l.Address == address {
		return
	}
	l.Address, l.Health, l.changed = address, "", true
	for _, p := range l.Open {
		p.Stale = true
	}
	l.forgetStuckWarning()
}

// record notes what an event does to its problem, and completes it with what the problem's events have in common.
func (l *ledger) record(e *event, named bool) {
	l.changed = true
	if e.Phase == passed {
		return
	}
	if !e.Subject.isJob() {
		l.health = nil
	}
	id := e.Subject.String()
	var pages []string
	if earlier := l.Open[id]; earlier != nil {
		e.ClusterID, pages = earlier.Last.ClusterID, earlier.pagesBefore(e.Page)
		e.Since, e.Cluster, e.Prefix = earlier.Last.Since, earlier.Last.Cluster, earlier.Last.Prefix
		e.Group = cmp.Or(e.Group, earlier.Last.Group)
		if formats[l.Format].forgets { // other labels would be another alert
			e.Machine, e.Line = earlier.Last.Machine, earlier.Last.Line
		}
		named = named || !earlier.Unnamed
	}
	if e.Phase == closes {
		delete(l.Open, id)
		return
	}
	l.Open[id] = &problem{Last: *e, Unnamed: !named, Earlier: pages}
}

// advance gives the ledger a new version if it has changed, and reports whether it has.
func (l *ledger) advance(now time.Time) bool {
	if !l.changed {
		return false
	}
	l.Version, l.changed = max(l.Version+1, now.UnixMicro()), false
	return true
}

// unix converts a time to that of a job's record.
func unix(t time.Time) time.Duration { return time.Duration(t.UnixNano()) }

// isWhole reports whether a decoded ledger has what the code relies on.
func (l *ledger) isWhole() bool {
	for id, p := range l.Open {
		if p == nil || p.Last.Subject.String() != id {
			return false
		}
	}
	return l.Outbox.Sending == nil || len(l.Outbox.Sending.Events) > 0
}
