package webhook

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/api"
)

// How long a change must last before it is reported.
const (
	// settleTime is for a chat, and for a deadlock.
	settleTime = time.Second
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
	return hasLasted(d[s], now, atLeast)
}

// hasLasted compares the times of two views. Polls are not exactly on time.
func hasLasted(since, now time.Time, atLeast time.Duration) bool {
	return now.Sub(since) >= atLeast-pollInterval/2
}

// ofHealth reports the whole health to a chat when it changes.
func (f *finder) ofHealth() {
	d, h, s := f.differences, f.view.health, subject{Topic: topicHealth}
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
func (f *finder) ofNotices() {
	d, h, now := f.differences, f.view.health, f.view.now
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
	for _, p := range f.openHealth() {
		s := p.Last.Subject
		if !s.isNotice() || current[s] != "" {
			continue
		}
		ended[s] = true
		if d.lasted(s, true, now, reliefTime) {
			f.reportHealth(s, closes, event{State: h.State, Text: "no longer true: " + p.Last.Text})
			delete(d, s)
		}
	}
	maps.DeleteFunc(d, func(s subject, _ time.Time) bool { return s.isNotice() && current[s] == "" && !ended[s] })
}

// closeHealth closes the problems of health for a receiver that has been limited to namespaces since.
func (f *finder) closeHealth() {
	for _, p := range f.openHealth() {
		f.reportHealth(p.Last.Subject, closes, event{State: p.Last.State, Text: "this receiver no longer gets changes of health"})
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

func timeText(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:4])
}
