package diagnosis

import (
	"cmp"
	"slices"
	"strings"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/lock"
	"github.com/ticketing-io/ticketing/internal/grouping"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// lossKind is one way in which a lock can end before its holder releases it. In the texts, LOCKS and CLIENTS stand for those affected.
type lossKind struct {
	Kind                    string
	title, headline, detail string
}

var (
	overlapped = lossKind{
		Kind: "overlap", title: "Possible overlap",
		headline: "LOCKS ended early, and work may have overlapped", detail: "This affected CLIENTS.",
	}
	forced = lossKind{
		Kind: "forced", title: "Released by force",
		headline: "An admin released LOCKS by force", detail: "This affected CLIENTS.",
	}
	givenUp = lossKind{
		Kind: "expired", title: "Locks lost",
		headline: "Clients gave up LOCKS", detail: "No renewal succeeded in time for CLIENTS, or the maximum hold time was reached.",
	}
	endedInOutage = lossKind{
		Kind: "expired", title: "Locks ended in an outage",
		headline: "LOCKS ended in an outage", detail: "An outage may have kept CLIENTS from renewing.",
	}
	expired = lossKind{
		Kind: "expired", title: "Locks expired",
		headline: "LOCKS expired", detail: "No renewal arrived in time from CLIENTS.",
	}
)

func lossKindOf(e *history.Event) lossKind {
	switch {
	case e.Late != nil && e.Late.Overlap != nil:
		return overlapped
	case e.Kind == events.Forced:
		return forced
	case e.Outage != nil:
		return endedInOutage
	case e.GaveUp():
		return givenUp
	}
	return expired
}

// addLosses adds a fact for each kind of loss and key pattern.
func (v *review) addLosses() {
	byKind := map[lossKind][]*history.Event{}
	seen := map[uint64]bool{}
	for _, e := range slices.Concat(v.past.Lost.Events, v.past.EarlierOverlaps) {
		if kind := lossKindOf(&e); !seen[e.Token] {
			byKind[kind] = append(byKind[kind], &e)
		}
		seen[e.Token] = true
	}
	for kind, all := range byKind {
		for place, list := range v.bySharedPattern(all) {
			v.addLoss(kind, place, list)
		}
	}
}

// addLoss tells the story of the holder that came back latest, or else of the newest loss.
func (v *review) addLoss(kind lossKind, place string, list []*history.Event) {
	worst := slices.MaxFunc(list, func(x, y *history.Event) int { return cmp.Compare(latenessOf(x), latenessOf(y)) })
	f := factAt(kind.Kind, place, list)
	f.Title, f.Summary, f.Unit = kind.title, lossSummary(worst), "lock"
	if kind == overlapped && worst.Kind == events.Forced {
		f.Summary += " " + recent.AnAdmin + " had released it by force."
	}
	if worst.Kind == events.Forced {
		addAdmins(&f, v.actionsBehind(list))
	}
	f.Summary += renewalStory(worst)
	if kind == givenUp {
		f.Summary += v.leaderChangeNear(worst)
	}
	if slices.ContainsFunc(list, func(e *history.Event) bool { return !endedAlike(e, worst) }) {
		f.Summary = "One of them: " + f.Summary
	}
	if timeouts := v.timeoutsBehind(list); len(timeouts) > 0 {
		f.Summary += " " + timeoutsStory(timeouts) + " behind the holder."
	}
	f.Severe = kind == overlapped
	f.AtLeast = v.past.Lost.More > 0 || v.past.Lost.OmittedFailures > 0
	f.Headline = strings.Replace(kind.headline, "LOCKS", recent.Count(len(list), "lock"), 1) + ": " + keysOf(&f)

	holder := " It"
	if len(list) > 1 {
		holder = " For example, " + clientOf(worst)
	}
	f.Detail = strings.Replace(kind.detail, "CLIENTS", clientsOf(list), 1) + holder + lossStory(worst) + v.aftermath(worst)
	if kind == overlapped {
		f.Detail += "\nCheck the data that both clients wrote, unless your database checks fencing tokens."
	}

	var shown recent.Fact
	for _, e := range list {
		if e == worst || e.Key == worst.Key && kind != overlapped { // a wide range would hide an overlap
			shown.Cover(e.At/1000-e.Held, e.At/1000+max(0, latenessOf(e)))
		}
	}
	f.Links = append(f.Links, recent.Occurrence{From: shown.From, To: shown.To}.Evidence(showHolders, "key", "key", worst.Key))
	v.addEvents(f, worst)
}

// timeoutsBehind returns the timeouts whose recorded cause is one of some lost locks.
func (v *review) timeoutsBehind(losses []*history.Event) []*history.Event {
	byToken := groupBy(losses, func(e *history.Event) uint64 { return e.Token })
	return filtered(v.waits, func(e *history.Event) bool {
		return e.Kind == events.Timeout && e.Cause != nil && e.Cause.Kind == events.CauseHolder && byToken[e.Cause.Token] != nil
	})
}

// endedAlike reports whether the holders of two lost locks behaved in the same way, so that one story stands for both.
func endedAlike(x, y *history.Event) bool {
	if renewalStory(x) != renewalStory(y) {
		return false
	}
	if x.Late == nil || y.Late == nil {
		return x.Late == y.Late
	}
	return x.Late.InTime == y.Late.InTime && x.Late.GaveUp == y.Late.GaveUp
}

// latenessOf returns how many ms after a loss its holder came back, or -1 if it didn't.
func latenessOf(e *history.Event) int64 {
	if e.Late == nil {
		return -1
	}
	return e.Late.By
}

func lossSummary(e *history.Event) string {
	switch {
	case lossKindOf(e) == overlapped && e.Late.Running:
		return "The holder's code may still have been running when " + nextHolder(e) + " got the lock."
	case lossKindOf(e) == overlapped:
		return "A " + e.Late.Request + " arrived " + spokenMillis(e.Late.By) + " late, and " + nextHolder(e) + " had the lock meanwhile."
	case e.Kind == events.Forced:
		return recent.AnAdmin + " released a lock that had been held for " + spokenMillis(e.Held) + "."
	case e.GaveUp() && e.Outage != nil:
		return "The holder gave up its lock, which it couldn't renew during the outage."
	case e.GaveUp():
		return "The holder gave up its lock, because it couldn't renew it or had reached its maximum hold time."
	case e.Late != nil && e.Late.InTime && e.Late.GaveUp:
		return "The client was alive and gave up its lock, so its work may be unfinished. Its release only got through after the expiry."
	case e.Late != nil && e.Late.InTime:
		return "The holder stopped working before the expiry, but its release arrived " + spokenMillis(e.Late.By) + " after it."
	case e.Late != nil:
		return "A " + e.Late.Request + " arrived " + spokenMillis(e.Late.By) + " after the expiry."
	case e.Outage != nil:
		return cmp.Or(e.LastHeard(), "No renewal or release arrived in time.")
	}
	return "No release arrived."
}

// nextHolder names the client whose hold may have overlapped a lost one.
func nextHolder(e *history.Event) string {
	name := grouping.Client(lock.Holder{Name: e.Late.Overlap.Client, Addr: e.Late.Overlap.Address})
	if name == "" || name == clientOf(e) {
		return "another holder"
	}
	return name
}

// renewalStory says how many renewals arrived. The server can't know how many were sent.
// It returns a sentence with a space before it, or "".
func renewalStory(e *history.Event) string {
	switch {
	case e.Kind == events.Forced && e.Renewals > 0:
		return " The holder had renewed it " + recent.Count(int(e.Renewals), "time") + "."
	case e.Kind != events.Expired, e.Lease == 0, e.Outage != nil:
		return ""
	case e.Renewals == 0:
		return " No renewal of the " + spokenMillis(e.Lease) + " lease arrived in time."
	}
	return " After " + recent.Count(int(e.Renewals), "renewal") + " of the " + spokenMillis(e.Lease) + " lease, no more arrived in time."
}

// aftermath returns lines about the process that lost a lock, and about the longest wait for that lock.
func (v *review) aftermath(e *history.Event) (text string) {
	later := filtered(v.holdsOfProgram[programOf(e)], func(h *hold) bool { return h.From > e.At/1000 && clientOfHold(h) == clientOf(e) })
	hasProcessID := e.Client != events.Program(e.Client)
	switch {
	case !hasProcessID, e.Late != nil, e.Kind != events.Expired, e.At/1000 < v.past.HoldsSince:
	case len(later) == 0:
		text = "\nThis range has no later hold by that client."
	case slices.ContainsFunc(later, func(h *hold) bool { return h.Client == e.Client }):
		text = "\nA process with the same name and ID acquired locks afterward."
	default:
		text = "\nThis range has later holds only by another process on its host."
	}
	if waits := filtered(v.waits, func(w *history.Event) bool { return w.Cause != nil && w.Cause.Token == e.Token }); len(waits) > 0 {
		text += "\n" + waitStory(longestOf(waits))
	}
	return text
}

// lossStory continues a sentence that begins with the holder.
func lossStory(e *history.Event) string {
	story := " had held " + e.Key
	if e.Held > 0 {
		story += " for " + spokenMillis(e.Held)
	}
	story += "."
	switch {
	case e.Late != nil:
		story += " " + e.Late.Text
	case !e.GaveUp():
		story = strings.TrimSuffix(story+" "+e.LastHeard(), " ") + " No later release is recorded."
	}
	if source := e.Details.For(e.Kind).Source; source != "" {
		story += " The lock was acquired in " + source + "."
	}
	return story
}
