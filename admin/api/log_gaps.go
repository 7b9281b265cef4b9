package api

import (
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/audit"
	"github.com/ticketing-io/ticketing/internal/base/units"
	"github.com/ticketing-io/ticketing/telemetry/events"
	"github.com/ticketing-io/ticketing/telemetry/history"
)

// An audit log is lost with its disk, or moved away, and leaves no trace in the other logs. Two facts outlive it: the
// history, of which each node has a copy, knows recent actions, and the cluster knows its removed nodes for good.

const (
	errNodeRemoved = "it was removed from the cluster, and its audit log stayed on its disk"
	// auditSkew is how far apart the history and the audit log may date one action.
	auditSkew = time.Minute
)

// pastActions returns the newest actions that the history has in the query's range. If it has more, the answer is cut off anyway.
func (a *historyRoutes) pastActions(q auditQuery) []history.Event {
	found := a.Memory.History.Activity(history.ActivityQuery{
		From: units.Millis(q.from).Micros(), To: units.Millis(q.to).LastMicro(), Topics: []history.Topic{history.TopicAction}, Limit: 2 * auditRows,
	})
	actions := slices.DeleteFunc(found.Events, func(e history.Event) bool { return e.Kind != events.Action })
	return slices.Clone(actions) // the page keeps a copy of the whole log in memory, and the caller waits for other nodes
}

// noteLostActions notes the actions that no log has.
func (f *auditForm) noteLostActions(past []history.Event, q auditQuery) {
	for _, e := range past {
		action := e.Operator.Complete(e.Text)
		records := func(l auditLine) bool {
			isSame := l.Action == action.Action && l.Reason == action.Reason && l.Target["key"] == e.Key
			return isSame && l.At.Sub(e.At.Time()).Abs() < auditSkew
		}
		if !slices.ContainsFunc(f.Lines, records) {
			f.missesBefore(int64(e.At.Millis()), q)
		}
	}
}

// noteUnknownPast notes the time that neither the history nor all logs reach. A log may have been lost then.
func (a *historyRoutes) noteUnknownPast(f *auditForm, q auditQuery) {
	began, knownSince := a.Memory.History.Reach()
	hasPast := knownSince > began
	var logsSince units.Millis
	for _, n := range f.Nodes {
		if n.Began == 0 {
			logsSince = latestTime
			continue
		}
		logsSince = max(logsSince, n.Began)
		hasPast = hasPast || n.Began < began.Millis()
	}
	if hasPast {
		f.missesBefore(int64(min(knownSince.Millis(), logsSince)-1), q)
	}
}

// addRemovedNodes adds the former nodes, except those that are known to have left before the query's range.
func (a *historyRoutes) addRemovedNodes(f *auditForm, q auditQuery) {
	ids := a.RemovedMembers()
	if len(ids) == 0 {
		return
	}
	removals := a.removals()
	began, knownSince := a.Memory.History.Reach()
	for _, id := range ids {
		leftBy, isKnown := removals[id]
		if !isKnown && knownSince > began { // the history has dropped the removal
			leftBy, isKnown = knownSince, true
		}
		if !isKnown || leftBy.Millis() >= units.Millis(q.from) {
			f.Nodes = append(f.Nodes, auditNode{ID: id, Error: errNodeRemoved, Removed: true})
		}
	}
}

// removals returns when the history saw nodes leave, as Unix times by their IDs.
func (a *historyRoutes) removals() map[string]units.Micros {
	times := map[string]units.Micros{}
	for _, e := range a.Memory.History.States() {
		if e.Kind == events.NodeRemoved {
			times[e.Client] = e.At
		}
	}
	found := a.Memory.History.Activity(history.ActivityQuery{
		To: units.Millis(latestTime).Micros(), Topics: []history.Topic{history.TopicAction}, Text: "remove-member", Limit: auditRows,
	})
	for _, e := range found.Events {
		action := e.Operator.Complete(e.Text)
		id, hasID := strings.CutPrefix(action.Target, "id ")
		if hasID && action.Action == "remove-member" && action.Outcome == audit.Done {
			times[id] = max(times[id], e.At)
		}
	}
	return times
}
