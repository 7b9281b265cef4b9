package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/recent"
	"github.com/ticketing-io/ticketing/internal/requests"
)

// These are the texts of a link to a key's timeline.
const (
	showHolders = "Show who held the key"
	showExample = "Show one of the keys"
)

// leadToKey makes a key's timeline a fact's first link, which the console opens when the user clicks the row's place.
// It replaces the fact's other links to a timeline.
func leadToKey(f *recent.Fact, shown recent.Occurrence, key string) {
	others := filtered(f.Links, func(l recent.Link) bool { return l.Text != showHolders && l.Text != showExample })
	f.Links = slices.Insert(others, 0, shown.Evidence(showHolders, "key", "key", key))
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

// addLongWaits adds the waits that needed attention while they lasted. The request counts can miss them, because
// those behind one long hold all end at once. It leaves out jobs, and the waits that another fact explains.
func (v *review) addLongWaits() {
	explained := map[uint64]bool{}
	for _, e := range v.eventsOf(events.Expired, events.Deadlock) {
		explained[e.Token] = true
	}
	long := slices.DeleteFunc(slices.Clone(v.waits), func(e *history.Event) bool {
		isExplained := e.Cause != nil && (explained[e.Cause.Token] || e.Cause.Kind == events.CauseNoLeader)
		return e.Waited < longQueueWait.Milliseconds() || isExplained || v.past.Jobs[e.Key] != nil || v.wasInDeadlock(e.Key, timeOf(e))
	})
	for place, list := range byPlace(long, v.patternOf) {
		f, longest := factAt("waits", place, list), longestOf(list)
		f.Title, f.Unit = titleLongWaits, "wait"
		f.AtLeast = v.past.Others.Omitted > 0
		incident := waitsAround(longest, list)
		f.Summary = "The longest wait took " + spokenMillis(longest.Waited) + causeOf(longest) + "."
		if story := v.holdersStory(longest, incident); story != "" {
			f.Summary = story + " Waits took up to " + spokenMillis(longest.Waited) + "."
		}
		f.Headline = "Clients waited a long time for " + keysOf(&f)
		f.Detail = waitStory(longest)
		if h := mainHold(v.holdsOfKey(longest.Key), timeOf(longest)); h != nil {
			f.Detail += longestHoldLabel + v.holdStory(h)
		}
		if len(namesIn(incident, keyOf)) > 1 && place != elsewhere {
			f.Links = append(f.Links, spanOf(incident).Evidence("Show the requests", "requests", "pattern", place))
		}
		f.Links = append(f.Links, waitEvidence(longest, incident))
		v.addEvents(f, longest)
	}
}

func longestOf(waits []*history.Event) *history.Event {
	return slices.MaxFunc(waits, func(x, y *history.Event) int { return cmp.Compare(x.Waited, y.Waited) })
}

func waitStory(e *history.Event) string {
	return fmt.Sprintf("%s waited %s for %s%s.", clientOf(e), spokenMillis(e.Waited), e.Key, causeOf(e))
}

// timeoutsStory begins a sentence about some timeouts. The history joins retries, so there can have been more.
func timeoutsStory(list []*history.Event) string {
	return fmt.Sprintf("At least %s from %s timed out", recent.Count(len(list), "request"), clientsOf(list))
}

// waitEvidence links to a wait's key, for as long as an incident had waits for that key.
func waitEvidence(e *history.Event, incident []*history.Event) recent.Link {
	return spanOfKey(incident, e.Key).Evidence(showHolders, "key", "key", e.Key)
}

// causeOf returns a clause that explains a wait, or "".
func causeOf(e *history.Event) string {
	if e.Cause == nil {
		return ""
	}
	return ", because " + e.Cause.Text()
}

// rejectionTexts explains the rejections by a limit or a rule. The others are part of a leader change, or an admin's action.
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
	service.RefusedZone.String():        "the host's time zone differed from the job's",
	service.RefusedClock.String():       "the server's clock disagreed with the host's, or with the job's record",
	service.RefusedJobs.String():        "all job records were in use",
	service.RefusedInMemory.String():    "scheduled jobs need a server that was started with --data-dir",
	service.RefusedSchedule.String():    "the job's schedule or time zone was invalid",
	service.RefusedLevel.String():       "the cluster's feature level was too low",
}

// addRejections adds one fact for each reason, because a limit affects all keys alike. A request that its library
// retries counts as several attempts.
func (v *review) addRejections() {
	byReason := map[string][]*history.Event{}
	for _, e := range v.eventsOf(events.Busy, events.Rejected) {
		if reason := rejectionTexts[e.Text]; reason != "" {
			byReason[reason] = append(byReason[reason], e)
		}
	}
	for reason, list := range byReason {
		patterns := namesIn(list, v.patternOf)
		f := factAt("rejected", firstOf(patterns), list)
		f.Title, f.Unit, f.Summary = "Requests rejected", "attempt", capitalized(reason)+"."
		f.AtLeast = v.past.Others.Omitted > 0
		f.Headline = "Acquires were rejected because " + reason
		f.Detail = fmt.Sprintf("They were for %s, and came from %s.", keysOf(&f), clientsOf(list))
		f.Place = reason
		if list[0].Text == service.RefusedDenied.String() {
			v.addRolloutBefore(&f)
		}
		f.LinkTo("Show the history", "history", "kind", string(history.TopicRejection), "id", list[0].ID())
		if list[0].Text == service.RefusedLockQuota.String() {
			v.addQuotaUser(&f, list[len(list)/2])
		}
		if list[0].Kind == events.Busy {
			f.Links = append(f.Links, recent.Link(showLimits))
		}
		v.Facts = append(v.Facts, f)
	}
}

// addQuotaUser says which program held more than half of a namespace's quota at the time of a rejection. The journal lacks the locks
// that are still held.
func (v *review) addQuotaUser(f *recent.Fact, rejection *history.Event) {
	at, namespace := rejection.At/1000, v.namespaceOf(rejection.Key)
	quota := v.past.LockQuotas[namespace]
	held := filtered(v.holds, func(h *hold) bool { return h.time().Overlaps(at, at) && v.namespaceOf(h.Key) == namespace })
	if len(held) == 0 || 2*len(held) <= quota {
		f.Detail += " The recorded holds don't show who filled the quota. Locks that are still held are listed under Keys."
		return
	}
	programs := namesIn(held, programOfHold)
	program := programs[0]
	own := groupBy(held, programOfHold)[program]
	if 2*len(own) <= max(quota, len(held)) {
		f.Summary += fmt.Sprintf(" The %d recorded locks were spread over %s.", len(held), recent.List(programs))
		return
	}
	f.Summary += fmt.Sprintf(" %s held %s on %s, for up to %s.", holdersOf(own), recent.Count(len(own), "lock"),
		recent.List(namesIn(own, patternOfHold)), spokenMillis(longestHold(own, at, at).Length()))
	if quota > 0 {
		f.Summary += fmt.Sprintf(" The quota is now %d.", quota)
	}
	f.Programs = union(f.Programs, []string{program})
	whole := recent.Occurrence{From: f.From, To: f.To}
	f.Links = append(f.Links, whole.Evidence("Show who filled the quota", "requests", "program", program))
}

// rejectionBehind returns the fact that has the reason for a group of changes whose only harm was rejections, or nil.
func (v *review) rejectionBehind(group []requests.Change) *recent.Fact {
	main := group[0]
	hasOtherHarm := slices.ContainsFunc(group, func(c requests.Change) bool { return c.Harmful && !c.OnlyRejected })
	if !main.OnlyRejected || hasOtherHarm {
		return nil
	}
	for i := range v.Facts {
		f := &v.Facts[i]
		isInSamePlace := slices.Contains(f.Programs, main.Program) && hasKey(f.Keys, main.Pattern)
		if f.Kind == "rejected" && isInSamePlace && f.HappenedIn(main.From, main.To) {
			return f
		}
	}
	return nil
}

// joinRejections gives one incident one row. A program's rejections include its errors and usage changes that began and ended with them.
func (v *review) joinRejections() {
	inRange := func(f *recent.Fact) requests.Span {
		return requests.Span{From: max(f.From, v.From), To: min(f.To, v.To)}
	}
	isJoined := map[string]bool{}
	for i := range v.Facts {
		whole := &v.Facts[i]
		if whole.Kind != "rejected" {
			continue
		}
		var names []string
		for _, kind := range []string{"errors", kindUsage} {
			for _, part := range filtered(v.Facts, func(f recent.Fact) bool { return f.Kind == kind }) {
				isAtSameTime := liesWithin(inRange(&part), inRange(whole)) && liesWithin(inRange(whole), inRange(&part))
				if isAtSameTime && slices.Equal(part.Programs, whole.Programs) {
					isJoined[part.ID()] = true
					addPart(whole, &part)
					names = append(names, fmt.Sprintf("%s (%s)", strings.ToLower(part.Title), part.Where))
				}
			}
		}
		if names != nil {
			whole.Summary += " At the same time: " + strings.Join(names, "; ") + "."
		}
	}
	v.Facts = slices.DeleteFunc(v.Facts, func(f recent.Fact) bool { return isJoined[f.ID()] })
}

func addPart(whole, part *recent.Fact) {
	whole.Detail += "\n" + part.Where + ": " + part.Summary + " " + part.Detail
	whole.Keys = union(whole.Keys, part.Keys)
	whole.Current = whole.Current || part.Current
	whole.Run = cmp.Or(whole.Run, part.Run)
	whole.AddLinks(part.Links)
}
