package notify

import (
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/manual/explain"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
)

// explanation returns the manual's topic for an event, or "" if its problem is over. It is derived, so that the
// events that an earlier version has stored get one too.
func (e *event) explanation() string {
	state := func(s jobs.State) string { return explain.State(string(s)) }
	switch {
	case e.Phase == closes:
		return ""
	case e.Subject.Topic == topicTest, e.Subject.Topic == topicReceiver:
		return explain.Notifications
	case e.Subject.Topic == topicReminder:
		return explain.Incidents
	case e.Subject.Topic == topicOverlap:
		return explain.Overlap
	case e.Subject.isStuck():
		return explain.StuckLock
	case e.Subject.Topic == topicDeadlock:
		return explain.Deadlock
	case e.Subject.Topic == topicOutage && isEmptyStart(e):
		return explain.LostRecords
	case e.Subject.Topic == topicOutage && e.Subject.Name == "":
		return explain.NoLeader
	case !e.Subject.isJob():
		return explain.Problems
	case e.Kind == kindCutShort, e.Kind == kindAbsent:
		return explain.Notifications
	case e.Kind == kindSlow:
		return state(jobs.Slow)
	case e.Kind == kindFailed:
		return state(jobs.Failing)
	case e.Kind == kindMissed:
		return state(jobs.Missed)
	case e.Kind == kindOverdue && e.State != string(jobs.Overdue):
		return state(jobs.Late)
	}
	return state(jobs.State(e.State))
}

// manual returns the address of the section that explains the event, or "".
func (e *event) manual(o Origin) string {
	topic := e.explanation()
	if topic == "" {
		return ""
	}
	return o.Console + "/" + explain.Path + topic
}

// slackManual returns the attachments of a message: one line with a link for each topic of its events, or nothing.
// The message's text has no room for them.
func slackManual(events []event, o Origin) []object {
	var links []string
	for _, e := range events {
		name := strings.ReplaceAll(strings.TrimPrefix(e.explanation(), explain.State("")), "-", " ")
		link := "<" + e.manual(o) + "|" + name + ">"
		if name != "" && !slices.Contains(links, link) {
			links = append(links, link)
		}
	}
	if links == nil {
		return nil
	}
	return []object{{"text": "In the manual: " + strings.Join(links, ", ")}}
}
