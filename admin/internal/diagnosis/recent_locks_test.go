package diagnosis

import (
	"strings"
	"testing"

	"github.com/ticketing-io/ticketing/admin/events"
	"github.com/ticketing-io/ticketing/admin/history"
	"github.com/ticketing-io/ticketing/core/service"
	"github.com/ticketing-io/ticketing/internal/requests"
)

func TestEveryFinalRejectionIsAProblem(t *testing.T) {
	for _, reason := range filtered(service.Refusals(), service.Refusal.Final) {
		t.Run(reason.String(), func(t *testing.T) {
			p := newHour()
			p.Others.Events = []history.Event{{At: 1000 * atSecond(60), Kind: events.Rejected, Key: "sync", Text: reason.String()}}
			wantRows(t, p, "!Requests rejected")
		})
	}
}

func TestAFullQuotaIsOneRowThatNamesWhoFilledIt(t *testing.T) {
	const row = "!Requests rejected: The namespace's lock quota was reached. "
	for locks, want := range map[int]string{
		40: row + "db count held 40 locks on wh/order:*, for up to 50 s. The quota is now 40.",
		2:  row + "They were for wh/tote, and came from picker. The recorded holds don't show",
	} {
		p := newHour()
		p.Namespaces, p.LockQuotas = []string{"", "wh/"}, map[string]int{"wh/": 40}
		p.work("db count[1]", 0, locks, func(_ int, h *history.Hold) { h.Key, h.To = "wh/"+h.Key, atSecond(50) })
		p.work("web shop[1]", 0, 45, func(_ int, h *history.Hold) { h.To = atSecond(50) })
		p.Others.Events = []history.Event{
			{At: 1000 * atSecond(45), Kind: events.Busy, Key: "wh/tote", Client: "picker", Text: service.RefusedLockQuota.String()},
		}
		p.Requests.Changes = []requests.Change{
			{Span: spanAt(40, 50), Kind: "failed", Pattern: "wh/tote", Program: "picker", Harmful: true, OnlyRejected: true},
		}
		wantRows(t, p, want)
	}
}

func TestALostLockMentionsItsShorterLease(t *testing.T) {
	p := newHour()
	p.work("web-1 shop[1]", 0, 600, nil)
	p.work("web-2 shop[1]", 600, 1200, func(_ int, h *history.Hold) { h.Lease = 2000 })
	p.Lost.Events = []history.Event{{At: 1000 * atSecond(1000), Kind: events.Expired, Key: "order:7", Client: "web-2 shop[1]"}}
	wantRows(t, p, "!Locks expired: No release arrived. The lease changed from 30 s to 2 s before that.", "Lease changed")

	p.Lost.Events[0].At = 1000 * atSecond(300)
	wantRows(t, p, "!Locks expired: No release arrived. No renewal", "Lease changed")
}

func TestOneOfSeveralLostLocksIsCalledAnExample(t *testing.T) {
	p := newHour()
	for i, want := range []bool{false, true} {
		lost := history.Event{At: 1000 * atSecond(60-i), Kind: events.Expired, Key: "k", Token: uint64(2 - i), Client: "shop"}
		p.Lost.Events = append(p.Lost.Events, lost)
		if got := ReviewOf(p).Facts[0].Detail; strings.Contains(got, "For example, shop") != want {
			t.Errorf("with %d locks: got %q", len(p.Lost.Events), got)
		}
	}
}

func TestAShortWaitIsNotAProblem(t *testing.T) {
	p := newHour()
	p.waited("k", 0, 9, events.Cause{Kind: "queue"})
	wantRows(t, p)
	p.waited("k", 0, 10, events.Cause{Kind: "queue"})
	wantRows(t, p, "!Long waits")
}

func TestAProgramWithASmallShareIsNotBlamedForAFullQuota(t *testing.T) {
	p := newHour()
	p.LockQuotas = map[string]int{"": 12}
	for i, client := range []string{"pack", "pick", "ship"} {
		p.work(client, 10*i, 10*i+5-i, func(_ int, h *history.Hold) { h.To = atSecond(50) })
	}
	p.Others.Events = []history.Event{{At: 1000 * atSecond(45), Kind: events.Busy, Key: "k", Text: service.RefusedLockQuota.String()}}
	wantRows(t, p, "!Requests rejected: The namespace's lock quota was reached. The 12 recorded locks were spread over pack, pick and ship.")
}

func TestExpiriesNameTheirTimeoutsAndOpenAllTheirHolds(t *testing.T) {
	p := newHour()
	for _, end := range []int{300, 200, 100} {
		lost := history.Event{At: 1000 * atSecond(end), Kind: events.Expired, Key: "k", Token: uint64(end), Held: 45_000}
		p.Lost.Events = append(p.Lost.Events, lost)
		p.waited("k", end-20, end-10, events.Cause{Kind: events.CauseHolder, Token: lost.Token})
	}
	p.waited("k", 400, 401, events.Cause{Kind: events.CauseHolder, Token: 400})
	wantRows(t, p, "!Locks expired: No release arrived. At least 3 requests from web-9 shop timed out behind the holder.")
	wantLink(t, p, "key?incident=%d-%d&key=k", 55, 300)
}

func TestRejectionsIncludeOnlyTheErrorsThatBeganAndEndedWithThem(t *testing.T) {
	const row = "!Requests rejected: The namespace doesn't allow the client token. "
	for errorsEnd, want := range map[int][]string{
		700: {row + "At the same time: holds ended in errors (order:*)."},
		900: {"!Holds ended in errors", row + "They were"},
	} {
		p := newHour()
		p.work("shop", 0, 1000, func(s int, h *history.Hold) { h.Errored = 600 <= s && s <= errorsEnd })
		for _, s := range []int{700, 600} {
			e := history.Event{At: 1000 * atSecond(s), Kind: events.Rejected, Key: "card", Client: "shop", Text: service.RefusedDenied.String()}
			p.Others.Events = append(p.Others.Events, e)
		}
		wantRows(t, p, want...)
	}
}

func TestABurstOfErrorsIncludesItsSparseEnds(t *testing.T) {
	p := newHour()
	p.work("shop", 0, 1000, func(s int, h *history.Hold) {
		h.Errored = s == 5 || 600 <= s && s < 610 || 550 <= s && s <= 700 && s%10 == 0
	})
	wantRows(t, p, "!Holds ended in errors: The work under the lock failed in 25 of 151 holds. 1 more failed at other times")
}
