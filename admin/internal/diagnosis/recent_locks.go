package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/admin/internal/usage"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// maxNamedKeys is how many keys a fact names before it uses their patterns.
const maxNamedKeys = 3

// keysOf names the keys of some events, the most frequent first.
func keysOf(list []history.Event) string {
	keys, patterns := map[string]int{}, map[string]int{}
	for i := range list {
		keys[list[i].Key]++
		patterns[grouping.Pattern(list[i].Key, "")]++
	}
	if len(keys) <= maxNamedKeys {
		return recent.List(recent.ByCount(keys))
	}
	return recent.List(recent.ByCount(patterns))
}

// clientsOf is keysOf for the clients.
func clientsOf(list []history.Event) string {
	clients := map[string]int{}
	for i := range list {
		clients[usage.ClientOf(lock.Holder{Name: list[i].Client, Addr: list[i].Address})]++
	}
	return recent.List(recent.ByCount(clients))
}

// addEvents adds a fact with a link that lists its events in History, and opens one of them.
func (v *review) addEvents(f recent.Fact, opened *history.Event) {
	topics := string(opened.Topic())
	if opened.Kind == events.Forced { // only the action has the admin's name and reason
		topics += "," + string(history.TopicAction)
	}
	f.LinkTo("Show the history", "history", "kind", topics, "id", opened.ID())
	v.Facts = append(v.Facts, f)
}

// addForcedReleases doesn't name the admin, because that needs the role operator.
func (v *review) addForcedReleases() {
	list := v.eventsOf(events.Forced)
	if len(list) == 0 {
		return
	}
	f := factOf("forced", list)
	f.Headline = "An admin released " + recent.Count(len(list), "lock") + " by force: " + keysOf(list)
	f.Detail = "This affected " + clientsOf(list) + "."
	v.addLosses(f, list)
}

// addDeadlocks reports the deadlocks that have ended, because Overview already lists the current ones.
func (v *review) addDeadlocks() {
	list := slices.DeleteFunc(v.eventsOf(events.Deadlock), func(e history.Event) bool { return e.Ongoing })
	if len(list) == 0 {
		return
	}
	f := factOf("deadlock", list)
	f.Headline = "Clients were in a deadlock" + recent.Repeatedly(len(list))
	f.Detail = fmt.Sprintf("This cycle lasted %s: %s.", spokenMillis(list[0].Held), strings.TrimPrefix(list[0].Text, "deadlock: "))
	v.addEvents(f, &list[0])
}

// addLongWaits adds one fact for the waits that needed attention while they lasted. The request counts can miss them, because
// those behind one long hold all end at once. It leaves out jobs, and the waits that another fact explains.
func (v *review) addLongWaits() {
	explained := map[uint64]bool{}
	for _, e := range v.eventsOf(events.Expired, events.Deadlock) {
		explained[e.Token] = true
	}
	var list []history.Event
	for _, e := range v.events {
		isLong := e.Topic() == history.TopicWait && e.Waited >= longQueueWait.Milliseconds() && endOf(&e) >= v.From
		isExplained := e.Cause != nil && (explained[e.Cause.Token] || e.Cause.Kind == events.CauseNoLeader)
		if isLong && !isExplained && !v.past.IsJob(e.Key) {
			list = append(list, e)
		}
	}
	if len(list) == 0 {
		return
	}

	longest := slices.MaxFunc(list, func(x, y history.Event) int { return cmp.Compare(x.Waited, y.Waited) })
	f := factOf("waits", list)
	f.Cover(endOf(&longest)-longest.Waited, endOf(&longest))
	f.Headline = "Clients waited a long time for " + keysOf(list)
	f.Detail = fmt.Sprintf("%s waited %s for %s", clientsOf([]history.Event{longest}), spokenMillis(longest.Waited), longest.Key)
	if cause := longest.Cause.Shown(); cause != nil {
		f.Detail += ", because " + cause.Text
	}
	f.Detail += "."
	v.addEvents(f, &longest)
}

// rejectionTexts explains the rejections by a limit or a rule. The others are part of a leader change, or show in a job's state.
var rejectionTexts = map[string]string{
	service.RefusedAcquires.String():    "too many acquires were in progress",
	service.RefusedKeys.String():        "too many keys were in use",
	service.RefusedWaiters.String():     "the server had too many waiters",
	service.RefusedKeyWaiters.String():  "a key had too many waiters",
	service.RefusedCrowded.String():     "too few connections were free",
	service.RefusedGracePeriod.String(): "the grace period after a restore wasn't over",
	service.RefusedDenied.String():      "the namespace doesn't allow the client token",
	service.RefusedLockQuota.String():   "the namespace's lock quota was reached",
	service.RefusedWaiterQuota.String(): "the namespace's waiter quota was reached",
}

// addRejections adds one fact for each reason. It has no count, because the history keeps only the first rejections of a flood.
func (v *review) addRejections() {
	byReason := map[string][]history.Event{}
	for _, e := range v.eventsOf(events.Busy, events.Rejected) {
		if reason := rejectionTexts[e.Text]; reason != "" {
			byReason[reason] = append(byReason[reason], e)
		}
	}
	for reason, list := range byReason {
		f := factOf("rejected", list)
		f.Headline = "Acquires were rejected because " + reason
		f.Detail = fmt.Sprintf("They were for %s, and came from %s.", keysOf(list), clientsOf(list))
		v.addEvents(f, &list[0])
	}
}
