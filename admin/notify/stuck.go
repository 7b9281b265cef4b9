package notify

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/ticketing-io/ticketing/internal/base/scope"
	"github.com/ticketing-io/ticketing/telemetry/jobs"
	"github.com/ticketing-io/ticketing/telemetry/stuck"
)

const (
	// stuckName is the name of a chat's warning about stuck locks. A pager has one for each namespace, whose name
	// continues with a slash and the namespace's label.
	stuckName = "stuck_lock"
	// stuckGatherTime is how long a new warning waits for further locks, because a program that hangs can hold many.
	stuckGatherTime = 10 * time.Second
	// stuckReportDelay is how long a new alert may take to reach a view. An event leaves out the newer ones, so that
	// its time says which locks it has covered.
	stuckReportDelay = 2 * time.Second
	// stuckUpdatePause is the shortest time between two events of one warning, except for its end.
	stuckUpdatePause = 5 * time.Minute
	// maxStuckNamed is how many locks a warning names.
	maxStuckNamed = 5
)

// A chat's open warning is in ledger.Hints under these texts, and not in ledger.Open, because 0.11.0 stores it there.
const (
	firstStuckWarning = "stuck first"
	lastStuckWarning  = "stuck last"
)

func (s subject) isStuck() bool {
	return s.Topic == topicHealth && strings.HasPrefix(s.Name, stuckName)
}

// ofStuckLocks warns of the stuck locks in the namespaces, and reports when none is left.
func (f *finder) ofStuckLocks(namespaces []string) {
	groups := map[subject][]stuck.Lock{}
	for _, l := range f.view.stuck.Alerting() {
		if f.view.routesKey(l.Grant.Key, namespaces) && !dueTimeOf(&l).After(f.view.now) {
			s := f.subjectOfStuck(l.Grant.Key)
			groups[s] = append(groups[s], l)
		}
	}

	warned := f.stuckWarnings()
	for s, locks := range groups {
		slices.SortStableFunc(locks, func(a, b stuck.Lock) int { return a.AlertsSince.Compare(b.AlertsSince) })
		if f.isStuckNews(locks, warned[s]) {
			f.reportStuck(s, opens, event{Text: stuckText(locks), Page: stuckPage(locks)})
		}
	}
	for s := range warned {
		if groups[s] == nil && f.view.stuck.IsComplete {
			f.reportStuck(s, closes, event{Text: "resolved: the warning about stuck locks has ended"})
		}
	}
}

func (f *finder) subjectOfStuck(key string) subject {
	if !f.pages {
		return subject{topicHealth, stuckName}
	}
	prefix, _ := scope.NamespaceOf(f.view.Prefixes, key)
	return subject{topicHealth, stuckName + "/" + prefix + "*"}
}

// stuckWarnings returns the open warnings, with the time of their last events, or zero if the receiver may lack them.
func (f *finder) stuckWarnings() map[subject]time.Time {
	warned := map[subject]time.Time{}
	if last, isOpen := f.Hints[lastStuckWarning]; isOpen {
		warned[subject{topicHealth, stuckName}] = time.Unix(0, int64(last))
	}
	for _, p := range f.openHealth() {
		switch s := p.Last.Subject; {
		case s.isStuck() && p.Stale:
			warned[s] = time.Time{}
		case s.isStuck():
			warned[s] = p.Last.Time
		}
	}
	return warned
}

// dueTimeOf returns when events begin to include a lock. It has the precision of an event's time.
func dueTimeOf(l *stuck.Lock) time.Time {
	return l.AlertsSince.Add(stuckReportDelay).Truncate(time.Millisecond)
}

// isStuckNews reports whether the receiver should get these locks, the oldest first, given the time of its last event
// about them.
func (f *finder) isStuckNews(locks []stuck.Lock, last time.Time) bool {
	if last.IsZero() {
		return f.view.now.Sub(locks[0].AlertsSince) >= stuckGatherTime
	}
	passed := f.view.now.Sub(last)
	hasNewLock := dueTimeOf(&locks[len(locks)-1]).After(last)
	return hasNewLock && passed >= stuckUpdatePause || !f.pages && passed >= reminderPause
}

// reportStuck adds an event if it has room. Otherwise, a later view tries again.
func (f *finder) reportStuck(s subject, p phase, e event) {
	e.State = f.view.health.State // programs read it as the server's health
	if f.pages {
		f.reportHealth(s, p, e)
		return
	}
	if f.Outbox.waitingHealth() >= maxChatHealthEvents-1 { // it must not push the health out
		return
	}

	now := unix(f.view.now.Truncate(time.Millisecond))
	first, isUpdate := f.Hints[firstStuckWarning]
	if !isUpdate {
		first = now
	}
	e.Since = time.Unix(0, int64(first)).UTC()
	f.reportHealth(s, p, e)
	delete(f.Open, s.String())
	f.Hints[firstStuckWarning], f.Hints[lastStuckWarning] = first, now
	if p == closes {
		f.forgetStuckWarning()
	}
}

// forgetStuckWarning removes a chat's warning, so that a lock that is still stuck gets a new one.
func (l *ledger) forgetStuckWarning() {
	delete(l.Hints, firstStuckWarning)
	delete(l.Hints, lastStuckWarning)
}

// stuckText names the newest locks first, so that an update shows what is new.
func stuckText(locks []stuck.Lock) string {
	var lines []string
	for i := range min(len(locks), maxStuckNamed) {
		l := &locks[len(locks)-1-i]
		lines = append(lines, fmt.Sprintf("lock %q is stuck: %s", jobs.Label(l.Grant.Key), l.Describe()))
	}
	if len(locks) > maxStuckNamed {
		lines = append(lines, fmt.Sprintf("more stuck locks: %d", len(locks)-maxStuckNamed))
	}
	return strings.Join(append(lines, stuck.Advice), "\n")
}

// stuckPage returns the key's page, or Overview for several keys.
func stuckPage(locks []stuck.Lock) string {
	if len(locks) > 1 {
		return ""
	}
	return "key?key=" + url.QueryEscape(locks[0].Grant.Key)
}
