package diagnosis

import (
	"cmp"
	"slices"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/internal/recent"
)

// maxExpiryFacts is how many facts each kind of expiry gets. The last one has all further clients.
const maxExpiryFacts = 3

// expiryKind says what is known about an expiry.
type expiryKind int

const (
	expiredWithOverlap expiryKind = iota
	expiredInOutage
	expiredOtherwise
)

func expiryKindOf(e *history.Event) expiryKind {
	switch {
	case e.Late != nil && e.Late.Overlap != nil:
		return expiredWithOverlap
	case e.Outage != nil:
		return expiredInOutage
	}
	return expiredOtherwise
}

// addExpiries adds a fact for each kind of expiry and client. The victims of outages share one.
func (v *review) addExpiries() {
	groups := map[expiryKind][][]history.Event{}
	for _, e := range v.eventsOf(events.Expired) {
		kind := expiryKindOf(&e)
		list := groups[kind]
		at := slices.IndexFunc(list, func(group []history.Event) bool {
			return kind == expiredInOutage || events.Program(group[0].Client) == events.Program(e.Client)
		})
		if at < 0 && len(list) < maxExpiryFacts {
			list = append(list, nil)
		}
		if at < 0 {
			at = len(list) - 1
		}
		list[at] = append(list[at], e)
		groups[kind] = list
	}

	for kind, list := range groups {
		for _, group := range list {
			v.addLosses(expiryFact(kind, group), group)
		}
	}
}

func expiryFact(kind expiryKind, list []history.Event) recent.Fact {
	f := factOf("expired", list)
	f.Headline = recent.Count(len(list), "lock") + " expired: " + keysOf(list)
	f.Detail = "No renewal arrived in time from " + clientsOf(list) + "."
	switch kind {
	case expiredWithOverlap:
		f.Kind, f.Headline = "overlap", recent.Count(len(list), "lock")+" expired, and work may have overlapped: "+keysOf(list)
	case expiredInOutage:
		f.Detail = "An outage may have kept " + clientsOf(list) + " from renewing."
	}
	return f
}

// addLosses adds a fact about lost locks, with the story of the worst one.
func (v *review) addLosses(f recent.Fact, list []history.Event) {
	lateness := func(e history.Event) int64 {
		if e.Late == nil {
			return -1
		}
		return e.Late.By
	}
	worst := slices.MaxFunc(list, func(x, y history.Event) int {
		return cmp.Or(cmp.Compare(expiryKindOf(&y), expiryKindOf(&x)), cmp.Compare(lateness(x), lateness(y)))
	})
	f.Severe = expiryKindOf(&worst) == expiredWithOverlap

	holder := " It"
	if len(list) > 1 {
		holder = " For example, " + clientsOf([]history.Event{worst})
	}
	f.Detail += holder + " had held " + worst.Key + " for " + spokenMillis(worst.Held)
	if worst.Late == nil {
		f.Detail += ", and no later release is recorded."
	} else {
		f.Detail += ". " + worst.Late.Text
	}
	v.addEvents(f, &worst)
}
