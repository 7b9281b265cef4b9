package notify

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/admin/finding"
)

// How long a change must last before it is reported.
const (
	// settleTime is for a chat, and for a deadlock.
	settleTime = time.Second
	// pageTime is for a pager and the other problems of health that were not held back (planned_work.go).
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

// ofHealth reports the settled health to a chat when it changes. With greets, the first report is sent even if all is well.
//
// A new leader holds back the notice about a node even if that has long been dead. That must not look like the node's return.
// So the chat doesn't get "healthy" while a notice is held back, and gets nothing if it already knows the whole health.
// A leader that hasn't caught up replaces no open report, because the waiters of a deadlock have yet to return.
func (f *finder) ofHealth(greets bool) {
	d, h, s := f.differences, f.view.settled, subject{Topic: topicHealth}
	lines := []string{"health: " + h.State}
	for _, found := range h.findings {
		lines = append(lines, textOf(&found))
	}
	identity, whole := identityOf(h), identityOf(f.view.health)
	mayNotKnow := !f.view.hasCaughtUp && f.Open[s.String()] != nil
	onlySeemsWell := len(lines) == 1 && identity != whole
	differs := identity != f.Health && whole != f.Health && !onlySeemsWell && !mayNotKnow
	isFirst, wait := f.Health == "", settleTime
	if isFirst {
		wait = 0
	}
	isDue := d.lasted(s, differs, f.view.now, wait)
	if !isDue {
		return
	}

	if isFirst {
		lines[0] += " (this server sends notifications from now on)"
	}
	p := opens
	if len(lines) == 1 {
		p = closes
	}
	if f.hasBackupWarningEnded(s) {
		lines = append(lines, "the backup warning has ended: a backup was stored, or an admin has ended the daily backups")
	}
	isOnlyGreeting := isFirst && p == closes && f.Open[s.String()] == nil
	if greets || !isOnlyGreeting {
		f.reportHealth(s, p, event{State: h.State, Text: strings.Join(lines, "\n"), greeting: isFirst})
	}
	f.Health, f.HealthState, f.changed = identity, h.State, true
	delete(d, s)
}

// hasBackupWarningEnded reports whether a chat was last told that the backups had stopped, and that is no longer so.
func (f *finder) hasBackupWarningEnded(s subject) bool {
	open := f.Open[s.String()]
	wereStopped := open != nil && warnsOfBackups(&open.Last)
	areStopped := f.view.health.findings.Has(func(found *finding.Finding) bool { return found.Kind == finding.BackupsStopped })
	return wereStopped && !areStopped
}

// identityOf changes when a problem comes, goes or turns into another kind, such as an unreachable node that has lost its data.
// It leaves out the texts, whose figures and advice can change all the time.
func identityOf(h health) string {
	parts := []string{h.State}
	for _, f := range h.findings {
		isAway := isOfNode(&f) && !f.IsUnplanned
		parts = append(parts, fmt.Sprintln(f.Name(), f.Words().Topic, isAway))
	}
	return shortHash(strings.Join(parts, "\n"))
}

// ofNotices reports each problem of health to a pager by itself, so that a lasting one doesn't hide a deadlock.
// Only the settled health opens an incident, and only the whole health closes one.
func (f *finder) ofNotices() {
	d, h, now := f.differences, f.view.health, f.view.now
	current, settled := f.causesOf(h), f.causesOf(f.view.settled)
	for s := range current {
		c, isSettled := settled[s]
		open := f.Open[s.String()]
		isUnknown := open == nil || open.Stale
		if d.lasted(s, isSettled && isUnknown, now, c.wait) {
			f.reportHealth(s, opens, event{State: h.State, Text: c.text})
		}
	}

	ended := map[subject]bool{}
	for _, p := range f.openHealth() {
		s := p.Last.Subject
		if !s.isNotice() || current[s].text != "" {
			continue
		}
		ended[s] = true
		if d.lasted(s, true, now, reliefTime) && f.view.hasCaughtUp {
			f.reportHealth(s, closes, event{State: h.State, Text: "resolved: " + p.Last.Text})
			delete(d, s)
		}
	}
	maps.DeleteFunc(d, func(s subject, _ time.Time) bool { return s.isNotice() && current[s].text == "" && !ended[s] })
}

// closeHealth closes the problems of health for a receiver that has been limited to namespaces since.
func (f *finder) closeHealth() {
	for _, p := range f.openHealth() {
		if p.Last.Subject.Topic != topicReceiver && !p.Last.Subject.isStuck() {
			f.reportHealth(p.Last.Subject, closes, event{State: p.Last.State, Text: "this receiver no longer gets health alerts"})
		}
	}
}

// healthCause is one problem of health for a pager.
type healthCause struct {
	text string
	wait time.Duration // before it pages
}

// causesOf groups the problems and warnings by their names. The notice about the quorum joins the first node that is down.
func (f *finder) causesOf(h health) map[subject]healthCause {
	causes := map[subject]healthCause{}
	nodes := h.findings.Where(isOfNode)
	for _, found := range h.findings {
		cause := &found
		if found.Kind == finding.Quorum && nodes != nil {
			cause = &nodes[0]
		}
		s, wait := f.subjectOfFinding(cause), pageTime
		if s.Topic == topicDeadlock || cause.HeldFor() > 0 {
			wait = settleTime
		}
		causes[s] = healthCause{strings.TrimPrefix(causes[s].text+"\n"+textOf(&found), "\n"), wait}
	}
	return causes
}

// subjectOfFinding returns a pager's subject for a finding. A stored one may have a hash instead of the name. An incident that is
// still open under that hash keeps it, so that an upgrade alerts nobody again.
func (f *finder) subjectOfFinding(found *finding.Finding) subject {
	old := subject{topicHealth, shortHash(found.Notice().Hint)}
	switch found.Kind {
	case finding.Deadlock:
		old.Topic = topicDeadlock
	case finding.Member:
		old.Name = shortHash("node " + found.Node)
	}
	if f.Open[old.String()] != nil {
		return old
	}
	return subject{old.Topic, found.Name()}
}

func textOf(f *finding.Finding) string {
	n := f.Notice()
	return n.Message + ". " + n.Hint
}

func timeText(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:4])
}
