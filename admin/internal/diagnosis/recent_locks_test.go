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
