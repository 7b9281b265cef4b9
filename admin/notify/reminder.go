package notify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// reminderPause is the time between two reminders to a chat. A pager waits as long before it gets a job's next failure.
const reminderPause = 6 * time.Hour

// remind sends a chat the list of its open incidents if that is due, and returns when the next one is. The time is zero without
// incidents, and for a new leader, which then counts from the oldest incident so that restarts don't postpone the reminder.
func (f *finder) remind(due time.Time) (next time.Time) {
	now := f.view.now
	switch {
	case len(f.Open) == 0:
		return time.Time{}
	case due.IsZero():
		oldest := slices.MinFunc(f.openIncidents(), func(a, b *event) int { return a.Since.Compare(b.Since) })
		return now.Add(reminderPause - max(0, now.Sub(oldest.Since))%reminderPause)
	case now.Before(due):
		return due
	}
	f.reportHealth(subject{Topic: topicReminder}, passed, event{Kind: kindReminder, State: "open", Text: reminderText(f.openIncidents())})
	return now.Add(reminderPause)
}

// openIncidents returns the last event of each open problem, except for the jobs that a group's event covers.
// The server's problems come first, then locked jobs, and then watched jobs. Within each, the oldest comes first.
func (f *finder) openIncidents() (list []*event) {
	for _, p := range f.Open {
		s := p.Last.Subject
		if s.Topic == topicGroup || !f.wasGrouped(s) {
			list = append(list, &p.Last)
		}
	}
	slices.SortFunc(list, func(a, b *event) int {
		return cmp.Or(cmp.Compare(a.lane(), b.lane()), a.Since.Compare(b.Since), cmp.Compare(a.Text, b.Text))
	})
	return list
}

// reminderText has one line for each of the first maxListed incidents, and counts the rest.
func reminderText(incidents []*event) string {
	lines := []string{"reminder: 1 incident is still open"}
	if len(incidents) > 1 {
		lines[0] = fmt.Sprintf("reminder: %d incidents are still open", len(incidents))
	}
	for _, e := range incidents[:min(len(incidents), maxListed)] {
		lines = append(lines, "since "+timeText(e.Since)+": "+e.headline())
	}
	if len(incidents) > maxListed {
		lines = append(lines, fmt.Sprintf("and %d more", len(incidents)-maxListed))
	}
	return strings.Join(lines, "\n")
}
