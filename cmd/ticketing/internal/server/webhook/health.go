package webhook

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
	"github.com/ticketing-io/ticketing/core/replica"
)

// How long a change must last before it is reported.
const (
	// settleTime is for a chat, for a deadlock, and for the end of an outage.
	settleTime = time.Second
	// outageTime is for a node without a leader. An election normally takes about a second.
	outageTime = 10 * time.Second
	// pageTime is for a pager and the other problems of health, so that a restart of a node wakes nobody.
	pageTime = time.Minute
	// reliefTime is for the end of a pager's problem. A new leader needs that long to learn about all of them.
	reliefTime = 10 * time.Second
)

// differences has the time since which each subject has differed from the ledger.
type differences map[subject]time.Time

// lasted reports whether a subject differs, and has done so in all views for a time.
func (d differences) lasted(s subject, differs bool, now time.Time, atLeast time.Duration) bool {
	if !differs {
		delete(d, s)
		return false
	}
	if d[s].IsZero() {
		d[s] = now
	}
	return now.Sub(d[s]) >= atLeast-pollInterval/2 // polls are not exactly on time
}

// ofHealth reports the whole health to a chat when it changes.
func (f *finder) ofHealth(d differences) {
	h, s := f.view.health, subject{Topic: topicHealth}
	hints, lines := []string{h.State}, []string{"health: " + h.State}
	for _, n := range slices.Concat(h.Problems, h.Warnings) {
		hints = append(hints, n.Hint) // a message can have figures that change all the time
		lines = append(lines, noticeText(n))
	}
	identity := shortHash(strings.Join(hints, "\n"))
	isFirst := f.Health == ""
	if !isFirst && !d.lasted(s, identity != f.Health, f.view.now, settleTime) {
		return
	}

	if isFirst {
		lines[0] += " (this server reports from now on)"
	}
	p := opens
	if len(lines) == 1 {
		p = closes
	}
	f.reportHealth(s, p, event{State: h.State, Text: strings.Join(lines, "\n"), greeting: isFirst})
	f.Health, f.HealthState = identity, h.State
	delete(d, s)
}

// ofNotices reports each problem of health to a pager by itself, so that a lasting one doesn't hide a deadlock.
func (f *finder) ofNotices(d differences) {
	h, now := f.view.health, f.view.now
	current := notices(h)
	for s, text := range current {
		wait := pageTime
		if s.Topic == topicDeadlock {
			wait = settleTime
		}
		open := f.Open[s.String()]
		if d.lasted(s, open == nil || open.Stale, now, wait) {
			f.reportHealth(s, opens, event{State: h.State, Text: text})
		}
	}

	ended := map[subject]bool{}
	for _, p := range f.Open {
		s := p.Last.Subject
		if s.isJob() || current[s] != "" {
			continue
		}
		ended[s] = true
		if d.lasted(s, true, now, reliefTime) {
			f.reportHealth(s, closes, event{State: h.State, Text: "no longer true: " + p.Last.Text})
			delete(d, s)
		}
	}
	maps.DeleteFunc(d, func(s subject, _ time.Time) bool { return current[s] == "" && !ended[s] })
}

// closeHealth closes the problems of health for a receiver that has been limited to namespaces since.
func (f *finder) closeHealth() {
	for _, p := range f.Open {
		if s := p.Last.Subject; !s.isJob() {
			f.reportHealth(s, closes, event{State: p.Last.State, Text: "this receiver no longer gets changes of health"})
		}
	}
}

// notices returns the texts of the problems and warnings. Those with the same hint are one problem.
func notices(h api.Health) map[subject]string {
	texts := map[subject]string{}
	firstDeadlock := len(h.Problems) - len(h.Deadlocks)
	for i, n := range slices.Concat(h.Problems, h.Warnings) {
		s := subject{topicHealth, shortHash(n.Hint)}
		if i >= firstDeadlock && i < len(h.Problems) {
			s.Topic = topicDeadlock
		}
		texts[s] = strings.TrimPrefix(texts[s]+"\n"+noticeText(n), "\n")
	}
	return texts
}

func noticeText(n api.Notice) string { return n.Message + ". " + n.Hint }

// ofOutage reports that this node has no leader, and when it has one again. A single server is its own leader.
// healthState is what the leader has reported last, or "".
func (f *finder) ofOutage(d differences, healthState string) {
	v := f.view
	s := subject{topicOutage, v.state.ID}
	open := f.Open[s.String()]
	isJoining := v.state.Role == replica.Waiting // an operator is setting it up
	lacksLeader := !v.leads && !v.follows() && !isJoining

	switch {
	case open == nil:
		if d.lasted(s, lacksLeader, v.now, outageTime) {
			f.reportHealth(s, opens, outageEvent(v, d[s]))
			delete(d, s)
		}
	case lacksLeader:
		delete(d, s)
		if open.Stale {
			f.reportHealth(s, opens, outageEvent(v, open.Last.Since))
		}
	case d.lasted(s, !isJoining, v.now, settleTime):
		if healthState == "" || v.leads {
			healthState = v.health.State
		}
		f.reportHealth(s, closes, recoveryEvent(v, open.Last.Since, d[s], healthState))
		delete(d, s)
	}
}

func outageEvent(v *view, since time.Time) event {
	what := "the server has granted no locks"
	if v.state.Clustered {
		what = "node " + v.state.ID + " has had no leader"
	}
	lines := []string{fmt.Sprintf("health: %s: %s since %s", api.StateUnavailable, what, timeText(since))}
	for _, n := range v.health.Problems {
		lines = append(lines, noticeText(n))
	}
	return event{State: api.StateUnavailable, Text: strings.Join(lines, "\n"), Since: since.UTC()}
}

func recoveryEvent(v *view, from, to time.Time, healthState string) event {
	span := fmt.Sprintf("for %s, from %s to %s", to.Sub(from).Round(time.Second), timeText(from), timeText(to))
	text := "the outage is over: the server granted no locks " + span
	if v.state.Clustered {
		text = fmt.Sprintf("the outage is over: node %s had no leader %s; the leader is %s", v.state.ID, span, v.state.Leader.ID)
	}
	return event{State: healthState, Text: text, Page: fmt.Sprintf("history?from=%d&to=%d", from.UnixMilli(), to.UnixMilli())}
}

// ofRemovedMembers closes the outage that a removed member may have reported to a pager, and can't close any more.
func (f *finder) ofRemovedMembers() {
	current := map[string]string{}
	for _, m := range f.view.members {
		current[m.ID] = f.view.Cluster
	}
	ids := f.memberIDs()
	if maps.Equal(current, f.Members) && maps.Equal(ids, f.MemberIDs) {
		return
	}
	for id, cluster := range f.Members {
		if _, isMember := current[id]; !isMember {
			e := event{State: f.view.health.State, Text: "node " + id + " is no longer a member", Cluster: cluster, ClusterID: f.MemberIDs[id]}
			f.reportHealth(subject{topicOutage, id}, closes, e)
		}
	}
	f.Members, f.MemberIDs, f.changed = current, ids, true
}

func timeText(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:4])
}
