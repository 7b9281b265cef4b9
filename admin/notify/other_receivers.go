package notify

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/ticketing-io/ticketing/core/config"
)

// A receiver that fails can't say so, and so the others do.
//
// A message about a receiver never leads to another one: a failure counts only while other news waits (sender.post).
// Otherwise two receivers that reject each first attempt would report each other forever.

const (
	// failureTime is how long a receiver must fail before the others learn of it.
	failureTime = time.Minute
	// repairTime is how long it must then be without a failure. It limits the messages about a receiver that comes and goes.
	repairTime = 5 * time.Minute
)

// failures returns the failed last requests by the names of their receivers. The heartbeat counts as one.
func (n *Notifier) failures() map[string]*failure {
	all := map[string]*failure{config.HeartbeatName: n.heartbeat.Load()}
	for name, s := range n.currentSenders() {
		all[name] = s.last.Load()
	}
	maps.DeleteFunc(all, func(_ string, f *failure) bool { return f == nil })
	return all
}

// ofOtherReceivers reports the receivers that fail, and those that work again.
//
// A receiver that fails itself gets no new report. After a failure of the network, that would arrive when it is no longer true.
func (f *finder) ofOtherReceivers(own config.Target) {
	v, d := f.view, f.differences
	names := []string{config.HeartbeatName}
	for _, t := range v.Receivers {
		names = append(names, t.Name)
	}
	for _, p := range f.openHealth() {
		isRemoved := p.Last.Subject.Topic == topicReceiver && !slices.Contains(names, p.Last.Subject.Name)
		if isRemoved {
			names = append(names, p.Last.Subject.Name)
		}
	}

	isReachable := v.failures[own.Name].reachesSomebody()
	for _, name := range names {
		s, failed := subject{topicReceiver, name}, v.failures[name]
		open := f.Open[s.String()]
		fails := failed != nil && learnsOf(own, failed)
		p, differs, wait := closes, open != nil, repairTime
		if fails {
			isUnknown := open == nil || open.Stale
			p, differs, wait = opens, isUnknown && !failed.onlyReports && isReachable, failureTime
		}

		isDue := d.lasted(s, differs, v.now, wait)
		hasRoom := f.pages || f.Outbox.waitingHealth() < maxChatHealthEvents-1 // it must not push the health out
		if isDue && hasRoom {
			f.reportHealth(s, p, event{State: v.health.State, Text: v.receiverText(name, p)})
			delete(d, s)
		}
	}
}

// learnsOf reports whether a receiver learns of another one's failure. One with namespaces does if both get some of the same
// jobs, but a team is not woken for a receiver of the whole server.
func learnsOf(own config.Target, other *failure) bool {
	switch {
	case own.Namespaces == nil:
		return true
	case other.Name == config.HeartbeatName:
		return false
	case other.Namespaces == nil:
		return !formats[own.Format].pages
	}
	return slices.ContainsFunc(own.Namespaces, func(prefix string) bool { return slices.Contains(other.Namespaces, prefix) })
}

// receiverText leaves out the receiver's answer, which can name the keys of other namespaces.
func (v *view) receiverText(name string, p phase) string {
	what, effect := "the receiver "+name, "its notifications don't arrive"
	exists := slices.ContainsFunc(v.Receivers, func(t config.Target) bool { return t.Name == name })
	if name == config.HeartbeatName {
		what, effect, exists = "the heartbeat", "your monitoring service may report this server as down", v.HeartbeatURL != ""
	}

	failed := v.failures[name]
	switch {
	case p == opens && failed.answer.partial:
		return fmt.Sprintf("%s fails for a recipient: %v\n%s", what, failed.err, failed.Advice())
	case p == opens:
		return fmt.Sprintf("%s fails, so %s: %v\n%s", what, effect, failed.err, failed.Advice())
	case !exists:
		return what + " was removed"
	case failed != nil:
		return what + " still fails, but no longer gets the same jobs as this one"
	}
	return fmt.Sprintf("%s works again: it has had no error for %.0f minutes", what, repairTime.Minutes())
}

// hasNews reports whether an outbox has other events than those about receivers.
func (o *outbox) hasNews() bool {
	isNews := func(e event) bool { return e.Subject.Topic != topicReceiver }
	return slices.ContainsFunc(o.Waiting, isNews) || o.Sending != nil && slices.ContainsFunc(o.Sending.Events, isNews)
}
