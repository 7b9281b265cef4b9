package notify

import (
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/replica"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// An outage is reported in two steps. While it lasts, each node that runs can only say that it has no leader. Afterwards,
// the leader posts what the history has recorded, also if no node was running. For a pager, both are one incident.

const (
	// outageTime is how long an outage must last to be reported. An election normally takes about a second.
	outageTime = 10 * time.Second
	// recordTime is how long after an outage the nodes have exchanged their leaderships.
	recordTime = 5 * time.Second
	// maxHandOver is how long a node leaves the end of its report to the leader, which may lack the receiver.
	maxHandOver = 2 * pageTime
)

// clusterOutage is the subject of all outages. A stored one may have a node's ID as its name.
var clusterOutage = subject{Topic: topicOutage}

// outageMarks says which recorded outages a receiver knows, by their ends, as Unix times. Their beginnings can move.
type outageMarks struct {
	Decided units.Micros `json:"decided"` // those up to this one are posted or ignored; 0 if no leader has looked at them
	Posted  units.Micros `json:"posted,omitempty"`
}

// pending returns the outages about which the leader has yet to decide, the oldest first.
func (m outageMarks) pending(v *view) []history.Outage {
	if m.Decided == 0 {
		return nil
	}
	all := v.causes.Outages()
	since := max(m.Decided, units.UnixMicros(v.now.Add(-maxEventAge))) // a receiver that was removed and added again has its old file
	until := units.UnixMicros(v.now.Add(lock.MaxSkew))                 // a clock that was ahead has recorded the later ones
	return all[endedBy(all, since):endedBy(all, max(since, until))]
}

// endedBy counts the outages that have ended by a Unix time. They must be sorted, the oldest first.
func endedBy(outages []history.Outage, t units.Micros) int {
	return sort.Search(len(outages), func(i int) bool { return outages[i].To > t })
}

// reportsOutage reports whether the leader's ledger has an outage that is open, or is still to be posted.
func (l *ledger) reportsOutage(v *view) bool {
	return l.Open[clusterOutage.String()] != nil || len(l.Outages.pending(v)) > 0
}

// ofMissingLeader reports that this node has no leader, and when it has one again. A single server is its own leader.
// cluster is the leader's ledger, or the copy of it. Until a node has had a leader, it is starting, and gets restartTime,
// unless it has lost its data, or may have.
func (f *finder) ofMissingLeader(cluster *ledger, hadLeader bool) {
	v, d := f.view, f.differences
	lacksRecords := v.state.Records.LostData || v.mayHaveLostData()
	isJoining := v.state.Role == replica.Waiting && !lacksRecords // an admin is setting it up
	lacksLeader := !v.leads && !v.follows() && !isJoining
	open := f.Open[clusterOutage.String()]
	if open == nil {
		open = f.Open[subject{topicOutage, v.state.ID}.String()]
	}

	switch {
	case open == nil:
		wait := restartTime
		if hadLeader || lacksRecords {
			wait = outageTime
		}
		isLong := d.lasted(clusterOutage, lacksLeader, v.now, wait)
		if isLong {
			f.reportHealth(clusterOutage, opens, missingLeaderEvent(v, d[clusterOutage]))
			delete(d, clusterOutage)
		}
	case lacksLeader:
		delete(d, clusterOutage)
		if open.Stale {
			f.reportHealth(open.Last.Subject, opens, repeatedEvent(v, &open.Last))
		}
	default:
		isRecorded := d.lasted(clusterOutage, !isJoining, v.now, recordTime)
		if isRecorded {
			f.endMissingLeader(&open.Last, d[clusterOutage], cluster)
		}
	}
}

// mayHaveLostData reports whether this node is empty, and waits before a first start with no other sign of an earlier life than
// the age of its files. That is all that a container knows after the loss of its volume.
func (v *view) mayHaveLostData() bool {
	isEmpty := slices.ContainsFunc(v.members, func(m replica.MemberState) bool { return m.ID == v.state.ID && m.Empty })
	return isEmpty && v.state.Wait != nil && !v.state.Records.LostData
}

// endMissingLeader closes this node's report, but not before the leader has ended its own. Otherwise, the leader's would be
// a second incident.
func (f *finder) endMissingLeader(report *event, ended time.Time, cluster *ledger) {
	v := f.view
	if cluster.reportsOutage(v) && v.now.Sub(ended) < maxHandOver {
		return
	}

	delete(f.differences, clusterOutage)
	isPosted := cluster.Outages.Posted >= units.UnixMicros(report.Since)
	isDelivered := f.Outbox.size(false) == 0
	saysAll := isPosted && !isEmptyStart(report) // the leader's post doesn't mention the records
	if saysAll && isDelivered && !f.pages {
		delete(f.Open, report.Subject.String())
		f.changed, f.health = true, nil
		return
	}

	// A network that has caused the outage may have held the report back too. After the leader's post, it would be a new outage.
	if saysAll {
		f.Outbox.withdrawOpening()
	}
	healthState := cluster.HealthState
	if healthState == "" || v.leads {
		healthState = v.health.State
	}
	closing := leaderEvent(v, report.Since, ended, healthState)
	if isEmptyStart(report) {
		closing.Text = emptyStartEndText(v)
	}
	f.reportHealth(report.Subject, closes, closing)
}

// ofOutages posts each recorded outage that was long. A job whose run it has ended reports that by itself.
// hasReported means that this node's own report of a missing leader is open.
func (f *finder) ofOutages(hasReported bool) {
	now := f.view.now
	isNew, clockWasAhead := f.Outages.Decided == 0, f.Outages.Decided > units.UnixMicros(now.Add(lock.MaxSkew))
	if isNew || clockWasAhead { // the outage that has just made this node the leader is not old
		f.Outages, f.changed = outageMarks{Decided: units.UnixMicros(now.Add(-recordTime))}, true
	}

	pending := f.Outages.pending(f.view)
	if len(pending) > 0 {
		f.ofOutage(pending[0], hasReported)
	}

	// The incident stays for a while after its delivery, because Alertmanager notifies of no alert that ends at once.
	open := f.Open[clusterOutage.String()]
	isDelivered := open != nil && len(pending) == 0 && f.Outbox.size(false) == 0
	isOver := f.differences.lasted(clusterOutage, isDelivered, now, pageTime)
	if isOver {
		f.reportHealth(clusterOutage, closes, event{State: f.view.health.State, Text: open.Last.Text, Page: open.Last.Page})
	}
}

func (f *finder) ofOutage(o history.Outage, hasReported bool) {
	if f.view.now.Sub(o.To.Time()) < recordTime {
		return
	}
	length := (o.To - o.From).Duration()
	done := true
	switch {
	case length < outageTime:
	case f.pages && length < restartTime && !hasReported:
		done = f.dismissOutage(o)
	default:
		done = f.postOutage(o)
	}
	if done {
		f.Outages.Decided, f.changed = o.To, true
	}
}

// postOutage reports whether it has added the event.
func (f *finder) postOutage(o history.Outage) bool {
	s, p := subject{topicOutage, o.ID()}, passed
	if f.pages {
		s, p = clusterOutage, opens
	}
	done := f.reportHealth(s, p, outageEvent(f.view, o))
	if done {
		f.Outages.Posted = o.To
	}
	return done
}

// dismissOutage opens no incident for an outage that is over and was as short as a restart. But another node
// may have opened one and died since, so a cluster sends the closing event. It reports whether that is done.
func (f *finder) dismissOutage(o history.Outage) bool {
	hasEarlierIncident := f.Open[clusterOutage.String()] != nil // which closes by itself
	if len(f.view.members) <= 1 || hasEarlierIncident {
		return true
	}
	return f.reportHealth(clusterOutage, closes, outageEvent(f.view, o))
}

// forgetOutages is for a receiver that gets no outages. If it gets them again, it begins like a new one.
func (f *finder) forgetOutages() {
	if f.Outages != (outageMarks{}) {
		f.Outages, f.changed = outageMarks{}, true
	}
}

// ofRemovedMembers closes the outage that a removed member may have reported to a pager, and can't close any more.
func (f *finder) ofRemovedMembers() {
	current := map[string]string{}
	for _, m := range f.view.members {
		current[m.ID] = f.view.Cluster
	}
	ids := f.memberIDs()
	isUnchanged := maps.Equal(current, f.Members) && maps.Equal(ids, f.MemberIDs)
	hasRoom := f.Outbox.size(false)+2*len(f.Members) <= maxPagerEvents
	if isUnchanged || !hasRoom || f.reportsOutage(f.view) {
		return
	}
	for id, cluster := range f.Members {
		if _, isMember := current[id]; !isMember {
			e := event{State: f.view.health.State, Text: "node " + id + " is no longer a member", Cluster: cluster, ClusterID: f.MemberIDs[id]}
			f.reportHealth(clusterOutage, closes, e)
			e.ClusterID = "" // an incident that is named after its node has none
			f.reportHealth(subject{topicOutage, id}, closes, e)
		}
	}
	f.Members, f.MemberIDs, f.changed = current, ids, true
}
